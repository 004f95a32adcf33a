//! Cypher on real members: over Bolt, over gRPC, and from the command line.

mod bolt;
mod command;
mod comparison;
mod conformance;
mod counts;
mod differential;
mod drivers;
mod http;
mod indexes;
mod protocol;
mod shell;
mod status;
#[path = "../../../cypher/tests/it/tck/mod.rs"]
mod tck;
mod tools;
mod transactions;
