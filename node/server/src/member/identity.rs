//! The identity record: which disk this is, and which member of which cluster it belongs to.
//!
//! Written before it is answered to anyone. A record that exists and cannot be read stops the process:
//! an unreadable disk must never look like an empty one.

use std::io;
use std::path::{Path, PathBuf};

use kotoba_state::ids::{MemberId, ReplicaId};
use kotoba_state::meta::LEVEL;
use serde::{Deserialize, Serialize};

use super::directory::write_durably;

const FIRST_FORMAT: u32 = 1;
/// Of a record with a fence. The first release knows no fence, and refuses this format.
const FORMAT: u32 = 2;
const FILE_NAME: &str = "identity.json";

/// Why the identity record cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    #[error("read the identity record {path}")]
    Read {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error(
        "the identity record {path} is damaged; the disk is not opened as an empty one: restore the file, or, while a majority \
         of the other members is healthy, remove the whole data directory to come back as a new member, one member at a time"
    )]
    Damaged {
        path: PathBuf,
        #[source]
        source: serde_json::Error,
    },
    #[error("the identity record {path} has format {format}, this build knows {FORMAT}: start a newer build")]
    Format { path: PathBuf, format: u32 },
    #[error(
        "the data beside {path} has format level {level}, but this build reads only up to level {LEVEL}: start the \
         release that the other members run; a finished upgrade cannot be rolled back"
    )]
    Level { path: PathBuf, level: u32 },
    #[error("write the identity record {path}")]
    Write {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error(
        "this disk holds member {member} of cluster {cluster_id}, and cannot be used for another member; to make it a new member, remove its data directory"
    )]
    Foreign { cluster_id: String, member: MemberId },
    #[error(
        "this data directory belongs to a read replica, and cannot become a voting member: start it with --read-replica, or \
         use an empty data directory"
    )]
    IsReadReplica,
    #[error(
        "this data directory belongs to a voting member, and cannot become a read replica: start it without --read-replica, or \
         use an empty data directory"
    )]
    IsVotingMember,
    #[error("this disk is {actual}, not {asked}: the call was meant for another one")]
    OtherDisk { actual: String, asked: String },
    #[error(
        "the data directory {path} holds stores but no identity record; restore the record from where the directory came from, \
         or, while a majority of the other members is healthy, remove the whole directory to come back as a new member, one \
         member at a time"
    )]
    Missing { path: PathBuf },
}

/// The record as it is on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Record {
    format: u32,
    disk_id: String,
    assignment: Option<Assignment>,
    /// The member was removed from its cluster: this disk is of no use any more.
    #[serde(default)]
    removed: bool,
    /// The fence: a build that does not read this format level does not start here.
    #[serde(default)]
    level: u32,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    read_replica: bool,
}

/// Membership of a cluster, once given and never changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    pub cluster_id: String,
    pub member: MemberId,
    /// This member's replica of the meta group.
    pub meta_replica: ReplicaId,
    /// Where the others were when this was written; the catalogue knows better once it is here.
    pub peers: Vec<PeerAddress>,
    /// Present on the member that founds the cluster, until the founding is in the meta group's log.
    pub founding: Option<Founding>,
}

/// Another member's address, by its id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerAddress {
    pub member: MemberId,
    pub address: String,
}

/// What the founder still has to do: start the meta group with these voters, and log this command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Founding {
    pub meta_voters: Vec<(ReplicaId, MemberId)>,
    pub command: kotoba_state::meta::Command,
    /// All first members have written the fence of this format level.
    #[serde(default)]
    pub level: u32,
    /// The request named no replication factor.
    #[serde(default)]
    pub is_factor_automatic: bool,
    /// The request named no number of partitions.
    #[serde(default)]
    pub is_count_automatic: bool,
    /// The first policy and user of a closed cluster.
    #[serde(default)]
    pub access: Option<kotoba_state::meta::AccessChange>,
}

/// The identity of this disk; the file behind it is written before a change is seen here.
#[derive(Debug)]
pub struct Identity {
    path: PathBuf,
    record: Record,
}

impl Identity {
    /// Reads the record, or makes one with a fresh disk id in an empty directory.
    pub fn open(directory: &Path, fresh_disk_id: impl FnOnce() -> String) -> Result<Self, IdentityError> {
        match Self::read(directory) {
            Err(IdentityError::Read { path, source }) if source.kind() == io::ErrorKind::NotFound => {
                Self::create(directory, path, fresh_disk_id())
            }
            read => read,
        }
    }

    /// Makes none where it is missing.
    pub fn read(directory: &Path) -> Result<Self, IdentityError> {
        let path = directory.join(FILE_NAME);
        match std::fs::read(&path) {
            Ok(bytes) => decode(&path, &bytes).map(|record| Identity { path, record }),
            Err(source) => Err(IdentityError::Read { path, source }),
        }
    }

    fn create(directory: &Path, path: PathBuf, disk_id: String) -> Result<Self, IdentityError> {
        if directory.join("log").exists() || directory.join("replicas").exists() {
            return Err(IdentityError::Missing {
                path: directory.to_owned(),
            });
        }
        let record = Record {
            format: FIRST_FORMAT,
            level: 0,
            disk_id,
            assignment: None,
            removed: false,
            read_replica: false,
        };
        let mut identity = Identity { path, record };
        identity.write(identity.record.clone())?;
        Ok(identity)
    }

    pub fn disk_id(&self) -> &str {
        &self.record.disk_id
    }

    pub fn assignment(&self) -> Option<&Assignment> {
        self.record.assignment.as_ref()
    }

    /// Makes this the disk of a read replica or of a voting member. A disk that belongs to a cluster keeps its purpose.
    pub fn set_purpose(&mut self, read_replica: bool) -> Result<(), IdentityError> {
        match (self.record.read_replica, self.record.assignment.is_some()) {
            (purpose, _) if purpose == read_replica => Ok(()),
            (true, true) => Err(IdentityError::IsReadReplica),
            (false, true) => Err(IdentityError::IsVotingMember),
            (_, false) => self.write(Record {
                read_replica,
                ..self.record.clone()
            }),
        }
    }

    /// Binds this disk to a member; the same assignment again is fine, another one is refused.
    pub fn assign(&mut self, disk_id: &str, assignment: Assignment, fence: u32) -> Result<(), IdentityError> {
        if disk_id != self.record.disk_id {
            return Err(IdentityError::OtherDisk {
                actual: self.record.disk_id.clone(),
                asked: disk_id.to_owned(),
            });
        }
        if let Some(existing) = &self.record.assignment {
            return match is_same_member(existing, &assignment) {
                true => self.write_fence(fence),
                false => Err(IdentityError::Foreign {
                    cluster_id: existing.cluster_id.clone(),
                    member: existing.member,
                }),
            };
        }
        self.write_fence(fence)?;
        let mut record = self.record.clone();
        record.assignment = Some(assignment);
        self.write(record)
    }

    /// Whether the member was removed from its cluster.
    pub fn is_removed(&self) -> bool {
        self.record.removed
    }

    /// Notes, for ever, that the member was removed.
    pub fn note_removal(&mut self) -> Result<(), IdentityError> {
        let record = Record {
            removed: true,
            ..self.record.clone()
        };
        self.write(record)
    }

    pub fn fence(&self) -> u32 {
        self.record.level
    }

    /// A fence is never lowered.
    pub fn write_fence(&mut self, level: u32) -> Result<(), IdentityError> {
        check_level(&self.path, level)?;
        if level <= self.record.level {
            return Ok(());
        }
        self.write(Record {
            format: FORMAT,
            level,
            ..self.record.clone()
        })
    }

    /// The founding is in the log: nothing is left to do at the next start.
    pub fn finish_founding(&mut self) -> Result<(), IdentityError> {
        let mut record = self.record.clone();
        if let Some(assignment) = &mut record.assignment {
            assignment.founding = None;
        }
        self.write(record)
    }

    fn write(&mut self, record: Record) -> Result<(), IdentityError> {
        let bytes = serde_json::to_vec_pretty(&record).expect("a record of strings and numbers always encodes");
        write_durably(&self.path, &bytes).map_err(|source| IdentityError::Write {
            path: self.path.clone(),
            source,
        })?;
        self.record = record;
        Ok(())
    }
}

fn is_same_member(a: &Assignment, b: &Assignment) -> bool {
    a.cluster_id == b.cluster_id && a.member == b.member && a.meta_replica == b.meta_replica
}

fn check_level(path: &Path, level: u32) -> Result<(), IdentityError> {
    let path = path.to_owned();
    match level <= LEVEL {
        true => Ok(()),
        false => Err(IdentityError::Level { path, level }),
    }
}

fn decode(path: &Path, bytes: &[u8]) -> Result<Record, IdentityError> {
    #[derive(Deserialize)]
    struct Header {
        format: u32,
        #[serde(default)]
        level: u32,
    }
    let damaged = |source| IdentityError::Damaged {
        path: path.to_owned(),
        source,
    };
    let header: Header = serde_json::from_slice(bytes).map_err(damaged)?;
    check_level(path, header.level)?;
    if !(FIRST_FORMAT..=FORMAT).contains(&header.format) {
        return Err(IdentityError::Format {
            path: path.to_owned(),
            format: header.format,
        });
    }
    serde_json::from_slice(bytes).map_err(damaged)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assignment(cluster: &str, member: u64) -> Assignment {
        Assignment {
            cluster_id: cluster.to_owned(),
            member: MemberId(member),
            meta_replica: ReplicaId(member),
            peers: vec![],
            founding: None,
        }
    }

    #[test]
    fn an_assignment_survives_a_restart_and_is_never_replaced() {
        let dir = tempfile::tempdir().unwrap();
        let mut identity = Identity::open(dir.path(), || "disk-1".into()).unwrap();
        identity.assign("disk-1", assignment("a", 1), 0).unwrap();
        let mut again = Identity::open(dir.path(), || "disk-2".into()).unwrap();
        assert_eq!(again.disk_id(), "disk-1");
        assert_eq!(again.assignment(), Some(&assignment("a", 1)));
        again.assign("disk-1", assignment("a", 1), 0).unwrap();
        assert!(matches!(
            again.assign("disk-1", assignment("b", 1), 0),
            Err(IdentityError::Foreign { .. })
        ));
        assert!(matches!(
            again.assign("disk-1", assignment("a", 2), 0),
            Err(IdentityError::Foreign { .. })
        ));
    }

    #[test]
    fn a_removal_survives_a_restart() {
        let dir = tempfile::tempdir().unwrap();
        let mut identity = Identity::open(dir.path(), || "disk-1".into()).unwrap();
        identity.assign("disk-1", assignment("a", 1), 0).unwrap();
        assert!(!Identity::open(dir.path(), || "x".into()).unwrap().is_removed());
        identity.note_removal().unwrap();
        assert!(Identity::open(dir.path(), || "x".into()).unwrap().is_removed());
    }

    #[test]
    fn a_fence_survives_a_restart_and_one_that_is_too_high_keeps_this_build_out() {
        let dir = tempfile::tempdir().unwrap();
        let (open, path) = (
            || Identity::open(dir.path(), || "disk-1".into()),
            dir.path().join(FILE_NAME),
        );
        for level in [LEVEL, 0] {
            open().unwrap().write_fence(level).unwrap();
            assert_eq!(open().unwrap().fence(), LEVEL);
        }
        assert!(open().unwrap().write_fence(LEVEL + 1).is_err());
        let text = std::fs::read_to_string(&path).unwrap();
        std::fs::write(&path, text.replace(&format!("\"level\": {LEVEL}"), "\"level\": 99")).unwrap();
        assert!(open().unwrap_err().to_string().contains("format level 99"));
    }

    #[test]
    fn an_assignment_for_another_disk_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let mut identity = Identity::open(dir.path(), || "disk-1".into()).unwrap();
        let error = identity.assign("disk-9", assignment("a", 1), 0).unwrap_err();
        assert!(matches!(error, IdentityError::OtherDisk { .. }));
    }

    #[test]
    fn a_damaged_record_is_never_opened_as_an_empty_disk() {
        let dir = tempfile::tempdir().unwrap();
        Identity::open(dir.path(), || "disk-1".into()).unwrap();
        std::fs::write(dir.path().join(FILE_NAME), b"{\"format\":1,").unwrap();
        assert!(matches!(
            Identity::open(dir.path(), || "x".into()),
            Err(IdentityError::Damaged { .. })
        ));
        std::fs::write(dir.path().join(FILE_NAME), b"{\"format\":9}").unwrap();
        assert!(matches!(
            Identity::open(dir.path(), || "x".into()),
            Err(IdentityError::Format { .. })
        ));
    }

    #[test]
    fn stores_without_a_record_are_never_opened_as_an_empty_disk() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("log"), b"x").unwrap();
        assert!(matches!(
            Identity::open(dir.path(), || "x".into()),
            Err(IdentityError::Missing { .. })
        ));
    }
}
