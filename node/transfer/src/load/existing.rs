//! Nodes that are in the graph already, for relationships of later files: found by the ids that files give them.

use std::collections::BTreeSet;
use std::str::FromStr;

use csv::StringRecord;
use kotoba_proto::KotobaCluster;
use kotoba_proto::v1::property_filter::Test;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{FindNodes, ListValue, PropertyFilter, Value, row};

use super::error::LoadError;
use super::layout::EdgeLayout;
use super::plan::{Plan, Source};
use kotoba_terminal::PAGE_ROWS;

const MAX_LOOKED_UP: usize = 100_000;
/// So many ids of at most so many bytes fit into one filter.
const IDS_AT_ONCE: usize = 250;
const MAX_ID_BYTES: usize = 1_024;

/// Where an id space is found in the graph: `SPACE=LABEL.PROPERTY`, or `LABEL.PROPERTY` for ids without a space.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Existing {
    space: String,
    label: String,
    property: String,
}

impl FromStr for Existing {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (space, place) = text.split_once('=').unwrap_or(("", text));
        match place.split_once('.') {
            Some((label, property)) if !label.is_empty() && !property.is_empty() => Ok(Existing {
                space: space.to_owned(),
                label: label.to_owned(),
                property: property.to_owned(),
            }),
            _ => Err("write SPACE=LABEL.PROPERTY, or LABEL.PROPERTY for ids without a space".to_owned()),
        }
    }
}

/// A node that a file may name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Known {
    pub space: String,
    pub id: String,
    pub entity: u64,
}

/// Looks up the ids that the files name where there is an index, and else reads all nodes of the label once.
pub(super) async fn find(cluster: &KotobaCluster, existing: &[Existing], plan: &Plan) -> Result<Vec<Known>, LoadError> {
    let mut known = Vec::new();
    for existing in existing {
        let Existing { label, property, space } = existing;
        let named = match plan.edge_documents.is_empty() && existing.has_index(cluster).await {
            true => named_ids(space, &plan.edges)?,
            false => None,
        };
        let before = known.len();
        for ids in named.iter().flat_map(|ids| ids.chunks(IDS_AT_ONCE)) {
            let numbers = ids.iter().filter_map(|id| id.parse::<i64>().ok()).map(Value::from);
            let values = numbers.chain(ids.iter().map(|id| id.as_str().into())).collect();
            let test = Test::In(ListValue { values });
            existing.search(cluster, test, &mut known).await?;
        }
        // Where no named id is there, the option itself may be wrong.
        if known.len() == before {
            existing.search(cluster, Test::Exists(true), &mut known).await?;
        }
        if known.len() == before {
            return Err(LoadError::NoneExist {
                label: label.clone(),
                property: property.clone(),
            });
        }
    }
    Ok(known)
}

impl Existing {
    /// A member of the first release has none, and refuses the question.
    async fn has_index(&self, cluster: &KotobaCluster) -> bool {
        let text = "SHOW INDEXES YIELD * WHERE state = 'ONLINE' AND entityType = 'NODE' AND labelsOrTypes = [$label] AND properties = [$key]";
        let parameters = [("label", &self.label), ("key", &self.property)];
        let parameters = parameters.map(|(name, text)| (name.to_owned(), Value::from(text.as_str())));
        match cluster.read(text, parameters.into()).await {
            Ok(mut records) => matches!(records.next().await, Ok(Some(_))),
            Err(_) => false,
        }
    }

    async fn search(&self, cluster: &KotobaCluster, test: Test, known: &mut Vec<Known>) -> Result<(), LoadError> {
        let mut rows = cluster.execute_query_in_pages(FindNodes {
            label: self.label.clone(),
            filters: vec![PropertyFilter::new(&self.property, test)],
            limit: PAGE_ROWS,
            ..FindNodes::default()
        });
        while let Some(row) = rows.next().await.map_err(LoadError::Cluster)? {
            let Some(row::Kind::Node(node)) = row.kind else {
                continue;
            };
            let value = node.properties.get(&self.property);
            let id = match value.and_then(|value| value.kind.as_ref()) {
                Some(Kind::String(text)) => text.clone(),
                Some(Kind::Integer(number)) => number.to_string(),
                _ => continue,
            };
            known.push(Known {
                space: self.space.clone(),
                id,
                entity: node.id,
            });
        }
        Ok(())
    }
}

/// The ids of a space at the ends of relationships; none where reading all nodes is as quick.
fn named_ids(space: &str, edges: &[Source<EdgeLayout>]) -> Result<Option<Vec<String>>, LoadError> {
    let mut ids = BTreeSet::new();
    let mut are_few = true;
    for Source { table, layout } in edges {
        let mut add = |record: &StringRecord| {
            let ends = [&layout.start, &layout.end]
                .into_iter()
                .filter(|end| end.space == space);
            for id in ends.filter_map(|end| end.id(record)) {
                are_few &= ids.len() < MAX_LOOKED_UP && id.len() <= MAX_ID_BYTES;
                ids.insert(id);
            }
            are_few
        };
        // The header may turn out to be a row.
        add(&table.header);
        table.scan(add)?;
    }
    Ok(are_few.then(|| Vec::from_iter(ids)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_space_has_its_place_in_the_graph() {
        let existing = |space: &str| Existing {
            space: space.into(),
            label: "Person".into(),
            property: "id".into(),
        };
        assert_eq!("P=Person.id".parse(), Ok(existing("P")));
        assert_eq!("Person.id".parse(), Ok(existing("")));
        for wrong in ["Person", "P=", ".id", "P=Person."] {
            assert!(wrong.parse::<Existing>().is_err(), "{wrong}");
        }
    }
}
