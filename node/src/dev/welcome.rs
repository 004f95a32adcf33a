//! What `kotoba dev` prints when its cluster is ready.

use std::io::Write;
use std::net::SocketAddr;
use std::time::Duration;

use kotoba_proto::tls::files::CA;
use kotoba_proto::v1::CheckHealthResponse;
use serde_json::json;

use super::folder::Folder;
use crate::config::{DEFAULT_BOLT_PORT, DEFAULT_PEER_PORT};
use crate::local::login::USER;
use crate::run::Member;

/// Prints the addresses of the first member as one line of JSON, for the program that has started this one.
pub fn print_json(first: &Member, folder: &Folder, password: Option<&str>) -> std::io::Result<()> {
    let config = &first.process.config;
    let line = json!({
        "uri": first.bolt.map(|address| format!("neo4j://{address}")),
        "cluster": config.client_advertise,
        "console": format!("http://{}", config.http_listen),
        "user": password.map(|_| USER),
        "password": password,
        "data_dir": folder.path.to_string_lossy(),
    });
    let mut out = std::io::stdout().lock();
    writeln!(out, "{line}")?;
    out.flush()
}

/// Prints the addresses and the first commands for a person.
pub fn print_text(
    members: &[Member],
    health: &CheckHealthResponse,
    folder: &Folder,
    password: Option<&str>,
    took: Duration,
) -> std::io::Result<()> {
    let mut out = std::io::stdout().lock();
    let state = if health.is_healthy {
        "ready"
    } else {
        "running but not healthy"
    };
    writeln!(
        out,
        "KotobaDB with {} members is {state} after {:.1} s; data in {}",
        members.len(),
        took.as_secs_f64(),
        folder.path.display()
    )?;
    if !health.is_healthy {
        for finding in &health.findings {
            writeln!(out, "  - {finding}")?;
        }
    }
    for member in members {
        let config = &member.process.config;
        let bolt = member
            .bolt
            .map(|address| format!("  bolt://{address}"))
            .unwrap_or_default();
        writeln!(
            out,
            "  {}  clients {}{bolt}  metrics http://{}/metrics  {}",
            config.name, config.client_advertise, config.http_listen, config.zone
        )?;
    }
    let (first, config) = (&members[0], &members[0].process.config);
    let (cluster, bolt) = match (
        config.peer_listen == SocketAddr::from(([127, 0, 0, 1], DEFAULT_PEER_PORT)),
        first.bolt,
    ) {
        (true, bolt) if bolt.is_none_or(|bolt| bolt.port() == DEFAULT_BOLT_PORT) => Default::default(),
        (_, bolt) => (
            format!(" -c {}", config.client_advertise),
            bolt.map(|address| format!(" --bolt {address}")).unwrap_or_default(),
        ),
    };
    if folder.is_temporary {
        writeln!(
            out,
            "\nThe data is temporary: Ctrl-C stops the cluster and deletes it. Start with --keep to keep it."
        )?;
    } else {
        writeln!(out, "\nCtrl-C stops the cluster, and keeps its data.")?;
    }
    writeln!(out, "\nTry, in another terminal:")?;
    if let Some(password) = password {
        writeln!(out, "  export KOTOBA_USER={USER} KOTOBA_PASSWORD={password}")?;
        if let Some(tls_dir) = config.security.tls_dir.as_ref().filter(|_| config.is_reachable()) {
            writeln!(out, "  export KOTOBA_CA={}", tls_dir.join(CA).display())?;
        }
    }
    writeln!(out, "  kotoba shell{bolt}")?;
    writeln!(
        out,
        "  kotoba query{cluster} \"CREATE (p:Person {{name: 'Ada'}}) RETURN p\""
    )?;
    writeln!(out, "  kotoba status{cluster}")?;
    let needs_tls = password.is_some() && config.is_reachable();
    let scheme = if needs_tls { "https" } else { "http" };
    writeln!(out, "\nOpen in a browser: {scheme}://{}", config.http_listen)?;
    out.flush()
}
