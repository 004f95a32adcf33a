//! Evaluating the reads of one request in one view. Pure: a view in, answers or what is in the way out.

use bytes::Bytes;
use kotoba_graph::key;
use kotoba_graph::large_values::is_lean;
use kotoba_graph::local::Wanted;
use kotoba_graph::query::PAGE_PAIRS;
use kotoba_graph::read::{Answer, Pair, Read, SlotScan};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{
    self as state, HistoryAt, KeptVersions, Known, MetIntent, ReadAt, ScanLimits, history_at, read_at, scan_at,
};
use kotoba_state::store::{Extract, Read as View, StoreError};

use crate::message::Newest;
use crate::view::Found;
use crate::view::cached::CacheReader;
use crate::view::large_values::{joined, joined_at};
use crate::view::search::search;

/// Bytes of one request's answer, with room for its frame below the limit of a message between members.
pub(super) const MAX_ANSWER_BYTES: usize = 4 << 20;
/// Pairs of one scan where the reader names no limit.
const DEFAULT_PAIRS: usize = 1_024;
/// So many far ends of one node are given as one answer. A node with more is read page by page.
const MAX_ENDS: usize = 16 * PAGE_PAIRS;

/// What came of evaluating a request.
pub enum Evaluated<T> {
    /// Of reads: to the first of them, at least one, as many as fit into one message.
    Answers(T),
    /// Transactions that have to be asked about first.
    Blocked(Vec<MetIntent>),
    /// The snapshot lies below the versions that are kept.
    TooOld,
}

pub fn evaluate(
    view: &dyn View,
    snapshot: Timestamp,
    reads: &[Read],
    max_bytes: usize,
    known: &Known,
) -> Result<Evaluated<Vec<Answer>>, StoreError> {
    if snapshot < state::version_floor(view)? {
        return Ok(Evaluated::TooOld);
    }
    let mut reader = Reader::new(view, snapshot, max_bytes, known);
    let answers = reader.answer_all(reads)?;
    Ok(match reader.blocked.is_empty() {
        true => Evaluated::Answers(answers),
        false => Evaluated::Blocked(reader.blocked),
    })
}

/// The versions of one key; what is gone below the version floor is not missed, for no reader asked for it by its timestamp.
pub fn history(
    view: &dyn View,
    snapshot: Timestamp,
    key: &[u8],
    limit: u32,
    known: &Known,
) -> Result<Evaluated<KeptVersions>, StoreError> {
    if snapshot < state::version_floor(view)? {
        return Ok(Evaluated::TooOld);
    }
    let limits = ScanLimits {
        pairs: limit as usize,
        bytes: MAX_ANSWER_BYTES,
    };
    let stored = match history_at(view, key, snapshot, limits, known)? {
        HistoryAt::Kept(stored) => stored,
        HistoryAt::Blocked(intent) => return Ok(Evaluated::Blocked(vec![intent])),
    };
    let (mut versions, mut more, mut blocked, mut bytes) = (Vec::new(), stored.more, Vec::new(), 0);
    for (commit_ts, record) in stored.versions {
        if bytes >= MAX_ANSWER_BYTES {
            more = true;
            break;
        }
        let record = record.map(|record| joined_at(view, (key, record), commit_ts, known, &mut blocked));
        let record = record.transpose()?;
        // The large value of an old version can be collected before its record is.
        if !versions.is_empty() && record.as_deref().is_some_and(is_lean) && commit_ts < state::version_floor(view)? {
            more = false;
            break;
        }
        bytes += record.as_ref().map_or(0, Bytes::len);
        versions.push((commit_ts, record));
    }
    Ok(match blocked.is_empty() {
        true => Evaluated::Answers(KeptVersions { versions, more }),
        false => Evaluated::Blocked(blocked),
    })
}

/// The newest versions, and since when they are that; none where an intent may be newer, or where a deletion may be that is
/// not kept any more.
pub fn newest(
    view: &dyn View,
    at_least: Timestamp,
    reads: &[Read],
    max_bytes: usize,
) -> Result<Option<Newest>, StoreError> {
    let known = Known::new();
    let mut reader = Reader::new(view, Timestamp(u64::MAX), max_bytes, &known);
    let answers = reader.answer_all(reads)?;
    let since = reader.since.max(at_least);
    let is_known = reader.blocked.is_empty() && since >= state::version_floor(view)?;
    Ok(is_known.then_some(Newest { since, answers }))
}

/// Of one read, without any knowledge of the transactions that are in its way.
pub fn one(view: &dyn View, snapshot: Timestamp, read: &Read, max_bytes: usize) -> Result<Found, StoreError> {
    let known = Known::new();
    let mut reader = Reader::new(view, snapshot, max_bytes, &known);
    let answer = reader.answer(read)?;
    Ok(Found {
        answer,
        since: reader.since,
        is_blocked: !reader.blocked.is_empty(),
        cold_pages: reader.cold_pages,
    })
}

pub(super) struct Reader<'a> {
    pub view: &'a dyn View,
    pub snapshot: Timestamp,
    pub known: &'a Known,
    pub blocked: Vec<MetIntent>,
    pub bytes_left: usize,
    /// When the newest of all that was found was committed.
    pub since: Timestamp,
    /// Of far ends that were not kept and had to be taken out.
    cold_pages: usize,
    pub cache: CacheReader,
}

impl<'a> Reader<'a> {
    fn new(view: &'a dyn View, snapshot: Timestamp, max_bytes: usize, known: &'a Known) -> Self {
        Reader {
            view,
            snapshot,
            known,
            blocked: Vec::new(),
            bytes_left: max_bytes.clamp(1, MAX_ANSWER_BYTES),
            since: Timestamp(0),
            cold_pages: 0,
            cache: CacheReader::new(),
        }
    }

    /// Answers to the first of the reads, as many as fit into one message.
    fn answer_all(&mut self, reads: &[Read]) -> Result<Vec<Answer>, StoreError> {
        let mut answers = Vec::with_capacity(reads.len());
        for read in reads {
            answers.push(self.answer(read)?);
            if self.bytes_left == 0 {
                break;
            }
        }
        Ok(answers)
    }

    fn answer(&mut self, read: &Read) -> Result<Answer, StoreError> {
        match read {
            Read::Get { key } => self.get(key).map(Answer::Value),
            Read::Scan {
                from,
                to,
                limit,
                keys_only,
            } => self.scan(from, to, *limit, *keys_only),
            Read::ScanSlots(scan) => self.scan_slots(scan),
            Read::Ends { of, limit } => self.ends(of, *limit),
            Read::Count(scan) => self.count(scan),
            Read::IncidentNodes { scan, question } => self.incident_nodes(scan, question),
            Read::ScanBack { from, to, limit } => self.scan_back(from, to, *limit),
            Read::Within { first, last, scan } => {
                let (pairs, more) = self.answer(scan)?.into_pairs().map_err(StoreError::new)?;
                let within = |rest| Read::Within {
                    first: *first,
                    last: *last,
                    scan: Box::new(rest),
                };
                let more = more.into_iter().map(within).collect();
                Ok(Answer::Pairs { pairs, more })
            }
            Read::Search { entries, question } => {
                let searched = search(self.view, self.snapshot, self.known, entries, question)?;
                self.since = self.since.max(searched.since);
                self.blocked.extend(searched.blocked);
                self.spend(searched.answer.bytes());
                Ok(searched.answer)
            }
        }
    }

    fn get(&mut self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        let value = self.get_stored(key)?;
        value
            .map(|value| joined(key, value, |key| self.get_stored(key)))
            .transpose()
    }

    fn get_stored(&mut self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        if (key::is_node(key) || key::is_large_value(key))
            && let Some(Extract { bytes, since }) = self.cache.node(self.view, key)
            && since <= self.snapshot
        {
            self.since = self.since.max(since);
            self.spend(bytes.len());
            return Ok(Some(Bytes::from_owner(bytes)));
        }
        match read_at(self.view, key, self.snapshot, self.known)? {
            ReadAt::Value { value, since } => {
                self.since = self.since.max(since);
                self.spend(value.as_ref().map_or(0, Bytes::len));
                Ok(value)
            }
            ReadAt::Blocked(intent) => {
                self.blocked.push(intent);
                Ok(None)
            }
        }
    }

    fn scan(&mut self, from: &[u8], to: &[u8], limit: Option<usize>, keys_only: bool) -> Result<Answer, StoreError> {
        let (pairs, resume) = self.page(from, to, limit.unwrap_or(DEFAULT_PAIRS), keys_only)?;
        let more = resume.map(|from| Read::Scan {
            from,
            to: to.to_vec(),
            limit,
            keys_only,
        });
        Ok(Answer::Pairs {
            pairs,
            more: more.into_iter().collect(),
        })
    }

    fn scan_back(&mut self, from: &[u8], to: &[u8], limit: usize) -> Result<Answer, StoreError> {
        let mut count = limit.clamp(1, DEFAULT_PAIRS);
        let mut start = state::start_of_last(self.view, (from, to), self.snapshot, count)?;
        let mut may_widen = true;
        let bytes_left = self.bytes_left;
        loop {
            self.bytes_left = bytes_left;
            let (pairs, resume) = self.page(&start, to, usize::MAX, false)?;
            // The answer has to reach the end of the range. A page that does not is left to a later read.
            if let Some(resume) = resume.filter(|resume| self.blocked.is_empty() && resume.as_slice() < to) {
                (start, may_widen) = (resume, false);
                continue;
            }
            // Only a page that is long enough makes its deleted keys a known range, which later scans can pass over.
            if may_widen && pairs.is_empty() && self.blocked.is_empty() && from < &start[..] && count < DEFAULT_PAIRS {
                count = DEFAULT_PAIRS.min(count * 4);
                start = state::start_of_last(self.view, (from, to), self.snapshot, count)?;
                continue;
            }
            let rest = (from < start.as_slice()).then(|| Read::ScanBack {
                from: from.to_vec(),
                to: start,
                limit,
            });
            return Ok(Answer::Pairs {
                pairs,
                more: Vec::from_iter(rest),
            });
        }
    }

    /// Returns the far ends of the halves with a prefix, from the node cache if they fit into it.
    fn ends(&mut self, of: &[u8], limit: usize) -> Result<Answer, StoreError> {
        let wanted = Wanted {
            records: false,
            // A reader that asks for a whole page wants them all.
            max_loaded: if limit < PAGE_PAIRS { limit } else { MAX_ENDS },
        };
        let cached = self.cached_ends(of, wanted);
        self.cold_pages = self.cache.loaded_keys.div_ceil(PAGE_PAIRS);
        match cached {
            Some((ends, since)) if since <= self.snapshot => {
                self.since = self.since.max(since);
                self.spend(ends.len());
                Ok(Answer::Ends(ends.into()))
            }
            _ => self.scan(of, &key::end_of(of), Some(limit), true),
        }
    }

    fn cached_ends(&mut self, of: &[u8], wanted: Wanted) -> Option<(Vec<u8>, Timestamp)> {
        if !key::is_head(of) {
            let (halves, since) = self.cache.halves(self.view, of, wanted)?;
            let ends = (0..halves.len()).map(|position| halves.get(position).0.number().to_be_bytes());
            return (halves.len() <= MAX_ENDS).then(|| (Vec::from_iter(ends).into_flattened(), since));
        }
        let (types, mut since) = self.cache.edge_types(self.view, of)?;
        let mut all = Vec::new();
        for edge_type in types {
            let (ends, own_since) = self.cached_ends(&key::with_type(of, &edge_type), wanted)?;
            all.extend(ends);
            since = since.max(own_since);
            (all.len() <= MAX_ENDS * size_of::<u64>()).then_some(())?;
        }
        Some((all, since))
    }

    /// The same range slot after slot, until the page is full.
    fn scan_slots(&mut self, scan: &SlotScan) -> Result<Answer, StoreError> {
        let limit = scan.limit.unwrap_or(DEFAULT_PAIRS);
        let mut found: Vec<Pair> = Vec::new();
        for (from, to) in scan.ranges() {
            if found.len() >= limit || self.bytes_left == 0 {
                return self.continued(scan, found, &from);
            }
            let (pairs, resume) = self.page(&from, &to, limit - found.len(), scan.keys_only)?;
            found.extend(pairs);
            if let Some(next) = resume {
                return self.continued(scan, found, &next);
            }
        }
        Ok(Answer::Pairs {
            pairs: found,
            more: Vec::new(),
        })
    }

    /// A full page, and the read that goes on at `next`.
    fn continued(&self, scan: &SlotScan, pairs: Vec<Pair>, next: &[u8]) -> Result<Answer, StoreError> {
        let more = vec![Read::ScanSlots(rest_of(scan, next)?)];
        Ok(Answer::Pairs { pairs, more })
    }

    fn page(
        &mut self,
        from: &[u8],
        to: &[u8],
        pairs: usize,
        keys_only: bool,
    ) -> Result<(Vec<Pair>, Option<Vec<u8>>), StoreError> {
        let limits = ScanLimits {
            pairs,
            bytes: self.bytes_left,
        };
        let page = scan_at(self.view, from, to, self.snapshot, limits, keys_only, self.known)?;
        self.blocked.extend(page.blocked);
        self.since = self.since.max(page.since);
        let (mut pairs, mut resume) = (page.pairs, page.resume);
        let (mut count, mut has_joined) = (0, false);
        for (key, value) in &mut pairs {
            if is_lean(value) {
                *value = joined_at(
                    self.view,
                    (key, value.clone()),
                    self.snapshot,
                    self.known,
                    &mut self.blocked,
                )?;
                has_joined = true;
            }
            self.spend(key.len() + value.len());
            count += 1;
            if has_joined && self.bytes_left == 0 {
                break;
            }
        }
        // The large values have filled the page earlier than the scan has thought.
        if count < pairs.len() {
            pairs.truncate(count);
            resume = pairs.last().map(|(key, _)| key::successor(key));
        }
        Ok((pairs, resume))
    }

    pub fn spend(&mut self, bytes: usize) {
        self.bytes_left = self.bytes_left.saturating_sub(bytes);
    }
}

/// From the slot of `next` on, above the key before it.
pub(super) fn rest_of(scan: &SlotScan, next: &[u8]) -> Result<SlotScan, StoreError> {
    let slot = key::slot_of(next).map_err(StoreError::new)?;
    let (start, _) = scan.range.in_slot(slot);
    // Pages resume right above a key that was visited, which is that key with a zero byte behind it.
    let after = (next != start.as_slice()).then(|| next.strip_suffix(&[0]).unwrap_or(next).to_vec());
    Ok(SlotScan {
        first: slot,
        after,
        ..scan.clone()
    })
}
