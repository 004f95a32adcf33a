//! Reads the files that users import, for `kotoba load` and for `LOAD CSV` alike.
//!
//! `text` unpacks and decodes a file, and `rows` divides its text into fields. `sources` decides which files and URLs a
//! statement may read. `text_file` reads the small files that people write by hand.

mod download;
pub mod rows;
mod sources;
pub mod text;
pub mod text_file;

pub use download::Download;
pub use sources::{Error, Opened, Sources};
