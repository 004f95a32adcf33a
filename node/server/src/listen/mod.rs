//! The ports of a process: peers, clients, probes, Bolt. All limits of tonic, h2 and hyper are set here and in `http`.
//!
//! | limit | clients | peers | probes |
//! |---|---|---|---|
//! | connections | `listen.max_connections`, at most the open files less 768 | 384 | 128 |
//! | one more | is told so and closed | replaces the longest idle one that is no member's | replaces the longest idle one |
//! | first bytes of a connection | the preface of HTTP/2 within 30 s | as clients | a byte in 30 s, the head in 30 s |
//! | idle connections | a ping each 10 s, answered within 10 s | as clients | the next head within 30 s, closed after 10 min |
//! | header list, decoded | 40 KiB | 40 KiB | 48 KiB, 64 headers |
//! | message | 16 MiB in and out | 16 MiB; frames of Raft less | 16 MiB for the Query API; else no body is read |
//! | frame | 16 KiB | 16 KiB | - |
//! | calls at once on a connection | 1,024 | 1,024 | 1 |
//! | calls at once on a stream that they share; parts of an answer that are ahead of their reader | 2,048; 4 | 2,048; 4 | - |
//! | calls that were reset but not yet taken up (rapid reset), and resets that were provoked: then the connection is closed | 128, 128 | 128, 128 | - |
//! | flow control: bytes under way on a call or a stream that calls share, on a connection | 512 KiB, 1 MiB | 4 MiB, 16 MiB | - |
//! | time until a call is answered (streams: begins to be) | 60 s; the request itself gives up before | 16 min: the answer to a snapshot comes at its end | at once |
//!
//! Every port takes TLS too, where there are certificates; its handshake counts among the first bytes.
//!
//! There is no compression, so nothing grows by decoding. HTTP/1 is spoken on the port of the probes, where a connection
//! that asks the graph counts among those of clients from then on, and on the Bolt port for a WebSocket. Empty frames,
//! CONTINUATION and SETTINGS floods are bounded by h2 itself (RUSTSEC-2024-0332, RUSTSEC-2026-0258), which is new enough.
//! A connection has no greatest age on the other ports: subscriptions and lanes live as long as their members.

mod certificates;
mod connection;
mod connections;
mod handle;
pub mod http;
mod listed;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

pub use certificates::Certificates;
pub use connection::Connection;
pub use connections::{Connections, raise_open_files};
use connections::{Hello, accept, bounded_by_open_files};
use futures::Stream;
pub use handle::ConnectionHandle;
use kotoba_proto::calls::{CONNECTION_WINDOW_BYTES, STREAM_WINDOW_BYTES};
use kotoba_tls::Protocol;
pub use listed::{ListedConnection, ListedConnections};
use tokio::net::{TcpListener, TcpSocket};
use tokio_util::sync::CancellationToken;
use tonic::transport::Server;

/// Calls at once on one connection; a client that wants more opens another.
const MAX_STREAMS: u32 = 1_024;
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(10);
/// Snapshots and pages between members need more than HTTP/2's 64 KiB on the way.
const PEER_STREAM_WINDOW: u32 = 4 << 20;
const PEER_CONNECTION_WINDOW: u32 = 16 << 20;
const MAX_FRAME_BYTES: u32 = 16 << 10;
/// The headers of a call are a few hundred bytes, and a token of up to 32 KiB.
const MAX_HEADER_BYTES: u32 = 40 << 10;
/// A client that drops many calls at once is in order; one that does nothing else is not (CVE-2023-44487).
const MAX_PENDING_RESETS: usize = 128;
/// Resets that this side had to send for what the other did.
const MAX_PROVOKED_RESETS: usize = 128;
/// Longer than any request of a client may take: a call that is here then hangs.
pub const CLIENT_CALL_TIMEOUT: Duration = Duration::from_secs(60);
/// Longer than a snapshot may be on its way.
pub const PEER_CALL_TIMEOUT: Duration = Duration::from_secs(16 * 60);
/// Connections that the system holds until they are accepted. tokio asks for 128: of a storm of clients the others would wait
/// for seconds, each longer than the last. The system may allow less (net.core.somaxconn).
const BACKLOG: u32 = 4_096;
/// A connection that has not begun to speak by then is let go.
const HELLO_WITHIN: Duration = Duration::from_secs(30);
/// "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
const PREFACE_BYTES: usize = 24;
/// Members dial a few connections each. Together with those of probes these are not more than half of the descriptors that
/// clients leave.
const MAX_PEER_CONNECTIONS: usize = 384;
const MAX_PROBE_CONNECTIONS: usize = 128;
/// To gRPC software that is one too many: SETTINGS, then GOAWAY with ENHANCE_YOUR_CALM and a word on why.
const GO_AWAY: &[u8] = b"\x00\x00\x00\x04\x00\x00\x00\x00\x00\
    \x00\x00\x34\x07\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x0b\
    too many connections: listen.max_connections";
const GRPC_HELLO: Hello = Hello {
    bytes: PREFACE_BYTES,
    within: HELLO_WITHIN,
    refusal: GO_AWAY,
    evicts_idle: false,
    protocol: Protocol::Grpc,
};
/// To a probe.
const BUSY: &[u8] =
    b"HTTP/1.1 503 Service Unavailable\r\nconnection: close\r\ncontent-length: 21\r\n\r\ntoo many connections\n";

/// Why a port could not be opened.
#[derive(Debug, thiserror::Error)]
#[error("listen on {address} for {purpose}: is the port in use? choose another with --{flag}")]
pub struct ListenError {
    address: SocketAddr,
    purpose: &'static str,
    flag: &'static str,
    #[source]
    source: std::io::Error,
}

impl ListenError {
    /// The same for a command that chooses all its ports by one flag.
    pub fn chosen_by(self, flag: &'static str) -> Self {
        ListenError { flag, ..self }
    }
}

/// The open ports, before anything answers on them.
pub struct Ports {
    pub peer: TcpListener,
    pub client: TcpListener,
    pub http: TcpListener,
}

impl Ports {
    pub fn open(peer: SocketAddr, client: SocketAddr, http: SocketAddr) -> Result<Self, ListenError> {
        Ok(Ports {
            peer: listen(peer, "members", "peer-listen")?,
            client: listen(client, "clients", "client-listen")?,
            http: listen(http, "probes and metrics", "http-listen")?,
        })
    }
}

fn listen(address: SocketAddr, purpose: &'static str, flag: &'static str) -> Result<TcpListener, ListenError> {
    open(address).map_err(|source| ListenError {
        address,
        purpose,
        flag,
        source,
    })
}

fn open(address: SocketAddr) -> std::io::Result<TcpListener> {
    let socket = match address {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => {
            let socket = TcpSocket::new_v6()?;
            // [::] takes both families, whatever net.ipv6.bindv6only says.
            socket2::SockRef::from(&socket).set_only_v6(false)?;
            socket
        }
    };
    // A restarted member takes its port again, though connections of its last life linger.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Serves the HTTP port until cancelled.
pub async fn serve_http(
    listener: TcpListener,
    tls: Arc<Certificates>,
    routes: axum::Router,
    cancel: CancellationToken,
) -> anyhow::Result<()> {
    let hello = Hello {
        bytes: 1,
        within: http::HEADER_TIMEOUT,
        refusal: BUSY,
        evicts_idle: true,
        protocol: Protocol::Http1,
    };
    let connections = accept(
        listener,
        Arc::new(Connections::new("probes", MAX_PROBE_CONNECTIONS)),
        hello,
        tls,
    );
    http::serve(connections, routes, cancel).await;
    Ok(())
}

/// The server of the peer port, and its connections.
pub fn for_peers(
    listener: TcpListener,
    tls: Arc<Certificates>,
) -> (Server, impl Stream<Item = std::io::Result<Connection>>) {
    let server = builder()
        .timeout(PEER_CALL_TIMEOUT)
        .initial_stream_window_size(PEER_STREAM_WINDOW)
        .initial_connection_window_size(PEER_CONNECTION_WINDOW);
    let connections = Arc::new(Connections::new("peers", MAX_PEER_CONNECTIONS));
    let hello = Hello {
        evicts_idle: true,
        ..GRPC_HELLO
    };
    (server, accept(listener, connections, hello, tls))
}

/// The server of the client port, and its connections.
pub fn for_clients(
    listener: TcpListener,
    connections: Arc<Connections>,
    tls: Arc<Certificates>,
) -> (Server, impl Stream<Item = std::io::Result<Connection>>) {
    let server = builder()
        .timeout(CLIENT_CALL_TIMEOUT)
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES);
    (server, accept(listener, connections, GRPC_HELLO, tls))
}

/// The Bolt port. Where it was not asked for, a member that cannot open it serves without it.
pub fn open_bolt(address: SocketAddr, is_required: bool) -> Result<Option<TcpListener>, ListenError> {
    match listen(address, "Bolt", "bolt-listen") {
        Err(error) if !is_required => {
            tracing::warn!(%error, "this member serves no Bolt");
            Ok(None)
        }
        opened => opened.map(Some),
    }
}

/// The connections of the Bolt port; they count among those of clients.
pub fn for_bolt(
    listener: TcpListener,
    connections: Arc<Connections>,
    tls: Arc<Certificates>,
) -> impl Stream<Item = std::io::Result<Connection>> {
    let hello = Hello {
        bytes: 1,
        // The protocol has no word for it.
        refusal: b"",
        protocol: Protocol::Http1,
        ..GRPC_HELLO
    };
    accept(listener, connections, hello, tls)
}

fn builder() -> Server {
    Server::builder()
        .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
        .http2_keepalive_timeout(Some(KEEPALIVE_TIMEOUT))
        .max_concurrent_streams(Some(MAX_STREAMS))
        .concurrency_limit_per_connection(MAX_STREAMS as usize)
        .http2_max_header_list_size(Some(MAX_HEADER_BYTES))
        .max_frame_size(Some(MAX_FRAME_BYTES))
        .http2_max_pending_accept_reset_streams(Some(MAX_PENDING_RESETS))
        .http2_max_local_error_reset_streams(Some(MAX_PROVOKED_RESETS))
        .http2_adaptive_window(Some(false))
        .accept_http1(false)
}

/// The connections of clients that this process takes; the limit of open files is to be raised before.
pub fn client_connections(max_connections: usize) -> Connections {
    Connections::new("clients", bounded_by_open_files(max_connections))
}
