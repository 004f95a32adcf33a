//! A real S3 server, SeaweedFS, on the host's end of the self-made Kubernetes' bridge, where its pods reach it.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::process::Child;

use crate::kubernetes::reach::{answers, free_port};
use crate::process::Program;
use crate::trial::Trial;
use crate::wait::{until, when_none};

pub const KEY: &str = "key";
pub const SECRET: &str = "secret-of-the-test";
const INSTALL_LIMIT: Duration = Duration::from_secs(900);
const START_LIMIT: Duration = Duration::from_secs(60);

/// Has the bucket `backups`, and ends when it is dropped.
pub struct S3 {
    pub endpoint: String,
    server: Child,
    identities: PathBuf,
}

impl S3 {
    /// Revokes the access key, and accepts another one with the same secret.
    pub async fn replace_key(&self, key: &str) -> Result<()> {
        write_identity(&self.identities, key)?;
        let id = self.server.id().context("SeaweedFS has ended")?;
        Program::new("kill")
            .args(["-HUP", &id.to_string()])
            .run(START_LIMIT)
            .await
            .map(drop)
    }
}

fn write_identity(file: &Path, key: &str) -> Result<()> {
    let identity =
        json!({"name": "test", "credentials": [{"accessKey": key, "secretKey": SECRET}], "actions": ["Admin"]});
    Ok(std::fs::write(file, json!({"identities": [identity]}).to_string())?)
}

/// None where SeaweedFS cannot be had, or the pods cannot reach this machine.
pub async fn start(trial: &Trial) -> Result<Option<S3>> {
    let script = Program::new(trial.settings.repository.join("scripts/seaweedfs.sh"));
    let found = script.output(INSTALL_LIMIT).await?;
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
    let folder = trial.settings.scratch.join("s3");
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder)?;
    let identities = folder.join("s3.json");
    write_identity(&identities, KEY)?;
    let (address, folder) = (SocketAddr::new(host, free_port()?), folder.display());
    let mut flags = vec![
        format!("-s3.port={}", address.port()),
        format!("-s3.port.grpc={}", free_port()?),
    ];
    let filer = free_port()?;
    for (part, port) in [("filer", filer), ("master", free_port()?), ("volume", free_port()?)] {
        flags.extend([
            format!("-{part}.port={port}"),
            format!("-{part}.port.grpc={}", free_port()?),
        ]);
    }
    let server = tokio::process::Command::new(String::from_utf8(found.stdout)?.trim())
        .args("server -ip=127.0.0.1 -s3 -s3.port.iceberg=0 -master.peers=none -master.telemetry=false".split(' '))
        .args("-master.volumeSizeLimitMB=256 -volume.max=32 -volume.minFreeSpace=0".split(' '))
        .args([
            format!("-dir={folder}"),
            format!("-s3.config={folder}/s3.json"),
            format!("-s3.ip.bind={host}"),
        ])
        .args(flags)
        .stdout(std::process::Stdio::null())
        .stderr(std::fs::File::create(format!("{folder}/log"))?)
        .kill_on_drop(true)
        .spawn()
        .context("starting SeaweedFS")?;
    until("the S3 server", START_LIMIT, || async {
        Ok(when_none(
            (!answers(&address.to_string()).await).then(|| "nothing listens yet".to_owned()),
        ))
    })
    .await?;
    make_bucket(filer).await?;
    Ok(Some(S3 {
        endpoint: format!("http://{address}"),
        server,
        identities,
    }))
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
