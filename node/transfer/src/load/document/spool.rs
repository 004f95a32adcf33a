//! The file in which `kotoba migrate` keeps the nodes or the relationships of Neo4j.
//!
//! It is a series of blocks, and ends with an empty one. A block is its length in four bytes, and a zstd frame with a checksum.
//! The frame holds `Row` messages, each behind its length.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use kotoba_graph::limits::MAX_ENTITY_BYTES;
use kotoba_proto::v1::{CreateNode, Row, row};
use prost::Message;
use zstd::bulk::Compressor;

use super::{Entity, Found, Reader, invalid};
use crate::load::remarks::Remarks;

const BLOCK_BYTES: usize = 1 << 20;
/// The last row of a block begins below its size. A message can take several times the canonical form of its entity.
const MAX_BLOCK_BYTES: usize = BLOCK_BYTES + 16 * MAX_ENTITY_BYTES;
const COMPRESSION_LEVEL: i32 = 1;

pub(crate) struct SpoolWriter {
    file: File,
    compressor: Compressor<'static>,
    block: Vec<u8>,
}

impl SpoolWriter {
    pub(crate) fn create(path: &Path) -> io::Result<Self> {
        let mut compressor = Compressor::new(COMPRESSION_LEVEL)?;
        compressor.include_checksum(true)?;
        Ok(SpoolWriter {
            file: File::create(path)?,
            compressor,
            block: Vec::new(),
        })
    }

    pub(crate) fn push(&mut self, row: &Row) -> io::Result<()> {
        row.encode_length_delimited(&mut self.block)?;
        if self.block.len() >= BLOCK_BYTES {
            self.write_block()?;
        }
        Ok(())
    }

    pub(crate) fn finish(mut self) -> io::Result<()> {
        if !self.block.is_empty() {
            self.write_block()?;
        }
        self.write_block()?;
        self.file.sync_all()
    }

    fn write_block(&mut self) -> io::Result<()> {
        let frame = self.compressor.compress(&self.block)?;
        self.block.clear();
        self.file.write_all(&(frame.len() as u32).to_le_bytes())?;
        self.file.write_all(&frame)
    }
}

pub(super) struct Records {
    file: File,
    count: Arc<AtomicU64>,
    block: Bytes,
    number: u64,
}

impl Records {
    pub(super) fn new(file: File, count: Arc<AtomicU64>) -> Self {
        Records {
            file,
            count,
            block: Bytes::new(),
            number: 0,
        }
    }

    fn read_block(&mut self) -> io::Result<Bytes> {
        let mut length = [0; 4];
        self.file.read_exact(&mut length)?;
        let mut frame = vec![0; (u32::from_le_bytes(length) as usize).min(MAX_BLOCK_BYTES)];
        self.file.read_exact(&mut frame)?;
        if frame.is_empty() {
            return Err(io::Error::other("a block has no frame"));
        }
        self.count.fetch_add(frame.len() as u64, Ordering::Relaxed);
        zstd::bulk::decompress(&frame, MAX_BLOCK_BYTES).map(Bytes::from)
    }
}

fn damaged(cause: impl std::fmt::Display) -> io::Error {
    invalid(format!(
        "the file is damaged ({cause}): delete its folder, and migrate into an empty cluster"
    ))
}

impl Reader for Records {
    fn next(&mut self, _: &mut Remarks) -> io::Result<Option<Found>> {
        if self.block.is_empty() {
            self.block = self.read_block().map_err(damaged)?;
        }
        if self.block.is_empty() {
            return Ok(None);
        }
        let entity = match Row::decode_length_delimited(&mut self.block).map_err(damaged)?.kind {
            Some(row::Kind::Node(node)) => Entity::Node {
                id: node.id.to_string(),
                node: CreateNode {
                    labels: node.labels,
                    properties: node.properties,
                },
            },
            Some(row::Kind::Edge(edge)) => Entity::Edge {
                ends: [edge.source, edge.target].map(|id| id.to_string()),
                edge_type: edge.r#type,
                properties: edge.properties,
            },
            None => return Err(damaged("a row is empty")),
        };
        self.number += 1;
        Ok(Some((self.number, Ok(entity))))
    }
}

#[cfg(test)]
mod tests {
    use kotoba_proto::v1::Node;

    use super::*;

    fn count_rows(path: &Path) -> io::Result<usize> {
        let mut records = Records::new(File::open(path)?, Arc::default());
        let all = std::iter::from_fn(|| records.next(&mut Remarks::default()).transpose());
        all.collect::<io::Result<Vec<_>>>().map(|all| all.len())
    }

    #[test]
    fn a_spool_that_is_cut_or_changed_is_refused() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let mut writer = SpoolWriter::create(file.path()).unwrap();
        for id in 0..5 {
            let node = Node {
                id,
                labels: vec!["x".repeat(BLOCK_BYTES / 2)],
                ..Node::default()
            };
            let kind = Some(row::Kind::Node(node));
            writer.push(&Row { kind, depth: 0 }).unwrap();
        }
        writer.finish().unwrap();
        assert_eq!(count_rows(file.path()).unwrap(), 5);

        let whole = std::fs::read(file.path()).unwrap();
        for position in 0..whole.len() {
            let mut changed = whole.clone();
            changed[position] ^= 0xff;
            for bytes in [&whole[..position], &changed] {
                std::fs::write(file.path(), bytes).unwrap();
                // A change of the window size in the header of a frame leaves its content as it is.
                let outcome = count_rows(file.path());
                assert!(outcome.is_err() || (bytes.len() == whole.len() && outcome.unwrap() == 5));
            }
        }
    }
}
