//! The procedures and functions of Neo4j's Graph Data Science library, as far as they run in the statement.
//!
//! The crate `kotoba-projections` does the work of a procedure as a job, possibly on another member. The statement sends the
//! arguments, and takes the pages of the job: it gives their rows, commits their writes, or sends rows of its own.

mod conditions;
mod job;
mod projector;
mod similarity;
mod write;

use std::sync::Arc;

use kotoba_graph::id::EntityId;
use kotoba_graph::record::Locator;
use kotoba_graph::value::{Properties, Value};
use kotoba_projections::{Call, Page, UNUSED_LABELS, UNUSED_TYPES};

use self::job::{Job, value_of};
pub use self::projector::Projector;
pub use self::similarity::FUNCTIONS;
use self::write::Writer;
use super::{Context, Invocation, NativeProcedure, lock, prefetch};
use crate::builtin::Mode;
use crate::changes::Entity;
use crate::datum::{Datum, Edge, Path};
use crate::error::Result;
use crate::mention::{MAX_MENTIONS, Mentioned};

/// All procedures that run as jobs have this code.
pub const PROCEDURE: NativeProcedure = |call| Box::pin(run(call));

/// The statement builds an output with one of these names from the ids and the costs of its row.
const PATH_OUTPUTS: [&str; 2] = ["path", "route"];

async fn run(call: &Invocation<'_>) -> Result<()> {
    let mut writer = (call.builtin.mode == Mode::Write)
        .then(|| Writer::new(call))
        .transpose()?;
    let mut job = Job::start(call.context, request_of(call)?).await;
    if call.builtin.name.starts_with("gds.graph.project.cypher") {
        projector::send_statements(call, &mut job).await?;
    }
    while let Some(page) = job.next_page().await {
        match (page, &mut writer) {
            (Page::Rows { names, rows }, _) => give(call, &names, rows, writer.as_ref()).await?,
            (page, Some(writer)) => writer.commit(&page).await?,
            (_, None) => return Err(call.failure("its job has sent a page that it should not have")),
        }
    }
    Ok(())
}

fn request_of(call: &Invocation<'_>) -> Result<Call> {
    let mut arguments = Vec::new();
    for (argument, input) in call.arguments.iter().zip(&call.builtin.inputs) {
        let mut argument = argument.clone();
        // The values of the parameters stay here, because the statements and filters that use them are bound here.
        if let Some(parameters) = argument
            .as_entries()
            .get("parameters")
            .filter(|_| input.name == "configuration")
        {
            let names = parameters.as_entries().keys().map(|name| Datum::from(name.as_str()));
            let mut options = argument.as_entries().clone();
            options.insert("parameters".to_owned(), names.collect());
            argument = options.into();
        }
        arguments.push(value_of(&argument)?);
    }
    Ok(Call {
        procedure: call.builtin.name.to_owned(),
        arguments,
        conditions: conditions::of(call)?,
        outputs: call.used_outputs().map(str::to_owned).collect(),
    })
}

async fn give(
    call: &Invocation<'_>,
    names: &[String],
    rows: Vec<Vec<Value>>,
    writer: Option<&Writer<'_>>,
) -> Result<()> {
    let outputs = &call.builtin.outputs;
    let positions = Vec::from_iter(
        outputs
            .iter()
            .map(|output| names.iter().position(|name| *name == output.name)),
    );
    let path_name = call.used_outputs().find(|name| PATH_OUTPUTS.contains(name));
    let path_position = path_name.and_then(|name| outputs.iter().position(|output| output.name == name));
    for mut values in rows {
        note_unused_names(call.context, names, &values);
        let mut take = |position: usize| Datum::from(std::mem::replace(&mut values[position], Value::Null));
        let mut row = Vec::from_iter(
            positions
                .iter()
                .map(|position| position.map(&mut take).unwrap_or_default()),
        );
        if let Some(writer) = writer {
            for (value, output) in row.iter_mut().zip(outputs) {
                *value = writer.output(&output.name).unwrap_or_else(|| value.clone());
            }
        }
        if let Some(path_position) = path_position {
            let named = |name: &str| {
                outputs
                    .iter()
                    .position(|output| output.name == name)
                    .map(|position| &row[position])
            };
            let path = virtual_path(call.context, ["nodeIds", "costs", "index"].map(named)).await?;
            row[path_position] = path;
        }
        call.give(row).await?;
    }
    Ok(())
}

/// A projection of a label or type that nothing has is empty. Its client is warned, because the name may be misspelt.
fn note_unused_names(context: &Context, fields: &[String], values: &[Value]) {
    for (field, value) in fields.iter().zip(values) {
        let (what, names) = match (field.as_str(), value) {
            (UNUSED_LABELS, Value::List(names)) => (Mentioned::Label, names),
            (UNUSED_TYPES, Value::List(names)) => (Mentioned::RelationshipType, names),
            _ => continue,
        };
        let mut unused = lock(&context.unused_names);
        for name in names {
            if let Value::String(name) = name
                && unused.len() < MAX_MENTIONS
            {
                unused.insert((what, name.clone()));
            }
        }
    }
}

/// Returns the node for which `id()` would give this number.
///
/// A small number, as in a generated graph, is also the stored form of the id of some unrelated node. It names no node here.
fn node_with_id(number: i64) -> Option<EntityId> {
    EntityId::from_signed_short(number).filter(|id| id.to_signed_short() == number)
}

/// Connects some nodes by virtual relationships. The path is null if one of them does not exist in the database.
async fn virtual_path(context: &Context, [ids, costs, index]: [Option<&Datum>; 3]) -> Result<Datum> {
    let ids = ids.map(Datum::as_elements).unwrap_or_default();
    let nodes = Vec::from_iter(ids.iter().filter_map(|id| node_with_id(id.as_integer()?)));
    for chunk in nodes.chunks(context.batch_rows()) {
        prefetch(context, &Vec::from_iter(chunk.iter().copied().map(Datum::Node))).await?;
        for node in chunk {
            if context.lean_record(&Entity::Node(*node)).await?.is_none() {
                return Ok(Datum::Null);
            }
        }
    }
    let Some(&start) = nodes.first().filter(|_| nodes.len() == ids.len()) else {
        return Ok(Datum::Null);
    };
    let edge_type = index
        .and_then(Datum::as_integer)
        .map_or("NEXT".to_owned(), |index| format!("PATH_{index}"));
    let costs = costs.map(Datum::as_elements).unwrap_or_default();
    let mut graph = lock(&context.virtual_graph);
    let mut edges = Vec::new();
    for (step, pair) in nodes.windows(2).enumerate() {
        let locator = Locator {
            edge_type: edge_type.clone(),
            source: pair[0],
            target: pair[1],
        };
        let edge = Arc::new(Edge {
            id: graph.next_id(),
            locator,
        });
        let cost_to = |step: usize| costs.get(step).and_then(Datum::as_float);
        let cost = cost_to(step + 1)
            .zip(cost_to(step))
            .map(|(after, before)| after - before);
        let properties = Properties::from_iter(cost.map(|cost| ("cost".to_owned(), Value::Float(cost))));
        graph.add(Entity::Edge(edge.clone()).encode(Default::default(), properties)?)?;
        edges.push(edge);
    }
    Ok(Path { start, edges }.into())
}
