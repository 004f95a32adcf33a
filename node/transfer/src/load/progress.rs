//! Shows how far a load is, by the bytes of its files, and which rows it leaves out.

use std::collections::BTreeSet;

use indicatif::HumanCount;

use super::error::BadRow;
use super::summary::Summary;
use kotoba_terminal::output::Format;
use kotoba_terminal::progress::Bar;

/// Bad rows that are shown one by one; all are counted.
const MAX_SHOWN: u64 = 20;
/// Where they are what is asked for.
const MAX_LISTED: u64 = 10_000;

pub(super) struct Progress {
    bar: Bar,
    /// Batches come back in any order; what is shown never goes back.
    bytes: u64,
    skipped: u64,
    lists: bool,
    is_silent: bool,
    /// The warnings so far. Their number is bounded for each file.
    pub warnings: BTreeSet<String>,
}

impl Progress {
    /// With `lists` nothing is loaded, but what cannot be is listed.
    pub(super) fn start(format: Format, total_bytes: u64, lists: bool) -> Self {
        Progress {
            bar: Bar::start(format, total_bytes),
            bytes: 0,
            skipped: 0,
            lists,
            is_silent: false,
            warnings: BTreeSet::new(),
        }
    }

    /// For a pass of which only a failure is of interest.
    pub(super) fn silent() -> Self {
        Progress {
            is_silent: true,
            ..Self::start(Format::Json, 0, false)
        }
    }

    /// Shows a warning once, although a document is read twice.
    pub(super) fn warn(&mut self, warning: String) {
        if !self.is_silent && !self.warnings.contains(&warning) {
            self.bar.say(&format!("warning: {warning}"));
        }
        self.warnings.insert(warning);
    }

    pub(super) fn say(&self, text: &str) {
        self.bar.say(text);
    }

    pub(super) fn advance(&mut self, bytes: u64, summary: &Summary) {
        self.bytes = self.bytes.max(bytes);
        self.bar.advance(self.bytes, || summary.totals());
    }

    pub(super) fn sorting(&self, rows: u64) {
        self.bar
            .advance(self.bytes, || format!("sorting relationships: {}", HumanCount(rows)));
    }

    pub(super) fn skipped(&mut self, row: &BadRow) {
        self.skipped += 1;
        let (most, what) = match self.lists {
            true => (MAX_LISTED, String::new()),
            false => (MAX_SHOWN, "left out ".to_owned()),
        };
        if self.skipped <= most {
            self.bar.say(&format!("{what}{row}"));
        } else if self.skipped == most + 1 {
            self.bar.say("further rows that cannot be loaded are only counted");
        }
    }
}
