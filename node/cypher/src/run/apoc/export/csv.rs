//! `apoc.export.csv.*`.

use super::json::{self, Style, Writer};
use super::progress::Progress;
use super::source::{Census, Source, Survey};
use crate::datum::{Datum, Kinds};
use crate::error::Result;
use crate::run::apoc::options::Config;
use crate::run::apoc::subgraph::Element;
use crate::run::{Invocation, Nested};

/// A cell that is none is written without quotes, and is empty.
type Cell = Option<String>;

struct Dialect {
    delimiter: char,
    quotes: &'static str,
    /// If this is false, a missing value is written like an empty string.
    distinguishes_nulls: bool,
}

impl Dialect {
    fn new(call: &Invocation<'_>, config: Config) -> Result<Self> {
        let delimiter = match config.text("delim")?.unwrap_or(",") {
            "\\t" => Some('\t'),
            text => text.parse().ok(),
        };
        let delimiter = delimiter.filter(|delimiter| !matches!(delimiter, '"' | '\n' | '\r'));
        Ok(Dialect {
            delimiter: delimiter.ok_or_else(|| call.failure("delim must be one character that can separate cells"))?,
            quotes: match config.get("quotes") {
                Some(Datum::Boolean(true)) => "always",
                Some(Datum::Boolean(false)) => "none",
                _ => config.choice("quotes", &["always", "ifNeeded", "none"])?,
            },
            distinguishes_nulls: config.flag("differentiateNulls", false)?,
        })
    }

    fn missing(&self) -> Cell {
        (!self.distinguishes_nulls).then(String::new)
    }

    fn needs_quotes(&self, text: &str) -> bool {
        match self.quotes {
            "always" => true,
            "none" => false,
            _ => text.contains([self.delimiter, '"', '\n', '\r']) || (text.is_empty() && self.distinguishes_nulls),
        }
    }

    fn line(&self, cells: impl IntoIterator<Item = Cell>) -> String {
        let written = |cell: Cell| match cell {
            Some(text) if self.needs_quotes(&text) => format!("\"{}\"", text.replace('"', "\"\"")),
            cell => cell.unwrap_or_default(),
        };
        Vec::from_iter(cells.into_iter().map(written)).join(&self.delimiter.to_string()) + "\n"
    }

    /// A line has the columns of nodes, and then those of relationships.
    fn line_of(&self, element: &Element, survey: &Survey) -> String {
        let keys = survey.of(element.is_node()).properties.keys();
        let values = keys.map(|key| element.properties.get(key).map(json::cell).or_else(|| self.missing()));
        let unused = |columns: usize| std::iter::repeat_n(None, columns);
        match element.ends {
            None => {
                let labels = String::from_iter(element.names.iter().map(|label| format!(":{label}")));
                let fixed = [element.id.to_string(), labels].map(Some).into_iter();
                self.line(
                    fixed
                        .chain(values)
                        .chain(unused(3 + survey.relationships.properties.len())),
                )
            }
            Some(ends) => {
                let [start, end] = ends.map(|node| node.to_signed_short().to_string());
                let fixed = [start, end, element.names[0].clone()].map(Some);
                self.line(unused(2 + survey.nodes.properties.len()).chain(fixed).chain(values))
            }
        }
    }
}

fn header(fixed: &[(&str, &str)], census: &Census, has_types: bool) -> Vec<Cell> {
    let suffix_of = |kinds: Kinds| match kinds {
        Kinds::INTEGER => ":int",
        Kinds::FLOAT => ":float",
        Kinds::BOOLEAN => ":boolean",
        _ => "",
    };
    let properties = census.properties.iter();
    let properties = properties.map(|(key, shape)| (key.as_str(), suffix_of(shape.values)));
    let cell = |(name, suffix): (&str, &str)| Some(name.to_owned() + if has_types { suffix } else { "" });
    fixed.iter().copied().chain(properties).map(cell).collect()
}

pub async fn of_graph(call: &Invocation<'_>, config: Config<'_>, source: &Source) -> Result<()> {
    let (dialect, survey) = (Dialect::new(call, config)?, &source.survey);
    let has_types = config.flag("useTypes", false)?;
    let mut progress = Progress::in_batches(call, config, source.description()).await?;
    let mut names = header(&[("_id", ":id"), ("_labels", ":label")], &survey.nodes, has_types);
    let fixed = [("_start", ":id"), ("_end", ":id"), ("_type", ":label")];
    names.extend(header(&fixed, &survey.relationships, has_types));
    progress.write(&dialect.line(names))?;
    let mut pages = source.pages(call.context);
    while let Some(page) = pages.next(call.context).await? {
        for element in &page {
            let line = dialect.line_of(element, survey);
            call.context.work_on(line.len()).await;
            progress.write(&line)?;
            progress.count(element);
            if progress.has_full_batch() {
                progress.give_text(false).await?;
            }
        }
    }
    progress.give_text(true).await
}

pub async fn of_statement(call: &Invocation<'_>, config: Config<'_>) -> Result<()> {
    let dialect = Dialect::new(call, config)?;
    let statement = Nested::compile_reading(call, call.text(0)?, config.map("params")?).await?;
    let names = &statement.plan.names;
    let mut progress = Progress::in_batches(call, config, format!("statement: cols({})", names.len())).await?;
    progress.write(&dialect.line(names.iter().cloned().map(Some)))?;
    let mut writer = Writer::new(call.context, Style::Cell);
    let mut pages = statement.rows(call.context);
    while let Some(rows) = pages.next().await? {
        for row in rows {
            let mut cells = Vec::new();
            // Many columns can share one large value, so the cells count as they are made.
            let mut charge = call.context.meter.open();
            for value in names.iter().filter_map(|name| row.get(name)) {
                progress.properties += usize::from(!value.is_entity());
                let cell = match value {
                    Datum::Null => dialect.missing(),
                    Datum::List(_) | Datum::Map(_) | Datum::Node(_) | Datum::Edge(_) | Datum::Path(_) => {
                        Some(writer.value(value).await?)
                    }
                    _ => Some(json::cell(value)),
                };
                charge.add(cell.as_ref().map_or(0, String::len))?;
                cells.push(cell);
            }
            drop(charge);
            progress.write(&dialect.line(cells))?;
            progress.rows += 1;
            if progress.has_full_batch() {
                progress.give_text(false).await?;
            }
        }
    }
    progress.give_text(true).await
}
