//! A partition's part in a backup and in a restore. Records are compared with their content ids on both ways.

use std::ops::RangeInclusive;

use bytes::Bytes;
use kotoba_graph::large_values::{is_lean, is_stored_lean, unseparated};
use kotoba_graph::{key, sound};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Answer, Command, Key, Known, LivePair, Span, live_at, slot_key, slot_of, version_floor};
use kotoba_state::store::{Read as View, StoreError};
use tokio::time::sleep;

use super::small::Size;
use super::{PartitionLeader, blocking, wrong_answer};
use crate::message::{Failure, Reply};
use crate::view::evaluate::Evaluated;
use crate::view::large_values::joined_at;

const MAX_PAGE_BYTES: usize = 1 << 20;

impl PartitionLeader {
    /// Every page comes from a new view, so none is pinned for long; the versions make the pages one snapshot.
    pub(super) async fn read_live(&self, snapshot: Timestamp, from: Key, max_bytes: usize) -> Result<Reply, Failure> {
        let layout = self.partitions.layout();
        let last = layout.slots_of(self.partition).1;
        let to = slot_key(last + 1, &[]);
        // A client reads on to the end of a founding partition, so a split never changes its ranges.
        let next_partition = (last < layout.founding_slots(last).1).then(|| to.clone());
        let span = Span::Range {
            from: from.clone(),
            to: to.clone(),
        };
        let look = move |view: &dyn View, known: &Known| {
            if snapshot < version_floor(view)? {
                return Ok(Evaluated::TooOld);
            }
            let mut blocked = Vec::new();
            let take = |pair: &LivePair, pairs: &mut Vec<u8>| {
                if !key::is_of_graph(pair.key) {
                    return Ok(());
                }
                let mut whole = None;
                if is_lean(pair.value) {
                    let lean = Bytes::copy_from_slice(pair.value);
                    whole = Some(unseparated(
                        joined_at(view, (pair.key, lean), snapshot, known, &mut blocked)?.into(),
                    ));
                }
                let value = whole.as_deref().unwrap_or(pair.value);
                if blocked.is_empty() {
                    sound::check(pair.key, value).map_err(StoreError::new)?;
                    LivePair { value, ..*pair }.put(pairs);
                }
                Ok(())
            };
            let mut page = live_at(view, (&from, &to), snapshot, max_bytes.min(MAX_PAGE_BYTES), known, take)?;
            page.blocked.append(&mut blocked);
            Ok(match page.blocked.is_empty() {
                true => Evaluated::Answers((page.pairs.into(), page.resume)),
                false => Evaluated::Blocked(page.blocked),
            })
        };
        let (pairs, resume) = self.look(snapshot, &[span], Size::Large, look).await?;
        let resume = resume.or(next_partition);
        Ok(Reply::Live { pairs, resume })
    }

    /// The pairs come from a client, and an entry that cannot be applied would stop every replica: so they are checked first.
    pub(super) async fn ingest(&self, snapshot: Timestamp, pairs: Bytes) -> Result<Reply, Failure> {
        self.leading_term()?;
        self.admission.admit(self.partition)?;
        let ((first, last), checked) = (self.partitions.slots_of(self.partition), pairs.clone());
        if let Err(reason) = blocking(move || Ok::<_, ()>(check(&checked, first..=last, snapshot))).await? {
            return Ok(Reply::NotIngested(reason));
        }
        sleep(self.group.write_delay()).await;
        self.propose(&Command::Ingest(pairs.into())).await?;
        self.settings.received_pages.inc();
        Ok(Reply::Ingested)
    }

    pub(super) async fn seal(&self, snapshot: Timestamp) -> Result<Reply, Failure> {
        match self.propose(&Command::Seal { snapshot }).await? {
            Answer::Sealed(digest) => Ok(Reply::Sealed(digest)),
            other => Err(wrong_answer(&other)),
        }
    }
}

fn check(pairs: &[u8], slots: RangeInclusive<u16>, snapshot: Timestamp) -> Result<(), String> {
    for pair in LivePair::all_in(pairs) {
        let pair = pair.map_err(|_| "the pairs are cut short")?;
        let is_of_graph = key::is_of_graph(pair.key) && key::Key::decode(pair.key).is_ok();
        if !is_of_graph || !slots.contains(&slot_of(pair.key)) {
            return Err("a key is none of the graph in this partition".to_owned());
        }
        if !(Timestamp(1)..=snapshot).contains(&pair.commit_ts) {
            return Err(format!(
                "timestamp {} is not in the snapshot {snapshot}",
                pair.commit_ts
            ));
        }
        if key::is_record(pair.key) && is_stored_lean(pair.value) {
            return Err("a record has a format that no backup has".to_owned());
        }
        sound::check(pair.key, pair.value).map_err(|error| error.to_string())?;
    }
    Ok(())
}
