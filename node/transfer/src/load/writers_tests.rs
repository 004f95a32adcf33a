//! A load keeps what a file says, or names what it leaves out. Other programs have written the files in `tests/files/writers`.

use std::fs;
use std::path::Path;

use kotoba_proto::value::Properties;

use super::formats_tests::{sample, shown};
use super::tests::{Memory, files, pipeline};
use super::*;

/// The strings that each writer was given as a list.
const STRINGS: &str = r#"s=["a","b c","it's","q\"x","x,y","a;b","","NULL"," s ","b\\s","[z]"]"#;

#[derive(Debug)]
struct Loaded {
    /// This has a line for each node, and then one for each relationship.
    graph: Vec<String>,
    /// The first properties of the ends of each relationship, as in `1>2`, in sorted order.
    ends: Vec<String>,
    /// This has the notes and the warnings.
    said: String,
}

impl Loaded {
    #[track_caller]
    fn assert_says(&self, texts: &[&str]) {
        for text in texts {
            assert!(self.said.contains(text), "{text:?} is not in:\n{}", self.said);
        }
    }
}

/// Plans a command line, in which `@` stands for the folder.
pub(super) fn plan_in(folder: &Path, command: &str) -> Result<Plan, String> {
    #[derive(clap::Parser)]
    struct Typed {
        #[command(flatten)]
        load: LoadArgs,
    }
    let in_folder = |word: &str| word.replace('@', &format!("{}/", folder.display()));
    let words = ["load"].into_iter().chain(command.split(' ')).map(in_folder);
    let typed = <Typed as clap::Parser>::try_parse_from(words).unwrap();
    typed.load.plan().map_err(|error| error.to_string())
}

async fn load_in(folder: &Path, command: &str) -> Result<Loaded, String> {
    let plan = plan_in(folder, command)?;
    let mut said = plan.notes.clone();
    let memory = Memory::default();
    let mut pipeline = pipeline(&memory, 100, 0);
    pipeline.run(plan).await.map_err(|error| error.to_string())?;
    said.extend(pipeline.progress.warnings);
    let line = |name: String, properties: &Properties| {
        let properties = properties.iter().map(|(key, value)| format!(" {key}={}", shown(value)));
        (name + &String::from_iter(properties)).trim_start().to_owned()
    };
    let nodes = memory.nodes().into_iter();
    let mut graph = Vec::from_iter(nodes.map(|node| line(node.labels.join("+"), &node.properties)));
    graph.sort();
    let edges = memory.edges().into_iter();
    graph.extend(edges.map(|edge| line(format!("-{}->", edge.r#type), &edge.properties)));
    let said = said.join("\n");
    let id = |end: &_| {
        memory
            .node(end)
            .properties
            .values()
            .next()
            .map(shown)
            .unwrap_or_default()
    };
    let edges = memory.edges().into_iter();
    let mut ends =
        Vec::from_iter(edges.map(|edge| format!("{}>{}", id(&edge.source), id(&edge.target)).replace('"', "")));
    ends.sort();
    Ok(Loaded { graph, ends, said })
}

async fn of_files(contents: &[(&str, &str)], command: &str) -> Result<Loaded, String> {
    load_in(files(contents).path(), command).await
}

/// Returns the graph as one text, or the error.
async fn outcome(content: &str, command: &str) -> String {
    text(content, command)
        .await
        .map_or_else(|error| error, |loaded| loaded.graph.join("; "))
}

async fn written(command: &str) -> Loaded {
    load_in(&sample("writers"), command).await.unwrap()
}

/// Loads a text as the file `@f`.
async fn text(content: &str, command: &str) -> Result<Loaded, String> {
    load_in(files(&[("f", content)]).path(), command).await
}

/// Loads one column with these fields.
async fn column(header: &str, fields: &[&str], options: &str) -> Result<Loaded, String> {
    let row = |(id, field): (usize, &&str)| format!("{id},\"{}\"\n", field.replace('"', "\"\""));
    let rows = String::from_iter(fields.iter().enumerate().map(row));
    text(&format!(":ID,\"{header}\"\n{rows}"), format!("@f {options}").trim()).await
}

mod edge_lists;
mod graphml;
mod json;
mod neptune;
mod parquet;
mod plain;
mod tables;
