//! What a client remembers from one write to the next: their numbers, and the slots that members advised.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use prost::Message;

use super::RequestNumber;
use super::routes::{is_free, joins_slots};
use crate::v1::{ExecuteOperationResponse, Operation};

/// Writes of no more are made where others make theirs at the moment: more fill an entry of the log, or a partition's memory, by
/// themselves.
const MAX_OPERATIONS_TOGETHER: usize = 16;
const MAX_BYTES_TOGETHER: usize = 16 << 10;

/// Numbers a client's writes, so that the members know one that comes again, and says where they are best made.
pub(super) struct Session {
    id: [u8; 16],
    next_sequence: AtomicU64,
    advice: Mutex<Advice>,
}

/// From the newest answers.
#[derive(Default)]
struct Advice {
    create_slot: Option<u32>,
    edge_slot: Option<u32>,
}

impl Session {
    pub fn begin() -> Self {
        Session {
            id: rand::random(),
            next_sequence: AtomicU64::new(1),
            advice: Mutex::default(),
        }
    }

    pub fn next(&self) -> RequestNumber {
        RequestNumber {
            client_id: self.id,
            sequence: self.next_sequence.fetch_add(1, Ordering::Relaxed),
            sent_after: None,
        }
    }

    /// The slot for a small write that may be made anywhere, or that joins slots while others do: larger ones are better spread.
    pub fn home_of(&self, operations: &[Operation]) -> Option<u32> {
        let slot = if is_free(operations) {
            self.advice().create_slot
        } else if joins_slots(operations) {
            self.advice().edge_slot
        } else {
            None
        };
        slot.filter(|_| are_small(operations))
    }

    /// Keeps the advice of an answer. Only a member that is sent edges knows whether many come.
    pub fn learn(&self, joined_slots: bool, response: &ExecuteOperationResponse) {
        let mut advice = self.advice();
        advice.create_slot = response.create_slot;
        if joined_slots {
            advice.edge_slot = response.edge_slot;
        }
    }

    fn advice(&self) -> MutexGuard<'_, Advice> {
        self.advice.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn are_small(operations: &[Operation]) -> bool {
    operations.len() <= MAX_OPERATIONS_TOGETHER
        && operations.iter().map(Message::encoded_len).sum::<usize>() <= MAX_BYTES_TOGETHER
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::v1::{CreateEdge, CreateNode, NodeRef, UpdateNode};

    /// Nodes of slots 1 and 2.
    const ENDS: [u64; 2] = [1 << 51, 2 << 51];

    fn edges(count: usize) -> Vec<Operation> {
        let edge = CreateEdge {
            source: Some(NodeRef::id(ENDS[0])),
            target: Some(NodeRef::id(ENDS[1])),
            ..CreateEdge::default()
        };
        vec![edge.into(); count]
    }

    fn answer(is_busy: bool) -> ExecuteOperationResponse {
        ExecuteOperationResponse {
            create_slot: Some(7),
            edge_slot: is_busy.then_some(9),
            ..ExecuteOperationResponse::default()
        }
    }

    #[test]
    fn edges_follow_the_advice_of_answers_to_edges() {
        let session = Session::begin();
        assert_eq!(session.home_of(&edges(1)), None);
        session.learn(true, &answer(true));
        assert_eq!(session.home_of(&edges(1)), Some(9));
        // What other writes are told says nothing of it.
        session.learn(false, &answer(false));
        assert_eq!(session.home_of(&edges(1)), Some(9));
        session.learn(true, &answer(false));
        assert_eq!(session.home_of(&edges(1)), None);
    }

    #[test]
    fn large_writes_and_others_go_where_they_belong() {
        let session = Session::begin();
        let create: Operation = CreateNode::default().into();
        assert_eq!(
            session.home_of(std::slice::from_ref(&create)),
            None,
            "nobody has said yet where others are"
        );
        session.learn(true, &answer(true));
        assert_eq!(session.home_of(std::slice::from_ref(&create)), Some(7));
        assert_eq!(session.home_of(&vec![create; MAX_OPERATIONS_TOGETHER + 1]), None);
        assert_eq!(session.home_of(&edges(MAX_OPERATIONS_TOGETHER + 1)), None);
        let update = UpdateNode {
            id: ENDS[0],
            ..UpdateNode::default()
        };
        assert_eq!(session.home_of(&[update.into()]), None);
    }
}
