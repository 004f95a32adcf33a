//! Notifications in the two forms that Bolt has, and the settings by which a client chooses among them.

use kotoba_bolt::Metadata;
use kotoba_gateway::cypher::{Failure, Notification};
use kotoba_graph::limits::shortened;
use kotoba_graph::value::Value;

use super::fields::{Fields, invalid};
use super::metadata::of;

const CATEGORIES: [&str; 9] = [
    "DEPRECATION",
    "GENERIC",
    "HINT",
    "PERFORMANCE",
    "SCHEMA",
    "SECURITY",
    "TOPOLOGY",
    "UNRECOGNIZED",
    "UNSUPPORTED",
];

/// The notifications that a client wants. A part is none if the client has not chosen it.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Filter {
    least: Option<Severity>,
    /// This has an element for each of [`CATEGORIES`].
    is_hidden: Option<[bool; CATEGORIES.len()]>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    Information,
    Warning,
    Off,
}

impl Severity {
    fn named(name: &str) -> Option<Self> {
        match name.to_ascii_uppercase().as_str() {
            "INFORMATION" => Some(Severity::Information),
            "WARNING" => Some(Severity::Warning),
            "OFF" | "NONE" => Some(Severity::Off),
            _ => None,
        }
    }
}

impl Filter {
    pub fn new(least: Option<String>, hidden: Option<Vec<String>>) -> Result<Self, Failure> {
        let unknown_severity = || invalid("the minimum severity of notifications must be INFORMATION, WARNING or OFF");
        let least = least.map(|name| Severity::named(&name).ok_or_else(unknown_severity));
        let is_known = |name: &String| CATEGORIES.iter().any(|category| name.eq_ignore_ascii_case(category));
        if let Some(name) = hidden.iter().flatten().find(|name| !is_known(name)) {
            return Err(invalid(format!(
                "{:?} is not a category of notifications: the categories are {}",
                shortened(name),
                CATEGORIES.join(", ")
            )));
        }
        let flags = |names: Vec<String>| {
            CATEGORIES.map(|category| names.iter().any(|name| name.eq_ignore_ascii_case(category)))
        };
        Ok(Filter {
            least: least.transpose()?,
            is_hidden: hidden.map(flags),
        })
    }

    /// Takes the filter out of HELLO, BEGIN or RUN. From Bolt 5.6 on, the categories are called classifications.
    pub fn take_from(fields: &mut Fields) -> Result<Self, Failure> {
        let categories = fields.texts("notifications_disabled_categories")?;
        let classifications = fields.texts("notifications_disabled_classifications")?;
        let hidden = categories
            .into_iter()
            .chain(classifications)
            .reduce(|first, second| [first, second].concat());
        Self::new(fields.text("notifications_minimum_severity")?, hidden)
    }

    /// Fills in the parts that were not chosen from another filter.
    pub fn or(self, default: Self) -> Self {
        Filter {
            least: self.least.or(default.least),
            is_hidden: self.is_hidden.or(default.is_hidden),
        }
    }

    /// Returns whether the client wants any notification about the names and patterns of a statement.
    pub fn allows_any(self) -> bool {
        self.allows_kind(Severity::Warning, "UNRECOGNIZED")
            || self.allows_kind(Severity::Warning, "DEPRECATION")
            || self.allows_kind(Severity::Information, "PERFORMANCE")
    }

    pub fn allows(self, notification: &Notification) -> bool {
        let severity = Severity::named(notification.severity).unwrap_or(Severity::Information);
        self.allows_kind(severity, notification.category)
    }

    fn allows_kind(self, severity: Severity, category: &str) -> bool {
        let mut flags = CATEGORIES.into_iter().zip(self.is_hidden.unwrap_or_default());
        self.least.is_none_or(|least| severity >= least)
            && !flags.any(|(name, is_hidden)| is_hidden && name == category)
    }
}

/// This is the form before Bolt 5.6.
pub fn as_map(notification: &Notification) -> Metadata {
    let mut entries = of([
        ("code", notification.code.into()),
        ("title", notification.title.into()),
        ("description", notification.description.as_str().into()),
        ("severity", notification.severity.into()),
        ("category", notification.category.into()),
    ]);
    entries.extend(position("position", notification));
    entries
}

pub fn as_status(notification: &Notification) -> Metadata {
    let mut diagnostics = of([
        ("_severity", notification.severity.into()),
        ("_classification", notification.category.into()),
    ]);
    diagnostics.extend(position("_position", notification));
    of([
        ("gql_status", notification.gql_status.into()),
        ("status_description", Value::String(notification.status_description())),
        ("neo4j_code", notification.code.into()),
        ("title", notification.title.into()),
        ("description", notification.description.as_str().into()),
        ("diagnostic_record", Value::Map(diagnostics)),
    ])
}

fn position(key: &str, notification: &Notification) -> Option<(String, Value)> {
    let position = notification.position?;
    let numbers = [
        ("offset", position.offset),
        ("line", position.line),
        ("column", position.column),
    ];
    let entries = of(numbers.map(|(key, number)| (key, Value::Integer(number as i64))));
    Some((key.to_owned(), Value::Map(entries)))
}
