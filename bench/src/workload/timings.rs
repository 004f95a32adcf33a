//! Sums up the times that `measure.py` prints.

use std::collections::BTreeMap;
use std::ops::Range;

use anyhow::Result;

use crate::cell::median;
use crate::table::Table;

/// The positions of the databases.
const NEO4J: usize = 0;
pub const ONE: usize = 1;
pub const THREE: usize = 2;

pub const CLASS_HEADS: [&str; 2] = ["class", "statements"];
pub const RATIO_OF_ONE: &str = "one member, ratio";
pub const RATIO_OF_THREE: &str = "three members, ratio";

/// One time for each database.
type Milliseconds = Vec<f64>;

#[derive(Default)]
struct Statement {
    runs: u64,
    rounds: Vec<Milliseconds>,
}

/// Statements by their class and their name.
pub struct Timings(BTreeMap<String, BTreeMap<String, Statement>>);

impl Statement {
    fn time(&self, database: usize) -> f64 {
        median(self.rounds.iter().map(|round| round[database]))
    }

    fn ratio(&self, database: usize) -> f64 {
        self.time(database) / self.time(NEO4J)
    }
}

fn geometric_mean(values: impl ExactSizeIterator<Item = f64>) -> f64 {
    let count = values.len() as f64;
    (values.map(f64::ln).sum::<f64>() / count).exp()
}

impl Timings {
    pub fn parse(lines: &str) -> Result<Self> {
        let mut timings = Timings(BTreeMap::new());
        for line in lines.lines() {
            let (class, name, runs, round) = serde_json::from_str(line)?;
            let statement = timings.0.entry(class).or_default().entry(name).or_default();
            statement.runs = runs;
            statement.rounds.push(round);
        }
        Ok(timings)
    }

    fn time(&self, class: &str, database: usize) -> f64 {
        geometric_mean(self.0[class].values().map(|statement| statement.time(database)))
    }

    /// Returns each class with the number of its statements.
    pub fn class_sizes(&self) -> impl Iterator<Item = (&str, u64)> {
        self.0
            .iter()
            .map(|(class, statements)| (class.as_str(), statements.len() as u64))
    }

    /// Returns the time of a class for a client that uses these databases equally often.
    pub fn mean_time(&self, class: &str, databases: Range<usize>) -> f64 {
        let total = |statement: &Statement| databases.clone().map(|database| statement.time(database)).sum::<f64>();
        geometric_mean(self.0[class].values().map(total)) / databases.len() as f64
    }

    fn ratio(&self, class: &str, database: usize) -> f64 {
        self.time(class, database) / self.time(class, NEO4J)
    }

    pub fn mean_ratio(&self, database: usize) -> f64 {
        geometric_mean(self.0.keys().map(|class| self.ratio(class, database)))
    }

    /// Returns each statement that only reads, with its class and its name.
    fn reads(&self) -> impl Iterator<Item = (&String, &String, &Statement)> {
        let classes = self.0.iter().filter(|(class, _)| *class != "write");
        classes.flat_map(|(class, statements)| statements.iter().map(move |(name, statement)| (class, name, statement)))
    }

    pub fn median_ratio(&self, database: usize) -> f64 {
        let statements = self.0.values().flat_map(BTreeMap::values);
        median(statements.map(|statement| statement.ratio(database)))
    }

    /// Returns the read that compares worst with Neo4j, and its ratio.
    pub fn worst_read(&self, database: usize) -> Option<(String, f64)> {
        let ratios = self
            .reads()
            .map(|(class, name, statement)| (format!("{class}: {name}"), statement.ratio(database)));
        ratios.max_by(|one, other| one.1.total_cmp(&other.1))
    }

    pub fn worst_ratio_in(&self, class: &str, database: usize) -> Option<f64> {
        let statements = self.0.get(class)?.values();
        statements.map(|statement| statement.ratio(database)).reduce(f64::max)
    }

    /// Compares the times of these reads on one member with those of another run, as far as they took `least_ms` there.
    pub fn relative_to(&self, other: &Timings, least_ms: f64) -> f64 {
        let pairs = self.reads().filter_map(|(class, name, statement)| {
            Some((statement.time(ONE), other.0.get(class)?.get(name)?.time(ONE)))
        });
        let long = pairs.filter(|(_, other)| *other >= least_ms);
        geometric_mean(Vec::from_iter(long.map(|(own, other)| own / other)).into_iter())
    }

    pub fn slowest(&self, class: &str, database: usize) -> Option<f64> {
        self.0
            .get(class)?
            .values()
            .map(|statement| statement.time(database))
            .reduce(f64::max)
    }

    /// Compares the reads on three members with what is allowed for them, and returns the worst class.
    pub fn cost_of_replicas(&self) -> Option<f64> {
        let reads = self.0.keys().filter(|class| *class != "write");
        reads
            .map(|class| self.time(class, THREE) / (1.2 * self.time(class, ONE) + 0.4))
            .reduce(f64::max)
    }

    pub fn classes(&self) -> Table {
        let mut table = Table::new(CLASS_HEADS, &["Neo4j ms", RATIO_OF_ONE, RATIO_OF_THREE]);
        for (class, statements) in &self.0 {
            table.enter(
                class,
                statements.len() as u64,
                [
                    self.time(class, NEO4J),
                    self.ratio(class, ONE),
                    self.ratio(class, THREE),
                ],
            );
        }
        let count: usize = self.0.values().map(BTreeMap::len).sum();
        table.enter(
            "**geometric mean**",
            count as u64,
            [f64::NAN, self.mean_ratio(ONE), self.mean_ratio(THREE)],
        );
        table
    }

    pub fn statements(&self) -> Table {
        let mut table = Table::new(
            ["statement", "runs per round"],
            &["Neo4j ms", "one member ms", "three members ms"],
        );
        for (class, statements) in &self.0 {
            for (name, statement) in statements {
                for round in &statement.rounds {
                    table.enter(
                        &format!("{class}: {name}"),
                        statement.runs,
                        [NEO4J, ONE, THREE].map(|database| round[database]),
                    );
                }
            }
        }
        table
    }
}
