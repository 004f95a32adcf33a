//! Runs single statements over the Bolt connection of the command line, on a member or on Neo4j.

use anyhow::{Context, Result, bail};
use kotoba_bolt::Reply;
use kotoba_graph::cell::Cell;
use kotoba_graph::value::Value;
use kotoba_proto::Credentials;
use kotoba_terminal::bolt::{Connection, PULL, ROUTE, RUN, map};

pub struct Bolt {
    connection: Connection,
    /// Without a name, statements run in the default database.
    pub database: Option<String>,
}

impl Bolt {
    pub async fn connect(address: &str) -> Result<Self> {
        let connection = Connection::open(address, &Credentials::default(), "kotoba-bench").await?;
        Ok(Bolt {
            connection,
            database: None,
        })
    }

    /// Returns the addresses that the routing table of a database names for writes. `dialled` is the address of this connection.
    pub async fn writers(&mut self, dialled: &str, database: &str) -> Result<Vec<String>> {
        let fields = [
            map([("address", dialled.into())]),
            Value::List(Vec::new()),
            map([("db", database.into())]),
        ];
        self.connection.send_all(&[(ROUTE, &fields)]).await?;
        let Reply::Success(answer) = self.connection.receive().await? else {
            bail!("the member has given no routing table for {database}");
        };
        let servers = answer.get("rt").map_or(&[][..], |table| list_in(table, "servers"));
        let is_for_writes = |server: &&Value| field_of(server, "role") == Some(&"WRITE".into());
        let writers = servers
            .iter()
            .find(is_for_writes)
            .context("the routing table has no writers")?;
        let addresses = list_in(writers, "addresses")
            .iter()
            .filter_map(|address| match address {
                Value::String(address) => Some(address.clone()),
                _ => None,
            });
        Ok(addresses.collect())
    }

    /// Runs a statement with one parameter, and returns the last row that is a single integer.
    pub async fn statement(&mut self, text: &str, name: &str, parameter: Value) -> Result<Option<i64>> {
        let rows = self.rows(text, name, parameter).await?;
        Ok(rows.iter().rev().find_map(|row| match row[..] {
            [Cell::Value(Value::Integer(integer))] => Some(integer),
            _ => None,
        }))
    }

    /// Runs a statement with one parameter, and returns its rows. After a failure, the connection takes no further statement.
    pub async fn rows(&mut self, text: &str, name: &str, parameter: Value) -> Result<Vec<Vec<Cell>>> {
        let options = match &self.database {
            Some(database) => map([("db", database.as_str().into())]),
            None => map([]),
        };
        self.run([text.into(), map([(name, parameter)]), options]).await
    }

    /// Does the same in a transaction that only reads, at a consistency level. Only KotobaDB has such levels.
    pub async fn read_at_level(
        &mut self,
        level: &str,
        text: &str,
        name: &str,
        parameter: Value,
    ) -> Result<Vec<Vec<Cell>>> {
        let metadata = map([("kotoba.consistency", level.into())]);
        let options = map([("mode", "r".into()), ("tx_metadata", metadata)]);
        self.run([text.into(), map([(name, parameter)]), options]).await
    }

    async fn run(&mut self, fields: [Value; 3]) -> Result<Vec<Vec<Cell>>> {
        // Like a driver, the client sends both requests before it waits, so that a statement takes one round trip.
        let all_rows = [map([("n", Value::Integer(-1))])];
        self.connection.send_all(&[(RUN, &fields), (PULL, &all_rows)]).await?;
        let mut rows = Vec::new();
        let mut unanswered = 2;
        while unanswered > 0 {
            match self.connection.receive().await? {
                Reply::Success(_) => unanswered -= 1,
                Reply::Record(cells) => rows.push(cells),
                Reply::Failure { code, message } => bail!("{code}: {message}"),
                Reply::Ignored => bail!("the server has ignored a statement after an earlier failure"),
            }
        }
        Ok(rows)
    }
}

fn field_of<'v>(map: &'v Value, name: &str) -> Option<&'v Value> {
    match map {
        Value::Map(fields) => fields.get(name),
        _ => None,
    }
}

fn list_in<'v>(map: &'v Value, name: &str) -> &'v [Value] {
    match field_of(map, name) {
        Some(Value::List(values)) => values,
        _ => &[],
    }
}
