//! Who holds how much of a budget, and the rules that keep a connection, a database or a user from taking all of it.

use std::collections::BTreeMap;

use super::client::{Client, Holder};

/// A tenant may hold so many times what it leaves free. One tenant thus gets three quarters of a budget.
const HELD_PER_FREE: usize = 3;
/// The share of a tenant does not apply while its other connections hold at most this part of a budget. Otherwise a few
/// small requests would keep a large one of the same application out.
const SMALL_PART: usize = 8;

#[derive(Debug, Default)]
pub(super) struct Shares {
    pub used: usize,
    /// No sum is zero.
    held: BTreeMap<Holder, usize>,
}

impl Shares {
    pub fn held_by(&self, holder: Holder) -> usize {
        self.held.get(&holder).copied().unwrap_or(0)
    }

    pub fn held_by_connection(&self, client: Client) -> usize {
        self.held_by(Holder::Connection(client.connection))
    }

    pub fn held_by_database(&self, client: Client) -> usize {
        client.database.map_or(0, |name| self.held_by(Holder::Database(name)))
    }

    pub fn held_by_user(&self, client: Client) -> usize {
        client.user.map_or(0, |name| self.held_by(Holder::User(name)))
    }

    pub fn hold(&mut self, client: Client, amount: usize) {
        self.used += amount;
        for holder in client.holders().filter(|_| amount > 0) {
            *self.held.entry(holder).or_default() += amount;
        }
    }

    pub fn release(&mut self, client: Client, amount: usize) {
        self.used -= amount;
        for holder in client.holders() {
            match self.held_by(holder) - amount {
                0 => self.held.remove(&holder),
                held => self.held.insert(holder, held),
            };
        }
    }

    /// Beyond its first request, a connection gets no more than it leaves free.
    pub fn fits_connection(&self, client: Client, amount: usize, capacity: usize) -> bool {
        let held = self.held_by_connection(client);
        let left = capacity.checked_sub(self.used + amount);
        left.is_some_and(|left| held == 0 || held + amount <= left)
    }

    /// Returns a tenant of the client whose share has no room for the amount.
    pub fn full_tenant(&self, client: Client, amount: usize, capacity: usize) -> Option<Holder> {
        let own = self.held_by_connection(client) + self.held_by(Holder::Aside(client.connection));
        let mut tenants = client.tenants().filter(|_| !client.is_admin);
        tenants.find(|tenant| {
            let of_others = self.held_by(*tenant).saturating_sub(own);
            of_others > capacity / SMALL_PART && amount > self.room_in_share(*tenant, capacity)
        })
    }

    /// Returns how much more a client may take, without the exception for a tenant that has one large request.
    pub fn room(&self, client: Client, capacity: usize) -> usize {
        let tenants = client.tenants().filter(|_| !client.is_admin);
        let rooms = tenants.map(|tenant| self.room_in_share(tenant, capacity));
        rooms.min().unwrap_or(capacity.saturating_sub(self.used))
    }

    fn room_in_share(&self, tenant: Holder, capacity: usize) -> usize {
        let free = capacity.saturating_sub(self.used);
        free.saturating_mul(HELD_PER_FREE).saturating_sub(self.held_by(tenant)) / (HELD_PER_FREE + 1)
    }

    #[cfg(test)]
    pub fn is_empty(&self) -> bool {
        self.held.is_empty()
    }
}
