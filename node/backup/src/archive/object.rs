//! One object of an archive: `KTC1`, the blake3 of the rest, and the contents in postcard, compressed by zstd.

use std::io::Read;

use kotoba_graph::change::Batch;
use object_store::path::Path;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use crate::manifest::Hash;
use crate::{Error, Store, blocking};

const MAGIC: &[u8; 4] = b"KTC1";
const SUFFIX: &str = ".kc";
/// An object of this name says that the cluster required a login while it was archived.
pub(super) const RESTRICTED: &str = "access-is-restricted";
const ZSTD_LEVEL: i32 = 1;
/// An object ends after 16 MiB, unless one transaction is larger.
const MAX_BYTES: u64 = 4 << 30;

/// The name of an object is `STREAM-FROM-THROUGH-TIME.kc`, so a list shows every gap.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Name {
    pub stream: u64,
    pub from: u64,
    pub through: u64,
    pub time_ms: u64,
}

/// Whole transactions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Contents {
    pub batch: Batch,
    /// Each schema with the first timestamp of this object at which it was in force. For a source below format level 3, this is
    /// the timestamp at which the archiver has seen it.
    pub schemas: Vec<(u64, ByteBuf)>,
}

#[derive(Serialize, Deserialize)]
struct Stored {
    batch: ByteBuf,
    schemas: Vec<(u64, ByteBuf)>,
}

pub(super) fn folder(cluster_id: &str) -> Path {
    Path::from_iter([cluster_id, "changes"])
}

impl Name {
    fn of(batch: &Batch) -> Self {
        Name {
            stream: batch.stream,
            from: batch.from,
            through: batch.through,
            time_ms: batch.time_ms,
        }
    }

    pub fn parse(name: &str) -> Option<Self> {
        let numbers: Option<Vec<u64>> = name
            .strip_suffix(SUFFIX)?
            .split('-')
            .map(|part| part.parse().ok())
            .collect();
        let [stream, from, through, time_ms] = numbers?.try_into().ok()?;
        let parsed = Name {
            stream,
            from,
            through,
            time_ms,
        };
        (parsed.file_name() == name).then_some(parsed)
    }

    fn file_name(&self) -> String {
        format!(
            "{}-{}-{}-{}{SUFFIX}",
            self.stream, self.from, self.through, self.time_ms
        )
    }

    pub fn path(&self, cluster_id: &str) -> Path {
        folder(cluster_id).join(self.file_name())
    }
}

impl Contents {
    pub fn new(batch: Batch) -> Self {
        let empty = Batch {
            from: batch.from,
            ..Batch::default()
        };
        let mut contents = Contents {
            batch: empty,
            schemas: Vec::new(),
        };
        contents.append(batch);
        contents
    }

    pub fn append(&mut self, mut next: Batch) {
        let schema_since = if next.has_exact_schema {
            (next.from < next.through).then(|| next.from + 1)
        } else {
            next.is_current.then_some(next.through)
        };
        if let Some(since) = schema_since
            && self.schemas.last().is_none_or(|(_, last)| **last != next.schema)
        {
            self.schemas.push((since, next.schema.clone().into()));
        }
        if next.is_current {
            next.times.push((next.through, next.time_ms));
        }
        self.batch.append(next);
    }

    /// Returns about how large the contents are before their compression.
    pub fn size_bytes(&self) -> usize {
        let schema_bytes: usize = self.schemas.iter().map(|(_, schema)| schema.len()).sum();
        self.batch.changes.len() + schema_bytes
    }

    pub fn encode(&self) -> Result<(Path, Vec<u8>), Error> {
        let stored = Stored {
            batch: self.batch.encode().into(),
            schemas: self.schemas.clone(),
        };
        let bytes = postcard::to_stdvec(&stored).expect("a vector takes every byte");
        let compressed = zstd::bulk::compress(&bytes, ZSTD_LEVEL).map_err(|error| Error::Refused(error.to_string()))?;
        let object = [MAGIC.as_slice(), &Hash::of(&compressed).0, &compressed].concat();
        Ok((Name::of(&self.batch).path(&self.batch.cluster_id), object))
    }

    fn decode(object: &[u8]) -> Result<Self, String> {
        let parts = object.strip_prefix(MAGIC).and_then(<[u8]>::split_first_chunk);
        let (checksum, compressed) = parts.ok_or("it is not an object of an archive")?;
        if Hash::of(compressed).0 != *checksum {
            return Err("it has another checksum".to_owned());
        }
        let mut bytes = Vec::new();
        let read = zstd::Decoder::new(compressed).and_then(|decoder| decoder.take(MAX_BYTES).read_to_end(&mut bytes));
        read.map_err(|error| error.to_string())?;
        let Stored { batch, schemas } = postcard::from_bytes(&bytes).map_err(|error| error.to_string())?;
        let batch = Batch::decode(&batch).map_err(|error| error.to_string())?;
        Ok(Contents { batch, schemas })
    }
}

pub(super) async fn read(store: &Store, cluster_id: &str, name: Name) -> Result<Contents, Error> {
    let path = name.path(cluster_id);
    let object = store
        .get(&path)
        .await?
        .ok_or_else(|| store.damaged(&path, "it is missing"))?;
    let contents = blocking(move || Contents::decode(&object)).await;
    let contents = contents.map_err(|what| store.damaged(&path, what))?;
    match Name::of(&contents.batch) == name && contents.batch.cluster_id == cluster_id {
        true => Ok(contents),
        false => Err(store.damaged(&path, "it holds other changes than its name says")),
    }
}
