//! The entry point for fuzzing the readers of `kotoba load`.

use std::path::Path;
use std::sync::Arc;

use super::LoadArgs;
use super::plan::Plan;
use super::remarks::Remarks;
use crate::scan::Entities;

/// Reads a file as one of relationships and as one of nodes. Returns the number of nodes that it would load.
pub fn read_file(path: &Path) -> Option<usize> {
    let mut arguments = LoadArgs::default();
    arguments.relationships.push(path.display().to_string());
    drop(Plan::of_arguments(&arguments));
    arguments.nodes.append(&mut arguments.relationships);
    let source = Plan::of_arguments(&arguments).ok()?.nodes.pop()?;
    let mut nodes = 0;
    let scanned = source.table.scan(|record| {
        nodes += usize::from(source.layout.row(record, &source.table.notation).is_ok());
        true
    });
    scanned.ok().map(|()| nodes)
}

/// Reads a file as `kotoba load FILE` reads GraphML and APOC's JSON. Returns the number of entities that it would load.
pub fn read_document(path: &Path) -> Option<usize> {
    let arguments = LoadArgs {
        dir: Some(path.to_owned()),
        ..LoadArgs::default()
    };
    let plan = Plan::of_arguments(&arguments).ok()?;
    let mut count = 0;
    for kind in [Entities::Nodes, Entities::Relationships] {
        let mut entities = plan.node_documents.first()?.open(kind, &Arc::default()).ok()?;
        while let Some((_, entity)) = entities.next(&mut Remarks::default()).ok()? {
            count += usize::from(entity.is_ok());
        }
    }
    Some(count)
}
