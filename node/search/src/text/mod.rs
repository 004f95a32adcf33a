//! Full-text search with Lucene's classic query syntax and its BM25 scores.
//!
//! A search has two rounds. The first sums [`Statistics`] over the live rows of all partitions, and the second scores with
//! them. A score therefore depends only on the snapshot.

mod address;
mod analyzer;
mod arabic;
mod automaton;
mod classic;
mod hindi;
mod indonesian;
mod language;
mod lexer;
mod longest_match;
mod parser;
mod phrase;
mod postings;
mod query;
mod score;
mod statistics;
mod stop_words;
mod thai;
mod words;

pub use parser::parse;
pub(crate) use postings::{Texts, TextsBuilder};
pub use query::Query;
pub(crate) use score::matches;
pub use statistics::Statistics;
pub(crate) use statistics::statistics;
pub use stop_words::stop_words;
