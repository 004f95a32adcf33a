//! Which files a load reads, in which order, and what each holds. All headers are read before anything is sent.

mod arguments;
mod graphs;
mod plain;

use std::path::Path;

use encoding_rs::Encoding;
use kotoba_proto::value::ValueType;

use self::arguments::{split_argument, unless_alone};
use super::dialect::{Dialect, Spaces};
use super::document::{Document, Syntax};
use super::error::{LayoutError, LoadError};
use super::file_kind::{FileKind, recognise};
use super::input::Input;
use super::layout::{EdgeLayout, Layout, NodeLayout, split_labels};
use super::mapping::Mapping;
use super::missing_nodes::MissingNodes;
use super::read_back::{AUTOMATION_FILE, SCHEMA_FILE};
use super::rows::RowFilter;
use super::table::{Header, Table};
use super::{LoadArgs, apoc_csv, edge_list, files, guess, header, survey};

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
    pub missing_nodes: MissingNodes,
    pub used: plain::Used,
    /// The files of GraphML and node-link JSON. They are added last, when all their labels and types are known.
    pub graphs: Vec<graphs::Graph>,
    /// A document with both kinds of entity is in both lists.
    pub node_documents: Vec<Document>,
    pub edge_documents: Vec<Document>,
    /// What a person should know before it begins.
    pub notes: Vec<String>,
}

impl Plan {
    /// Plans the files of a command line without a mapping.
    pub(super) fn of_arguments(arguments: &LoadArgs) -> Result<Self, LoadError> {
        let LoadArgs { dialect, roles, .. } = arguments;
        let id_type = dialect.id_type.as_ref();
        let mut plan = Plan::default();
        let (mut nodes, mut edges) = (Vec::new(), Vec::new());
        for argument in &arguments.nodes {
            let (name, labels) = split_argument(argument);
            let labels = labels.map(split_labels).unwrap_or_default();
            let inputs = plan.named_inputs(name)?;
            if !plan.name_graphs(&inputs, dialect, &labels, None)? {
                nodes.push((name, Table::of(inputs, None, dialect)?, labels));
            }
        }
        for argument in &arguments.relationships {
            let (name, edge_type) = split_argument(argument);
            let inputs = plan.named_inputs(name)?;
            if !plan.name_graphs(&inputs, dialect, &[], edge_type)? {
                edges.push((Table::of(inputs, None, dialect)?, edge_type.map(str::to_owned)));
            }
        }
        for argument in &arguments.edge_list {
            let (name, edge_type) = split_argument(argument);
            let inputs = plan.named_inputs(name)?;
            let mut tables = edge_list::tables(inputs, dialect, roles, &mut plan.notes)?;
            tables.iter_mut().for_each(|table| table.is_edge_list = true);
            edges.push((tables, edge_type.map(str::to_owned)));
        }

        // Without a reason to guess, a plain CSV file of nodes has no id and only strings, as in earlier releases.
        let has_edge_lists = !arguments.edge_list.is_empty();
        let needs_ids = has_edge_lists || edges.iter().any(|(tables, _)| is_plain(tables));
        let first_start = match edges.first() {
            Some((tables, _)) if !nodes.is_empty() && is_plain(tables) => plain::first_start(&tables[0], roles)?,
            _ => None,
        };
        for (name, tables, labels) in nodes {
            if is_plain(&tables) && (needs_ids || roles.are_given_for_nodes()) {
                plan.add_plain_nodes(tables, labels, needs_ids, first_start.as_deref(), arguments)?;
                continue;
            }
            plan.add(tables, roles.guess_types, |header| {
                header::nodes(header, labels, id_type).map(Layout::Nodes)
            })?;
            plan.note_without_id(name, roles.guess_types);
        }
        for (tables, edge_type) in edges {
            if is_plain(&tables) {
                plan.add_plain_edges(tables, edge_type, arguments)?;
            } else {
                let layout = |header: &Header| header::edges(header, edge_type).map(Layout::Edges);
                plan.add(tables, roles.guess_types, layout)?;
            }
        }
        match &arguments.dir {
            Some(dir) if dir.is_dir() => plan.add_folder(dir, arguments)?,
            Some(file) => {
                let input = plan.input(file)?;
                plan.add_file(input, arguments)?;
            }
            None => {}
        }
        plan.add_graphs(arguments)?;
        plan.refuse_nodes_of_neither_end()?;
        plan.refuse_shared_ids()?;
        if id_type != Some(&ValueType::String) && plan.is_plain() && guess::whole_ids::apply(&mut plan)? {
            plan.note("ids such as 7.0 are read as integers, unless you add --id-type string".to_owned());
        }
        Ok(plan)
    }

    fn add_folder(&mut self, dir: &Path, arguments: &LoadArgs) -> Result<(), LoadError> {
        let (tables, mut others) = files::of_folder(dir)?;
        for path in tables {
            if !files::is_json_lines(&path) {
                let inputs = self.inputs_of(&[path], dir)?;
                self.add_tables(inputs, arguments)?;
                continue;
            }
            // The export of a graph without relationships has an empty file.
            let input = self.input(&path)?;
            if input.bytes > 0 {
                self.add_file(input, arguments)?;
            }
        }
        for (script, contents) in [
            (SCHEMA_FILE, "indexes and constraints"),
            (AUTOMATION_FILE, "triggers and jobs"),
        ] {
            if let Some(position) = others.iter().position(|path| path.ends_with(script)) {
                self.notes.push(format!(
                    "to create the {contents} after the load, run: kotoba query --file {}",
                    others.remove(position).display()
                ));
            }
        }
        self.note_skipped(&others, "not .csv or .tsv files");
        Ok(())
    }

    /// Adds a file of any format.
    fn add_file(&mut self, input: Input, arguments: &LoadArgs) -> Result<(), LoadError> {
        let dialect = &arguments.dialect;
        match recognise(&input, dialect.encoding)? {
            FileKind::Csv | FileKind::Parquet | FileKind::Json(_) => self.add_tables(vec![input], arguments),
            FileKind::ApocJson => self.add_document(input, Syntax::ApocJson, None, dialect),
            FileKind::Exported => self.add_document(input, Syntax::Exported, None, dialect),
            FileKind::GraphMl(_) | FileKind::NodeLink => self.name_graphs(&[input], dialect, &[], None).map(drop),
        }
    }

    /// Adds a document, which may declare its encoding.
    fn add_document(
        &mut self,
        input: Input,
        syntax: Syntax,
        declared: Option<&'static Encoding>,
        dialect: &Dialect,
    ) -> Result<(), LoadError> {
        let (name, advice) = match syntax {
            Syntax::GraphMl(_) => ("GraphML", KEEPS_TYPES),
            Syntax::ApocJson => ("APOC's JSON", KEEPS_TYPES),
            Syntax::Exported | Syntax::Spool => ("JSON Lines", "an export as CSV or Parquet keeps all types"),
        };
        if dialect.has_options_for_tables() || (!matches!(syntax, Syntax::GraphMl(_)) && dialect.id_type.is_some()) {
            return Err(input.misunderstood(LayoutError::NotCsv(name)));
        }
        self.note(format!(
            "{name} has no types for dates, times and durations, so these are loaded as strings; {advice}"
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
    fn add_tables(&mut self, inputs: Vec<Input>, arguments: &LoadArgs) -> Result<(), LoadError> {
        let LoadArgs { dialect, roles, .. } = arguments;
        let tables = Table::of(inputs, None, dialect)?;
        let first = &tables[0];
        let Some(column) = apoc_csv::start_column(&first.header) else {
            if is_plain(&tables) && roles.has_ends(&first.header) {
                return self.add_plain_edges(tables, None, arguments);
            }
            if is_plain(&tables) && roles.has_id(&first.header) {
                return self.add_plain_nodes(tables, Vec::new(), true, None, arguments);
            }
            let layout = |header: &Header| header::either(header, dialect.id_type.as_ref());
            return self.add(tables, roles.guess_types, layout);
        };
        let layouts = apoc_csv::layouts(&first.header, column);
        let (nodes, edges) = layouts.map_err(|problem| first.input.misunderstood(problem))?;
        self.notes.push(format!(
            "APOC's CSV has few types or none, so its values are loaded as strings, and empty strings are left out; \
             {KEEPS_TYPES}"
        ));
        for (layout, is_empty) in [(Layout::Nodes(nodes), true), (Layout::Edges(edges), false)] {
            let mut tables = tables.clone();
            for table in &mut tables {
                table.filter = Some(RowFilter { column, is_empty });
                table.format.array_delimiter = apoc_csv::LABEL_SEPARATOR;
            }
            self.add(tables, roles.guess_types, |_| Ok(layout))?;
        }
        Ok(())
    }

    /// Most often that is a mistake; a header whose columns were not recognised shows here, too.
    fn note_without_id(&mut self, name: &str, guesses_types: bool) {
        let Some(source) = self.nodes.last().filter(|source| source.layout.id.is_empty()) else {
            return;
        };
        let keys = source.layout.shared.properties.iter().map(|column| column.key.as_str());
        let keys = keys.collect::<Vec<_>>().join(", ");
        let advice = if guesses_types { "" } else { " and --guess-types" };
        self.notes.push(format!(
            "{name} has no column :ID, so no relationship can name its nodes; their properties are {keys} (see \
             --id-column{advice})"
        ));
    }

    /// The files that a mapping names, from `dir` on. What the user typed wins over what the mapping says.
    pub(super) fn of_mapping(mapping: &Path, dir: Option<&Path>, dialect: &Dialect) -> Result<Self, LoadError> {
        let text = kotoba_import::text_file::read(mapping).map_err(|source| LoadError::open(mapping, source))?;
        let described: Mapping = toml::from_str(&text).map_err(|source| LoadError::Mapping {
            path: mapping.to_owned(),
            source: Box::new(source),
        })?;
        let dialect = dialect.or_mapping(&described).map_err(|problem| LoadError::Layout {
            path: mapping.to_owned(),
            problem,
        })?;
        let dir = dir.unwrap_or(Path::new("."));
        let tables = |plan: &mut Plan, file: &Path, header: &Option<Vec<String>>| {
            let header = header.as_ref().map(|names| Header::from(names.as_slice()));
            let inputs = plan.inputs_of(&files::fitting(&dir.join(file))?, dir)?;
            Table::of(unless_alone(inputs, &dir.join(file)), header, &dialect)
        };
        let mut plan = Plan::default();
        for file in &described.nodes {
            let tables = tables(&mut plan, &file.file, &file.header)?;
            let file = file.with_id_type(&tables[0].header, dialect.id_type.as_ref());
            let layout = file.layout(&tables[0].header).map(Layout::Nodes);
            plan.add_mapped(tables, layout)?;
        }
        for file in &described.relationships {
            let tables = tables(&mut plan, &file.file, &file.header)?;
            let layout = file.layout(&tables[0].header).map(Layout::Edges);
            plan.add_mapped(tables, layout)?;
        }
        Ok(plan)
    }

    /// Adds files that a mapping describes, and says which of their columns have a type in the header.
    fn add_mapped(&mut self, tables: Vec<Table>, layout: Result<Layout, LayoutError>) -> Result<(), LoadError> {
        let first = &tables[0];
        let columns = layout.iter().flat_map(|layout| &layout.shared().properties);
        let typed = columns.filter(|column| column.key != first.header[column.index]);
        let typed = Vec::from_iter(typed.map(|column| &first.header[column.index]));
        if !typed.is_empty() {
            self.note(format!(
                "{}: these columns are read as NAME:TYPE, unless the mapping gives a type for the whole name: {}",
                first.name(),
                typed.join(", ")
            ));
        }
        self.add(tables, false, |_| layout)
    }

    pub(super) fn tables(&self) -> impl Iterator<Item = &Table> {
        let of_nodes = self.nodes.iter().map(|source| &source.table);
        of_nodes.chain(self.edges.iter().map(|source| &source.table))
    }

    /// Returns whether the plan has nothing but plain tables and edge lists.
    fn is_plain(&self) -> bool {
        self.node_documents.is_empty() && self.tables().all(|table| is_plain(std::slice::from_ref(table)))
    }

    pub(super) fn has_graphml(&self) -> bool {
        let is_graphml = |document: &Document| matches!(document.syntax, Syntax::GraphMl(_));
        self.node_documents.iter().any(is_graphml)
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

    /// Adds files that have one header, and guesses the types of their columns as told.
    fn add(
        &mut self,
        mut tables: Vec<Table>,
        guesses_types: bool,
        layout: impl FnOnce(&Header) -> Result<Layout, LayoutError>,
    ) -> Result<(), LoadError> {
        let Some(first) = tables.first() else {
            return Ok(());
        };
        let mut layout = layout(&first.header).map_err(|problem| first.input.misunderstood(problem))?;
        layout.shared_mut().array_delimiter = first.format.array_delimiter;
        self.note_unused_partitions(first);
        let name = first.name();
        let mut notes = survey::complete(&mut tables, &mut layout)?;
        if guesses_types {
            notes.extend(guess::types::apply(&mut tables, &mut layout)?);
        }
        for note in notes {
            self.note(format!("{name}: {note}"));
        }
        let strings = layout.string_columns();
        for mut table in tables {
            if table.format.spaces == Spaces::KeptInStrings {
                table.edits.untrimmed.clone_from(&strings);
            }
            match layout.clone() {
                Layout::Nodes(layout) => self.nodes.push(Source { table, layout }),
                Layout::Edges(layout) => self.edges.push(Source { table, layout }),
            }
        }
        Ok(())
    }

    fn note(&mut self, note: String) {
        if !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }
}

/// Returns whether the files of one header give no column the role of an id.
fn is_plain(tables: &[Table]) -> bool {
    let is_plain = |header: &Header| !header::has_ids(header) && apoc_csv::start_column(header).is_none();
    tables.first().is_some_and(|first| is_plain(&first.header))
}

fn bytes_of<L>(sources: &[Source<L>], documents: &[Document]) -> u64 {
    let tables = sources.iter().map(|source| &source.table.input);
    let inputs = tables.chain(documents.iter().map(|document| &document.input));
    inputs.map(|input| input.bytes).sum()
}
