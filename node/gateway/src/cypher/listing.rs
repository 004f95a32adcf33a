//! Collects the rows of `SHOW TRANSACTIONS` and `TERMINATE TRANSACTIONS` from all members.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use kotoba_graph::value::{self, Properties, Value};
use kotoba_proto::v1::ListTransactionsRequest;
use kotoba_state::ids::MemberId;
use kotoba_state::meta::{Actions, DEFAULT_DATABASE};
use kotoba_transaction::message;
use tokio::time::timeout;

use super::activity::{Activity, terminated};
use super::execution::Prepared;
use super::{Failure, code};
use crate::Gateway;
use crate::admission::Client;

/// A member that does not answer in this time is left out.
pub(super) const ANSWER_WITHIN: Duration = Duration::from_secs(2);
/// A member lists this many of its oldest transactions, which fit into one message.
const MAX_ROWS: usize = 1_500;
const ID: &str = "transactionId";
/// These two fields only pass between members.
const LOCK_OWNER: &str = "lockOwner";
const BLOCKER: &str = "blocker";

impl Gateway {
    pub(super) async fn transactions_of_cluster(&self, asker: &Prepared, terminate: Vec<String>) -> Vec<Properties> {
        let needed = if terminate.is_empty() {
            Actions::SHOW_TRANSACTION
        } else {
            Actions::TERMINATE_TRANSACTION
        };
        let catalogue = self.schemas.catalogue();
        let others = catalogue.databases.existing().map(|(_, row)| row.name.as_str());
        let is_allowed = |name: &&str| {
            asker
                .rights
                .as_ref()
                .is_some_and(|rights| rights.actions_in(name).contains(needed))
        };
        let (allowed, denied): (Vec<_>, Vec<_>) = others.chain([DEFAULT_DATABASE]).partition(is_allowed);
        let all_users = asker.is_admin && denied.is_empty();
        let request = ListTransactionsRequest {
            envelope: None,
            all_users,
            databases: allowed.into_iter().filter(|_| !all_users).map(str::to_owned).collect(),
            user: asker.user.as_ref().map(|user| user.name.clone()).unwrap_or_default(),
            terminate,
        };
        let members = Vec::from_iter(catalogue.current_members());
        let answers = join_all(
            members
                .into_iter()
                .map(|member| self.transactions_of(member, request.clone())),
        )
        .await;
        let missing = if answers.contains(&None) {
            "Transaction not found. A member did not answer."
        } else {
            "Transaction not found."
        };
        let rows = Vec::from_iter(answers.into_iter().flatten().flatten());
        if request.terminate.is_empty() {
            return with_blockers(rows);
        }
        let outcome = |id: &String| {
            let found = rows.iter().find(|row| text(row, ID) == Some(id)).cloned();
            found.unwrap_or_else(|| row_of([(ID, id.as_str().into()), ("message", missing.into())]))
        };
        request.terminate.iter().map(outcome).collect()
    }

    async fn transactions_of(&self, member: MemberId, mut request: ListTransactionsRequest) -> Option<Vec<Properties>> {
        let peers = self.schemas.peers();
        if member == peers.me() {
            return Some(self.list_transactions(&request));
        }
        request.envelope = peers.envelope(member);
        let answer = timeout(ANSWER_WITHIN, peers.client(member).ok()?.list_transactions(request)).await;
        message::decode(&answer.ok()?.ok()?.into_inner().rows).ok()
    }

    /// Terminates the transactions that were begun over a connection. If a user is named, only those that were begun with that
    /// user's login are terminated.
    ///
    /// Returns whether one of them is committing or has taken effect, so that a driver must not repeat it.
    pub fn terminate_transactions_of(&self, client: Client, user: Option<&str>) -> bool {
        let mut is_unrepeatable = false;
        for activity in self.activities.all().values() {
            let authenticated = activity.impersonated_by.as_ref().unwrap_or(&activity.user);
            if activity.client.connection == client.connection && user.is_none_or(|user| authenticated == user) {
                let message = "the transaction was ended, because its connection was killed";
                let is_terminated = activity.terminate(Failure::new(code::TERMINATED, message));
                is_unrepeatable |= !is_terminated || activity.has_taken_effect();
            }
        }
        is_unrepeatable
    }

    /// Lists or terminates the transactions that this member coordinates.
    pub fn list_transactions(&self, request: &ListTransactionsRequest) -> Vec<Properties> {
        let all = Vec::from_iter(self.activities.all().values().cloned());
        let visible = all.iter().filter(|activity| {
            // A trigger and a client with a member's certificate have no name either, but they are not anonymous clients.
            let is_privileged = activity.is_admin || activity.duty.is_some();
            let is_own = activity.user == request.user && !(activity.user.is_empty() && is_privileged);
            request.all_users || is_own || request.databases.iter().any(|name| **name == *activity.database)
        });
        if request.terminate.is_empty() {
            return visible.take(MAX_ROWS).map(|activity| describe(activity)).collect();
        }
        let named = visible.filter(|activity| request.terminate.contains(&activity.name()));
        named.map(|activity| terminate(activity, &request.user)).collect()
    }
}

fn terminate(activity: &Activity, by: &str) -> Properties {
    let message = if activity.terminate(terminated()) {
        tracing::info!(
            transaction = activity.name(),
            user = activity.user,
            by,
            "a transaction was terminated"
        );
        "Transaction terminated."
    } else {
        "The transaction has begun to commit, and cannot be terminated."
    };
    row_of([
        (ID, Value::String(activity.name())),
        ("username", activity.user.as_str().into()),
        ("message", message.into()),
    ])
}

fn describe(activity: &Activity) -> Properties {
    let state = activity.state().clone();
    let (status, statement_status) = if activity.terminated.is_cancelled() {
        ("Terminated", "terminated")
    } else if state.is_closing {
        ("Closing", "committing")
    } else if state.blocker.is_some() {
        ("Blocked", "waiting")
    } else if state.is_idle {
        ("Running", "idle")
    } else {
        ("Running", "running")
    };
    let age = activity.began.elapsed();
    row_of([
        ("database", (&*activity.database).into()),
        (ID, Value::String(activity.name())),
        ("currentQueryId", Value::String(format!("query-{}", state.statements))),
        ("connectionId", Value::String(activity.client.connection_name())),
        ("clientAddress", Value::String(activity.address.to_string())),
        ("username", activity.user.as_str().into()),
        ("currentQuery", state.statement.as_str().into()),
        ("startTime", time_before(age)),
        ("currentQueryStartTime", time_before(state.statement_began.elapsed())),
        ("status", status.into()),
        ("elapsedTime", duration(age)),
        ("metaData", Value::Map(state.metadata.clone())),
        ("currentQueryStatus", statement_status.into()),
        ("currentQueryElapsedTime", duration(state.statement_time())),
        (
            "waitTime",
            duration(state.blocker.map_or(Duration::ZERO, |(_, since)| since.elapsed())),
        ),
        (
            "idleTime",
            duration(if state.is_idle {
                state.since.elapsed()
            } else {
                Duration::ZERO
            }),
        ),
        ("memberId", Value::Integer(activity.id.member.0.cast_signed())),
        (LOCK_OWNER, text_or_null(state.lock_owner)),
        (BLOCKER, text_or_null(state.blocker.map(|(owner, _)| owner))),
    ])
}

fn time_before(age: Duration) -> Value {
    Value::String(format!("{:.3}", jiff::Timestamp::now() - age))
}

/// Names the transaction that each one waits for, if the asker may see it.
fn with_blockers(mut rows: Vec<Properties>) -> Vec<Properties> {
    let owner = |row: &Properties| Some((text(row, LOCK_OWNER)?.clone(), text(row, ID)?.clone()));
    let by_owner = BTreeMap::from_iter(rows.iter().filter_map(owner));
    for row in &mut rows {
        if let Some(blocker) = text(row, BLOCKER).and_then(|owner| by_owner.get(owner)) {
            row.insert("status".to_owned(), Value::String(format!("Blocked by: [{blocker}]")));
        }
    }
    rows
}

pub(super) fn row_of<const N: usize>(fields: [(&str, Value); N]) -> Properties {
    fields.map(|(name, value)| (name.to_owned(), value)).into()
}

fn text<'a>(row: &'a Properties, field: &str) -> Option<&'a String> {
    match row.get(field) {
        Some(Value::String(text)) => Some(text),
        _ => None,
    }
}

pub(super) fn text_or_null(value: Option<impl ToString>) -> Value {
    value.map_or(Value::Null, |value| Value::String(value.to_string()))
}

pub(super) fn duration(time: Duration) -> Value {
    Value::Duration(value::Duration {
        months: 0,
        days: 0,
        seconds: time.as_secs().cast_signed(),
        nanoseconds: time.subsec_millis() * 1_000_000,
    })
}
