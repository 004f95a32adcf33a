//! The indexes and constraints as of a timestamp. This exists from format level 3.
//!
//! The transaction that writes the fences of a version also writes its rules into one key. The versions of that key are the
//! history of the schema. They are kept, moved and split like those of the graph. The key holds a
//! [`ClusterSchema`](kotoba_state::meta::ClusterSchema), so it also tells when each database was created and dropped.

use kotoba_graph::key::index::{RULES, fence};
use kotoba_graph::schema::Schema;
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::LEVEL_OF_SCHEMA_HISTORY;
use kotoba_transaction::ReadError;

use crate::Gateway;

/// A period in which the rules did not change.
pub(crate) struct SchemaPeriod {
    /// The encoded rules of all databases. They are unknown for the time before the cluster reached format level 3.
    pub rules: Option<Vec<u8>>,
    pub last: Timestamp,
}

/// One version of a key. A key that was never written has no value since timestamp 0.
#[derive(Default)]
pub(super) struct Version {
    since: Timestamp,
    pub value: Option<Vec<u8>>,
}

impl Gateway {
    /// Returns the encoded rules that were in force at a timestamp, if the cluster has recorded them.
    pub async fn rules_at(&self, at: Timestamp) -> Result<Option<Vec<u8>>, ReadError> {
        Ok(self.schema_period(at, at).await?.rules)
    }

    /// Returns the rules at `first`, and the last timestamp up to `limit` at which they were still in force.
    pub(crate) async fn schema_period(&self, first: Timestamp, limit: Timestamp) -> Result<SchemaPeriod, ReadError> {
        let mut last = limit;
        if self.schemas.level() < LEVEL_OF_SCHEMA_HISTORY {
            return Ok(SchemaPeriod { rules: None, last });
        }
        let mut version = self.version_at(&RULES, last).await?;
        if version.since > first {
            last = self.last_before_a_change(first, version.since).await?;
            version = self.version_at(&RULES, last).await?;
        }
        let mut rules = version.value;
        // No rule is in force before the fence of the first version.
        if rules.is_none() && self.version_at(&fence(0, 1), last).await?.value.is_none() {
            rules = Some(Schema::default().encode());
        }
        Ok(SchemaPeriod { rules, last })
    }

    /// Versions are read from the newest backwards, so a binary search finds the first one after `unchanged`.
    async fn last_before_a_change(
        &self,
        mut unchanged: Timestamp,
        mut changed: Timestamp,
    ) -> Result<Timestamp, ReadError> {
        while unchanged.0 + 1 < changed.0 {
            let middle = Timestamp(unchanged.0.midpoint(changed.0));
            let since = self.version_at(&RULES, middle).await?.since;
            if since > unchanged {
                changed = since;
            } else {
                unchanged = middle;
            }
        }
        Ok(unchanged)
    }

    pub(super) async fn version_at(&self, key: &[u8], at: Timestamp) -> Result<Version, ReadError> {
        let kept = self.coordinator.history_of(at, key.to_vec(), 1).await?;
        let newest = kept.versions.into_iter().next().map(|(since, value)| Version {
            since,
            value: value.map(Vec::from),
        });
        Ok(newest.unwrap_or_default())
    }
}
