//! Reads the options that name nodes, and copies the properties that an algorithm needs into its own arrays.

use fixedbitset::FixedBitSet;
use kotoba_algorithms::Node;
use kotoba_graph::value::Value;

use super::run::Run;
use crate::fields::{list, quoted_list};
use crate::memory::Part;
use crate::options::{elements, integer};
use crate::projection::{Cell, Column};
use crate::{Error, Result};

/// Values with the same number of dimensions for each node.
pub struct Table<T> {
    pub values: Vec<T>,
    pub width: usize,
}

impl Run<'_> {
    /// A projection that is only planned has the one node 0.
    fn nodes_in(&self, name: &str, value: &Value) -> Result<Vec<Node>> {
        let mut nodes = Vec::new();
        let mut missing = Vec::new();
        for element in elements(value) {
            let id = integer(name, element)?;
            match self.view.node_of(id).or(self.is_planned().then_some(0)) {
                Some(node) => nodes.push(node),
                None => missing.push(id),
            }
        }
        if !missing.is_empty() {
            missing.truncate(10);
            return Err(Error::refused(format!(
                "{name} nodes do not exist in the in-memory graph: {missing:?}"
            )));
        }
        Ok(nodes)
    }

    /// Reads a node, or a list of nodes. By default there are none.
    pub fn read_nodes(&mut self, name: &'static str) -> Result<Vec<Node>> {
        let value = self.options.take_or(name, list::<i64>([]));
        self.nodes_in(name, &value)
    }

    pub fn read_optional_node(&mut self, name: &'static str) -> Result<Option<Node>> {
        let Some(id) = self.options.optional_integer(name)? else {
            return Ok(None);
        };
        Ok(self.nodes_in(name, &Value::Integer(id))?.pop())
    }

    pub fn read_node(&mut self, name: &'static str) -> Result<Node> {
        self.read_optional_node(name)?
            .ok_or_else(|| crate::options::missing(name))
    }

    /// Reads a label, a node, or a list of nodes.
    pub fn read_filter(&mut self, name: &'static str) -> Result<Option<FixedBitSet>> {
        let Some(value) = self.options.take(name).filter(|_| !self.is_planned()) else {
            return Ok(None);
        };
        self.reservation.add(self.view.count() / 8)?;
        let mut set = FixedBitSet::with_capacity(self.view.count());
        if let Value::String(label) = &value {
            let unknown = || Error::refused(format!("The node label `{label}` is missing from the graph."));
            let label = self.view.projection.labels.get(label).ok_or_else(unknown)?;
            let members = self
                .view
                .nodes()
                .filter(|node| label.nodes.contains(self.view.original(*node) as usize));
            set.extend(members.map(|node| node as usize));
        } else {
            set.extend(self.nodes_in(name, &value)?.into_iter().map(|node| node as usize));
        }
        Ok(Some(set))
    }

    /// `kind` begins the error message, as in "Seed property".
    pub fn column(&self, kind: &str, name: &str) -> Result<Part<Column>> {
        let properties = &self.view.projection.properties;
        if self.view.column(name).is_some() {
            return Ok(properties[name].column.clone());
        }
        if self.is_planned() {
            return Err(Error::refused(
                "An estimate that depends on node properties needs a projection that exists.",
            ));
        }
        let available = properties.keys().filter(|name| self.view.column(name).is_some());
        Err(Error::refused(format!(
            "{kind} `{name}` not found in graph with node properties: {}. All selected labels must have it.",
            quoted_list(available)
        )))
    }

    /// A missing value is [`Column::MISSING_INTEGER`].
    pub fn integers(&mut self, kind: &str, name: &str) -> Result<Vec<i64>> {
        let column = self.column(kind, name)?;
        let Column::Integers(values) = &*column else {
            return Err(Error::refused(format!(
                "{kind} `{name}` does not comprise exclusively of long values"
            )));
        };
        self.reservation.add(8 * self.view.count())?;
        Ok(self
            .view
            .nodes()
            .map(|node| values[self.view.original(node) as usize])
            .collect())
    }

    /// A missing value is NaN.
    pub fn numbers(&mut self, kind: &str, name: &str) -> Result<Vec<f64>> {
        if !self.column(kind, name)?.is_of_numbers() {
            return Err(Error::refused(format!(
                "{kind} `{name}` must have numbers, but it has lists."
            )));
        }
        self.table(kind, &[name.to_owned()], |value| value)
            .map(|table| table.values)
    }

    /// The property must have lists of integers. Each is sorted, and a missing one is empty.
    pub fn sets(&mut self, name: &str) -> Result<Vec<Vec<i64>>> {
        let column = self.column("Node property", name)?;
        self.reservation.add(column.bytes())?;
        let set = |node| match &*column {
            Column::Lists(cells) if let Cell::Integers(integers) = &cells[self.view.original(node) as usize] => {
                let mut set = integers.to_vec();
                set.sort_unstable();
                set
            }
            _ => Vec::new(),
        };
        Ok(self.context.job().alone(|_| Ok(self.view.nodes().map(set).collect()))?)
    }

    /// Joins the numbers and lists of some properties into one row for each node. The lists of a property must be equally long.
    pub fn table<T>(&mut self, kind: &str, names: &[String], convert: impl Fn(f64) -> T) -> Result<Table<T>> {
        let columns = names
            .iter()
            .map(|name| self.column(kind, name))
            .collect::<Result<Vec<_>>>()?;
        let widths = Vec::from_iter(columns.iter().map(|column| self.width_of(column)));
        let width: usize = widths.iter().sum();
        self.reservation.add(size_of::<T>() * width * self.view.count())?;
        let mut values = Vec::with_capacity(width * self.view.count());
        let mut floats = Vec::new();
        self.context.job().alone(|worker| {
            for node in self.view.nodes() {
                worker.spend(width)?;
                for ((column, name), expected) in columns.iter().zip(names).zip(&widths) {
                    column.append_floats(self.view.original(node) as usize, &mut floats);
                    if floats.len() != *expected || floats.is_empty() {
                        return Ok(Err(Error::refused(format!(
                            "For the property `{name}` expected array of length {} but got length {} for node {}",
                            expected.max(&1),
                            floats.len(),
                            self.view.id(node)
                        ))));
                    }
                    values.extend(floats.drain(..).map(&convert));
                }
            }
            Ok(Ok(()))
        })??;
        Ok(Table { values, width })
    }

    /// Returns the number of values that the first node with any has.
    pub fn width_of(&self, column: &Column) -> usize {
        let mut floats = Vec::new();
        for node in self.view.nodes() {
            column.append_floats(self.view.original(node) as usize, &mut floats);
            if !floats.is_empty() {
                break;
            }
        }
        floats.len()
    }

    /// Does the same as [`Run::table`], and refuses missing numbers.
    pub fn vectors(&mut self, kind: &str, names: &[String]) -> Result<Table<f32>> {
        let table = self.table(kind, names, |value| value as f32)?;
        match table.values.iter().position(|value| value.is_nan()) {
            None => Ok(table),
            Some(position) => Err(Error::refused(format!(
                "Node with ID `{}` has invalid feature property value `NaN` in {}. Give the property a `defaultValue`.",
                self.view.id((position / table.width) as Node),
                quoted_list(names)
            ))),
        }
    }
}
