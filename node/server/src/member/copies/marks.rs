//! What marks a disk has had, and the newest of each other member: one small file beside the identity record.
//!
//! A build that knows nothing of marks passes the file over.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use kotoba_raft::LogPosition;
use kotoba_state::ids::MemberId;
use serde::{Deserialize, Serialize};

use super::volume::VolumeIdentity;
use crate::member::directory::write_durably;

/// The format this build writes; a record of a later one is refused.
const FORMAT: u32 = 1;
const FILE_NAME: &str = "marks.json";
/// Numbers that are kept of a disk's last marks: a member that has missed more of them judges by their count alone.
const KEPT_NUMBERS: usize = 64;
/// A repair raises the count by this much, which also puts it above the marks that only absent members know.
const COUNTS_OF_A_REPAIR: u64 = 1 << 32;

/// Why the marks cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum MarksError {
    #[error("read the marks of this disk, {path}")]
    Read {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error(
        "the marks of this disk, {path}, are damaged: if a majority of the other members is healthy, remove the \
         whole data directory to join again as a new member. Do this for one member at a time"
    )]
    Damaged {
        path: PathBuf,
        #[source]
        source: serde_json::Error,
    },
    #[error("the marks of this disk, {path}, have format {format}, this build knows {FORMAT}: start a newer build")]
    Format { path: PathBuf, format: u32 },
}

/// One mark: only the disk that was given it, and copies made later, know its number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    pub count: u64,
    pub number: u64,
}

/// The marks of one disk, as it knows them itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct History {
    /// How many there were.
    pub count: u64,
    /// Of the last ones, the newest at the end.
    pub numbers: Vec<u64>,
    /// The last frame that the log had at each of the last marks, by the mark's count.
    #[serde(default)]
    pub frames_at_starts: BTreeMap<u64, u64>,
}

impl History {
    fn add(&mut self, number: u64, frame: u64) {
        self.count += 1;
        self.frames_at_starts.insert(self.count, frame);
        if self.frames_at_starts.len() > KEPT_NUMBERS {
            self.frames_at_starts.pop_first();
        }
        self.numbers.push(number);
        let old = self.numbers.len().saturating_sub(KEPT_NUMBERS);
        self.numbers.drain(..old);
    }

    fn newest(&self) -> Option<Mark> {
        let number = *self.numbers.last()?;
        Some(Mark {
            count: self.count,
            number,
        })
    }

    /// Whether the disk with this history was given that mark, as far as it remembers.
    fn has(&self, mark: Mark) -> bool {
        let Some(since) = self.count.checked_sub(mark.count) else {
            return false;
        };
        let since = usize::try_from(since).unwrap_or(usize::MAX);
        let number = self.numbers.iter().rev().nth(since);
        number.is_none_or(|number| *number == mark.number)
    }

    /// Returns whether the log of this disk had reached a position before the member's next start.
    fn has_reached(&self, seen: LogPosition) -> bool {
        let mut later_starts = self.frames_at_starts.range(seen.start.saturating_add(1)..);
        seen.start <= self.count && later_starts.next().is_none_or(|(_, frame)| seen.frame <= *frame)
    }
}

/// The file's content.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Record {
    format: u32,
    own: History,
    others: BTreeMap<MemberId, Mark>,
    /// The disk was found to be an older copy, and has not caught up yet.
    #[serde(default)]
    is_older: bool,
    /// The disk has committed entries that the cluster has replaced by others.
    #[serde(default)]
    has_other_history: bool,
    /// The volume on which the member has last served.
    #[serde(default)]
    volume: VolumeIdentity,
}

/// The marks; the file behind them is written before a change is told to anyone.
#[derive(Debug)]
pub struct Marks {
    path: PathBuf,
    record: Record,
}

impl Marks {
    /// Reads them; a directory without any is one of an older build, or new.
    pub fn open(directory: &Path) -> Result<Self, MarksError> {
        let path = directory.join(FILE_NAME);
        let record = match std::fs::read(&path) {
            Ok(bytes) => decode(&path, &bytes)?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => Record {
                format: FORMAT,
                own: History::default(),
                others: BTreeMap::new(),
                is_older: false,
                has_other_history: false,
                volume: VolumeIdentity::default(),
            },
            Err(source) => return Err(MarksError::Read { path, source }),
        };
        Ok(Marks { path, record })
    }

    pub fn own(&self) -> &History {
        &self.record.own
    }

    pub fn is_older(&self) -> bool {
        self.record.is_older
    }

    pub fn has_other_history(&self) -> bool {
        self.record.has_other_history
    }

    pub(super) fn volume(&self) -> &VolumeIdentity {
        &self.record.volume
    }

    /// Blocks.
    pub(super) fn set_volume(&mut self, volume: VolumeIdentity) -> io::Result<()> {
        self.change(|record| record.volume = volume)
    }

    /// Gives this disk another mark, at a start at which its log ends with this frame. Blocks.
    pub fn mark(&mut self, number: u64, frame: u64) -> io::Result<()> {
        self.change(|record| record.own.add(number, frame))
    }

    /// Gives an older copy a history that contradicts nothing which the others have seen. `seen_count` is the highest count that
    /// they know. Blocks.
    pub fn mark_for_repair(&mut self, number: u64, seen_count: u64) -> io::Result<()> {
        self.change(|record| {
            record.own = History {
                count: record.own.count.max(seen_count).saturating_add(COUNTS_OF_A_REPAIR),
                ..History::default()
            };
            record.own.add(number, u64::MAX);
        })
    }

    /// Blocks.
    pub fn set_older(&mut self, is_older: bool) -> io::Result<()> {
        self.change(|record| record.is_older = is_older)
    }

    /// Blocks.
    pub fn note_other_history(&mut self) -> io::Result<()> {
        self.change(|record| record.has_other_history = true)
    }

    fn change(&mut self, change: impl FnOnce(&mut Record)) -> io::Result<()> {
        let mut record = self.record.clone();
        change(&mut record);
        self.write(record)
    }

    /// Returns whether another member's disk lacks its newest mark that is known here, or the position at which it was last seen.
    pub fn is_superseded(&self, member: MemberId, told: &History, seen: Option<LogPosition>) -> bool {
        let known = self.record.others.get(&member);
        known.is_some_and(|known| !told.has(*known)) || seen.is_some_and(|seen| !told.has_reached(seen))
    }

    /// Takes note of the newest mark of another member's disk, which must not be superseded. Blocks.
    ///
    /// What a full disk does not take is known until the end of the process.
    pub fn hear(&mut self, member: MemberId, told: &History) {
        let known = self.record.others.get(&member).copied();
        let Some(newest) = told.newest().filter(|newest| Some(*newest) != known) else {
            return;
        };
        let mut record = self.record.clone();
        record.others.insert(member, newest);
        if let Err(error) = self.write(record.clone()) {
            tracing::warn!(%member, %error, "the mark of another member's disk cannot be written down");
            self.record = record;
        }
    }

    fn write(&mut self, record: Record) -> io::Result<()> {
        let bytes = serde_json::to_vec(&record).expect("a record of numbers always encodes");
        write_durably(&self.path, &bytes)?;
        self.record = record;
        Ok(())
    }
}

fn decode(path: &Path, bytes: &[u8]) -> Result<Record, MarksError> {
    #[derive(Deserialize)]
    struct Header {
        format: u32,
    }
    let damaged = |source| MarksError::Damaged {
        path: path.to_owned(),
        source,
    };
    let header: Header = serde_json::from_slice(bytes).map_err(damaged)?;
    match header.format {
        FORMAT => serde_json::from_slice(bytes).map_err(damaged),
        format => Err(MarksError::Format {
            path: path.to_owned(),
            format,
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMBER: MemberId = MemberId(2);

    /// A member's disk, and what another member knows of it.
    struct Disks {
        directories: [tempfile::TempDir; 2],
        disk: Marks,
        other: Marks,
    }

    fn disks() -> Disks {
        let directories = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
        let [disk, other] = directories.each_ref().map(|path| Marks::open(path.path()).unwrap());
        Disks {
            directories,
            disk,
            other,
        }
    }

    /// The marks of a copy of this disk, as it is now.
    fn copy(disk: &Marks) -> History {
        disk.own().clone()
    }

    fn is_superseded(other: &Marks, told: &History) -> bool {
        other.is_superseded(MEMBER, told, None)
    }

    #[test]
    fn a_disk_that_goes_on_is_heard_also_where_marks_were_missed() {
        let Disks {
            mut disk,
            mut other,
            directories: _kept,
        } = disks();
        for number in 0..200 {
            disk.mark(number, 0).unwrap();
            if number % 70 == 0 {
                assert!(!is_superseded(&other, disk.own()));
                other.hear(MEMBER, disk.own());
                assert!(!is_superseded(&other, disk.own()), "told again");
            }
        }
        assert!(!is_superseded(&other, disk.own()));
    }

    #[test]
    fn an_older_copy_is_found_out_however_often_it_is_started() {
        let Disks {
            mut disk,
            mut other,
            directories: _kept,
        } = disks();
        disk.mark(1, 0).unwrap();
        let mut older = copy(&disk);
        disk.mark(2, 0).unwrap();
        other.hear(MEMBER, disk.own());
        for number in 10..20 {
            older.add(number, 0);
            assert!(is_superseded(&other, &older));
        }
        assert!(!is_superseded(&other, disk.own()), "the true disk is not harmed");
    }

    #[test]
    fn a_copy_that_lacks_one_frame_is_found_out_until_it_is_marked_for_its_repair() {
        let Disks {
            mut disk,
            mut other,
            directories: _kept,
        } = disks();
        disk.mark(1, 10).unwrap();
        other.hear(MEMBER, disk.own());
        let seen_at = |start, frame| Some(LogPosition { start, frame });
        assert!(
            !other.is_superseded(MEMBER, disk.own(), seen_at(1, 500)),
            "it still runs"
        );

        // Its log grows past the lost frame after the first start.
        for (number, frame) in [(2, 499), (3, 800)] {
            disk.mark(number, frame).unwrap();
            assert!(!other.is_superseded(MEMBER, disk.own(), seen_at(1, 499)));
            assert!(other.is_superseded(MEMBER, disk.own(), seen_at(1, 500)));
        }
        assert!(other.is_superseded(MEMBER, disk.own(), seen_at(4, 1)));

        disk.mark_for_repair(4, 5 << 32).unwrap();
        assert!(!other.is_superseded(MEMBER, disk.own(), seen_at(5 << 32, 1)));
        assert!(!other.is_superseded(MEMBER, disk.own(), seen_at(1, 500)));
        assert!(!other.is_superseded(MEMBER, disk.own(), seen_at(90, 9_000)));
    }

    #[test]
    fn marks_survive_a_restart_and_a_later_format_is_refused() {
        let directory = tempfile::tempdir().unwrap();
        let mut marks = Marks::open(directory.path()).unwrap();
        marks.mark(u64::MAX, 7).unwrap();
        marks.hear(MEMBER, &copy(&marks));
        marks.set_older(true).unwrap();
        assert_eq!(Marks::open(directory.path()).unwrap().record, marks.record);
        let file = directory.path().join(FILE_NAME);
        std::fs::write(&file, b"{\"format\":9}").unwrap();
        assert!(matches!(Marks::open(directory.path()), Err(MarksError::Format { .. })));
        std::fs::write(&file, b"{\"format\":1").unwrap();
        assert!(matches!(Marks::open(directory.path()), Err(MarksError::Damaged { .. })));
    }
}
