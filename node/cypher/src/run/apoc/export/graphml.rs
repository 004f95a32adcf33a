//! `apoc.export.graphml.*`.

use super::json;
use super::progress::Progress;
use super::source::{Census, Shape, Source};
use crate::datum::Kinds;
use crate::error::Result;
use crate::run::Invocation;
use crate::run::apoc::options::Config;
use crate::run::apoc::subgraph::Element;

const PROLOGUE: &str = concat!(
    "<?xml version='1.0' encoding='UTF-8'?>\n",
    r#"<graphml xmlns="http://graphml.graphdrawing.org/xmlns" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" "#,
    r#"xsi:schemaLocation="http://graphml.graphdrawing.org/xmlns http://graphml.graphdrawing.org/xmlns/1.0/graphml.xsd">"#,
    "\n",
);

/// XML 1.0 cannot hold these characters, not even as references.
fn is_forbidden(character: char) -> bool {
    matches!(character, '\0'..='\x08' | '\x0b' | '\x0c' | '\x0e'..='\x1f' | '\u{fffe}' | '\u{ffff}')
}

/// A parser would turn a literal carriage return into a line feed.
fn content(text: &str) -> String {
    let text = text.replace('&', "&amp;").replace('<', "&lt;");
    text.replace("]]>", "]]&gt;").replace('\r', "&#13;")
}

/// A parser would turn literal tabs and line feeds in an attribute into spaces.
fn attribute(text: &str) -> String {
    let text = content(text).replace('"', "&quot;");
    text.replace('\t', "&#9;").replace('\n', "&#10;")
}

fn type_name(kinds: Kinds) -> &'static str {
    match kinds {
        Kinds::BOOLEAN => "boolean",
        Kinds::INTEGER => "long",
        Kinds::FLOAT => "double",
        _ => "string",
    }
}

/// Returns the name of the XML element, and the key that has the labels or the type.
fn vocabulary(of_nodes: bool) -> (&'static str, &'static str) {
    if of_nodes {
        ("node", "labels")
    } else {
        ("edge", "label")
    }
}

fn keys(census: &Census, of_nodes: bool, has_types: bool) -> String {
    let (tag, key_of_names) = vocabulary(of_nodes);
    let mut shapes = census.properties.clone();
    if !census.names.is_empty() {
        shapes.entry(key_of_names.to_owned()).or_insert(Shape {
            values: Kinds::STRING,
            elements: Kinds::NONE,
        });
    }
    let declaration = |(key, shape): (String, Shape)| {
        let key = attribute(&key);
        let mut text = format!(r#"<key id="{key}" for="{tag}" attr.name="{key}""#);
        if has_types {
            text += &format!(r#" attr.type="{}""#, type_name(shape.values));
        }
        if has_types && shape.values == Kinds::LIST {
            text += &format!(r#" attr.list="{}""#, type_name(shape.elements));
        }
        text + "/>\n"
    };
    shapes.into_iter().map(declaration).collect()
}

fn line_of(element: &Element, census: &Census) -> String {
    let (tag, key_of_names) = vocabulary(element.is_node());
    let (mut line, names) = match element.ends {
        None => {
            let labels = String::from_iter(element.names.iter().map(|label| format!(":{label}")));
            (format!(r#"<node id="n{}""#, element.id), labels)
        }
        Some(ends) => {
            let [start, end] = ends.map(|node| node.to_signed_short());
            let line = format!(r#"<edge id="e{}" source="n{start}" target="n{end}""#, element.id);
            (line, element.names[0].clone())
        }
    };
    let data = |key: &str, text: &str| format!(r#"<data key="{}">{}</data>"#, attribute(key), content(text));
    let mut children = String::new();
    if !names.is_empty() {
        line += &format!(r#" {key_of_names}="{}""#, attribute(&names));
        // If a property has the same name, then only the attribute has the labels or the type.
        if !census.properties.contains_key(key_of_names) {
            children += &data(key_of_names, &names);
        }
    }
    children.extend(
        element
            .properties
            .iter()
            .map(|(key, value)| data(key, &json::cell(value))),
    );
    match children.is_empty() {
        true => format!("{line}/>\n"),
        false => format!("{line}>{children}</{tag}>\n"),
    }
}

pub async fn of_graph(call: &Invocation<'_>, config: Config<'_>, source: &Source) -> Result<()> {
    if let Some(option) = ["format", "caption", "source", "target"]
        .into_iter()
        .find(|name| config.get(name).is_some())
    {
        return Err(call.failure(format!("the option {option} is not supported")));
    }
    let has_types = config.flag("useTypes", false)?;
    let mut progress = Progress::in_one_row(call, source.description()).await;
    progress.write(PROLOGUE)?;
    for of_nodes in [true, false] {
        progress.write(&keys(source.survey.of(of_nodes), of_nodes, has_types))?;
    }
    progress.write("<graph id=\"G\" edgedefault=\"directed\">\n")?;
    let mut pages = source.pages(call.context);
    while let Some(page) = pages.next(call.context).await? {
        for element in &page {
            let line = line_of(element, source.survey.of(element.is_node()));
            if line.contains(is_forbidden) {
                let (tag, id) = (vocabulary(element.is_node()).0, element.id);
                let reason =
                    format!("the {tag} {id} has a control character, which XML cannot hold: export JSON instead");
                return Err(call.failure(reason));
            }
            progress.write(&line)?;
            progress.count(element);
        }
    }
    progress.write("</graph>\n</graphml>\n")?;
    progress.give_text(true).await
}
