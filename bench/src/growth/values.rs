//! Larger nodes.

use anyhow::Result;

use super::Growth;
use crate::operation::LOADED;
use crate::peer::kotoba::{Cluster, Shape};
use crate::settings::Settings;

/// A whole node may take 1 MiB: its text a little less.
const BYTES: [usize; 5] = [64, 1 << 10, 16 << 10, 128 << 10, (1 << 20) - 1_024];
/// Of a large value many clients would only wait for the disk.
const CLIENTS: u16 = 16;
/// Of all that is loaded to be read.
const LOADED_BYTES: usize = 64 << 20;

pub async fn measure(settings: &Settings) -> Result<Growth> {
    let about = format!("There are {CLIENTS} clients. Each node has one text property of the given size.");
    let mut growth = Growth::new("values", "By the size of a node", "bytes", about);
    for _ in 0..settings.rounds {
        for bytes in BYTES {
            let shape = Shape {
                loaded: LOADED.min((LOADED_BYTES / bytes) as u64),
                value_bytes: bytes,
                ..Shape::default()
            };
            let cluster = Cluster::start(settings, shape).await?;
            growth.point(settings, &cluster, bytes as u64, CLIENTS).await?;
        }
    }
    Ok(growth)
}
