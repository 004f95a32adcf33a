//! A naive evaluator of searches. It scores every record, and shares no code with the product.

use rand::Rng;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

const WORDS: [&str; 12] = [
    "ant", "anchor", "angle", "bee", "bell", "cat", "cart", "dog", "dune", "eel", "fox", "fog",
];
pub const DIMENSIONS: usize = 4;

#[derive(Debug)]
pub struct Document {
    pub key: i64,
    /// These are the title and the body.
    pub texts: [Vec<String>; 2],
    pub vector: Option<Vec<f64>>,
    pub tenant: Option<i64>,
}

#[derive(Debug)]
pub enum Query {
    /// A single word is a phrase too.
    Phrase(Option<usize>, Vec<&'static str>),
    Prefix(&'static str),
    Boosted(Box<Query>, u32),
    /// Each clause comes with `+`, `-` or nothing.
    Group(Vec<(&'static str, Query)>),
}

/// Earlier words are more common.
pub fn random_words(random: &mut StdRng, count: usize) -> Vec<&'static str> {
    let mut word = || {
        WORDS[random
            .random_range(0..WORDS.len())
            .min(random.random_range(0..WORDS.len()))]
    };
    (0..count).map(|_| word()).collect()
}

pub fn random_vector(random: &mut StdRng) -> Vec<f64> {
    (0..DIMENSIONS)
        .map(|_| random.random_range(-1.0_f32..1.0).into())
        .collect()
}

impl Query {
    pub fn random(random: &mut StdRng, depth: usize) -> Query {
        let field = [None, None, Some(0), Some(1)].choose(random).copied().flatten();
        match random.random_range(if depth == 0 { 0..5 } else { 2..9 }) {
            0..3 => Query::Phrase(field, random_words(random, 1)),
            3 => Query::Phrase(field, random_words(random, 2)),
            4 => Query::Prefix(["an", "be", "fo", "z"].choose(random).unwrap()),
            5 => Query::Boosted(Box::new(Query::random(random, depth - 1)), random.random_range(2..5)),
            _ => {
                let count = random.random_range(1..5);
                let clause = |_| {
                    (
                        *["", "", "", "+", "-"].choose(random).unwrap(),
                        Query::random(random, depth - 1),
                    )
                };
                Query::Group((0..count).map(clause).collect())
            }
        }
    }

    pub fn text(&self) -> String {
        match self {
            Query::Phrase(field, words) => {
                let field = field.map_or("", |field| ["title:", "body:"][field]);
                match words[..] {
                    [word] => format!("{field}{word}"),
                    _ => format!("{field}\"{}\"", words.join(" ")),
                }
            }
            Query::Prefix(prefix) => format!("{prefix}*"),
            Query::Boosted(query, factor) => format!("({})^{factor}", query.text()),
            Query::Group(clauses) => {
                let clauses = clauses.iter().map(|(sign, query)| format!("{sign}{}", query.text()));
                format!("({})", Vec::from_iter(clauses).join(" "))
            }
        }
    }

    /// Returns a score for each document that matches.
    pub fn scores(&self, all: &[Document]) -> Vec<Option<f64>> {
        let sum = |one: Option<f64>, other: Option<f64>| one.map_or(other, |one| Some(one + other.unwrap_or(0.0)));
        let rows = 0..all.len();
        match self {
            Query::Phrase(Some(field), words) => bm25(all, *field, words),
            Query::Phrase(None, words) => {
                let [title, body] = [0, 1].map(|field| bm25(all, field, words));
                rows.map(|row| sum(title[row], body[row])).collect()
            }
            Query::Prefix(prefix) => {
                let in_text = |text: &Vec<String>| text.iter().any(|word| word.starts_with(prefix)).then_some(1.0);
                rows.map(|row| all[row].texts.iter().map(in_text).fold(None, sum))
                    .collect()
            }
            Query::Boosted(query, factor) => {
                let scores = query.scores(all).into_iter();
                scores.map(|score| Some(score? * f64::from(*factor))).collect()
            }
            Query::Group(clauses) => {
                let scored = Vec::from_iter(clauses.iter().map(|(sign, query)| (*sign, query.scores(all))));
                let score_of = |row: usize| {
                    let mut total = None;
                    for (sign, scores) in &scored {
                        match (*sign, scores[row]) {
                            ("+", None) | ("-", Some(_)) => return None,
                            (_, score) => total = sum(total, score),
                        }
                    }
                    total
                };
                rows.map(score_of).collect()
            }
        }
    }
}

fn bm25(all: &[Document], field: usize, phrase: &[&str]) -> Vec<Option<f64>> {
    let texts = || all.iter().map(|document| &document.texts[field]);
    let count = texts().filter(|text| !text.is_empty()).count() as f64;
    let average = texts().map(Vec::len).sum::<usize>() as f64 / count;
    let idf = |word: &&str| {
        let with_word = texts().filter(|text| text.iter().any(|own| own == word)).count() as f64;
        (1.0 + (count - with_word + 0.5) / (with_word + 0.5)).ln()
    };
    let weight: f64 = phrase.iter().map(idf).sum();
    let score = |text: &Vec<String>| {
        let frequency = text.windows(phrase.len()).filter(|window| *window == phrase).count() as f64;
        // From 40 to 55 words, Lucene keeps only even lengths.
        assert!(text.len() < 56);
        let length = if text.len() < 40 {
            text.len()
        } else {
            text.len() / 2 * 2
        };
        let norm = 1.2 * (0.25 + 0.75 * length as f64 / average);
        (frequency > 0.0).then(|| weight * frequency / (frequency + norm))
    };
    texts().map(score).collect()
}

pub fn cosine_score(one: &[f64], other: &[f64]) -> f64 {
    let product = |one: &[f64], other: &[f64]| one.iter().zip(other).map(|(x, y)| x * y).sum::<f64>();
    (1.0 + product(one, other) / (product(one, one) * product(other, other)).sqrt()) / 2.0
}
