//! Keeps the indexes and constraints of a follower equal to those of its source.

use std::sync::Arc;

use kotoba_graph::change::Batch;
use kotoba_graph::schema::Schema;
use kotoba_state::meta::LEVEL_OF_SUBSTRINGS;

use super::apply::Applied;
use super::refused;
use crate::Gateway;
use crate::failure::{Failure, code};
use crate::schema::Decoded;

/// One pass writes the schema, one waits for its fence, and one finds nothing left to do. Index builds can cause more passes.
const MAX_PASSES: usize = 16;

impl Gateway {
    /// Comes before the changes of a batch, so that a constraint is dropped before the changes that break it.
    ///
    /// The commit that changed the source's rules wrote no data. A follower that stops after this step is therefore in a state
    /// that its source had.
    ///
    /// Returns the schema to write the batch with. If this member's catalogue lags, a fence refuses that commit.
    pub(super) async fn adopt_rules_before(&self, batch: &Batch) -> Result<Arc<Schema>, Failure> {
        let is_next = |applied: Applied| (batch.from..batch.through).contains(&applied.through);
        self.adopt_rules(batch, batch.has_exact_schema, is_next).await
    }

    /// A source below format level 3 sends its present rules. Only its present data are known to obey them.
    pub(super) async fn adopt_rules_after(&self, batch: &Batch) -> Result<(), Failure> {
        if batch.has_exact_schema || !batch.is_current {
            return Ok(());
        }
        self.adopt_rules(batch, true, |applied| applied.through == batch.through)
            .await?;
        Ok(())
    }

    /// The schema is read before the position. If a faster applier or a promotion intervenes, the compare-and-set fails.
    async fn adopt_rules(
        &self,
        batch: &Batch,
        may_create: bool,
        is_due: impl Fn(Applied) -> bool,
    ) -> Result<Arc<Schema>, Failure> {
        let mut source = Schema::decode(&batch.schema, &[]).map_err(refused)?;
        if source.has_languages() {
            self.check_level_of_languages()?;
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
            } = self.schemas.get()?;
            let mut wanted = Schema::clone(&newest);
            wanted.drop_all_but(&source);
            if may_create {
                wanted.create_missing(&source)?;
            }
            if wanted.version == newest.version {
                if newest.fenced == newest.version {
                    return Ok(for_writers);
                }
                self.wait_for_fence(newest.version).await?;
                continue;
            }
            let applied = self.applied().await?;
            if applied.is_promoted || !is_due(applied) {
                return Ok(for_writers);
            }
            self.schemas.replace(revision, &wanted).await?;
        }
        Err(Failure::new(
            code::OUTDATED,
            "the batch has met other changes of the schema: send it again",
        ))
    }

    async fn wait_for_fence(&self, version: u64) -> Result<(), Failure> {
        let state = "the source's indexes and constraints are stored, but not every partition has them yet";
        self.wait_for_catalogue(state, |_| {
            self.schemas.get().is_ok_and(|schema| schema.newest.fenced >= version)
        })
        .await
    }
}
