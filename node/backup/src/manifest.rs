//! What a backup says of itself: `begun.json` is written first and `manifest.json` last. Only the second makes it complete.
//!
//! Both are `{"checksum":"…","content":…}`, where the checksum is the blake3 of the content's bytes.

use data_encoding::{BASE64, HEXLOWER};
use jiff::Timestamp;
use kotoba_graph::key;
use kotoba_proto::v1::BackupSnapshot;
use kotoba_state::kv::{LivePair, StateDigest};
use kotoba_state::meta::{LEVEL, LEVEL_OF_ONE_PARTITION};
use kotoba_state::placement::USUAL_PARTITIONS;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::users::SavedUser;

pub const MANIFEST: &str = "manifest.json";
pub const BEGUN: &str = "begun.json";
/// This file says why the last verification has failed.
pub const FAILED: &str = "failed-verification.txt";
const FORMAT: u32 = 1;
/// Backups exist from this format level on.
pub(crate) const FIRST_LEVEL: u32 = 1;
/// The tag of a *rescue*, which is a backup from the disks of stopped members.
pub(crate) const RESCUE_TAG: &str = "from disks";
const BEFORE_CHECKSUM: &str = r#"{"checksum":""#;
const BEFORE_CONTENT: &str = r#"","content":"#;
const END: &str = "}\n";
const TIME_IN_ID: &str = "%Y%m%dT%H%M%SZ";

/// What is known when a backup begins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Head {
    /// A cluster needs this format level to restore the backup. It is the level of the saved cluster, so a backup that is
    /// taken during an upgrade can be restored after a rollback.
    pub level: u32,
    pub id: String,
    pub cluster_id: String,
    /// The cluster whose backup was restored into this one. Backups of earlier releases do not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restored_from: Option<String>,
    /// Only a command with the same tag goes on with this backup.
    pub tag: String,
    /// When the snapshot was taken, by the client's clock; milliseconds since the epoch.
    pub time_ms: i64,
    /// This orders the backup instead of `time_ms` if an earlier one has a later time, because one of the clocks was wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order_ms: Option<i64>,
    pub snapshot: u64,
    /// The number of equal ranges of slots that the objects are written in. See [`Head::range_count`].
    pub partition_count: u32,
    pub next_sequence: u64,
    /// The change stream that continues the snapshot, if the cluster recorded its changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change_stream: Option<u64>,
    /// Whether clients without a login lacked some rights. Releases 0.4.0 and 0.5.0 write only `true`, and earlier ones nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_access_restricted: Option<bool>,
    /// The name of the only database in the backup. It is none for a backup of the whole cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub database: Option<String>,
    /// The databases with their indexes and constraints, as an encoded `ClusterSchema`.
    #[serde(serialize_with = "to_base64", deserialize_with = "from_base64")]
    pub schema: Vec<u8>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    #[serde(flatten)]
    pub head: Head,
    /// What may be missing, where it was read from disks.
    pub remarks: Vec<String>,
    pub totals: Totals,
    /// For a rescue, the last timestamp that its disks are known to have reached. Releases before 0.6.0 do not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rescued_until: Option<u64>,
    /// In the order of a restore: the first of every partition, then the second of each.
    pub objects: Vec<ObjectEntry>,
    /// This is none unless the backup was made with its users.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub users: Option<Vec<SavedUser>>,
    /// The roles of those users, as the catalogue encodes them.
    #[serde(
        default,
        skip_serializing_if = "Vec::is_empty",
        serialize_with = "to_base64",
        deserialize_with = "from_base64"
    )]
    pub roles: Vec<u8>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObjectEntry {
    pub name: String,
    pub bytes: u64,
    /// Of its footer, which has those of its blocks.
    pub checksum: Hash,
}

/// Of a set of pairs. Those of disjoint sets add up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Totals {
    pub nodes: u64,
    pub relationships: u64,
    /// Before compression.
    pub bytes: u64,
    pub newest_commit: u64,
    pub digest: Hash,
}

/// Written as hex.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Hash(pub [u8; 32]);

#[derive(Serialize, Deserialize)]
struct Versioned<T> {
    format: u32,
    #[serde(flatten)]
    content: T,
}

impl Head {
    /// Returns the number of ranges for a cluster that was founded with so many partitions.
    ///
    /// A range lies within one founding partition. Few of those are divided, so that the backup has several streams. A program
    /// of an earlier level would not stop at the end of such a range, but it refuses to resume a backup of a later level.
    pub(crate) fn range_count(founding_count: u32, level: u32) -> u32 {
        match level >= LEVEL_OF_ONE_PARTITION {
            true => founding_count * (USUAL_PARTITIONS / founding_count).max(1),
            false => founding_count,
        }
    }

    /// Ids sort by time, and two clients never make the same.
    pub fn new_id(now: Timestamp) -> String {
        format!("{}-{:06x}", now.strftime(TIME_IN_ID), rand::random::<u32>() >> 8)
    }

    pub fn is_id(name: &str) -> bool {
        Self::time_of_id(name).is_some()
    }

    /// Returns the second at which an id was made.
    pub(crate) fn time_of_id(id: &str) -> Option<Timestamp> {
        let (time, _) = id.split_once('-').filter(|(_, random)| random.len() == 6)?;
        let time = jiff::civil::DateTime::strptime(TIME_IN_ID, time).ok()?;
        jiff::tz::Offset::UTC.to_timestamp(time).ok()
    }

    pub fn time(&self) -> Timestamp {
        Timestamp::from_second(self.time_ms / 1_000).unwrap_or_default()
    }

    pub(crate) fn is_rescue(&self) -> bool {
        self.tag == RESCUE_TAG
    }

    pub(crate) fn to_snapshot(&self) -> BackupSnapshot {
        BackupSnapshot {
            backup_id: self.id.clone(),
            cluster_id: self.cluster_id.clone(),
            timestamp: self.snapshot,
        }
    }
}

impl Manifest {
    pub fn stored_bytes(&self) -> u64 {
        bytes_of(&self.objects)
    }

    /// Returns the timestamp up to which the backup holds the commits of its cluster.
    ///
    /// The snapshot of a rescue cannot serve, because it is the end of a whole range of timestamps that the cluster had reserved.
    pub(crate) fn covered_until(&self) -> u64 {
        if self.head.is_rescue() {
            self.rescued_until.unwrap_or(self.totals.newest_commit)
        } else {
            self.head.snapshot
        }
    }
}

/// The sum saturates, because the sizes come from a file and may not have been compared with the objects yet.
pub(crate) fn bytes_of(objects: &[ObjectEntry]) -> u64 {
    objects.iter().map(|object| object.bytes).fold(0, u64::saturating_add)
}

impl Totals {
    pub(crate) fn of(pairs: &[u8]) -> Result<Self, String> {
        let (mut totals, mut digest) = (Totals::default(), StateDigest::default());
        for pair in LivePair::all_in(pairs) {
            let pair = pair.map_err(|_| "its pairs are cut short")?;
            digest.add_pair(&pair);
            totals.nodes += u64::from(key::is_node(pair.key));
            totals.relationships += u64::from(key::is_locator(pair.key));
            totals.newest_commit = totals.newest_commit.max(pair.commit_ts.0);
        }
        Ok(Totals {
            bytes: pairs.len() as u64,
            digest: Hash(digest.bytes()),
            ..totals
        })
    }

    pub(crate) fn add(&mut self, other: &Totals) {
        let mut digest = StateDigest::from_bytes(self.digest.0);
        digest.add_sum(StateDigest::from_bytes(other.digest.0));
        *self = Totals {
            nodes: self.nodes.saturating_add(other.nodes),
            relationships: self.relationships.saturating_add(other.relationships),
            bytes: self.bytes.saturating_add(other.bytes),
            newest_commit: self.newest_commit.max(other.newest_commit),
            digest: Hash(digest.bytes()),
        };
    }
}

impl Hash {
    pub(crate) fn of(bytes: &[u8]) -> Self {
        Hash(*blake3::hash(bytes).as_bytes())
    }
}

impl From<Hash> for String {
    fn from(hash: Hash) -> String {
        HEXLOWER.encode(&hash.0)
    }
}

impl TryFrom<String> for Hash {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let bytes = HEXLOWER
            .decode(text.as_bytes())
            .ok()
            .and_then(|bytes| bytes.try_into().ok());
        bytes.map(Hash).ok_or("a hash has 64 hex digits")
    }
}

fn to_base64<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&BASE64.encode(bytes))
}

fn from_base64<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
    let text = String::deserialize(deserializer)?;
    BASE64.decode(text.as_bytes()).map_err(D::Error::custom)
}

pub fn encode(content: &impl Serialize) -> Vec<u8> {
    let versioned = Versioned {
        format: FORMAT,
        content,
    };
    with_checksum(&serde_json::to_string(&versioned).expect("every field has a JSON form"))
}

pub fn with_checksum(content: &str) -> Vec<u8> {
    let checksum = String::from(Hash::of(content.as_bytes()));
    [BEFORE_CHECKSUM, &checksum, BEFORE_CONTENT, content, END]
        .concat()
        .into_bytes()
}

/// Why a manifest is not read.
#[derive(Debug, PartialEq, Eq)]
pub enum Unreadable {
    Damaged,
    OfLaterRelease,
}

pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Unreadable> {
    #[derive(Deserialize)]
    struct Level {
        level: u32,
    }
    let checked = || {
        let inner = str::from_utf8(bytes)
            .ok()?
            .strip_prefix(BEFORE_CHECKSUM)?
            .strip_suffix(END)?;
        let (checksum, content) = inner.split_once(BEFORE_CONTENT)?;
        (checksum == String::from(Hash::of(content.as_bytes()))).then_some(content)
    };
    let content = checked().ok_or(Unreadable::Damaged)?;
    let versions: Versioned<Level> = serde_json::from_str(content).map_err(|_| Unreadable::OfLaterRelease)?;
    if versions.format > FORMAT || versions.content.level > LEVEL {
        return Err(Unreadable::OfLaterRelease);
    }
    serde_json::from_str(content).map_err(|_| Unreadable::Damaged)
}
