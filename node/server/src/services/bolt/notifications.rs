//! Notifications in the two forms that Bolt has, and the settings by which a client chooses among them.

use kotoba_bolt::Metadata;
use kotoba_gateway::cypher::Notification;
use kotoba_graph::value::Value;

use super::metadata::{list, of, text};

/// HELLO sets the filter of a connection. BEGIN and RUN can override its parts for one transaction.
#[derive(Clone, Copy, Default)]
pub struct Filter {
    least: Severity,
    hides_unrecognized: bool,
    hides_performance: bool,
    hides_schema: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Severity {
    #[default]
    Information,
    Warning,
    Off,
}

impl Filter {
    pub fn overridden_by(mut self, extra: &Metadata) -> Self {
        self.least = match text(extra, "notifications_minimum_severity") {
            None => self.least,
            Some("OFF") => Severity::Off,
            Some("WARNING") => Severity::Warning,
            Some(_) => Severity::Information,
        };
        for key in [
            "notifications_disabled_categories",
            "notifications_disabled_classifications",
        ] {
            if extra.contains_key(key) {
                self.hides_unrecognized = list(extra, key).contains(&"UNRECOGNIZED".into());
                self.hides_performance = list(extra, key).contains(&"PERFORMANCE".into());
                self.hides_schema = list(extra, key).contains(&"SCHEMA".into());
            }
        }
        self
    }

    /// Returns whether the client wants any notification about the names and patterns of a statement.
    pub fn allows_any(self) -> bool {
        self.allows_category("UNRECOGNIZED") || self.allows_category("PERFORMANCE")
    }

    pub fn allows(self, notification: &Notification) -> bool {
        self.allows_category(notification.category)
    }

    /// Only unrecognized names cause warnings.
    fn allows_category(self, category: &str) -> bool {
        match category {
            "UNRECOGNIZED" => self.least != Severity::Off && !self.hides_unrecognized,
            "SCHEMA" => self.least == Severity::Information && !self.hides_schema,
            _ => self.least == Severity::Information && !self.hides_performance,
        }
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
    let class = match &notification.gql_status[..2] {
        "00" => "note",
        "01" => "warn",
        _ => "info",
    };
    of([
        ("gql_status", notification.gql_status.into()),
        (
            "status_description",
            Value::String(format!("{class}: {}", notification.description)),
        ),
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
