//! The clauses that write. Each takes its rows one after the other, so a row sees what those before it wrote.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::mem;
use std::sync::Arc;

use bytes::Bytes;
use kotoba_graph::id::EntityId;
use kotoba_graph::record::Locator;
use kotoba_graph::value::{Properties, Value};

use super::context::{Context, MAX_BATCH_ROWS, lock};
use super::edge_pattern::EdgePattern;
use super::evaluate::{entries, evaluate, evaluate_all};
use super::join::{Boxed, join};
use super::pipeline::Pipeline;
use super::sweep::Sweep;
use super::{Row, read_ahead};
use crate::changes::Entity;
use crate::datum::{Datum, Edge, Kinds};
use crate::error::{Error, ErrorKind, Result, quoted};
use crate::plan::{Assignment, Change, Column, Creation, Expr, Operator, Source, Update};

/// Hashing and encoding a small record.
const UNITS_OF_A_WRITE: usize = 30;

pub fn apply<'a>(
    context: &'a Context,
    update: &'a Update,
    read_ahead: &'a [Column],
    rows: Vec<Row>,
) -> Boxed<'a, Result<Vec<Row>>> {
    if let Update::Batches(batches) = update {
        return Box::pin(super::batches::run(context, batches, rows));
    }
    if let Update::RowByRow(steps) = update {
        return Box::pin(super::row_by_row::run(context, steps, rows));
    }
    Box::pin(async move {
        let (mut input, mut output, mut charge) = (rows.into_iter(), Vec::new(), context.meter.open());
        loop {
            let mut batch = Vec::from_iter(input.by_ref().take(context.batch_rows()));
            if batch.is_empty() {
                return Ok(output);
            }
            read_ahead::records(context, read_ahead, &batch).await?;
            if let Some((clause, used)) = only_clause(update).filter(|_| context.profile.is_none()) {
                apply(context, clause, used, batch.clone()).await?;
                output.append(&mut batch);
                continue;
            }
            let mut uncounted_from = None;
            if let Update::Subquery {
                operators, is_counted, ..
            } = update
            {
                read_ahead::subquery(context, operators, &batch).await;
                uncounted_from = (!is_counted).then(|| *lock(&context.counters));
            }
            match update {
                Update::Batches(_) | Update::RowByRow(_) => unreachable!("they take all rows at once, above"),
                Update::Create(creations) => {
                    for row in &mut batch {
                        create(context, creations, row, false).await?;
                    }
                }
                Update::Set(assignments) => assign(context, assignments, &mut batch).await?,
                Update::Delete { detach, targets } => delete(context, targets, *detach, &mut batch).await?,
                Update::Merge {
                    search,
                    create: creations,
                    on_create,
                    on_match,
                } => {
                    read_ahead::merge(context, search, &batch).await;
                    for mut row in mem::take(&mut batch) {
                        let mut found = Pipeline::new(context, search, &row).collect(&mut charge).await?;
                        assign(context, on_match, &mut found).await?;
                        if found.is_empty() {
                            create(context, creations, &mut row, true).await?;
                            found.push(row);
                            assign(context, on_create, &mut found).await?;
                        }
                        batch.append(&mut found);
                    }
                }
                Update::Subquery {
                    operators,
                    returns: true,
                    ..
                } => {
                    for row in mem::take(&mut batch) {
                        batch.extend(Pipeline::new(context, operators, &row).collect(&mut charge).await?);
                    }
                }
                Update::Subquery {
                    operators,
                    returns: false,
                    ..
                } => {
                    for row in &batch {
                        let mut pipeline = Pipeline::new(context, operators, row);
                        while pipeline.next().await?.is_some() {}
                    }
                }
            }
            if let Some(counters) = uncounted_from {
                *lock(&context.counters) = counters;
            }
            output.append(&mut batch);
        }
    })
}

/// Returns the only clause of a subquery, if running it for many rows at once has the same effect as running it for each.
fn only_clause(subquery: &Update) -> Option<(&Update, &[Column])> {
    let Update::Subquery {
        operators,
        returns: false,
        is_counted: true,
    } = subquery
    else {
        return None;
    };
    let [Operator::Expand(Source::Apply { branches, .. })] = operators.as_slice() else {
        return None;
    };
    let [branch] = branches.as_slice() else {
        return None;
    };
    let [Operator::Update { update, prefetch }, Operator::Project(_)] = branch.as_slice() else {
        return None;
    };
    let is_the_same = match update {
        Update::Create(_) | Update::Set(_) => true,
        Update::Delete { targets, .. } => targets.iter().all(|target| matches!(target, Expr::Column(_))),
        Update::Merge { .. } | Update::Subquery { .. } | Update::RowByRow(_) | Update::Batches(_) => false,
    };
    is_the_same.then_some((update, prefetch))
}

async fn create(context: &Context, creations: &[Creation], row: &mut Row, merges: bool) -> Result<()> {
    let neighbour = bound_end(creations, row);
    for creation in creations {
        let (column, value) = match creation {
            Creation::Node {
                column,
                labels,
                dynamic_labels,
                properties,
            } => {
                let mut labels = Cow::from(labels);
                for names in dynamic_labels {
                    let names = evaluate(context, names, row).await?;
                    labels.to_mut().extend(names.as_names()?.into_iter().map(str::to_owned));
                }
                let properties = new_properties(context, properties.as_ref(), row, merges).await?;
                let id = context.new_node(&labels, &properties, neighbour).await;
                insert(context, &Entity::Node(id), labels.iter().cloned().collect(), properties).await?;
                lock(&context.counters).nodes_created += 1;
                (column, Datum::Node(id))
            }
            Creation::Edge {
                column,
                edge_type,
                dynamic_type,
                ends,
                properties,
            } => {
                let edge_type = match dynamic_type {
                    Some(name) => &single_type(&evaluate(context, name, row).await?)?,
                    None => edge_type,
                };
                let properties = new_properties(context, properties.as_ref(), row, merges).await?;
                let ends = ends.map(|column| row.get(column));
                (column, create_edge(context, edge_type, ends, properties).await?)
            }
            Creation::Path(column, path) => (column, evaluate(context, path, row).await?),
        };
        row.set(*column, value);
    }
    Ok(())
}

/// Returns a node that exists already, and at which one of the new relationships starts or ends.
fn bound_end(creations: &[Creation], row: &Row) -> Option<EntityId> {
    creations.iter().find_map(|creation| match creation {
        Creation::Edge { ends, .. } => ends.iter().find_map(|end| row.get(*end).as_node()),
        Creation::Node { .. } | Creation::Path(..) => None,
    })
}

fn single_type(names: &Datum) -> Result<String> {
    match names.as_names()?[..] {
        [name] => Ok(name.to_owned()),
        _ => Err(ErrorKind::Argument.error("a relationship to be created must have exactly one type")),
    }
}

pub async fn create_edge(
    context: &Context,
    edge_type: &str,
    [source, target]: [&Datum; 2],
    mut properties: Properties,
) -> Result<Datum> {
    let locator = Locator {
        edge_type: edge_type.to_owned(),
        source: end_of_new_edge(context, source)?,
        target: end_of_new_edge(context, target)?,
    };
    let id = EntityId::for_edge(context.sequence().await, locator.source.slot());
    let edge = Arc::new(Edge { id, locator });
    properties.retain(|_, value| *value != Value::Null);
    insert(context, &Entity::Edge(edge.clone()), BTreeSet::new(), properties).await?;
    lock(&context.counters).relationships_created += 1;
    Ok(Datum::Edge(edge))
}

fn end_of_new_edge(context: &Context, end: &Datum) -> Result<EntityId> {
    match end {
        Datum::Node(id) if context.is_deleted(&Entity::Node(*id)) => Err(Entity::Node(*id).is_deleted()),
        Datum::Node(id) if lock(&context.batch).deleted_node == Some(*id) => Err(is_gone(*id)),
        Datum::Node(id) => Ok(*id),
        Datum::Null => Err(ErrorKind::Argument
            .error("a relationship cannot be created with null as its start or end node: filter out such rows first")),
        other => Err(other.mismatch("the end of a relationship", Kinds::NODE)),
    }
}

fn is_gone(node: EntityId) -> Error {
    let id = node.to_short();
    ErrorKind::EntityNotFound.error(format!(
        "node {id} was deleted by an earlier batch or by another transaction"
    ))
}

async fn new_properties(context: &Context, map: Option<&Expr>, row: &mut Row, merges: bool) -> Result<Properties> {
    let Some(map) = map else {
        return Ok(Properties::new());
    };
    let mut properties = properties_from(context, map, row).await?;
    let equals_nothing =
        |value: &Value| *value == Value::Null || matches!(value, Value::Float(float) if float.is_nan());
    if merges && let Some((key, _)) = properties.iter().find(|(_, value)| equals_nothing(value)) {
        let message = format!(
            "MergeReadOwnWrites: MERGE cannot match or create a pattern whose property {} is null or NaN",
            quoted(key)
        );
        return Err(ErrorKind::Semantic.error(message));
    }
    properties.retain(|_, value| *value != Value::Null);
    Ok(properties)
}

/// A null is refused. If it stood for an empty map, `SET n = null` would erase all properties.
async fn properties_from(context: &Context, map: &Expr, row: &mut Row) -> Result<Properties> {
    let map = evaluate(context, map, row).await?;
    if map.is_null() {
        let message = "InvalidArgumentType: the properties must be a map, a node or a relationship, not null";
        return Err(ErrorKind::Type.error(message));
    }
    properties_of(context, &map).await
}

pub async fn properties_of(context: &Context, keyed: &Datum) -> Result<Properties> {
    let entries = entries(context, keyed).await?;
    entries
        .iter()
        .map(|(key, value)| Ok((key.clone(), property_value(context, key, value)?)))
        .collect()
}

fn property_value(context: &Context, key: &str, value: &Datum) -> Result<Value> {
    let is_scalar = |value: &Datum| !value.kind().meets(Kinds::KEYED | Kinds::LIST | Kinds::PATH);
    let is_storable =
        value.is_null() || is_scalar(value) || value.as_list().is_some_and(|list| list.iter().all(is_scalar));
    let stored = is_storable.then(|| value.to_value()).flatten();
    stored.iter().try_for_each(|value| context.check_level_of(value))?;
    stored.ok_or_else(|| {
        let message = format!(
            "InvalidPropertyType: property {} takes a scalar, or a list of scalars without null",
            quoted(key)
        );
        ErrorKind::Type.error(message)
    })
}

/// Converts the integers of each list of numbers that also has floats, as Neo4j does when it stores such a list.
fn unify_number_lists(properties: &mut Properties) {
    for value in properties.values_mut() {
        let Value::List(elements) = value else { continue };
        let is_number = |element: &Value| matches!(element, Value::Integer(_) | Value::Float(_));
        if elements.iter().all(is_number) && elements.iter().any(|element| matches!(element, Value::Float(_))) {
            for element in elements {
                if let Value::Integer(integer) = *element {
                    *element = Value::Float(integer as f64);
                }
            }
        }
    }
}

async fn insert(
    context: &Context,
    entity: &Entity,
    labels: BTreeSet<String>,
    mut properties: Properties,
) -> Result<()> {
    unify_number_lists(&mut properties);
    {
        let mut counters = lock(&context.counters);
        counters.labels_added += labels.len() as u64;
        counters.properties_set += properties.len() as u64;
    }
    write(context, entity, None, entity.encode(labels, properties)?).await
}

async fn write(context: &Context, entity: &Entity, before: Option<Bytes>, mut after: Bytes) -> Result<()> {
    // The transaction's own lookups need the entries of its records.
    if context.schema.orders_by_large_value(entity.edge_type(), &after) {
        after = Box::pin(context.join(entity, &after, None)).await?;
    }
    context.work(UNITS_OF_A_WRITE + after.len() / 32).await;
    context.write(entity, before, Some(after))
}

async fn assign(context: &Context, assignments: &[Assignment], rows: &mut [Row]) -> Result<()> {
    for row in rows {
        for Assignment { target, change } in assignments {
            let target = evaluate(context, target, row).await?;
            let wanted = if matches!(change, Change::Labels { .. }) {
                Kinds::NODE
            } else {
                Kinds::ENTITY
            };
            if !target.kind().meets(wanted) {
                return Err(target.mismatch("SET", wanted));
            }
            if let Some(entity) = Entity::of(&target) {
                let values = assigned_values(context, change, row).await?;
                if context.is_deleted(&entity) && !matches!(change, Change::Labels { .. }) {
                    // As in Neo4j, the properties are counted, and nothing is stored.
                    let empty = entity.encode(BTreeSet::new(), Properties::new())?;
                    changed(context, &entity, &empty, change, values)?;
                    continue;
                }
                if matches!(change, Change::Entries(_)) && values.keys().any(|key| is_name_of_lock(key)) {
                    context.lock_entity(&entity)?;
                }
                let before = context.live_lean_record(&entity).await?;
                let after = changed(context, &entity, &before, change, values)?;
                if !context.is_gone(&entity).await? {
                    write(context, &entity, Some(before), after).await?;
                } else if matches!(change, Change::Labels { adds: true, .. }) {
                    return Err(is_gone(entity.id()));
                }
            }
        }
    }
    Ok(())
}

/// Programs for Neo4j take a lock by writing a property such as `_lock` or `_LOCK_`.
fn is_name_of_lock(key: &str) -> bool {
    key.starts_with('_') && key.trim_matches('_').eq_ignore_ascii_case("lock")
}

/// Sets one property for a procedure.
pub async fn set_property(context: &Context, entity: &Entity, key: &str, value: &Datum) -> Result<()> {
    let before = context.live_lean_record(entity).await?;
    let values = [(key.to_owned(), property_value(context, key, value)?)].into();
    let after = changed(context, entity, &before, &Change::Entries(Vec::new()), values)?;
    write(context, entity, Some(before), after).await
}

/// Adds labels and properties to a node that has this record. It does not count them.
pub async fn extend_node(
    context: &Context,
    id: EntityId,
    record: Bytes,
    mut labels: BTreeSet<String>,
    mut properties: Properties,
) -> Result<()> {
    unify_number_lists(&mut properties);
    let node = Entity::Node(id);
    let before = node.decode_lean(&record)?;
    labels.extend(before.labels.iter().map(|label| (*label).to_owned()));
    for (key, value) in before.properties.iter() {
        properties.entry((*key).to_owned()).or_insert_with(|| value.into());
    }
    let after = node.encode_lean(labels, properties, before.references)?;
    write(context, &node, Some(record), after).await
}

async fn assigned_values(context: &Context, change: &Change, row: &mut Row) -> Result<Properties> {
    match change {
        Change::Entries(entries) => {
            let mut properties = Properties::new();
            for (key, value) in entries {
                let key = evaluate(context, key, row).await?;
                let key = key.as_str().ok_or_else(|| key.mismatch("a key", Kinds::STRING))?;
                let value = evaluate(context, value, row).await?;
                properties.insert(key.to_owned(), property_value(context, key, &value)?);
            }
            Ok(properties)
        }
        Change::Properties { values, .. } => properties_from(context, values, row).await,
        // As the keys of a map.
        Change::Labels { labels, .. } => {
            let values = evaluate_all(context, labels, row).await?;
            let names = values
                .iter()
                .flat_map(|value| value.as_list().unwrap_or(std::slice::from_ref(value)));
            let named = |name: &Datum| {
                Ok((
                    name.as_str()
                        .ok_or_else(|| name.mismatch("a label", Kinds::STRING))?
                        .to_owned(),
                    Value::Null,
                ))
            };
            names.map(named).collect()
        }
    }
}

/// The record behind a change, which is counted.
fn changed(
    context: &Context,
    entity: &Entity,
    before: &[u8],
    change: &Change,
    mut values: Properties,
) -> Result<Bytes> {
    unify_number_lists(&mut values);
    let (mut before, mut counters) = (entity.decode_lean(before)?, lock(&context.counters));
    let mut labels: BTreeSet<String> = before.labels.iter().map(|label| (*label).to_owned()).collect();
    let mut properties: Properties = before
        .properties
        .iter()
        .map(|(key, value)| ((*key).to_owned(), value.into()))
        .collect();
    match change {
        Change::Labels { adds: true, .. } => {
            counters.labels_added += mem::take(&mut values)
                .keys()
                .filter(|label| labels.insert((*label).clone()))
                .count() as u64;
        }
        Change::Labels { adds: false, .. } => {
            counters.labels_removed += mem::take(&mut values)
                .keys()
                .filter(|label| labels.remove(*label))
                .count() as u64;
        }
        Change::Properties { replaces: true, .. } => {
            let count = properties.len() + before.references.len();
            properties.retain(|key, _| values.contains_key(key));
            before
                .references
                .retain(|reference| values.contains_key(reference.name));
            counters.properties_set += (count - properties.len() - before.references.len()) as u64;
        }
        Change::Properties { .. } | Change::Entries(_) => {}
    }
    // Neo4j counts a null for an absent property too, unless that property is set alone.
    let is_alone = matches!(change, Change::Entries(entries) if entries.len() == 1);
    for (key, value) in values {
        let sets = value != Value::Null || !is_alone;
        let was_large = before.reference(&key).is_some();
        counters.properties_set += u64::from(properties.insert(key, value).is_some() || was_large || sets);
    }
    entity.encode_lean(labels, properties, before.references)
}

async fn delete(context: &Context, targets: &[Expr], detach: bool, rows: &mut [Row]) -> Result<()> {
    let values = join(rows.iter_mut().map(|row| evaluate_all(context, targets, row))).await?;
    let (mut nodes, mut edges) = (BTreeSet::new(), Vec::new());
    for value in values.into_iter().flatten() {
        match value {
            Datum::Null => {}
            Datum::Node(id) => drop(nodes.insert(id)),
            Datum::Edge(edge) => edges.push(edge),
            Datum::Path(path) => {
                nodes.extend(path.nodes());
                edges.extend(path.edges.iter().cloned());
            }
            other => return Err(other.mismatch("DELETE", Kinds::ENTITY | Kinds::PATH)),
        }
    }
    for batch in edges.chunks(context.batch_rows()) {
        join(batch.iter().map(|edge| delete_edge_unless_gone(context, edge))).await?;
    }
    for batch in Vec::from_iter(nodes).chunks(context.batch_rows()) {
        join(batch.iter().map(|node| delete_node(context, *node, detach))).await?;
        let mut sweep = Sweep::new(context, EdgePattern::of_deletion(), batch.to_vec());
        while detach && !sweep.is_done() {
            for swept in sweep.page(MAX_BATCH_ROWS).await? {
                delete_edge(context, context.edge_types.unpack(swept.edge))?;
            }
        }
    }
    Ok(())
}

async fn delete_edge_unless_gone(context: &Context, edge: &Arc<Edge>) -> Result<()> {
    match context.is_gone(&Entity::Edge(edge.clone())).await? {
        true => Ok(()),
        false => delete_edge(context, edge.clone()),
    }
}

fn delete_edge(context: &Context, edge: Arc<Edge>) -> Result<()> {
    let entity = Entity::Edge(edge);
    if context.is_deleted(&entity) {
        return Ok(());
    }
    lock(&context.counters).relationships_deleted += 1;
    context.write(&entity, Some(Bytes::new()), None)
}

async fn delete_node(context: &Context, node: EntityId, detach: bool) -> Result<()> {
    let entity = Entity::Node(node);
    if let Some(before) = context.lean_record(&entity).await? {
        lock(&context.counters).nodes_deleted += 1;
        context.write(&entity, Some(before), None)?;
        lock(&context.deleted_alone).extend((!detach).then_some(node));
    }
    Ok(())
}

/// Fails if a node was deleted without its edges. A batch of `IN TRANSACTIONS` calls this before it commits.
pub async fn check_deleted_nodes(context: &Context) -> Result<()> {
    note_connected_nodes(context).await?;
    lock(&context.changes).check_deleted_nodes()
}

/// Finds the deleted nodes that still have edges. A later statement may delete those, so only the commit fails for them.
pub async fn note_connected_nodes(context: &Context) -> Result<()> {
    let mut nodes = mem::take(&mut *lock(&context.deleted_alone));
    nodes.extend(&lock(&context.changes).connected_nodes);
    let mut sweep = Sweep::new(context, EdgePattern::of_deletion(), nodes.clone());
    while !sweep.is_done() {
        if let Some(swept) = sweep.page(MAX_BATCH_ROWS).await?.first() {
            // The other nodes are checked again after the next statement.
            nodes.sort_by_key(|node| *node != swept.from);
            lock(&context.changes).connected_nodes = nodes;
            return Ok(());
        }
    }
    lock(&context.changes).connected_nodes.clear();
    Ok(())
}
