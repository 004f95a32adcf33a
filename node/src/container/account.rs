//! The account under which the container runs. As in Neo4j's image, root hands the data to it and gives up its rights.

use std::io;
use std::os::unix::fs::{MetadataExt, chown, lchown};
use std::path::Path;

use anyhow::Context;
use nix::unistd::{Gid, Uid, getgroups, setgid, setgroups, setuid};

/// The user id and the group id of Neo4j's image.
const ID: u32 = 7474;

/// Gives up the rights of root, unless the container lacks a capability for that or the volume refuses a new owner.
///
/// Of the volume, only its root and the member's folder change their owner. The groups that the container was given remain.
pub fn leave_root(volume: &Path, data_dir: &Path) -> anyhow::Result<()> {
    if !is_root() || change_groups().is_err() {
        return Ok(());
    }
    let handed_over = std::fs::create_dir_all(data_dir)
        .and_then(|()| hand_over(data_dir))
        .and_then(|()| chown(volume, Some(ID), Some(ID)));
    // Without the capability DAC_OVERRIDE, root cannot enter what an earlier start has handed over.
    if handed_over.is_err() && !volume.metadata().is_ok_and(|metadata| metadata.uid() == ID) {
        return Ok(());
    }
    setuid(Uid::from_raw(ID)).with_context(|| format!("cannot become the user {ID}: run the container as that user"))
}

pub fn is_root() -> bool {
    Uid::effective().is_root()
}

fn change_groups() -> nix::Result<()> {
    let mut groups = getgroups()?;
    groups.retain(|group| group.as_raw() != 0);
    setgroups(&groups)?;
    setgid(Gid::from_raw(ID))
}

/// Changes the owner of a file, or of a folder with all its contents. It follows no symbolic link.
fn hand_over(path: &Path) -> io::Result<()> {
    let metadata = path.symlink_metadata()?;
    if metadata.is_dir() {
        for entry in path.read_dir()? {
            hand_over(&entry?.path())?;
        }
    }
    if metadata.uid() == ID {
        return Ok(());
    }
    lchown(path, Some(ID), Some(ID))
}
