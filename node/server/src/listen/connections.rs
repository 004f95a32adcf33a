//! The connections of one port: bounded in number, accepted whatever the system says, and let go where they say nothing.

use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::Stream;
use kotoba_tls::Protocol;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{sleep, timeout};
use tracing::{info, warn};

use super::{Certificates, Connection, ConnectionHandle};

/// After an accept that failed for want of descriptors or memory: the connection waits in the system's queue meanwhile.
const ACCEPT_AGAIN_AFTER: Duration = Duration::from_millis(100);
/// A connection that was closed to make way has ended by then.
const CLOSED_WITHIN: Duration = Duration::from_secs(1);
/// Descriptors that clients must leave to the stores, to other members and to probes.
const KEPT_FILES: u64 = 768;
/// However few descriptors there are.
const LEAST_CONNECTIONS: usize = 64;
/// A port counts its connections from a random number below this, so that an id names one connection in the whole cluster.
const FIRST_IDS: u64 = 1 << 48;

/// How many connections a port takes, and how many it has.
#[derive(Debug)]
pub struct Connections {
    purpose: &'static str,
    max: usize,
    free: Arc<Semaphore>,
    refused: AtomicU64,
}

impl Connections {
    pub fn new(purpose: &'static str, max: usize) -> Self {
        Connections {
            purpose,
            max,
            free: Arc::new(Semaphore::new(max)),
            refused: AtomicU64::new(0),
        }
    }

    pub fn max(&self) -> usize {
        self.max
    }

    pub fn open(&self) -> usize {
        self.max - self.free.available_permits()
    }

    /// Takes over a connection of the probes' port that turns out to be a client's; false where there is no room for it.
    pub fn adopt(&self, connection: &ConnectionHandle) -> bool {
        if connection.is_kept() {
            return true;
        }
        let Ok(permit) = self.free.clone().try_acquire_owned() else {
            self.refused.fetch_add(1, Ordering::Relaxed);
            return false;
        };
        connection.keep();
        connection.count_by(Some(permit));
        true
    }

    /// Since the start.
    pub fn refused(&self) -> u64 {
        self.refused.load(Ordering::Relaxed)
    }
}

/// What a port asks of its connections.
#[derive(Clone, Copy, Debug)]
pub struct Hello {
    /// A connection that has sent fewer bytes than these is let go.
    pub bytes: usize,
    pub within: Duration,
    /// Said to those that are too many.
    pub refusal: &'static [u8],
    /// On a full port the longest idle connection that is not kept makes way for a new one.
    pub evicts_idle: bool,
    pub protocol: Protocol,
}

/// Accepts for ever.
pub fn accept(
    listener: TcpListener,
    connections: Arc<Connections>,
    hello: Hello,
    tls: Arc<Certificates>,
) -> impl Stream<Item = io::Result<Connection>> + Send {
    let acceptor = Acceptor {
        listener,
        connections,
        hello,
        tls,
        is_full: false,
        last_id: rand::random_range(0..FIRST_IDS),
        evictable: Vec::new(),
    };
    futures::stream::unfold(acceptor, |mut acceptor| async move {
        Some((Ok(acceptor.next().await), acceptor))
    })
}

struct Acceptor {
    listener: TcpListener,
    connections: Arc<Connections>,
    hello: Hello,
    tls: Arc<Certificates>,
    /// Said once, not for every connection.
    is_full: bool,
    last_id: u64,
    evictable: Vec<Weak<ConnectionHandle>>,
}

impl Acceptor {
    async fn next(&mut self) -> Connection {
        loop {
            let (stream, remote) = self.accepted().await;
            let Some(permit) = self.permit().await else {
                self.refuse(&stream);
                continue;
            };
            self.is_full = false;
            self.last_id += 1;
            // This fails only for a connection that is gone already.
            let Ok(local) = stream.local_addr() else {
                continue;
            };
            let handle = Arc::new(ConnectionHandle::new(self.last_id, local, remote, permit));
            if self.hello.evicts_idle {
                self.evictable.retain(|handle| handle.strong_count() > 0);
                self.evictable.push(Arc::downgrade(&handle));
            }
            return Connection::new(stream, handle, self.hello, self.tls.clone());
        }
    }

    async fn permit(&self) -> Option<OwnedSemaphorePermit> {
        let free = &self.connections.free;
        if let Ok(permit) = free.clone().try_acquire_owned() {
            return Some(permit);
        }
        self.longest_idle()?.close();
        timeout(CLOSED_WITHIN, free.clone().acquire_owned()).await.ok()?.ok()
    }

    fn longest_idle(&self) -> Option<Arc<ConnectionHandle>> {
        let open = self.evictable.iter().filter_map(Weak::upgrade);
        let idle = open.filter_map(|handle| Some((handle.idle_since()?, handle)));
        idle.min_by_key(|(since, _)| *since).map(|(_, handle)| handle)
    }

    /// The next connection of the system's queue. No error of one connection, and no want of descriptors, closes the port.
    async fn accepted(&self) -> (TcpStream, SocketAddr) {
        loop {
            match self.listener.accept().await {
                Ok(accepted) => return accepted,
                Err(error) if is_of_one_connection(&error) => {}
                Err(error) => {
                    warn!(port = self.connections.purpose, %error, "no connection can be accepted at the moment");
                    sleep(ACCEPT_AGAIN_AFTER).await;
                }
            }
        }
    }

    fn refuse(&mut self, stream: &TcpStream) {
        self.connections.refused.fetch_add(1, Ordering::Relaxed);
        if !std::mem::replace(&mut self.is_full, true) {
            warn!(
                port = self.connections.purpose,
                max = self.connections.max,
                "all connections are taken: more are refused until some end"
            );
        }
        // It fits the empty buffer of a new connection; one that is gone already needs no word.
        let _ = stream.try_write(self.hello.refusal);
    }
}

fn is_of_one_connection(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::ConnectionAborted
            | io::ErrorKind::ConnectionReset
            | io::ErrorKind::ConnectionRefused
            | io::ErrorKind::Interrupted
    )
}

/// Raises the number of descriptors this process may open to what the system allows it; for processes that are members only.
pub fn raise_open_files() {
    let limit = getrlimit(Resource::Nofile);
    if limit.current == limit.maximum {
        return;
    }
    let raised = Rlimit {
        current: limit.maximum,
        maximum: limit.maximum,
    };
    match setrlimit(Resource::Nofile, raised) {
        Ok(()) => info!(
            before = limit.current,
            now = limit.maximum,
            "descriptors that may be open"
        ),
        Err(error) => warn!(%error, limit = ?limit.current, "the number of descriptors cannot be raised"),
    }
}

/// As many as asked for, where the descriptors suffice: they are needed for more than clients.
pub fn bounded_by_open_files(asked: usize) -> usize {
    let files = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
    let bounded = bounded(asked, files);
    if bounded < asked {
        warn!(
            asked,
            bounded, files, "fewer connections of clients are taken: raise the limit of open files (ulimit -n)"
        );
    }
    bounded
}

fn bounded(asked: usize, files: u64) -> usize {
    let left = usize::try_from(files.saturating_sub(KEPT_FILES)).unwrap_or(usize::MAX);
    asked.min(left.max(LEAST_CONNECTIONS))
}

#[cfg(test)]
mod tests {
    use futures::StreamExt;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    const HELLO: Hello = Hello {
        bytes: 4,
        within: Duration::from_millis(50),
        refusal: b"too many",
        evicts_idle: false,
        protocol: Protocol::Grpc,
    };

    async fn acceptor(max: usize) -> (SocketAddr, impl Stream<Item = io::Result<Connection>>, Arc<Connections>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let connections = Arc::new(Connections::new("test", max));
        (
            address,
            accept(listener, connections.clone(), HELLO, Arc::default()),
            connections,
        )
    }

    #[tokio::test]
    async fn one_too_many_is_told_so_and_the_place_of_one_that_went_is_free_again() {
        let (address, accepted, connections) = acceptor(1).await;
        let mut accepted = std::pin::pin!(accepted);
        let _first = TcpStream::connect(address).await.unwrap();
        let served = accepted.next().await.unwrap().unwrap();
        assert_eq!((connections.open(), connections.max()), (1, 1));
        let mut second = TcpStream::connect(address).await.unwrap();
        let mut said = String::new();
        tokio::select! {
            _ = accepted.next() => panic!("a second connection was taken"),
            read = second.read_to_string(&mut said) => drop(read.unwrap()),
        }
        assert_eq!((said.as_str(), connections.refused()), ("too many", 1));
        drop(served);
        let _third = TcpStream::connect(address).await.unwrap();
        accepted.next().await.unwrap().unwrap();
    }

    #[tokio::test]
    async fn a_connection_that_does_not_say_hello_is_let_go() {
        let (address, accepted, _) = acceptor(2).await;
        let mut accepted = std::pin::pin!(accepted);
        let mut slow = TcpStream::connect(address).await.unwrap();
        let mut served = accepted.next().await.unwrap().unwrap();
        slow.write_all(b"hel").await.unwrap();
        let mut said = Vec::new();
        let error = served.read_to_end(&mut said).await.unwrap_err();
        assert_eq!(
            (error.kind(), said.as_slice()),
            (io::ErrorKind::TimedOut, b"hel".as_slice())
        );

        let mut quick = TcpStream::connect(address).await.unwrap();
        let mut served = accepted.next().await.unwrap().unwrap();
        quick.write_all(b"hello").await.unwrap();
        let mut word = [0; 5];
        served.read_exact(&mut word).await.unwrap();
        // It has said hello, and may be silent for longer than the time it had for that.
        let silence = tokio::time::timeout(HELLO.within * 3, served.read_u8()).await;
        assert!(silence.is_err(), "{silence:?}");
    }

    #[test]
    fn clients_leave_descriptors_to_the_stores() {
        assert_eq!(bounded(16_384, 1 << 20), 16_384);
        assert_eq!(bounded(16_384, 4_096), 3_328);
        assert_eq!(bounded(16_384, 256), LEAST_CONNECTIONS);
        assert_eq!(bounded(10, 256), 10);
    }
}
