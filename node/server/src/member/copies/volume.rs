//! Switches jobs and expiry off when a whole cluster starts from copies of its disks, as a restore does.
//!
//! Expiry would otherwise delete what has become old since the copy was made, which may be the data that its owner wants back.
//! A copy has the bytes of its original, so only the file system and the device can reveal it.

use std::path::Path;

use kotoba_gateway::Gateway;
use serde::{Deserialize, Serialize};
use tracing::warn;

use crate::member::Process;

/// The facts about a data directory that a copy does not take along. Each is none where the system does not tell it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VolumeIdentity {
    /// The seconds and nanoseconds at which the lock file was created. It changes if the files are copied.
    created: Option<(i64, u32)>,
    /// The serial number of the device. It changes if a new volume is made from a snapshot.
    serial: Option<String>,
}

impl VolumeIdentity {
    /// This blocks. It uses `statx` because the standard library has no creation time with musl.
    #[cfg(target_os = "linux")]
    fn of(data_dir: &Path) -> Self {
        use rustix::fs::{AtFlags, CWD, StatxFlags, statx};

        let Ok(file) = statx(CWD, data_dir.join("lock"), AtFlags::empty(), StatxFlags::BTIME) else {
            return VolumeIdentity::default();
        };
        let has_time = StatxFlags::from_bits_retain(file.stx_mask).contains(StatxFlags::BTIME);
        let device = format!("/sys/dev/block/{}:{}", file.stx_dev_major, file.stx_dev_minor);
        // These are the places for virtio and NVMe, each for a whole disk and for a partition.
        let serials = ["serial", "device/serial", "../serial", "../device/serial"]
            .into_iter()
            .filter_map(|name| std::fs::read_to_string(Path::new(&device).join(name)).ok());
        VolumeIdentity {
            created: has_time.then_some((file.stx_btime.tv_sec, file.stx_btime.tv_nsec)),
            serial: serials
                .map(|serial| serial.trim().to_owned())
                .find(|serial| !serial.is_empty()),
        }
    }

    #[cfg(not(target_os = "linux"))]
    fn of(_: &Path) -> Self {
        VolumeIdentity::default()
    }

    /// A fact that is unknown on either side proves nothing.
    fn is_copy_of(&self, earlier: &VolumeIdentity) -> bool {
        fn differ<T: PartialEq>(one: Option<T>, other: Option<T>) -> bool {
            one.zip(other).is_some_and(|(one, other)| one != other)
        }
        differ(self.created, earlier.created) || differ(self.serial.as_ref(), earlier.serial.as_ref())
    }
}

/// Runs before the member serves, so that no other member sees it serving until the jobs are off.
///
/// A member that finds another one serving was only moved or repaired, and changes nothing.
pub async fn switch_jobs_off_after_copy(process: &Process, gateway: &Gateway) {
    let data_dir = process.config.data_dir.clone();
    let (present, earlier) = process
        .with_marks(move |marks| (VolumeIdentity::of(&data_dir), marks.volume().clone()))
        .await;
    let begins_the_cluster = !process.hearing.has_met_serving_member() && !process.config.is_read_replica;
    if present.is_copy_of(&earlier) && begins_the_cluster {
        match gateway.switch_all_jobs_off().await {
            Ok(databases) => {
                for database in databases {
                    warn!(
                        "this cluster has started from a copy of its data, so jobs and expiry are off: an admin starts \
                         them with ALTER DATABASE `{database}` SET OPTION jobs 'on'"
                    );
                }
            }
            Err(error) => {
                warn!(%error, "this cluster has started from a copy of its data, but its jobs cannot be switched off");
                return;
            }
        }
    }
    if present != earlier
        && let Err(error) = process.with_marks(|marks| marks.set_volume(present)).await
    {
        warn!(%error, "the identity of this volume cannot be written down");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_known_fact_that_has_changed_shows_a_copy() {
        let volume = |created: Option<i64>, serial: Option<&str>| VolumeIdentity {
            created: created.map(|seconds| (seconds, 0)),
            serial: serial.map(str::to_owned),
        };
        let original = volume(Some(1), Some("a"));
        assert!(volume(Some(2), Some("a")).is_copy_of(&original));
        assert!(volume(Some(1), Some("b")).is_copy_of(&original));
        assert!(!volume(Some(1), None).is_copy_of(&original));
        assert!(!original.is_copy_of(&VolumeIdentity::default()));
    }
}
