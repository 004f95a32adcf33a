//! The openCypher TCK, in memory. `node/tests/cluster` runs the same cases over Bolt.

use kotoba_conformance::tck::{self, Database, Failure, Table};
use kotoba_cypher::{Cell, Error, ErrorKind, Procedures, compile};
use kotoba_graph::value::Value;

use crate::local::Locality;
use crate::memory::{Memory, Parameters};

impl Database for Memory {
    fn set_procedures(&mut self, procedures: Procedures) {
        self.procedures = procedures;
    }

    fn query(&mut self, text: &str, parameters: &Parameters) -> Result<Table, Failure> {
        let failure = |error: Error, is_before_rows| Failure {
            code: error.kind().code().to_owned(),
            message: error.to_string(),
            is_before_rows: is_before_rows || error.kind() == ErrorKind::ParameterMissing,
        };
        let plan = compile(text, &self.procedures).map_err(|error| failure(error, true))?;
        let outcome = self.run_with(plan, parameters).map_err(|error| failure(error, false))?;
        Ok((outcome.names, outcome.rows))
    }
}

#[test]
fn the_tck_passes() {
    for locality in [Locality::Remote, Locality::Local] {
        let mut memory = Memory::default();
        memory.locality = locality;
        tck::check(&mut memory);
    }
}

#[test]
fn the_tck_passes_with_pages_of_two() {
    let mut memory = Memory::default();
    memory.page = 2;
    tck::check(&mut memory);
}

/// Gives its rows backwards, its integers as floats, and one class for all errors.
struct Careless(Memory);

impl Database for Careless {
    fn set_procedures(&mut self, procedures: Procedures) {
        self.0.set_procedures(procedures);
    }

    fn query(&mut self, text: &str, parameters: &Parameters) -> Result<Table, Failure> {
        let code = ErrorKind::Semantic.code().to_owned();
        let (names, mut rows) = self
            .0
            .query(text, parameters)
            .map_err(|failure| Failure { code, ..failure })?;
        rows.reverse();
        for cell in rows.iter_mut().flatten() {
            if let Cell::Value(Value::Integer(integer)) = cell {
                *cell = Cell::Value(Value::Float(*integer as f64));
            }
        }
        Ok((names, rows))
    }
}

#[test]
fn the_runner_finds_wrong_orders_types_and_errors() {
    let Some(surprises) = tck::surprises(&mut Careless(Memory::default())) else {
        return;
    };
    for file in ["ReturnOrderBy1 ", "Aggregation1 ", "Literals2 ", "Match1 "] {
        assert!(surprises.iter().any(|surprise| surprise.starts_with(file)), "{file}");
    }
    assert!(surprises.len() > 700, "{}", surprises.len());
}
