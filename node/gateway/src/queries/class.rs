//! Short and long queries. A query that begins at what it names, or at an index, is tried as a short one, on the runtime. If it reads too much it
//! is dropped before any row is sent, and begins anew as a long one, as scans do from the start.

use std::borrow::Cow;
use std::sync::Arc;

use kotoba_graph::query::Query;
use tokio::sync::SemaphorePermit;

use super::{Part, Parts, QueryError, QueryLimits, QueryRequest, RunningQuery};
use crate::Gateway;
use crate::admission::{Client, Grant, UNCOUNTED_BYTES, on_own_thread};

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
        client: Client,
        ask: QueryRequest,
        parts: &Parts<impl Part>,
    ) -> Result<(), QueryError> {
        let options = self.options();
        let client = self.as_tenant_with(client, &options);
        let _place = self.take_transaction_place(&options)?;
        let limits = self.query_limits_for(client);
        let mut running = self.running(Class::Short, client, &limits, ask.wants_tags, parts)?;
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
        client: Client,
        ask: QueryRequest,
        parts: Parts<impl Part>,
    ) -> Result<(), QueryError> {
        // A query that cannot be right does not queue.
        let limits = self.query_limits_for(client).into_owned();
        ask.plan(ask.cursor()?.map(|cursor| cursor.position), None, &limits)?;
        let keeps_rows = !ask.order.is_empty() || matches!(ask.query, Query::Traverse(_) | Query::ShortestPath(_));
        let bytes = limits.memory_bytes / if keeps_rows { 1 } else { 2 };
        let grant = self.admission.long_queries.take_with_thread(client, bytes).await?;
        on_own_thread(async move {
            let _grant = grant;
            self.running(Class::Long, client, &limits, ask.wants_tags, &parts)?
                .run(&ask)
                .await
        })
        .await
    }

    fn query_limits_for(&self, client: Client) -> Cow<'_, QueryLimits> {
        let mut limits = Cow::Borrowed(&self.query_limits);
        if let Some(limit) = client.memory_limit.filter(|limit| *limit < limits.memory_bytes) {
            limits.to_mut().memory_bytes = limit;
        }
        limits
    }

    fn running<'a, P>(
        &'a self,
        class: Class,
        client: Client,
        limits: &'a QueryLimits,
        wants_tags: bool,
        parts: &'a Parts<P>,
    ) -> Result<RunningQuery<'a, P>, QueryError> {
        Ok(RunningQuery {
            schema: self.schemas.get()?.newest,
            level: self.schemas.level(),
            snapshots: self.snapshots(),
            limits,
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
