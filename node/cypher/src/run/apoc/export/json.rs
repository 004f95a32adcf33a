//! `apoc.export.json.*`, and the JSON text that the other formats use for lists, points and entities.

use kotoba_graph::value::Value;

use super::progress::Progress;
use super::source::Source;
use crate::datum::{Datum, Map, Path};
use crate::error::Result;
use crate::function::field_of_point;
use crate::run::apoc::java_text::{KeyOrder, json_bytes, json_string as quoted};
use crate::run::apoc::literal::list_of;
use crate::run::apoc::options::Config;
use crate::run::apoc::subgraph::Element;
use crate::run::apoc::text_of;
use crate::run::{Boxed, Context, Invocation, Nested};

const LAYOUTS: [&str; 4] = ["JSON_LINES", "ARRAY_JSON", "JSON", "JSON_ID_AS_KEYS"];

/// Returns the JSON of a value that a property can have.
fn property(value: &Datum) -> String {
    match (value, value.as_other()) {
        (Datum::Null | Datum::Boolean(_) | Datum::Integer(_), _) => text_of(value),
        (Datum::Float(float), _) if float.is_finite() => text_of(value),
        (Datum::List(list), _) => list_of(list.iter().map(property)),
        (Datum::Map(map), _) => entries(map, KeyOrder::Fitted),
        (_, Some(Value::Bytes(bytes))) => list_of(bytes.iter().map(|byte| byte.cast_signed().to_string())),
        (_, Some(Value::Vector(vector))) => list_of(vector.texts()),
        (_, Some(Value::Point(point))) => {
            let field = |name: &str| field_of_point(point, name).map(Datum::from).unwrap_or_default();
            let names = match field("latitude") {
                Datum::Null => ["crs", "x", "y", "z"],
                _ => ["crs", "latitude", "longitude", "height"],
            };
            object(names.map(|name| (name, property(&field(name)))))
        }
        _ => quoted(&text_of(value)),
    }
}

/// Returns a value as a cell of CSV or GraphML has it. Only values with parts are JSON there.
pub fn cell(value: &Datum) -> String {
    match (value, value.as_other()) {
        (Datum::List(_) | Datum::Map(_), _) | (_, Some(Value::Bytes(_) | Value::Point(_) | Value::Vector(_))) => {
            property(value)
        }
        _ => text_of(value),
    }
}

fn properties(map: &Map) -> String {
    entries(map, KeyOrder::Grown)
}

fn entries(map: &Map, order: KeyOrder) -> String {
    object(
        order
            .entries(map)
            .into_iter()
            .map(|(key, value)| (key, property(value))),
    )
}

fn object<'a>(entries: impl IntoIterator<Item = (&'a str, String)>) -> String {
    let texts = entries.into_iter().map(|(key, text)| format!("{}:{text}", quoted(key)));
    format!("{{{}}}", Vec::from_iter(texts).join(","))
}

/// Writes values that can contain nodes, relationships and paths.
pub struct Writer<'a> {
    context: &'a Context,
    style: Style,
    /// These are the numbers of the nodes, the relationships and their properties that have been written.
    counts: [usize; 3],
}

#[derive(Clone, Copy)]
pub enum Style {
    /// In a cell of CSV, ids are numbers, and a relationship has only the ids of its ends.
    Cell,
    Document {
        has_node_properties: bool,
        has_relationship_properties: bool,
    },
}

impl<'a> Writer<'a> {
    pub fn new(context: &'a Context, style: Style) -> Self {
        Writer {
            context,
            style,
            counts: [0; 3],
        }
    }

    fn of_documents(context: &'a Context, config: Config) -> Result<Self> {
        let has_node_properties = config.flag("writeNodeProperties", true)?;
        let style = Style::Document {
            has_node_properties,
            has_relationship_properties: config.flag("writeRelationshipProperties", has_node_properties)?,
        };
        Ok(Writer::new(context, style))
    }

    pub fn value<'s>(&'s mut self, value: &'s Datum) -> Boxed<'s, Result<String>> {
        Box::pin(async move {
            self.context.work(1).await;
            self.context.meter.check(value.as_str().map_or(0, json_bytes))?;
            match value {
                Datum::List(list) => Ok(list_of(self.all(list).await?)),
                Datum::Map(map) => {
                    self.context.meter.check(map.keys().map(|key| json_bytes(key)).sum())?;
                    let entries = KeyOrder::Fitted.entries(map);
                    let values = Vec::from_iter(entries.iter().map(|(_, value)| (*value).clone()));
                    let texts = self.all(&values).await?;
                    Ok(object(entries.iter().map(|(key, _)| *key).zip(texts)))
                }
                Datum::Node(_) | Datum::Edge(_) => {
                    let element = Element::read(self.context, value).await?;
                    self.counts[usize::from(!element.is_node())] += 1;
                    self.counts[2] += element.properties.len();
                    self.element(&element).await
                }
                Datum::Path(path) => self.path(path).await,
                _ => {
                    self.counts[2] += 1;
                    Ok(property(value))
                }
            }
        })
    }

    async fn all(&mut self, values: &[Datum]) -> Result<Vec<String>> {
        let (mut texts, mut charge) = (Vec::new(), self.context.meter.open());
        for value in values {
            let text = self.value(value).await?;
            charge.add(text.len())?;
            texts.push(text);
        }
        Ok(texts)
    }

    async fn path(&mut self, path: &Path) -> Result<String> {
        let edges = Vec::from_iter(path.edges.iter().cloned().map(Datum::Edge));
        let nodes = Vec::from_iter(path.nodes().map(Datum::Node));
        let (edges, nodes) = (self.all(&edges).await?, self.all(&nodes).await?);
        if let Style::Cell = self.style {
            let mut edges = edges.into_iter();
            let with_next_edge = |node| [Some(node), edges.next()];
            return Ok(list_of(nodes.into_iter().flat_map(with_next_edge).flatten()));
        }
        let length = edges.len().to_string();
        Ok(object([
            ("length", length),
            ("rels", list_of(edges)),
            ("nodes", list_of(nodes)),
        ]))
    }

    async fn element(&self, element: &Element) -> Result<String> {
        let Style::Document {
            has_node_properties,
            has_relationship_properties,
        } = self.style
        else {
            return Ok(element_in_cell(element));
        };
        let Some(ends) = element.ends else {
            let kind = [("type", quoted("node"))].into_iter();
            return Ok(object(kind.chain(node_fields(element, has_node_properties))));
        };
        let mut fields = vec![
            ("type", quoted("relationship")),
            ("id", quoted(&element.id.to_string())),
            ("label", quoted(&element.names[0])),
        ];
        if has_relationship_properties && !element.properties.is_empty() {
            fields.push(("properties", properties(&element.properties)));
        }
        for (key, node) in ["start", "end"].into_iter().zip(ends) {
            let node = Element::read(self.context, &Datum::Node(node)).await?;
            fields.push((key, object(node_fields(&node, has_node_properties))));
        }
        Ok(object(fields))
    }
}

fn labels(node: &Element) -> String {
    list_of(node.names.iter().map(|label| quoted(label)))
}

fn node_fields(node: &Element, has_properties: bool) -> Vec<(&'static str, String)> {
    let mut fields = vec![("id", quoted(&node.id.to_string()))];
    if !node.names.is_empty() {
        fields.push(("labels", labels(node)));
    }
    if has_properties && !node.properties.is_empty() {
        fields.push(("properties", properties(&node.properties)));
    }
    fields
}

fn element_in_cell(element: &Element) -> String {
    let mut fields = vec![("id", element.id.to_string())];
    match element.ends {
        None => fields.push(("labels", labels(element))),
        Some([start, end]) => fields.extend([
            ("type", quoted(&element.names[0])),
            ("start", start.to_signed_short().to_string()),
            ("end", end.to_signed_short().to_string()),
        ]),
    }
    fields.push(("properties", properties(&element.properties)));
    object(fields)
}

pub async fn of_graph(call: &Invocation<'_>, config: Config<'_>, source: &Source) -> Result<()> {
    let layout = config.choice("jsonFormat", &LAYOUTS)?;
    let (before, between_kinds, after) = match layout {
        "JSON_LINES" => ("", None, ""),
        "ARRAY_JSON" => ("[", None, "]"),
        "JSON" => (r#"{"nodes":["#, Some(r#"],"rels":["#), "]}"),
        _ => (r#"{"nodes":{"#, Some(r#"},"rels":{"#), "}}"),
    };
    let separator = if layout == "JSON_LINES" { "\n" } else { "," };
    let writer = Writer::of_documents(call.context, config)?;
    let mut progress = Progress::in_one_row(call, source.description()).await;
    progress.write(before)?;
    let mut pages = source.pages(call.context);
    while let Some(page) = pages.next(call.context).await? {
        for element in &page {
            let is_first_relationship = !element.is_node() && progress.relationships == 0;
            match between_kinds {
                Some(text) if is_first_relationship => progress.write(text)?,
                _ if progress.rows > 0 => progress.write(separator)?,
                _ => {}
            }
            if layout == "JSON_ID_AS_KEYS" {
                progress.write(&format!(r#""{}":"#, element.id))?;
            }
            progress.write(&writer.element(element).await?)?;
            progress.count(element);
        }
    }
    if progress.relationships == 0 {
        progress.write(between_kinds.unwrap_or_default())?;
    }
    progress.write(after)?;
    progress.give_text(true).await
}

pub async fn of_statement(call: &Invocation<'_>, config: Config<'_>) -> Result<()> {
    let (before, separator, after) = match config.choice("jsonFormat", &LAYOUTS)? {
        "ARRAY_JSON" => ("[", ",", "]"),
        _ => ("", "\n", ""),
    };
    let statement = Nested::compile_reading(call, call.text(0)?, config.map("params")?).await?;
    let names = &statement.plan.names;
    let mut writer = Writer::of_documents(call.context, config)?;
    let mut progress = Progress::in_one_row(call, format!("statement: cols({})", names.len())).await;
    progress.write(before)?;
    let mut pages = statement.rows(call.context);
    while let Some(rows) = pages.next().await? {
        for row in rows {
            let values = Vec::from_iter(names.iter().map(|name| row.get(name).cloned().unwrap_or_default()));
            let texts = writer.all(&values).await?;
            if progress.rows > 0 {
                progress.write(separator)?;
            }
            progress.write(&object(names.iter().map(String::as_str).zip(texts)))?;
            progress.rows += 1;
        }
    }
    progress.write(after)?;
    [progress.nodes, progress.relationships, progress.properties] = writer.counts;
    progress.give_text(true).await
}
