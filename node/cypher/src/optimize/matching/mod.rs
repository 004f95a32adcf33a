//! Replaces a query graph by operators.
//!
//! The connected components of the pattern are searched one after the other. Each condition is tested as soon as its
//! variables are bound.

mod anchors;
mod components;
mod cycle_joins;
mod greedy;
mod invariants;
mod join_order;
mod paths;

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use self::components::Component;
use super::access::{Access, Merit, Target};
use super::conditions::is_copyable;
use super::predicates::{self, ByEntity};
use super::rules::{Rule, hash_joins, intersections, union_seeks};
use super::{Optimizer, Planning};
use crate::plan::{Analysis, Column, Columns, End, Expr, Hop, Join, Link, Operator, QueryGraph, Source};
use crate::syntax::tree::{Labels, PathMode};

struct MatchPlanner<'a, 'p> {
    optimizer: &'a mut Optimizer<'p>,
    graph: &'a QueryGraph,
    predicates: &'a ByEntity<'a>,
    /// The columns that the conditions inside each link read.
    link_needs: Vec<Columns>,
    /// The conditions that still have to be tested.
    conditions: Vec<Condition<'a>>,
    progress: Progress,
    /// The operators are those of the build side of a hash join.
    builds_join: bool,
    input: Input,
    operators: Vec<Operator>,
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Progress {
    bound: Columns,
    /// The positions of the links that were followed.
    followed: BTreeSet<usize>,
}

#[derive(Clone)]
struct Condition<'a> {
    expr: &'a Expr,
    needs: Columns,
    can_fail: bool,
    has_tentative_copy: bool,
}

#[derive(Clone)]
enum Step<'a> {
    Find {
        column: Column,
        is_edge: bool,
        access: Access<'a>,
    },
    /// Follows the link at this position.
    Follow(usize),
    /// Follows it from its right end, even if its left end is bound too.
    FollowBackward(usize),
}

/// What is known about the operators around a pattern.
#[derive(Clone, Copy, Default)]
pub(super) struct Input {
    pub has_many_rows: bool,
    /// A sort with a limit follows, whose first key is of this variable. Starting there may make the sort end early.
    pub sorted_by: Option<Column>,
}

pub(super) fn plan(optimizer: &mut Optimizer, graph: &QueryGraph, input: Input) -> Vec<Operator> {
    cycle_joins::plan(optimizer, graph, input).unwrap_or_else(|| plan_components(optimizer, graph, input))
}

fn plan_components(optimizer: &mut Optimizer, graph: &QueryGraph, input: Input) -> Vec<Operator> {
    let predicates = predicates::of_graph(graph);
    let mut planner = MatchPlanner::new(optimizer, graph, &predicates, input);
    planner.direct_pruned_links();
    planner.add_filters();
    if let Some(selection) = &graph.selection {
        planner.add_selection(selection);
    } else {
        planner.add_components();
        planner.add_shortest_paths();
    }
    assert!(
        planner.conditions.is_empty() && planner.is_complete(),
        "a part of the pattern was not planned"
    );
    intersections::add(planner.optimizer, &mut planner.operators);
    planner.operators
}

impl<'a, 'p> MatchPlanner<'a, 'p> {
    fn new(
        optimizer: &'a mut Optimizer<'p>,
        graph: &'a QueryGraph,
        predicates: &'a ByEntity<'a>,
        input: Input,
    ) -> Self {
        let conditions = graph.conditions.iter().map(|expr| Condition {
            expr,
            // A random number is drawn once for each whole match.
            needs: if expr.is_volatile() {
                &graph.columns | &expr.needs()
            } else {
                expr.needs()
            },
            can_fail: !matches!(expr, Expr::IsNode(_)) && optimizer.condition_can_fail(expr),
            has_tentative_copy: false,
        });
        MatchPlanner {
            conditions: conditions.collect(),
            optimizer,
            graph,
            predicates,
            link_needs: graph
                .links
                .iter()
                .map(|link| &link.needs() - &Columns::from([link.column]))
                .collect(),
            progress: Progress {
                bound: graph.needs(),
                followed: BTreeSet::new(),
            },
            builds_join: false,
            input,
            operators: Vec::new(),
        }
    }

    fn has(&self, column: Column) -> bool {
        self.progress.bound.contains(&column)
    }

    fn is_complete(&self) -> bool {
        self.progress.followed.len() == self.graph.links.len() && self.graph.nodes.iter().all(|node| self.has(*node))
    }

    fn find(&self, column: Column, is_edge: bool, bound: &Columns) -> Option<Step<'a>> {
        let mut target = Target::new(is_edge);
        if let Some(predicates) = self.predicates.get(&column) {
            target.add(predicates, bound);
        }
        Some(Step::Find {
            column,
            is_edge,
            access: target.best_access(self.optimizer.planning, bound)?,
        })
    }

    /// Returns every step that could come next in a component.
    fn steps(&self, component: &Component, Progress { bound, followed }: &Progress) -> Vec<Step<'a>> {
        let nodes = component.nodes.iter().filter(|node| !bound.contains(node));
        let mut steps = Vec::from_iter(nodes.filter_map(|node| self.find(*node, false, bound)));
        for position in component.links.iter().filter(|position| !followed.contains(position)) {
            let link = &self.graph.links[*position];
            if link.length.is_none() && !bound.contains(&link.column) {
                steps.extend(self.find(link.column, true, bound));
            }
            let is_reached = link
                .ends
                .iter()
                .chain([&link.column])
                .any(|column| bound.contains(column));
            if is_reached && self.link_needs[*position].is_subset(bound) {
                steps.push(Step::Follow(*position));
            }
        }
        steps
    }

    fn add_components(&mut self) {
        let mut has_many_rows = self.input.has_many_rows;
        let components = components::of(self.graph);
        while let Some((component, first)) = self.best_step(&components) {
            if !(has_many_rows && self.add_hash_join(component, &first)) {
                self.add_component(component);
            }
            has_many_rows = true;
        }
    }

    fn add_component(&mut self, component: &Component) {
        if self.is_worth_costing(component) {
            self.optimizer.uses_statistics = true;
            let Planning { statistics, rules, .. } = self.optimizer.planning;
            if !statistics.samples.is_empty()
                && let Some(order) = self.cheapest_order(component, None)
            {
                let may_choose = rules.has(Rule::Anchors) && !self.input.has_many_rows;
                if !(may_choose && self.add_choice(component, &order)) {
                    order.steps.iter().for_each(|step| self.add_step(step));
                }
                return;
            }
        }
        while let Some((_, step)) = self.best_step(std::slice::from_ref(component)) {
            self.add_step(&step);
        }
    }

    /// Returns whether there is more than one reasonable order, and no sort can profit from the greedy one.
    fn is_worth_costing(&mut self, component: &Component) -> bool {
        let first = self.best_step(std::slice::from_ref(component));
        let has_options = match first {
            Some((_, Step::Find { column, access, .. }))
                if self.input.sorted_by == Some(column) && access.merit() < Merit::Few =>
            {
                false
            }
            Some((_, Step::Find { access, .. })) => {
                !component.links.is_empty() || matches!(access.merit(), Merit::WholeIndex | Merit::Range)
            }
            Some(_) => component.links.len() > 1 || component.nodes.iter().all(|node| self.has(*node)),
            None => false,
        };
        has_options && self.optimizer.planning.rules.has(Rule::JoinOrder)
    }

    /// Returns false if the component has to be searched for each row, or if that is cheap.
    fn add_hash_join(&mut self, component: &Component, first: &Step) -> bool {
        let Step::Find { access, .. } = first else {
            return false;
        };
        let links = || component.links.iter().map(|position| &self.graph.links[*position]);
        let columns = Columns::from_iter(links().flat_map(Link::columns).chain(component.nodes.iter().copied()));
        let is_independent = columns.is_disjoint(&self.progress.bound)
            && !access.depends_on_row()
            && component
                .links
                .iter()
                .all(|position| self.link_needs[*position].is_empty());
        let is_cheap = access.merit() == Merit::Single && component.links.is_empty();
        if !self.optimizer.planning.rules.has(Rule::HashJoins) || !is_independent || is_cheap {
            return false;
        }
        let keys = self
            .conditions
            .iter()
            .filter_map(|condition| hash_joins::keys(condition.expr, &columns, &self.progress.bound));
        let (build_keys, probe_keys): (Vec<Expr>, Vec<Expr>) = keys.unzip();
        if build_keys.is_empty() {
            return false;
        }
        // For each clause, these are its edges in the component, and the earlier edges that they must avoid.
        let mut edges = BTreeMap::<usize, (Vec<Column>, Columns)>::new();
        for link in links() {
            let (own, others) = edges.entry(link.clause).or_default();
            own.push(link.column);
            others.extend(self.unlike(link));
        }

        let progress = mem::take(&mut self.progress);
        let operators = mem::take(&mut self.operators);
        self.builds_join = true;
        self.add_component(component);
        self.builds_join = false;
        let join = Join {
            build: mem::replace(&mut self.operators, operators),
            build_keys,
            probe_keys,
        };
        self.progress.bound.extend(progress.bound);
        self.progress.followed.extend(progress.followed);
        self.operators.push(Operator::Expand(Source::Join(Box::new(join))));
        for (own, others) in edges.into_values().filter(|(_, others)| !others.is_empty()) {
            let condition = Expr::DifferentEdges(own, Vec::from_iter(others));
            self.operators.push(Operator::Filter(condition));
        }
        self.add_filters();
        true
    }

    fn add_step(&mut self, step: &Step) {
        let operator = match step {
            Step::Find {
                column,
                is_edge,
                access,
            } => {
                if let Access::Scan(Some(label)) = access {
                    self.conditions
                        .retain(|condition| !is_label_test(condition.expr, *column, label));
                }
                if let Access::Union(branches) = access {
                    self.conditions
                        .retain(|condition| !union_seeks::implies(branches, *column, condition.expr));
                }
                self.progress.bound.insert(*column);
                access.operator(*column, *is_edge)
            }
            Step::Follow(position) => Operator::Expand(self.follow(*position)),
            Step::FollowBackward(position) if self.graph.links[*position].length.is_none() => {
                Operator::Expand(Source::Hop(self.hop_from(*position, true)))
            }
            Step::FollowBackward(position) => Operator::Expand(self.follow(*position)),
        };
        self.operators.push(operator);
        self.add_filters();
    }

    fn follow(&mut self, position: usize) -> Source {
        let link = &self.graph.links[position];
        if self.has(link.column) {
            return Source::Ends {
                left: self.end(link.ends[0]),
                pattern: self.hop(position),
            };
        }
        let filter = self.pruning_filter(link);
        if link.repeated.is_some() || filter.is_some() || (link.length.is_some() && link.mode != PathMode::Trail) {
            return self.repetition(position, filter);
        }
        Source::Hop(self.hop(position))
    }

    fn end(&mut self, column: Column) -> End {
        End {
            column,
            is_bound: !self.progress.bound.insert(column),
        }
    }

    /// Returns the columns of the followed links whose edges this link must not use again.
    fn unlike(&self, link: &Link) -> Vec<Column> {
        let followed = self
            .progress
            .followed
            .iter()
            .map(|position| &self.graph.links[*position]);
        followed
            .filter(|other| link.must_avoid_edges_of(other))
            .map(|other| other.column)
            .collect()
    }

    fn hop(&mut self, position: usize) -> Hop {
        self.hop_from(position, !self.has(self.graph.links[position].ends[0]))
    }

    fn hop_from(&mut self, position: usize, is_reversed: bool) -> Hop {
        let link = &self.graph.links[position];
        let [from, to] = oriented(link.ends, is_reversed);
        let unlike = self.unlike(link);
        self.progress.followed.insert(position);
        self.progress.bound.extend(link.columns());
        Hop {
            from,
            to: self.end(to),
            edge: link.column,
            direction: if is_reversed {
                link.direction.reversed()
            } else {
                link.direction
            },
            types: link.types.clone(),
            length: link.length,
            is_reversed,
            each: link.each.clone(),
            unlike,
            intersection: None,
        }
    }

    /// Returns the projection of a path whose parts have all been bound.
    fn ready_path(&mut self) -> Option<(Column, Expr)> {
        let mut open = self.graph.paths.iter().filter(|path| !self.has(path.column));
        let path = open.find(|path| self.has(path.start) && path.links.iter().all(|link| self.has(*link)))?;
        self.progress.bound.insert(path.column);
        Some(path.projection())
    }

    fn add_filters(&mut self) {
        while let Some(path) = self.ready_path() {
            self.operators.push(Operator::Project(vec![path]));
        }
        let is_whole_match = self.is_complete() && !self.builds_join;
        let can_fail = self.conditions.iter().any(|condition| condition.can_fail);
        let ready = self.ready_conditions(is_whole_match);
        // AND continues after a null. A later clause must not fail for a row that an earlier one has dropped in that way.
        if is_whole_match && can_fail && self.graph.merged_clauses > 0 {
            return self.operators.extend(ready.into_iter().map(Operator::Filter));
        }
        self.operators.extend(Expr::all(ready).map(Operator::Filter));
    }

    /// Returns the tests for all conditions whose variables are bound. Only those of a whole match may fail.
    fn ready_conditions(&mut self, is_whole_match: bool) -> Vec<Expr> {
        let is_ready = |condition: &Condition| condition.needs.is_subset(&self.progress.bound);
        let safe = self
            .conditions
            .extract_if(.., |condition| is_ready(condition) && !condition.can_fail);
        let mut tests = Vec::from_iter(safe.map(|condition| condition.expr.clone()));
        if is_whole_match {
            for condition in self.conditions.drain(..) {
                let expr = condition.expr.clone();
                tests.push(if condition.has_tentative_copy {
                    Expr::Recheck(Box::new(expr))
                } else {
                    expr
                });
            }
        }
        for condition in &mut self.conditions {
            if is_ready(condition) && !condition.has_tentative_copy && is_copyable(condition.expr) {
                condition.has_tentative_copy = true;
                tests.push(Expr::Tentative(Box::new(condition.expr.clone())));
            }
        }
        tests
    }
}

fn oriented([left, right]: [Column; 2], is_reversed: bool) -> [Column; 2] {
    if is_reversed { [right, left] } else { [left, right] }
}

fn is_label_test(condition: &Expr, column: Column, label: &str) -> bool {
    matches!(condition, Expr::HasLabels(subject, Labels::Name(name)) if subject.as_column() == Some(column) && name == label)
}
