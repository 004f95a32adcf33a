//! The rows of SHOW INDEXES and SHOW CONSTRAINTS, in Neo4j's words.

use kotoba_graph::id::SLOTS;
use kotoba_graph::quoting;
use kotoba_graph::schema::{Definition, Kind, Rule, Schema, Search, State};
use kotoba_graph::value::{Properties, Value};

use super::Rows;
use crate::datum::{Datum, Map};
use crate::language::Language;

const MILLISECONDS_OF_A_DAY: u64 = 86_400_000;

pub fn indexes(schema: &Schema) -> Rows {
    let row = |rule: &Rule| {
        let (state, percent) = match &rule.state {
            State::Building { next_slot } => ("POPULATING", 100.0 * f64::from(*next_slot) / f64::from(SLOTS)),
            _ if schema.is_usable(rule) => ("ONLINE", 100.0),
            _ => ("POPULATING", 100.0),
        };
        let owner = if rule.definition.kind.is_constraint() {
            rule.name.as_str().into()
        } else {
            Datum::Null
        };
        let mut row = vec![
            Datum::Integer(rule.id.into()),
            rule.name.as_str().into(),
            state.into(),
            Datum::Float(percent),
        ];
        row.push(index_type(&rule.definition.kind).into());
        row.extend(subject(&rule.definition));
        row.extend([
            provider(&rule.definition.kind).into(),
            owner,
            Datum::Null,
            Datum::Null,
            Datum::Null,
            options(&rule.definition.kind),
            "".into(),
            statement(rule).into(),
        ]);
        row
    };
    listed(schema)
        .filter(|rule| rule.definition.kind.has_entries())
        .map(row)
        .collect()
}

pub fn constraints(schema: &Schema, language: Language) -> Rows {
    let row = |rule: &Rule| {
        let Definition { kind, of_edges, .. } = &rule.definition;
        let name = match (kind, of_edges) {
            (Kind::Exists, false) => "NODE_PROPERTY_EXISTENCE",
            (Kind::Exists, true) => "RELATIONSHIP_PROPERTY_EXISTENCE",
            (Kind::Key, false) => "NODE_KEY",
            (Kind::Key, true) => "RELATIONSHIP_KEY",
            (Kind::Typed(_), false) => "NODE_PROPERTY_TYPE",
            (Kind::Typed(_), true) => "RELATIONSHIP_PROPERTY_TYPE",
            (_, false) if language == Language::Cypher25 => "NODE_PROPERTY_UNIQUENESS",
            (_, true) if language == Language::Cypher25 => "RELATIONSHIP_PROPERTY_UNIQUENESS",
            (_, false) => "UNIQUENESS",
            (_, true) => "RELATIONSHIP_UNIQUENESS",
        };
        let index = if kind.has_entries() {
            rule.name.as_str().into()
        } else {
            Datum::Null
        };
        let mut row = vec![Datum::Integer(rule.id.into()), rule.name.as_str().into(), name.into()];
        row.extend(subject(&rule.definition));
        let property_type = match kind {
            Kind::Typed(types) => types.to_string().into(),
            _ => Datum::Null,
        };
        row.extend([index, property_type, options(kind), statement(rule).into()]);
        row
    };
    listed(schema)
        .filter(|rule| rule.definition.kind.is_constraint())
        .map(row)
        .collect()
}

/// By name.
fn listed(schema: &Schema) -> impl Iterator<Item = &Rule> {
    let mut rules = Vec::from_iter(schema.rules.iter().filter(|rule| rule.is_enforced()));
    rules.sort_by_key(|rule| &rule.name);
    rules.into_iter()
}

fn index_type(kind: &Kind) -> &'static str {
    match kind {
        Kind::Text | Kind::Substrings => "TEXT",
        Kind::Point => "POINT",
        Kind::Search(search) if search.is_of_vectors() => "VECTOR",
        Kind::Search(_) => "FULLTEXT",
        Kind::Range
        | Kind::Expiring { .. }
        | Kind::StrictlyExpiring { .. }
        | Kind::Unique
        | Kind::Key
        | Kind::Exists
        | Kind::Typed(_) => "RANGE",
    }
}

fn provider(kind: &Kind) -> &'static str {
    match kind {
        Kind::Text | Kind::Substrings => "text-2.0",
        Kind::Point => "point-1.0",
        Kind::Search(search) if search.is_of_vectors() => "vector-2.0",
        Kind::Search(_) => "fulltext-1.0",
        Kind::Range
        | Kind::Expiring { .. }
        | Kind::StrictlyExpiring { .. }
        | Kind::Unique
        | Kind::Key
        | Kind::Exists
        | Kind::Typed(_) => "range-1.0",
    }
}

/// A constraint without an index has no options.
fn options(kind: &Kind) -> Datum {
    if !kind.has_entries() {
        return Datum::Null;
    }
    let config = match kind {
        Kind::Search(search) => search.config(),
        _ => Properties::new(),
    };
    let entries: [(String, Datum); 2] = [
        ("indexConfig".to_owned(), Value::Map(config).into()),
        ("indexProvider".to_owned(), provider(kind).into()),
    ];
    let mut options = Map::from(entries);
    if let Some(after_ms) = kind.expires_after_ms() {
        options.insert("expireAfter".to_owned(), duration_text(after_ms).into());
    }
    options.into()
}

fn duration_text(milliseconds: u64) -> String {
    let duration = kotoba_temporal::Duration {
        months: 0,
        days: (milliseconds / MILLISECONDS_OF_A_DAY).cast_signed(),
        seconds: (milliseconds % MILLISECONDS_OF_A_DAY / 1_000).cast_signed(),
        nanoseconds: (milliseconds % 1_000 * 1_000_000).cast_signed(),
    };
    duration.to_string()
}

fn subject(definition: &Definition) -> [Datum; 3] {
    let entity = if definition.of_edges { "RELATIONSHIP" } else { "NODE" };
    [
        entity.into(),
        definition.labels().map(|label| Datum::from(label.as_str())).collect(),
        definition
            .properties
            .iter()
            .map(|name| Datum::from(name.as_str()))
            .collect(),
    ]
}

/// The strings are names of our own, which need no escapes.
fn config_text(search: &Search) -> String {
    let entry = |(name, value): (String, Value)| match value {
        Value::Boolean(boolean) => format!("`{name}`: {boolean}"),
        Value::Integer(integer) => format!("`{name}`: {integer}"),
        Value::Float(float) => format!("`{name}`: {float:?}"),
        Value::String(text) => format!("`{name}`: '{text}'"),
        _ => unreachable!("an option has one of the types above"),
    };
    Vec::from_iter(search.config().into_iter().map(entry)).join(",")
}

/// What creates it again.
fn statement(rule: &Rule) -> String {
    creating_statement(&format!(" {}", quoting::quoted(&rule.name)), &rule.definition)
}

/// `naming` stands between `INDEX` or `CONSTRAINT` and `FOR`. It is empty, or begins with a space.
pub fn creating_statement(naming: &str, definition: &Definition) -> String {
    let label = Vec::from_iter(definition.labels().map(|label| quoting::quoted(label))).join("|");
    let (variable, subject) = if definition.of_edges {
        ("r", format!("()-[r:{label}]-()"))
    } else {
        ("n", format!("(n:{label})"))
    };
    let property = |key: &String| format!("{variable}.{}", quoting::quoted(key));
    let listed = Vec::from_iter(definition.properties.iter().map(property));
    let properties = listed.join(", ");
    let requirement = match &definition.kind {
        kind @ Kind::Search(search) => {
            let on = match &listed[..] {
                _ if !search.is_of_vectors() => format!("EACH [{properties}]"),
                [vector, filters @ ..] if !filters.is_empty() => format!("({vector}) WITH [{}]", filters.join(", ")),
                _ => format!("({properties})"),
            };
            let (kind, config) = (index_type(kind), config_text(search));
            return format!("CREATE {kind} INDEX{naming} FOR {subject} ON {on} OPTIONS {{indexConfig: {{{config}}}}}");
        }
        Kind::Expiring { after_ms } | Kind::StrictlyExpiring { after_ms } => {
            let after = duration_text(*after_ms);
            return format!(
                "CREATE RANGE INDEX{naming} FOR {subject} ON ({properties}) OPTIONS {{expireAfter: '{after}'}}"
            );
        }
        Kind::Unique => "UNIQUE",
        Kind::Key => "KEY",
        Kind::Exists => "NOT NULL",
        Kind::Typed(types) => &format!(":: {types}"),
        index => {
            return format!(
                "CREATE {} INDEX{naming} FOR {subject} ON ({properties})",
                index_type(index)
            );
        }
    };
    format!("CREATE CONSTRAINT{naming} FOR {subject} REQUIRE ({properties}) IS {requirement}")
}
