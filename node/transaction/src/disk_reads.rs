//! Whether a thread has waited for the disk. Where processors are busy, what takes long has mostly waited for one of them, and to
//! do it elsewhere would only give them more to do.

use std::cell::Cell;
use std::fs;

thread_local! {
    static SEEN: Cell<u64> = const { Cell::new(0) };
}

/// Whether this thread has read from the disk since it was last asked; yes where the system does not say. It costs as much as
/// some small reads.
pub fn has_read_disk() -> bool {
    let io = fs::read_to_string("/proc/thread-self/io");
    match io.ok().and_then(|io| read_bytes(&io)) {
        Some(read) => SEEN.replace(read) != read,
        None => true,
    }
}

/// Not those that were in memory already.
fn read_bytes(io: &str) -> Option<u64> {
    let bytes = io.lines().find_map(|line| line.strip_prefix("read_bytes:"))?;
    bytes.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(target_os = "linux")]
    #[test]
    fn only_what_was_not_in_memory_is_read_from_the_disk() {
        use std::fs::File;

        use rustix::fs::{Advice, fadvise, fstatfs};

        const TMPFS: u64 = 0x0102_1994;
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        fs::write(&path, vec![1; 1 << 20]).unwrap();
        let file = File::open(&path).unwrap();
        if fstatfs(&file).unwrap().f_type as u64 == TMPFS {
            kotoba_testing::unsupported("temporary files are kept in memory on this machine");
            return;
        }
        let reads_disk = || {
            fs::read(&path).unwrap();
            has_read_disk()
        };
        // The kernel also counts the pages of this program, which it loads when their code first runs.
        let stops_reading_disk = || (0..10).any(|_| !reads_disk());
        assert!(stops_reading_disk(), "it was just written");
        file.sync_all().unwrap();
        fadvise(&file, 0, None, Advice::DontNeed).unwrap();
        assert!(reads_disk());
        assert!(stops_reading_disk(), "it was just read");
    }

    #[test]
    fn what_the_kernel_says_is_understood() {
        let io = "rchar: 6976\nwchar: 0\nsyscr: 10\nsyscw: 0\nread_bytes: 4096\nwrite_bytes: 0\n";
        assert_eq!(read_bytes(io), Some(4_096));
        assert_eq!(read_bytes("rchar: 1\n"), None);
    }
}
