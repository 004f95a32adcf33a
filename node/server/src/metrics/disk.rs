//! The file system under the data directory, and the space on it.

use prometheus_client::registry::Registry;

use super::{as_gauge, gauge};
use crate::disk_space::Reading;

pub(super) fn register(registry: &mut Registry, capacity: Reading) {
    let rows = [
        (
            "disk_size_bytes",
            "Size of the file system that holds the data directory",
            as_gauge(capacity.total_bytes),
        ),
        (
            "disk_free_bytes",
            "Disk space that this member can still use, including the space of its ballast file",
            as_gauge(capacity.available_bytes),
        ),
        (
            "disk_reserve_bytes",
            "Disk space that is kept free; if less is available, client writes are refused",
            as_gauge(capacity.reserve_bytes),
        ),
        (
            "disk_full",
            "1 while client writes are refused because the disk is full, otherwise 0",
            i64::from(capacity.is_short()),
        ),
    ];
    for (name, help, value) in rows {
        gauge(registry, name, help, value);
    }
}
