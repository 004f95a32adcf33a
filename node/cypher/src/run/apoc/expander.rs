//! The search of `apoc.path.expandConfig`, with its filters of labels and nodes.

use std::collections::{BTreeSet, VecDeque};

use kotoba_graph::id::EntityId;
use kotoba_graph::pick;

use super::edge_filter::EdgeFilter;
use super::options::Config;
use super::path::{Step, Steps};
use crate::changes::{Entity, damaged};
use crate::datum::{Datum, Map};
use crate::error::{Error, Result, quoted};
use crate::function::entity_of;
use crate::run::{Context, Invocation, prefetch};

/// Each comma of a filter takes memory that is not counted.
const MAX_FILTER_BYTES: usize = 64 << 10;

pub struct Expander<'a> {
    context: &'a Context,
    options: Options,
    pub steps: Steps,
    /// These steps have not been looked at.
    queue: VecDeque<usize>,
    /// This step was returned, and is continued before the next one is looked at.
    unexpanded: Option<usize>,
    /// The entities that may not be visited again, each with the depth for which that holds.
    visited: BTreeSet<(EntityId, usize)>,
    pub found: usize,
}

struct Options {
    min_level: usize,
    max_level: usize,
    limit: usize,
    is_breadth_first: bool,
    filters_start: bool,
    begins_at_start: bool,
    is_about_nodes: bool,
    uniqueness: Uniqueness,
    /// The filters of both sequences repeat.
    edge_filters: Vec<EdgeFilter>,
    label_filters: Vec<LabelFilter>,
    ends: BTreeSet<EntityId>,
    terminators: BTreeSet<EntityId>,
    allowed: BTreeSet<EntityId>,
    denied: BTreeSet<EntityId>,
}

/// Says where an entity may occur only once.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Uniqueness {
    Global,
    Level,
    Path,
    Nowhere,
}

/// Each entry has its sign, and the labels that a node must all have.
struct LabelFilter(Vec<(char, Vec<String>)>);

#[derive(Clone, Copy)]
struct Verdict {
    is_result: bool,
    continues: bool,
}

const REFUSED: Verdict = Verdict {
    is_result: false,
    continues: false,
};

impl<'a> Expander<'a> {
    pub async fn new(call: &Invocation<'a>, visits_nodes_once: bool) -> Result<Self> {
        let context = call.context;
        context.work_on(call.arguments.iter().map(Datum::size).sum()).await;
        let mut expander = Expander {
            context,
            options: Options::of(call, call.arguments[1].as_entries(), visits_nodes_once)?,
            steps: Steps::new(context),
            queue: VecDeque::new(),
            unexpanded: None,
            visited: BTreeSet::new(),
            found: 0,
        };
        for start in call.arguments[0].as_elements() {
            let node =
                node_of(start).ok_or_else(|| call.failure("startNode must be a node, an id, or a list of these"))?;
            if context.lean_record(&Entity::Node(node)).await?.is_none() {
                return Err(call.failure(format!("there is no node {}", node.to_short())));
            }
            if !expander.options.is_about_nodes || expander.visit(node, None) {
                expander.queue.push_back(expander.steps.add(node, None)?);
            }
        }
        Ok(expander)
    }

    /// Returns the last step of the next path.
    pub async fn next(&mut self) -> Result<Option<usize>> {
        while self.found < self.options.limit {
            if let Some(step) = self.unexpanded.take() {
                self.expand(step).await?;
            }
            let next = if self.options.is_breadth_first {
                self.queue.pop_front()
            } else {
                self.queue.pop_back()
            };
            let Some(position) = next else {
                break;
            };
            let step = self.steps.get(position);
            let (by_labels, by_node) = (self.by_labels(step).await?, self.options.by_node(step));
            if by_labels.continues && by_node.continues && step.depth < self.options.max_level {
                self.unexpanded = Some(position);
            }
            if by_labels.is_result && by_node.is_result && step.depth >= self.options.min_level {
                self.found += 1;
                return Ok(Some(position));
            }
        }
        Ok(None)
    }

    async fn expand(&mut self, position: usize) -> Result<()> {
        let Step { node, depth, .. } = *self.steps.get(position);
        let filters = &self.options.edge_filters;
        // Unless the sequence begins at the start node, its first filter only leads to the sequence.
        let filter = match depth.checked_sub(1) {
            Some(later) if !self.options.begins_at_start && filters.len() > 1 => {
                &filters[1 + later % (filters.len() - 1)]
            }
            _ => &filters[depth % filters.len()],
        };
        let mut found = Vec::new();
        let mut edges = filter.edges_of(self.context, node);
        while let Some(page) = edges.next().await? {
            found.extend(page);
            self.context.meter.check(found.len() * crate::datum::EDGE_BYTES)?;
        }
        drop(edges);
        let mut reached = Vec::new();
        for (edge, other) in found {
            let cost = if self.options.uniqueness == Uniqueness::Path {
                depth / 8
            } else {
                0
            };
            self.context.work(1 + cost).await;
            if self.visit(
                if self.options.is_about_nodes { other } else { edge.id },
                Some(position),
            ) {
                self.queue.push_back(self.steps.add(other, Some((position, edge)))?);
                reached.push(Datum::Node(other));
            }
        }
        if !self.options.label_filters.is_empty() {
            for nodes in reached.chunks(self.context.batch_rows()) {
                prefetch(self.context, nodes).await?;
            }
        }
        Ok(())
    }

    /// Returns whether a path may reach an entity after this step.
    fn visit(&mut self, entity: EntityId, previous: Option<usize>) -> bool {
        let depth = previous.map_or(0, |step| self.steps.get(step).depth + 1);
        let has_it =
            |step: &Step| step.node == entity || step.previous.as_ref().is_some_and(|(_, edge)| edge.id == entity);
        match self.options.uniqueness {
            Uniqueness::Global => self.visited.insert((entity, 0)),
            Uniqueness::Level => self.visited.insert((entity, depth)),
            Uniqueness::Path => previous.is_none_or(|step| !self.steps.back_from(step).any(has_it)),
            Uniqueness::Nowhere => true,
        }
    }

    async fn by_labels(&self, step: &Step) -> Result<Verdict> {
        let Options {
            label_filters: filters,
            begins_at_start,
            ..
        } = &self.options;
        let has_ends = filters
            .iter()
            .flat_map(|filter| &filter.0)
            .any(|(sign, _)| matches!(sign, '/' | '>'));
        let passed = Verdict {
            is_result: !has_ends,
            continues: true,
        };
        if filters.is_empty() || step.depth == 0 && !(self.options.filters_start && *begins_at_start) {
            return Ok(passed);
        }
        let filter = &filters[(step.depth - usize::from(!begins_at_start)) % filters.len()];
        let node = Entity::Node(step.node);
        let record = self.context.live_lean_record(&node).await?;
        let labels = pick::labels(&record).map_err(damaged)?;
        let is_own = |label: &String| label == "*" || labels.contains(&label.as_str());
        let has = |wanted| {
            filter
                .0
                .iter()
                .any(|(sign, all)| *sign == wanted && all.iter().all(is_own))
        };
        Ok(if has('-') {
            REFUSED
        } else if has('/') || has('>') {
            Verdict {
                is_result: true,
                continues: !has('/') || step.depth < self.options.min_level,
            }
        } else if has('+') || filter.0.iter().all(|(sign, _)| *sign != '+') {
            passed
        } else {
            REFUSED
        })
    }
}

fn node_of(value: &Datum) -> Option<EntityId> {
    value.as_node().or_else(|| entity_of(value))
}

impl Options {
    fn of(call: &Invocation, config: &Map, visits_nodes_once: bool) -> Result<Self> {
        let config = Config(config);
        // A negative number stands for the default.
        let count = |name, default| Ok::<_, Error>(usize::try_from(config.integer(name, -1)?).unwrap_or(default));
        let nodes = |names: &[&str]| {
            let values = names
                .iter()
                .filter_map(|name| config.get(name))
                .flat_map(Datum::as_elements);
            let refusal = || call.failure(format!("the option {} must be a list of nodes or ids", names[0]));
            let present = values.filter(|value| !value.is_null());
            present
                .map(|value| node_of(value).ok_or_else(refusal))
                .collect::<Result<_>>()
        };
        let sequence = |name| {
            let text = config.text(name)?;
            if text.is_some_and(|text| text.len() > MAX_FILTER_BYTES) {
                return Err(call.failure(format!(
                    "the option {name} can have at most {} KiB",
                    MAX_FILTER_BYTES >> 10
                )));
            }
            let parts = text.into_iter().flat_map(|text| text.split(','));
            Ok::<_, Error>(parts.map(str::trim))
        };

        let min_level = count("minLevel", 0)?;
        if visits_nodes_once && min_level > 1 {
            return Err(call.failure("minLevel must be 0 or 1"));
        }
        let name = if visits_nodes_once {
            "NODE_GLOBAL"
        } else {
            let given = config.text("uniqueness")?.filter(|name| !name.is_empty());
            &given.unwrap_or("RELATIONSHIP_PATH").to_uppercase()
        };
        let uniqueness = match name.trim_start_matches("NODE_").trim_start_matches("RELATIONSHIP_") {
            "GLOBAL" | "RECENT" => Uniqueness::Global,
            "LEVEL" => Uniqueness::Level,
            "PATH" => Uniqueness::Path,
            "NONE" => Uniqueness::Nowhere,
            _ => return Err(call.failure(format!("{} is not a kind of uniqueness", quoted(name)))),
        };
        let begins_at_start = config.flag("beginSequenceAtStart", true)?;
        let first_label = usize::from(!begins_at_start);
        let mixed = Vec::from_iter(sequence("sequence")?.filter(|part| !part.is_empty()));
        let (labels, mut edges): (Vec<&str>, Vec<&str>) = if mixed.is_empty() {
            (
                sequence("labelFilter")?.filter(|part| !part.is_empty()).collect(),
                sequence("relationshipFilter")?.collect(),
            )
        } else {
            let every_second = |first| mixed.iter().copied().skip(first).step_by(2).collect();
            (every_second(first_label), every_second(1 - first_label))
        };
        edges.extend(edges.is_empty().then_some(""));
        Ok(Options {
            min_level,
            max_level: count("maxLevel", usize::MAX)?,
            limit: count("limit", usize::MAX)?,
            is_breadth_first: config.flag("bfs", true)?,
            filters_start: config.flag("filterStartNode", false)?,
            begins_at_start,
            is_about_nodes: name.starts_with("NODE"),
            uniqueness,
            edge_filters: edges.into_iter().map(EdgeFilter::parse).collect(),
            label_filters: labels.into_iter().map(LabelFilter::parse).collect(),
            ends: nodes(&["endNodes"])?,
            terminators: nodes(&["terminatorNodes"])?,
            allowed: nodes(&["allowlistNodes", "whitelistNodes"])?,
            denied: nodes(&["denylistNodes", "blacklistNodes"])?,
        })
    }

    fn by_node(&self, Step { node, depth, .. }: &Step) -> Verdict {
        let has_ends = !(self.ends.is_empty() && self.terminators.is_empty());
        if *depth == 0 && !self.filters_start {
            return Verdict {
                is_result: !has_ends,
                continues: true,
            };
        }
        let is_end = self.ends.contains(node) || self.terminators.contains(node);
        if self.denied.contains(node) || !(is_end || self.allowed.is_empty() || self.allowed.contains(node)) {
            return REFUSED;
        }
        Verdict {
            is_result: is_end || !has_ends,
            continues: !self.terminators.contains(node) || *depth < self.min_level,
        }
    }
}

impl LabelFilter {
    fn parse(text: &str) -> Self {
        const SIGNS: [char; 4] = ['+', '-', '/', '>'];
        let entry = |part: &str| {
            let sign = part.chars().next().filter(|sign| SIGNS.contains(sign)).unwrap_or('+');
            let labels = part
                .trim_start_matches(SIGNS)
                .split(':')
                .filter(|label| !label.is_empty());
            (sign, labels.map(str::to_owned).collect())
        };
        LabelFilter(text.split('|').map(str::trim).map(entry).collect())
    }
}
