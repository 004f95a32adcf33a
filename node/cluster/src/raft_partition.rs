//! A Raft group as the transaction layer sees it.

use std::time::Duration;

use async_trait::async_trait;
use kotoba_raft::{BarrierError, Group, ProposeError, Proposed};
use kotoba_state::ids::MemberId;
use kotoba_state::machine::Leadership;
use kotoba_state::store::Read;
use kotoba_transaction::{GroupError, PartitionGroup, ViewWithJournal};
use tokio::sync::{oneshot, watch};

/// The local replica of a partition.
pub struct RaftPartition(pub Group);

#[async_trait]
impl PartitionGroup for RaftPartition {
    async fn propose(&self, command: Vec<u8>) -> Result<Vec<u8>, GroupError> {
        answer(self.0.propose(command).await)
    }

    async fn propose_notifying(&self, command: Vec<u8>, on_disk: oneshot::Sender<()>) -> Result<Vec<u8>, GroupError> {
        answer(self.0.propose_notifying(command, on_disk).await)
    }

    async fn read_barrier(&self) -> Result<(), GroupError> {
        self.0.read_barrier().await.map_err(no_barrier)
    }

    async fn lease_barrier(&self) -> Result<(), GroupError> {
        self.0.lease_barrier().await.map_err(no_barrier)
    }

    fn is_covered_by_lease(&self) -> bool {
        self.0.is_covered_by_lease()
    }

    fn applied_index(&self) -> u64 {
        self.0.applied_index()
    }

    async fn wait_applied(&self, index: u64, deadline: std::time::Instant) {
        // The caller looks at the applied index in any case.
        let _ = self.0.wait_applied(index, deadline).await;
    }

    fn write_delay(&self) -> Duration {
        self.0.write_delay()
    }

    fn view(&self) -> Result<Box<dyn Read + Send + Sync>, GroupError> {
        match self.0.view() {
            Ok(view) => Ok(Box::new(view)),
            Err(error) => Err(GroupError::State(format!("{error:?}"))),
        }
    }

    fn view_with_journal(&self) -> Result<ViewWithJournal, GroupError> {
        let view = self.0.view().map_err(|error| GroupError::State(format!("{error:?}")))?;
        let journal = view.journal();
        Ok((Box::new(view), Some(journal)))
    }

    fn leadership(&self) -> Leadership {
        self.0.leadership()
    }

    fn watch_leadership(&self) -> watch::Receiver<Leadership> {
        self.0.watch_leadership()
    }
}

fn answer(proposed: Result<Proposed, ProposeError>) -> Result<Vec<u8>, GroupError> {
    match proposed {
        Ok(proposed) => Ok(proposed.answer),
        Err(ProposeError::NotLeader { leader }) => Err(not_leader(leader)),
        Err(ProposeError::Unknown) => Err(GroupError::Unknown),
        Err(ProposeError::TooLarge { limit }) => Err(GroupError::TooLarge { limit }),
        Err(ProposeError::Stopped) => Err(GroupError::NotLeader { leader: None }),
    }
}

fn no_barrier(error: BarrierError) -> GroupError {
    match error {
        BarrierError::NotLeader { leader } => not_leader(leader),
        BarrierError::NoQuorum | BarrierError::Stopped => GroupError::NotLeader { leader: None },
    }
}

fn not_leader<R>(leader: Option<(R, MemberId)>) -> GroupError {
    GroupError::NotLeader {
        leader: leader.map(|(_, member)| member),
    }
}
