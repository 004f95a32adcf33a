//! The Raft service of the peer port. The port is open from the start of the process; calls wait until its member takes part.

use std::convert::Infallible;
use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};
use std::time::Duration;

use kotoba_proto::v1::raft_service_server::RaftServiceServer;
use kotoba_raft::RaftEndpoint;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::server::NamedService;

use crate::member::Process;

/// A member that starts takes part in a moment: refused at once, others would come again only after a pause.
const OPENS_WITHIN: Duration = Duration::from_secs(2);

type Inner = RaftServiceServer<RaftEndpoint>;
type Request = http::Request<Body>;
type Response = http::Response<Body>;

/// The Raft service, which opens when the member of this process takes part.
#[derive(Clone)]
pub struct LateRaftService {
    process: Arc<Process>,
    inner: Arc<OnceLock<Inner>>,
}

impl LateRaftService {
    pub fn new(process: Arc<Process>) -> Self {
        LateRaftService {
            process,
            inner: Arc::default(),
        }
    }

    async fn service(&self) -> Option<Inner> {
        tokio::time::timeout(OPENS_WITHIN, self.process.gate.opened())
            .await
            .ok()?;
        let running = self.process.started()?;
        Some(self.inner.get_or_init(|| running.groups.service()).clone())
    }
}

impl NamedService for LateRaftService {
    const NAME: &'static str = <Inner as NamedService>::NAME;
}

impl Service<Request> for LateRaftService {
    type Response = Response;
    type Error = Infallible;
    type Future = Pin<Box<dyn Future<Output = Result<Response, Infallible>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request) -> Self::Future {
        let late = self.clone();
        Box::pin(async move {
            match late.service().await {
                Some(mut service) => service.call(request).await,
                None => Ok(tonic::Status::unavailable("this process takes part in no cluster yet").into_http()),
            }
        })
    }
}
