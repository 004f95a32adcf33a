//! Gives each operator the name and the details under which a plan shows it.

use kotoba_graph::count::Counted;
use kotoba_graph::quoting::quoted_if_needed;

use super::expressions::{MAX_DETAILS_BYTES, Writer, joined, shortened};
use crate::fragment::Placement;
use crate::plan::{
    Assignment, Callee, Change, Column, Count, Creation, Expr, Factor, Grouping, Hop, Lookup, Operator, PathSearch,
    Probe, Source, Update,
};
use crate::syntax::tree::{Direction, Length, PathMode, Selector};

/// The name of an operator, and its details.
type Step = (&'static str, String);

fn labelled(names: &[String], separator: &str) -> String {
    let names = joined(names.iter().map(|name| quoted_if_needed(name)), separator);
    if names.is_empty() { names } else { format!(":{names}") }
}

/// Returns a relationship with its brackets and arrows.
fn arrow(direction: Direction, inside: &str) -> String {
    let brackets = if inside.is_empty() {
        String::new()
    } else {
        format!("[{inside}]")
    };
    match direction {
        Direction::Out => format!("-{brackets}->"),
        Direction::In => format!("<-{brackets}-"),
        Direction::Both => format!("-{brackets}-"),
    }
}

fn repetitions(Length { min, max }: Length) -> String {
    match max {
        usize::MAX => format!("*{min}.."),
        _ => format!("*{min}..{max}"),
    }
}

impl Writer<'_> {
    pub fn step(self, operator: &Operator) -> Step {
        let (name, details) = match operator {
            Operator::Expand(source) => self.source(source),
            Operator::Filter(condition) => ("Filter", self.expr(condition)),
            Operator::Project(values) => ("Projection", joined(self.values(values), ", ")),
            Operator::Aggregate(grouping) if grouping.is_partial => ("PartialAggregation", self.grouping(grouping)),
            Operator::Aggregate(grouping) => ("EagerAggregation", self.grouping(grouping)),
            Operator::Fold(fold) => {
                let count = self.named(format!("count(*){}", self.weights(&fold.weights)), fold.column);
                ("Fold", format!("{}, {count}", self.names(&fold.keys)))
            }
            Operator::Distinct(columns) => ("Distinct", self.names(columns)),
            Operator::Sort { keys, bounds, rank } => self.sort(keys, bounds, rank.is_some()),
            Operator::Skip(count) => ("Skip", self.expr(count)),
            Operator::Limit(count) => ("Limit", self.expr(count)),
            Operator::Update { update, .. } => self.update(update),
        };
        (name, shortened(details, MAX_DETAILS_BYTES))
    }

    fn values(self, values: &[(Column, Expr)]) -> impl Iterator<Item = String> {
        values
            .iter()
            .map(move |(column, value)| self.named(self.expr(value), *column))
    }

    fn weights(self, weights: &[Column]) -> String {
        match weights {
            [] => String::new(),
            _ => format!(
                " weighted by {}",
                joined(weights.iter().map(|own| self.name(*own)), " * ")
            ),
        }
    }

    fn grouping(self, grouping: &Grouping) -> String {
        let aggregates = grouping.aggregates.iter().map(|aggregate| self.aggregate(aggregate));
        joined(self.values(&grouping.keys).chain(aggregates), ", ") + &self.weights(&grouping.weights)
    }

    fn sort(self, keys: &[(Expr, bool)], bounds: &[Expr], has_rank: bool) -> Step {
        let key = |(key, descends): &(Expr, bool)| self.expr(key) + if *descends { " DESC" } else { " ASC" };
        let keys = joined(keys.iter().map(key), ", ");
        if bounds.is_empty() {
            return ("Sort", keys);
        }
        let rows = joined(bounds.iter().map(|bound| self.expr(bound)), " + ");
        (
            if has_rank { "PartialTop" } else { "Top" },
            format!("{keys} LIMIT {rows}"),
        )
    }

    fn source(self, source: &Source) -> Step {
        let node = |column: &Column, label: &Option<String>| self.name(*column) + &labelled(label.as_slice(), "");
        match source {
            Source::Unwind(column, list) => ("Unwind", self.named(self.expr(list), *column)),
            Source::Scan(column, None) | Source::PartitionScan(column, None) => ("AllNodesScan", self.name(*column)),
            Source::Scan(column, label) | Source::PartitionScan(column, label) => {
                ("NodeByLabelScan", node(column, label))
            }
            Source::Gather(gather) => {
                let Placement { here, elsewhere, .. } = gather.placement;
                let details = format!("partitions: {here} on this member, {elsewhere} on others");
                ("Gather", details)
            }
            Source::ScanInOrder { column, label, .. } => ("NodeScanById", node(column, label)),
            Source::Match(_) => ("Match", String::new()),
            Source::Lookup(lookup) => self.lookups(std::slice::from_ref(lookup)),
            Source::SmallestLookup(lookups) => self.lookups(lookups),
            Source::Choice(_) => ("ChoosePlan", String::new()),
            Source::Join(join) if join.build_keys.is_empty() => ("CartesianProduct", String::new()),
            Source::Join(join) => {
                let pairs = join.probe_keys.iter().zip(&join.build_keys);
                let pairs = pairs.map(|(probe, build)| format!("{} = {}", self.expr(probe), self.expr(build)));
                ("ValueHashJoin", joined(pairs, " AND "))
            }
            Source::Degree(hop) => ("Degree", self.named(self.hop(hop), hop.edge)),
            Source::Factor(factor) => self.factor(factor),
            Source::DistinctEnds(hop) => ("VarLengthExpand(Pruning,BFS)", self.hop(hop)),
            Source::Paths(search) => self.paths(search),
            Source::Incident(incident) => {
                let arrow = arrow(incident.direction, &labelled(&incident.types, "|"));
                (
                    "RelationshipTypeScan",
                    format!("({}){arrow}()", self.name(incident.column)),
                )
            }
            Source::Count(count) => self.count(count),
            Source::Seek {
                column,
                ids,
                finds_edges,
            } => {
                let name = if *finds_edges {
                    "RelationshipByIdSeek"
                } else {
                    "NodeByIdSeek"
                };
                (name, format!("{} IN {}", self.name(*column), self.expr(ids)))
            }
            Source::Hop(hop) => {
                let name = match (hop.length, hop.to.is_bound) {
                    (None, false) if hop.intersection.is_some() => "Expand(Intersect)",
                    (None, false) => "Expand(All)",
                    (None, true) => "Expand(Into)",
                    (Some(_), false) => "VarLengthExpand(All)",
                    (Some(_), true) => "VarLengthExpand(Into)",
                };
                (name, self.hop(hop))
            }
            Source::Ends { pattern, .. } => ("ProjectEndpoints", self.hop(pattern)),
            Source::Shortest { hop, filter, .. } => ("ShortestPath", self.hop(hop) + &self.condition(filter.as_ref())),
            Source::Apply { is_optional: true, .. } => ("Optional", String::new()),
            Source::Apply { branches, .. } => (if branches.len() > 1 { "Union" } else { "Apply" }, String::new()),
            Source::Call {
                procedure, arguments, ..
            } => {
                let name = match procedure {
                    Callee::Given(given) => given.name.as_str(),
                    Callee::Native { builtin, .. } => builtin.name,
                };
                ("ProcedureCall", format!("{name}({})", self.list(arguments)))
            }
        }
    }

    fn condition(self, condition: Option<&Expr>) -> String {
        let clause = condition.map(|condition| format!(" WHERE {}", self.expr(condition)));
        clause.unwrap_or_default()
    }

    /// Shows a hop in the direction in which it is walked. A relationship without a variable gets no name.
    fn hop(self, hop: &Hop) -> String {
        let variable = self.0.variables.contains_key(&hop.edge).then(|| self.name(hop.edge));
        let length = hop.length.map(repetitions);
        let inside = variable.unwrap_or_default() + &labelled(&hop.types, "|") + &length.unwrap_or_default();
        let (from, to) = (self.name(hop.from), self.name(hop.to.column));
        let mut text = format!("({from}){}({to})", arrow(hop.direction, &inside));
        if let Some(other) = &hop.intersection {
            text += &arrow(other.direction.reversed(), &labelled(&other.types, "|"));
            text += &format!("({})", self.name(other.node));
        }
        text + &self.condition(hop.each.as_ref().map(|each| &each.condition))
    }

    fn factor(self, factor: &Factor) -> Step {
        let name = if factor.is_optional { "OptionalCount" } else { "Count" };
        let mut each = format!("once for each {}", self.name(factor.hop().from));
        if factor.taken > 0 {
            each += &format!(", minus {}", factor.taken);
        }
        (name, self.named(each, factor.column))
    }

    fn paths(self, search: &PathSearch) -> Step {
        let from = format!(
            "from {}{}",
            self.name(search.from),
            self.condition(search.filter.as_ref())
        );
        let Some(Selector { count, of_groups }) = &search.selector else {
            let name = match search.mode {
                PathMode::Walk => "Repeat(Walk)",
                PathMode::Trail => "Repeat(Trail)",
                PathMode::Acyclic => "Repeat(Acyclic)",
            };
            return (name, format!("{} {from}", repetitions(search.segments[0].bounds())));
        };
        let groups = if *of_groups { " GROUPS" } else { "" };
        (
            "StatefulShortestPath",
            format!("SHORTEST {}{groups} {from}", self.expr(count)),
        )
    }

    fn lookups(self, lookups: &[Lookup]) -> Step {
        let lookup = |lookup: &Lookup| {
            let entity = self.name(lookup.column) + &labelled(std::slice::from_ref(&lookup.label), "");
            let order = lookup
                .order
                .as_ref()
                .map_or("", |order| if order.descends { " DESC" } else { " ASC" });
            let probes = joined(lookup.probes.iter().map(|probe| self.probe(probe)), " AND ");
            let clause = if probes.is_empty() { "" } else { " WHERE " };
            let skip = lookup.order.iter().flat_map(|order| &order.skip);
            let skip = joined(
                skip.map(|skip| format!(" SKIP up to {}", self.named(self.expr(&skip.1), skip.0))),
                "",
            );
            let inside = lookup.is_inside.map_or_else(String::new, |column| {
                format!(", {}", self.named("is inside the bounds".to_owned(), column))
            });
            format!("{entity} by {}{order}{clause}{probes}{skip}{inside}", lookup.index)
        };
        let name = if lookups[0].of_edges {
            "RelationshipIndexSeek"
        } else {
            "NodeIndexSeek"
        };
        (name, joined(lookups.iter().map(lookup), " or "))
    }

    fn probe(self, (key, probe, operand): &(String, Probe, Expr)) -> String {
        let test = match probe {
            Probe::Exists => return format!("{} IS NOT NULL", quoted_if_needed(key)),
            Probe::Equal => "=",
            Probe::In => "IN",
            Probe::AtMost => "<=",
            Probe::AtLeast => ">=",
            Probe::StartsWith => "STARTS WITH",
            Probe::Contains => "CONTAINS",
            Probe::EndsWith => "ENDS WITH",
            Probe::Near => "within distance",
            Probe::InBox => "withinBBox",
        };
        format!("{} {test} {}", quoted_if_needed(key), self.expr(operand))
    }

    fn count(self, count: &Count) -> Step {
        let names = labelled(&Vec::from_iter(count.names.iter().cloned()), "|");
        let (name, pattern) = match (count.counted, &count.label) {
            (Counted::Nodes | Counted::Labels, _) => ("NodeCountFromCountStore", format!("({names})")),
            (Counted::EdgeTypes, label) => {
                let is_out = label.as_ref().is_none_or(|(_, is_out)| *is_out);
                let arrow = arrow(if is_out { Direction::Out } else { Direction::In }, &names);
                let label = labelled(label.clone().map(|(label, _)| label).as_slice(), "");
                ("RelationshipCountFromCountStore", format!("({label}){arrow}()"))
            }
        };
        (name, format!("count({pattern}) AS {}", self.names(&count.columns)))
    }

    fn update(self, update: &Update) -> Step {
        let creations = |creations: &[Creation]| joined(creations.iter().map(|own| self.creation(own)), ", ");
        let assignments = |assignments: &[Assignment]| joined(assignments.iter().map(|own| self.assignment(own)), ", ");
        match update {
            Update::Create(own) => ("Create", creations(own)),
            Update::Set(own) => ("Set", assignments(own)),
            Update::Delete { detach: true, targets } => ("DetachDelete", self.list(targets)),
            Update::Delete { targets, .. } => ("Delete", self.list(targets)),
            Update::Merge {
                create,
                on_create,
                on_match,
                ..
            } => {
                let mut details = creations(create);
                for (event, own) in [("CREATE", on_create), ("MATCH", on_match)] {
                    if !own.is_empty() {
                        details += &format!(" ON {event} SET {}", assignments(own));
                    }
                }
                ("Merge", details)
            }
            Update::Subquery { .. } => ("SubqueryForeach", String::new()),
            Update::RowByRow(_) => ("RowByRow", String::new()),
            Update::Batches(batches) => ("TransactionForeach", format!("OF {} ROWS", self.expr(&batches.rows))),
        }
    }

    fn creation(self, creation: &Creation) -> String {
        let dynamic = |names: &[Expr]| joined(names.iter().map(|name| format!(":$({})", self.expr(name))), "");
        let map = |properties: &Option<Expr>| joined(properties.iter().map(|map| format!(" {}", self.expr(map))), "");
        match creation {
            Creation::Node {
                column,
                labels,
                dynamic_labels,
                properties,
            } => {
                let labels = labelled(labels, ":") + &dynamic(dynamic_labels);
                format!("({}{labels}{})", self.name(*column), map(properties))
            }
            Creation::Edge {
                column,
                edge_type,
                dynamic_type,
                ends,
                properties,
            } => {
                let edge_type = match dynamic_type {
                    Some(_) => dynamic(dynamic_type.as_slice()),
                    None => labelled(std::slice::from_ref(edge_type), ""),
                };
                let [source, target] = ends.map(|end| self.name(end));
                format!(
                    "({source})-[{}{edge_type}{}]->({target})",
                    self.name(*column),
                    map(properties)
                )
            }
            Creation::Path(column, path) => self.named(self.expr(path), *column),
        }
    }

    fn assignment(self, Assignment { target, change }: &Assignment) -> String {
        let target = self.expr(target);
        let constant = |name: &Expr| match name {
            Expr::Constant(name) => name.as_str().map(quoted_if_needed),
            _ => None,
        };
        match change {
            Change::Entries(entries) => {
                let entry = |(key, value): &(Expr, Expr)| match constant(key) {
                    Some(key) => format!("{target}.{key} = {}", self.expr(value)),
                    None => format!("{target}[{}] = {}", self.expr(key), self.expr(value)),
                };
                joined(entries.iter().map(entry), ", ")
            }
            Change::Properties { values, replaces } => {
                format!("{target} {} {}", if *replaces { "=" } else { "+=" }, self.expr(values))
            }
            Change::Labels { labels, adds } => {
                let label = |label: &Expr| constant(label).unwrap_or_else(|| format!("$({})", self.expr(label)));
                let verb = if *adds { "" } else { "REMOVE " };
                format!("{verb}{target}:{}", joined(labels.iter().map(label), ":"))
            }
        }
    }
}
