//! Describes the triggers and jobs of APOC in Neo4j, which a migration does not move.
//!
//! A trigger runs with the rights of its database, so an administrator reads its statement and installs it.

use std::fmt;

use kotoba_graph::quoting::quoted_if_needed;
use kotoba_graph::schema::Phase;
use kotoba_proto::terminal::printable;
use serde::Serialize;

use super::schema::Row;

pub(super) const TRIGGERS: &str = "CALL apoc.trigger.list()";
pub(super) const JOBS: &str = "CALL apoc.periodic.list()";
/// Only another KotobaDB has such indexes. With their expiry, the target would delete data before it is verified.
pub(super) const EXPIRING_INDEXES: &str = "SHOW INDEXES YIELD name, options WHERE options.expireAfter IS NOT NULL";

/// The triggers and jobs of Neo4j. Its text is empty if there are none.
pub(super) struct Automation {
    /// These lines of Cypher install the triggers.
    pub statements: Vec<String>,
    pub jobs: Vec<Job>,
    /// The rows of [`EXPIRING_INDEXES`].
    pub expiring_indexes: Vec<Row>,
}

#[derive(Serialize)]
pub(super) struct Job {
    name: String,
    /// The seconds between two runs. A job that `apoc.periodic.repeat` has not created has none.
    rate: Option<u64>,
}

impl Automation {
    /// Takes the name of the database in KotobaDB, and the rows of [`TRIGGERS`] and [`JOBS`].
    pub(super) fn new(database: &str, mut triggers: Vec<Row>, jobs: &[Row]) -> Self {
        triggers.sort_by(|one, other| one["name"].as_str().cmp(&other["name"].as_str()));
        let statements = Vec::from_iter(triggers.iter().flat_map(|trigger| installation(database, trigger)));
        let mut jobs = Vec::from_iter(jobs.iter().map(|job| Job {
            name: job["name"].as_str().unwrap_or_default().to_owned(),
            rate: job["rate"].as_u64().filter(|rate| *rate > 0),
        }));
        jobs.sort_by(|one, other| one.name.cmp(&other.name));
        Automation {
            statements,
            jobs,
            expiring_indexes: Vec::new(),
        }
    }
}

impl fmt::Display for Automation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.statements.is_empty() {
            formatter.write_str("\nThe triggers of Neo4j are not moved. These statements install them:\n\n")?;
        }
        for statement in &self.statements {
            writeln!(formatter, "{statement}")?;
        }
        if !self.jobs.is_empty() {
            formatter.write_str("\nThese jobs are not moved, because APOC does not reveal their statements:\n\n")?;
        }
        for job in &self.jobs {
            let name = string_literal(&job.name);
            match job.rate {
                Some(rate) => writeln!(formatter, "{name} runs every {rate} s")?,
                None => writeln!(formatter, "{name} has no rate")?,
            }
        }
        if !self.expiring_indexes.is_empty() {
            formatter.write_str(
                "\nThese indexes are moved without their expiry. Drop them, and create them with that option:\n\n",
            )?;
        }
        for index in &self.expiring_indexes {
            let (name, after) = (literal(&index["name"]), literal(&index["options"]["expireAfter"]));
            writeln!(formatter, "{name} has expireAfter: {after}")?;
        }
        Ok(())
    }
}

/// Returns the lines that install a trigger. They are comments if KotobaDB lacks its phase.
///
/// Only the phase of the selector is kept, because APOC ignores the other entries and KotobaDB refuses them.
fn installation(database: &str, trigger: &Row) -> Vec<String> {
    let phase = match &trigger["selector"]["phase"] {
        Row::Null => Row::from(Phase::Before.name()),
        phase => phase.clone(),
    };
    let config = match &trigger["params"] {
        Row::Object(entries) if !entries.is_empty() => format!(", {{params: {}}}", literal(&trigger["params"])),
        _ => String::new(),
    };
    let names = format!("{}, {}", string_literal(database), literal(&trigger["name"]));
    let statement = literal(&trigger["query"]);
    let selector = format!("{{phase: {}}}", literal(&phase));
    let install = format!("CALL apoc.trigger.install({names}, {statement}, {selector}{config});");
    let mut lines = vec![install];
    if trigger["paused"].as_bool() == Some(true) {
        lines.push(format!("CALL apoc.trigger.stop({names});"));
    }
    if Phase::ALL.iter().any(|known| phase.as_str() == Some(known.name())) {
        return lines;
    }
    lines.insert(0, format!("KotobaDB lacks the phase {}:", literal(&phase)));
    lines.iter().map(|line| format!("// {line}")).collect()
}

/// Writes a value as Cypher, on one line. APOC stores parameters as JSON, so they have no other types.
fn literal(value: &Row) -> String {
    match value {
        Row::Null | Row::Bool(_) | Row::Number(_) => value.to_string(),
        Row::String(text) => string_literal(text),
        Row::Array(elements) => format!("[{}]", Vec::from_iter(elements.iter().map(literal)).join(", ")),
        Row::Object(entries) => {
            let entries = entries
                .iter()
                .map(|(key, value)| format!("{}: {}", visible(&quoted_if_needed(key)), literal(value)));
            format!("{{{}}}", Vec::from_iter(entries).join(", "))
        }
    }
}

fn string_literal(text: &str) -> String {
    let escaped = text.replace('\\', r"\\").replace('\'', r"\'").replace('\n', r"\n");
    format!("'{}'", visible(&escaped))
}

/// Writes the characters that a terminal must not get as Cypher's escapes. The output would otherwise use Rust's.
fn visible(text: &str) -> String {
    let escaped = |character: char| {
        let plain = character.to_string();
        if printable(&plain) == plain {
            plain
        } else {
            format!("\\u{:04X}", u32::from(character))
        }
    };
    text.chars().map(escaped).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_literal_keeps_its_type_and_all_its_characters() {
        for (value, expected) in [
            (json!([1, 1.0, -0.5, true, null]), "[1, 1.0, -0.5, true, null]"),
            (json!("it's \"é\";"), r#"'it\'s "é";'"#),
            (json!(r"\u0027 \n \'"), r"'\\u0027 \\n \\\''"),
            (json!("a\r\n\u{1b}\u{202e}"), r"'a\u000D\n\u001B\u202E'"),
            (json!({"a`b": {}, "c": {"1": []}}), "{`a``b`: {}, c: {`1`: []}}"),
            (json!({"a\u{200b}": 1}), r"{`a\u200B`: 1}"),
        ] {
            assert_eq!(literal(&value), expected);
        }
    }

    #[test]
    fn an_index_that_loses_its_expiry_is_named() {
        let automation = Automation {
            expiring_indexes: vec![json!({"name": "sessions", "options": {"expireAfter": "PT1H"}})],
            ..Automation::new("shop", Vec::new(), &[])
        };
        assert!(automation.to_string().ends_with("'sessions' has expireAfter: 'PT1H'\n"));
    }

    #[test]
    fn triggers_become_statements_and_jobs_are_named() {
        let triggers = vec![
            json!({"name": "c", "query": "C", "selector": {"phase": "rollback"}, "params": {}, "paused": false}),
            json!({"name": "b", "query": "B", "selector": null, "params": null, "paused": true}),
            json!({"name": "a", "query": "A", "selector": {"phase": "after", "x": 1}, "params": {"p": 1}}),
        ];
        let jobs = [json!({"name": "sum", "rate": 60}), json!({"name": "once", "rate": 0})];
        let expected = "
The triggers of Neo4j are not moved. These statements install them:

CALL apoc.trigger.install('shop', 'a', 'A', {phase: 'after'}, {params: {p: 1}});
CALL apoc.trigger.install('shop', 'b', 'B', {phase: 'before'});
CALL apoc.trigger.stop('shop', 'b');
// KotobaDB lacks the phase 'rollback':
// CALL apoc.trigger.install('shop', 'c', 'C', {phase: 'rollback'});

These jobs are not moved, because APOC does not reveal their statements:

'once' has no rate
'sum' runs every 60 s
";
        assert_eq!(Automation::new("shop", triggers, &jobs).to_string(), expected);
        assert_eq!(Automation::new("shop", Vec::new(), &[]).to_string(), "");
    }
}
