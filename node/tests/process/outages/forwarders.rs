//! TCP forwarders on the loopback addresses: a network between members that can be cut, and a Service of Kubernetes.
//!
//! Their tasks end with the runtime of the test.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use kotoba_harness::member::Ports;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use super::cluster::{bolt_address, probe};

/// These are the settings of the operator's readiness probe.
const PROBE_PERIOD: Duration = Duration::from_secs(2);
const PROBE_FAILURES: u32 = 2;

/// Carries the traffic between members.
pub struct Network {
    cut_off: watch::Sender<Option<IpAddr>>,
}

/// The two ends of one connection.
#[derive(Clone)]
struct Link {
    ends: [IpAddr; 2],
    cut_off: watch::Receiver<Option<IpAddr>>,
}

impl Network {
    pub fn new() -> Self {
        Network {
            cut_off: watch::Sender::new(None),
        }
    }

    /// Returns an address whose connections lead to the peer address of a member.
    pub async fn forward_to(&self, peer: SocketAddr) -> SocketAddr {
        let listener = TcpListener::bind((peer.ip(), 0)).await.unwrap();
        let address = listener.local_addr().unwrap();
        let cut_off = self.cut_off.subscribe();
        tokio::spawn(async move {
            while let Ok((incoming, source)) = listener.accept().await {
                let link = Link {
                    ends: [source.ip(), peer.ip()],
                    cut_off: cut_off.clone(),
                };
                tokio::spawn(link.carry(incoming, peer));
            }
        });
        address
    }

    /// Holds back all bytes from and to one member, and closes nothing.
    pub fn cut_off(&self, member: IpAddr) {
        self.cut_off.send_replace(Some(member));
    }

    pub fn repair(&self) {
        self.cut_off.send_replace(None);
    }
}

impl Link {
    async fn carry(mut self, incoming: TcpStream, target: SocketAddr) -> std::io::Result<()> {
        self.wait_until_whole().await;
        let outgoing = TcpStream::connect(target).await?;
        incoming.set_nodelay(true)?;
        outgoing.set_nodelay(true)?;
        let (from_source, to_source) = incoming.into_split();
        let (from_target, to_target) = outgoing.into_split();
        tokio::try_join!(
            self.clone().copy(from_source, to_target),
            self.copy(from_target, to_source)
        )?;
        Ok(())
    }

    async fn copy(mut self, mut from: OwnedReadHalf, mut to: OwnedWriteHalf) -> std::io::Result<()> {
        let mut buffer = vec![0; 64 << 10];
        loop {
            let read = from.read(&mut buffer).await;
            // The end of a connection does not cross a cut either.
            self.wait_until_whole().await;
            match read? {
                0 => return Ok(()),
                count => to.write_all(&buffer[..count]).await?,
            }
        }
    }

    async fn wait_until_whole(&mut self) {
        let is_whole = |cut_off: &Option<IpAddr>| cut_off.is_none_or(|member| !self.ends.contains(&member));
        let _ = self.cut_off.wait_for(is_whole).await;
    }
}

/// Returns an address whose new connections lead to the Bolt port of a ready member. Open connections are never moved.
///
/// It always takes the first ready member, so that the worst case can be arranged: all connections lead to the one that fails.
pub async fn service(members: Vec<Ports>) -> SocketAddr {
    let listener = TcpListener::bind((Ports::free().client.ip(), 0)).await.unwrap();
    let address = listener.local_addr().unwrap();
    let endpoints = Vec::from_iter(members.into_iter().map(|ports| {
        let failures = Arc::new(AtomicU32::new(0));
        tokio::spawn(count_failed_probes(ports, failures.clone()));
        (bolt_address(ports), failures)
    }));
    tokio::spawn(async move {
        while let Ok((mut incoming, _)) = listener.accept().await {
            let mut endpoints = endpoints.iter();
            let Some(&(target, _)) = endpoints.find(|(_, failures)| failures.load(Ordering::Relaxed) < PROBE_FAILURES)
            else {
                continue;
            };
            tokio::spawn(async move {
                let mut outgoing = TcpStream::connect(target).await?;
                incoming.set_nodelay(true)?;
                outgoing.set_nodelay(true)?;
                tokio::io::copy_bidirectional(&mut incoming, &mut outgoing).await
            });
        }
    });
    address
}

async fn count_failed_probes(ports: Ports, failures: Arc<AtomicU32>) {
    let mut period = tokio::time::interval(PROBE_PERIOD);
    period.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        period.tick().await;
        if probe(ports, "/readyz").await == Some(200) {
            failures.store(0, Ordering::Relaxed);
        } else {
            failures.fetch_add(1, Ordering::Relaxed);
        }
    }
}
