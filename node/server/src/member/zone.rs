//! Brings a member's region and zone in the catalogue up to date with its settings.
//!
//! Only a member that was started with a region does this. On Kubernetes the operator supplies both names, and the pod knows
//! neither.

use std::sync::Arc;
use std::time::Duration;

use kotoba_state::meta::{Answer, Catalogue, Command, LEVEL_OF_REGIONS};
use tokio::time::sleep;
use tracing::warn;

use super::runtime::MemberRuntime;
use crate::config::Config;

const PROPOSE_WITHIN: Duration = Duration::from_secs(5);
/// Each attempt is an entry in the log of the meta group, and a refusal lasts until a person acts.
const TRY_AGAIN_AFTER: Duration = Duration::from_secs(10);

/// Proposes the zone of the settings until the catalogue has it.
pub(super) async fn announce(running: Arc<MemberRuntime>, config: &Config) {
    if config.region.is_empty() {
        return;
    }
    let (member, zone) = (running.me, config.full_zone());
    let is_due = |catalogue: &Arc<Catalogue>| {
        let differs = catalogue.members.get(&member).is_some_and(|row| row.zone != zone);
        differs && catalogue.level >= LEVEL_OF_REGIONS
    };
    let command = Command::SetZone {
        member,
        zone: zone.clone(),
    };
    let mut catalogue = running.catalogue.watch();
    while catalogue.wait_for(is_due).await.is_ok() {
        let refusal = match running.meta_client.propose(&command, PROPOSE_WITHIN).await {
            Ok(Answer::Refused(reason)) => Some(reason),
            Ok(_) | Err(_) => None,
        };
        let finding = refusal.map(|reason| {
            format!(
                "member {member} was started in region {:?}, but keeps its former region: {reason}",
                config.region
            )
        });
        if let Some(finding) = &finding {
            warn!("{finding}");
        }
        running.zone_refusal.send_replace(finding);
        sleep(TRY_AGAIN_AFTER).await;
    }
}
