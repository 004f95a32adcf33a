//! Whole members in one process. They are stopped, crashed, cut off, joined and started again while clients write.
//!
//! A test that injects faults or waits for timers begins with `simulate`, and runs in virtual time. A test that begins with `run`
//! has real time, threads, ports and programs.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

mod abandoned;
mod addresses;
mod algorithms;
mod asked_together;
mod automation;
mod backup;
mod bad_input;
mod bench;
mod changes;
mod clocks;
mod concurrency;
mod consistency;
mod conversion;
mod copies;
mod cut_link;
mod cypher;
mod damaged_records;
mod data_directory;
mod databases;
mod detection;
mod diverged;
mod drain;
mod embedded;
mod events;
mod eventual_writes;
mod exactly_once;
mod examples;
mod export;
mod founding;
mod full_disk;
mod growth;
mod in_sync;
mod isolation;
mod leader_loss;
mod leaders;
mod load;
mod local_catalogue;
mod long_work;
mod lost_disk;
mod meta_voters;
mod metrics;
mod migration;
mod neo4j;
mod operations;
mod queries;
mod raw;
mod read_replicas;
mod recovery;
mod regions;
mod replacement;
mod routes;
mod scaling;
mod security;
mod short_ids;
mod splits;
mod standard_services;
mod timestamps;
