//! Writes that read much. A small request can change large nodes, or delete one with many edges, so what it reads is counted as it
//! comes. If that is too much, the write is dropped before its commit and begins anew as a long query does.

use std::sync::Arc;

use futures::future::BoxFuture;
use kotoba_graph::read::{Answer, Read};
use kotoba_transaction::{MAX_TRANSACTION_BYTES, ReadError, Transaction};

use crate::admission::{COPIES, Client, Grant, UNCOUNTED_BYTES, on_own_thread};
use crate::operations::Outcome;
use crate::{Gateway, OperationError, OperationRequest};

/// What a write may read on the runtime: two entities of the largest size.
const SHORT_BYTES: usize = 2 << 20;

#[derive(Clone, Copy)]
pub enum Class {
    Short(Client),
    Long,
}

/// What one attempt has read.
#[derive(Default)]
pub struct Counted {
    bytes: usize,
    grant: Option<Grant>,
}

impl Gateway {
    /// Applies all operations in one transaction, or none; a request that comes again is answered as it was.
    pub fn execute(
        self: Arc<Self>,
        client: Client,
        request: OperationRequest,
    ) -> BoxFuture<'static, Result<Outcome, OperationError>> {
        Box::pin(async move {
            let options = self.options();
            let client = self.as_tenant_with(client, &options);
            let place = self.take_transaction_place(&options);
            let _place = place.map_err(|busy| OperationError::Transient(busy.to_string()))?;
            let grant = match client.memory_limit.filter(|_| !request.fits_together()) {
                Some(limit) => Some(Box::pin(self.take_within_limit(client, &request, limit)).await?),
                None => None,
            };
            let outcome = self.execute_as(Class::Short(client), &request).await;
            drop(grant);
            match outcome {
                Err(OperationError::Long) => Box::pin(self.execute_long(client, request)).await,
                settled => settled,
            }
        })
    }

    /// Counts a large request against its database's `maxMemoryMib`, which only the budget of long queries knows.
    async fn take_within_limit(
        &self,
        client: Client,
        request: &OperationRequest,
        limit: usize,
    ) -> Result<Grant, OperationError> {
        let bytes = request.sizes.iter().sum::<usize>() * COPIES;
        let grant = self.admission.long_queries.take(client, bytes.min(limit)).await;
        grant.map_err(|busy| OperationError::Transient(busy.to_string()))
    }

    async fn execute_long(
        self: Arc<Self>,
        client: Client,
        request: OperationRequest,
    ) -> Result<Outcome, OperationError> {
        // Not of the requests' budget, of which it may hold a part already.
        let grant = self
            .admission
            .long_queries
            .take_with_thread(client, MAX_TRANSACTION_BYTES)
            .await;
        let _grant = grant.map_err(|busy| OperationError::Transient(busy.to_string()))?;
        on_own_thread(async move { self.execute_as(Class::Long, &request).await }).await
    }

    pub(super) async fn read_counted(
        &self,
        transaction: &mut Transaction<'_>,
        reads: Vec<Read>,
        class: Class,
        counted: &mut Counted,
    ) -> Result<Vec<Answer>, OperationError> {
        let Class::Short(client) = class else {
            return Ok(transaction.read(reads).await?);
        };
        let answers = match transaction.read_at_most(reads, SHORT_BYTES - counted.bytes).await {
            Err(ReadError::TooMuch { .. }) => return Err(OperationError::Long),
            answers => answers?,
        };
        counted.bytes += answers.iter().map(Answer::bytes).sum::<usize>();
        if counted.bytes > UNCOUNTED_BYTES {
            drop(counted.grant.take());
            let grant = self.admission.requests.try_take(client, counted.bytes * COPIES);
            counted.grant = Some(grant.ok_or(OperationError::Long)?);
        }
        Ok(answers)
    }
}
