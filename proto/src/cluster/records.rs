//! Cypher statements, whose rows come as a stream. One that may write is sent only once.

use std::time::Duration;
use std::vec;

use tonic::{Status, Streaming};

use super::retry::Repeat;
use super::{KotobaCluster, Search};
use crate::ClusterError;
use crate::v1::{Cell, Cypher, ExecuteQueryResponse, Query, Record, Summary, query};
use crate::value::Properties;

/// The rows of one statement.
pub struct Records {
    stream: Streaming<ExecuteQueryResponse>,
    columns: Vec<String>,
    batch: vec::IntoIter<Record>,
    summary: Option<Summary>,
    idle: Duration,
    cluster: KotobaCluster,
}

impl KotobaCluster {
    /// Runs a Cypher statement as a transaction of its own. One that writes has committed when this returns.
    ///
    /// It is sent again only where nothing can have been applied.
    ///
    /// # Errors
    /// `Invalid` where the text cannot be right, `Refused` where the statement fails; both begin with Neo4j's status code.
    /// `UnknownOutcome` where the answer was lost.
    pub async fn run(&self, text: impl Into<String>, parameters: Properties) -> Result<Records, ClusterError> {
        self.send_statement(Repeat::Never, text.into(), parameters).await
    }

    /// Runs a Cypher statement that must not write. It is sent to another member if its answer is lost.
    ///
    /// # Errors
    /// The errors are those of [`KotobaCluster::run`], except that no outcome is unknown.
    pub async fn read(&self, text: impl Into<String>, parameters: Properties) -> Result<Records, ClusterError> {
        self.send_statement(Repeat::Always, text.into(), parameters).await
    }

    async fn send_statement(
        &self,
        repeat: Repeat,
        text: String,
        parameters: Properties,
    ) -> Result<Records, ClusterError> {
        let kind = Some(query::Kind::Cypher(Cypher { text, parameters }));
        let request = self.query_request(Search::from(Query { kind }), false);
        self.call(repeat, None, |mut client, _attempt| {
            let (request, cluster) = (request.clone(), self.clone());
            async move {
                let mut records = Records {
                    stream: client.execute_query(request).await?.into_inner(),
                    columns: Vec::new(),
                    batch: Vec::new().into_iter(),
                    summary: None,
                    idle: cluster.options.deadline,
                    cluster,
                };
                records.fetch().await.map(|()| records)
            }
        })
        .await
    }
}

impl Records {
    /// None where the statement returns nothing.
    pub fn columns(&self) -> &[String] {
        &self.columns
    }

    /// The next row, one cell for each column; `None` after the last.
    pub async fn next(&mut self) -> Result<Option<Vec<Cell>>, ClusterError> {
        loop {
            match self.batch.next() {
                None if self.summary.is_none() => {
                    self.fetch()
                        .await
                        .map_err(|status| ClusterError::from_status(&status, "the member that was answering"))?;
                }
                record => return Ok(record.map(|record| record.cells)),
            }
        }
    }

    /// Known after the last row.
    pub fn summary(&self) -> Option<&Summary> {
        self.summary.as_ref()
    }

    async fn fetch(&mut self) -> Result<(), Status> {
        let message = super::rows::next_message(&mut self.stream, self.idle).await?;
        self.columns.extend(message.columns);
        self.cluster
            .advance_bookmark(message.summary.as_ref().map_or(0, |summary| summary.bookmark));
        (self.batch, self.summary) = (message.records.into_iter(), message.summary);
        Ok(())
    }
}
