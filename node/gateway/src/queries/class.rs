//! Short and long queries. A query that begins at what it names, or at an index, is tried as a short one, on the runtime. If it reads too much it
//! is dropped before any row is sent, and begins anew as a long one, as scans do from the start.

use std::sync::Arc;

use kotoba_graph::query::Query;
use tokio::sync::SemaphorePermit;

use super::{Part, Parts, QueryError, QueryRequest, RunningQuery};
use crate::Gateway;
use crate::admission::{ClientId, Grant, UNCOUNTED_BYTES, on_own_thread};

/// What a short query may read: some milliseconds of work.
const SHORT_READS: usize = 2_048;
const SHORT_VALUES: usize = 64;
pub(super) const SHORT_BYTES: usize = 1 << 20;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Class {
    Short,
    Long,
}

/// What an attempt has read.
#[derive(Default)]
pub(super) struct Work {
    pub reads: usize,
    pub bytes: usize,
}

impl Gateway {
    pub(super) async fn admit_query(
        self: &Arc<Self>,
        client: ClientId,
        ask: QueryRequest,
        parts: &Parts<impl Part>,
    ) -> Result<(), QueryError> {
        let mut running = self.running(Class::Short, client, ask.wants_tags, parts)?;
        // A long list of values takes milliseconds to turn into ranges.
        if !ask.is_search() || (ask.listed_values() <= SHORT_VALUES && ask.lookup(&running.schema).is_some()) {
            if !ask.is_of_one_node() {
                running.short_grant = Some(self.admission.short_queries.take(client, 1).await?);
            }
            match running.run(&ask).await {
                Err(QueryError::Long) => {}
                ended => return ended,
            }
        }
        drop(running);
        Box::pin(self.clone().run_long(client, ask, parts.clone())).await
    }

    async fn run_long(
        self: Arc<Self>,
        client: ClientId,
        ask: QueryRequest,
        parts: Parts<impl Part>,
    ) -> Result<(), QueryError> {
        // A query that cannot be right does not queue.
        ask.plan(ask.cursor()?.map(|cursor| cursor.position), None, &self.query_limits)?;
        let keeps_rows = !ask.order.is_empty() || matches!(ask.query, Query::Traverse(_) | Query::ShortestPath(_));
        let bytes = self.query_limits.memory_bytes / if keeps_rows { 1 } else { 2 };
        let grant = self.admission.long_queries.take_with_thread(client, bytes).await?;
        on_own_thread(async move {
            let _grant = grant;
            self.running(Class::Long, client, ask.wants_tags, &parts)?
                .run(&ask)
                .await
        })
        .await
    }

    fn running<'a, P>(
        &'a self,
        class: Class,
        client: ClientId,
        wants_tags: bool,
        parts: &'a Parts<P>,
    ) -> Result<RunningQuery<'a, P>, QueryError> {
        Ok(RunningQuery {
            schema: self.schemas.get()?.newest,
            level: self.schemas.level(),
            snapshots: self.snapshots(),
            limits: &self.query_limits,
            admission: &self.admission,
            class,
            client,
            short_grant: None,
            wants_tags,
            parts,
        })
    }
}

impl<'a, P> RunningQuery<'a, P> {
    /// Lets the query take its next step: a long one in its turn, a short one while it is short.
    pub(super) async fn turn(&self, work: &Work) -> Result<Option<SemaphorePermit<'a>>, QueryError> {
        match self.class {
            Class::Long => Ok(self.admission.steps.acquire().await.ok()),
            Class::Short if work.reads > SHORT_READS || work.bytes > SHORT_BYTES => Err(QueryError::Long),
            Class::Short => Ok(None),
        }
    }

    /// Counts rows that are about to wait for the client.
    pub(super) async fn buffer(&self, bytes: usize) -> Result<Option<Arc<Grant>>, QueryError> {
        let buffers = &self.admission.buffers;
        let grant = match self.class {
            _ if bytes <= UNCOUNTED_BYTES => return Ok(None),
            Class::Short => buffers.try_take(self.client, bytes).ok_or(QueryError::Long)?,
            Class::Long => buffers.take(self.client, bytes).await?,
        };
        Ok(Some(Arc::new(grant)))
    }
}
