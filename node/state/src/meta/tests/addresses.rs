//! The Bolt and HTTP addresses that members announce.

use super::Group;
use crate::ids::MemberId;
use crate::meta::{Answer, Command, ServiceAddresses};

fn announce(member: u64, bolt_port: u16) -> Command {
    Command::AnnounceAddresses {
        member: MemberId(member),
        addresses: ServiceAddresses {
            inside_names: Vec::new(),
            bolt: Some(format!("m:{bolt_port}")),
            http: None,
        },
    }
}

#[test]
fn a_member_keeps_its_eight_most_recent_former_bolt_addresses() {
    let mut group = Group::founded(3);
    for port in [1, 2, 2, 1] {
        assert_eq!(group.apply(&announce(2, port)), Answer::Done);
    }
    let row = &group.catalogue().addresses[&MemberId(2)];
    assert_eq!(row.current.bolt.as_deref(), Some("m:1"));
    assert_eq!(row.former_bolt, ["m:2"]);

    for port in 3..=12 {
        group.apply(&announce(2, port));
    }
    let row = &group.catalogue().addresses[&MemberId(2)];
    assert_eq!(row.former_bolt.join(" "), "m:4 m:5 m:6 m:7 m:8 m:9 m:10 m:11");
}

#[test]
fn the_addresses_of_an_unknown_member_are_refused() {
    let mut group = Group::founded(3);
    assert!(matches!(group.apply(&announce(4, 1)), Answer::Refused(_)));
    assert!(group.catalogue().addresses.is_empty());
}
