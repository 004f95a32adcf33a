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
use std::time::Duration;

use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{CreateEdge, CreateNode, Operation, Value, node_ref, operation};
use kotoba_proto::value::{Properties, to_json};
use kotoba_proto::{ClusterError, RequestNumber};
use kotoba_terminal::pace::Pace;
use tempfile::TempDir;

use super::sink::Answer;
use super::*;

/// Keeps what it is sent; the batch with the node of id `fails_at` has an unknown outcome.
#[derive(Default)]
struct Memory {
    nodes: Mutex<Vec<CreateNode>>,
    edges: Mutex<Vec<CreateEdge>>,
    batches: Mutex<Vec<usize>>,
    fails_at: Option<&'static str>,
}

impl Sink for &Memory {
    async fn send(&self, _: RequestNumber, operations: Vec<Operation>) -> Result<Answer, ClusterError> {
        // Batches of a real cluster come back in any order.
        tokio::task::yield_now().await;
        self.batches.lock().unwrap().push(operations.len());
        if operations.iter().any(|operation| self.is_to_fail(operation)) {
            return Err(ClusterError::UnknownOutcome("no answer".into()));
        }
        let ids = operations.into_iter().map(|operation| self.apply(operation)).collect();
        Ok(Answer { ids, bookmark: 0 })
    }

    async fn partitions(&self) -> Result<Option<u32>, ClusterError> {
        Ok(Some(4))
    }
}

impl Memory {
    fn nodes(&self) -> Vec<CreateNode> {
        self.nodes.lock().unwrap().clone()
    }

    fn edges(&self) -> Vec<CreateEdge> {
        self.edges.lock().unwrap().clone()
    }

    fn is_to_fail(&self, operation: &Operation) -> bool {
        let Some(operation::Kind::CreateNode(node)) = &operation.kind else {
            return false;
        };
        self.fails_at
            .is_some_and(|id| node.properties.get("id") == Some(&id.into()))
    }

    fn apply(&self, operation: Operation) -> u64 {
        match operation.kind {
            Some(operation::Kind::CreateNode(node)) => {
                let mut nodes = self.nodes.lock().unwrap();
                nodes.push(node);
                nodes.len() as u64 - 1
            }
            Some(operation::Kind::CreateEdge(edge)) => {
                self.edges.lock().unwrap().push(edge);
                0
            }
            other => panic!("a load only creates, but sent {other:?}"),
        }
    }

    /// The node that an edge's end names.
    fn node(&self, end: &Option<kotoba_proto::v1::NodeRef>) -> CreateNode {
        match end.as_ref().and_then(|end| end.kind.as_ref()) {
            Some(node_ref::Kind::Id(id)) => self.nodes.lock().unwrap()[*id as usize].clone(),
            other => panic!("a load names nodes by id, not {other:?}"),
        }
    }
}

fn pipeline<S>(sink: S, batch: usize, allowed_bad_rows: u64) -> Pipeline<S> {
    let mut pipeline = Pipeline::new(sink, 4, None, Progress::silent());
    pipeline.sender.pace = Pace::new(4, Duration::ZERO);
    pipeline.batch = batch;
    pipeline.bad_rows = BadRows::allowing(allowed_bad_rows);
    pipeline
}

pub(super) fn files(files: &[(&str, &str)]) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let path = dir.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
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
            format!(
                "{}({})",
                debug.split('(').next().unwrap(),
                to_json(value).as_str().unwrap()
            )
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

/// Plans a command line, in which `@` stands for the folder.
pub(super) fn plan_in(folder: &Path, command: &str) -> Result<Plan, String> {
    #[derive(clap::Parser)]
    struct Typed {
        #[command(flatten)]
        load: LoadArgs,
    }
    let in_folder = |word: &str| word.replace('@', &format!("{}/", folder.display()));
    let words = ["load"].into_iter().chain(command.split_whitespace()).map(in_folder);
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
    let (nodes, edges) = (memory.nodes(), memory.edges());
    let mut graph = Vec::from_iter(nodes.iter().map(|node| line(node.labels.join("+"), &node.properties)));
    graph.sort();
    for edge in &edges {
        graph.push(line(format!("-{}->", edge.r#type), &edge.properties));
    }
    let id = |end: &_| {
        let properties = memory.node(end).properties;
        let id = properties.get("id").or(properties.values().next());
        id.map(shown).unwrap_or_default().replace('"', "")
    };
    let join = |edge: &CreateEdge| format!("{}>{}", id(&edge.source), id(&edge.target));
    let mut ends = Vec::from_iter(edges.iter().map(join));
    ends.sort();
    let said = said.join("\n");
    Ok(Loaded {
        graph,
        ends,
        said,
        nodes,
    })
}

async fn of_files(contents: &[(&str, &str)], command: &str) -> Result<Loaded, String> {
    load_in(files(contents).path(), command).await
}

/// Returns the graph as one text, or the error.
async fn outcome(content: impl AsRef<[u8]>, command: &str) -> String {
    text(content, command)
        .await
        .map_or_else(|error| error, |loaded| loaded.graph.join("; "))
}

async fn written(command: &str) -> Loaded {
    load_in(&sample("writers"), command).await.unwrap()
}

/// Loads a text as the file `@f`.
async fn text(content: impl AsRef<[u8]>, command: &str) -> Result<Loaded, String> {
    let folder = files(&[]);
    fs::write(folder.path().join("f"), content).unwrap();
    load_in(folder.path(), command).await
}

/// Loads one column with these fields.
async fn column(header: &str, fields: &[&str], options: &str) -> Result<Loaded, String> {
    let row = |(id, field): (usize, &&str)| format!("{id},\"{}\"\n", field.replace('"', "\"\""));
    let rows = String::from_iter(fields.iter().enumerate().map(row));
    text(format!(":ID,\"{header}\"\n{rows}"), &format!("@f {options}")).await
}
