//! `apoc.export.cypher.*`, which returns a script that creates the graph again.
//!
//! The statements for relationships find a node by a unique constraint of one of its labels. A node without such a constraint gets
//! a temporary label and id, which the end of the script removes.

use std::collections::BTreeMap;
use std::mem;

use kotoba_graph::quoting::{quoted, quoted_if_needed};
use kotoba_graph::schema::{Rule, Schema};

use super::progress::{Progress, size_option};
use super::source::Source;
use crate::datum::Datum;
use crate::error::Result;
use crate::run::Invocation;
use crate::run::apoc::literal::{self, list_of, names};
use crate::run::apoc::options::Config;
use crate::run::apoc::subgraph::Element;
use crate::run::native::creating_statement;

const IMPORT_LABEL: &str = "`UNIQUE IMPORT LABEL`";
const IMPORT_ID: &str = "`UNIQUE IMPORT ID`";
/// The cleanup has one statement for each batch. That takes about so much, with its copy.
const BYTES_OF_A_REMOVAL: usize = 320;
const IMPORT_RELATIONSHIP_ID: &str = "`UNIQUE IMPORT ID REL`";
const IMPORT_CONSTRAINT: &str = "UNIQUE_IMPORT_NAME";
const DEFAULT_ROWS_OF_A_STATEMENT: i64 = 20;
const DEFAULT_INDEX_WAIT_S: i64 = 300;
/// With `separateFiles`, the four parts of the script have these columns.
const PART_COLUMNS: [&str; 4] = [
    "schemaStatements",
    "nodeStatements",
    "relationshipStatements",
    "cleanupStatements",
];

struct Options {
    begin: &'static str,
    commit: &'static str,
    await_indexes: String,
    /// This is `CREATE` or `MERGE`.
    verb: &'static str,
    /// Each relationship is merged by a temporary id, so that parallel relationships stay apart.
    identifies_relationships: bool,
    rows_of_a_statement: usize,
    gives_rows_as_parameter: bool,
    if_not_exists: &'static str,
    saves_index_names: bool,
    saves_constraint_names: bool,
    separates_parts: bool,
}

impl Options {
    fn new(call: &Invocation<'_>, config: Config) -> Result<Self> {
        let wait_s = config.integer("awaitForIndexes", DEFAULT_INDEX_WAIT_S)?;
        let format = config.choice("format", &["cypher-shell", "neo4j-shell", "plain"])?;
        let (begin, commit, await_indexes) = match format {
            "cypher-shell" => (":begin\n", ":commit\n", format!("CALL db.awaitIndexes({wait_s});\n")),
            "neo4j-shell" => ("BEGIN\n", "COMMIT\n", "SCHEMA AWAIT\n".to_owned()),
            _ => ("", "", String::new()),
        };
        let optimizations = Config(config.map("useOptimizations")?);
        let unwinding = optimizations.choice("type", &["UNWIND_BATCH", "UNWIND_BATCH_PARAMS", "NONE"])?;
        if unwinding == "UNWIND_BATCH_PARAMS" && format != "cypher-shell" {
            return Err(call.failure("UNWIND_BATCH_PARAMS needs the format cypher-shell"));
        }
        let creates = config.choice("cypherFormat", &["create", "updateAll"])? == "create";
        let is_conditional = config.flag("ifNotExists", false)?;
        Ok(Options {
            begin,
            commit,
            await_indexes,
            verb: if creates { "CREATE" } else { "MERGE" },
            identifies_relationships: config.flag("multipleRelationshipsWithType", false)? && !creates,
            rows_of_a_statement: match unwinding {
                "NONE" => 1,
                _ => size_option(call, optimizations, "unwindBatchSize", DEFAULT_ROWS_OF_A_STATEMENT)?,
            },
            gives_rows_as_parameter: unwinding == "UNWIND_BATCH_PARAMS",
            if_not_exists: if is_conditional { " IF NOT EXISTS" } else { "" },
            saves_index_names: config.flag("saveIndexNames", true)?,
            saves_constraint_names: config.flag("saveConstraintNames", true)?,
            separates_parts: config.flag("separateFiles", false)?,
        })
    }

    fn transaction(&self, statements: &str) -> String {
        match statements {
            "" => String::new(),
            _ => format!("{}{statements}{}", self.begin, self.commit),
        }
    }

    fn schema(&self, schema: &Schema, source: &Source) -> String {
        let is_exported = |rule: &&Rule| {
            let names = &source.survey.of(!rule.definition.of_edges).names;
            let is_used = rule.definition.labels().any(|label| names.contains(label));
            rule.is_enforced() && (is_used || !source.is_part_of_graph())
        };
        let statement = |rule: &Rule| {
            let saves_name = match rule.definition.kind.is_constraint() {
                true => self.saves_constraint_names,
                false => self.saves_index_names,
            };
            let own_name = saves_name.then(|| format!(" {}", name_of(rule)));
            let naming = own_name.unwrap_or_default() + self.if_not_exists;
            creating_statement(&naming, &rule.definition) + ";\n"
        };
        match String::from_iter(schema.rules.iter().filter(is_exported).map(statement)) {
            statements if statements.is_empty() => statements,
            statements => self.transaction(&statements) + &self.await_indexes,
        }
    }

    fn transaction_of(&self, groups: Groups) -> String {
        let mut statements = String::new();
        for (clauses, rows) in groups {
            for rows in rows.chunks(self.rows_of_a_statement) {
                let rows = list_of(rows.iter().cloned());
                statements += &match self.gives_rows_as_parameter {
                    true => format!(":param rows => {rows}\nUNWIND $rows AS row\n{clauses};\n"),
                    false => format!("UNWIND {rows} AS row\n{clauses};\n"),
                };
            }
        }
        self.transaction(&statements)
    }
}

/// Returns the name of an index or a constraint. Some words would be taken for the keywords that can stand in its place.
fn name_of(rule: &Rule) -> String {
    let is_keyword = ["FOR", "IF", "NOT", "ON"].contains(&rule.name.to_ascii_uppercase().as_str());
    if is_keyword {
        quoted(&rule.name)
    } else {
        quoted_if_needed(&rule.name)
    }
}

/// This has the rows for each sequence of clauses.
type Groups = BTreeMap<String, Vec<String>>;

/// A label and some properties by which the script finds a node.
struct Key {
    /// This is none if the node has no unique values, and is found by its id.
    label: Option<String>,
    properties: Vec<String>,
    values: String,
}

impl Key {
    fn of(node: &Element, schema: &Schema) -> Self {
        let rules = node.names.iter().flat_map(|label| schema.rules_of(false, label));
        let mut unique = rules.filter(|rule| rule.is_enforced() && rule.definition.kind.is_unique());
        let key_by = |rule: &Rule| {
            let properties = &rule.definition.properties;
            let values = properties
                .iter()
                .map(|key| node.properties.get(key).map(literal::property));
            Some(Key {
                values: list_of(values.collect::<Option<Vec<_>>>()?),
                label: Some(rule.definition.label.clone()),
                properties: properties.iter().map(|key| quoted_if_needed(key)).collect(),
            })
        };
        unique.find_map(key_by).unwrap_or_else(|| Key {
            label: None,
            properties: vec![IMPORT_ID.to_owned()],
            values: format!("[{}]", node.id),
        })
    }

    /// The values are in the field of `row` that has the name of the variable.
    fn pattern(&self, variable: &str) -> String {
        let entry = |(position, key)| format!("{key}: row.{variable}[{position}]");
        let entries = Vec::from_iter(self.properties.iter().enumerate().map(entry)).join(", ");
        let label = self.label.as_deref().map_or(IMPORT_LABEL.to_owned(), quoted_if_needed);
        format!("({variable}:{label} {{{entries}}})")
    }
}

/// The parts of the script that have not been returned yet.
struct Script {
    options: Options,
    schema: String,
    nodes: Groups,
    relationships: Groups,
    nodes_without_key: usize,
    relationships_with_id: usize,
}

impl Script {
    /// Returns the size of the new text.
    async fn add(&mut self, call: &Invocation<'_>, element: &Element) -> Result<usize> {
        let (schema, verb) = (&call.context.schema, self.options.verb);
        let properties = literal::properties(element.properties.iter());
        let (groups, clauses, row) = match element.ends {
            None => {
                let key = Key::of(element, schema);
                if key.label.is_none() {
                    self.count_node_without_key();
                }
                let mut clauses = format!("{verb} {} SET node += row.properties", key.pattern("node"));
                let labels = names(element.names.iter().filter(|label| Some(*label) != key.label.as_ref()));
                if !labels.is_empty() {
                    clauses += &format!(" SET node{labels}");
                }
                let row = format!("{{node:{},properties:{properties}}}", key.values);
                (&mut self.nodes, clauses, row)
            }
            Some([start, end]) => {
                let source = Key::of(&Element::read(call.context, &Datum::Node(start)).await?, schema);
                let target = Key::of(&Element::read(call.context, &Datum::Node(end)).await?, schema);
                let mut id_property = String::new();
                let mut id_field = String::new();
                if self.options.identifies_relationships {
                    self.relationships_with_id += 1;
                    id_property = format!(" {{{IMPORT_RELATIONSHIP_ID}: row.id}}");
                    id_field = format!("id:{},", element.id);
                }
                let clauses = format!(
                    "MATCH {}\nMATCH {}\n{verb} (source)-[rel{}{id_property}]->(target) SET rel += row.properties",
                    source.pattern("source"),
                    target.pattern("target"),
                    names(&element.names),
                );
                let (source, target) = (source.values, target.values);
                let row = format!("{{{id_field}source:{source},target:{target},properties:{properties}}}");
                (&mut self.relationships, clauses, row)
            }
        };
        let group = groups.get(&clauses).map_or(0, Vec::len);
        let begins_statement = group % self.options.rows_of_a_statement == 0;
        let bytes = row.len() + if begins_statement { clauses.len() } else { 0 };
        groups.entry(clauses).or_default().push(row);
        Ok(bytes)
    }

    fn count_node_without_key(&mut self) {
        if self.nodes_without_key == 0 {
            let condition = self.options.if_not_exists;
            self.schema += &self.options.transaction(&format!(
                "CREATE CONSTRAINT {IMPORT_CONSTRAINT}{condition} FOR (node:{IMPORT_LABEL}) REQUIRE (node.{IMPORT_ID}) IS UNIQUE;\n"
            ));
        }
        self.nodes_without_key += 1;
    }

    fn cleanup(&self, batch_size: usize) -> String {
        let removal = self.options.transaction(&format!(
            "MATCH ()-[rel]->() WHERE rel.{IMPORT_RELATIONSHIP_ID} IS NOT NULL \
             WITH rel LIMIT {batch_size} REMOVE rel.{IMPORT_RELATIONSHIP_ID};\n"
        ));
        self.cleanup_of_nodes(batch_size) + &removal.repeat(self.relationships_with_id.div_ceil(batch_size))
    }

    fn cleanup_of_nodes(&self, batch_size: usize) -> String {
        if self.nodes_without_key == 0 {
            return String::new();
        }
        let removal = self.options.transaction(&format!(
            "MATCH (node:{IMPORT_LABEL}) WITH node LIMIT {batch_size} REMOVE node:{IMPORT_LABEL}, node.{IMPORT_ID};\n"
        ));
        let drop = self
            .options
            .transaction(&format!("DROP CONSTRAINT {IMPORT_CONSTRAINT};\n"));
        removal.repeat(self.nodes_without_key.div_ceil(batch_size)) + &drop
    }

    fn take_columns(&mut self, cleanup: String) -> Vec<(&'static str, Datum)> {
        let nodes = self.options.transaction_of(mem::take(&mut self.nodes));
        let relationships = self.options.transaction_of(mem::take(&mut self.relationships));
        let parts = [mem::take(&mut self.schema), nodes, relationships, cleanup];
        match self.options.separates_parts {
            true => PART_COLUMNS.into_iter().zip(parts.map(Datum::from)).collect(),
            false => vec![("cypherStatements", parts.concat().into())],
        }
    }
}

pub async fn of_graph(call: &Invocation<'_>, config: Config<'_>, source: &Source) -> Result<()> {
    let options = Options::new(call, config)?;
    let mut progress = Progress::in_batches(call, config, source.description()).await?;
    let mut script = Script {
        schema: options.schema(&call.context.schema, source),
        options,
        nodes: Groups::new(),
        relationships: Groups::new(),
        nodes_without_key: 0,
        relationships_with_id: 0,
    };
    let mut pages = source.pages(call.context);
    while let Some(page) = pages.next(call.context).await? {
        for element in &page {
            if progress.has_full_batch() {
                progress.give(script.take_columns(String::new())).await?;
            }
            progress.reserve(script.add(call, element).await?)?;
            progress.count(element);
        }
    }
    let batch_size = progress.batch_size.unwrap_or(usize::MAX);
    progress.reserve((script.nodes_without_key + script.relationships_with_id) / batch_size * BYTES_OF_A_REMOVAL)?;
    let cleanup = script.cleanup(batch_size);
    progress.give(script.take_columns(cleanup)).await
}
