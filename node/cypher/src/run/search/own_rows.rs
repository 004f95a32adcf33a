//! The rows of the entities that the transaction has created or changed.

use std::collections::BTreeMap;

use kotoba_graph::id::Slot;
use kotoba_graph::key::index::Prefix;
use kotoba_graph::large_values::is_lean;
use kotoba_graph::schema::{Method, Rule};
use kotoba_search::{Builder, Rows};

use crate::changes::Entity;
use crate::error::Result;
use crate::meter::Charge;
use crate::run::context::{Context, lock};

/// Building a row takes about as long as touching its record so many times.
const BUILD_COST: usize = 16;

/// The rows are kept for each index, so a statement that alternates between searching and writing builds each row once.
#[derive(Default)]
pub(super) struct OwnRows(BTreeMap<u32, (Rows, Charge)>);

impl OwnRows {
    pub async fn of(context: &Context, rule: &Rule, method: Method) -> Result<Rows> {
        let mut records = {
            let changes = lock(&context.changes);
            let entities = changes.indexed(&Prefix::of_search(rule.id).range(&[]));
            Vec::from_iter(entities.filter_map(|entity| Some((changes.record(&entity)??, entity))))
        };
        if records.is_empty() {
            return Ok(Rows::default());
        }
        context.work(records.len()).await;
        let mut charge_of_values = context.meter.open();
        for (record, entity) in records.iter_mut().filter(|(record, _)| is_lean(record)) {
            *record = context.join(entity, record, Some(&rule.definition.properties)).await?;
            charge_of_values.add(record.len())?;
        }
        // These rows never meet stored ones, so a part of the content id can serve as their digest.
        let mut names = Vec::with_capacity(records.len());
        for (record, entity) in &records {
            let digest = entity.content_id(record)?.digest().first_chunk().copied();
            names.push((entity.id(), digest.unwrap_or_default()));
        }

        let kept = lock(&context.searches)
            .own_rows
            .0
            .get(&rule.id)
            .map(|(rows, _)| rows.clone());
        let mut rows = kept.unwrap_or_default();
        let mut builder = Builder::new(method).with_options_of(&rule.definition);
        rows.remove_wasteful();
        for position in rows.set_live(Slot::FIRST..=Slot::LAST, &names) {
            let ((record, entity), (id, digest)) = (&records[position], names[position]);
            context.work_on(BUILD_COST * record.len()).await;
            let locator = match entity {
                Entity::Node(_) => Vec::new(),
                Entity::Edge(edge) => edge.locator.encode(),
            };
            if let Some(values) = rule.definition.indexed(&entity.decode(record)?) {
                builder.add(&mut rows, id, digest, &locator, values);
            }
        }
        builder.finish(&mut rows);

        lock(&context.searches).own_rows.0.remove(&rule.id);
        let mut charge = context.meter.open();
        charge.add(rows.bytes())?;
        lock(&context.searches)
            .own_rows
            .0
            .insert(rule.id, (rows.clone(), charge));
        Ok(rows)
    }
}
