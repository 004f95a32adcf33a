//! The functions that can end a path, as in `$.items.length()`.

use crate::datum::Datum;
use crate::run::apoc::json_document::Document;

pub const SUPPORTED: &str = "a step must be a key, brackets, or one of the functions length(), size(), keys(), first(), \
    last(), min(), max(), sum() and avg() at the end";

/// The error is the reason why the function has no result.
type Result<T> = std::result::Result<T, &'static str>;

#[derive(Clone, Copy)]
pub enum Function {
    Length,
    Keys,
    First,
    Last,
    /// A function of the numbers of an array, of which there is at least one.
    Aggregate(fn(&[f64]) -> f64),
}

impl Function {
    pub fn named(name: &str) -> Option<Self> {
        Some(match name {
            "length" | "size" => Function::Length,
            "keys" => Function::Keys,
            "first" => Function::First,
            "last" => Function::Last,
            "min" => Function::Aggregate(|numbers| numbers.iter().copied().fold(f64::INFINITY, f64::min)),
            "max" => Function::Aggregate(|numbers| numbers.iter().copied().fold(f64::NEG_INFINITY, f64::max)),
            "sum" => Function::Aggregate(|numbers| numbers.iter().sum()),
            "avg" => Function::Aggregate(|numbers| numbers.iter().sum::<f64>() / numbers.len() as f64),
            _ => return None,
        })
    }

    pub fn of(self, value: &Document) -> Result<Document> {
        const NEEDS_ELEMENTS: &str = "its function needs an array that is not empty";
        Ok(match (self, value) {
            (Function::Length, _) => Document::Scalar(value.length().map(Datum::of_count).unwrap_or_default()),
            (Function::Keys, Document::Object(entries)) => Document::Array(
                entries
                    .iter()
                    .map(|(key, _)| Document::Scalar(key.as_str().into()))
                    .collect(),
            ),
            (Function::Keys, _) => Document::Scalar(Datum::Null),
            (Function::First, Document::Array(elements)) => elements.first().ok_or(NEEDS_ELEMENTS)?.clone(),
            (Function::Last, Document::Array(elements)) => elements.last().ok_or(NEEDS_ELEMENTS)?.clone(),
            (Function::Aggregate(_), Document::Array(elements)) => Document::Scalar(self.of_all(elements)?),
            (Function::First | Function::Last | Function::Aggregate(_), _) => return Err(NEEDS_ELEMENTS),
        })
    }

    /// Returns one result for several values. Their length is the sum of their lengths.
    pub fn of_all(self, values: &[Document]) -> Result<Datum> {
        match self {
            Function::Length => Ok(Datum::of_count(values.iter().filter_map(Document::length).sum())),
            Function::Aggregate(aggregate) => {
                let numbers = Vec::from_iter(values.iter().filter_map(|value| match value {
                    Document::Scalar(scalar) => scalar.as_float(),
                    Document::Array(_) | Document::Object(_) => None,
                }));
                if numbers.is_empty() {
                    return Err("its function needs an array with a number");
                }
                Ok(Datum::Float(aggregate(&numbers)))
            }
            Function::Keys | Function::First | Function::Last => Err("its function cannot follow $.."),
        }
    }
}
