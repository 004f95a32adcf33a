//! Nodes, edges and outcomes of writes as records to print.

use kotoba_proto::ContentId;
use kotoba_proto::cluster::OperationOutcome;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{self, Edge, Node, Row, row};
use kotoba_proto::value::{Properties, to_json};
use serde_json::Value;

use crate::output::Record;
use crate::{CliError, id};

/// Characters of a CID shown at each end where a whole one would push the rest off the screen.
const CID_HEAD: usize = 8;
const CID_TAIL: usize = 6;

pub fn node_record(node: Node) -> Record {
    let cid = ContentId::from(node.cid).to_string();
    Record::new()
        .field("id", id::short(node.id))
        .field("labels", node.labels)
        .field_as("cid", cid.as_str(), abbreviated(&cid))
        .and(properties_record(&node.properties))
}

pub fn edge_record(edge: Edge) -> Record {
    let cid = ContentId::from(edge.cid).to_string();
    Record::new()
        .field("id", id::short(edge.id))
        .field("type", edge.r#type)
        .field("source", id::short(edge.source))
        .field("target", id::short(edge.target))
        .field_as("cid", cid.as_str(), abbreviated(&cid))
        .and(properties_record(&edge.properties))
}

/// What a write did; the CID in full, because a person copies it from here.
pub fn outcome_record(outcome: OperationOutcome) -> Record {
    Record::new()
        .field("id", id::short(outcome.id))
        .field("cid", outcome.cid.to_string())
        .field("bookmark", outcome.bookmark)
}

pub fn row_record(row: Row) -> Result<Record, CliError> {
    match row.kind {
        Some(row::Kind::Node(node)) => Ok(node_record(node)),
        Some(row::Kind::Edge(edge)) => Ok(edge_record(edge)),
        None => Err(unknown_row()),
    }
}

pub fn unknown_row() -> CliError {
    CliError::Refused(
        "the member sent a kind of row that this version of kotoba does not know: use a newer version".into(),
    )
}

pub fn properties_record(properties: &Properties) -> Record {
    let text = object(properties, table_json).to_string();
    Record::new().field_as("properties", object(properties, to_json), text)
}

/// Converts a value for a table, where a duration is printed as Cypher's `toString` prints it.
pub fn table_json(value: &v1::Value) -> Value {
    match &value.kind {
        Some(Kind::Duration(duration)) => kotoba_temporal::Duration::from(*duration).to_string().into(),
        Some(Kind::List(list)) => list.values.iter().map(table_json).collect(),
        Some(Kind::Map(map)) => object(&map.entries, table_json),
        _ => to_json(value),
    }
}

fn object(entries: &Properties, convert: fn(&v1::Value) -> Value) -> Value {
    entries.iter().map(|(key, value)| (key, convert(value))).collect()
}

pub fn abbreviated(cid: &str) -> String {
    match cid.len() > CID_HEAD + CID_TAIL {
        // Base32 text is ASCII, so every byte is a boundary.
        true => format!("{}…{}", &cid[..CID_HEAD], &cid[cid.len() - CID_TAIL..]),
        false => cid.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::{Format, printed};

    /// Slots and sequences as the cluster gives them.
    const ADA: u64 = (1678 << 51) + 1;
    const BOB: u64 = (1119 << 51) + 2;
    const KNOWS: u64 = (1678 << 51) + 3;

    fn ada() -> Node {
        Node {
            id: ADA,
            cid: [0x01, 0x71, 0x1e, 0x20].into_iter().chain([0; 32]).collect(),
            labels: vec!["Person".into(), "Writer".into()],
            properties: [("name".to_owned(), "Ada".into()), ("born".to_owned(), 1815.into())].into(),
        }
    }

    #[test]
    fn a_node_prints_as_one_line_with_a_short_cid() {
        let text = printed(Format::Table, |output| output.record(node_record(ada())));
        let expected = "ID                LABELS         CID              PROPERTIES\n\
                        1125899906848398  Person,Writer  bafyr4ia…aaaaaa  {\"born\":1815,\"name\":\"Ada\"}\n";
        assert_eq!(text, expected);
    }

    #[test]
    fn a_program_gets_the_whole_cid() {
        let text = printed(Format::Json, |output| output.record(node_record(ada())));
        let json: Value = serde_json::from_str(&text).unwrap();
        assert_eq!(json["cid"].as_str().unwrap().len(), 59);
        assert_eq!(json["id"], 1_125_899_906_848_398_u64);
        assert_eq!(json["properties"]["born"], 1815);
    }

    #[test]
    fn an_edge_prints_its_ends() {
        let edge = Edge {
            id: KNOWS,
            r#type: "KNOWS".into(),
            source: ADA,
            target: BOB,
            ..Edge::default()
        };
        let text = printed(Format::Table, |output| output.record(edge_record(edge)));
        assert_eq!(
            text,
            "ID                TYPE   SOURCE            TARGET            CID  PROPERTIES\n\
             1125899906856590  KNOWS  1125899906848398  1125899906851935  b    {}\n"
        );
    }

    #[test]
    fn a_row_of_an_unknown_kind_is_an_error() {
        assert!(row_record(Row::default()).is_err());
    }
}
