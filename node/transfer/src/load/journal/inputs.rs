//! What a load reads, as far as its batches depend on it: two runs with equal inputs make the same batches.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::load::plan::{Plan, Source};

/// Changes where rows are put into batches in another way than before.
const BATCHING: u32 = 2;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::load) struct Inputs {
    batching: u32,
    batch_rows: u64,
    /// Nodes before relationships.
    files: Vec<Input>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Input {
    path: String,
    /// Hash of what its columns mean, from its header and the mapping.
    meaning: [u8; 16],
}

/// How the inputs differ from those of the run before.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Changed {
    Batches { before: u64, now: u64 },
    Version,
    Files,
    Meaning { path: String },
}

impl fmt::Display for Changed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const ANEW: &str = "or choose another file with --progress to start over";
        match self {
            Changed::Batches { before, now } => {
                write!(f, "--batch was {before}, not {now}; use the earlier value, {ANEW}")
            }
            Changed::Version => write!(
                f,
                "it was begun by another version of kotoba; resume with that version, {ANEW}"
            ),
            Changed::Files => write!(f, "the list of files is not the same; give the same files, {ANEW}"),
            Changed::Meaning { path } => {
                write!(
                    f,
                    "the header of {path}, or its mapping, was changed; change it back, {ANEW}"
                )
            }
        }
    }
}

impl Inputs {
    pub(in crate::load) fn of(plan: &Plan, batch_rows: usize) -> Self {
        let nodes = plan.nodes.iter().map(input);
        let edges = plan.edges.iter().map(input);
        let documents = plan
            .node_documents
            .iter()
            .chain(&plan.edge_documents)
            .map(|document| Input {
                path: document.name().to_string(),
                meaning: [0; 16],
            });
        Inputs {
            batching: BATCHING,
            batch_rows: batch_rows as u64,
            files: nodes.chain(edges).chain(documents).collect(),
        }
    }

    /// Whether batches that were made of these are made of the others, too. The rows themselves may have changed behind those that
    /// are created: of each batch that is, its content is compared.
    pub(super) fn check(&self, now: &Inputs) -> Result<(), Changed> {
        if self.batching != now.batching {
            return Err(Changed::Version);
        }
        if self.batch_rows != now.batch_rows {
            return Err(Changed::Batches {
                before: self.batch_rows,
                now: now.batch_rows,
            });
        }
        let paths = |inputs: &Inputs| inputs.files.iter().map(|file| file.path.clone()).collect::<Vec<_>>();
        if paths(self) != paths(now) {
            return Err(Changed::Files);
        }
        let mut pairs = self.files.iter().zip(&now.files);
        pairs.try_for_each(|(before, now)| before.check(now))
    }
}

impl Input {
    fn check(&self, now: &Input) -> Result<(), Changed> {
        match self.meaning == now.meaning {
            true => Ok(()),
            false => Err(Changed::Meaning { path: now.path.clone() }),
        }
    }
}

fn input<L: fmt::Debug>(source: &Source<L>) -> Input {
    let table = &source.table;
    let described = format!("{:?} {:?} {:?}", source.layout, table.format, table.has_header);
    let mut meaning = [0; 16];
    meaning.copy_from_slice(&blake3::hash(described.as_bytes()).as_bytes()[..16]);
    Input {
        path: table.input.path.display().to_string(),
        meaning,
    }
}
