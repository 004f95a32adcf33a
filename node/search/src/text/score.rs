//! Scores the rows of segments by BM25, a term at a time.

use std::collections::BTreeMap;

use fixedbitset::FixedBitSet;
use fst::{Automaton, IntoStreamer, Streamer};

use super::automaton::RegexAutomaton;
use super::phrase;
use super::postings::{Field, Posting};
use super::query::{Occurrence, Pattern, Query, Term};
use super::statistics::Statistics;
use crate::best::{Best, Hit};
use crate::rows::Visible;
use crate::segment::Content;

/// These are Lucene's parameters of BM25.
const K1: f64 = 1.2;
const B: f64 = 0.75;

pub(crate) fn matches(
    visible: &[Visible],
    query: &Query,
    statistics: &Statistics,
    after: Option<&Hit>,
    limit: usize,
) -> Result<Vec<Hit>, String> {
    let mut automata = BTreeMap::new();
    query.for_each_leaf(&mut |leaf| {
        if let Query::Pattern(_, Pattern::Regex(regex)) = leaf
            && !visible.is_empty()
        {
            automata
                .entry(regex.as_str())
                .or_insert_with(|| RegexAutomaton::new(regex));
        }
    });
    let automata = automata.into_iter().map(|(regex, automaton)| Ok((regex, automaton?)));
    let automata = automata.collect::<Result<_, String>>()?;
    let mut best = Best::new(limit);
    for Visible { segment, rows } in visible {
        let Content::Texts(texts) = &segment.content else {
            continue;
        };
        let scorer = Scorer {
            fields: &texts.fields,
            rows: segment.ids.len(),
            statistics,
            automata: &automata,
        };
        let mut offer = |row: usize, score: f64| {
            // Scores have 32 bits, as in Neo4j.
            let rank = -f64::from((score as f32).min(f32::MAX));
            if rank <= best.worst_rank()
                && rows.contains(row)
                && after.is_none_or(|after| (after.rank, after.id) < (rank, segment.ids[row]))
            {
                best.offer(rank, segment, row);
            }
        };
        match scorer.words_of(query) {
            Some(words) => {
                // A later page does not want the best rows, so it can skip nothing.
                let wanted = if after.is_some() { usize::MAX } else { limit };
                scorer.score_words(&words, rows, wanted).give_all(&mut offer);
            }
            None => scorer.score(query, 1.0, &mut offer),
        }
    }
    Ok(best.into_hits())
}

/// Scores the rows of one segment, whether they are live or not.
pub(super) struct Scorer<'a> {
    fields: &'a [Field],
    pub rows: usize,
    statistics: &'a Statistics,
    automata: &'a BTreeMap<&'a str, RegexAutomaton>,
}

/// What BM25 knows about one property.
pub(super) struct Bm25<'a> {
    field: &'a Field,
    rows: f64,
    per_length: f64,
}

impl Bm25<'_> {
    pub fn idf(&self, rows_with_term: u64) -> f64 {
        let count = rows_with_term as f64;
        ((self.rows - count + 0.5) / (count + 0.5)).ln_1p()
    }

    #[inline]
    fn score(&self, weight: f64, row: usize, frequency: f64) -> f64 {
        let length = f64::from(self.field.rounded_lengths[row]);
        weight * frequency / (frequency + K1 * (1.0 - B) + self.per_length * length)
    }

    pub fn postings(&self, text: &str) -> &[Posting] {
        let term = self.field.dictionary.get(text);
        term.map_or(&[], |term| self.field.postings(term))
    }

    #[inline]
    pub fn score_posting(&self, weight: f64, posting: Posting) -> f64 {
        self.score(weight, posting.row(), posting.frequency().into())
    }

    #[inline]
    fn score_term(&self, text: &str, weight: f64, mut give: impl FnMut(usize, f64)) {
        for posting in self.postings(text) {
            give(posting.row(), self.score_posting(weight, *posting));
        }
    }
}

/// The sums of the scores of several clauses.
pub(super) struct Sums {
    pub scores: Vec<f64>,
    pub matched: FixedBitSet,
}

impl Sums {
    pub fn new(rows: usize) -> Self {
        Sums {
            scores: vec![0.0; rows],
            matched: FixedBitSet::with_capacity(rows),
        }
    }

    #[inline]
    pub fn add(&mut self, row: usize, score: f64) {
        self.scores[row] += score;
        self.matched.insert(row);
    }

    fn give_all(&self, give: &mut dyn FnMut(usize, f64)) {
        self.matched.ones().for_each(|row| give(row, self.scores[row]));
    }
}

impl Scorer<'_> {
    /// Returns none if no live row has a term in the property.
    pub fn bm25(&self, property: usize) -> Option<Bm25<'_>> {
        let counts = self
            .statistics
            .properties
            .get(&property)
            .filter(|counts| counts.rows > 0)?;
        Some(Bm25 {
            field: self.fields.get(property)?,
            rows: counts.rows as f64,
            per_length: K1 * B * counts.rows as f64 / counts.terms as f64,
        })
    }

    pub fn rows_with(&self, term: &Term) -> u64 {
        self.statistics.terms.get(term).copied().unwrap_or_default()
    }

    /// Gives each matching row once, with its score.
    fn score(&self, query: &Query, boost: f64, give: &mut dyn FnMut(usize, f64)) {
        match query {
            Query::All => (0..self.rows).for_each(|row| give(row, boost)),
            Query::Term(term) => self.score_term(term, boost, give),
            Query::Phrase { property, terms, slop } => self.score_phrase(*property, terms, *slop, boost, give),
            Query::Fuzzy(term, edits) => self.score_fuzzy(term, *edits, boost, give),
            Query::Pattern(property, pattern) => self
                .rows_fitting(*property, pattern)
                .ones()
                .for_each(|row| give(row, boost)),
            Query::Boosted(factor, inner) => self.score(inner, (boost * factor).min(f32::MAX.into()), give),
            Query::Group(clauses) => self.score_group(clauses, boost, give),
        }
    }

    #[inline]
    fn score_term(&self, term: &Term, boost: f64, give: impl FnMut(usize, f64)) {
        if let Some(bm25) = self.bm25(term.property) {
            bm25.score_term(&term.text, boost * bm25.idf(self.rows_with(term)), give);
        }
    }

    fn score_phrase(
        &self,
        property: usize,
        terms: &[(String, u32)],
        slop: u32,
        boost: f64,
        give: &mut dyn FnMut(usize, f64),
    ) {
        let Some(bm25) = self.bm25(property) else {
            return;
        };
        let idf = |(text, _): &(String, u32)| {
            let text = text.clone();
            bm25.idf(self.rows_with(&Term { property, text }))
        };
        let weight = boost * terms.iter().map(idf).sum::<f64>();
        phrase::for_each_row(bm25.field, terms, slop, |row, frequency| {
            give(row, bm25.score(weight, row, frequency))
        });
    }

    /// Each similar term has its own inverse frequency, as in Neo4j. Lucene alone would give all of them the same.
    fn score_fuzzy(&self, term: &Term, edits: u8, boost: f64, give: &mut dyn FnMut(usize, f64)) {
        let similar = self.statistics.similar.get(&(term.clone(), edits));
        let Some((bm25, similar)) = self.bm25(term.property).zip(similar) else {
            return;
        };
        let mut sums = Sums::new(self.rows);
        for (text, similar) in similar {
            let weight = boost * bm25.idf(similar.rows) * f64::from(similar.similarity.max(0.0));
            bm25.score_term(text, weight, |row, score| sums.add(row, score));
        }
        sums.give_all(give);
    }

    fn rows_fitting(&self, property: usize, pattern: &Pattern) -> FixedBitSet {
        let mut rows = FixedBitSet::with_capacity(self.rows);
        let Some(field) = self.fields.get(property) else {
            return rows;
        };
        let dictionary = &field.dictionary;
        match pattern {
            Pattern::Prefix(prefix) => {
                let automaton = fst::automaton::Str::new(prefix).starts_with();
                add_rows(field, dictionary.search(automaton), &mut rows);
            }
            Pattern::Regex(regex) => add_rows(field, dictionary.search(&self.automata[regex.as_str()]), &mut rows),
            Pattern::Range(start, end) => {
                let terms = match start {
                    Some((start, true)) => dictionary.range().ge(start),
                    Some((start, false)) => dictionary.range().gt(start),
                    None => dictionary.range(),
                };
                let terms = match end {
                    Some((end, true)) => terms.le(end),
                    Some((end, false)) => terms.lt(end),
                    None => terms,
                };
                add_rows(field, terms, &mut rows);
            }
        }
        rows
    }

    fn score_group(&self, clauses: &[(Occurrence, Query)], boost: f64, give: &mut dyn FnMut(usize, f64)) {
        let mut sums = Sums::new(self.rows);
        let mut required: Option<FixedBitSet> = None;
        let mut excluded = FixedBitSet::with_capacity(self.rows);
        for clause in clauses {
            match clause {
                // This common case avoids an indirect call for each row.
                (Occurrence::Optional, Query::Term(term)) => {
                    self.score_term(term, boost, |row, score| sums.add(row, score))
                }
                (Occurrence::Optional, query) => self.score(query, boost, &mut |row, score| sums.add(row, score)),
                (Occurrence::Excluded, query) => self.score(query, boost, &mut |row, _| excluded.insert(row)),
                (Occurrence::Required, query) => {
                    let mut rows = FixedBitSet::with_capacity(self.rows);
                    self.score(query, boost, &mut |row, score| {
                        sums.add(row, score);
                        rows.insert(row);
                    });
                    if let Some(before) = &required {
                        rows.intersect_with(before);
                    }
                    if rows.is_clear() {
                        return;
                    }
                    required = Some(rows);
                }
            }
        }
        if let Some(required) = required {
            sums.matched = required;
        }
        sums.matched.difference_with(&excluded);
        sums.give_all(give);
    }
}

fn add_rows<A: Automaton>(field: &Field, terms: fst::map::StreamBuilder<A>, rows: &mut FixedBitSet) {
    let mut terms = terms.into_stream();
    while let Some((_, term)) = terms.next() {
        field
            .postings(term)
            .iter()
            .for_each(|posting| rows.insert(posting.row()));
    }
}
