//! Tells clients of labels, types and property keys that the graph does not have, of cartesian products, of deprecated
//! calls, and of schema commands without an effect.
//!
//! A member remembers the names that it has seen. If a statement that only reads mentions another name, the member
//! lists the names of the graph again. It warns only after such a fresh listing, and spends little time on listings. So
//! a warning can be missing on a busy member or a large graph, but it is not outdated.
//!
//! A listing that takes long continues in the background, so that the names of a large graph become known too.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use kotoba_cypher::{Cell, Command, Counters, Deprecation, Effect, Mention, Mentioned, Plan, Position};
use kotoba_graph::limits::shortened;
use kotoba_graph::value::Value;
use tokio::time::{Instant, timeout};

use super::execution::read_alone;
use crate::Gateway;
use crate::admission::Client;

/// A statement waits so long for a listing, or longer under EXPLAIN and PROFILE.
const WAIT: Duration = Duration::from_millis(100);
const DESCRIBED_WAIT: Duration = Duration::from_secs(2);
const LIST_WITHIN: Duration = Duration::from_secs(10);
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
    pub position: Option<Position>,
    /// The words of the GQL status, if they are not those of the description.
    status_text: Option<String>,
}

impl Notification {
    /// Returns the description of the GQL status, which begins with the status's class.
    pub fn status_description(&self) -> String {
        let class = match &self.gql_status[..2] {
            "00" => "note",
            "01" => "warn",
            _ => "info",
        };
        format!("{class}: {}", self.status_text.as_ref().unwrap_or(&self.description))
    }

    /// Returns a notification if `IF EXISTS` or `IF NOT EXISTS` has kept a command from changing anything.
    pub(super) fn of_command(command: &Command, counters: Counters) -> Option<Self> {
        let (code, gql_status, reason) = match command {
            Command::Create { .. } | Command::CreateLookupIndex { .. } => (
                "Neo.ClientNotification.Schema.IndexOrConstraintAlreadyExists",
                "00NA0",
                "already exists",
            ),
            Command::Drop { .. } => (
                "Neo.ClientNotification.Schema.IndexOrConstraintDoesNotExist",
                "00NA1",
                "does not exist",
            ),
            Command::Administration(_) | Command::Await { .. } | Command::Repair { .. } => return None,
        };
        counters.named().next().is_none().then(|| Notification {
            code,
            gql_status,
            title: "The command has no effect.",
            description: format!("The command has no effect, because the index or constraint {reason}."),
            severity: "INFORMATION",
            category: "SCHEMA",
            position: None,
            status_text: None,
        })
    }
}

#[derive(Default)]
pub struct KnownNames(Mutex<BTreeMap<Mentioned, Known>>);

#[derive(Default)]
struct Known {
    names: BTreeSet<String>,
    /// The time for the listings so far is paid off at this moment.
    paid_at: Option<Instant>,
    is_listing: bool,
    /// The last listing took longer than a statement waits, so the next statement does not wait.
    is_slow: bool,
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

    /// Returns how long the statement should wait for the listing, or none if no listing may begin now.
    fn begin_listing(&self, what: Mentioned) -> Option<Duration> {
        let mut all = self.lock();
        let known = all.entry(what).or_default();
        let has_time = known
            .paid_at
            .is_none_or(|paid_at| paid_at < Instant::now() + BURST * PATIENCE);
        if known.is_listing || !has_time {
            return None;
        }
        known.is_listing = true;
        Some(if known.is_slow { Duration::ZERO } else { WAIT })
    }

    fn end_listing(&self, what: Mentioned, began: Instant) {
        let mut all = self.lock();
        let known = all.entry(what).or_default();
        let paid_at = known.paid_at.map_or(began, |paid_at| paid_at.max(began));
        known.paid_at = Some(paid_at + began.elapsed() * PATIENCE);
        known.is_listing = false;
        known.is_slow = began.elapsed() > WAIT;
    }

    fn is_full(&self, what: Mentioned) -> bool {
        self.lock()
            .get(&what)
            .is_some_and(|known| known.names.len() >= MAX_NAMES)
    }
}

impl Gateway {
    /// `has_written` tells that the transaction has changes, which a listing would not see.
    pub(super) async fn notifications(
        self: &Arc<Self>,
        client: Client,
        plan: &Plan,
        has_written: bool,
    ) -> Vec<Notification> {
        let language = plan.language.unwrap_or(self.query_limits.default_language);
        let unknown = self.names.unknown(plan);
        if unknown.is_empty() {
            return Vec::new();
        }
        let sees_only_committed = !has_written && plan.effect == Effect::Reads;
        let kinds = unknown.iter().map(|mention| mention.what);
        let kinds = BTreeSet::from_iter(kinds.filter(|what| sees_only_committed && what.is_name_in_graph()));
        let listings = kinds.into_iter().map(async |what| {
            let is_complete = self.renew_names(client, what, plan.is_described()).await;
            is_complete.then_some(what)
        });
        let listed = BTreeSet::from_iter(Box::pin(join_all(listings)).await.into_iter().flatten());
        let holds = |mention: &&Mention| match mention.what {
            Mentioned::Label | Mentioned::RelationshipType | Mentioned::PropertyKey => listed.contains(&mention.what),
            Mentioned::CartesianProduct => true,
            Mentioned::Deprecated(deprecation) => deprecation.holds_in(language),
        };
        let unknown = self.names.unknown(plan).into_iter();
        unknown.filter(holds).map(notification).collect()
    }

    /// Returns whether the known names of this kind are complete now.
    async fn renew_names(self: &Arc<Self>, client: Client, what: Mentioned, is_described: bool) -> bool {
        let text = match what {
            Mentioned::Label => "CALL db.labels()",
            Mentioned::RelationshipType => "CALL db.relationshipTypes()",
            Mentioned::PropertyKey => "CALL db.propertyKeys()",
            Mentioned::CartesianProduct | Mentioned::Deprecated(_) => return true,
        };
        if self.names.is_full(what) {
            return false;
        }
        if is_described {
            return timeout(DESCRIBED_WAIT, self.list_names(client, what, text)).await == Ok(true);
        }
        let Some(wait) = self.names.begin_listing(what) else {
            return false;
        };
        let gateway = self.clone();
        let listing = tokio::spawn(async move {
            let began = Instant::now();
            let outcome = timeout(LIST_WITHIN, gateway.list_names(Client::NONE, what, text)).await;
            gateway.names.end_listing(what, began);
            outcome == Ok(true)
        });
        !wait.is_zero() && matches!(timeout(wait, listing).await, Ok(Ok(true)))
    }

    /// Adds the names that a statement returns to the known ones. Returns whether those were all of its rows.
    async fn list_names(self: &Arc<Self>, client: Client, what: Mentioned, text: &str) -> bool {
        let Ok(rows) = read_alone(self, client, text, Default::default(), None, MAX_NAMES).await else {
            return false;
        };
        let is_complete = rows.len() < MAX_NAMES;
        let names = rows.into_iter().flatten().filter_map(|cell| match cell {
            Cell::Value(Value::String(name)) => Some(name),
            _ => None,
        });
        self.names.lock().entry(what).or_default().names.extend(names);
        is_complete
    }
}

fn notification(mention: &Mention) -> Notification {
    Notification {
        position: Some(mention.position),
        ..Notification::about(mention.what, &mention.name)
    }
}

impl Notification {
    /// Returns the warning about a name that the graph does not have, the variables of a cartesian product, or a call.
    pub(super) fn about(what: Mentioned, whole_name: &str) -> Self {
        let name = shortened(whole_name);
        let (code, gql_status, title, description) = match what {
            Mentioned::Deprecated(deprecation) => return Self::of_deprecation(deprecation, whole_name),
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
                format!(
                    "No node or relationship in a sample of the graph has the property `{name}`. Check its spelling."
                ),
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
        let (severity, category) = if what.is_name_in_graph() {
            ("WARNING", "UNRECOGNIZED")
        } else {
            ("INFORMATION", "PERFORMANCE")
        };
        Notification {
            code,
            gql_status,
            title,
            description,
            severity,
            category,
            position: None,
            status_text: None,
        }
    }

    /// Returns the warning about a deprecated call. Programs filter these warnings by their words, which are Neo4j's.
    fn of_deprecation(deprecation: Deprecation, name: &str) -> Self {
        let kind = deprecation.kind.name();
        let (gql_status, description, status_text) = match deprecation.replacement {
            Some(replacement) => (
                "01N01",
                format!("The query used a deprecated {kind}. ('{name}' has been replaced by '{replacement}')"),
                format!("feature deprecated with replacement. {name} is deprecated. It is replaced by {replacement}."),
            ),
            None => (
                "01N02",
                format!("The query used a deprecated {kind}: `{name}`."),
                format!("feature deprecated without replacement. {name} is deprecated."),
            ),
        };
        Notification {
            code: "Neo.ClientNotification.Statement.FeatureDeprecationWarning",
            gql_status,
            title: "Neo4j has deprecated this feature.",
            description,
            severity: "WARNING",
            category: "DEPRECATION",
            position: None,
            status_text: Some(status_text),
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_the_first_statement_waits_for_a_slow_listing() {
        let (names, what) = (KnownNames::default(), Mentioned::PropertyKey);
        let began = Instant::now();
        assert_eq!(names.begin_listing(what), Some(WAIT));
        assert_eq!(names.begin_listing(what), None);
        advance(2 * BURST).await;
        names.end_listing(what, began);
        assert_eq!(names.begin_listing(what), None);

        advance(BURST * PATIENCE).await;
        assert_eq!(names.begin_listing(what), Some(Duration::ZERO));
        names.end_listing(what, Instant::now());
        assert_eq!(names.begin_listing(what), Some(WAIT));
    }
}
