//! Expressions that read the record of a node or an edge, or the entries of a map in its place.

use std::borrow::Cow;

use kotoba_graph::value::Value;

use super::evaluate;
use crate::changes::Entity;
use crate::datum::{Datum, Kinds, Map};
use crate::error::{ErrorKind, Result, quoted};
use crate::function::{RecordPart, field_of_point};
use crate::plan::Expr;
use crate::run::Row;
use crate::run::context::Context;
use crate::run::join::join;
use crate::syntax::tree::Labels;
use crate::temporal::field_of;

/// Brings the records of the entities among these values into the cache, in one round.
pub async fn prefetch(context: &Context, values: &[Datum]) -> Result<()> {
    let entities = Vec::from_iter(values.iter().filter_map(Entity::of));
    if entities.len() > 1 {
        join(
            entities
                .iter()
                .map(|entity| async move { context.record(entity).await.map(drop) }),
        )
        .await?;
    }
    Ok(())
}

pub async fn property(context: &Context, subject: &Datum, key: &str) -> Result<Datum> {
    if let Some(entity) = Entity::of(subject) {
        let record = context.live_record(&entity).await?;
        return Ok(entity
            .decode(&record)?
            .properties
            .get(key)
            .map(Datum::from)
            .unwrap_or_default());
    }
    let field = match (subject, subject.as_other()) {
        (Datum::Null, _) => return Ok(Datum::Null),
        (Datum::Map(map), _) => return Ok(map.get(key).cloned().unwrap_or_default()),
        (_, Some(Value::Point(point))) => field_of_point(point, &key.to_lowercase()),
        (_, Some(value)) => field_of(value, &key.to_lowercase()),
        (other, None) => return Err(other.mismatch("a property access", Kinds::KEYED)),
    };
    let kind = match subject.as_other() {
        Some(Value::Point(_)) => ErrorKind::Argument,
        _ => ErrorKind::Type,
    };
    let unknown = || kind.error(format!("this value has no field {}", quoted(key)));
    field.map(Datum::from).ok_or_else(unknown)
}

/// The properties of an entity, or the entries of a map. Null has none.
pub async fn entries<'a>(context: &Context, subject: &'a Datum) -> Result<Cow<'a, Map>> {
    context.work_on(subject.size()).await;
    match (subject, Entity::of(subject)) {
        (_, Some(entity)) => {
            let record = context.live_record(&entity).await?;
            let properties = entity.decode(&record)?.properties;
            Ok(Cow::Owned(
                properties
                    .iter()
                    .map(|(key, value)| ((*key).to_owned(), value.into()))
                    .collect(),
            ))
        }
        (Datum::Map(map), _) => Ok(Cow::Borrowed(map)),
        (Datum::Null, _) => Ok(Cow::default()),
        (other, _) => Err(other.mismatch("what has properties", Kinds::KEYED)),
    }
}

pub async fn projection(
    context: &Context,
    subject: &Expr,
    takes_all: bool,
    named: &[(String, Option<Expr>)],
    row: &mut Row,
) -> Result<Datum> {
    let subject = evaluate(context, subject, row).await?;
    if subject.is_null() {
        return Ok(subject);
    }
    let mut map = if takes_all {
        entries(context, &subject).await?.into_owned()
    } else {
        Map::new()
    };
    for (key, value) in named {
        let value = match value {
            Some(value) => evaluate(context, value, row).await?,
            None => property(context, &subject, key).await?,
        };
        map.insert(key.clone(), value);
    }
    Ok(map.into())
}

pub async fn has_labels(context: &Context, subject: &Expr, labels: &Labels, row: &mut Row) -> Result<Datum> {
    Ok(Datum::Boolean(match evaluate(context, subject, row).await? {
        Datum::Null => return Ok(Datum::Null),
        Datum::Edge(edge) => labels.matches(&[&edge.locator.edge_type]),
        Datum::Node(id) => match context.record(&Entity::Node(id)).await? {
            Some(record) => labels.matches(&Entity::Node(id).decode(&record)?.labels),
            None => false,
        },
        other => return Err(other.mismatch("a test of labels", Kinds::ENTITY)),
    }))
}

pub fn is_node(context: &Context, value: &Datum) -> Result<Datum> {
    match value {
        Datum::Null => Ok(Datum::Null),
        Datum::Node(id) => Ok(Datum::Boolean(!context.is_deleted(&Entity::Node(*id)))),
        other => Err(other.mismatch("a node of a pattern", Kinds::NODE)),
    }
}

pub async fn part(context: &Context, part: RecordPart, subject: &Expr, row: &mut Row) -> Result<Datum> {
    let (subject, (takes, _)) = (evaluate(context, subject, row).await?, part.signature());
    if !subject.kind().meets(takes) {
        return Err(subject.mismatch(&format!("{part:?}()").to_lowercase(), takes));
    }
    Ok(match (part, Entity::of(&subject)) {
        _ if subject.is_null() => Datum::Null,
        (RecordPart::Labels, Some(node)) => {
            let record = context.live_record(&node).await?;
            node.decode(&record)?.labels.into_iter().map(Datum::from).collect()
        }
        (RecordPart::Cid, Some(entity)) => entity
            .decode(&context.live_record(&entity).await?)?
            .cid
            .to_string()
            .into(),
        (RecordPart::Keys, _) => entries(context, &subject)
            .await?
            .keys()
            .map(|key| Datum::from(key.as_str()))
            .collect(),
        _ => entries(context, &subject).await?.into_owned().into(),
    })
}
