//! Scores a query of plain words, which is the usual kind, without reading most postings of its common words.
//!
//! The rare words come first. Once the remaining words cannot lift an unseen row among the best, they are looked up only for
//! the rows that still have a chance. This method is known as MaxScore.

use fixedbitset::FixedBitSet;

use super::query::{Occurrence, Query, Term};
use super::score::{Scorer, Sums};

/// Shorter postings are read sooner than the rows without a chance are found.
const MIN_POSTINGS_TO_SKIP: usize = 64;
/// Scores are rounded to 32 bits, so a row that is this close to the best ones may still tie with them.
const TOLERANCE: f64 = 1e-6;

/// A term, whose score in any row is below its weight.
pub(super) struct Word<'a> {
    term: &'a Term,
    weight: f64,
}

impl Scorer<'_> {
    /// Returns the words of a query by descending weight, or none if the query is more than a list of words.
    pub(super) fn words_of<'q>(&self, query: &'q Query) -> Option<Vec<Word<'q>>> {
        let Query::Group(clauses) = query else {
            return None;
        };
        let mut words = Vec::new();
        for clause in clauses {
            let (Occurrence::Optional, Query::Term(term)) = clause else {
                return None;
            };
            let weight = self.bm25(term.property).map(|bm25| bm25.idf(self.rows_with(term)));
            words.extend(weight.map(|weight| Word { term, weight }));
        }
        words.sort_by(|one, other| other.weight.total_cmp(&one.weight));
        Some(words)
    }

    /// Sums the scores of at least the best `limit` visible rows.
    pub(super) fn score_words(&self, words: &[Word], visible: &FixedBitSet, limit: usize) -> Sums {
        let mut sums = Sums::new(self.rows);
        let (mut added, mut remaining) = (0.0, words.iter().map(|word| word.weight).sum::<f64>());
        let mut takes_new_rows = true;
        for Word { term, weight } in words {
            let Some(bm25) = self.bm25(term.property) else {
                continue;
            };
            let postings = bm25.postings(&term.text);
            if postings.len() >= MIN_POSTINGS_TO_SKIP && remaining < added {
                takes_new_rows &= !drop_rows_without_chance(&mut sums, visible, limit, remaining);
            }
            if takes_new_rows {
                for posting in postings {
                    sums.add(posting.row(), bm25.score_posting(*weight, *posting));
                }
            } else {
                for row in sums.matched.ones() {
                    if let Ok(position) = postings.binary_search_by_key(&row, |posting| posting.row()) {
                        sums.scores[row] += bm25.score_posting(*weight, postings[position]);
                    }
                }
            }
            added += weight;
            remaining -= weight;
        }
        sums
    }
}

/// Does nothing and returns false if a row without any score so far still has a chance.
fn drop_rows_without_chance(sums: &mut Sums, visible: &FixedBitSet, limit: usize, remaining: f64) -> bool {
    let mut scores = Vec::from_iter(sums.matched.intersection(visible).map(|row| sums.scores[row]));
    if scores.len() < limit {
        return false;
    }
    let (_, last_of_best, _) = scores.select_nth_unstable_by(limit.max(1) - 1, |one, other| other.total_cmp(one));
    let needed = *last_of_best * (1.0 - TOLERANCE) - remaining;
    if needed > 0.0 {
        let mut kept = FixedBitSet::with_capacity(visible.len());
        kept.extend(
            sums.matched
                .intersection(visible)
                .filter(|row| sums.scores[*row] >= needed),
        );
        sums.matched = kept;
    }
    needed > 0.0
}

#[cfg(test)]
mod tests {
    use kotoba_graph::id::{EntityId, Slot};
    use kotoba_graph::schema::{Analyzer, Indexed, Method};
    use rand::rngs::StdRng;
    use rand::{Rng, SeedableRng};

    use crate::text::{matches, parse, statistics};
    use crate::{Builder, Hit, Rows};

    #[test]
    fn the_best_rows_are_those_of_a_search_that_skips_nothing() {
        let mut random = StdRng::seed_from_u64(1);
        let mut text = |most: usize| {
            let count = random.random_range(2..most);
            Vec::from_iter((0..count).map(|_| format!("w{}", 300_f64.powf(random.random()) as u32))).join(" ")
        };
        let ids = Vec::from_iter((0..2_000).map(|sequence| EntityId::for_node_in(Slot::FIRST, sequence)));
        let (mut rows, mut builder) = (Rows::default(), Builder::new(Method::Text(Analyzer::Standard)));
        for id in &ids {
            builder.add(&mut rows, *id, [0; 16], &[], Indexed::Text(vec![vec![&text(30)]]));
        }
        builder.finish(&mut rows);
        let hidden = Vec::from_iter(ids.into_iter().step_by(3));
        let visible = rows.visible(&(Slot::FIRST..=Slot::LAST), &hidden);
        for limit in [1, 3, 10, 100].repeat(50) {
            let query = parse(&text(9), &["text".to_owned()], Analyzer::Standard).unwrap();
            let statistics = statistics(&visible, &query);
            let [best, mut all] = [limit, 9_999].map(|limit| {
                let mut hits = matches(&visible, &query, &statistics, None, limit).unwrap();
                hits.sort_by(Hit::compare);
                hits
            });
            all.truncate(limit);
            assert_eq!(best, all, "{query:?}");
        }
    }
}
