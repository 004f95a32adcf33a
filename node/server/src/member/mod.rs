//! One process: its disk, its identity, and the member that runs once it has one.

pub mod addresses;
mod admission;
pub mod change_status;
mod changes;
pub mod copies;
mod damage;
pub mod directory;
pub mod findings;
pub mod first_access;
pub mod fitness;
mod founding;
mod growth;
pub mod history;
pub mod identity;
pub mod in_sync;
mod leadership_transfer;
mod ready;
mod regions;
mod regroupings;
pub(crate) mod removed;
pub mod replicas;
mod report;
mod restore;
pub mod runtime;
mod scrub;
mod security;
pub mod status;
mod upgrade;
mod zone;

use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

pub use founding::{FoundError, FoundingRequest};
use kotoba_gateway::admission::Admission;
use kotoba_tls::Connector;
use kotoba_transaction::completion::{Panicked, run_to_completion};
pub use ready::NO_MAJORITY;
pub use security::{OPEN_PEER_PORT, role_message};
use tokio::sync::OnceCell;
use tokio_util::sync::CancellationToken;
use tracing::{error, info, warn};

use crate::audit::Audit;
use crate::config::Config;
use crate::disk_space::Space;
use crate::listen::{Certificates, ListedConnections};
use crate::member::copies::marks::{Marks, MarksError};
use crate::member::copies::{Gate, Hearing};
use crate::member::directory::{Directory, DirectoryError};
use crate::member::fitness::Fitness;
use crate::member::history::History;
use crate::member::identity::{Assignment, Identity, IdentityError};
use crate::member::runtime::{MemberRuntime, StartError};

/// What a removed member answers to everything.
const REMOVED: &str =
    "this member was removed from its cluster: stop the process, or empty its data directory to join as a new member";

/// The time after its start in which a process with `--peers` is expected to found or join a cluster.
const DISCOVERY_TIME: Duration = Duration::from_secs(10);

/// Why a process could not become, or be, a member.
#[derive(Debug, thiserror::Error)]
pub enum AssignError {
    #[error(transparent)]
    Identity(#[from] IdentityError),
    #[error("{REMOVED}")]
    Removed,
    #[error("the member cannot be started")]
    Start(#[source] Arc<StartError>),
    #[error("the member cannot be started")]
    Panicked(#[from] Panicked),
}

/// Why the process cannot start at all.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error("open access.audit_file")]
    Audit(#[source] std::io::Error),
    #[error(transparent)]
    Directory(#[from] DirectoryError),
    #[error(transparent)]
    Identity(#[from] IdentityError),
    #[error(transparent)]
    Marks(#[from] MarksError),
    #[error("load the certificates of tls.dir")]
    Certificates(#[from] kotoba_tls::Error),
    #[error("learn the free space of the data directory {path}")]
    FreeSpace {
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
}

/// This trait object only saves compile time. In every method of a gRPC service, the compiler proves again that [`Process`] is
/// `Send` and `Sync`. It would otherwise visit all the types inside a running member each time.
type OpaqueRuntime = Box<dyn Fn() -> Arc<MemberRuntime> + Send + Sync>;

/// The process: Unassigned while its disk is empty, a member for ever after.
pub struct Process {
    pub config: Config,
    /// The space on the disk of the data directory.
    pub space: Arc<Space>,
    pub admission: Arc<Admission>,
    pub audit: Arc<Audit>,
    pub certificates: Arc<Certificates>,
    /// Dials other members.
    pub connector: Connector,
    /// Ends everything that runs.
    pub cancel: CancellationToken,
    /// Ends the service of clients, which comes first where there is time.
    pub clients_cancel: CancellationToken,
    /// Open transactions count their remaining time from here.
    pub clients_cancelled_at: Arc<OnceLock<tokio::time::Instant>>,
    /// Set once a routing driver has connected that was given one of the inside names.
    pub has_inside_drivers: AtomicBool,
    pub connections: ListedConnections,
    identity: Mutex<Identity>,
    /// Closed until the member may take part in its cluster.
    pub gate: Arc<Gate>,
    marks: Arc<Mutex<Marks>>,
    hearing: Hearing,
    /// Two foundings at the same time could leave a password in the file that the cluster does not know.
    founding_turn: tokio::sync::Mutex<()>,
    pub fitness: Fitness,
    /// The samples of the last hour.
    pub history: History,
    /// Why this disk takes no part in its cluster.
    refused: OnceLock<String>,
    running: OnceCell<OpaqueRuntime>,
    /// Ends what the member runs, while the process goes on to say that the member was removed.
    member_cancel: CancellationToken,
    /// Why the process has to end, where that is not a signal.
    fatal: Arc<OnceLock<String>>,
    started: Instant,
    _directory: Directory,
}

impl Process {
    /// Locks the data directory and reads the identity; nothing runs yet.
    pub fn open(config: Config) -> Result<Arc<Self>, OpenError> {
        let directory = Directory::open(&config.data_dir)?;
        let audit = Audit::open(config.security.audit_file.clone()).map_err(OpenError::Audit)?;
        let certificates = security::load_certificates(&config, audit.clone())?;
        let mut identity = Identity::open(directory.path(), || uuid::Uuid::new_v4().to_string())?;
        identity.set_purpose(config.is_read_replica)?;
        let marks = Marks::open(directory.path())?;
        let cancel = CancellationToken::new();
        let space = Space::open(directory.path(), config.volume.clone(), config.reserve_bytes);
        let space = space.map_err(|source| OpenError::FreeSpace {
            path: directory.path().to_owned(),
            source,
        })?;
        Ok(Arc::new(Process {
            space: Arc::new(space),
            admission: Arc::new(Admission::new(
                config.working_memory_bytes,
                config.algorithm_memory_bytes,
                config.processors,
                config.timing.request_timeout,
            )),
            connector: certificates.connector(),
            audit,
            certificates,
            gate: Arc::new(Gate::new(config.link_filter.clone())),
            config,
            member_cancel: cancel.child_token(),
            clients_cancel: cancel.child_token(),
            clients_cancelled_at: Arc::default(),
            has_inside_drivers: AtomicBool::new(false),
            connections: ListedConnections::default(),
            cancel,
            identity: Mutex::new(identity),
            marks: Arc::new(Mutex::new(marks)),
            hearing: Hearing::default(),
            founding_turn: tokio::sync::Mutex::default(),
            fitness: Fitness::default(),
            history: History::default(),
            refused: OnceLock::new(),
            running: OnceCell::new(),
            fatal: Arc::default(),
            started: Instant::now(),
            _directory: directory,
        }))
    }

    /// Starts the member where the disk belongs to one.
    pub async fn start_if_assigned(self: &Arc<Self>) -> Result<(), AssignError> {
        let assignment = self.identity().assignment().cloned();
        match assignment {
            Some(assignment) if self.is_removed() => {
                warn!(member = %assignment.member, "{REMOVED}");
                Ok(())
            }
            Some(assignment) => self.start(assignment).await,
            None => {
                info!(
                    disk_id = self.disk_id(),
                    "the disk is empty: waiting for Bootstrap or Join"
                );
                Ok(())
            }
        }
    }

    /// Binds the disk to a member, durably, and starts it; saying it again does no harm.
    pub async fn assign(
        self: &Arc<Self>,
        disk_id: &str,
        assignment: Assignment,
        fence: u32,
    ) -> Result<(), AssignError> {
        self.identity().assign(disk_id, assignment, fence)?;
        let assignment = self.identity().assignment().cloned();
        match assignment {
            Some(_) if self.is_removed() => Err(AssignError::Removed),
            Some(assignment) => self.start(assignment).await,
            None => Ok(()),
        }
    }

    async fn start(self: &Arc<Self>, assignment: Assignment) -> Result<(), AssignError> {
        let others = assignment.peers.iter().map(|peer| peer.address.as_str());
        if let Some(reason) = copies::why_from_elsewhere(assignment.member, others, &self.config.peer_advertise) {
            self.refuse(reason);
        }
        // A start that stopped halfway would keep the stores open, and no later start could open them.
        let process = self.clone();
        let started = run_to_completion(async move {
            if process.with_marks(|marks| marks.has_other_history()).await {
                let member = assignment.member;
                process.refuse(copies::Copied::OtherHistory { member }.to_string());
            }
            if process.refused.get().is_some() {
                return None;
            }
            let start = || async {
                let runtime = MemberRuntime::start(process.clone(), assignment).await?;
                Ok::<OpaqueRuntime, StartError>(Box::new(move || runtime.clone()))
            };
            let error = Arc::new(process.running.get_or_try_init(start).await.err()?);
            error!(error = &error as &dyn std::error::Error, "the member cannot be started");
            Some(error)
        });
        match started.await? {
            None => Ok(()),
            Some(error) => Err(AssignError::Start(error)),
        }
    }

    /// The member, once it runs and while it belongs to its cluster.
    pub fn running(&self) -> Option<Arc<MemberRuntime>> {
        self.started()
            .filter(|_| !self.is_removed() && self.refused.get().is_none())
    }

    /// The member that was started here, also when it was removed since.
    pub fn started(&self) -> Option<Arc<MemberRuntime>> {
        self.running.get().map(|runtime| runtime())
    }

    /// Completes when subscriptions have to end: the member was removed, or the process stops.
    pub fn closing(&self) -> impl Future<Output = ()> + Send + use<> {
        let (member, clients) = (self.member_cancel.clone(), self.clients_cancel.clone());
        async move {
            tokio::select! {
                () = member.cancelled() => {}
                () = clients.cancelled() => {}
            }
        }
    }

    /// Returns a token that is cancelled when the member ends, as it does after its removal. If the member has ended already,
    /// the token is never cancelled.
    pub fn next_end_of_member(&self) -> CancellationToken {
        if self.member_cancel.is_cancelled() {
            return CancellationToken::new();
        }
        self.member_cancel.child_token()
    }

    /// The member was removed from its cluster: it serves nothing more, for ever.
    pub fn is_removed(&self) -> bool {
        self.identity().is_removed()
    }

    /// Whether this process looks for its cluster by itself, without `kotoba bootstrap` or an operator.
    pub fn discovers_its_cluster(&self) -> bool {
        !self.config.peers.is_empty() || self.config.founding.alone
    }

    /// Whether this process belongs to a cluster, or is expected to belong to one in a moment.
    pub fn expects_to_run(&self) -> bool {
        self.assignment().is_some() || (self.discovers_its_cluster() && self.started.elapsed() < DISCOVERY_TIME)
    }

    /// What a process without a running member waits for.
    pub fn why_not_running(&self) -> String {
        let identity = self.identity();
        let reason = match identity.assignment() {
            _ if identity.is_removed() => REMOVED,
            _ if self.refused.get().is_some() => return self.refused().unwrap_or_default(),
            Some(_) => "this member is starting: it opens its stores",
            None if self.discovers_its_cluster() => {
                "this process has not founded or joined a cluster with its --peers yet; its log says what it waits for"
            }
            None => "this process belongs to no cluster yet: it waits for Bootstrap or Join",
        };
        reason.to_owned()
    }

    /// Why this disk takes no part in its cluster, and what to do; none where it does.
    pub fn refused(&self) -> Option<String> {
        self.refused.get().cloned()
    }

    /// Keeps this disk from taking part, from now on and until the end of the process, which goes on only to say why. Before
    /// the member is started, nothing of it will be.
    pub fn refuse(self: &Arc<Self>, reason: String) {
        if self.refused.set(reason).is_ok() {
            error!("{}", self.why_not_running());
            self.member_cancel.cancel();
            let process = self.clone();
            tokio::spawn(async move { process.end_member().await });
        }
    }

    pub fn disk_id(&self) -> String {
        self.identity().disk_id().to_owned()
    }

    pub fn assignment(&self) -> Option<Assignment> {
        self.identity().assignment().cloned()
    }

    /// Why the process ended itself, if it did.
    pub fn fatal(&self) -> Option<String> {
        self.fatal.get().cloned()
    }

    /// Ends the process with a failure.
    fn end_with(&self, reason: String) {
        let _ = self.fatal.set(reason);
        self.cancel.cancel();
    }

    fn finish_founding(&self) -> Result<(), IdentityError> {
        self.identity().finish_founding()
    }

    fn identity(&self) -> MutexGuard<'_, Identity> {
        self.identity.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
