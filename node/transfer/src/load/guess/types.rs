//! Guesses the types of columns of text. All rows are read, so no later value can contradict a guess.

use std::sync::LazyLock;

use kotoba_proto::value::ValueType;
use regex::Regex;

use crate::load::edge_list::WEIGHT;
use crate::load::error::{LoadError, excerpt};
use crate::load::field::{Decimal, Defaults, Notation, is_usual_null};
use crate::load::ids;
use crate::load::layout::Layout;
use crate::load::pattern;
use crate::load::table::Table;

/// A float holds every integer up to this one.
pub(super) const MAX_EXACT_INTEGER: u64 = 1 << 53;
/// A column of strings is no longer examined after so many values that have no common type.
const MAX_MISFITS: usize = 100;
/// No number or date is longer than this.
const MAX_CONVERTIBLE_BYTES: usize = 64;
/// Python, Java and R write these for the floats that have no digits.
const NOT_FINITE: [&str; 8] = ["NaN", "nan", "inf", "-inf", "Inf", "-Inf", "Infinity", "-Infinity"];

/// What the values of a column have shown so far.
#[derive(Default)]
struct Evidence {
    /// The type of the values that fit together.
    value_type: Option<ValueType>,
    fitting_count: usize,
    has_large_integer: bool,
    has_not_finite: bool,
    /// True if a number can be read only with the decimal separator that is being tried.
    shows_decimal: bool,
    /// The first text such as `NA`, which has no part in `value_type`.
    null: Option<String>,
    /// The first other value that does not fit.
    misfit: Option<String>,
    misfit_count: usize,
    /// The number of misfits that a declared type could convert.
    convertible_count: usize,
}

impl Evidence {
    fn add(&mut self, text: &str, notation: &Notation) {
        if NOT_FINITE.contains(&text) {
            self.has_not_finite = true;
            return;
        }
        if is_usual_null(text) {
            self.null.get_or_insert_with(|| text.to_owned());
            return;
        }
        self.has_large_integer |= ids::number(text).is_some_and(|number| number.unsigned_abs() > MAX_EXACT_INTEGER);
        let common = match (&self.value_type, type_of(text, notation)) {
            (_, ValueType::String) => None,
            (None, own) => Some(own),
            (Some(earlier), own) if *earlier == own => Some(own),
            (Some(ValueType::Integer | ValueType::Float), ValueType::Integer | ValueType::Float) => {
                (!self.has_large_integer).then_some(ValueType::Float)
            }
            _ => None,
        };
        if common.is_some() {
            self.value_type = common;
            self.fitting_count += 1;
        } else {
            self.misfit.get_or_insert_with(|| text.to_owned());
            self.misfit_count += 1;
            self.convertible_count += usize::from(conversion(text).is_some());
        }
    }

    /// Returns the type of all values but those such as `NA`. The words for floats count only among numbers.
    fn common_type(&self) -> ValueType {
        match &self.value_type {
            _ if self.misfit.is_some() => ValueType::String,
            Some(value_type) if !self.has_not_finite => value_type.clone(),
            Some(ValueType::Integer | ValueType::Float) if !self.has_large_integer => ValueType::Float,
            Some(_) | None => ValueType::String,
        }
    }

    /// Returns why a column is loaded as strings, if at least half of its values have or resemble another type.
    fn note(&self, key: &str, is_id: bool) -> Option<String> {
        let text = excerpt(self.misfit.as_ref().or(self.null.as_ref())?);
        let advice = match conversion(&text) {
            _ if is_id || text.bytes().all(|byte| byte.is_ascii_digit()) => String::new(),
            Some((value_type, option)) => {
                format!("; to convert it, write {key}:{value_type} in the header, and see {option}")
            }
            None => format!("; if that stands for a missing value, add --null '{text}'"),
        };
        let typed_count = self.fitting_count + self.convertible_count;
        let is_mostly_typed = typed_count > 0 && typed_count >= self.misfit_count - self.convertible_count;
        is_mostly_typed.then(|| format!("column {key:?} is loaded as strings because of the value {text:?}{advice}"))
    }
}

/// Gives a type to each property whose header has none. An id becomes an integer or stays a string.
///
/// Returns what a person should know about the guesses.
pub(in crate::load) fn apply(tables: &mut [Table], layout: &mut Layout) -> Result<Vec<String>, LoadError> {
    let (ids, width) = (layout.id_columns(), layout.shared().width);
    if tables[0].has_typed_values() {
        return Ok(Vec::new());
    }
    let mut open = Vec::new();
    for column in &mut layout.shared_mut().properties {
        let name = &tables[0].header[column.index];
        let is_open = if ids.contains(&column.index) {
            !tables[0].has_id_type && !name.contains('{')
        } else {
            column.key == name.trim()
        };
        if is_open && column.value_type == ValueType::String {
            open.push(column);
        }
    }
    let indexes = Vec::from_iter(open.iter().map(|column| column.index));
    let mut notes = Vec::new();
    let mut evidence = examine(tables, &indexes, width, None)?;
    // Spreadsheets of many countries write `19,90` in files with semicolons. Only a column of numbers can show that.
    let may_have_fractions = |own: &Evidence| own.value_type == Some(ValueType::Float) || own.convertible_count > 0;
    let is_undecided = tables[0].format.delimiter == b';' && tables[0].notation.decimal.is_none();
    if is_undecided && evidence.iter().any(may_have_fractions) {
        for decimal in [Decimal::Comma, Decimal::Point] {
            let trial = examine(tables, &indexes, width, Some(decimal))?;
            let shows =
                |(own, index): (&Evidence, &usize)| own.shows_decimal && own.misfit.is_none() && !ids.contains(index);
            if trial.iter().zip(&indexes).any(shows) {
                tables
                    .iter_mut()
                    .for_each(|table| table.notation.decimal = Some(decimal));
                notes.extend((decimal == Decimal::Comma).then(|| "numbers are read with decimal commas".to_owned()));
                evidence = trial;
                break;
            }
        }
    }
    for (column, evidence) in open.into_iter().zip(evidence) {
        // A word in the place of a weight is most likely a part of an id that has a blank, so it must be refused.
        let is_weight = tables[0].separation.is_some() && !tables[0].has_header && column.key == WEIGHT;
        let is_id = ids.contains(&column.index);
        column.value_type = match (evidence.common_type(), &evidence.null) {
            (ValueType::Integer, None) => ValueType::Integer,
            _ if is_weight => ValueType::Float,
            (value_type, None) if value_type != ValueType::String && !is_id => value_type,
            _ => {
                notes.extend(evidence.note(&column.key, is_id));
                ValueType::String
            }
        };
    }
    Ok(notes)
}

/// Reads the values of some columns, and tries a decimal separator if one is given.
fn examine(
    tables: &[Table],
    indexes: &[usize],
    width: usize,
    trial: Option<Decimal>,
) -> Result<Vec<Evidence>, LoadError> {
    let mut notation = tables[0].notation.clone();
    notation.decimal = trial.or(notation.decimal);
    let mut evidence = Vec::from_iter(indexes.iter().map(|_| Evidence::default()));
    for table in tables {
        table.scan(|record| {
            // The load reports a row that has too many fields.
            if record.iter().skip(width).any(|text| !text.is_empty()) {
                return true;
            }
            for (own, index) in evidence.iter_mut().zip(indexes) {
                let text = record.get(*index).unwrap_or_default();
                if own.misfit_count < MAX_MISFITS && !notation.is_missing(text) {
                    own.add(text, &notation);
                    own.shows_decimal = own.shows_decimal || trial.is_some() && Decimal::shown_by(text) == trial;
                }
            }
            evidence.iter().any(|own| own.misfit_count < MAX_MISFITS)
        })?;
    }
    Ok(evidence)
}

/// Returns the type of a number or a date in another notation, and the option that describes the notation.
fn conversion(text: &str) -> Option<(ValueType, &'static str)> {
    static DATE: LazyLock<Regex> = LazyLock::new(|| pattern(r"^\d\d?[-/]\d\d?[-/]\d{2,4}( |$)"));
    let is_date = || {
        let read = Notation::default().read(&ValueType::DateTime, &Defaults::default(), text, ';');
        read.is_ok() || DATE.is_match(text)
    };
    // Digits alone are a code, such as `01067`.
    if text.len() > MAX_CONVERTIBLE_BYTES || text.bytes().all(|byte| byte.is_ascii_digit()) {
        None
    } else if Decimal::is_number(text) {
        Some((ValueType::Float, "--decimal"))
    } else if text.contains(|c: char| c.is_ascii_digit()) && is_date() {
        let has_time = text.contains(':');
        Some((
            if has_time { ValueType::DateTime } else { ValueType::Date },
            "--date-format",
        ))
    } else {
        None
    }
}

/// Returns the type of a text that is written as programs write that type. `007`, `+49` and `12E3` are strings.
fn type_of(text: &str, notation: &Notation) -> ValueType {
    static FLOAT: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"^-?(0|[1-9]\d{0,16})(\.\d+([eE][-+]?\d{1,3})?|[eE][-+]\d{1,3})$"));
    static MOMENT: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"^\d{4}-\d\d-\d\d([T ]\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?(Z|[-+]\d\d(?::?\d\d)?)?)?$"));

    if ids::number(text).is_some() {
        return ValueType::Integer;
    }
    let is_float = |text: &str| FLOAT.is_match(text) && text.parse().is_ok_and(f64::is_finite);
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
