//! The version of Neo4j that clients are told. Libraries choose their statements by it, so an upgrade does not change it.

use std::str::FromStr;

use kotoba_state::meta::LEVEL_OF_CYPHER_25;

const OLDER: &str = "5.26.0";
const NEWER: &str = "2026.08.0";

/// The user agents of programs that need the answer that Neo4j 5 gives to `dbms.components()`.
const AGENTS_OF_NEO4J_5: [&str; 7] = [
    // These fail on a second row, or on a version that begins with a year.
    "neo4j-browser/v4.",
    "neo4j-browser/v5.",
    "liquibase-neo4j/4.",
    "neo4j-spark-connector/4.",
    "neo4j-spark-connector/5.",
    // For later versions, the sink connector for Kafka finds every node by a dynamic label, which uses no index here.
    "kafka-sink/",
    "confluent-cloud-sink/",
];

pub fn needs_neo4j_5(user_agent: &str) -> bool {
    AGENTS_OF_NEO4J_5.iter().any(|prefix| user_agent.starts_with(prefix))
}

/// The setting `queries.neo4j_version`. By default, it names no version.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Neo4jVersion(Option<&'static str>);

impl Neo4jVersion {
    pub fn reported(self, founding_level: u32) -> &'static str {
        self.0.unwrap_or(if founding_level >= LEVEL_OF_CYPHER_25 {
            NEWER
        } else {
            OLDER
        })
    }

    /// The exception also holds for a chosen version, so that an upgraded cluster can behave exactly like a new one.
    pub(crate) fn for_client(self, needs_neo4j_5: bool) -> Self {
        Neo4jVersion(needs_neo4j_5.then_some(OLDER).or(self.0))
    }

    pub fn setting(self) -> &'static str {
        self.0.unwrap_or("auto")
    }
}

impl FromStr for Neo4jVersion {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "auto" => Ok(Neo4jVersion(None)),
            OLDER | "5.26" => Ok(Neo4jVersion(Some(OLDER))),
            NEWER | "2026.08" => Ok(Neo4jVersion(Some(NEWER))),
            _ => Err("must be 5.26.0, 2026.08.0 or auto"),
        }
    }
}
