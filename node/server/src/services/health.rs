//! The standard health service on the client port, for balancers: it says what `/readyz` says.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use futures::{Stream, stream};
use tonic::{Request, Response, Status};
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_server::Health;
use tonic_health::pb::{HealthCheckRequest, HealthCheckResponse};

use crate::member::Process;

/// How often it is looked whether there is news for those that watch.
const LOOK_EVERY: Duration = Duration::from_millis(200);

pub struct HealthEndpoint {
    pub process: Arc<Process>,
    /// The services of the port.
    pub services: Vec<&'static str>,
}

impl HealthEndpoint {
    /// No service means the whole process.
    fn knows(&self, service: &str) -> bool {
        service.is_empty() || self.services.contains(&service)
    }
}

#[tonic::async_trait]
impl Health for HealthEndpoint {
    async fn check(&self, request: Request<HealthCheckRequest>) -> Result<Response<HealthCheckResponse>, Status> {
        let service = request.into_inner().service;
        match self.knows(&service) {
            true => Ok(Response::new(answer(status_of(&self.process)))),
            false => Err(Status::not_found(format!("no service {service:?} on this port"))),
        }
    }

    type WatchStream = Pin<Box<dyn Stream<Item = Result<HealthCheckResponse, Status>> + Send>>;

    async fn watch(&self, request: Request<HealthCheckRequest>) -> Result<Response<Self::WatchStream>, Status> {
        let known = self.knows(&request.into_inner().service);
        Ok(Response::new(Box::pin(changes(self.process.clone(), known))))
    }
}

/// The status now, and again each time it has changed, until clients are no longer served.
fn changes(process: Arc<Process>, known: bool) -> impl Stream<Item = Result<HealthCheckResponse, Status>> + Send {
    stream::unfold(None, move |told| {
        let process = process.clone();
        async move {
            loop {
                let now = match known {
                    true => status_of(&process),
                    // As the protocol has it, which does not end the stream: the service might come.
                    false => ServingStatus::ServiceUnknown,
                };
                if told != Some(now) {
                    return Some((Ok(answer(now)), Some(now)));
                }
                if process.clients_cancel.is_cancelled() {
                    return None;
                }
                let look_again = tokio::time::sleep(LOOK_EVERY);
                process.clients_cancel.run_until_cancelled(look_again).await;
            }
        }
    })
}

fn status_of(process: &Process) -> ServingStatus {
    match process.wants_clients() {
        Ok(()) => ServingStatus::Serving,
        Err(_) => ServingStatus::NotServing,
    }
}

fn answer(status: ServingStatus) -> HealthCheckResponse {
    HealthCheckResponse { status: status.into() }
}
