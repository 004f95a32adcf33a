//! Shortest paths: breadth first from both ends. Where no path of the least length meets the conditions of the MATCH, longer trails
//! are tried, one length after the other.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use kotoba_graph::id::EntityId;

use super::Cursor;
use super::hop::{arrived, passable_of_all, trail};
use super::trails::Trails;
use crate::datum::{Datum, EDGE_BYTES, Edge};
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::{Column, Expr, Hop};
use crate::run::Row;
use crate::run::adjacency::Adjacency;
use crate::run::context::{Context, MAX_BATCH_ROWS};
use crate::run::evaluate::{evaluate, holds};

use crate::syntax::tree::{Direction, Length, Shortest};

const VISIT_BYTES: usize = 128;

pub struct Search<'a> {
    pub context: &'a Context,
    pub hop: &'a Hop,
    pub kind: Shortest,
    pub path: Option<&'a (Column, Expr)>,
    pub filter: Option<&'a Expr>,
    pub row: Row,
}

/// Edges by node.
type Ways = BTreeMap<EntityId, Vec<Arc<Edge>>>;

/// The search from one end.
struct Side {
    direction: Direction,
    /// Of each node that was reached, the edges that lead a step back to this end.
    ways_back: Ways,
    frontier: Vec<EntityId>,
}

impl Side {
    fn at(node: EntityId, direction: Direction) -> Self {
        Side {
            direction,
            ways_back: Ways::from([(node, Vec::new())]),
            frontier: vec![node],
        }
    }
}

impl Search<'_> {
    pub async fn paths(self) -> Result<Vec<Row>> {
        let (&Datum::Node(from), &Datum::Node(to)) = (self.row.get(self.hop.from), self.row.get(self.hop.to.column))
        else {
            return Ok(Vec::new());
        };
        let length = self.hop.length.unwrap_or(Length { min: 1, max: 1 });
        let (mut found, mut charge) = (Vec::new(), self.context.meter.open());
        if from == to && length.min > 0 {
            return Ok(found);
        }
        let Some((least, ways)) = self.meet([from, to], length.max, &mut charge).await? else {
            return Ok(found);
        };
        let mut stack = vec![(from, Vec::new())];
        while let Some((node, edges)) = stack.pop().filter(|_| !self.has_enough(&found)) {
            self.context.work(1 + edges.len()).await;
            if edges.len() == least {
                let row = arrived(self.hop, &self.row, node, || trail(self.hop, &edges));
                self.offer(Vec::from_iter(row), &mut found, &mut charge).await?;
            }
            let onward = ways.get(&node).into_iter().flatten();
            stack.extend(onward.map(|edge| (edge.other_end(node), [&edges[..], std::slice::from_ref(edge)].concat())));
        }
        let (mut edges, mut longest) = (least, least);
        while found.is_empty() && longest == edges && edges < length.max {
            edges += 1;
            let mut trails = Trails::new(
                self.context,
                self.hop,
                from,
                Length { min: edges, max: edges },
                self.row.clone(),
            );
            while !trails.is_done() && !self.has_enough(&found) {
                self.offer(trails.page(MAX_BATCH_ROWS).await?, &mut found, &mut charge)
                    .await?;
            }
            longest = trails.longest;
        }
        Ok(found)
    }

    fn has_enough(&self, found: &[Row]) -> bool {
        self.kind == Shortest::One && !found.is_empty()
    }

    async fn offer(&self, rows: Vec<Row>, found: &mut Vec<Row>, charge: &mut Charge) -> Result<()> {
        for mut row in rows {
            if let Some((column, path)) = self.path {
                let path = evaluate(self.context, path, &mut row).await?;
                row.set(*column, path);
            }
            let passes = match self.filter {
                Some(filter) => holds(self.context, filter, &mut row).await?,
                None => true,
            };
            if passes && !self.has_enough(found) {
                charge.add(row.bytes())?;
                found.push(row);
            }
        }
        Ok(())
    }

    /// The least length, and of each node on a path of that length the edges that lead a step on.
    async fn meet(&self, [from, to]: [EntityId; 2], max: usize, charge: &mut Charge) -> Result<Option<(usize, Ways)>> {
        let (mut near, mut far) = (
            Side::at(from, self.hop.direction),
            Side::at(to, self.hop.direction.reversed()),
        );
        let (mut length, mut met) = (0, Vec::from_iter((from == to).then_some(from)));
        while met.is_empty() {
            let (side, other) = match near.frontier.len() <= far.frontier.len() {
                true => (&mut near, &far),
                false => (&mut far, &near),
            };
            if length == max || side.frontier.is_empty() {
                return Ok(None);
            }
            self.widen(side, charge).await?;
            length += 1;
            met.extend(side.frontier.iter().filter(|node| other.ways_back.contains_key(node)));
        }
        let mut ways = far.ways_back;
        while let Some(node) = met.pop() {
            for edge in near.ways_back.remove(&node).unwrap_or_default() {
                met.push(edge.other_end(node));
                ways.entry(edge.other_end(node)).or_default().push(edge);
            }
        }
        Ok(Some((length, ways)))
    }

    /// Takes one step from all nodes of the frontier.
    async fn widen(&self, side: &mut Side, charge: &mut Charge) -> Result<()> {
        let (context, hop, mut reached) = (self.context, self.hop, Ways::new());
        for nodes in mem::take(&mut side.frontier).chunks(context.batch_rows()) {
            let open = nodes
                .iter()
                .map(|node| (*node, Adjacency::new(context, *node, side.direction, &hop.types, None)));
            let mut open = Vec::from_iter(open);
            while !open.is_empty() {
                let pages = passable_of_all(context, hop, &self.row, &mut open).await?;
                for ((node, _), edges) in open.iter().zip(pages) {
                    for edge in edges
                        .into_iter()
                        .filter(|edge| !side.ways_back.contains_key(&edge.other_end(*node)))
                    {
                        charge.add(VISIT_BYTES + EDGE_BYTES)?;
                        reached.entry(edge.other_end(*node)).or_default().push(edge);
                    }
                }
                open.retain(|(_, adjacency)| !adjacency.is_done());
            }
        }
        side.frontier = reached.keys().copied().collect();
        side.ways_back.extend(reached);
        Ok(())
    }
}
