//! Decides whether a commit names its author, and makes sure that all members do so once the stream has started.

use kotoba_graph::change::{Author, StoredAuthor};
use kotoba_graph::schema::Schema;
use kotoba_state::meta::{DatabasePhase, LEVEL_OF_AUTHORS};
use kotoba_transaction::ReadError;

use crate::Gateway;
use crate::failure::Failure;

impl Gateway {
    /// Returns the author that a commit has to store, if any.
    ///
    /// A writer must ask after it has got its schema. It then either sees that changes are recorded, or its schema is fenced.
    pub(crate) fn recorded_author(&self, author: impl FnOnce() -> Author) -> Option<StoredAuthor> {
        let catalogue = self.schemas.catalogue();
        if catalogue.level < LEVEL_OF_AUTHORS || !catalogue.changes.is_enabled() {
            return None;
        }
        author().encode()
    }

    /// Returns when no member can commit without having seen this member's catalogue, in which changes are enabled.
    pub async fn fence_writers_without_authors(&self) -> Result<(), Failure> {
        let catalogue = self.schemas.catalogue();
        // A follower has no writers. A new version of the schema would keep a new cluster from taking a backup or a first load.
        if catalogue.level < LEVEL_OF_AUTHORS || catalogue.is_follower() || !catalogue.has_been_written() {
            return Ok(());
        }
        // A member learns that any other database is ready only from a later catalogue.
        let ready = catalogue
            .databases
            .existing()
            .filter(|(_, row)| row.phase == DatabasePhase::Ready);
        let others = Vec::from_iter(ready.filter_map(|(number, _)| self.other_database(number).ok()));
        let mut versions = Vec::new();
        for gateway in others.iter().map(AsRef::as_ref).chain([self]) {
            // Writers use the newest version that is fenced. A later one will do, so a repetition adds no further version.
            let raise_version = |schema: &mut Schema| {
                schema.version = schema.version.max(schema.fenced + 1);
                schema.version
            };
            match gateway.schemas.change(raise_version).await {
                Ok(version) => versions.push((gateway, version)),
                Err(ReadError::Dropped) => {}
                Err(error) => return Err(error.into()),
            }
        }
        for (gateway, version) in versions {
            let is_fenced = || match gateway.schemas.get() {
                Ok(schema) => schema.newest.fenced >= version,
                Err(error) => error == ReadError::Dropped,
            };
            let state = "not every partition refuses the writers that do not record their users yet";
            self.wait_for_catalogue(state, |_| is_fenced()).await?;
        }
        Ok(())
    }
}
