//! A client that has strayed to the peer port is told so, and let go.

use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::{Either, Ready, ok};
use kotoba_proto::error::detailed;
use kotoba_proto::v1::cluster_service_server;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Service, http};

use crate::listen::ConnectionHandle;

/// A stray has read its answer by then.
const CLOSE_AFTER: Duration = Duration::from_secs(1);
const WRONG_PORT: &str = "this is the port for members: clients use the client port, by default 7700";

#[derive(Clone)]
pub struct PeerPort<S>(pub S);

impl<S: Service<http::Request<B>, Response = http::Response<Body>>, B> Service<http::Request<B>> for PeerPort<S> {
    type Response = S::Response;
    type Error = S::Error;
    type Future = Either<S::Future, Ready<Result<S::Response, S::Error>>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, request: http::Request<B>) -> Self::Future {
        let service = request.uri().path().split('/').nth(1);
        let connection = request.extensions().get::<Arc<ConnectionHandle>>();
        if let Some((cluster_service_server::SERVICE_NAME, connection)) = service.zip(connection) {
            let connection = connection.clone();
            tokio::spawn(async move {
                tokio::time::sleep(CLOSE_AFTER).await;
                connection.close();
            });
            return Either::Right(ok(detailed(Status::unimplemented(WRONG_PORT)).into_http()));
        }
        Either::Left(self.0.call(request))
    }
}
