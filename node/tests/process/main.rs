//! The binary `kotoba` itself: what it says when it cannot start, and how it stands what the system or clients do to it.
//!
//! If `KOTOBA_BINARY` is set, the tests run that binary instead of the one that was built with them.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

mod administration;
#[path = "../cluster/cypher/bolt.rs"]
#[expect(dead_code, reason = "shared with the tests of clusters, which use more of it")]
mod bolt;
mod bootstrap_tls;
#[path = "../cluster/cypher/comparison.rs"]
mod comparison;
mod conformance;
mod connections;
mod ending;
#[path = "../fuzz/targets.rs"]
mod fuzz;
#[path = "../cluster/graph.rs"]
#[expect(dead_code, reason = "shared with the tests of clusters, which use more of it")]
mod graph;
mod greedy;
mod hanging;
mod large_move;
mod lost_member;
mod member;
#[path = "../cluster/request.rs"]
mod request;
mod second_restore;
mod small_disk;
mod start;
#[path = "../../cypher/tests/it/tck/mod.rs"]
mod tck;
#[path = "../cluster/wait.rs"]
mod wait;
