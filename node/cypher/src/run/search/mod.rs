//! The procedures of vector and full-text indexes.
//!
//! Every partition searches its stored rows at the statement's snapshot, except those of entities that the transaction has
//! changed. The statement searches the changed entities itself.

mod index;
mod own_rows;
mod text;
mod vector;

pub use self::index::{Index, Searches};
use super::procedure::NativeProcedure;

pub const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("db.index.fulltext.awaitEventuallyConsistentIndexRefresh", |_| {
        Box::pin(async { Ok(()) })
    }),
    ("db.index.fulltext.listAvailableAnalyzers", |call| {
        Box::pin(text::list_analyzers(call))
    }),
    ("db.index.fulltext.queryNodes", |call| {
        Box::pin(text::query(call, false))
    }),
    ("db.index.fulltext.queryRelationships", |call| {
        Box::pin(text::query(call, true))
    }),
    ("db.index.vector.createNodeIndex", |call| {
        Box::pin(vector::create_index(call))
    }),
    ("db.index.vector.queryNodes", |call| {
        Box::pin(vector::query(call, false))
    }),
    ("db.index.vector.queryRelationships", |call| {
        Box::pin(vector::query(call, true))
    }),
    ("kotoba.searchVectors", |call| Box::pin(vector::search(call))),
];
