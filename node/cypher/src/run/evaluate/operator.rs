//! Operators. Null stands for "not known", and mostly makes the result null.

use std::cmp::Ordering;
use std::sync::Arc;

use super::{evaluate, record};
use crate::datum::{Datum, Kinds, calculate, compare};
use crate::error::Result;
use crate::function::{Regex, numeric_element_id};
use crate::plan::Expr;
use crate::run::Row;
use crate::run::context::{Context, lock};
use crate::syntax::tree::{Arithmetic, Comparison, Logic, Test};

const KEPT_REGEXES: usize = 4;
const UNITS_OF_COMPILING: usize = 5_000;

pub async fn index(context: &Context, [subject, index]: &[Expr; 2], row: &mut Row) -> Result<Datum> {
    match (
        evaluate(context, subject, row).await?,
        evaluate(context, index, row).await?,
    ) {
        (Datum::Null, _) | (_, Datum::Null) => Ok(Datum::Null),
        (Datum::List(list), Datum::Integer(index)) => {
            let position = usize::try_from(if index < 0 { index + list.len() as i64 } else { index });
            Ok(position
                .ok()
                .and_then(|position| list.get(position))
                .cloned()
                .unwrap_or_default())
        }
        (Datum::List(_), index) => Err(index.mismatch("the index of a list", Kinds::INTEGER)),
        (subject, Datum::String(key)) => record::property(context, &subject, &key).await,
        (subject, key) if subject.kind().meets(Kinds::KEYED) => Err(key.mismatch("the key of a map", Kinds::STRING)),
        (subject, _) => Err(subject.mismatch("an index", Kinds::LIST | Kinds::KEYED)),
    }
}

pub async fn slice(context: &Context, operands: &[Expr; 3], row: &mut Row) -> Result<Datum> {
    let values = super::evaluate_all(context, operands, row).await?;
    if values.iter().any(Datum::is_null) {
        return Ok(Datum::Null);
    }
    let list = values[0].as_elements();
    let position = |bound: &Datum| {
        let index = bound
            .as_truncated_integer()
            .ok_or_else(|| bound.mismatch("a slice", Kinds::INTEGER))?;
        let length = list.len() as i64;
        Result::<usize>::Ok((if index < 0 { index + length } else { index }).clamp(0, length) as usize)
    };
    let part = list
        .get(position(&values[1])?..position(&values[2])?)
        .unwrap_or_default();
    context.work_on(size_of_val(part)).await;
    Ok(part.to_vec().into())
}

pub async fn logic(context: &Context, logic: Logic, operands: &[Expr], row: &mut Row) -> Result<Datum> {
    let mut total = Some(logic == Logic::And);
    for operand in operands {
        total = match (logic, evaluate(context, operand, row).await?.truth()?) {
            (Logic::And, Some(false)) => return Ok(Datum::Boolean(false)),
            (Logic::Or, Some(true)) => return Ok(Datum::Boolean(true)),
            (_, None) => None,
            (Logic::Xor, Some(truth)) => total.map(|total| total != truth),
            (Logic::And | Logic::Or, Some(_)) => total,
        };
    }
    Ok(total.into())
}

/// `a < b < c` is `a < b AND b < c`.
pub async fn comparison(context: &Context, first: &Expr, rest: &[(Comparison, Expr)], row: &mut Row) -> Result<Datum> {
    let (mut left, mut total) = (evaluate(context, first, row).await?, Some(true));
    let mut left_expr = first;
    for (comparison, right_expr) in rest {
        let right = evaluate(context, right_expr, row).await?;
        context.work_on(left.size().min(right.size())).await;
        let truth = match comparison {
            Comparison::Equal => equals((left_expr, &left), (right_expr, &right)),
            Comparison::NotEqual => equals((left_expr, &left), (right_expr, &right)).map(|same| !same),
            Comparison::Less => compare(&left, &right).holds(Ordering::is_lt),
            Comparison::LessOrEqual => compare(&left, &right).holds(Ordering::is_le),
            Comparison::Greater => compare(&left, &right).holds(Ordering::is_gt),
            Comparison::GreaterOrEqual => compare(&left, &right).holds(Ordering::is_ge),
        };
        if truth == Some(false) {
            return Ok(Datum::Boolean(false));
        }
        left_expr = right_expr;
        left = right;
        total = total.and(truth);
    }
    Ok(total.into())
}

pub async fn arithmetic(context: &Context, first: &Expr, rest: &[(Arithmetic, Expr)], row: &mut Row) -> Result<Datum> {
    let mut total = evaluate(context, first, row).await?;
    for (operator, operand) in rest {
        let operand = evaluate(context, operand, row).await?;
        context.work_on(total.size() + operand.size()).await;
        total = calculate(*operator, &total, &operand)?.charged(&context.meter)?;
    }
    Ok(total)
}

pub async fn test(context: &Context, test: Test, operands: &[Expr; 2], row: &mut Row) -> Result<Datum> {
    let left = evaluate(context, &operands[0], row).await?;
    let right = evaluate(context, &operands[1], row).await?;
    context.work_on(left.size() + right.size()).await;
    Ok(Datum::Boolean(match (test, left.as_str().zip(right.as_str())) {
        (Test::In, _) => return Ok(is_in(&operands[0], &left, &right).into()),
        (Test::Matches, None) if left.as_str().is_some() && !right.is_null() => {
            return Err(right.mismatch("=~", Kinds::STRING));
        }
        (_, None) => return Ok(Datum::Null),
        (Test::StartsWith, Some((text, part))) => text.starts_with(part),
        (Test::EndsWith, Some((text, part))) => text.ends_with(part),
        (Test::Contains, Some((text, part))) => text.contains(part),
        (Test::Matches, Some((text, pattern))) => {
            let regex = regex(context, pattern).await?;
            regex.matches(text, |units| context.work(units)).await?
        }
    }))
}

fn is_in(expr: &Expr, value: &Datum, list: &Datum) -> Option<bool> {
    if list.is_null() {
        return None;
    }
    let number = second_form(expr, value);
    let mut total = Some(false);
    for element in list.as_elements() {
        match value.same(element) {
            Some(true) => return Some(true),
            Some(false) if is_number(number.as_ref(), element) => return Some(true),
            Some(false) => {}
            None => total = None,
        }
    }
    total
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
fn second_form(expr: &Expr, value: &Datum) -> Option<Datum> {
    expr.is_element_id().then(|| numeric_element_id(value)).flatten()
}

fn is_number(number: Option<&Datum>, value: &Datum) -> bool {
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
