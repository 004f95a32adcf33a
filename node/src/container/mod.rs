//! One member that stands in for Neo4j's container image, in a compose file or in Testcontainers.

mod account;
mod variables;

use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use kotoba_proto::v1;
use kotoba_state::meta::ClientTls;
use tracing::{info, warn};

use self::variables::{Auth, Variables};
use crate::config::{AnonymousRole, Closing, Config, Settings, into_config};
use crate::listen::raise_open_files;
use crate::local::founding::found;
use crate::local::login::{Administrator, generate_certificates};
use crate::member::directory::Directory;
use crate::run::{Member, ended_by_signal};

const DATA_DIRECTORY: &str = "/data";
/// The member's own directory lies in this folder, because the root of a volume may belong to another account.
const MEMBER_FOLDER: &str = "kotoba";
/// Neo4j keeps its stores in these folders of its data directory.
const FOLDERS_OF_NEO4J: [&str; 2] = ["databases", "transactions"];
/// Compose files mount the files for `LOAD CSV` at one of these paths.
const IMPORT_DIRECTORIES: [&str; 2] = ["/import", "/var/lib/neo4j/import"];
/// Neo4j's image reads its settings and its certificates from these folders.
const CONFIGURATION_DIRECTORIES: [&str; 4] = ["/conf", "/var/lib/neo4j/conf", "/ssl", "/var/lib/neo4j/certificates"];

/// A member whose variables and data directory have been checked.
pub struct Container {
    pub config: Config,
    variables: Variables,
    /// The user has given certificates, so passwords from other machines need TLS.
    has_own_certificates: bool,
}

impl Container {
    /// Checks the variables and the mounted folders, gives up the rights of root, and fills in the defaults of the image.
    pub fn prepare(mut settings: Settings, variables: BTreeMap<String, String>) -> anyhow::Result<Self> {
        let variables = Variables::read(&variables)?;
        if settings.peers.as_ref().is_some_and(|peers| !peers.is_empty()) {
            bail!("this command runs one member alone, so it takes no peers: use `kotoba serve` for a cluster");
        }
        let volume = settings
            .data_dir
            .take()
            .unwrap_or_else(|| PathBuf::from(DATA_DIRECTORY));
        if FOLDERS_OF_NEO4J.iter().any(|name| volume.join(name).is_dir()) {
            bail!(
                "{} holds a store of Neo4j, which KotobaDB cannot open: mount an empty volume here, start Neo4j on the old \
                 one, and copy the graph with `kotoba migrate`",
                volume.display()
            );
        }
        refuse_files_of_neo4j(settings.tls.dir.as_deref())?;
        let data_dir = volume.join(MEMBER_FOLDER);
        account::leave_root(&volume, &data_dir)?;
        let has_own_certificates = settings.tls.dir.is_some();
        if !has_own_certificates {
            // The lock keeps a second container on this volume from replacing the certificates of the first.
            let directory = Directory::open(&data_dir)?;
            settings.tls = generate_certificates(directory.path(), None)?;
        }
        settings.data_dir = Some(data_dir);
        settings.listen.bolt.get_or_insert_with(|| "0.0.0.0:7687".to_owned());
        settings.listen.http.get_or_insert_with(|| "0.0.0.0:7474".to_owned());
        settings.listen.http_open_to_all.get_or_insert(true);
        settings.listen.dual_stack.get_or_insert(true);
        if settings.import.dir.is_none() {
            let mounted = IMPORT_DIRECTORIES.into_iter().find(|path| Path::new(path).is_dir());
            settings.import.dir = mounted.map(str::to_owned);
        }
        if matches!(variables.auth, Auth::Password(_)) {
            settings.access.anonymous.get_or_insert(AnonymousRole::None);
        } else if settings.access.anonymous.is_none() {
            settings.access.open = Some(true);
        }
        let mut config = into_config(None, &settings)?;
        config.founding.closing = Closing::ByCaller;
        Ok(Container {
            config,
            variables,
            has_own_certificates,
        })
    }

    /// Runs the member until a signal, or until its disk fails.
    pub async fn run(self) -> anyhow::Result<()> {
        if !self.variables.ignored.is_empty() {
            warn!(
                "these variables have no effect in KotobaDB: {}",
                self.variables.ignored.join(", ")
            );
        }
        if account::is_root() {
            warn!("the database runs as root, because it cannot change its user or the owner of its volume");
        }
        raise_open_files();
        let member = Member::start(self.config.clone()).await?;
        let process = member.process.clone();
        let serve = async {
            found(std::slice::from_ref(&member)).await?;
            self.create_first_user(&member).await?;
            print_ready_lines(&member)?;
            std::future::pending().await
        };
        let outcome: anyhow::Result<()> = tokio::select! {
            biased;
            signal = ended_by_signal() => signal.map(|signal| info!(signal, "stopping")).map_err(Into::into),
            () = process.cancel.cancelled() => Ok(()),
            failure = serve => failure,
        };
        member.stop_with_cluster().await;
        match process.fatal() {
            Some(reason) => bail!(reason),
            None => outcome,
        }
    }

    /// As in Neo4j's image, the password applies only while the database has no users.
    async fn create_first_user(&self, member: &Member) -> anyhow::Result<()> {
        let administrator = Administrator::of(member)?;
        if administrator.has_users().await? {
            return Ok(());
        }
        let running = member.process.running().context("the member has stopped")?;
        let policy = running.catalogue.get().access.client_tls;
        // The user comes last, so that an interrupted first start is repeated in full.
        match (policy, self.has_own_certificates) {
            (ClientTls::Offered, false) => administrator.set_client_tls(v1::ClientTls::Insecure).await?,
            (ClientTls::Insecure, true) => administrator.set_client_tls(v1::ClientTls::Offered).await?,
            (ClientTls::Offered | ClientTls::Insecure | ClientTls::Required, _) => {}
        }
        match &self.variables.auth {
            Auth::Password(password) => administrator.set_password(password).await,
            Auth::None => Ok(()),
        }
    }
}

/// Refuses a mounted file of Neo4j, because it may require TLS or forbid writes. A member's own certificates may lie there.
fn refuse_files_of_neo4j(own_certificates: Option<&Path>) -> anyhow::Result<()> {
    let holds_own_certificates = |folder: &&str| own_certificates.is_some_and(|own| own.starts_with(folder));
    let folders = CONFIGURATION_DIRECTORIES
        .into_iter()
        .filter(|folder| !holds_own_certificates(folder));
    let entries = folders
        .filter_map(|folder| std::fs::read_dir(folder).ok())
        .flatten()
        .flatten();
    // Volumes and checkouts have hidden files of their own.
    let visible = entries.filter(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."));
    match visible.map(|entry| entry.path()).min() {
        Some(path) => bail!(
            "KotobaDB cannot apply {}, because it reads no settings and no certificates of Neo4j: remove this mount; \
             docs/container.md lists the supported variables",
            path.display()
        ),
        None => Ok(()),
    }
}

/// Prints the lines that the Neo4j modules of Testcontainers wait for. Some of them expect a prefix before the words.
fn print_ready_lines(member: &Member) -> anyhow::Result<()> {
    let bolt = member
        .bolt
        .context("this command needs Bolt, so listen.bolt cannot be off")?;
    let http_port = member.process.config.http_listen.port();
    let mut out = std::io::stdout().lock();
    writeln!(out, "INFO  Bolt enabled on 0.0.0.0:{}.", bolt.port())?;
    writeln!(out, "INFO  Remote interface available at http://localhost:{http_port}/")?;
    writeln!(out, "INFO  Started.")?;
    Ok(out.flush()?)
}
