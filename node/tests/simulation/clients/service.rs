//! A Kubernetes Service in front of the members, and a client that knows only its address.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use kotoba_conformance::tck::Failure;
use kotoba_harness::bolt::{Bolt, map};
use kotoba_harness::cluster::Cluster;
use kotoba_simulator::trace;
use rand::seq::IteratorRandom;
use tokio::task::JoinSet;
use tokio::time::{Instant, interval_at};

use super::drivers::{CONNECTION_TIMEOUT, Pool, no_server, reset};
use crate::health::{READINESS, probe};

/// The operator gives the readiness probe this period and this threshold.
const PROBE_EVERY: Duration = Duration::from_secs(2);
const FAILURE_THRESHOLD: u32 = 2;

/// The Bolt addresses of the members that are ready.
#[derive(Clone)]
pub struct Service(Arc<Mutex<BTreeSet<SocketAddr>>>);

impl Service {
    /// All members must be ready.
    pub fn start(cluster: &Cluster, kubelets: &mut JoinSet<()>) -> Self {
        let service = Service(Arc::default());
        for member in cluster.started() {
            let host = cluster.host(member);
            service.0.lock().unwrap().insert(host.bolt());
            kubelets.spawn(service.clone().probe_member(host.addresses.http, host.bolt()));
        }
        service
    }

    async fn probe_member(self, http: SocketAddr, bolt: SocketAddr) {
        let first = Instant::now() + rand::random_range(Duration::ZERO..PROBE_EVERY);
        let mut ticks = interval_at(first, PROBE_EVERY);
        let mut failures = 0;
        loop {
            ticks.tick().await;
            let (status, text) = probe(http, READINESS).await;
            failures = if status == Some(200) { 0 } else { failures + 1 };
            let mut endpoints = self.0.lock().unwrap();
            if failures == 0 && endpoints.insert(bolt) {
                trace(&format!("{bolt} enters the Service"));
            } else if failures >= FAILURE_THRESHOLD && endpoints.remove(&bolt) {
                trace(&format!("{bolt} leaves the Service: {text}"));
            }
        }
    }
}

/// One connection, which is kept until it closes or times out.
pub struct ServicePool {
    service: Service,
    connection: Option<Bolt>,
}

impl ServicePool {
    pub fn new(service: &Service) -> Self {
        ServicePool {
            service: service.clone(),
            connection: None,
        }
    }
}

impl Pool for ServicePool {
    fn acquire(&mut self) -> Result<&mut Bolt, Failure> {
        if self.connection.is_none() {
            let endpoint = self.service.0.lock().unwrap().iter().copied().choose(&mut rand::rng());
            let endpoint = endpoint.ok_or_else(|| no_server("the Service has no endpoint".to_owned()))?;
            self.connection = Some(Bolt::try_connect_as_driver(endpoint, map([]), CONNECTION_TIMEOUT)?);
        }
        Ok(self.connection.as_mut().unwrap())
    }

    fn note_failure(&mut self, failure: &Failure) {
        self.connection.take_if(|bolt| !reset(bolt, failure));
    }
}
