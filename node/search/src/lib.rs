//! Vector, full-text and substring search over segments in memory. `docs/design/search.md` explains the design.
//!
//! Nothing here reads the store. The caller lists the entries of an index, builds [`Rows`] from their records, and puts a
//! [`Question`] to them.
//!
//! | word | meaning |
//! |---|---|
//! | row | the indexed values of one entity, named by the entity and the digest of those values |
//! | segment | some thousand rows in a form that is fast to search; it never changes |
//! | live | a row whose entry exists in the snapshot that is searched |

mod best;
mod question;
mod rows;
mod segment;
mod strings;
pub mod text;
pub mod vector;

pub use best::Hit;
pub use question::{Ask, Question, Reply};
pub use rows::Rows;
pub use segment::Builder;
