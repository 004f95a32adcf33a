//! A statement with its plan, its parameters and the rights of its client.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use kotoba_cypher::{ChangeReport, Plan, User};
use kotoba_graph::value::Value;

use crate::admission::Grant;
use crate::cypher::Rights;
use crate::cypher::contention::Fingerprint;
use crate::cypher::usage::Usage;

/// A statement that is ready to run, more than once if need be.
pub struct Prepared {
    pub plan: Arc<Plan>,
    /// This is kept only if the plan has a fragment, which other members plan again, or if its database may be replaced.
    pub text: Option<String>,
    /// The text for the audit log.
    pub without_literals: Arc<str>,
    pub parameters: BTreeMap<String, Value>,
    pub bytes: usize,
    /// A trigger has this.
    pub report: Option<Arc<ChangeReport>>,
    pub user: Option<User>,
    pub is_admin: bool,
    /// The client has asked for a transaction that only reads.
    pub is_read_only: bool,
    /// This is none for a fragment, and for a statement of the member itself.
    pub rights: Option<Arc<dyn Rights>>,
    pub fingerprint: Fingerprint,
    /// The memory of a plan that is too large for the cache.
    pub _plan_grant: Option<Grant>,
    /// An attempt has failed because other statements had the memory. The next one queues for all that it may need.
    pub lacked_memory: AtomicBool,
    /// An attempt has changed a projection or committed a batch, which no rollback undoes.
    /// The statement must not run again by itself.
    pub is_unrepeatable: AtomicBool,
    /// All statements with the same text share this.
    pub was_short: Arc<AtomicBool>,
    /// This is none for a statement of the member itself.
    pub usage: Option<Arc<Usage>>,
}
