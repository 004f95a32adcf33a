//! The similarity of vectors, on Neo4j's scale from 0 to 1.
//!
//! Elements and scores have 32 bits, as in Neo4j. Sums have 64 bits, so that neither tiny nor huge elements are lost.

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

/// Rounds an element of a vector to 32 bits. Returns none if it cannot be one.
pub fn vector_element(value: &Datum) -> Option<f64> {
    let rounded = value.as_float()? as f32;
    rounded.is_finite().then(|| rounded.into())
}

fn cosine(arguments: &Arguments) -> Result<Datum> {
    let (mut product, mut left_square, mut right_square) = (0.0, 0.0, 0.0);
    for_each_pair(arguments, |left, right| {
        product += left * right;
        left_square += left * left;
        right_square += right * right;
    })?;
    if left_square == 0.0 || right_square == 0.0 {
        return Err(ErrorKind::Argument.error("a vector of zeros has no direction, so it has no cosine similarity"));
    }
    let cosine = (product / (left_square.sqrt() * right_square.sqrt())).clamp(-1.0, 1.0) as f32;
    Ok(Datum::Float(((1.0 + cosine) / 2.0).into()))
}

fn euclidean(arguments: &Arguments) -> Result<Datum> {
    let mut square = 0.0;
    for_each_pair(arguments, |left, right| square += (left - right) * (left - right))?;
    Ok(Datum::Float((1.0 / (1.0 + square as f32)).into()))
}

fn for_each_pair(arguments: &Arguments, mut visit: impl FnMut(f64, f64)) -> Result<()> {
    let (left, right) = (arguments.list(0), arguments.list(1));
    let invalid = || ErrorKind::Argument.error(format!("the list is not a vector: {VECTOR_RULE}"));
    if left.is_empty() || right.is_empty() {
        return Err(invalid());
    }
    if left.len() != right.len() {
        let message = format!(
            "the vectors have different dimensions: {} and {}",
            left.len(),
            right.len()
        );
        return Err(ErrorKind::Argument.error(message));
    }
    for (left, right) in left.iter().zip(right) {
        let (left, right) = vector_element(left).zip(vector_element(right)).ok_or_else(invalid)?;
        visit(left, right);
    }
    Ok(())
}
