//! A real S3 server, SeaweedFS, behind a relay that can make it full, failing or slow.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use kotoba_harness::wait::{ensure, until};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

pub const KEY: &str = "key";
pub const SECRET: &str = "secret-of-the-test";
/// The exit code of the script where there is none to be had.
const SKIPPED: i32 = 77;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fault {
    None,
    /// Takes so many more objects.
    FullAfter(usize),
    /// Of three requests one gets an error, and one a broken connection.
    Flaky,
    /// Each request waits so long.
    Slow(Duration),
}

pub struct Seaweed {
    server: Child,
    /// Its own interface for files, which asks for no keys.
    filer: u16,
    grpc_ports: Vec<u16>,
    pub endpoint: String,
    /// Past the relay; `authority` has signed its certificate.
    pub tls_endpoint: String,
    pub authority: PathBuf,
    fault: Arc<Mutex<Fault>>,
    /// Requests for a page behind the first.
    pub later_pages: Arc<AtomicUsize>,
    _folder: TempDir,
}

/// Returns `None` if SeaweedFS cannot be installed.
pub fn program() -> Option<PathBuf> {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scripts/seaweedfs.sh");
    let found = Command::new(script).stderr(Stdio::inherit()).output().unwrap();
    if found.status.code() == Some(SKIPPED) {
        kotoba_testing::missing("SeaweedFS could not be installed; it needs openssl and micromamba");
        return None;
    }
    assert!(found.status.success(), "{found:?}");
    Some(String::from_utf8(found.stdout).unwrap().trim().into())
}

impl Seaweed {
    pub async fn start(program: &Path) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let identity = serde_json::json!({ "identities": [{
            "name": "test", "credentials": [{ "accessKey": KEY, "secretKey": SECRET }], "actions": ["Admin"],
        }] });
        std::fs::write(folder.path().join("s3.json"), identity.to_string()).unwrap();
        make_certificate(folder.path());
        let tls = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let parts = ["s3", "filer", "master", "volume"];
        let held = parts.map(|_| [(); 2].map(|()| std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap()));
        let ports = held.map(|pair| pair.map(|listener| listener.local_addr().unwrap().port()));
        let tls_port = { tls }.local_addr().unwrap().port();
        let flags = parts
            .iter()
            .zip(ports)
            .flat_map(|(part, [port, grpc])| [format!("-{part}.port={port}"), format!("-{part}.port.grpc={grpc}")]);
        let server = Command::new(program)
            .current_dir(&folder)
            .args("server -dir=. -ip=127.0.0.1 -s3 -s3.config=s3.json -s3.port.iceberg=0 -master.peers=none".split(' '))
            .args(
                "-master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=32 -volume.minFreeSpace=0".split(' '),
            )
            .args(["-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock"])
            .args([
                "-s3.cert.file=s3.crt",
                "-s3.key.file=s3.key",
                &format!("-s3.port.https={tls_port}"),
            ])
            .args(flags)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let (front, s3) = (
            TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap(),
            (Ipv4Addr::LOCALHOST, ports[0][0]),
        );
        let seaweed = Seaweed {
            server,
            filer: ports[1][0],
            grpc_ports: ports.map(|[_, grpc]| grpc).into(),
            endpoint: format!("http://{}", front.local_addr().unwrap()),
            tls_endpoint: format!("https://127.0.0.1:{tls_port}"),
            authority: folder.path().join("ca.crt"),
            fault: Arc::new(Mutex::new(Fault::None)),
            later_pages: Arc::default(),
            _folder: folder,
        };
        until("a bucket", || seaweed.put("notes.txt", "first")).await;
        // Behind its first object the server stores none until it is 15 s old.
        until("a warm server", || seaweed.put("notes.txt", "second")).await;
        until("the S3 port", || TcpStream::connect(s3)).await;
        tokio::spawn(relay(
            front,
            s3.into(),
            seaweed.fault.clone(),
            seaweed.later_pages.clone(),
        ));
        seaweed
    }

    pub fn set(&self, fault: Fault) {
        *self.fault.lock().unwrap() = fault;
    }

    /// Writes an object of the bucket `backups`, past the relay.
    pub async fn put(&self, name: &str, text: &str) -> Result<(), String> {
        let mut filer = TcpStream::connect((Ipv4Addr::LOCALHOST, self.filer))
            .await
            .map_err(|error| error.to_string())?;
        let request = format!(
            "PUT /buckets/backups/{name} HTTP/1.0\r\nContent-Length: {}\r\n\r\n{text}",
            text.len()
        );
        let mut answer = [0; 16];
        let _ = filer.write_all(request.as_bytes()).await;
        let _ = filer.read_exact(&mut answer).await;
        let answer = String::from_utf8_lossy(&answer);
        ensure(answer.contains(" 201 "), || answer.to_string())
    }
}

pub fn make_certificate(folder: &Path) {
    let signed = "-CA ca.crt -CAkey ca.key -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE";
    for (name, more) in [("ca", ""), ("s3", signed)] {
        let line = format!(
            "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name} -keyout {name}.key -out {name}.crt {more}"
        );
        let made = Command::new("openssl")
            .current_dir(folder)
            .args(line.split_whitespace())
            .output();
        assert!(
            made.as_ref().is_ok_and(|made| made.status.success()),
            "openssl: {made:?}"
        );
    }
}

impl Drop for Seaweed {
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
        for (part, port) in ["s3", "filer", "master", "volume"].iter().zip(&self.grpc_ports) {
            let _ = std::fs::remove_file(format!("/tmp/seaweedfs-{part}-grpc-{port}.sock"));
        }
    }
}

/// A client sends its next request only behind an answer, so a request begins where a read does.
async fn relay(front: TcpListener, address: SocketAddr, fault: Arc<Mutex<Fault>>, later_pages: Arc<AtomicUsize>) {
    let requests = Arc::new(AtomicUsize::new(0));
    while let Ok((mut client, _)) = front.accept().await {
        let (fault, later_pages, requests) = (fault.clone(), later_pages.clone(), requests.clone());
        tokio::spawn(async move {
            let (mut server, mut asked, mut answered) =
                (TcpStream::connect(address).await?, vec![0; 65_536], vec![0; 65_536]);
            loop {
                let asked = tokio::select! {
                    read = client.read(&mut asked) => &asked[..read?],
                    read = server.read(&mut answered) => match read? {
                        0 => return Ok::<_, std::io::Error>(()),
                        read => {
                            client.write_all(&answered[..read]).await?;
                            continue;
                        }
                    },
                };
                let text = String::from_utf8_lossy(asked);
                if asked.is_empty() {
                    return Ok(());
                } else if ["GET /", "PUT /", "DELETE /"]
                    .iter()
                    .any(|method| text.starts_with(method))
                {
                    later_pages.fetch_add(text.contains("continuation-token=").into(), Ordering::Relaxed);
                    let (number, now) = (requests.fetch_add(1, Ordering::Relaxed), *fault.lock().unwrap());
                    match now {
                        Fault::FullAfter(0) if text.starts_with("PUT") => {
                            return refuse(client, 507, "StorageFull").await;
                        }
                        Fault::FullAfter(left) if text.starts_with("PUT") => {
                            *fault.lock().unwrap() = Fault::FullAfter(left - 1)
                        }
                        Fault::Flaky if number % 3 == 0 => return refuse(client, 500, "InternalError").await,
                        Fault::Flaky if number % 3 == 1 => return Ok(()),
                        Fault::Slow(wait) => tokio::time::sleep(wait).await,
                        Fault::None | Fault::FullAfter(_) | Fault::Flaky => {}
                    }
                }
                server.write_all(asked).await?;
            }
        });
    }
}

async fn refuse(mut client: TcpStream, status: u16, code: &str) -> std::io::Result<()> {
    let body = format!("<Error><Code>{code}</Code></Error>");
    let answer = format!(
        "HTTP/1.1 {status} No\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    );
    client.write_all(answer.as_bytes()).await?;
    tokio::io::copy(&mut client, &mut tokio::io::sink()).await.map(drop)
}
