//! Gives the nodes that have edges of some types, in the order of their ids. The partitions keep lists of them in memory.

use std::collections::VecDeque;

use kotoba_graph::count::Incidence;
use kotoba_graph::id::{ALL_SLOTS, EntityId, SLOTS, Slot};
use kotoba_graph::key;
use kotoba_graph::read;

use super::scan::Scan;
use super::{Cursor, Opened};
use crate::datum::Datum;
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::Incident;
use crate::run::batch::Batch;
use crate::run::context::{Context, lock};
use crate::run::counts::ask_of_incidence;
use crate::run::join::Boxed;
use crate::syntax::tree::Direction;

/// A statement with a LIMIT asks for so many slots first, and then for four times as many in each round.
const FIRST_SLOTS: u16 = 16;

struct IncidentNodes<'a> {
    context: &'a Context,
    planned: &'a Incident,
    next_slot: Option<Slot>,
    slots_at_once: u16,
    found: VecDeque<EntityId>,
    charge: Charge,
}

/// The lists do not show the writes of the transaction, so one that has written scans instead.
pub fn open<'a>(context: &'a Context, planned: &'a Incident) -> Opened<'a> {
    if !context.keeps_summaries || !lock(&context.changes).is_empty() {
        return Box::new(Scan::new(context, planned.column, planned.label.as_deref(), ALL_SLOTS));
    }
    Box::new(IncidentNodes {
        context,
        planned,
        next_slot: Some(Slot::FIRST),
        slots_at_once: if context.plan.has_limit { FIRST_SLOTS } else { SLOTS },
        found: VecDeque::new(),
        charge: context.meter.open(),
    })
}

impl IncidentNodes<'_> {
    async fn read(&mut self, first: Slot) -> Result<()> {
        let context = self.context;
        let last = Slot::new(first.number() + self.slots_at_once - 1).unwrap_or(Slot::LAST);
        self.next_slot = last.next();
        self.slots_at_once = SLOTS.min(4 * self.slots_at_once);
        self.charge.set(0)?;
        let mut questions = Vec::new();
        for (is_out, excluded) in [(true, Direction::In), (false, Direction::Out)] {
            let types = self.planned.types.iter().filter(|_| self.planned.direction != excluded);
            questions.extend(types.map(|edge_type| Incidence {
                is_out,
                edge_type: edge_type.clone(),
                counted_label: None,
            }));
        }
        let mut nodes = Vec::new();
        let take = |ids: &[u8]| {
            self.charge.add(ids.len())?;
            for node in key::far_ends(ids) {
                nodes.push(node.map_err(read::Error::from)?);
            }
            Ok(())
        };
        ask_of_incidence(context, questions, (first, last), take).await?;
        nodes.sort_unstable();
        nodes.dedup();
        self.found = nodes.into();
        Ok(())
    }
}

impl Cursor for IncidentNodes<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(async move {
            if let Some(first) = self.next_slot.filter(|_| self.found.is_empty()) {
                self.read(first).await?;
            }
            let nodes = self.found.drain(..size.min(self.found.len()));
            Ok(Batch::of_column(self.planned.column, nodes.map(Datum::Node).collect()))
        })
    }

    fn is_done(&self) -> bool {
        self.next_slot.is_none() && self.found.is_empty()
    }
}
