//! The functions that compare two lists of numbers.

use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result};
use crate::function::{Arguments, NativeFunction};

pub const FUNCTIONS: &[NativeFunction] = &[
    NativeFunction::strict("gds.similarity.cosine", |arguments| {
        of_vectors(arguments, |left, right| {
            product(left, right) / (product(left, left) * product(right, right)).sqrt()
        })
    }),
    NativeFunction::strict("gds.similarity.euclidean", |arguments| {
        of_vectors(arguments, |left, right| 1.0 / (1.0 + distance(left, right)))
    }),
    NativeFunction::strict("gds.similarity.euclideanDistance", |arguments| {
        of_vectors(arguments, distance)
    }),
    NativeFunction::strict("gds.similarity.pearson", |arguments| of_vectors(arguments, correlation)),
    NativeFunction::seeing_nulls("gds.similarity.jaccard", |arguments| {
        let [shared, left, right] = sizes_of_sets(arguments)?;
        let are_empty = left + right == 0.0 && !arguments.values.iter().any(Datum::is_null);
        Ok(Datum::Float(if are_empty {
            1.0
        } else {
            shared / (left + right - shared).max(1.0)
        }))
    }),
    NativeFunction::seeing_nulls("gds.similarity.overlap", |arguments| {
        let [shared, left, right] = sizes_of_sets(arguments)?;
        Ok(Datum::Float(shared / left.min(right).max(1.0)))
    }),
];

/// A null element is none.
fn numbers(list: &Datum) -> impl Iterator<Item = Result<Option<f64>>> {
    list.as_elements().iter().map(|element| match element.as_float() {
        None if !element.is_null() => Err(element.mismatch("the element of a vector", Kinds::NUMBER)),
        number => Ok(number),
    })
}

fn of_vectors(arguments: &Arguments, compare: fn(&[f64], &[f64]) -> f64) -> Result<Datum> {
    let vector = |position| numbers(arguments.get(position)).map(|number| Ok(number?.unwrap_or(0.0)));
    let left = vector(0).collect::<Result<Vec<_>>>()?;
    let right = vector(1).collect::<Result<Vec<_>>>()?;
    if left.is_empty() || left.len() != right.len() {
        return Err(ErrorKind::ProcedureFailed.error("Vectors must be non-empty and of the same size"));
    }
    Ok(Datum::Float(compare(&left, &right)))
}

fn product(left: &[f64], right: &[f64]) -> f64 {
    left.iter()
        .zip(right)
        .fold(0.0, |sum, (left, right)| sum + left * right)
}

fn distance(left: &[f64], right: &[f64]) -> f64 {
    left.iter()
        .zip(right)
        .map(|(left, right)| (left - right).powi(2))
        .sum::<f64>()
        .sqrt()
}

/// It is 0 if a vector is constant.
fn correlation(left: &[f64], right: &[f64]) -> f64 {
    let [left, right] = [left, right].map(|vector| {
        let mean = vector.iter().sum::<f64>() / vector.len() as f64;
        Vec::from_iter(vector.iter().map(|value| value - mean))
    });
    let correlation = product(&left, &right) / (product(&left, &left) * product(&right, &right)).sqrt();
    if correlation.is_nan() { 0.0 } else { correlation }
}

/// Returns the number of shared elements, and the sizes of both lists. Repeated elements count, and nulls do not.
fn sizes_of_sets(arguments: &Arguments) -> Result<[f64; 3]> {
    let sorted = |position| -> Result<Vec<f64>> {
        let mut set = numbers(arguments.get(position))
            .filter_map(Result::transpose)
            .collect::<Result<Vec<_>>>()?;
        set.sort_unstable_by(f64::total_cmp);
        Ok(set)
    };
    let left = sorted(0)?;
    let right = sorted(1)?;
    let mut others = right.iter().peekable();
    let is_shared = |own: &&f64| {
        while others.next_if(|other| other < own).is_some() {}
        others.next_if_eq(own).is_some()
    };
    Ok([left.iter().filter(is_shared).count(), left.len(), right.len()].map(|size| size as f64))
}
