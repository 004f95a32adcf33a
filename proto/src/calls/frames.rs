//! Parts on their way out: what waits together goes in one frame, and what waits is bounded.

use std::sync::Arc;

use futures::Stream;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use crate::v1::{CallFrame, CallPart};

/// Parts of one frame.
const FRAME_PARTS: usize = 256;
/// Bytes after which a frame takes no further part; with one part more it stays far below the limit of a message.
const FRAME_BYTES: usize = 256 << 10;

/// Bytes that wait for the other end to take them.
const WAITING_BYTES: usize = 8 << 20;
/// What a part takes beside its data, about.
const PART_BYTES: usize = 256;

/// Where parts are put.
#[derive(Clone)]
pub struct Parts {
    sender: mpsc::UnboundedSender<QueuedPart>,
    byte_budget: Arc<Semaphore>,
}

/// A part, and the room that it takes until it goes.
struct QueuedPart {
    part: CallPart,
    _byte_budget: Option<OwnedSemaphorePermit>,
}

/// The other end takes nothing any more.
#[derive(Debug)]
pub struct Gone;

impl Parts {
    /// Waits until there is some room.
    pub async fn has_capacity(&self) {
        if self.byte_budget.available_permits() == 0 {
            // No caller closes it.
            drop(self.byte_budget.acquire().await);
        }
    }

    /// Puts a part in, once those before have made room for it.
    pub async fn send(&self, part: CallPart) -> Result<(), Gone> {
        // What is alone has room, whatever its size.
        let bytes = (part.data.len() + PART_BYTES).min(WAITING_BYTES) as u32;
        // Where there is room, a task is not made to yield for it.
        let byte_budget = match self.byte_budget.clone().try_acquire_many_owned(bytes) {
            Ok(byte_budget) => byte_budget,
            Err(_) => self
                .byte_budget
                .clone()
                .acquire_many_owned(bytes)
                .await
                .map_err(|_| Gone)?,
        };
        self.push(part, Some(byte_budget))
    }

    /// Puts a part in that needs no room, as the caller bounds what it puts in.
    pub fn put(&self, part: CallPart) -> Result<(), Gone> {
        self.push(part, None)
    }

    fn push(&self, part: CallPart, byte_budget: Option<OwnedSemaphorePermit>) -> Result<(), Gone> {
        self.sender
            .send(QueuedPart {
                part,
                _byte_budget: byte_budget,
            })
            .map_err(|_| Gone)
    }
}

/// Gives the frames of all parts that are put in, until no caller can put any more. Where many calls are under way, a part waits for
/// what comes at the same moment.
pub fn frames(
    are_many: impl Fn() -> bool + Send + Sync + 'static,
) -> (Parts, impl Stream<Item = CallFrame> + Send + 'static) {
    let (sender, receiver) = mpsc::unbounded_channel();
    let byte_budget = Arc::new(Semaphore::new(WAITING_BYTES));
    let frames = futures::stream::unfold((receiver, are_many), |(mut parts, are_many)| async move {
        let frame = next(&mut parts, &are_many).await?;
        Some((frame, (parts, are_many)))
    });
    (Parts { sender, byte_budget }, frames)
}

async fn next(
    waiting: &mut mpsc::UnboundedReceiver<QueuedPart>,
    are_many: &(impl Fn() -> bool + Sync),
) -> Option<CallFrame> {
    let mut parts = vec![waiting.recv().await?.part];
    if are_many() {
        // Lets other callers add their parts first.
        tokio::task::yield_now().await;
    }
    let mut bytes = parts[0].data.len();
    while parts.len() < FRAME_PARTS
        && bytes < FRAME_BYTES
        && let Ok(QueuedPart { part, .. }) = waiting.try_recv()
    {
        bytes += part.data.len();
        parts.push(part);
    }
    Some(CallFrame { parts })
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures::{FutureExt, StreamExt};

    use super::*;
    use crate::calls::part_of;

    fn part(call: u64, bytes: usize) -> CallPart {
        CallPart {
            data: vec![0; bytes].into(),
            ..part_of(call)
        }
    }

    #[tokio::test]
    async fn a_part_waits_for_others_only_where_there_may_be_some() {
        for are_many in [false, true] {
            let (parts, frames) = super::frames(move || are_many);
            let mut frames = pin!(frames);
            parts.put(part(1, 1)).unwrap();
            assert_eq!(frames.next().now_or_never().is_some(), !are_many);
        }
    }

    #[tokio::test]
    async fn parts_that_wait_share_a_frame_up_to_its_bounds_and_stay_in_order() {
        let (parts, frames) = super::frames(|| true);
        for call in 0..FRAME_PARTS as u64 + 1 {
            parts.put(part(call, 1)).unwrap();
        }
        for call in [1_000, 1_001, 1_002] {
            parts.put(part(call, FRAME_BYTES / 2)).unwrap();
        }
        drop(parts);
        let frames: Vec<_> = frames.collect().await;
        let calls: Vec<_> = frames
            .iter()
            .flat_map(|frame| frame.parts.iter().map(|part| part.call))
            .collect();
        let sizes: Vec<_> = frames.iter().map(|frame| frame.parts.len()).collect();
        assert_eq!(sizes, [FRAME_PARTS, 3, 1]);
        assert!(calls.is_sorted());
    }

    #[tokio::test]
    async fn parts_wait_for_room_until_others_go() {
        let (parts, frames) = super::frames(|| false);
        let mut frames = pin!(frames);
        let half = WAITING_BYTES / 2 - PART_BYTES;
        for call in [1, 2] {
            parts
                .send(part(call, half))
                .now_or_never()
                .expect("there is room")
                .unwrap();
        }
        let mut third = pin!(parts.send(part(3, 0)));
        assert!(third.as_mut().now_or_never().is_none());
        assert_eq!(frames.next().await.unwrap().parts[0].call, 1);
        third.now_or_never().expect("there is room again").unwrap();
    }

    #[tokio::test]
    async fn a_part_of_any_size_goes_alone() {
        let (parts, frames) = super::frames(|| false);
        let mut frames = pin!(frames);
        parts.send(part(1, 2 * WAITING_BYTES)).await.unwrap();
        assert!(parts.send(part(2, 0)).now_or_never().is_none());
        assert_eq!(frames.next().await.unwrap().parts[0].call, 1);
    }

    #[tokio::test]
    async fn a_waiting_sender_fails_when_the_stream_ends() {
        let (parts, frames) = super::frames(|| false);
        parts.send(part(1, WAITING_BYTES)).await.unwrap();
        let mut second = pin!(parts.send(part(2, 0)));
        assert!(second.as_mut().now_or_never().is_none());
        drop(frames);
        assert!(second.await.is_err());
    }
}
