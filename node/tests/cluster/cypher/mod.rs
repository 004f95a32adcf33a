//! Cypher on real members: over Bolt, over gRPC, and from the command line.

mod batches;
mod chunks;
mod command;
mod conformance;
mod constraints;
mod costs;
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
mod remote_cache;
mod replay;
mod search;
mod shell;
mod status;
mod tools;
mod transactions;
mod values;
