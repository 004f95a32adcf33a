//! More clients at once.

use anyhow::Result;

use super::Growth;
use crate::operation::Operation;
use crate::peer::kotoba::{Cluster, Shape};
use crate::settings::Settings;

const CLIENTS: [u16; 6] = [1, 4, 16, 64, 256, 1_024];

pub async fn measure(settings: &Settings) -> Result<Growth> {
    let about =
        "Each client waits for an answer before its next request. The rows `edge` create relationships.".to_owned();
    let growth = Growth::new("clients", "By the number of clients", "clients", about);
    let mut growth = Growth {
        operations: &[Operation::Read, Operation::Create, Operation::Edge],
        ..growth
    };
    for _ in 0..settings.rounds {
        let shape = Shape::default();
        let cluster = Cluster::start(settings, shape).await?;
        for clients in CLIENTS {
            growth.point(settings, &cluster, clients.into(), clients).await?;
        }
    }
    Ok(growth)
}
