//! Reads the [large values](kotoba_graph::large_values) of a record when a statement needs them.

use bytes::Bytes;
use kotoba_graph::large_values::LeanRecord;
use kotoba_graph::record;

use super::context::Context;
use super::local::Section;
use crate::changes::{Entity, damaged};
use crate::error::Result;

impl Context {
    /// Joins a lean record with the values that are named, or with all. The result lacks its other large properties.
    pub(super) async fn join(&self, entity: &Entity, lean: &[u8], names: Option<&[String]>) -> Result<Bytes> {
        let record_key = entity.key();
        let mut record = LeanRecord::of(lean).map_err(damaged)?;
        let is_wanted = |name: &str| names.is_none_or(|names| names.iter().any(|wanted| wanted == name));
        record.references.retain(|reference| is_wanted(reference.name));
        let keys = record.value_keys(&record_key);
        let from_cache = |section: &mut Section| {
            // All values are asked for, so that one round fetches those that are missing.
            let values = Vec::from_iter(keys.iter().map(|key| section.stored_value(key)));
            record.join(&Option::<Vec<_>>::from_iter(values)?).ok()
        };
        let joined = match self.with_fetches(from_cache).await {
            Some(joined) => joined,
            None => {
                let whole = self.get(record_key).await?;
                let whole = whole.ok_or_else(|| damaged(record::Error::LargeValue))?;
                record.join_from(&whole).map_err(damaged)?
            }
        };
        self.note_record(joined.len());
        self.work_on(joined.len()).await;
        Ok(joined.into())
    }
}
