//! The routing table of `neo4j://`. Every member can read, write and route, and the table says which do it fastest.
//!
//! A driver names the address that its application gave it, whichever member it asks. If that is or was the address of a
//! member, or has an inside name, the driver can reach the members by their own addresses. Any other address is that of a load
//! balancer or a port-forward, and the driver is told to keep to it.

use kotoba_bolt::Metadata;
use kotoba_gateway::cypher::Failure;
use kotoba_graph::placement::DatabaseSlots;
use kotoba_graph::value::Value;
use kotoba_state::ids::{GroupId, MemberId};
use kotoba_state::meta::{Catalogue, Member, ReplicaRole, SYSTEM_DATABASE, normal_database_name};

use super::consistency::Choice;
use super::fields::Fields;
use super::metadata;
use crate::config::Config;
use crate::listen::ConnectionHandle;
use crate::member::Process;
use crate::member::addresses::bolt_of;
use crate::member::fitness::Impairment;

const TTL_S: i64 = 60;
/// If the table prefers some members, a stale one sends requests to a slower member, and no error tells the driver.
const SHORT_TTL_S: i64 = 10;
/// Some versions of these drivers leave out the impersonated user when they renew the table of a remembered home database.
const DRIVERS_THAT_OMIT_IMPERSONATION: [&str; 2] = ["neo4j-python/", "neo4j-go/"];

pub struct Table {
    pub ttl_s: i64,
    /// A list with a map for each role.
    pub servers: Value,
}

/// Returns whether a driver may ask for the home database of its own user when it means that of an impersonated user.
pub fn omits_impersonation(driver: &str) -> bool {
    DRIVERS_THAT_OMIT_IMPERSONATION
        .iter()
        .any(|name| driver.starts_with(name))
}

/// Returns whether the home databases of two users may differ. A member that has no catalogue yet assumes so.
pub fn has_home_databases(process: &Process) -> bool {
    let running = process.started().filter(|running| running.has_gateway());
    running.is_none_or(|running| {
        let profiles = &running.catalogue.get().access.roles.profiles;
        profiles.values().any(|profile| profile.home.is_some())
    })
}

/// The member that is asked.
struct Own<'a> {
    pub config: &'a Config,
    /// The port that the request arrived on.
    pub port: u16,
    pub id: Option<MemberId>,
    pub meta_leader: Option<MemberId>,
    /// The member stops or cannot work, so what it knows of the leaders is out of date.
    pub steps_aside: bool,
    pub is_isolated: bool,
    /// The certificate that the driver has seen, if it has connected with TLS.
    pub certificate: Option<&'a str>,
}

/// What the routing context says of the driver that asks.
#[derive(Default)]
struct Driver<'a> {
    pub dialled: Option<&'a str>,
    pub region: Option<&'a str>,
    /// Its reads are not Strong.
    pub reads_nearby: bool,
    /// The slots of the database that it asks for.
    pub slots: DatabaseSlots,
}

/// The addresses for each role.
struct Servers {
    routers: Vec<String>,
    readers: Vec<String>,
    writers: Vec<String>,
}

/// Returns the table of a database for the client of a connection.
pub async fn table_for(
    process: &Process,
    connection: &ConnectionHandle,
    context: Metadata,
    database: &str,
) -> Result<Table, Failure> {
    let running = process.running();
    let name = normal_database_name(database);
    let gateway = running.as_ref().and_then(|running| running.gateway());
    let slots = match gateway.filter(|_| name != SYSTEM_DATABASE) {
        Some(gateway) => gateway.open_database(&name).await?.slots(),
        None => DatabaseSlots::ALL,
    };
    let tls = process.certificates.loaded().filter(|_| connection.has_tls());
    let own = Own {
        certificate: tls.as_ref().map(|tls| tls.certificate_for_clients.as_str()),
        config: &process.config,
        port: connection.local.port(),
        id: running.as_ref().map(|running| running.me),
        meta_leader: running.as_ref().and_then(|running| running.meta_client.leader()),
        steps_aside: process.fitness.refusal().is_some() || process.clients_cancel.is_cancelled(),
        is_isolated: process.fitness.refusal() == Some(Impairment::Isolated),
    };
    let reads_nearby = Choice::of_address(&context)?.is_weak();
    let mut fields = Fields::new(context);
    let dialled = fields.text("address")?;
    let region = fields.text("region")?;
    let driver = Driver {
        dialled: dialled.as_deref(),
        region: region.as_deref(),
        reads_nearby,
        slots,
    };
    let catalogue = running.map(|running| running.catalogue.get()).unwrap_or_default();
    Ok(table(&driver, &own, &catalogue))
}

fn table(driver: &Driver, own: &Own, catalogue: &Catalogue) -> Table {
    let server = |(role, addresses): (&str, Vec<String>)| {
        let addresses = Value::List(addresses.into_iter().map(Value::String).collect());
        Value::Map(metadata::of([("role", role.into()), ("addresses", addresses)]))
    };
    let Servers {
        routers,
        readers,
        writers,
    } = servers(driver, own, catalogue);
    let servers = Value::List(
        [("ROUTE", routers), ("READ", readers), ("WRITE", writers)]
            .map(server)
            .into(),
    );
    let prefers_members = own.steps_aside
        || driver.slots != DatabaseSlots::ALL
        || catalogue.has_regions()
        || catalogue.read_replicas().next().is_some()
        || catalogue.are_leaders_gathered();
    Table {
        ttl_s: if prefers_members { SHORT_TTL_S } else { TTL_S },
        servers,
    }
}

fn servers(driver: &Driver, own: &Own, catalogue: &Catalogue) -> Servers {
    let client_address = &own.config.client_advertise;
    let dialled = driver
        .dialled
        .map_or_else(|| format!("{}:{}", host_of(client_address), own.port), str::to_owned);
    let list = |is_wanted: &dyn Fn(&Member) -> bool| {
        let serving = catalogue.members.values().filter(|member| member.is_serving());
        let addresses = serving
            .filter(|member| is_wanted(member))
            .filter_map(|member| bolt_of(catalogue, member, own.config));
        Some(Vec::from_iter(addresses)).filter(|addresses| !addresses.is_empty())
    };
    let dialled_member = member_at(&dialled, own.config, catalogue);
    // A driver would refuse a member whose name the certificate lacks. Regions and read replicas cannot do without those names.
    let is_reachable = |member: &&Member| {
        let is_certified = |certificate| kotoba_tls::covers(certificate, host_of(client_address));
        catalogue.has_regions() || member.is_read_replica || own.certificate.is_none_or(is_certified)
    };
    let behind_name = member_behind(&dialled, catalogue).filter(is_reachable);
    let is_inside = dialled_member.is_some() || behind_name.is_some();
    let Some(voting) = list(&|member| !member.is_read_replica).filter(|_| is_inside) else {
        return Servers {
            routers: vec![dialled.clone()],
            readers: vec![dialled.clone()],
            writers: vec![dialled],
        };
    };
    let row = |id: Option<MemberId>| catalogue.members.get(&id?);
    let is_other = |member: &Member| Some(member.id) != own.id;
    if own.steps_aside
        && let Some(others) = list(&|member| is_other(member) && !member.is_read_replica)
    {
        // The members of its own region may share its fault, so they are asked last.
        let own_region = row(own.id).map(Member::region);
        let routers = [false, true]
            .map(|is_near| list(&|member| is_other(member) && (Some(member.region()) == own_region) == is_near));
        // If no member has a majority, this may be the only one that is left for Eventual reads.
        let last_resort = list(&|member| own.is_isolated && !is_other(member)).unwrap_or_default();
        return Servers {
            routers: routers
                .into_iter()
                .flatten()
                .flatten()
                .chain(last_resort.clone())
                .collect(),
            readers: if driver.reads_nearby && !last_resort.is_empty() {
                last_resort
            } else {
                [others.clone(), last_resort].concat()
            },
            writers: others,
        };
    }
    let voting_in = |region: &str| list(&|member| !member.is_read_replica && member.region() == region);
    let home = row(own.meta_leader).filter(|_| catalogue.has_regions());
    let at_home = home.and_then(|leader| voting_in(leader.region())).unwrap_or(voting);
    // A meta leader without a copy of the only partition is about to hand over to a member that has one.
    let is_idle = |member: MemberId| catalogue.keeps_one_partition() && catalogue.replicas_on(member) == 0;
    let takes_writes = |member: &Member| match own.meta_leader {
        Some(leader) if !is_idle(leader) => member.id == leader,
        Some(_) | None => catalogue.keeps_one_partition() && !is_idle(member.id) && !member.is_read_replica,
    };
    let (home_leader, home_voters) = members_of_home(driver.slots, catalogue);
    let with_all_leaders = list(&|member| catalogue.are_leaders_gathered() && takes_writes(member))
        .or_else(|| list(&|member| Some(member.id) == home_leader));
    let is_near_leader = |member: &Member| home.is_none_or(|leader| member.region() == leader.region());
    let at_home = list(&|member| home_voters.contains(&member.id) && is_near_leader(member)).unwrap_or(at_home);
    // The voting members behind one name are in several regions. Read replicas have a name for each region.
    let first_asked = dialled_member.or(behind_name.filter(|member| member.is_read_replica));
    let region = driver
        .region
        .or_else(|| first_asked.or(row(own.id)).map(Member::region))
        .unwrap_or_default();
    let nearby = list(&|member| member.is_read_replica && member.region() == region).or_else(|| voting_in(region));
    // Drivers ask the routers in this order. One that names no region thus keeps the region of its first router.
    let routers = [true, false].map(|is_near| list(&|member| (member.region() == region) == is_near));
    let mut routers = Vec::from_iter(routers.into_iter().flatten().flatten());
    // If the only writer hangs, the JavaScript driver still asks it for the next table unless another router comes first.
    if let Some(writers) = with_all_leaders.as_ref().filter(|_| !catalogue.has_regions()) {
        routers.sort_by_key(|router| writers.contains(router));
    }
    Servers {
        routers,
        readers: nearby
            .filter(|_| driver.reads_nearby)
            .unwrap_or_else(|| at_home.clone()),
        writers: with_all_leaders.unwrap_or(at_home),
    }
}

/// Returns the leader and the voters of the partition that has the home of a database. Without a home, there are none.
fn members_of_home(slots: DatabaseSlots, catalogue: &Catalogue) -> (Option<MemberId>, Vec<MemberId>) {
    if slots == DatabaseSlots::ALL {
        return (None, Vec::new());
    }
    let id = catalogue.layout().partition_of(slots.bounds().0.number());
    let replicas = catalogue
        .partitions
        .get(&id)
        .into_iter()
        .flat_map(|row| row.replicas.values());
    let voters = replicas.filter(|replica| replica.role == ReplicaRole::Voter);
    let leader = catalogue.leaders.get(&GroupId::Partition(id));
    (
        leader.map(|leader| leader.member),
        voters.map(|replica| replica.member).collect(),
    )
}

/// Members that have failed, were removed or have moved count too, because a driver outlives the member that it dialled.
fn member_at<'a>(dialled: &str, own: &Config, catalogue: &'a Catalogue) -> Option<&'a Member> {
    let dialled = normalized(dialled);
    catalogue.members.values().rev().find(|member| {
        let former = catalogue.addresses.get(&member.id).map(|row| row.former_bolt.clone());
        let mut addresses = former.into_iter().flatten().chain(bolt_of(catalogue, member, own));
        addresses.any(|address| normalized(&address) == dialled)
    })
}

/// Returns the newest member with this inside name. The names of all count, because the driver asks any member for its next table.
fn member_behind<'a>(dialled: &str, catalogue: &'a Catalogue) -> Option<&'a Member> {
    let is_dialled = |name: &String| name.eq_ignore_ascii_case(host_of(dialled));
    let mut rows = catalogue.addresses.iter().rev();
    let (id, _) = rows.find(|(_, row)| row.current.inside_names.iter().any(is_dialled))?;
    catalogue.members.get(id)
}

/// Returns the address by which routing tables name this member. `port` stands in for a Bolt port that is not known.
pub fn own_address(process: &Process, port: u16) -> String {
    let announced = process.running().and_then(|running| {
        let catalogue = running.catalogue.get();
        bolt_of(&catalogue, catalogue.members.get(&running.me)?, &process.config)
    });
    announced.unwrap_or_else(|| format!("{}:{port}", host_of(&process.config.client_advertise)))
}

/// Returns whether an address has one of this member's inside names.
pub fn is_inside_name(dialled: &str, own: &Config) -> bool {
    let mut names = own.inside_names.iter();
    names.any(|name| name.eq_ignore_ascii_case(host_of(dialled)))
}

fn host_of(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host)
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
                is_read_replica: false,
            };
            catalogue.members.insert(member.id, member);
        }
        catalogue
    }

    /// Asks the first member, which serves Bolt on `port`.
    fn ask(driver: &Driver, port: u16, catalogue: &Catalogue) -> Servers {
        ask_over_tls(driver, port, catalogue, None)
    }

    fn ask_over_tls(driver: &Driver, port: u16, catalogue: &Catalogue, certificate: Option<&str>) -> Servers {
        let config = &Config {
            client_advertise: catalogue.members[&MemberId(1)].client_address.clone(),
            bolt_listen: BoltListen::At(([0, 0, 0, 0], port).into()),
            ..Settings::default().into_config().unwrap()
        };
        let (id, meta_leader) = (Some(MemberId(1)), Some(MemberId(2)));
        servers(
            driver,
            &Own {
                config,
                port,
                id,
                meta_leader,
                steps_aside: false,
                is_isolated: false,
                certificate,
            },
            catalogue,
        )
    }

    fn told(dialled: &str, port: u16, catalogue: &Catalogue) -> String {
        let driver = Driver {
            dialled: Some(dialled),
            ..Driver::default()
        };
        let servers = ask(&driver, port, catalogue);
        assert_eq!(
            (&servers.readers, &servers.writers),
            (&servers.routers, &servers.routers)
        );
        servers.routers.join(" ")
    }

    #[test]
    fn a_driver_keeps_to_an_inside_name_if_the_certificate_lacks_the_members() {
        let mut catalogue = catalogue(&["a.pods.test:7700", "b.pods.test:7700"]);
        catalogue.addresses.entry(MemberId(1)).or_default().current = ServiceAddresses {
            bolt: Some("a.pods.test:7687".to_owned()),
            http: None,
            inside_names: vec!["graph".to_owned()],
        };
        let driver = Driver {
            dialled: Some("graph:7687"),
            ..Driver::default()
        };
        let authority = kotoba_tls::Authority::generate(None).unwrap();
        let routers = |host: &str| {
            let issued = authority.issue_for_hosts(&[host.to_owned()], std::time::SystemTime::now());
            hosts(&ask_over_tls(&driver, 7687, &catalogue, Some(&issued.unwrap().certificate)).routers)
        };
        assert_eq!(routers("graph"), "graph");
        assert_eq!(routers("*.pods.test"), "a.pods.test b.pods.test");
    }

    /// The meta leader is eu1. The member that is asked is us1. The last two members are read replicas.
    fn in_regions() -> Catalogue {
        let hosts = ["us1", "eu1", "eu2", "sa1", "jp1", "eu3"];
        let addresses = hosts.map(|host| format!("{host}:7700"));
        let mut catalogue = catalogue(&addresses.each_ref().map(String::as_str));
        for (member, host) in catalogue.members.values_mut().zip(hosts) {
            member.zone = format!("{}/a", &host[..2]);
            member.is_read_replica = member.id.0 >= 5;
        }
        catalogue.regions = ["eu", "us", "sa"].map(str::to_owned).into();
        catalogue
    }

    fn hosts(addresses: &[String]) -> String {
        Vec::from_iter(addresses.iter().map(|address| host_of(address))).join(" ")
    }

    #[test]
    fn writes_and_strong_reads_go_to_the_voting_members_beside_the_meta_leader() {
        let mut catalogue = in_regions();
        let driver = Driver {
            dialled: Some("jp1:7687"),
            ..Driver::default()
        };
        let servers = ask(&driver, 7687, &catalogue);
        assert_eq!(hosts(&servers.writers), "eu1 eu2");
        assert_eq!(hosts(&servers.readers), "eu1 eu2");
        assert_eq!(hosts(&servers.routers), "jp1 us1 eu1 eu2 sa1 eu3");
        catalogue.regions.clear();
        assert_eq!(hosts(&ask(&driver, 7687, &catalogue).readers), "us1 eu1 eu2 sa1");
    }

    #[test]
    fn writes_go_to_the_member_with_all_leaders_while_it_serves_and_every_member_holds_everything() {
        let gathering = |addresses: &[&str]| Catalogue {
            gathers_leaders: true,
            settings: Some(kotoba_state::meta::Settings {
                cluster_id: String::new(),
                replication_factor: 3,
                partition_count: 1,
                max_parallel_moves: 1,
            }),
            ..catalogue(addresses)
        };
        let driver = Driver {
            dialled: Some("a:7687"),
            ..Driver::default()
        };
        let mut three = gathering(&["a:7700", "b:7700", "c:7700"]);
        let servers = ask(&driver, 7687, &three);
        assert_eq!(hosts(&servers.writers), "b");
        assert_eq!(hosts(&servers.readers), "a b c");
        assert_eq!(hosts(&servers.routers), "a c b");
        assert_eq!(told("graph:7687", 7687, &three), "graph:7687");

        three.members.get_mut(&MemberId(2)).unwrap().health = Health::Suspected;
        assert_eq!(told("a:7687", 7687, &three), "a:7687 c:7687");
        let four = gathering(&["a:7700", "b:7700", "c:7700", "d:7700"]);
        assert_eq!(told("a:7687", 7687, &four), "a:7687 b:7687 c:7687 d:7687");
    }

    #[test]
    fn weaker_reads_go_to_read_replicas_nearby_then_to_voting_members_nearby_then_home() {
        let mut catalogue = in_regions();
        let readers = |dialled, region, catalogue: &Catalogue| {
            let driver = Driver {
                dialled: Some(dialled),
                region,
                reads_nearby: true,
                slots: DatabaseSlots::ALL,
            };
            hosts(&ask(&driver, 7687, catalogue).readers)
        };
        assert_eq!(readers("us1:7687", Some("jp"), &catalogue), "jp1");
        assert_eq!(readers("jp1:7687", None, &catalogue), "jp1");
        assert_eq!(readers("eu1:7687", None, &catalogue), "eu3");
        assert_eq!(readers("sa1:7687", None, &catalogue), "sa1");
        assert_eq!(readers("sa1:7687", Some("moon"), &catalogue), "eu1 eu2");
        assert_eq!(readers("graph:7687", Some("jp"), &catalogue), "graph");

        catalogue.addresses.entry(MemberId(4)).or_default().current.inside_names = vec!["Graph".to_owned()];
        assert_eq!(readers("graph:7687", Some("jp"), &catalogue), "jp1");
        assert_eq!(readers("graph:7687", None, &catalogue), "us1");
        catalogue.addresses.entry(MemberId(5)).or_default().current = ServiceAddresses {
            bolt: Some("jp1:7687".to_owned()),
            http: None,
            inside_names: vec!["graph-read-jp".to_owned()],
        };
        assert_eq!(readers("graph-read-jp:7687", None, &catalogue), "jp1");
        catalogue.members.get_mut(&MemberId(5)).unwrap().state = MemberState::Joining;
        assert_eq!(readers("graph:7687", Some("jp"), &catalogue), "eu1 eu2");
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
                ..ServiceAddresses::default()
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
