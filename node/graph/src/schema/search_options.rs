//! The `indexConfig` of a vector or full-text index, in Neo4j's words.

use std::collections::BTreeMap;

use super::Language;
use super::search::{Analyzer, MAX_DIMENSIONS, Method, Quantization, Search, Similarity, StoredOption};
use crate::limits::shortened;
use crate::value::{Properties, Value};

const DIMENSIONS: &str = "vector.dimensions";
const SIMILARITY: &str = "vector.similarity_function";
const IS_QUANTIZED: &str = "vector.quantization.enabled";
const QUANTIZATION: &str = "vector.quantization.type";
const EXPANSION_FACTOR: &str = "vector.default_search_expansion_factor";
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
    pub(super) const OF_LEVEL_4: [Analyzer; 11] = [
        Analyzer::Stop,
        Analyzer::UnicodeWhitespace,
        Analyzer::Classic,
        Analyzer::Email,
        Analyzer::Url,
        Analyzer::UrlOrEmail,
        Analyzer::Arabic,
        Analyzer::Hindi,
        Analyzer::Indonesian,
        Analyzer::Persian,
        Analyzer::Thai,
    ];

    pub fn all() -> impl Iterator<Item = Analyzer> {
        let of_level_3 = Language::ALL.map(Analyzer::Of);
        Self::OF_LEVEL_2.into_iter().chain(of_level_3).chain(Self::OF_LEVEL_4)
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
            Analyzer::Stop => "stop",
            Analyzer::UnicodeWhitespace => "unicode_whitespace",
            Analyzer::Classic => "classic",
            Analyzer::Email => "email",
            Analyzer::Url => "url",
            Analyzer::UrlOrEmail => "url_or_email",
            Analyzer::Arabic => "arabic",
            Analyzer::Hindi => "hindi",
            Analyzer::Indonesian => "indonesian",
            Analyzer::Persian => "persian",
            Analyzer::Thai => "thai",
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

impl Quantization {
    fn name(self) -> &'static str {
        match self {
            Quantization::None => "NONE",
            Quantization::Scalar => "SCALAR",
            Quantization::Binary => "BINARY",
        }
    }

    fn named(name: &str) -> Option<Self> {
        let all = [Quantization::None, Quantization::Scalar, Quantization::Binary];
        all.into_iter().find(|known| known.name().eq_ignore_ascii_case(name))
    }
}

impl Search {
    pub fn of_vectors() -> Self {
        let method = Method::Vector {
            dimensions: None,
            similarity: Similarity::Cosine,
        };
        let options = [
            ("vector.hnsw.ef_construction", StoredOption::Integer(100)),
            ("vector.hnsw.m", StoredOption::Integer(16)),
            (IS_QUANTIZED, StoredOption::Boolean(true)),
        ];
        Self::new(method, &options)
    }

    pub fn of_texts() -> Self {
        let options = [("fulltext.eventually_consistent", StoredOption::Boolean(false))];
        Self::new(Method::Text(Analyzer::StandardNoStopWords), &options)
    }

    fn new(method: Method, options: &[(&str, StoredOption)]) -> Self {
        let owned = options.iter().map(|(name, value)| ((*name).to_owned(), *value));
        Search {
            more_labels: Vec::new(),
            method,
            options: owned.collect(),
        }
    }

    pub fn is_of_vectors(&self) -> bool {
        matches!(self.method, Method::Vector { .. })
    }

    /// `vector.quantization.enabled` is not consulted, because an upgrade must not multiply the memory of an index.
    pub fn quantization(&self) -> Quantization {
        match self.options.get(QUANTIZATION) {
            Some(StoredOption::Quantization(quantization)) => *quantization,
            _ => Quantization::default(),
        }
    }

    /// A search looks for so many times as many neighbours as it returns.
    pub fn expansion_factor(&self) -> f64 {
        match self.options.get(EXPANSION_FACTOR) {
            Some(StoredOption::Float(bits)) => f64::from_bits(*bits),
            _ => 1.0,
        }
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
            (Method::Vector { .. }, QUANTIZATION) => {
                let named = text.and_then(Quantization::named);
                let quantization = named.ok_or_else(|| must_be("'none', 'scalar' or 'binary'"))?;
                self.options
                    .insert(name.to_owned(), StoredOption::Quantization(quantization));
                self.configure(IS_QUANTIZED, &(quantization != Quantization::None).into())?;
            }
            (Method::Vector { .. }, EXPANSION_FACTOR) => {
                let factor = match *value {
                    Value::Integer(factor @ 1..=10_000) => factor as f64,
                    Value::Float(factor @ 1.0..=10_000.0) => factor,
                    _ => return Err(must_be("a number from 1 to 10,000")),
                };
                self.options
                    .insert(name.to_owned(), StoredOption::Float(factor.to_bits()));
            }
            (Method::Text(analyzer), ANALYZER) => {
                *analyzer = Analyzer::named(text.ok_or_else(|| must_be("a string"))?)?
            }
            _ => match (self.options.get_mut(name), value) {
                (Some(StoredOption::Boolean(option)), Value::Boolean(value)) => *option = *value,
                (Some(StoredOption::Integer(option)), Value::Integer(value)) => *option = *value,
                (Some(StoredOption::Boolean(_)), _) => return Err(must_be("true or false")),
                (Some(StoredOption::Integer(_)), _) => return Err(must_be("an integer")),
                _ => {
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
        for (name, option) in &self.options {
            let value = match *option {
                StoredOption::Boolean(boolean) => Value::Boolean(boolean),
                StoredOption::Integer(integer) => Value::Integer(integer),
                StoredOption::Float(bits) => Value::Float(f64::from_bits(bits)),
                StoredOption::Quantization(quantization) => quantization.name().into(),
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
