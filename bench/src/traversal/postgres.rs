//! The same graph in PostgreSQL: a table of edges with an index, and how many nodes some hops lead to.

use anyhow::{Context, Result};
use kotoba_drive::Work;
use rand::Rng;
use tokio_postgres::{Client, Statement};

use super::Reached;
use super::graph::{Graph, NODES};
use crate::peer::postgres::Server;

/// The index has both ends, so that the table itself is not read.
const MAKE: &str = "CREATE TABLE knows (source int NOT NULL, target int NOT NULL)";
const FILL: &str = "INSERT INTO knows SELECT * FROM unnest($1::int[], $2::int[])";
const SETTLE: [&str; 2] = ["CREATE INDEX ON knows (source, target)", "VACUUM ANALYZE knows"];

pub async fn load(server: &Server, graph: &Graph) -> Result<()> {
    let client = server.connect().await?;
    client.batch_execute(MAKE).await?;
    let ends = graph
        .edges
        .iter()
        .map(|(source, target)| (*source as i32, *target as i32));
    let (sources, targets): (Vec<i32>, Vec<i32>) = ends.unzip();
    client
        .execute(FILL, &[&sources, &targets])
        .await
        .context("filling a table")?;
    for statement in SETTLE {
        client.batch_execute(statement).await?;
    }
    Ok(())
}

/// Counts from one of the nodes, drawn anew for each.
pub(super) struct Count {
    /// Of each client its own, with the prepared question.
    connections: Vec<(Client, Statement)>,
    pub reached: Reached,
}

impl Count {
    pub async fn new(server: &Server, clients: u16, hops: u32) -> Result<Self> {
        let mut connections = Vec::new();
        for _ in 0..clients {
            let client = server.connect().await?;
            let statement = client.prepare(&question(hops)).await?;
            connections.push((client, statement));
        }
        Ok(Count {
            connections,
            reached: Reached::default(),
        })
    }
}

pub fn question(hops: u32) -> String {
    let join = |hop| format!(" JOIN knows k{hop} ON k{hop}.source = k{}.target", hop - 1);
    let joins: String = (2..=hops).map(join).collect();
    format!("SELECT count(DISTINCT k{hops}.target) FROM knows k1{joins} WHERE k1.source = $1")
}

impl Work for Count {
    type Kind = ();
    type Error = String;

    fn draw(&self) {}

    async fn once(&self, client: usize, (): ()) -> Result<(), String> {
        let (client, statement) = &self.connections[client];
        let start = rand::rng().random_range(0..NODES as i32);
        let row = client.query_one(statement, &[&start]).await;
        let reached: i64 = row.map_err(|error| error.to_string())?.get(0);
        self.reached.note(reached.unsigned_abs());
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_question_joins_one_edge_for_each_hop() {
        let one = "SELECT count(DISTINCT k1.target) FROM knows k1 WHERE k1.source = $1";
        assert_eq!(question(1), one);
        let two = "FROM knows k1 JOIN knows k2 ON k2.source = k1.target WHERE k1.source = $1";
        assert_eq!(question(2), format!("SELECT count(DISTINCT k2.target) {two}"));
    }
}
