//! Random graphs and statements, with the answers of nested loops over plain lists that know no plan, no key and no page.

mod cypher_25;

use std::collections::BTreeMap;

use rand::Rng;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

pub use self::cypher_25::random_pair_of_cypher_25;

const VARIABLES: [&str; 4] = ["a", "b", "c", "d"];

/// Of both kinds, on what statements search by.
pub const INDEXES: [&str; 2] = [
    "CREATE INDEX a IF NOT EXISTS FOR (n:A) ON (n.i)",
    "CREATE CONSTRAINT b IF NOT EXISTS FOR (n:B) REQUIRE n.i IS UNIQUE",
];

/// A node's position is its property `i`.
#[derive(Clone, Default)]
pub struct Graph {
    /// None where it was deleted.
    labels: Vec<Option<&'static str>>,
    /// Source, type, target.
    edges: Vec<(usize, &'static str, usize)>,
}

struct Node {
    variable: &'static str,
    label: Option<&'static str>,
}

struct Hop {
    /// Whether it may go out, and whether in.
    directions: (bool, bool),
    edge_type: Option<&'static str>,
    length: Option<(usize, usize)>,
    /// Whether its length is written as a quantified path pattern.
    is_quantified: bool,
    mode: Mode,
    to: Node,
}

#[derive(Clone, Copy, PartialEq)]
enum Mode {
    Walk,
    Trail,
    Acyclic,
}

struct Pattern(Node, Vec<Hop>);

enum Filter {
    Less(&'static str, &'static str),
    /// The position is within these, as an index can find it.
    Between(&'static str, usize, usize),
    Exists(bool, Pattern),
    Equal(&'static str, &'static str),
    Either(&'static str, usize, usize),
    /// The pattern has more than one match.
    Several(Pattern),
}

struct Match {
    is_optional: bool,
    patterns: Vec<Pattern>,
    filter: Option<Filter>,
    /// The filter stands in a WITH after the MATCH.
    filters_later: bool,
}

/// None is null.
type Row = BTreeMap<&'static str, Option<usize>>;
/// A row has the edges that its MATCH has used, and the nodes that its last pattern has left.
type Partial = (Row, Vec<usize>, Vec<usize>);

impl Graph {
    fn at(&self, node: &Node, position: usize, (row, used, left): &Partial) -> Option<Partial> {
        let label = self.labels[position]?;
        let mut row = row.clone();
        let fits = *row.entry(node.variable).or_insert(Some(position)) == Some(position);
        (fits && node.label.is_none_or(|wanted| wanted.contains(label))).then(|| (row, used.clone(), left.clone()))
    }

    fn walk(&self, hop: &Hop, from: usize, length: usize, partial: &Partial, found: &mut Vec<Partial>) {
        let (min, max) = hop.length.unwrap_or((1, 1));
        found.extend(self.at(&hop.to, from, partial).filter(|_| length >= min));
        for (number, (source, edge_type, target)) in self.edges.iter().enumerate() {
            let next = match hop.directions {
                (true, _) if *source == from => *target,
                (_, true) if *target == from => *source,
                _ => continue,
            };
            let is_allowed = match hop.mode {
                Mode::Walk => true,
                Mode::Trail => !partial.1.contains(&number),
                Mode::Acyclic => !partial.1.contains(&number) && next != from && !partial.2.contains(&next),
            };
            if length < max && hop.edge_type.is_none_or(|wanted| wanted == *edge_type) && is_allowed {
                self.walk(
                    hop,
                    next,
                    length + 1,
                    &(
                        partial.0.clone(),
                        [&partial.1[..], &[number]].concat(),
                        [&partial.2[..], &[from]].concat(),
                    ),
                    found,
                );
            }
        }
    }

    fn matches(&self, patterns: &[Pattern], row: &Row) -> Vec<Row> {
        let mut partials = vec![(row.clone(), Vec::new(), Vec::new())];
        for Pattern(start, hops) in patterns {
            let starts = partials.iter().flat_map(|partial| {
                (0..self.labels.len()).filter_map(move |position| self.at(start, position, partial))
            });
            let mut from = start.variable;
            partials = starts.map(|(row, used, _)| (row, used, Vec::new())).collect();
            for hop in hops {
                for partial in std::mem::take(&mut partials) {
                    self.walk(hop, partial.0[from].unwrap(), 0, &partial, &mut partials);
                }
                from = hop.to.variable;
            }
        }
        partials.into_iter().map(|(row, ..)| row).collect()
    }

    fn rows(&self, clause: &Match, row: &Row) -> Vec<Row> {
        let mut rows = self.matches(&clause.patterns, row);
        rows.retain(|row| match &clause.filter {
            None => true,
            Some(Filter::Less(one, other)) => row[one].zip(row[other]).is_some_and(|(one, other)| one < other),
            Some(Filter::Between(variable, min, max)) => {
                row[variable].is_some_and(|position| (*min..=*max).contains(&position))
            }
            Some(Filter::Equal(one, other)) => row[one].is_some() && row[one] == row[other],
            Some(Filter::Either(variable, one, max)) => {
                row[variable].is_some_and(|position| position == *one || position < *max)
            }
            Some(Filter::Several(pattern)) => self.matches(std::slice::from_ref(pattern), row).len() > 1,
            Some(Filter::Exists(wanted, pattern)) => {
                self.matches(std::slice::from_ref(pattern), row).is_empty() != *wanted
            }
        });
        if rows.is_empty() && clause.is_optional {
            let nulls = clause
                .patterns
                .iter()
                .flat_map(Pattern::variables)
                .map(|variable| (variable, None));
            rows.push(nulls.chain(row.clone()).collect());
        }
        rows
    }

    /// Returns a statement that does the same.
    pub fn delete_relationships(&mut self) -> String {
        self.edges.clear();
        "MATCH ()-[r]->() DELETE r".to_owned()
    }

    /// Changes the graph; gives a statement that does the same.
    pub fn change(&mut self, random: &mut StdRng) -> String {
        let live = Vec::from_iter((0..self.labels.len()).filter(|position| self.labels[*position].is_some()));
        let (name, edge_type) = (*["A", "B"].choose(random).unwrap(), *["T", "U"].choose(random).unwrap());
        let (&one, &other) = (live.choose(random).unwrap_or(&0), live.choose(random).unwrap_or(&0));
        let both = format!("MATCH (a {{i: {one}}}), (b {{i: {other}}})");
        match random.random_range(0..12) {
            choice if live.len() < 3 || choice == 0 => {
                self.labels.push(Some(name));
                format!("CREATE (:{name} {{i: {}}})", self.labels.len() - 1)
            }
            1 => {
                self.labels[one] = None;
                self.edges
                    .retain(|(source, _, target)| *source != one && *target != one);
                format!("{both} DETACH DELETE a")
            }
            2 => {
                self.edges.retain(|edge| *edge != (one, edge_type, other));
                format!("{both} MATCH (a)-[r:{edge_type}]->(b) DELETE r")
            }
            3 => {
                self.labels[one] = Some(name);
                format!("{both} REMOVE a:A:B SET a:{name}")
            }
            4 => {
                let edge = (one, edge_type, other);
                self.edges.extend((!self.edges.contains(&edge)).then_some(edge));
                format!("{both} MERGE (b)<-[:{edge_type}]-(a)")
            }
            _ => {
                self.edges.push((one, edge_type, other));
                format!("{both} CREATE (a)-[:{edge_type}]->(b)")
            }
        }
    }
}

impl Node {
    fn random(random: &mut StdRng) -> Self {
        Node {
            variable: VARIABLES.choose(random).unwrap(),
            label: *[
                None,
                None,
                None,
                None,
                None,
                Some("A"),
                Some("A"),
                Some("B"),
                Some("B"),
                Some("A|B"),
            ]
            .choose(random)
            .unwrap(),
        }
    }

    fn text(&self) -> String {
        format!(
            "({}{})",
            self.variable,
            self.label.map(|label| format!(":{label}")).unwrap_or_default()
        )
    }
}

impl Pattern {
    fn random(random: &mut StdRng) -> Self {
        let hop = |random: &mut StdRng| Hop {
            directions: *[(true, false), (false, true), (true, true)].choose(random).unwrap(),
            edge_type: *[None, Some("T"), Some("U")].choose(random).unwrap(),
            length: *[None, None, None, Some((0, 1)), Some((1, 2)), Some((1, 3)), Some((2, 3))]
                .choose(random)
                .unwrap(),
            is_quantified: random.random_bool(0.3),
            mode: Mode::Trail,
            to: Node::random(random),
        };
        Pattern(
            Node::random(random),
            (0..random.random_range(0..3)).map(|_| hop(random)).collect(),
        )
    }

    fn variables(&self) -> impl Iterator<Item = &'static str> {
        self.1.iter().map(|hop| hop.to.variable).chain([self.0.variable])
    }

    fn text(&self) -> String {
        self.1.iter().fold(self.0.text(), |text, hop| {
            let edge_type = hop.edge_type.map(|name| format!(":{name}")).unwrap_or_default();
            let length = hop
                .length
                .map(|(min, max)| format!("*{min}..{max}"))
                .unwrap_or_default();
            let (left, right) = (
                if hop.directions.0 { "" } else { "<" },
                if hop.directions.1 { "" } else { ">" },
            );
            if let Some((min, max)) = hop.length.filter(|_| hop.is_quantified) {
                return format!(
                    "{text}((){left}-[{edge_type}]-{right}()){{{min},{max}}}{}",
                    hop.to.text()
                );
            }
            format!("{text}{left}-[{edge_type}{length}]-{right}{}", hop.to.text())
        })
    }
}

impl Match {
    /// Adds its variables to those that are known.
    fn random(random: &mut StdRng, known: &mut Vec<&'static str>) -> Self {
        let patterns = Vec::from_iter((0..*[1, 1, 2].choose(random).unwrap()).map(|_| Pattern::random(random)));
        known.extend(patterns.iter().flat_map(Pattern::variables));
        let filter = match random.random_range(0..11) {
            4 => Some(Filter::Equal(
                known.choose(random).unwrap(),
                known.choose(random).unwrap(),
            )),
            5 => Some(Filter::Either(
                known.choose(random).unwrap(),
                random.random_range(0..4),
                random.random_range(0..3),
            )),
            6 => Some(Filter::Several(Pattern::random(random))),
            0 => Some(Filter::Less(
                known.choose(random).unwrap(),
                known.choose(random).unwrap(),
            )),
            1 => Some(Filter::Exists(random.random(), Pattern::random(random))),
            2 | 3 => {
                let min = random.random_range(0..3);
                Some(Filter::Between(
                    known.choose(random).unwrap(),
                    min,
                    min + random.random_range(0..3),
                ))
            }
            _ => None,
        };
        let is_optional = random.random_bool(0.3);
        Match {
            is_optional,
            filters_later: !is_optional && random.random(),
            patterns,
            filter,
        }
    }

    fn filter_text(&self) -> String {
        match &self.filter {
            None => String::new(),
            Some(Filter::Equal(one, other)) => format!("WHERE {one}.i = {other}.i"),
            Some(Filter::Either(variable, one, max)) => format!("WHERE {variable}.i = {one} OR {variable}.i < {max}"),
            Some(Filter::Several(pattern)) => format!("WHERE COUNT {{ {} }} > 1", pattern.text()),
            Some(Filter::Less(one, other)) => format!("WHERE {one}.i < {other}.i"),
            Some(Filter::Between(variable, min, max)) => match max - min {
                0 => format!("WHERE {variable}.i = {min}"),
                1 => format!("WHERE {variable}.i IN [{max}, {min}]"),
                _ => format!("WHERE {min} <= {variable}.i < {max} + 1"),
            },
            Some(Filter::Exists(wanted, pattern)) => format!(
                "WHERE {}EXISTS {{ {} }}",
                if *wanted { "" } else { "NOT " },
                pattern.text()
            ),
        }
    }

    fn text(&self) -> String {
        let filter = self.filter_text();
        let patterns = Vec::from_iter(self.patterns.iter().map(Pattern::text)).join(", ");
        let with = if self.filters_later { "WITH *" } else { "" };
        format!(
            "{}MATCH {patterns} {with} {filter} ",
            if self.is_optional { "OPTIONAL " } else { "" }
        )
    }
}

/// A statement that counts its rows by two of its variables, and what it has to give.
pub fn random_pair(graph: &Graph, random: &mut StdRng) -> (String, String) {
    let (mut known, mut text, mut rows) = (Vec::new(), String::new(), vec![Row::new()]);
    for _ in 0..random.random_range(1..3) {
        let clause = Match::random(random, &mut known);
        text += &clause.text();
        rows = rows.iter().flat_map(|row| graph.rows(&clause, row)).collect();
    }
    let [x, y] = [(); 2].map(|()| *known.choose(random).unwrap());
    let is_distinct = random.random_bool(0.3);
    let count = if is_distinct { "max(1)" } else { "count(*)" };
    (
        format!("{text}RETURN {x}.i AS x, {y}.i AS y, {count} ORDER BY x, y"),
        counted(&rows, [x, y], is_distinct),
    )
}

/// Returns the number of rows for each pair of values, as text. With `is_distinct`, each number is 1.
fn counted(rows: &[Row], [x, y]: [&str; 2], is_distinct: bool) -> String {
    let mut groups = BTreeMap::<[usize; 2], usize>::new();
    rows.iter().for_each(|row| {
        *groups
            .entry([x, y].map(|name| row[name].unwrap_or(usize::MAX)))
            .or_default() += 1
    });
    if is_distinct {
        groups.values_mut().for_each(|count| *count = 1);
    }
    let shown = |value: usize| {
        if value == usize::MAX {
            "null".to_owned()
        } else {
            value.to_string()
        }
    };
    let expected = groups
        .iter()
        .map(|([x, y], count)| format!("{}, {}, {count}", shown(*x), shown(*y)));
    Vec::from_iter(expected).join("; ")
}
