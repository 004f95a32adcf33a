//! The cost model. It follows a plan step by step, and estimates its rows and its work.
//!
//! A unit of cost is about 100 ns, which is the time to find one entry of the node cache.

mod degrees;
mod explain;
mod selectivity;

use std::collections::BTreeMap;

pub use self::degrees::{Edges, total as total_degree};
pub use self::explain::estimate_rows;
use self::selectivity::{Selectivities, length_of};
use super::Planning;
use crate::plan::{Analysis, Column, Columns, Expr, Lookup, Operator, Part, Probe, Source};
use crate::syntax::tree::{Comparison, Direction, Labels, Length, Logic, Test};

/// A scan visits every slot.
const SCAN: f64 = 2_000.0;
const SCANNED_NODE: f64 = 0.2;
const UNIQUE_SEEK: f64 = 15.0;
/// A range of an index is read in every partition.
const RANGE_SEEK: f64 = 500.0;
const INDEX_ENTRY: f64 = 5.0;
const EDGE_LIST: f64 = 1.5;
const EDGE: f64 = 0.2;
const RECORD: f64 = 1.5;
/// A label is assumed to have so many nodes until its size is known.
const ASSUMED_NODES: f64 = 1_000.0;
/// A condition of an unknown form is assumed to keep this part of the rows.
const ASSUMED_SELECTIVITY: f64 = 0.5;
/// A pattern of variable length is estimated up to so many edges beyond its minimum.
const ESTIMATED_DEPTH: usize = 3;
const MAX_ROWS: f64 = 1e15;

pub struct CostModel<'a> {
    planning: Planning<'a>,
    selectivities: Selectivities<'a>,
    /// The smallest label that the patterns give each node.
    labels: BTreeMap<Column, String>,
    /// The statement reads properties of these columns.
    with_properties: Columns,
}

/// What is known after some steps of a plan.
#[derive(Clone)]
pub struct Estimate<'a> {
    pub rows: f64,
    pub cost: f64,
    /// The edges over which each node was reached, as seen from that node.
    reached_over: BTreeMap<Column, Edges<'a>>,
    /// These nodes come from a scan.
    scanned: Columns,
    /// An index has applied the tests of these properties already.
    sought: Vec<(Column, String)>,
    /// The records of these entities have been paid for.
    fetched: Columns,
}

/// A hop, as far as it matters for its cost.
pub struct HopShape<'a> {
    pub from: Column,
    pub to: Column,
    pub edge: Column,
    pub is_into: bool,
    pub edges: Edges<'a>,
    pub length: Option<Length>,
}

impl Default for Estimate<'_> {
    fn default() -> Self {
        Estimate {
            rows: 1.0,
            cost: 0.0,
            reached_over: BTreeMap::new(),
            scanned: Columns::new(),
            sought: Vec::new(),
            fetched: Columns::new(),
        }
    }
}

impl Estimate<'_> {
    /// Adds a step that costs so much for each row, and makes so many rows of it.
    fn add(&mut self, cost: f64, rows: f64) {
        self.cost += self.rows * cost;
        self.rows = (self.rows * rows).min(MAX_ROWS);
    }
}

impl<'p> CostModel<'p> {
    pub fn new(planning: Planning<'p>, statement: &Vec<Operator>) -> Self {
        let mut with_properties = Columns::new();
        statement.walk(&mut |part| {
            if let Part::Expr(expr) = part {
                with_properties.extend(expr.as_property().map(|(column, _)| column));
            }
        });
        CostModel {
            with_properties,
            planning,
            selectivities: Selectivities::new(planning.statistics),
            labels: BTreeMap::new(),
        }
    }

    pub fn note_label(&mut self, node: Column, label: &str) {
        if self
            .label(node)
            .is_none_or(|known| self.nodes(Some(label)) < self.nodes(Some(known)))
        {
            self.labels.insert(node, label.to_owned());
        }
    }

    fn label(&self, node: Column) -> Option<&str> {
        self.labels.get(&node).map(String::as_str)
    }

    fn nodes(&self, label: Option<&str>) -> f64 {
        let counts = &self.planning.statistics.labels;
        if counts.0.is_empty() {
            return ASSUMED_NODES;
        }
        label.map_or_else(|| counts.total(), |label| counts.of(label)).max(1) as f64
    }

    /// Adds a scan or a seek.
    pub fn find(&self, estimate: &mut Estimate, source: &Source) {
        let (cost, rows) = self.access(estimate, source);
        estimate.add(cost, rows);
    }

    fn access(&self, estimate: &mut Estimate, source: &Source) -> (f64, f64) {
        match source {
            Source::Scan(column, label)
            | Source::PartitionScan(column, label)
            | Source::ScanInOrder { column, label, .. } => {
                let nodes = self.nodes(label.as_deref());
                estimate.reached_over.remove(column);
                estimate.scanned.insert(*column);
                (SCAN + SCANNED_NODE * nodes, nodes)
            }
            Source::Incident(incident) => {
                let edges = Edges {
                    direction: incident.direction,
                    types: &incident.types,
                };
                (SCAN, degrees::total(self.planning.statistics, None, edges))
            }
            Source::Seek { ids, .. } => (RECORD * length_of(ids), length_of(ids)),
            Source::Lookup(lookup) => self.lookup(estimate, lookup),
            Source::SmallestLookup(lookups) => {
                let each = lookups.iter().map(|lookup| self.lookup(estimate, lookup));
                let (cost, rows) = each.min_by(|one, other| one.1.total_cmp(&other.1)).unwrap_or_default();
                (cost * lookups.len() as f64, rows)
            }
            // This is a union of seeks.
            Source::Apply { branches, .. } => {
                let firsts = branches.iter().filter_map(|branch| match branch.first() {
                    Some(Operator::Expand(source)) => Some(self.access(estimate, source)),
                    _ => None,
                });
                firsts.fold((0.0, 0.0), |sum, (cost, rows)| (sum.0 + cost, sum.1 + rows))
            }
            _ => (1.0, 1.0),
        }
    }

    fn lookup(&self, estimate: &mut Estimate, lookup: &Lookup) -> (f64, f64) {
        let label = Some(lookup.label.as_str()).filter(|_| !lookup.of_edges);
        let mut rows = self.nodes(label);
        let mut values = 1.0;
        for (key, probe, operand) in &lookup.probes {
            rows *= self.selectivities.of(label, key, *probe, operand);
            values *= if *probe == Probe::In { length_of(operand) } else { 1.0 };
            // The other conditions on the property are still to be tested.
            if *probe != Probe::Exists {
                estimate.sought.push((lookup.column, key.clone()));
            }
        }
        let is_given = |name: &String| {
            let mut probes = lookup.probes.iter();
            probes.any(|(key, probe, _)| key == name && matches!(probe, Probe::Equal | Probe::In))
        };
        let index = self
            .planning
            .schema
            .rule(lookup.index_id)
            .map(|index| &index.definition);
        if index.is_some_and(|index| index.kind.is_unique() && index.properties.iter().all(is_given)) {
            return (UNIQUE_SEEK * values, values);
        }
        (RANGE_SEEK * values + INDEX_ENTRY * rows, rows)
    }

    /// Returns the expected number of a node's edges.
    pub fn degree(&self, estimate: &Estimate, node: Column, edges: Edges) -> f64 {
        let reached_over = estimate.reached_over.get(&node).copied();
        let (statistics, label) = (self.planning.statistics, self.label(node));
        // Nothing is known about this node. It is probably of a kind that has the edges which its statement follows.
        if label.is_none() && reached_over.is_none() && !estimate.scanned.contains(&node) {
            return degrees::mean_of_incident_nodes(statistics, edges);
        }
        degrees::mean(statistics, label, reached_over, edges)
    }

    /// Returns how many different nodes a column can hold. This is infinite unless a scan or a hop has found them.
    pub fn distinct_nodes(&self, estimate: &Estimate, node: Column) -> f64 {
        let label = self.label(node);
        match estimate.reached_over.get(&node) {
            Some(edges) => degrees::incident_nodes(self.planning.statistics, label, *edges),
            None if estimate.scanned.contains(&node) => self.nodes(label),
            None => f64::INFINITY,
        }
    }

    pub fn hop<'a>(&self, estimate: &mut Estimate<'a>, hop: HopShape<'a>) {
        let statistics = self.planning.statistics;
        let back = hop.edges.reversed();
        let Length { min, max } = hop.length.unwrap_or(Length { min: 1, max: 1 });
        let mut degree = self.degree(estimate, hop.from, hop.edges);
        let (mut trails, mut cost, mut rows) = (1.0, 0.0, if min == 0 { 1.0 } else { 0.0 });
        for length in 1..=max.min(min.min(16) + ESTIMATED_DEPTH) {
            if length == 2 {
                degree = degrees::mean(statistics, None, Some(back), hop.edges);
            }
            let is_searched = hop.is_into && hop.length.is_none();
            cost += trails * (EDGE_LIST + if is_searched { 0.0 } else { EDGE * degree });
            trails = (trails * degree).min(MAX_ROWS);
            rows += if length >= min.min(16) { trails } else { 0.0 };
        }
        if hop.is_into {
            // An edge leads to a given node with a chance that grows with that node's degree.
            // The samples can miss all edges of a rare type.
            let fewer_nodes = self.nodes(self.label(hop.from)).min(self.nodes(self.label(hop.to)));
            let all_edges = degrees::total(statistics, None, back).max(fewer_nodes);
            rows *= (self.degree(estimate, hop.to, back) / all_edges).min(1.0);
        } else {
            // The record of an edge is cached with its source, so each incoming edge needs the list of another node.
            if hop.length.is_none() && self.with_properties.contains(&hop.edge) {
                let incoming = match hop.edges.direction {
                    Direction::Out => 0.0,
                    Direction::Both => 0.5,
                    Direction::In => 1.0,
                };
                cost += incoming * rows * EDGE_LIST;
            }
            estimate.reached_over.insert(hop.to, back);
            // The start now occurs once for each of these edges, so a start without them has no further weight.
            estimate.reached_over.entry(hop.from).or_insert(hop.edges);
        }
        estimate.add(cost, rows);
    }

    pub fn filter(&self, estimate: &mut Estimate, condition: &Expr) {
        let mut records = 0.0;
        let mut subqueries = 0.0;
        condition.walk(&mut |part| match part {
            Part::Expr(Expr::Property(subject, _) | Expr::HasLabels(subject, _)) => {
                let is_new = subject
                    .as_column()
                    .is_some_and(|column| estimate.fetched.insert(column));
                records += f64::from(u8::from(is_new));
            }
            Part::Operators(operators) => subqueries += operators.len() as f64,
            _ => {}
        });
        let selectivity = self.selectivity(estimate, condition);
        estimate.add(EDGE + RECORD * (records + subqueries), selectivity);
    }

    fn selectivity(&self, estimate: &Estimate, condition: &Expr) -> f64 {
        let of = |operand| self.selectivity(estimate, operand);
        let test = |subject: &Expr, probe, operand: &Expr| {
            let (column, key) = subject.as_property()?;
            let is_sought = estimate
                .sought
                .iter()
                .any(|(own, sought)| *own == column && sought == key);
            Some(if is_sought {
                1.0
            } else {
                self.selectivities.of(self.label(column), key, probe, operand)
            })
        };
        let known = match condition {
            Expr::Logic(Logic::And, operands) => Some(operands.iter().map(of).product()),
            Expr::Logic(Logic::Or, operands) => Some(operands.iter().map(of).sum::<f64>().min(1.0)),
            Expr::Tentative(operand) => Some(of(operand)),
            Expr::Recheck(_) | Expr::IsNode(_) | Expr::DifferentEdges(..) => Some(1.0),
            Expr::Not(operand) => match &**operand {
                Expr::IsNull(subject) => test(subject, Probe::Exists, subject),
                _ => Some((1.0 - of(operand)).max(0.1)),
            },
            Expr::IsNull(subject) => test(subject, Probe::Exists, subject).map(|present| (1.0 - present).max(0.01)),
            Expr::HasLabels(subject, labels) => subject.as_column().map(|node| self.part_with(estimate, node, labels)),
            Expr::Compare(left, rest) => {
                let lefts = std::iter::once(&**left).chain(rest.iter().map(|(_, operand)| operand));
                let each = lefts.zip(rest).map(|(left, (comparison, right))| {
                    let (of_left, of_right) = match comparison {
                        Comparison::Equal => (Probe::Equal, Probe::Equal),
                        Comparison::NotEqual => return 1.0,
                        Comparison::Less | Comparison::LessOrEqual => (Probe::AtMost, Probe::AtLeast),
                        Comparison::Greater | Comparison::GreaterOrEqual => (Probe::AtLeast, Probe::AtMost),
                    };
                    let is_of_id = [left, right]
                        .iter()
                        .any(|side| side.argument_of("id").is_some() || side.is_element_id());
                    let otherwise = if is_of_id { 1.0 } else { ASSUMED_SELECTIVITY };
                    test(left, of_left, right)
                        .or_else(|| test(right, of_right, left))
                        .unwrap_or(otherwise)
                });
                Some(each.product())
            }
            Expr::Test(Test::In, operands) => test(&operands[0], Probe::In, &operands[1]),
            Expr::Test(Test::StartsWith, operands) => test(&operands[0], Probe::StartsWith, &operands[1]),
            Expr::Test(Test::EndsWith, operands) => test(&operands[0], Probe::EndsWith, &operands[1]),
            Expr::Test(Test::Contains, operands) => test(&operands[0], Probe::Contains, &operands[1]),
            _ => None,
        };
        known.unwrap_or(ASSUMED_SELECTIVITY)
    }

    /// Returns the part of the nodes in a column that have these labels.
    fn part_with(&self, estimate: &Estimate, node: Column, labels: &Labels) -> f64 {
        let statistics = self.planning.statistics;
        match (labels, estimate.reached_over.get(&node)) {
            (Labels::Name(label), Some(edges)) if statistics.samples.contains_key(label) => {
                // A node with several labels occurs in several samples, so the largest label stands in for all.
                let totals = statistics
                    .samples
                    .keys()
                    .map(|label| degrees::total(statistics, Some(label), *edges));
                let most = totals.fold(1.0, f64::max);
                (degrees::total(statistics, Some(label), *edges) / most).clamp(0.001, 1.0)
            }
            (Labels::All(all), _) => all
                .iter()
                .map(|labels| self.part_with(estimate, node, labels))
                .fold(1.0, f64::min),
            _ => 1.0,
        }
    }
}
