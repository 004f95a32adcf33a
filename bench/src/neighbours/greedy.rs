//! Clients that ask too much of one member, call by call, as a program with generated stubs does.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Result, bail};
use futures::future::try_join_all;
use kotoba_proto::cluster::endpoint;
use kotoba_proto::error::detail_of;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::{
    Cypher, ExecuteOperationRequest, ExecuteQueryRequest, FindNodes, Operation, Query, Traverse, query,
};
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Code, Request, Status, Streaming};
use tonic_prost::ProstCodec;

use crate::peer::kotoba::nodes;

const QUERY: &str = "/kotoba.v1.ClusterService/ExecuteQuery";
const OPERATION: &str = "/kotoba.v1.ClusterService/ExecuteOperation";
const RUNAWAY: &str = "MATCH (a), (b), (c) WHERE id(a) + id(b) < id(c) RETURN count(*)";
const AFTER_A_REFUSAL: Duration = Duration::from_millis(100);
/// A hundred clients that encoded 16 MB more often would need more than one processor, and would never finish sending a batch.
const AFTER_A_REFUSED_BATCH: Duration = Duration::from_secs(5);

/// Drawing its random texts takes longer than sending it.
static BATCH: LazyLock<Vec<Operation>> = LazyLock::new(|| nodes(1_000, 16_000));

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Greed {
    Nothing,
    UnreadSearches,
    FullReads,
    Traversals,
    Statement,
    Batches,
}

impl Greed {
    /// The batches come last: they change the graph.
    pub const ALL: [Greed; 6] = [
        Greed::Nothing,
        Greed::UnreadSearches,
        Greed::FullReads,
        Greed::Traversals,
        Greed::Statement,
        Greed::Batches,
    ];

    /// Its name, and how many there are at once.
    pub fn row(self) -> (&'static str, u64) {
        match self {
            Greed::Nothing => ("none", 0),
            Greed::UnreadSearches => ("unread searches", 1_000),
            Greed::FullReads => ("full reads", 50),
            Greed::Traversals => ("deep traversals", 20),
            Greed::Statement => ("a runaway statement", 1),
            Greed::Batches => ("batches of 16 MB", 8),
        }
    }

    /// Returns how many requests there are at once. Each connection has at least one.
    pub fn requests(self, connections: Option<u64>) -> u64 {
        match self {
            Greed::Nothing => 0,
            _ => self.row().1.max(connections.unwrap_or(0)),
        }
    }

    /// Asks until it is dropped, and counts the messages that it is answered with.
    ///
    /// Without a number of connections, the unread searches share one, and every other request has its own.
    pub async fn run(self, address: &str, start: u64, connections: Option<u64>, messages: &AtomicU64) -> Result<()> {
        let endpoint = endpoint(address)?;
        let own_number = if self == Greed::UnreadSearches { 1 } else { self.row().1 };
        let channels = Vec::from_iter((0..connections.unwrap_or(own_number)).map(|_| endpoint.connect_lazy()));
        let client = async |number: u64| -> Result<()> {
            let channel = &channels[number as usize % channels.len()];
            let pause = if self == Greed::Batches {
                AFTER_A_REFUSED_BATCH
            } else {
                AFTER_A_REFUSAL
            };
            loop {
                match self.once(channel.clone(), start, messages).await {
                    Ok(()) => {}
                    Err(status) if is_overload(&status) => {
                        tokio::time::sleep(pause.mul_f64(rand::random_range(0.5..1.5))).await
                    }
                    Err(status) => bail!("{}: {status}", self.row().0),
                }
            }
        };
        try_join_all((0..self.requests(connections)).map(client)).await?;
        std::future::pending().await
    }

    async fn once(self, channel: Channel, start: u64, messages: &AtomicU64) -> Result<(), Status> {
        let request = |query: Query| ExecuteQueryRequest {
            query: Some(query),
            ..Default::default()
        };
        let mut answer = match self {
            Greed::Batches => {
                call(
                    channel,
                    OPERATION,
                    ExecuteOperationRequest {
                        operations: BATCH.clone(),
                        ..Default::default()
                    },
                )
                .await?
            }
            Greed::Traversals => {
                call(
                    channel,
                    QUERY,
                    request(
                        Traverse {
                            start: vec![start],
                            max_depth: 32,
                            ..Default::default()
                        }
                        .into(),
                    ),
                )
                .await?
            }
            Greed::Statement => {
                let statement = Cypher {
                    text: RUNAWAY.to_owned(),
                    ..Default::default()
                };
                let kind = Some(query::Kind::Cypher(statement));
                call(channel, QUERY, request(Query { kind })).await?
            }
            Greed::Nothing | Greed::UnreadSearches | Greed::FullReads => {
                call(channel, QUERY, request(FindNodes::default().into())).await?
            }
        };
        if self == Greed::UnreadSearches {
            return std::future::pending().await;
        }
        while answer.message().await?.is_some() {
            messages.fetch_add(1, Ordering::Relaxed);
        }
        Ok(())
    }
}

/// The answer is not decoded: that would take the processors that the members have.
async fn call(
    channel: Channel,
    path: &'static str,
    request: impl prost::Message + 'static,
) -> Result<Streaming<()>, Status> {
    let mut client = Grpc::new(channel);
    client.ready().await.map_err(|error| Status::from_error(error.into()))?;
    let answer = client.server_streaming(
        Request::new(request),
        PathAndQuery::from_static(path),
        ProstCodec::default(),
    );
    Ok(answer.await?.into_inner())
}

fn is_overload(status: &Status) -> bool {
    status.code() == Code::DeadlineExceeded || detail_of(status).is_some_and(|detail| detail.kind() == Kind::Transient)
}
