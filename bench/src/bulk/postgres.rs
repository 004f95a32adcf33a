//! The same files by PostgreSQL's COPY, into tables that have KotobaDB's indexes and checks.

use std::path::Path;
use std::time::Instant;

use anyhow::{Result, ensure};

use super::files::{Graph, NODES, RELATIONSHIPS};
use crate::peer::postgres::Server;

const SCHEMA: &str = "
    CREATE TABLE people (id bigint PRIMARY KEY, label text DEFAULT 'Person', name text, age int);
    CREATE INDEX ON people (label, id);
    CREATE TABLE knows (id bigserial PRIMARY KEY, type text DEFAULT 'KNOWS',
        source bigint REFERENCES people, target bigint REFERENCES people, since int);
    CREATE INDEX ON knows (source, type, target, id);
    CREATE INDEX ON knows (target, type, source, id);";

/// Nodes a second, and relationships a second.
pub async fn copy(server: &Server, folder: &Path, graph: Graph) -> Result<[f64; 2]> {
    let client = server.connect().await?;
    client.batch_execute(SCHEMA).await?;
    let copy = async |table, file, rows: u64| {
        let path = folder
            .join(file)
            .canonicalize()?
            .display()
            .to_string()
            .replace('\'', "''");
        let began = Instant::now();
        let copied = client
            .execute(&format!("COPY {table} FROM '{path}' CSV HEADER"), &[])
            .await?;
        ensure!(copied == rows, "PostgreSQL copied {copied} rows of {rows}");
        Ok(rows as f64 / began.elapsed().as_secs_f64())
    };
    Ok([
        copy("people (id, name, age)", NODES, graph.nodes).await?,
        copy("knows (source, target, since)", RELATIONSHIPS, graph.relationships).await?,
    ])
}
