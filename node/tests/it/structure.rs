//! The structure of the workspace: which crate may use which, and that no folders import each other.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::process::Command;

use serde::Deserialize;

/// Each crate, without `kotoba-`, and those of ours that it uses. docs/architecture.md draws the same.
const ARROWS: [(&str, &[&str]); 32] = [
    ("testing", &[]),
    ("simulator", &["testing"]),
    ("conformance", &["cypher", "graph", "testing"]),
    (
        "harness",
        &[
            "bolt",
            "cluster",
            "conformance",
            "cypher",
            "graph",
            "import",
            "node",
            "proto",
            "raft",
            "simulator",
            "state",
            "tls",
            "transaction",
        ],
    ),
    ("temporal", &[]),
    ("tls", &[]),
    ("proto", &["temporal", "tls"]),
    ("graph", &["temporal"]),
    ("state", &[]),
    ("cache", &["state"]),
    ("drive", &[]),
    ("import", &["tls"]),
    ("search", &["graph"]),
    ("algorithms", &[]),
    ("projections", &["algorithms", "graph"]),
    ("cypher", &["graph", "projections", "search", "temporal"]),
    ("bolt", &["graph"]),
    ("wire", &["graph", "proto"]),
    ("raft", &["cache", "proto", "state", "tls"]),
    ("transaction", &["cache", "graph", "search", "state"]),
    ("cluster", &["graph", "proto", "raft", "state", "tls", "transaction"]),
    (
        "gateway",
        &[
            "cluster",
            "cypher",
            "graph",
            "import",
            "projections",
            "proto",
            "state",
            "transaction",
        ],
    ),
    ("backup", &["graph", "proto", "state", "tls"]),
    (
        "terminal",
        &["backup", "bolt", "graph", "import", "proto", "temporal", "tls", "wire"],
    ),
    (
        "transfer",
        &[
            "backup", "bolt", "graph", "import", "proto", "state", "temporal", "terminal", "wire",
        ],
    ),
    (
        "cli",
        &[
            "backup", "bolt", "drive", "graph", "import", "proto", "state", "terminal", "tls", "transfer", "wire",
        ],
    ),
    (
        "server",
        &[
            "bolt",
            "cluster",
            "cypher",
            "gateway",
            "graph",
            "import",
            "proto",
            "raft",
            "state",
            "tls",
            "transaction",
            "wire",
        ],
    ),
    (
        "node",
        &["backup", "cli", "cluster", "proto", "raft", "server", "state"],
    ),
    ("operator", &["proto", "tls"]),
    ("kubectl", &["operator", "proto"]),
    ("bench", &["bolt", "drive", "graph", "proto", "terminal"]),
    ("kind-test", &["proto", "testing"]),
];

/// Libraries, and the only crates that may use them.
const CONFINED: [(&str, &[&str]); 5] = [
    ("object_store", &["backup"]),
    ("openraft", &["raft"]),
    ("redb", &["raft"]),
    ("kube", &["operator", "kubectl", "kind-test"]),
    (
        "tonic",
        &[
            "proto",
            "raft",
            "cluster",
            "cli",
            "server",
            "operator",
            "kubectl",
            "bench",
            "kind-test",
            "harness",
        ],
    ),
];

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    name: String,
    manifest_path: Box<Path>,
    dependencies: Vec<Dependency>,
}

#[derive(Deserialize)]
struct Dependency {
    name: String,
    kind: Option<String>,
}

impl Package {
    fn short_name(&self) -> &str {
        self.name.trim_start_matches("kotoba-")
    }

    /// Without those of tests and build scripts.
    fn uses(&self) -> impl Iterator<Item = &str> {
        let normal = self.dependencies.iter().filter(|used| used.kind.is_none());
        normal.map(|used| used.name.as_str())
    }
}

fn packages() -> Vec<Package> {
    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--no-deps", "--format-version=1"])
        .output();
    let metadata: Metadata = serde_json::from_slice(&output.expect("cargo runs").stdout).expect("cargo prints JSON");
    metadata.packages
}

#[test]
fn crates_use_each_other_as_the_map_says() {
    for package in packages() {
        let used: Vec<_> = package.uses().filter_map(|name| name.strip_prefix("kotoba-")).collect();
        let allowed = BTreeMap::from(ARROWS).remove(package.short_name());
        assert_eq!(Some(used.as_slice()), allowed, "{}", package.name);
    }
}

#[test]
fn libraries_stay_in_their_crates() {
    for package in packages() {
        for (library, users) in CONFINED {
            let is_used = package.uses().any(|name| name == library);
            assert!(
                !is_used || users.contains(&package.short_name()),
                "{} uses {library}",
                package.name
            );
        }
    }
}

#[test]
fn no_folder_at_the_top_of_a_crate_imports_itself_by_way_of_others() {
    let mut circles = Vec::new();
    for package in packages() {
        let source = package.manifest_path.with_file_name("src");
        let imports: BTreeMap<String, BTreeSet<String>> = folders(&source)
            .map(|name| {
                let text = code_in(&source.join(&name)) + &code_in(&source.join(&name).with_extension("rs"));
                let others = folders(&source)
                    .filter(|other| *other != name && names_module(&text, other))
                    .collect();
                (name, others)
            })
            .collect();
        let circular = imports
            .keys()
            .filter(|folder| reached_from(folder, &imports).contains(folder));
        circles.extend(circular.map(|folder| format!("{}: {folder} imports {:?}", package.name, imports[folder])));
    }
    assert!(circles.is_empty(), "{circles:#?}");
}

fn folders(path: &Path) -> impl Iterator<Item = String> + use<> {
    let entries = fs::read_dir(path).expect("a crate has sources").flatten();
    entries
        .filter(|entry| entry.path().is_dir())
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
}

/// The text of a file, or of all in a folder, without tests and comments.
fn code_in(path: &Path) -> String {
    if path.with_extension("").to_string_lossy().ends_with("tests") {
        return String::new();
    }
    if let Ok(entries) = fs::read_dir(path) {
        return entries.flatten().map(|entry| code_in(&entry.path())).collect();
    }
    let text = fs::read_to_string(path).unwrap_or_default();
    let lines = text.lines().take_while(|line| !line.ends_with("mod tests {"));
    lines.filter(|line| !line.trim_start().starts_with("//")).collect()
}

/// Whether code names `crate::module`, alone or in braces.
fn names_module(code: &str, module: &str) -> bool {
    code.split("crate::").skip(1).any(|path| {
        let named = match path.strip_prefix('{') {
            Some(list) => list.split('}').next(),
            None => path.split(|c: char| !c.is_alphanumeric() && c != '_').next(),
        };
        named.is_some_and(|named| named.split(',').any(|name| name.trim() == module))
    })
}

fn reached_from<'a>(start: &str, imports: &'a BTreeMap<String, BTreeSet<String>>) -> BTreeSet<&'a String> {
    let (mut reached, mut pending) = (BTreeSet::new(), Vec::from_iter(&imports[start]));
    while let Some(folder) = pending.pop() {
        if reached.insert(folder) {
            pending.extend(&imports[folder]);
        }
    }
    reached
}
