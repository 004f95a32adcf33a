//! What a run measures, and how much of it.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use crate::operation::Operation;

/// Where the binaries are.
#[derive(Clone, Debug)]
pub struct Programs {
    pub kotoba: PathBuf,
    pub etcd: Option<PathBuf>,
    /// A script that starts it.
    pub neo4j: Option<PathBuf>,
}

#[derive(Clone, Debug)]
pub struct Settings {
    pub programs: Programs,
    /// Members have folders of their own in it, which are removed.
    pub data_dir: PathBuf,
    pub rounds: u32,
    /// Of each measurement that is one of rates or times.
    pub duration: Duration,
    /// Added to each round trip.
    pub delay: Duration,
    pub clients: Vec<u16>,
    pub operations: Vec<Operation>,
    pub sizes: Sizes,
    /// A follower needs an id that differs from that of its source.
    pub cluster_id: &'static str,
}

/// How large what takes its time is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sizes {
    pub kills: u32,
    pub changes: u32,
    /// Nodes that are there when something is changed.
    pub changed: u64,
    pub idle: Duration,
    pub recovery_mib: u64,
    pub bulk_nodes: u64,
    pub workload_percent: u64,
    pub beyond_memory_percent: u64,
    pub search_rows: u64,
    pub algorithm_relationships: u64,
    /// The larger size of the small applications. A tenth of it must be a multiple of 250.
    pub application_size: u64,
}

#[derive(Args, Clone, Copy, Debug, Default)]
pub struct SizeArgs {
    /// Use small sizes to check that all parts work; add --rounds 1 --seconds 1 to finish in minutes
    #[arg(long)]
    quick: bool,
    /// Failover: how often a leader is killed, in all rounds together [default: 20, quick 2]
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    kills: Option<u32>,
    /// Changes: how often each change is made, in all rounds together [default: 4, quick 1]
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=100))]
    changes: Option<u32>,
    /// Changes: number of nodes in the graph [default: 100000, quick 10000]
    #[arg(long, value_parser = clap::value_parser!(u64).range(100..=100_000_000))]
    changed_nodes: Option<u64>,
    /// Idle: how long the members are watched, in seconds [default: 20, quick 3]
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    idle_seconds: Option<u64>,
    /// Recovery: text that a member has before it is killed, in MiB [default: 1024, quick 32]
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=65_536))]
    recovery_mib: Option<u64>,
    /// Bulk: nodes of the graph, which has twice as many relationships [default: 3000000, quick 300000]
    #[arg(long, value_parser = clap::value_parser!(u64).range(200_000..=100_000_000))]
    bulk_nodes: Option<u64>,
    /// Workload: size of the graph, in percent of 200,000 nodes and 2 million relationships [default: 100, quick 5]
    #[arg(long, value_parser = clap::value_parser!(u64).range(5..=10_000))]
    workload_percent: Option<u64>,
    /// Beyond memory: size of the graph in the same unit [default: 2500, quick 5]
    #[arg(long, value_parser = clap::value_parser!(u64).range(5..=10_000))]
    beyond_memory_percent: Option<u64>,
    /// Search: rows of each index; the largest one has ten times as many [default: 100000, quick 5000]
    #[arg(long, value_parser = clap::value_parser!(u64).range(2_000..=10_000_000))]
    search_rows: Option<u64>,
    /// Algorithms: relationships of the larger graph; the smaller one has a fiftieth [default: 20000000, quick 500000]
    #[arg(long, value_parser = clap::value_parser!(u64).range(500_000..=100_000_000))]
    algorithm_relationships: Option<u64>,
}

impl SizeArgs {
    pub fn sizes(self) -> Sizes {
        let Sizes {
            kills,
            changes,
            changed,
            idle,
            recovery_mib,
            bulk_nodes,
            workload_percent,
            beyond_memory_percent,
            search_rows,
            algorithm_relationships,
            application_size,
        } = if self.quick { Sizes::QUICK } else { Sizes::WHOLE };
        Sizes {
            kills: self.kills.unwrap_or(kills),
            changes: self.changes.unwrap_or(changes),
            changed: self.changed_nodes.unwrap_or(changed),
            idle: self.idle_seconds.map_or(idle, Duration::from_secs),
            recovery_mib: self.recovery_mib.unwrap_or(recovery_mib),
            bulk_nodes: self.bulk_nodes.unwrap_or(bulk_nodes),
            workload_percent: self.workload_percent.unwrap_or(workload_percent),
            beyond_memory_percent: self.beyond_memory_percent.unwrap_or(beyond_memory_percent),
            search_rows: self.search_rows.unwrap_or(search_rows),
            algorithm_relationships: self.algorithm_relationships.unwrap_or(algorithm_relationships),
            application_size,
        }
    }
}

impl Sizes {
    const WHOLE: Sizes = Sizes {
        kills: 20,
        changes: 4,
        changed: 100_000,
        idle: Duration::from_secs(20),
        recovery_mib: 1_024,
        bulk_nodes: 3_000_000,
        workload_percent: 100,
        beyond_memory_percent: 2_500,
        search_rows: 100_000,
        algorithm_relationships: 20_000_000,
        application_size: 10_000,
    };

    const QUICK: Sizes = Sizes {
        kills: 2,
        changes: 1,
        changed: 10_000,
        idle: Duration::from_secs(3),
        recovery_mib: 32,
        bulk_nodes: 300_000,
        workload_percent: 5,
        beyond_memory_percent: 5,
        search_rows: 5_000,
        algorithm_relationships: 500_000,
        application_size: 2_500,
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_size_that_is_given_wins_over_quick() {
        let args = SizeArgs {
            quick: true,
            kills: Some(7),
            ..SizeArgs::default()
        };
        let expected = Sizes {
            kills: 7,
            ..Sizes::QUICK
        };
        assert_eq!(args.sizes(), expected);
        assert_eq!(SizeArgs::default().sizes(), Sizes::WHOLE);
    }
}
