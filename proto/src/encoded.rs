//! The service of the client port for a server that has its rows encoded already.

use bytes::Bytes;

pub use generated::cluster_service_server;

#[allow(clippy::all, missing_docs)]
mod generated {
    tonic::include_proto!("encoded/kotoba.v1");
}

/// The same on the wire as [`crate::v1::ExecuteQueryResponse`], whose fields it has.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ExecuteQueryResponse {
    /// Each is a [`crate::v1::Row`].
    #[prost(bytes = "bytes", repeated, tag = "1")]
    pub rows: Vec<Bytes>,
    #[prost(uint64, tag = "2")]
    pub snapshot: u64,
    #[prost(uint64, tag = "3")]
    pub row_count: u64,
    #[prost(bool, tag = "4")]
    pub done: bool,
    #[prost(uint32, tag = "5")]
    pub staleness_ms: u32,
    #[prost(bytes = "bytes", tag = "20")]
    pub cursor: Bytes,
    #[prost(string, repeated, tag = "21")]
    pub columns: Vec<String>,
    #[prost(message, repeated, tag = "22")]
    pub records: Vec<crate::v1::Record>,
    #[prost(message, optional, tag = "23")]
    pub summary: Option<crate::v1::Summary>,
}

#[cfg(test)]
mod tests {
    use prost::Message;

    use super::*;
    use crate::v1;

    #[test]
    fn it_is_read_as_the_message_whose_place_it_takes() {
        let rows = [1, 2].map(|depth| v1::Row { kind: None, depth });
        let sent = ExecuteQueryResponse {
            rows: rows.iter().map(|row| row.encode_to_vec().into()).collect(),
            snapshot: 3,
            row_count: 4,
            done: true,
            staleness_ms: 5,
            cursor: Bytes::from_static(b"cursor"),
            columns: vec!["a".to_owned()],
            records: vec![v1::Record::default(); 2],
            summary: Some(v1::Summary::default()),
        };
        let read = v1::ExecuteQueryResponse::decode(sent.encode_to_vec().as_slice()).unwrap();
        let expected = v1::ExecuteQueryResponse {
            rows: rows.into(),
            snapshot: 3,
            row_count: 4,
            done: true,
            staleness_ms: 5,
            cursor: Bytes::from_static(b"cursor"),
            columns: vec!["a".to_owned()],
            records: vec![v1::Record::default(); 2],
            summary: Some(v1::Summary::default()),
        };
        assert_eq!(read, expected);
    }
}
