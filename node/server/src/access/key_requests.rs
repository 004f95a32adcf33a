//! Asks for the keys of an issuer when a token has an unknown one. An issuer may sign with a new key as soon as it publishes it.
//!
//! A member never calls an issuer. It raises a counter in the catalogue, for which `kotoba issuer sync` waits.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use kotoba_state::meta::{AccessChange, Command, IssuerChange, LEVEL_OF_TENANTS};
use tokio::time::Instant;

use crate::member::Process;

/// Anyone can send such a token, so a member asks at most so often for each issuer.
const REQUEST_EVERY: Duration = Duration::from_secs(5);
/// A key that is still unknown after this time is taken for a wrong one, and its tokens get a permanent error.
const EXPECTED_WITHIN: Duration = Duration::from_secs(15);
const MAX_REMEMBERED: usize = 64;

#[derive(Clone, PartialEq, Eq)]
pub struct UnknownKey {
    pub issuer: String,
    pub id: blake3::Hash,
}

#[derive(Default)]
pub struct KeyRequests(Mutex<State>);

#[derive(Default)]
struct State {
    /// The keys with the times at which they were first met, the oldest first.
    met: VecDeque<(UnknownKey, Instant)>,
    /// The issuers for which this member has asked within `REQUEST_EVERY`.
    requested: Vec<(String, Instant)>,
}

impl KeyRequests {
    /// Returns whether the key may still arrive, so that the client should try again.
    pub fn request(&self, process: &Arc<Process>, key: UnknownKey) -> bool {
        let Some(running) = process.running() else {
            return false;
        };
        let name = key.issuer.clone();
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if running.catalogue.get().level < LEVEL_OF_TENANTS || state.first_met(key).elapsed() > EXPECTED_WITHIN {
            return false;
        }
        state.requested.retain(|(_, at)| at.elapsed() < REQUEST_EVERY);
        if state.requested.iter().all(|(issuer, _)| *issuer != name) {
            state.requested.push((name.clone(), Instant::now()));
            let command = Command::ChangeAccess(AccessChange::Issuer(IssuerChange::RequestKeys { name }));
            // If this fails, the client's next attempt asks again.
            tokio::spawn(async move { running.meta_client.commit(&command, REQUEST_EVERY).await });
        }
        true
    }
}

impl State {
    fn first_met(&mut self, key: UnknownKey) -> Instant {
        if let Some((_, at)) = self.met.iter().find(|(other, _)| *other == key) {
            return *at;
        }
        if self.met.len() == MAX_REMEMBERED {
            self.met.pop_front();
        }
        let now = Instant::now();
        self.met.push_back((key, now));
        now
    }
}
