//! Hashes and verifies passwords. After a wrong one, the next login of that user from that address has to wait.
//!
//! A wait for the user alone would let any client lock any user out. A wait for the address alone would do that behind a proxy.

use std::collections::{HashMap, VecDeque};
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use argon2::{Argon2, PasswordHasher, PasswordVerifier};
use blake3::Hash;
use kotoba_state::meta::PasswordHash;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep_until, timeout};

/// Each takes 19 MiB, and a processor for some tens of milliseconds.
const HASHES_AT_ONCE: usize = 2;
const FIRST_PENALTY: Duration = Duration::from_secs(1);
const LAST_PENALTY: Duration = Duration::from_secs(30);
/// The penalties begin again so long after the last one.
const FORGOTTEN_AFTER: Duration = Duration::from_secs(300);
/// A login that would wait longer for the end of a penalty is refused.
const LONGEST_WAIT: Duration = Duration::from_secs(2);
/// For its turn at its address, and again for a processor.
const TURN_WITHIN: Duration = Duration::from_secs(5);
/// Beyond this number, the users at one address share a penalty. No penalty ends early, or a guesser could displace its own.
const MAX_PENALTIES: usize = 4_096;
/// The addresses are spread over so many turns. One address hashes one password at a time, and leaves a processor to others.
const ADDRESS_TURNS: usize = 64;
/// More than there can be users.
const MAX_REMEMBERED: usize = 2_048;
/// The number of wrong logins that are remembered with each penalty.
const MAX_WRONG: usize = 128;
/// For a user that has none, so that the time of an answer does not tell whether a user exists.
const NO_HASH: &str =
    "$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Right,
    Wrong,
    /// Not looked at; the client may ask again after so long.
    Later(Duration),
}

pub struct Passwords {
    /// Of the digests; it never leaves the process.
    key: [u8; 32],
    /// Digests of logins that were right.
    remembered: Mutex<std::collections::HashSet<Hash>>,
    /// The keys are digests of an address and a name. A name that is no user's is treated like any other.
    penalties: Mutex<HashMap<Hash, Arc<tokio::sync::Mutex<Penalty>>>>,
    /// These apply to the names for which `penalties` has no room.
    shared_penalties: [Arc<tokio::sync::Mutex<Penalty>>; ADDRESS_TURNS],
    address_turns: [tokio::sync::Mutex<()>; ADDRESS_TURNS],
    processors: Arc<Semaphore>,
}

#[derive(Default)]
struct Penalty {
    length: Duration,
    until: Option<Instant>,
    /// Repeating one of these is no further guess, so clients with outdated passwords do not hold up their neighbours.
    /// The one that was used last comes first.
    wrong: VecDeque<Hash>,
}

impl Default for Passwords {
    fn default() -> Self {
        Passwords {
            key: rand::random(),
            remembered: Mutex::default(),
            penalties: Mutex::default(),
            shared_penalties: std::array::from_fn(|_| Arc::default()),
            address_turns: std::array::from_fn(|_| tokio::sync::Mutex::default()),
            processors: Arc::new(Semaphore::new(HASHES_AT_ONCE)),
        }
    }
}

impl Passwords {
    /// It is another once the user's password is set anew.
    pub fn digest(&self, user: &str, password: &str, stored: &PasswordHash) -> Hash {
        let mut hasher = blake3::Hasher::new_keyed(&self.key);
        for part in [user, password, &stored.0] {
            hasher.update(&part.len().to_le_bytes()).update(part.as_bytes());
        }
        hasher.finalize()
    }

    /// None where the member is too busy.
    pub async fn hash(&self, password: &str) -> Option<PasswordHash> {
        let password = as_meant(password).to_owned();
        let hashed = self.on_processor(move || Argon2::default().hash_password(password.as_bytes()));
        Some(PasswordHash(hashed.await?.ok()?.to_string()))
    }

    pub async fn verify(
        self: &Arc<Self>,
        from: IpAddr,
        user: &str,
        digest: Hash,
        password: &str,
        stored: &PasswordHash,
    ) -> Verdict {
        let Ok(mut penalty) = timeout(TURN_WITHIN, self.penalty_of(from, user).lock_owned()).await else {
            return Verdict::Later(TURN_WITHIN);
        };
        if penalty.wrong.contains(&digest) {
            penalty.note_wrong(digest);
            return Verdict::Wrong;
        }
        match penalty.until.filter(|until| *until > Instant::now()) {
            Some(until) if until - Instant::now() > LONGEST_WAIT => return Verdict::Later(until - Instant::now()),
            Some(until) => sleep_until(until).await,
            None => {}
        }
        if lock(&self.remembered).contains(&digest) {
            return Verdict::Right;
        }
        // The task outlives a client that hangs up. Such a client pays for a wrong password, and not for a right one.
        let passwords = self.clone();
        let password = password.to_owned();
        let stored = stored.clone();
        let verdict = tokio::spawn(async move {
            let matches = passwords.matches(from, &password, &stored).await;
            if matches == Some(true) {
                passwords.remember(digest);
                return Verdict::Right;
            }
            // A client that gets no verdict has still learned that the password is not a remembered one.
            penalty.raise();
            if matches.is_none() {
                return Verdict::Later(penalty.length);
            }
            penalty.note_wrong(digest);
            Verdict::Wrong
        });
        verdict.await.unwrap_or(Verdict::Later(FIRST_PENALTY))
    }

    /// Returns none if the member is too busy.
    async fn matches(&self, from: IpAddr, password: &str, stored: &PasswordHash) -> Option<bool> {
        let turn = &self.address_turns[self.turn_of(from)];
        let _turn = timeout(TURN_WITHIN, turn.lock()).await.ok()?;
        let (password, stored) = (as_meant(password).to_owned(), stored.0.clone());
        self.on_processor(move || {
            let hash = if stored.is_empty() { NO_HASH } else { &stored };
            let hash = argon2::PasswordHash::new(hash);
            hash.is_ok_and(|hash| Argon2::default().verify_password(password.as_bytes(), &hash).is_ok())
        })
        .await
    }

    async fn on_processor<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Option<T> {
        let permit = timeout(TURN_WITHIN, self.processors.clone().acquire_owned())
            .await
            .ok()?;
        let done = tokio::task::spawn_blocking(move || (work(), drop(permit)).0);
        done.await.ok()
    }

    fn remember(&self, digest: Hash) {
        let mut remembered = lock(&self.remembered);
        if remembered.len() >= MAX_REMEMBERED {
            remembered.clear();
        }
        remembered.insert(digest);
    }

    fn turn_of(&self, from: IpAddr) -> usize {
        let of_address = self.digest("", &from.to_string(), &PasswordHash::default());
        usize::from(of_address.as_bytes()[0]) % ADDRESS_TURNS
    }

    fn penalty_of(&self, from: IpAddr, user: &str) -> Arc<tokio::sync::Mutex<Penalty>> {
        let key = self.digest(user, &from.to_string(), &PasswordHash::default());
        let mut penalties = lock(&self.penalties);
        if penalties.len() >= MAX_PENALTIES && !penalties.contains_key(&key) {
            // Those that are in use stay.
            penalties.retain(|_, penalty| {
                Arc::strong_count(penalty) > 1 || !penalty.try_lock().is_ok_and(|penalty| penalty.is_forgotten())
            });
            if penalties.len() >= MAX_PENALTIES {
                return self.shared_penalties[self.turn_of(from)].clone();
            }
        }
        penalties.entry(key).or_default().clone()
    }
}

impl Penalty {
    fn is_forgotten(&self) -> bool {
        self.until.is_none_or(|until| until + FORGOTTEN_AFTER < Instant::now())
    }

    fn note_wrong(&mut self, digest: Hash) {
        self.wrong.retain(|other| *other != digest);
        self.wrong.truncate(MAX_WRONG - 1);
        self.wrong.push_front(digest);
    }

    fn raise(&mut self) {
        self.length = match self.is_forgotten() {
            true => FIRST_PENALTY,
            false => (2 * self.length).min(LAST_PENALTY),
        };
        self.until = Some(Instant::now() + self.length);
    }
}

/// Returns whether a hash has the form of those that members compute. Other parameters could make a login take any memory.
pub fn is_own_hash(hash: &str) -> bool {
    hash.len() == NO_HASH.len() && hash.split('$').take(4).eq(NO_HASH.split('$').take(4))
}

/// A password that `echo` has written into a file or a Secret ends in a line break, which some clients send and others do not.
pub fn as_meant(password: &str) -> &str {
    password.trim_end_matches(['\r', '\n'])
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    async fn attempt(passwords: &Arc<Passwords>, from: u32, password: &str, stored: &PasswordHash) -> Verdict {
        let (from, digest) = (IpAddr::V4(from.into()), passwords.digest("ada", password, stored));
        passwords.verify(from, "ada", digest, password, stored).await
    }

    #[tokio::test(start_paused = true)]
    async fn wrong_passwords_cost_their_address_more_and_more_and_no_other() {
        let passwords = Arc::<Passwords>::default();
        let (stored, began) = (passwords.hash("right\n").await.unwrap(), Instant::now());
        assert!(stored.0.starts_with(&NO_HASH[..31]), "the dummy costs as much");
        assert_eq!(attempt(&passwords, 1, "right", &stored).await, Verdict::Right);
        for guess in ["a", "a", "a", "b", "c", "c"] {
            assert_eq!(attempt(&passwords, 1, guess, &stored).await, Verdict::Wrong);
        }
        assert_eq!(began.elapsed().as_secs(), 1 + 2);
        let later = Verdict::Later(Duration::from_secs(4));
        assert_eq!(attempt(&passwords, 1, "right", &stored).await, later);
        assert_eq!(attempt(&passwords, 2, "right\r\n", &stored).await, Verdict::Right);
        tokio::time::sleep(2 * FORGOTTEN_AFTER).await;
        assert_eq!(attempt(&passwords, 1, "d", &stored).await, Verdict::Wrong);
        assert_eq!(attempt(&passwords, 1, "right", &stored).await, Verdict::Right);
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_hangs_up_pays_too() {
        let passwords = Arc::<Passwords>::default();
        let began = Instant::now();
        let stored = passwords.hash("right").await.unwrap();
        assert_eq!(attempt(&passwords, 1, "guess", &stored).now_or_never(), None);
        assert_eq!(attempt(&passwords, 1, "right", &stored).await, Verdict::Right);
        assert_eq!(began.elapsed().as_secs(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_hangs_up_with_the_right_password_pays_nothing() {
        let passwords = Arc::<Passwords>::default();
        let stored = passwords.hash("right").await.unwrap();
        let began = Instant::now();
        for _ in 0..4 {
            assert_eq!(attempt(&passwords, 1, "right", &stored).now_or_never(), None);
        }
        assert_eq!(attempt(&passwords, 1, "right", &stored).await, Verdict::Right);
        assert_eq!(began.elapsed(), Duration::ZERO);
    }

    #[tokio::test]
    async fn no_password_opens_a_user_without_one() {
        assert!(argon2::PasswordHash::new(NO_HASH).is_ok());
        let verdict = attempt(&Arc::default(), 1, "", &PasswordHash::default()).await;
        assert_eq!(verdict, Verdict::Wrong);
    }

    #[tokio::test(start_paused = true)]
    async fn wrong_passwords_of_one_user_do_not_delay_another_at_the_same_address() {
        let passwords = Arc::<Passwords>::default();
        let stored = passwords.hash("right").await.unwrap();
        for guess in ["a", "b", "c"] {
            assert_eq!(attempt(&passwords, 1, guess, &stored).await, Verdict::Wrong);
        }
        let began = Instant::now();
        let digest = passwords.digest("bob", "right", &stored);
        let verdict = passwords.verify(IpAddr::V4(1.into()), "bob", digest, "right", &stored);
        assert_eq!((verdict.await, began.elapsed().as_secs()), (Verdict::Right, 0));
    }

    #[tokio::test(start_paused = true)]
    async fn the_table_of_penalties_is_bounded_and_keeps_every_penalty() {
        let passwords = Arc::<Passwords>::default();
        let address = IpAddr::V4(1.into());
        passwords.penalty_of(address, "ada").lock().await.raise();
        for name in 0..MAX_PENALTIES + 10 {
            for _ in 0..2 {
                passwords.penalty_of(address, &name.to_string()).lock().await.raise();
            }
        }
        assert_eq!(lock(&passwords.penalties).len(), MAX_PENALTIES);
        let length_of = async |name| passwords.penalty_of(address, name).lock().await.length;
        assert_eq!(
            (length_of("ada").await, length_of("bob").await),
            (FIRST_PENALTY, LAST_PENALTY)
        );
        tokio::time::sleep(2 * FORGOTTEN_AFTER).await;
        assert_eq!(length_of("bob").await, Duration::ZERO);
    }
}
