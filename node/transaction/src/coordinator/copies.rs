//! What is damaged where it was read is given from another copy.
//!
//! Everything that a partition answers is compared here with what was written, whichever member answered: members of an older build do
//! not compare. What fails is asked of every member that has a copy, at the same snapshot. A copy that fails where another one
//! passes is reported, to be rebuilt; what no copy can give fails alone.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use kotoba_graph::read::{Answer, Read};
use kotoba_graph::{key, sound};
use kotoba_state::ids::{MemberId, PartitionId, Timestamp};
use kotoba_state::kv::{Key, slot_of};
use tokio::time::{Instant, sleep, timeout_at};

use super::{Coordinator, ReadError};
use crate::message::{Reply, Request};

/// How long copies are asked: they have to come as far as the snapshot first.
const ASK_FOR: Duration = Duration::from_secs(8);
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(20);

/// A value that is not what was written.
pub(super) struct Damaged {
    /// Of the answer that it is in.
    position: usize,
    key: Key,
    why: String,
}

/// What the copies of a key have come to.
#[derive(Clone)]
enum Copy {
    Sound(Bytes),
    /// No copy can give it.
    Lost(String),
}

/// What one member's replica has of some keys; none where it gave no answer in time.
type Given = Option<Vec<Option<Bytes>>>;

/// What a member has of one key: none where it gave no answer, an inner none where it does not have the key.
type OfMember<'a> = (MemberId, Option<Option<&'a Bytes>>);

/// Notes what is damaged in an answer.
pub(super) fn note_damaged(position: usize, read: &Read, answer: &Answer, damaged: &mut Vec<Damaged>) {
    let mut check = |key: &[u8], value: &[u8]| {
        if let Err(error) = sound::check(key, value) {
            damaged.push(Damaged {
                position,
                key: key.to_vec(),
                why: with_cause(&error),
            });
        }
    };
    match (read, answer) {
        (Read::Get { key }, Answer::Value(Some(value))) => check(key, value),
        (Read::Scan { keys_only: false, .. }, Answer::Pairs { pairs, .. }) => {
            pairs.iter().for_each(|(key, value)| check(key, value));
        }
        (Read::ScanSlots(scan), Answer::Pairs { pairs, .. }) if !scan.keys_only => {
            pairs.iter().for_each(|(key, value)| check(key, value));
        }
        _ => {}
    }
}

fn with_cause(error: &dyn std::error::Error) -> String {
    error.source().map_or_else(|| error.to_string(), ToString::to_string)
}

impl Coordinator {
    /// Puts sound copies in the place of what is damaged; tells what no copy can give.
    pub(super) async fn mend(
        &self,
        snapshot: Timestamp,
        answers: &mut [Answer],
        damaged: Vec<Damaged>,
    ) -> Result<Vec<String>, ReadError> {
        let mut by_partition: BTreeMap<PartitionId, BTreeMap<Key, String>> = BTreeMap::new();
        let mut places: BTreeMap<usize, Vec<Key>> = BTreeMap::new();
        for Damaged { position, key, why } in damaged {
            places.entry(position).or_default().push(key.clone());
            let partition = self.partitions.partition_of(slot_of(&key));
            by_partition.entry(partition).or_default().insert(key, why);
        }
        let ask = by_partition
            .into_iter()
            .map(|(partition, keys)| self.copies(partition, snapshot, keys));
        let mut copies = BTreeMap::new();
        for of_partition in join_all(ask).await {
            copies.extend(of_partition?);
        }
        for (position, keys) in places {
            replace(&mut answers[position], &keys, &copies);
        }
        let lost = copies.into_values().filter_map(|copy| match copy {
            Copy::Lost(what) => Some(what),
            Copy::Sound(_) => None,
        });
        Ok(lost.collect())
    }

    /// The value of one key at a snapshot, from any copy that has what was written.
    pub(super) async fn sound_copy(&self, snapshot: Timestamp, key: &Key, value: Bytes) -> Result<Bytes, ReadError> {
        let Err(error) = sound::check(key, &value) else {
            return Ok(value);
        };
        let partition = self.partitions.partition_of(slot_of(key));
        let damaged = BTreeMap::from([(key.clone(), with_cause(&error))]);
        match self.copies(partition, snapshot, damaged).await?.remove(key) {
            Some(Copy::Sound(value)) => Ok(value),
            Some(Copy::Lost(what)) => Err(ReadError::Lost(what)),
            None => Err(ReadError::Lost(with_cause(&error))),
        }
    }

    /// The answers to all reads of a partition whose leader cannot read its own copy.
    pub(super) async fn read_elsewhere(
        &self,
        partition: PartitionId,
        snapshot: Timestamp,
        reads: Vec<Read>,
        max_bytes: usize,
        cause: String,
    ) -> Result<Reply, ReadError> {
        let deadline = Instant::now() + ASK_FOR;
        let holders = self.partitions.holders(partition);
        while holders.len() > 1 && Instant::now() < deadline {
            let close = self.partitions.call(partition, Request::Close { at: snapshot });
            let _ = timeout_at(deadline, close).await;
            for member in &holders {
                let request = Request::ReadReplica {
                    snapshot,
                    reads: reads.clone(),
                    max_bytes,
                };
                let reply = self.partitions.call_member(*member, partition, request);
                if let Ok(Some(reply @ Reply::Read(_))) = timeout_at(deadline, reply).await {
                    return Ok(reply);
                }
            }
            sleep(ASK_AGAIN_AFTER).await;
        }
        match holders.len() {
            0 | 1 => Err(ReadError::Broken(cause)),
            // The one that leads is rebuilt, and another one will.
            _ => Err(ReadError::Unavailable(cause)),
        }
    }

    /// Asks every member that has a copy; the keys come with what is wrong with them.
    async fn copies(
        &self,
        partition: PartitionId,
        snapshot: Timestamp,
        damaged: BTreeMap<Key, String>,
    ) -> Result<BTreeMap<Key, Copy>, ReadError> {
        let deadline = Instant::now() + ASK_FOR;
        // So that replicas that follow can serve it. Where that fails they say that they are behind.
        let close = self.partitions.call(partition, Request::Close { at: snapshot });
        let _ = timeout_at(deadline, close).await;
        let keys: Vec<Key> = damaged.keys().cloned().collect();
        let ask = |member| {
            let copy = timeout_at(deadline, self.copy_of(member, partition, snapshot, &keys));
            copy.map(move |given| (member, given.unwrap_or_default()))
        };
        let mut asked: FuturesUnordered<_> = self.partitions.holders(partition).into_iter().map(ask).collect();
        let mut given: Vec<(MemberId, Given)> = Vec::new();
        // A member that does not answer is waited for only where its copy matters.
        while !are_known(&keys, &given)
            && let Some(copy) = asked.next().await
        {
            given.push(copy);
        }
        let mut copies = BTreeMap::new();
        for (at, (key, why)) in damaged.into_iter().enumerate() {
            let copy = self.judge(partition, &key, &why, &of_key(at, &given))?;
            copies.insert(key, copy);
        }
        Ok(copies)
    }

    /// What one member has of the keys at the snapshot.
    async fn copy_of(&self, member: MemberId, partition: PartitionId, snapshot: Timestamp, keys: &[Key]) -> Given {
        let mut values = Vec::with_capacity(keys.len());
        while values.len() < keys.len() {
            let left = keys[values.len()..].iter().cloned();
            let request = Request::ReadReplica {
                snapshot,
                reads: left.map(|key| Read::Get { key }).collect(),
                max_bytes: usize::MAX,
            };
            match self.partitions.call_member(member, partition, request).await {
                Some(Reply::Read(answers)) if !answers.is_empty() => {
                    for answer in answers {
                        values.push(answer.into_value().ok()?);
                    }
                }
                Some(Reply::Behind) => sleep(ASK_AGAIN_AFTER).await,
                Some(_) | None => return None,
            }
        }
        Some(values)
    }

    /// Which copy of a key is sound.
    fn judge(&self, partition: PartitionId, key: &Key, why: &str, copies: &[OfMember<'_>]) -> Result<Copy, ReadError> {
        let is_sound = |value: &Bytes| sound::check(key, value).is_ok();
        let found = copies
            .iter()
            .find_map(|(_, copy)| copy.flatten().filter(|value| is_sound(value)));
        let unsound = |copy: &Option<Option<&Bytes>>| copy.flatten().is_some_and(|value| !is_sound(value));
        let damaged: Vec<MemberId> = copies
            .iter()
            .filter(|(_, copy)| unsound(copy))
            .map(|(member, _)| *member)
            .collect();
        for member in &damaged {
            self.partitions.report_damage(partition, Some(*member));
        }
        if let Some(found) = found {
            return Ok(Copy::Sound(found.clone()));
        }
        // A key that others do not have is damaged itself: what else is missing here no member can tell before it is rebuilt.
        if copies.iter().any(|(_, copy)| *copy == Some(None)) {
            return Err(ReadError::Unavailable(format!(
                "a replica of partition {partition} is damaged and will be rebuilt"
            )));
        }
        let silent = copies
            .iter()
            .filter(|(_, copy)| copy.is_none())
            .map(|(member, _)| *member);
        let silent: Vec<MemberId> = silent.collect();
        Ok(Copy::Lost(lost(key, partition, why, &silent)))
    }
}

fn of_key(at: usize, given: &[(MemberId, Given)]) -> Vec<OfMember<'_>> {
    let copies = given.iter().map(|(member, given)| {
        let value = given.as_ref().and_then(|values| values.get(at));
        (*member, value.map(Option::as_ref))
    });
    copies.collect()
}

/// Whether a sound copy of each key was given, and a damaged one, which is to be reported.
fn are_known(keys: &[Key], given: &[(MemberId, Given)]) -> bool {
    keys.iter().enumerate().all(|(at, key)| {
        let copies = of_key(at, given);
        let has = |sound: bool| {
            let mut values = copies.iter().filter_map(|(_, copy)| copy.flatten());
            values.any(|value| sound::check(key, value).is_ok() == sound)
        };
        has(true) && has(false)
    })
}

/// Puts copies into an answer, in which these keys are damaged.
fn replace(answer: &mut Answer, keys: &[Key], copies: &BTreeMap<Key, Copy>) {
    match answer {
        Answer::Pairs { pairs, .. } => pairs.retain_mut(|(key, value)| {
            match copies.get(key.as_ref()) {
                Some(Copy::Sound(copy)) => *value = copy.clone(),
                Some(Copy::Lost(_)) => return false,
                None => {}
            }
            true
        }),
        answer => {
            if let Some(copy) = keys.first().and_then(|key| copies.get(key)) {
                *answer = match copy {
                    Copy::Sound(copy) => Answer::Value(Some(copy.clone())),
                    Copy::Lost(what) => Answer::Lost(what.as_str().into()),
                };
            }
        }
    }
}

/// What a client is told of a key that no copy can give.
fn lost(key: &[u8], partition: PartitionId, why: &str, silent: &[MemberId]) -> String {
    let what = match key::Key::decode(key) {
        Ok(key::Key::Node(id)) => format!("node {id}"),
        Ok(key::Key::Out { edge, .. } | key::Key::Locator(edge)) => format!("edge {edge}"),
        Ok(key::Key::In { .. } | key::Key::Label { .. } | key::Key::Receipt { .. }) | Err(_) => {
            format!("key {}", key::printable(key))
        }
    };
    let of = |members: &[MemberId]| members.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    match silent {
        [] => {
            format!("{what} is damaged in every copy of partition {partition} ({why}): delete it and create it again")
        }
        silent => format!(
            "{what} is damaged where it was read ({why}), and the copies of partition {partition} on members {} do not answer: start them",
            of(silent),
        ),
    }
}
