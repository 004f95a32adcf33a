//! Between the wire's messages and the graph's types. What cannot be right is refused here, naming the field.

mod answer;
mod operation;
mod query;

pub use answer::EncodedPart;
pub use operation::{operation_request, results};
pub use query::{order, query, reading, subject};
