//! `kotoba disk`: copies the data directory of a stopped member to another machine, for `kotoba backup create --from-disk`.
//!
//! The directory is sent as a tar archive over TLS, and both ends show the certificate of a member. The server ends the
//! connection in order only after the whole archive, so the client can tell a complete copy from one that was cut off.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use clap::{Args, Subcommand};
use kotoba_cli::CliError;
use kotoba_proto::error::error_chain;
use kotoba_proto::tls::{Clock, Files, Identity, Protocol, Server};
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::unix::pipe;
use tokio::net::{TcpListener, TcpStream};
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::timeout;

use super::host::stopped_member;

/// These entries of a volume hold no data, and the second is readable only by root.
const LEFT_OUT: [&str; 2] = ["ballast", "lost+found"];
const CONNECTED_WITHIN: Duration = Duration::from_secs(10);
const MAX_CONNECTIONS: usize = 16;
const BUFFER_BYTES: usize = 64 << 10;
/// The progress is reported after each such piece, and the copy fails if one takes longer than this.
const PIECE_BYTES: u64 = 256 << 20;
const PIECE_WITHIN: Duration = Duration::from_mins(15);

/// Copy the data directory of a stopped member to another machine
#[derive(Debug, Subcommand)]
pub enum DiskCommand {
    /// Offer the data directory of a stopped member to `kotoba disk copy`, until the command is stopped; nothing in it is changed
    #[command(after_help = "Examples:
  kotoba disk serve data/ --address 10.0.0.2:7600 --tls-dir tls/")]
    Serve(ServeArgs),
    /// Copy the directory that `kotoba disk serve` offers, for `kotoba backup create --from-disk`
    #[command(after_help = "Examples:
  kotoba disk copy 10.0.0.2:7600 disks/m1 --tls-dir tls/")]
    Copy(CopyArgs),
}

#[derive(Debug, Args)]
pub struct ServeArgs {
    /// Data directory of the member
    directory: PathBuf,
    /// Address to listen on
    #[arg(long, value_name = "HOST:PORT")]
    address: String,
    /// Folder with the certificates of a member; only a client with such a certificate gets the data
    #[arg(long, value_name = "DIR")]
    tls_dir: PathBuf,
}

#[derive(Debug, Args)]
pub struct CopyArgs {
    /// Address of `kotoba disk serve`, as HOST:PORT
    source: String,
    /// Folder for the copy; it must not exist, and appears only when the copy is complete
    directory: PathBuf,
    /// Folder with the certificates of a member
    #[arg(long, value_name = "DIR")]
    tls_dir: PathBuf,
}

pub(super) async fn run(command: DiskCommand) -> Result<(), CliError> {
    match command {
        DiskCommand::Serve(args) => {
            let tls = load_tls(&args.tls_dir)?;
            let (_, _lock) = stopped_member(&args.directory).map_err(CliError::Refused)?;
            let served = serve(&args, Arc::new(tls)).await;
            served.map_err(|error| CliError::Refused(format!("cannot listen on {}: {error}", args.address)))
        }
        DiskCommand::Copy(args) => {
            let copied = copy(&args, &load_tls(&args.tls_dir)?).await;
            copied.map_err(|error| {
                let (source, directory) = (&args.source, args.directory.display());
                CliError::Refused(format!(
                    "cannot copy the disk at {source} to {directory}: {}",
                    error_chain(&error)
                ))
            })
        }
    }
}

fn load_tls(folder: &Path) -> Result<Server, CliError> {
    let unusable = |error: kotoba_proto::tls::Error| CliError::Usage(error_chain(&error));
    let files = Files::read(folder).map_err(unusable)?.ok_or_else(|| {
        CliError::Usage(format!(
            "{} has no certificate of a member: create one with `kotoba cert member`",
            folder.display()
        ))
    })?;
    Server::new(&files, Clock::default()).map_err(unusable)
}

async fn serve(args: &ServeArgs, tls: Arc<Server>) -> io::Result<()> {
    let listener = TcpListener::bind(&args.address).await?;
    let mut termination = signal(SignalKind::terminate())?;
    eprintln!(
        "kotoba: offering {} at {}",
        args.directory.display(),
        listener.local_addr()?
    );
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept(), if connections.len() < MAX_CONNECTIONS => {
                connections.spawn(send(accepted?.0, tls.clone(), args.directory.clone()));
            }
            Some(ended) = connections.join_next() => {
                if let Err(error) = ended? {
                    eprintln!("kotoba: the disk was not sent: {}", error_chain(&error));
                }
            }
            _ = termination.recv() => return Ok(()),
        }
    }
}

async fn send(stream: TcpStream, tls: Arc<Server>, directory: PathBuf) -> io::Result<()> {
    // A probe of the port ends without a handshake.
    let Ok(Ok((mut stream, chain))) = timeout(CONNECTED_WITHIN, tls.accept(stream, Protocol::Http1)).await else {
        return Ok(());
    };
    if chain.is_none_or(|chain| chain.identity != Identity::Member) {
        return Err(io::Error::other("the client has no certificate of a member"));
    }
    let (reader, writer) = io::pipe()?;
    let packed = spawn_blocking(move || pack(&directory, writer));
    let mut archive = BufReader::with_capacity(BUFFER_BYTES, pipe::Receiver::from_owned_fd(reader.into())?);
    tokio::io::copy_buf(&mut archive, &mut stream).await?;
    packed.await??;
    stream.shutdown().await
}

fn pack(directory: &Path, writer: io::PipeWriter) -> io::Result<()> {
    let mut archive = tar::Builder::new(io::BufWriter::with_capacity(BUFFER_BYTES, writer));
    for entry in fs::read_dir(directory)? {
        let (name, path) = entry.map(|entry| (entry.file_name(), entry.path()))?;
        if LEFT_OUT.iter().any(|left_out| name == *left_out) {
            continue;
        }
        if path.is_dir() {
            archive.append_dir_all(name, path)?;
        } else {
            archive.append_path_with_name(path, name)?;
        }
    }
    archive.into_inner()?.into_inner()?;
    Ok(())
}

async fn copy(args: &CopyArgs, tls: &Server) -> io::Result<()> {
    if args.directory.try_exists()? {
        return Err(io::Error::other("the folder exists"));
    }
    let connected = timeout(CONNECTED_WITHIN, async {
        let stream = TcpStream::connect(&args.source).await?;
        tls.client.connect(&args.source, stream, Protocol::Http1).await
    });
    let mut stream = BufReader::with_capacity(BUFFER_BYTES, connected.await??);

    let unfinished = args.directory.with_added_extension("unfinished");
    let (reader, writer) = io::pipe()?;
    let target = unfinished.clone();
    let unpacked = spawn_blocking(move || unpack(reader, &target));
    let received = async {
        let (mut archive, mut bytes) = (pipe::Sender::from_owned_fd(writer.into())?, 0);
        loop {
            let mut piece = (&mut stream).take(PIECE_BYTES);
            match timeout(PIECE_WITHIN, tokio::io::copy_buf(&mut piece, &mut archive)).await?? {
                0 => return io::Result::Ok(()),
                count => bytes += count,
            }
            eprintln!("kotoba: {} MiB are copied", bytes >> 20);
        }
    };
    match (received.await, unpacked.await?) {
        // The archive was cut off because the connection has failed, unless the failure of the disk has closed the pipe.
        (Err(error), _) if error.kind() != io::ErrorKind::BrokenPipe => return Err(error),
        (received, unpacked) => unpacked.and(received)?,
    }
    fs::rename(unfinished, &args.directory)?;
    let parent = args.directory.join("..");
    File::open(&parent)?.sync_all()?;
    // The parent may be new too.
    File::open(parent.join(".."))?.sync_all()
}

/// Replaces a folder by the contents of an archive, and writes them to the disk.
fn unpack(reader: io::PipeReader, directory: &Path) -> io::Result<()> {
    if directory.try_exists()? {
        fs::remove_dir_all(directory)?;
    }
    let mut archive = tar::Archive::new(io::BufReader::with_capacity(BUFFER_BYTES, reader));
    archive.unpack(directory)?;
    // The padding of the archive has to be read too, or its writer would fail.
    io::copy(&mut archive.into_inner(), &mut io::sink())?;
    sync_tree(directory)
}

fn sync_tree(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        fs::read_dir(path)?.try_for_each(|entry| sync_tree(&entry?.path()))?;
    }
    File::open(path)?.sync_all()
}
