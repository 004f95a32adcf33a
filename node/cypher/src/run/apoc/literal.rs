//! Writes values as the text of Cypher, for `apoc.text.toCypher` and `apoc.export.cypher.*`.

use kotoba_graph::quoting::quoted_if_needed;
use kotoba_graph::value::Value;

use super::options::Config;
use super::subgraph::Element;
use super::text_of;
use crate::datum::{Datum, Map};
use crate::error::Result;
use crate::run::native::Group;
use crate::run::{Boxed, Context, Invocation};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: &[("kotoba.toCypher", |call| Box::pin(to_cypher(call)))],
};

/// Returns labels or a type as a pattern has them, as in `:A:B`.
pub fn names<'a>(labels: impl IntoIterator<Item = &'a String>) -> String {
    labels
        .into_iter()
        .map(|label| format!(":{}", quoted_if_needed(label)))
        .collect()
}

/// The result has no line break, because tools divide a script at a semicolon that ends a line.
fn string(text: &str) -> String {
    let mut literal = String::from('\'');
    for character in text.chars() {
        match character {
            '\\' | '\'' => literal.extend(['\\', character]),
            '\n' => literal += "\\n",
            '\r' => literal += "\\r",
            _ => literal.push(character),
        }
    }
    literal + "'"
}

/// Returns an expression for a value that a property can have. Cypher has none for bytes, so they become a list.
pub fn property(value: &Datum) -> String {
    let function = match (value, value.as_other()) {
        (Datum::String(text), _) => return string(text),
        (Datum::List(list), _) => return list_of(list.iter().map(property)),
        (_, Some(Value::Bytes(bytes))) => return list_of(bytes.iter().map(|byte| byte.cast_signed().to_string())),
        (_, Some(Value::Link(link))) => return string(&link.to_string()),
        (_, Some(Value::Date(_))) => "date",
        (_, Some(Value::Time(_))) => "time",
        (_, Some(Value::LocalTime(_))) => "localtime",
        (_, Some(Value::DateTime(_))) => "datetime",
        (_, Some(Value::LocalDateTime(_))) => "localdatetime",
        (_, Some(Value::Duration(_))) => "duration",
        (_, Some(Value::Uuid(_))) => "uuid",
        (Datum::Map(map), _) => return properties(map.iter()),
        _ => return text_of(value),
    };
    format!("{function}('{}')", text_of(value))
}

pub fn properties<'a>(entries: impl Iterator<Item = (&'a String, &'a Datum)>) -> String {
    map_of(entries.map(|(key, value)| (key, property(value))))
}

pub fn list_of(texts: impl IntoIterator<Item = String>) -> String {
    format!("[{}]", Vec::from_iter(texts).join(","))
}

fn map_of<'a>(entries: impl IntoIterator<Item = (&'a String, String)>) -> String {
    let texts = entries
        .into_iter()
        .map(|(key, text)| format!("{}:{text}", quoted_if_needed(key)));
    format!("{{{}}}", Vec::from_iter(texts).join(","))
}

async fn to_cypher(call: &Invocation<'_>) -> Result<()> {
    let config = Config(call.arguments[1].as_entries());
    let writer = Writer {
        context: call.context,
        config,
        skips_nulls: config.flag("skipNull", false)?,
    };
    let text = writer.value(&call.arguments[0]).await?;
    call.give([text.into()]).await
}

struct Writer<'a> {
    context: &'a Context,
    config: Config<'a>,
    skips_nulls: bool,
}

impl Writer<'_> {
    fn value<'s>(&'s self, value: &'s Datum) -> Boxed<'s, Result<String>> {
        Box::pin(async move {
            self.context.work(1).await;
            match value {
                Datum::List(list) => self.list(list).await,
                Datum::Map(map) => self.map(map).await,
                Datum::Node(_) => self.node(value).await,
                Datum::Edge(_) => self.relationship(value).await,
                Datum::Path(path) => {
                    let mut elements = vec![Datum::Node(path.start)];
                    for (edge, node) in path.edges.iter().zip(path.nodes().skip(1)) {
                        elements.extend([Datum::Edge(edge.clone()), Datum::Node(node)]);
                    }
                    self.list(&elements).await
                }
                _ => Ok(property(value)),
            }
        })
    }

    async fn list(&self, list: &[Datum]) -> Result<String> {
        Ok(list_of(self.all(list.iter().collect()).await?))
    }

    async fn map(&self, map: &Map) -> Result<String> {
        let kept = map.iter().filter(|(key, value)| self.keeps(key, value));
        let (keys, values): (Vec<_>, Vec<_>) = kept.unzip();
        let texts = self.all(values).await?;
        Ok(map_of(keys.into_iter().zip(texts)))
    }

    async fn all(&self, values: Vec<&Datum>) -> Result<Vec<String>> {
        let (mut texts, mut charge) = (Vec::new(), self.context.meter.open());
        for value in values {
            let text = self.value(value).await?;
            charge.add(text.len())?;
            texts.push(text);
        }
        Ok(texts)
    }

    fn keeps(&self, key: &str, value: &Datum) -> bool {
        let lists = |option: &str, wanted: &Datum| {
            let list = self.config.get(option)?.as_elements();
            Some(list.iter().any(|element| element.is_same_key(wanted)))
        };
        let key = Datum::from(key);
        !(self.skips_nulls && value.is_null())
            && lists("keepKeys", &key).unwrap_or(true)
            && lists("keepValues", value).unwrap_or(true)
            && !lists("skipKeys", &key).unwrap_or(false)
            && !lists("skipValues", value).unwrap_or(false)
    }

    async fn node(&self, node: &Datum) -> Result<String> {
        let element = Element::read(self.context, node).await?;
        Ok(format!("({})", self.content("node", &element).await?))
    }

    async fn relationship(&self, relationship: &Datum) -> Result<String> {
        let element = Element::read(self.context, relationship).await?;
        let mut ends = Vec::new();
        for (option, node) in ["start", "end"].into_iter().zip(element.ends.into_iter().flatten()) {
            ends.push(match self.config.text(option)? {
                Some(variable) => format!("({})", quoted_if_needed(variable)),
                None => self.node(&Datum::Node(node)).await?,
            });
        }
        let content = self.content("relationship", &element).await?;
        Ok(ends.join(&format!("-[{content}]->")))
    }

    /// The option names the variable.
    async fn content(&self, option: &str, element: &Element) -> Result<String> {
        let variable = self.config.text(option)?.map(quoted_if_needed).unwrap_or_default();
        let properties = self.map(&element.properties).await?;
        Ok(format!("{variable}{} {properties}", names(&element.names)))
    }
}
