//! Tells isolated members whether they stay in the Service for clients.

use futures::future::join_all;

use crate::admin::Admin;
use crate::names::ClusterName;
use crate::observe::{Observed, target};
use crate::plan::LastResort;

/// A member that is not reached is told in the next pass.
pub async fn tell_last_resorts(admin: &Admin, name: &ClusterName, observed: &Observed, changes: &[LastResort]) {
    let calls = changes.iter().map(|change| async move {
        if let Ok(member) = target(name, observed, change.slot)
            && let Err(error) = admin.set_last_resort(&member, change.is_last_resort).await
        {
            tracing::warn!(pod = member.pod, %error, "an isolated member was not told whether a majority is left");
        }
    });
    join_all(calls).await;
}
