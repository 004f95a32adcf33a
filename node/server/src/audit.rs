//! The audit log: one line of JSON for each login, refusal and call of weight. It never has a password or a value.
//!
//! It has a writer of its own, so no log filter silences it and no request waits for it.

use std::fs::OpenOptions;
use std::io::{self, Write};
use std::net::IpAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use serde::Serialize;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tracing::warn;

/// The name of a client that has not logged in.
pub const ANONYMOUS: &str = "(anonymous)";
/// Lines that wait for the writer; further ones are only counted.
const MAX_WAITING: usize = 16_384;
/// Any client can cause a refusal, and must not fill a disk by that.
const REFUSALS_A_SECOND: u32 = 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Event {
    Login,
    Refusal,
    Call,
    /// Of a user, or of the policy.
    Change,
    /// A transaction whose writes were logged has ended.
    Outcome,
}

#[derive(Serialize)]
pub struct Entry<'a> {
    pub audit: Event,
    pub user: &'a str,
    /// The user who has logged in, if that user impersonates the other.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub impersonated_by: Option<&'a str>,
    pub by: &'static str,
    pub from: IpAddr,
    pub call: &'static str,
    #[serde(skip_serializing_if = "str::is_empty")]
    pub database: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    pub transaction: &'a str,
    /// The text of a statement without its literals.
    #[serde(skip_serializing_if = "str::is_empty")]
    pub statement: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    pub detail: &'a str,
}

#[derive(Serialize)]
struct Line<'a> {
    time: String,
    #[serde(flatten)]
    entry: Entry<'a>,
    /// Lines before this one.
    #[serde(skip_serializing_if = "Option::is_none")]
    dropped: Option<u64>,
}

/// A line, and the number of lines that are lost with it, which includes those that it reports as dropped.
type Waiting = (String, u64);

pub struct Audit {
    file: Option<PathBuf>,
    lines: mpsc::Sender<Waiting>,
    waiting: tokio::sync::Mutex<mpsc::Receiver<Waiting>>,
    /// Why the last write has failed.
    fault: Mutex<Option<String>>,
    dropped: AtomicU64,
    /// Since when, and how many.
    refusals: Mutex<(Instant, u32)>,
}

impl Audit {
    /// Without a file the lines go to standard error.
    pub fn open(file: Option<PathBuf>) -> io::Result<Arc<Self>> {
        append(file.as_deref(), "")?;
        let (lines, waiting) = mpsc::channel(MAX_WAITING);
        Ok(Arc::new(Audit {
            file,
            lines,
            waiting: waiting.into(),
            fault: Mutex::default(),
            dropped: AtomicU64::new(0),
            refusals: Mutex::new((Instant::now(), 0)),
        }))
    }

    /// Writes the lines as they come. Once it is cancelled, it ends after the last line.
    pub async fn write_lines(self: Arc<Self>, cancel: CancellationToken) {
        let mut waiting = self.waiting.lock().await;
        loop {
            let mut batch = Vec::new();
            tokio::select! {
                biased;
                _ = waiting.recv_many(&mut batch, MAX_WAITING) => {}
                () = cancel.cancelled() => return,
            }
            let audit = self.clone();
            // This fails only if the runtime is shutting down.
            let _ = tokio::task::spawn_blocking(move || audit.write_batch(&batch)).await;
        }
    }

    fn write_batch(&self, batch: &[Waiting]) {
        let text = String::from_iter(batch.iter().map(|(line, _)| line.as_str()));
        let error = append(self.file.as_deref(), &text).err();
        if let Some(error) = &error {
            self.dropped
                .fetch_add(batch.iter().map(|(_, lost)| lost).sum(), Ordering::Relaxed);
            if self.fault().is_none() {
                warn!(%error, "lines of the audit log are lost until its file can be written again");
            }
        }
        *self.fault.lock().unwrap_or_else(PoisonError::into_inner) = error.map(|error| error.to_string());
    }

    /// Returns why the last lines were lost.
    pub fn fault(&self) -> Option<String> {
        self.fault.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Records the refusal of a client whose user is not known. `by` names what the client has presented.
    pub fn write_refusal(&self, from: IpAddr, by: &'static str, call: &'static str, detail: &str) {
        self.write(Entry {
            audit: Event::Refusal,
            user: ANONYMOUS,
            impersonated_by: None,
            by,
            from,
            call,
            database: "",
            transaction: "",
            statement: "",
            detail,
        });
    }

    pub fn write(&self, entry: Entry<'_>) {
        let has_turn = entry.audit != Event::Refusal || self.may_log_refusal();
        let Some(room) = self.lines.try_reserve().ok().filter(|_| has_turn) else {
            self.dropped.fetch_add(1, Ordering::Relaxed);
            return;
        };
        let line = Line {
            time: format!("{:.3}", jiff::Timestamp::now()),
            entry,
            dropped: Some(self.dropped.swap(0, Ordering::Relaxed)).filter(|dropped| *dropped > 0),
        };
        let text = serde_json::to_string(&line).expect("text and numbers are JSON");
        room.send((text + "\n", 1 + line.dropped.unwrap_or(0)));
    }

    fn may_log_refusal(&self) -> bool {
        let mut refusals = self.refusals.lock().unwrap_or_else(PoisonError::into_inner);
        if refusals.0.elapsed() >= Duration::from_secs(1) {
            *refusals = (Instant::now(), 0);
        }
        refusals.1 = refusals.1.saturating_add(1);
        refusals.1 <= REFUSALS_A_SECOND
    }
}

/// The file is reopened each time, so it may be rotated.
fn append(file: Option<&Path>, text: &str) -> io::Result<()> {
    match file {
        Some(path) => OpenOptions::new()
            .create(true)
            .append(true)
            .mode(0o600)
            .open(path)?
            .write_all(text.as_bytes()),
        None => io::stderr().write_all(text.as_bytes()),
    }
}
