//! Does not build a path, or the list of a quantified variable, that nothing reads.

use crate::optimize::{Optimizer, for_each_graph};
use crate::plan::{Column, Operator};

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    let uses = optimizer.uses(statement);
    for_each_graph(statement, |graph| {
        let mut keep = |column: Column| {
            if uses[column] == 0 {
                graph.columns.remove(&column);
            }
            uses[column] > 0
        };
        graph.paths.retain(|path| keep(path.column));
        for repeated in graph.links.iter_mut().flat_map(|link| &mut link.repeated) {
            repeated.groups.retain(|(_, list)| keep(*list));
        }
    });
}
