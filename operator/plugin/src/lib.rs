//! The kubectl plugin of KotobaDB.
//!
//! What it tells is in the resource's status, which the operator writes; only `drain`, `cancel`, `console` and `shell` speak to the
//! database, through the API server. `explain`, `show` and `table` hold no client: they turn what was read into text.

pub mod args;
mod backups;
pub mod complete;
mod console;
pub mod error;
pub mod explain;
mod job;
mod kubectl;
mod leave;
mod output;
mod report;
mod requests;
mod rescue;
mod resource;
mod restore;
pub mod run;
mod show;
mod table;
mod wait;
