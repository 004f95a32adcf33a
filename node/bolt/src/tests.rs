use kotoba_graph::value::{DateTime, Duration, Point, Value};
use proptest::prelude::*;

use super::*;

fn packed(value: &Value, version: Version) -> Vec<u8> {
    let mut chunks = Vec::new();
    Packer::new(version.dialect()).message(1, std::slice::from_ref(value), &mut chunks);
    chunks
}

/// The messages in a stream that comes in pieces of a size.
fn messages(stream: &[u8], piece: usize) -> Vec<Vec<u8>> {
    let (mut dechunker, mut messages, mut message) = (Dechunker::default(), Vec::new(), Vec::new());
    for mut input in stream.chunks(piece) {
        while let Some(piece) = dechunker.next(&mut input) {
            match piece {
                Piece::Bytes(bytes) => message.extend(bytes),
                Piece::End => messages.push(std::mem::take(&mut message)),
            }
        }
    }
    messages
}

fn values() -> impl Strategy<Value = Value> {
    let summer = DateTime {
        seconds: 1_720_000_000,
        nanoseconds: 5,
        offset_seconds: 7_200,
        zone: Some("Europe/Berlin".to_owned()),
    };
    let scalar = prop_oneof![
        (any::<i64>(), 0..64).prop_map(|(integer, shift)| Value::Integer(integer >> shift)),
        (-1e9..1e9).prop_map(Value::Float),
        ".{0,300}".prop_map(Value::String),
        prop::sample::select(vec![0, 255, 256, 65_535, 70_000]).prop_map(|length| Value::Bytes(vec![7; length])),
        prop::sample::select(vec![
            Value::Null,
            Value::Boolean(true),
            Value::DateTime(summer.clone()),
            Value::DateTime(DateTime { zone: None, ..summer }),
            Value::Duration(Duration::normalised(-1, 2, -3, 4).unwrap()),
            Value::Point(Point {
                srid: 9_157,
                x: 1.0,
                y: 2.0,
                z: Some(3.0)
            }),
        ]),
    ];
    scalar.prop_recursive(3, 30, 20, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..20).prop_map(Value::List),
            prop::collection::btree_map(".{0,3}", inner, 0..20).prop_map(Value::Map),
        ]
    })
}

proptest! {
    #[test]
    fn values_come_back_however_the_stream_is_cut(value in values(), piece in 1..5_000_usize, major in 4..6_u8) {
        let stream = [&[0, 0][..], &packed(&value, Version(major, 4))].concat().repeat(2);
        let messages = messages(&stream, piece);
        prop_assert_eq!(messages.len(), 2);
        prop_assert_eq!(unpack_message(&messages[1]), Ok((1, vec![value])));
    }

    #[test]
    fn no_bytes_make_it_panic(bytes in prop::collection::vec(prop_oneof![0x80..0xdb_u8, any::<u8>()], 0..40)) {
        let message = [&[0xb1, 0x11][..], &bytes].concat();
        prop_assert!(Request::decode(&message).is_err() || footprint(&message).is_ok());
    }
}

#[test]
fn integers_have_the_bytes_of_the_specification() {
    for (integer, bytes) in [
        (-16, &[0xf0][..]),
        (-17, &[0xc8, 0xef]),
        (128, &[0xc9, 0, 0x80]),
        (32_768, &[0xca, 0, 0, 0x80, 0]),
    ] {
        assert_eq!(
            messages(&packed(&Value::Integer(integer), Version(5, 0)), 9)[0][2..],
            *bytes
        );
    }
}

#[test]
fn what_announces_much_or_nests_deep_is_refused() {
    let begin = |rest: &[u8]| Request::decode(&[&[0xb1, 0x11][..], rest].concat());
    assert_eq!(begin(&[0xd6, 0xff, 0xff, 0xff, 0xff, 1]), Err(Malformed::Length));
    assert_eq!(begin(&[0xd2, 0xff, 0xff, 0xff, 0xff, 1]), Err(Malformed::Length));
    assert_eq!(begin(&[0x91; 100_000]), Err(Malformed::Depth));
    assert!(footprint(&[0xa0; 1_000]).unwrap() > 1 << 20);
}

#[test]
fn the_first_proposal_that_is_spoken_wins() {
    let negotiate = |proposals: &[[u8; 4]]| Version::negotiate(proposals.as_flattened());
    assert_eq!(
        negotiate(&[[0, 0, 1, 0xff], [0, 8, 8, 5], [0, 2, 4, 4]]),
        Some(Version(5, 8))
    );
    assert_eq!(
        negotiate(&[[0, 0, 5, 5], [0, 2, 4, 4], [0, 0, 0, 3]]),
        Some(Version(4, 4))
    );
    assert_eq!(negotiate(&[[0, 0, 1, 4], [0, 0, 0, 4]]), Some(Version(4, 1)));
    assert_eq!(negotiate(&[[0, 0, 0, 4], [0, 0, 0, 3]]), None);
}

#[test]
fn a_client_that_prefers_the_manifest_gets_all_versions() {
    let manifest = Version::manifest_for([[0, 0, 0, 9], crate::MANIFEST, [0, 8, 8, 5]].as_flattened()).unwrap();
    assert_eq!(manifest[..13], [0, 0, 1, 0xff, 14, 0, 0, 1, 6, 0, 0, 0, 6]);
    assert_eq!(manifest[5 + 14 * 4..], [0]);
    assert_eq!(
        Version::manifest_for([[0, 8, 8, 5], crate::MANIFEST].as_flattened()),
        None
    );
}
