//! Operators. Null stands for "not known", and mostly makes the result null.

use std::cmp::Ordering;
use std::sync::Arc;

use super::conditional::Narrowing;
use super::values::{compute, runs, size_at};
use super::{Evaluator, Values, membership, record};
use crate::datum::{Datum, Kinds, calculate, compare};
use crate::error::Result;
use crate::function::{Regex, numeric_element_id};
use crate::plan::Expr;
use crate::run::batch::Position;
use crate::run::context::{Context, lock};
use crate::run::join::join;
use crate::syntax::tree::{Arithmetic, Comparison, Test};

const KEPT_REGEXES: usize = 4;
const UNITS_OF_COMPILING: usize = 5_000;
const INTEGERS_PER_UNIT: usize = 16;

impl Evaluator<'_> {
    async fn both(&mut self, left: &Expr, right: &Expr, rows: &[Position]) -> Result<[Values; 2]> {
        Ok([self.evaluate(left, rows).await?, self.evaluate(right, rows).await?])
    }

    pub(super) async fn index(&mut self, [subject, index]: &[Expr; 2], rows: &[Position]) -> Result<Values> {
        let context = self.context;
        let operands = self.both(subject, index, rows).await?;
        let [subjects, indexes] = &operands;
        if !subjects.as_slice().iter().any(Datum::is_entity) {
            return compute(
                context,
                &operands,
                |_| 0,
                |row| element(subjects.get(row), indexes.get(row)),
            )
            .await;
        }
        let of_row = async |row| match (subjects.get(row), indexes.get(row)) {
            (subject, Datum::String(key)) if subject.is_entity() => record::property(context, subject, key).await,
            (subject, index) => element(subject, index),
        };
        Ok(Values::of(join((0..runs(&operands)).map(of_row)).await?))
    }

    pub(super) async fn slice(&mut self, operands: &[Expr; 3], rows: &[Position]) -> Result<Values> {
        let operands = self.evaluate_all(operands, rows).await?;
        let part = |row| part_of([0, 1, 2].map(|index| operands[index].get(row)));
        let work = |row| part(row).ok().flatten().map_or(0, size_of_val);
        compute(self.context, &operands, work, |row| {
            Ok(part(row)?.map_or(Datum::Null, |part| part.to_vec().into()))
        })
        .await
    }

    /// `a < b < c` is `a < b AND b < c`.
    pub(super) async fn comparison(
        &mut self,
        first: &Expr,
        rest: &[(Comparison, Expr)],
        rows: &[Position],
    ) -> Result<Values> {
        if let [(comparison, second)] = rest {
            let operands = self.both(first, second, rows).await?;
            return compare_all(self.context, *comparison, [first, second], &operands).await;
        }
        let mut open = Narrowing::new(rows, Datum::Boolean(true));
        let mut left_expr = first;
        let mut left = self.evaluate(first, rows).await?;
        for (comparison, right_expr) in rest {
            let operands = [left, self.evaluate(right_expr, &open.rows).await?];
            let truths = compare_all(self.context, *comparison, [left_expr, right_expr], &operands).await?;
            let mut next_left = Vec::new();
            open.retain(|place, _, total| {
                let truth = truths.get(place).truth()?;
                if truth != Some(true) {
                    *total = truth.into();
                }
                next_left.extend((truth != Some(false)).then(|| operands[1].get(place).clone()));
                Ok(truth != Some(false))
            })?;
            if open.is_done() {
                break;
            }
            left_expr = right_expr;
            left = Values::of(next_left);
        }
        Ok(open.finish())
    }

    pub(super) async fn arithmetic(
        &mut self,
        first: &Expr,
        rest: &[(Arithmetic, Expr)],
        rows: &[Position],
    ) -> Result<Values> {
        let mut total = self.evaluate(first, rows).await?;
        for (operator, operand) in rest {
            let operands = [total, self.evaluate(operand, rows).await?];
            let result = |row| calculate(*operator, operands[0].get(row), operands[1].get(row));
            total = compute(self.context, &operands, |row| size_at(&operands, row), result).await?;
        }
        Ok(total)
    }

    pub(super) async fn test(&mut self, test: Test, [left, right]: &[Expr; 2], rows: &[Position]) -> Result<Values> {
        let context = self.context;
        let operands = self.both(left, right, rows).await?;
        let [values, others] = &operands;
        let work = |row| size_at(&operands, row);
        let holds: fn(&str, &str) -> bool = match test {
            Test::In => return membership::test_all(context, left, &operands).await,
            Test::Matches => {
                let mut results = Vec::with_capacity(runs(&operands));
                for row in 0..runs(&operands) {
                    context.work_on(work(row)).await;
                    results.push(matches(context, values.get(row), others.get(row)).await?.into());
                }
                return Ok(Values::of(results));
            }
            Test::StartsWith => |text, part| text.starts_with(part),
            Test::EndsWith => |text, part| text.ends_with(part),
            Test::Contains => |text, part| text.contains(part),
        };
        let result = |row| {
            let texts = values.get(row).as_str().zip(others.get(row).as_str());
            Ok(texts.map(|(text, part)| holds(text, part)).into())
        };
        compute(context, &operands, work, result).await
    }
}

/// The subject must not be an entity if the index is a string.
fn element(subject: &Datum, index: &Datum) -> Result<Datum> {
    match (subject, index) {
        (Datum::Null, _) | (_, Datum::Null) => Ok(Datum::Null),
        (Datum::List(list), &Datum::Integer(index)) => {
            let position = usize::try_from(if index < 0 { index + list.len() as i64 } else { index });
            Ok(position
                .ok()
                .and_then(|position| list.get(position))
                .cloned()
                .unwrap_or_default())
        }
        (Datum::List(_), index) => Err(index.mismatch("the index of a list", Kinds::INTEGER)),
        (subject, Datum::String(key)) => record::field(subject, key),
        (subject, key) if subject.kind().meets(Kinds::KEYED) => Err(key.mismatch("the key of a map", Kinds::STRING)),
        (subject, _) => Err(subject.mismatch("an index", Kinds::LIST | Kinds::KEYED)),
    }
}

/// Returns the elements of a slice, or none if an operand is null.
fn part_of(operands: [&Datum; 3]) -> Result<Option<&[Datum]>> {
    if operands.iter().any(|operand| operand.is_null()) {
        return Ok(None);
    }
    let list = operands[0].as_elements();
    let position = |bound: &Datum| {
        let index = bound
            .as_truncated_integer()
            .ok_or_else(|| bound.mismatch("a slice", Kinds::INTEGER))?;
        let length = list.len() as i64;
        Result::<usize>::Ok((if index < 0 { index + length } else { index }).clamp(0, length) as usize)
    };
    Ok(Some(
        list.get(position(operands[1])?..position(operands[2])?)
            .unwrap_or_default(),
    ))
}

async fn compare_all(
    context: &Context,
    comparison: Comparison,
    exprs: [&Expr; 2],
    operands: &[Values; 2],
) -> Result<Values> {
    let [left, right] = operands;
    if let (Values::Many(values), Values::One(Datum::Integer(bound))) = (left, right)
        && values.iter().all(|value| matches!(value, Datum::Integer(_)))
    {
        context.work(1 + values.len() / INTEGERS_PER_UNIT).await;
        return Ok(Values::Many(compare_integers(values, comparison, *bound)));
    }
    let has_element_id = exprs.iter().any(|expr| expr.is_element_id());
    let is_equal = |left: &Datum, right: &Datum| {
        if has_element_id {
            equals((exprs[0], left), (exprs[1], right))
        } else {
            left.same(right)
        }
    };
    let truth = |row| {
        let (left, right) = (left.get(row), right.get(row));
        Ok(Datum::from(match comparison {
            Comparison::Equal => is_equal(left, right),
            Comparison::NotEqual => is_equal(left, right).map(|same| !same),
            Comparison::Less => compare(left, right).holds(Ordering::is_lt),
            Comparison::LessOrEqual => compare(left, right).holds(Ordering::is_le),
            Comparison::Greater => compare(left, right).holds(Ordering::is_gt),
            Comparison::GreaterOrEqual => compare(left, right).holds(Ordering::is_ge),
        }))
    };
    compute(
        context,
        operands,
        |row| left.get(row).size().min(right.get(row).size()),
        truth,
    )
    .await
}

/// This is the most frequent comparison, and takes a fraction of the time of the general one.
fn compare_integers(values: &[Datum], comparison: Comparison, bound: i64) -> Vec<Datum> {
    let [if_less, if_equal, if_greater] = comparison.truths();
    let truth = |value: &Datum| match value.as_integer().cmp(&Some(bound)) {
        Ordering::Less => if_less,
        Ordering::Equal => if_equal,
        Ordering::Greater => if_greater,
    };
    values.iter().map(|value| Datum::Boolean(truth(value))).collect()
}

async fn matches(context: &Context, text: &Datum, pattern: &Datum) -> Result<Option<bool>> {
    match (text.as_str(), pattern.as_str()) {
        (Some(text), Some(pattern)) => {
            let regex = regex(context, pattern).await?;
            regex.matches(text, |units| context.work(units)).await.map(Some)
        }
        (Some(_), None) if !pattern.is_null() => Err(pattern.mismatch("=~", Kinds::STRING)),
        _ => Ok(None),
    }
}

fn equals((left_expr, left): (&Expr, &Datum), (right_expr, right): (&Expr, &Datum)) -> Option<bool> {
    let is_same = left.same(right)?;
    Some(
        is_same
            || is_number(second_form(left_expr, left).as_ref(), right)
            || is_number(second_form(right_expr, right).as_ref(), left),
    )
}

/// A call of `elementId()` also equals the number with its digits. Spring Data and neomodel take an element id that
/// consists of digits for a numeric id, and send it back as an integer.
pub(super) fn second_form(expr: &Expr, value: &Datum) -> Option<Datum> {
    expr.is_element_id().then(|| numeric_element_id(value)).flatten()
}

pub(super) fn is_number(number: Option<&Datum>, value: &Datum) -> bool {
    number.is_some_and(|number| number.same(value) == Some(true))
}

/// Compiles a pattern, unless the statement has used it recently.
async fn regex(context: &Context, pattern: &str) -> Result<Arc<Regex>> {
    if let Some(regex) = lock(&context.regexes).get(pattern) {
        return Ok(regex.clone());
    }
    let regex = Arc::new(Regex::new(pattern)?);
    {
        let mut kept = lock(&context.regexes);
        if kept.len() == KEPT_REGEXES {
            kept.pop_first();
        }
        kept.insert(pattern.to_owned(), regex.clone());
    }
    context.work(UNITS_OF_COMPILING).await;
    Ok(regex)
}
