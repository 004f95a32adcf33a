//! The rows of `db.cdc.query`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::{StreamExt, TryStreamExt, stream};
use kotoba_graph::change::{Author, End, Event, KeyRules, Position, Selectors};
use kotoba_graph::id::EntityId;
use kotoba_graph::key::{self, DatabaseId};
use kotoba_graph::read::Read;
use kotoba_graph::value::{DateTime, Value};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::ChangePlace;
use kotoba_state::meta::timeline;
use kotoba_transaction::{ReadError, ReadFrom};

use super::cursor::Cursor;
use super::{Stream, broken};
use crate::Gateway;
use crate::admission::Client;
use crate::failure::{Failure, code};

const PAGE_CHANGES: usize = 256;
const PAGE_BYTES: usize = 256 << 10;
/// The ends of edges are read at the timestamp of each transaction. So many of these reads run at once.
const READS_AT_ONCE: usize = 16;
/// This holds the largest node.
const READ_BYTES: usize = 2 << 20;

/// One call of `db.cdc.query`.
pub(crate) struct EventCursor {
    /// Whether the consumer's position is later than the snapshot.
    pub is_ahead: bool,
    stream: Stream,
    cursor: Cursor,
    cluster_id: String,
    owner_of_positions: String,
    database: DatabaseId,
    database_name: Arc<str>,
    selectors: Selectors,
    rules: KeyRules,
    /// The commit timestamp of the last change, and its number within that transaction.
    last: Option<(u64, u64)>,
    /// The author of that transaction.
    author: Arc<Author>,
}

struct Found {
    place: ChangePlace,
    seq: u64,
    event: Event,
    author: Arc<Author>,
}

type Ends = BTreeMap<(Timestamp, EntityId), End>;

impl EventCursor {
    /// An empty `from` is the position at the snapshot.
    pub async fn open(
        gateway: &Gateway,
        client: Client,
        from: &str,
        selectors: Selectors,
        snapshot: Timestamp,
    ) -> Result<Self, Failure> {
        let (stream, cluster_id) = (gateway.stream().await?, gateway.cluster_id());
        let (database, owner_of_positions) = (gateway.database(), gateway.owner_of_positions());
        gateway.coordinator.check_exists(snapshot).await?;
        let position = match from {
            "" => Position::after(snapshot.max(stream.start).0),
            text => Position::parse(text, &owner_of_positions)
                .map_err(|error| Failure::new(code::INVALID_POSITION, format!("the change identifier {error}")))?,
        };
        let commit_ts = Timestamp(position.timestamp);
        let last = position.inside.as_ref().map(|(seq, _)| (commit_ts.0, *seq));
        let from = match position.inside {
            None => ChangePlace::after(commit_ts),
            Some((_, within)) => ChangePlace { commit_ts, within }.successor(),
        };
        let mut cursor = Cursor::open(gateway, client, stream, from, snapshot).await?;
        let mut author = Arc::default();
        if last.is_some() && cursor.continues(gateway, commit_ts).await? {
            author = read_author(gateway, client, stream, commit_ts).await?;
        }
        Ok(EventCursor {
            is_ahead: commit_ts > snapshot.max(stream.start),
            stream,
            cursor,
            author,
            cluster_id,
            owner_of_positions,
            database,
            database_name: gateway.name.clone(),
            selectors,
            rules: KeyRules::of(&gateway.schemas.get()?.newest),
            last,
        })
    }

    /// Looks at one page of changes, and returns the rows of those that are selected. It returns none at the end.
    pub async fn next_page(&mut self, gateway: &Gateway) -> Result<Option<Vec<Vec<Value>>>, Failure> {
        if self.cursor.is_done() {
            return Ok(None);
        }
        self.cursor.fetch(gateway).await?;
        let found = self.take_page()?;
        let ends = self.read_ends(gateway, &found).await?;
        let times = times_of(gateway, &found).await?;
        let rows = found.into_iter().zip(times);
        Ok(Some(
            rows.filter_map(|(found, time_ms)| self.row(found, time_ms, &ends))
                .collect(),
        ))
    }

    fn take_page(&mut self) -> Result<Vec<Found>, Failure> {
        let (mut found, mut bytes) = (Vec::new(), 0);
        while found.len() < PAGE_CHANGES
            && bytes < PAGE_BYTES
            && let Some(change) = self.cursor.pop()
        {
            bytes += change.size_bytes();
            if DatabaseId::of(change.place.key()) != self.database {
                continue;
            }
            let commit_ts = change.place.commit_ts.0;
            let earlier = self.last.filter(|(last_ts, _)| *last_ts == commit_ts);
            let seq = earlier.map_or(0, |(_, seq)| seq.saturating_add(1));
            self.last = Some((commit_ts, seq));
            if earlier.is_none() {
                self.author = author_in(&self.cursor, change.place.commit_ts)?;
            }
            // Each row gets a copy of the metadata.
            bytes += self.author.memory_bytes();
            let event = Event::of(change.place.key(), change.before.as_deref(), change.after.as_deref());
            let event = event.map_err(broken)?;
            if self.selectors.pass(&event, &self.author, &self.rules, None) {
                found.push(Found {
                    place: change.place,
                    seq,
                    event,
                    author: self.author.clone(),
                });
            }
        }
        Ok(found)
    }

    async fn read_ends(&self, gateway: &Gateway, found: &[Found]) -> Result<Ends, Failure> {
        let mut wanted = BTreeMap::<Timestamp, BTreeSet<EntityId>>::new();
        for (at, id) in found.iter().filter_map(Found::ends).flatten() {
            wanted.entry(at).or_default().insert(id);
        }
        let reads = stream::iter(wanted).map(|(at, ids)| self.read_ends_at(gateway, at, ids.into_iter().collect()));
        let read: Result<Vec<Ends>, _> = reads.buffer_unordered(READS_AT_ONCE).try_collect().await;
        match read {
            Ok(ends) => Ok(ends.into_iter().flatten().collect()),
            Err(ReadError::TooOld) => Err(gateway.changes_are_gone(self.stream).await),
            Err(error) => Err(error.into()),
        }
    }

    async fn read_ends_at(&self, gateway: &Gateway, at: Timestamp, ids: Vec<EntityId>) -> Result<Ends, ReadError> {
        let (mut ends, mut parts) = (Ends::new(), vec![ids.as_slice()]);
        while let Some(ids) = parts.pop() {
            let gets = ids.iter().map(|id| Read::Get { key: key::node(*id) }).collect();
            let answers = match gateway
                .coordinator
                .read_at(at, ReadFrom::Leaders, gets, READ_BYTES)
                .await
            {
                Err(ReadError::TooMuch { .. }) if ids.len() > 1 => {
                    parts.extend(<[_; 2]>::from(ids.split_at(ids.len() / 2)));
                    continue;
                }
                answers => answers?,
            };
            for (id, answer) in ids.iter().zip(answers) {
                let missing = || ReadError::Broken(format!("node {} of a relationship is missing", id.to_short()));
                let end = answer.into_value().and_then(|record| {
                    let end = record.map(|record| End::of(*id, &record, &self.rules));
                    end.transpose()
                });
                let end = end.map_err(|error| ReadError::Broken(error.to_string()))?;
                ends.insert((at, *id), end.ok_or_else(missing)?);
            }
        }
        Ok(ends)
    }

    fn row(&self, found: Found, time_ms: u64, ends: &Ends) -> Option<Vec<Value>> {
        let ends = found.ends().map(|wanted| wanted.map(|end| &ends[&end]));
        if ends.is_some() && !self.selectors.pass(&found.event, &found.author, &self.rules, ends) {
            return None;
        }
        let Found {
            place,
            seq,
            event,
            author,
        } = found;
        let position = Position {
            timestamp: place.commit_ts.0,
            inside: Some((seq, place.within)),
        };
        Some(vec![
            Value::String(position.to_text(&self.owner_of_positions)),
            Value::Integer(position.timestamp.cast_signed()),
            Value::Integer(seq.cast_signed()),
            self.metadata(&author, time_ms),
            event.into_value(&self.rules, ends),
        ])
    }

    /// Returns the column `metadata`. Neo4j's client library expects no null there, so what is not recorded is empty.
    fn metadata(&self, author: &Author, time_ms: u64) -> Value {
        let time = Value::DateTime(DateTime {
            seconds: (time_ms / 1_000).cast_signed(),
            nanoseconds: (time_ms % 1_000) as u32 * 1_000_000,
            offset_seconds: 0,
            zone: None,
        });
        let fields = [
            ("authenticatedUser", author.authenticated_user.as_str().into()),
            ("captureMode", "FULL".into()),
            ("connectionClient", "".into()),
            ("connectionServer", "".into()),
            ("connectionType", "bolt".into()),
            ("databaseName", (&*self.database_name).into()),
            ("executingUser", author.executing_user.as_str().into()),
            ("serverId", self.cluster_id.as_str().into()),
            ("txCommitTime", time.clone()),
            ("txMetadata", Value::Map(author.metadata.clone())),
            ("txStartTime", time),
        ];
        Value::Map(fields.map(|(name, value)| (name.to_owned(), value)).into())
    }
}

impl Found {
    /// Returns the nodes of an edge, with the timestamp at which they are read. They may have been deleted with the edge.
    fn ends(&self) -> Option<[(Timestamp, EntityId); 2]> {
        let locator = self.event.locator.as_ref()?;
        let at = Timestamp(self.place.commit_ts.0 - u64::from(self.event.is_deletion()));
        Some([(at, locator.source), (at, locator.target)])
    }
}

/// Returns the author of the transaction whose change the cursor has given last.
fn author_in(cursor: &Cursor, commit_ts: Timestamp) -> Result<Arc<Author>, Failure> {
    let stored = cursor.header_of(commit_ts).and_then(|header| header.after.as_deref());
    let author = stored.map(Author::decode).transpose().map_err(broken)?;
    Ok(Arc::new(author.unwrap_or_default()))
}

/// Reads the author of a transaction from its beginning, for a consumer that continues inside it.
async fn read_author(
    gateway: &Gateway,
    client: Client,
    stream: Stream,
    commit_ts: Timestamp,
) -> Result<Arc<Author>, Failure> {
    let beginning = ChangePlace {
        commit_ts,
        within: Vec::new(),
    };
    let mut cursor = Cursor::open(gateway, client, stream, beginning, commit_ts).await?;
    while cursor.pop().is_none() && !cursor.is_done() {
        cursor.fetch(gateway).await?;
    }
    author_in(&cursor, commit_ts)
}

/// Returns the time of each commit.
async fn times_of(gateway: &Gateway, found: &[Found]) -> Result<Vec<u64>, Failure> {
    if found.is_empty() {
        return Ok(Vec::new());
    }
    let commits = Vec::from_iter(found.iter().map(|found| found.place.commit_ts));
    let own_ms = gateway.schemas.meta().now_ms();
    let times = gateway.read_timeline(move |timeline, view| {
        let now = timeline::Mark {
            at: Timestamp(u64::MAX),
            time_ms: own_ms.max(timeline.least_now_ms(view)?),
        };
        let (mut times, mut known) = (Vec::new(), None);
        for commit_ts in commits {
            let mark = match known.filter(|mark: &timeline::Mark| mark.at >= commit_ts) {
                Some(mark) => mark,
                None => timeline::at_or_above(view, commit_ts)?.unwrap_or(now),
            };
            known = Some(mark);
            times.push(mark.time_ms);
        }
        Ok(times)
    });
    times.await
}
