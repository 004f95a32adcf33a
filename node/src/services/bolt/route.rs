//! The routing table of `neo4j://`. Every member reads, writes and routes.
//!
//! A driver names the address that its application gave it, whichever member it asks. If that is or was the address of a
//! member, the driver can reach the other members by theirs. Any other address is that of a Service, a load balancer or a
//! port-forward, and the driver is told to keep to it.

use kotoba_bolt::Metadata;
use kotoba_graph::value::Value;
use kotoba_state::meta::Catalogue;

use super::metadata;
use crate::config::Config;
use crate::member::addresses::bolt_of;

const TTL_S: i64 = 60;

/// The member that is asked.
pub struct Own<'a> {
    pub config: &'a Config,
    /// The port that the request arrived on.
    pub port: u16,
}

pub fn table(dialled: Option<&str>, own: &Own, catalogue: &Catalogue, database: &str) -> Metadata {
    let addresses = Value::List(
        addresses(dialled, own, catalogue)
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

fn addresses(dialled: Option<&str>, own: &Own, catalogue: &Catalogue) -> Vec<String> {
    let client_address = &own.config.client_advertise;
    let host = client_address.rsplit_once(':').map_or("", |(host, _)| host);
    let dialled = dialled.map_or_else(|| format!("{host}:{}", own.port), str::to_owned);
    let well = catalogue.members.values().filter(|member| member.is_well());
    let listed: Vec<String> = well
        .filter_map(|member| bolt_of(catalogue, member, own.config))
        .collect();
    if listed.is_empty() || !is_of_a_member(&dialled, own.config, catalogue) {
        return vec![dialled];
    }
    listed
}

/// Members that have failed, were removed or have moved count too, because a driver outlives the member that it dialled.
fn is_of_a_member(dialled: &str, own: &Config, catalogue: &Catalogue) -> bool {
    let members = catalogue.members.values();
    let current = members.filter_map(|member| bolt_of(catalogue, member, own));
    let former = catalogue.addresses.values().flat_map(|row| row.former_bolt.clone());
    let dialled = normalized(dialled);
    current.chain(former).any(|address| normalized(&address) == dialled)
}

fn normalized(address: &str) -> String {
    let address = address.to_ascii_lowercase();
    match address.strip_prefix("localhost:") {
        Some(port) => format!("127.0.0.1:{port}"),
        None => address,
    }
}

#[cfg(test)]
mod tests {
    use kotoba_state::ids::{MemberId, ReplicaId};
    use kotoba_state::meta::{AnnouncedAddresses, Health, Member, MemberState, ServiceAddresses};

    use super::*;
    use crate::config::{BoltListen, Settings};

    fn catalogue(client_addresses: &[&str]) -> Catalogue {
        let mut catalogue = Catalogue::default();
        for (number, address) in (1..).zip(client_addresses) {
            let member = Member {
                id: MemberId(number),
                disk_id: String::new(),
                peer_address: String::new(),
                client_address: (*address).to_owned(),
                zone: String::new(),
                name: String::new(),
                version: String::new(),
                state: MemberState::Active,
                health: Health::Alive,
                health_since_ms: 0,
                meta_replica: ReplicaId(number),
                meta_voter: true,
                drain: None,
                gone: false,
            };
            catalogue.members.insert(member.id, member);
        }
        catalogue
    }

    /// Asks the first member, which serves Bolt on `port`.
    fn told(dialled: &str, port: u16, catalogue: &Catalogue) -> String {
        let config = &Config {
            client_advertise: catalogue.members[&MemberId(1)].client_address.clone(),
            bolt_listen: BoltListen::At(([0, 0, 0, 0], port).into()),
            ..Settings::default().into_config().unwrap()
        };
        addresses(Some(dialled), &Own { config, port }, catalogue).join(" ")
    }

    #[test]
    fn only_a_driver_that_reaches_one_member_by_its_name_is_told_the_others() {
        let named = catalogue(&["a:7700", "b:7701"]);
        assert_eq!(told("a:7687", 7687, &named), "a:7687 b:7688");
        assert_eq!(told("A:7687", 7687, &named), "a:7687 b:7688");
        assert_eq!(told("localhost:7687", 7687, &named), "localhost:7687");
        assert_eq!(told("graph.shop.svc:7687", 7687, &named), "graph.shop.svc:7687");
        assert_eq!(told("a:9000", 9000, &named), "a:9000");
        for host in ["127.0.0.1", "localhost"] {
            let local = catalogue(&[&format!("{host}:7700"), "b:7701"]);
            assert_eq!(told("localhost:7687", 7687, &local), format!("{host}:7687 b:7688"));
        }
    }

    #[test]
    fn a_driver_that_dialled_a_member_which_is_gone_is_told_the_others() {
        let mut catalogue = catalogue(&["a:7700", "b:7700", "c:7700", "d:7700"]);
        catalogue.members.get_mut(&MemberId(2)).unwrap().health = Health::Failed;
        catalogue.members.get_mut(&MemberId(3)).unwrap().state = MemberState::Removed;
        for dialled in ["b:7687", "c:7687", "d:7687"] {
            assert_eq!(told(dialled, 7687, &catalogue), "a:7687 d:7687");
        }
    }

    #[test]
    fn announced_addresses_take_the_place_of_derived_ones() {
        let mut catalogue = catalogue(&["a:7700", "b:7700", "c:7700"]);
        let row = |bolt: Option<&str>| AnnouncedAddresses {
            current: ServiceAddresses {
                bolt: bolt.map(str::to_owned),
                http: None,
            },
            former_bolt: vec!["b:8000".to_owned()],
        };
        catalogue.addresses.insert(MemberId(2), row(Some("b:9000")));
        catalogue.addresses.insert(MemberId(3), row(None));
        for dialled in ["a:7687", "b:9000", "b:8000"] {
            assert_eq!(told(dialled, 7687, &catalogue), "a:7687 b:9000");
        }
        assert_eq!(told("b:7687", 7687, &catalogue), "b:7687");
    }
}
