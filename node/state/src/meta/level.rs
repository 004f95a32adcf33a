//! The format level: what all members can read, and so what any of them may write. It only rises.
//!
//! | level | adds |
//! |---|---|
//! | 0 | the first release, which does not know of levels |
//! | 1 | the commands `RaiseLevel` and `SetSchema` with their rows; keys of indexes; cursors with a checksum; holds and restores; users |
//! | 2 | the commands `AnnounceAddresses`, `SetScale`, `InitializeScale`, `Plan`, `SetRegions`, `SetZone` and `JoinAsReadReplica`, with their rows; the change `AddUsers`; advisory locks; the command `Stage`; the call `RunFragment`; the timeline, change rows, and the commands for streams, followers and read-only clusters; splits |
//! | 3 | vote requests that name the leader of a transfer; the history of the schema, and batches that say so; latched keys beside a read index; read indexes beside timestamps; the commands `Batch` and `GatherLeaders`, with its row; copies of the markers of indexes; backups in more ranges than the founding partitions; the request `Fetch`, and written keys beside a read index; state files of blocks, the command `NoteBlocks` with its row, and records without content ids; the command `Database` and the changes of roles and issuers, with their rows, and the keys of databases; the command `ChooseProjectionHost` with its row, and the call `AskProjectionHost`; vectors and UUIDs as values; the command `NoteFoundingLevel` with its row |
//! | 4 | the partition command `Purge`, and the phase `Purging` of a database with its command; the command `SetLocation` with its rows; merges, and splits into more than two partitions, with their commands, requests and row; large values beside their records; schemas with options, expiry, jobs and triggers; drops that keep denials; the options of issuers with their changes and row, and keys of P-384 and Ed25519; further analyzers; the keys of authors with their change rows, and the request `LastChange`; the privilege `IMPERSONATE` |
//! | 5 | the command `FoundAccess`; indexes with strict expiry. This level is not released, so every new format belongs to it |

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::catalogue::{Catalogue, MemberState};
use super::command::Answer;
use crate::ids::MemberId;

/// This build reads all levels up to this one.
pub const LEVEL: u32 = 5;
pub const LEVEL_OF_ACCESS: u32 = 1;
pub const LEVEL_OF_BACKUPS: u32 = 1;
pub const LEVEL_OF_INDEXES: u32 = 1;
pub const LEVEL_OF_CHECKED_CURSORS: u32 = 1;
pub const LEVEL_OF_ADDRESSES: u32 = 2;
pub const LEVEL_OF_SCALING: u32 = 2;
pub const LEVEL_OF_LOCKS: u32 = 2;
pub const LEVEL_OF_LOCAL_READS: u32 = 2;
pub const LEVEL_OF_BACKWARD_SCANS: u32 = 2;
pub const LEVEL_OF_FRAGMENTS: u32 = 2;
pub const LEVEL_OF_PACKED_LISTS: u32 = 2;
pub const LEVEL_OF_CLAIMS: u32 = 2;
pub const LEVEL_OF_LARGE_TRANSACTIONS: u32 = 2;
pub const LEVEL_OF_IMPORTED_USERS: u32 = 2;
/// The order of regions, and read replicas.
pub const LEVEL_OF_REGIONS: u32 = 2;
/// The timeline, the change stream, followers and read-only clusters.
pub const LEVEL_OF_CHANGES: u32 = 2;
/// More than 256 indexes and constraints, and constraints on types.
pub const LEVEL_OF_LARGE_SCHEMAS: u32 = 2;
/// A vote request names the leader that has transferred its leadership.
pub const LEVEL_OF_NAMED_TRANSFERS: u32 = 3;
/// Every change of the indexes and constraints has a timestamp.
pub const LEVEL_OF_SCHEMA_HISTORY: u32 = 3;
/// A read index comes with the keys that are latched.
pub const LEVEL_OF_LATCHED_KEYS: u32 = 3;
/// One entry of a partition's log can hold several commands.
pub const LEVEL_OF_BATCHES: u32 = 3;
/// The catalogue says whether the leaders of a small cluster stand on one member.
pub const LEVEL_OF_GATHERED_LEADERS: u32 = 3;
/// A new cluster may have one partition. Partitions that come from splits get markers, and a backup divides a partition.
pub const LEVEL_OF_ONE_PARTITION: u32 = 3;
/// Every writer enforces a dropped constraint until its fence is written.
pub const LEVEL_OF_FENCED_DROPS: u32 = 3;
/// A leader gives extracts of its node cache to other members, and tells them which keys were written since.
pub const LEVEL_OF_FETCHES: u32 = 3;
/// State files hold blocks. Records omit their content ids once all files do.
pub const LEVEL_OF_BLOCKS: u32 = 3;
/// Partitions count relationships by label, and list the nodes that have a type of relationship.
pub const LEVEL_OF_SUMMARIES: u32 = 3;
/// A new text index also has entries that searches for substrings use.
pub const LEVEL_OF_SUBSTRINGS: u32 = 3;
/// A full-text index can have the analyzer of a European language other than English. A vector index can have a
/// quantization type and an expansion factor.
pub const LEVEL_OF_SEARCH_OPTIONS: u32 = 3;
/// A cluster has several databases, roles with privileges, and issuers of tokens.
pub const LEVEL_OF_DATABASES: u32 = 3;
/// A database that is dropped on full disks is purged.
pub const LEVEL_OF_PURGES: u32 = 4;
/// The catalogue knows the hosts of the members, and placement keeps copies apart by them.
pub const LEVEL_OF_HOSTS: u32 = 4;
/// The large values of nodes are stored beside their records.
pub const LEVEL_OF_LARGE_VALUES: u32 = 4;
/// Partitions can be merged, and a split can have more than two children.
pub const LEVEL_OF_MERGES: u32 = 4;
/// A database has options. A denial outlasts its database. An issuer has options, and keys of further types.
///
/// A cluster that is founded at this level also has stricter defaults for new users and for the audit log.
pub const LEVEL_OF_TENANTS: u32 = 4;
/// The change stream has the users and the metadata of transactions, and partitions tell their last change.
pub const LEVEL_OF_AUTHORS: u32 = 4;
/// A role can have the privilege to impersonate users.
pub const LEVEL_OF_IMPERSONATION: u32 = 4;
/// One member holds the projections of the graph algorithms for all others.
pub const LEVEL_OF_PROJECTIONS: u32 = 3;
/// A value can be a vector or a UUID.
pub const LEVEL_OF_VECTORS: u32 = 3;
/// A cluster that is founded at this level reports a version of Neo4j that has Cypher 25.
pub const LEVEL_OF_CYPHER_25: u32 = 3;
/// In a cluster that is founded at this level, a new user has no role until one is granted.
pub const LEVEL_OF_USERS_WITHOUT_ROLES: u32 = 5;
/// The founding can store a policy and a first user.
pub const LEVEL_OF_CLOSED_FOUNDING: u32 = 5;
/// A new index with expiry also deletes times without a zone, and refuses values that cannot expire.
pub const LEVEL_OF_STRICT_EXPIRY: u32 = 5;
/// The history of the schema has the owners of all jobs.
pub const LEVEL_OF_RECORDED_OWNERS: u32 = 5;

/// The definitions of indexes and constraints, in the graph's own form.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredSchema {
    /// Counts its changes; 0 before the first.
    pub revision: u64,
    #[serde(with = "serde_bytes")]
    pub bytes: Vec<u8>,
}

impl Catalogue {
    /// Those that are not removed.
    pub fn current_members(&self) -> impl Iterator<Item = MemberId> + '_ {
        let current = self
            .members
            .values()
            .filter(|member| member.state != MemberState::Removed);
        current.map(|member| member.id)
    }

    pub(super) fn raise_level(&mut self, level: u32, fenced: &BTreeSet<MemberId>) -> Result<Answer, Refusal> {
        let unfenced = self.current_members().find(|member| !fenced.contains(member));
        match unfenced {
            _ if level <= self.level => {}
            Some(member) => return Err(format!("member {member} has not written the fence of level {level}")),
            None => self.level = level,
        }
        Ok(Answer::Done)
    }

    pub(super) fn set_schema(&mut self, schema: &StoredSchema) -> Result<Answer, Refusal> {
        self.refuse_while_loading()?;
        if self.schema.revision + 1 != schema.revision && self.schema != *schema {
            return Err("the schema was changed meanwhile".to_owned());
        }
        self.schema.clone_from(schema);
        Ok(Answer::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::meta::Command;
    use crate::meta::command::{Proposed, decode};

    #[test]
    fn the_bytes_of_level_1_are_frozen() {
        let schema = StoredSchema {
            revision: 3,
            bytes: vec![7, 8],
        };
        assert_eq!(decode(&[1, 3, 2, 7, 8]), Ok(schema.clone()));
        let (level, fenced) = (1, BTreeSet::from([MemberId(1), MemberId(4)]));
        for (bytes, command) in [
            (&[1, 22, 1, 2, 1, 4], Command::RaiseLevel { level, fenced }),
            (&[1, 23, 3, 2, 7, 8], Command::SetSchema(schema)),
        ] {
            assert_eq!(Proposed::decode(bytes).unwrap().command, command);
        }
    }

    #[test]
    fn a_schema_is_set_once_for_each_revision() {
        let schema = |revision, byte| StoredSchema {
            revision,
            bytes: vec![byte],
        };
        let mut catalogue = Catalogue::default();
        let changes = [schema(1, 1), schema(1, 1), schema(1, 2), schema(3, 2), schema(2, 2)];
        assert_eq!(
            changes.map(|schema| catalogue.set_schema(&schema).is_ok()),
            [true, true, false, false, true]
        );
    }
}
