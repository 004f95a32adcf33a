//! The catalogue of all functions and procedures. `SHOW` and the reference manual are made from it.
//!
//! It is read from the `.cypher` files here, in `run/apoc` and in `run/gds`, whose format `entry.rs` describes. An entry that
//! has a body in Cypher is bound in the place of its call. The code of the other entries is found by their names.

mod entry;
mod gds;
mod missing;
mod neo4j;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::LazyLock;

pub use self::missing::not_found;
pub use self::neo4j::Deprecation;
use crate::Language;
use crate::datum::Kinds;

const FILES: &[&str] = &[
    include_str!("functions.cypher"),
    include_str!("procedures.cypher"),
    include_str!("connections.cypher"),
    include_str!("../run/apoc/agg.cypher"),
    include_str!("../run/apoc/atomic.cypher"),
    include_str!("../run/apoc/automation.cypher"),
    include_str!("../run/apoc/coll.cypher"),
    include_str!("../run/apoc/create.cypher"),
    include_str!("../run/apoc/cypher.cypher"),
    include_str!("../run/apoc/date.cypher"),
    include_str!("../run/apoc/export.cypher"),
    include_str!("../run/apoc/graph.cypher"),
    include_str!("../run/apoc/json.cypher"),
    include_str!("../run/apoc/map.cypher"),
    include_str!("../run/apoc/meta.cypher"),
    include_str!("../run/apoc/neighbors.cypher"),
    include_str!("../run/apoc/node.cypher"),
    include_str!("../run/apoc/path.cypher"),
    include_str!("../run/apoc/periodic.cypher"),
    include_str!("../run/apoc/refactor.cypher"),
    include_str!("../run/apoc/schema.cypher"),
    include_str!("../run/apoc/text.cypher"),
    include_str!("../run/apoc/ttl.cypher"),
    include_str!("../run/apoc/util.cypher"),
    include_str!("../run/gds/models.cypher"),
    include_str!("../run/gds/older.cypher"),
    include_str!("../run/gds/projections.cypher"),
    include_str!("../run/gds/utilities.cypher"),
];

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
    /// The body, if it is written in Cypher.
    pub body: Option<&'static str>,
}

/// An input or an output.
pub struct Field {
    pub name: String,
    pub type_name: String,
    pub kinds: Kinds,
    pub is_optional: bool,
    /// The expression that stands for a missing argument.
    pub default: Option<String>,
}

/// The modes of procedures are those of Neo4j.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    Function,
    /// The body is an expression over `rows`, which is a list of the arguments of each row. `gds.graph.project` has no body.
    Aggregate,
    /// The procedure does not use the graph.
    Default,
    Dbms,
    Read,
    Write,
    Schema,
}

/// Functions and procedures have separate names, so one name can stand for both.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    Function,
    Procedure,
}

impl Kind {
    pub fn name(self) -> &'static str {
        match self {
            Kind::Function => "function",
            Kind::Procedure => "procedure",
        }
    }

    pub(crate) fn find(self, name: &str) -> Option<&'static Builtin> {
        match self {
            Kind::Function => Builtin::function(name),
            Kind::Procedure => Builtin::procedure(name),
        }
    }
}

/// Both maps have the names in lower case.
#[derive(Default)]
struct Catalogue {
    functions: BTreeMap<String, Builtin>,
    procedures: BTreeMap<String, Builtin>,
}

static CATALOGUE: LazyLock<Catalogue> = LazyLock::new(|| {
    let mut catalogue = Catalogue::default();
    for builtin in FILES.iter().copied().flat_map(entry::read_all).chain(gds::algorithms()) {
        let table = match builtin.mode {
            Mode::Function | Mode::Aggregate => &mut catalogue.functions,
            _ => &mut catalogue.procedures,
        };
        table.insert(builtin.name.to_lowercase(), builtin);
    }
    catalogue
});

fn find(table: &'static BTreeMap<String, Builtin>, name: &str) -> Option<&'static Builtin> {
    let name = name.to_lowercase();
    table.get(&name).or_else(|| table.get(&gds::present_name(&name)?))
}

impl Builtin {
    pub fn function(name: &str) -> Option<&'static Builtin> {
        find(&CATALOGUE.functions, name)
    }

    pub fn procedure(name: &str) -> Option<&'static Builtin> {
        find(&CATALOGUE.procedures, name)
    }

    /// Returns an aggregating function of APOC or of the graph algorithms. Those of the language have names without dots.
    pub fn aggregate(name: &str) -> Option<&'static Builtin> {
        let function = name.contains('.').then(|| Builtin::function(name));
        function.flatten().filter(|function| function.mode == Mode::Aggregate)
    }

    /// Returns whether the procedure runs on the member that holds the projections.
    pub fn is_job(&self) -> bool {
        self.body.is_none()
            && (self.name.starts_with(gds::PREFIX)
                || ["kotoba.projectedProperty", "kotoba.projections"].contains(&self.name))
    }

    /// Returns whether a call of the procedure concerns more than the graph and the jobs of its database.
    pub fn reaches_beyond_graph(&self, is_in_body: bool) -> bool {
        const PREFIXES: [&str; 18] = [
            "apoc.cypher.runSchema",
            "apoc.load.",
            "apoc.schema.assert",
            "apoc.trigger.",
            "db.awaitIndex",
            "db.clearQueryCaches",
            "db.index.vector.createNodeIndex",
            "db.stats.clear",
            "dbms.killConnections",
            "dbms.listConnections",
            "dbms.routing.",
            "kotoba.databases",
            "kotoba.privileges",
            "kotoba.readCsv",
            "kotoba.roles",
            "kotoba.terminateTransactions",
            "kotoba.transactions",
            "kotoba.users",
        ];
        // The bodies of other procedures call these only for some of their arguments.
        const IF_NAMED: [&str; 2] = ["kotoba.dropSchema", "kotoba.statementStatistics"];
        PREFIXES.iter().any(|prefix| self.name.starts_with(prefix)) || (!is_in_body && IF_NAMED.contains(&self.name))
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

    /// Returns the outputs that a statement in this language can name. They are the first ones of all.
    pub fn output_names_in(&self, language: Language) -> impl Iterator<Item = &str> {
        let lacks_last = language == Language::Cypher5 && self.name == "db.cdc.current";
        self.output_names().take(self.outputs.len() - usize::from(lacks_last))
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

    const ORACLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/oracle");

    fn has_input_of_type(builtin: &Builtin, name: &str) -> bool {
        builtin.inputs.iter().any(|input| input.type_name == name)
    }

    fn call_of(builtin: &Builtin) -> String {
        let arguments = Vec::from_iter((0..builtin.required_inputs()).map(|number| format!("$p{number}")));
        format!("{}({})", builtin.name, arguments.join(", "))
    }

    #[test]
    fn every_entry_of_the_catalogue_can_be_planned() {
        let takes_only_values = |function: &&Builtin| {
            !matches!(function.name, "exists" | "property_exists")
                && !has_input_of_type(function, "VARIABLE")
                && !has_input_of_type(function, "KEYWORD")
        };
        let functions = Builtin::functions().filter(takes_only_values);
        let statements = functions
            .map(|function| format!("RETURN {}", call_of(function)))
            .chain(Builtin::procedures().map(|procedure| format!("CALL {}", call_of(procedure))));
        let failure = |text: String| Some(format!("{text}: {}", compile(&text, &Procedures::default()).err()?));
        let failures = Vec::from_iter(statements.filter_map(failure));
        assert!(failures.is_empty(), "{}", failures.join("\n"));
    }

    #[test]
    fn the_arguments_of_every_entry_are_compared_with_neo4j() {
        // Neo4j 5.26 Community lacks the first three, and the argument of the last is not a value.
        let exempt = ["cid", "db.cdc.query", "distance", "exists"];
        let folders = ["cases", "cases-2026"].map(|name| std::fs::read_dir(format!("{ORACLE}/{name}")).unwrap());
        let files = folders.into_iter().flatten();
        let cases = String::from_iter(files.map(|file| std::fs::read_to_string(file.unwrap().path()).unwrap()));
        // The recorded server has only APOC Core.
        let of_apoc_extended = [
            "apoc.trigger.nodesByLabel",
            "apoc.trigger.propertiesByKey",
            "apoc.ttl.expire",
            "apoc.ttl.expireIn",
        ];
        let background = std::fs::read_to_string(format!("{ORACLE}/background/cases.cypher")).unwrap();
        let with_arguments = Builtin::functions()
            .chain(Builtin::procedures())
            .filter(|builtin| !builtin.inputs.is_empty() && !has_input_of_type(builtin, "VARIABLE"));
        let missing = with_arguments
            .map(|builtin| builtin.name)
            .filter(|name| !name.starts_with("kotoba.") && !exempt.contains(name))
            // The cases in `oracle/algorithms` compare these with another server.
            .filter(|name| !name.starts_with(gds::PREFIX))
            // The cases in `oracle/background` compare jobs and triggers.
            .filter(|name| !background.contains(&format!("{name}(")))
            .filter(|name| !of_apoc_extended.contains(name))
            .filter(|name| !cases.contains(&format!("@{name}(")));
        assert_eq!(Vec::from_iter(missing), [""; 0], "these need a line with :vary");
    }

    #[test]
    fn an_algorithm_has_an_estimate_if_gds_or_a_release_has_one() {
        assert!(Builtin::procedure("gds.pageRank.stream.estimate").is_some());
        assert!(Builtin::procedure("gds.closeness.stream.estimate").is_some());
        assert!(Builtin::procedure("gds.triangles.estimate").is_none());
    }

    #[test]
    fn the_catalogue_has_every_function_of_the_language() {
        for name in crate::function::names() {
            assert!(Builtin::function(name).is_some(), "{name}");
        }
    }
}
