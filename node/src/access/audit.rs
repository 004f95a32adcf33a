//! The audit log: one line of JSON for each login, refusal and call of weight. It never has a password, a query or a value.
//!
//! It has a writer of its own, so no log filter silences it and no request waits for it.

use std::fs::OpenOptions;
use std::io::{self, Write};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use serde::Serialize;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tracing::warn;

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
}

#[derive(Serialize)]
pub struct Entry<'a> {
    pub audit: Event,
    pub user: &'a str,
    pub by: &'static str,
    pub from: IpAddr,
    pub call: &'static str,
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

pub struct Audit {
    lines: mpsc::Sender<String>,
    dropped: AtomicU64,
    /// Since when, and how many.
    refusals: Mutex<(Instant, u32)>,
}

impl Audit {
    /// Also the writer, which ends behind the last line once it is cancelled. Without a file the lines go to standard error.
    pub fn open(file: Option<PathBuf>, cancel: CancellationToken) -> io::Result<(Self, impl Future<Output = ()>)> {
        append(file.as_deref(), "")?;
        let (lines, mut waiting) = mpsc::channel(MAX_WAITING);
        let (file, mut has_failed) = (Arc::new(file), false);
        let writer = async move {
            loop {
                let mut batch: Vec<String> = Vec::new();
                tokio::select! {
                    biased;
                    count = waiting.recv_many(&mut batch, MAX_WAITING) => if count == 0 { return },
                    () = cancel.cancelled() => return,
                }
                let file = file.clone();
                let written = tokio::task::spawn_blocking(move || append(file.as_deref(), &batch.concat())).await;
                let error = written.map_err(io::Error::other).flatten().err();
                if let Some(error) = error.as_ref().filter(|_| !has_failed) {
                    warn!(%error, "lines of the audit log are lost until its file can be written again");
                }
                has_failed = error.is_some();
            }
        };
        let audit = Audit {
            lines,
            dropped: AtomicU64::new(0),
            refusals: Mutex::new((Instant::now(), 0)),
        };
        Ok((audit, writer))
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
        room.send(serde_json::to_string(&line).expect("text and numbers are JSON") + "\n");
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

/// The file is opened anew each time, so it may be rotated.
fn append(file: Option<&Path>, text: &str) -> io::Result<()> {
    match file {
        Some(path) => OpenOptions::new()
            .create(true)
            .append(true)
            .open(path)?
            .write_all(text.as_bytes()),
        None => io::stderr().write_all(text.as_bytes()),
    }
}
