//! The service on the client port. Any member answers; errors carry what a client library needs to act.

use std::pin::Pin;
use std::sync::Arc;

use futures::{Stream, StreamExt, stream};
use kotoba_gateway::admission::on_own_thread;
use kotoba_gateway::{Gateway, OperationError, PARTS_IN_FLIGHT, QueryError, QueryRequest, Subject, kind_of_refusal};
use kotoba_graph::query::Row;
use kotoba_proto::cluster::{AFTER_POSITION_KEY, ROUTE_KEY, SLOT_KEY};
use kotoba_proto::encoded::ExecuteQueryResponse;
use kotoba_proto::encoded::cluster_service_server::ClusterService;
use kotoba_proto::error::{error_chain, status, to_status};
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::{
    CheckHealthRequest, CheckHealthResponse, ClusterEvent, ErrorDetail, ExecuteOperationRequest,
    ExecuteOperationResponse, ExecuteQueryRequest, GetClusterConfigRequest, GetClusterConfigResponse,
    GetHistoryRequest, GetHistoryResponse, GetStatusRequest, GetStatusResponse, JoinClusterRequest,
    JoinClusterResponse, LeaveClusterRequest, LeaveClusterResponse, Query, SubscribeEventsRequest, Version, query,
};
use kotoba_state::ids::{MemberId, Timestamp};
use kotoba_state::meta::{Actions, Command};
use kotoba_state::placement::VIRTUAL_NODES;
use kotoba_transaction::ReadError;
use kotoba_transaction::completion::run_to_completion;
use kotoba_wire::Encoding;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::metadata::{Ascii, MetadataMap, MetadataValue};
use tonic::{Code, Extensions, Request, Response, Status};

use super::admitted::{busy, client_of};
use super::authorized::{caller_of, confirm_admission, refused, while_authorized};
use super::databases::chosen_database;
use super::joining::{self, Purpose};
use super::{convert, cypher, events, home_slots, leaving};
use crate::listen::ConnectionHandle;
use crate::member::findings;
use crate::member::runtime::MemberRuntime;
use crate::member::{NO_MAJORITY, Process, status as cluster_status};

/// A subscriber that has lost its role is let go within this time.
const JUDGED_EVERY: std::time::Duration = std::time::Duration::from_secs(10);

/// The other calls of a connection get this long to end, after an impaired member has refused one.
const REFUSED_CONNECTION_LASTS: std::time::Duration = std::time::Duration::from_secs(1);

/// The versions of one answer, stored and as messages.
const HISTORY_BYTES: usize = 16 << 20;

/// The client port's service.
#[derive(Clone)]
pub struct ClientEndpoint {
    pub process: Arc<Process>,
}

pub(super) type Answer<T> = Result<Response<T>, Status>;
type Streamed<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

impl ClientEndpoint {
    pub(super) fn member(&self) -> Result<Arc<MemberRuntime>, Status> {
        self.process.running().ok_or_else(|| not_running(&self.process))
    }

    pub(super) fn gateway(&self) -> Result<Arc<Gateway>, Status> {
        let gateway = self.member()?.gateway();
        let gateway = gateway.ok_or_else(|| status(Kind::NoLeader, NO_MAJORITY))?;
        match gateway.closed_because() {
            Some(reason) => Err(status(Kind::Refused, reason)),
            None => Ok(gateway),
        }
    }

    /// Sends a client that needs a majority to another member, if this one cannot work.
    ///
    /// A client behind a load balancer reaches another member only on a new connection. Its connection therefore ends, unless
    /// this member is kept for Eventual reads.
    fn check_fitness(&self, request: &Extensions) -> Result<(), Status> {
        let Some(impairment) = self.process.fitness.refusal() else {
            return Ok(());
        };
        if let Some(connection) = request.get::<Arc<ConnectionHandle>>()
            && self.process.has_substitute()
        {
            connection.close_after(REFUSED_CONNECTION_LASTS);
        }
        Err(status(Kind::NoLeader, impairment.refusal()))
    }

    /// What to tell a client that says which slot it asks about and could have asked the leader of it.
    pub(super) fn route(&self, asked: &MetadataMap) -> Option<MetadataValue<Ascii>> {
        let slot = asked.get(SLOT_KEY)?.to_str().ok()?.parse().ok()?;
        self.process.running()?.router.route(slot)?.parse().ok()
    }
}

#[tonic::async_trait]
impl ClusterService for ClientEndpoint {
    type ExecuteQueryStream = Streamed<ExecuteQueryResponse>;
    type SubscribeEventsStream = Streamed<ClusterEvent>;

    async fn execute_operation(&self, request: Request<ExecuteOperationRequest>) -> Answer<ExecuteOperationResponse> {
        self.check_fitness(request.extensions())?;
        confirm_admission(request.extensions()).await?;
        let gateway = self
            .database(request.metadata(), request.extensions(), Actions::WRITING)
            .await?;
        let running = self.member()?;
        let asked = gateway.clone();
        let route = self.route(request.metadata());
        let (_, admitted, request) = request.into_parts();
        let request = convert::operation_request(request, &caller_of(&admitted)?.0).map_err(invalid)?;
        if !gateway.knows_vectors()
            && request
                .operations
                .iter()
                .any(|operation| operation.has_vector_or_uuid())
        {
            return Err(status(Kind::Refused, kotoba_graph::limits::NEEDS_UPGRADE));
        }
        // Runs on where the client goes away: a commit must not be cut off in the middle.
        let outcome = run_to_completion(async move { gateway.execute(client_of(&admitted), request).await }).await;
        let outcome = outcome.map_err(|error| status(Kind::UnknownOutcome, error.to_string()))?;
        let outcome = outcome.map_err(operation_status)?;
        Ok(with_route(
            route,
            ExecuteOperationResponse {
                results: convert::results(&outcome.results),
                bookmark: outcome.bookmark.0,
                ..home_slots::advice(
                    &running.catalogue.get(),
                    asked.slots(),
                    running.clock.now_ms(),
                    asked.shares_commits(),
                )
            },
        ))
    }

    async fn execute_query(&self, request: Request<ExecuteQueryRequest>) -> Answer<Self::ExecuteQueryStream> {
        let route = self.route(request.metadata());
        let (headers, admitted, request) = request.into_parts();
        let default = self.gateway()?;
        let reading = convert::reading(&request).map_err(invalid)?;
        if reading.needs_majority() {
            self.check_fitness(&admitted)?;
        }
        let is_plain = request.cursor.is_empty() && request.order_by.is_empty() && !request.count_only;
        let query = match request.query {
            Some(Query {
                kind: Some(query::Kind::Cypher(statement)),
            }) if is_plain => {
                return Ok(Response::new(Box::pin(
                    Box::pin(cypher::execute(
                        default,
                        chosen_database(&headers, &admitted)?,
                        self.process.admission.clone(),
                        admitted,
                        statement,
                        reading,
                        encoding_of(&headers),
                    ))
                    .await?,
                )));
            }
            query => query,
        };
        if reading.needs_majority() {
            confirm_admission(&admitted).await?;
        }
        let ask = QueryRequest {
            reading,
            query: convert::query(query).map_err(invalid)?,
            order: convert::order(request.order_by),
            cursor: request.cursor.into(),
            count_only: request.count_only,
            wants_tags: encoding_of(&headers) == Encoding::Tagged,
        };
        let gateway = self.database(&headers, &admitted, Actions::READING).await?;
        let (authorized, database) = (caller_of(&admitted)?.clone(), gateway.database_name().to_owned());
        let (sender, parts) = mpsc::channel(PARTS_IN_FLIGHT);
        let parts = begun_in_place(
            async move { gateway.query(client_of(&admitted), ask, sender).await },
            parts,
        );
        let answer = parts.map(|part| part.map_err(query_status));
        let answer = while_authorized(answer, authorized, database).flat_map(|part| {
            stream::iter(match part {
                Ok(convert::EncodedPart { messages, .. }) => messages.into_iter().map(Ok).collect(),
                Err(error) => vec![Err(error)],
            })
        });
        Ok(with_route(route, Box::pin(answer)))
    }

    async fn get_history(&self, request: Request<GetHistoryRequest>) -> Answer<GetHistoryResponse> {
        confirm_admission(request.extensions()).await?;
        let gateway = self
            .database(request.metadata(), request.extensions(), Actions::READING)
            .await?;
        let encoding = encoding_of(request.metadata());
        let (client, request) = (client_of(request.extensions()), request.into_inner());
        let subject = convert::subject(&request).map_err(invalid)?;
        let as_of = Some(Timestamp(request.as_of)).filter(|at| at.0 > 0);
        let client = gateway.as_tenant(client);
        let _place = gateway.take_transaction_place(&gateway.options()).map_err(busy)?;
        let admission = &self.process.admission;
        let _grant = admission
            .long_queries
            .take_with_thread(client, HISTORY_BYTES)
            .await
            .map_err(busy)?;
        // Waits while the client has too much unread.
        drop(admission.buffers.take(client, 1).await.map_err(busy)?);
        on_own_thread(history(gateway, subject, as_of, request.limit, encoding)).await
    }

    async fn get_status(&self, _: Request<GetStatusRequest>) -> Answer<GetStatusResponse> {
        let running = self.member()?;
        Ok(Response::new(cluster_status::gather(&running).await))
    }

    async fn check_health(&self, _: Request<CheckHealthRequest>) -> Answer<CheckHealthResponse> {
        let running = self.member()?;
        let status = cluster_status::gather(&running).await;
        Ok(Response::new(findings::check(&status, &self.process).await))
    }

    async fn subscribe_events(&self, request: Request<SubscribeEventsRequest>) -> Answer<Self::SubscribeEventsStream> {
        let running = self.member()?;
        let newest = running.catalogue.watch_events();
        let (caller, call) = caller_of(request.extensions())?.clone();
        let after = request.into_inner().after_position.unwrap_or(*newest.borrow());
        let (sender, sent) = mpsc::channel(events::EVENTS_IN_FLIGHT);
        tokio::spawn(events::send(running.meta.clone(), newest, after, sender));
        // The subscriber goes elsewhere then.
        let sent = ReceiverStream::new(sent).take_until(self.process.closing());
        let sent = sent.take_until(caller.revoked(call, JUDGED_EVERY));
        let mut answer: Response<Self::SubscribeEventsStream> = Response::new(Box::pin(sent));
        answer.metadata_mut().insert(AFTER_POSITION_KEY, after.into());
        Ok(answer)
    }

    async fn join_cluster(&self, request: Request<JoinClusterRequest>) -> Answer<JoinClusterResponse> {
        let running = self.member()?;
        let joined = joining::join(&self.process, &running, request.into_inner(), Purpose::Voting).await?;
        Ok(Response::new(joined))
    }

    async fn leave_cluster(&self, request: Request<LeaveClusterRequest>) -> Answer<LeaveClusterResponse> {
        let running = self.member()?;
        let command = Command::Drain {
            member: MemberId(request.into_inner().member_id),
            then_remove: true,
        };
        leaving::propose(&running, &command).await?;
        Ok(Response::new(LeaveClusterResponse {}))
    }

    async fn get_cluster_config(&self, _: Request<GetClusterConfigRequest>) -> Answer<GetClusterConfigResponse> {
        let catalogue = self.member()?.catalogue.get();
        let settings = catalogue
            .settings
            .as_ref()
            .ok_or_else(|| status(Kind::NoLeader, "the catalogue has not reached this member yet"))?;
        Ok(Response::new(GetClusterConfigResponse {
            replication_factor: settings.replication_factor,
            partition_count: settings.partition_count,
            virtual_nodes: VIRTUAL_NODES,
            max_parallel_moves: settings.max_parallel_moves,
        }))
    }
}

fn encoding_of(headers: &MetadataMap) -> Encoding {
    match headers.get(kotoba_proto::calls::TAGGED_VALUES_KEY) {
        Some(value) if value == "true" => Encoding::Tagged,
        _ => Encoding::Plain,
    }
}

async fn history(
    gateway: Arc<Gateway>,
    subject: Subject,
    as_of: Option<Timestamp>,
    limit: u32,
    encoding: Encoding,
) -> Answer<GetHistoryResponse> {
    let history = gateway.history(subject, as_of, limit).await;
    let history = history.map_err(query_status)?;
    let version = |(at, row): (Timestamp, Option<Row>)| {
        let row = row
            .as_ref()
            .map(|row| kotoba_wire::row_message(row, encoding))
            .transpose();
        let row = row.map_err(|error| Status::internal(error_chain(&error)))?;
        Ok(Version { timestamp: at.0, row })
    };
    Ok(Response::new(GetHistoryResponse {
        versions: history
            .versions
            .into_iter()
            .map(version)
            .collect::<Result<_, Status>>()?,
        more: history.more,
    }))
}

/// The parts of an answer. What makes them runs where the first is waited for: most answers have no other. If there is more it
/// gets a task, and is ahead of the client.
fn begun_in_place<T>(
    work: impl Future<Output = ()> + Send + 'static,
    mut parts: mpsc::Receiver<T>,
) -> impl Stream<Item = T> {
    let mut work = Some(Box::pin(work));
    stream::poll_fn(move |context| {
        if work.as_mut().is_some_and(|work| work.as_mut().poll(context).is_ready()) {
            work = None;
        }
        let part = parts.poll_recv(context);
        if part.is_ready()
            && let Some(work) = work.take()
        {
            tokio::spawn(work);
        }
        part
    })
}

pub(super) fn with_route<T>(route: Option<MetadataValue<Ascii>>, answer: T) -> Response<T> {
    let mut answer = Response::new(answer);
    if let Some(route) = route {
        answer.metadata_mut().insert(ROUTE_KEY, route);
    }
    answer
}

/// A client gives up on a process that belongs to no cluster, but asks again where a member is only starting.
pub(crate) fn not_running(process: &Process) -> Status {
    let kind = match process.expects_to_run() {
        true => Kind::NoLeader,
        false => Kind::Unassigned,
    };
    status(kind, process.why_not_running())
}

fn invalid(invalid: kotoba_wire::Invalid) -> Status {
    status(Kind::Invalid, invalid.to_string())
}

fn operation_status(error: OperationError) -> Status {
    let text = error_chain(&error);
    match error {
        OperationError::Refused(refusal) => status(kind_of_refusal(&refusal), text),
        OperationError::RefusedBefore { kind, .. } => {
            status(Kind::try_from(i32::from(kind)).unwrap_or(Kind::Refused), text)
        }
        // The next attempt finds the database that has replaced a dropped one, or is told that there is none.
        OperationError::Repeated | OperationError::Long | OperationError::Dropped => status(Kind::Transient, text),
        OperationError::OtherContent(_) | OperationError::NeverIssued(_) => status(Kind::Invalid, text),
        OperationError::ReadOnly(_) => status(Kind::Refused, text),
        OperationError::Forbidden(_) => refused(Code::PermissionDenied, text),
        OperationError::Expired(_) => status(Kind::ReceiptExpired, text),
        OperationError::Conflict(_) | OperationError::Transient(_) => status(Kind::Transient, text),
        OperationError::TooLarge(_) => status(Kind::Invalid, text),
        OperationError::DiskFull(_) => status(Kind::DiskFull, text),
        OperationError::UnknownOutcome(_) => status(Kind::UnknownOutcome, text),
        OperationError::Broken(_) => Status::internal(text),
    }
}

fn query_status(error: QueryError) -> Status {
    let text = error_chain(&error);
    match error {
        // Damaged data is among them: it is no better at another member.
        QueryError::Refused(
            kotoba_graph::query::Error::Read(_)
            | kotoba_graph::query::Error::Memory(_)
            | kotoba_graph::query::Error::Visited,
        ) => status(Kind::Refused, text),
        QueryError::Refused(_) | QueryError::Bookmark(_) | QueryError::ForeignCursor => status(Kind::Invalid, text),
        QueryError::CursorTooOld
        | QueryError::TooManyRows(_)
        | QueryError::Read(ReadError::TooMuch { .. } | ReadError::Lost(_)) => status(Kind::Refused, text),
        QueryError::Read(ReadError::Broken(_)) => Status::internal(text),
        // Trying again would read an even older past; a present snapshot is only ever too old by chance.
        QueryError::TooFarBack(_) | QueryError::BeforeRestore(_) => status(Kind::Invalid, text),
        QueryError::Read(ReadError::Unavailable(_) | ReadError::TooOld | ReadError::Changed | ReadError::Dropped) => {
            status(Kind::Transient, text)
        }
        QueryError::Busy(_) | QueryError::Long => status(Kind::Transient, text),
        // Asked again it would take as long.
        QueryError::Timeout => {
            let detail = ErrorDetail {
                kind: Kind::Refused.into(),
                message: text,
                ..ErrorDetail::default()
            };
            to_status(detail, Code::DeadlineExceeded)
        }
        QueryError::Gone => Status::cancelled(text),
    }
}
