//! The parsers that are fuzzed. A target must not panic, hang or exhaust the memory, whatever its input is.
//!
//! `inputs/NAME` holds the first inputs of a target, and those that once made it fail.

use kotoba_bolt::{Dechunker, Packer, Piece, Reply, Request, Version, footprint, unpack_message};
use kotoba_cypher::{Procedures, compile};
use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::schema::{Analyzer, Indexed, Method};
use kotoba_search::{Ask, Builder, Rows};

pub type Target = fn(&[u8]);

pub const ALL: [(&str, Target); 7] = [
    ("cypher", cypher),
    ("search", search),
    ("bolt", bolt),
    ("query-api", kotoba_node::services::fuzz::read_body),
    ("load", load),
    ("document", document),
    ("backup", kotoba_backup::fuzz::read_files),
];

fn cypher(input: &[u8]) {
    if let Err(error) = compile(&String::from_utf8_lossy(input), &Procedures::default()) {
        assert!(error.code().starts_with("Neo.ClientError."), "{error}");
    }
}

/// The input is both the text of a row and the query that searches it.
fn search(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    let analyzer = Analyzer::all().nth(input.len() % Analyzer::all().count()).unwrap();
    let (mut rows, mut builder) = (Rows::default(), Builder::new(Method::Text(analyzer)));
    builder.add(
        &mut rows,
        EntityId::for_node(1),
        [0; 16],
        &[],
        Indexed::Text(vec![vec![&text]]),
    );
    builder.finish(&mut rows);
    let Ok(query) = kotoba_search::text::parse(&text, &["text".to_owned()], analyzer) else {
        return;
    };
    let answer = |ask| {
        rows.answer(Slot::FIRST..=Slot::LAST, &[], &ask)
            .expect("a parsed query can be answered")
    };
    if let kotoba_search::Reply::Statistics(statistics) = answer(Ask::Statistics(query.clone())) {
        answer(Ask::Matches {
            query,
            statistics,
            after: None,
            limit: 1,
        });
    }
}

/// A message that can be read must be the same after it was written and read again.
fn bolt(input: &[u8]) {
    drop((without_chunks(input), Request::decode(input), Reply::decode(input)));
    let is_counted = footprint(input).is_ok();
    let Ok((tag, fields)) = unpack_message(input) else {
        return;
    };
    let read_again = |version: Version| {
        let mut chunks = Vec::new();
        Packer::new(version.dialect()).message(tag, &fields, &mut chunks);
        unpack_message(&without_chunks(&chunks)).expect("a message that was written can be read")
    };
    // Bolt 5 turns vectors into lists and UUIDs into strings, so only Bolt 6.1 keeps every value.
    read_again(Version(5, 4));
    let again = read_again(Version(6, 1));
    // The texts are compared, because NaN is not equal to itself.
    assert_eq!(format!("{again:?}"), format!("{:?}", (tag, fields)));
    assert!(is_counted);
}

fn without_chunks(mut chunks: &[u8]) -> Vec<u8> {
    let (mut dechunker, mut message) = (Dechunker::default(), Vec::new());
    while let Some(Piece::Bytes(bytes)) = dechunker.next(&mut chunks) {
        message.extend(bytes);
    }
    message
}

fn load(input: &[u8]) {
    kotoba_transfer::fuzz::read_file(file_with(input, ".csv").path());
}

fn document(input: &[u8]) {
    kotoba_transfer::fuzz::read_document(file_with(input, ".txt").path());
}

fn file_with(input: &[u8], ending: &str) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::with_suffix(ending).expect("a temporary file can be created");
    std::fs::write(&file, input).expect("a temporary file can be written");
    file
}

#[test]
fn no_recorded_input_makes_its_parser_fail() {
    for (name, target) in ALL {
        for file in std::fs::read_dir(format!("{}/tests/fuzz/inputs/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap() {
            let path = file.unwrap().path();
            println!("{}", path.display());
            target(&std::fs::read(path).unwrap());
        }
    }
}
