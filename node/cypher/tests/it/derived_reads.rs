//! Answers the reads that a partition derives from many keys, for a [`Memory`].

use kotoba_graph::count::{Counted, Counts, lists_of};
use kotoba_graph::key::index::entity_of;
use kotoba_graph::key::{self, SlotRange};
use kotoba_graph::read::{Answer, Pair, Read, SlotScan};
use kotoba_graph::record::RecordRef;
use kotoba_search::{Builder, Question, Rows};

use crate::memory::Memory;

impl Memory {
    /// Returns one page of the keys in a range, and the rest of the scan.
    fn page_of(&self, scan: &SlotScan, range: SlotRange) -> (Vec<Pair>, Option<SlotScan>) {
        let read = Read::ScanSlots(SlotScan {
            range,
            limit: Some(4_096),
            ..scan.clone()
        });
        let (keys, more) = self.answer(0, read).into_pairs().unwrap();
        let last = keys.last().filter(|_| !more.is_empty());
        let rest = last.map(|(last, _)| scan.continued_after(last).unwrap());
        (keys, rest)
    }

    fn all_in(&self, range: &SlotRange) -> Vec<Pair> {
        let suffixes = &range.suffix_from[..]..&range.suffix_to[..];
        let pairs = self.pairs.iter().filter(|(key, _)| suffixes.contains(&&key[2..]));
        Vec::from_iter(pairs.map(|(key, value)| (key.clone().into(), value.clone().into())))
    }

    pub fn count(&self, scan: &SlotScan) -> Answer {
        let counted = Counted::of_read(scan).unwrap();
        let (keys, rest) = self.page_of(scan, counted.range());
        let counts = match counted {
            Counted::HalvesByLabel { .. } => Counts::of_halves_by_label(&keys, &self.all_in(&key::labels_everywhere())),
            _ => Counts::of_keys(&keys),
        };
        Answer::Pairs {
            pairs: counts.unwrap().into_answer(),
            more: Vec::from_iter(rest.map(Read::Count)),
        }
    }

    pub fn incident_nodes(&self, halves: &SlotScan, edge_type: &str) -> Answer {
        let (keys, rest) = self.page_of(halves, halves.range.clone());
        let lists = lists_of(&keys).map(Result::unwrap);
        let own = lists.filter(|(_, own_type, _)| own_type == edge_type);
        let ids = Vec::from_iter(own.flat_map(|(node, ..)| node.number().to_be_bytes()));
        let edge_type = edge_type.to_owned();
        Answer::Pairs {
            pairs: vec![(Default::default(), ids.into())],
            more: Vec::from_iter(rest.map(|halves| Read::IncidentNodes { halves, edge_type })),
        }
    }

    pub fn search(&self, entries: &SlotScan, question: &[u8]) -> Answer {
        let question = Question::decode(question).unwrap();
        let (rule, definition) = (self.schema.rule(question.index).unwrap(), &question.definition);
        let (mut rows, mut builder) = (Rows::default(), Builder::new(definition.search_method().unwrap()));
        for (entry, value) in self.all_in(&entries.range) {
            let bytes = &self.pairs[&rule.record_of_entry(&entry, &value).unwrap()];
            let record = match definition.of_edges {
                true => RecordRef::of_edge(bytes),
                false => RecordRef::of_node(bytes),
            };
            let values = definition.indexed(&record.unwrap()).unwrap();
            let (digest, locator) = value.split_first_chunk().unwrap();
            assert_eq!(values.digest(), *digest, "an entry is outdated");
            builder.add(&mut rows, entity_of(&entry).unwrap(), *digest, locator, values);
        }
        builder.finish(&mut rows);
        let reply = rows.answer(entries.first..=entries.last, &question.hidden, &question.ask);
        Answer::Pairs {
            pairs: vec![(Default::default(), reply.unwrap().encode().into())],
            more: Vec::new(),
        }
    }
}
