//! `kotoba load --preview`: the role and the type of each column, as the load would use them.

use kotoba_proto::value::ValueType;
use kotoba_terminal::output::Record;

use super::layout::Shared;
use super::plan::{Plan, Source};
use super::table::Table;

/// Returns a record for each column of each table, and one for each document.
pub(super) fn records(plan: &Plan) -> Vec<Record> {
    let mut records = Vec::new();
    for Source { table, layout } in plan.nodes.iter().filter(|source| source.table.is_first) {
        let ids = layout.id.iter().map(|index| (*index, "id"));
        let labels = layout.label_columns.iter().map(|column| (column.index, "labels"));
        let holds = format!("(:{})", layout.labels.join(":")).replace("(:)", "()");
        let roles = Vec::from_iter(ids.chain(labels));
        records.extend(columns(table, &holds, &layout.shared, &roles));
    }
    for template in plan.missing_nodes.templates.values() {
        let holds = format!("(:{})", template.labels.join(":"));
        let value_type = template.value_type.to_string();
        records.push(record("missing ends", &holds, &template.key, "id", &value_type));
    }
    for Source { table, layout } in plan.edges.iter().filter(|source| source.table.is_first) {
        let starts = layout.start.columns.iter().map(|index| (*index, "start"));
        let ends = layout.end.columns.iter().map(|index| (*index, "end"));
        let types = layout.type_column.map(|index| (index, "type"));
        let roles = Vec::from_iter(starts.chain(ends).chain(types));
        let holds = format!("[:{}]", layout.default_type.as_deref().unwrap_or_default()).replace("[:]", "[]");
        records.extend(columns(table, &holds, &layout.shared, &roles));
    }
    let documents = plan.node_documents.iter();
    records.extend(documents.map(|document| record(&document.name(), "a graph", "", "", "from the file")));
    records
}

fn columns(table: &Table, holds: &str, shared: &Shared, roles: &[(usize, &str)]) -> Vec<Record> {
    let column = |(index, name): (usize, &str)| {
        let property = shared.properties.iter().find(|column| column.index == index);
        let role = roles.iter().find(|(own, _)| *own == index).map(|(_, role)| *role);
        let value_type = match property {
            Some(column) if column.defaults.tagged.is_some() => "from the header".to_owned(),
            Some(column) if column.value_type == ValueType::String && table.has_typed_values() => {
                "from the file".to_owned()
            }
            Some(column) => column.value_type.to_string(),
            None => String::new(),
        };
        let role = role.or(property.map(|_| "property")).unwrap_or("left out");
        record(&table.name(), holds, name, role, &value_type)
    };
    table.header.iter().enumerate().map(column).collect()
}

fn record(file: &str, holds: &str, column: &str, role: &str, value_type: &str) -> Record {
    Record::new()
        .field("file", file)
        .field("holds", holds)
        .field("column", column)
        .field("role", role)
        .field("type", value_type)
}
