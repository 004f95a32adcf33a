//! The connections of Bolt and HTTP that `dbms.listConnections` shows on this member.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use kotoba_gateway::admission::Client;

use super::ConnectionHandle;

/// A longer user agent is cut.
const MAX_AGENT_CHARACTERS: usize = 200;

#[derive(Default)]
pub struct ListedConnections(Mutex<Entries>);

#[derive(Default)]
struct Entries {
    /// By the number that the connection has as a [`Client`].
    by_number: BTreeMap<u64, Entry>,
    /// The entries of closed connections are removed when the map has doubled since it had this size.
    length_after_cleaning: usize,
}

struct Entry {
    handle: Weak<ConnectionHandle>,
    user_agent: String,
}

/// An open connection.
pub struct ListedConnection {
    pub client: Client,
    pub handle: Arc<ConnectionHandle>,
    pub user: Option<String>,
    pub user_agent: String,
}

impl ListedConnections {
    /// Lists a connection until it closes.
    pub fn add(&self, client: Client, handle: &Arc<ConnectionHandle>, user_agent: &str) {
        let entry = Entry {
            handle: Arc::downgrade(handle),
            user_agent: user_agent.chars().take(MAX_AGENT_CHARACTERS).collect(),
        };
        let mut entries = self.entries();
        entries.by_number.insert(client.connection, entry);
        if entries.by_number.len() > 2 * entries.length_after_cleaning {
            entries.by_number.retain(|_, entry| entry.open_handle().is_some());
            entries.length_after_cleaning = entries.by_number.len();
        }
    }

    pub fn open(&self) -> Vec<ListedConnection> {
        let listed = |(number, entry): (&u64, &Entry)| {
            let handle = entry.open_handle()?;
            Some(ListedConnection {
                client: Client::of_connection(*number),
                user: handle.user(),
                handle,
                user_agent: entry.user_agent.clone(),
            })
        };
        self.entries().by_number.iter().filter_map(listed).collect()
    }

    fn entries(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Entry {
    /// A transaction over HTTP keeps the handle after its connection has closed.
    fn open_handle(&self) -> Option<Arc<ConnectionHandle>> {
        self.handle.upgrade().filter(|handle| handle.is_open())
    }
}
