//! One member on a runtime of its own, so that it can be killed in the middle of everything it does.

use std::future::Future;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use kotoba_node::config::{BoltListen, Config, DEFAULT_BOLT_PORT, DEFAULT_CLIENT_PORT};
use kotoba_node::listen::Ports;
use kotoba_node::member::identity::Assignment;
use kotoba_node::member::runtime::MemberRuntime;
use kotoba_node::member::{AssignError, FoundError, FoundingRequest, Process};
use kotoba_node::run::Member;
use kotoba_simulator::Machine;
use kotoba_state::ids::MemberId;
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;

/// Tasks end at their next await; only work on the blocking pool is waited for.
const KILLED_WITHIN: Duration = Duration::from_secs(10);

/// Where a member listens, the same after every restart.
#[derive(Clone, Copy, Debug)]
pub struct Addresses {
    pub peer: SocketAddr,
    pub client: SocketAddr,
    pub http: SocketAddr,
}

impl Addresses {
    /// Ports that the system gives, on a loopback address of this member's own: on 127.0.0.1 a stopped member's port
    /// could be taken by the outgoing connection of another.
    pub fn any() -> Self {
        static NEXT: AtomicU16 = AtomicU16::new(0);
        let [high, low] = NEXT.fetch_add(1, Ordering::Relaxed).to_be_bytes();
        let process_id = if kotoba_simulator::is_active() {
            0
        } else {
            std::process::id()
        };
        let process = u8::try_from(process_id % 200).unwrap() + 10;
        Addresses::at(Ipv4Addr::new(127, process, high, low.wrapping_add(1)))
    }

    /// Ports that the system gives, at this address.
    pub fn at(ip: Ipv4Addr) -> Self {
        let free = SocketAddr::from((ip, 0));
        Addresses {
            peer: free,
            client: free,
            http: free,
        }
    }

    /// The same address, with the default ports for clients and for Bolt.
    pub fn with_usual_ports(mut self) -> Self {
        self.client.set_port(DEFAULT_CLIENT_PORT);
        self
    }

    fn bolt(self) -> SocketAddr {
        let is_usual = self.client.port() == DEFAULT_CLIENT_PORT;
        SocketAddr::new(self.client.ip(), if is_usual { DEFAULT_BOLT_PORT } else { 0 })
    }

    async fn open(self) -> anyhow::Result<(Ports, Self)> {
        let ports = Ports::open(self.peer, self.client, self.http)?;
        let opened = Addresses {
            peer: ports.peer.local_addr()?,
            client: ports.client.local_addr()?,
            http: ports.http.local_addr()?,
        };
        Ok((ports, opened))
    }
}

/// A member that runs.
pub struct Host {
    machine: Option<Machine>,
    runtime: Option<Runtime>,
    member: Option<Member>,
    pub process: Arc<Process>,
    pub addresses: Addresses,
}

impl Host {
    /// In a simulation, the member needs a machine.
    pub async fn start(machine: Option<Machine>, addresses: Addresses, config: Config) -> anyhow::Result<Self> {
        let runtime = match machine {
            Some(machine) => machine.start(|| new_runtime(&config.name)),
            None => new_runtime(&config.name),
        };
        let started = runtime.spawn(async move {
            let (ports, addresses) = addresses.open().await?;
            let config = Config {
                peer_listen: addresses.peer,
                client_listen: addresses.client,
                http_listen: addresses.http,
                bolt_listen: BoltListen::At(addresses.bolt()),
                peer_advertise: addresses.peer.to_string(),
                client_advertise: addresses.client.to_string(),
                ..config
            };
            anyhow::Ok((Member::start_on(ports, config).await?, addresses))
        });
        match unless_dead(machine, started).await.flatten() {
            Ok((member, addresses)) => Ok(Host {
                process: member.process.clone(),
                machine,
                runtime: Some(runtime),
                member: Some(member),
                addresses,
            }),
            Err(error) => {
                abandon(machine, runtime, None);
                Err(error)
            }
        }
    }

    /// Another port after every restart.
    pub fn bolt(&self) -> SocketAddr {
        self.member.as_ref().unwrap().bolt.unwrap()
    }

    /// The member, which has an identity.
    pub fn running(&self) -> Arc<MemberRuntime> {
        self.process.running().expect("the member has an identity")
    }

    /// Founds the cluster from this process.
    pub async fn found(&self, request: FoundingRequest) -> Result<MemberId, FoundError> {
        let process = self.process.clone();
        self.spawn(async move { process.found(request).await }).await.unwrap()
    }

    /// Gives the process its identity.
    pub async fn assign(&self, assignment: Assignment) -> Result<(), AssignError> {
        let process = self.process.clone();
        self.spawn(async move { process.assign(&process.disk_id(), assignment, 0).await })
            .await
            .unwrap()
    }

    /// Runs on the member's own runtime: what it starts there ends with the member.
    pub fn spawn<T: Send + 'static>(&self, work: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
        self.runtime.as_ref().unwrap().spawn(work)
    }

    /// Stops in order: requests end, states are made durable.
    pub async fn stop(mut self) {
        let member = self.member.take().unwrap();
        let stopped = self.spawn(member.stop());
        // The power of a simulated machine can fail meanwhile.
        if unless_dead(self.machine, stopped).await.is_ok() {
            self.machine.inspect(|machine| machine.repair_disk());
            end(self.runtime.take().unwrap()).await;
        }
    }

    /// Ends every task where it stands. The stores stay open until what is returned is dropped: closing them would make
    /// durable what a real crash loses.
    pub async fn kill(mut self) -> Option<Arc<MemberRuntime>> {
        let stores = self.process.running();
        end(self.runtime.take().unwrap()).await;
        stores
    }
}

/// A second worker would only add switches to a simulation, where one thread runs at a time.
pub(crate) fn new_runtime(name: &str) -> Runtime {
    tokio::runtime::Builder::new_multi_thread()
        .worker_threads(if kotoba_simulator::is_active() { 1 } else { 2 })
        .thread_name(name)
        .enable_all()
        .build()
        .unwrap()
}

/// Waits for a task of a member. Fails if its simulated machine stops first.
async fn unless_dead<T>(machine: Option<Machine>, mut task: JoinHandle<T>) -> anyhow::Result<T> {
    while machine.is_none_or(Machine::is_running) {
        if let Ok(result) = tokio::time::timeout(Duration::from_millis(50), &mut task).await {
            return Ok(result.unwrap());
        }
    }
    // The task may have finished, and its result must not be dropped.
    std::mem::forget(task);
    anyhow::bail!("the machine has lost its power")
}

/// A simulated process is killed, so none of its destructors may run.
fn abandon(machine: Option<Machine>, runtime: Runtime, member: Option<Member>) {
    match machine {
        Some(machine) => {
            machine.kill();
            std::mem::forget((runtime, member));
        }
        None => runtime.shutdown_background(),
    }
}

async fn end(runtime: Runtime) {
    tokio::task::spawn_blocking(move || runtime.shutdown_timeout(KILLED_WITHIN))
        .await
        .unwrap();
}

impl Drop for Host {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            abandon(self.machine, runtime, self.member.take());
        }
    }
}
