//! Shortest paths: breadth first from both ends. Where no path of the least length meets the conditions of the MATCH, longer trails
//! are tried, one length after the other.

use std::mem;

use hashbrown::hash_map::Entry;
use kotoba_graph::id::EntityId;
use smallvec::SmallVec;

use super::Cursor;
use super::trail::{arrived, passable, trail};
use super::trails::Trails;
use crate::datum::Datum;
use crate::error::Result;
use crate::hashed::{HashMap, HashSet};
use crate::meter::Charge;
use crate::plan::{Column, Expr, Hop};
use crate::run::Row;
use crate::run::context::{Context, MAX_BATCH_ROWS};
use crate::run::edge_pattern::EdgePattern;
use crate::run::evaluate::{evaluate, holds};
use crate::run::packed_edge::PackedEdge;
use crate::run::sweep::Sweep;

use crate::syntax::tree::{Direction, Length, Shortest};

const WAY_BYTES: usize = 128;

pub struct Search<'a> {
    pub context: &'a Context,
    pub hop: &'a Hop,
    pub kind: Shortest,
    pub path: Option<&'a (Column, Expr)>,
    pub filter: Option<&'a Expr>,
    pub row: Row,
}

/// Edges by node.
type Ways = HashMap<EntityId, SmallVec<[PackedEdge; 1]>>;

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
            ways_back: Ways::from_iter([(node, SmallVec::new())]),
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
                let row = arrived(self.hop, &self.row, node, || trail(self.context, self.hop, &edges));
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
                true,
            );
            while !trails.is_done() && !self.has_enough(&found) {
                let page = trails.page(MAX_BATCH_ROWS).await?;
                let rows =
                    (0..page.len()).map(|position| self.row.with(self.hop.edge, page.value(self.hop.edge, position)));
                self.offer(rows.collect(), &mut found, &mut charge).await?;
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
            self.widen(side, other, charge).await?;
            length += 1;
            met.extend(side.frontier.iter().filter(|node| other.ways_back.contains_key(*node)));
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

    /// Takes one step from all nodes of the frontier. If one path will do, the step ends at the first node of the other side.
    async fn widen(&self, side: &mut Side, other: &Side, charge: &mut Charge) -> Result<()> {
        let (context, hop) = (self.context, self.hop);
        let needs_one_way = self.kind == Shortest::One && self.filter.is_none();
        let pattern = EdgePattern::new(context, side.direction, &hop.types);
        let mut sweep = Sweep::new(context, pattern, mem::take(&mut side.frontier));
        let mut reached = HashSet::default();
        while !sweep.is_done() {
            let edges = passable(context, hop, &self.row, sweep.page(MAX_BATCH_ROWS / 4).await?).await?;
            context.work(edges.len()).await;
            let mut ways = 0;
            for swept in edges {
                let node = swept.to();
                match side.ways_back.entry(node) {
                    Entry::Vacant(place) => {
                        place.insert([swept.edge].into());
                        side.frontier.push(node);
                        if !needs_one_way {
                            reached.insert(node);
                        } else if other.ways_back.contains_key(&node) {
                            return Ok(());
                        }
                    }
                    Entry::Occupied(known) if reached.contains(&node) => known.into_mut().push(swept.edge),
                    Entry::Occupied(_) => continue,
                }
                ways += 1;
            }
            charge.add(ways * WAY_BYTES)?;
        }
        Ok(())
    }
}
