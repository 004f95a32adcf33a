//! Explores the product of the graph and a pattern in the order of distance from the start.
//!
//! A vertex is a node together with a place in the pattern. Walks in this graph may repeat an edge, so the distance of a
//! vertex is a lower bound for the length of the trails that reach it.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use kotoba_graph::id::EntityId;

use super::{Repetition, Search};
use crate::error::Result;
use crate::hashed::HashMap;
use crate::meter::Charge;
use crate::run::cursor::trail::fits;
use crate::run::evaluate::filter;

pub const START: usize = 0;
const VERTEX_BYTES: usize = 192;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Place {
    node: EntityId,
    /// After the last segment, the whole pattern has matched.
    segment: usize,
    repetitions: usize,
}

pub(super) struct Vertex {
    place: Place,
    pub distance: usize,
    pub incoming: Vec<Transition>,
}

pub(super) struct Transition {
    pub from: usize,
    /// This is none for the move from one segment to the next.
    pub repetition: Option<Arc<Repetition>>,
}

impl Transition {
    pub fn length(&self) -> usize {
        self.repetition.as_ref().map_or(0, |repetition| repetition.edges.len())
    }
}

pub(super) struct ProductGraph {
    pub vertices: Vec<Vertex>,
    pub transitions: usize,
    /// Every path up to this length is in the graph.
    pub horizon: usize,
    pub max_length: usize,
    numbers: HashMap<Place, usize>,
    /// The vertices that have not been visited, by their distances.
    queue: BTreeMap<usize, Vec<usize>>,
    /// The vertices at the horizon, by their segments. Their edges have not been read.
    frontier: BTreeMap<usize, Vec<usize>>,
    charge: Charge,
}

impl ProductGraph {
    pub fn new(search: &Search) -> Self {
        let place = Place {
            node: search.start,
            segment: 0,
            repetitions: 0,
        };
        let lengths = search
            .plan
            .segments
            .iter()
            .map(|segment| segment.bounds().max.saturating_mul(segment.edges.len()));
        ProductGraph {
            vertices: vec![Vertex {
                place,
                distance: 0,
                incoming: Vec::new(),
            }],
            transitions: 0,
            horizon: 0,
            max_length: lengths.fold(0, usize::saturating_add),
            numbers: HashMap::from_iter([(place, START)]),
            queue: [(0, vec![START])].into(),
            frontier: BTreeMap::new(),
            charge: search.context.meter.open(),
        }
    }

    /// Moves the horizon to the next distance, and returns the vertices there at which the whole pattern has matched.
    pub async fn advance(&mut self, search: &Search<'_>) -> Result<Vec<usize>> {
        for (segment, vertices) in mem::take(&mut self.frontier) {
            for batch in vertices.chunks(search.context.batch_rows()) {
                self.repeat(search, segment, batch).await?;
            }
        }
        self.horizon = self
            .queue
            .keys()
            .next()
            .map_or(self.max_length, |distance| self.max_length.min(*distance));
        let mut targets = Vec::new();
        while let Some(reached) = self.queue.remove(&self.horizon) {
            let mut by_segment = BTreeMap::<usize, Vec<usize>>::new();
            for number in reached {
                let vertex = &self.vertices[number];
                if vertex.distance == self.horizon {
                    by_segment.entry(vertex.place.segment).or_default().push(number);
                }
            }
            targets.extend(by_segment.remove(&search.plan.segments.len()).unwrap_or_default());
            for (segment, vertices) in by_segment {
                for batch in vertices.chunks(search.context.batch_rows()) {
                    self.leave(search, segment, batch).await?;
                }
                self.frontier.entry(segment).or_default().extend(vertices);
            }
        }
        Ok(targets)
    }

    /// Adds one more repetition of their segment to these vertices.
    async fn repeat(&mut self, search: &Search<'_>, segment: usize, vertices: &[usize]) -> Result<()> {
        let bounds = search.plan.segments[segment].bounds();
        // The length of the whole path enforces the upper bound of an only segment, so further repetitions need not be counted.
        let counted = if bounds.max == usize::MAX || search.plan.segments.len() == 1 {
            bounds.min
        } else {
            bounds.max
        };
        let mut places = Vec::from_iter(vertices.iter().map(|number| (*number, self.vertices[*number].place)));
        places.retain(|(_, place)| place.repetitions < bounds.max);
        let nodes = places.iter().map(|(_, place)| place.node).collect();
        let found = search.repetitions(segment, nodes).await?;
        for (from, place) in places {
            search.context.work(1 + found[&place.node].len()).await;
            for repetition in &found[&place.node] {
                let next = Place {
                    node: repetition.end,
                    segment,
                    repetitions: counted.min(place.repetitions + 1),
                };
                self.add(
                    next,
                    Transition {
                        from,
                        repetition: Some(repetition.clone()),
                    },
                )?;
            }
        }
        Ok(())
    }

    /// Moves those of these vertices at which their segment may end to the next segment.
    async fn leave(&mut self, search: &Search<'_>, position: usize, vertices: &[usize]) -> Result<()> {
        let segment = &search.plan.segments[position];
        search.context.work(vertices.len()).await;
        let mut places = Vec::from_iter(vertices.iter().map(|number| (*number, self.vertices[*number].place)));
        places.retain(|(_, place)| {
            place.repetitions >= segment.bounds().min && fits(segment.end, &search.row, place.node)
        });
        if let Some(condition) = segment.end_filter.as_ref().filter(|_| !places.is_empty()) {
            let ends = search.batch_of(segment.end.column, places.iter().map(|(_, place)| place.node));
            let passing = filter(search.context, condition, &ends).await?;
            places = passing.into_iter().map(|position| places[position as usize]).collect();
        }
        for (from, Place { node, .. }) in places {
            self.add(
                Place {
                    node,
                    segment: position + 1,
                    repetitions: 0,
                },
                Transition { from, repetition: None },
            )?;
        }
        Ok(())
    }

    fn add(&mut self, place: Place, transition: Transition) -> Result<()> {
        let distance = self.vertices[transition.from].distance + transition.length();
        let number = *self.numbers.entry(place).or_insert(self.vertices.len());
        if number == self.vertices.len() {
            self.charge.add(VERTEX_BYTES)?;
            self.vertices.push(Vertex {
                place,
                distance: usize::MAX,
                incoming: Vec::new(),
            });
        }
        let vertex = &mut self.vertices[number];
        vertex.incoming.push(transition);
        if distance < vertex.distance {
            vertex.distance = distance;
            self.queue.entry(distance).or_default().push(number);
        }
        self.transitions += 1;
        self.charge.add(size_of::<Transition>())
    }
}
