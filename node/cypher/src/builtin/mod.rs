//! The catalogue of all functions and procedures. `SHOW` and the reference manual are made from it.
//!
//! It is read from the `.cypher` files here and in `apoc/`, whose format `entry.rs` describes. An entry that has a body
//! in Cypher is bound in the place of its call. The other entries find their code by name in a [`Group`].

mod entry;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{LazyLock, OnceLock};

use crate::apoc;
use crate::datum::Kinds;
use crate::function::{Function, NativeFunction};
use crate::run::{NativeProcedure, PROCEDURES};
use crate::syntax::tree::{Expr, Query, Statement};
use crate::syntax::{parse, parse_expression};

/// One file of the catalogue, with the code of its entries.
pub struct Group {
    pub entries: &'static str,
    pub functions: &'static [NativeFunction],
    pub procedures: &'static [(&'static str, NativeProcedure)],
}

pub struct Builtin {
    pub name: &'static str,
    /// The heading under which the manual lists it.
    pub category: &'static str,
    pub signature: String,
    pub description: String,
    pub mode: Mode,
    pub inputs: Vec<Field>,
    /// A function has one output, which has no name.
    pub outputs: Vec<Field>,
    pub body: Body,
    query: OnceLock<Query>,
    expression: OnceLock<Expr>,
}

/// An input or an output.
pub struct Field {
    pub name: String,
    pub type_name: String,
    pub kinds: Kinds,
    pub is_optional: bool,
    /// The text and the tree of the value that stands for a missing argument.
    pub default: Option<(String, Expr)>,
}

/// The modes of procedures are those of Neo4j.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    Function,
    /// The body is an expression over `rows`, which is a list of the arguments of each row.
    Aggregate,
    /// The procedure does not use the graph.
    Default,
    Dbms,
    Read,
    Write,
    Schema,
}

pub enum Body {
    Cypher(&'static str),
    Function(Function),
    Procedure(NativeProcedure),
    /// The binder or a table in `function/` implements it.
    Language,
}

/// Both maps have the names in lower case.
#[derive(Default)]
struct Catalogue {
    functions: BTreeMap<String, Builtin>,
    procedures: BTreeMap<String, Builtin>,
}

const OWN_GROUPS: [Group; 2] = [
    Group::in_cypher(include_str!("functions.cypher")),
    Group {
        procedures: PROCEDURES,
        ..Group::in_cypher(include_str!("procedures.cypher"))
    },
];

static CATALOGUE: LazyLock<Catalogue> = LazyLock::new(|| {
    let mut catalogue = Catalogue::default();
    for builtin in OWN_GROUPS.iter().chain(apoc::GROUPS).flat_map(entry::read_all) {
        let table = match builtin.mode {
            Mode::Function | Mode::Aggregate => &mut catalogue.functions,
            _ => &mut catalogue.procedures,
        };
        table.insert(builtin.name.to_lowercase(), builtin);
    }
    catalogue
});

impl Group {
    pub const fn in_cypher(entries: &'static str) -> Self {
        Group {
            entries,
            functions: &[],
            procedures: &[],
        }
    }
}

impl Builtin {
    pub fn function(name: &str) -> Option<&'static Builtin> {
        CATALOGUE.functions.get(&name.to_lowercase())
    }

    pub fn procedure(name: &str) -> Option<&'static Builtin> {
        CATALOGUE.procedures.get(&name.to_lowercase())
    }

    pub fn functions() -> impl Iterator<Item = &'static Builtin> {
        CATALOGUE.functions.values()
    }

    pub fn procedures() -> impl Iterator<Item = &'static Builtin> {
        CATALOGUE.procedures.values()
    }

    pub fn required_inputs(&self) -> usize {
        self.inputs.iter().filter(|input| !input.is_optional).count()
    }

    pub fn output_names(&self) -> impl Iterator<Item = &str> {
        self.outputs.iter().map(|output| output.name.as_str())
    }

    /// Returns the body of a procedure that is written in Cypher.
    pub fn query(&self, text: &str) -> &Query {
        self.query.get_or_init(|| match parse(text) {
            Ok(Statement::Query(_, query)) => query,
            other => panic!("the body of {} is not a query: {:?}", self.name, other.err()),
        })
    }

    /// Returns the body of a function that is written in Cypher.
    pub fn expression(&self, text: &str) -> &Expr {
        self.expression.get_or_init(|| {
            parse_expression(text).unwrap_or_else(|error| panic!("the body of {} is not valid: {error}", self.name))
        })
    }
}

/// The digest of a fragment is made of this, so it must not show addresses.
impl fmt::Debug for Builtin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Procedures, compile};

    fn call_of(builtin: &Builtin) -> String {
        let arguments = Vec::from_iter((0..builtin.required_inputs()).map(|number| format!("$p{number}")));
        format!("{}({})", builtin.name, arguments.join(", "))
    }

    #[test]
    fn every_entry_of_the_catalogue_can_be_planned() {
        // The argument of exists() has to be a property or a pattern.
        let functions = Builtin::functions().filter(|function| function.name != "exists");
        let statements = functions
            .map(|function| format!("RETURN {}", call_of(function)))
            .chain(Builtin::procedures().map(|procedure| format!("CALL {}", call_of(procedure))));
        let failure = |text: String| Some(format!("{text}: {}", compile(&text, &Procedures::default()).err()?));
        let failures = Vec::from_iter(statements.filter_map(failure));
        assert!(failures.is_empty(), "{}", failures.join("\n"));
    }

    #[test]
    fn the_catalogue_has_every_function_and_procedure_of_the_code() {
        let groups = || OWN_GROUPS.iter().chain(apoc::GROUPS);
        let natives = groups().flat_map(|group| group.functions).map(|native| native.name);
        for name in crate::function::names().chain(natives) {
            assert!(Builtin::function(name).is_some(), "{name}");
        }
        for (name, _) in groups().flat_map(|group| group.procedures) {
            let body = Builtin::procedure(name).map(|builtin| &builtin.body);
            assert!(matches!(body, Some(Body::Procedure(_))), "{name}");
        }
    }
}
