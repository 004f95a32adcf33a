//! Restores one database into a running cluster. It stays hidden while a client sends its records as batches of changes.
//!
//! Each batch is a transaction that also writes a position, as on a follower. The client chooses the positions, so any process can
//! resume a restore. The indexes exist from the beginning, and the batches keep their entries.

use kotoba_graph::schema::Schema;
use kotoba_graph::short_id::USABLE_SEQUENCES;
use kotoba_state::meta::{
    Database, DatabaseCommand, LEVEL_OF_BLOCKS, LEVEL_OF_STRICT_EXPIRY, SEQUENCE_GAP, StoredSchema,
};
use kotoba_transaction::Writes;

use super::copy::Origin;
use super::exists;
use crate::failure::{Failure, code};
use crate::{Applied, Gateway};

const MAX_SOURCE_BYTES: usize = 512;

pub struct DatabaseRestore {
    /// The normal name of the new database.
    pub name: String,
    /// This text identifies what is restored. Only a request with the same text resumes a restore.
    pub source: String,
    pub rules: Vec<u8>,
    /// All restored entities have smaller sequences.
    pub next_sequence: u64,
    /// The format level of the backup.
    pub level: u32,
}

impl Gateway {
    /// Creates the hidden database unless this restore has begun already. Returns its number and its position.
    pub async fn begin_database_restore(&self, restore: DatabaseRestore) -> Result<(u32, u64), Failure> {
        self.check_level_of_databases()?;
        let catalogue = self.schemas.catalogue();
        let schema = Schema::decode(&restore.rules, &[]).map_err(invalid);
        // The schema of a recovery comes from the archive, which can be of a higher level than the backup.
        let has_later_schema =
            catalogue.level < LEVEL_OF_STRICT_EXPIRY && schema.as_ref().is_ok_and(Schema::needs_level_5);
        if restore.level > catalogue.level
            || has_later_schema
            || (restore.level >= LEVEL_OF_BLOCKS && !catalogue.has_blocks)
        {
            let message = "the backup can be restored only after the upgrade is finished: see `kotoba upgrade status`";
            return Err(Failure::new(code::UNAVAILABLE, message));
        }
        let schema = schema?.unbuilt()?.with_substrings();
        if !(1..=MAX_SOURCE_BYTES).contains(&restore.source.len())
            || Origin::parse(&restore.source).is_some()
            || restore.next_sequence >= USABLE_SEQUENCES - 2 * SEQUENCE_GAP
        {
            return Err(invalid(
                "the name of the backup is too long or reserved, or its counters leave no room for new entities",
            ));
        }
        let bytes = schema.encode();
        crate::schema::check_total_size(&catalogue, None, bytes.len())?;
        let row = Database {
            schema: StoredSchema { revision: 1, bytes },
            restore: Some(restore.source.clone()),
            first_sequence: restore.next_sequence,
            ..Database::default()
        };
        let (number, _) = self.add_database(&restore.name, |_| row.clone()).await?;
        match self
            .schemas
            .catalogue()
            .databases
            .get(number)
            .and_then(|row| row.restore.as_ref())
        {
            Some(source) if *source == restore.source => {}
            Some(source) => {
                return Err(invalid(format!(
                    "the database {} is being restored from {source}: finish that restore, or drop the database",
                    restore.name
                )));
            }
            None => return Err(exists(&restore.name)),
        }
        self.wait_until_recorded(number).await?;
        let target = self.other_database(number)?;
        target.await_indexes(None, self.request_timeout).await?;
        Ok((number, target.applied().await?.through))
    }

    /// Returns the gateway that takes the batches of a restore.
    pub async fn restored_database(&self, number: u32) -> Result<std::sync::Arc<Gateway>, Failure> {
        if self.schemas.catalogue().databases.get(number).is_none() {
            self.refresh_catalogue().await?;
        }
        Ok(self.other_database(number)?)
    }

    /// Opens a restored database for clients. No batch commits after this has begun.
    pub async fn finish_database_restore(&self, number: u32, position: u64) -> Result<(), Failure> {
        let target = self.restored_database(number).await?;
        let close = |(_, applied): (_, Applied)| async move {
            match applied.through == position && position > 0 {
                true => Ok((
                    Writes::default(),
                    Applied {
                        is_promoted: true,
                        ..applied
                    },
                )),
                false => Err(invalid("the database has not taken all of its backup")),
            }
        };
        target.write_position(close).await?;
        let revealed = self.change_databases(DatabaseCommand::Reveal { number }).await?;
        revealed.map_err(|reason| Failure::new(code::ACCESS_MODE, reason))?;
        self.wait_until_recorded(number).await
    }
}

fn invalid(reason: impl ToString) -> Failure {
    Failure::new(code::INVALID_REQUEST, reason)
}
