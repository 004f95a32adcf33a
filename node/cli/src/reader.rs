//! The process that reads what a command prints.

use std::future::pending;
use std::io::{self, stdout};
use std::os::fd::AsFd;

use tokio::io::Interest;
use tokio::net::unix::pipe::Sender;

/// Waits until no program reads the standard output any more, so that `kotoba events | head` ends with `head` and not with the next
/// event. For ever where that cannot be known, as of a file.
pub(super) async fn is_gone() {
    if let Ok(output) = watched()
        && output.ready(Interest::ERROR).await.is_ok()
    {
        return;
    }
    pending().await
}

/// Only to watch it: unchecked, since it stays as it is for its writers.
fn watched() -> io::Result<Sender> {
    Sender::from_owned_fd_unchecked(stdout().as_fd().try_clone_to_owned()?)
}
