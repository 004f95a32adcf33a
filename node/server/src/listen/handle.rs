//! A connection as its port and its services see it.

use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::task::Waker;
use std::time::{Duration, Instant};

use futures::task::AtomicWaker;
use kotoba_gateway::admission::{Budget, Client, Grant};
use kotoba_tls::Chain;
use tokio::sync::OwnedSemaphorePermit;

/// In the extensions of every gRPC and HTTP request, in an `Arc`.
#[derive(Debug)]
pub struct ConnectionHandle {
    /// Unique on its port.
    pub id: u64,
    pub local: SocketAddr,
    pub remote: IpAddr,
    remote_port: u16,
    /// The user who has logged in over Bolt, or has sent the last request to an API of HTTP.
    user: Mutex<Option<String>>,
    /// Set where it has TLS, before its first request is read.
    tls: OnceLock<Option<Chain>>,
    /// A digest of the last login that has succeeded on it.
    login: Mutex<Option<blake3::Hash>>,
    /// Counts it while it is open.
    permit: Mutex<Option<OwnedSemaphorePermit>>,
    /// Counts it for the user who has last logged in on it.
    place_of_user: Mutex<Option<Grant>>,
    opened: Instant,
    /// From then until bytes last came in.
    active_us: AtomicU64,
    is_kept: AtomicBool,
    will_close: AtomicBool,
    closes_after_answer: AtomicBool,
    is_closed: AtomicBool,
    task: AtomicWaker,
}

impl ConnectionHandle {
    pub(super) fn new(id: u64, local: SocketAddr, remote: SocketAddr, permit: OwnedSemaphorePermit) -> Self {
        ConnectionHandle {
            id,
            local: SocketAddr::new(local.ip().to_canonical(), local.port()),
            remote: remote.ip().to_canonical(),
            remote_port: remote.port(),
            user: Mutex::default(),
            tls: OnceLock::new(),
            login: Mutex::default(),
            permit: Mutex::new(Some(permit)),
            place_of_user: Mutex::default(),
            opened: Instant::now(),
            active_us: AtomicU64::new(0),
            is_kept: AtomicBool::new(false),
            will_close: AtomicBool::new(false),
            closes_after_answer: AtomicBool::new(false),
            is_closed: AtomicBool::new(false),
            task: AtomicWaker::new(),
        }
    }

    pub fn remote_address(&self) -> SocketAddr {
        SocketAddr::new(self.remote, self.remote_port)
    }

    pub fn age(&self) -> Duration {
        self.opened.elapsed()
    }

    pub(super) fn user(&self) -> Option<String> {
        self.user.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub fn note_user(&self, name: Option<&str>) {
        let mut user = self.user.lock().unwrap_or_else(PoisonError::into_inner);
        if user.as_deref() != name {
            *user = name.map(str::to_owned);
        }
    }

    /// Returns false once either side has closed it.
    pub(super) fn is_open(&self) -> bool {
        let is_counted = self.permit.lock().unwrap_or_else(PoisonError::into_inner).is_some();
        is_counted && !self.is_closed.load(Ordering::SeqCst)
    }

    pub(super) fn note_tls(&self, chain: Option<Chain>) -> &Option<Chain> {
        self.tls.get_or_init(|| chain)
    }

    /// The client's certificate.
    pub fn chain(&self) -> Option<&Chain> {
        self.tls.get()?.as_ref()
    }

    /// No other machine can read it.
    pub fn is_private(&self) -> bool {
        self.has_tls() || self.remote.is_loopback()
    }

    pub fn has_tls(&self) -> bool {
        self.tls.get().is_some()
    }

    pub fn has_login(&self, digest: blake3::Hash) -> bool {
        *self.login.lock().unwrap_or_else(PoisonError::into_inner) == Some(digest)
    }

    pub fn note_login(&self, digest: blake3::Hash) {
        *self.login.lock().unwrap_or_else(PoisonError::into_inner) = Some(digest);
    }

    /// Returns false if the user's share of the connections has no room for this one.
    pub fn count_for_user(&self, client: Client, connections: &Arc<Budget>) -> bool {
        let mut place = self.place_of_user.lock().unwrap_or_else(PoisonError::into_inner);
        place.take_if(|grant| grant.client() != client);
        if place.is_none() {
            *place = connections.try_take(client, 1);
        }
        place.is_some()
    }

    /// From now on it makes way for no other connection. True the first time.
    pub fn keep(&self) -> bool {
        !self.is_kept() && !self.is_kept.swap(true, Ordering::Relaxed)
    }

    pub(super) fn is_kept(&self) -> bool {
        self.is_kept.load(Ordering::Relaxed)
    }

    /// Gives the one before back.
    pub(super) fn count_by(&self, permit: Option<OwnedSemaphorePermit>) {
        *self.permit.lock().unwrap_or_else(PoisonError::into_inner) = permit;
    }

    /// Fails its reads and writes.
    pub fn close(&self) {
        self.is_closed.store(true, Ordering::SeqCst);
        self.task.wake();
    }

    /// Lets a Bolt connection end as soon as its client has been told how its transaction has ended.
    pub fn close_after_answer(&self) {
        self.closes_after_answer.store(true, Ordering::SeqCst);
    }

    pub fn closes_after_answer(&self) -> bool {
        self.closes_after_answer.load(Ordering::SeqCst)
    }

    /// Closes it later. Only the first call has an effect.
    pub fn close_after(self: &Arc<Self>, delay: Duration) {
        if self.will_close.swap(true, Ordering::Relaxed) {
            return;
        }
        let connection = self.clone();
        tokio::spawn(async move {
            tokio::time::sleep(delay).await;
            connection.close();
        });
    }

    /// Wakes the task when that changes.
    pub(super) fn is_closed(&self, task: &Waker) -> bool {
        self.task.register(task);
        self.is_closed.load(Ordering::SeqCst)
    }

    pub(super) fn note_activity(&self) {
        self.active_us
            .store(self.opened.elapsed().as_micros() as u64, Ordering::Relaxed);
    }

    /// None of a connection that is kept, or closed already.
    pub(super) fn idle_since(&self) -> Option<Instant> {
        let may_close = !self.is_kept() && !self.is_closed.load(Ordering::SeqCst);
        may_close.then(|| self.opened + Duration::from_micros(self.active_us.load(Ordering::Relaxed)))
    }
}
