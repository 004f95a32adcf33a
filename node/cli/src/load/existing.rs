//! Nodes that are in the graph already, for relationships of later files: found by the ids that files give them.

use std::str::FromStr;

use kotoba_proto::KotobaCluster;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{FindNodes, row};

use super::error::LoadError;
use crate::search::PAGE_ROWS;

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

/// Reads all nodes of the labels once.
pub(super) async fn find(cluster: &KotobaCluster, existing: &[Existing]) -> Result<Vec<Known>, LoadError> {
    let mut known = Vec::new();
    for Existing { space, label, property } in existing {
        let before = known.len();
        let mut rows = cluster.execute_query_in_pages(FindNodes {
            label: label.clone(),
            limit: PAGE_ROWS,
            ..FindNodes::default()
        });
        while let Some(row) = rows.next().await.map_err(LoadError::Cluster)? {
            let Some(row::Kind::Node(node)) = row.kind else {
                continue;
            };
            let id = match node.properties.get(property).and_then(|value| value.kind.as_ref()) {
                Some(Kind::String(text)) => text.clone(),
                Some(Kind::Integer(number)) => number.to_string(),
                _ => continue,
            };
            known.push(Known {
                space: space.clone(),
                id,
                entity: node.id,
            });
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
