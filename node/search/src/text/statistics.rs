//! The counts that BM25 needs, over live rows only. Those of disjoint sets of rows add up.

use std::collections::BTreeMap;

use fixedbitset::FixedBitSet;
use fst::{IntoStreamer, Streamer};
use serde::{Deserialize, Serialize};

use super::automaton::within_edits;
use super::postings::Field;
use super::query::{Query, Term};
use crate::rows::Visible;
use crate::segment::Content;

/// A fuzzy term stands for at most so many terms.
const MAX_SIMILAR_TERMS: usize = 50;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Statistics {
    pub(super) properties: BTreeMap<usize, PropertyCounts>,
    /// This has the number of rows that contain each term.
    pub(super) terms: BTreeMap<Term, u64>,
    /// This has the terms that each fuzzy term with its number of edits stands for.
    pub(super) similar: BTreeMap<(Term, u8), BTreeMap<String, Similar>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct PropertyCounts {
    /// Only rows with a term in the property count.
    pub rows: u64,
    pub terms: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Similar {
    /// This is 1 for the word itself, and can be negative for short words.
    pub similarity: f32,
    pub rows: u64,
}

impl PropertyCounts {
    fn of(lengths: impl Iterator<Item = u32>) -> Self {
        lengths.fold(PropertyCounts::default(), |counts, length| PropertyCounts {
            rows: counts.rows + u64::from(length > 0),
            terms: counts.terms + u64::from(length),
        })
    }
}

impl Statistics {
    pub fn add(&mut self, other: Statistics) {
        for (property, counts) in other.properties {
            let own = self.properties.entry(property).or_default();
            own.rows += counts.rows;
            own.terms += counts.terms;
        }
        for (term, rows) in other.terms {
            *self.terms.entry(term).or_default() += rows;
        }
        for (fuzzy, found) in other.similar {
            add_similar(self.similar.entry(fuzzy).or_default(), found);
        }
    }
}

/// Keeps the most similar terms. A term that is dropped here cannot be among the best of a larger set of rows.
fn add_similar(all: &mut BTreeMap<String, Similar>, found: impl IntoIterator<Item = (String, Similar)>) {
    for (term, similar) in found {
        all.entry(term)
            .and_modify(|own| own.rows += similar.rows)
            .or_insert(similar);
    }
    if all.len() > MAX_SIMILAR_TERMS {
        let mut ranked = Vec::from_iter(std::mem::take(all));
        ranked.sort_by(|one, other| other.1.similarity.total_cmp(&one.1.similarity));
        all.extend(ranked.into_iter().take(MAX_SIMILAR_TERMS));
    }
}

/// One property of one segment.
struct Counted<'a> {
    field: &'a Field,
    rows: &'a FixedBitSet,
    are_all_live: bool,
}

impl Counted<'_> {
    fn rows_with(&self, term: u64) -> u64 {
        let postings = self.field.postings(term);
        if self.are_all_live {
            return postings.len() as u64;
        }
        postings
            .iter()
            .filter(|posting| self.rows.contains(posting.row()))
            .count() as u64
    }
}

pub(crate) fn statistics(visible: &[Visible], query: &Query) -> Statistics {
    let mut statistics = Statistics::default();
    query.for_each_leaf(&mut |leaf| match leaf {
        Query::Term(term) => drop(statistics.terms.insert(term.clone(), 0)),
        Query::Phrase { property, terms, .. } => {
            let term = |(text, _): &(String, u32)| Term {
                property: *property,
                text: text.clone(),
            };
            statistics.terms.extend(terms.iter().map(|text| (term(text), 0)));
        }
        Query::Fuzzy(term, edits) => drop(statistics.similar.insert((term.clone(), *edits), BTreeMap::new())),
        _ => {}
    });

    let mut by_property = BTreeMap::<usize, Vec<Counted>>::new();
    for Visible { segment, rows } in visible {
        let Content::Texts(texts) = &segment.content else {
            continue;
        };
        let are_all_live = rows.is_full();
        for (property, field) in texts.fields.iter().enumerate() {
            let counts = statistics.properties.entry(property).or_default();
            // Few rows are dead, and a sum over all rows is fast.
            let (all, dead) = (
                field.lengths.iter().copied(),
                rows.zeroes().map(|row| field.lengths[row]),
            );
            let (all, dead) = (PropertyCounts::of(all), PropertyCounts::of(dead));
            counts.rows += all.rows - dead.rows;
            counts.terms += all.terms - dead.terms;
            by_property.entry(property).or_default().push(Counted {
                field,
                rows,
                are_all_live,
            });
        }
    }

    let segments_of = |term: &Term| by_property.get(&term.property).into_iter().flatten();
    for (term, rows) in &mut statistics.terms {
        let rows_in = |counted: &Counted| Some(counted.rows_with(counted.field.dictionary.get(&term.text)?));
        *rows = segments_of(term).filter_map(rows_in).sum();
    }
    for ((term, edits), all) in statistics.similar.iter_mut().filter(|_| !visible.is_empty()) {
        let automaton = within_edits(&term.text, *edits);
        for counted in segments_of(term) {
            add_similar(all, similar_terms(counted, &term.text, &automaton));
        }
    }
    statistics
}

fn similar_terms(counted: &Counted, word: &str, automaton: &levenshtein_automata::DFA) -> Vec<(String, Similar)> {
    let mut found = Vec::new();
    let mut stream = counted.field.dictionary.search_with_state(automaton).into_stream();
    while let Some((text, term, state)) = stream.next() {
        let (text, rows) = (String::from_utf8_lossy(text), counted.rows_with(term));
        let shorter = word.chars().count().min(text.chars().count()).max(1);
        let similarity = 1.0 - f32::from(automaton.distance(state).to_u8()) / shorter as f32;
        if rows > 0 {
            found.push((text.into_owned(), Similar { similarity, rows }));
        }
    }
    found
}
