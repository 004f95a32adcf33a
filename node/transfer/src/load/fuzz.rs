//! The entry point for fuzzing the readers of `kotoba load`.

use std::path::Path;
use std::sync::Arc;

use super::dialect::Dialect;
use super::plan::Plan;
use super::remarks::Remarks;
use super::sender::Kind;

/// Reads a file as one of relationships and as one of nodes. Returns the number of nodes that it would load.
pub fn read_file(path: &Path) -> Option<usize> {
    let (files, dialect) = ([path.display().to_string()], Dialect::default());
    drop(Plan::of_headers(&[], &files, None, &dialect));
    let source = Plan::of_headers(&files, &[], None, &dialect).ok()?.nodes.pop()?;
    let mut nodes = 0;
    let scanned = source.table.scan(|record| {
        nodes += usize::from(source.layout.row(record, &source.table.notation).is_ok());
        true
    });
    scanned.ok().map(|()| nodes)
}

/// Reads a file as `kotoba load FILE` reads GraphML and APOC's JSON. Returns the number of entities that it would load.
pub fn read_document(path: &Path) -> Option<usize> {
    let plan = Plan::of_headers(&[], &[], Some(path), &Dialect::default()).ok()?;
    let mut count = 0;
    for kind in [Kind::Nodes, Kind::Edges] {
        let mut entities = plan.node_documents.first()?.open(kind, &Arc::default()).ok()?;
        while let Some((_, entity)) = entities.next(&mut Remarks::default()).ok()? {
            count += usize::from(entity.is_ok());
        }
    }
    Some(count)
}
