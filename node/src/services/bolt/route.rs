//! The routing table of `neo4j://`. Every member reads, writes and routes.
//!
//! A driver that has dialled a member by the name that it advertises can reach the others by theirs. Any other address is that of a
//! Service, a load balancer or a port-forward, and the driver is told to keep to it.

use kotoba_bolt::Metadata;
use kotoba_graph::value::Value;

use super::metadata;
use crate::config::{DEFAULT_BOLT_PORT, DEFAULT_CLIENT_PORT};

const TTL_S: i64 = 60;

/// Where this member is reached.
pub struct Own<'a> {
    pub client_address: &'a str,
    pub bolt_port: u16,
}

/// `members` are the client addresses of those that are well.
pub fn table(dialled: Option<&str>, own: &Own, members: &[String], database: &str) -> Metadata {
    let addresses = Value::List(
        addresses(dialled, own, members)
            .into_iter()
            .map(Value::String)
            .collect(),
    );
    let server = |role: &str| Value::Map(metadata::of([("role", role.into()), ("addresses", addresses.clone())]));
    let servers = Value::List(["ROUTE", "READ", "WRITE"].map(server).into());
    metadata::of([(
        "rt",
        Value::Map(metadata::of([
            ("ttl", TTL_S.into()),
            ("db", database.into()),
            ("servers", servers),
        ])),
    )])
}

fn addresses(dialled: Option<&str>, own: &Own, members: &[String]) -> Vec<String> {
    let host = own.client_address.rsplit_once(':').map_or("", |(host, _)| host);
    let advertised = format!("{host}:{}", own.bolt_port);
    let dialled = dialled.unwrap_or(&advertised);
    // The catalogue has no Bolt addresses. Where this member's lies at the usual distance from its client port, the others' do too.
    let is_inside = dialled.replace("localhost:", "127.0.0.1:") == advertised
        && beside(own.client_address) == Some(advertised.clone());
    match is_inside && !members.is_empty() {
        true => members.iter().filter_map(|address| beside(address)).collect(),
        false => vec![dialled.to_owned()],
    }
}

fn beside(client_address: &str) -> Option<String> {
    let (host, port) = client_address.rsplit_once(':')?;
    Some(format!(
        "{host}:{}",
        port.parse::<u16>()
            .ok()?
            .checked_sub(DEFAULT_CLIENT_PORT - DEFAULT_BOLT_PORT)?
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_driver_that_reaches_one_member_by_its_name_is_told_the_others() {
        let told = |dialled, client_address, bolt_port| {
            addresses(
                Some(dialled),
                &Own {
                    client_address,
                    bolt_port,
                },
                &["a:7700".to_owned(), "b:7701".to_owned()],
            )
            .join(" ")
        };
        assert_eq!(told("a:7687", "a:7700", 7687), "a:7687 b:7688");
        assert_eq!(told("localhost:7687", "127.0.0.1:7700", 7687), "a:7687 b:7688");
        assert_eq!(told("localhost:7687", "a:7700", 7687), "localhost:7687");
        assert_eq!(told("graph.shop.svc:7687", "a:7700", 7687), "graph.shop.svc:7687");
        assert_eq!(told("a:9000", "a:7700", 9000), "a:9000");
    }
}
