//! The two kinds of indexes with expiry, and the values that can expire.
//!
//! An index keeps its kind in backups, copies and followers, so that none of them deletes what its source would keep.

use std::ops::Range;

use super::{Definition, Entry, Kind, Rule, Violation};
use crate::value::Value;

/// The numbers that count as milliseconds since 1970. They reach from 1973 to the end of the year 9999.
///
/// A smaller number is probably in seconds, and a larger one in microseconds or nanoseconds.
pub const EXPIRING_MILLISECONDS: Range<i64> = 100_000_000_000..253_402_300_800_000;

impl Kind {
    /// Returns the value of the option `expireAfter` in milliseconds.
    pub fn expires_after_ms(&self) -> Option<u64> {
        match self {
            Kind::Expiring { after_ms } | Kind::StrictlyExpiring { after_ms } => Some(*after_ms),
            _ => None,
        }
    }

    pub fn has_strict_expiry(&self) -> bool {
        matches!(self, Kind::StrictlyExpiring { .. })
    }
}

impl Definition {
    /// Returns the definition that a new index gets from format level 5 on.
    pub fn with_strict_expiry(mut self) -> Definition {
        if let Kind::Expiring { after_ms } = self.kind {
            self.kind = Kind::StrictlyExpiring { after_ms };
        }
        self
    }

    /// Returns the definition by which `CREATE INDEX` recognizes an existing index of either kind.
    pub fn without_strict_expiry(mut self) -> Definition {
        if let Kind::StrictlyExpiring { after_ms } = self.kind {
            self.kind = Kind::Expiring { after_ms };
        }
        self
    }
}

impl Rule {
    /// Refuses a new entry of an index with strict expiry if its entity would never be deleted.
    pub(crate) fn check_expiry(&self, entry: &Entry) -> Result<(), Violation> {
        if !self.definition.kind.has_strict_expiry() || entry.values.iter().all(can_expire) {
            return Ok(());
        }
        Err(Violation(format!(
            "this value of the property `{}` of `{}` would never expire (index {:?}): write a datetime, or the \
             milliseconds since 1970 of a time from 1973 to 9999, or remove the property",
            self.definition.properties[0], self.definition.label, self.name
        )))
    }
}

fn can_expire(value: &Value) -> bool {
    match value {
        Value::DateTime(_) | Value::LocalDateTime(_) => true,
        Value::Integer(integer) => EXPIRING_MILLISECONDS.contains(integer),
        // NaN becomes 0.
        Value::Float(float) => EXPIRING_MILLISECONDS.contains(&(*float as i64)),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Refusal, Schema};
    use super::*;

    fn declared() -> Definition {
        Definition {
            kind: Kind::Expiring { after_ms: 5 },
            of_edges: false,
            label: "L".to_owned(),
            properties: vec!["p".to_owned()],
        }
    }

    #[test]
    fn the_form_is_frozen() {
        let kind = declared().with_strict_expiry().kind;
        assert_eq!(postcard::to_allocvec(&kind).unwrap(), [10, 5]);
    }

    #[test]
    fn both_kinds_are_one_index_to_users_and_different_ones_to_followers() {
        let mut older = Schema::default();
        let mut newer = Schema::default();
        let name = older.create(None, &declared()).unwrap();
        assert_eq!(newer.create(None, &declared().with_strict_expiry()), Ok(name.clone()));
        let again = older.create(None, &declared().with_strict_expiry());
        assert!(matches!(again, Err(Refusal::Equivalent { .. })));

        let is_strict = |schema: &Schema| schema.named(&name).unwrap().definition.kind.has_strict_expiry();
        assert!(!is_strict(&older.for_followers().unbuilt().unwrap()));
        assert!(is_strict(&newer.for_followers().unbuilt().unwrap()));
        older.drop_all_but(&newer.for_followers());
        older.create_missing(&newer.for_followers()).unwrap();
        assert!(is_strict(&older));
    }
}
