//! Places in a statement about which its client may get a notification.

use crate::builtin::Deprecation;

/// A statement keeps at most so many.
pub(crate) const MAX_MENTIONS: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mention {
    pub what: Mentioned,
    /// For a cartesian product, this lists the variables of the disconnected patterns.
    pub name: String,
    pub position: Position,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mentioned {
    Label,
    RelationshipType,
    PropertyKey,
    CartesianProduct,
    /// The statement calls a function or procedure that Neo4j has deprecated.
    Deprecated(Deprecation),
}

impl Mentioned {
    /// Returns whether this is a label, a relationship type or a property key.
    pub fn is_name_in_graph(self) -> bool {
        matches!(self, Self::Label | Self::RelationshipType | Self::PropertyKey)
    }
}

/// The offset counts characters from 0. Lines and columns count from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Position {
    pub offset: usize,
    pub line: usize,
    pub column: usize,
}

impl Mention {
    /// The binder gives the byte offset of the enclosing pattern or expression. This finds the name after it.
    pub(crate) fn locate(&mut self, text: &str) {
        let start = self.position.offset;
        let follows_a_sign = |at: &usize| {
            text[..*at]
                .trim_end()
                .ends_with([':', '|', '&', '!', '.', '`', '{', ','])
        };
        let found = text.get(start..).filter(|_| self.what.is_name_in_graph());
        let places = found.into_iter().flat_map(|rest| rest.match_indices(&self.name));
        let offset = places.map(|(at, _)| start + at).find(follows_a_sign).unwrap_or(start);
        let before = text.get(..offset).unwrap_or_default();
        self.position = Position {
            offset: before.chars().count(),
            line: before.matches('\n').count() + 1,
            column: before.rsplit('\n').next().unwrap_or_default().chars().count() + 1,
        };
    }
}
