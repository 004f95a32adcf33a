//! The catalogue in use: the local copy, the way to change it, and the meta leader's driver.

pub mod addresses;
pub mod client;
pub mod driver;
pub mod local;
pub mod membership;
pub mod planner;
pub mod rights;
pub mod sequences;
pub mod short_members;
pub mod timeline;
