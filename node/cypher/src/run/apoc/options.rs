//! Reads the options of a procedure from its map. An option of another type is converted as APOC does, or refused.

use super::failure;
use crate::datum::{Datum, Kinds, Map};
use crate::error::{Error, Result};
use crate::function::NativeFunction;
use crate::run::native::Group;

pub const GROUP: Group = Group {
    functions: &[NativeFunction::seeing_nulls("kotoba.option", |a| {
        Config(a.map(0)).like(a.text(1), a.get(2))
    })],
    procedures: &[],
};

/// An option that is null counts as absent, except that a flag is then false.
#[derive(Clone, Copy)]
pub struct Config<'a>(pub &'a Map);

impl<'a> Config<'a> {
    pub fn get(self, name: &str) -> Option<&'a Datum> {
        self.0.get(name).filter(|value| !value.is_null())
    }

    pub fn flag(self, name: &str, default: bool) -> Result<bool> {
        Ok(match self.0.get(name) {
            None => default,
            Some(Datum::Null) => false,
            Some(Datum::Boolean(flag)) => *flag,
            Some(Datum::String(text)) => !["", "false", "no", "0"].contains(&text.to_lowercase().as_str()),
            Some(other) => {
                other
                    .as_truncated_integer()
                    .ok_or_else(|| refusal(name, "a boolean", other))?
                    != 0
            }
        })
    }

    pub fn integer(self, name: &str, default: i64) -> Result<i64> {
        let Some(value) = self.get(name) else {
            return Ok(default);
        };
        let of_text = |text: &str| {
            let float = || text.parse().ok().filter(|float: &f64| float.is_finite());
            text.parse().ok().or_else(|| Some(float()? as i64))
        };
        let integer = value.as_str().map_or(value.as_truncated_integer(), of_text);
        integer.ok_or_else(|| refusal(name, "a number", value))
    }

    pub fn text(self, name: &str) -> Result<Option<&'a str>> {
        Ok(self.of_kind(name, Kinds::STRING)?.as_str())
    }

    /// Returns the allowed value that an option has, without regard to case. The first one is the default.
    pub fn choice(self, name: &str, allowed: &[&'static str]) -> Result<&'static str> {
        let given = self.text(name)?.unwrap_or(allowed[0]);
        let chosen = allowed.iter().copied().find(|value| value.eq_ignore_ascii_case(given));
        chosen.ok_or_else(|| failure(format!("the option {name} must be {}", allowed.join(" or "))))
    }

    pub fn map(self, name: &str) -> Result<&'a Map> {
        Ok(self.of_kind(name, Kinds::MAP)?.as_entries())
    }

    /// Returns null if the option is absent.
    pub fn list(self, name: &str) -> Result<&'a Datum> {
        self.of_kind(name, Kinds::LIST)
    }

    fn of_kind(self, name: &str, wanted: Kinds) -> Result<&'a Datum> {
        let value = self.get(name).unwrap_or(&Datum::Null);
        if !value.kind().meets(wanted) {
            return Err(refusal(name, wanted, value));
        }
        Ok(value)
    }

    /// Returns an option in the type of its default. A single value counts as a list of one.
    fn like(self, name: &str, default: &Datum) -> Result<Datum> {
        Ok(match (default, self.get(name)) {
            (Datum::Boolean(default), _) => Datum::Boolean(self.flag(name, *default)?),
            (_, None) => default.clone(),
            (Datum::Integer(default), _) => Datum::Integer(self.integer(name, *default)?),
            (Datum::List(_), Some(value)) => value.as_elements().to_vec().into(),
            _ => self.of_kind(name, default.kind())?.clone(),
        })
    }
}

fn refusal(name: &str, wanted: impl std::fmt::Display, found: &Datum) -> Error {
    failure(format!("the option {name} must be {wanted}, not {}", found.kind()))
}
