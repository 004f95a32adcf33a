//! Finds the shortest trails to each end of a pattern, by a best-first search backward through the product graph.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::sync::Arc;

use kotoba_graph::id::EntityId;

use super::product_graph::{ProductGraph, START, Transition};
use super::{Repetition, Search};
use crate::error::Result;
use crate::hashed::HashSet;
use crate::run::Row;
use crate::run::batch::Batch;
use crate::run::cursor::Cursor;
use crate::run::evaluate::{evaluate, holds};
use crate::run::join::Boxed;
use crate::syntax::tree::Selector;

const SUFFIX_BYTES: usize = 64;

pub struct Selected<'a> {
    search: Search<'a>,
    selector: Selector,
    graph: ProductGraph,
    targets: VecDeque<usize>,
    /// These targets have too few trails within the horizon. They are tried again when the graph has doubled.
    postponed: Vec<usize>,
    transitions_at_retry: usize,
    is_explored: bool,
}

/// The last part of a trail, from a vertex to the target.
#[derive(Clone, Copy)]
struct Suffix<'g> {
    vertex: usize,
    length: usize,
    /// Its first transition, and the number of the suffix after that.
    next: Option<(&'g Transition, usize)>,
}

impl<'a> Selected<'a> {
    pub(super) fn new(search: Search<'a>, selector: Selector) -> Self {
        Selected {
            graph: ProductGraph::new(&search),
            search,
            selector,
            targets: VecDeque::new(),
            postponed: Vec::new(),
            transitions_at_retry: 0,
            is_explored: false,
        }
    }

    async fn next_rows(&mut self, size: usize) -> Result<Vec<Row>> {
        if self.targets.is_empty() {
            self.targets = self.graph.advance(&self.search).await?.into();
            self.is_explored = self.graph.horizon == self.graph.max_length;
            if self.is_explored || self.graph.transitions >= 2 * self.transitions_at_retry {
                self.transitions_at_retry = self.graph.transitions;
                self.targets.extend(self.postponed.drain(..));
            }
        }
        let mut rows = Vec::new();
        while rows.len() < size
            && let Some(target) = self.targets.pop_front()
        {
            match self.trails_to(target).await? {
                Some(found) => {
                    rows.extend(found);
                    self.is_explored |= self.search.plan.segments.last().is_some_and(|last| last.end.is_bound);
                }
                None => self.postponed.push(target),
            }
        }
        Ok(rows)
    }

    /// Returns none if the selector may want trails from beyond the horizon.
    async fn trails_to(&self, target: usize) -> Result<Option<Vec<Row>>> {
        let context = self.search.context;
        let least = self.graph.vertices[target].distance;
        let mut suffixes = vec![Suffix {
            vertex: target,
            length: 0,
            next: None,
        }];
        // The key is a lower bound for the length of the whole trail. Among equals the newest suffix comes first.
        let mut queue = BinaryHeap::from([(Reverse(least), 0)]);
        let mut charge = context.meter.open();
        let mut rows = Vec::new();
        let mut lengths = Vec::new();
        while let Some((Reverse(bound), number)) = queue.pop()
            && bound <= self.graph.horizon
        {
            if lengths.len() == self.selector.count && !(self.selector.of_groups && lengths.last() == Some(&bound)) {
                break;
            }
            let Suffix { vertex, length, .. } = suffixes[number];
            let incoming = &self.graph.vertices[vertex].incoming;
            context.work(1 + length + incoming.len()).await;
            let path = repetitions_of(&suffixes, number);
            let used = HashSet::from_iter(path.iter().flat_map(|repetition| repetition.exclusive()));
            // A suffix may have used the only way to the start. Without this check, all its detours would be tried.
            if bound > least {
                let Some(rest) = self.distance_without(vertex, &used).await else {
                    continue;
                };
                if length + rest > bound {
                    queue.push((Reverse(length + rest), number));
                    continue;
                }
            }
            if vertex == START
                && let Some(row) = self.accepted(&path).await?
            {
                charge.add(row.bytes())?;
                rows.push(row);
                if !self.selector.of_groups || lengths.last() != Some(&length) {
                    lengths.push(length);
                }
            }
            charge.add(incoming.len() * SUFFIX_BYTES)?;
            for transition in incoming.iter().filter(|transition| avoids(transition, &used)) {
                let length = length + transition.length();
                queue.push((
                    Reverse(bound.max(length + self.graph.vertices[transition.from].distance)),
                    suffixes.len(),
                ));
                suffixes.push(Suffix {
                    vertex: transition.from,
                    length,
                    next: Some((transition, number)),
                });
            }
        }
        Ok((self.is_explored || lengths.len() == self.selector.count).then_some(rows))
    }

    /// Returns the length of the shortest walk from the start to a vertex that avoids the used ids. This is an A* search.
    async fn distance_without(&self, vertex: usize, used: &HashSet<EntityId>) -> Option<usize> {
        let mut queue = BinaryHeap::from([(Reverse(0), 0, vertex)]);
        let mut visited = HashSet::default();
        while let Some((_, length, vertex)) = queue.pop() {
            if vertex == START {
                return Some(length);
            }
            if !visited.insert(vertex) {
                continue;
            }
            let incoming = &self.graph.vertices[vertex].incoming;
            self.search.context.work(1 + incoming.len()).await;
            for transition in incoming.iter().filter(|transition| avoids(transition, used)) {
                let length = length + transition.length();
                queue.push((
                    Reverse(length + self.graph.vertices[transition.from].distance),
                    length,
                    transition.from,
                ));
            }
        }
        None
    }

    async fn accepted(&self, path: &[Arc<Repetition>]) -> Result<Option<Row>> {
        let Search { context, plan, .. } = self.search;
        let mut row = self.search.row_of(path);
        if let Some((column, path)) = &plan.path {
            let path = evaluate(context, path, &mut row).await?;
            row.set(*column, path);
        }
        match &plan.filter {
            Some(filter) if !holds(context, filter, &mut row).await? => Ok(None),
            _ => Ok(Some(row)),
        }
    }
}

fn repetitions_of(suffixes: &[Suffix], number: usize) -> Vec<Arc<Repetition>> {
    let transitions = std::iter::successors(suffixes[number].next, |(_, next)| suffixes[*next].next);
    transitions
        .filter_map(|(transition, _)| transition.repetition.clone())
        .collect()
}

fn avoids(transition: &Transition, used: &HashSet<EntityId>) -> bool {
    !transition
        .repetition
        .iter()
        .flat_map(|repetition| repetition.exclusive())
        .any(|id| used.contains(&id))
}

impl Cursor for Selected<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(async move { self.next_rows(size).await.map(Batch::of_rows) })
    }

    fn is_done(&self) -> bool {
        self.is_explored && self.targets.is_empty()
    }
}
