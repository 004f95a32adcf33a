//! The transaction protocol between coordinators, leaders and state machines: the thirteen holes that shaped it, each
//! as the steps of its counterexample, and random histories whose snapshots must all be consistent.

mod abandoned;
mod bank;
mod batches;
mod beside_writers;
mod contention;
mod edges;
mod eventual;
mod far_from_leaders;
mod floors;
mod group_commit;
mod harness;
mod holes_of_one_phase;
mod holes_of_outcomes;
mod holes_of_reads;
mod latched_keys;
mod newest;
mod optimistic_snapshot;
mod reads;
mod remote_cache;
mod statement_reads;
mod updates;
mod write_delay;
