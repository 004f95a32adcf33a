//! One job: its arguments, the projections that its caller may see, its progress, and the pages of its result.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use kotoba_algorithms::{Cancelled, Job, Supervisor, Turn};
use kotoba_graph::value::Value;

use crate::fields::{Fields, bytes_of};
use crate::options::{Options, POSITIVE, checked_name, integer};
use crate::projection::{Column, Projection};
use crate::store::{Key, Store, Task};
use crate::{Call, Caller, Error, Host, Page, Result};

/// A page ends after so many rows, or once its values take so much memory. A page of writes is one transaction.
const PAGE_ROWS: usize = 8_192;
const PAGE_BYTES: usize = 1 << 20;
/// A larger row would not fit into a message between members. It is a list of about a million numbers.
const MAX_ROW_BYTES: usize = 32 << 20;
const DEFAULT_CONCURRENCY: usize = 4;

pub struct Context<'a> {
    pub host: &'a dyn Host,
    pub store: &'a Store,
    pub caller: &'a Caller,
    pub call: &'a Call,
    pub began: Duration,
    task: OnceLock<Arc<Task>>,
    threads: OnceLock<usize>,
    /// An administrator can name the user whose projection is meant.
    owner: OnceLock<String>,
}

impl<'a> Context<'a> {
    pub fn new(host: &'a dyn Host, store: &'a Store, caller: &'a Caller, call: &'a Call) -> Self {
        Context {
            host,
            store,
            caller,
            call,
            began: host.now(),
            task: OnceLock::new(),
            threads: OnceLock::new(),
            owner: OnceLock::new(),
        }
    }

    pub fn argument(&self, position: usize) -> &'a Value {
        self.call.arguments.get(position).unwrap_or(&Value::Null)
    }

    /// The first argument of most procedures names a projection.
    pub fn graph_name(&self) -> Result<String> {
        checked_name("graphName", self.argument(0))
    }

    pub fn uses(&self, output: &str) -> bool {
        self.call.outputs.iter().any(|name| name == output)
    }

    pub fn milliseconds_since(&self, time: Duration) -> usize {
        self.host.now().saturating_sub(time).as_millis() as usize
    }

    /// Reads the options that all jobs have, and lists this one as running. `threads` names the option for their number.
    pub fn begin(&self, configuration: &Value, threads: &'static str) -> Result<Options> {
        let mut options = Options::new(configuration)?;
        let concurrency = options.count(threads, DEFAULT_CONCURRENCY, POSITIVE)?;
        self.threads.get_or_init(|| concurrency.min(self.host.threads()));
        // Memory is checked and progress is counted whatever these two say.
        options.flag("sudo", false)?;
        options.flag("logProgress", true)?;
        if let Some(user) = options.take("username") {
            self.act_for(&user)?;
        }
        let id = options.take_or("jobId", format!("{:016x}", self.caller.seed));
        let task = Arc::new(Task {
            key: Key {
                database: self.caller.database,
                database_name: self.caller.database_name.clone(),
                name: checked_name("jobId", &id)?,
                user: self.caller.user.clone(),
            },
            procedure: self.call.procedure.clone(),
            began: self.began,
            progress: AtomicU64::new(0),
        });
        self.store.add_task(self.task.get_or_init(|| task));
        Ok(options)
    }

    /// Reads the options that all procedures have which write to the database.
    pub fn begin_writing(&self, options: &mut Options, projection: &Projection) -> Result<()> {
        let concurrency = options.shown.0.get("concurrency").cloned().unwrap_or(Value::Null);
        options.count(
            "writeConcurrency",
            integer("concurrency", &concurrency)? as usize,
            POSITIVE,
        )?;
        if options.flag("writeToResultStore", false)? {
            return Err(Error::refused(
                "`writeToResultStore` is not supported: use the mode `stream`",
            ));
        }
        if !projection.is_writable {
            return Err(Error::refused(
                "The provided graph does not support `write` execution mode. It was generated, or projected from numbers instead of nodes.",
            ));
        }
        Ok(())
    }

    /// An empty name stands for the caller.
    pub fn act_for(&self, user: &Value) -> Result<()> {
        if matches!(user, Value::String(name) if name.is_empty()) {
            return Ok(());
        }
        let user = checked_name("username", user)?;
        if user != self.caller.user && !self.caller.is_admin {
            return Err(Error::refused(
                "Only an administrator can use the projections of another user.",
            ));
        }
        self.owner.get_or_init(|| user);
        Ok(())
    }

    pub fn job(&self) -> Job<'_> {
        Job::new(self, self.threads())
    }

    pub fn threads(&self) -> usize {
        self.threads.get().copied().unwrap_or(1)
    }

    pub fn may_see(&self, key: &Key) -> bool {
        key.database == self.caller.database && (self.caller.is_admin || key.user == self.caller.user)
    }

    pub fn own_key(&self, name: &str) -> Key {
        Key {
            database: self.caller.database,
            database_name: self.caller.database_name.clone(),
            name: name.to_owned(),
            user: self.owner.get().unwrap_or(&self.caller.user).clone(),
        }
    }

    /// An administrator who has no projection of this name finds that of another user.
    pub fn find(&self, name: &str) -> Result<Option<(Key, Arc<Projection>)>> {
        let own = self.own_key(name);
        let projections = self.store.projections();
        if let Some(projection) = projections.get(&own) {
            return Ok(Some((own, projection.clone())));
        }
        let is_meant = |key: &Key| self.owner.get().is_none() && key.name == name && self.may_see(key);
        let mut others = projections.iter().filter(|(key, _)| is_meant(key));
        match (others.next(), others.next()) {
            (_, Some(_)) => Err(Error::refused(format!(
                "Multiple graphs that match '{name}' are found from different users: set the option `username`"
            ))),
            (found, None) => Ok(found.map(|(key, projection)| (key.clone(), projection.clone()))),
        }
    }

    pub fn get(&self, name: &str) -> Result<(Key, Arc<Projection>)> {
        self.find(name)?.ok_or_else(|| self.not_found(name))
    }

    pub fn not_found(&self, name: &str) -> Error {
        Error::refused(format!(
            "Graph with name `{name}` does not exist on database `{}`. It might exist on another database. Projections \
             also end when the member that holds them restarts or fails.",
            self.caller.database_name
        ))
    }

    /// Changes a projection, unless it was dropped or replaced since `seen` was read. Running jobs keep what they have.
    pub fn change(
        &self,
        key: &Key,
        seen: &Projection,
        change: impl FnOnce(&mut Projection) -> Result<()>,
    ) -> Result<()> {
        let mut projections = self.store.projections();
        let present = projections.get_mut(key).filter(|present| present.ids.is(&seen.ids));
        let present = present.ok_or_else(|| self.not_found(&key.name))?;
        let mut changed = Projection::clone(present);
        change(&mut changed)?;
        changed.modified = self.host.now();
        *present = Arc::new(changed);
        Ok(())
    }

    /// Sends all full pages of some rows, and returns the last page.
    pub fn give_rows(&self, names: &[&str], rows: impl Iterator<Item = Vec<Value>>) -> Result<Page> {
        let page = |rows| Page::Rows {
            names: names.iter().map(|name| (*name).to_owned()).collect(),
            rows,
        };
        self.send_full_pages(rows, |row| row, &page).map(page)
    }

    /// All rows must have the same fields.
    pub fn give_fields(&self, rows: impl Iterator<Item = Fields>) -> Result<Page> {
        let mut rows = rows.peekable();
        let names = rows
            .peek()
            .map(|row| Vec::from_iter(row.0.keys().cloned()))
            .unwrap_or_default();
        let names = Vec::from_iter(names.iter().map(String::as_str));
        self.give_rows(&names, rows.map(|row| row.0.into_values().collect()))
    }

    /// Missing values are not written.
    pub fn write_nodes(&self, keys: &[String], nodes: impl Iterator<Item = (i64, Vec<Value>)>) -> Result<()> {
        let page = |nodes| Page::NodeProperties {
            keys: keys.to_vec(),
            nodes,
        };
        let nodes = nodes.map(|(id, values)| (id, without_missing(values)));
        let last = self.send_full_pages(nodes, |(_, values)| values, &page)?;
        Ok(self.host.send(page(last))?)
    }

    pub fn write_label(&self, label: &str, nodes: impl Iterator<Item = i64>) -> Result<()> {
        let page = |nodes| Page::Label {
            label: label.to_owned(),
            nodes,
        };
        let last = self.send_full_pages(nodes, |_| &[], &page)?;
        Ok(self.host.send(page(last))?)
    }

    pub fn write_relationships(
        &self,
        type_name: &str,
        keys: &[String],
        relationships: impl Iterator<Item = ([i64; 2], Vec<Value>)>,
    ) -> Result<()> {
        let page = |relationships| Page::Relationships {
            type_name: type_name.to_owned(),
            keys: keys.to_vec(),
            relationships,
        };
        let relationships = relationships.map(|(ends, values)| (ends, without_missing(values)));
        let last = self.send_full_pages(relationships, |(_, values)| values, &page)?;
        Ok(self.host.send(page(last))?)
    }

    /// Returns the items that remain.
    fn send_full_pages<T>(
        &self,
        items: impl Iterator<Item = T>,
        values_of: impl Fn(&T) -> &[Value],
        page: &impl Fn(Vec<T>) -> Page,
    ) -> Result<Vec<T>> {
        let mut held = Vec::new();
        let mut held_bytes = 0;
        for item in items {
            let bytes: usize = values_of(&item).iter().map(bytes_of).sum();
            if bytes > MAX_ROW_BYTES {
                return Err(Error::refused(
                    "A row of the result has more than a million values: limit the search, or use the mode `mutate`",
                ));
            }
            if held.len() == PAGE_ROWS || held_bytes >= PAGE_BYTES {
                self.host.send(page(std::mem::take(&mut held)))?;
                held_bytes = 0;
            }
            held.push(item);
            held_bytes += bytes;
        }
        Ok(held)
    }
}

fn without_missing(values: Vec<Value>) -> Vec<Value> {
    values.into_iter().map(Column::null_if_missing).collect()
}

impl Supervisor for Context<'_> {
    fn take_turn(&self) -> Result<Turn<'_>, Cancelled> {
        self.host.take_turn()
    }

    fn report(&self, progress: f64) {
        if let Some(task) = self.task.get() {
            task.progress.store(progress.to_bits(), Relaxed);
        }
    }
}
