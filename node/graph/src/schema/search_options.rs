//! The `indexConfig` of a vector or full-text index, in Neo4j's words.

use std::collections::BTreeMap;

use super::Language;
use super::search::{Analyzer, MAX_DIMENSIONS, Method, Search, Similarity, UnusedOption};
use crate::limits::shortened;
use crate::value::{Properties, Value};

const DIMENSIONS: &str = "vector.dimensions";
const SIMILARITY: &str = "vector.similarity_function";
const QUANTIZATION: &str = "vector.quantization.enabled";
const ANALYZER: &str = "fulltext.analyzer";

impl Analyzer {
    const OF_LEVEL_2: [Analyzer; 8] = [
        Analyzer::StandardNoStopWords,
        Analyzer::Standard,
        Analyzer::StandardFolding,
        Analyzer::English,
        Analyzer::Cjk,
        Analyzer::Simple,
        Analyzer::Whitespace,
        Analyzer::Keyword,
    ];

    pub fn all() -> impl Iterator<Item = Analyzer> {
        Self::OF_LEVEL_2.into_iter().chain(Language::ALL.map(Analyzer::Of))
    }

    pub fn name(self) -> &'static str {
        match self {
            Analyzer::StandardNoStopWords => "standard-no-stop-words",
            Analyzer::Standard => "standard",
            Analyzer::StandardFolding => "standard-folding",
            Analyzer::English => "english",
            Analyzer::Cjk => "cjk",
            Analyzer::Simple => "simple",
            Analyzer::Whitespace => "whitespace",
            Analyzer::Keyword => "keyword",
            Analyzer::Of(language) => language.name(),
        }
    }

    /// The error lists the analyzers that exist.
    pub fn named(name: &str) -> Result<Self, String> {
        let found = Self::all().find(|analyzer| analyzer.name() == name);
        found.ok_or_else(|| {
            let names = Vec::from_iter(Self::all().map(Analyzer::name)).join(", ");
            format!("there is no analyzer {:?}: use one of {names}", shortened(name))
        })
    }
}

impl Similarity {
    fn name(self) -> &'static str {
        match self {
            Similarity::Cosine => "COSINE",
            Similarity::Euclidean => "EUCLIDEAN",
        }
    }

    fn named(name: &str) -> Option<Self> {
        let all = [Similarity::Cosine, Similarity::Euclidean];
        all.into_iter().find(|known| known.name().eq_ignore_ascii_case(name))
    }
}

impl Search {
    pub fn of_vectors() -> Self {
        let method = Method::Vector {
            dimensions: None,
            similarity: Similarity::Cosine,
        };
        let unused_options = [
            ("vector.hnsw.ef_construction", UnusedOption::Integer(100)),
            ("vector.hnsw.m", UnusedOption::Integer(16)),
            (QUANTIZATION, UnusedOption::Boolean(true)),
        ];
        Self::new(method, &unused_options)
    }

    pub fn of_texts() -> Self {
        let unused_options = [("fulltext.eventually_consistent", UnusedOption::Boolean(false))];
        Self::new(Method::Text(Analyzer::StandardNoStopWords), &unused_options)
    }

    fn new(method: Method, unused_options: &[(&str, UnusedOption)]) -> Self {
        let owned = unused_options.iter().map(|(name, value)| ((*name).to_owned(), *value));
        Search {
            more_labels: Vec::new(),
            method,
            unused_options: owned.collect(),
        }
    }

    pub fn is_of_vectors(&self) -> bool {
        matches!(self.method, Method::Vector { .. })
    }

    /// Sets one option. The error says what is allowed.
    pub fn configure(&mut self, name: &str, value: &Value) -> Result<(), String> {
        let must_be = |what: &str| format!("`{name}` must be {what}");
        let text = match value {
            Value::String(text) => Some(text.as_str()),
            _ => None,
        };
        match (&mut self.method, name) {
            (Method::Vector { dimensions, .. }, DIMENSIONS) => match *value {
                Value::Integer(count) if (1..=MAX_DIMENSIONS.into()).contains(&count) => {
                    *dimensions = u16::try_from(count).ok();
                }
                _ => return Err(must_be(&format!("an integer from 1 to {MAX_DIMENSIONS}"))),
            },
            (Method::Vector { similarity, .. }, SIMILARITY) => {
                let named = text.and_then(Similarity::named);
                *similarity = named.ok_or_else(|| must_be("'cosine' or 'euclidean'"))?;
            }
            // These two tune Neo4j's kind of index. They are checked, and have no effect here.
            (Method::Vector { .. }, "vector.quantization.type") => match text.map(str::to_lowercase).as_deref() {
                Some("none") => self.configure(QUANTIZATION, &false.into())?,
                Some("scalar" | "binary") => self.configure(QUANTIZATION, &true.into())?,
                _ => return Err(must_be("'none', 'scalar' or 'binary'")),
            },
            (Method::Vector { .. }, "vector.default_search_expansion_factor") => {
                if !matches!(value, Value::Integer(1..=10_000) | Value::Float(1.0..=10_000.0)) {
                    return Err(must_be("a number from 1 to 10,000"));
                }
            }
            (Method::Text(analyzer), ANALYZER) => {
                *analyzer = Analyzer::named(text.ok_or_else(|| must_be("a string"))?)?
            }
            _ => match (self.unused_options.get_mut(name), value) {
                (Some(UnusedOption::Boolean(option)), Value::Boolean(value)) => *option = *value,
                (Some(UnusedOption::Integer(option)), Value::Integer(value)) => *option = *value,
                (Some(UnusedOption::Boolean(_)), _) => return Err(must_be("true or false")),
                (Some(UnusedOption::Integer(_)), _) => return Err(must_be("an integer")),
                (None, _) => {
                    let known = match self.method {
                        Method::Vector { .. } => format!("`{DIMENSIONS}` or `{SIMILARITY}`"),
                        Method::Text(_) | Method::Substrings => format!("`{ANALYZER}`"),
                    };
                    return Err(format!("this index has no option `{}`: use {known}", shortened(name)));
                }
            },
        }
        Ok(())
    }

    /// Returns all options, including those that have their defaults.
    pub fn config(&self) -> Properties {
        let mut config = BTreeMap::new();
        for (name, option) in &self.unused_options {
            let value = match *option {
                UnusedOption::Boolean(boolean) => Value::Boolean(boolean),
                UnusedOption::Integer(integer) => Value::Integer(integer),
            };
            config.insert(name.clone(), value);
        }
        match self.method {
            Method::Vector { dimensions, similarity } => {
                config.extend(dimensions.map(|count| (DIMENSIONS.to_owned(), Value::Integer(count.into()))));
                config.insert(SIMILARITY.to_owned(), similarity.name().into());
            }
            Method::Text(analyzer) => drop(config.insert(ANALYZER.to_owned(), analyzer.name().into())),
            Method::Substrings => {}
        }
        config
    }
}
