//! Measures full-text search.

use anyhow::Result;
use kotoba_graph::value::Value;

use super::data::text;
use super::database::{Database, Found};
use super::{FIRST_QUESTION, NEIGHBOURS, QUESTIONS, ROWS_AT_ONCE};

const MAX_SCORE_ERROR: f64 = 1e-5;

pub struct Measured {
    pub answers: Vec<Found>,
    pub first_answer_seconds: f64,
    pub milliseconds: f64,
    pub milliseconds_beside_writer: f64,
}

fn row(id: u64, seed: u64) -> Value {
    Value::List(vec![(id as i64).into(), Value::String(text(seed, 30..=120))])
}

pub async fn measure(database: &mut Database, rows: u64, rounds: u32) -> Result<Measured> {
    database
        .time("CREATE CONSTRAINT FOR (n:Text) REQUIRE n.id IS UNIQUE", Value::Null)
        .await?;
    for first in (0..rows).step_by(ROWS_AT_ONCE as usize) {
        let batch = (first..rows.min(first + ROWS_AT_ONCE)).map(|id| row(id, id));
        let create = "UNWIND $p AS row CREATE (:Text {id: row[0], text: row[1]})";
        database.time(create, Value::List(batch.collect())).await?;
    }
    let questions = Vec::from_iter((0..QUESTIONS).map(|number| Value::String(text(FIRST_QUESTION + number, 8..=8))));
    let search = format!(
        "CALL db.index.fulltext.queryNodes('texts', $p, {{limit: {NEIGHBOURS}}}) YIELD node, score RETURN node.id, score"
    );
    let create = "CREATE FULLTEXT INDEX texts FOR (n:Text) ON EACH [n.text]";
    let first_answer_seconds = database.time_to_first_answer(create, &search, &questions[0]).await?;
    database.warm_up(&search, &questions).await?;
    let write = "MATCH (n:Text {id: $p[0]}) SET n.text = $p[1]";
    let writer = (write, |number| row(number % rows, rows + number));
    Ok(Measured {
        answers: database.ask_all(&search, &questions).await?.0,
        first_answer_seconds,
        milliseconds: database.search_time(&search, &questions, rounds).await?,
        milliseconds_beside_writer: database.search_time_beside(writer, &search, &questions, rounds).await?,
    })
}

/// Counts the searches whose rows or scores differ. Rows with equal scores may differ in their order, and at the limit.
pub fn count_differences(own: &[Found], other: &[Found]) -> usize {
    let is_near = |one: f64, other: f64| (one - other).abs() <= MAX_SCORE_ERROR * one.max(1.0);
    let agree = |(own, other): &(&Found, &Found)| {
        let last_score = other.last().map_or(0.0, |(_, score)| *score);
        let is_known = |(id, score): &(i64, f64)| {
            is_near(*score, last_score) || other.iter().any(|row| row.0 == *id && is_near(*score, row.1))
        };
        own.len() == other.len()
            && own.iter().zip(*other).all(|(own, other)| is_near(own.1, other.1))
            && own.iter().all(is_known)
    };
    own.iter().zip(other).filter(|pair| !agree(pair)).count()
}
