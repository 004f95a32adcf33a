//! Whether the cluster has enough copies to lose a member, and whether it has as many as the spec names.

use super::View;
use super::conditions::listing;
use super::verdict::Verdict;
use crate::observe::Catalogue;
use crate::validate::SAFE_COPIES;

/// The reason of `QuorumAtRisk` where nothing has failed, and the cluster has too few copies by its own choice or for now.
pub const TOO_FEW_COPIES: &str = "TooFewCopies";

pub(super) fn quorum_at_risk(view: &View<'_>, catalogue: &Catalogue) -> Verdict {
    let has_lost_copies = catalogue.under_replicated > catalogue.being_copied;
    if has_lost_copies && view.is_only_starting() {
        return Verdict::unknown("MembersStarting", "new members are starting");
    }
    let is_few = catalogue.replication_factor < SAFE_COPIES || catalogue.being_copied > 0;
    if !catalogue.quorum_critical.is_empty() && (has_lost_copies || !is_few) {
        let partitions = catalogue.quorum_critical.iter().map(u32::to_string).collect();
        let message = format!("one more loss stops the partitions {}", listing(partitions));
        return Verdict::yes("QuorumCritical", message);
    }
    let risk = match (catalogue.replication_factor, catalogue.being_copied) {
        (1, _) => "every partition has one copy, so the loss of a member's disk loses data",
        (2, _) => "every partition has two copies, so the cluster stops serving when a member is lost",
        (SAFE_COPIES, waiting @ 1..) => {
            let message =
                format!("{waiting} partitions do not have their three copies yet: wait until the cluster is Ready");
            return Verdict::yes(TOO_FEW_COPIES, message);
        }
        _ => {
            let safe = || Verdict::no("Safe", "every partition can lose one more member");
            return super::placement::shared_node(view, catalogue).unwrap_or_else(safe);
        }
    };
    Verdict::yes(TOO_FEW_COPIES, format!("{risk}: {}", advice(view, catalogue)))
}

fn advice(view: &View<'_>, catalogue: &Catalogue) -> String {
    let cluster = view.cluster;
    let mut steps = Vec::new();
    if !catalogue.can_scale {
        steps.push("upgrade the database and finish the upgrade");
    }
    if cluster.replicas < SAFE_COPIES {
        steps.push("set spec.replicas to 3");
    }
    if !catalogue.is_factor_automatic {
        steps.push(match (cluster.replication_factor, cluster.auto_scale) {
            (1..SAFE_COPIES, _) => "set spec.replicationFactor to 3",
            (_, None | Some(false)) => "set spec.autoScale to true",
            (_, Some(true)) => "remove spec.autoScale and set spec.replicationFactor to 3",
        });
    }
    match steps.is_empty() {
        true => "copies are added when three members are active".to_owned(),
        false => steps.join(", then "),
    }
}

/// Returns none unless an autoscaler has asked for fewer members than there are copies.
pub(super) fn replicas_followed(view: &View<'_>) -> Option<Verdict> {
    let asked = view.cluster.ignored_replicas?;
    let kept = view.cluster.replicas;
    let message = format!(
        "an autoscaler has set spec.replicas to {asked}, which would delete copies, so the cluster keeps {kept} members: set the \
         autoscaler's minimum to {kept}"
    );
    Some(Verdict::no("WouldDeleteCopies", message))
}

/// Reports a factor in the spec that the database does not have, and that no edit has asked for.
pub(super) fn difference(view: &View<'_>) -> Option<Verdict> {
    let (named, actual) = (view.cluster.replication_factor, view.current()?.replication_factor);
    let differs = named != 0 && named != actual && view.cluster.auto_scale != Some(true);
    let message = format!(
        "spec.replicationFactor is {named}, but the database keeps {actual} copies. The operator changes their number only when \
         the field is edited: set it to {actual}, and afterwards to {named} if you want that"
    );
    differs.then(|| Verdict::no("ReplicationFactorDiffers", message))
}
