//! Writes the expressions of a plan as Cypher. A subquery is only hinted at, because it has steps of its own.

use kotoba_graph::quoting::quoted_if_needed;

use crate::datum::Datum;
use crate::function::{NAMED_AGGREGATIONS, RECORD_PARTS};
use crate::plan::{Aggregate, Column, Expr, Iteration, Plan};
use crate::syntax::tree::{Arithmetic, Comparison, Labels, Logic, Quantifier, Subquery, Test};

/// The details of one step are cut off after so many bytes.
pub const MAX_DETAILS_BYTES: usize = 1_000;

/// Knows the names of a plan's columns and parameters.
#[derive(Clone, Copy)]
pub struct Writer<'a>(pub &'a Plan);

/// An operand needs parentheses if it binds less tightly than its operator.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Binding {
    Or,
    Xor,
    And,
    Not,
    Comparison,
    Test,
    Sum,
    Product,
    Power,
    Sign,
    Atom,
}

/// Joins texts, and takes no more of them than the details can show.
pub fn joined(texts: impl IntoIterator<Item = String>, separator: &str) -> String {
    let mut all = String::new();
    for (position, text) in texts.into_iter().enumerate() {
        all += if position > 0 { separator } else { "" };
        all += &text;
        if all.len() > MAX_DETAILS_BYTES {
            break;
        }
    }
    all
}

pub fn shortened(mut text: String, bytes: usize) -> String {
    if text.len() > bytes {
        text.truncate(text.floor_char_boundary(bytes));
        text.push('…');
    }
    text
}

fn constant(value: &Datum) -> String {
    match value {
        Datum::Null => "null".to_owned(),
        Datum::String(text) => format!("{:?}", &text[..text.floor_char_boundary(MAX_DETAILS_BYTES)]),
        Datum::List(list) => format!("[{}]", joined(list.iter().map(constant), ", ")),
        Datum::Map(map) => {
            let entry = |(key, value): (&String, &Datum)| format!("{}: {}", quoted_if_needed(key), constant(value));
            format!("{{{}}}", joined(map.iter().map(entry), ", "))
        }
        other => other.to_text().unwrap_or_else(|| "…".to_owned()),
    }
}

fn labels(expression: &Labels) -> String {
    let operand = |inner: &Labels| match inner {
        Labels::All(_) | Labels::Any(_) => format!("({})", labels(inner)),
        Labels::Name(_) | Labels::Wildcard | Labels::Not(_) => labels(inner),
    };
    match expression {
        Labels::Name(name) => quoted_if_needed(name),
        Labels::Wildcard => "%".to_owned(),
        Labels::Not(inner) => format!("!{}", operand(inner)),
        Labels::All(all) => joined(all.iter().map(operand), "&"),
        Labels::Any(any) => joined(any.iter().map(operand), "|"),
    }
}

fn comparison_sign(comparison: Comparison) -> &'static str {
    match comparison {
        Comparison::Equal => "=",
        Comparison::NotEqual => "<>",
        Comparison::Less => "<",
        Comparison::LessOrEqual => "<=",
        Comparison::Greater => ">",
        Comparison::GreaterOrEqual => ">=",
    }
}

fn arithmetic_sign(operator: Arithmetic) -> (&'static str, Binding) {
    match operator {
        Arithmetic::Add => ("+", Binding::Sum),
        Arithmetic::Subtract => ("-", Binding::Sum),
        Arithmetic::Multiply => ("*", Binding::Product),
        Arithmetic::Divide => ("/", Binding::Product),
        Arithmetic::Modulo => ("%", Binding::Product),
        Arithmetic::Power => ("^", Binding::Power),
    }
}

fn test_words(test: Test) -> &'static str {
    match test {
        Test::In => "IN",
        Test::StartsWith => "STARTS WITH",
        Test::EndsWith => "ENDS WITH",
        Test::Contains => "CONTAINS",
        Test::Matches => "=~",
    }
}

impl Writer<'_> {
    /// Returns the variable of a column. A column without one gets a name as in Neo4j's plans.
    pub fn name(self, column: Column) -> String {
        match self.0.variables.get(&column) {
            Some(name) => quoted_if_needed(name),
            None => format!("anon_{column}"),
        }
    }

    pub fn names(self, columns: &[Column]) -> String {
        joined(columns.iter().map(|column| self.name(*column)), ", ")
    }

    /// Adds the name of its column to a value, unless that name only repeats it.
    pub fn named(self, value: String, column: Column) -> String {
        match self.name(column) == value || self.0.variables.get(&column) == Some(&value) {
            true => value,
            false => format!("{value} AS {}", self.name(column)),
        }
    }

    pub fn aggregate(self, aggregate: &Aggregate) -> String {
        let named = NAMED_AGGREGATIONS.iter().find(|(_, own)| *own == aggregate.aggregation);
        let function = named.map_or("gds.graph.project", |(name, _)| name);
        let distinct = if aggregate.is_distinct { "DISTINCT " } else { "" };
        let arguments = match aggregate.arguments.is_empty() {
            true => "*".to_owned(),
            false => self.list(&aggregate.arguments),
        };
        self.named(format!("{function}({distinct}{arguments})"), aggregate.column)
    }

    pub fn list(self, exprs: &[Expr]) -> String {
        joined(exprs.iter().map(|expr| self.expr(expr)), ", ")
    }

    pub fn expr(self, expr: &Expr) -> String {
        self.operand(expr, Binding::Or)
    }

    fn operand(self, expr: &Expr, least: Binding) -> String {
        let (text, binding) = self.with_binding(expr);
        let text = shortened(text, MAX_DETAILS_BYTES);
        if binding < least { format!("({text})") } else { text }
    }

    fn with_binding(self, expr: &Expr) -> (String, Binding) {
        let atom = |operand| self.operand(operand, Binding::Atom);
        let sum = |operand| self.operand(operand, Binding::Sum);
        match expr {
            Expr::Once(inner) => self.with_binding(inner),
            Expr::Tentative(inner) => (format!("early({})", self.expr(inner)), Binding::Atom),
            Expr::Recheck(inner) => self.with_binding(inner),
            Expr::HasLabels(subject, own) => (format!("{}:{}", atom(subject), labels(own)), Binding::Test),
            Expr::IsNode(column) => (format!("{} IS :: NODE", self.name(*column)), Binding::Test),
            Expr::DifferentEdges(left, right) => {
                let text = format!(
                    "[{}] share no relationship with [{}]",
                    self.names(left),
                    self.names(right)
                );
                (text, Binding::Comparison)
            }
            Expr::Not(inner) => match &**inner {
                Expr::IsNull(subject) => (format!("{} IS NOT NULL", sum(subject)), Binding::Test),
                _ => (format!("NOT {}", self.operand(inner, Binding::Not)), Binding::Not),
            },
            Expr::Negate(inner) => (format!("-{}", atom(inner)), Binding::Sign),
            Expr::IsNull(subject) => (format!("{} IS NULL", sum(subject)), Binding::Test),
            Expr::IsTyped(subject, wanted) => (format!("{} IS :: {wanted}", sum(subject)), Binding::Test),
            Expr::Logic(logic, operands) => {
                let (word, binding) = match logic {
                    Logic::Or => (" OR ", Binding::Or),
                    Logic::Xor => (" XOR ", Binding::Xor),
                    Logic::And => (" AND ", Binding::And),
                };
                let operands = operands.iter().map(|operand| self.operand(operand, binding));
                (joined(operands, word), binding)
            }
            Expr::Compare(first, rest) => {
                let operand = |operand| self.operand(operand, Binding::Test);
                let rest = rest
                    .iter()
                    .map(|(comparison, right)| format!("{} {}", comparison_sign(*comparison), operand(right)));
                (format!("{} {}", operand(first), joined(rest, " ")), Binding::Comparison)
            }
            Expr::Arithmetic(first, rest) => self.arithmetic(first, rest),
            Expr::Test(test, operands) => {
                let text = format!("{} {} {}", sum(&operands[0]), test_words(*test), sum(&operands[1]));
                (text, Binding::Test)
            }
            _ => (self.atom(expr), Binding::Atom),
        }
    }

    /// The operators apply from left to right.
    fn arithmetic(self, first: &Expr, rest: &[(Arithmetic, Expr)]) -> (String, Binding) {
        let (mut text, mut binding) = self.with_binding(first);
        for (operator, right) in rest {
            let (sign, own) = arithmetic_sign(*operator);
            if binding < own {
                text = format!("({text})");
            }
            let tighter = match own {
                Binding::Sum => Binding::Product,
                Binding::Product => Binding::Power,
                _ => Binding::Sign,
            };
            text = format!("{text} {sign} {}", self.operand(right, tighter));
            binding = own;
            if text.len() > MAX_DETAILS_BYTES {
                break;
            }
        }
        (text, binding)
    }

    fn atom(self, expr: &Expr) -> String {
        let subject = |operand| self.operand(operand, Binding::Atom);
        let entry = |key: &str, value| format!("{}: {}", quoted_if_needed(key), self.expr(value));
        match expr {
            Expr::Constant(value) => constant(value),
            Expr::Column(column) => self.name(*column),
            Expr::Parameter(position) => format!("${}", quoted_if_needed(&self.0.parameters[*position])),
            Expr::List(elements) => format!("[{}]", self.list(elements)),
            Expr::Map(entries) => {
                let entries = entries.iter().map(|(key, value)| entry(key, value));
                format!("{{{}}}", joined(entries, ", "))
            }
            Expr::MapProjection(own, takes_all, entries) => {
                let entries = entries.iter().map(|(key, value)| match value {
                    Some(value) => entry(key, value),
                    None => format!(".{}", quoted_if_needed(key)),
                });
                let all = takes_all.then(|| ".*".to_owned());
                format!("{} {{{}}}", subject(own), joined(all.into_iter().chain(entries), ", "))
            }
            Expr::Property(own, key) => format!("{}.{}", subject(own), quoted_if_needed(key)),
            Expr::Index(operands) => format!("{}[{}]", subject(&operands[0]), self.expr(&operands[1])),
            Expr::Slice(operands) => {
                let [list, from, to] = &**operands;
                format!("{}[{}..{}]", subject(list), self.expr(from), self.expr(to))
            }
            Expr::Case {
                subject,
                branches,
                otherwise,
            } => {
                let subject = subject.iter().map(|subject| self.expr(subject));
                let branches = branches
                    .iter()
                    .map(|(when, then)| format!("WHEN {} THEN {}", self.expr(when), self.expr(then)));
                let cases = joined(subject.chain(branches), " ");
                format!("CASE {cases} ELSE {} END", self.expr(otherwise))
            }
            Expr::Coalesce(values) => format!("coalesce({})", self.list(values)),
            Expr::Function(function, arguments) => format!("{}({})", function.name, self.list(arguments)),
            Expr::Record(part, own) => {
                let named = RECORD_PARTS.iter().find(|(_, own)| own == part);
                format!("{}({})", named.map_or("", |(name, _)| name), self.expr(own))
            }
            Expr::Comprehension(over, None) => format!("[{}]", self.iteration(over)),
            Expr::Comprehension(over, Some(value)) => format!("[{} | {}]", self.iteration(over), self.expr(value)),
            Expr::Quantifier(kind, over) => {
                let function = match kind {
                    Quantifier::All => "all",
                    Quantifier::Any => "any",
                    Quantifier::None => "none",
                    Quantifier::Single => "single",
                };
                format!("{function}({})", self.iteration(over))
            }
            Expr::Reduce {
                total,
                over,
                values,
                invariant,
            } => {
                let (total, over) = (self.name(*total), self.iteration(over));
                let steps = format!(
                    "{total} = {}, {over} | {}",
                    self.expr(&values[0]),
                    self.expr(&values[1])
                );
                match invariant {
                    Some(invariant) => format!("allReduce({steps}, {})", self.expr(invariant)),
                    None => format!("reduce({steps})"),
                }
            }
            Expr::Path(start, edges) => format!("path({}, {})", self.name(*start), self.names(edges)),
            Expr::Subquery(Subquery::Exists, ..) => "EXISTS { … }".to_owned(),
            Expr::Subquery(Subquery::Count, ..) => "COUNT { … }".to_owned(),
            Expr::Subquery(Subquery::Collect, _, column) => format!("COLLECT {{ … {} }}", self.name(*column)),
            Expr::Once(_)
            | Expr::Tentative(_)
            | Expr::Recheck(_)
            | Expr::HasLabels(..)
            | Expr::IsNode(_)
            | Expr::DifferentEdges(..)
            | Expr::Not(_)
            | Expr::Negate(_)
            | Expr::IsNull(_)
            | Expr::IsTyped(..)
            | Expr::Logic(..)
            | Expr::Compare(..)
            | Expr::Arithmetic(..)
            | Expr::Test(..) => subject(expr),
        }
    }

    fn iteration(self, over: &Iteration) -> String {
        let filter = over
            .filter
            .as_ref()
            .map(|filter| format!(" WHERE {}", self.expr(filter)));
        let (variable, list) = (self.name(over.column), self.expr(&over.list));
        format!("{variable} IN {list}{}", filter.unwrap_or_default())
    }
}
