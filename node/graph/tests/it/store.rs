//! A store in memory that answers reads as a cluster would: by partition, and in pages as small as a test wants.

use std::collections::BTreeMap;

use kotoba_graph::id::{SLOTS, Slot};
use kotoba_graph::key;
use kotoba_graph::operation::Write;
use kotoba_graph::read::{Answer, Pair, Read, SlotScan};
use proptest::prelude::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Store(pub BTreeMap<Vec<u8>, Vec<u8>>);

/// How the store answers.
#[derive(Clone, Copy, Debug)]
pub struct Paging {
    /// Most pairs of one page, whatever the read allows.
    pub page: usize,
    pub partitions: u16,
    /// Most values that a partition gives in one step of a query; other gets are put off.
    pub values: usize,
}

pub const LARGE: Paging = Paging {
    page: usize::MAX,
    partitions: 1,
    values: usize::MAX,
};

/// Small pages, few values at once.
pub fn pagings() -> impl Strategy<Value = Paging> {
    (1..4usize, 1..4u16, 1..4usize).prop_map(|(page, partitions, values)| Paging {
        page,
        partitions,
        values,
    })
}

impl Store {
    pub fn answer(&self, reads: Vec<Read>, paging: Paging) -> Vec<Answer> {
        let answer = |read| self.answer_one(read, paging);
        reads.into_iter().map(answer).collect()
    }

    /// Answers a step of a query, and gives back what is put off.
    pub fn answer_most(&self, reads: Vec<Read>, paging: Paging) -> (Vec<Answer>, Vec<Read>) {
        let (mut given, mut deferred) = (BTreeMap::new(), Vec::new());
        let mut answer = |read: Read| {
            if let Some(key) = read.single_key() {
                let partition = key::slot_of(key).unwrap().number() / (SLOTS / paging.partitions);
                let given = given.entry(partition).or_insert(0);
                if *given == paging.values {
                    deferred.push(read);
                    return Answer::Deferred;
                }
                *given += 1;
            }
            self.answer_one(read, paging)
        };
        let answers = reads.into_iter().map(&mut answer).collect();
        (answers, deferred)
    }

    fn answer_one(&self, read: Read, paging: Paging) -> Answer {
        match read {
            Read::Get { key } => Answer::Value(self.0.get(&key).cloned().map(Into::into)),
            Read::Scan {
                from,
                to,
                limit,
                keys_only,
            } => {
                assert_eq!(key::slot_of(&from), key::slot_of(&to), "a scan stays in a slot");
                let limit = limit.unwrap_or(usize::MAX).min(paging.page);
                let ranges = std::iter::once((from, to.clone()));
                let (pairs, left) = self.page(ranges, limit, keys_only);
                let more = left.then(|| Read::Scan {
                    from: key::successor(&pairs.last().unwrap().0),
                    to,
                    limit: Some(limit),
                    keys_only,
                });
                let more = more.into_iter().collect();
                Answer::Pairs { pairs, more }
            }
            Read::ScanSlots(scan) => self.scan_slots(&scan, paging),
            Read::Ends { .. } => self.ends(read, paging),
            Read::Count(_)
            | Read::IncidentNodes { .. }
            | Read::ScanBack { .. }
            | Read::Search { .. }
            | Read::Within { .. } => {
                panic!("no typed query asks for {read:?}")
            }
        }
    }

    /// A store with small pages gives them as a scan.
    fn ends(&self, read: Read, paging: Paging) -> Answer {
        let whole = self.answer_one(read.clone().for_others(), LARGE);
        match whole {
            Answer::Pairs { pairs, more } if more.is_empty() && pairs.len() <= paging.page => {
                let ends = pairs.iter().map(|(key, _)| key::far_end(key).unwrap().unwrap().1);
                Answer::Ends(ends.flat_map(|end| end.number().to_be_bytes()).collect())
            }
            _ => self.answer_one(read.for_others(), paging),
        }
    }

    fn scan_slots(&self, scan: &SlotScan, paging: Paging) -> Answer {
        let (mut pairs, mut more) = (Vec::new(), Vec::new());
        let slots = SLOTS / paging.partitions;
        for partition in 0..paging.partitions {
            let first = Slot::new(partition * slots).unwrap();
            let last = match partition + 1 {
                next if next == paging.partitions => Slot::LAST,
                next => Slot::new(next * slots - 1).unwrap(),
            };
            let Some(part) = scan.within(first, last) else {
                continue;
            };
            let limit = scan.limit.unwrap_or(usize::MAX).min(paging.page);
            let (page, left) = self.page(part.ranges(), limit, scan.keys_only);
            if left {
                let rest = part.continued_after(&page.last().unwrap().0).unwrap();
                more.push(Read::ScanSlots(rest));
            }
            pairs.extend(page);
        }
        Answer::Pairs { pairs, more }
    }

    /// The first pairs of ranges, and whether there are more.
    fn page(
        &self,
        ranges: impl Iterator<Item = (Vec<u8>, Vec<u8>)>,
        limit: usize,
        keys_only: bool,
    ) -> (Vec<Pair>, bool) {
        assert!(limit > 0, "a page of nothing would go on for ever");
        let mut pairs = Vec::new();
        for (from, to) in ranges {
            for (key, value) in self.0.range(from..to) {
                if pairs.len() == limit {
                    return (pairs, true);
                }
                let value = if keys_only { Vec::new() } else { value.clone() };
                pairs.push((key.clone().into(), value.into()));
            }
        }
        (pairs, false)
    }

    pub fn apply(&mut self, writes: BTreeMap<Vec<u8>, Write>) {
        for (key, write) in writes {
            match write {
                Write::Create(value) => assert_eq!(self.0.insert(key, value), None, "it was there"),
                Write::Put(value) => drop(self.0.insert(key, value)),
                Write::Delete => drop(self.0.remove(&key)),
            }
        }
    }
}
