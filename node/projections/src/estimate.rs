//! The result of the procedures whose names end with `.estimate`.

use crate::Page;
use crate::context::Context;
use crate::fields::{Fields, list};
use crate::memory::shown_bytes;

#[derive(Debug, Default)]
pub struct Estimate {
    pub nodes: usize,
    /// An undirected relationship counts twice.
    pub relationships: usize,
    /// The bytes of each thing that the job needs at the same time.
    pub components: Vec<(&'static str, usize)>,
}

impl Estimate {
    pub fn bytes(&self) -> usize {
        self.components
            .iter()
            .fold(0, |sum, (_, bytes)| sum.saturating_add(*bytes))
    }

    pub fn into_page(self, context: &Context) -> Page {
        let bytes = self.bytes();
        let view = |name: &str, bytes| {
            Fields::default()
                .with("name", name)
                .with("memoryUsage", shown_bytes(bytes))
        };
        let components = list(self.components.iter().map(|(name, bytes)| view(name, *bytes)));
        let line = |(name, bytes): &(&str, usize)| format!("|-- {name}: {}\n", shown_bytes(*bytes));
        let lines = String::from_iter(self.components.iter().map(line));
        // Despite the names of its outputs, this is a share. It is rounded up to tenths.
        let share = (10.0 * bytes as f64 / context.host.memory_bytes() as f64).ceil() / 10.0;
        Fields::default()
            .with("requiredMemory", shown_bytes(bytes))
            .with(
                "treeView",
                format!("Memory Estimation: {}\n{lines}", shown_bytes(bytes)),
            )
            .with(
                "mapView",
                view("Memory Estimation", bytes).with("components", components),
            )
            .with("bytesMin", bytes)
            .with("bytesMax", bytes)
            .with("nodeCount", self.nodes)
            .with("relationshipCount", self.relationships)
            .with("heapPercentageMin", share)
            .with("heapPercentageMax", share)
            .into_page()
    }
}
