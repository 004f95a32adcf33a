//! Finds the earlier operators whose accesses conflict with those of a later one.
//!
//! Two accesses conflict if a table lists them as a pair, and they can have the same name.

use std::collections::BTreeMap;

use super::footprint::{Access, Accesses};

/// In these pairs, the first access reads what the second writes.
pub const DEPENDENCIES: &[(Access, Access)] = &[
    (Access::ReadNodeKey, Access::WriteNodeKey),
    (Access::ReadEdgeKey, Access::WriteEdgeKey),
    (Access::ReadLabel, Access::AddLabel),
    (Access::ReadLabel, Access::RemoveLabel),
    (Access::MatchNode, Access::CreateNode),
    (Access::MatchEdge, Access::CreateEdge),
    (Access::MatchNode, Access::DeleteNode),
    (Access::ReadNodeKey, Access::DeleteNode),
    (Access::ReadLabel, Access::DeleteNode),
    (Access::MatchEdge, Access::DeleteEdge),
    (Access::ReadEdgeKey, Access::DeleteEdge),
];

/// In these pairs, the result depends on which of the two writes comes last.
pub const OVERWRITES: &[(Access, Access)] = &[
    (Access::WriteNodeKey, Access::WriteNodeKey),
    (Access::WriteEdgeKey, Access::WriteEdgeKey),
    (Access::AddLabel, Access::RemoveLabel),
    (Access::CreateEdge, Access::DeleteNode),
    (Access::CreateEdge, Access::DeleteEdge),
    (Access::WriteNodeKey, Access::DeleteNode),
    (Access::WriteEdgeKey, Access::DeleteEdge),
];

/// The accesses of consecutive operators, each with the positions of the operators that make it.
#[derive(Default)]
pub struct History {
    uses: BTreeMap<Access, Uses>,
}

/// The positions of the first and the last of some operators.
#[derive(Clone, Copy)]
pub struct Span {
    pub first: usize,
    pub last: usize,
}

#[derive(Default)]
struct Uses {
    of_any_name: Option<Span>,
    of_unknown_name: Option<Span>,
    by_name: BTreeMap<String, Option<Span>>,
}

impl History {
    pub fn add(&mut self, position: usize, accesses: &Accesses) {
        let extend = |span: &mut Option<Span>| {
            let first = span.map_or(position, |span| span.first);
            *span = Some(Span { first, last: position });
        };
        for (access, name) in accesses {
            let uses = self.uses.entry(*access).or_default();
            extend(&mut uses.of_any_name);
            extend(match name {
                Some(name) => uses.by_name.entry(name.clone()).or_default(),
                None => &mut uses.of_unknown_name,
            });
        }
    }

    /// Returns the span of the operators that conflict with these accesses.
    pub fn conflicting(&self, accesses: &Accesses, conflicts: &[(Access, Access)]) -> Option<Span> {
        let mut spans = Vec::new();
        for (access, name) in accesses {
            let pairs = conflicts.iter().flat_map(|&(one, other)| [(one, other), (other, one)]);
            for (_, earlier) in pairs.filter(|(own, _)| own == access) {
                let Some(uses) = self.uses.get(&earlier) else {
                    continue;
                };
                match name {
                    Some(name) => spans.extend([uses.by_name.get(name).copied().flatten(), uses.of_unknown_name]),
                    None => spans.push(uses.of_any_name),
                }
            }
        }
        spans.into_iter().flatten().reduce(|one, other| Span {
            first: one.first.min(other.first),
            last: one.last.max(other.last),
        })
    }
}
