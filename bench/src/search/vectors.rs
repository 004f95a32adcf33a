//! Measures vector search on one data set.

use std::collections::BTreeSet;

use anyhow::Result;
use kotoba_graph::value::Value;

use super::data::{Vectors, product};
use super::database::{Database, Found};
use super::{FIRST_QUESTION, NEIGHBOURS, QUESTIONS, ROWS_AT_ONCE};

pub const WANTED_RECALL: f64 = 0.98;
/// Neo4j searches more widely only if it is asked for more neighbours.
const MAX_ASKED_NEIGHBOURS: usize = 640;
/// A filter on `tenant` passes one row in so many.
const TENANTS: u64 = 100;

/// A data set under a label of its own, with the true neighbours of its questions.
pub struct DataSet {
    label: String,
    vectors: Vectors,
    rows: u64,
    questions: Vec<Value>,
    truth: Vec<BTreeSet<i64>>,
}

pub struct Searched {
    pub asked_neighbours: usize,
    pub recall: f64,
    pub milliseconds: f64,
}

fn list(vector: &[f32]) -> Value {
    Value::List(vector.iter().map(|element| Value::Float((*element).into())).collect())
}

impl DataSet {
    pub fn new(label: &str, vectors: Vectors, rows: u64) -> Self {
        let questions = Vec::from_iter((0..QUESTIONS).map(|number| vectors.row(FIRST_QUESTION + number)));
        let mut nearest = vec![Vec::<(f32, i64)>::new(); questions.len()];
        for id in 0..rows {
            let vector = vectors.row(id);
            for (question, nearest) in questions.iter().zip(&mut nearest) {
                let cosine = product(question, &vector);
                if nearest.get(NEIGHBOURS - 1).is_none_or(|(worst, _)| cosine > *worst) {
                    nearest.insert(
                        nearest.partition_point(|(better, _)| *better > cosine),
                        (cosine, id as i64),
                    );
                    nearest.truncate(NEIGHBOURS);
                }
            }
        }
        DataSet {
            label: label.to_owned(),
            vectors,
            rows,
            questions: questions.iter().map(|question| list(question)).collect(),
            truth: Vec::from_iter(
                nearest
                    .iter()
                    .map(|nearest| nearest.iter().map(|(_, id)| *id).collect()),
            ),
        }
    }

    fn row(&self, id: u64, seed: u64) -> Value {
        Value::List(vec![(id as i64).into(), list(&self.vectors.row(seed))])
    }

    fn search(&self, neighbours: usize) -> String {
        let label = &self.label;
        format!("CALL db.index.vector.queryNodes('{label}', {neighbours}, $p) YIELD node, score RETURN node.id, score")
    }

    /// Returns the microseconds for each row.
    pub async fn load(&self, database: &mut Database) -> Result<f64> {
        let label = &self.label;
        let constraint = format!("CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.id IS UNIQUE");
        database.time(&constraint, Value::Null).await?;
        let create = format!(
            "UNWIND $p AS row CREATE (n:{label} {{id: row[0], tenant: row[0] % {TENANTS}}}) \
             WITH n, row CALL db.create.setNodeVectorProperty(n, 'embedding', row[1])"
        );
        let mut seconds = 0.0;
        for first in (0..self.rows).step_by(ROWS_AT_ONCE as usize) {
            let rows = (first..self.rows.min(first + ROWS_AT_ONCE)).map(|id| self.row(id, id));
            seconds += database.time(&create, Value::List(rows.collect())).await?;
        }
        Ok(seconds * 1e6 / self.rows as f64)
    }

    /// Returns the microseconds for each row of a search without an index.
    pub async fn scan(&self, database: &mut Database) -> Result<f64> {
        let scan = format!(
            "MATCH (n:{}) RETURN n.id, vector.similarity.cosine(n.embedding, $p) AS score \
             ORDER BY score DESC LIMIT {NEIGHBOURS}",
            self.label
        );
        Ok(database.best_time(&scan, &self.questions[0]).await? * 1e6 / self.rows as f64)
    }

    /// Returns the seconds to the first answer. Only KotobaDB is measured with a filter.
    pub async fn create_index(&self, database: &mut Database, has_filter: bool) -> Result<f64> {
        let (label, dimensions) = (&self.label, self.vectors.dimensions);
        let with = if has_filter { "WITH [n.tenant]" } else { "" };
        let create = format!(
            "CREATE VECTOR INDEX {label} FOR (n:{label}) ON n.embedding {with} \
             OPTIONS {{indexConfig: {{`vector.dimensions`: {dimensions}}}}}"
        );
        database
            .time_to_first_answer(&create, &self.search(NEIGHBOURS), &self.questions[0])
            .await
    }

    pub async fn first_search(&self, database: &mut Database) -> Result<f64> {
        database.time(&self.search(NEIGHBOURS), self.questions[0].clone()).await
    }

    /// If `may_ask_for_more` is set, the number of neighbours is doubled until they include enough of the true ones.
    pub async fn measure(&self, database: &mut Database, may_ask_for_more: bool, rounds: u32) -> Result<Searched> {
        let mut asked_neighbours = NEIGHBOURS;
        loop {
            let search = self.search(asked_neighbours);
            let recall = self.recall(&database.ask_all(&search, &self.questions).await?.0);
            if recall >= WANTED_RECALL || !may_ask_for_more || asked_neighbours >= MAX_ASKED_NEIGHBOURS {
                database.warm_up(&search, &self.questions).await?;
                return Ok(Searched {
                    asked_neighbours,
                    recall,
                    milliseconds: database.search_time(&search, &self.questions, rounds).await?,
                });
            }
            asked_neighbours *= 2;
        }
    }

    fn recall(&self, answers: &[Found]) -> f64 {
        let hits = |(found, truth): (&Found, &BTreeSet<i64>)| found.iter().filter(|(id, _)| truth.contains(id)).count();
        answers.iter().zip(&self.truth).map(hits).sum::<usize>() as f64 / (NEIGHBOURS * answers.len()) as f64
    }

    pub async fn time_with_filter(&self, database: &mut Database, rounds: u32) -> Result<f64> {
        let search = format!(
            "MATCH (n) SEARCH n IN (VECTOR INDEX {} FOR $p WHERE n.tenant = 7 LIMIT {NEIGHBOURS}) SCORE AS score \
             RETURN n.id, score",
            self.label
        );
        database.search_time(&search, &self.questions, rounds).await
    }

    /// The writer replaces vectors, so the true neighbours are outdated afterwards.
    pub async fn time_beside_writer(&self, database: &mut Database, neighbours: usize, rounds: u32) -> Result<f64> {
        let label = &self.label;
        let write =
            format!("MATCH (n:{label} {{id: $p[0]}}) CALL db.create.setNodeVectorProperty(n, 'embedding', $p[1])");
        let writer = (write.as_str(), |number| {
            self.row(number % self.rows, self.rows + number)
        });
        database
            .search_time_beside(writer, &self.search(neighbours), &self.questions, rounds)
            .await
    }
}
