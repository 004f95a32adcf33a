//! One state file: a redb database with the replica's keys, and how far the log is applied in them.

use std::fs::{self, File, OpenOptions};
use std::ops::Bound;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use kotoba_state::ids::GroupId;
use redb::{
    Builder, Database, DatabaseError, Durability, ReadableDatabase, ReadableTable, StorageBackend, TableDefinition,
    WriteTransaction,
};

use super::blocks::{self, BlockReader};
use super::copy_on_write::CopyOnWrite;
use super::error::StateError;
use super::keys::{KeyTable, PinnedKeys};
use super::memtable::{Changed, Memtable, Step};
use super::search_cache::CacheBudget;
use super::sorted::{Content, write_sorted};
use crate::codec;
use crate::disk_space::DiskSpace;
use crate::gradual_delete::delete_file;
use crate::lock::lock;
use crate::retrying_file::{FileRetryingNoSpace, Patience};
use crate::types::{LogId, ReplicaKey, StoredMembership};

/// Each pair of the state is one pair of the table of keys. All releases up to format level 2 write this format.
const FORMAT_OF_PAIRS: u8 = 3;
/// The table of keys holds [`blocks`]. This format belongs to level 3.
const FORMAT_OF_BLOCKS: u8 = 4;
/// All keys of the state machine; the first byte of a key is its space.
const KEYS: TableDefinition<&[u8], &[u8]> = TableDefinition::new("keys");
/// What Raft needs to know of them.
const RAFT: TableDefinition<&str, &[u8]> = TableDefinition::new("raft");
const FORMAT: &str = "format";
const OWNER: &str = "owner";
const APPLIED: &str = "applied";
const MEMBERSHIP: &str = "membership";
const CONTENT: &str = "content";
/// Only a file of blocks has this row.
const UNCOMPRESSED: &str = "uncompressed";

/// How far the log is applied, and the membership as of then.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Applied {
    pub log_id: Option<LogId>,
    pub membership: StoredMembership,
}

impl Applied {
    /// One past the last applied index: 0 where nothing is applied.
    pub fn end(&self) -> u64 {
        self.log_id.map_or(0, |log_id| log_id.index() + 1)
    }
}

/// What state files are opened with.
#[derive(Clone)]
pub struct FileSettings {
    /// Each file caches so many bytes of its pages.
    pub cache_bytes: usize,
    /// The limits of the memtable above the file are multiplied by this.
    pub memtable_factor: usize,
    pub cache_budget: Arc<CacheBudget>,
    pub disk_space: Arc<dyn DiskSpace>,
    /// New files hold blocks once this is set. All files of a member share it.
    pub writes_blocks: Arc<AtomicBool>,
}

#[cfg(test)]
impl FileSettings {
    pub fn of_a_test() -> Self {
        FileSettings {
            cache_bytes: 1 << 20,
            memtable_factor: 1,
            cache_budget: CacheBudget::new(1 << 20),
            disk_space: Arc::new(()),
            writes_blocks: Arc::new(true.into()),
        }
    }
}

/// The two are equal in a file of pairs.
#[derive(Clone, Copy, Default)]
struct Sizes {
    stored: Content,
    uncompressed: Content,
}

/// An open state file. Dropped while obsolete, it deletes itself: its readers are gone then.
pub struct StateFile {
    /// None only while the file is dropped.
    database: Option<Database>,
    path: Mutex<PathBuf>,
    patience: Patience,
    obsolete: AtomicBool,
    has_blocks: bool,
    writes_blocks: Arc<AtomicBool>,
    /// As of the last transaction.
    sizes: Mutex<Sizes>,
    cache_budget: Arc<CacheBudget>,
}

impl StateFile {
    /// Creates an empty file, durably but for its name.
    pub fn create(path: &Path, key: ReplicaKey, settings: &FileSettings) -> Result<Self, StateError> {
        match fs::remove_file(path) {
            Ok(()) => {}
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            Err(error) => return Err(StateError::file(path, "removed")(error)),
        }
        let opened = File::create_new(path).and_then(|_| open_file(path));
        let opened = opened.map_err(StateError::file(path, "created"))?;
        let mut file = Self::new(opened, path, settings, false).map_err(StateError::database(path, "created"))?;
        file.has_blocks = settings.writes_blocks.load(Ordering::Acquire);
        let format = if file.has_blocks {
            FORMAT_OF_BLOCKS
        } else {
            FORMAT_OF_PAIRS
        };
        let create = || -> Result<(), redb::Error> {
            let write = file.begin_durable()?;
            {
                let mut raft = write.open_table(RAFT)?;
                raft.insert(FORMAT, [format].as_slice())?;
                raft.insert(OWNER, owner(key).as_slice())?;
            }
            write.open_table(KEYS)?;
            file.commit(write, Sizes::default())
        };
        create().map_err(StateError::database(path, "created"))?;
        Ok(file)
    }

    /// Opens a file that was created whole; anything else is damage.
    pub fn open(path: &Path, key: ReplicaKey, settings: &FileSettings) -> Result<Self, StateError> {
        let failed = StateError::file(path, "opened");
        let opened = open_file(path).and_then(|file| Ok((file.metadata()?.len(), file)));
        let (length, opened) = opened.map_err(|error| match error.kind() {
            std::io::ErrorKind::NotFound => StateError::Damaged {
                path: path.to_owned(),
                what: "it is missing".to_owned(),
            },
            _ => failed(error),
        })?;
        // One without a byte would be taken for a new one.
        if length == 0 {
            return Err(StateError::Damaged {
                path: path.to_owned(),
                what: "it is empty".to_owned(),
            });
        }
        // The meta group's state is small, and the whole member goes by it. The others are read while they serve.
        let is_checked = key.group == GroupId::Meta;
        let mut file = Self::new(opened, path, settings, is_checked).map_err(StateError::database(path, "opened"))?;
        file.check(key)?;
        file.put_into_use();
        Ok(file)
    }

    /// Opens a file that must stay as it is, and compares all of it with its checksums.
    pub fn open_unchanged(path: &Path, key: ReplicaKey, cache_bytes: usize) -> Result<Self, StateError> {
        let backend = File::open(path).and_then(CopyOnWrite::new);
        let backend = backend.map_err(StateError::file(path, "opened"))?;
        let file = Self::on_backend(
            backend,
            path,
            cache_bytes,
            CacheBudget::new(0),
            Patience::default(),
            true,
        );
        let mut file = file.map_err(StateError::database(path, "opened"))?;
        file.check(key)?;
        Ok(file)
    }

    /// Where it is checked all of it is read, and compared with its checksums.
    fn new(file: File, path: &Path, settings: &FileSettings, is_checked: bool) -> Result<Self, DatabaseError> {
        let patience = Patience::default();
        let backend = FileRetryingNoSpace::new(file, settings.disk_space.clone(), patience.clone());
        let mut file = Self::on_backend(
            backend,
            path,
            settings.cache_bytes,
            settings.cache_budget.clone(),
            patience,
            is_checked,
        )?;
        file.writes_blocks = settings.writes_blocks.clone();
        Ok(file)
    }

    fn on_backend(
        backend: impl StorageBackend,
        path: &Path,
        cache_bytes: usize,
        cache_budget: Arc<CacheBudget>,
        patience: Patience,
        is_checked: bool,
    ) -> Result<Self, DatabaseError> {
        let database = Builder::new()
            .set_cache_size(cache_bytes)
            .set_check_integrity_on_open(is_checked)
            .create_with_backend(backend)?;
        Ok(StateFile {
            database: Some(database),
            path: Mutex::new(path.to_owned()),
            patience,
            obsolete: AtomicBool::new(false),
            has_blocks: false,
            writes_blocks: Arc::default(),
            sizes: Mutex::default(),
            cache_budget,
        })
    }

    fn database(&self) -> &Database {
        self.database.as_ref().expect("only drop takes it")
    }

    /// From now on its writes wait for room on a full disk: a replica lives on it. A snapshot that does not fit fails at once,
    /// and is sent again.
    pub fn put_into_use(&self) {
        self.patience.store(true, Ordering::Relaxed);
    }

    fn check(&mut self, key: ReplicaKey) -> Result<(), StateError> {
        let path = self.path();
        let read = || -> Result<_, redb::Error> {
            let raft = self.database().begin_read()?.open_table(RAFT)?;
            let get = |name| Ok::<_, redb::Error>(raft.get(name)?.map(|value| value.value().to_vec()));
            let size = |bytes: Vec<u8>| Some(Content(u64::from_be_bytes(bytes.try_into().ok()?)));
            Ok((
                get(FORMAT)?.unwrap_or_default(),
                get(OWNER)?.unwrap_or_default(),
                get(CONTENT)?.and_then(size),
                get(UNCOMPRESSED)?.and_then(size),
            ))
        };
        let (format, found, stored, uncompressed) = read().map_err(StateError::database(&path, "read"))?;
        match format.as_slice() {
            [FORMAT_OF_PAIRS] => {}
            [FORMAT_OF_BLOCKS] => self.has_blocks = true,
            [found, ..] => {
                return Err(StateError::Format {
                    path,
                    found: *found,
                    known: [FORMAT_OF_PAIRS, FORMAT_OF_BLOCKS],
                });
            }
            [] => {
                return Err(StateError::Damaged {
                    path,
                    what: "it holds no format".to_owned(),
                });
            }
        }
        if found != owner(key) {
            return Err(StateError::Owner {
                path,
                owner: format!("{found:02x?}"),
                expected: key,
            });
        }
        let Some((stored, uncompressed)) = stored.zip(if self.has_blocks { uncompressed } else { stored }) else {
            return Err(StateError::Damaged {
                path,
                what: "it does not say how much it holds".to_owned(),
            });
        };
        *lock(&self.sizes) = Sizes { stored, uncompressed };
        Ok(())
    }

    /// Returns what its pairs or blocks take. The rest of the file is room around them.
    pub fn content_bytes(&self) -> u64 {
        lock(&self.sizes).stored.0
    }

    /// Returns what its pairs would take without blocks. A copy of the state costs in proportion to this.
    pub fn uncompressed_bytes(&self) -> u64 {
        lock(&self.sizes).uncompressed.0
    }

    pub fn has_blocks(&self) -> bool {
        self.has_blocks
    }

    /// Returns whether a new file would have another format.
    pub fn is_outdated(&self) -> bool {
        !self.has_blocks && self.writes_blocks.load(Ordering::Acquire)
    }

    pub fn cache_budget(&self) -> &Arc<CacheBudget> {
        &self.cache_budget
    }

    pub fn path(&self) -> PathBuf {
        lock(&self.path).clone()
    }

    /// What it takes on the disk: less than its length, for redb grows a file by doubling, with a hole. Blocks.
    pub fn bytes(&self) -> Result<u64, StateError> {
        /// Whatever the file system's are.
        const BLOCK_BYTES: u64 = 512;
        let path = self.path();
        let about = fs::metadata(&path).map_err(StateError::file(&path, "looked at"))?;
        Ok(about.blocks() * BLOCK_BYTES)
    }

    /// Notes that the file has another name now.
    pub fn renamed(&self, path: &Path) {
        path.clone_into(&mut lock(&self.path));
    }

    /// Deletes the file once no reader reads it any more.
    pub fn make_obsolete(&self) {
        self.obsolete.store(true, Ordering::Relaxed);
    }

    /// A transaction of a file that is being loaded: durable at the next durable one.
    fn begin_lazy(&self) -> Result<WriteTransaction, redb::Error> {
        let mut write = self.database().begin_write()?;
        write.set_durability(Durability::None)?;
        Ok(write)
    }

    /// A transaction that makes everything before it durable too. Opening the file after a crash then takes no repair.
    fn begin_durable(&self) -> Result<WriteTransaction, redb::Error> {
        let mut write = self.database().begin_write()?;
        write.set_durability(Durability::Immediate)?;
        write.set_quick_repair(true);
        Ok(write)
    }

    /// The keys as of the last checkpoint.
    pub fn keys(&self) -> Result<PinnedKeys, StateError> {
        let open = || -> Result<_, redb::Error> { Ok(self.database().begin_read()?.open_table(KEYS)?) };
        let table = open().map_err(StateError::database(&self.path(), "read"))?;
        Ok(match self.has_blocks {
            true => PinnedKeys::Blocks(BlockReader::new(table)),
            false => PinnedKeys::Pairs(table),
        })
    }

    /// How far they are.
    pub fn applied(&self) -> Result<Applied, StateError> {
        let path = self.path();
        let read = || -> Result<_, redb::Error> { read_applied(&self.database().begin_read()?.open_table(RAFT)?) };
        let applied = read().map_err(StateError::database(&path, "read"))?;
        applied.map_err(StateError::codec(&path))
    }

    /// Writes a memtable as of a step, and how far the log is applied in it, durably and all at once.
    pub fn checkpoint(&self, changes: &Memtable, step: Step, applied: &Applied) -> Result<(), redb::Error> {
        let write = self.begin_durable()?;
        let sizes = changes.with_all(step, |changes| self.write_changes(&write, changes))?;
        write_applied(&write, applied)?;
        self.commit(write, sizes)
    }

    /// Writes changes that are sorted by key into a file that is being loaded. They are durable after [`Self::finish`].
    pub fn change<'a>(&self, changes: impl Iterator<Item = Changed<'a>>) -> Result<(), redb::Error> {
        let write = self.begin_lazy()?;
        let sizes = self.write_changes(&write, changes)?;
        self.commit(write, sizes)
    }

    fn write_changes<'a>(
        &self,
        write: &WriteTransaction,
        changes: impl Iterator<Item = Changed<'a>>,
    ) -> Result<Sizes, redb::Error> {
        let (mut keys, changes) = (open_keys(write)?, Vec::from_iter(changes));
        let mut sizes = *lock(&self.sizes);
        if self.has_blocks {
            blocks::write_changes(&mut keys, &mut sizes.stored, &mut sizes.uncompressed, &changes)?;
        } else {
            write_sorted(&mut keys, &mut sizes.stored, &changes)?;
            sizes.uncompressed = sizes.stored;
        }
        Ok(sizes)
    }

    /// Adds pairs behind all that are there, lazily.
    pub fn append<B: AsRef<[u8]>>(&self, pairs: &[(B, B)]) -> Result<(), redb::Error> {
        let write = self.begin_lazy()?;
        let mut sizes = *lock(&self.sizes);
        for (key, value) in pairs {
            sizes.uncompressed.add(key.as_ref(), value.as_ref());
        }
        match self.has_blocks {
            true => append_to(open_keys(&write)?, &mut sizes.stored, &blocks::pack(pairs))?,
            false => append_to(open_keys(&write)?, &mut sizes.stored, pairs)?,
        }
        self.commit(write, sizes)
    }

    /// Makes what was appended durable, and says how far it is.
    pub fn finish(&self, applied: &Applied) -> Result<(), redb::Error> {
        let write = self.begin_durable()?;
        write_applied(&write, applied)?;
        Ok(write.commit()?)
    }

    fn commit(&self, write: WriteTransaction, sizes: Sizes) -> Result<(), redb::Error> {
        {
            let mut raft = write.open_table(RAFT)?;
            raft.insert(CONTENT, sizes.stored.0.to_be_bytes().as_slice())?;
            if self.has_blocks {
                raft.insert(UNCOMPRESSED, sizes.uncompressed.0.to_be_bytes().as_slice())?;
            }
        }
        write.commit()?;
        *lock(&self.sizes) = sizes;
        Ok(())
    }
}

impl Drop for StateFile {
    fn drop(&mut self) {
        if !self.obsolete.load(Ordering::Relaxed) {
            return;
        }
        let path = self.path();
        if let Err(error) = delete_file(&path) {
            tracing::warn!(path = %path.display(), %error, "an obsolete state file stays until the next start");
        }
        // Closing syncs the file, which may take seconds, and the last reader may be a thread of the runtime.
        self.patience.store(false, Ordering::Relaxed);
        let database = self.database.take();
        // Where no thread can be started the closure is dropped here, which closes the file as well.
        let _ = std::thread::Builder::new().spawn(move || drop(database));
    }
}

fn open_file(path: &Path) -> std::io::Result<File> {
    OpenOptions::new().read(true).write(true).open(path)
}

/// The table of keys, to write to.
fn open_keys(write: &WriteTransaction) -> Result<KeyTable<'_>, redb::Error> {
    Ok(write.open_table(KEYS)?)
}

/// A cursor at the end fills pages in order: half the file and half the time of plain inserts.
fn append_to<B: AsRef<[u8]>>(mut keys: KeyTable, content: &mut Content, pairs: &[(B, B)]) -> Result<(), redb::Error> {
    let mut end = keys.upper_bound_mut(Bound::<&[u8]>::Unbounded)?;
    for (key, value) in pairs {
        let (key, value) = (key.as_ref(), value.as_ref());
        end.insert_before(key, value)?;
        content.add(key, value);
    }
    Ok(end.close()?)
}

/// Notes in the same transaction how far its keys are.
fn write_applied(write: &WriteTransaction, applied: &Applied) -> Result<(), redb::Error> {
    let mut raft = write.open_table(RAFT)?;
    raft.insert(APPLIED, codec::to_bytes(&applied.log_id).as_slice())?;
    raft.insert(MEMBERSHIP, codec::to_bytes(&applied.membership).as_slice())?;
    Ok(())
}

fn read_applied(
    raft: &impl ReadableTable<&'static str, &'static [u8]>,
) -> Result<Result<Applied, codec::CodecError>, redb::Error> {
    let log_id = raft
        .get(APPLIED)?
        .map(|value| codec::from_bytes::<Option<LogId>>(value.value()));
    let membership = raft
        .get(MEMBERSHIP)?
        .map(|value| codec::from_bytes::<StoredMembership>(value.value()));
    let both = || -> Result<Applied, codec::CodecError> {
        Ok(Applied {
            log_id: log_id.transpose()?.flatten(),
            membership: membership.transpose()?.unwrap_or_default(),
        })
    };
    Ok(both())
}

fn owner(key: ReplicaKey) -> Vec<u8> {
    [key.group.number().to_be_bytes(), key.replica.0.to_be_bytes()].concat()
}
