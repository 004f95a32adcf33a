//! The algorithms, judged by the recorded answers of Neo4j's library, and by what all of them promise.

// Clippy knows the test functions but not their helpers, which may unwrap as well.
#![allow(clippy::unwrap_used)]

mod divisions;
mod graphs;
mod influence;
mod oracle;
mod paths;
mod promises;
mod quality;
mod support;
mod trees;
