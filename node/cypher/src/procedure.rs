//! Procedures that `CALL` can name: tables that are computed from their arguments.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use kotoba_graph::value::Value;

use crate::datum::Kinds;

/// From the arguments to the rows.
pub type Body = Box<dyn Fn(&[Value]) -> Vec<Vec<Value>> + Send + Sync>;

pub struct Procedure {
    pub name: String,
    /// An integer is taken where a float is wanted, and null everywhere.
    pub inputs: Vec<(String, Kinds)>,
    /// A procedure without outputs leaves the rows of its caller as they are.
    pub outputs: Vec<String>,
    pub body: Body,
}

/// Procedures by their names, whatever their case.
#[derive(Clone, Debug, Default)]
pub struct Procedures(BTreeMap<String, Arc<Procedure>>);

impl Procedures {
    pub fn add(&mut self, procedure: Procedure) {
        self.0.insert(procedure.name.to_lowercase(), Arc::new(procedure));
    }

    pub(crate) fn get(&self, name: &str) -> Option<Arc<Procedure>> {
        self.0.get(&name.to_lowercase()).cloned()
    }
}

impl fmt::Debug for Procedure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}
