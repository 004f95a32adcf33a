//! The calls that change files and directories. Reads go to the real files.

use std::ffi::{CStr, OsStr, c_char, c_int};
use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use libc::mode_t;
use rand::Rng;

use super::{adopt, fail, look_up};
use crate::descriptors::Descriptor;
use crate::disk::{DEFAULT_SYNC_TIME, Disk, Inode, TEMPORARY_DIRECTORY, path_of_descriptor};
use crate::machine::MachineId;
use crate::scheduler::Event;
use crate::world::{self, World};

replace! {
    fn open64(name: *const c_char, flags: c_int, mode: mode_t) -> c_int = |real| {
        open(path_of(CStr::from_ptr(name)), flags, || real(name, flags, mode))
    }

    fn pwrite64(descriptor: c_int, bytes: *const u8, length: usize, offset: i64) -> isize = |real| {
        before_write(descriptor, offset as u64, length);
        real(descriptor, bytes, length, offset)
    }

    fn ftruncate64(descriptor: c_int, length: i64) -> c_int = |real| {
        before_change(descriptor, |disk, inode| disk.contents.before_resize(inode, length as u64));
        real(descriptor, length)
    }

    fn fsync(descriptor: c_int) -> c_int = |real| {
        sync(descriptor)
    }

    fn fdatasync(descriptor: c_int) -> c_int = |real| {
        sync(descriptor)
    }

    fn mkdir(name: *const c_char, mode: mode_t) -> c_int = |real| {
        let path = path_of(CStr::from_ptr(name));
        let created = change_directory(path, |disk| {
            if real(name, mode) != 0 {
                return Err(io::Error::last_os_error());
            }
            disk.names.after_create(path)
        });
        created.unwrap_or_else(|| real(name, mode))
    }

    fn rename(from: *const c_char, to: *const c_char) -> c_int = |real| {
        let [old, new] = [from, to].map(|name| path_of(CStr::from_ptr(name)));
        change_directory(new, |disk| disk.names.rename(old, new)).unwrap_or_else(|| real(from, to))
    }

    fn unlink(name: *const c_char) -> c_int = |real| {
        unlinkat(libc::AT_FDCWD, name, 0)
    }

    fn rmdir(name: *const c_char) -> c_int = |real| {
        unlinkat(libc::AT_FDCWD, name, libc::AT_REMOVEDIR)
    }

    fn unlinkat(directory: c_int, name: *const c_char, flags: c_int) -> c_int = |real| {
        let path = path_in(directory, CStr::from_ptr(name));
        let removed = change_directory(&path, |disk| match flags {
            libc::AT_REMOVEDIR => disk.names.remove_directory(&path),
            _ => disk.names.remove_file(&path),
        });
        removed.unwrap_or_else(|| real(directory, name, flags))
    }
}

fn open(path: &Path, flags: c_int, open_really: impl FnOnce() -> c_int) -> c_int {
    // These files describe the real computer.
    let is_of_kernel = path.starts_with("/proc") || path.starts_with("/sys");
    if is_of_kernel && !path.starts_with(path_of_descriptor(TEMPORARY_DIRECTORY)) {
        return fail(libc::ENOENT);
    }
    let Some(machine) = machine_that_holds(path) else {
        return open_really();
    };
    let is_new = flags & libc::O_CREAT != 0 && !path.exists();
    let truncates = flags & libc::O_TRUNC != 0;
    if is_new || truncates {
        begin_operation();
    }
    let descriptor = open_really();
    if descriptor < 0 {
        return descriptor;
    }
    let inode = world::with(|world| {
        let disk = &mut world.machines[machine].disk;
        let inode = Inode::open(&path_of_descriptor(descriptor))?;
        if is_new {
            disk.names.after_create(path)?;
        }
        if truncates {
            disk.contents.before_resize(&inode, 0)?;
        }
        io::Result::Ok(inode)
    });
    let inode = inode.expect("a file on a simulated disk can be opened for writing");
    adopt(descriptor, Descriptor::File(machine, inode))
}

pub fn before_write(descriptor: c_int, offset: u64, length: usize) {
    before_change(descriptor, |disk, inode| {
        disk.contents.before_write(inode, offset, length)
    });
}

fn before_change(descriptor: c_int, note: impl FnOnce(&mut Disk, &Inode) -> io::Result<()>) {
    if let Some(Descriptor::File(machine, inode)) = look_up(descriptor) {
        begin_operation();
        world::with(|world| note(&mut world.machines[machine].disk, &inode)).expect("the real file can be read");
    }
}

/// Other threads run while a sync is under way. Nothing is really synced.
fn sync(descriptor: c_int) -> c_int {
    let Some(Descriptor::File(machine, inode)) = look_up(descriptor) else {
        return 0;
    };
    world::sleep(world::with(|world| {
        let state = &mut world.machines[machine];
        state.effects.syncs += 1;
        state.effects.slow_syncs += u64::from(state.disk.sync_time.is_some());
        let longest = state.disk.sync_time.unwrap_or(DEFAULT_SYNC_TIME);
        world.random.random_range(longest / 4..=longest)
    }));
    while world::with(|world| world.machines[machine].disk.hangs) {
        world::with(|world| world.machines[machine].effects.hung_syncs += 1);
        world::wait(Event::DiskRepair(machine), None);
    }
    begin_operation();
    let has_failed = world::with(|world| {
        let state = &mut world.machines[machine];
        let fails = std::mem::take(&mut state.disk.fails_next_sync);
        if fails {
            state.effects.failed_syncs += 1;
            let lost = state.disk.contents.lose(Some(&inode), &mut world.random);
            lost.expect("the real file can be written");
        } else {
            state.disk.contents.sync(&inode);
            state.disk.names.sync(&inode);
        }
        fails
    });
    if has_failed { fail(libc::EIO) } else { 0 }
}

/// Returns `None` if the path is not on the caller's disk.
fn change_directory(path: &Path, change: impl FnOnce(&mut Disk) -> io::Result<()>) -> Option<c_int> {
    let machine = machine_that_holds(path)?;
    begin_operation();
    match world::with(|world| change(&mut world.machines[machine].disk)) {
        Ok(()) => Some(0),
        Err(error) => Some(fail(error.raw_os_error().unwrap_or(libc::EIO))),
    }
}

/// Does not return if the power fails at this operation.
fn begin_operation() {
    world::allow_preemption();
    if !world::with(World::begin_disk_operation) {
        crate::trace("the power fails during an operation of the disk");
        world::wait(Event::Never, None);
    }
}

/// Closes the files of a dead process, which releases their locks. Their numbers stay taken, because dead code still owns them.
pub fn close_files_of(world: &mut World, machine: MachineId) {
    let nothing = File::open("/dev/null").expect("/dev/null exists");
    let is_of_machine =
        |_: &c_int, meaning: &mut Descriptor| matches!(meaning, Descriptor::File(owner, _) if *owner == machine);
    for (descriptor, _) in world.descriptors.open.extract_if(.., is_of_machine) {
        // SAFETY: Both descriptors are open, and stay open.
        unsafe { libc::dup2(nothing.as_raw_fd(), descriptor) };
    }
}

fn machine_that_holds(path: &Path) -> Option<MachineId> {
    world::with(|world| Some(world.calling_machine()).filter(|machine| world.machines[*machine].disk.holds(path)))
}

fn path_of(name: &CStr) -> &Path {
    Path::new(OsStr::from_bytes(name.to_bytes()))
}

fn path_in(directory: c_int, name: &CStr) -> PathBuf {
    // `AT_FDCWD` has no link.
    let Ok(parent) = fs::read_link(path_of_descriptor(directory)) else {
        return path_of(name).to_owned();
    };
    let path = parent.join(path_of(name));
    // The kernel reports the real name of the temporary directory.
    let temporary = path_of_descriptor(TEMPORARY_DIRECTORY);
    let real_name = fs::read_link(&temporary).expect("the temporary directory stays open");
    match path.strip_prefix(real_name) {
        Ok(inside) => temporary.join(inside),
        Err(_) => path,
    }
}
