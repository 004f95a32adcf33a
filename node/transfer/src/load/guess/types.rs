//! Guesses the types of columns of text. All rows are read, so no later value can contradict a guess.

use std::sync::LazyLock;

use kotoba_proto::value::ValueType;
use regex::Regex;

use crate::load::edge_list::WEIGHT;
use crate::load::error::LoadError;
use crate::load::field::{Decimal, Defaults, Notation, is_usual_null};
use crate::load::ids;
use crate::load::layout::{Column, Layout};
use crate::load::table::Table;

/// A float holds every integer up to this one.
pub(super) const MAX_EXACT_INTEGER: u64 = 1 << 53;
/// Programs print a float with at most this many digits, unless they add an exponent.
const MAX_FLOAT_DIGITS: usize = 17;
/// Python, Java and R write these for the floats that have no digits.
const NOT_FINITE: [&str; 8] = ["NaN", "nan", "inf", "-inf", "Inf", "-Inf", "Infinity", "-Infinity"];

/// What the values of a column have shown so far.
#[derive(Default)]
struct Evidence {
    value_type: Option<ValueType>,
    has_large_integer: bool,
    has_not_finite: bool,
    /// The first text such as `NA`, which has no part in `value_type`.
    null: Option<String>,
}

impl Evidence {
    fn add(&mut self, text: &str, notation: &Notation) {
        if self.value_type == Some(ValueType::String) {
            return;
        }
        if NOT_FINITE.contains(&text) {
            self.has_not_finite = true;
            return;
        }
        if is_usual_null(text) {
            self.null.get_or_insert_with(|| text.to_owned());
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

    /// Returns the type of all values but those such as `NA`. The words for floats count only among numbers.
    fn common_type(&self) -> ValueType {
        match &self.value_type {
            Some(value_type) if !self.has_not_finite => value_type.clone(),
            Some(ValueType::Integer | ValueType::Float) if !self.has_large_integer => ValueType::Float,
            Some(_) | None => ValueType::String,
        }
    }
}

/// Gives a type to each property whose header has none. An id becomes an integer or stays a string.
///
/// Returns what a person should know about the guesses.
pub(in crate::load) fn apply(
    tables: &mut [Table],
    layout: &mut Layout,
    has_id_type: bool,
) -> Result<Vec<String>, LoadError> {
    let (ids, width) = (layout.id_columns(), layout.shared().width);
    if tables[0].has_typed_values() {
        return Ok(Vec::new());
    }
    let mut open = Vec::new();
    for column in layout.properties_mut() {
        let name = &tables[0].header[column.index];
        let is_open = match ids.contains(&column.index) {
            true => !has_id_type && !name.contains('{'),
            false => column.key == name.trim(),
        };
        if is_open && column.value_type == ValueType::String {
            open.push((column, Evidence::default()));
        }
    }
    let values = open.iter().map(|(column, _)| &**column);
    let values = Vec::from_iter(values.filter(|column| !ids.contains(&column.index)));
    let mut notes = Vec::from_iter(choose_decimal(tables, &values)?);
    for table in tables.iter() {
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
        let is_weight = tables[0].edge_list.is_some() && !tables[0].has_header && column.key == WEIGHT;
        column.value_type = match (evidence.common_type(), evidence.null) {
            (ValueType::Integer, None) => ValueType::Integer,
            _ if is_weight => ValueType::Float,
            _ if ids.contains(&column.index) => ValueType::String,
            (value_type, Some(null)) if value_type != ValueType::String => {
                notes.push(format!(
                    "column {:?} is loaded as strings because of the value {null:?}; if that stands for a missing \
                     value, add --null '{null}' to get the type {value_type}",
                    column.key
                ));
                ValueType::String
            }
            (value_type, _) => value_type,
        };
    }
    Ok(notes)
}

/// Finds the decimal separator of files with semicolons, in which spreadsheets of many countries write `19,90`.
///
/// Only a column that holds nothing but numbers can show it. Returns a note unless the numbers have decimal points.
fn choose_decimal(tables: &mut [Table], columns: &[&Column]) -> Result<Option<String>, LoadError> {
    if tables[0].format.delimiter != b';' || tables[0].notation.decimal.is_some() {
        return Ok(None);
    }
    let mut ambiguous = None;
    for decimal in [Decimal::Comma, Decimal::Point] {
        let notation = Notation {
            decimal: Some(decimal),
            ..tables[0].notation.clone()
        };
        let mut numeric = Vec::from_iter(columns.iter().map(|column| (*column, Evidence::default(), false)));
        for table in tables.iter() {
            table.scan(|record| {
                numeric.retain_mut(|(column, evidence, is_shown)| {
                    let text = record.get(column.index).unwrap_or_default();
                    if !notation.is_missing(text) {
                        evidence.add(text, &notation);
                        *is_shown = *is_shown || Decimal::shown_by(text) == Some(decimal);
                    }
                    matches!(evidence.value_type, None | Some(ValueType::Integer | ValueType::Float))
                });
                !numeric.is_empty()
            })?;
        }
        if numeric.iter().any(|(_, _, is_shown)| *is_shown) {
            for table in tables.iter_mut() {
                table.notation.decimal = Some(decimal);
            }
            return Ok((decimal == Decimal::Comma).then(|| "numbers are read with decimal commas".to_owned()));
        }
        let with_fractions = numeric
            .iter()
            .find(|(_, evidence, _)| evidence.value_type == Some(ValueType::Float));
        let is_ambiguous = decimal == Decimal::Comma || notation.may_group_by_points;
        ambiguous = ambiguous.or(with_fractions
            .filter(|_| is_ambiguous)
            .map(|(column, ..)| column.key.clone()));
    }
    Ok(ambiguous.map(|key| {
        format!("the decimal separator is not known, so column {key:?} may be loaded as strings; see --decimal")
    }))
}

/// Returns the type of a text that is written as programs write that type. `007`, `+49` and `12E3` are strings.
fn type_of(text: &str, notation: &Notation) -> ValueType {
    static FLOAT: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"^-?(0|[1-9]\d*)(\.\d+([eE][-+]?[012]?\d\d?)?|[eE][-+][012]?\d\d?)$"));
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
