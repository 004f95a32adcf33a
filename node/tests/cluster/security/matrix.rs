//! Every method of the descriptor set, called directly and in a shared stream, on both ports, by every kind of client.

use std::collections::BTreeSet;

use futures::StreamExt;
use kotoba_harness::graph::create_node;
use kotoba_harness::wait::run;
use kotoba_proto::calls::CallChannel;
use kotoba_proto::v1::call_service_client::CallServiceClient;
use kotoba_proto::v1::{CallFrame, CallHead, CallHeader, CallPart, Role, SubscribeEventsRequest};
use kotoba_proto::{Credentials, FILE_DESCRIPTORS};
use kotoba_tls::Identity;
use prost::Message;
use tonic::{Code, Request};

use super::{Secured, cert, password};

const STATUS: &str = "GetStatus CheckHealth SubscribeEvents GetClusterConfig WhoAmI";
const READ: &str = "ExecuteQuery GetHistory FindSnapshot HoldExport GetDatabase";
const WRITE: &str = "ExecuteOperation";
const BACKUP: &str = "BackupService ReplayService ReadChanges NoteArchived BeginReplay";
const ADMIN: &str = "AdminService AccessService IssuerService ResourceService JoinCluster LeaveCluster SetChanges SetReadOnly Promote \
    BeginDatabaseRestore RestoreRecords FinishDatabaseRestore";
const MEMBER: &str = "RaftService PeerService";

fn methods() -> Vec<(String, String)> {
    let files = prost_types::FileDescriptorSet::decode(FILE_DESCRIPTORS).unwrap().file;
    let services = files
        .iter()
        .flat_map(|file| &file.service)
        .filter(|service| service.name() != "CallService");
    let methods = services.flat_map(|service| {
        service
            .method
            .iter()
            .map(|method| (service.name().to_owned(), method.name().to_owned()))
    });
    methods.collect()
}

/// The request is an empty message; the code is that of the answer's head.
async fn directly(channel: &CallChannel, path: &str) -> Code {
    let mut client = tonic::client::Grpc::new(channel.clone());
    let codec = tonic_prost::ProstCodec::<(), ()>::default();
    let answer = client
        .server_streaming(Request::new(()), path.parse().unwrap(), codec)
        .await;
    answer.map_or_else(|status| status.code(), |_| Code::Ok)
}

/// The call names the admin in a header of its own, which must not count.
async fn in_a_stream(channel: &CallChannel, path: &str) -> Code {
    let admin = data_encoding::BASE64.encode(format!("admin:{}", password("admin")).as_bytes());
    let header = CallHeader {
        name: "authorization".to_owned(),
        value: format!("Basic {admin}").into(),
    };
    // A head comes with the first message, so a subscriber asks for the events that there are.
    let from_the_first = SubscribeEventsRequest {
        after_position: path.ends_with("/SubscribeEvents").then_some(0),
    };
    let message = from_the_first.encode_to_vec();
    let part = CallPart {
        call: 1,
        head: Some(CallHead {
            path: path.to_owned(),
            headers: vec![header],
        }),
        data: [&[0, 0, 0, 0, message.len() as u8], &message[..]].concat().into(),
        ..CallPart::default()
    };
    let frames = futures::stream::iter([CallFrame { parts: vec![part] }]).chain(futures::stream::pending());
    let mut client = CallServiceClient::new(channel.clone());
    let first = match client.calls(frames).await {
        Ok(answers) => answers.into_inner().message().await.unwrap().unwrap().parts.remove(0),
        Err(status) => return status.code(),
    };
    let mut headers = first
        .head
        .into_iter()
        .flat_map(|head| head.headers)
        .chain(first.end.into_iter().flat_map(|end| end.trailers));
    let status = headers.find(|header| header.name == "grpc-status");
    status.map_or(Code::Ok, |status| Code::from_bytes(&status.value))
}

/// To the client port, and to the peer port.
fn channels(secured: &Secured, credentials: &Credentials) -> [CallChannel; 2] {
    let addresses = secured.cluster.host(1).addresses;
    [addresses.client, addresses.peer].map(|address| credentials.channel(&address.to_string()).unwrap())
}

/// Of both ways on both ports, but for those on which the method is not served.
async fn codes(channels: &[CallChannel; 2], (service, method): &(String, String)) -> Vec<Code> {
    let (mut codes, path) = (Vec::new(), format!("/kotoba.v1.{service}/{method}"));
    // The peer port hangs up on a client that has strayed there.
    for channel in &channels[..if service == "ClusterService" { 1 } else { 2 }] {
        codes.push(directly(channel, &path).await);
        codes.push(in_a_stream(channel, &path).await);
    }
    codes.retain(|code| *code != Code::Unimplemented);
    assert!(!codes.is_empty(), "{path} is served nowhere");
    codes
}

/// `allowed` names services and methods.
async fn check(secured: &Secured, client: &str, credentials: &Credentials, allowed: &[&str], refusal: Code) {
    let allowed = BTreeSet::from_iter(allowed.iter().flat_map(|names| names.split(' ')));
    let channels = channels(secured, credentials);
    for named in methods() {
        let codes = codes(&channels, &named).await;
        // So a member answers a mark that has no envelope.
        let is_unreached = |code: &Code| *code == Code::Unavailable && named.1 != "TellMark";
        let is_refused =
            |code: &Code| matches!(code, Code::Unauthenticated | Code::PermissionDenied) || is_unreached(code);
        let expected = if MEMBER.contains(&named.0) {
            Code::PermissionDenied
        } else {
            refusal
        };
        let is_right = match allowed.contains(named.0.as_str()) || allowed.contains(named.1.as_str()) {
            // These members require TLS, so no role may bootstrap them without it.
            _ if named.1 == "Bootstrap" && credentials.tls_for("127.0.0.1:1").is_none() => {
                codes.iter().all(|code| *code == Code::Unauthenticated)
            }
            true => !codes.iter().any(is_refused),
            false => codes.iter().all(|code| *code == expected),
        };
        assert!(is_right, "{client} calls {named:?}: {codes:?}");
    }
}

#[test]
fn each_client_may_call_what_its_role_allows_and_nothing_else() {
    run(async {
        let secured = Secured::closed(1).await;
        let writer = secured.client(secured.with_password("writer"));
        writer.execute_operation(create_node("Written", [])).await.unwrap();
        let denied = Code::PermissionDenied;
        for (user, allowed) in [
            ("none", &[][..]),
            ("reader", &[STATUS, READ]),
            ("writer", &[STATUS, READ, WRITE]),
            ("backup", &[STATUS, READ, BACKUP]),
            ("admin", &[STATUS, READ, WRITE, BACKUP, ADMIN]),
        ] {
            check(&secured, user, &secured.with_password(user), allowed, denied).await;
            let certificate = secured.with_certificate("ca", &Identity::User(user.to_owned()));
            check(&secured, user, &certificate, allowed, denied).await;
        }
        for (identity, allowed) in [
            (Identity::User("removed".to_owned()), &[][..]),
            (Identity::Backup, &[STATUS, READ, BACKUP]),
            (
                Identity::Issuer("corp".to_owned()),
                &["ListIssuers SetIssuerKeys AwaitKeyRequest"],
            ),
            (Identity::Operator, &[STATUS, ADMIN]),
            (Identity::Member, &[STATUS, READ, WRITE, BACKUP, ADMIN, MEMBER]),
        ] {
            check(
                &secured,
                &identity.to_string(),
                &secured.with_certificate("ca", &identity),
                allowed,
                denied,
            )
            .await;
        }
    });
}

#[test]
fn strangers_may_call_nothing_and_anonymous_clients_never_what_members_call() {
    run(async {
        let secured = Secured::closed(1).await;
        for (client, credentials) in [
            ("plain", Credentials::default()),
            ("TLS", secured.trusting()),
            ("a wrong password", secured.trusting().with_password("admin", "a guess")),
            ("no user", secured.trusting().with_password("root", password("admin"))),
        ] {
            check(&secured, client, &credentials, &[], Code::Unauthenticated).await;
        }
        cert(secured.folder.path(), "ca other");
        let foreign = channels(&secured, &secured.with_certificate("other", &Identity::Member));
        for named in methods() {
            let codes = codes(&foreign, &named).await;
            assert!(
                codes.iter().all(|code| *code == Code::Unavailable),
                "{named:?}: {codes:?}"
            );
        }
        let writer = secured.client(secured.with_certificate("ca", &Identity::Member));
        writer.execute_operation(create_node("Written", [])).await.unwrap();
        for (role, allowed) in [
            (Role::Reader, &[STATUS, READ][..]),
            (Role::Admin, &[STATUS, READ, WRITE, BACKUP, ADMIN]),
        ] {
            secured.set_anonymous(role).await;
            check(
                &secured,
                "anonymous",
                &Credentials::default(),
                allowed,
                Code::PermissionDenied,
            )
            .await;
        }
    });
}
