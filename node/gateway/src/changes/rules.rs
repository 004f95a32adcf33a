//! Keeps the databases, indexes and constraints of a follower equal to those of its source.

use std::collections::BTreeMap;
use std::sync::Arc;

use kotoba_graph::change::Batch;
use kotoba_graph::key::DatabaseId;
use kotoba_graph::placement::DatabaseSlots;
use kotoba_graph::schema::{DatabaseOptions, Schema};
use kotoba_state::meta::{
    ClusterSchema, DatabaseCommand, LEVEL_OF_STRICT_EXPIRY, LEVEL_OF_SUBSTRINGS, LEVEL_OF_TENANTS,
};

use super::apply::Applied;
use super::refused;
use crate::Gateway;
use crate::failure::{Failure, code};
use crate::schema::Decoded;

/// One pass writes the schema, one waits for its fence, and one finds nothing left to do. Index builds can cause more passes.
const MAX_PASSES: usize = 16;

/// The schema that a batch is written with in each database.
pub(super) type Schemas = BTreeMap<DatabaseId, Arc<Schema>>;

impl Gateway {
    /// Comes before the changes of a batch, so that a constraint is dropped before the changes that break it.
    ///
    /// The commit that changed the source's rules wrote no data. A follower that stops after this step is therefore in a state
    /// that its source had.
    ///
    /// Returns the schemas to write the batch with. If this member's catalogue lags, a fence refuses that commit.
    pub(super) async fn adopt_rules_before(&self, batch: &Batch) -> Result<Schemas, Failure> {
        let is_next = |applied: Applied| (batch.from..batch.through).contains(&applied.through);
        let source = ClusterSchema::decode(&batch.schema).map_err(refused)?;
        let of_default = self
            .adopt_rules(self, &source.default_rules, batch.has_exact_schema, is_next)
            .await?;
        let mut schemas = Schemas::from([(DatabaseId::DEFAULT, of_default)]);
        if batch.has_exact_schema && self.adopt_databases(&source, is_next).await? {
            for (number, listed) in &source.databases {
                let target = self.other_database(*number).map_err(|_| outdated())?;
                schemas.insert(
                    target.database(),
                    self.adopt_rules(&target, &listed.rules, true, is_next).await?,
                );
            }
        }
        Ok(schemas)
    }

    /// Returns false if the batch is not the next one. The catalogue is read before the position, as in [`Self::adopt_rules`].
    async fn adopt_databases(&self, source: &ClusterSchema, is_due: impl Fn(Applied) -> bool) -> Result<bool, Failure> {
        for _ in 0..MAX_PASSES {
            let catalogue = self.schemas.catalogue();
            if catalogue.databases.are_those_of(source) {
                let state = "the source's databases are stored, but not every partition has them yet";
                self.wait_for_catalogue(state, |now| now.databases.are_recorded())
                    .await?;
                return Ok(true);
            }
            let applied = self.applied().await?;
            if applied.is_promoted || !is_due(applied) {
                return Ok(false);
            }
            let (revision, mut source) = (catalogue.databases.counters.revision, source.clone());
            source.default_rules.clear();
            for listed in source.databases.values_mut() {
                listed.rules = only_slots(&listed.rules)?;
                if !listed.rules.is_empty() {
                    self.check_level_of_options()?;
                }
            }
            let command = if catalogue.level >= LEVEL_OF_TENANTS {
                DatabaseCommand::AdoptKeepingDenials { revision, source }
            } else {
                DatabaseCommand::Adopt { revision, source }
            };
            // After a refusal, the next pass sees what has changed.
            let _ = self.change_databases(command).await?;
        }
        Err(outdated())
    }

    /// A source below format level 3 sends its present rules. Only its present data are known to obey them.
    pub(super) async fn adopt_rules_after(&self, batch: &Batch) -> Result<(), Failure> {
        if batch.has_exact_schema || !batch.is_current {
            return Ok(());
        }
        self.adopt_rules(self, &batch.schema, true, |applied| applied.through == batch.through)
            .await?;
        Ok(())
    }

    /// The schema is read before the position. If a faster applier or a promotion intervenes, the compare-and-set fails.
    async fn adopt_rules(
        &self,
        target: &Gateway,
        rules: &[u8],
        may_create: bool,
        is_due: impl Fn(Applied) -> bool,
    ) -> Result<Arc<Schema>, Failure> {
        let mut source = Schema::decode(rules, &[]).map_err(refused)?;
        if source.has_options_of_level_3() {
            self.check_level_of_search_options()?;
        }
        for rule in &source.rules {
            self.check_level_of_analyzer(&rule.definition)?;
        }
        if source.needs_level_4() {
            self.check_level_of_options()?;
        }
        if source.needs_level_5() && self.schemas.level() < LEVEL_OF_STRICT_EXPIRY {
            let message = "the source has an index with expiry that this cluster can store only after its upgrade is finished: \
                see `kotoba upgrade status`";
            return Err(Failure::new(code::LEVEL_TOO_LOW, message));
        }
        if self.schemas.level() >= LEVEL_OF_SUBSTRINGS {
            source = source.with_substrings();
        }
        for _ in 0..MAX_PASSES {
            let Decoded {
                revision,
                newest,
                for_writers,
                ..
            } = target.schemas.get()?;
            let mut wanted = Schema::clone(&newest);
            wanted.drop_all_but(&source);
            if may_create {
                wanted.create_missing(&source)?;
                wanted.set_options(source.options);
                wanted.set_automation(source.automation.clone());
            }
            if wanted.version == newest.version {
                if newest.fenced == newest.version {
                    return Ok(for_writers);
                }
                target.wait_for_fence(newest.version).await?;
                continue;
            }
            let applied = self.applied().await?;
            if applied.is_promoted || !is_due(applied) {
                return Ok(for_writers);
            }
            target.schemas.replace(revision, &wanted).await?;
        }
        Err(outdated())
    }

    async fn wait_for_fence(&self, version: u64) -> Result<(), Failure> {
        let state = "the source's indexes and constraints are stored, but not every partition has them yet";
        self.wait_for_catalogue(state, |_| {
            self.schemas.get().is_ok_and(|schema| schema.newest.fenced >= version)
        })
        .await
    }
}

/// Returns the schema with which a follower creates a database. It has only the slots, which cannot be set later.
fn only_slots(rules: &[u8]) -> Result<Vec<u8>, Failure> {
    let slots = Schema::decode(rules, &[]).map_err(refused)?.options.slots;
    if slots == DatabaseSlots::ALL {
        return Ok(Vec::new());
    }
    let mut schema = Schema::default();
    schema.set_options(DatabaseOptions {
        slots,
        ..DatabaseOptions::default()
    });
    Ok(schema.encode())
}

pub(super) fn outdated() -> Failure {
    Failure::new(
        code::OUTDATED,
        "the batch has met other changes of the schema: send it again",
    )
}
