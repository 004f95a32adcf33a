//! `apoc.lock.*`, and `apoc.atomic.*`, which lock an entity and change one of its properties.

use super::failure;
use crate::changes::Entity;
use crate::datum::{Datum, Map};
use crate::error::{Result, quoted};
use crate::run::native::Group;
use crate::run::{Invocation, NativeProcedure, Nested, property, set_property};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: PROCEDURES,
};

/// A change under a lock needs no second attempt, so the argument `retryAttempts` is ignored.
const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.atomic.add", |call| Box::pin(change(call, Atomic::Add))),
    ("apoc.atomic.concat", |call| Box::pin(change(call, Atomic::Concat))),
    ("apoc.atomic.insert", |call| Box::pin(change(call, Atomic::Insert))),
    ("apoc.atomic.remove", |call| Box::pin(change(call, Atomic::Remove))),
    ("apoc.atomic.subtract", |call| Box::pin(change(call, Atomic::Subtract))),
    ("apoc.atomic.update", |call| Box::pin(change(call, Atomic::Update))),
    ("apoc.lock.all", |call| Box::pin(lock_all(call))),
    ("apoc.lock.nodes", |call| Box::pin(lock_all(call))),
    ("apoc.lock.rels", |call| Box::pin(lock_all(call))),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Atomic {
    Add,
    Concat,
    Insert,
    Remove,
    Subtract,
    Update,
}

async fn lock_all(call: &Invocation<'_>) -> Result<()> {
    for list in &call.arguments {
        for value in list.as_list().ok_or_else(|| failure("a lock needs a list, not null"))? {
            call.context.work(1).await;
            call.context.lock_entity(&entity_of(value)?)?;
        }
    }
    Ok(())
}

/// Gives the entity, the name of the property, its old value and its new value.
async fn change(call: &Invocation<'_>, atomic: Atomic) -> Result<()> {
    let [container, name, operands @ ..] = &call.arguments[..] else {
        unreachable!("the arguments are complete")
    };
    let (context, entity, key) = (call.context, entity_of(container)?, call.text(1)?);
    context.lock_entity(&entity)?;
    let mut old = property(context, container, key).await?;
    if old.is_null() {
        return Err(failure(format!("there is no property {}", quoted(key))));
    }
    if atomic == Atomic::Concat && old.as_str().is_none() {
        old = evaluate_with(call, "toString(n)", &old).await?;
    }
    let new = match (atomic, operands[0].as_str()) {
        (Atomic::Update, Some(operation)) => Some(evaluate_with(call, operation, container).await?),
        _ => new_value(atomic, &old, operands),
    };
    let new = new.ok_or_else(|| {
        failure(format!(
            "the arguments do not fit the type or the range of property {}",
            quoted(key)
        ))
    })?;
    set_property(context, &entity, key, &new).await?;
    call.give([container.clone(), name.clone(), old, new]).await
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
async fn evaluate_with(call: &Invocation<'_>, expression: &str, value: &Datum) -> Result<Datum> {
    let variables = Map::from([("n".to_owned(), value.clone())]);
    let statement = Nested::compile(
        call,
        &format!("RETURN ({expression}) AS value"),
        &variables,
        &Map::new(),
    )
    .await?;
    let refusal = || failure("the operation must be one expression, without parameters");
    if statement.plan.writes || statement.plan.names != ["value"] {
        return Err(refusal());
    }
    let rows = statement.rows(call.context).next().await?.unwrap_or_default();
    rows.into_iter()
        .next()
        .and_then(|row| row.get("value").cloned())
        .ok_or_else(refusal)
}

fn entity_of(value: &Datum) -> Result<Entity> {
    Entity::of(value).ok_or_else(|| failure("only a node or a relationship can be locked"))
}
