//! The local copy of the catalogue: every member has a replica of the meta group, and reads placement from it.

use std::sync::Arc;
use std::time::Instant;

use kotoba_raft::Group;
use kotoba_state::meta::{Catalogue, events};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::error;

use super::planner::Planner;

/// The catalogue as of the newest applied entry of the local meta replica.
#[derive(Clone)]
pub struct LocalCatalogue {
    current: watch::Receiver<Arc<Catalogue>>,
    newest_event: watch::Receiver<u64>,
    /// The catalogue in `current` contains all entries of the meta log up to this index.
    published_index: watch::Receiver<u64>,
    pub planner: Planner,
}

impl LocalCatalogue {
    /// Loads the catalogue and follows the meta replica until cancelled.
    pub async fn follow(meta: Group, cancel: CancellationToken) -> anyhow::Result<Self> {
        let mut applied = meta.applied();
        let (index_sender, published_index) = watch::channel(*applied.borrow_and_update());
        let (catalogue, newest) = load(&meta).await?;
        let (sender, current) = watch::channel(Arc::new(catalogue));
        let (newest_sender, newest_event) = watch::channel(newest);
        tokio::spawn(async move {
            loop {
                tokio::select! {
                    changed = applied.changed() => if changed.is_err() { return },
                    () = cancel.cancelled() => return,
                }
                let index = *applied.borrow_and_update();
                match load(&meta).await {
                    Ok((catalogue, newest)) => {
                        publish(&sender, catalogue);
                        index_sender.send_replace(index);
                        newest_sender.send_if_modified(|known| std::mem::replace(known, newest) != newest);
                    }
                    Err(cause) => error!(error = %cause, "the local catalogue cannot be read"),
                }
            }
        });
        Ok(LocalCatalogue {
            current,
            newest_event,
            published_index,
            planner: Planner::default(),
        })
    }

    pub fn get(&self) -> Arc<Catalogue> {
        self.current.borrow().clone()
    }

    pub fn watch(&self) -> watch::Receiver<Arc<Catalogue>> {
        self.current.clone()
    }

    /// Waits until [`Self::get`] contains an entry of the meta log. Returns false at the deadline, or if the member has stopped.
    pub async fn wait_for_index(&self, index: u64, deadline: Instant) -> bool {
        let mut published = self.published_index.clone();
        let reached = published.wait_for(|published| *published >= index);
        matches!(tokio::time::timeout_at(deadline.into(), reached).await, Ok(Ok(_)))
    }

    /// The position of the newest event, as it grows.
    pub fn watch_events(&self) -> watch::Receiver<u64> {
        self.newest_event.clone()
    }

    /// A catalogue that never changes, for tests.
    pub fn fixed(catalogue: Catalogue) -> Self {
        LocalCatalogue {
            current: watch::channel(Arc::new(catalogue)).1,
            newest_event: watch::channel(0).1,
            published_index: watch::channel(0).1,
            planner: Planner::default(),
        }
    }
}

/// Wakes watchers only where something changed: the meta log also holds entries that leave no trace here.
fn publish(sender: &watch::Sender<Arc<Catalogue>>, catalogue: Catalogue) {
    sender.send_if_modified(|current| {
        let changed = **current != catalogue;
        if changed {
            *current = Arc::new(catalogue);
        }
        changed
    });
}

async fn load(meta: &Group) -> anyhow::Result<(Catalogue, u64)> {
    let view = meta.view()?;
    tokio::task::spawn_blocking(move || Ok((Catalogue::load(&view)?, events::newest(&view)?))).await?
}
