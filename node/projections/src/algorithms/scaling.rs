//! `gds.scaleProperties`, and the option `scaler` that the ranks have too.

use kotoba_algorithms::scaling::Scaler;
use kotoba_graph::value::Value;

use super::run::Run;
use super::{Outcome, refuse};
use crate::Result;
use crate::fields::{Fields, list};
use crate::options::{Options, names, word};
use crate::projection::{Cell, Column};

const SCALERS: [(&str, Option<Scaler>); 9] = [
    ("NONE", None),
    ("MINMAX", Some(Scaler::MinMax)),
    ("MAX", Some(Scaler::Max)),
    ("MEAN", Some(Scaler::Mean)),
    ("CENTER", Some(Scaler::Center)),
    ("STDSCORE", Some(Scaler::StandardScore)),
    ("LOG", Some(Scaler::Log(0.0))),
    ("L1NORM", Some(Scaler::L1Norm)),
    ("L2NORM", Some(Scaler::L2Norm)),
];

/// The value is a word, or a map with the word under `type`.
pub fn read_scaler(options: &mut Options, value: Value) -> Result<Option<Scaler>> {
    let mut own = match value {
        Value::Map(_) => Options::of_owned(value)?,
        other => Options::of_owned(Value::Map([("type".to_owned(), other)].into()))?,
    };
    let (spelling, mut scaler) = word("scaler", &own.required("type")?, &SCALERS)?;
    if let Some(Scaler::Log(offset)) = &mut scaler {
        *offset = own.float("offset", 0.0, ..)?;
    }
    options.shown.set("scaler", spelling);
    own.finish().map(|()| scaler)
}

/// Each element of a list is scaled by itself. The result of a node is one list with all of its values.
pub fn scale_properties(mut run: Run) -> Outcome {
    run.uses_relationships = false;
    let scaler = run.options.required("scaler")?;
    let scaler = read_scaler(&mut run.options, scaler)?;
    let properties = names("nodeProperties", &run.options.required("nodeProperties")?)?;
    if properties.is_empty() {
        return refuse("`nodeProperties` must not be empty");
    }
    let mut table = run.table("Node property", &properties, |value| value)?;
    let width = table.width;
    run.prepare(|shape, _| shape.nodes * (8 + 8 * width))?;
    let job = run.context.job();
    let mut statistics = Fields::default();
    let mut dimensions = 0..0;
    for name in &properties {
        dimensions = dimensions.end..dimensions.end + run.width_of(&*run.column("Node property", name)?);
        let mut of_dimensions = Vec::new();
        for dimension in dimensions.clone() {
            job.alone(|_| {
                let mut column = Vec::from_iter(table.values.iter().copied().skip(dimension).step_by(width));
                of_dimensions.push(statistics_of(scaler, &column));
                scaler.iter().for_each(|scaler| scaler.scale(&mut column));
                let places = table.values.iter_mut().skip(dimension).step_by(width);
                places.zip(column).for_each(|(place, value)| *place = value);
                Ok(())
            })?;
        }
        let kinds = of_dimensions.first().into_iter().flatten().enumerate();
        let across = |position: usize| list(of_dimensions.iter().map(|own| own[position].1));
        statistics.set(
            name,
            Fields::from_iter(kinds.map(|(position, (kind, _))| (kind, across(position)))),
        );
    }
    run.end_phase("computeMillis");
    run.note("scalerStatistics", statistics);
    let rows = table.values.chunks(width.max(1)).map(|row| Cell::Floats(row.into()));
    run.give_column("scaledProperty", Column::Lists(rows.collect()))
}

/// Returns the figures of a column that a scaler depends on.
fn statistics_of(scaler: Option<Scaler>, column: &[f64]) -> Vec<(&'static str, f64)> {
    let values = || column.iter().copied().filter(|value| !value.is_nan());
    let count = values().count() as f64;
    let least = ("min", values().fold(f64::INFINITY, f64::min));
    let greatest = ("max", values().fold(f64::NEG_INFINITY, f64::max));
    let average = ("avg", values().sum::<f64>() / count);
    match scaler {
        Some(Scaler::MinMax) => vec![least, greatest],
        Some(Scaler::Max) => vec![("absMax", greatest.1.abs().max(least.1.abs()))],
        Some(Scaler::Mean) => vec![least, average, greatest],
        Some(Scaler::Center) => vec![average],
        Some(Scaler::StandardScore) => {
            let squares: f64 = values().map(|value| (value - average.1).powi(2)).sum();
            vec![average, ("std", (squares / count).sqrt())]
        }
        Some(Scaler::Log(_) | Scaler::L1Norm | Scaler::L2Norm) | None => Vec::new(),
    }
}
