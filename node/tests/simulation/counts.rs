//! How often each kind of event has taken effect. A kind that is known but never did has the count zero.

use std::collections::BTreeMap;
use std::fmt;

#[derive(Default)]
pub struct Counts(BTreeMap<String, u64>);

impl Counts {
    pub fn add(&mut self, kind: &str, count: u64) {
        *self.0.entry(kind.to_owned()).or_default() += count;
    }

    /// Adds the counts that a run has printed.
    pub fn add_printed(&mut self, text: &str) {
        for line in text.lines() {
            let (count, kind) = line.trim().split_once(' ').unwrap();
            self.add(kind, count.parse().unwrap());
        }
    }

    pub fn kinds_without_effect(&self) -> Vec<&str> {
        let absent = self.0.iter().filter(|(_, count)| **count == 0);
        absent.map(|(kind, _)| kind.as_str()).collect()
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0
            .iter()
            .try_for_each(|(kind, count)| writeln!(f, "{count:>10} {kind}"))
    }
}
