//! Counts the memory of a plan while it is built.
//!
//! The length of the text does not bound it. The LIMIT of a sort is bound twice, so it doubles with each level of subqueries.

use kotoba_graph::value::Value;

use crate::error::{ErrorKind, Result};
use crate::plan::{Analysis, Column, Expr, Operator, Part};
use crate::syntax::tree::{Element, ExprKind, Labels};

/// An expression, or a name, takes about this much beside its text.
const PART_BYTES: usize = 96;

pub struct PlanSize {
    pub bytes: usize,
    /// Literals are not counted, because evaluating them allocates nothing.
    pub expressions: usize,
    max_bytes: usize,
}

impl PlanSize {
    pub fn within(max_bytes: usize) -> Self {
        PlanSize {
            bytes: 0,
            expressions: 0,
            max_bytes,
        }
    }

    /// Counts one expression without its operands.
    pub fn add_expression(&mut self, kind: &ExprKind) -> Result<()> {
        self.expressions += usize::from(!matches!(kind, ExprKind::Literal(_)));
        self.add(PART_BYTES + text_bytes(kind))
    }

    /// Counts a node or a relationship of a pattern, without the values of its properties.
    pub fn add_element(&mut self, element: &Element) -> Result<()> {
        let labels = element.labels.as_ref().map_or(0, labels_bytes);
        let keys = element.properties.as_ref().map_or(0, |map| text_bytes(&map.kind));
        self.add(size_of::<Operator>() + labels + keys)
    }

    pub fn add_clause(&mut self) -> Result<()> {
        self.add(size_of::<Operator>())
    }

    pub fn add_columns(&mut self, count: usize) -> Result<()> {
        self.add(count * size_of::<(Column, Expr)>())
    }

    pub fn add(&mut self, bytes: usize) -> Result<()> {
        self.bytes += bytes;
        if self.bytes <= self.max_bytes {
            return Ok(());
        }
        Err(ErrorKind::Memory.error(format!(
            "the plan of the statement needs more than {} MiB of memory: nest fewer subqueries, and send data as parameters",
            self.max_bytes >> 20
        )))
    }
}

/// Estimates the memory of a copy of some operators or of an expression.
pub fn bytes_of(piece: &impl Analysis) -> usize {
    let mut bytes = 0;
    piece.walk(&mut |part| {
        bytes += match part {
            Part::Expr(Expr::Property(_, key)) => PART_BYTES + key.len(),
            Part::Expr(Expr::Map(entries)) => keys_bytes(entries),
            Part::Expr(Expr::MapProjection(_, _, entries)) => keys_bytes(entries),
            Part::Expr(Expr::HasLabels(_, labels)) => labels_bytes(labels),
            Part::Expr(_) => PART_BYTES,
            Part::Operators(operators) => size_of_val(operators.as_slice()),
            Part::Reads(_) | Part::Fills(_) => 0,
        }
    });
    bytes
}

fn text_bytes(kind: &ExprKind) -> usize {
    match kind {
        ExprKind::Literal(Value::String(text)) | ExprKind::Property(_, text) => text.len(),
        ExprKind::Map(entries) => keys_bytes(entries),
        ExprKind::MapProjection(_, _, entries) => keys_bytes(entries),
        ExprKind::HasLabels(_, labels) => labels_bytes(labels),
        ExprKind::HasDynamicLabels(_, mixed) => labels_bytes(&mixed.labels),
        _ => 0,
    }
}

fn keys_bytes<T>(entries: &[(String, T)]) -> usize {
    entries.iter().map(|(key, _)| PART_BYTES + key.len()).sum()
}

fn labels_bytes(labels: &Labels) -> usize {
    let inner = match labels {
        Labels::Name(name) => name.len(),
        Labels::Wildcard => 0,
        Labels::Not(inner) => labels_bytes(inner),
        Labels::All(parts) | Labels::Any(parts) => parts.iter().map(labels_bytes).sum(),
    };
    PART_BYTES + inner
}
