//! Founds a cluster whose members all run in this process.

use std::time::{Duration, Instant};

use anyhow::Context;
use kotoba_state::meta::FirstMember;
use tokio::time::sleep;

use crate::member::{FoundError, FoundingRequest};
use crate::run::Member;

const READY_WITHIN: Duration = Duration::from_secs(30);
const LOOK_AGAIN_AFTER: Duration = Duration::from_millis(20);

/// Of each cluster its own, so that no client takes a new one for the one before.
fn cluster_id(members: &[Member]) -> String {
    let kept = members.iter().find_map(|member| member.process.assignment());
    match kept {
        Some(assignment) => assignment.cluster_id,
        None => format!("development-{}", uuid::Uuid::new_v4()),
    }
}

/// Founds a cluster of these members, and waits until they serve. A cluster that was kept is not changed.
pub async fn found(members: &[Member]) -> anyhow::Result<()> {
    let first = &members.first().context("a cluster has members")?.process;
    let request = FoundingRequest {
        cluster_id: cluster_id(members),
        members: members.iter().map(first_member).collect(),
        replication_factor: 0,
        partition_count: 0,
    };
    loop {
        match first.found(request.clone()).await {
            Ok(_) => return wait_until_ready(members).await,
            Err(FoundError::Pending) => {}
            Err(error) => return Err(error.into()),
        }
    }
}

fn first_member(member: &Member) -> FirstMember {
    let config = &member.process.config;
    FirstMember {
        peer_address: config.peer_advertise.clone(),
        client_address: config.client_advertise.clone(),
        zone: config.zone.clone(),
        disk_id: member.process.disk_id(),
        name: config.name.clone(),
        meta_voter: false,
    }
}

async fn wait_until_ready(members: &[Member]) -> anyhow::Result<()> {
    let deadline = Instant::now() + READY_WITHIN;
    for member in members {
        while let Err(missing) = member.process.ready() {
            anyhow::ensure!(
                Instant::now() < deadline,
                "{} is not ready after {READY_WITHIN:?}: {missing}; was the data directory created with another \
                 number of members?",
                member.process.config.name
            );
            sleep(LOOK_AGAIN_AFTER).await;
        }
    }
    Ok(())
}
