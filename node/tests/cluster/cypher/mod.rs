//! Cypher on real members: over Bolt, over gRPC, and from the command line.

pub mod bolt;
mod command;
mod comparison;
mod conformance;
mod counts;
mod differential;
pub mod drivers;
pub mod http;
mod indexes;
mod oracle;
mod protocol;
mod shell;
mod status;
#[path = "../../../cypher/tests/it/tck/mod.rs"]
pub mod tck;
mod tools;
mod transactions;
mod values;
