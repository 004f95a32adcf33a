//! The stand-in for `cypher-shell` in the image that replaces Neo4j's. Health checks call it with one statement.

use std::io::{self, IsTerminal, Write};

use clap::Parser;
use kotoba_bolt::Reply;
use kotoba_graph::value::Value;
use kotoba_proto::Credentials;
use kotoba_proto::terminal::printable_lines;
use kotoba_terminal::bolt::{Connection, PULL, RUN, map, strings};
use kotoba_terminal::{CliError, cell};
use kotoba_wire::{Encoding, cell_message};

const DEFAULT_PORT: u16 = 7687;

/// Run one statement, as a health check does. For everything else, use `kotoba shell` or `kotoba query`
#[derive(Parser)]
#[command(name = CypherShell::NAME)]
pub struct CypherShell {
    /// Address of the database, without TLS
    #[arg(short, long, alias = "uri", default_value = "neo4j://localhost:7687")]
    address: String,
    /// User to log in as
    #[arg(short, long, env = "NEO4J_USERNAME", default_value = "neo4j")]
    username: String,
    /// Password of that user
    #[arg(
        short,
        long,
        env = "NEO4J_PASSWORD",
        hide_env_values = true,
        allow_hyphen_values = true
    )]
    password: Option<String>,
    /// Database to use; by default, the home database of the user
    #[arg(short, long)]
    database: Option<String>,
    /// The only format is plain
    #[arg(long = "format", value_name = "FORMAT", value_parser = ["plain"])]
    _format: Option<String>,
    /// This program is never interactive
    #[arg(long = "non-interactive")]
    _is_non_interactive: bool,
    /// Statement to run; by default, the standard input
    statement: Option<String>,
}

impl CypherShell {
    /// The program `kotoba` acts as this one if it is called by this name.
    pub const NAME: &str = "cypher-shell";

    /// Prints the names of the columns, and then the rows.
    pub async fn run(self) -> Result<(), CliError> {
        let address = self.host_and_port()?;
        let statement = self.statement()?;
        let credentials = match self.password {
            Some(password) => Credentials::default().with_password(self.username, password),
            None => Credentials::default(),
        };
        let opened = Connection::open(&address, &credentials, "kotoba-cypher-shell").await;
        let mut connection =
            opened.map_err(|error| CliError::Refused(format!("cannot connect to {address}: {error}")))?;
        let unanswered = |error: io::Error| CliError::Unanswered(error.to_string());
        let database = self.database.map(|name| ("db".to_owned(), Value::String(name)));
        let run = [
            Value::String(statement),
            map([]),
            Value::Map(database.into_iter().collect()),
        ];
        let pull = [map([("n", (-1).into())])];
        connection
            .send_all(&[(RUN, &run), (PULL, &pull)])
            .await
            .map_err(unanswered)?;
        let mut has_begun = false;
        loop {
            let fields = match connection.receive().await.map_err(unanswered)? {
                Reply::Success(_) if has_begun => return Ok(()),
                Reply::Success(metadata) => strings(metadata.get("fields")),
                Reply::Record(row) => Vec::from_iter(
                    row.iter()
                        .map(|value| cell::literal(&cell_message(value, Encoding::Tagged))),
                ),
                Reply::Failure { code, message } => return Err(CliError::Refused(format!("{code}: {message}"))),
                Reply::Ignored => return Err(CliError::Refused("the server has ignored the statement".to_owned())),
            };
            has_begun = true;
            if !fields.is_empty() {
                writeln!(io::stdout(), "{}", printable_lines(fields.join(", ")))?;
            }
        }
    }

    fn host_and_port(&self) -> Result<String, CliError> {
        let (scheme, rest) = self.address.split_once("://").unwrap_or(("bolt", &self.address));
        if !["bolt", "neo4j"].contains(&scheme) {
            let message = "the address must begin with neo4j:// or bolt://; for TLS, use `kotoba query`";
            return Err(CliError::Usage(message.to_owned()));
        }
        let authority = rest.trim_end_matches('/');
        if authority.contains(':') && !authority.ends_with(']') {
            Ok(authority.to_owned())
        } else {
            Ok(format!("{authority}:{DEFAULT_PORT}"))
        }
    }

    /// An empty input gives a statement without rows, because a member that is starting admits every login.
    fn statement(&self) -> Result<String, CliError> {
        if let Some(statement) = &self.statement {
            return Ok(statement.clone());
        }
        if io::stdin().is_terminal() {
            return Err(CliError::Usage("give one statement, or use `kotoba shell`".to_owned()));
        }
        let input = io::read_to_string(io::stdin());
        let input = input.map_err(|error| CliError::Usage(format!("cannot read the statement: {error}")))?;
        Ok(if input.trim().is_empty() {
            "FINISH".to_owned()
        } else {
            input
        })
    }
}
