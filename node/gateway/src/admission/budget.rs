//! An amount of memory or work that the clients of one member share.
//!
//! `shares.rs` has the rules for how much one client gets. Of the queued requests, the first to run is one of the database that
//! holds least, and there one of the user and of the connection that hold least.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};

use super::client::{Client, Holder};
use super::shares::Shares;

/// So many clients can fill their queues before the queue of all is full.
const FULL_QUEUES: usize = 16;
/// Administrators may exceed a budget by this part of it.
const RESERVE: usize = 16;

/// What a budget is for, and its bounds.
#[derive(Clone, Copy, Debug)]
pub struct Terms {
    /// In metrics.
    pub name: &'static str,
    /// What a refused client reads.
    pub refusal: &'static str,
    pub capacity: usize,
    /// Queued requests of one client.
    pub max_queued: usize,
    pub max_wait: Duration,
    /// The option `maxMemoryMib` of a database limits its part of this budget.
    pub has_database_limits: bool,
}

/// A request was not admitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Busy {
    #[error("this member is busy with {0}")]
    Member(&'static str),
    #[error("this user or database has used up its share of this member's room for {0}")]
    Share(&'static str),
    #[error(
        "the statements of this database hold as much memory on this member as its option maxMemoryMib allows ({0}): run fewer \
         at once, or read their results"
    )]
    DatabaseMemory(usize),
    #[error(
        "this database has as many transactions on this member as its option maxTransactions allows ({0}): run fewer at once, \
         and end each that you begin"
    )]
    DatabaseTransactions(u64),
}

#[derive(Debug)]
pub struct Budget {
    pub terms: Terms,
    state: Mutex<State>,
}

/// How a budget stands.
#[derive(Clone, Copy, Debug, Default)]
pub struct Usage {
    pub used: usize,
    pub queued: usize,
    /// Since the start.
    pub refused: u64,
    pub last_refusal: Option<Instant>,
}

#[derive(Debug, Default)]
struct State {
    shares: Shares,
    /// The queues of the connections. None is empty.
    queues: BTreeMap<u64, VecDeque<Waiter>>,
    queued: usize,
    tickets: u64,
    refused: u64,
    last_refusal: Option<Instant>,
}

#[derive(Debug)]
struct Waiter {
    ticket: u64,
    client: Client,
    amount: usize,
    admitted: oneshot::Sender<()>,
}

/// A part of a budget, until it is dropped.
#[derive(Debug)]
#[must_use]
pub struct Grant {
    budget: Arc<Budget>,
    client: Client,
    amount: usize,
    /// While it may still be queued.
    ticket: Option<u64>,
}

impl Budget {
    pub fn new(terms: Terms) -> Arc<Self> {
        Arc::new(Budget {
            terms,
            state: Mutex::default(),
        })
    }

    /// Queues for an amount. A request that needs more than the whole budget runs alone.
    pub async fn take(self: &Arc<Self>, client: Client, amount: usize) -> Result<Grant, Busy> {
        let amount = amount.min(self.terms.capacity);
        let (ticket, admitted) = {
            let mut state = self.state();
            if state.queues.is_empty() && state.hold_if_fits(client, amount, &self.terms) {
                return Ok(self.grant(client, amount));
            }
            match state.enqueue(client, amount, &self.terms) {
                Some(queued) => queued,
                None => return Err(state.refuse(client, amount, &self.terms)),
            }
        };
        let mut grant = self.grant(client, amount);
        grant.ticket = Some(ticket);
        if timeout(self.terms.max_wait, admitted).await.is_err() {
            return Err(self.refuse(client, amount));
        }
        grant.ticket = None;
        Ok(grant)
    }

    /// As [`Budget::take`], for a caller that cannot wait.
    pub fn try_take(self: &Arc<Self>, client: Client, amount: usize) -> Option<Grant> {
        let amount = amount.min(self.terms.capacity);
        let fits = self.state().hold_if_fits(client, amount, &self.terms);
        fits.then(|| self.grant(client, amount))
    }

    /// As [`Budget::try_take`], for a caller that fails if there is no room.
    pub fn take_now(self: &Arc<Self>, client: Client, amount: usize) -> Result<Grant, Busy> {
        let grant = self.try_take(client, amount);
        grant.ok_or_else(|| self.refuse(client, amount))
    }

    /// Counts memory that is in use already, whether it fits or not.
    pub fn charge(self: &Arc<Self>, client: Client, amount: usize) -> Grant {
        self.state().shares.hold(client, amount);
        self.grant(client, amount)
    }

    /// Counts that a client did not get an amount, and returns the cause.
    pub fn refuse(&self, client: Client, amount: usize) -> Busy {
        self.state().refuse(client, amount, &self.terms)
    }

    pub fn usage(&self) -> Usage {
        let state = self.state();
        Usage {
            used: state.shares.used,
            queued: state.queued,
            refused: state.refused,
            last_refusal: state.last_refusal,
        }
    }

    fn grant(self: &Arc<Self>, client: Client, amount: usize) -> Grant {
        Grant {
            budget: self.clone(),
            client,
            amount,
            ticket: None,
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Terms {
    fn capacity_for(&self, client: Client) -> usize {
        let reserve = if client.is_admin { self.capacity / RESERVE } else { 0 };
        self.capacity.saturating_add(reserve)
    }

    fn limit_for(&self, client: Client) -> Option<usize> {
        client.memory_limit.filter(|_| self.has_database_limits)
    }
}

impl State {
    /// Returns the database or the user of a client that must release something before it gets the amount.
    ///
    /// Some requests reserve far more than they use, and more than a database's limit. They run if half of the limit is free.
    fn full_tenant(&self, client: Client, amount: usize, terms: &Terms) -> Option<Holder> {
        let is_exceeded = |limit: usize| self.shares.held_by_database(client) + amount.min(limit / 2) > limit;
        if terms.limit_for(client).is_some_and(is_exceeded) {
            return client.database.map(Holder::Database);
        }
        self.shares.full_tenant(client, amount, terms.capacity)
    }

    fn hold_if_fits(&mut self, client: Client, amount: usize, terms: &Terms) -> bool {
        let fits = self.full_tenant(client, amount, terms).is_none()
            && self.shares.fits_connection(client, amount, terms.capacity_for(client));
        if fits {
            self.shares.hold(client, amount);
        }
        fits
    }

    fn enqueue(&mut self, client: Client, amount: usize, terms: &Terms) -> Option<(u64, oneshot::Receiver<()>)> {
        // A client's first request finds a place whatever others have queued; connections are bounded, too.
        let is_full =
            |queue: &VecDeque<Waiter>| queue.len() >= terms.max_queued || self.queued >= FULL_QUEUES * terms.max_queued;
        if self.queues.get(&client.connection).is_some_and(is_full) {
            return None;
        }
        self.tickets += 1;
        let (ticket, (admitted, receiver)) = (self.tickets, oneshot::channel());
        self.queues.entry(client.connection).or_default().push_back(Waiter {
            ticket,
            client,
            amount,
            admitted,
        });
        self.queued += 1;
        self.admit(terms);
        Some((ticket, receiver))
    }

    fn dequeue(&mut self, client: Client, ticket: u64) -> Option<Waiter> {
        let queue = self.queues.get_mut(&client.connection)?;
        let waiter = queue.remove(queue.binary_search_by_key(&ticket, |waiter| waiter.ticket).ok()?);
        if queue.is_empty() {
            self.queues.remove(&client.connection);
        }
        self.queued -= 1;
        waiter
    }

    /// Stops at the first request that does not fit, or small ones would overtake a large one for ever. A request that waits
    /// for its own tenant stops only the requests of that tenant.
    fn admit(&mut self, terms: &Terms) {
        let mut full_tenants = Vec::new();
        while let Some(&Waiter {
            ticket, client, amount, ..
        }) = self.next(&full_tenants)
        {
            if let Some(tenant) = self.full_tenant(client, amount, terms) {
                full_tenants.push(tenant);
            } else if self.hold_if_fits(client, amount, terms)
                && let Some(waiter) = self.dequeue(client, ticket)
            {
                // A caller that has just given up releases the amount with its grant.
                let _ = waiter.admitted.send(());
            } else {
                return;
            }
        }
    }

    fn next(&self, full_tenants: &[Holder]) -> Option<&Waiter> {
        let heads = self.queues.values().map(|queue| &queue[0]);
        let eligible = heads.filter(|waiter| !waiter.client.tenants().any(|tenant| full_tenants.contains(&tenant)));
        eligible.min_by_key(|waiter| {
            (
                self.shares.held_by_database(waiter.client),
                self.shares.held_by_user(waiter.client),
                self.shares.held_by_connection(waiter.client),
                waiter.ticket,
            )
        })
    }

    fn refuse(&mut self, client: Client, amount: usize, terms: &Terms) -> Busy {
        self.refused += 1;
        let held = self.shares.held_by_database(client);
        if let Some(limit) = terms
            .limit_for(client)
            .filter(|limit| held > 0 && held + amount > *limit)
        {
            return Busy::DatabaseMemory(limit >> 20);
        }
        self.last_refusal = Some(Instant::now());
        match self.shares.full_tenant(client, amount, terms.capacity) {
            Some(_) => Busy::Share(terms.refusal),
            None => Busy::Member(terms.refusal),
        }
    }
}

impl Grant {
    pub fn amount(&self) -> usize {
        self.amount
    }

    pub fn client(&self) -> Client {
        self.client
    }

    /// Changes the amount without waiting. Growth fails if all grants together would exceed `ceiling`, or if a tenant would
    /// exceed its share of that or its limit.
    pub fn try_resize(&mut self, amount: usize, ceiling: usize) -> bool {
        self.resize_within(amount, Some(ceiling))
    }

    /// Changes the amount to that of memory which is in use already, whether it fits or not.
    pub fn resize(&mut self, amount: usize) {
        self.resize_within(amount, None);
    }

    /// Changes the amount in a budget whose parts are held for long, so that not even one grant may take all of it. Nothing
    /// queues for such a budget. The error is the largest amount that the grant could have.
    pub fn resize_within_share(&mut self, amount: usize) -> Result<(), usize> {
        let shares = &mut self.budget.state().shares;
        let largest = self.amount + shares.room(self.client, self.budget.terms.capacity_for(self.client));
        if amount > largest {
            return Err(largest);
        }
        shares.hold(self.client, amount);
        shares.release(self.client, self.amount);
        self.amount = amount;
        Ok(())
    }

    fn resize_within(&mut self, amount: usize, ceiling: Option<usize>) -> bool {
        if amount == self.amount {
            return true;
        }
        let terms = &self.budget.terms;
        let mut state = self.budget.state();
        match amount.checked_sub(self.amount) {
            None => state.shares.release(self.client, self.amount - amount),
            Some(growth) => {
                let shares = &state.shares;
                let is_exceeded = |limit| shares.held_by_database(self.client) + growth > limit;
                let lacks_room = |ceiling| {
                    shares.used + growth > ceiling
                        || shares.full_tenant(self.client, growth, ceiling).is_some()
                        || terms.limit_for(self.client).is_some_and(is_exceeded)
                };
                if ceiling.is_some_and(lacks_room) {
                    return false;
                }
                state.shares.hold(self.client, growth);
            }
        }
        self.amount = amount;
        state.admit(terms);
        true
    }
}

impl Drop for Grant {
    fn drop(&mut self) {
        let mut state = self.budget.state();
        if self
            .ticket
            .and_then(|ticket| state.dequeue(self.client, ticket))
            .is_none()
        {
            state.shares.release(self.client, self.amount);
        }
        state.admit(&self.budget.terms);
    }
}
