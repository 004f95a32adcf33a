//! Reads a few rows to learn what type a property has: a date is printed like a text, and `<` compares only values of one type.

use kotoba_proto::v1::property_filter::Test;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{FindEdges, FindNodes, PropertyFilter, Query, Value, row};
use kotoba_proto::value::ValueType;
use kotoba_proto::{ClusterError, KotobaCluster};

use crate::filter::FilterArg;

const SAMPLED_ROWS: u64 = 100;

/// Where to sample: a label or a type, or all of the kind.
#[derive(Clone, Copy)]
pub(super) enum Among<'a> {
    Nodes(Option<&'a String>),
    Edges(Option<&'a String>),
}

impl Among<'_> {
    /// The values of a property in the first rows that pass the filters.
    pub(super) async fn values(
        self,
        cluster: &KotobaCluster,
        key: &str,
        filters: Vec<PropertyFilter>,
    ) -> Result<Vec<Kind>, ClusterError> {
        let (limit, r#where) = (SAMPLED_ROWS, Vec::new());
        let query: Query = match self {
            Among::Nodes(label) => FindNodes {
                label: label.cloned().unwrap_or_default(),
                r#where,
                limit,
                filters,
            }
            .into(),
            Among::Edges(name) => FindEdges {
                r#type: name.cloned().unwrap_or_default(),
                r#where,
                limit,
                filters,
            }
            .into(),
        };
        let value = |found: kotoba_proto::v1::Row| match found.kind? {
            row::Kind::Node(mut node) => node.properties.remove(key)?.kind,
            row::Kind::Edge(mut edge) => edge.properties.remove(key)?.kind,
        };
        Ok(cluster.fetch_rows(query).await?.into_iter().filter_map(value).collect())
    }

    /// Gives bounds that look like a date or a time the type that their property has. Beside texts a bound stays a text.
    pub(super) async fn type_bounds(
        self,
        cluster: &KotobaCluster,
        conditions: &mut [FilterArg],
    ) -> Result<(), ClusterError> {
        for (key, bound) in conditions.iter_mut().filter_map(FilterArg::untyped_moment) {
            let stored = self
                .values(cluster, key, vec![PropertyFilter::new(key, Test::Exists(true))])
                .await?;
            let text = bound.as_str().unwrap_or_default().to_owned();
            let mut readings: Vec<_> = stored.iter().filter_map(|stored| read_like(stored, &text)).collect();
            readings.sort_by_key(|(value_type, _)| (*value_type != ValueType::String, value_type.to_string()));
            readings.dedup();
            if let [(taken, _), (other, _), ..] = &readings[..] {
                eprintln!(
                    "kotoba: {key} has several types, and only {taken} is compared; to compare another type, write \
                     {key}:{other}"
                );
            }
            if let Some((_, value)) = readings.into_iter().next() {
                *bound = value;
            }
        }
        Ok(())
    }
}

/// Where a time or an offset is needed and missing, it is midnight and UTC.
fn read_like(stored: &Kind, text: &str) -> Option<(ValueType, Value)> {
    let value_type = match stored {
        Kind::String(_) => ValueType::String,
        Kind::Date(_) => ValueType::Date,
        Kind::LocalTime(_) => ValueType::LocalTime,
        Kind::Time(_) => ValueType::Time,
        Kind::LocalDateTime(_) => ValueType::LocalDateTime,
        Kind::DateTime(_) => ValueType::DateTime,
        _ => return None,
    };
    let completed = |completion| value_type.parse(&format!("{text}{completion}"), ';').ok();
    let value = ["", "Z", "T00:00", "T00:00Z"].into_iter().find_map(completed)?;
    Some((value_type, value))
}
