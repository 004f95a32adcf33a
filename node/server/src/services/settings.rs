//! The rows of `SHOW SETTINGS`. They begin with the few settings of Neo4j that its tools ask for.

use kotoba_graph::value::Value;

use crate::access::Caller;
use crate::access::table::Need;
use crate::config::table;

/// Only an admin sees the settings of the member itself.
pub fn rows(caller: &Caller) -> Vec<Vec<Value>> {
    let config = &caller.process().config;
    let host = config.client_advertise.rsplit_once(':').map_or("", |(host, _)| host);
    let bolt = config
        .bolt_address()
        .map(|address| format!("{host}:{}", address.port()));
    let of_neo4j = [
        (
            "client.allow_telemetry",
            "false".to_owned(),
            "Whether tools may send usage data.",
        ),
        (
            "db.query.default_language",
            format!("CYPHER_{}", config.queries.default_language.number()),
            "The version of a statement without the prefix CYPHER.",
        ),
        (
            "dbms.security.auth_enabled",
            caller.cluster_has_logins().to_string(),
            "Whether a login gives more rights.",
        ),
        (
            "server.bolt.advertised_address",
            bolt.unwrap_or_default(),
            "The Bolt address of this member.",
        ),
    ];
    let mut rows = Vec::from_iter(of_neo4j.map(|(name, value, meaning)| row(name, &value, &value, meaning)));
    if caller.may(Need::Admin) {
        let own = table::values_of(config).into_iter();
        rows.extend(own.map(|(setting, value)| {
            row(
                &setting.key,
                &value,
                setting.default.trim_matches('"'),
                &setting.meaning,
            )
        }));
    }
    rows
}

/// No setting can change while the member runs.
fn row(name: &str, value: &str, default: &str, meaning: &str) -> Vec<Value> {
    vec![
        name.into(),
        value.into(),
        false.into(),
        default.into(),
        meaning.into(),
        value.into(),
        (value != default).into(),
        Value::Null,
        false.into(),
    ]
}
