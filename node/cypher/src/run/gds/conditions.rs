//! Parses the filters among the arguments of a procedure. They are Cypher's conditions on labels, types and numbers.

use kotoba_graph::value::Value;
use kotoba_projections::{Condition, Operand};

use crate::datum::{Datum, Map};
use crate::error::Result;
use crate::run::Invocation;
use crate::syntax::parse_expression;
use crate::syntax::tree::{Comparison, Expr, ExprKind, Labels, Logic};

const MAX_TEXT_BYTES: usize = 64 << 10;

/// Why a filter cannot be used.
type Refusal = String;

struct Reader<'a> {
    /// It is `n` for nodes, and `r` for relationships.
    variable: &'a str,
    parameters: &'a Map,
}

pub fn of(call: &Invocation<'_>) -> Result<Vec<Condition>> {
    let options = call.arguments.last().unwrap_or(&Datum::Null).as_entries();
    let option = |name: &str| {
        options
            .iter()
            .find(|(key, _)| key.eq_ignore_ascii_case(name))
            .map(|(_, value)| value)
    };
    let filters = match call.builtin.name {
        "gds.graph.filter" => vec![("n", call.text(2)?), ("r", call.text(3)?)],
        "gds.graph.nodeLabel.mutate" | "gds.graph.nodeLabel.write" => {
            Vec::from_iter(option("nodeFilter").and_then(Datum::as_str).map(|text| ("n", text)))
        }
        _ => Vec::new(),
    };
    let parameters = option("parameters").unwrap_or(&Datum::Null).as_entries();
    let read = |(variable, text)| {
        Reader { variable, parameters }
            .read(text)
            .map_err(|reason| call.failure(reason))
    };
    filters.into_iter().map(read).collect()
}

impl Reader<'_> {
    fn read(&self, text: &str) -> Result<Condition, Refusal> {
        if text.trim() == "*" {
            return Ok(Condition::All(Vec::new()));
        }
        if text.len() > MAX_TEXT_BYTES {
            return Err(format!("a filter can have at most {} KiB", MAX_TEXT_BYTES >> 10));
        }
        self.condition(&parse_expression(text).map_err(|error| error.located_in(text).to_string())?)
    }

    fn condition(&self, expr: &Expr) -> Result<Condition, Refusal> {
        Ok(match &*expr.kind {
            ExprKind::Literal(Value::Boolean(true)) => Condition::All(Vec::new()),
            ExprKind::Literal(Value::Boolean(false)) => Condition::Any(Vec::new()),
            ExprKind::HasLabels(subject, labels) if self.is_variable(subject) => self.of_labels(labels)?,
            ExprKind::Not(inner) => Condition::Not(Box::new(self.condition(inner)?)),
            ExprKind::Logic(logic, parts) => {
                let parts = parts
                    .iter()
                    .map(|part| self.condition(part))
                    .collect::<Result<_, _>>()?;
                match logic {
                    Logic::And => Condition::All(parts),
                    Logic::Or => Condition::Any(parts),
                    Logic::Xor => Condition::Odd(parts),
                }
            }
            ExprKind::Compare(first, chain) => {
                let lefts = std::iter::once(first).chain(chain.iter().map(|(_, operand)| operand));
                let compare = |(left, (comparison, right)): (&Expr, &(Comparison, Expr))| {
                    Ok(Condition::Compare(
                        self.operand(left)?,
                        comparison.truths(),
                        self.operand(right)?,
                    ))
                };
                Condition::All(lefts.zip(chain).map(compare).collect::<Result<_, Refusal>>()?)
            }
            _ => return Err(self.unsupported()),
        })
    }

    fn of_labels(&self, labels: &Labels) -> Result<Condition, Refusal> {
        let all = |parts: &[Labels]| parts.iter().map(|part| self.of_labels(part)).collect::<Result<_, _>>();
        Ok(match labels {
            Labels::Name(name) => Condition::Name(name.clone()),
            Labels::Not(inner) => Condition::Not(Box::new(self.of_labels(inner)?)),
            Labels::All(parts) if !parts.is_empty() => Condition::All(all(parts)?),
            Labels::Any(parts) => Condition::Any(all(parts)?),
            Labels::All(_) | Labels::Wildcard => return Err(self.unsupported()),
        })
    }

    fn operand(&self, expr: &Expr) -> Result<Operand, Refusal> {
        let number = match &*expr.kind {
            ExprKind::Property(subject, key) if self.is_variable(subject) => return Ok(Operand::Property(key.clone())),
            ExprKind::Call {
                function, arguments, ..
            } if function == "degree" => {
                let name = |argument: &Expr| match &*argument.kind {
                    ExprKind::Literal(Value::String(name)) => Ok(name.clone()),
                    _ => Err("the arguments of degree() in a filter must be strings".to_owned()),
                };
                return arguments
                    .iter()
                    .map(name)
                    .collect::<Result<_, _>>()
                    .map(Operand::Degree);
            }
            ExprKind::Literal(value) => Some(value.clone()),
            ExprKind::Parameter(name) => {
                let missing = || format!("the option `parameters` lacks ${name}");
                self.parameters.get(name).ok_or_else(missing)?.to_value()
            }
            ExprKind::Negate(inner) => match self.operand(inner)? {
                Operand::Number(Value::Integer(integer)) => integer.checked_neg().map(Value::Integer),
                Operand::Number(Value::Float(float)) => Some(Value::Float(-float)),
                _ => None,
            },
            _ => None,
        };
        let number = number.filter(|value| matches!(value, Value::Integer(_) | Value::Float(_)));
        number.map(Operand::Number).ok_or_else(|| self.unsupported())
    }

    fn is_variable(&self, expr: &Expr) -> bool {
        matches!(&*expr.kind, ExprKind::Variable(name) if name == self.variable)
    }

    fn unsupported(&self) -> Refusal {
        format!(
            "this filter can only test `{0}:Name`, compare `{0}.key` with numbers, and combine such tests by AND, OR, XOR and NOT",
            self.variable
        )
    }
}
