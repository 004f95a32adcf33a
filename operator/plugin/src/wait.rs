//! Waits for work of the operator, and shows its progress.

use std::time::Duration;

use kotoba_proto::terminal::printable;
use tokio::time::{Instant, sleep};

use crate::args::WaitArgs;
use crate::error::Error;

const LOOK_EVERY: Duration = Duration::from_secs(1);
pub const NOT_SEEN: &str = "the operator has not seen the request yet";

pub enum Seen<T> {
    Done(T),
    Waiting(String),
}

/// Each new reason for the wait is printed to the standard error stream.
pub async fn until<T>(args: WaitArgs, look: impl AsyncFn() -> Result<Seen<T>, Error>) -> Result<T, Error> {
    let deadline = Instant::now() + Duration::from_secs(args.timeout_s.into());
    let mut said = String::new();
    loop {
        match look().await? {
            Seen::Done(value) => return Ok(value),
            Seen::Waiting(reason) if Instant::now() >= deadline => return Err(Error::StillWaiting(reason)),
            Seen::Waiting(reason) if reason == said => {}
            Seen::Waiting(reason) => {
                eprintln!("{}", printable(&reason));
                said = reason;
            }
        }
        sleep(LOOK_EVERY).await;
    }
}
