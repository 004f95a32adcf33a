//! The CSV files of Amazon Neptune, as far as they differ from those of neo4j-admin.
//! <https://docs.aws.amazon.com/neptune/latest/userguide/bulk-load-tutorial-format-gremlin.html>

use kotoba_proto::value::ValueType;

use super::error::LoadError;
use super::layout::Column;
use super::table::{Header, Table};

/// The label of a node in a file without the column `~label`.
pub(super) const DEFAULT_LABEL: &str = "vertex";
/// The type of a relationship in a file without the column `~label`.
pub(super) const DEFAULT_TYPE: &str = "edge";

/// Rewrites a header of the Gremlin format as neo4j-admin has it.
pub(super) fn translated(header: &Header) -> Header {
    let is_of_edges = header.iter().any(|column| column == "~from");
    let translate = |column: &str| match column {
        "~from" => ":START_ID".to_owned(),
        "~to" if is_of_edges => ":END_ID".to_owned(),
        "~label" if is_of_edges => ":TYPE".to_owned(),
        "~label" => ":LABEL".to_owned(),
        "~id" if !is_of_edges => "~id:ID".to_owned(),
        _ if column.replace(r"\:", "").contains(':') => column.replace(r"\:", ":").replace("(set)[]", "[]"),
        _ if column.contains(':') => column.replace(r"\:", ":") + ":string",
        _ => column.to_owned(),
    };
    header.iter().map(translate).collect()
}

/// Splits a list of strings, in which a backslash escapes the separator.
pub(super) fn elements(text: &str, separator: char) -> Vec<String> {
    let mut elements: Vec<String> = Vec::new();
    for part in text.split(separator) {
        match elements.last_mut().filter(|last| last.ends_with('\\')) {
            Some(last) => last.replace_range(last.len() - 1.., &format!("{separator}{part}")),
            None => elements.push(part.to_owned()),
        }
    }
    elements
}

/// Gives the type `datetime` to each column of Neptune's type `Date` in which a value has a time of day.
pub(super) fn widen_dates(tables: &[Table], columns: &mut [Column]) -> Result<(), LoadError> {
    let mut dates = Vec::new();
    for column in columns.iter_mut().filter(|column| column.defaults.is_neptune) {
        let element = match &mut column.value_type {
            ValueType::List(element) => &mut **element,
            scalar => scalar,
        };
        if *element == ValueType::Date {
            dates.push((column.index, element));
        }
    }
    let has_time = |date: &str| {
        let time = date.split_once('T').map_or("", |(_, time)| time);
        time.contains(|digit| matches!(digit, '1'..='9'))
    };
    for table in tables {
        if dates.is_empty() {
            break;
        }
        table.scan(|record| {
            dates.retain_mut(|(index, element)| {
                if record.get(*index).is_some_and(|text| text.split(';').any(has_time)) {
                    **element = ValueType::DateTime;
                }
                **element == ValueType::Date
            });
            !dates.is_empty()
        })?;
    }
    Ok(())
}
