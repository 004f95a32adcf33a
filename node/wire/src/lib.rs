//! The graph's values and rows, from and to their protobuf messages. The member and the command line share it.

mod cell;
mod row;
mod tagged;
mod value;

pub use cell::cell_message;
pub use row::{row, row_message};
pub use tagged::{Encoding, untagged};
pub use value::{list_from, properties_from, value_from, value_message};

/// A field of a request that cannot be right.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {fault}")]
pub struct Invalid {
    pub field: String,
    pub fault: String,
}

impl Invalid {
    pub fn new(field: impl Into<String>, fault: impl Into<String>) -> Self {
        Invalid {
            field: field.into(),
            fault: fault.into(),
        }
    }

    /// The same fault, seen from the message around.
    pub fn within(self, outer: impl std::fmt::Display) -> Self {
        Invalid {
            field: format!("{outer}.{}", self.field),
            fault: self.fault,
        }
    }
}
