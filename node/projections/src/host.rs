//! What a job needs from the member on which it runs.

use std::collections::BTreeMap;
use std::time::Duration;

use kotoba_algorithms::{Cancelled, Turn};
use kotoba_graph::read::{Answer, Read};

use crate::{Error, Grant, Page, Row};

/// Its functions block the calling thread. They fail soon after the job is cancelled.
pub trait Host: Sync {
    /// Waits until the calling thread may compute.
    fn take_turn(&self) -> Result<Turn<'_>, Cancelled>;

    /// Returns the number of threads that can have a turn at the same time.
    fn threads(&self) -> usize;

    /// Returns the time since the epoch.
    fn now(&self) -> Duration;

    /// Returns a grant of no bytes.
    fn open_grant(&self) -> Box<dyn Grant>;

    /// Returns the bytes that all projections and jobs may take together.
    fn memory_bytes(&self) -> usize;

    /// Gives a page to the statement. The calling thread must not have a turn, because the client may read slowly.
    fn send(&self, page: Page) -> Result<(), Cancelled>;

    /// Takes the rows that follow [`Page::WantsRows`]. The calling thread must not have a turn.
    fn receive(&self) -> Result<Vec<Row>, Cancelled>;

    /// Reads the caller's database. All reads of a job see one snapshot. Some gets may be deferred, but never all.
    fn read(&self, reads: Vec<Read>) -> Result<Vec<Answer>, Error>;

    /// Counts the nodes of the caller's database. The calling thread must not have a turn.
    fn count_nodes(&self) -> Result<usize, Error>;

    /// Also counts the relationships, which can take as long as reading them. The calling thread must not have a turn.
    fn counts(&self) -> Result<Counts, Error>;
}

#[derive(Debug, Default)]
pub struct Counts {
    pub nodes: usize,
    /// The number of nodes with each label.
    pub labels: BTreeMap<String, usize>,
    /// The number of relationships of each type.
    pub types: BTreeMap<String, usize>,
}
