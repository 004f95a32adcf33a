//! Every failed call on the client port carries an `ErrorDetail`, also where gRPC software has refused it before a service of
//! ours saw it; and a call whose time is up is answered by the member, which knows whether a write's outcome is open.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use kotoba_proto::calls::timeout_of;
use kotoba_proto::error::{ERROR_DETAIL_KEY, detailed, to_status};
use kotoba_proto::v1::ErrorDetail;
use kotoba_proto::v1::error_detail::Kind;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::{Code, Status};

/// Of the time that a client gives, this part is left for the answer's way: its own clock, and tonic's here, run until the end.
const FOR_THE_WAY: u32 = 10;
const LONGEST_WAY: Duration = Duration::from_millis(100);

/// Calls that change something.
const WRITES: [&str; 3] = ["/ExecuteOperation", "/JoinCluster", "/LeaveCluster"];

/// A service whose failures are explained.
#[derive(Clone)]
pub struct Explained<S> {
    service: S,
    /// The longest that a call may take to begin its answer, where its caller does not say less.
    within: Duration,
}

impl<S> Explained<S> {
    pub fn new(service: S, within: Duration) -> Self {
        Explained { service, within }
    }
}

impl<S, B> Service<http::Request<B>> for Explained<S>
where
    S: Service<http::Request<B>, Response = http::Response<Body>>,
    S::Future: Send + 'static,
{
    type Response = http::Response<Body>;
    type Error = S::Error;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Self::Error>> + Send>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.service.poll_ready(context)
    }

    fn call(&mut self, request: http::Request<B>) -> Self::Future {
        let asked = timeout_of(request.headers()).map_or(self.within, |asked| asked.min(self.within));
        let within = asked - (asked / FOR_THE_WAY).min(LONGEST_WAY);
        let method = request.uri().clone();
        let answer = self.service.call(request);
        Box::pin(async move {
            match tokio::time::timeout(within, answer).await {
                Ok(Ok(answer)) => Ok(explained(answer, method.path())),
                Ok(Err(error)) => Err(error),
                Err(_) => Ok(late(method.path(), within).into_http()),
            }
        })
    }
}

/// An answer that is only a failure says so in its head.
fn explained(answer: http::Response<Body>, method: &str) -> http::Response<Body> {
    if answer.headers().contains_key(ERROR_DETAIL_KEY) {
        return answer;
    }
    let Some(status) = Status::from_header_map(answer.headers()).filter(|status| status.code() != Code::Ok) else {
        return answer;
    };
    match status.code() == Code::Unimplemented && status.message().is_empty() {
        true => {
            let message = format!("{method} is not served here: is it the right port, and the same version?");
            detailed(Status::unimplemented(message)).into_http()
        }
        false => detailed(status).into_http(),
    }
}

fn late(method: &str, within: Duration) -> Status {
    let (kind, outcome) = match WRITES.iter().any(|write| method.ends_with(write)) {
        true => (
            Kind::UnknownOutcome,
            "the write may have been applied, or may still be applied: read before you write again, or retry with the same client id and sequence number",
        ),
        false => (Kind::Transient, "nothing was changed: try again, or allow more time"),
    };
    let detail = ErrorDetail {
        kind: kind.into(),
        message: format!("this member had no answer within {within:?}; {outcome}"),
        ..ErrorDetail::default()
    };
    to_status(detail, Code::DeadlineExceeded)
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::future::{pending, ready};

    use prost::Message;

    use super::*;

    /// A service that answers every call so, or never.
    #[derive(Clone)]
    struct Answers(Option<fn() -> Status>);

    impl Service<http::Request<()>> for Answers {
        type Response = http::Response<Body>;
        type Error = Infallible;
        type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Infallible>> + Send>>;

        fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
            Poll::Ready(Ok(()))
        }

        fn call(&mut self, _: http::Request<()>) -> Self::Future {
            match self.0 {
                Some(status) => Box::pin(ready(Ok(status().into_http()))),
                None => Box::pin(pending()),
            }
        }
    }

    async fn failure(service: Answers, method: &str) -> (Code, ErrorDetail) {
        let request = http::Request::builder()
            .uri(format!("http://m/kotoba.v1.ClusterService/{method}"))
            .header("grpc-timeout", "2S")
            .body(())
            .unwrap();
        let Ok(answer) = Explained::new(service, Duration::from_secs(60)).call(request).await;
        let status = Status::from_header_map(answer.headers()).unwrap();
        let detail = status.metadata().get_bin(ERROR_DETAIL_KEY).unwrap().to_bytes().unwrap();
        (status.code(), ErrorDetail::decode(detail).unwrap())
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_that_is_not_answered_says_whether_its_outcome_is_open() {
        let began = tokio::time::Instant::now();
        let (code, detail) = failure(Answers(None), "ExecuteOperation").await;
        assert!(
            began.elapsed() < Duration::from_secs(2),
            "the caller's own clock was first"
        );
        assert_eq!((code, detail.kind()), (Code::DeadlineExceeded, Kind::UnknownOutcome));
        assert!(detail.message.contains("may have been applied"), "{}", detail.message);
        let (code, detail) = failure(Answers(None), "GetStatus").await;
        assert_eq!((code, detail.kind()), (Code::DeadlineExceeded, Kind::Transient));
    }

    #[tokio::test]
    async fn failures_of_grpc_software_are_explained_and_keep_their_code() {
        let (code, detail) = failure(Answers(Some(|| Status::unimplemented(""))), "Nope").await;
        assert_eq!(code, Code::Unimplemented);
        assert!(
            detail.message.contains("ClusterService/Nope is not served here"),
            "{detail:?}"
        );
        let (code, detail) = failure(Answers(Some(|| Status::internal("broken"))), "GetStatus").await;
        assert_eq!((code, detail.message.as_str()), (Code::Internal, "broken"));
    }
}
