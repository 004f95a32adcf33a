//! The errors for calls of functions and procedures that do not exist, with substitutes for those that Neo4j has.
//!
//! `scripts/reference/missing.py` makes the manual's list of missing entries from these messages.

use super::neo4j::Listed;
use super::{Kind, gds};
use crate::error::{Error, ErrorKind, quoted};

/// Missing entries, with what to use instead. A name that ends with a dot stands for all names that begin with it.
const SUBSTITUTES: &[(&[&str], &str)] = &[
    (&["apoc.create.uuids"], "Use `randomUUID` in each row."),
    (&["apoc.create.vNodes"], "Use `apoc.create.vNode` for each node."),
    (&["apoc.export.arrow."], "Write Parquet files with `kotoba export`."),
    (
        &["apoc.import.csv", "apoc.import.graphml", "apoc.import.json"],
        "Load the file with `kotoba load`.",
    ),
    (&["apoc.lock.read."], "Use `apoc.lock.nodes` or `apoc.lock.rels`."),
    (
        &["apoc.math.cosh", "apoc.math.coth", "apoc.math.sinh", "apoc.math.tanh"],
        "Use `cosh`, `coth`, `sinh` or `tanh`.",
    ),
    (
        &["apoc.math.csch", "apoc.math.sech"],
        "Use `1 / sinh(x)` or `1 / cosh(x)`.",
    ),
    (&["apoc.math.sigmoid"], "Use `1 / (1 + exp(-x))`."),
    (
        &["apoc.node.relationships.exist", "apoc.nodes.relationships.exist"],
        "Use `apoc.node.relationship.exists` for each node and type.",
    ),
    (
        &["apoc.nodes.relationship.types"],
        "Use `apoc.node.relationship.types` for each node.",
    ),
    (
        &["apoc.nodes.isDense", "apoc.stats.degrees"],
        "Count relationships with `apoc.node.degree`.",
    ),
    (
        &["apoc.periodic.countdown"],
        "Use `apoc.periodic.repeat`, and end the job with `apoc.periodic.cancel`.",
    ),
    (
        &["apoc.rel.endNode", "apoc.rel.startNode"],
        "Use `endNode` or `startNode`.",
    ),
    (
        &["apoc.schema.properties.distinctCount"],
        "Use `MATCH (n:Label) RETURN n.key, count(*)`.",
    ),
    (
        &["apoc.search."],
        "Use `MATCH (n:Label) WHERE n.key CONTAINS $text RETURN n`, or `db.index.fulltext.queryNodes`.",
    ),
    (&["apoc.spatial.sortByDistance"], "Sort by `point.distance`."),
    (&["apoc.trigger.add"], "Use `apoc.trigger.install`."),
    (
        &["apoc.trigger.pause", "apoc.trigger.resume"],
        "Use `apoc.trigger.stop` or `apoc.trigger.start`.",
    ),
    (
        &["apoc.trigger.remove", "apoc.trigger.removeAll"],
        "Use `apoc.trigger.drop` or `apoc.trigger.dropAll`.",
    ),
    (&["dbms.upgrade", "dbms.upgradeStatus"], "See `kotoba upgrade status`."),
    (
        &["gds.alpha.ml.oneHotEncoding"],
        "Use `[value IN $available | toInteger(value IN $selected)]`.",
    ),
    (
        &[
            "gds.alpha.ml.splitRelationships.",
            "gds.alpha.pipeline.",
            "gds.beta.graphSage.",
            "gds.beta.pipeline.",
            "gds.graph.export",
            "gds.graph.export.",
            "gds.hashgnn.",
        ],
        "Give the data to another program: `kotoba export` writes the graph, and `gds.graph.nodeProperties.stream` returns \
         the properties of a projection.",
    ),
    (&["gds.memory."], "`gds.graph.list` shows the size of each projection."),
];

/// Many scripts call this procedure of APOC Extended, which is not in the recording.
const LOAD_CSV: &str = "apoc.load.csv";
const INSTEAD_OF_LOAD_CSV: &str = "Use `LOAD CSV WITH HEADERS FROM 'file:///NAME' AS row RETURN row`.";

/// Returns the error for a call of a name that the catalogue lacks. Programs recognize the words of its first sentence.
pub fn not_found(kind: Kind, name: &str, offset: usize) -> Error {
    // The parser has changed the name of a function to lower case.
    let spelled = Listed::find(kind, name).map_or(name, |listed| listed.name);
    // A few functions of the language are not found if they get the wrong arguments.
    let explanation = explanation(kind, &name.to_lowercase()).filter(|_| kind.find(name).is_none());
    let explanation = explanation.unwrap_or_default();
    match kind {
        Kind::Function => {
            let name = quoted(spelled).replace('"', "'");
            Error::syntax(
                offset,
                "UnknownFunction",
                format!("Unknown function {name}.{explanation}"),
            )
        }
        Kind::Procedure => {
            let name = quoted(spelled).replace('"', "`");
            let message = format!(
                "ProcedureNotFound: There is no procedure with the name {name} registered for this database \
                 instance.{explanation}"
            );
            ErrorKind::ProcedureNotFound.error(message).at(offset)
        }
    }
}

/// Returns the sentences that follow the first one, if the name is not a mere misspelling. The name is in lower case.
fn explanation(kind: Kind, name: &str) -> Option<String> {
    let (product, substitute) = if kind == Kind::Procedure && name == LOAD_CSV {
        ("APOC Extended", Some(INSTEAD_OF_LOAD_CSV))
    } else {
        let listed = Listed::find(kind, name).or_else(|| Listed::find(kind, &gds::present_name(name)?))?;
        let row = SUBSTITUTES
            .iter()
            .find(|(patterns, _)| patterns.iter().any(|pattern| matches(pattern, listed.name)));
        (listed.product, row.map(|(_, substitute)| *substitute))
    };
    let substitute = substitute.map(|text| format!(" {text}")).unwrap_or_default();
    Some(format!(
        " {product} has this {}, but KotobaDB does not.{substitute}",
        kind.name()
    ))
}

fn matches(pattern: &str, name: &str) -> bool {
    name == pattern || pattern.ends_with('.') && name.starts_with(pattern)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Procedures, compile};

    fn message_of(statement: &str) -> String {
        let message = compile(statement, &Procedures::default()).unwrap_err().to_string();
        message.split_once(" (line ").unwrap().0.to_owned()
    }

    #[test]
    fn a_misspelt_name_gets_only_the_words_that_programs_look_for() {
        assert_eq!(
            message_of("CALL gds.hashgnn.steam('g')"),
            "ProcedureNotFound: There is no procedure with the name `gds.hashgnn.steam` registered for this database instance."
        );
        assert_eq!(
            message_of("RETURN gds.verson()"),
            "UnknownFunction: Unknown function 'gds.verson'."
        );
        assert!(!message_of("RETURN file(1)").contains("KotobaDB"));
    }

    #[test]
    fn a_missing_entry_is_named_with_its_product_and_its_substitute() {
        for (statement, words) in [
            (
                "RETURN apoc.rel.startNode(null)",
                "'apoc.rel.startNode'. APOC has this function, but KotobaDB does not. Use `endNode` or `startNode`.",
            ),
            ("RETURN graph.byName('a')", "Neo4j has this function"),
            ("CALL gds.hashgnn.stream('g')", "GDS has this procedure"),
            ("CALL gds.beta.hashgnn.stream('g')", "`kotoba export`"),
        ] {
            let message = message_of(statement);
            assert!(message.contains(words), "{message}");
        }
    }

    #[test]
    fn only_missing_entries_have_substitutes() {
        let missing = Listed::all().filter(|(kind, listed)| kind.find(listed.name).is_none());
        let missing = Vec::from_iter(missing.map(|(_, listed)| listed.name));
        let patterns = SUBSTITUTES.iter().flat_map(|(patterns, _)| patterns.iter().copied());
        let unused = patterns.filter(|pattern| !missing.iter().any(|name| matches(pattern, name)));
        assert_eq!(Vec::from_iter(unused), [""; 0]);
        assert!(Kind::Procedure.find(LOAD_CSV).is_none());
    }

    #[test]
    fn every_substitute_is_a_command_an_entry_a_statement_or_an_expression() {
        let commands = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/commands.md");
        let commands = std::fs::read_to_string(commands).unwrap();
        let compiles = |text: &str| compile(text, &Procedures::default()).is_ok();
        let exists = |code: &&str| {
            commands.contains(&format!("## {code}\n"))
                || Kind::Function.find(code).is_some()
                || Kind::Procedure.find(code).is_some()
                || compiles(code)
                || compiles(&format!("WITH 1.0 AS x RETURN {code}"))
        };
        let texts = SUBSTITUTES.iter().map(|(_, text)| *text).chain([INSTEAD_OF_LOAD_CSV]);
        let codes = texts.flat_map(|text| text.split('`').skip(1).step_by(2));
        assert_eq!(Vec::from_iter(codes.filter(|code| !exists(code))), [""; 0]);
    }
}
