//! What the hidden command `kotoba-operator reference` prints. scripts/reference turns it into pages of the manual.
//!
//! The output is JSON because the generators use only Python's standard library, which cannot read YAML.

use clap::ValueEnum;
use serde_json::{Value, json};

use crate::crdgen::{self, Kind};
use crate::metrics::Metrics;

/// Why the reference cannot be printed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("convert a CustomResourceDefinition to JSON")]
    ConvertDefinition(#[from] serde_yaml_ng::Error),
    #[error("encode the metrics")]
    EncodeMetrics(#[from] std::fmt::Error),
}

/// Returns all CustomResourceDefinitions, and a page of metrics in which every metric has a sample.
pub fn json() -> Result<Value, Error> {
    let mut definitions: Vec<Value> = Vec::new();
    for kind in Kind::value_variants() {
        definitions.push(serde_yaml_ng::from_str(&crdgen::yaml(*kind)?)?);
    }
    let metrics = Metrics::example().encode()?;
    Ok(json!({ "definitions": definitions, "metrics": metrics }))
}
