//! Counts what the statements of each text have cost, for `kotoba.statementStatistics`.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use kotoba_graph::value::Value;
use kotoba_proto::v1::{StatementStatistics, StatementStatisticsRequest};
use kotoba_state::ids::MemberId;
use tokio::time::timeout;

use super::listing::ANSWER_WITHIN;
use crate::Gateway;

/// So many texts of the greatest length fit into one message.
const MAX_TEXTS: usize = 1_000;
/// A full table drops so many texts at once. New texts then have some time to add up before they are compared.
const DROPPED_TEXTS: usize = 100;

/// The totals of this member.
#[derive(Clone, Default)]
pub struct UsageTable(Arc<Mutex<BTreeMap<Subject, Totals>>>);

/// The statements that share their totals.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Subject {
    /// The text without its literals.
    text: Arc<str>,
    /// The name of the database. It is empty for a sum over all databases.
    database: Arc<str>,
}

#[derive(Clone, Copy, Default)]
struct Totals {
    calls: u64,
    total_micros: u64,
    longest_micros: u64,
    rows: u64,
    reads: u64,
    retries: u64,
}

/// What one call of a statement has cost so far. It is added to the table when it is dropped.
pub struct Usage {
    table: UsageTable,
    subject: Subject,
    /// A fragment is not a call. Only its reads count.
    is_call: bool,
    micros: AtomicU64,
    rows: AtomicU64,
    reads: AtomicU64,
    starts: AtomicU64,
}

impl Totals {
    fn add(&mut self, other: Totals) {
        self.calls += other.calls;
        self.total_micros += other.total_micros;
        self.longest_micros = self.longest_micros.max(other.longest_micros);
        self.rows += other.rows;
        self.reads += other.reads;
        self.retries += other.retries;
    }

    fn into_message(self, subject: &Subject) -> StatementStatistics {
        StatementStatistics {
            text: subject.text.to_string(),
            database: subject.database.to_string(),
            calls: self.calls,
            total_micros: self.total_micros,
            longest_micros: self.longest_micros,
            rows: self.rows,
            reads: self.reads,
            retries: self.retries,
        }
    }

    fn of_message(message: &StatementStatistics) -> Self {
        Totals {
            calls: message.calls,
            total_micros: message.total_micros,
            longest_micros: message.longest_micros,
            rows: message.rows,
            reads: message.reads,
            retries: message.retries,
        }
    }

    fn into_row(self, subject: &Subject, is_complete: bool) -> Vec<Value> {
        let count = |count: u64| Value::Integer(count.cast_signed());
        let milliseconds = |micros: u64| Value::Float(micros as f64 / 1_000.0);
        let database = match &*subject.database {
            "" => Value::Null,
            name => name.into(),
        };
        vec![
            Value::String(subject.text.to_string()),
            count(self.calls),
            milliseconds(self.total_micros),
            milliseconds(self.longest_micros),
            count(self.rows),
            count(self.reads),
            count(self.retries),
            Value::Boolean(is_complete),
            database,
        ]
    }
}

impl UsageTable {
    fn open(&self, database: Arc<str>, text: Arc<str>, is_call: bool) -> Arc<Usage> {
        Arc::new(Usage {
            table: self.clone(),
            subject: Subject { text, database },
            is_call,
            micros: AtomicU64::new(0),
            rows: AtomicU64::new(0),
            reads: AtomicU64::new(0),
            starts: AtomicU64::new(0),
        })
    }

    fn add(&self, subject: &Subject, totals: Totals) {
        let mut table = self.lock();
        if let Some(known) = table.get_mut(subject) {
            return known.add(totals);
        }
        if table.len() == MAX_TEXTS {
            let mut by_time = Vec::from_iter(table.iter().map(|(known, totals)| (totals.total_micros, known.clone())));
            by_time.select_nth_unstable(DROPPED_TEXTS);
            for (_, cheap) in &by_time[..DROPPED_TEXTS] {
                table.remove(cheap);
            }
        }
        table.insert(subject.clone(), totals);
    }

    fn list(&self, resets: bool) -> Vec<StatementStatistics> {
        let table = if resets {
            std::mem::take(&mut *self.lock())
        } else {
            self.lock().clone()
        };
        table
            .into_iter()
            .map(|(subject, totals)| totals.into_message(&subject))
            .collect()
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Subject, Totals>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Usage {
    pub fn add_start(&self) {
        self.starts.fetch_add(1, Relaxed);
    }

    pub fn add_time(&self, time: Duration) {
        self.micros.fetch_add(time.as_micros() as u64, Relaxed);
    }

    pub fn add_rows(&self, rows: usize) {
        self.rows.fetch_add(rows as u64, Relaxed);
    }

    pub fn add_reads(&self, reads: usize) {
        self.reads.fetch_add(reads as u64, Relaxed);
    }
}

impl Drop for Usage {
    fn drop(&mut self) {
        let totals = Totals {
            calls: self.is_call.into(),
            total_micros: *self.micros.get_mut(),
            longest_micros: *self.micros.get_mut(),
            rows: *self.rows.get_mut(),
            reads: *self.reads.get_mut(),
            retries: self.starts.get_mut().saturating_sub(1),
        };
        self.table.add(&self.subject, totals);
    }
}

impl Gateway {
    /// Begins to count a call of a statement in this database. The text has no literals.
    pub(super) fn usage_of_call(&self, text: Arc<str>) -> Arc<Usage> {
        self.statements.usage.open(self.name.clone(), text, true)
    }

    /// Begins to count the reads of a fragment that runs for another member.
    pub(super) fn usage_of_fragment(&self, text: Arc<str>) -> Arc<Usage> {
        self.statements.usage.open(self.name.clone(), text, false)
    }

    /// Returns the statistics of this member's statements.
    pub fn statement_statistics(&self, resets: bool) -> Vec<StatementStatistics> {
        self.statements.usage.list(resets)
    }

    /// Returns the rows of `kotoba.statementStatistics`, the greatest total time first.
    pub(super) async fn statement_statistics_of_cluster(&self, resets: bool, by_database: bool) -> Vec<Vec<Value>> {
        let members = Vec::from_iter(self.schemas.catalogue().current_members());
        let answers = join_all(members.into_iter().map(|member| self.statistics_of(member, resets))).await;
        let is_complete = answers.iter().all(Option::is_some);
        let mut by_subject = BTreeMap::<Subject, Totals>::new();
        for message in answers.into_iter().flatten().flatten() {
            let totals = Totals::of_message(&message);
            let subject = Subject {
                text: message.text.into(),
                database: if by_database {
                    message.database.into()
                } else {
                    Arc::default()
                },
            };
            by_subject.entry(subject).or_default().add(totals);
        }
        let mut sums = Vec::from_iter(by_subject);
        sums.sort_by_key(|(_, totals)| Reverse(totals.total_micros));
        sums.truncate(MAX_TEXTS);
        sums.into_iter()
            .map(|(subject, totals)| totals.into_row(&subject, is_complete))
            .collect()
    }

    async fn statistics_of(&self, member: MemberId, resets: bool) -> Option<Vec<StatementStatistics>> {
        let peers = self.schemas.peers();
        if member == peers.me() {
            return Some(self.statement_statistics(resets));
        }
        let request = StatementStatisticsRequest {
            envelope: peers.envelope(member),
            reset: resets,
        };
        let answer = timeout(
            ANSWER_WITHIN,
            peers.client(member).ok()?.get_statement_statistics(request),
        )
        .await;
        Some(answer.ok()?.ok()?.into_inner().statements)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_of_new_texts_neither_grows_the_table_nor_displaces_a_costly_text() {
        let table = UsageTable::default();
        let call = |text: &str, micros| {
            let usage = table.open("neo4j".into(), text.into(), true);
            usage.add_time(Duration::from_micros(micros));
        };
        call("costly", 100);
        call("costly", 300);
        (0..5 * MAX_TEXTS).for_each(|number| call(&number.to_string(), 10));
        let listed = table.list(true);
        assert!(listed.len() <= MAX_TEXTS);
        let costly = listed.iter().find(|statistics| statistics.text == "costly").unwrap();
        assert_eq!(
            (costly.calls, costly.total_micros, costly.longest_micros),
            (2, 400, 300)
        );
        assert_eq!(table.list(false), []);
    }
}
