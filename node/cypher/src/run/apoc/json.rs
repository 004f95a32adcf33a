//! Reading and writing JSON: `apoc.convert.*` and `apoc.load.json`.

use std::cell::Cell;
use std::fmt;

use kotoba_graph::id::EntityId;
use serde::de::{self, DeserializeSeed, MapAccess, SeqAccess, Visitor};
use serde_json::json;

use super::json_path::select;
use super::lenient_json::to_strict_json;
use super::options::Config;
use super::{failure, text_of};
use crate::changes::Entity;
use crate::datum::{Datum, Kinds, Map};
use crate::error::Result;
use crate::function::{Arguments, NativeFunction, field_of_point};
use crate::meter::Meter;
use crate::run::native::Group;
use crate::run::{Boxed, Context, Invocation, NativeProcedure, Reply, Request, TextRequest, entries};

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: PROCEDURES,
};

/// A file may take this part of the limit for one value. Its values take several times as much as its text.
const FILE_PART: usize = 4;

const FUNCTIONS: &[NativeFunction] = &[
    NativeFunction::strict("apoc.convert.fromJsonList", |a| from_json(a, Kinds::LIST)),
    NativeFunction::strict("apoc.convert.fromJsonMap", |a| from_json(a, Kinds::MAP)),
    NativeFunction::strict("apoc.json.path", |a| from_json(a, Kinds::ANY)),
];

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.load.jsonArray", |call| Box::pin(load_array(call))),
    ("apoc.load.jsonParams", |call| Box::pin(load_objects(call))),
    ("kotoba.toJson", |call| Box::pin(to_json(call))),
];

fn from_json(arguments: &Arguments, wanted: Kinds) -> Result<Datum> {
    let strict = to_strict_json(arguments.text(0));
    let document = match parse_first(&strict, arguments.meter)? {
        None => return Ok(Datum::Null),
        Some((document, "")) => document,
        Some(_) => return Err(failure("the text must be exactly one JSON value")),
    };
    let value = select(document, arguments.text(1), arguments.get(2))?;
    if !value.kind().meets(wanted) {
        return Err(failure(format!("the JSON value is {}, not {wanted}", value.kind())));
    }
    Ok(value)
}

async fn load_array(call: &Invocation<'_>) -> Result<()> {
    if call.arguments[0].is_null() {
        return Ok(());
    }
    let text = read(call, &Map::new(), None).await;
    let mut rest = &text?[..];
    while let Some(selected) = next_document(call, &mut rest, &call.arguments[1..]).await? {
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
    let text = read(call, call.arguments[1].as_entries(), call.arguments[2].as_str()).await;
    let mut rest = &text?[..];
    while let Some(selected) = next_document(call, &mut rest, &call.arguments[3..]).await? {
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

async fn read(call: &Invocation<'_>, headers: &Map, payload: Option<&str>) -> Result<String> {
    let request = TextRequest {
        url: call.text(0)?.to_owned(),
        headers: headers
            .iter()
            .map(|(name, value)| (name.clone(), text_of(value)))
            .collect(),
        payload: payload.map(str::to_owned),
        max_bytes: call.context.meter.limit() / FILE_PART,
    };
    match call.context.ask(Request::ReadText(Box::new(request))).await {
        Reply::Text(text) => call.context.meter.check(text.len()).map(|()| text),
        _ => unreachable!("the reply fits its request"),
    }
}

/// A file can hold several documents, for example one in each line. `selection` has the path and the options.
async fn next_document(call: &Invocation<'_>, rest: &mut &str, selection: &[Datum]) -> Result<Option<Datum>> {
    let Some((document, after)) = parse_first(rest, &call.context.meter)? else {
        return Ok(None);
    };
    call.context.work_on(rest.len() - after.len()).await;
    *rest = after;
    let options = Config(selection[1].as_entries()).get("pathOptions");
    let path = selection[0].as_str().unwrap_or_default();
    let selected = select(document, path, options.unwrap_or(&Datum::Null))?;
    selected.charged(&call.context.meter).map(Some)
}

/// Returns the first value of a text, and the text after it.
fn parse_first<'t>(text: &'t str, meter: &Meter) -> Result<Option<(Datum, &'t str)>> {
    let malformed = |error: serde_json::Error| failure(format!("the text is not valid JSON: {error}"));
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<de::IgnoredAny>();
    if values.next().transpose().map_err(malformed)?.is_none() {
        return Ok(None);
    }
    let (first, rest) = text.split_at(values.byte_offset());
    let bytes_left = Cell::new(meter.limit());
    match Parsing(&bytes_left).deserialize(&mut serde_json::Deserializer::from_str(first)) {
        Ok(value) => Ok(Some((value, rest.trim_start()))),
        Err(_) if bytes_left.get() == 0 => Err(meter.exceeded()),
        Err(error) => Err(malformed(error)),
    }
}

/// Builds a value, and fails when that has used up some bytes.
#[derive(Clone, Copy)]
struct Parsing<'a>(&'a Cell<usize>);

impl<'de> DeserializeSeed<'de> for Parsing<'_> {
    type Value = Datum;

    fn deserialize<D: de::Deserializer<'de>>(self, input: D) -> Result<Datum, D::Error> {
        let before = self.0.get();
        let value = input.deserialize_any(self)?;
        self.0.set(before.saturating_sub(value.converted_bytes()));
        if self.0.get() == 0 {
            return Err(de::Error::custom("the value is too large"));
        }
        Ok(value)
    }
}

impl<'de> Visitor<'de> for Parsing<'_> {
    type Value = Datum;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Datum, E> {
        Ok(Datum::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Datum, E> {
        Ok(Datum::Boolean(value))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Datum, E> {
        Ok(Datum::Integer(value))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Datum, E> {
        Ok(i64::try_from(value).map_or(Datum::Float(value as f64), Datum::Integer))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Datum, E> {
        Ok(Datum::Float(value))
    }

    fn visit_str<E>(self, value: &str) -> Result<Datum, E> {
        Ok(value.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Datum, A::Error> {
        std::iter::from_fn(|| elements.next_element_seed(self).transpose()).collect()
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Datum, A::Error> {
        let mut all = Vec::new();
        while let Some(key) = entries.next_key()? {
            all.push((key, entries.next_value_seed(self)?));
        }
        Ok(Map::from_iter(all).into())
    }
}

async fn to_json(call: &Invocation<'_>) -> Result<()> {
    let mut writer = Writer {
        context: call.context,
        text: String::new(),
    };
    writer.value(&call.arguments[0]).await?;
    call.give([writer.text.into()]).await
}

struct Writer<'a> {
    context: &'a Context,
    text: String,
}

impl Writer<'_> {
    fn value<'s>(&'s mut self, value: &'s Datum) -> Boxed<'s, Result<()>> {
        Box::pin(async move {
            self.context.work(1).await;
            self.context.meter.check(self.text.len())?;
            match value {
                Datum::Null => self.text += "null",
                Datum::Boolean(_) | Datum::Integer(_) => self.text += &text_of(value),
                Datum::Float(float) if float.is_finite() => self.text += &text_of(value),
                Datum::List(list) => self.list(list).await?,
                Datum::Map(map) => self.object(map).await?,
                Datum::Node(_) | Datum::Edge(_) => {
                    let described = self.described(value).await?;
                    self.value(&described).await?;
                }
                Datum::Path(path) => {
                    let mut elements = vec![Datum::Node(path.start)];
                    for (edge, node) in path.edges.iter().zip(path.nodes().skip(1)) {
                        elements.extend([Datum::Edge(edge.clone()), Datum::Node(node)]);
                    }
                    self.list(&elements).await?;
                }
                _ if let Some(vector) = value.as_vector() => {
                    self.list(Datum::from(vector.to_list()).as_elements()).await?
                }
                _ => match point_entries(value) {
                    Some(entries) => self.object(&entries).await?,
                    None => self.text += &json!(text_of(value)).to_string(),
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

    async fn object(&mut self, map: &Map) -> Result<()> {
        self.text.push('{');
        for (position, (key, value)) in map.iter().enumerate() {
            self.text.extend((position > 0).then_some(','));
            self.text += &format!("{}:", json!(key));
            self.value(value).await?;
        }
        self.text.push('}');
        Ok(())
    }

    async fn described(&self, entity: &Datum) -> Result<Datum> {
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
        Ok(Map::from_iter(fields.into_iter().map(|(key, value)| (key.to_owned(), value))).into())
    }
}

fn point_entries(value: &Datum) -> Option<Map> {
    let Some(kotoba_graph::value::Value::Point(point)) = value.as_other() else {
        return None;
    };
    let field = |name: &str| Some((name.to_owned(), field_of_point(point, name)?.into()));
    let names = match field("latitude") {
        Some(_) => ["crs", "longitude", "latitude", "height"],
        None => ["crs", "x", "y", "z"],
    };
    Some(names.into_iter().filter_map(field).collect())
}
