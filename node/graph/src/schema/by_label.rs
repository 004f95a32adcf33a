//! Finds the rules of a label or a type, so that a write does not look at the thousands of others.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use super::{Rule, Schema};

/// This holds the positions of the rules for nodes, and of those for edges. It is built when it is first used, and a
/// copy of a schema starts without it.
#[derive(Debug, Default)]
pub(super) struct ByLabel(OnceLock<[BTreeMap<String, Vec<usize>>; 2]>);

impl Clone for ByLabel {
    fn clone(&self) -> Self {
        ByLabel::default()
    }
}

/// It is derived from the rules, so it makes no difference between two schemas.
impl PartialEq for ByLabel {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for ByLabel {}

impl Schema {
    /// Returns the rules of a label or a type in all their states, in the order of their ids.
    pub fn rules_of(&self, of_edges: bool, label: &str) -> impl Iterator<Item = &Rule> + use<'_> {
        let positions = self.positions(of_edges).get(label).into_iter().flatten();
        positions.map(|position| &self.rules[*position])
    }

    pub(super) fn has_rules_for_nodes(&self) -> bool {
        !self.positions(false).is_empty()
    }

    fn positions(&self, of_edges: bool) -> &BTreeMap<String, Vec<usize>> {
        let build = || {
            let mut maps = <[BTreeMap<String, Vec<usize>>; 2]>::default();
            for (position, Rule { definition, .. }) in self.rules.iter().enumerate() {
                let map = &mut maps[usize::from(definition.of_edges)];
                for label in definition.labels() {
                    map.entry(label.clone()).or_default().push(position);
                }
            }
            maps
        };
        &self.by_label.0.get_or_init(build)[usize::from(of_edges)]
    }
}
