//! `apoc.lock.*`, and `apoc.atomic.*`, which lock an entity and change one of its properties.

use crate::builtin::Atomic;
use crate::changes::Entity;
use crate::datum::Datum;
use crate::error::{Error, ErrorKind, Result, quoted};
use crate::plan::{Operator, Source};
use crate::run::context::Context;
use crate::run::evaluate::property;
use crate::run::pipeline::Pipeline;
use crate::run::{Row, update};
use crate::statistics::Statistics;
use crate::{Planning, Procedures, Rules, compile_for};

/// An operation is compiled for each row, without a pause.
const MAX_OPERATION_BYTES: usize = 4 << 10;
const MAX_PLAN_BYTES: usize = 1 << 20;

pub async fn lock_all(context: &Context, lists: &[Datum]) -> Result<()> {
    for list in lists {
        for value in list.as_list().ok_or_else(|| failure("a lock needs a list, not null"))? {
            context.work(1).await;
            context.lock_entity(&entity_of(value)?)?;
        }
    }
    Ok(())
}

/// Returns the entity, the name of the property, its old value and its new value.
pub async fn change(context: &Context, atomic: Atomic, arguments: &[Datum]) -> Result<Vec<Datum>> {
    let [container, name, operands @ ..] = arguments else {
        unreachable!("the arguments are complete")
    };
    let entity = entity_of(container)?;
    let key = name
        .as_str()
        .ok_or_else(|| failure("the name of the property is null"))?;
    context.lock_entity(&entity)?;
    let mut old = property(context, container, key).await?;
    if old.is_null() {
        return Err(failure(&format!("there is no property {}", quoted(key))));
    }
    if atomic == Atomic::Concat && old.as_str().is_none() {
        old = evaluate_with(context, "toString(n)", &old).await?;
    }
    let new = match (atomic, operands[0].as_str()) {
        (Atomic::Update, Some(operation)) => Some(evaluate_with(context, operation, container).await?),
        _ => new_value(atomic, &old, operands),
    };
    let new = new.ok_or_else(|| {
        failure(&format!(
            "the arguments do not fit the type or the range of property {}",
            quoted(key)
        ))
    })?;
    update::set_property(context, &entity, key, &new).await?;
    Ok(vec![container.clone(), name.clone(), old, new])
}

fn new_value(atomic: Atomic, old: &Datum, operands: &[Datum]) -> Option<Datum> {
    let position = || usize::try_from(operands[0].as_integer()?).ok();
    match atomic {
        Atomic::Add => add(old, &operands[0], 1),
        Atomic::Subtract => add(old, &operands[0], -1),
        Atomic::Concat => Some([old.as_str()?, operands[0].as_str()?].concat().into()),
        Atomic::Insert => {
            let mut list = old.as_list().unwrap_or(std::slice::from_ref(old)).to_vec();
            list.insert(position()?.min(list.len()), operands[1].clone());
            Some(list.into())
        }
        Atomic::Remove => {
            let mut list = old.as_list()?.to_vec();
            list.remove(position().filter(|position| *position < list.len())?);
            Some(list.into())
        }
        Atomic::Update => None,
    }
}

/// The property keeps its type, as it does with APOC.
fn add(old: &Datum, number: &Datum, sign: i8) -> Option<Datum> {
    match (old, number) {
        (Datum::Integer(old), Datum::Integer(number)) => {
            old.checked_add(number.checked_mul(sign.into())?).map(Datum::Integer)
        }
        (Datum::Float(old), Datum::Float(number)) => Some(Datum::Float(old + number * f64::from(sign))),
        (Datum::Integer(_), Datum::Float(number)) => add(old, &Datum::Integer(*number as i64), sign),
        (Datum::Float(_), Datum::Integer(number)) => add(old, &Datum::Float(*number as f64), sign),
        _ => None,
    }
}

/// Evaluates an expression in which `n` stands for a value.
async fn evaluate_with(context: &Context, expression: &str, value: &Datum) -> Result<Datum> {
    let refusal = || failure("the operation must be one expression of at most 4 KiB, without parameters");
    if expression.len() > MAX_OPERATION_BYTES {
        return Err(refusal());
    }
    let text = format!("UNWIND null AS n RETURN ({expression}) AS value");
    let planning = Planning {
        placement: crate::Placement::default(),
        schema: &context.schema,
        statistics: &Statistics::default(),
        rules: Rules::default(),
        max_bytes: MAX_PLAN_BYTES,
    };
    let plan = compile_for(&text, &Procedures::default(), planning);
    let plan = plan.map_err(|error| failure(&format!("the operation is not valid: {error}")))?;
    context.work_on(plan.bytes).await;
    let ([Operator::Expand(Source::Unwind(column, _)), rest @ ..], [output]) = (&plan.operators[..], &plan.outputs[..])
    else {
        return Err(refusal());
    };
    if plan.writes || !plan.parameters.is_empty() {
        return Err(refusal());
    }
    let rows = Pipeline::new(context, rest, &Row::default().with(*column, value.clone()))
        .next()
        .await?;
    Ok(rows.ok_or_else(refusal)?.value(*output, 0))
}

fn entity_of(value: &Datum) -> Result<Entity> {
    Entity::of(value).ok_or_else(|| failure("only a node or a relationship can be locked"))
}

fn failure(message: &str) -> Error {
    ErrorKind::ProcedureFailed.error(message)
}
