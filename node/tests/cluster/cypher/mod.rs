//! Cypher on real members: over Bolt, over gRPC, and from the command line.

mod batches;
pub mod bolt;
mod command;
mod comparison;
mod conformance;
mod constraints;
mod counts;
mod differential;
pub mod drivers;
mod fragments;
pub mod http;
mod index_repair;
pub mod indexes;
mod large;
mod load_csv;
mod locks;
mod notifications;
mod oracle;
mod protocol;
mod replay;
mod search;
mod shell;
mod status;
#[path = "../../../cypher/tests/it/tck/mod.rs"]
pub mod tck;
mod tools;
mod transactions;
mod values;
