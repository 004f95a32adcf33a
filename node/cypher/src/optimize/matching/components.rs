//! Splits a query graph into its connected components.

use std::collections::BTreeMap;

use crate::plan::{Column, QueryGraph};

#[derive(Default)]
pub struct Component {
    pub nodes: Vec<Column>,
    /// The positions of its links in the query graph.
    pub links: Vec<usize>,
}

/// Single nodes come first. A shortest path connects nothing, because it is searched between known nodes.
pub fn of(graph: &QueryGraph) -> Vec<Component> {
    let links = || {
        graph
            .links
            .iter()
            .enumerate()
            .filter(|(_, link)| link.shortest.is_none())
    };
    let mut numbers: BTreeMap<Column, usize> = graph.nodes.iter().copied().zip(0..).collect();
    for (_, link) in links() {
        let [kept, merged] = link.ends.map(|end| numbers[&end]);
        numbers
            .values_mut()
            .filter(|number| **number == merged)
            .for_each(|number| *number = kept);
    }
    let mut components = BTreeMap::<usize, Component>::new();
    for node in &graph.nodes {
        components.entry(numbers[node]).or_default().nodes.push(*node);
    }
    for (position, link) in links() {
        components
            .entry(numbers[&link.ends[0]])
            .or_default()
            .links
            .push(position);
    }
    let mut components = Vec::from_iter(components.into_values());
    components.sort_by_key(|component| !component.links.is_empty());
    components
}
