//! BEGIN, RUN, PULL and DISCARD, as calls of the connection's session.

use std::sync::Arc;

use kotoba_bolt::{Answer, Metadata};
use kotoba_gateway::cypher::{Failure, Options, Statement, code};
use kotoba_graph::value::Value;
use tokio::time::Instant;

use super::Peer;
use crate::access::Caller;
use crate::access::table::{BOLT, Call, STATEMENT};
use crate::services::bolt::metadata;
use crate::services::bolt::options::TransactionOptions;

impl Peer {
    pub(super) async fn begin(&mut self, extra: Metadata) -> Result<Metadata, Failure> {
        let asked = TransactionOptions::read(extra, "BEGIN")?;
        let (caller, options) = self.prepare_transaction(asked, BOLT).await?;
        self.session()?.begin(options, &caller)?;
        Ok(self.named_database().into_iter().collect())
    }

    pub(super) async fn run(&mut self, statement: Statement, extra: Metadata) -> Result<Metadata, Failure> {
        self.requests.statements.inc();
        let began = Instant::now();
        let is_in_transaction = self.is_in_transaction();
        let asked = TransactionOptions::read(extra, "RUN")?;
        let (caller, options) = if is_in_transaction {
            // The driver for PHP sends the mode and the bookmarks of its session, which need not be those of the transaction.
            self.options.check_unchanged(&TransactionOptions {
                is_read_only: None,
                bookmark: None,
                ..asked
            })?;
            (self.admit(STATEMENT).await?, Options::default())
        } else {
            asked.check_implicit()?;
            self.prepare_transaction(asked, STATEMENT).await?
        };
        let (session, out) = self.session_and_outbox()?;
        let running = session.run(statement, options, Arc::new(caller));
        let (number, names) = out.keep_alive_during(running).await?;
        let names = Value::List(names.into_iter().map(Value::String).collect());
        let mut answer = metadata::of([("fields", names), ("t_first", metadata::milliseconds(began.elapsed()))]);
        answer.extend(is_in_transaction.then(|| ("qid".to_owned(), Value::Integer(number.cast_signed()))));
        answer.extend(self.named_database().filter(|_| !is_in_transaction));
        Ok(answer)
    }

    /// Admits the user of a new transaction, and chooses its database.
    async fn prepare_transaction(
        &mut self,
        asked: TransactionOptions,
        call: Call,
    ) -> Result<(Caller, Options), Failure> {
        self.options.impersonated.clone_from(&asked.impersonated);
        let caller = self.admit(call).await?;
        let database = caller.chosen_database(asked.database.as_deref());
        let mut asked = TransactionOptions {
            database: Some(database.clone()),
            filter: asked.filter.or(self.default_filter),
            ..asked
        };
        let of_address = self.consistency;
        let (session, out) = self.session_and_outbox()?;
        out.keep_alive_during(session.use_database(&database, &caller)).await?;
        let mut options = out.keep_alive_during(asked.prepare(session, of_address)).await?;
        options.needs_neo4j_5 = self.needs_neo4j_5;
        self.note_tenants(&caller, &database);
        self.database = database;
        self.options = asked;
        self.serves_weak_reads = !options.reading.needs_majority();
        self.leaving.check_new_transaction(!self.serves_weak_reads)?;
        Ok((caller, options))
    }

    fn named_database(&self) -> Option<(String, Value)> {
        self.version
            .names_database()
            .then(|| ("db".to_owned(), self.database.as_str().into()))
    }

    pub(super) async fn fetch(
        &mut self,
        result: Option<u64>,
        rows: Option<u64>,
        discards: bool,
    ) -> Result<Metadata, Failure> {
        let (began, mut left) = (Instant::now(), rows.map_or(usize::MAX, |rows| rows as usize));
        if discards && rows.is_none() {
            self.session()?.discard(result);
        }
        while left > 0 {
            let (session, out) = self.session_and_outbox()?;
            let page = out.keep_alive_during(session.pull(result, left)).await?;
            left -= page.rows.len();
            for row in page.rows.iter().filter(|_| !discards) {
                self.requests.query_rows.inc();
                self.out.put(Answer::Record(row));
                if self.out.is_full() {
                    self.out
                        .flush()
                        .await
                        .map_err(|error| Failure::new(code::TERMINATED, error))?;
                }
            }
            if let Some(mut summary) = page.summary {
                summary
                    .notifications
                    .retain(|notification| self.options.filter.allows(notification));
                return Ok(metadata::summary(
                    summary,
                    self.version,
                    &self.database,
                    began.elapsed(),
                ));
            }
        }
        Ok(metadata::of([("has_more", true.into())]))
    }
}
