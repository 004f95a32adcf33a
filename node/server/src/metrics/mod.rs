//! The metrics of one member: what is counted as it happens (`requests`, `raft::Counters`, `transaction::Outcomes`), and what is
//! read off its parts at each scrape.
//!
//! Names are those of the original where it has one (`total_nodes`, `health_score`), with the units and suffixes that
//! Prometheus asks for. `/metrics` never waits for another member.

mod admission;
mod automation;
mod cluster;
mod connections;
mod disk;
mod fitness;
mod groups;
mod history;
mod process;
mod requests;
mod text;

use std::sync::Arc;
use std::time::SystemTime;

use futures::future::BoxFuture;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::Registry;
pub use requests::{Requests, Timer};

use crate::disk_space::Mib;
use crate::listen::http::{Audience, MetricsFormat, Probes};
use crate::listen::{Connections, client_connections};
use crate::member::Process;
use crate::member::in_sync::SyncCheck;
use crate::member::runtime::MemberRuntime;

/// Answers the probes and gives the metrics.
pub struct Metrics {
    process: Arc<Process>,
    begun: SystemTime,
    sync: SyncCheck,
    /// What clients asked of this process.
    pub requests: Requests,
    pub client_connections: Arc<Connections>,
}

impl Metrics {
    pub fn new(process: Arc<Process>) -> Self {
        Metrics {
            begun: SystemTime::now(),
            sync: SyncCheck::default(),
            requests: Requests::default(),
            client_connections: Arc::new(client_connections(process.config.max_connections)),
            process,
        }
    }

    fn database(&self, audience: Audience) -> Registry {
        let mut registry = Registry::with_prefix("kotoba");
        let version = vec![("version", env!("CARGO_PKG_VERSION"))];
        registry.register(
            "build",
            "The version of the running program, in the label; the value is always 1",
            Info::new(version),
        );
        let ready = i64::from(self.process.wants_clients().is_ok());
        gauge(
            &mut registry,
            "ready",
            "1 if this member is ready to serve clients, otherwise 0",
            ready,
        );
        fitness::register(&mut registry, &self.process);
        let capacity = self.process.space.reading();
        disk::register(&mut registry, capacity);
        connections::register(&mut registry, &self.client_connections);
        connections::register_certificate(&mut registry, &self.process.certificates);
        admission::register(&mut registry, &self.process.admission);
        self.requests.register(&mut registry);
        if let Some(running) = self.process.running() {
            self.member(&mut registry, &running, audience);
        }
        registry
    }

    fn member(&self, registry: &mut Registry, running: &MemberRuntime, audience: Audience) {
        groups::register(registry, &running.groups);
        running.groups.register(registry);
        cluster::register(registry, running);
        if let Some(gateway) = running.gateway() {
            gateway.outcomes().register(registry);
            gateway.remote_caches().register(registry);
            automation::register(registry, &gateway.reported_runs(), audience);
        }
    }

    fn encode(&self, audience: Audience) -> Result<String, std::fmt::Error> {
        let mut text = String::new();
        prometheus_client::encoding::text::encode_registry(&mut text, &self.database(audience))?;
        let process = process::registry(self.begun);
        prometheus_client::encoding::text::encode(&mut text, &process)?;
        Ok(text)
    }
}

impl Probes for Metrics {
    fn ready(&self) -> Result<(), String> {
        self.process.wants_clients()
    }

    fn in_sync(&self) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async {
            let running = self.process.running().ok_or("this member does not run")?;
            self.sync.check(&running).await
        })
    }

    fn restriction(&self) -> Option<String> {
        if let Some(impairment) = self.process.fitness.impairment() {
            return Some(impairment.to_string());
        }
        let capacity = self.process.space.reading();
        capacity.is_short().then(|| {
            format!(
                "the disk is full, {} are left: writes are refused, reads go on",
                Mib(capacity.available_bytes)
            )
        })
    }

    fn metrics(&self, format: MetricsFormat, audience: Audience) -> String {
        match (self.encode(audience), format) {
            (Ok(text), MetricsFormat::OpenMetrics) => text,
            (Ok(text), MetricsFormat::Text) => text::without_open_metrics(&text),
            (Err(error), _) => format!("# metrics cannot be encoded: {error}\n"),
        }
    }
}

fn gauge(registry: &mut Registry, name: &str, help: &str, value: i64) {
    registry.register(name, help, ConstGauge::new(value));
}

fn as_gauge(value: impl TryInto<i64>) -> i64 {
    value.try_into().unwrap_or(i64::MAX)
}
