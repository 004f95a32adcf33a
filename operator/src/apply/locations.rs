//! Tells the database where its members run.

use kotoba_proto::v1::SetLocationRequest;

use crate::admin::Admin;
use crate::names::ClusterName;
use crate::observe::{Observed, target};

/// The first failure ends the calls, and the next pass repeats them.
pub async fn tell_locations(admin: &Admin, name: &ClusterName, observed: &Observed, changes: &[SetLocationRequest]) {
    let catalogue = observed.database.catalogue();
    let Some(member) = catalogue.and_then(|catalogue| target(name, observed, catalogue.answered_by).ok()) else {
        return;
    };
    for change in changes {
        if let Err(error) = admin.set_location(&member, change.clone()).await {
            tracing::warn!(member = change.member_id, %error, "the database was not told where a member runs");
            return;
        }
    }
}
