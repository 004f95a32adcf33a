//! The certificates of a process: loaded from their folder, reloaded when that changes, and the connections that rest on them.

use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use kotoba_proto::error::error_chain;
use kotoba_tls::{Clock, Connector, FIRST_BYTE, Files, Protocol, Server, Stream};
use tokio::net::TcpStream;
use tracing::{info, warn};

use super::ConnectionHandle;
use crate::audit::Audit;

/// By default there are none.
#[derive(Default)]
pub struct Certificates {
    folder: Option<PathBuf>,
    clock: Clock,
    audit: Option<Arc<Audit>>,
    loaded: Mutex<Option<Arc<Server>>>,
    /// Why the files in the folder are not those that are loaded.
    fault: Mutex<Option<String>>,
    members_require_tls: AtomicBool,
    watched: Mutex<Vec<Watched>>,
}

/// A connection that may lose its right to be open.
struct Watched {
    connection: Weak<ConnectionHandle>,
    /// That has trusted its certificate; none of a member without one.
    trusted_by: Option<Arc<Server>>,
}

impl Certificates {
    /// The folder has to be there, and may be empty.
    pub fn load(folder: Option<PathBuf>, clock: Clock, audit: Arc<Audit>) -> Result<Self, kotoba_tls::Error> {
        let certificates = Certificates {
            folder,
            clock,
            audit: Some(audit),
            ..Certificates::default()
        };
        certificates.read_folder()?;
        Ok(certificates)
    }

    pub fn loaded(&self) -> Option<Arc<Server>> {
        lock(&self.loaded).clone()
    }

    pub fn fault(&self) -> Option<String> {
        lock(&self.fault).clone()
    }

    pub fn require_tls_of_members(&self) {
        self.members_require_tls.store(true, Ordering::Relaxed);
    }

    pub fn members_require_tls(&self) -> bool {
        self.members_require_tls.load(Ordering::Relaxed)
    }

    /// Dials other members.
    pub fn connector(self: &Arc<Self>) -> Connector {
        let this = self.clone();
        Connector::following(move || {
            (
                this.loaded().map(|server| server.client.clone()),
                this.members_require_tls(),
            )
        })
    }

    /// Files that are missing or do not fit change nothing. Blocks on the disk.
    pub fn reload(&self) {
        let fault = self.read_folder().err().map(|error| error_chain(&error));
        if let Some(fault) = fault.as_ref().filter(|fault| self.fault().as_ref() != Some(fault)) {
            warn!(
                fault,
                "the certificates are not reloaded; those from before stay in use"
            );
        }
        *lock(&self.fault) = fault;
        self.close_untrusted();
    }

    fn read_folder(&self) -> Result<(), kotoba_tls::Error> {
        let files = self.folder.as_deref().map(Files::read).transpose()?.flatten();
        let is_new = |files: &Files| self.loaded().is_none_or(|loaded| loaded.digest != files.digest());
        if let Some(files) = files.filter(is_new) {
            let server = Server::new(&files, self.clock.clone())?;
            info!(digest = server.digest, "certificates loaded");
            *lock(&self.loaded) = Some(Arc::new(server));
        }
        Ok(())
    }

    /// A stolen key loses its open connections with its CA.
    fn close_untrusted(&self) {
        let (watched, loaded) = (std::mem::take(&mut *lock(&self.watched)), self.loaded());
        let kept = watched.into_iter().filter_map(|watched| {
            let connection = watched.connection.upgrade()?;
            let trusted_by = match (connection.chain(), watched.trusted_by, &loaded) {
                (Some(chain), Some(before), Some(now)) if Arc::ptr_eq(&before, now) || now.trusts(chain) => {
                    Some(now.clone())
                }
                (_, None, _) if !self.members_require_tls() => None,
                _ => {
                    connection.close();
                    return None;
                }
            };
            Some(Watched { trusted_by, ..watched })
        });
        let kept = Vec::from_iter(kept);
        lock(&self.watched).extend(kept);
    }

    /// It is closed when members come to require TLS.
    pub fn watch_plain_member(&self, connection: &Arc<ConnectionHandle>) {
        if self.folder.is_some() {
            self.watch(connection, None);
        }
    }

    fn watch(&self, connection: &Arc<ConnectionHandle>, trusted_by: Option<Arc<Server>>) {
        let connection = Arc::downgrade(connection);
        lock(&self.watched).push(Watched { connection, trusted_by });
    }

    /// Waits for the first byte, and shakes hands where that is TLS.
    pub(super) async fn open(
        &self,
        stream: TcpStream,
        protocol: Protocol,
        connection: &Arc<ConnectionHandle>,
    ) -> io::Result<Stream> {
        let mut first = [0];
        stream.peek(&mut first).await?;
        if first != [FIRST_BYTE] {
            return Ok(Stream::Left(stream));
        }
        let server = self.loaded();
        let server = server.ok_or_else(|| io::Error::other("a client speaks TLS, and no certificate is loaded"))?;
        let (stream, chain) = server.accept(stream, protocol).await.inspect_err(|error| {
            if let Some(audit) = self
                .audit
                .as_ref()
                .filter(|_| kotoba_tls::is_refused_certificate(error))
            {
                audit.write_refusal(connection.remote, "certificate", "TLS", &error.to_string());
            }
        })?;
        if connection.note_tls(chain).is_some() {
            self.watch(connection, Some(server));
        }
        Ok(stream)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
