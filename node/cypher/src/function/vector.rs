//! Functions of vectors. Similarities are on Neo4j's scale from 0 to 1.

use kotoba_graph::schema::Similarity;
use kotoba_graph::value::{self, CoordinateType, InvalidVector, Value};
use kotoba_search::vector::{Vector, score};

use super::{Arguments, Function};
use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result};

pub const DISTANCE_METRICS: &[&str] = &[
    "EUCLIDEAN",
    "EUCLIDEAN_SQUARED",
    "MANHATTAN",
    "COSINE",
    "DOT",
    "HAMMING",
];
pub const NORM_METRICS: &[&str] = &["EUCLIDEAN", "MANHATTAN"];

/// The parser has checked the names of types and metrics, and passes them as strings.
pub const FUNCTIONS: &[Function] = &[
    Function::new(
        "vector",
        &[Kinds::LIST.or(Kinds::STRING), Kinds::INTEGER, Kinds::STRING],
        Kinds::VECTOR,
        construct,
    ),
    Function::new(
        "vector_distance",
        &[Kinds::VECTOR, Kinds::VECTOR, Kinds::STRING],
        Kinds::FLOAT,
        |a| distance(&rounded(a.get(0)), &rounded(a.get(1)), a.text(2)),
    ),
    Function::new("vector_norm", &[Kinds::VECTOR, Kinds::STRING], Kinds::FLOAT, |a| {
        let elements = rounded(a.get(0));
        distance(&elements, &vec![0.0; elements.len()], a.text(1))
    }),
    Function::new(
        "vector.similarity.cosine",
        &[Kinds::LIST.or(Kinds::VECTOR); 2],
        Kinds::FLOAT,
        cosine,
    ),
    Function::new(
        "vector.similarity.euclidean",
        &[Kinds::LIST.or(Kinds::VECTOR); 2],
        Kinds::FLOAT,
        euclidean,
    ),
];

/// Completes the sentence "the list is not a vector: ...".
pub const VECTOR_RULE: &str = "it must have at least one element, and only numbers that are finite in 32 bits";

fn construct(arguments: &Arguments) -> Result<Datum> {
    let coordinate_type = CoordinateType::named(arguments.text(2)).expect("the parser has checked the name");
    let made = match arguments.get(0).as_str().map(str::trim) {
        Some(text) => {
            let inside = text.strip_prefix('[').and_then(|text| text.strip_suffix(']'));
            value::Vector::of_texts(coordinate_type, inside.unwrap_or_default().split(','))
        }
        None => {
            let numbers = arguments
                .list(0)
                .iter()
                .map(|number| number.to_value().unwrap_or(Value::Null));
            value::Vector::of_numbers(coordinate_type, numbers)
        }
    };
    let vector = made.map_err(|invalid| {
        let kind = match invalid {
            InvalidVector::Dimensions | InvalidVector::NotFinite => ErrorKind::Argument,
            InvalidVector::NotNumber => ErrorKind::Type,
            InvalidVector::OutOfRange(_) => ErrorKind::Arithmetic,
        };
        kind.error(invalid.to_string())
    })?;
    let wanted = arguments.integer(1);
    if vector.dimensions() as i64 != wanted {
        let message = format!(
            "InvalidArgumentType: the vector has {} coordinates instead of {wanted}",
            vector.dimensions()
        );
        return Err(ErrorKind::Type.error(message));
    }
    Ok(Value::Vector(vector).into())
}

fn check_dimensions(left: &[f32], right: &[f32]) -> Result<()> {
    if left.len() == right.len() {
        return Ok(());
    }
    let message = format!(
        "the vectors have different dimensions: {} and {}",
        left.len(),
        right.len()
    );
    Err(ErrorKind::Argument.error(message))
}

fn distance(left: &[f32], right: &[f32], metric: &str) -> Result<Datum> {
    check_dimensions(left, right)?;
    let sum = |term: fn(f32, f32) -> f32| left.iter().zip(right).map(|(x, y)| term(*x, *y)).sum::<f32>();
    let distance = match metric {
        "EUCLIDEAN" => sum(|x, y| (x - y) * (x - y)).sqrt(),
        "EUCLIDEAN_SQUARED" => sum(|x, y| (x - y) * (x - y)),
        "MANHATTAN" => sum(|x, y| (x - y).abs()),
        "COSINE" => {
            1.0 - sum(|x, y| x * y) / (f64::from(sum(|x, _| x * x)) * f64::from(sum(|_, y| y * y))).sqrt() as f32
        }
        "DOT" => -sum(|x, y| x * y),
        "HAMMING" => sum(|x, y| f32::from(x != y)),
        _ => unreachable!("the parser has checked the metric"),
    };
    Ok(Datum::Float(distance.into()))
}

/// An element that is not a number becomes NaN.
fn rounded(value: &Datum) -> Vec<f32> {
    let of_element = |element: &Datum| element.as_float().map_or(f32::NAN, |float| float as f32);
    match value.as_vector() {
        Some(vector) => vector.floats().map(|float| float as f32).collect(),
        None => value.as_elements().iter().map(of_element).collect(),
    }
}

/// Rounds the elements of a vector or a list to 32 bits. Returns none if they break [`VECTOR_RULE`].
pub fn vector_elements(value: &Datum) -> Option<Vec<f32>> {
    let elements = rounded(value);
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
        vector_elements(arguments.get(position))
            .map(Vector::new)
            .ok_or_else(invalid)
    };
    let (left, right) = (vector(0)?, vector(1)?);
    check_dimensions(left.elements(), right.elements())?;
    if similarity == Similarity::Cosine && (left.length() == 0.0 || right.length() == 0.0) {
        return Err(ErrorKind::Argument.error("a vector of zeros has no direction, so it has no cosine similarity"));
    }
    Ok(Datum::Float(score(
        left.squared_distance(&right, similarity),
        similarity,
    )))
}
