//! The environment variables of Neo4j's image. Each is used, reported as having no effect, or refused.

use std::collections::BTreeMap;

use anyhow::{Context, bail, ensure};

use crate::local::login::USER;

const AUTH: &str = "NEO4J_AUTH";
const AUTH_FILE: &str = "NEO4J_AUTH_FILE";
const PLUGIN_LISTS: [&str; 2] = ["NEO4J_PLUGINS", "NEO4JLABS_PLUGINS"];
const BUILT_IN_PLUGINS: [&str; 3] = ["apoc", "apoc-core", "graph-data-science"];
/// The variables that begin with these words change nothing that a client relies on.
const WITHOUT_EFFECT: [&str; 12] = [
    "NEO4J_ACCEPT_LICENSE_AGREEMENT",
    "NEO4J_apoc_",
    "NEO4J_db_logs_",
    "NEO4J_db_memory_",
    "NEO4J_dbms_logs_",
    "NEO4J_dbms_memory_",
    "NEO4J_dbms_security_procedures_allowlist",
    "NEO4J_dbms_security_procedures_unrestricted",
    "NEO4J_dbms_security_procedures_whitelist",
    "NEO4J_dbms_usage__report_enabled",
    "NEO4J_server_logs_",
    "NEO4J_server_memory_",
];
/// These settings of APOC change the graph, so a client would miss their effect.
const CHANGING_THE_GRAPH: [&str; 3] = ["NEO4J_apoc_initializer_", "NEO4J_apoc_ttl_", "NEO4J_apoc_uuid_"];
/// The container listens on all addresses, which is what these variables usually ask for.
const LISTEN_ADDRESSES: [&str; 2] = [
    "NEO4J_dbms_default__listen__address",
    "NEO4J_server_default__listen__address",
];
/// A member accepts passwords of so many characters.
const PASSWORD_LENGTH: std::ops::RangeInclusive<usize> = 8..=256;

/// Whether clients must log in. It omits `Debug`, so that no log can show the password.
pub enum Auth {
    None,
    Password(String),
}

/// What the variables ask for.
pub struct Variables {
    pub auth: Auth,
    /// The names of the variables that have no effect.
    pub ignored: Vec<String>,
}

impl Variables {
    pub fn read(all: &BTreeMap<String, String>) -> anyhow::Result<Self> {
        let mut ignored = Vec::new();
        let mut refused = Vec::new();
        for (name, value) in all {
            if PLUGIN_LISTS.contains(&name.as_str()) {
                check_plugins(name, value)?;
            } else if has_no_effect(name, value) {
                ignored.push(name.clone());
            } else if name.starts_with("NEO4J_") && name != AUTH && name != AUTH_FILE {
                refused.push(name.as_str());
            }
        }
        ensure!(
            refused.is_empty(),
            "KotobaDB does not support these variables: {}. Remove them; docs/container.md lists the supported ones",
            refused.join(", ")
        );
        // As in Neo4j's image, the file takes precedence.
        let auth = match (all.get(AUTH_FILE), all.get(AUTH)) {
            (Some(path), _) => {
                let text = std::fs::read_to_string(path);
                let text = text.with_context(|| format!("cannot read {path}, which {AUTH_FILE} names"))?;
                parse_auth(text.trim_end_matches(['\r', '\n']))?
            }
            (None, Some(value)) => parse_auth(value)?,
            (None, None) => bail!("set {AUTH} to {USER}/PASSWORD, or to none for a database without a login"),
        };
        Ok(Variables { auth, ignored })
    }
}

fn has_no_effect(name: &str, value: &str) -> bool {
    if LISTEN_ADDRESSES.contains(&name) {
        return value == "0.0.0.0";
    }
    let begins_name = |prefix: &&str| name.starts_with(prefix);
    WITHOUT_EFFECT.iter().any(begins_name) && !CHANGING_THE_GRAPH.iter().any(begins_name)
}

/// No message repeats the value, because it may hold a password.
fn parse_auth(value: &str) -> anyhow::Result<Auth> {
    if value == "none" {
        return Ok(Auth::None);
    }
    let Some((USER, password)) = value.split_once('/') else {
        bail!("{AUTH} must be {USER}/PASSWORD or none");
    };
    ensure!(
        !password.contains('/'),
        "the password in {AUTH} cannot contain a slash, and the suffix /true is not supported"
    );
    ensure!(
        PASSWORD_LENGTH.contains(&password.chars().count()),
        "the password in {AUTH} must have {} to {} characters",
        PASSWORD_LENGTH.start(),
        PASSWORD_LENGTH.end()
    );
    Ok(Auth::Password(password.to_owned()))
}

fn check_plugins(name: &str, value: &str) -> anyhow::Result<()> {
    if value.trim().is_empty() {
        return Ok(());
    }
    let plugins: Vec<String> =
        serde_json::from_str(value).with_context(|| format!("{name} must be a list in JSON, such as [\"apoc\"]"))?;
    match plugins
        .iter()
        .find(|plugin| !BUILT_IN_PLUGINS.contains(&plugin.as_str()))
    {
        Some(plugin) => bail!("{name} names the plugin {plugin}, but KotobaDB has only apoc and graph-data-science"),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(variables: &[(&str, &str)]) -> anyhow::Result<Variables> {
        let owned = variables
            .iter()
            .map(|(name, value)| (name.to_string(), value.to_string()));
        Variables::read(&owned.collect())
    }

    #[test]
    fn the_variables_of_a_usual_compose_file_are_accepted() {
        let variables = read(&[
            (AUTH, "neo4j/correct horse"),
            ("NEO4J_PLUGINS", r#"["apoc", "graph-data-science"]"#),
            ("NEO4J_server_memory_heap_max__size", "2G"),
            ("NEO4J_apoc_export_file_enabled", "true"),
            ("PATH", "/bin"),
        ])
        .unwrap();
        assert!(matches!(variables.auth, Auth::Password(password) if password == "correct horse"));
        assert_eq!(
            variables.ignored,
            ["NEO4J_apoc_export_file_enabled", "NEO4J_server_memory_heap_max__size"]
        );
    }

    #[test]
    fn each_refusal_names_its_cause_and_no_password() {
        let tls = "NEO4J_server_bolt_tls__level";
        let cases: [(&[(&str, &str)], &str); 10] = [
            (
                &[(AUTH, "none"), ("NEO4J_apoc_ttl_enabled", "true")],
                "NEO4J_apoc_ttl_enabled",
            ),
            (
                &[(AUTH, "none"), (LISTEN_ADDRESSES[1], "127.0.0.1")],
                LISTEN_ADDRESSES[1],
            ),
            (&[], "set NEO4J_AUTH"),
            (&[(AUTH, "admin/secret-word")], "must be neo4j/PASSWORD"),
            (&[(AUTH, "neo4j/secret")], "8 to 256"),
            (&[(AUTH, "neo4j/secret-word/true")], "/true is not supported"),
            (&[(AUTH, "none"), (AUTH_FILE, "/missing")], "cannot read /missing"),
            (&[(AUTH, "none"), (tls, "REQUIRED")], tls),
            (
                &[(AUTH, "none"), ("NEO4JLABS_PLUGINS", r#"["n10s"]"#)],
                "the plugin n10s",
            ),
            (&[(AUTH, "none"), ("NEO4J_PLUGINS", "apoc")], "a list in JSON"),
        ];
        for (variables, cause) in cases {
            let message = read(variables).err().unwrap().to_string();
            assert!(message.contains(cause) && !message.contains("secret"), "{message}");
        }
    }
}
