//! Guesses what the columns of a plain table are: their roles from their names, and their types from all their values.

pub(super) mod ends;
pub(super) mod roles;
pub(super) mod types;
pub(super) mod whole_ids;
