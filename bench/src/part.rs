//! The parts of the measurement, each for itself.

use anyhow::Result;
use clap::ValueEnum;

use crate::report::Report;
use crate::settings::Settings;
use crate::{
    algorithms, analytics, applications, backups, bulk, changes, creates, expiry, failover, idle, neighbours, neo4j,
    recovery, regions, search, splits, stream, workload, writers,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Part {
    /// Classes of Cypher statements on a social graph, compared with Neo4j
    Workload,
    /// Counts and groups over large patterns, compared with the columnar database Ladybug
    Analytics,
    /// Many clients that write to new clusters of three and five members, compared with a warm Neo4j
    Writes,
    /// Six small applications at two sizes, compared with a warm Neo4j
    Applications,
    /// The first statements after a restart of three members, compared with a warm Neo4j
    Restart,
    /// Cypher reads and the estimated capacity of a cluster that grows from three members to five and to nine
    Members,
    /// What writes cost after three members have become five, also with one partition, and three again
    Scaling,
    /// The estimated capacity for the writes of 64 databases with each placement, on three, five and nine members
    Tenants,
    /// The estimated capacity of five members with five copies, and of three members with two read replicas
    Copies,
    /// The time and disk space of a first load, and reads with a small cache, compared with Neo4j
    FirstLoad,
    /// A graph that outgrows a member with 4 GiB, compared with Neo4j; its files stay in the data directory
    BeyondMemory,
    /// Vector and full-text search, compared with Neo4j
    Search,
    /// Graph algorithms, compared with Neo4j's Graph Data Science library and NetworKit; this needs 20 GiB of memory
    Algorithms,
    /// Creates, updates, batches, edges and reads, compared with etcd
    Creates,
    /// Cypher transactions that compete for the same nodes, compared with Neo4j
    Writers,
    /// How long clients wait when a leader is killed
    Failover,
    /// One cluster in three regions with read replicas, compared with etcd; this needs root
    Regions,
    /// Latency while partitions move, a member is drained, or all members are restarted
    Changes,
    /// How fast partitions are split, and what writers feel of it
    Splits,
    /// CPU and memory use of idle members
    Idle,
    /// How soon a member with much data serves again after a kill
    Recovery,
    /// A check of the soak: loading a large graph and deleting a tenth of it while other clients work
    Bulk,
    /// A check of the soak: the latency of an ordinary client while greedy clients run
    Neighbours,
    /// A backup with and without a writer, and its restore into a larger cluster
    Backups,
    /// What the change stream costs, and how closely a follower keeps up
    Stream,
    /// How fast expiry deletes nodes, and what other clients notice of it
    Expiry,
}

impl Part {
    /// These parts are measured by default. The page has its sections in this order.
    pub const DEFAULT: [Part; 24] = [
        Part::Workload,
        Part::Analytics,
        Part::Writes,
        Part::Applications,
        Part::Restart,
        Part::Members,
        Part::Scaling,
        Part::Tenants,
        Part::Copies,
        Part::FirstLoad,
        Part::BeyondMemory,
        Part::Search,
        Part::Algorithms,
        Part::Creates,
        Part::Writers,
        Part::Failover,
        Part::Regions,
        Part::Changes,
        Part::Splits,
        Part::Idle,
        Part::Recovery,
        Part::Backups,
        Part::Stream,
        Part::Expiry,
    ];

    /// The figures of these parts are not committed.
    pub const CHECKS: [Part; 2] = [Part::Bulk, Part::Neighbours];

    /// Returns the version of Neo4j with which the part compares KotobaDB, if it uses Neo4j.
    pub fn neo4j_version(self) -> Option<&'static str> {
        match self {
            Part::Workload
            | Part::Writes
            | Part::Applications
            | Part::Restart
            | Part::FirstLoad
            | Part::BeyondMemory
            | Part::Search
            | Part::Writers => Some(neo4j::VERSION),
            Part::Algorithms => Some(algorithms::NEO4J_VERSION),
            Part::Analytics
            | Part::Members
            | Part::Scaling
            | Part::Tenants
            | Part::Copies
            | Part::Creates
            | Part::Failover
            | Part::Regions
            | Part::Changes
            | Part::Splits
            | Part::Idle
            | Part::Recovery
            | Part::Bulk
            | Part::Neighbours
            | Part::Backups
            | Part::Stream
            | Part::Expiry => None,
        }
    }

    pub async fn measure(self, settings: &Settings) -> Result<Report> {
        match self {
            Part::Creates => creates::measure(settings).await,
            Part::Failover => failover::measure(settings).await,
            Part::Regions => regions::measure(settings).await,
            Part::Changes => changes::measure(settings).await,
            Part::Splits => splits::measure(settings).await,
            Part::Idle => idle::measure(settings).await,
            Part::Recovery => recovery::measure(settings).await,
            Part::Bulk => bulk::measure(settings).await,
            Part::Neighbours => neighbours::measure(settings).await,
            Part::Backups => backups::measure(settings).await,
            Part::Stream => stream::measure(settings).await,
            Part::Expiry => expiry::measure(settings).await,
            Part::Workload => workload::measure(settings).await,
            Part::Analytics => analytics::measure(settings).await,
            Part::Writes => workload::writes::measure(settings).await,
            Part::Applications => applications::measure(settings).await,
            Part::Restart => workload::restart::measure(settings).await,
            Part::Members => workload::members::measure(settings).await,
            Part::Scaling => workload::scaling::measure(settings).await,
            Part::Tenants => workload::tenants::measure(settings).await,
            Part::Copies => workload::copies::measure(settings).await,
            Part::FirstLoad => workload::first_load::measure(settings).await,
            Part::BeyondMemory => workload::beyond_memory::measure(settings).await,
            Part::Search => search::measure(settings).await,
            Part::Algorithms => algorithms::measure(settings).await,
            Part::Writers => writers::measure(settings).await,
        }
    }
}

impl std::fmt::Display for Part {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.to_possible_value().expect("no part is skipped").get_name())
    }
}
