//! Operators. Null stands for "not known", and mostly makes the result null.

use std::cmp::Ordering;
use std::sync::Arc;

use regex::{Regex, RegexBuilder};

use super::{evaluate, record};
use crate::datum::{Datum, Kinds, calculate, compare};
use crate::error::{ErrorKind, Result, quoted};
use crate::plan::Expr;
use crate::run::Row;
use crate::run::context::{Context, lock};
use crate::syntax::tree::{Arithmetic, Comparison, Logic, Test};

/// Of a regular expression as it is written, and as it is compiled.
const MAX_PATTERN_BYTES: usize = 16 << 10;
const MAX_REGEX_BYTES: usize = 1 << 20;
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
    let list = values[0]
        .as_list()
        .ok_or_else(|| values[0].mismatch("a slice", Kinds::LIST))?;
    let position = |bound: &Datum| {
        let index = bound
            .as_integer()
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
    for (comparison, right) in rest {
        let right = evaluate(context, right, row).await?;
        context.work_on(left.size().min(right.size())).await;
        let truth = match comparison {
            Comparison::Equal => left.same(&right),
            Comparison::NotEqual => left.same(&right).map(|same| !same),
            Comparison::Less => compare(&left, &right).holds(Ordering::is_lt),
            Comparison::LessOrEqual => compare(&left, &right).holds(Ordering::is_le),
            Comparison::Greater => compare(&left, &right).holds(Ordering::is_gt),
            Comparison::GreaterOrEqual => compare(&left, &right).holds(Ordering::is_ge),
        };
        if truth == Some(false) {
            return Ok(Datum::Boolean(false));
        }
        (left, total) = (right, total.and(truth));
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

pub async fn test(context: &Context, test: Test, [left, right]: &[Expr; 2], row: &mut Row) -> Result<Datum> {
    let (left, right) = (
        evaluate(context, left, row).await?,
        evaluate(context, right, row).await?,
    );
    context.work_on(left.size() + right.size()).await;
    Ok(Datum::Boolean(match (test, left.as_str().zip(right.as_str())) {
        (Test::In, _) => return is_in(&left, &right),
        (_, None) => return Ok(Datum::Null),
        (Test::StartsWith, Some((text, part))) => text.starts_with(part),
        (Test::EndsWith, Some((text, part))) => text.ends_with(part),
        (Test::Contains, Some((text, part))) => text.contains(part),
        (Test::Matches, Some((text, pattern))) => regex(context, pattern).await?.is_match(text),
    }))
}

fn is_in(value: &Datum, list: &Datum) -> Result<Datum> {
    if list.is_null() {
        return Ok(Datum::Null);
    }
    let mut total = Some(false);
    for element in list.as_list().ok_or_else(|| list.mismatch("IN", Kinds::LIST))? {
        match value.same(element) {
            Some(true) => return Ok(Datum::Boolean(true)),
            Some(false) => {}
            None => total = None,
        }
    }
    Ok(total.into())
}

/// It matches whole strings, in time that grows with their length alone.
async fn regex(context: &Context, pattern: &str) -> Result<Arc<Regex>> {
    if let Some(regex) = lock(&context.regexes).get(pattern) {
        return Ok(regex.clone());
    }
    let refuse =
        |why: &str| ErrorKind::Semantic.error(format!("the regular expression {} is refused: {why}", quoted(pattern)));
    if pattern.len() > MAX_PATTERN_BYTES {
        return Err(refuse(&format!("it has more than {MAX_PATTERN_BYTES} bytes")));
    }
    let compile = |pattern: &str| {
        let built = RegexBuilder::new(pattern).size_limit(MAX_REGEX_BYTES).build();
        built.map_err(|error| {
            refuse(
                error
                    .to_string()
                    .lines()
                    .last()
                    .unwrap_or_default()
                    .trim_start_matches("error: "),
            )
        })
    };
    // By itself first, or its brackets could pair with those around it.
    let regex = Arc::new(compile(pattern).and_then(|_| compile(&format!(r"\A(?:{pattern})\z")))?);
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
