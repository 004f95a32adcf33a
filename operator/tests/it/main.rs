//! The operator from outside: its plans as text, its objects as YAML, its CRD's rules, and whole lives of clusters
//! against an API server and a database that are made of memory.

// Clippy knows the test functions but not their helpers, which may unwrap as well.
#![allow(clippy::unwrap_used)]

mod alerts;
mod api_server;
mod backups;
mod cel;
mod changes;
mod check;
mod connection;
mod convergence;
mod crashes;
mod database;
mod disks;
mod edits;
#[path = "../../../node/tests/released/facts.rs"]
mod facts;
mod generated;
mod guard;
mod jobs;
mod laws;
mod lease;
mod life;
#[path = "../../../node/tests/released/lists.rs"]
mod lists;
mod memory;
mod migration;
mod objects;
mod operations;
mod overlay;
mod plans;
mod platforms;
mod recipes;
mod recovery;
mod refusals;
mod released;
mod resources;
mod rights;
mod scene;
mod security;
mod tripwire;
mod watches;
mod world;
