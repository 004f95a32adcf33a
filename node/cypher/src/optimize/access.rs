//! Access paths: the ways to find one entity of a pattern without following an edge.

use super::Planning;
use super::predicates::{IndexPredicate, Predicates};
use super::rules::index_seeks::{self, IndexSeek};
use super::rules::{Rule, smallest_index, union_seeks};
use crate::plan::{Column, Columns, Expr, Operator, Probe, Source};

#[derive(Clone)]
pub enum Access<'a> {
    Scan(Option<&'a str>),
    Ids(&'a IndexPredicate<'a>),
    /// The most promising index comes first. Of several, the one with the fewest entries is read.
    Indexes(Vec<IndexSeek<'a>>),
    Union(Vec<Access<'a>>),
}

/// A greater merit promises fewer entities.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Merit {
    AllNodes,
    Label,
    WholeIndex,
    Range,
    /// So many leading properties are given, and the flag tells whether the next one has a range.
    Equal(usize, bool),
    /// The entities are found by a list of unique values.
    Few,
    /// The entities are found by one unique value or by their ids.
    Single,
}

/// An entity to be found, and what is known about it.
#[derive(Clone)]
pub struct Target<'a> {
    pub is_edge: bool,
    pub labels: Vec<&'a str>,
    /// Only tests whose operands can be computed are listed.
    pub tests: Vec<&'a IndexPredicate<'a>>,
    pub disjunctions: Vec<&'a [Predicates<'a>]>,
}

impl<'a> Target<'a> {
    pub fn new(is_edge: bool) -> Self {
        Target {
            is_edge,
            labels: Vec::new(),
            tests: Vec::new(),
            disjunctions: Vec::new(),
        }
    }

    pub fn add(&mut self, predicates: &'a Predicates<'a>, bound: &Columns) {
        self.labels.extend(&predicates.labels);
        self.tests
            .extend(predicates.tests.iter().filter(|test| test.needs.is_subset(bound)));
        self.disjunctions
            .extend(predicates.disjunctions.iter().map(Vec::as_slice));
    }

    /// Returns none for an edge that no seek can find.
    pub fn best_access(&self, planning: Planning<'a>, bound: &Columns) -> Option<Access<'a>> {
        if planning.rules.has(Rule::UnionSeeks) {
            union_seeks::best_access(self, planning, bound)
        } else {
            self.best_without_union(planning)
        }
    }

    pub fn best_without_union(&self, planning: Planning<'a>) -> Option<Access<'a>> {
        if planning.rules.has(Rule::IndexSeeks) {
            if let Some(ids) = self.tests.iter().find(|test| test.key.is_none()) {
                return Some(Access::Ids(ids));
            }
            let mut seeks = index_seeks::usable(self, planning.schema);
            if planning.rules.has(Rule::SmallestIndex) {
                seeks = smallest_index::contenders(seeks);
            } else {
                seeks.truncate(1);
            }
            if !seeks.is_empty() {
                return Some(Access::Indexes(seeks));
            }
        }
        let smallest = self
            .labels
            .iter()
            .copied()
            .min_by_key(|label| planning.statistics.labels.of(label));
        (!self.is_edge).then_some(Access::Scan(smallest))
    }
}

impl Access<'_> {
    pub fn merit(&self) -> Merit {
        match self {
            Access::Scan(None) => Merit::AllNodes,
            Access::Scan(Some(_)) => Merit::Label,
            Access::Ids(_) => Merit::Single,
            Access::Indexes(seeks) => seeks[0].merit,
            Access::Union(branches) => branches.iter().map(Access::merit).fold(Merit::Few, Merit::min),
        }
    }

    /// Returns whether it finds different entities for different rows.
    pub fn depends_on_row(&self) -> bool {
        match self {
            Access::Scan(_) => false,
            Access::Ids(ids) => !ids.needs.is_empty(),
            Access::Indexes(seeks) => seeks
                .iter()
                .flat_map(|seek| &seek.tests)
                .any(|test| !test.needs.is_empty()),
            Access::Union(branches) => branches.iter().any(Access::depends_on_row),
        }
    }

    pub fn operator(&self, column: Column, is_edge: bool) -> Operator {
        Operator::Expand(match self {
            Access::Scan(label) => Source::Scan(column, label.map(str::to_owned)),
            Access::Ids(test) => {
                let operand = test.operand.clone();
                Source::Seek {
                    column,
                    ids: if test.probe == Probe::In {
                        operand
                    } else {
                        Expr::List(vec![operand])
                    },
                    finds_edges: is_edge,
                }
            }
            Access::Indexes(seeks) if seeks.len() == 1 => Source::Lookup(seeks[0].lookup(column)),
            Access::Indexes(seeks) => Source::SmallestLookup(seeks.iter().map(|seek| seek.lookup(column)).collect()),
            Access::Union(branches) => union_seeks::source(branches, column, is_edge),
        })
    }
}
