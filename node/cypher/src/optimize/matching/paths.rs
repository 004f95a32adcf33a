//! Plans `shortestPath()`, quantified path patterns, and patterns with a selector.

use super::components::Component;
use super::{Input, MatchPlanner, Step, oriented, plan};
use crate::optimize::access::Merit;
use crate::optimize::conditions::is_copyable;
use crate::plan::{Analysis, Column, Columns, End, Expr, Hop, Link, Operator, PathSearch, Segment, Selection, Source};

impl MatchPlanner<'_, '_> {
    /// All nodes are known by now. The search finds the shortest of the paths that meet the conditions.
    pub(super) fn add_shortest_paths(&mut self) {
        for (position, link) in self.graph.links.iter().enumerate() {
            let Some(kind) = link.shortest else {
                continue;
            };
            let before = self.progress.bound.clone();
            let hop = self.hop(position);
            let path = self.ready_path();
            let own = self.conditions.extract_if(.., |condition| {
                condition.needs.is_subset(&self.progress.bound) && !condition.needs.is_subset(&before)
            });
            let filter = Expr::all(own.map(|condition| condition.expr.clone()).collect());
            self.operators.push(Operator::Expand(Source::Shortest {
                hop,
                kind,
                path,
                filter,
            }));
            self.add_filters();
        }
    }

    pub(super) fn repetition(&mut self, position: usize, filter: Option<Expr>) -> Source {
        let Hop {
            from,
            to,
            is_reversed,
            unlike,
            ..
        } = self.hop(position);
        let segments = vec![self.segment(&self.graph.links[position], is_reversed, to)];
        Source::Paths(Box::new(PathSearch {
            from,
            segments,
            is_reversed,
            unlike,
            mode: self.graph.links[position].mode,
            selector: None,
            path: None,
            filter,
            bidirectional: None,
        }))
    }

    fn segment(&mut self, link: &Link, is_reversed: bool, end: End) -> Segment {
        let [entry, exit] = match (&link.repeated, &link.each) {
            (Some(repeated), _) => oriented(repeated.graph.ends(), is_reversed),
            (None, Some(each)) => [self.optimizer.column(), each.node],
            (None, None) => [self.optimizer.column(), self.optimizer.column()],
        };
        let mut segment = Segment {
            body: Vec::new(),
            entry,
            exit,
            edges: Vec::new(),
            repetitions: link.length,
            column: link.column,
            groups: Vec::new(),
            end,
            end_filter: None,
        };
        if let Some(repeated) = &link.repeated {
            let mut graph = repeated.graph.clone();
            graph.columns.remove(&entry);
            segment.body = plan(self.optimizer, &graph, Input::default());
            segment.edges.extend(graph.links.iter().map(|link| link.column));
            if is_reversed {
                segment.edges.reverse();
            }
            segment.groups.clone_from(&repeated.groups);
            return segment;
        }
        let edge = match (&link.each, link.length) {
            (Some(each), _) => each.edge,
            (None, Some(_)) => self.optimizer.column(),
            (None, None) => link.column,
        };
        segment.edges.push(edge);
        segment.body.push(Operator::Expand(Source::Hop(Hop {
            from: entry,
            to: End {
                column: exit,
                is_bound: false,
            },
            edge,
            direction: if is_reversed {
                link.direction.reversed()
            } else {
                link.direction
            },
            types: link.types.clone(),
            length: None,
            is_reversed,
            each: None,
            unlike: Vec::new(),
            intersection: None,
        })));
        segment
            .body
            .extend(link.each.iter().map(|each| Operator::Filter(each.condition.clone())));
        segment
    }

    pub(super) fn add_selection(&mut self, selection: &Selection) {
        self.find_ends();
        let known = self.progress.bound.clone();
        let is_reversed = !self.has(self.graph.ends()[0]);
        let [from, to] = oriented(self.graph.ends(), is_reversed);
        let mut conditions = selection.conditions.clone();
        self.operators
            .extend(self.take_local(&mut conditions, &known, from).map(Operator::Filter));
        self.progress.bound.insert(to);
        conditions.extend(self.ready_conditions(false));

        let mut links = self.graph.links.clone();
        if is_reversed {
            links.reverse();
        }
        let mut filled = Columns::from([to]);
        let mut segments = Vec::new();
        for mut link in links {
            let [_, mut node] = oriented(link.ends, is_reversed);
            let is_last = segments.len() + 1 == self.graph.links.len();
            if !is_last && !known.contains(&node) && !filled.insert(node) {
                node = self.equal_column(node, &mut conditions);
            }
            if known.contains(&link.column) {
                link.column = self.equal_column(link.column, &mut conditions);
            }
            let mut segment = self.segment(
                &link,
                is_reversed,
                End {
                    column: node,
                    is_bound: known.contains(&node),
                },
            );
            if link.length.is_none() {
                segment.body.extend(
                    self.take_local(&mut conditions, &known, link.column)
                        .map(Operator::Filter),
                );
            }
            segment.end_filter = self.take_local(&mut conditions, &known, node);
            segments.push(segment);
        }

        let is_plain =
            matches!(self.graph.links.as_slice(), [link] if link.repeated.is_none() && !known.contains(&link.column));
        let has_plain_end = known.contains(&to) && segments[0].end_filter.is_none();
        let is_bidirectional = is_plain && has_plain_end && segments[0].bounds().min <= 1;
        let search = PathSearch {
            from,
            segments,
            is_reversed,
            unlike: Vec::new(),
            mode: self.graph.links[0].mode,
            selector: Some(selection.selector.clone()),
            path: self.graph.paths.first().map(|path| path.projection()),
            filter: Expr::all(conditions),
            bidirectional: is_bidirectional.then(|| self.hop(0)),
        };
        self.operators.push(Operator::Expand(Source::Paths(Box::new(search))));
        self.progress.bound.extend(&self.graph.columns);
        self.progress.followed.extend(0..self.graph.links.len());
        self.add_filters();
    }

    /// Binds one end of the path. The other end is bound only if an index finds it by equality, or if a link needs it.
    fn find_ends(&mut self) {
        let ends = [Component {
            nodes: self.graph.ends().to_vec(),
            links: Vec::new(),
        }];
        while let Some((_, step)) = self.best_step(&ends) {
            let is_selective = matches!(&step, Step::Find { access, .. } if access.merit() > Merit::Range);
            let is_needed = self
                .link_needs
                .iter()
                .any(|needs| !needs.is_subset(&self.progress.bound));
            if !is_selective && !is_needed && ends[0].nodes.iter().any(|end| self.has(*end)) {
                break;
            }
            self.add_step(&step);
        }
    }

    /// Returns a new column for another occurrence of a variable, and adds the condition that both are equal.
    fn equal_column(&mut self, column: Column, conditions: &mut Vec<Expr>) -> Column {
        let other = self.optimizer.column();
        conditions.push(Expr::equal(Expr::Column(column), Expr::Column(other)));
        other
    }

    /// Takes the conditions that need only the known columns and one more. Those that can fail leave their recheck behind.
    fn take_local(&self, conditions: &mut Vec<Expr>, known: &Columns, column: Column) -> Option<Expr> {
        let is_local = |condition: &mut Expr| {
            !matches!(condition, Expr::Recheck(_))
                && is_copyable(condition)
                && condition.needs().difference(known).all(|needed| *needed == column)
        };
        let mut local = Vec::from_iter(conditions.extract_if(.., is_local));
        for condition in local
            .iter_mut()
            .filter(|condition| self.optimizer.condition_can_fail(condition))
        {
            conditions.push(Expr::Recheck(Box::new(condition.clone())));
            *condition = Expr::Tentative(Box::new(condition.clone()));
        }
        Expr::all(local)
    }
}
