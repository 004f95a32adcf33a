//! Answers the reads that a partition derives from many keys, for a [`Memory`].

use kotoba_graph::count::{Counts, Incidence};
use kotoba_graph::key::index::entity_of;
use kotoba_graph::key::{self, SlotRange};
use kotoba_graph::read::{Answer, Pair, Read, SlotScan, edge_of_half};
use kotoba_graph::record::RecordRef;
use kotoba_search::{Builder, Question, Rows};

use crate::memory::Memory;

impl Memory {
    fn all_in(&self, range: &SlotRange) -> Vec<Pair> {
        let suffixes = &range.suffix_from[..]..&range.suffix_to[..];
        let pairs = self.pairs.iter().filter(|(key, _)| suffixes.contains(&&key[2..]));
        Vec::from_iter(pairs.map(|(key, value)| (key.clone().into(), value.clone().into())))
    }

    pub fn count(&self, scan: &SlotScan) -> Answer {
        let (keys, more) = self.answer(0, Read::ScanSlots(scan.clone())).into_pairs().unwrap();
        let rest = keys.last().filter(|_| !more.is_empty());
        Answer::Pairs {
            more: Vec::from_iter(rest.map(|(last, _)| Read::Count(scan.continued_after(last).unwrap()))),
            pairs: Counts::of_keys(&keys).unwrap().into_answer(),
        }
    }

    pub fn incident_nodes(&self, scan: &SlotScan, question: &Incidence) -> Answer {
        let edges = self.all_in(&question.halves());
        let locators = edges.iter().map(|(half, _)| edge_of_half(half).unwrap().1);
        let nodes = locators
            .filter(|locator| locator.edge_type == question.edge_type)
            .map(|locator| {
                if question.is_out {
                    locator.source
                } else {
                    locator.target
                }
            })
            .filter(|node| (scan.first..=scan.last).contains(&node.slot()));
        let value = match &question.counted_label {
            Some(label) => {
                let count = nodes
                    .filter(|node| self.pairs.contains_key(&key::label(label, *node)))
                    .count();
                (count as u64).to_be_bytes().to_vec()
            }
            None => Vec::from_iter(nodes.flat_map(|node| node.number().to_be_bytes())),
        };
        Answer::Pairs {
            pairs: vec![(Default::default(), value.into())],
            more: Vec::new(),
        }
    }

    pub fn search(&self, entries: &SlotScan, question: &[u8]) -> Answer {
        let question = Question::decode(question).unwrap();
        let (rule, definition) = (self.schema.rule(question.index).unwrap(), &question.definition);
        let mut rows = Rows::default();
        let mut builder = Builder::new(definition.search_method().unwrap()).with_options_of(definition);
        for (entry, value) in self.all_in(&entries.range) {
            let bytes = &self.whole(&rule.record_of_entry(&entry, &value).unwrap()).unwrap();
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
