//! Tells clients of labels, types and property keys that the graph does not have, and of cartesian products.
//!
//! A member remembers the names that it has seen. If a statement that only reads mentions another name, the member
//! lists the names of the graph again. It warns only after such a fresh listing, and spends little time on listings. So
//! a warning can be missing on a busy member or a large graph, but it is not outdated.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_cypher::{Cell, Effect, Mention, Mentioned, Plan, Position};
use kotoba_graph::limits::shortened;
use kotoba_graph::value::Value;
use tokio::time::{Instant, timeout};

use super::execution::read_alone;
use crate::Gateway;
use crate::admission::ClientId;

/// A statement waits so long for a listing, or longer under EXPLAIN and PROFILE.
const LIST_WITHIN: Duration = Duration::from_millis(100);
const DESCRIBED_WITHIN: Duration = Duration::from_secs(2);
/// Listings take one part in so many of the time, after a burst of [`BURST`].
const PATIENCE: u32 = 200;
const BURST: Duration = Duration::from_millis(500);
/// A graph with more names of one kind gets no warnings about that kind.
const MAX_NAMES: usize = 20_000;

#[derive(Clone, Debug)]
pub struct Notification {
    pub code: &'static str,
    pub gql_status: &'static str,
    pub title: &'static str,
    pub description: String,
    pub severity: &'static str,
    pub category: &'static str,
    pub position: Position,
}

#[derive(Default)]
pub struct KnownNames(Mutex<BTreeMap<Mentioned, Known>>);

#[derive(Default)]
struct Known {
    names: BTreeSet<String>,
    /// The time for the listings so far is paid off at this moment.
    paid_at: Option<Instant>,
}

impl KnownNames {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<Mentioned, Known>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn unknown<'p>(&self, plan: &'p Plan) -> Vec<&'p Mention> {
        let known = self.lock();
        let is_known = |mention: &&Mention| {
            known
                .get(&mention.what)
                .is_some_and(|known| known.names.contains(&mention.name))
        };
        plan.mentions.iter().filter(|mention| !is_known(mention)).collect()
    }

    /// Reserves the longest time that a listing can take.
    fn begin_listing(&self, what: Mentioned, within: Duration, is_forced: bool) -> bool {
        let now = Instant::now();
        let mut all = self.lock();
        let known = all.entry(what).or_default();
        let paid_at = known.paid_at.map_or(now, |paid_at| paid_at.max(now));
        let is_allowed = known.names.len() < MAX_NAMES && (is_forced || paid_at < now + BURST * PATIENCE);
        if is_allowed && !is_forced {
            known.paid_at = Some(paid_at + within * PATIENCE);
        }
        is_allowed
    }

    fn end_listing(&self, what: Mentioned, unused: Duration, names: impl Iterator<Item = String>) {
        let mut all = self.lock();
        let known = all.entry(what).or_default();
        known.paid_at = known.paid_at.map(|paid_at| paid_at - unused * PATIENCE);
        known.names.extend(names.take(MAX_NAMES));
    }
}

impl Gateway {
    /// `has_written` tells that the transaction has changes, which a listing would not see.
    pub(super) async fn notifications(
        self: &Arc<Self>,
        client: ClientId,
        plan: &Plan,
        has_written: bool,
    ) -> Vec<Notification> {
        let is_product = |mention: &&Mention| mention.what == Mentioned::CartesianProduct;
        if has_written || plan.effect != Effect::Reads {
            return plan.mentions.iter().filter(is_product).map(notification).collect();
        }
        let unknown = self.names.unknown(plan);
        let mut listed = BTreeSet::new();
        for what in BTreeSet::from_iter(unknown.iter().map(|mention| mention.what)) {
            if Box::pin(self.list_names(client, what, plan.is_described())).await {
                listed.insert(what);
            }
        }
        if listed.is_empty() {
            return Vec::new();
        }
        let unknown = self.names.unknown(plan).into_iter();
        unknown
            .filter(|mention| listed.contains(&mention.what))
            .map(notification)
            .collect()
    }

    /// Returns whether the known names of this kind are complete now.
    async fn list_names(self: &Arc<Self>, client: ClientId, what: Mentioned, is_described: bool) -> bool {
        let text = match what {
            Mentioned::Label => "CALL db.labels()",
            Mentioned::RelationshipType => "CALL db.relationshipTypes()",
            Mentioned::PropertyKey => "CALL db.propertyKeys()",
            Mentioned::CartesianProduct => return true,
        };
        let within = if is_described { DESCRIBED_WITHIN } else { LIST_WITHIN };
        if !self.names.begin_listing(what, within, is_described) {
            return false;
        }
        let began = Instant::now();
        let Ok(Ok(rows)) = timeout(within, read_alone(self, client, text, Default::default(), MAX_NAMES)).await else {
            return false;
        };
        let is_complete = rows.len() < MAX_NAMES;
        let names = rows.into_iter().flatten().filter_map(|cell| match cell {
            Cell::Value(Value::String(name)) => Some(name),
            _ => None,
        });
        let unused = if is_described {
            Duration::ZERO
        } else {
            within.saturating_sub(began.elapsed())
        };
        self.names.end_listing(what, unused, names);
        is_complete
    }
}

fn notification(mention: &Mention) -> Notification {
    let name = shortened(&mention.name);
    let (code, gql_status, title, description) = match mention.what {
        Mentioned::Label => (
            "Neo.ClientNotification.Statement.UnknownLabelWarning",
            "01N50",
            "The label is not in the graph.",
            format!("No node has the label `{name}`. Check its spelling."),
        ),
        Mentioned::RelationshipType => (
            "Neo.ClientNotification.Statement.UnknownRelationshipTypeWarning",
            "01N51",
            "The relationship type is not in the graph.",
            format!("No relationship has the type `{name}`. Check its spelling."),
        ),
        Mentioned::PropertyKey => (
            "Neo.ClientNotification.Statement.UnknownPropertyKeyWarning",
            "01N52",
            "The property key was not found in the graph.",
            format!("No node or relationship in a sample of the graph has the property `{name}`. Check its spelling."),
        ),
        Mentioned::CartesianProduct => (
            "Neo.ClientNotification.Statement.CartesianProduct",
            "03N90",
            "The statement builds a cartesian product.",
            format!(
                "Some patterns of this MATCH are not connected, so each of their matches is combined with each match of \
                 the others. That is slow unless they have few matches. The variables are: {name}."
            ),
        ),
    };
    let (severity, category) = match mention.what {
        Mentioned::CartesianProduct => ("INFORMATION", "PERFORMANCE"),
        Mentioned::Label | Mentioned::RelationshipType | Mentioned::PropertyKey => ("WARNING", "UNRECOGNIZED"),
    };
    Notification {
        code,
        gql_status,
        title,
        description,
        severity,
        category,
        position: mention.position,
    }
}
