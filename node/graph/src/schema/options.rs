//! The options of a database, which an administrator sets. They are stored with its schema from format level 4 on.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::Schema;
use crate::limits::shortened;
use crate::placement::{DatabaseSlots, Placement};
use crate::value::{Properties, Value};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatabaseOptions {
    pub is_read_only: bool,
    pub limits: DatabaseLimits,
    pub slots: DatabaseSlots,
    /// The database runs no job, and nothing expires in it.
    pub are_jobs_off: bool,
}

impl DatabaseOptions {
    /// Sets a limit or the option `jobs`. The case of the name does not matter, and a null restores the default.
    pub fn set(&mut self, name: &str, value: &Value) -> Result<(), String> {
        if !name.eq_ignore_ascii_case("jobs") {
            return self.limits.set(name, value);
        }
        self.are_jobs_off = match value {
            Value::Null => false,
            Value::String(text) if text.eq_ignore_ascii_case("on") => false,
            Value::String(text) if text.eq_ignore_ascii_case("off") => true,
            _ => return Err("the option jobs must be 'on' or 'off'".to_owned()),
        };
        Ok(())
    }

    /// Returns the options that differ from their defaults, without the access mode.
    pub fn to_map(self) -> Properties {
        let mut map = self.limits.to_map();
        let placement = self.slots.placement();
        if placement != Placement::default() {
            map.insert("placement".to_owned(), Value::String(placement.to_string()));
        }
        if self.are_jobs_off {
            map.insert("jobs".to_owned(), "off".into());
        }
        map
    }
}

/// The limits of a database. One that is none does not apply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatabaseLimits {
    /// The number of transactions on each member.
    pub max_transactions: Option<u64>,
    /// The memory of the long queries on each member.
    pub max_memory_mib: Option<u64>,
    pub transaction_timeout_ms: Option<u64>,
    /// The number of nodes and relationships.
    pub max_entities: Option<u64>,
}

impl DatabaseLimits {
    /// Returns each limit with its name and the values that it can have.
    fn all(&mut self) -> [(&'static str, RangeInclusive<u64>, &mut Option<u64>); 4] {
        [
            ("maxTransactions", 1..=1_000_000, &mut self.max_transactions),
            ("maxMemoryMib", 16..=1 << 20, &mut self.max_memory_mib),
            (
                "transactionTimeoutMs",
                100..=1_000_000_000,
                &mut self.transaction_timeout_ms,
            ),
            ("maxEntities", 0..=1 << 60, &mut self.max_entities),
        ]
    }

    /// Sets the limit with this name, whose case does not matter. A null removes the limit.
    pub fn set(&mut self, name: &str, value: &Value) -> Result<(), String> {
        let all = self.all();
        let names = all.each_ref().map(|(name, ..)| *name).join(", ");
        let found = all.into_iter().find(|(own, ..)| own.eq_ignore_ascii_case(name));
        let unknown = || {
            format!(
                "a database has no option {:?}: its options are {names}, jobs and placement",
                shortened(name)
            )
        };
        let (name, range, limit) = found.ok_or_else(unknown)?;
        *limit = match value {
            Value::Null => None,
            Value::Integer(number) if range.contains(&number.cast_unsigned()) => Some(number.cast_unsigned()),
            _ => return Err(out_of_range(name, &range)),
        };
        Ok(())
    }

    pub fn check(mut self) -> Result<(), String> {
        for (name, range, limit) in self.all() {
            if limit.is_some_and(|number| !range.contains(&number)) {
                return Err(out_of_range(name, &range));
            }
        }
        Ok(())
    }

    /// Returns the limits that are set, by their names.
    pub fn to_map(mut self) -> Properties {
        let mut map = Properties::new();
        for (name, _, limit) in self.all() {
            map.extend(limit.map(|number| (name.to_owned(), Value::Integer(number.cast_signed()))));
        }
        map
    }
}

fn out_of_range(name: &str, range: &RangeInclusive<u64>) -> String {
    format!(
        "the option {name} must be an integer from {} to {}",
        range.start(),
        range.end()
    )
}

impl Schema {
    /// A change is a new version, whose fence stops the writers that have the old options.
    pub fn set_options(&mut self, options: DatabaseOptions) {
        if self.options != options {
            self.options = options;
            self.version += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_schema_with_options_has_the_second_format() {
        let mut options = DatabaseOptions::default();
        options.limits.set("MAXTRANSACTIONS", &Value::Integer(50)).unwrap();
        let mut schema = Schema::default();
        schema.set_options(options);
        let bytes = [2, 1, 0, 0, 0, 0, 1, 50, 0, 0, 0, 0, 0];
        assert_eq!(schema.encode(), bytes);
        assert_eq!(Schema::decode(&bytes, &[]).unwrap(), schema);
        assert_eq!(schema.for_followers().unbuilt().unwrap(), schema);
        schema.set_options(DatabaseOptions::default());
        assert_eq!(schema.encode(), [1, 2, 0, 0, 0]);
    }

    #[test]
    fn an_unknown_option_and_a_wrong_value_are_refused() {
        let mut limits = DatabaseLimits::default();
        for (name, value) in [
            ("maxNodes", Value::Integer(1)),
            ("maxTransactions", Value::Integer(0)),
            ("maxEntities", Value::Integer(-1)),
            ("maxMemoryMib", "64".into()),
        ] {
            assert!(limits.set(name, &value).unwrap_err().contains(name));
        }
        assert_eq!(limits, DatabaseLimits::default());
    }
}
