//! Reads a Neo4j database over Bolt.

use std::io;
use std::time::Duration;

use kotoba_bolt::{Malformed, Metadata, Reply, unpack_message};
use kotoba_graph::value::Value;
use kotoba_proto::Credentials;
use kotoba_proto::value::to_json;
use kotoba_wire::{Encoding, value_message};
use tokio::time::timeout;

use super::entity::Entity;
use super::schema::Row;
use crate::scan::Entities;
use kotoba_terminal::CliError;
use kotoba_terminal::bolt::{Connection, PULL, RESET, ROUTE, RUN, field, map, strings};
use kotoba_terminal::output::note;

const DEFAULT_PORT: u16 = 7687;
const PROGRAM: &str = "kotoba-migrate";
const RECORD: u8 = 0x71;
/// Neo4j may scan many unused records between two rows.
const LONGEST_SILENCE: Duration = Duration::from_secs(600);
/// A listing of indexes, users or databases has at most so many rows.
const MAX_LISTED: usize = 100_000;
const MAX_NAMED: usize = 20;
/// Neo4j refuses a listing with one of these texts if it has no APOC, or if its triggers are disabled.
const NOTHING_TO_LIST: [&str; 2] = ["ProcedureNotFound", "Triggers have not been enabled"];

#[derive(Debug, PartialEq)]
pub(super) struct Address {
    host_and_port: String,
    is_routed: bool,
    pub has_tls: bool,
}

impl Address {
    /// The error does not repeat the URL, which may hold a password.
    pub(super) fn parse(url: &str) -> Result<Self, String> {
        let (scheme, rest) = url.trim().split_once("://").unwrap_or(("", url));
        let (is_routed, has_tls) = match scheme.to_ascii_lowercase().as_str() {
            "bolt" => (false, false),
            "bolt+s" => (false, true),
            "neo4j" => (true, false),
            "neo4j+s" => (true, true),
            "bolt+ssc" | "neo4j+ssc" => {
                return Err(
                    "--from checks the certificate of Neo4j: write +s instead of +ssc, and give its CA with --from-ca"
                        .into(),
                );
            }
            _ => return Err("--from must begin with neo4j://, neo4j+s://, bolt:// or bolt+s://".into()),
        };
        let authority = rest.trim_end_matches('/');
        if authority.contains('@') {
            return Err("--from must not hold a login: use --from-user and NEO4J_PASSWORD".into());
        }
        if authority.is_empty() || authority.contains(['/', '?']) {
            return Err("--from takes only a host and a port: name a database with --from-database".into());
        }
        let has_port = authority.contains(':') && !authority.ends_with(']');
        let host_and_port = if has_port {
            authority.to_owned()
        } else {
            format!("{authority}:{DEFAULT_PORT}")
        };
        Ok(Address {
            host_and_port,
            is_routed,
            has_tls,
        })
    }
}

pub(super) struct Neo4j {
    connection: Connection,
    database: Option<String>,
}

impl Neo4j {
    pub(super) async fn connect(
        address: &Address,
        credentials: Credentials,
        database: Option<String>,
    ) -> Result<Self, CliError> {
        let credentials = credentials.like(if address.has_tls { "https://" } else { "http://" });
        let connection = Connection::open(&address.host_and_port, &credentials, PROGRAM).await;
        let connection = connection.map_err(|error| match error.kind() {
            io::ErrorKind::PermissionDenied => CliError::Refused(format!(
                "cannot log in to Neo4j at {}; check --from-user, its password and --from-ca: {error}",
                address.host_and_port
            )),
            _ => unreachable(&address.host_and_port, error),
        })?;
        let mut neo4j = Neo4j { connection, database };
        if address.is_routed {
            neo4j.follow_route(&credentials).await?;
        }
        Ok(neo4j)
    }

    /// Moves to the first server of the routing table that has the same database.
    ///
    /// A server behind a port mapping advertises an address at which nothing answers, or another server does. The first
    /// connection then stays.
    async fn follow_route(&mut self, credentials: &Credentials) -> Result<(), CliError> {
        let servers = self.servers().await?;
        // In a cluster, the first server need not have the database.
        let identity = self.identity().await.ok();
        for server in servers {
            if server == self.connection.address {
                break;
            }
            let Ok(connection) = Connection::open(&server, credentials, PROGRAM).await else {
                continue;
            };
            let mut routed = Neo4j {
                connection,
                database: self.database.clone(),
            };
            if identity.is_none() || routed.identity().await.ok() == identity {
                *self = routed;
                break;
            }
        }
        Ok(())
    }

    /// Returns the servers that have the database. The writer comes first, because it has the newest data.
    async fn servers(&mut self) -> Result<Vec<String>, CliError> {
        let context = map([("address", self.connection.address.as_str().into())]);
        let database = self.database.iter().map(|name| ("db".to_owned(), name.as_str().into()));
        let fields = [context, Value::List(Vec::new()), Value::Map(database.collect())];
        let answer = self.ask(ROUTE, &fields, |_| Ok(())).await?;
        let Some(Value::List(groups)) = field(answer.get("rt"), "servers") else {
            return Ok(Vec::new());
        };
        let of_role = |role: &str| -> Vec<String> {
            let has_role = |group: &&Value| field(Some(group), "role") == Some(&role.into());
            let addresses = |group| strings(field(Some(group), "addresses"));
            groups.iter().filter(has_role).flat_map(addresses).collect()
        };
        Ok([of_role("WRITE"), of_role("READ")].concat())
    }

    /// Returns a text that tells this database from others, at whichever address it is reached.
    pub(super) async fn identity(&mut self) -> Result<String, CliError> {
        let rows = self.table("CALL db.info() YIELD id, name RETURN id, name").await?;
        Ok(Vec::from_iter(rows.iter().map(|row| format!("{} {}", row["name"], row["id"]))).join(" "))
    }

    pub(super) async fn count(&mut self, entities: Entities) -> Result<u64, CliError> {
        let statement = match entities {
            Entities::Nodes => "MATCH (n) RETURN count(n) AS count",
            Entities::Relationships => "MATCH ()-[r]->() RETURN count(r) AS count",
        };
        let count = self.table(statement).await?.pop().and_then(|row| row["count"].as_u64());
        count.ok_or_else(|| unexpected(statement))
    }

    pub(super) async fn each(
        &mut self,
        entities: Entities,
        mut take: impl FnMut(Entity) -> Result<(), CliError>,
    ) -> Result<(), CliError> {
        let statement = match entities {
            Entities::Nodes => "MATCH (n) RETURN id(n), labels(n), properties(n)",
            Entities::Relationships => "MATCH (a)-[r]->(b) RETURN id(r), type(r), id(a), id(b), properties(r)",
        };
        let take_row = |row| take(Entity::of_neo4j(row).ok_or_else(|| unexpected(statement))?);
        self.run(self.database.clone(), statement, take_row).await.map(drop)
    }

    pub(super) async fn table(&mut self, statement: &str) -> Result<Vec<Row>, CliError> {
        self.table_of(self.database.clone(), statement).await
    }

    /// Returns the rows of one of APOC's listings, or none if Neo4j refuses it. An unexpected refusal is reported.
    pub(super) async fn listing_of_apoc(&mut self, what: &str, statement: &str) -> Result<Vec<Row>, CliError> {
        match self.table(statement).await {
            Err(CliError::Refused(reason)) => {
                if !NOTHING_TO_LIST.iter().any(|words| reason.contains(words)) {
                    note(format!("cannot list the {what} of Neo4j: {reason}"));
                }
                Ok(Vec::new())
            }
            rows => rows,
        }
    }

    /// Names the users, roles and other databases, as far as the user may list them.
    pub(super) async fn what_stays_behind(&mut self) -> Result<Vec<String>, CliError> {
        let own = self.table("CALL db.info() YIELD name RETURN name").await?;
        let mut usual = Vec::from_iter(own.iter().filter_map(|row| row["name"].as_str()));
        usual.push("system");
        let built_in_roles = ["PUBLIC", "admin", "architect", "editor", "publisher", "reader"];
        let mut remarks = Vec::new();
        for (what, statement, column, unnamed) in [
            ("users", "SHOW USERS", "user", &[][..]),
            ("roles", "SHOW ROLES", "role", &built_in_roles),
            ("other databases", "SHOW DATABASES", "name", &usual),
        ] {
            let rows = match self.table_of(Some("system".to_owned()), statement).await {
                // The Community edition has no roles, and only an administrator can list users.
                Err(CliError::Refused(_)) => continue,
                rows => rows?,
            };
            let names = rows.iter().filter_map(|row| row[column].as_str());
            let mut names = Vec::from_iter(names.filter(|name| !unnamed.contains(name)));
            names.sort_unstable();
            names.dedup();
            if names.len() > MAX_NAMED {
                names.splice(MAX_NAMED.., ["and more"]);
            }
            if !names.is_empty() {
                remarks.push(format!("these {what} of Neo4j are not moved: {}", names.join(", ")));
            }
        }
        Ok(remarks)
    }

    async fn table_of(&mut self, database: Option<String>, statement: &str) -> Result<Vec<Row>, CliError> {
        let mut rows = Vec::new();
        let take = |row| {
            rows.push(row);
            (rows.len() <= MAX_LISTED)
                .then_some(())
                .ok_or_else(|| unexpected(statement))
        };
        let columns = self.run(database, statement, take).await?;
        let named = |row: Vec<Value>| {
            let values = row.iter().map(|value| to_json(&value_message(value, Encoding::Plain)));
            Row::Object(columns.iter().cloned().zip(values).collect())
        };
        Ok(rows.into_iter().map(named).collect())
    }

    /// Returns the names of the columns.
    async fn run(
        &mut self,
        database: Option<String>,
        statement: &str,
        take: impl FnMut(Vec<Value>) -> Result<(), CliError>,
    ) -> Result<Vec<String>, CliError> {
        // A timeout of zero lifts the server's limit on the time of a transaction.
        let mut extra = Metadata::from([("mode".to_owned(), "r".into()), ("tx_timeout".to_owned(), 0.into())]);
        extra.extend(database.map(|name| ("db".to_owned(), Value::String(name))));
        let fields = [statement.into(), map([]), Value::Map(extra)];
        let accepted = self.ask(RUN, &fields, |_| Ok(())).await?;
        self.ask(PULL, &[map([("n", (-1).into())])], take).await?;
        Ok(strings(accepted.get("fields")))
    }

    /// The connection can be used again after Neo4j has refused a request.
    async fn ask(
        &mut self,
        tag: u8,
        fields: &[Value],
        take: impl FnMut(Vec<Value>) -> Result<(), CliError>,
    ) -> Result<Metadata, CliError> {
        match self.exchange(tag, fields, take).await? {
            Reply::Success(metadata) => Ok(metadata),
            Reply::Failure { code, message } => {
                // Neo4j closes the connection after some failures. Its message is of more use than that fact.
                let _ = self.exchange(RESET, &[], |_| Ok(())).await;
                Err(CliError::Refused(format!("Neo4j answers {code}: {message}")))
            }
            Reply::Ignored | Reply::Record(_) => Err(unexpected("a request")),
        }
    }

    async fn exchange(
        &mut self,
        tag: u8,
        fields: &[Value],
        mut take: impl FnMut(Vec<Value>) -> Result<(), CliError>,
    ) -> Result<Reply, CliError> {
        let sent = self.connection.send(tag, fields).await;
        sent.map_err(|error| unreachable(&self.connection.address, error))?;
        loop {
            let message = match self.connection.take_arrived() {
                Some(message) => message,
                None => self.wait_for_message().await?,
            };
            if message.get(1) != Some(&RECORD) {
                return Reply::decode(&message).map_err(unreadable);
            }
            match unpack_message(&message).map_err(unreadable)?.1.pop() {
                Some(Value::List(row)) => take(row)?,
                _ => return Err(unexpected("a request")),
            }
        }
    }

    async fn wait_for_message(&mut self) -> Result<Vec<u8>, CliError> {
        let message = timeout(LONGEST_SILENCE, self.connection.receive_bytes()).await;
        let message = message.unwrap_or_else(|elapsed| Err(elapsed.into()));
        message.map_err(|error| unreachable(&self.connection.address, error))
    }
}

fn unreachable(address: &str, error: io::Error) -> CliError {
    CliError::NoNeo4j {
        address: address.to_owned(),
        reason: error.to_string(),
    }
}

fn unreadable(error: Malformed) -> CliError {
    CliError::Refused(format!(
        "Neo4j has sent a value that cannot be read, such as a time in an unknown zone: {error}"
    ))
}

fn unexpected(request: &str) -> CliError {
    CliError::Refused(format!("the answer to {request} is not one that Neo4j gives"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_gets_the_default_port() {
        for (url, host_and_port, is_routed, has_tls) in [
            ("neo4j+s://old.example", "old.example:7687", true, true),
            ("bolt://[::1]", "[::1]:7687", false, false),
            ("BOLT+S://[::1]:7688/", "[::1]:7688", false, true),
        ] {
            let expected = Address {
                host_and_port: host_and_port.to_owned(),
                is_routed,
                has_tls,
            };
            assert_eq!(Address::parse(url), Ok(expected));
        }
    }

    #[test]
    fn a_refused_address_says_what_to_do_and_is_not_repeated() {
        for (url, advice) in [
            ("http://secret:7474", "must begin with"),
            ("secret:7687", "must begin with"),
            ("neo4j+ssc://secret", "--from-ca"),
            ("neo4j://ada:secret@host", "--from-user"),
            ("neo4j://host/secret", "--from-database"),
        ] {
            let error = Address::parse(url).unwrap_err();
            assert!(error.contains(advice) && !error.contains("secret"), "{error}");
        }
    }
}
