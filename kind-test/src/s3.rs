//! A real S3 server, SeaweedFS, on the host's end of the self-made Kubernetes' bridge, where its pods reach it.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::process::{Child, Command};
use tokio::sync::Mutex;

use crate::kubernetes::reach::{answers, free_port};
use crate::process::Program;
use crate::trial::Trial;
use crate::wait::{until, when_none};

pub const KEY: &str = "key";
pub const SECRET: &str = "secret-of-the-test";
const INSTALL_LIMIT: Duration = Duration::from_secs(900);
const START_LIMIT: Duration = Duration::from_secs(60);

/// The first step that needs SeaweedFS installs it, and the others wait.
static INSTALLATION: Mutex<()> = Mutex::const_new(());

/// Has the bucket `backups`, and ends when it is dropped.
pub struct S3 {
    pub endpoint: String,
    _storage: Child,
    gateway: Gateway,
}

/// The process that speaks S3. It reads its keys only when it starts.
struct Gateway {
    command: Command,
    running: Option<Child>,
    address: SocketAddr,
    identities: PathBuf,
}

impl S3 {
    /// Revokes the access key, and accepts another one with the same secret.
    pub async fn replace_key(&mut self, key: &str) -> Result<()> {
        self.gateway.start(key).await
    }
}

impl Gateway {
    async fn start(&mut self, key: &str) -> Result<()> {
        if let Some(mut running) = self.running.take() {
            running.kill().await?;
        }
        let identity =
            json!({"name": "test", "credentials": [{"accessKey": key, "secretKey": SECRET}], "actions": ["Admin"]});
        std::fs::write(&self.identities, json!({"identities": [identity]}).to_string())?;
        self.running = Some(self.command.spawn().context("starting the S3 gateway")?);
        let address = self.address.to_string();
        until("the S3 server", START_LIMIT, || async {
            Ok(when_none(
                (!answers(&address).await).then(|| "nothing listens yet".to_owned()),
            ))
        })
        .await
    }
}

/// None where SeaweedFS cannot be had, or the pods cannot reach this machine.
pub async fn start(trial: &Trial) -> Result<Option<S3>> {
    let script = Program::new(trial.settings.repository.join("scripts/seaweedfs.sh"));
    let installing = INSTALLATION.lock().await;
    let found = script.output(INSTALL_LIMIT).await?;
    drop(installing);
    if !found.status.success() {
        kotoba_testing::missing("SeaweedFS could not be installed, so the backups go to a volume");
        return Ok(None);
    }
    let Some(host) = trial.platform.host_address()? else {
        kotoba_testing::unsupported(
            "the pods cannot reach an S3 server on this machine, so the backups go to a volume",
        );
        return Ok(None);
    };
    let folder = trial.scratch("s3")?;
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder)?;
    let program = String::from_utf8(found.stdout)?;
    let filer = free_port()?;
    let filer_grpc = free_port()?;
    let mut storage = seaweedfs(&program, "server", &folder)?;
    storage
        .args("-dir=. -ip=127.0.0.1 -master.peers=none -master.telemetry=false".split(' '))
        .args("-master.volumeSizeLimitMB=256 -volume.max=32 -volume.minFreeSpace=0".split(' '))
        .args(format!("-filer -filer.port={filer} -filer.port.grpc={filer_grpc}").split(' '));
    for flag in ["master.port", "master.port.grpc", "volume.port", "volume.port.grpc"] {
        storage.arg(format!("-{flag}={}", free_port()?));
    }
    let storage = storage.spawn().context("starting SeaweedFS")?;

    let address = SocketAddr::new(host, free_port()?);
    let mut command = seaweedfs(&program, "s3", &folder)?;
    command
        .args(format!("-config=s3.json -filer=127.0.0.1:{filer}.{filer_grpc} -ip.bind={host}").split(' '))
        .args(format!("-port={} -port.grpc={} -port.iceberg=0", address.port(), free_port()?).split(' '));
    let mut gateway = Gateway {
        command,
        running: None,
        address,
        identities: folder.join("s3.json"),
    };
    gateway.start(KEY).await?;
    make_bucket(filer).await?;
    Ok(Some(S3 {
        endpoint: format!("http://{address}"),
        _storage: storage,
        gateway,
    }))
}

fn seaweedfs(program: &str, part: &str, folder: &Path) -> Result<Command> {
    let mut command = Command::new(program.trim());
    command
        .arg(part)
        .current_dir(folder)
        .stdout(Stdio::null())
        .stderr(std::fs::File::create(folder.join(format!("{part}.log")))?)
        .kill_on_drop(true);
    Ok(command)
}

/// By a first file, through the server's own interface, which asks for no keys.
async fn make_bucket(filer: u16) -> Result<()> {
    let (mut server, mut answer) = (TcpStream::connect(("127.0.0.1", filer)).await?, [0; 16]);
    server
        .write_all(b"PUT /buckets/backups/notes.txt HTTP/1.0\r\nContent-Length: 0\r\n\r\n")
        .await?;
    tokio::time::timeout(START_LIMIT, server.read_exact(&mut answer)).await??;
    let answer = String::from_utf8_lossy(&answer);
    ensure!(answer.contains(" 201 "), "no bucket was made: {answer}");
    Ok(())
}
