//! Logs go to stderr, so that stdout stays the output. `KOTOBA_LOG` filters them, for example `info,openraft=error,kotoba_node::raft=debug`.
//!
//! A member takes both from its settings; for what a person runs at a terminal there is the environment alone.

use std::io::{self, IsTerminal};

use clap::ValueEnum;
use tracing_subscriber::EnvFilter;

use crate::config::{LogConfig, LogFormat};

/// Variable that holds the filter.
const FILTER: &str = "KOTOBA_LOG";
/// Variable that chooses the form.
const FORM: &str = "KOTOBA_LOG_FORMAT";
/// Targets that released filters name as modules of `kotoba_node`, and where they are.
const ALIASES: [(&str, &str); 8] = [
    ("kotoba_node::raft", "kotoba_raft"),
    ("kotoba_node::transaction", "kotoba_transaction"),
    ("kotoba_node::gateway", "kotoba_gateway"),
    ("kotoba_node::catalogue", "kotoba_cluster::catalogue"),
    ("kotoba_node::router", "kotoba_cluster::router"),
    ("kotoba_node::peer", "kotoba_cluster::peers"),
    ("kotoba_node::cli", "kotoba_cli"),
    // The first alias that fits applies, so this one stands for the remaining modules.
    ("kotoba_node::", "kotoba_server::"),
];

/// These modules log an error for each call that meets a stopped replica, as some do at every split, move and shutdown. If a
/// replica stops by a failure, its core logs the cause.
const CALLS_OF_STOPPED_REPLICAS: &str = "openraft::raft::raft_inner=off,openraft::raft::stream_append=off";

/// Starts logging for a command: what a person runs at a terminal logs only what is wrong.
pub fn start_from_environment() {
    let form = std::env::var(FORM).ok();
    let form = form.and_then(|form| LogFormat::from_str(&form, true).ok());
    let filter = std::env::var(FILTER)
        .ok()
        .and_then(|filter| EnvFilter::try_new(directives(&filter)).ok());
    let filter = filter.unwrap_or_else(|| EnvFilter::new(directives("error")));
    start_with(filter, form.unwrap_or_default());
}

/// Starts logging for a member, which tells its life.
pub fn start(config: &LogConfig) {
    start_with(EnvFilter::new(directives(&config.filter)), config.format);
}

fn start_with(filter: EnvFilter, format: LogFormat) {
    let subscriber = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(io::stderr)
        .with_ansi(io::stderr().is_terminal());
    match format {
        LogFormat::Json => subscriber.json().init(),
        LogFormat::Text => subscriber.init(),
    }
}

/// A filter that asks for more of openraft than its errors gets everything that it selects.
fn directives(filter: &str) -> String {
    let asks_for_more = |directive: &str| directive.starts_with("openraft") && directive != "openraft=error";
    // An empty filter stands for all errors, but only while it has no directive.
    if filter.is_empty() || filter.split(',').any(asks_for_more) {
        return with_crates(filter);
    }
    format!("{CALLS_OF_STOPPED_REPLICAS},{}", with_crates(filter))
}

/// Adds a directive for each one that names an alias; `kotoba_node` alone stands for all our crates.
fn with_crates(filter: &str) -> String {
    let alias = |directive: &str| {
        if directive.split('=').next() == Some("kotoba_node") {
            return Some(directive.replacen("kotoba_node", "kotoba", 1));
        }
        ALIASES
            .iter()
            .find_map(|(alias, target)| Some(format!("{target}{}", directive.strip_prefix(alias)?)))
    };
    let added = filter.split(',').filter_map(alias);
    added.chain([filter.to_owned()]).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_of_a_stopped_replica_is_logged_only_on_request() {
        let is_logged = |filter: &str, target| {
            let targets: tracing_subscriber::filter::Targets = directives(filter).parse().unwrap();
            targets.would_enable(target, &tracing::Level::ERROR)
        };
        assert!(!is_logged("info,openraft=error", "openraft::raft::raft_inner"));
        assert!(is_logged("info,openraft=error", "openraft::core::raft_core"));
        assert!(is_logged("info,openraft=debug", "openraft::raft::raft_inner"));
    }

    #[test]
    fn a_module_of_the_server_is_selected_by_its_released_name() {
        let targets: tracing_subscriber::filter::Targets =
            with_crates("info,kotoba_node::member=debug").parse().unwrap();
        assert!(targets.would_enable("kotoba_server::member::runtime", &tracing::Level::DEBUG));
        assert!(!targets.would_enable("kotoba_server::services", &tracing::Level::DEBUG));
    }

    #[test]
    fn filters_of_the_release_still_select_what_they_did() {
        for (filter, is_logged) in [
            ("info,kotoba_node::raft=debug", true),
            ("info,kotoba_node=debug", true),
            ("kotoba_node=debug,kotoba_node::raft=info", false),
            ("info,kotoba_node::member=debug", false),
        ] {
            let targets: tracing_subscriber::filter::Targets = with_crates(filter).parse().unwrap();
            assert_eq!(
                targets.would_enable("kotoba_raft::log", &tracing::Level::DEBUG),
                is_logged,
                "{filter}"
            );
        }
    }
}
