//! Writes the changes of a cluster into its archive.

use std::convert::Infallible;
use std::time::Duration;

use kotoba_graph::change::Batch;
use kotoba_proto::cluster::ChangeCalls;
use kotoba_proto::{ClusterError, KotobaCluster};
use tokio::time::{Instant, sleep_until};

use super::Archive;
use super::object::{self, Contents, RESTRICTED};
use crate::stream::{Stream, persistently};
use crate::{Error, Listed, Progress, Store, access, blocking, list};

const ASK_EVERY: Duration = Duration::from_secs(1);
const OBJECT_BYTES: usize = 16 << 20;
/// While nothing is written, an object still shows how far the archive reaches.
const IDLE_OBJECT_EVERY: Duration = Duration::from_secs(5 * 60);
const REPORT_EVERY: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug)]
pub struct ArchiveOptions {
    /// Changes wait at most so long for their object.
    pub interval: Duration,
}

struct Archiver<'a> {
    store: &'a Store,
    stream: Stream,
    options: ArchiveOptions,
    progress: &'a dyn Progress,
    /// The schema at the end of the last object.
    schema: Vec<u8>,
    reported: Option<Instant>,
    has_noted_restriction: bool,
}

/// Runs until it is dropped, or until a failure that waiting cannot mend.
pub async fn archive(
    cluster: &KotobaCluster,
    store: &Store,
    options: ArchiveOptions,
    progress: &dyn Progress,
) -> Result<Infallible, Error> {
    loop {
        let stream = persistently("asking the cluster", progress, || stream_of(cluster)).await?;
        let mut archiver = Archiver {
            store,
            stream,
            options,
            progress,
            schema: Vec::new(),
            reported: None,
            has_noted_restriction: false,
        };
        match archiver.run().await {
            Err(Error::ChangesGone(_)) => progress.remark("the cluster no longer has the next changes of the archive"),
            ended => return ended,
        }
    }
}

async fn stream_of(cluster: &KotobaCluster) -> Result<Stream, Error> {
    let status = cluster.get_status().await?;
    match status.changes.filter(|changes| changes.retention_s > 0) {
        None => Err(Error::Refused(
            "the cluster does not record its changes: run `kotoba changes enable`, or set spec.changes on Kubernetes"
                .to_owned(),
        )),
        Some(changes) if changes.stream == 0 => {
            Err(ClusterError::Transient("the change stream is starting".to_owned()).into())
        }
        Some(changes) => Ok(Stream {
            calls: ChangeCalls(cluster.clone()),
            cluster_id: status.cluster_id,
            id: changes.stream,
        }),
    }
}

impl Archiver<'_> {
    async fn run(&mut self) -> Result<Infallible, Error> {
        let mut contents = Contents::new(self.first_batch().await?);
        self.note_restriction().await;
        let (mut began, mut asked) = (Instant::now(), Instant::now());
        loop {
            let (after, is_current) = (contents.batch.through, contents.batch.is_current);
            let is_written = self.is_due(&contents, began.elapsed());
            if is_written {
                self.write(&contents).await?;
                began = Instant::now();
            }
            if is_current {
                sleep_until(asked + ASK_EVERY.min(self.options.interval)).await;
            }
            asked = Instant::now();
            // What was read is saved before a wait, because the cluster may be lost.
            let next = match self.stream.batch_after(after).await {
                Ok((next, _)) => Ok(next),
                Err(_) if !is_written && self.has_news(&contents) => {
                    self.write(&contents).await?;
                    (contents, began) = (Contents::new(self.read(after).await?), Instant::now());
                    continue;
                }
                Err(_) => self.read(after).await,
            };
            match is_written {
                true => contents = Contents::new(next?),
                false => contents.append(next?),
            }
        }
    }

    fn has_news(&self, contents: &Contents) -> bool {
        let batch = &contents.batch;
        let has_new_schema = batch.schema != self.schema || contents.schemas.len() > 1;
        batch.through > batch.from && (has_new_schema || !batch.changes.is_empty())
    }

    fn is_due(&self, contents: &Contents, age: Duration) -> bool {
        let batch = &contents.batch;
        let has_news = self.has_news(contents);
        let idle_every = IDLE_OBJECT_EVERY.min(Duration::from_secs(batch.retention_s.into()) / 4);
        batch.through > batch.from
            && (contents.size_bytes() >= OBJECT_BYTES
                || age >= if has_news { self.options.interval } else { idle_every })
    }

    /// Goes on after the newest object, or else after the newest backup, or else at the present.
    async fn first_batch(&self) -> Result<Batch, Error> {
        let (store, cluster_id, stream) = (self.store, &self.stream.cluster_id, Some(self.stream.id));
        let archive = persistently("listing the store", self.progress, || Archive::list(store, cluster_id)).await?;
        let backups = persistently("listing the store", self.progress, || list(store, Some(cluster_id))).await?;
        let heads = backups
            .iter()
            .filter_map(Listed::head)
            .filter(|head| head.change_stream == stream);
        let archived = archive.newest(stream).map(|name| name.through);
        let backed_up = heads
            .map(|head| head.snapshot)
            .max()
            .filter(|snapshot| Some(*snapshot) > archived);
        for after in archived.into_iter().chain(backed_up) {
            match self.read(after).await {
                Err(Error::ChangesGone(_)) => self.progress.remark(&format!(
                    "the cluster no longer has the changes after timestamp {after}, so the archive has a gap there"
                )),
                batch => {
                    let remark = format!("archiving the changes of cluster {cluster_id} after timestamp {after}");
                    self.progress.remark(&remark);
                    return batch;
                }
            }
        }
        self.progress.remark(&format!(
            "archiving the changes of cluster {cluster_id} from now on; a restore can use them from the next backup on"
        ));
        self.read(0).await
    }

    async fn read(&self, after: u64) -> Result<Batch, Error> {
        let read = || self.stream.batch_after(after);
        Ok(persistently("reading the changes", self.progress, read).await?.0)
    }

    async fn write(&mut self, contents: &Contents) -> Result<(), Error> {
        let copy = contents.clone();
        let (path, object) = blocking(move || copy.encode()).await?;
        persistently("writing to the store", self.progress, || {
            self.store.put(&path, object.clone())
        })
        .await?;
        let batch = &contents.batch;
        self.schema.clone_from(&batch.schema);
        let report_every = REPORT_EVERY.min(Duration::from_secs(batch.retention_s.into()) / 8);
        if self.reported.is_none_or(|reported| reported.elapsed() >= report_every)
            // The report is only for the cluster's status, and the next object repeats it.
            && self.stream.calls.note_archived(batch.stream, batch.time_ms).await.is_ok()
        {
            self.reported = Some(Instant::now());
            self.note_restriction().await;
        }
        Ok(())
    }

    /// Records that the cluster requires a login, which its last backup may not say yet. The next call repeats a failed attempt.
    async fn note_restriction(&mut self) {
        if self.has_noted_restriction {
            return;
        }
        let status = self.stream.calls.0.get_status().await;
        if status.is_ok_and(|status| access::is_restricted(&status)) {
            let path = object::folder(&self.stream.cluster_id).join(RESTRICTED);
            let text = b"The cluster of these changes required a login.\n".to_vec();
            self.has_noted_restriction = self.store.put(&path, text).await.is_ok();
        }
    }
}
