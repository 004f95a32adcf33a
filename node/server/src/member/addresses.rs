//! Where the members serve Bolt and HTTP.
//!
//! From format level 2, each member announces its addresses in the catalogue. The addresses of a member that has announced
//! none are derived from its client address, provided that this member's own ports lie at the default distances.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use kotoba_state::meta::{Answer, Catalogue, Command, LEVEL_OF_ADDRESSES, Member, ServiceAddresses};
use tokio::time::sleep;
use tracing::warn;

use super::runtime::MemberRuntime;
use crate::config::{Config, DEFAULT_BOLT_PORT, DEFAULT_CLIENT_PORT, DEFAULT_HTTP_PORT};

/// The default distances of the two ports from the client port.
const BOLT_BELOW_CLIENT: u16 = DEFAULT_CLIENT_PORT - DEFAULT_BOLT_PORT;
const HTTP_BELOW_CLIENT: u16 = DEFAULT_CLIENT_PORT - DEFAULT_HTTP_PORT;
const PROPOSE_WITHIN: Duration = Duration::from_secs(5);
/// The local copy of the catalogue gets this long to show an announcement before the member repeats it.
const ANNOUNCE_AGAIN_AFTER: Duration = Duration::from_secs(1);

/// Returns the Bolt address of a member, as far as the member with the settings `own` can know it.
pub fn bolt_of(catalogue: &Catalogue, member: &Member, own: &Config) -> Option<String> {
    if let Some(announced) = catalogue.addresses.get(&member.id) {
        return announced.current.bolt.clone();
    }
    let (_, own_port) = below(&own.client_advertise, BOLT_BELOW_CLIENT)?;
    let (host, port) = below(&member.client_address, BOLT_BELOW_CLIENT)?;
    (own.bolt_address()?.port() == own_port).then(|| format!("{host}:{port}"))
}

/// Returns the HTTP address of a member, as far as the member with the settings `own` can know it.
pub fn http_of(catalogue: &Catalogue, member: &Member, own: &Config) -> Option<String> {
    match catalogue.addresses.get(&member.id) {
        Some(announced) => announced.current.http.clone(),
        None => own.http_address_of(&member.client_address),
    }
}

/// Returns the addresses that a member with these settings announces.
pub(super) fn own(config: &Config) -> ServiceAddresses {
    let bolt = config.bolt_address();
    ServiceAddresses {
        bolt: bolt.and_then(|bound| advertised(config, bound, BOLT_BELOW_CLIENT)),
        http: advertised(config, config.http_listen, HTTP_BELOW_CLIENT),
        inside_names: config.inside_names.clone(),
    }
}

/// Keeps this member's row in the catalogue equal to `addresses`, as soon as the format level allows the row.
pub(super) async fn announce(running: Arc<MemberRuntime>, addresses: ServiceAddresses) {
    let is_due = |catalogue: &Arc<Catalogue>| {
        let announced = catalogue.addresses.get(&running.me).map(|row| &row.current);
        catalogue.level >= LEVEL_OF_ADDRESSES && announced != Some(&addresses)
    };
    let command = Command::AnnounceAddresses {
        member: running.me,
        addresses: addresses.clone(),
    };
    let mut catalogue = running.catalogue.watch();
    while catalogue.wait_for(is_due).await.is_ok() {
        match running.meta_client.propose(&command, PROPOSE_WITHIN).await {
            Ok(Answer::Refused(reason)) => warn!(reason, "the catalogue refused the Bolt and HTTP addresses"),
            Ok(_) => {}
            Err(error) => warn!(%error, "the Bolt and HTTP addresses of this member are not announced yet"),
        }
        sleep(ANNOUNCE_AGAIN_AFTER).await;
    }
}

/// Returns the address at which clients reach the port `bound`, if the settings tell.
fn advertised(config: &Config, bound: SocketAddr, default_distance: u16) -> Option<String> {
    let client = config.client_listen;
    let (host, client_port) = below(&config.client_advertise, 0)?;
    // A member that advertises another client port than it binds is behind a port mapping, which may hide this port too.
    let is_mapped = client_port != client.port();
    if is_mapped && client_port.checked_sub(default_distance) != Some(bound.port()) {
        return None;
    }
    if bound.ip() == client.ip() || bound.ip().is_unspecified() || client.ip().is_unspecified() {
        return Some(format!("{host}:{}", bound.port()));
    }
    // The advertised host leads to another interface. A client on another machine would take a loopback address for its own.
    let is_hidden = bound.ip().is_loopback() && !client.ip().is_loopback();
    (!is_hidden).then(|| bound.to_string())
}

/// Splits HOST:PORT, and subtracts `distance` from the port.
fn below(address: &str, distance: u16) -> Option<(&str, u16)> {
    let (host, port) = address.rsplit_once(':')?;
    Some((host, port.parse::<u16>().ok()?.checked_sub(distance)?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{BoltListen, Settings};

    #[test]
    fn a_member_announces_the_address_that_clients_can_reach() {
        for (client, advertise, bolt, expected) in [
            ("0.0.0.0:7700", "db1:7700", "0.0.0.0:9000", Some("db1:9000")),
            ("0.0.0.0:7700", "db1:7700", "10.0.0.1:9000", Some("db1:9000")),
            ("10.0.0.1:7700", "db1:7700", "10.0.0.1:9000", Some("db1:9000")),
            ("[::1]:7700", "[::1]:7700", "[::]:9000", Some("[::1]:9000")),
            ("10.0.0.1:7700", "db1:7700", "10.0.1.1:9000", Some("10.0.1.1:9000")),
            ("10.0.0.1:7700", "db1:7700", "127.0.0.1:9000", None),
            ("0.0.0.0:7700", "db1:17700", "0.0.0.0:7687", None),
            ("0.0.0.0:9000", "db1:7700", "0.0.0.0:7687", Some("db1:7687")),
            ("0.0.0.0:7700", "db1:7700", "off", None),
        ] {
            let config = Config {
                client_listen: client.parse().unwrap(),
                client_advertise: advertise.to_owned(),
                bolt_listen: bolt.parse().map_or(BoltListen::Off, BoltListen::At),
                ..Settings::default().into_config().unwrap()
            };
            assert_eq!(own(&config).bolt.as_deref(), expected, "{client} {advertise} {bolt}");
        }
    }
}
