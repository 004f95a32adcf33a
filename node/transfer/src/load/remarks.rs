//! Warnings about what a reader leaves out of a file, or may have read in another way than the writer meant.
//!
//! A warning is given once, however many rows it applies to.

use std::collections::{BTreeMap, BTreeSet};

use super::error::excerpt;

/// One warning is given for at most this many columns or keys.
const MAX_NAMES: usize = 20;

#[derive(Debug, Default)]
pub(super) struct Remarks {
    /// For each warning, these are the names for which it was given.
    given: BTreeMap<&'static str, BTreeSet<String>>,
    pending: Vec<String>,
}

impl Remarks {
    /// Adds a warning about the whole file.
    pub(super) fn add(&mut self, warning: &'static str) {
        if self.given.insert(warning, BTreeSet::new()).is_none() {
            self.pending.push(warning.to_owned());
        }
    }

    /// Adds a warning about a named part of the file. The noun is one such as `column`.
    pub(super) fn add_about(&mut self, noun: &str, name: &str, warning: &'static str) {
        let names = self.given.entry(warning).or_default();
        if names.len() > MAX_NAMES {
            return;
        }
        let name = excerpt(name);
        if names.contains(&name) {
            return;
        }
        self.pending.push(if names.len() == MAX_NAMES {
            format!("{noun} {name:?}, and perhaps others that are not listed: {warning}")
        } else {
            format!("{noun} {name:?}: {warning}")
        });
        names.insert(name);
    }

    /// Takes the warnings that were added since the last call.
    pub(super) fn take(&mut self) -> Vec<String> {
        std::mem::take(&mut self.pending)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warning_is_given_once_and_for_a_bounded_number_of_names() {
        let mut remarks = Remarks::default();
        for number in 0..1_000 {
            remarks.add("all");
            remarks.add_about("column", &(number / 2).to_string(), "some");
        }
        let given = remarks.take();
        assert_eq!(given[..3], ["all", r#"column "0": some"#, r#"column "1": some"#]);
        assert_eq!(given.len(), MAX_NAMES + 2);
        assert!(given[MAX_NAMES + 1].contains("perhaps others"));
    }
}
