//! The entry point for fuzzing the headers and fields of `kotoba load`.

use std::path::Path;
use std::sync::Arc;

use csv::StringRecord;

use super::dialect::Dialect;
use super::plan::Plan;
use kotoba_import::rows::Next;

/// Reads a file as one of relationships and as one of nodes. Returns the number of nodes that it would load.
pub fn read_file(path: &Path) -> Option<usize> {
    let (files, dialect) = ([path.display().to_string()], Dialect::default());
    drop(Plan::of_headers(&[], &files, None, &dialect));
    let source = Plan::of_headers(&files, &[], None, &dialect).ok()?.nodes.pop()?;
    let mut rows = source.table.rows(&Arc::default()).ok()?;
    let (mut record, mut nodes) = (StringRecord::new(), 0);
    loop {
        match rows.next(&mut record).ok()? {
            Next::Row { .. } => nodes += usize::from(source.layout.row(&record, &source.table.notation).is_ok()),
            Next::Bad { .. } => {}
            Next::End => return Some(nodes),
        }
    }
}
