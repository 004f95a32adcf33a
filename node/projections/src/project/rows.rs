//! Projections from the rows of statements: the aggregating function, and `gds.graph.project.cypher`.

use kotoba_algorithms::graph::Orientation;
use kotoba_algorithms::{Node, Supervisor};
use kotoba_graph::value::{Properties, Value};

use super::{add, missing_end, new_name};
use crate::context::Context;
use crate::estimate::Estimate;
use crate::fields::{Fields, list, quoted_list};
use crate::options::{Options, checked_name, elements, float, integer, wrong_type};
use crate::projection::{ALL, ANY, Builder, Cell, Merge, RelationshipProperty, TypeDraft};
use crate::{Error, Page, Result, Row};

struct Receiver<'a> {
    context: &'a Context<'a>,
    builder: Builder<'a>,
    undirected_types: Vec<String>,
    /// A relationship whose node is missing is an error.
    validates: bool,
    is_writable: bool,
}

/// The arguments are the name and the configuration.
pub fn from_aggregation(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(1), "readConcurrency")?;
    let name = new_name(context)?;
    let mut receiver = Receiver::new(context);
    receiver.undirected_types = options.names("undirectedRelationshipTypes", &[])?;
    // An algorithm that needs the incoming relationships finds them itself.
    options.names("inverseIndexedRelationshipTypes", &[])?;
    options.finish()?;
    options.shown.0.remove("sudo");
    let configuration = options.shown.with("query", &context.caller.statement);
    let result = receiver.project(&name, configuration.clone())?;
    let result = result.with("configuration", configuration);
    Ok(result.with("query", &context.caller.statement).into_page())
}

pub fn from_statements(context: &Context) -> Result<Page> {
    let mut receiver = Receiver::new(context);
    let mut options = context.begin(context.argument(3), "readConcurrency")?;
    let name = new_name(context)?;
    receiver.validates = read_options_of_statements(&mut options)?;
    receiver.builder.is_persistent = false;
    let with_statements = |fields: Fields| {
        fields
            .with("nodeQuery", context.argument(1).clone())
            .with("relationshipQuery", context.argument(2).clone())
    };
    let result = receiver.project(&name, with_statements(options.shown))?;
    Ok(with_statements(result).into_page())
}

/// The statements run, and their rows are counted.
pub fn estimate_from_statements(context: &Context) -> Result<Page> {
    read_options_of_statements(&mut context.begin(context.argument(2), "readConcurrency")?)?;
    let [
        mut nodes,
        mut relationships,
        mut node_properties,
        mut relationship_properties,
    ] = [0; 4];
    let properties =
        |row: &Properties, others: &[&str]| row.keys().filter(|key| !others.contains(&key.as_str())).count();
    receive_all(context, |row| {
        match row {
            Row::Node(row) => {
                nodes += 1;
                node_properties = properties(&row, &["id", "labels"]);
            }
            Row::Relationship(row) => {
                relationships += 1;
                relationship_properties = properties(&row, &["source", "target", "type"]);
            }
            Row::Aggregated { .. } => {}
        }
        Ok(())
    })?;
    let of_relationships = TypeDraft::memory(nodes, relationships, relationships, relationship_properties);
    let components = vec![
        ("nodes", Builder::memory_of_nodes(nodes, 1, node_properties)),
        ("relationships", of_relationships),
    ];
    let estimate = Estimate {
        nodes,
        relationships,
        components,
    };
    Ok(estimate.into_page(context))
}

/// Returns whether the relationships are validated. The statement has kept the values of the parameters.
fn read_options_of_statements(options: &mut Options) -> Result<bool> {
    options.take_or("parameters", list::<&str>([]));
    let validates = options.flag("validateRelationships", true)?;
    options.finish().map(|()| validates)
}

/// The statement finds its next rows while the present ones are taken.
fn receive_all(context: &Context, mut take: impl FnMut(Row) -> Result<()>) -> Result<()> {
    context.host.send(Page::WantsRows)?;
    loop {
        let rows = context.host.receive()?;
        if rows.is_empty() {
            return Ok(());
        }
        context.host.send(Page::WantsRows)?;
        let _turn = context.take_turn()?;
        rows.into_iter().try_for_each(&mut take)?;
    }
}

impl<'a> Receiver<'a> {
    fn new(context: &'a Context<'a>) -> Self {
        Receiver {
            context,
            builder: Builder::new(context.host),
            undirected_types: Vec::new(),
            validates: true,
            is_writable: true,
        }
    }

    fn project(mut self, name: &str, configuration: Fields) -> Result<Fields> {
        let context = self.context;
        receive_all(context, |row| self.take(row))?;
        if self.builder.node_count() == 0 {
            return Err(Error::refused("Node-Query returned no nodes"));
        }
        let types = &self.builder.types;
        let unknown = Vec::from_iter(
            self.undirected_types
                .iter()
                .filter(|name| *name != ANY && !types.contains_key(*name)),
        );
        if !unknown.is_empty() {
            return Err(Error::refused(format!(
                "Specified undirectedRelationshipTypes {} were not projected in the graph. Projected types are: {}.",
                quoted_list(unknown),
                quoted_list(types.keys())
            )));
        }
        if types.is_empty() {
            self.draft_of(ALL)?;
        }
        let mut projection = self.builder.finish(&context.job())?;
        projection.is_writable = self.is_writable;
        add(context, name, projection, configuration)
    }

    fn take(&mut self, row: Row) -> Result<()> {
        match row {
            Row::Aggregated {
                source,
                target,
                are_nodes,
                data,
            } => {
                self.is_writable &= are_nodes;
                self.take_aggregated(source, target, data)
            }
            Row::Node(mut row) => {
                let id = integer("id", &required_column(&mut row, "node", "id")?)?;
                let labels = row.remove("labels");
                self.add_node(id, labels, Some(Value::Map(row))).map(drop)
            }
            Row::Relationship(mut row) => {
                let mut pair = [0; 2];
                for (node, end) in pair.iter_mut().zip(["source", "target"]) {
                    let id = integer(end, &required_column(&mut row, "relationship", end)?)?;
                    match self.builder.node_of(id) {
                        Some(found) => *node = found,
                        None if self.validates => return Err(missing_end(end, id)),
                        None => return Ok(()),
                    }
                }
                let type_name = row.remove("type");
                self.add_relationship(pair, type_name, Some(Value::Map(row)))
            }
        }
    }

    fn take_aggregated(&mut self, source: i64, target: Option<i64>, data: Value) -> Result<()> {
        let mut data = Options::of_owned(data)?;
        let [source_labels, target_labels] = both(&mut data, ["sourceNodeLabels", "targetNodeLabels"])?;
        let [source_properties, target_properties] = both(&mut data, ["sourceNodeProperties", "targetNodeProperties"])?;
        let type_name = data.take_unseen("relationshipType");
        let properties = data.take_unseen("relationshipProperties");
        data.finish()?;
        let source = self.add_node(source, source_labels, source_properties)?;
        if let Some(target) = target {
            let target = self.add_node(target, target_labels, target_properties)?;
            self.add_relationship([source, target], type_name, properties)?;
        }
        Ok(())
    }

    /// A node has the labels and properties of the first row that names it.
    fn add_node(&mut self, id: i64, labels: Option<Value>, properties: Option<Value>) -> Result<Node> {
        if let Some(node) = self.builder.node_of(id) {
            return Ok(node);
        }
        if id < 0 {
            return Err(Error::refused(format!(
                "GDS expects node ids to be positive. But got a negative id of `{id}`."
            )));
        }
        let node = self.builder.add_node(id)?;
        let properties = map_of("sourceNodeProperties or targetNodeProperties", properties)?;
        let labels = labels.as_ref().map(elements).unwrap_or_default().iter();
        let mut labels = labels
            .map(|label| checked_name("label", label))
            .collect::<Result<Vec<_>>>()?;
        if labels.is_empty() {
            labels.push(ALL.to_owned());
        }
        for label in labels {
            self.builder.declare_label(&label, properties.keys())?;
            self.builder.add_label(node, &label)?;
        }
        for (key, value) in &properties {
            self.builder.set_property(node, key, Cell::of(value)?)?;
        }
        Ok(node)
    }

    fn add_relationship(&mut self, pair: [Node; 2], type_name: Option<Value>, properties: Option<Value>) -> Result<()> {
        let type_name = type_name.filter(|name| *name != Value::Null);
        let type_name = type_name
            .map(|name| checked_name("relationshipType", &name))
            .transpose()?;
        let properties = map_of("relationshipProperties", properties)?;
        let draft = self.draft_of(type_name.as_deref().unwrap_or(ALL))?;
        for key in properties.keys() {
            if !draft.properties().iter().any(|property| property.name == *key) {
                draft.add_property(RelationshipProperty::transient(key))?;
            }
        }
        draft.add(pair, |_, key| {
            let value = properties.get(key).filter(|value| **value != Value::Null);
            value.map(|value| float(key, value)).transpose()
        })
    }

    fn draft_of(&mut self, type_name: &str) -> Result<&mut TypeDraft> {
        let types = &mut self.builder.types;
        if !types.contains_key(type_name) {
            let is_undirected = self
                .undirected_types
                .iter()
                .any(|name| name == ANY || name == type_name);
            let orientation = if is_undirected {
                Orientation::Undirected
            } else {
                Orientation::Natural
            };
            types.insert(
                type_name.to_owned(),
                TypeDraft::new(self.context.host, orientation, Merge::None)?,
            );
        }
        Ok(types.get_mut(type_name).expect("it was inserted above"))
    }
}

/// Reads an option for the source and that for the target. One without the other is usually a mistake.
fn both(data: &mut Options, names: [&'static str; 2]) -> Result<[Option<Value>; 2]> {
    let [given, missing] = match names.map(|name| data.has(name)) {
        [true, false] => names,
        [false, true] => [names[1], names[0]],
        _ => return Ok(names.map(|name| data.take_unseen(name))),
    };
    Err(Error::refused(format!(
        "The configuration key '{missing}' is missing, but '{given}' is provided. If that is meant, set `{missing}` to `NULL`."
    )))
}

fn map_of(name: &str, value: Option<Value>) -> Result<Properties> {
    match value {
        None => Ok(Properties::new()),
        Some(Value::Map(map)) => Ok(map),
        Some(other) => Err(wrong_type(name, "Map", &other)),
    }
}

fn required_column(row: &mut Properties, kind: &str, name: &str) -> Result<Value> {
    let missing = || Error::refused(format!("Invalid {kind} query, required column(s) not found: '{name}'"));
    row.remove(name).ok_or_else(missing)
}
