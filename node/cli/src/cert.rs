//! `kotoba cert`: the certificates of a cluster without Kubernetes, as files. It asks no cluster.

use std::fs::{self, File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use clap::Subcommand;
use kotoba_proto::error::error_chain;
use kotoba_state::meta::check_user_name;
use kotoba_tls::files::{self, CA, CLIENTS, MEMBER};
use kotoba_tls::{Authority, Identity, Pair, certificates_in, hosts_of_own_certificate};

use kotoba_terminal::CliError;
use kotoba_terminal::output::{Output, Record, note};

/// The key, and behind it the CA's certificates.
const CA_KEY: &str = "ca.key";
const LOOPBACK: [&str; 3] = ["localhost", "127.0.0.1", "::1"];
const PUBLIC: u32 = 0o644;
const PRIVATE: u32 = 0o600;

/// Create certificates for a cluster that runs without Kubernetes
#[derive(Debug, Subcommand)]
pub enum CertCommand {
    /// Create the certificate authority (CA) of a cluster. Do not store its folder on a member, because its key gives
    /// full access to the cluster
    #[command(after_help = "Examples:
  kotoba cert ca authority/
  kotoba cert ca second/ --follows authority/")]
    Ca {
        #[arg(value_name = "CA_DIR")]
        folder: PathBuf,
        /// Folder of the CA that the new one replaces; clients that trust only the old CA continue to trust the members
        #[arg(long, value_name = "CA_DIR")]
        follows: Option<PathBuf>,
    },
    /// Write a member's certificates into a folder for --tls-dir. Run it again every year to renew the certificate that
    /// clients see. A tls.crt from another CA is kept
    #[command(after_help = "Examples:
  kotoba cert member authority/ tls/ db1.example 10.0.0.7")]
    Member {
        #[arg(value_name = "CA_DIR")]
        authority: PathBuf,
        #[arg(value_name = "DIR")]
        folder: PathBuf,
        /// Host names and IP addresses that clients connect to; by default those of the present certificate. Loopback
        /// addresses are always included
        #[arg(value_name = "HOST")]
        hosts: Vec<String>,
    },
    /// Write a user's login certificate and key, NAME.crt and NAME.key, which are valid for one year
    #[command(after_help = "Examples:
  kotoba cert user authority/ etl/ etl
  kotoba status --ca etl/ca.crt --cert etl/etl.crt --key etl/etl.key")]
    User {
        #[arg(value_name = "CA_DIR")]
        authority: PathBuf,
        #[arg(value_name = "DIR")]
        folder: PathBuf,
        /// Name of the user, as given to `kotoba user set`
        name: String,
    },
    /// Write a certificate and key, NAME.crt and NAME.key, which may only replace the keys of one issuer of tokens. The
    /// certificate never expires
    #[command(after_help = "Examples:
  kotoba cert issuer authority/ sync/ corp
  kotoba issuer sync corp --ca sync/ca.crt --cert sync/corp.crt --key sync/corp.key")]
    Issuer {
        #[arg(value_name = "CA_DIR")]
        authority: PathBuf,
        #[arg(value_name = "DIR")]
        folder: PathBuf,
        /// Name of the issuer, as given to `kotoba issuer set`
        name: String,
    },
}

/// Name, content and mode of each file.
type Written = Vec<(String, String, u32)>;

pub(super) fn run(command: CertCommand, output: &mut Output<impl Write>) -> Result<(), CliError> {
    let (folder, written) = match command {
        CertCommand::Ca { folder, follows } => (folder.clone(), of_authority(&folder, follows.as_deref())?),
        CertCommand::Member {
            authority,
            folder,
            hosts,
        } => (folder.clone(), for_member(&authority, &folder, hosts)?),
        CertCommand::User {
            authority,
            folder,
            name,
        } => (folder.clone(), for_login(&authority, &folder, &name, Identity::User)?),
        CertCommand::Issuer {
            authority,
            folder,
            name,
        } => (folder.clone(), for_login(&authority, &folder, &name, Identity::Issuer)?),
    };
    write_all(&folder, &written)?;
    let files = written.iter().map(|(name, ..)| folder.join(name).display().to_string());
    Ok(output.records(files.map(|file| Record::new().field("file", file)))?)
}

/// Writes the certificates of a cluster's first member, and a new CA if the folder `authority` has none.
pub fn create_first_certificates(authority: &Path, folder: &Path, hosts: Vec<String>) -> Result<(), CliError> {
    if !authority.join(CA_KEY).exists() {
        write_all(authority, &of_authority(authority, None)?)?;
    }
    write_all(folder, &for_member(authority, folder, hosts)?)
}

fn write_all(folder: &Path, written: &Written) -> Result<(), CliError> {
    for (name, text, mode) in written {
        let failed = |error| CliError::Refused(format!("cannot write {}: {error}", folder.join(name).display()));
        write(folder, name, text, *mode).map_err(failed)?;
    }
    Ok(())
}

/// The member's own certificate comes last, so a folder that has it is complete.
fn for_member(authority: &Path, folder: &Path, hosts: Vec<String>) -> Result<Written, CliError> {
    let authority = open(authority)?;
    let member = authority.issue(&Identity::Member, SystemTime::now()).map_err(usage)?;
    let clients = for_clients(folder, &authority, hosts)?;
    Ok([bundle(folder, &authority), clients, pair(MEMBER, member)].concat())
}

fn for_login(
    authority: &Path,
    folder: &Path,
    name: &str,
    identity: fn(String) -> Identity,
) -> Result<Written, CliError> {
    check_user_name(name).map_err(CliError::Usage)?;
    if ["ca", "member", "tls"].contains(&name.to_lowercase().as_str()) {
        return Err(CliError::Usage(format!(
            "the file name {name}.crt is reserved for members: choose another user name"
        )));
    }
    let (authority, names) = (open(authority)?, [format!("{name}.crt"), format!("{name}.key")]);
    let identity = identity(name.to_owned());
    let present = files::read(&folder.join(&names[0]))
        .ok()
        .and_then(|pem| Identity::in_pem(&pem));
    let taken = names.iter().map(|name| folder.join(name)).find(|file| file.exists());
    if let Some(taken) = taken.filter(|_| present.as_ref() != Some(&identity)) {
        return Err(CliError::Refused(format!(
            "{} exists, and is not of an earlier certificate of this user: delete it, or choose another folder",
            taken.display()
        )));
    }
    let own = authority.issue(&identity, SystemTime::now()).map_err(usage)?;
    Ok([bundle(folder, &authority), pair([&names[0], &names[1]], own)].concat())
}

/// Clients rely on the issuer and on the hosts of the certificate that is there.
fn for_clients(folder: &Path, authority: &Authority, mut hosts: Vec<String>) -> Result<Written, CliError> {
    let [certificate, key] = CLIENTS.map(|name| folder.join(name));
    match files::read(&certificate)
        .ok()
        .and_then(|pem| hosts_of_own_certificate(&pem))
    {
        Some(present) if hosts.is_empty() => hosts = present,
        None if certificate.exists() || key.exists() => {
            note(format!(
                "{} and its key are kept, because this command has not created them; delete both to replace them",
                certificate.display()
            ));
            return Ok(Written::new());
        }
        Some(_) | None => {}
    }
    hosts.retain(|host| !LOOPBACK.contains(&host.as_str()));
    hosts.extend(LOOPBACK.map(str::to_owned));
    Ok(pair(
        CLIENTS,
        authority.issue_for_hosts(&hosts, SystemTime::now()).map_err(usage)?,
    ))
}

fn of_authority(folder: &Path, follows: Option<&Path>) -> Result<Written, CliError> {
    if let Some(taken) = [CA_KEY, CA].into_iter().find(|name| folder.join(name).exists()) {
        let taken = folder.join(taken);
        return Err(CliError::Refused(format!(
            "{} exists already: choose another folder for the new CA",
            taken.display()
        )));
    }
    let authority = Authority::generate(follows.map(open).transpose()?.as_ref()).map_err(usage)?;
    let Pair { certificate, key } = authority.to_pair();
    Ok(vec![
        (CA_KEY.to_owned(), key + &certificate, PRIVATE),
        (CA.to_owned(), authority.certificate().to_owned(), PUBLIC),
    ])
}

fn open(folder: &Path) -> Result<Authority, CliError> {
    let file = folder.join(CA_KEY);
    let opened = Pair::read(&file, &file).and_then(|pair| Authority::from_pair(&pair));
    opened.map_err(|error| CliError::Usage(format!("{}; create a CA with `kotoba cert ca`", error_chain(&error))))
}

/// Authorities that are trusted there stay: other members may still have their certificates.
fn bundle(folder: &Path, authority: &Authority) -> Written {
    let mut trusted = certificates_in(&files::read(&folder.join(CA)).unwrap_or_default());
    trusted.retain(|certificate| certificate != authority.certificate());
    vec![(CA.to_owned(), trusted.concat() + authority.certificate(), PUBLIC)]
}

fn pair([certificate, key]: [&str; 2], pair: Pair) -> Written {
    vec![
        (key.to_owned(), pair.key, PRIVATE),
        (certificate.to_owned(), pair.certificate, PUBLIC),
    ]
}

/// A member that reloads meanwhile reads no half of a file.
fn write(folder: &Path, name: &str, text: &str, mode: u32) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let mut file = tempfile::NamedTempFile::new_in(folder)?;
    file.write_all(text.as_bytes())?;
    file.as_file().set_permissions(Permissions::from_mode(mode))?;
    file.as_file().sync_all()?;
    file.persist(folder.join(name))?;
    File::open(folder)?.sync_all()
}

fn usage(error: kotoba_tls::Error) -> CliError {
    CliError::Usage(error_chain(&error))
}
