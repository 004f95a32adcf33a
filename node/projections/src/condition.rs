//! The filters of `gds.graph.filter` and of the procedures for labels.

use std::cmp::Ordering;

use kotoba_algorithms::Node;
use kotoba_graph::value::Value;
use serde::{Deserialize, Serialize};

use crate::projection::{Column, Projection, RelationshipType};
use crate::{Error, Result};

/// A condition on one node, or on one relationship.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Condition {
    /// The node has this label, or the relationship has this type.
    Name(String),
    Not(Box<Condition>),
    /// Without any conditions, this is true.
    All(Vec<Condition>),
    Any(Vec<Condition>),
    /// An odd number of these are true.
    Odd(Vec<Condition>),
    /// The flags tell whether it holds if the left operand is less, equal or greater. It never holds for a missing value.
    Compare(Operand, [bool; 3], Operand),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Operand {
    Number(Value),
    Property(String),
    /// The number of a node's relationships of these types, or of all types if none is named.
    Degree(Vec<String>),
}

/// What a condition is tested on.
pub(crate) enum Subject<'a> {
    Node(&'a Projection, Node),
    /// A relationship has the name of its type, and its position there.
    Relationship(&'a str, &'a RelationshipType, usize),
}

impl Condition {
    /// Refuses names that the nodes, or else the relationships, of a projection do not have.
    pub(crate) fn check(&self, projection: &Projection, is_of_nodes: bool) -> Result<()> {
        let is_known = |operand: &Operand| match operand {
            Operand::Number(_) => Ok(()),
            Operand::Property(name) if is_of_nodes => known(projection.properties.contains_key(name), "property", name),
            Operand::Property(name) => {
                let mut types = projection.types.values();
                known(
                    types.any(|of_type| of_type.position_of(name).is_some()),
                    "property",
                    name,
                )
            }
            Operand::Degree(_) if !is_of_nodes => Err(Error::refused("Only a filter of nodes can use degree().")),
            Operand::Degree(types) => types
                .iter()
                .try_for_each(|name| known(projection.types.contains_key(name), "type", name)),
        };
        match self {
            Condition::Name(name) if is_of_nodes => known(projection.labels.contains_key(name), "label", name),
            Condition::Name(name) => known(projection.types.contains_key(name), "type", name),
            Condition::Not(inner) => inner.check(projection, is_of_nodes),
            Condition::All(parts) | Condition::Any(parts) | Condition::Odd(parts) => {
                parts.iter().try_for_each(|part| part.check(projection, is_of_nodes))
            }
            Condition::Compare(left, _, right) => is_known(left).and(is_known(right)),
        }
    }

    pub(crate) fn holds(&self, subject: &Subject) -> bool {
        match self {
            Condition::Name(name) => match subject {
                Subject::Node(projection, node) => projection.labels[name].nodes.contains(*node as usize),
                Subject::Relationship(type_name, ..) => name == type_name,
            },
            Condition::Not(inner) => !inner.holds(subject),
            Condition::All(parts) => parts.iter().all(|part| part.holds(subject)),
            Condition::Any(parts) => parts.iter().any(|part| part.holds(subject)),
            Condition::Odd(parts) => parts.iter().filter(|part| part.holds(subject)).count() % 2 == 1,
            Condition::Compare(left, [less, equal, greater], right) => {
                match compare(&left.value(subject), &right.value(subject)) {
                    Some(Ordering::Less) => *less,
                    Some(Ordering::Equal) => *equal,
                    Some(Ordering::Greater) => *greater,
                    None => false,
                }
            }
        }
    }
}

fn known(is_known: bool, kind: &str, name: &str) -> Result<()> {
    let unknown = || {
        Error::refused(format!(
            "Semantic errors while parsing expression: Unknown {kind} `{name}`."
        ))
    };
    is_known.then_some(()).ok_or_else(unknown)
}

impl Operand {
    fn value(&self, subject: &Subject) -> Value {
        match (self, subject) {
            (Operand::Number(number), _) => number.clone(),
            (Operand::Property(name), Subject::Node(projection, node)) => {
                Column::null_if_missing(projection.properties[name].column.value(*node as usize))
            }
            (Operand::Property(name), Subject::Relationship(_, of_type, position)) => {
                let value = |property| Value::Float(of_type.relationships.values(property)[*position]);
                of_type.position_of(name).map_or(Value::Null, value)
            }
            (Operand::Degree(names), Subject::Node(projection, node)) => {
                let counted = projection
                    .types
                    .iter()
                    .filter(|(name, _)| names.is_empty() || names.contains(name));
                Value::Integer(counted.map(|(_, of_type)| of_type.graph.degree(*node) as i64).sum())
            }
            (Operand::Degree(_), Subject::Relationship(..)) => Value::Null,
        }
    }
}

fn compare(left: &Value, right: &Value) -> Option<Ordering> {
    let as_float = |value: &Value| match value {
        Value::Integer(integer) => Some(*integer as f64),
        Value::Float(float) => Some(*float),
        _ => None,
    };
    match (left, right) {
        (Value::Integer(left), Value::Integer(right)) => Some(left.cmp(right)),
        _ => as_float(left)?.partial_cmp(&as_float(right)?),
    }
}
