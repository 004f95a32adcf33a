//! Why a search may have found nothing: words that mean something else here than where they come from, and nodes that are not there.

use std::collections::BTreeSet;

use kotoba_proto::KotobaCluster;
use kotoba_proto::cluster::Search;
use kotoba_proto::v1::property_filter::Test;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{GetNodes, PropertyFilter, Query, Value, query, row};
use kotoba_proto::value::ValueType;

use crate::node::not_found;
use crate::sample::Among;
use kotoba_terminal::CliError;
use kotoba_terminal::output::note;

/// Fails where the search begins at nodes that are not there; else says what the words of the search may have meant.
pub(super) async fn on_nothing(cluster: &KotobaCluster, search: &Search) -> Result<(), CliError> {
    let begins_at = match &search.query.kind {
        Some(query::Kind::EdgesOf(edges)) => vec![edges.node],
        Some(query::Kind::Traverse(walk)) => walk.start.clone(),
        Some(query::Kind::ShortestPath(path)) => vec![path.from, path.to],
        _ => Vec::new(),
    };
    if !begins_at.is_empty() {
        let mut missing: BTreeSet<u64> = begins_at.iter().copied().collect();
        for found in cluster.fetch_rows(GetNodes { ids: begins_at }).await? {
            if let Some(row::Kind::Node(node)) = found.kind {
                missing.remove(&node.id);
            }
        }
        not_found("node", missing)?;
    }
    of_query(&search.query).iter().for_each(note);
    on_lists(cluster, &search.query).await
}

/// Says where a single value was compared with a property that holds lists.
async fn on_lists(cluster: &KotobaCluster, query: &Query) -> Result<(), CliError> {
    let (among, filters) = match &query.kind {
        Some(query::Kind::FindNodes(search)) => (Among::Nodes(Some(&search.label)), &search.filters),
        Some(query::Kind::FindEdges(search)) => (Among::Edges(Some(&search.r#type)), &search.filters),
        _ => return Ok(()),
    };
    let is_list = |kind: &Kind| matches!(kind, Kind::List(_));
    for PropertyFilter { key, test } in filters {
        let is_single = match test {
            Some(Test::Equal(value)) => !value.kind.as_ref().is_some_and(is_list),
            test => matches!(test, Some(Test::In(_))),
        };
        if is_single && among.values(cluster, key, Vec::new()).await?.iter().any(is_list) {
            note(format_args!(
                "{key} holds lists, and a condition compares a whole list: '{key}:string[]=A;B'"
            ));
        }
    }
    Ok(())
}

/// What an order may have meant that sorts by nothing.
pub(super) fn of_order(search: &Search) -> Option<String> {
    let named = |property: &str| {
        let (key, direction) = property.rsplit_once(' ')?;
        match direction.to_ascii_lowercase().as_str() {
            "desc" => Some(format!(
                "no property is named {property:?}; to sort by {key} in descending order, write --order-by=-{key}"
            )),
            "asc" => Some(format!("no property is named {property:?}; write --order-by {key}")),
            _ => None,
        }
    };
    search.order_by.iter().find_map(|order| named(&order.property))
}

fn of_query(query: &Query) -> Vec<String> {
    let (filters, types): (&[PropertyFilter], &[String]) = match &query.kind {
        Some(query::Kind::FindNodes(search)) => (&search.filters, &[]),
        Some(query::Kind::FindEdges(search)) => (&search.filters, std::slice::from_ref(&search.r#type)),
        Some(query::Kind::EdgesOf(search)) => (&search.filters, &search.types),
        Some(query::Kind::Traverse(walk)) => (&walk.node_filters, &walk.types),
        Some(query::Kind::ShortestPath(path)) => (&[], &path.types),
        _ => (&[], &[]),
    };
    let of_types = types.iter().filter(|name| name.contains(','));
    let of_types = of_types.map(|name| format!("no type is named {name:?}; repeat --type for each type"));
    filters.iter().flat_map(of_filter).chain(of_types).collect()
}

fn of_filter(filter: &PropertyFilter) -> Option<String> {
    let key = &filter.key;
    let text = |value: &Value| value.as_str().map(str::to_owned);
    match filter.test.as_ref()? {
        Test::Equal(value) => of_text(key, &text(value)?),
        Test::In(list) => of_text(key, &list.values.first().and_then(text)?),
        Test::Less(value) | Test::LessOrEqual(value) | Test::Greater(value) | Test::GreaterOrEqual(value) => {
            let value = text(value)?;
            let types = [
                ValueType::Date,
                ValueType::LocalDateTime,
                ValueType::DateTime,
                ValueType::LocalTime,
            ];
            let read_as = types.iter().find(|value_type| value_type.parse(&value, ';').is_ok())?;
            Some(format!(
                "{value} is compared as a string; if {key} is a {read_as}, write {key}:{read_as} before the operator"
            ))
        }
        Test::Exists(true) if key.contains('~') => Some(format!(
            "searched for a property named {key:?}; ~ is not an operator, so to match the start of a string, write \
             KEY^=PREFIX"
        )),
        Test::NotEqual(_) | Test::Exists(_) | Test::StartsWith(_) => None,
    }
}

fn of_text(key: &str, text: &str) -> Option<String> {
    let quoted = ['"', '\'']
        .iter()
        .any(|quote| text.len() > 1 && text.starts_with(*quote) && text.ends_with(*quote));
    if text.starts_with('=') {
        Some(format!(
            "searched for the string {text:?}; to test for equality, write a single '=': {key}{text}"
        ))
    } else if quoted {
        Some(format!("searched for the string {text}, including its quotes"))
    } else if text.to_ascii_lowercase().contains(" and ") {
        Some(format!(
            "searched for the string {text:?}; to combine conditions, repeat --where for each one"
        ))
    } else if matches!(text, "TRUE" | "True" | "FALSE" | "False") {
        Some(format!(
            "searched for the string {text}; for a boolean, write {key}={}",
            text.to_ascii_lowercase()
        ))
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use kotoba_proto::v1::FindNodes;

    use super::*;
    use crate::filter::{FilterArg, filters};

    fn hints(condition: &str) -> Vec<String> {
        let condition: FilterArg = condition.parse().unwrap();
        let search = FindNodes {
            filters: filters(vec![condition]),
            ..FindNodes::default()
        };
        of_query(&search.into())
    }

    #[test]
    fn words_from_elsewhere_are_explained() {
        for (condition, told) in [
            ("name==Ann", "name=Ann"),
            ("name=\"Ann\"", "including its quotes"),
            ("name=Ann and age=30", "repeat --where"),
            ("name~An", "^="),
            ("ok=TRUE", "ok=true"),
            ("born>=2020-06-01", "born:date"),
        ] {
            let hints = hints(condition);
            assert!(hints.len() == 1 && hints[0].contains(told), "{condition}: {hints:?}");
        }
        for plain in ["name=Ann", "age>=30", "born:date>=2020-06-01", "!name", "name^=A"] {
            assert!(hints(plain).is_empty(), "{plain}");
        }
    }

    #[test]
    fn an_order_with_a_word_for_its_direction_is_explained() {
        let by = |order: &str| {
            let order = kotoba_proto::v1::OrderBy::ascending(order);
            of_order(&Search::from(FindNodes::default()).ordered_by([order]))
        };
        assert!(by("name desc").unwrap().contains("--order-by=-name"));
        assert_eq!(by("name"), None);
    }
}
