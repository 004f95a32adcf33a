//! The order of a MATCH's steps: go on from what is known while an edge leads anywhere, else begin at the most selective node.
//! Each condition is tested as soon as its variables are there.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use kotoba_graph::count::Counts;
use kotoba_graph::schema::{Choice, Schema, Shape};

use crate::plan::{Column, End, Expr, Hop, Lookup, Operator, Probe, Source};
use crate::syntax::tree::{Direction, Labels, Length, Shortest};

/// A test of a node is taken to leave one of so many.
const SELECTIVITY: u64 = 10;

/// What is left to be found.
pub struct Search {
    /// Those that this MATCH fills.
    pub columns: Range<Column>,
    pub starts: Vec<Start>,
    pub links: Vec<Link>,
    pub conditions: Vec<Condition>,
    /// Entities with a list of the ids that they may have.
    pub seeks: Vec<(Column, Condition)>,
    pub narrowings: Vec<Narrowing>,
    /// Each with its first node and its edges.
    pub paths: Vec<(Column, Column, Vec<Column>)>,
    /// A scan was chosen by the sizes of labels.
    pub weighs_labels: bool,
    filled: BTreeSet<Column>,
    /// The edges of the links that were walked.
    walked: Vec<Column>,
    steps: Vec<Operator>,
}

/// A node of a pattern.
pub struct Start {
    pub column: Column,
    pub is_filtered: bool,
}

/// An edge of a pattern.
pub struct Link {
    pub column: Column,
    /// Left and right.
    pub ends: [Column; 2],
    pub direction: Direction,
    pub types: Vec<String>,
    pub length: Option<Length>,
    pub each: Option<(Column, Expr)>,
    /// With the column of its path.
    pub shortest: Option<(Shortest, Option<Column>)>,
}

pub struct Condition {
    pub expr: Expr,
    /// Among the columns of the search.
    pub needs: BTreeSet<Column>,
}

/// A test of an entity's property, which is among the conditions, too.
pub struct Narrowing {
    pub column: Column,
    pub key: String,
    pub probe: Probe,
    pub operand: Condition,
}

impl Search {
    pub fn new(columns: Range<Column>) -> Self {
        Search {
            columns,
            starts: Vec::new(),
            links: Vec::new(),
            conditions: Vec::new(),
            seeks: Vec::new(),
            narrowings: Vec::new(),
            paths: Vec::new(),
            weighs_labels: false,
            filled: BTreeSet::new(),
            walked: Vec::new(),
            steps: Vec::new(),
        }
    }

    /// Each step looks at all that is left.
    pub fn effort(&self) -> usize {
        self.starts.len() * (self.conditions.len() + self.seeks.len() + self.narrowings.len())
    }

    pub fn steps(&mut self, schema: &Schema, labels: &Counts) -> Vec<Operator> {
        loop {
            self.add_ready();
            let has_step = self.seek()
                || self.look_up(schema, true)
                || self.follow()
                || self.look_up(schema, false)
                || self.scan(labels)
                || self.follow_shortest();
            if !has_step {
                return std::mem::take(&mut self.steps);
            }
        }
    }

    fn has(&self, column: Column) -> bool {
        !self.columns.contains(&column) || self.filled.contains(&column)
    }

    fn end(&mut self, column: Column) -> End {
        let is_bound = self.has(column);
        self.filled.insert(column);
        End { column, is_bound }
    }

    fn add_ready(&mut self) {
        while let Some(position) = self
            .paths
            .iter()
            .position(|(_, start, edges)| self.has(*start) && edges.iter().all(|edge| self.has(*edge)))
        {
            let path = self.take_path(position);
            self.steps.push(Operator::Project(vec![path]));
        }
        let ready = self.take_ready_conditions();
        self.steps.extend(ready.map(Operator::Filter));
    }

    fn take_path(&mut self, position: usize) -> (Column, Expr) {
        let (column, start, edges) = self.paths.remove(position);
        self.filled.insert(column);
        (column, Expr::Path(start, edges))
    }

    fn take_ready_conditions(&mut self) -> Option<Expr> {
        let ready = self
            .conditions
            .extract_if(.., |condition| condition.needs.is_subset(&self.filled));
        Expr::all(ready.map(|condition| condition.expr).collect())
    }

    /// The condition that a seek was made of is tested all the same.
    fn seek(&mut self) -> bool {
        let is_edge = |column| self.links.iter().any(|link| link.column == column);
        let is_shortest = |column| {
            self.links
                .iter()
                .any(|link| link.column == column && link.shortest.is_some())
        };
        let is_ready = |(column, ids): &(Column, Condition)| {
            !self.has(*column) && ids.needs.is_subset(&self.filled) && !is_shortest(*column)
        };
        let Some(position) = self.seeks.iter().position(is_ready) else {
            return false;
        };
        let finds_edges = is_edge(self.seeks[position].0);
        let (column, ids) = self.seeks.remove(position);
        self.filled.insert(column);
        self.steps.push(Operator::Expand(Source::Seek {
            column,
            ids: ids.expr,
            finds_edges,
        }));
        true
    }

    /// A single entity is looked up even where an edge leads to it: the edges between two nodes are one short range.
    fn look_up(&mut self, schema: &Schema, only_single: bool) -> bool {
        let is_ready = |narrowing: &Narrowing| narrowing.operand.needs.is_subset(&self.filled);
        let mut shapes = BTreeMap::<Column, Vec<(&str, Shape)>>::new();
        for narrowing in self.narrowings.iter().filter(|it| is_ready(it) && !self.has(it.column)) {
            let shape = match narrowing.probe {
                Probe::In if only_single => continue,
                Probe::Equal | Probe::In => Shape::Equal,
                Probe::AtMost | Probe::AtLeast | Probe::StartsWith => Shape::Range,
                Probe::Exists => Shape::Present,
            };
            shapes
                .entry(narrowing.column)
                .or_default()
                .push((&narrowing.key, shape));
        }
        if shapes.is_empty() {
            return false;
        }
        let nodes = BTreeSet::from_iter(self.starts.iter().map(|start| start.column));
        let labels = self
            .conditions
            .iter()
            .filter_map(label_of)
            .filter(|(column, _)| nodes.contains(column));
        let nodes = labels.map(|(column, label)| (column, false, label));
        let single = self
            .links
            .iter()
            .filter(|link| link.length.is_none() && link.shortest.is_none() && link.types.len() == 1);
        let choice =
            |(column, of_edges, label)| Some((schema.choose(of_edges, label, shapes.get(&column)?)?, column, label));
        let choices = nodes
            .chain(single.map(|link| (link.column, true, link.types[0].as_str())))
            .filter_map(choice);
        let merit = |(choice, ..): &(Choice, Column, &str)| Choice { rule: 0, ..*choice };
        let best = choices
            .filter(|(choice, ..)| choice.is_unique || !only_single)
            .rev()
            .max_by_key(merit);
        let Some((rule, column, label)) =
            best.and_then(|(choice, column, label)| Some((schema.rule(choice.rule)?, column, label.to_owned())))
        else {
            return false;
        };
        let own = self.narrowings.extract_if(.., |it| {
            it.column == column && is_ready(it) && rule.definition.properties.contains(&it.key)
        });
        let lookup = Lookup {
            column,
            of_edges: rule.definition.of_edges,
            label,
            probes: own.map(|it| (it.key, it.probe, it.operand.expr)).collect(),
            index: rule.name.clone(),
        };
        self.filled.insert(column);
        self.steps.push(Operator::Expand(Source::Lookup(lookup)));
        true
    }

    fn follow(&mut self) -> bool {
        let merit = |link: &Link| {
            let known = link.ends.iter().filter(|end| self.has(**end)).count() + 3 * usize::from(self.has(link.column));
            (known > 0 && link.shortest.is_none()).then_some((known, link.length.is_none()))
        };
        let merits = self
            .links
            .iter()
            .enumerate()
            .filter_map(|(position, link)| Some((position, merit(link)?)));
        let Some((position, _)) = merits.rev().max_by_key(|(_, merit)| *merit) else {
            return false;
        };
        let link = self.links.remove(position);
        let source = if self.has(link.column) {
            let left = self.end(link.ends[0]);
            let pattern = self.hop(link);
            Source::Ends { left, pattern }
        } else {
            Source::Hop(self.hop(link))
        };
        self.steps.push(Operator::Expand(source));
        true
    }

    fn hop(&mut self, link: Link) -> Hop {
        let [left, right] = link.ends;
        let is_reversed = !self.has(left);
        let (from, to) = if is_reversed { (right, left) } else { (left, right) };
        let unlike = self.walked.clone();
        self.walked.push(link.column);
        self.filled.insert(link.column);
        Hop {
            from,
            to: self.end(to),
            edge: link.column,
            direction: if is_reversed {
                link.direction.reversed()
            } else {
                link.direction
            },
            types: link.types,
            length: link.length,
            is_reversed,
            each: link.each,
            unlike,
        }
    }

    fn scan(&mut self, labels: &Counts) -> bool {
        let alone = |condition: &Condition| condition.needs.first().copied().filter(|_| condition.needs.len() == 1);
        let is_label = |condition: &&Condition| matches!(condition.expr, Expr::HasLabels(..));
        let filtered: BTreeSet<Column> = self
            .conditions
            .iter()
            .filter(|it| !is_label(it))
            .filter_map(alone)
            .collect();
        // Of each node its smallest label, wherever the statement names it, with the position of that condition.
        let (mut smallest, mut choices) = (BTreeMap::<Column, (u64, usize)>::new(), 0);
        for (position, condition) in self.conditions.iter().enumerate() {
            if let Some((column, label)) = label_of(condition).filter(|(column, _)| !self.has(*column)) {
                let own = (labels.of(label), position);
                smallest
                    .entry(column)
                    .and_modify(|least| *least = own.min(*least))
                    .or_insert(own);
                choices += 1;
            }
        }
        let all = labels.total();
        let cost = |start: &&Start| {
            let nodes = smallest.get(&start.column).map(|(nodes, _)| *nodes);
            let is_filtered = start.is_filtered || filtered.contains(&start.column);
            let rows = (1 + nodes.unwrap_or(all)) * if is_filtered { 1 } else { SELECTIVITY };
            (rows, nodes.is_none())
        };
        let open = Vec::from_iter(self.starts.iter().filter(|start| !self.has(start.column)));
        let Some(column) = open.iter().copied().min_by_key(cost).map(|start| start.column) else {
            return false;
        };
        self.weighs_labels |= choices > 1 || (choices == 1 && open.len() > 1);
        // The scan of a label is its test.
        let condition = smallest
            .get(&column)
            .map(|(_, position)| self.conditions.remove(*position));
        let label = condition.as_ref().and_then(label_of).map(|(_, label)| label.to_owned());
        self.filled.insert(column);
        self.steps.push(Operator::Expand(Source::Scan(column, label)));
        true
    }

    /// All nodes are known by now. The conditions on the path belong to the search: it finds the shortest of those that meet them.
    fn follow_shortest(&mut self) -> bool {
        let Some(&Link {
            shortest: Some((kind, name)),
            ..
        }) = self.links.first()
        else {
            return false;
        };
        let link = self.links.remove(0);
        let hop = self.hop(link);
        let position = self.paths.iter().position(|(column, ..)| Some(*column) == name);
        let path = position.map(|position| self.take_path(position));
        let filter = self.take_ready_conditions();
        self.steps.push(Operator::Expand(Source::Shortest {
            hop,
            kind,
            path,
            filter,
        }));
        true
    }
}

/// Of a condition that says that a column has one label.
fn label_of(condition: &Condition) -> Option<(Column, &str)> {
    match &condition.expr {
        Expr::HasLabels(subject, Labels::Name(label)) => match **subject {
            Expr::Column(column) => Some((column, label)),
            _ => None,
        },
        _ => None,
    }
}
