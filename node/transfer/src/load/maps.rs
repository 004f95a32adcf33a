//! The structs of Parquet and the objects of JSON, which Cypher can read as properties but cannot write.

use kotoba_proto::v1::Value;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::value::Properties;

use super::error::RowError;
use super::remarks::Remarks;

const NOT_WRITABLE: &str = "it holds maps, which Cypher can read but cannot copy to another node or relationship; \
                            --flatten makes a property of each entry, unless the map is in a list";

/// Replaces each map by a property for each of its entries, such as `address.town`.
pub(super) fn flatten(properties: &mut Properties) -> Result<(), RowError> {
    let mut pending = Vec::from_iter(std::mem::take(properties));
    while let Some((key, value)) = pending.pop() {
        match value.kind {
            Some(Kind::Map(map)) => {
                let entries = map.entries.into_iter();
                pending.extend(entries.map(|(inner, value)| (format!("{key}.{inner}"), value)));
            }
            None | Some(Kind::Null(_)) => {}
            Some(_) if properties.contains_key(&key) => {
                return Err(RowError::Entity(format!(
                    "--flatten gives two values to the property {key:?}"
                )));
            }
            Some(_) => drop(properties.insert(key, value)),
        }
    }
    Ok(())
}

pub(super) fn remark_on(properties: &Properties, remarks: &mut Remarks) {
    for (key, _) in properties.iter().filter(|(_, value)| has_map(value)) {
        remarks.add_about("column", key, NOT_WRITABLE);
    }
}

fn has_map(value: &Value) -> bool {
    matches!(value.kind, Some(Kind::Map(_))) || value.as_list().is_some_and(|values| values.iter().any(has_map))
}
