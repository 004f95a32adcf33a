//! Counts the memory of each client's call before it is taken: the message by its announced length, the decoded request by its
//! footprint. An answer counts until the transport has sent it.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::{Bytes, BytesMut};
use futures::future::BoxFuture;
use http_body_util::{BodyExt, Full};
use kotoba_gateway::admission::{Admission, Budget, Busy, Client, Grant, UNCOUNTED_BYTES, on_own_thread};
use kotoba_proto::MAX_MESSAGE_BYTES;
use kotoba_proto::calls::Calls;
use kotoba_proto::error::status;
use kotoba_proto::v1::error_detail::Kind;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Body as HttpBody, Service, StdError, http};
use tonic::server::NamedService;

use super::authorized::caller_of;
use super::footprint;
use crate::listen::ConnectionHandle;

/// Of a gRPC message: a flag and the length.
const PREFIX_BYTES: usize = 5;
/// A smaller footprint takes nothing of the budget.
const COUNTED_FROM: usize = 64 << 10;
/// A larger footprint is more than some milliseconds of work, and gets a thread.
const THREAD_FROM: usize = 8 << 20;
/// Likewise for counting a message.
const COUNTED_IN_PLACE_BYTES: usize = 256 << 10;

/// A service whose calls are admitted first. A handler that outlives its call keeps the request's extensions, which hold its grant.
#[derive(Clone)]
pub struct Admitted<S> {
    pub service: S,
    pub admission: Arc<Admission>,
}

pub fn client_of(extensions: &http::Extensions) -> Client {
    let handle = extensions.get::<Arc<ConnectionHandle>>();
    let connection = handle.map_or(0, |connection| connection.id);
    let Ok((caller, _)) = caller_of(extensions) else {
        return Client::of_connection(connection);
    };
    caller.client_in(connection, caller.database())
}

pub fn busy(busy: Busy) -> Status {
    status(Kind::Transient, busy.to_string())
}

impl<S: NamedService> NamedService for Admitted<S> {
    const NAME: &'static str = S::NAME;
}

impl<S: Calls, B: HttpBody<Data = Bytes, Error: Into<StdError>> + Send + 'static> Service<http::Request<B>>
    for Admitted<S>
{
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<B>) -> Self::Future {
        let (this, request) = (self.clone(), request.map(Body::new));
        Box::pin(async move { Ok(this.answer(request).await.unwrap_or_else(Status::into_http)) })
    }
}

impl<S: Calls> Admitted<S> {
    async fn answer(mut self, request: http::Request<Body>) -> Result<http::Response<Body>, Status> {
        let (mut head, body) = request.into_parts();
        let (client, buffers) = (client_of(&head.extensions), self.admission.buffers.clone());
        let (message, buffer) = receive(body, client, &buffers).await?;
        let footprint = footprint_of(head.uri.clone(), message.slice(PREFIX_BYTES..)).await?;
        if footprint >= COUNTED_FROM {
            let checked = self.admission.check_footprint(footprint);
            checked.map_err(|too_large| status(Kind::Invalid, too_large.to_string()))?;
            let grant = match footprint < THREAD_FROM {
                true => self.admission.requests.take(client, footprint).await,
                false => self.admission.requests.take_with_thread(client, footprint).await,
            };
            head.extensions.insert(Arc::new(grant.map_err(busy)?));
        }
        drop(buffer);
        let call = self.service.call(http::Request::from_parts(head, Full::new(message)));
        let Ok(answer) = match footprint < THREAD_FROM {
            true => call.await,
            false => on_own_thread(call).await,
        };
        Ok(answer
            .map(|body| Body::new(body.map_frame(move |frame| frame.map_data(|data| charged(data, client, &buffers))))))
    }
}

/// The one message of a request, with its prefix.
///
/// It does not queue for its buffer: unread bodies would fill the connection's window, and starve the calls that they wait for.
async fn receive(mut body: Body, client: Client, buffers: &Arc<Budget>) -> Result<(Bytes, Option<Grant>), Status> {
    let (mut message, mut announced, mut grant) = (BytesMut::new(), None, None);
    while announced.is_none_or(|length| message.len() <= length)
        && let Some(frame) = body.frame().await
    {
        message.extend_from_slice(&frame?.into_data().unwrap_or_default());
        if let (None, Some(&[_, ref length @ ..])) = (announced, message.first_chunk::<PREFIX_BYTES>()) {
            let length = u32::from_be_bytes(*length) as usize;
            if length > MAX_MESSAGE_BYTES {
                let text = format!(
                    "the request is too large: it has {length} bytes, the limit is {MAX_MESSAGE_BYTES}; split it"
                );
                return Err(status(Kind::Invalid, text));
            }
            if length > UNCOUNTED_BYTES {
                grant = Some(buffers.take_now(client, length).map_err(busy)?);
            }
            announced = Some(PREFIX_BYTES + length);
            message.reserve((PREFIX_BYTES + length).saturating_sub(message.len()));
        }
    }
    match message.first() {
        Some(0) if announced == Some(message.len()) => Ok((message.freeze(), grant)),
        Some(1) => Err(Status::unimplemented(
            "the request is compressed: send it without compression",
        )),
        _ => Err(status(Kind::Invalid, footprint::Refusal::Malformed.to_string())),
    }
}

async fn footprint_of(method: http::Uri, message: Bytes) -> Result<usize, Status> {
    let counted = match message.len() <= COUNTED_IN_PLACE_BYTES {
        true => footprint::of(method.path(), &message),
        false => on_own_thread(async move { footprint::of(method.path(), &message) }).await,
    };
    counted.map_err(|refusal| status(Kind::Invalid, refusal.to_string()))
}

/// The same bytes, which count against their client until they are dropped.
fn charged(data: Bytes, client: Client, buffers: &Arc<Budget>) -> Bytes {
    struct Charged {
        _grant: Grant,
        data: Bytes,
    }

    impl AsRef<[u8]> for Charged {
        fn as_ref(&self) -> &[u8] {
            &self.data
        }
    }

    match data.len() {
        ..=UNCOUNTED_BYTES => data,
        length => Bytes::from_owner(Charged {
            _grant: buffers.charge(client, length),
            data,
        }),
    }
}
