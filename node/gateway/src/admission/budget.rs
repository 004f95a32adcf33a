//! An amount of memory or work that the clients of one member share.
//!
//! Beyond its first request a client gets no more than it leaves free: one client can hold half of the budget, the next a
//! quarter. Of queued requests, that of the client which holds least goes first.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};

/// So many clients can fill their queues before the queue of all is full.
const FULL_QUEUES: usize = 16;

/// The connection that a request came by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClientId(pub u64);

impl ClientId {
    /// This bit is set for the connections of Bolt, which are numbered apart from the others.
    pub const BOLT: u64 = 1 << 63;

    pub fn connection_name(self) -> String {
        let kind = if self.0 & Self::BOLT == 0 { "connection" } else { "bolt" };
        format!("{kind}-{}", self.0 & !Self::BOLT)
    }
}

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
}

/// A request was not admitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this member is busy with {0}")]
pub struct Busy(&'static str);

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
    usage: Usage,
    held: BTreeMap<ClientId, usize>,
    /// None is empty.
    queues: BTreeMap<ClientId, VecDeque<Waiter>>,
    tickets: u64,
}

#[derive(Debug)]
struct Waiter {
    ticket: u64,
    amount: usize,
    admitted: oneshot::Sender<()>,
}

/// A part of a budget, until it is dropped.
#[derive(Debug)]
#[must_use]
pub struct Grant {
    budget: Arc<Budget>,
    client: ClientId,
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
    pub async fn take(self: &Arc<Self>, client: ClientId, amount: usize) -> Result<Grant, Busy> {
        let amount = amount.min(self.terms.capacity);
        let (ticket, admitted) = {
            let mut state = self.state();
            if state.queues.is_empty() && state.hold_if_fits(client, amount, self.terms.capacity) {
                return Ok(self.grant(client, amount));
            }
            match state.enqueue(client, amount, &self.terms) {
                Some(queued) => queued,
                None => return Err(state.refuse(&self.terms)),
            }
        };
        let mut grant = self.grant(client, amount);
        grant.ticket = Some(ticket);
        if timeout(self.terms.max_wait, admitted).await.is_err() {
            return Err(self.refuse());
        }
        grant.ticket = None;
        Ok(grant)
    }

    /// As [`Budget::take`], for a caller that cannot wait.
    pub fn try_take(self: &Arc<Self>, client: ClientId, amount: usize) -> Option<Grant> {
        let amount = amount.min(self.terms.capacity);
        let fits = self.state().hold_if_fits(client, amount, self.terms.capacity);
        fits.then(|| self.grant(client, amount))
    }

    /// Counts memory that is in use already, whether it fits or not.
    pub fn charge(self: &Arc<Self>, client: ClientId, amount: usize) -> Grant {
        self.state().hold(client, amount);
        self.grant(client, amount)
    }

    /// Counts a refusal.
    pub fn refuse(&self) -> Busy {
        self.state().refuse(&self.terms)
    }

    pub fn usage(&self) -> Usage {
        self.state().usage
    }

    fn grant(self: &Arc<Self>, client: ClientId, amount: usize) -> Grant {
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

impl State {
    fn held_by(&self, client: ClientId) -> usize {
        self.held.get(&client).copied().unwrap_or(0)
    }

    fn hold_if_fits(&mut self, client: ClientId, amount: usize, capacity: usize) -> bool {
        let held = self.held_by(client);
        let left = capacity.checked_sub(self.usage.used + amount);
        let fits = left.is_some_and(|left| held == 0 || held + amount <= left);
        if fits {
            self.hold(client, amount);
        }
        fits
    }

    fn hold(&mut self, client: ClientId, amount: usize) {
        self.usage.used += amount;
        *self.held.entry(client).or_default() += amount;
    }

    fn release(&mut self, client: ClientId, amount: usize) {
        self.usage.used -= amount;
        match self.held_by(client) - amount {
            0 => self.held.remove(&client),
            held => self.held.insert(client, held),
        };
    }

    fn enqueue(&mut self, client: ClientId, amount: usize, terms: &Terms) -> Option<(u64, oneshot::Receiver<()>)> {
        // A client's first request finds a place whatever others have queued; connections are bounded, too.
        let is_full = |queue: &VecDeque<Waiter>| {
            queue.len() >= terms.max_queued || self.usage.queued >= FULL_QUEUES * terms.max_queued
        };
        if self.queues.get(&client).is_some_and(is_full) {
            return None;
        }
        self.tickets += 1;
        let (ticket, (admitted, receiver)) = (self.tickets, oneshot::channel());
        self.queues.entry(client).or_default().push_back(Waiter {
            ticket,
            amount,
            admitted,
        });
        self.usage.queued += 1;
        self.admit(terms.capacity);
        Some((ticket, receiver))
    }

    fn dequeue(&mut self, client: ClientId, ticket: u64) -> Option<Waiter> {
        let queue = self.queues.get_mut(&client)?;
        let waiter = queue.remove(queue.binary_search_by_key(&ticket, |waiter| waiter.ticket).ok()?);
        if queue.is_empty() {
            self.queues.remove(&client);
        }
        self.usage.queued -= 1;
        waiter
    }

    /// Stops at the first request that does not fit, or small ones would overtake a large one for ever.
    fn admit(&mut self, capacity: usize) {
        while let Some((client, &Waiter { ticket, amount, .. })) = self.next()
            && self.hold_if_fits(client, amount, capacity)
            && let Some(waiter) = self.dequeue(client, ticket)
        {
            // A caller that has just given up releases the amount with its grant.
            let _ = waiter.admitted.send(());
        }
    }

    fn next(&self) -> Option<(ClientId, &Waiter)> {
        let heads = self.queues.iter().map(|(client, queue)| (*client, &queue[0]));
        heads.min_by_key(|(client, waiter)| (self.held_by(*client), waiter.ticket))
    }

    fn refuse(&mut self, terms: &Terms) -> Busy {
        self.usage.refused += 1;
        self.usage.last_refusal = Some(Instant::now());
        Busy(terms.refusal)
    }
}

impl Grant {
    pub fn amount(&self) -> usize {
        self.amount
    }

    /// Changes the amount without waiting. Growth fails if all grants together would exceed `ceiling`.
    pub fn try_resize(&mut self, amount: usize, ceiling: usize) -> bool {
        if amount == self.amount {
            return true;
        }
        let mut state = self.budget.state();
        if amount > self.amount && state.usage.used - self.amount + amount > ceiling {
            return false;
        }
        state.hold(self.client, amount);
        state.release(self.client, self.amount);
        self.amount = amount;
        state.admit(self.budget.terms.capacity);
        true
    }

    /// Changes the amount to that of memory which is in use already, whether it fits or not.
    pub fn resize(&mut self, amount: usize) {
        self.try_resize(amount, usize::MAX);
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
            state.release(self.client, self.amount);
        }
        state.admit(self.budget.terms.capacity);
    }
}
