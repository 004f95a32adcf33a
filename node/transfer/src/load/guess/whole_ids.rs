//! Finds integer ids that are written as floats. pandas writes `7.0` once a column has had a gap, and NumPy does by default.

use std::sync::LazyLock;

use kotoba_proto::value::ValueType;
use regex::Regex;

use super::types::MAX_EXACT_INTEGER;
use crate::load::error::LoadError;
use crate::load::ids;
use crate::load::pattern;
use crate::load::plan::{Plan, Source};
use crate::load::table::{Header, Table};

/// Returns the integer that pandas or NumPy has written as a float.
pub(in crate::load) fn from_float(text: &str) -> Option<i64> {
    static FLOAT: LazyLock<Regex> = LazyLock::new(|| pattern(r"^-?((0|[1-9][0-9]*)\.0|[0-9]\.[0-9]{18}e\+[0-9]{2})$"));
    let float = text.parse::<f64>().ok().filter(|_| FLOAT.is_match(text))?;
    (float.fract() == 0.0 && float.abs() < MAX_EXACT_INTEGER as f64).then_some(float as i64)
}

/// Makes a plan of plain tables read `7.0` as the id `7`. Returns false, and changes nothing, if it has no such ids.
///
/// All ids of the load must be whole numbers, so the versions `1.0` and `1.1` stay strings.
pub(in crate::load) fn apply(plan: &mut Plan) -> Result<bool, LoadError> {
    let of_nodes = plan.nodes.iter().map(|nodes| (&nodes.table, nodes.layout.id.clone()));
    let of_edges = plan.edges.iter().map(|edges| (&edges.table, edges.layout.id_columns()));
    let tables = Vec::from_iter(of_nodes.chain(of_edges));
    if !begin_with_floats(&tables)? || !are_whole(&tables)? {
        return Ok(false);
    }
    for Source { table, layout } in plan.nodes.iter_mut().filter(|nodes| !nodes.table.has_typed_values()) {
        table.edits.whole_ids.clone_from(&layout.id);
        for column in &mut layout.shared.properties {
            let has_declared_type = table.header[column.index].contains(':');
            if layout.id.contains(&column.index) && !has_declared_type {
                column.value_type = ValueType::Integer;
            }
        }
    }
    for Source { table, layout } in &mut plan.edges {
        table.edits.whole_ids = layout.id_columns();
    }
    Ok(true)
}

/// A program writes all ids of a column alike, so the first rows tell whether the files must be read through.
fn begin_with_floats(tables: &[(&Table, Vec<usize>)]) -> Result<bool, LoadError> {
    for (table, columns) in tables.iter().filter(|(table, _)| !table.has_typed_values()) {
        let rows = table.first_rows()?;
        let mut ids = rows
            .iter()
            .flat_map(|row| columns.iter().filter_map(|column| row.get(*column)));
        if ids.any(|id| id.contains('.') && from_float(id).is_some()) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn are_whole(tables: &[(&Table, Vec<usize>)]) -> Result<bool, LoadError> {
    for (table, columns) in tables {
        let is_whole = |text: &str| {
            let is_float = !table.has_typed_values() && from_float(text).is_some();
            is_float || ids::number(text).is_some() || table.notation.is_missing(text)
        };
        let has_other = |record: &Header| !columns.iter().filter_map(|column| record.get(*column)).all(is_whole);
        if table.find(|record| has_other(record).then_some(()))?.is_some() {
            return Ok(false);
        }
    }
    Ok(true)
}
