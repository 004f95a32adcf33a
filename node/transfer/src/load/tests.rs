//! Loads files by command lines into a graph in memory. Other programs have written the files in `tests/files`.

mod edge_lists;
mod formats;
mod forms;
mod graphml;
mod json;
mod mappings;
mod neptune;
mod parquet;
mod plain;
mod sending;
mod tables;

use std::fs;
use std::sync::Mutex;

use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{CreateEdge, CreateNode, Operation, Value, operation};
use kotoba_proto::value::{Properties, to_json};
use kotoba_proto::{ClusterError, RequestNumber};
use tempfile::TempDir;

use super::sink::Answer;
use super::*;

/// Keeps what it is sent; the batch with the sequence `fails_at` has an unknown outcome.
#[derive(Default)]
struct Memory {
    nodes: Mutex<Vec<CreateNode>>,
    edges: Mutex<Vec<CreateEdge>>,
    batches: Mutex<Vec<usize>>,
    fails_at: Option<u64>,
}

impl Sink for &Memory {
    async fn send(&self, number: RequestNumber, operations: Vec<Operation>) -> Result<Answer, ClusterError> {
        // Batches of a real cluster come back in any order.
        tokio::task::yield_now().await;
        self.batches.lock().unwrap().push(operations.len());
        if self.fails_at == Some(number.sequence) {
            return Err(ClusterError::UnknownOutcome("no answer".into()));
        }
        let (mut nodes, mut ids) = (self.nodes.lock().unwrap(), Vec::new());
        for operation in operations {
            ids.push(nodes.len() as u64);
            match operation.kind {
                Some(operation::Kind::CreateNode(node)) => nodes.push(node),
                Some(operation::Kind::CreateEdge(edge)) => self.edges.lock().unwrap().push(edge),
                other => panic!("a load only creates, but sent {other:?}"),
            }
        }
        Ok(Answer { ids, bookmark: 0 })
    }

    async fn partitions(&self) -> Result<Option<u32>, ClusterError> {
        Ok(Some(4))
    }
}

pub(super) fn files(files: &[(&str, &str)]) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let path = dir.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    dir
}

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/files").join(name)
}

/// Values that JSON shows as strings get the name of their type.
fn shown(value: &Value) -> String {
    match value.kind.as_ref().unwrap() {
        Kind::Point(point) => format!("point({} {} {})", point.srid, point.x, point.y),
        Kind::Float(float) => format!("{float:?}"),
        Kind::Boolean(_) | Kind::Integer(_) | Kind::String(_) | Kind::List(_) | Kind::Map(_) => {
            to_json(value).to_string()
        }
        other => {
            let debug = format!("{other:?}");
            let (name, _) = debug.split_once('(').unwrap();
            format!("{name}({})", to_json(value).as_str().unwrap())
        }
    }
}

#[derive(Debug)]
struct Loaded {
    /// This has a line for each node, and then one for each relationship.
    graph: Vec<String>,
    /// The ends of each relationship by their ids or their first properties, as in `1>2`, in sorted order.
    ends: Vec<String>,
    /// This has the notes and the warnings.
    said: String,
    nodes: Vec<CreateNode>,
    summary: summary::Summary,
}

impl Loaded {
    #[track_caller]
    fn assert_says(&self, texts: &[&str]) {
        for text in texts {
            assert_has(&self.said, text);
        }
    }
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is not in:\n{text}");
}

/// Parses a command line, in which `@` stands for the folder.
fn arguments_in(folder: &Path, command: &str) -> LoadArgs {
    #[derive(clap::Parser)]
    struct Typed {
        #[command(flatten)]
        load: LoadArgs,
    }
    let in_folder = |word: &str| word.replace('@', &format!("{}/", folder.display()));
    let words = ["load"].into_iter().chain(command.split_whitespace()).map(in_folder);
    <Typed as clap::Parser>::try_parse_from(words).unwrap().load
}

pub(super) fn plan_in(folder: &Path, command: &str) -> Result<Plan, String> {
    arguments_in(folder, command).plan().map_err(|error| error.to_string())
}

fn block_on<T>(future: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build();
    runtime.unwrap().block_on(future)
}

fn load_in(folder: &Path, command: &str) -> Result<Loaded, String> {
    let (plan, memory) = (plan_in(folder, command)?, Memory::default());
    let mut said = plan.notes.clone();
    let mut pipeline = arguments_in(folder, command).pipeline(&memory, Arc::default(), None, Progress::silent());
    block_on(pipeline.run(plan)).map_err(|error| error.to_string())?;
    said.extend(pipeline.progress.warnings);
    let line = |name: String, properties: &Properties| {
        let properties = properties.iter().map(|(key, value)| format!(" {key}={}", shown(value)));
        (name + &String::from_iter(properties)).trim_start().to_owned()
    };
    let (nodes, edges) = (memory.nodes.lock().unwrap().clone(), memory.edges.lock().unwrap());
    let mut graph = Vec::from_iter(nodes.iter().map(|node| line(node.labels.join("+"), &node.properties)));
    graph.sort();
    for edge in edges.iter() {
        graph.push(line(format!("-{}->", edge.r#type), &edge.properties));
    }
    let id = |end: &_| {
        let properties = &nodes[reader::node_id(end) as usize].properties;
        let id = properties.get("id").or(properties.values().next());
        id.map(shown).unwrap_or_default().replace('"', "")
    };
    let join = |edge: &CreateEdge| format!("{}>{}", id(&edge.source), id(&edge.target));
    let mut ends = Vec::from_iter(edges.iter().map(join));
    ends.sort();
    Ok(Loaded {
        graph,
        ends,
        said: said.join("\n"),
        nodes,
        summary: pipeline.summary,
    })
}

fn of_files(contents: &[(&str, &str)], command: &str) -> Result<Loaded, String> {
    load_in(files(contents).path(), command)
}

/// Returns the graph as one text, or the error.
fn outcome(content: impl AsRef<[u8]>, command: &str) -> String {
    text(content, command).map_or_else(|error| error, |loaded| loaded.graph.join("; "))
}

fn written(command: &str) -> Loaded {
    load_in(&sample("writers"), command).unwrap()
}

/// Loads a text as the file `@f`.
fn text(content: impl AsRef<[u8]>, command: &str) -> Result<Loaded, String> {
    let folder = files(&[]);
    fs::write(folder.path().join("f"), content).unwrap();
    load_in(folder.path(), command)
}

/// Loads one column with these fields.
fn column(header: &str, fields: &[&str], options: &str) -> Result<Loaded, String> {
    let row = |(id, field): (usize, &&str)| format!("{id},\"{}\"\n", field.replace('"', "\"\""));
    let rows = String::from_iter(fields.iter().enumerate().map(row));
    text(format!(":ID,\"{header}\"\n{rows}"), &format!("@f {options}"))
}
