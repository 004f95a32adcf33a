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
            }
        }
        self
    }

    pub fn allows_any(self) -> bool {
        self.allows_warnings() || self.allows_information()
    }

    pub fn allows(self, notification: &Notification) -> bool {
        match notification.severity {
            "WARNING" => self.allows_warnings(),
            _ => self.allows_information(),
        }
    }

    /// All warnings are about unrecognized names, and all information is about performance.
    fn allows_warnings(self) -> bool {
        self.least != Severity::Off && !self.hides_unrecognized
    }

    fn allows_information(self) -> bool {
        self.least == Severity::Information && !self.hides_performance
    }
}

/// This is the form before Bolt 5.6.
pub fn as_map(notification: &Notification) -> Metadata {
    of([
        ("code", notification.code.into()),
        ("title", notification.title.into()),
        ("description", notification.description.as_str().into()),
        ("severity", notification.severity.into()),
        ("category", notification.category.into()),
        ("position", position(notification)),
    ])
}

pub fn as_status(notification: &Notification) -> Metadata {
    let diagnostics = of([
        ("_severity", notification.severity.into()),
        ("_classification", notification.category.into()),
        ("_position", position(notification)),
    ]);
    let class = if notification.severity == "WARNING" {
        "warn"
    } else {
        "info"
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

fn position(Notification { position, .. }: &Notification) -> Value {
    let numbers = [
        ("offset", position.offset),
        ("line", position.line),
        ("column", position.column),
    ];
    Value::Map(of(numbers.map(|(key, number)| (key, Value::Integer(number as i64)))))
}
