use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::time::Duration;
use std::{io, thread};

use kotoba_simulator::{Machine, Simulation};

use crate::assert_outcomes;

const SECTOR_BYTES: usize = 512;
const SEEDS: u64 = 100;

/// Runs a program on a disk with the file `a`, and then the fault. Returns each file with the first byte of each sector.
fn after(fault: fn(Machine), program: fn(Machine, &Path) -> io::Result<()>) -> String {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path().to_owned();
    fs::write(root.join("a"), [b'0'; 2 * SECTOR_BYTES]).unwrap();
    let machine = Machine::new("writer");
    machine.mount(&root);
    machine.start(|| thread::spawn(move || program(machine, &root).unwrap()));
    thread::sleep(Duration::from_secs(1));
    fault(machine);
    describe(directory.path())
}

fn describe(path: &Path) -> String {
    let Ok(entries) = fs::read_dir(path) else {
        return fs::read(path)
            .unwrap()
            .into_iter()
            .step_by(SECTOR_BYTES)
            .map(char::from)
            .collect();
    };
    let entry = |entry: fs::DirEntry| format!("{}={}", entry.file_name().display(), describe(&entry.path()));
    let mut entries = Vec::from_iter(entries.flatten().map(entry));
    entries.sort();
    format!("[{}]", entries.join(" "))
}

fn overwrite(path: &Path) -> io::Result<File> {
    let file = File::options().write(true).create(true).truncate(false).open(path)?;
    file.write_all_at(&[b'1'; 2 * SECTOR_BYTES], 0)?;
    Ok(file)
}

fn replace(root: &Path) -> io::Result<()> {
    overwrite(&root.join("b"))?.sync_all()?;
    fs::rename(root.join("b"), root.join("a"))
}

#[test]
fn a_kill_loses_no_write() {
    assert_outcomes(SEEDS, &["[a=11]"], || {
        after(Machine::kill, |_, root| overwrite(&root.join("a")).map(drop))
    });
}

#[test]
fn a_power_loss_keeps_any_subset_of_the_unsynced_sectors() {
    assert_outcomes(SEEDS, &["[a=00]", "[a=01]", "[a=10]", "[a=11]"], || {
        after(Machine::lose_power, |_, root| overwrite(&root.join("a")).map(drop))
    });
}

#[test]
fn a_power_loss_keeps_a_prefix_of_the_changes_of_a_directory() {
    assert_outcomes(SEEDS, &["[a=00]", "[a=00 b=11]", "[a=11]"], || {
        after(Machine::lose_power, |_, root| replace(root))
    });
}

#[test]
fn a_power_loss_keeps_what_was_synced() {
    assert_outcomes(SEEDS, &["[a=11]"], || {
        after(Machine::lose_power, |_, root| {
            replace(root)?;
            File::open(root)?.sync_all()
        })
    });
}

#[test]
fn a_removed_directory_can_return_with_or_without_its_files() {
    assert_outcomes(SEEDS, &["[a=00]", "[a=00 d=[]]", "[a=00 d=[b=11]]"], || {
        after(Machine::lose_power, |_, root| {
            fs::create_dir(root.join("d"))?;
            overwrite(&root.join("d/b"))?.sync_all()?;
            File::open(root.join("d"))?.sync_all()?;
            File::open(root)?.sync_all()?;
            fs::remove_dir_all(root.join("d"))
        })
    });
}

#[test]
fn nothing_runs_after_the_operation_at_which_the_power_fails() {
    assert_outcomes(SEEDS, &["[a=00]", "[a=00 b=11]"], || {
        after(drop, |machine, root| {
            machine.lose_power_after(3, &[]);
            replace(root)?;
            panic!("the rename has returned")
        })
    });
}

#[test]
fn a_second_sync_does_not_save_what_a_failed_one_has_lost() {
    assert_outcomes(SEEDS, &["[a=00]", "[a=01]", "[a=10]", "[a=11]"], || {
        after(Machine::kill, |machine, root| {
            let file = overwrite(&root.join("a"))?;
            machine.fail_next_sync();
            file.sync_all().unwrap_err();
            file.sync_all()
        })
    });
}

#[test]
fn a_hanging_sync_returns_when_the_disk_is_repaired() {
    fn program(machine: Machine, root: &Path) -> io::Result<()> {
        machine.hang_disk();
        overwrite(&root.join("a"))?.sync_all()?;
        fs::write(root.join("b"), "2")
    }
    let repair_if_it_hangs = |machine: Machine| {
        assert_eq!(machine.effects().hung_syncs, 1);
        machine.repair_disk();
        thread::sleep(Duration::from_secs(1));
    };
    assert_outcomes(2, &["[a=11 b=2]"], || after(repair_if_it_hangs, program));
}

#[test]
fn nothing_follows_a_sync_that_hangs() {
    assert_outcomes(2, &["[a=11]"], || {
        after(Machine::kill, |machine, root| {
            machine.hang_disk();
            overwrite(&root.join("a"))?.sync_all()?;
            panic!("the sync has returned")
        })
    });
}

#[test]
fn temporary_files_have_the_same_paths_in_every_run_of_a_seed() {
    let name_a_file = |_| tempfile::NamedTempFile::new().unwrap().path().display().to_string();
    if let Some(simulation) = Simulation::of_this_test(name_a_file) {
        let [first, again] = [1, 1].map(|seed| simulation.run(seed).unwrap().text);
        assert_eq!(first, again);
    }
}
