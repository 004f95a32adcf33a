//! What is to be reached, each as one number that a run gives.

use serde::{Deserialize, Serialize};

use crate::cell::{Cells, Sample, Subject, median};
use crate::operation::Operation;
use crate::peer::Peer;

/// A goal and what was measured of it; none where the run did not measure it.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub struct Goal {
    pub what: String,
    pub bound: Bound,
    pub measured: Option<f64>,
    /// The same of each round, where it is known.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rounds: Vec<f64>,
}

impl Goal {
    /// In how many rounds it was reached.
    pub fn reached_in(&self) -> usize {
        self.rounds
            .iter()
            .filter(|measured| self.bound.holds(**measured))
            .count()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Bound {
    AtLeast(f64),
    AtMost(f64),
}

impl Bound {
    pub fn holds(self, value: f64) -> bool {
        match self {
            Bound::AtLeast(least) => value >= least,
            Bound::AtMost(most) => value <= most,
        }
    }
}

impl std::fmt::Display for Bound {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Bound::AtLeast(least) => write!(f, "≥ {least}"),
            Bound::AtMost(most) => write!(f, "≤ {most}"),
        }
    }
}

type Figure = fn(&Sample) -> f64;

pub fn all(cells: &Cells) -> Vec<Goal> {
    let mut goals = of_medians(cells);
    for round in 0..cells.values().map(Vec::len).max().unwrap_or(0) {
        let of_round = cells
            .iter()
            .filter_map(|(subject, samples)| Some((*subject, vec![*samples.get(round)?])));
        for (goal, in_round) in goals.iter_mut().zip(of_medians(&of_round.collect())) {
            goal.rounds.extend(in_round.measured);
        }
    }
    goals
}

fn of_medians(cells: &Cells) -> Vec<Goal> {
    use Bound::{AtLeast, AtMost};
    use Operation::{Batch, Create, Edge, Read, ReadEventual, Update};
    let rate: Figure = |sample| sample.per_s;
    let cpu: Figure = |sample| sample.cpu_us;
    let p50: Figure = |sample| sample.p50_ms;
    let ours = |operation, clients, figure: Figure| value(cells, Peer::Kotoba, operation, clients, figure);
    let ratio = |operation, clients, figure: Figure| {
        Some(ours(operation, clients, figure)? / value(cells, Peer::Etcd, operation, clients, figure)?)
    };
    let goal = |what: &str, bound, measured| Goal {
        what: what.to_owned(),
        bound,
        measured,
        rounds: Vec::new(),
    };
    vec![
        goal(
            "creates per second with 64 clients, relative to etcd",
            AtLeast(1.2),
            ratio(Create, 64, rate),
        ),
        goal(
            "creates per second with 256 clients, relative to etcd",
            AtLeast(1.2),
            ratio(Create, 256, rate),
        ),
        goal(
            "CPU time per create with 64 clients, relative to etcd",
            AtMost(0.6),
            ratio(Create, 64, cpu),
        ),
        goal(
            "CPU time per create with 256 clients, relative to etcd",
            AtMost(0.6),
            ratio(Create, 256, cpu),
        ),
        goal(
            "p50 latency of a create with 1 client, relative to etcd",
            AtMost(1.0),
            ratio(Create, 1, p50),
        ),
        goal(
            "disk flushes per create with 64 clients",
            AtMost(0.2),
            ours(Create, 64, |sample| sample.flushes),
        ),
        goal(
            "p50 latency of a strong read with 1 client, relative to etcd",
            AtMost(0.5),
            ratio(Read, 1, p50),
        ),
        goal(
            "strong reads per second with 64 clients, relative to etcd",
            AtLeast(1.3),
            ratio(Read, 64, rate),
        ),
        goal(
            "strong reads per second with 256 clients, relative to etcd",
            AtLeast(1.3),
            ratio(Read, 256, rate),
        ),
        goal(
            "eventual reads per second with 256 clients, relative to etcd's serializable reads",
            AtLeast(1.2),
            ratio(ReadEventual, 256, rate),
        ),
        goal(
            "edges per second with 64 clients, relative to etcd's puts",
            AtLeast(0.4),
            ours(Edge, 64, rate)
                .zip(value(cells, Peer::Etcd, Create, 64, rate))
                .map(|(edges, puts)| edges / puts),
        ),
        goal(
            "updates per second with 64 clients, relative to etcd",
            AtLeast(1.2),
            ratio(Update, 64, rate),
        ),
        goal(
            "records per second in batches of 100 with 16 clients",
            AtLeast(10_000.0),
            ours(Batch, 16, rate),
        ),
    ]
}

fn value(cells: &Cells, peer: Peer, operation: Operation, clients: u16, figure: Figure) -> Option<f64> {
    let subject = Subject {
        operation,
        clients,
        peer,
    };
    Some(median(cells.get(&subject)?.iter().map(figure)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(per_s: f64) -> Sample {
        Sample {
            per_s,
            p50_ms: 1.0,
            p99_ms: 2.0,
            cpu_us: 100.0,
            flushes: 0.1,
            errors: 0,
        }
    }

    #[test]
    fn a_ratio_is_of_the_medians_and_only_there_where_both_were_measured() {
        let subject = |peer| Subject {
            operation: Operation::Create,
            clients: 64,
            peer,
        };
        let mut cells = Cells::new();
        cells.insert(subject(Peer::Kotoba), [1.0, 30.0, 20.0].map(sample).to_vec());
        let measured = |cells: &Cells| all(cells)[0].measured;
        assert_eq!(measured(&cells), None);
        cells.insert(subject(Peer::Etcd), vec![sample(10.0)]);
        assert_eq!(measured(&cells), Some(2.0));
        assert!(all(&cells)[0].bound.holds(2.0) && !all(&cells)[2].bound.holds(1.0));
        assert_eq!(
            all(&cells)[0].rounds,
            [0.1],
            "the other rounds have nothing to be held against"
        );
        assert_eq!(all(&cells)[0].reached_in(), 0);
    }
}
