//! Opens the connections of a gRPC channel, for `Endpoint::connect_with_connector`.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use http::Uri;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio_rustls::TlsStream;
use tower_service::Service;

use crate::{Client, Protocol, Stream};

type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// For the name, TCP and TLS together.
const DEFAULT_WITHIN: Duration = Duration::from_secs(2);

/// By default it dials without TLS.
#[derive(Clone)]
pub struct Connector {
    /// Asked for every connection, since certificates are reloaded: the client, and whether TLS is required.
    current: Arc<dyn Fn() -> (Option<Client>, bool) + Send + Sync>,
    within: Duration,
}

impl Connector {
    /// Where TLS is not required, a server that speaks none is dialled again without.
    pub fn following(current: impl Fn() -> (Option<Client>, bool) + Send + Sync + 'static) -> Self {
        Connector {
            current: Arc::new(current),
            within: DEFAULT_WITHIN,
        }
    }

    pub fn new(client: Option<Client>, is_required: bool) -> Self {
        Self::following(move || (client.clone(), is_required))
    }

    pub fn within(self, within: Duration) -> Self {
        Connector { within, ..self }
    }

    async fn connect(self, uri: Uri) -> Result<Stream, BoxError> {
        let (client, is_required) = match (self.current)() {
            (Some(client), is_required) => (client, is_required),
            (None, true) => return Err("TLS is required, and no certificate is loaded here (tls.dir)".into()),
            (None, false) => return Ok(Stream::Left(self.tcp(uri).await?)),
        };
        let stream = self.tcp(uri.clone()).await?;
        match client
            .connect(uri.host().unwrap_or_default(), stream, Protocol::Grpc)
            .await
        {
            Ok(stream) => Ok(Stream::Right(Box::new(TlsStream::Client(stream)))),
            Err(error) if error.kind() == io::ErrorKind::Unsupported && !is_required => {
                Ok(Stream::Left(self.tcp(uri).await?))
            }
            Err(error) => Err(error.into()),
        }
    }

    async fn tcp(&self, uri: Uri) -> Result<TcpStream, BoxError> {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        // It shares the time among the addresses of a name.
        connector.set_connect_timeout(Some(self.within));
        Ok(connector.call(uri).await?.into_inner())
    }
}

impl Default for Connector {
    fn default() -> Self {
        Connector::new(None, false)
    }
}

impl Service<Uri> for Connector {
    type Response = TokioIo<Stream>;
    type Error = BoxError;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, BoxError>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let connected = tokio::time::timeout(self.within, self.clone().connect(uri));
        Box::pin(async {
            let late = |_| io::Error::new(io::ErrorKind::TimedOut, "the connection attempt timed out");
            Ok(TokioIo::new(connected.await.map_err(late)??))
        })
    }
}
