//! Which requests may reach the graph over HTTP.
//!
//! A browser lets any website send requests to its own machine, and says in `Origin` which site that was. A site can also have its own
//! name resolve to this member (DNS rebinding): then `Origin` and `Host` agree, and only the name tells.

use std::net::IpAddr;

use axum::http::{HeaderMap, header};
use kotoba_graph::limits::shortened;

use crate::config::Config;

pub struct Guard<'a> {
    pub config: &'a Config,
    /// The HTTP addresses of all members.
    pub members: Vec<String>,
}

impl Guard<'_> {
    /// A port-forward comes from loopback, too.
    pub fn check_remote(&self, remote: IpAddr) -> Result<(), String> {
        match remote.is_loopback() || self.config.http_open_to_all {
            true => Ok(()),
            false => Err(
                "on this port, the console, WebSocket and the Query API accept only loopback connections: use a \
                 port-forward (kubectl kotoba console NAME), or set listen.http_open_to_all"
                    .to_owned(),
            ),
        }
    }

    /// A request without an origin comes from a program, which could as well use another port.
    pub fn check_origin(&self, headers: &HeaderMap) -> Result<(), String> {
        let text = |name| Some(String::from_utf8_lossy(headers.get(name)?.as_bytes()).to_lowercase());
        match text(header::ORIGIN) {
            Some(origin) if !self.allows(&origin, &text(header::HOST).unwrap_or_default()) => Err(format!(
                "a web page from {:?} is not allowed to use this database: add its origin to bolt.allowed_origins",
                shortened(&origin)
            )),
            _ => Ok(()),
        }
    }

    /// Refuses a GET by a page whose name resolves to loopback. Such a request has no origin, because the browser takes the
    /// member for the page's own site.
    pub fn check_host(&self, remote: IpAddr, headers: &HeaderMap) -> Result<(), String> {
        let Some(host) = headers.get(header::HOST).filter(|_| remote.is_loopback()) else {
            return Ok(());
        };
        let host = String::from_utf8_lossy(host.as_bytes()).to_lowercase();
        let is_of_host = |origin: &String| origin.split_once("://").is_some_and(|(_, page)| page == host);
        if self.is_own_name(name_in(&host)) || self.config.allowed_origins.iter().any(is_of_host) {
            return Ok(());
        }
        Err(format!(
            "this member is not called {:?}: use localhost or an IP address, or add the name to bolt.allowed_origins",
            shortened(&host)
        ))
    }

    fn allows(&self, origin: &str, host: &str) -> bool {
        let is_member = |page: &str| {
            let page = page
                .strip_prefix("localhost:")
                .map_or(page.to_owned(), |port| format!("127.0.0.1:{port}"));
            self.members.iter().any(|member| member.eq_ignore_ascii_case(&page))
        };
        let page = origin.strip_prefix("http://").or(origin.strip_prefix("https://"));
        self.config.allowed_origins.iter().any(|allowed| allowed == origin)
            || page.is_some_and(|page| (page == host || is_member(page)) && self.is_own_name(name_in(host)))
    }

    fn is_own_name(&self, name: &str) -> bool {
        let told = [&self.config.client_advertise, &self.config.peer_advertise];
        name == "localhost"
            || name.trim_matches(['[', ']']).parse::<IpAddr>().is_ok()
            || told
                .into_iter()
                .any(|address| name_in(address).eq_ignore_ascii_case(name))
    }
}

/// Without the port.
pub fn name_in(address: &str) -> &str {
    match address.rsplit_once(':') {
        Some((name, port)) if !port.ends_with(']') => name,
        _ => address,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Settings;

    fn config() -> Config {
        Config {
            client_advertise: "db-0.db:7700".to_owned(),
            allowed_origins: vec!["https://app.example".to_owned()],
            ..Settings::default().into_config().unwrap()
        }
    }

    #[test]
    fn a_page_is_served_if_a_member_gave_it_or_its_origin_is_named() {
        let members = vec!["db-1.db:7680".to_owned(), "127.0.0.1:7681".to_owned()];
        let guard = Guard {
            config: &config(),
            members,
        };
        for (origin, host, is_served) in [
            ("http://localhost:9999", "localhost:9999", true),
            ("http://[::1]:7680", "[::1]:7680", true),
            ("http://[::1]", "[::1]", true),
            ("http://10.0.0.7:7680", "10.0.0.7:7680", true),
            ("http://db-0.db:7680", "db-0.db:7680", true),
            ("http://db-1.db:7680", "db-0.db:7687", true),
            ("http://localhost:7681", "127.0.0.1:7680", true),
            ("https://app.example", "graph.example", true),
            ("http://app.example", "localhost:7680", false),
            ("https://app.example.other.example", "localhost:7680", false),
            ("http://localhost:3000", "localhost:7680", false),
            ("http://rebound.example:7680", "rebound.example:7680", false),
            ("http://localhost.example:7680", "localhost.example:7680", false),
            ("http://db-1.db:7680", "rebound.example:7680", false),
            ("null", "localhost:7680", false),
            ("http://", "", false),
        ] {
            assert_eq!(guard.allows(origin, host), is_served, "{origin} at {host}");
        }
    }

    #[test]
    fn other_machines_are_served_only_by_the_setting() {
        let served = |http_open_to_all, remote: &str| {
            let (config, members) = (
                Config {
                    http_open_to_all,
                    ..config()
                },
                Vec::new(),
            );
            Guard {
                config: &config,
                members,
            }
            .check_remote(remote.parse().unwrap())
            .is_ok()
        };
        assert!(served(false, "127.0.0.1") && served(false, "::1") && served(true, "10.0.0.7"));
        assert!(!served(false, "10.0.0.7"));
    }
}
