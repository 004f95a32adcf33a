//! Loads and searches one database over Bolt, in the same way for Neo4j and for KotobaDB.

use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use kotoba_graph::cell::Cell;
use kotoba_graph::value::Value;
use tokio::time::{MissedTickBehavior, interval};

use crate::bolt::Bolt;
use crate::cell::median;

const WRITE_EVERY: Duration = Duration::from_millis(10);
/// Neo4j reaches its speed only after its code has been compiled.
const WARM_UP: Duration = Duration::from_secs(4);

/// The ids and scores that one search has returned.
pub type Found = Vec<(i64, f64)>;

pub struct Database {
    address: String,
    bolt: Bolt,
}

impl Database {
    pub async fn connect(address: String) -> Result<Self> {
        let bolt = Bolt::connect(&address).await?;
        Ok(Database { address, bolt })
    }

    /// Returns the seconds that a statement with the parameter `p` takes.
    pub async fn time(&mut self, text: &str, parameter: Value) -> Result<f64> {
        let began = Instant::now();
        self.bolt.rows(text, "p", parameter).await?;
        Ok(began.elapsed().as_secs_f64())
    }

    /// Returns the seconds of the fastest of three runs.
    pub async fn best_time(&mut self, text: &str, parameter: &Value) -> Result<f64> {
        let mut best = f64::INFINITY;
        for _ in 0..3 {
            best = best.min(self.time(text, parameter.clone()).await?);
        }
        Ok(best)
    }

    /// Returns the seconds from the creation of an index to the answer of its first search.
    pub async fn time_to_first_answer(&mut self, create: &str, search: &str, question: &Value) -> Result<f64> {
        let created = self.time(create, Value::Null).await?;
        let built = self.time("CALL db.awaitIndexes(3600)", Value::Null).await?;
        Ok(created + built + self.time(search, question.clone()).await?)
    }

    pub async fn warm_up(&mut self, search: &str, questions: &[Value]) -> Result<()> {
        let began = Instant::now();
        for question in questions.iter().cycle().take_while(|_| began.elapsed() < WARM_UP) {
            self.time(search, question.clone()).await?;
        }
        Ok(())
    }

    /// Asks each question once. Returns the answers, and the mean time in milliseconds.
    pub async fn ask_all(&mut self, search: &str, questions: &[Value]) -> Result<(Vec<Found>, f64)> {
        let (began, mut answers) = (Instant::now(), Vec::new());
        for question in questions {
            let mut found = Vec::new();
            for row in self.bolt.rows(search, "p", question.clone()).await? {
                let [Cell::Value(Value::Integer(id)), Cell::Value(Value::Float(score))] = row[..] else {
                    bail!("a search has returned {row:?}");
                };
                found.push((id, score));
            }
            answers.push(found);
        }
        Ok((answers, began.elapsed().as_secs_f64() * 1e3 / questions.len() as f64))
    }

    /// Returns the median over some rounds of the mean time of a search, in milliseconds.
    pub async fn search_time(&mut self, search: &str, questions: &[Value], rounds: u32) -> Result<f64> {
        let mut times = Vec::new();
        for _ in 0..rounds {
            times.push(self.ask_all(search, questions).await?.1);
        }
        Ok(median(times))
    }

    /// Does the same while another client writes 100 times a second.
    pub async fn search_time_beside(
        &mut self,
        (write, parameter): (&str, impl Fn(u64) -> Value),
        search: &str,
        questions: &[Value],
        rounds: u32,
    ) -> Result<f64> {
        let mut writer = Database::connect(self.address.clone()).await?;
        let writing = async {
            let mut ticks = interval(WRITE_EVERY);
            ticks.set_missed_tick_behavior(MissedTickBehavior::Burst);
            for number in 0.. {
                ticks.tick().await;
                writer.time(write, parameter(number)).await?;
            }
            bail!("the writer has ended")
        };
        let searching = async {
            self.warm_up(search, questions).await?;
            self.search_time(search, questions, rounds).await
        };
        tokio::select! {
            failed = writing => failed,
            time = searching => time,
        }
    }
}
