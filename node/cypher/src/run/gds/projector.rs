//! Sends the rows of statements to a job that builds a projection of them.

use kotoba_graph::value::{Properties, Value};
use kotoba_projections::{AGGREGATION, Call, Page, Row};

use super::job::{Job, value_of};
use crate::datum::{Datum, Kinds, Map};
use crate::error::{ErrorKind, Result};
use crate::run::{Context, Invocation, Nested};

/// One group of the aggregating function `gds.graph.project`.
pub struct Projector<'a>(Job<'a>);

impl<'a> Projector<'a> {
    /// The first row of the group gives the name and the configuration.
    pub async fn start(context: &'a Context, name: &Datum, configuration: &Datum) -> Result<Self> {
        let call = Call {
            procedure: AGGREGATION.to_owned(),
            arguments: vec![value_of(name)?, value_of(configuration)?],
            ..Call::default()
        };
        Ok(Projector(Job::start(context, call).await))
    }

    /// Turns the three maps of `gds.alpha.graph.project` into the data of a row and the configuration.
    pub fn of_older_arguments(maps: [&Datum; 3]) -> Result<[Datum; 2]> {
        if let Some(other) = maps.iter().find(|map| !map.kind().meets(Kinds::MAP)) {
            return Err(other.mismatch("gds.alpha.graph.project()", Kinds::MAP));
        }
        let [mut data, relationship, mut configuration] = maps.map(|map| map.as_entries().clone());
        for (key, value) in relationship.iter() {
            match key.as_str() {
                "relationshipType" | "relationshipProperties" => data.insert(key.clone(), value.clone()),
                "properties" => data.insert("relationshipProperties".to_owned(), value.clone()),
                // Release 0.4.0 took this argument for the configuration.
                _ => configuration.insert(key.clone(), value.clone()),
            };
        }
        // The older function allows labels and properties for one end alone.
        for key in [
            "sourceNodeLabels",
            "targetNodeLabels",
            "sourceNodeProperties",
            "targetNodeProperties",
        ] {
            if !data.keys().any(|given| given.eq_ignore_ascii_case(key)) {
                data.insert(key.to_owned(), Datum::Null);
            }
        }
        Ok([data.into(), configuration.into()])
    }

    pub async fn add(&mut self, source: &Datum, target: &Datum, data: &Datum) -> Result<()> {
        let id_of = |end: &Datum| match end {
            Datum::Node(id) => Ok(id.to_signed_short()),
            Datum::Integer(id) => Ok(*id),
            other => Err(other.mismatch("an end of gds.graph.project()", Kinds::NODE | Kinds::INTEGER)),
        };
        let row = Row::Aggregated {
            source: id_of(source)?,
            target: (!target.is_null()).then(|| id_of(target)).transpose()?,
            are_nodes: source.as_integer().or(target.as_integer()).is_none(),
            data: value_of(data)?,
        };
        self.0.add_row(row, data.converted_bytes()).await
    }

    pub async fn finish(mut self) -> Result<Datum> {
        self.0.end_rows().await?;
        let Some(Page::Rows { names, rows }) = self.0.next_page().await else {
            return Err(ErrorKind::ProcedureFailed.error("the job of a projection has ended without its result"));
        };
        let values = rows.into_iter().flatten().map(Datum::from);
        Ok(Map::from_iter(names.into_iter().zip(values)).into())
    }
}

/// Runs the two statements that precede the configuration among the arguments.
pub async fn send_statements(call: &Invocation<'_>, job: &mut Job<'_>) -> Result<()> {
    let last = call.arguments.len() - 1;
    let parameters = call.arguments[last]
        .as_entries()
        .get("parameters")
        .unwrap_or(&Datum::Null);
    let kinds: [fn(Properties) -> Row; 2] = [Row::Node, Row::Relationship];
    for (position, row_of) in (last - 2..).zip(kinds) {
        let statement = Nested::compile_reading(call, call.text(position)?, parameters.as_entries()).await?;
        let mut results = statement.rows(call.context);
        while let Some(rows) = results.next().await? {
            for row in rows.into_iter().map(Datum::from) {
                if let Value::Map(columns) = value_of(&row)? {
                    job.add_row(row_of(columns), row.converted_bytes()).await?;
                }
            }
        }
    }
    job.end_rows().await
}
