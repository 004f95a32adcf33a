//! Backups and archives in emulators of Google Cloud Storage and Azure Blob Storage, with keys and with workload identity.
//!
//! Neither emulator issues tokens, so the tests serve them on the loopback address.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use axum::Router;
use axum::body::Bytes;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri, header};
use axum::routing::{get, post};
use data_encoding::{BASE64, BASE64URL_NOPAD};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::ended;
use kotoba_harness::wait::{ensure, run, until};
use serde_json::json;
use tokio::net::{TcpListener, TcpStream};

use super::seaweed::make_certificate;
use super::{command, done, fill, graph, lines, refused};
use crate::changes::recording;

const GOOGLE_TOKEN: &str = "token-of-the-pod";
const GOOGLE_ACCOUNT: &str = "backups@project.test";

type Variables = Vec<(&'static str, String)>;

struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn emulator(cloud: &str) -> Option<PathBuf> {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scripts/cloud-emulator.sh");
    let found = Command::new(script)
        .arg(cloud)
        .stderr(Stdio::inherit())
        .output()
        .unwrap();
    if !found.status.success() {
        kotoba_testing::missing(&format!(
            "the emulator for {cloud} could not be installed; it needs npm or Go"
        ));
        return None;
    }
    #[allow(deprecated, reason = "ring is the one provider of the workspace")]
    let _ = rustls::crypto::ring::default_provider().install_default();
    Some(String::from_utf8(found.stdout).unwrap().trim().into())
}

/// Replaces `PORT` in the arguments with a free port, and waits until the program listens there.
async fn start(program: &mut Command, arguments: &str) -> (Running, SocketAddr) {
    let address = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))
        .unwrap()
        .local_addr()
        .unwrap();
    program.args(arguments.replace("PORT", &address.port().to_string()).split(' '));
    let running = Running(program.stdout(Stdio::null()).spawn().unwrap());
    until("the emulator", || TcpStream::connect(address)).await;
    (running, address)
}

async fn serve(routes: Router) -> SocketAddr {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(axum::serve(listener, routes).into_future());
    address
}

fn token_response(token: &str) -> String {
    json!({ "access_token": token, "expires_in": 3600 }).to_string()
}

/// Makes, verifies and deletes backups, archives later changes, and restores all of it.
async fn use_store(folder: &Path, store: &str, variables: &Variables) {
    let at = |cluster: &Cluster, line: &str| {
        let mut command = command(cluster, folder, &format!("{line} {store}"));
        command.env_clear().envs(variables.clone());
        command.env("KOTOBA_CLUSTER", cluster.addresses());
        // This variable is meant for S3, and must not redirect the other clouds.
        command.env("AWS_ENDPOINT_URL", "http://127.0.0.1:1");
        command
    };
    let source = recording(1).await;
    fill(&source.client(), 2).await;
    done(at(&source, "backup create --verify")).await;
    let (_, said) = done(at(&source, "backup create --keep 1")).await;
    assert!(said.contains("1 backup deleted"), "{said}");

    fill(&source.client(), 2).await;
    let _archiver = Running(at(&source, "backup archive --interval-s 1").spawn().unwrap());
    until("an archive", || async {
        let listed = lines(&ended(at(&source, "backup list")).await);
        ensure(listed.len() == 1 && listed[0]["archived_until"].is_string(), || {
            format!("{listed:?}")
        })
    })
    .await;
    let target = Cluster::of(1).await;
    done(at(&target, "restore --to latest")).await;
    assert!(graph(&target.client(), None).await == graph(&source.client(), None).await);
}

#[test]
#[ignore = "installs an emulator: make soak runs it"]
fn azure_blob_storage_works_with_a_key_and_with_workload_identity() {
    let Some(program) = emulator("azure") else { return };
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        make_certificate(folder);
        let key = BASE64.encode(b"key of the test");
        let (_azurite, address) = start(
            Command::new(program).current_dir(folder).env("AZURITE_ACCOUNTS", format!("graphs:{key}")),
            "--blobHost 127.0.0.1 --blobPort PORT --inMemoryPersistence --disableTelemetry --oauth basic --cert s3.crt --key s3.key",
        )
        .await;
        let endpoint = format!("https://{address}/graphs");
        let token = azure_token();
        create_container(folder, &endpoint, &token).await;

        let account = vec![
            ("AZURE_STORAGE_ACCOUNT_NAME", "graphs".to_owned()),
            ("AZURE_STORAGE_ENDPOINT", endpoint),
            ("AWS_CA_BUNDLE", "ca.crt".to_owned()),
        ];
        let with_key = |key: String| [account.clone(), vec![("AZURE_STORAGE_ACCOUNT_KEY", key)]].concat();
        use_store(folder, "az://backups/by/key", &with_key(format!("{key}\n"))).await;
        let mut wrong = command(&Cluster::of(1).await, folder, "backup list az://backups");
        wrong.env_clear().envs(with_key(BASE64.encode(b"revoked")));
        refused(wrong, &["cannot list az://backups", "InvalidAuthenticationInfo"]).await;

        std::fs::write(folder.join("federated"), "of-kubernetes").unwrap();
        let exchange = async move |form: String| {
            assert!(form.contains("client_assertion=of-kubernetes"), "{form}");
            token_response(&token)
        };
        let authority = serve(Router::new().route("/tenant/oauth2/v2.0/token", post(exchange))).await;
        let identity = vec![
            ("AZURE_AUTHORITY_HOST", format!("http://{authority}")),
            ("AZURE_TENANT_ID", "tenant".to_owned()),
            ("AZURE_CLIENT_ID", "client".to_owned()),
            ("AZURE_FEDERATED_TOKEN_FILE", "federated".to_owned()),
        ];
        use_store(folder, "az://backups/by/identity", &[account, identity].concat()).await;
    });
}

/// Azurite checks the issuer, the audience and the times of a token, but not its signature.
fn azure_token() -> String {
    let claims = json!({ "iss": "https://sts.windows.net/tenant/", "aud": "https://storage.azure.com", "iat": 1, "nbf": 1, "exp": u32::MAX });
    let parts = [json!({ "alg": "HS256", "typ": "JWT" }), claims, json!("unsigned")];
    parts
        .map(|part| BASE64URL_NOPAD.encode(part.to_string().as_bytes()))
        .join(".")
}

async fn create_container(folder: &Path, endpoint: &str, token: &str) {
    let authority = reqwest::Certificate::from_pem(&std::fs::read(folder.join("ca.crt")).unwrap()).unwrap();
    let client = reqwest::Client::builder()
        .tls_certs_only([authority])
        .no_proxy()
        .build()
        .unwrap();
    let request = client
        .put(format!("{endpoint}/backups?restype=container"))
        .bearer_auth(token);
    request.send().await.unwrap().error_for_status().unwrap();
}

#[test]
#[ignore = "installs an emulator: make soak runs it"]
fn google_cloud_storage_works_with_a_key_and_with_workload_identity() {
    let Some(program) = emulator("google") else { return };
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        std::fs::create_dir_all(folder.join("data/backups")).unwrap();
        let (_server, address) = start(
            Command::new(program).current_dir(folder),
            "-scheme http -host 127.0.0.1 -port PORT -public-host 127.0.0.1:PORT -backend memory -data data -log-level error",
        )
        .await;
        let token_path = "/computeMetadata/v1/instance/service-accounts/default/token";
        let metadata = serve(Router::new().route(token_path, get(async || token_response(GOOGLE_TOKEN)))).await;
        let relay =
            serve(Router::new().fallback(move |method, uri, headers, body| relay(address, method, uri, headers, body)))
                .await;
        let with_metadata_at = |server: SocketAddr| {
            vec![
                ("GOOGLE_BASE_URL", format!("http://{relay}")),
                ("GCE_METADATA_HOST", server.to_string()),
                ("GCE_METADATA_IP", server.to_string()),
            ]
        };
        use_store(folder, "gs://backups/by/identity", &with_metadata_at(metadata)).await;

        let private_key = Command::new("openssl")
            .args(["genpkey", "-algorithm", "RSA"])
            .output()
            .unwrap()
            .stdout;
        let key = json!({ "private_key": String::from_utf8(private_key).unwrap(), "private_key_id": "1", "client_email": GOOGLE_ACCOUNT });
        // The relay has no token to give, so only the key can work.
        let mut variables = with_metadata_at(relay);
        variables.push(("GOOGLE_SERVICE_ACCOUNT_KEY", format!("{key:#}\n")));
        use_store(folder, "gs://backups/by/key", &variables).await;
    });
}

/// Makes up for what fake-gcs-server lacks: it checks no login, takes a plain upload only at a signed URL, and returns no ETag.
async fn relay(
    server: SocketAddr,
    method: Method,
    uri: Uri,
    mut headers: HeaderMap,
    body: Bytes,
) -> (StatusCode, HeaderMap, Bytes) {
    let login = headers
        .get(header::AUTHORIZATION)
        .map_or("", |value| value.to_str().unwrap());
    let claims = BASE64URL_NOPAD
        .decode(login.split('.').nth(1).unwrap_or_default().as_bytes())
        .unwrap();
    if login != format!("Bearer {GOOGLE_TOKEN}") && !String::from_utf8_lossy(&claims).contains(GOOGLE_ACCOUNT) {
        return (StatusCode::UNAUTHORIZED, HeaderMap::new(), Bytes::new());
    }
    let signature = if method == Method::PUT {
        "?X-Goog-Algorithm=none"
    } else {
        ""
    };
    headers.remove(header::HOST);
    let client = reqwest::Client::builder()
        .tls_certs_only([])
        .no_proxy()
        .build()
        .unwrap();
    let request = client.request(method, format!("http://{server}{uri}{signature}"));
    let response = request.headers(headers).body(body).send().await.unwrap();
    let mut headers = response.headers().clone();
    headers.remove(header::TRANSFER_ENCODING);
    headers
        .entry(header::ETAG)
        .or_insert(HeaderValue::from_static("\"none\""));
    (response.status(), headers, response.bytes().await.unwrap())
}
