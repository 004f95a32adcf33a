//! Calls that share a stream: as ordinary ones to those above, and no worse off when something goes wrong.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use kotoba_proto::calls::{CONNECTION_WINDOW_BYTES, CallChannel, CallServer, STREAM_WINDOW_BYTES};
use kotoba_proto::v1::call_service_client::CallServiceClient;
use kotoba_proto::v1::call_service_server::CallServiceServer;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::peer_service_client::PeerServiceClient;
use kotoba_proto::v1::peer_service_server::{PeerService, PeerServiceServer};
use kotoba_proto::v1::*;
use kotoba_proto::{ClusterError, error};
use prost::Message;
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio_stream::StreamExt;
use tokio_stream::wrappers::{ReceiverStream, TcpListenerStream};
use tokio_util::sync::CancellationToken;
use tonic::transport::{Channel, Endpoint, Server};
use tonic::{Code, Request, Response, Status};

const AMPLE: Duration = Duration::from_secs(10);

/// What the partition of a request asks a [`Member`] to do.
const ECHO: u32 = 0;
const REFUSE: u32 = 1;
const HANG: u32 = 2;
/// Says after how many bytes of its stream it could not go on.
const POUR: u32 = 3;
const WAIT_FOR_PERMIT: u32 = 4;
const PANIC: u32 = 5;

#[derive(Clone, Default)]
struct Member {
    begun: Arc<AtomicUsize>,
    hanging: Arc<AtomicUsize>,
    poured: Arc<AtomicUsize>,
    permits: Arc<tokio::sync::Notify>,
}

struct Hanging(Arc<AtomicUsize>);

impl Drop for Hanging {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::SeqCst);
    }
}

#[tonic::async_trait]
impl PeerService for Member {
    async fn write_fence(&self, _: Request<WriteFenceRequest>) -> Result<Response<WriteFenceResponse>, Status> {
        Err(Status::unimplemented("not asked here"))
    }

    async fn partition(&self, request: Request<PartitionRequest>) -> Result<Response<PartitionResponse>, Status> {
        self.begun.fetch_add(1, Ordering::SeqCst);
        let token = request.metadata().get("token").cloned();
        let request = request.into_inner();
        match request.partition {
            REFUSE => return Err(error::status(Kind::DiskFull, "no room")),
            HANG => {
                self.hanging.fetch_add(1, Ordering::SeqCst);
                let _hanging = Hanging(self.hanging.clone());
                std::future::pending::<()>().await;
            }
            PANIC => panic!("as the test asked"),
            WAIT_FOR_PERMIT => self.permits.notified().await,
            _ => {}
        }
        let mut answer = Response::new(PartitionResponse { body: request.body });
        if let Some(token) = token {
            answer.metadata_mut().insert("token", token);
        }
        Ok(answer)
    }

    type PartitionsStream = ReceiverStream<Result<PartitionsResponse, Status>>;

    /// As many answers as parts were asked for, each of the first part's body.
    async fn partitions(
        &self,
        request: Request<PartitionsRequest>,
    ) -> Result<Response<Self::PartitionsStream>, Status> {
        let parts = request.into_inner().parts;
        let (sender, answers) = mpsc::channel(1);
        let poured = self.poured.clone();
        tokio::spawn(async move {
            for (position, part) in parts.iter().enumerate() {
                let body = match part.partition {
                    POUR => vec![7; 100 << 10].into(),
                    _ => part.body.clone(),
                };
                let position = position as u32;
                if sender.send(Ok(PartitionsResponse { position, body })).await.is_err() {
                    return;
                }
                poured.fetch_add(1, Ordering::SeqCst);
            }
        });
        Ok(Response::new(ReceiverStream::new(answers)))
    }

    async fn assign(&self, _: Request<AssignRequest>) -> Result<Response<AssignResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn propose_meta(&self, _: Request<MetaCommand>) -> Result<Response<MetaAnswer>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn take_timestamps(
        &self,
        _: Request<TakeTimestampsRequest>,
    ) -> Result<Response<TakeTimestampsResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn await_catalogue(
        &self,
        _: Request<AwaitCatalogueRequest>,
    ) -> Result<Response<AwaitCatalogueResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn get_meta_vote(&self, _: Request<GetMetaVoteRequest>) -> Result<Response<SavedVote>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn get_read_indexes(&self, _: Request<ReadIndexesRequest>) -> Result<Response<ReadIndexesResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn get_transaction(
        &self,
        _: Request<GetTransactionRequest>,
    ) -> Result<Response<GetTransactionResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn list_transactions(
        &self,
        _: Request<ListTransactionsRequest>,
    ) -> Result<Response<ListTransactionsResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn list_connections(
        &self,
        _: Request<ListConnectionsRequest>,
    ) -> Result<Response<ListConnectionsResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn get_statement_statistics(
        &self,
        _: Request<StatementStatisticsRequest>,
    ) -> Result<Response<StatementStatisticsResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn get_last_runs(&self, _: Request<LastRunsRequest>) -> Result<Response<LastRunsResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn run_fragment(&self, _: Request<RunFragmentRequest>) -> Result<Response<RunFragmentResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn ask_projection_host(
        &self,
        _: Request<ProjectionHostRequest>,
    ) -> Result<Response<ProjectionHostResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn leader_status(&self, _: Request<LeaderStatusRequest>) -> Result<Response<GetStatusResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn change_replicas(
        &self,
        _: Request<ChangeReplicasRequest>,
    ) -> Result<Response<ChangeReplicasResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn tell_mark(&self, _: Request<TellMarkRequest>) -> Result<Response<TellMarkResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn get_log_ends(
        &self,
        _: Request<kotoba_proto::v1::GetLogEndsRequest>,
    ) -> Result<Response<kotoba_proto::v1::GetLogEndsResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn pass_on(&self, _: Request<PassOnRequest>) -> Result<Response<PassOnResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
    async fn observe_replicas(
        &self,
        _: Request<ObserveReplicasRequest>,
    ) -> Result<Response<ObserveReplicasResponse>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
}

struct Running {
    address: SocketAddr,
    member: Member,
    stop: CancellationToken,
    task: JoinHandle<()>,
    /// Of the server alone, so that it can die with its connections.
    runtime: Option<Runtime>,
    client: PeerServiceClient<CallChannel>,
}

impl Drop for Running {
    fn drop(&mut self) {
        self.die();
    }
}

impl Running {
    /// A member whose client has an open stream to it.
    async fn start() -> Self {
        let running = Self::start_with(true).await;
        running.until_together().await;
        running
    }

    async fn start_with(serves_calls: bool) -> Self {
        let (member, stop) = (Member::default(), CancellationToken::new());
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let address = listener.local_addr().unwrap();
        let service = PeerServiceServer::new(member.clone());
        let calls = CallServiceServer::new(CallServer::new(service.clone(), AMPLE, stop.clone()));
        let stopped = stop.clone().cancelled_owned();
        let server = async move {
            let incoming = TcpListenerStream::new(TcpListener::from_std(listener).unwrap());
            let services = Server::builder()
                .initial_stream_window_size(STREAM_WINDOW_BYTES)
                .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
                .add_service(service)
                .add_optional_service(serves_calls.then_some(calls));
            services.serve_with_incoming_shutdown(incoming, stopped).await
        };
        let runtime = Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let task = runtime.spawn(async move { server.await.unwrap() });
        let client = PeerServiceClient::new(CallChannel::new(connect(address), None));
        Running {
            address,
            member,
            stop,
            task,
            runtime: Some(runtime),
            client,
        }
    }

    fn die(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }

    /// Calls until one goes on the stream.
    async fn until_together(&self) {
        let shared = async {
            while !self.client_is_together().await {
                tokio::task::yield_now().await;
            }
        };
        tokio::time::timeout(AMPLE, shared).await.unwrap();
    }

    async fn client_is_together(&self) -> bool {
        let answer = self.client.clone().partition(request(ECHO, 1)).await.unwrap();
        // Only an answer that came over the shared stream lacks this.
        !answer.metadata().contains_key("date")
    }
}

fn connect(address: SocketAddr) -> Channel {
    let endpoint = Endpoint::from_shared(format!("http://{address}")).unwrap();
    endpoint.connect_lazy()
}

/// As gRPC has a message in a body.
fn framed(message: &impl Message) -> Bytes {
    let mut framed = vec![0];
    framed.extend((message.encoded_len() as u32).to_be_bytes());
    message.encode(&mut framed).unwrap();
    framed.into()
}

fn request(partition: u32, bytes: usize) -> PartitionRequest {
    PartitionRequest {
        partition,
        body: vec![partition as u8; bytes].into(),
        ..PartitionRequest::default()
    }
}

async fn until(what: impl Fn() -> bool) {
    let waiting = async {
        while !what() {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    tokio::time::timeout(AMPLE, waiting).await.unwrap();
}

#[tokio::test]
async fn an_answer_and_its_headers_come_back_as_of_an_ordinary_call() {
    let running = Running::start().await;
    let mut asked = Request::new(request(ECHO, 1_000));
    asked.metadata_mut().insert("token", "t".parse().unwrap());
    let answer = running.client.clone().partition(asked).await.unwrap();
    assert_eq!(answer.metadata().get("token").unwrap(), "t");
    assert_eq!(answer.into_inner().body.len(), 1_000);
}

#[tokio::test]
async fn an_error_comes_back_with_its_details() {
    let running = Running::start().await;
    let status = running.client.clone().partition(request(REFUSE, 1)).await.unwrap_err();
    assert_eq!(
        ClusterError::from_status(&status, "m:1"),
        ClusterError::DiskFull("no room".to_owned())
    );
    let unknown = running
        .client
        .clone()
        .assign(AssignRequest::default())
        .await
        .unwrap_err();
    assert_eq!(unknown.code(), Code::Unimplemented);
}

#[tokio::test]
async fn a_handler_that_panics_fails_its_own_call_alone() {
    let running = Running::start().await;
    let mut client = running.client.clone();
    let waiting = tokio::spawn(async move { client.partition(request(WAIT_FOR_PERMIT, 5)).await });
    let status = running.client.clone().partition(request(PANIC, 1)).await.unwrap_err();
    assert_eq!(status.code(), Code::Internal, "{status}");
    running.member.permits.notify_one();
    assert_eq!(waiting.await.unwrap().unwrap().into_inner().body.len(), 5);
}

#[tokio::test]
async fn a_call_that_nobody_waits_for_any_more_ends_at_the_server() {
    let running = Running::start().await;
    let mut client = running.client.clone();
    let hanging = tokio::spawn(async move { client.partition(request(HANG, 1)).await });
    until(|| running.member.hanging.load(Ordering::SeqCst) == 1).await;
    hanging.abort();
    until(|| running.member.hanging.load(Ordering::SeqCst) == 0).await;
    assert!(running.client.clone().partition(request(ECHO, 1)).await.is_ok());
}

#[tokio::test]
async fn a_call_ends_at_the_deadline_that_its_client_names() {
    let running = Running::start().await;
    let mut asked = Request::new(request(HANG, 1));
    asked.set_timeout(Duration::from_millis(20));
    let status = running.client.clone().partition(asked).await.unwrap_err();
    assert_eq!(status.code(), Code::DeadlineExceeded, "{status}");
    until(|| running.member.hanging.load(Ordering::SeqCst) == 0).await;
}

/// A reader that does not go on holds up its own answer only, and that soon.
#[tokio::test]
async fn a_long_answer_waits_for_its_reader_and_others_do_not_wait_for_it() {
    let running = Running::start().await;
    const PARTS: usize = 100;
    let part = PartPartition {
        partition: POUR,
        ..PartPartition::default()
    };
    let long = PartitionsRequest {
        parts: vec![part; PARTS],
        ..PartitionsRequest::default()
    };
    let mut answers = running.client.clone().partitions(long).await.unwrap().into_inner();
    for _ in 0..100 {
        assert!(running.client.clone().partition(request(ECHO, 10)).await.is_ok());
    }
    let poured = running.member.poured.load(Ordering::SeqCst);
    assert!(poured < PARTS / 2, "{poured} parts were sent to one who reads none");
    let mut positions = Vec::new();
    while let Some(answer) = answers.message().await.unwrap() {
        assert_eq!(answer.body.len(), 100 << 10);
        positions.push(answer.position as usize);
    }
    assert_eq!(positions, (0..PARTS).collect::<Vec<_>>());
}

/// Small answers are there at once, so nothing but their room bounds how many wait for a client that reads none.
#[tokio::test]
async fn calls_of_a_client_that_reads_no_answers_are_not_taken_up_for_ever() {
    const CALLS: usize = 4_000;
    let running = Running::start().await;
    let begun_before = running.member.begun.load(Ordering::SeqCst);
    let begun = || running.member.begun.load(Ordering::SeqCst) - begun_before;
    let calls = (1..=CALLS as u64).map(|call| CallFrame {
        parts: vec![CallPart {
            call,
            head: Some(CallHead {
                path: "/kotoba.v1.PeerService/Partition".to_owned(),
                headers: Vec::new(),
            }),
            data: framed(&request(ECHO, 32 << 10)),
            ..CallPart::default()
        }],
    });
    let endless = tokio_stream::iter(calls).chain(tokio_stream::pending());
    let mut client = CallServiceClient::new(connect(running.address)).max_decoding_message_size(16 << 20);
    let mut answers = client.calls(endless).await.unwrap().into_inner();
    until(|| begun() >= CALLS / 20).await;
    // Time enough for all of them, where they were taken up.
    for _ in 0..1_000 {
        assert!(running.client.clone().partition(request(ECHO, 1)).await.is_ok());
    }
    let taken_up = begun() - 1_000;
    assert!(taken_up < CALLS / 4, "{taken_up} calls of one who reads no answers");

    let mut answered = 0;
    while answered < CALLS {
        let frame = tokio::time::timeout(AMPLE, answers.message())
            .await
            .unwrap()
            .unwrap()
            .unwrap();
        for part in frame.parts {
            assert!(part.data.len() > 32 << 10, "an answer is whole");
            answered += usize::from(part.end.is_some());
        }
    }
}

#[tokio::test]
async fn many_calls_at_once_are_each_answered_with_their_own() {
    let running = Running::start().await;
    let calls = (0..3_000_usize).map(|bytes| {
        let mut client = running.client.clone();
        tokio::spawn(async move {
            client
                .partition(request(ECHO, bytes))
                .await
                .unwrap()
                .into_inner()
                .body
                .len()
        })
    });
    let calls: Vec<_> = calls.collect();
    for (bytes, call) in calls.into_iter().enumerate() {
        assert_eq!(call.await.unwrap(), bytes);
    }
}

#[tokio::test]
async fn a_server_that_stops_answers_what_it_has_begun_and_the_client_is_told_of_the_rest() {
    let mut running = Running::start().await;
    let mut client = running.client.clone();
    let begun = running.member.begun.load(Ordering::SeqCst);
    let waiting = tokio::spawn(async move { client.partition(request(WAIT_FOR_PERMIT, 5)).await });
    until(|| running.member.begun.load(Ordering::SeqCst) > begun).await;
    running.stop.cancel();
    running.member.permits.notify_one();
    assert_eq!(waiting.await.unwrap().unwrap().into_inner().body.len(), 5);
    tokio::time::timeout(AMPLE, &mut running.task).await.unwrap().unwrap();
    let late = running.client.clone().partition(request(ECHO, 1)).await.unwrap_err();
    assert_eq!(late.code(), Code::Unavailable, "{late}");
}

#[tokio::test]
async fn calls_whose_connection_is_lost_fail_at_once() {
    let mut running = Running::start().await;
    let mut client = running.client.clone();
    let hanging = tokio::spawn(async move { client.partition(request(HANG, 1)).await });
    until(|| running.member.hanging.load(Ordering::SeqCst) == 1).await;
    running.die();
    let status = tokio::time::timeout(AMPLE / 2, hanging)
        .await
        .unwrap()
        .unwrap()
        .unwrap_err();
    assert_eq!(status.code(), Code::Unavailable, "{status}");
    let failed = ClusterError::from_status(&status, "m:1");
    assert!(matches!(failed, ClusterError::NetworkError { .. }), "{failed:?}");
}

#[tokio::test]
async fn a_server_that_knows_of_no_streams_is_asked_call_by_call() {
    let running = Running::start_with(false).await;
    for _ in 0..20 {
        assert!(!running.client_is_together().await);
    }
}

#[tokio::test]
async fn a_large_request_is_an_ordinary_call() {
    let running = Running::start().await;
    let large = 1 << 20;
    let answer = running.client.clone().partition(request(ECHO, large)).await.unwrap();
    assert!(answer.metadata().contains_key("date"));
    assert_eq!(answer.into_inner().body.len(), large);
}

#[tokio::test]
async fn a_client_that_is_dropped_leaves_nothing_at_the_server() {
    let mut running = Running::start().await;
    let metrics = running.runtime.as_ref().unwrap().metrics();
    assert!(metrics.num_alive_tasks() > 1);
    let nowhere = CallChannel::new(Endpoint::from_static("http://127.0.0.1:1").connect_lazy(), None);
    running.client = PeerServiceClient::new(nowhere);
    // The one that accepts.
    until(|| metrics.num_alive_tasks() == 1).await;
}

/// A way to a server on which what it says can be held back, as if it came from far away.
async fn long_way(to: SocketAddr, is_open: watch::Receiver<bool>) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        let (client, _) = listener.accept().await.unwrap();
        let server = TcpStream::connect(to).await.unwrap();
        let ((mut from_client, to_client), (from_server, mut to_server)) = (client.into_split(), server.into_split());
        tokio::spawn(hold_back(from_server, to_client, is_open));
        let _ = copy(&mut from_client, &mut to_server).await;
    });
    address
}

async fn hold_back(
    mut from: impl AsyncReadExt + Unpin + Send + 'static,
    mut to: impl AsyncWriteExt + Unpin,
    mut is_open: watch::Receiver<bool>,
) {
    let (sender, mut on_the_way) = mpsc::unbounded_channel();
    // The server itself is never held up.
    tokio::spawn(async move {
        let mut buffer = vec![0; 64 << 10];
        while let Ok(read @ 1..) = from.read(&mut buffer).await {
            if sender.send(buffer[..read].to_vec()).is_err() {
                return;
            }
        }
    });
    while let Some(bytes) = on_the_way.recv().await {
        if is_open.wait_for(|is_open| *is_open).await.is_err() || to.write_all(&bytes).await.is_err() {
            return;
        }
    }
}

#[tokio::test]
async fn what_a_client_far_away_has_to_say_does_not_wait_for_each_word_of_the_server() {
    const CALLS: usize = 40;
    let mut running = Running::start().await;
    let (gate, is_open) = watch::channel(true);
    let address = long_way(running.address, is_open).await;
    running.client = PeerServiceClient::new(CallChannel::new(connect(address), None));
    running.until_together().await;
    let before = running.member.begun.load(Ordering::SeqCst);
    gate.send_replace(false);
    let calls = (0..CALLS).map(|_| {
        let mut client = running.client.clone();
        async move { client.partition(request(ECHO, 10_000)).await }
    });
    let calls = tokio::spawn(futures::future::join_all(calls));
    until(|| running.member.begun.load(Ordering::SeqCst) == before + CALLS).await;
    gate.send_replace(true);
    assert!(calls.await.unwrap().iter().all(Result::is_ok));
}
