//! The similarity of vectors, on Neo4j's scale from 0 to 1.

use kotoba_graph::schema::Similarity;
use kotoba_search::vector::{Vector, score};

use super::{Arguments, Function};
use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result};

pub const FUNCTIONS: &[Function] = &[
    Function::new("vector.similarity.cosine", &[Kinds::LIST; 2], Kinds::FLOAT, cosine),
    Function::new(
        "vector.similarity.euclidean",
        &[Kinds::LIST; 2],
        Kinds::FLOAT,
        euclidean,
    ),
];

/// Completes the sentence "the list is not a vector: ...".
pub const VECTOR_RULE: &str = "it must have at least one element, and only numbers that are finite in 32 bits";

/// Rounds the elements of a list to 32 bits. Returns none if the list is not a vector.
pub fn vector_elements(list: &[Datum]) -> Option<Vec<f32>> {
    let rounded = |element: &Datum| element.as_float().map_or(f32::NAN, |float| float as f32);
    let elements = Vec::from_iter(list.iter().map(rounded));
    (!elements.is_empty() && elements.iter().all(|element| element.is_finite())).then_some(elements)
}

fn cosine(arguments: &Arguments) -> Result<Datum> {
    similarity_of(arguments, Similarity::Cosine)
}

fn euclidean(arguments: &Arguments) -> Result<Datum> {
    similarity_of(arguments, Similarity::Euclidean)
}

fn similarity_of(arguments: &Arguments, similarity: Similarity) -> Result<Datum> {
    let invalid = || ErrorKind::Argument.error(format!("the list is not a vector: {VECTOR_RULE}"));
    let vector = |position| {
        vector_elements(arguments.list(position))
            .map(Vector::new)
            .ok_or_else(invalid)
    };
    let (left, right) = (vector(0)?, vector(1)?);
    let lengths = (left.elements().len(), right.elements().len());
    if lengths.0 != lengths.1 {
        let message = format!("the vectors have different dimensions: {} and {}", lengths.0, lengths.1);
        return Err(ErrorKind::Argument.error(message));
    }
    if similarity == Similarity::Cosine && (left.length() == 0.0 || right.length() == 0.0) {
        return Err(ErrorKind::Argument.error("a vector of zeros has no direction, so it has no cosine similarity"));
    }
    Ok(Datum::Float(score(
        left.squared_distance(&right, similarity),
        similarity,
    )))
}
