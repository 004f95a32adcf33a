//! Extracts from conditions what they say about single entities, in the forms that a scan or a seek can use.

use std::collections::BTreeMap;

use super::conditions::is_copyable;
use crate::datum::Datum;
use crate::plan::{Analysis, Column, Columns, Expr, Probe, QueryGraph};
use crate::syntax::tree::{Comparison, Labels, Logic, Test};

static NO_OPERAND: Expr = Expr::Constant(Datum::Null);

/// Every match meets all of these. The conditions that they come from are still tested.
#[derive(Default)]
pub struct Predicates<'a> {
    /// These are labels of a node, or the type of an edge.
    pub labels: Vec<&'a str>,
    pub tests: Vec<IndexPredicate<'a>>,
    /// At least one member of each list holds.
    pub disjunctions: Vec<Vec<Predicates<'a>>>,
}

pub struct IndexPredicate<'a> {
    /// This is none for a test of the entity's id.
    pub key: Option<&'a str>,
    pub probe: Probe,
    pub operand: &'a Expr,
    /// Only a probe of an area has two operands.
    pub second_operand: Option<&'a Expr>,
    /// The columns that the operands read.
    pub needs: Columns,
}

pub type ByEntity<'a> = BTreeMap<Column, Predicates<'a>>;

pub fn of_graph(graph: &QueryGraph) -> ByEntity<'_> {
    let mut found = ByEntity::new();
    for link in &graph.links {
        let own = found.entry(link.column).or_default();
        match link.types.as_slice() {
            [] => {}
            [name] => own.labels.push(name),
            names => own.disjunctions.push(
                names
                    .iter()
                    .map(|name| Predicates {
                        labels: vec![name],
                        ..Predicates::default()
                    })
                    .collect(),
            ),
        }
    }
    for condition in &graph.conditions {
        add_condition(condition, &mut found);
    }
    found
}

fn add_condition<'a>(condition: &'a Expr, found: &mut ByEntity<'a>) {
    match condition {
        Expr::Logic(Logic::And, operands) => operands.iter().for_each(|operand| add_condition(operand, found)),
        Expr::Logic(Logic::Or, operands) => add_disjunction(operands, found, add_condition),
        Expr::HasLabels(subject, labels) => {
            if let Some(column) = subject.as_column() {
                add_labels(column, labels, found);
            }
        }
        Expr::Compare(first, rest) => {
            let lefts = std::iter::once(&**first).chain(rest.iter().map(|(_, operand)| operand));
            for (left, (comparison, right)) in lefts.zip(rest) {
                let (of_left, of_right) = match comparison {
                    Comparison::Equal => (Probe::Equal, Probe::Equal),
                    Comparison::NotEqual => continue,
                    Comparison::Less | Comparison::LessOrEqual => (Probe::AtMost, Probe::AtLeast),
                    Comparison::Greater | Comparison::GreaterOrEqual => (Probe::AtLeast, Probe::AtMost),
                };
                add_test(left, of_left, right, found);
                add_test(right, of_right, left, found);
                match of_left {
                    Probe::AtMost => add_distance(left, right, found),
                    Probe::AtLeast => add_distance(right, left, found),
                    _ => {}
                }
            }
        }
        Expr::Test(Test::In, operands) => add_test(&operands[0], Probe::In, &operands[1], found),
        Expr::Test(Test::StartsWith, operands) => add_test(&operands[0], Probe::StartsWith, &operands[1], found),
        Expr::Test(Test::EndsWith, operands) => add_test(&operands[0], Probe::EndsWith, &operands[1], found),
        Expr::Test(Test::Contains, operands) => add_test(&operands[0], Probe::Contains, &operands[1], found),
        Expr::Test(Test::Matches, operands) => add_test(&operands[0], Probe::Exists, &NO_OPERAND, found),
        Expr::Function(function, arguments) if function.name == "point.withinBBox" => {
            if let [point, low, high] = arguments.as_slice() {
                add_area(point, Probe::InBox, [low, high], found);
            }
        }
        Expr::Not(inner) => {
            if let Expr::IsNull(subject) = &**inner {
                add_test(subject, Probe::Exists, &NO_OPERAND, found);
            }
        }
        _ => {}
    }
}

fn add_test<'a>(subject: &'a Expr, probe: Probe, operand: &'a Expr, found: &mut ByEntity<'a>) {
    if probe.is_of_substring() {
        // An index can use this test also if it cannot search for the substring.
        add_test(subject, Probe::Exists, &NO_OPERAND, found);
    }
    let of_id = subject.argument_of("id").or(subject.argument_of("elementId"));
    let (column, key) = match (subject.as_property(), of_id, probe) {
        (Some((column, key)), ..) => (column, Some(key)),
        (_, Some(column), Probe::Equal | Probe::In) => (column, None),
        _ => return,
    };
    if is_copyable(operand) {
        found.entry(column).or_default().tests.push(IndexPredicate {
            key,
            probe,
            operand,
            second_operand: None,
            needs: operand.needs(),
        });
    }
}

/// Takes the two sides of a comparison, the smaller one first.
fn add_distance<'a>(distance: &'a Expr, bound: &'a Expr, found: &mut ByEntity<'a>) {
    if let Expr::Function(function, arguments) = distance
        && let ("point.distance" | "distance", [one, other]) = (function.name, arguments.as_slice())
    {
        add_area(one, Probe::Near, [other, bound], found);
        add_area(other, Probe::Near, [one, bound], found);
    }
}

fn add_area<'a>(point: &'a Expr, probe: Probe, [first, second]: [&'a Expr; 2], found: &mut ByEntity<'a>) {
    if let Some((column, key)) = point
        .as_property()
        .filter(|_| is_copyable(first) && is_copyable(second))
    {
        found.entry(column).or_default().tests.push(IndexPredicate {
            key: Some(key),
            probe,
            operand: first,
            second_operand: Some(second),
            needs: &first.needs() | &second.needs(),
        });
    }
}

fn add_labels<'a>(column: Column, labels: &'a Labels, found: &mut ByEntity<'a>) {
    match labels {
        Labels::Name(name) => found.entry(column).or_default().labels.push(name),
        Labels::All(all) => all.iter().for_each(|labels| add_labels(column, labels, found)),
        Labels::Any(any) => add_disjunction(any, found, |labels, found| add_labels(column, labels, found)),
        Labels::Wildcard | Labels::Not(_) => {}
    }
}

/// A disjunction says something about an entity only if each of its operands does.
fn add_disjunction<'a, T>(operands: &'a [T], found: &mut ByEntity<'a>, add: impl Fn(&'a T, &mut ByEntity<'a>)) {
    let mut branches = BTreeMap::<Column, Vec<Predicates>>::new();
    for operand in operands {
        let mut of_operand = ByEntity::new();
        add(operand, &mut of_operand);
        for (column, predicates) in of_operand {
            branches.entry(column).or_default().push(predicates);
        }
    }
    for (column, branches) in branches {
        if branches.len() == operands.len() {
            found.entry(column).or_default().disjunctions.push(branches);
        }
    }
}
