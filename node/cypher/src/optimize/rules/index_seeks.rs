//! Finds an entity by an index, or by its id, instead of scanning its label.

use std::cmp::Reverse;

use kotoba_graph::schema::{self, Kind, Schema, Shape};

use crate::function::ELEMENT_ID_FORMS;
use crate::optimize::access::{Merit, Target};
use crate::optimize::predicates::IndexPredicate;
use crate::plan::{Column, Expr, Lookup, Probe};

#[derive(Clone)]
pub struct IndexSeek<'a> {
    pub index: &'a schema::Rule,
    pub tests: Vec<&'a IndexPredicate<'a>>,
    pub merit: Merit,
}

/// Returns all indexes that can find the target, the most promising first.
pub fn usable<'a>(target: &Target<'a>, schema: &'a Schema) -> Vec<IndexSeek<'a>> {
    if target.tests.is_empty() {
        return Vec::new();
    }
    let shapes = Vec::from_iter(
        target
            .tests
            .iter()
            .filter_map(|test| Some((test.key?, shape(test.probe)?))),
    );
    let mut seeks = Vec::new();
    for index in schema.rules.iter().filter(|index| index.is_searched()) {
        let schema::Definition {
            of_edges,
            label,
            properties,
            ..
        } = &index.definition;
        if *of_edges != target.is_edge || !target.labels.contains(&label.as_str()) {
            continue;
        }
        let mut tests = target.tests.clone();
        tests.retain(|test| properties.iter().any(|name| test.key == Some(name)));
        let choice = index.choice(&shapes);
        let is_narrow = choice.is_some_and(|choice| choice.equal > 0 || choice.has_range);
        if let Some(test) = tests.iter().find(|test| !is_narrow && can_search(index, test.probe)) {
            let (tests, merit) = (vec![*test], Merit::Range);
            seeks.push(IndexSeek { index, tests, merit });
            continue;
        }
        let Some(choice) = choice else {
            continue;
        };
        tests.retain(|test| shape(test.probe).is_some());
        let has_one_value = |name: &String| {
            tests
                .iter()
                .any(|test| test.key == Some(name) && test.probe == Probe::Equal)
        };
        let merit = match (choice.equal, choice.has_range) {
            _ if choice.is_unique && properties.iter().all(has_one_value) => Merit::Single,
            _ if choice.is_unique => Merit::Few,
            (0, false) => Merit::WholeIndex,
            (0, true) => Merit::Range,
            (equal, has_range) => Merit::Equal(equal, has_range),
        };
        seeks.push(IndexSeek { index, tests, merit });
    }
    seeks.sort_by_key(|seek| Reverse(seek.merit));
    seeks
}

/// Returns none for a probe that the order of values does not help.
fn shape(probe: Probe) -> Option<Shape> {
    match probe {
        Probe::Equal | Probe::In => Some(Shape::Equal),
        Probe::AtMost | Probe::AtLeast | Probe::StartsWith => Some(Shape::Range),
        Probe::Exists => Some(Shape::Present),
        Probe::Contains | Probe::EndsWith | Probe::Near | Probe::InBox => None,
    }
}

/// Returns whether an index can find a substring or an area.
fn can_search(index: &schema::Rule, probe: Probe) -> bool {
    match index.definition.kind {
        Kind::Substrings => probe.is_of_substring(),
        Kind::Point | Kind::Range | Kind::Expiring { .. } | Kind::StrictlyExpiring { .. } => {
            probe.is_of_area() && index.definition.properties.len() == 1
        }
        _ => false,
    }
}

impl IndexSeek<'_> {
    pub fn lookup(&self, column: Column) -> Lookup {
        let probe = |test: &&IndexPredicate| {
            let key = test.key?.to_owned();
            let operand = test.operand.clone();
            if let Some(second) = test.second_operand {
                return Some((key, test.probe, Expr::List(vec![operand, second.clone()])));
            }
            if test.probe == Probe::Equal && operand.is_element_id() {
                return Some((key, Probe::In, Expr::Function(&ELEMENT_ID_FORMS, vec![operand])));
            }
            Some((key, test.probe, operand))
        };
        Lookup {
            column,
            of_edges: self.index.definition.of_edges,
            label: self.index.definition.label.clone(),
            probes: self.tests.iter().filter_map(probe).collect(),
            index: self.index.name.clone(),
            index_id: self.index.id,
            order: None,
            is_inside: None,
        }
    }
}
