//! Which files a load reads, in which order, and what each holds. All headers are read before anything is sent.

use std::path::Path;

use super::dialect::Dialect;
use super::document::{Document, Syntax};
use super::error::{LayoutError, LoadError};
use super::field::{Decimal, Notation};
use super::file_kind::{FileKind, recognise};
use super::input::Input;
use super::layout::{EdgeLayout, Layout, NodeLayout};
use super::mapping::Mapping;
use super::read_back::SCHEMA_FILE;
use super::rows::RowFilter;
use super::table::{Header, Table};
use super::{apoc_csv, files, header};

const KEEPS_TYPES: &str = "`kotoba migrate` keeps all types of a running Neo4j";

/// One file and the meaning of its columns.
#[derive(Clone, Debug)]
pub(super) struct Source<L> {
    pub table: Table,
    pub layout: L,
}

/// The files of one load: nodes before relationships.
#[derive(Clone, Debug, Default)]
pub(super) struct Plan {
    pub nodes: Vec<Source<NodeLayout>>,
    pub edges: Vec<Source<EdgeLayout>>,
    /// A document with both kinds of entity is in both lists.
    pub node_documents: Vec<Document>,
    pub edge_documents: Vec<Document>,
    /// What a person should know before it begins.
    pub notes: Vec<String>,
}

impl Plan {
    /// Files whose headers say what they hold: those named, and `dir`, which is a folder of tables or one file.
    pub(super) fn of_headers(
        nodes: &[String],
        relationships: &[String],
        dir: Option<&Path>,
        dialect: &Dialect,
    ) -> Result<Self, LoadError> {
        let mut plan = Plan::default();
        for argument in nodes {
            let (name, labels) = split_argument(argument);
            let labels: Vec<String> = labels
                .map(|labels| labels.split(':').map(str::to_owned).collect())
                .unwrap_or_default();
            let tables = Table::of(inputs(name)?, None, dialect)?;
            plan.add(tables, |header, separator| {
                header::nodes(header, labels, separator, dialect.id_type.as_ref()).map(Layout::Nodes)
            })?;
            plan.note_without_id(name);
        }
        for argument in relationships {
            let (name, edge_type) = split_argument(argument);
            let edge_type = edge_type.map(str::to_owned);
            let tables = Table::of(inputs(name)?, None, dialect)?;
            plan.add(tables, |header, separator| {
                header::edges(header, edge_type, separator).map(Layout::Edges)
            })?;
        }
        match dir {
            Some(dir) if dir.is_dir() => plan.add_folder(dir, dialect)?,
            Some(file) => plan.add_file(Input::of(file)?, dialect)?,
            None => {}
        }
        Ok(plan)
    }

    fn add_folder(&mut self, dir: &Path, dialect: &Dialect) -> Result<(), LoadError> {
        let (tables, mut others) = files::of_folder(dir)?;
        for path in tables {
            self.add_tables(inputs_of(vec![path])?, dialect)?;
        }
        if let Some(position) = others.iter().position(|path| path.ends_with(SCHEMA_FILE)) {
            self.notes.push(format!(
                "to create the indexes and constraints after the load, run: kotoba query --file {}",
                others.remove(position).display()
            ));
        }
        if !others.is_empty() {
            let names: Vec<String> = others.iter().map(|path| path.display().to_string()).collect();
            let names = names.join(", ");
            self.notes
                .push(format!("skipped, because they are not .csv or .tsv files: {names}"));
        }
        Ok(())
    }

    /// Adds a file of any format.
    fn add_file(&mut self, input: Input, dialect: &Dialect) -> Result<(), LoadError> {
        let has_json_lists = dialect.json_lists;
        let (name, syntax, declared) = match recognise(&input, dialect.encoding)? {
            FileKind::Csv | FileKind::Parquet => return self.add_tables(vec![input], dialect),
            FileKind::ApocJson => ("APOC's JSON", Syntax::ApocJson, None),
            FileKind::GraphMl(declared) => ("GraphML", Syntax::GraphMl { has_json_lists }, declared),
        };
        if dialect.has_options_for_tables() {
            return Err(input.misunderstood(LayoutError::NotCsv(name)));
        }
        self.notes.push(format!(
            "{name} has no types for dates, times and durations, so these are loaded as strings; {KEEPS_TYPES}"
        ));
        let document = Document {
            input,
            syntax,
            encoding: dialect.encoding.or(declared),
        };
        self.node_documents.push(document.clone());
        self.edge_documents.push(document);
        Ok(())
    }

    /// Adds files whose one header says what they hold.
    fn add_tables(&mut self, inputs: Vec<Input>, dialect: &Dialect) -> Result<(), LoadError> {
        let tables = Table::of(inputs, None, dialect)?;
        let first = &tables[0];
        let Some(column) = apoc_csv::start_column(&first.header) else {
            return self.add(tables, |header, separator| {
                header::either(header, separator, dialect.id_type.as_ref())
            });
        };
        let layouts = apoc_csv::layouts(&first.header, column);
        let (nodes, edges) = layouts.map_err(|problem| first.input.misunderstood(problem))?;
        self.notes.push(format!(
            "APOC's CSV has few types or none, so its values are loaded as strings; {KEEPS_TYPES}"
        ));
        for (layout, is_empty) in [(Layout::Nodes(nodes), true), (Layout::Edges(edges), false)] {
            let mut tables = tables.clone();
            for table in &mut tables {
                table.filter = Some(RowFilter { column, is_empty });
            }
            self.add(tables, |_, _| Ok(layout))?;
        }
        Ok(())
    }

    /// Most often that is a mistake; a header whose columns were not recognised shows here, too.
    fn note_without_id(&mut self, name: &str) {
        let Some(source) = self.nodes.last().filter(|source| source.layout.id.is_empty()) else {
            return;
        };
        let keys = source.layout.shared.properties.iter().map(|column| column.key.as_str());
        let keys = keys.collect::<Vec<_>>().join(", ");
        self.notes.push(format!(
            "{name} has no column :ID, so no relationship can name its nodes; their properties are {keys}"
        ));
    }

    /// The files that a mapping names, from `dir` on. What the user typed wins over what the mapping says.
    pub(super) fn of_mapping(mapping: &Path, dir: Option<&Path>, dialect: &Dialect) -> Result<Self, LoadError> {
        let text = kotoba_import::text_file::read(mapping).map_err(|source| LoadError::Open {
            path: mapping.to_owned(),
            source,
        })?;
        let described: Mapping = toml::from_str(&text).map_err(|source| LoadError::Mapping {
            path: mapping.to_owned(),
            source: Box::new(source),
        })?;
        let of_mapping = Dialect::of_mapping(&described).map_err(|problem| LoadError::Layout {
            path: mapping.to_owned(),
            problem,
        })?;
        let dialect = dialect.or(&of_mapping);
        let dir = dir.unwrap_or(Path::new("."));
        let tables = |file: &Path, header: &Option<Vec<String>>| {
            let header = header.as_ref().map(|names| Header::from(names.as_slice()));
            Table::of(inputs_of(files::fitting(&dir.join(file))?)?, header, &dialect)
        };
        let mut plan = Plan::default();
        for file in &described.nodes {
            plan.add(tables(&file.file, &file.header)?, |header, separator| {
                file.layout(header, separator).map(Layout::Nodes)
            })?;
        }
        for file in &described.relationships {
            plan.add(tables(&file.file, &file.header)?, |header, separator| {
                file.layout(header, separator).map(Layout::Edges)
            })?;
        }
        Ok(plan)
    }

    pub(super) fn is_empty(&self) -> bool {
        !self.has_nodes() && self.edges.is_empty() && self.edge_documents.is_empty()
    }

    pub(super) fn has_nodes(&self) -> bool {
        !self.nodes.is_empty() || !self.node_documents.is_empty()
    }

    pub(super) fn total_bytes(&self) -> u64 {
        self.node_bytes() + bytes_of(&self.edges, &self.edge_documents)
    }

    pub(super) fn node_bytes(&self) -> u64 {
        bytes_of(&self.nodes, &self.node_documents)
    }

    /// Adds files that have one header.
    fn add(
        &mut self,
        tables: Vec<Table>,
        layout: impl FnOnce(&Header, char) -> Result<Layout, LayoutError>,
    ) -> Result<(), LoadError> {
        let Some(first) = tables.first() else {
            return Ok(());
        };
        let layout = layout(&first.header, first.format.array_delimiter);
        let layout = layout.map_err(|problem| first.input.misunderstood(problem))?;
        let mut notation = first.notation.clone();
        // The first may hold the header alone.
        for table in tables.iter().take(2) {
            let lists = table.sample(&layout.shared().properties, &mut notation)?;
            if !lists.is_empty() && !notation.has_json_lists {
                self.notes.push(format!(
                    "{}: these properties hold lists or points as JSON, and are loaded as strings unless you add \
                     --json-lists: {}",
                    table.name(),
                    lists.join(", ")
                ));
            }
        }
        self.notes
            .extend(recognised(first, &notation).map(|note| format!("{}: {note}", first.name())));
        for mut table in tables {
            table.notation = notation.clone();
            match layout.clone() {
                Layout::Nodes(layout) => self.nodes.push(Source { table, layout }),
                Layout::Edges(layout) => self.edges.push(Source { table, layout }),
            }
        }
        Ok(())
    }
}

fn bytes_of<L>(sources: &[Source<L>], documents: &[Document]) -> u64 {
    let tables = sources.iter().map(|source| &source.table.input);
    let inputs = tables.chain(documents.iter().map(|document| &document.input));
    inputs.map(|input| input.bytes).sum()
}

/// What was concluded from the first lines of a file, for the user to check.
fn recognised(table: &Table, notation: &Notation) -> impl Iterator<Item = String> {
    let (said, header_line) = (&table.notation, u32::from(table.skipped_lines) + 1);
    let has_commas = said.decimal.is_none() && notation.decimal == Some(Decimal::Comma);
    let date_format = notation.date_format.as_ref().filter(|_| said.date_format.is_none());
    let notes = [
        (header_line > 1).then(|| format!("the lines above line {header_line} are skipped")),
        has_commas.then(|| "numbers are read with decimal commas".to_owned()),
        date_format.map(|format| format!("dates are read as {format}")),
    ];
    notes.into_iter().flatten()
}

fn inputs(name: &str) -> Result<Vec<Input>, LoadError> {
    inputs_of(files::named(name)?)
}

fn inputs_of(files: Vec<std::path::PathBuf>) -> Result<Vec<Input>, LoadError> {
    let parts = files.iter().map(|file| files::parts_of(file));
    let parts = parts.collect::<Result<Vec<_>, _>>()?;
    parts.iter().flatten().map(|file| Input::of(file)).collect()
}

/// `FILE`, `FILE=NAME`, or `NAME=FILE` as neo4j-admin takes it.
fn split_argument(argument: &str) -> (&str, Option<&str>) {
    let exists = |name: &str| {
        let is_table = |parts: Vec<std::path::PathBuf>| parts[0].exists() && !parts[0].is_dir();
        let is_file = |file: &std::path::PathBuf| name == "-" || files::parts_of(file).is_ok_and(is_table);
        files::named(name).is_ok_and(|files| files.first().is_some_and(is_file))
    };
    match (argument.rsplit_once('='), argument.split_once('=')) {
        _ if Path::new(argument).exists() => (argument, None),
        (Some((path, _)), Some((name, files))) if !exists(path) && exists(files) => (files, Some(name)),
        // Spark names folders `year=2024`.
        (Some((path, name)), _) if !name.is_empty() && (exists(path) || !name.contains('/')) => (path, Some(name)),
        _ => (argument, None),
    }
}
