//! The client on whose behalf a part of a budget is taken: a connection, with the database and the user that it works for.

use std::hash::{DefaultHasher, Hash, Hasher};

/// A connection with its tenants. A *tenant* is a database or a user, and has a share of each budget.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Client {
    pub connection: u64,
    /// The hash of the database's name. It is none in a cluster with one database.
    pub(super) database: Option<u64>,
    /// The hash of the user's name. It is none if the client has not logged in.
    pub(super) user: Option<u64>,
    /// An administrator is not bound by the shares of tenants, and may use the reserve of a budget.
    pub(super) is_admin: bool,
    /// The amount does not count in the share of the connection. See [`Client::aside`].
    pub(super) is_aside: bool,
    /// The bytes of `long_queries` that the database may hold, if its options limit them.
    pub(crate) memory_limit: Option<usize>,
}

/// What a budget keeps a sum for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Holder {
    Connection(u64),
    /// The plans, the buffered rows and the journal of a connection.
    Aside(u64),
    Database(u64),
    User(u64),
}

impl Client {
    /// This bit is set for the connections of Bolt, which are numbered apart from the others.
    pub const BOLT: u64 = 1 << 63;
    /// This bit is set for the connections of the HTTP port.
    pub const HTTP: u64 = 1 << 62;
    /// The client of the member's own work.
    pub const NONE: Client = Client::of_connection(u64::MAX);

    pub const fn of_connection(connection: u64) -> Self {
        Client {
            connection,
            database: None,
            user: None,
            is_admin: false,
            is_aside: false,
            memory_limit: None,
        }
    }

    pub fn in_database(self, name: &str) -> Self {
        Client {
            database: Some(hash_of(name)),
            ..self
        }
    }

    pub fn as_user(self, name: &str, is_admin: bool) -> Self {
        Client {
            user: Some(hash_of(name)),
            is_admin,
            ..self
        }
    }

    pub fn without_database(self) -> Self {
        Client {
            database: None,
            memory_limit: None,
            ..self
        }
    }

    /// Returns the client for plans, buffered rows and journals. In the share of their own connection, they could keep its
    /// commit waiting.
    pub(crate) fn aside(self) -> Self {
        Client { is_aside: true, ..self }
    }

    /// Returns the client for work that counts for its database, but must not wait for that database's statements.
    pub(crate) fn without_memory_limit(self) -> Self {
        Client {
            memory_limit: None,
            ..self
        }
    }

    pub fn connection_name(self) -> String {
        let kind = if self.connection & Self::BOLT != 0 {
            "bolt"
        } else if self.connection & Self::HTTP != 0 {
            "http"
        } else {
            "connection"
        };
        format!("{kind}-{}", self.connection & !(Self::BOLT | Self::HTTP))
    }

    pub(super) fn tenants(self) -> impl Iterator<Item = Holder> {
        let database = self.database.map(Holder::Database);
        database.into_iter().chain(self.user.map(Holder::User))
    }

    pub(super) fn holders(self) -> impl Iterator<Item = Holder> {
        let own = if self.is_aside {
            Holder::Aside(self.connection)
        } else {
            Holder::Connection(self.connection)
        };
        self.tenants().chain([own])
    }
}

fn hash_of(name: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    name.hash(&mut hasher);
    hasher.finish()
}
