//! The entry point for fuzzing the files of a backup. It gives the input valid checksums, so that it reaches the parsers.

use bytes::Bytes;

use crate::manifest::{self, Head, Manifest, ObjectEntry, Totals};
use crate::object::{ObjectWriter, append_footer, read_blocks};

/// Reads the input as the content of a manifest, as the footer of an object, and as the pairs of a block.
pub fn read_files(input: &[u8]) {
    if let Ok(text) = str::from_utf8(input) {
        Head::is_id(text);
        if let Ok(read) = manifest::decode::<Manifest>(&manifest::with_checksum(text)) {
            std::hint::black_box((read.stored_bytes(), read.head.time()));
            assert_eq!(manifest::decode(&manifest::encode(&read)), Ok(read));
        }
    }
    let blocks_of = |object: Vec<u8>, checksum| {
        let entry = ObjectEntry {
            name: String::new(),
            bytes: object.len() as u64,
            checksum,
        };
        read_blocks(&Bytes::from(object), &entry)
    };
    let mut object = Vec::new();
    let checksum = append_footer(&mut object, input);
    if let Some((footer, ..)) = crate::object::read_footer(&object) {
        footer.totals.clone().add(&footer.totals);
    }
    blocks_of(object, checksum)
        .iter()
        .flatten()
        .for_each(|block| drop(block.pairs()));

    let mut writer = ObjectWriter::new(Vec::new());
    if !input.is_empty() && writer.add(input).is_ok() {
        let (object, footer, checksum) = writer.finish(None);
        let pairs = blocks_of(object, checksum).and_then(|blocks| blocks[0].pairs());
        assert_eq!(pairs.and_then(|pairs| Totals::of(&pairs)), Ok(footer.totals));
        drop(crate::restore::by_partition(input, 5));
    }
}
