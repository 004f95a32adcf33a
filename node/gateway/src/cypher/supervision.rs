//! Ends the transactions that must not wait for their client: those of suspended and dropped users, and those past their time.

use std::collections::BTreeSet;
use std::time::Duration;

use kotoba_state::meta::{Access, Catalogue};
use tokio::time::Instant;

use super::execution::over_time;
use super::{Failure, code};
use crate::Gateway;

const LOOK_EVERY: Duration = Duration::from_millis(500);

impl Gateway {
    /// Never returns.
    pub(crate) async fn supervise_transactions(&self) {
        let mut before = self.schemas.catalogue();
        loop {
            let has_changed = |now: &Catalogue| !std::ptr::eq(now, &*before) && now.access != before.access;
            let has_other_users = self.schemas.wait_for(Instant::now() + LOOK_EVERY, has_changed).await;
            if has_other_users {
                let now = self.schemas.catalogue();
                self.end_work_of(&excluded_users(&before.access, &now.access));
                before = now;
            }
            let now = Instant::now();
            for activity in self.activities.all().values() {
                if activity.deadline.is_some_and(|deadline| deadline <= now) && activity.state().is_idle {
                    activity.terminate(over_time());
                }
            }
        }
    }

    fn end_work_of(&self, users: &BTreeSet<&str>) {
        for activity in self.activities.all().values() {
            if users.contains(activity.user.as_str()) {
                let message = "the transaction was ended, because its user was suspended or dropped";
                activity.terminate(Failure::new(code::FORBIDDEN, message));
            }
        }
        self.projections.drop_projections_of(users);
    }
}

/// Returns the users who were active before, and are now suspended or dropped.
fn excluded_users<'a>(before: &'a Access, now: &Access) -> BTreeSet<&'a str> {
    let is_active = |access: &Access, name: &str| access.users.contains_key(name) && !access.roles.is_suspended(name);
    let names = before.users.keys().map(String::as_str);
    names
        .filter(|name| is_active(before, name) && !is_active(now, name))
        .collect()
}
