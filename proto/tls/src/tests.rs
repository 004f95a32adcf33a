use std::io::ErrorKind;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};

use crate::*;

fn files(ca: &Authority) -> Files {
    Files {
        ca: ca.certificate().to_owned(),
        member: issue(ca, Identity::Member),
        clients: ca
            .issue_for_hosts(&["db.example".to_owned()], SystemTime::now())
            .unwrap(),
    }
}

fn issue(ca: &Authority, identity: Identity) -> Pair {
    ca.issue(&identity, SystemTime::now()).unwrap()
}

fn years_off(years: i64) -> Clock {
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs();
    let seconds = now.saturating_add_signed(years * YEAR.as_secs().cast_signed());
    Clock(Arc::new(move || Duration::from_secs(seconds)))
}

fn server(files: &Files) -> Server {
    Server::new(files, Clock::default()).unwrap()
}

/// The client as the server knows it, or what the client is told.
async fn handshake(client: &Client, host: &str, server: &Server) -> Result<Option<Chain>, String> {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let stream = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    let accepted = async {
        let (mut stream, chain) = server.accept(listener.accept().await?.0, Protocol::Grpc).await?;
        stream.write_all(b"settings").await.map(|()| chain)
    };
    let (connected, accepted) = tokio::join!(client.connect(host, stream, Protocol::Grpc), accepted);
    connected.map(|_| accepted.unwrap()).map_err(|error| error.to_string())
}

#[tokio::test]
async fn a_server_knows_each_client_by_its_certificate() {
    let ca = Authority::generate(None).unwrap();
    let (server, user) = (server(&files(&ca)), Identity::User("ada".to_owned()));
    let issuer = Identity::Issuer("corp".to_owned());
    for identity in [Identity::Member, Identity::Operator, Identity::Backup, user, issuer] {
        let client = Client::new(Some(ca.certificate()), Some(&issue(&ca, identity.clone()))).unwrap();
        let known = handshake(&client, "db.example", &server).await.unwrap();
        assert_eq!(known.unwrap().identity, identity);
    }
    let anonymous = Client::new(Some(ca.certificate()), None).unwrap();
    assert!(handshake(&anonymous, "db.example", &server).await.unwrap().is_none());
}

#[tokio::test]
async fn a_self_signed_certificate_is_trusted_only_if_it_was_given_and_has_not_expired() {
    let self_signed = |last_year: i32| {
        let (key, mut parameters) = (rcgen::KeyPair::generate().unwrap(), rcgen::CertificateParams::default());
        parameters.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        parameters.not_after = rcgen::date_time_ymd(last_year, 1, 1);
        Pair {
            certificate: parameters.self_signed(&key).unwrap().pem(),
            key: key.serialize_pem(),
        }
    };
    let (valid, other, expired) = (self_signed(4000), self_signed(4000), self_signed(2000));
    let with_other_key = rustls::sign::CertifiedKey {
        key: other.load("").unwrap().key.clone(),
        ..rustls::sign::CertifiedKey::clone(&valid.load("").unwrap())
    };
    for (trusted, shown, refusal) in [
        (&valid, valid.load("").unwrap(), None),
        (&valid, other.load("").unwrap(), Some("self-signed")),
        (&valid, with_other_key.into(), Some("not trusted")),
        (&expired, expired.load("").unwrap(), Some("expired")),
    ] {
        let config = rustls::ServerConfig::builder_with_provider(provider());
        let config = config
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth();
        let config = config.with_cert_resolver(Arc::new(rustls::sign::SingleCertAndKey::from(shown)));
        let (near, far) = tokio::io::duplex(1 << 16);
        let client = Client::new(Some(&trusted.certificate), None).unwrap();
        let accepted = tokio_rustls::TlsAcceptor::from(Arc::new(config)).accept(far);
        let (connected, _) = tokio::join!(client.connect("db.example", near, Protocol::Http1), accepted);
        match (connected.map(drop), refusal) {
            (Ok(()), None) => {}
            (Err(error), Some(cause)) if error.to_string().contains(cause) => {}
            outcome => panic!("{outcome:?}"),
        }
    }
}

#[tokio::test]
async fn a_handshake_that_fails_says_what_to_do() {
    let (ca, other) = (Authority::generate(None).unwrap(), Authority::generate(None).unwrap());
    let (trusted, user) = (Some(ca.certificate()), Identity::User("ada".to_owned()));
    let expired = ca.issue(&user, SystemTime::now() - 2 * YEAR).unwrap();
    for (client, host, advice) in [
        (Client::new(None, None), "db.example", "--ca"),
        (Client::new(Some(other.certificate()), None), "db.example", "--ca"),
        (Client::new(trusted, None), "other.example", "add the name"),
        (
            Client::new(trusted, Some(&issue(&other, Identity::Member))),
            "",
            "another cluster",
        ),
        (Client::new(trusted, Some(&expired)), "db.example", "has expired"),
    ] {
        let told = handshake(&client.unwrap(), host, &server(&files(&ca)))
            .await
            .unwrap_err();
        assert!(told.contains(advice), "{told}");
    }
}

#[tokio::test]
async fn members_reach_each_other_whatever_their_clocks_say() {
    let files = files(&Authority::generate(None).unwrap());
    let member = |years| Server::new(&files, years_off(years)).unwrap();
    for (one, other) in [(20, -20), (-20, 20), (-100, 1_000)] {
        handshake(&member(one).client, "10.0.0.7", &member(other))
            .await
            .unwrap();
    }
    let client = Client::new(Some(&files.ca), None).unwrap();
    let late = Client::with_clock(Some(&files.ca), None, years_off(20)).unwrap();
    handshake(&client, "db.example", &member(20)).await.unwrap();
    let told = handshake(&late, "db.example", &member(0)).await.unwrap_err();
    assert!(told.contains("check the clock"), "{told}");
}

#[tokio::test]
async fn behind_a_new_ca_clients_trust_the_server_and_the_server_no_old_certificate() {
    let old = Authority::generate(None).unwrap();
    let new = Authority::from_pair(&Authority::generate(Some(&old)).unwrap().to_pair()).unwrap();
    let (before, after) = (server(&files(&old)), server(&files(&new)));
    for ca in [&old, &new] {
        let client = Client::new(Some(ca.certificate()), None).unwrap();
        handshake(&client, "db.example", &after).await.unwrap();
    }
    let stolen = handshake(&before.client, "", &before).await.unwrap().unwrap();
    assert!(before.trusts(&stolen) && !after.trusts(&stolen));
}

#[tokio::test]
async fn a_server_without_tls_is_told_from_one_that_refuses() {
    for answer in [&b""[..], b"\0\0\x18\x04\0\0\0\0\0", b"HTTP/1.1 400 Bad Request\r\n\r\n"] {
        let (mut server, stream) = tokio::io::duplex(4096);
        server.write_all(answer).await.unwrap();
        server.shutdown().await.unwrap();
        let client = Client::new(None, None).unwrap();
        let error = client.connect("db.example", stream, Protocol::Grpc).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Unsupported, "{error}");
    }
}

#[test]
fn files_that_do_not_fit_each_other_are_refused_by_name() {
    let (ca, other) = (Authority::generate(None).unwrap(), Authority::generate(None).unwrap());
    let refused = |change: &dyn Fn(&mut Files)| {
        let mut files = files(&ca);
        change(&mut files);
        Server::new(&files, Clock::default()).err().unwrap().to_string()
    };
    for (told, expected) in [
        (refused(&|files| files.ca.clear()), "ca.crt holds no certificate"),
        (
            refused(&|files| files.ca = other.certificate().to_owned()),
            "no authority in ca.crt",
        ),
        (
            refused(&|files| files.member = issue(&ca, Identity::Backup)),
            "not a member certificate",
        ),
        (
            refused(&|files| files.clients.key = files.member.key.clone()),
            "tls.crt does not belong",
        ),
        (
            refused(&|files| files.member.key.truncate(80)),
            "member.crt has no private key",
        ),
    ] {
        assert!(told.contains(expected), "{told}");
    }
}

#[test]
fn a_certificate_tells_its_end_its_issuer_and_its_hosts() {
    let (ca, other) = (Authority::generate(None).unwrap(), Authority::generate(None).unwrap());
    let then = SystemTime::UNIX_EPOCH + 40 * YEAR;
    let hosts = ["*.peers.example", "::1"].map(str::to_owned);
    let certificate = ca.issue_for_hosts(&hosts, then).unwrap().certificate;
    assert_eq!(expires(&certificate), Some(then + YEAR));
    assert!(is_issued_by(&certificate, ca.certificate()) && !is_issued_by(&certificate, other.certificate()));
    let covered =
        ["*.peers.example", "g-0.peers.example", "::1", "peers.example"].map(|host| covers(&certificate, host));
    assert_eq!(covered, [true, true, true, false]);
    for wrong in [
        "",
        "a b",
        "https://db.example",
        "db.example:7700",
        "*.10.0.0.1",
        "ü.example",
    ] {
        assert!(ca.issue_for_hosts(&[wrong.to_owned()], then).is_err(), "{wrong}");
    }
}

#[test]
fn files_are_read_as_editors_save_them() {
    let (folder, ca) = (tempfile::tempdir().unwrap(), Authority::generate(None).unwrap());
    assert_eq!(Files::read(folder.path()).unwrap(), None);
    assert!(Files::read(&folder.path().join("missing")).is_err());
    let forms: [fn(&str) -> Vec<u8>; 4] = [
        |text| text.replace('\n', "\r\n").into(),
        |text| format!("\u{feff}{}", text.trim_end()).into(),
        |text| format!("Bag Attributes\n    friendlyName: é\n{text}\n\n").into(),
        |text| {
            format!("\u{feff}{text}")
                .encode_utf16()
                .flat_map(u16::to_le_bytes)
                .collect()
        },
    ];
    let Files { ca, member, clients } = files(&ca);
    let texts = [ca, member.certificate, member.key, clients.certificate, clients.key];
    for form in forms {
        for (name, text) in [files::CA]
            .iter()
            .chain(&files::MEMBER)
            .chain(&files::CLIENTS)
            .zip(&texts)
        {
            std::fs::write(folder.path().join(name), form(text)).unwrap();
        }
        server(&Files::read(folder.path()).unwrap().unwrap());
    }
}

#[test]
fn all_keys_are_of_the_curve_p256() {
    let ca = Authority::generate(None).unwrap();
    let Files { member, clients, .. } = files(&ca);
    for pair in [ca.to_pair(), member, clients] {
        let key = rcgen::KeyPair::from_pem(&pair.key).unwrap();
        assert_eq!(key.algorithm(), &rcgen::PKCS_ECDSA_P256_SHA256);
    }
}
