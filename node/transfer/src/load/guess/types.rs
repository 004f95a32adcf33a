//! Guesses the types of columns of text. All rows are read, so no later value can contradict a guess.

use std::sync::LazyLock;

use kotoba_proto::value::ValueType;
use regex::Regex;

use crate::load::edge_list::WEIGHT;
use crate::load::error::LoadError;
use crate::load::field::{Decimal, Defaults, Notation};
use crate::load::ids;
use crate::load::layout::Layout;
use crate::load::table::Table;

/// A float holds every integer up to this one.
const MAX_EXACT_INTEGER: u64 = 1 << 53;
/// Programs print a float with at most this many digits, unless they add an exponent.
const MAX_FLOAT_DIGITS: usize = 17;

/// What the values of a column have shown so far.
#[derive(Default)]
struct Evidence {
    value_type: Option<ValueType>,
    has_large_integer: bool,
}

impl Evidence {
    fn add(&mut self, text: &str, notation: &Notation) {
        if self.value_type == Some(ValueType::String) {
            return;
        }
        self.has_large_integer |= ids::number(text).is_some_and(|number| number.unsigned_abs() > MAX_EXACT_INTEGER);
        self.value_type = Some(match (self.value_type.take(), type_of(text, notation)) {
            (None, own) => own,
            (Some(earlier), own) if earlier == own => own,
            (Some(ValueType::Integer | ValueType::Float), ValueType::Integer | ValueType::Float)
                if !self.has_large_integer =>
            {
                ValueType::Float
            }
            _ => ValueType::String,
        });
    }
}

/// Gives a type to each property whose header has none. An id becomes an integer or stays a string.
pub(in crate::load) fn apply(tables: &[Table], layout: &mut Layout, has_id_type: bool) -> Result<(), LoadError> {
    let (first, ids, width) = (&tables[0], layout.id_columns(), layout.shared().width);
    if first.has_typed_values() {
        return Ok(());
    }
    let mut open = Vec::new();
    for column in layout.properties_mut() {
        let name = &first.header[column.index];
        let is_open = match ids.contains(&column.index) {
            true => !has_id_type && !name.contains('{'),
            false => column.key == name.trim(),
        };
        if is_open && column.value_type == ValueType::String {
            open.push((column, Evidence::default()));
        }
    }
    for table in tables {
        table.scan(|record| {
            // The load reports a row that has too many fields.
            if record.iter().skip(width).any(|text| !text.is_empty()) {
                return true;
            }
            for (column, evidence) in &mut open {
                let text = record.get(column.index).unwrap_or_default();
                if !table.notation.is_missing(text) {
                    evidence.add(text, &table.notation);
                }
            }
            open.iter()
                .any(|(_, evidence)| evidence.value_type != Some(ValueType::String))
        })?;
    }
    for (column, evidence) in open {
        // A word in the place of a weight is most likely a part of an id that has a blank, so it must be refused.
        let is_weight = first.edge_list.is_some() && !first.has_header && column.key == WEIGHT;
        column.value_type = match evidence.value_type {
            Some(ValueType::Integer) => ValueType::Integer,
            _ if is_weight => ValueType::Float,
            Some(value_type) if !ids.contains(&column.index) => value_type,
            Some(_) | None => ValueType::String,
        };
    }
    Ok(())
}

/// Returns the type of a text that is written as programs write that type. `007`, `+49` and `12E3` are strings.
fn type_of(text: &str, notation: &Notation) -> ValueType {
    static FLOAT: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"^-?(0|[1-9]\d*)(\.\d+([eE][-+]?\d\d?)?|[eE][-+]\d\d?)$"));
    static MOMENT: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"^\d{4}-\d\d-\d\d([T ]\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?(Z|[-+]\d\d(?::?\d\d)?)?)?$"));

    if ids::number(text).is_some() {
        return ValueType::Integer;
    }
    let is_float = |text: &str| {
        let digits = text
            .trim_start_matches(['-', '0', '.'])
            .bytes()
            .filter(u8::is_ascii_digit);
        FLOAT.is_match(text) && (text.contains(['e', 'E']) || digits.count() <= MAX_FLOAT_DIGITS)
    };
    let is_number = match notation.decimal {
        Some(Decimal::Comma) => !text.contains('.') && is_float(&text.replace(',', ".")),
        _ => is_float(text),
    };
    let candidate = if is_number {
        ValueType::Float
    } else if text.eq_ignore_ascii_case("true") || text.eq_ignore_ascii_case("false") {
        ValueType::Boolean
    } else if let Some(parts) = MOMENT.captures(text) {
        match (parts.get(1), parts.get(2)) {
            (None, _) => ValueType::Date,
            (Some(_), None) => ValueType::LocalDateTime,
            (Some(_), Some(_)) => ValueType::DateTime,
        }
    } else if notation.date_format.is_some() {
        ValueType::Date
    } else {
        return ValueType::String;
    };
    let read = notation.read(&candidate, &Defaults::default(), text, ';');
    read.map_or(ValueType::String, |_| candidate)
}

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the pattern is valid")
}
