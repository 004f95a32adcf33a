//! The functions and procedures that Neo4j, APOC and GDS list, and which of them are deprecated.
//!
//! `node/tests/oracle/names.py` records `neo4j.tsv` from running servers. Each line has an origin, a kind, a name, the word
//! `current` or `deprecated`, and the replacement if there is one.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use super::{Kind, gds};
use crate::language::Language;

const RECORDING: &str = include_str!("neo4j.tsv");
/// The lines of this origin hold for Cypher 25. The others hold for both versions.
const ORIGIN_OF_CYPHER_25: &str = "Neo4j 2026.08";

/// A function or procedure of the recording.
pub struct Listed {
    pub name: &'static str,
    /// The product that lists the entry: `Neo4j`, `APOC` or `GDS`.
    pub product: &'static str,
    deprecation: Option<Deprecation>,
}

/// What Neo4j says about a deprecated function or procedure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Deprecation {
    pub kind: Kind,
    pub replacement: Option<&'static str>,
    holds_in_cypher_5: bool,
}

/// The keys have the names in lower case.
static LISTED: LazyLock<BTreeMap<(Kind, String), Listed>> = LazyLock::new(|| {
    let mut all = BTreeMap::new();
    for line in RECORDING.lines() {
        let fields = Vec::from_iter(line.split('\t'));
        let [origin, kind, name, state, ref replacement @ ..] = fields[..] else {
            panic!("this line of the recording lacks a field: {line}");
        };
        let kind = if kind == Kind::Function.name() {
            Kind::Function
        } else {
            Kind::Procedure
        };
        let listed = all.entry((kind, name.to_lowercase())).or_insert(Listed {
            name,
            product: origin.split_once(' ').map_or(origin, |(product, _)| product),
            deprecation: None,
        });
        if state == "deprecated" {
            let deprecation = listed.deprecation.get_or_insert(Deprecation {
                kind,
                replacement: None,
                holds_in_cypher_5: false,
            });
            deprecation.replacement = deprecation.replacement.or(replacement.first().copied());
            deprecation.holds_in_cypher_5 |= origin != ORIGIN_OF_CYPHER_25;
        }
    }
    all
});

impl Listed {
    pub fn find(kind: Kind, name: &str) -> Option<&'static Listed> {
        LISTED.get(&(kind, name.to_lowercase()))
    }

    #[cfg(test)]
    pub fn all() -> impl Iterator<Item = (Kind, &'static Listed)> {
        LISTED.iter().map(|((kind, _), listed)| (*kind, listed))
    }
}

impl Deprecation {
    /// Returns the deprecation of a name. GDS does not list its older names, but has deprecated all of them.
    pub(crate) fn of(kind: Kind, name: &str) -> Option<Self> {
        if let Some(listed) = Listed::find(kind, name) {
            return listed.deprecation;
        }
        let present = kind.find(&gds::present_name(&name.to_lowercase())?)?;
        Some(Deprecation {
            kind,
            replacement: Some(present.name),
            holds_in_cypher_5: true,
        })
    }

    pub fn holds_in(&self, language: Language) -> bool {
        self.holds_in_cypher_5 || language == Language::Cypher25
    }
}

#[cfg(test)]
mod tests {
    use crate::{Mentioned, Procedures, compile};

    /// Returns the name, the replacement and the offset of each deprecated call.
    fn deprecated_calls(statement: &str) -> String {
        let mentions = compile(statement, &Procedures::default()).unwrap().mentions;
        let calls = mentions.iter().filter_map(|mention| match mention.what {
            Mentioned::Deprecated(deprecation) => Some(format!(
                "{} -> {} at {}",
                mention.name,
                deprecation.replacement.unwrap_or("nothing"),
                mention.position.offset
            )),
            _ => None,
        });
        Vec::from_iter(calls).join("; ")
    }

    #[test]
    fn a_deprecated_call_is_noted_with_its_replacement_and_its_position() {
        for (statement, expected) in [
            (
                "RETURN 1, apoc.map.setEntry({}, 'a', 1)",
                "apoc.map.setEntry -> apoc.map.setKey at 10",
            ),
            (
                "EXPLAIN CALL gds.beta.leiden.stream('g')",
                "gds.beta.leiden.stream -> gds.leiden.stream at 8",
            ),
            (
                "WITH 1 AS a CALL gds.alpha.scc.write('g') YIELD nodes RETURN nodes",
                "gds.alpha.scc.write -> gds.scc.write at 12",
            ),
            ("CALL gds.leiden.stream('g')", ""),
            // The body of this function calls id().
            ("RETURN gds.util.asNode(1)", ""),
        ] {
            assert_eq!(deprecated_calls(statement), expected);
        }
    }
}
