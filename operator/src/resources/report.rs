//! Writes the conditions of a `KotobaDatabase` or a `KotobaUser`, and tells of those that are stalled.

use kube::ResourceExt;

use super::guests::NOT_ADMITTED;
use super::kinds::Managed;
use super::{NAME_TAKEN, Progress};
use crate::apply::write_status_of;
use crate::crd::{ConditionStatus, ConditionType, condition_of, set_conditions};
use crate::metrics::StalledResource;
use crate::reconcile::{Context, Error, now, publish, still_leading};
use crate::status::{Notice, Outlook, REFUSED, Severity, Verdict};

/// With these reasons, only a person can make a resource ready.
const LASTING_REASONS: [&str; 8] = [
    NOT_ADMITTED,
    "OtherPlacement",
    "Dropped",
    NAME_TAKEN,
    "SecretUnusable",
    "ServiceAccountTaken",
    "Suspended",
    REFUSED,
];

impl Progress {
    /// `seen_in` is the id of the cluster, if the database is known to exist there.
    pub(super) async fn report<K: Managed>(
        &mut self,
        context: &Context,
        resource: &K,
        ready: Verdict,
        seen_in: Option<&str>,
    ) {
        let outlook = if LASTING_REASONS.contains(&ready.reason) {
            Outlook::Stalled
        } else {
            self.outlook
        };
        let stalled = outlook.judge(&ready, resource.conditions(), now().0);
        if stalled.status == ConditionStatus::True {
            self.stalled.push(StalledResource {
                namespace: resource.namespace().unwrap_or_default(),
                name: resource.name_any(),
                kind: K::kind(&()).into_owned(),
                reason: stalled.reason,
            });
        }
        let written = write(context, resource, ready, stalled, seen_in).await;
        self.note(written);
    }
}

/// Writes nothing if the status says the same already.
async fn write<K: Managed>(
    context: &Context,
    resource: &K,
    ready: Verdict,
    stalled: Verdict,
    seen_in: Option<&str>,
) -> Result<(), Error> {
    let before = condition_of(resource.conditions(), ConditionType::Stalled);
    let is_news =
        stalled.status == ConditionStatus::True && before.is_none_or(|before| before.reason != stalled.reason);
    let notice = is_news.then(|| Notice {
        severity: Severity::Warning,
        reason: stalled.reason,
        note: stalled.message.clone(),
    });
    let generation = resource.meta().generation.unwrap_or_default();
    let conditions = vec![
        ready.into_condition(ConditionType::Ready, generation),
        stalled.into_condition(ConditionType::Stalled, generation),
    ];
    let status = resource.new_status(set_conditions(resource.conditions(), conditions, &now()), seen_in);
    if resource.status() == Some(&status) {
        return Ok(());
    }
    still_leading(context)?;
    let namespace = resource.namespace().unwrap_or_default();
    let version = resource.resource_version().unwrap_or_default();
    write_status_of::<K>(&context.client, (&namespace, &resource.name_any()), &version, &status).await?;
    if let Some(notice) = notice {
        publish(resource, &notice, context).await;
    }
    Ok(())
}
