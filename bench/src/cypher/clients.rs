//! One connection to each of the three databases, with no more of its protocol than the questions need.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use kotoba_bolt::{MAGIC, Packer, Version, unpack_message};
use kotoba_graph::value::Value;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio_postgres::Statement;

use super::QUESTIONS;
use crate::peer::postgres::Server;
use crate::process::{Process, free_ports};
use crate::settings::Settings;
use crate::traversal::graph::NODES;
use crate::traversal::postgres::question;

pub trait Client: Send + 'static {
    fn ask(&mut self, question: usize, id: i64) -> impl Future<Output = Result<Option<i64>>> + Send;
}

pub trait Cypher {
    /// With the parameter `rows`.
    async fn run(&mut self, text: &str, rows: &[(usize, usize)]) -> Result<()>;
}

async fn dial(address: &str) -> Result<BufReader<TcpStream>> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    Ok(BufReader::new(stream))
}

pub struct Bolt(BufReader<TcpStream>, Packer);

impl Bolt {
    const HELLO: u8 = 0x01;
    const RUN: u8 = 0x10;
    const PULL: u8 = 0x3f;
    const SUCCESS: u8 = 0x70;
    const RECORD: u8 = 0x71;

    pub async fn connect(address: &str) -> Result<Self> {
        Bolt::connect_at_level(address, None).await
    }

    /// Only KotobaDB has consistency levels.
    pub async fn connect_at_level(address: &str, level: Option<&str>) -> Result<Self> {
        let version = Version(5, 0);
        let mut bolt = Bolt(dial(address).await?, Packer::new(version.dialect()));
        bolt.0
            .write_all([MAGIC, version.to_bytes(), [0; 4], [0; 4], [0; 4]].as_flattened())
            .await?;
        ensure!(
            bolt.0.read_u32().await?.to_be_bytes() == version.to_bytes(),
            "the member speaks another Bolt"
        );
        let hello = [("user_agent", "kotoba-bench"), ("scheme", "none")];
        let mut hello = BTreeMap::from(hello.map(|(key, value)| (key.to_owned(), Value::from(value))));
        if let Some(level) = level {
            let routing = [("consistency".to_owned(), level.into())];
            hello.insert("routing".to_owned(), Value::Map(routing.into()));
        }
        bolt.exchange(&[(Self::HELLO, vec![Value::Map(hello)])]).await?;
        Ok(bolt)
    }

    /// Returns the last row that is a single integer.
    pub async fn statement(&mut self, text: &str, name: &str, parameter: Value) -> Result<Option<i64>> {
        let rows = self.rows(text, name, parameter).await?;
        Ok(rows.iter().rev().find_map(|row| match row[..] {
            [Value::Integer(integer)] => Some(integer),
            _ => None,
        }))
    }

    pub async fn rows(&mut self, text: &str, name: &str, parameter: Value) -> Result<Vec<Vec<Value>>> {
        let map = |key: &str, value| Value::Map([(key.to_owned(), value)].into());
        let run = vec![text.into(), map(name, parameter), Value::Map(BTreeMap::new())];
        self.exchange(&[(Self::RUN, run), (Self::PULL, vec![map("n", Value::Integer(-1))])])
            .await
    }

    /// Sends all at once, as drivers do.
    async fn exchange(&mut self, requests: &[(u8, Vec<Value>)]) -> Result<Vec<Vec<Value>>> {
        let (mut bytes, mut open, mut rows) = (Vec::new(), requests.len(), Vec::new());
        requests
            .iter()
            .for_each(|(tag, fields)| self.1.message(*tag, fields, &mut bytes));
        self.0.write_all(&bytes).await?;
        while open > 0 {
            bytes.clear();
            while let length @ 1.. = self.0.read_u16().await? {
                (&mut self.0).take(length.into()).read_to_end(&mut bytes).await?;
            }
            // Neo4j sends empty messages to keep a connection alive.
            if bytes.is_empty() {
                continue;
            }
            match unpack_message(&bytes)? {
                (Self::SUCCESS, _) => open -= 1,
                (Self::RECORD, mut fields) => {
                    if let Some(Value::List(cells)) = fields.pop() {
                        rows.push(cells);
                    }
                }
                (_, fields) => bail!("{fields:?}"),
            }
        }
        Ok(rows)
    }
}

impl Client for Bolt {
    async fn ask(&mut self, question: usize, id: i64) -> Result<Option<i64>> {
        self.statement(QUESTIONS[question].1, "id", id.into()).await
    }
}

impl Cypher for Bolt {
    async fn run(&mut self, text: &str, rows: &[(usize, usize)]) -> Result<()> {
        let row = |(one, other): &(usize, usize)| Value::List(vec![(*one as i64).into(), (*other as i64).into()]);
        self.statement(text, "rows", Value::List(rows.iter().map(row).collect()))
            .await
            .map(drop)
    }
}

pub struct Falkor(BufReader<TcpStream>);

impl Falkor {
    /// Gives its port, too.
    pub async fn start(programs: &Path, settings: &Settings) -> Result<(Process, TempDir, u16)> {
        let (folder, [port]) = (TempDir::new_in(&settings.data_dir)?, free_ports()?);
        let (dir, module) = (
            folder.path().display().to_string(),
            programs.join("falkordb.so").display().to_string(),
        );
        let durable = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""];
        let place = [
            "--bind",
            "127.0.0.1",
            "--port",
            &port.to_string(),
            "--dir",
            &dir,
            "--loadmodule",
            &module,
        ]
        .map(str::to_owned);
        let args = [&durable.map(str::to_owned)[..], &place].concat();
        let (process, began) = (
            Process::start(&programs.join("redis-server"), &args, folder.path())?,
            Instant::now(),
        );
        while let Err(error) = async { Falkor::connect(port).await?.query("RETURN 1").await }.await {
            ensure!(
                began.elapsed() < Duration::from_secs(30),
                "FalkorDB does not answer: {error}"
            );
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Ok((process, folder, port))
    }

    pub async fn connect(port: u16) -> Result<Self> {
        dial(&format!("127.0.0.1:{port}")).await.map(Falkor)
    }

    /// The last integer of the answer, none of whose texts has a line break.
    async fn query(&mut self, text: &str) -> Result<Option<i64>> {
        let words = ["GRAPH.QUERY", "bench", text].map(|word| format!("${}\r\n{word}\r\n", word.len()));
        self.0.write_all(format!("*3\r\n{}", words.concat()).as_bytes()).await?;
        let (mut open, mut answer, mut line) = (1, None, String::new());
        while open > 0 {
            line.clear();
            self.0.read_line(&mut line).await?;
            open -= 1;
            match line
                .trim_end()
                .split_at_checked(1)
                .context("FalkorDB has closed the connection")?
            {
                ("*", count) => open += count.parse::<usize>()?,
                (":", integer) => answer = Some(integer.parse()?),
                ("$", length) if length != "-1" => drop(self.0.read_line(&mut line).await?),
                ("-", error) => bail!("{error}"),
                _ => {}
            }
        }
        Ok(answer)
    }
}

impl Client for Falkor {
    async fn ask(&mut self, question: usize, id: i64) -> Result<Option<i64>> {
        self.query(&format!("CYPHER id={id} {}", QUESTIONS[question].1)).await
    }
}

impl Cypher for Falkor {
    async fn run(&mut self, text: &str, rows: &[(usize, usize)]) -> Result<()> {
        let rows = Vec::from_iter(rows.iter().map(|(one, other)| [one, other]));
        self.query(&format!("CYPHER rows={rows:?} {text}")).await.map(drop)
    }
}

pub struct Sql(tokio_postgres::Client, Vec<Statement>);

impl Sql {
    pub async fn load_people(server: &Server) -> Result<()> {
        let people = format!(
            "CREATE TABLE person (id int PRIMARY KEY, age bigint); INSERT INTO person SELECT id, id % 90 FROM generate_series(0, {NODES} - 1) id; ANALYZE person"
        );
        Ok(server.connect().await?.batch_execute(&people).await?)
    }

    pub async fn connect(server: &Server) -> Result<Self> {
        let (client, mut statements) = (server.connect().await?, Vec::new());
        let (read, create) = (
            "SELECT age FROM person WHERE id = $1",
            "INSERT INTO person VALUES ($1, $1 % 90) RETURNING age",
        );
        for text in [read, &question(1), &question(2), &question(3), create] {
            statements.push(client.prepare(text).await?);
        }
        Ok(Sql(client, statements))
    }
}

impl Client for Sql {
    async fn ask(&mut self, question: usize, id: i64) -> Result<Option<i64>> {
        Ok(self
            .0
            .query_one(&self.1[question], &[&i32::try_from(id)?])
            .await?
            .get(0))
    }
}
