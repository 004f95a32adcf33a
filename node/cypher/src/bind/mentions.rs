//! Notes the names that a statement looks for, its cartesian products and its deprecated calls.
//! Clients get notifications about them.

use super::Binder;
use super::pattern::Placed;
use crate::builtin::{Deprecation, Kind};
use crate::mention::{MAX_MENTIONS, Mention, Mentioned, Position};
use crate::plan::{Analysis, Columns, QueryGraph};
use crate::syntax::tree::{Labels, Place};

/// A MATCH with more patterns is not examined.
const MAX_PATTERNS: usize = 16;

impl Binder<'_> {
    pub(super) fn mention(&mut self, what: Mentioned, name: &str, at: Place) {
        let is_known = |known: &Mention| known.what == what && known.name == name;
        if self.inlined_bodies == 0 && self.mentions.len() < MAX_MENTIONS && !self.mentions.iter().any(is_known) {
            self.mentions.push(Mention {
                what,
                name: name.to_owned(),
                position: Position {
                    offset: at.0,
                    ..Position::default()
                },
            });
        }
    }

    pub(super) fn mention_labels(&mut self, what: Mentioned, labels: &Labels, at: Place) {
        match labels {
            Labels::Name(name) => self.mention(what, name, at),
            Labels::Wildcard => {}
            Labels::Not(inner) => self.mention_labels(what, inner, at),
            Labels::All(all) | Labels::Any(all) => all.iter().for_each(|inner| self.mention_labels(what, inner, at)),
        }
    }

    pub(super) fn note_if_deprecated(&mut self, kind: Kind, name: &str, at: Place) {
        if let Some(deprecation) = Deprecation::of(kind, name) {
            // An older name of GDS finds an entry of another name.
            let entry = kind.find(name).filter(|entry| entry.name.eq_ignore_ascii_case(name));
            let name = entry.map_or(name, |entry| entry.name);
            self.mention(Mentioned::Deprecated(deprecation), name, at);
        }
    }

    /// Patterns are connected if they share a variable, or if a condition uses variables of both.
    pub(super) fn note_cartesian_product(&mut self, graph: &QueryGraph, placed: &[Placed], at: Place) {
        if !(2..=MAX_PATTERNS).contains(&placed.len()) {
            return;
        }
        // A pattern with a variable of an earlier clause starts from the rows of that clause.
        let is_new = |placed: &&Placed| placed.nodes.iter().all(|node| graph.columns.contains(node));
        let columns_of = |placed: &Placed| Columns::from_iter(placed.nodes.iter().chain(&placed.edges).copied());
        let mut parts = Vec::from_iter(placed.iter().filter(is_new).map(columns_of));
        let links = placed
            .iter()
            .map(columns_of)
            .chain(graph.conditions.iter().map(Analysis::needs));
        for link in links {
            let joined = Columns::from_iter(parts.extract_if(.., |part| !part.is_disjoint(&link)).flatten());
            parts.extend((!joined.is_empty()).then_some(joined));
        }
        parts.sort();
        if let [_, others @ ..] = &parts[..]
            && !others.is_empty()
        {
            let names = others
                .iter()
                .flatten()
                .filter_map(|column| self.variables.get(column).copied());
            let names = Vec::from_iter(names).join(", ");
            self.mention(Mentioned::CartesianProduct, &names, at);
        }
    }
}
