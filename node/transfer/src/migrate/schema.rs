//! Turns the listings of indexes and constraints of either database into statements that create them.
//!
//! Neo4j's own `createStatement` is not used. Its syntax and its options change between versions, and name providers and
//! settings of Neo4j's storage. Only the options that define a search are kept. Those that trade its speed for its recall are
//! not, because Neo4j lists the defaults of its own kind of index for them.

use std::collections::BTreeSet;
use std::fmt;

use kotoba_graph::quoting::quoted;
use serde::{Deserialize, Serialize};

pub(super) const SHOW_INDEXES: &str = "SHOW INDEXES YIELD *";
pub(super) const SHOW_CONSTRAINTS: &str = "SHOW CONSTRAINTS YIELD *";
const ANALYZER: &str = "fulltext.analyzer";
const SIMILARITY: &str = "vector.similarity_function";
const KEPT_OPTIONS: [&str; 3] = [ANALYZER, "vector.dimensions", SIMILARITY];

/// A row of a listing, as an object. A column that it lacks reads as null.
pub(super) type Row = serde_json::Value;

/// An index or a constraint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Rule {
    pub name: String,
    /// This is what follows `CREATE`, such as `TEXT INDEX`.
    kind: String,
    /// This is what follows the name. It is none if the kind is unknown.
    definition: Option<String>,
    pub analyzer: Option<String>,
}

impl Rule {
    pub(super) fn statement(&self) -> Option<String> {
        let (kind, name, definition) = (&self.kind, quoted(&self.name), self.definition.as_ref()?);
        Some(format!("CREATE {kind} {name} IF NOT EXISTS {definition}"))
    }

    /// Returns whether the two are equal apart from their names.
    pub(super) fn is_equivalent(&self, other: &Rule) -> bool {
        self.definition.is_some() && (&self.kind, &self.definition) == (&other.kind, &other.definition)
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.kind, quoted(&self.name))?;
        self.definition
            .iter()
            .try_for_each(|definition| write!(formatter, " {definition}"))
    }
}

/// Indexes come first, because they are built in the background. Lookup indexes and those of constraints are left out.
pub(super) fn rules(indexes: &[Row], constraints: &[Row]) -> Vec<Rule> {
    // Neo4j 4.4 has the column `uniqueness` instead of `owningConstraint`.
    let is_own =
        |row: &&Row| row["type"] != "LOOKUP" && row["owningConstraint"].is_null() && row["uniqueness"] != "UNIQUE";
    let mut rules = Vec::from_iter(indexes.iter().filter(is_own).map(index));
    rules.extend(constraints.iter().map(constraint));
    // Neo4j 4.4 can have both a B-tree index and a range index on a property. They become one.
    let mut seen = BTreeSet::new();
    rules.retain(|rule| rule.definition.is_none() || seen.insert((rule.kind.clone(), rule.definition.clone())));
    rules
}

fn index(row: &Row) -> Rule {
    let kind = match text(&row["type"]) {
        "BTREE" => "RANGE",
        other => other,
    };
    let (pattern, mut properties) = (pattern(row), properties(row));
    let target = match (kind, properties.as_slice()) {
        ("RANGE" | "TEXT" | "POINT", _) | ("VECTOR", [_]) => Some(format!("({})", properties.join(", "))),
        ("VECTOR", [vector, filters @ ..]) => Some(format!("({vector}) WITH [{}]", filters.join(", "))),
        ("FULLTEXT", _) => {
            properties.sort();
            Some(format!("EACH [{}]", properties.join(", ")))
        }
        _ => None,
    };
    let configuration = &row["options"]["indexConfig"];
    let options = KEPT_OPTIONS.into_iter().filter_map(|key| {
        let value = match &configuration[key] {
            Row::Null => return None,
            Row::String(name) if key == SIMILARITY => Row::from(name.to_uppercase()),
            value => value.clone(),
        };
        Some(format!("{}: {value}", quoted(key)))
    });
    let options = match Vec::from_iter(options).join(", ") {
        entries if entries.is_empty() => entries,
        entries => format!(" OPTIONS {{indexConfig: {{{entries}}}}}"),
    };
    Rule {
        name: text(&row["name"]).to_owned(),
        kind: format!("{kind} INDEX"),
        definition: target.map(|target| format!("FOR {pattern} ON {target}{options}")),
        analyzer: configuration[ANALYZER].as_str().map(str::to_owned),
    }
}

fn constraint(row: &Row) -> Rule {
    let kind = text(&row["type"]);
    let requirement = match kind.trim_start_matches("NODE_").trim_start_matches("RELATIONSHIP_") {
        "UNIQUENESS" | "PROPERTY_UNIQUENESS" => Some("IS UNIQUE".to_owned()),
        "KEY" => Some("IS KEY".to_owned()),
        "PROPERTY_EXISTENCE" => Some("IS NOT NULL".to_owned()),
        "PROPERTY_TYPE"
            if ["VECTOR", "UUID"]
                .iter()
                .any(|name| text(&row["propertyType"]).contains(name)) =>
        {
            None
        }
        "PROPERTY_TYPE" => Some(format!("IS :: {}", text(&row["propertyType"]))),
        _ => None,
    };
    let (pattern, properties) = (pattern(row), properties(row).join(", "));
    Rule {
        name: text(&row["name"]).to_owned(),
        kind: match requirement {
            Some(_) => "CONSTRAINT".to_owned(),
            None => format!("{kind} CONSTRAINT"),
        },
        definition: requirement.map(|requirement| format!("FOR {pattern} REQUIRE ({properties}) {requirement}")),
        analyzer: None,
    }
}

fn pattern(row: &Row) -> String {
    let mut labels = Vec::from_iter(texts(&row["labelsOrTypes"]).map(quoted));
    labels.sort();
    match text(&row["entityType"]) {
        "NODE" => format!("(e:{})", labels.join("|")),
        _ => format!("()-[e:{}]-()", labels.join("|")),
    }
}

fn properties(row: &Row) -> Vec<String> {
    let keys = texts(&row["properties"]);
    keys.map(|key| format!("e.{}", quoted(key))).collect()
}

fn text(value: &Row) -> &str {
    value.as_str().unwrap_or_default()
}

fn texts(list: &Row) -> impl Iterator<Item = &str> {
    list.as_array().into_iter().flatten().map(text)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn row(name: &str, kind: &str, more: Row) -> Row {
        let mut row =
            json!({"name": name, "type": kind, "entityType": "NODE", "labelsOrTypes": ["A`"], "properties": ["k"]});
        row.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        row
    }

    #[test]
    fn the_b_tree_indexes_of_version_4_become_range_indexes() {
        let indexes = [
            row(
                "old",
                "BTREE",
                json!({"options": {"indexConfig": {"spatial.cartesian.min": [0, 0]}}}),
            ),
            row("new", "RANGE", json!({})),
            row("owned", "BTREE", json!({"uniqueness": "UNIQUE", "properties": ["u"]})),
            row("labels", "LOOKUP", json!({})),
        ];
        let statements = Vec::from_iter(rules(&indexes, &[]).iter().map(Rule::statement));
        let expected = "CREATE RANGE INDEX `old` IF NOT EXISTS FOR (e:`A```) ON (e.`k`)";
        assert_eq!(statements, [Some(expected.to_owned())]);
    }

    #[test]
    fn the_constraints_of_the_enterprise_edition_are_known_apart_from_graph_types() {
        let constraints = [
            row("a", "NODE_KEY", json!({"properties": ["k", "j"]})),
            row(
                "b",
                "RELATIONSHIP_PROPERTY_EXISTENCE",
                json!({"entityType": "RELATIONSHIP"}),
            ),
            row("c", "NODE_PROPERTY_TYPE", json!({"propertyType": "STRING | DATE"})),
            row("d", "NODE_LABEL_EXISTENCE", json!({})),
        ];
        let rules = rules(&[], &constraints);
        let expected = [
            "CONSTRAINT `a` FOR (e:`A```) REQUIRE (e.`k`, e.`j`) IS KEY",
            "CONSTRAINT `b` FOR ()-[e:`A```]-() REQUIRE (e.`k`) IS NOT NULL",
            "CONSTRAINT `c` FOR (e:`A```) REQUIRE (e.`k`) IS :: STRING | DATE",
            "NODE_LABEL_EXISTENCE CONSTRAINT `d`",
        ];
        assert_eq!(Vec::from_iter(rules.iter().map(Rule::to_string)), expected);
        assert_eq!(rules[3].statement(), None);
    }
}
