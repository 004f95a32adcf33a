//! `apoc.export.*`. A member writes no files, so these procedures return their text as the rows of the statement.

mod csv;
mod graphml;
mod json;
mod progress;
mod script;
mod source;

use self::source::Source;
use super::options::Config;
use crate::datum::Datum;
use crate::error::Result;
use crate::run::native::Group;
use crate::run::{Invocation, NativeProcedure};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: &[
        ("apoc.export.csv.all", EXPORT),
        ("apoc.export.csv.data", EXPORT),
        ("apoc.export.csv.graph", EXPORT),
        ("apoc.export.csv.query", EXPORT),
        ("apoc.export.cypher.all", EXPORT),
        ("apoc.export.cypher.data", EXPORT),
        ("apoc.export.cypher.graph", EXPORT),
        ("apoc.export.cypher.query", EXPORT),
        ("apoc.export.cypher.schema", EXPORT),
        ("apoc.export.graphml.all", EXPORT),
        ("apoc.export.graphml.data", EXPORT),
        ("apoc.export.graphml.graph", EXPORT),
        ("apoc.export.graphml.query", EXPORT),
        ("apoc.export.json.all", EXPORT),
        ("apoc.export.json.data", EXPORT),
        ("apoc.export.json.graph", EXPORT),
        ("apoc.export.json.query", EXPORT),
    ],
};

const EXPORT: NativeProcedure = |call| Box::pin(export(call));

/// The name of a procedure ends with its format and its source. Its last arguments are the file and the options.
async fn export(call: &Invocation<'_>) -> Result<()> {
    let name = call.builtin.name.trim_start_matches("apoc.export.");
    let (format, source) = name.split_once('.').expect("the name has two more parts");
    let [.., file, config] = &call.arguments[..] else {
        unreachable!("every export has a file and options");
    };
    let config = Config(config.as_entries());
    check_options(call, file, config)?;
    match (format, source) {
        ("csv", "query") => csv::of_statement(call, config).await,
        ("json", "query") => json::of_statement(call, config).await,
        _ => {
            let source = Source::open(call, source, config).await?;
            match format {
                "csv" => csv::of_graph(call, config, &source).await,
                "cypher" => script::of_graph(call, config, &source).await,
                "graphml" => graphml::of_graph(call, config, &source).await,
                _ => json::of_graph(call, config, &source).await,
            }
        }
    }
}

fn check_options(call: &Invocation<'_>, file: &Datum, config: Config) -> Result<()> {
    let streams = config.flag("stream", false)? || config.flag("streamStatements", false)?;
    if file.as_str().is_some_and(|file| !file.is_empty()) || !streams {
        return Err(call.failure(
            "a member writes no files: give null as the file and the option `stream: true`, or use `kotoba export`",
        ));
    }
    config.choice("compression", &["NONE"])?;
    config.choice("charset", &["UTF-8"])?;
    for option in ["bulkImport", "sampling"] {
        if config.flag(option, false)? {
            return Err(call.failure(format!("the option {option} is not supported")));
        }
    }
    Ok(())
}
