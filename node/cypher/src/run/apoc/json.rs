//! Reading and writing JSON: `apoc.convert.*` and `apoc.load.json`.

use kotoba_graph::id::EntityId;

use super::java_text::{KeyOrder, json_bytes, json_string};
use super::json_document::Documents;
use super::json_path::JsonPath;
use super::options::Config;
use super::{failure, text_of};
use crate::changes::Entity;
use crate::datum::{Datum, Kinds, Map};
use crate::error::Result;
use crate::function::{Arguments, NativeFunction, field_of_point};
use crate::run::native::Group;
use crate::run::{Boxed, Context, Invocation, NativeProcedure, Reply, Request, TextRequest, entries};

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: PROCEDURES,
};

/// A file may take this part of the limit for one value. Its values take several times as much as its text.
const FILE_PART: usize = 4;

/// Inside a path, APOC writes the fields of nodes and relationships in this order.
const FIELDS_IN_PATH: [&str; 7] = ["start", "end", "id", "label", "type", "properties", "labels"];

const FUNCTIONS: &[NativeFunction] = &[
    NativeFunction::strict("apoc.convert.fromJsonList", |a| from_json(a, Kinds::LIST)),
    NativeFunction::strict("apoc.convert.fromJsonMap", |a| from_json(a, Kinds::MAP)),
    NativeFunction::strict("apoc.json.path", |a| from_json(a, Kinds::ANY)),
];

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.load.jsonArray", |call| Box::pin(load_array(call))),
    ("apoc.load.jsonParams", |call| Box::pin(load_objects(call))),
    ("kotoba.toJson", |call| Box::pin(to_json(call, KeyOrder::Grown))),
    ("kotoba.toJsonInFittedOrder", |call| {
        Box::pin(to_json(call, KeyOrder::Fitted))
    }),
];

fn from_json(arguments: &Arguments, wanted: Kinds) -> Result<Datum> {
    let mut documents = Documents::new(arguments.text(0));
    let Some(document) = documents.read(arguments.meter)? else {
        return Ok(Datum::Null);
    };
    if !documents.rest().is_empty() {
        return Err(failure("the text must be exactly one JSON value"));
    }
    let path = JsonPath::new(arguments.text(1), arguments.get(2))?;
    let value = path.select(document, arguments.meter)?;
    arguments.meter.check_value(value.converted_bytes())?;
    if !value.kind().meets(wanted) {
        return Err(failure(format!("the JSON value is {}, not {wanted}", value.kind())));
    }
    Ok(value)
}

async fn load_array(call: &Invocation<'_>) -> Result<()> {
    if call.arguments[0].is_null() {
        return Ok(());
    }
    let mut documents = read(call, &Map::new(), None).await?;
    let path = path_of(&call.arguments[1..])?;
    while let Some(selected) = next_document(call, &mut documents, &path).await? {
        match selected.as_elements() {
            objects @ [Datum::Map(_), ..] => {
                for object in objects {
                    call.give([object.clone()]).await?;
                }
            }
            [] if selected.kind() == Kinds::LIST => {}
            _ => call.give([selected]).await?,
        }
    }
    Ok(())
}

async fn load_objects(call: &Invocation<'_>) -> Result<()> {
    if call.arguments[0].is_null() {
        return Ok(());
    }
    let mut documents = read(call, call.arguments[1].as_entries(), call.arguments[2].as_str()).await?;
    let path = path_of(&call.arguments[3..])?;
    while let Some(selected) = next_document(call, &mut documents, &path).await? {
        match selected.as_elements() {
            objects @ ([] | [Datum::Map(_), ..]) => {
                for object in objects {
                    call.give([object.clone()]).await?;
                }
            }
            _ => call.give([Datum::map_of([("result", selected)])]).await?,
        }
    }
    Ok(())
}

async fn read(call: &Invocation<'_>, headers: &Map, payload: Option<&str>) -> Result<Documents> {
    let request = TextRequest {
        url: call.text(0)?.to_owned(),
        headers: headers
            .iter()
            .map(|(name, value)| (name.clone(), text_of(value)))
            .collect(),
        payload: payload.map(str::to_owned),
        max_bytes: call.context.meter.limit() / FILE_PART,
    };
    let Reply::Text(text) = call.context.ask(Request::ReadText(Box::new(request))).await else {
        unreachable!("the reply fits its request")
    };
    call.context.meter.check(text.len())?;
    Ok(Documents::new(&text))
}

/// Returns the path of two arguments: its text, and the map with its options.
fn path_of(arguments: &[Datum]) -> Result<JsonPath<'_>> {
    let options = Config(arguments[1].as_entries()).get("pathOptions");
    JsonPath::new(
        arguments[0].as_str().unwrap_or_default(),
        options.unwrap_or(&Datum::Null),
    )
}

/// A file can hold several documents, for example one in each line.
async fn next_document(call: &Invocation<'_>, documents: &mut Documents, path: &JsonPath<'_>) -> Result<Option<Datum>> {
    let meter = &call.context.meter;
    let bytes_before = documents.rest().len();
    let Some(document) = documents.read(meter)? else {
        return Ok(None);
    };
    let bytes_read = bytes_before - documents.rest().len();
    call.context.work_on(bytes_read).await;
    path.select(document, meter)?.charged(meter).map(Some)
}

async fn to_json(call: &Invocation<'_>, order: KeyOrder) -> Result<()> {
    let mut writer = Writer {
        context: call.context,
        order,
        is_in_path: false,
        text: String::new(),
    };
    writer.value(&call.arguments[0]).await?;
    call.give([writer.text.into()]).await
}

struct Writer<'a> {
    context: &'a Context,
    order: KeyOrder,
    is_in_path: bool,
    text: String,
}

impl Writer<'_> {
    fn value<'s>(&'s mut self, value: &'s Datum) -> Boxed<'s, Result<()>> {
        Box::pin(async move {
            self.context.work(1).await;
            self.context
                .meter
                .check(self.text.len() + value.as_str().map_or(0, json_bytes))?;
            match value {
                Datum::Null => self.text += "null",
                Datum::Boolean(_) | Datum::Integer(_) => self.text += &text_of(value),
                Datum::Float(float) if float.is_finite() => self.text += &text_of(value),
                Datum::List(list) => self.list(list).await?,
                Datum::Map(map) => self.object(self.order.entries(map)).await?,
                Datum::Node(_) | Datum::Edge(_) => {
                    let fields = self.fields_of(value).await?;
                    let order = std::mem::replace(&mut self.order, KeyOrder::Grown);
                    self.fields(&fields).await?;
                    self.order = order;
                }
                Datum::Path(path) => {
                    let mut elements = vec![Datum::Node(path.start)];
                    for (edge, node) in path.edges.iter().zip(path.nodes().skip(1)) {
                        elements.extend([Datum::Edge(edge.clone()), Datum::Node(node)]);
                    }
                    self.is_in_path = true;
                    self.list(&elements).await?;
                    self.is_in_path = false;
                }
                _ if let Some(vector) = value.as_vector() => {
                    self.list(Datum::from(vector.to_list()).as_elements()).await?
                }
                _ => match point_entries(value) {
                    Some(entries) => self.fields(&entries).await?,
                    None => self.text += &json_string(&text_of(value)),
                },
            }
            Ok(())
        })
    }

    async fn list(&mut self, list: &[Datum]) -> Result<()> {
        self.text.push('[');
        for (position, element) in list.iter().enumerate() {
            self.text.extend((position > 0).then_some(','));
            self.value(element).await?;
        }
        self.text.push(']');
        Ok(())
    }

    async fn fields(&mut self, fields: &[(&str, Datum)]) -> Result<()> {
        self.object(fields.iter().map(|(key, value)| (*key, value)).collect())
            .await
    }

    async fn object(&mut self, entries: Vec<(&str, &Datum)>) -> Result<()> {
        self.text.push('{');
        for (position, (key, value)) in entries.into_iter().enumerate() {
            self.text.extend((position > 0).then_some(','));
            self.context.meter.check(self.text.len() + json_bytes(key))?;
            self.text += &format!("{}:", json_string(key));
            self.value(value).await?;
        }
        self.text.push('}');
        Ok(())
    }

    /// Returns the fields of a node or a relationship. Labels and properties are left out if there are none.
    async fn fields_of(&self, entity: &Datum) -> Result<Vec<(&'static str, Datum)>> {
        let id_of = |id: EntityId| ("id", Datum::from(id.to_short().to_string()));
        let mut fields = match entity {
            Datum::Edge(edge) => vec![
                id_of(edge.id),
                ("type", "relationship".into()),
                ("label", edge.locator.edge_type.as_str().into()),
                ("start", Datum::Node(edge.locator.source)),
                ("end", Datum::Node(edge.locator.target)),
            ],
            _ => {
                let node = Entity::Node(entity.as_node().expect("the caller gives a node or an edge"));
                let record = self.context.live_record(&node).await?;
                let labels = node
                    .decode(&record)?
                    .labels
                    .iter()
                    .map(|label| Datum::from(*label))
                    .collect();
                vec![id_of(node.id()), ("type", "node".into()), ("labels", labels)]
            }
        };
        fields.push(("properties", entries(self.context, entity).await?.into_owned().into()));
        let is_empty = |value: &Datum| match value {
            Datum::List(labels) => labels.is_empty(),
            Datum::Map(properties) => properties.is_empty(),
            _ => false,
        };
        fields.retain(|(_, value)| !is_empty(value));
        if self.is_in_path {
            fields.sort_by_key(|(key, _)| FIELDS_IN_PATH.iter().position(|own| own == key));
        }
        Ok(fields)
    }
}

/// Returns the fields of a point. The third coordinate of a point with two is null.
fn point_entries(value: &Datum) -> Option<[(&'static str, Datum); 4]> {
    let Some(kotoba_graph::value::Value::Point(point)) = value.as_other() else {
        return None;
    };
    let field = |name: &str| field_of_point(point, name).map(Datum::from).unwrap_or_default();
    let names = match field("latitude") {
        Datum::Null => ["crs", "x", "y", "z"],
        _ => ["crs", "latitude", "longitude", "height"],
    };
    Some(names.map(|name| (name, field(name))))
}
