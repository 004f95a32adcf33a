//! The account under which the container runs. As in Neo4j's image, root hands the data to it and gives up its rights.

use std::io;
use std::os::unix::fs::{MetadataExt, chown, lchown};
use std::path::Path;

use anyhow::Context;
use nix::unistd::{Gid, Uid, setgid, setgroups, setuid};

/// The user id and the group id of Neo4j's image.
const ID: u32 = 7474;

/// Does nothing unless this process is root and may change its group, which a container without capabilities may not.
///
/// Of the volume, only its root and the member's folder change their owner.
pub fn leave_root(volume: &Path, data_dir: &Path) -> anyhow::Result<()> {
    if !Uid::effective().is_root() || setgroups(&[]).is_err() || setgid(Gid::from_raw(ID)).is_err() {
        return Ok(());
    }
    let take_over = || {
        std::fs::create_dir_all(data_dir)?;
        hand_over(data_dir)?;
        chown(volume, Some(ID), Some(ID))
    };
    let advice = "run the container as a user who may write to the volume";
    take_over().with_context(|| format!("cannot give {} to the user {ID}: {advice}", volume.display()))?;
    setuid(Uid::from_raw(ID)).with_context(|| format!("cannot become the user {ID}: {advice}"))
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
