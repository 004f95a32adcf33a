//! The environment variables of Neo4j's image. Each is used, reported as having no effect, or refused.

use std::collections::BTreeMap;

use anyhow::{Context, bail, ensure};

use crate::local::login::USER;

const AUTH: &str = "NEO4J_AUTH";
const AUTH_FILES: [&str; 2] = ["NEO4J_AUTH_FILE", "NEO4J_AUTH_PATH"];
const AUTH_ENABLED: &str = "NEO4J_dbms_security_auth__enabled";
const ALLOWED_PROCEDURES: [&str; 2] = [
    "NEO4J_dbms_security_procedures_allowlist",
    "NEO4J_dbms_security_procedures_whitelist",
];
const PLUGIN_LISTS: [&str; 2] = ["NEO4J_PLUGINS", "NEO4JLABS_PLUGINS"];
/// Each plugin has the pattern that allows all its procedures.
const BUILT_IN_PLUGINS: [(&str, &str); 3] = [
    ("apoc", "apoc.*"),
    ("apoc-core", "apoc.*"),
    ("graph-data-science", "gds.*"),
];
/// The variables that begin with these words change nothing that a client relies on.
const WITHOUT_EFFECT: [&str; 17] = [
    "NEO4J_ACCEPT_LICENSE_AGREEMENT",
    "NEO4J_DEBUG",
    "NEO4J_EDITION",
    "NEO4J_apoc_",
    "NEO4J_db_logs_",
    "NEO4J_db_memory_",
    "NEO4J_db_tx__log_",
    "NEO4J_dbms_jvm_",
    "NEO4J_dbms_logs_",
    "NEO4J_dbms_memory_",
    "NEO4J_dbms_security_procedures_unrestricted",
    "NEO4J_dbms_tx__log_",
    "NEO4J_dbms_usage__report_enabled",
    "NEO4J_server_config_strict__validation",
    "NEO4J_server_jvm_",
    "NEO4J_server_logs_",
    "NEO4J_server_memory_",
];
/// A routing table names the address that its driver has dialled, so no variable that ends with this is needed.
const ADVERTISED_ADDRESS: &str = "_advertised__address";
/// These settings of APOC change the graph, so a client would miss their effect.
const CHANGING_THE_GRAPH: [&str; 3] = ["NEO4J_apoc_initializer_", "NEO4J_apoc_ttl_", "NEO4J_apoc_uuid_"];
/// With one of these values, a variable asks for what the container does anyway.
const DEFAULTS: [(&str, &[&str]); 13] = [
    ("NEO4J_dbms_connector_bolt_listen__address", &["0.0.0.0:7687", ":7687"]),
    ("NEO4J_dbms_connector_http_listen__address", &["0.0.0.0:7474", ":7474"]),
    ("NEO4J_dbms_default__listen__address", &["0.0.0.0"]),
    ("NEO4J_dbms_security_allow__csv__import__from__file__urls", &["true"]),
    ("NEO4J_initial_dbms_default__database", &["neo4j"]),
    ("NEO4J_server_bolt_enabled", &["true"]),
    ("NEO4J_server_bolt_listen__address", &["0.0.0.0:7687", ":7687"]),
    ("NEO4J_server_bolt_tls__level", &["DISABLED"]),
    ("NEO4J_server_default__listen__address", &["0.0.0.0"]),
    (
        "NEO4J_server_directories_import",
        &["import", "/import", "/var/lib/neo4j/import"],
    ),
    ("NEO4J_server_http_enabled", &["true"]),
    ("NEO4J_server_http_listen__address", &["0.0.0.0:7474", ":7474"]),
    ("NEO4J_server_https_enabled", &["false"]),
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
        // As in Neo4j's image, an empty variable counts as not set.
        let set = all.iter().filter(|(_, value)| !value.trim().is_empty());
        let mut rest = BTreeMap::from_iter(set.map(|(name, value)| (name.as_str(), value.as_str())));
        let auth = take_auth(&mut rest);
        check_plugins(&mut rest)?;
        let of_neo4j = rest.into_iter().filter(|(name, _)| name.starts_with("NEO4J_"));
        let (ignored, refused): (BTreeMap<_, _>, BTreeMap<_, _>) =
            of_neo4j.partition(|(name, value)| has_no_effect(name, value));
        ensure!(
            refused.is_empty(),
            "KotobaDB does not support these variables: {}. Remove them; docs/container.md lists the supported ones",
            Vec::from_iter(refused.into_keys()).join(", ")
        );
        Ok(Variables {
            auth: auth?,
            ignored: ignored.into_keys().map(str::to_owned).collect(),
        })
    }
}

fn has_no_effect(name: &str, value: &str) -> bool {
    if let Some((_, defaults)) = DEFAULTS.iter().find(|(known, _)| *known == name) {
        return defaults.iter().any(|default| default.eq_ignore_ascii_case(value));
    }
    let begins_name = |prefix: &&str| name.starts_with(prefix);
    name.ends_with(ADVERTISED_ADDRESS)
        || (WITHOUT_EFFECT.iter().any(begins_name) && !CHANGING_THE_GRAPH.iter().any(begins_name))
}

/// Takes out the variables about the login. As in Neo4j's image, a file takes precedence.
fn take_auth(variables: &mut BTreeMap<&str, &str>) -> anyhow::Result<Auth> {
    let value = variables.remove(AUTH);
    let files = AUTH_FILES.map(|name| variables.remove(name).map(|path| (name, path)));
    let is_enabled = variables
        .remove(AUTH_ENABLED)
        .map(|value| value.to_ascii_lowercase().parse::<bool>());
    let is_enabled = is_enabled
        .transpose()
        .with_context(|| format!("{AUTH_ENABLED} must be true or false"))?;
    if is_enabled == Some(false) {
        return Ok(Auth::None);
    }
    let auth = match (files.into_iter().flatten().next(), value) {
        (Some((name, path)), _) => {
            let text = std::fs::read_to_string(path);
            let text = text.with_context(|| format!("cannot read {path}, which {name} names"))?;
            parse_auth(text.trim_end_matches(['\r', '\n']))?
        }
        (None, Some(value)) => parse_auth(value)?,
        (None, None) => bail!("set {AUTH} to {USER}/PASSWORD, or to none for a database without a login"),
    };
    ensure!(
        is_enabled.is_none() || matches!(auth, Auth::Password(_)),
        "{AUTH_ENABLED} asks for a login, but {AUTH} is none: remove one of them"
    );
    Ok(auth)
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

/// Takes out the lists of plugins and of allowed procedures. Refuses another plugin, and a restriction of a built-in one.
fn check_plugins(variables: &mut BTreeMap<&str, &str>) -> anyhow::Result<()> {
    let mut patterns_of_plugins = Vec::new();
    for (name, value) in PLUGIN_LISTS.into_iter().filter_map(|name| variables.remove_entry(name)) {
        let plugins: Vec<String> = serde_json::from_str(value)
            .with_context(|| format!("{name} must be a list in JSON, such as [\"apoc\"]"))?;
        for plugin in plugins {
            let Some((_, pattern)) = BUILT_IN_PLUGINS.into_iter().find(|(known, _)| *known == plugin) else {
                bail!("{name} names the plugin {plugin}, but KotobaDB has only apoc and graph-data-science");
            };
            patterns_of_plugins.push(pattern);
        }
    }
    for (name, value) in ALLOWED_PROCEDURES
        .into_iter()
        .filter_map(|name| variables.remove_entry(name))
    {
        let allowed = Vec::from_iter(value.split(',').map(str::trim));
        for (_, whole) in BUILT_IN_PLUGINS {
            let namespace = whole.trim_end_matches('*');
            let is_used =
                patterns_of_plugins.contains(&whole) || allowed.iter().any(|entry| entry.starts_with(namespace));
            ensure!(
                !is_used || allowed.contains(&whole) || allowed.contains(&"*"),
                "{name} allows less than {whole}, but KotobaDB cannot restrict procedures: add {whole}, or remove the variable"
            );
        }
    }
    Ok(())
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
    fn variables_that_are_empty_or_change_nothing_are_accepted() {
        for variable in [
            ("NEO4J_server_bolt_advertised__address", "graph:7687"),
            ("NEO4J_server_bolt_listen__address", "0.0.0.0:7687"),
            ("NEO4J_server_jvm_additional", "-Xss2m"),
            ("NEO4J_db_tx__log_rotation_retention__policy", "1 days"),
            ("NEO4J_DEBUG", "yes"),
            ("NEO4J_server_bolt_tls__level", ""),
            (AUTH_FILES[0], ""),
            (AUTH_ENABLED, "true"),
            (ALLOWED_PROCEDURES[0], "apoc.*"),
            (ALLOWED_PROCEDURES[1], "apoc.coll.*, gds.*, apoc.*"),
        ] {
            let auth = read(&[(AUTH, "neo4j/correct horse"), variable]).unwrap().auth;
            assert!(matches!(auth, Auth::Password(_)), "{variable:?}");
        }
    }

    #[test]
    fn the_login_can_be_in_a_file_or_be_switched_off() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "neo4j/from the file\n").unwrap();
        for name in AUTH_FILES {
            let auth = read(&[(AUTH, "none"), (name, file.path().to_str().unwrap())])
                .unwrap()
                .auth;
            assert!(matches!(auth, Auth::Password(password) if password == "from the file"));
        }
        assert!(matches!(read(&[(AUTH_ENABLED, "false")]).unwrap().auth, Auth::None));
    }

    #[test]
    fn each_refusal_names_its_cause_and_no_password() {
        let listen = "NEO4J_server_default__listen__address";
        let tls = "NEO4J_server_bolt_tls__level";
        let cases: [(&[(&str, &str)], &str); 14] = [
            (&[(AUTH, "none"), (AUTH_ENABLED, "true")], "remove one of them"),
            (&[(AUTH_ENABLED, "no")], "true or false"),
            (
                &[(AUTH, "none"), (ALLOWED_PROCEDURES[1], "apoc.coll.*,gds.*")],
                "less than apoc.*",
            ),
            (
                &[
                    (AUTH, "none"),
                    (ALLOWED_PROCEDURES[0], "apoc.*"),
                    ("NEO4J_PLUGINS", r#"["graph-data-science"]"#),
                ],
                "less than gds.*",
            ),
            (
                &[(AUTH, "none"), ("NEO4J_apoc_ttl_enabled", "true")],
                "NEO4J_apoc_ttl_enabled",
            ),
            (&[(AUTH, "none"), (listen, "127.0.0.1")], listen),
            (&[], "set NEO4J_AUTH"),
            (&[(AUTH, "admin/secret-word")], "must be neo4j/PASSWORD"),
            (&[(AUTH, "neo4j/secret")], "8 to 256"),
            (&[(AUTH, "neo4j/secret-word/true")], "/true is not supported"),
            (&[(AUTH, "none"), (AUTH_FILES[0], "/missing")], "cannot read /missing"),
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
