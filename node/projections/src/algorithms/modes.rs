//! What each mode does with a result: a value for each node, scored pairs of nodes, or paths.

use fixedbitset::FixedBitSet;
use kotoba_algorithms::Node;
use kotoba_algorithms::graph::Orientation;
use kotoba_algorithms::paths::Path;
use kotoba_graph::value::Value;

use super::run::Run;
use super::{Mode, Outcome};
use crate::fields::{Fields, IntoValue, list};
use crate::memory::{Part, Reservation};
use crate::options::{checked_name, float, integer, word};
use crate::projection::{Column, Merge, NodeProperty, RelationshipProperty, TypeDraft, bytes_of_names};

/// What is shown of a path beside its total cost. The mode `write` can give its nodes and costs to its relationship.
#[derive(Clone, Copy, Default)]
pub struct PathProperties {
    has_nodes: bool,
    has_costs: bool,
    /// The paths are negative cycles, as the mode `stream` says.
    pub are_negative_cycles: bool,
}

impl PathProperties {
    pub fn needs_steps(self) -> bool {
        self.has_nodes || self.has_costs
    }
}

impl Run<'_> {
    pub fn give_column(self, name: &str, column: Column) -> Outcome {
        self.give_nodes(vec![(name, column)], None)
    }

    /// The mode `stream` gives all columns, and the others use the first. If `shown` is given, `stream` and `write` use only
    /// those nodes.
    pub fn give_nodes(self, mut columns: Vec<(&str, Column)>, shown: Option<&FixedBitSet>) -> Outcome {
        if self.mode != Mode::Stream {
            columns.truncate(1);
            let columns = columns.into_iter().map(|(_, column)| column);
            let properties = self.new_property.clone().into_iter().zip(columns).collect();
            return self.give_properties(properties, shown);
        }
        let names = Vec::from_iter(["nodeId"].into_iter().chain(columns.iter().map(|(name, _)| *name)));
        let row = |node: Node| {
            let values = columns.iter().map(|(_, column)| column.value(node as usize));
            [Value::Integer(self.view.id(node))].into_iter().chain(values).collect()
        };
        Ok(self.context.give_rows(&names, self.shown_nodes(shown).map(row))?)
    }

    fn shown_nodes(&self, shown: Option<&FixedBitSet>) -> impl Iterator<Item = Node> {
        let is_shown = move |node: &Node| shown.is_none_or(|shown| shown.contains(*node as usize));
        self.view.nodes().filter(is_shown)
    }

    /// Reads the options that an algorithm which names its properties has in every mode.
    ///
    /// Returns `mutateProperty` or `writeProperty`, whichever belongs to the mode. By default, it is empty.
    pub fn read_property_options(&mut self, partitioning: &str) -> Outcome<String> {
        self.read_weight()?;
        let options = &mut self.options;
        let given = options.take_or("partitioning", partitioning);
        let (partitioning, ()) = word("partitioning", &given, &[("AUTO", ()), ("DEGREE", ()), ("RANGE", ())])?;
        options.shown.set("partitioning", partitioning);
        if self.mode != Mode::Write {
            let concurrency = options.shown.0.get("concurrency").cloned();
            integer("writeConcurrency", &options.take_or("writeConcurrency", concurrency))?;
            options.flag("writeToResultStore", false)?;
        }
        let mut own = String::new();
        for (mode, option) in [(Mode::Mutate, "mutateProperty"), (Mode::Write, "writeProperty")] {
            let value = options.take_or(option, "");
            if value != "".into_value() {
                let name = checked_name(option, &value)?;
                if mode == self.mode {
                    own = name;
                }
            }
        }
        Ok(own)
    }

    /// Refuses the mode `mutate` before its computation if a property exists already.
    pub fn check_new_properties(&self, names: &[String]) -> Outcome<()> {
        for name in names {
            checked_name("property", &name.into_value())?;
            if self.mode == Mode::Mutate {
                self.view.projection.check_new_property(name)?;
            }
        }
        Ok(())
    }

    /// The mode `stream` gives each node a map of the properties. If `shown` is given, `stream` and `write` use only those nodes.
    pub fn give_properties(mut self, properties: Vec<(String, Column)>, shown: Option<&FixedBitSet>) -> Outcome {
        self.end_phase("postProcessingMillis");
        let keys = Vec::from_iter(properties.iter().map(|(name, _)| name.clone()));
        let values = |node: Node| properties.iter().map(move |(_, column)| column.value(node as usize));
        match self.mode {
            Mode::Stream => {
                let row = |node: Node| {
                    let values = Fields::from_iter(keys.iter().zip(values(node)));
                    vec![Value::Integer(self.view.id(node)), values.into_value()]
                };
                let rows = self.shown_nodes(shown).map(row);
                return Ok(self.context.give_rows(&["nodeId", "values"], rows)?);
            }
            Mode::Stats => {}
            Mode::Mutate => self.add_properties(properties)?,
            Mode::Write => {
                let written = |node: Node| (self.view.id(node), values(node).collect());
                self.context.write_nodes(&keys, self.shown_nodes(shown).map(written))?;
            }
        }
        self.give_summary()
    }

    /// Adds all properties to the projection, or none.
    fn add_properties(&mut self, columns: Vec<(String, Column)>) -> Outcome<()> {
        let view = &self.view;
        let host = self.context.host;
        let mut bytes_left: usize = columns.iter().map(|(_, column)| column.bytes()).sum();
        let mut properties = Vec::new();
        for (name, mut column) in columns {
            // The memory of the column passes from the job to the projection.
            bytes_left -= column.bytes();
            let mut reservation = std::mem::replace(&mut self.reservation, Reservation::of(host, bytes_left)?);
            if view.subset().is_some() {
                let count = view.projection.ids.len();
                reservation.set(column.bytes() + column.bytes_for(count))?;
                let sources = (0..count as Node).map(|original| view.node_at(original).map(|node| node as usize));
                column = self.context.job().alone(|_| Ok(column.rearranged(sources)))?;
            }
            let bytes = column.bytes() + view.labels.len() * bytes_of_names([&name]);
            let property = NodeProperty {
                column: Part::new(column, bytes, reservation)?,
                default: None,
                is_persistent: false,
            };
            properties.push((name, property));
        }
        let written = properties.len() * view.count();
        self.context.change(&self.key, &view.projection, |projection| {
            for (name, property) in properties {
                projection.check_new_property(&name)?;
                let labels = projection.labels.iter_mut();
                for (_, label) in labels.filter(|(label, _)| view.labels.contains(label)) {
                    label.properties.insert(name.clone());
                }
                projection.properties.insert(name, property);
            }
            Ok(())
        })?;
        self.note("nodePropertiesWritten", written);
        Ok(())
    }

    /// `names` are the outputs for the source, the target and the score in the mode `stream`.
    pub fn give_pairs(self, names: [&str; 3], pairs: impl Iterator<Item = ([Node; 2], f64)>) -> Outcome {
        if self.mode == Mode::Stream {
            let row = |(pair, score): ([Node; 2], f64)| {
                let [source, target] = pair.map(|node| Value::Integer(self.view.id(node)));
                vec![source, target, Value::Float(score)]
            };
            return Ok(self.context.give_rows(&names, pairs.map(row))?);
        }
        let keys = Vec::from_iter(self.new_property.clone());
        self.give_relationships(&keys, pairs.map(|(pair, score)| (pair, vec![Value::Float(score)])))
    }

    pub fn read_path_properties(&mut self) -> Outcome<PathProperties> {
        if self.mode != Mode::Write {
            return Ok(PathProperties::default());
        }
        Ok(PathProperties {
            has_nodes: self.options.flag("writeNodeIds", false)?,
            has_costs: self.options.flag("writeCosts", false)?,
            are_negative_cycles: false,
        })
    }

    /// The modes `mutate` and `write` make one relationship of each path.
    pub fn give_paths(self, properties: PathProperties, paths: impl Iterator<Item = Path>) -> Outcome {
        let ends = |path: &Path| [path.nodes[0], path.nodes[path.nodes.len() - 1]];
        let view = self.view.clone();
        let ids = |path: &Path| list(path.nodes.iter().map(|node| view.id(*node)));
        if self.mode == Mode::Stream {
            let names = [
                "index",
                "sourceNode",
                "targetNode",
                "totalCost",
                "nodeIds",
                "costs",
                "isNegativeCycle",
            ];
            let row = |(index, path): (usize, Path)| {
                let [source, target] = ends(&path).map(|node| Value::Integer(view.id(node)));
                let total = Value::Float(path.total_cost());
                let is_cycle = properties.are_negative_cycles.into_value();
                vec![
                    index.into_value(),
                    source,
                    target,
                    total,
                    ids(&path),
                    list(path.costs),
                    is_cycle,
                ]
            };
            return Ok(self.context.give_rows(&names, paths.enumerate().map(row))?);
        }
        let keys = [
            ("totalCost", true),
            ("nodeIds", properties.has_nodes),
            ("costs", properties.has_costs),
        ];
        let keys = Vec::from_iter(
            keys.into_iter()
                .filter(|(_, is_set)| *is_set)
                .map(|(key, _)| key.to_owned()),
        );
        let relationship = |path: Path| {
            let mut values = vec![Value::Float(path.total_cost())];
            values.extend(properties.has_nodes.then(|| ids(&path)));
            values.extend(properties.has_costs.then(|| list(path.costs.iter().copied())));
            (ends(&path), values)
        };
        self.give_relationships(&keys, paths.map(relationship))
    }

    /// This is for all modes but `stream`. In the mode `mutate`, all values must be numbers.
    pub fn give_relationships(
        mut self,
        keys: &[String],
        relationships: impl Iterator<Item = ([Node; 2], Vec<Value>)>,
    ) -> Outcome {
        self.end_phase("postProcessingMillis");
        let name = self.new_type.clone().unwrap_or_default();
        let view = &self.view;
        match self.mode {
            Mode::Stream | Mode::Stats => {}
            Mode::Write => {
                let written = |(pair, values): ([Node; 2], _)| (pair.map(|node| view.id(node)), values);
                self.context
                    .write_relationships(&name, keys, relationships.map(written))?;
            }
            Mode::Mutate => {
                let mut draft = TypeDraft::new(self.context.host, Orientation::Natural, Merge::None)?;
                keys.iter()
                    .try_for_each(|key| draft.add_property(RelationshipProperty::transient(key)))?;
                let pairs = relationships.map(|(pair, values)| (pair.map(|node| view.original(node)), values));
                let job = self.context.job();
                draft.add_all(&job, pairs, |values, position| float("score", &values[position]))?;
                let of_type = draft.finish(view.projection.ids.len(), &job)?;
                self.summary.set("relationshipsWritten", of_type.count());
                self.context.change(&self.key, &view.projection, |projection| {
                    projection.check_new_type(&name)?;
                    projection.types.insert(name, of_type);
                    Ok(())
                })?;
            }
        }
        self.give_summary()
    }

    /// The statement adds the outputs that count its writes.
    pub fn give_summary(mut self) -> Outcome {
        self.summary
            .0
            .entry("postProcessingMillis".to_owned())
            .or_insert(Value::Integer(0));
        self.end_phase("mutateMillis");
        let summary = self.summary.with("nodeCount", self.view.count());
        Ok(summary.with("configuration", self.options.shown).into_page())
    }
}
