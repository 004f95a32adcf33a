//! `gds.collapsePath.mutate`, which adds a relationship between the ends of the paths that have some sequences of types.

use kotoba_algorithms::graph::{Adjacency, Orientation, PathCollapse};
use kotoba_graph::value::Value;

use super::relationships::type_named;
use crate::context::Context;
use crate::fields::Fields;
use crate::memory::Reservation;
use crate::options::names;
use crate::projection::{ANY, Merge, Projection, TypeDraft, View};
use crate::{Error, Page, Result};

pub fn mutate(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(1), "concurrency")?;
    let labels = options.names("nodeLabels", &[ANY])?;
    let types = options.names("relationshipTypes", &[ANY])?;
    let templates = options.required("pathTemplates")?;
    let new_name = options.required_name("mutateRelationshipType")?;
    let allows_loops = options.flag("allowSelfLoops", false)?;
    options.finish()?;
    let (key, seen) = context.get(&context.graph_name()?)?;
    seen.check_new_type(&new_name)?;
    let view = View::new(context.host, seen.clone(), &labels)?;
    let collapse = PathCollapse {
        node_count: seen.ids.len(),
        templates: &read_templates(&seen, &seen.types_named(&types)?, &templates)?,
        nodes: view.subset(),
        allows_loops,
    };

    let job = context.job();
    let mut draft = TypeDraft::new(context.host, Orientation::Natural, Merge::None)?;
    let reservation = Reservation::of(context.host, collapse.memory())?;
    collapse.run(&job, |pair| draft.add(pair, |_, _| Ok(None)))?;
    drop(reservation);
    let collapsed = draft.finish(seen.ids.len(), &job)?;
    let result = Fields::default()
        .with("relationshipsWritten", collapsed.count())
        .with("preProcessingMillis", 0_usize)
        .with("computeMillis", context.milliseconds_since(context.began))
        .with("mutateMillis", 0_usize)
        .with("configuration", options.shown);
    context.change(&key, &seen, |projection| {
        projection.check_new_type(&new_name)?;
        projection.types.insert(new_name, collapsed);
        Ok(())
    })?;
    Ok(result.into_page())
}

/// `selected` has the names of the types that the templates may use, in ascending order.
fn read_templates<'a>(
    projection: &'a Projection,
    selected: &[String],
    templates: &Value,
) -> Result<Vec<Vec<&'a Adjacency>>> {
    let step = |name: &String| {
        let of_type = type_named(projection, name)?;
        if selected.binary_search(name).is_err() {
            return Err(Error::refused(format!(
                "The type `{name}` of `pathTemplates` is not among the `relationshipTypes`."
            )));
        }
        Ok(&of_type.graph)
    };
    let has_elements = |value: &Value| matches!(value, Value::List(elements) if !elements.is_empty());
    match templates {
        Value::List(templates) if !templates.is_empty() && templates.iter().all(has_elements) => {
            let steps = |template| names("pathTemplates", template)?.iter().map(step).collect();
            templates.iter().map(steps).collect()
        }
        _ => Err(Error::refused(
            "`pathTemplates` must be a list of lists of types, such as [['KNOWS', 'KNOWS']], and none may be empty.",
        )),
    }
}
