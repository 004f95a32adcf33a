//! What a load reads, as far as its batches depend on it: two runs with equal inputs make the same batches.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::load::document::{Document, Syntax};
use crate::load::plan::{Plan, Source};
use crate::load::short_hash;

/// The version of the way from files to batches. It changes if a file gives other rows, or rows give other batches.
const BATCHING: u32 = 4;
/// The version for the spools of `kotoba migrate`, which do not depend on how other files are read.
const SPOOL_BATCHING: u32 = 2;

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
    /// Hash of what its columns mean, from its header, the mapping and the options.
    meaning: [u8; 16],
}

/// How the inputs differ from those of the run before.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Changed {
    #[error("--batch was {before}, not {now}; use the earlier value")]
    Batches { before: u64, now: u64 },
    #[error("it was begun by another version of kotoba; resume with that version")]
    Version,
    #[error("the list of files is not the same; give the same files")]
    Files,
    #[error("the header of {path}, its mapping, or an option for it was changed; change it back")]
    Meaning { path: String },
}

impl Inputs {
    pub(in crate::load) fn of(plan: &Plan, batch_rows: usize) -> Self {
        let nodes = plan.nodes.iter().map(input);
        let edges = plan.edges.iter().map(input);
        let documents = plan.node_documents.iter().chain(&plan.edge_documents);
        let is_spool = |document: &Document| document.syntax == Syntax::Spool;
        let has_spools = documents.clone().any(is_spool);
        Inputs {
            batching: if has_spools { SPOOL_BATCHING } else { BATCHING },
            batch_rows: batch_rows as u64,
            files: nodes.chain(edges).chain(documents.map(document_input)).collect(),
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
        let changed = self.files.iter().zip(&now.files).find(|(before, now)| before != now);
        changed.map_or(Ok(()), |(_, now)| Err(Changed::Meaning { path: now.path.clone() }))
    }
}

fn input<L: fmt::Debug>(source: &Source<L>) -> Input {
    let table = &source.table;
    let partitions = &table.input.partitions;
    let described = format!(
        "{:?} {:?} {:?} {partitions:?}",
        source.layout, table.format, table.has_header
    ) + if table.flattens { " flattened" } else { "" };
    Input {
        path: table.input.path.display().to_string(),
        meaning: short_hash(described.as_bytes()),
    }
}

fn document_input(document: &Document) -> Input {
    Input {
        path: document.name().to_string(),
        meaning: match &document.syntax {
            Syntax::GraphMl(options) => short_hash(format!("{options:?}").as_bytes()),
            Syntax::ApocJson | Syntax::Exported | Syntax::Spool => [0; 16],
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::tests::{files, plan_in};

    #[test]
    fn a_load_resumes_only_with_the_options_that_it_began_with() {
        let folder = files(&[("n.csv", "id:ID\n1\n"), ("g.graphml", "<graphml><graph/></graphml>")]);
        let inputs = |command| Inputs::of(&plan_in(folder.path(), command).unwrap(), 10);
        for (before, now) in [
            ("@n.csv", "@n.csv --keep-spaces"),
            ("@n.csv", "@n.csv --trim-strings"),
            ("@g.graphml", "@g.graphml --id-property name"),
            ("@g.graphml", "@g.graphml --id-property none"),
            ("@g.graphml", "@g.graphml --id-type int"),
            ("@g.graphml", "--nodes @g.graphml=Town"),
            ("@g.graphml", "--relationships @g.graphml=ROAD"),
        ] {
            assert_eq!(inputs(now).check(&inputs(now)), Ok(()));
            let changed = inputs(before).check(&inputs(now));
            assert!(matches!(changed, Err(Changed::Meaning { .. })), "{now}");
        }
    }

    #[test]
    fn a_load_of_a_release_that_read_files_in_another_way_does_not_resume() {
        let folder = files(&[("n.csv", "id:ID\n1\n")]);
        let now = Inputs::of(&plan_in(folder.path(), "@n.csv").unwrap(), 10);
        let released = Inputs {
            batching: 3,
            ..now.clone()
        };
        assert_eq!(released.check(&now), Err(Changed::Version));
    }
}
