//! Puts the positions of the members' logs on frames, and takes them off. See `log/positions.rs`.

use std::sync::Arc;

use kotoba_proto::v1::{self, Frame};
use kotoba_state::ids::MemberId;

use super::dial::PeerAddresses;
use super::peer_stream::LaneKind;
use crate::log::{LogPosition, LogPositions};

/// The positions as one lane carries them.
#[derive(Clone)]
pub struct LanePositions {
    pub member: MemberId,
    pub kind: LaneKind,
    pub positions: Arc<LogPositions>,
    pub addresses: Arc<dyn PeerAddresses>,
}

impl LanePositions {
    /// Followers exchange no frames, and learn of each other through the heartbeats of their leader. The far more frequent
    /// frames with entries name only their sender.
    pub fn put_on(&self, mut frame: Frame) -> Frame {
        frame.positions.push(message(self.member, self.positions.own()));
        if self.kind == LaneKind::Control {
            self.positions.forget_removed(&self.addresses.members());
            let others = self.positions.others().into_iter();
            frame
                .positions
                .extend(others.map(|(member, position)| message(member, position)));
        }
        frame
    }

    /// Must be called before the messages of the frame have any effect.
    pub fn take_from(&self, frame: &Frame) {
        let others = frame.positions.iter().filter(|sent| sent.member_id != self.member.0);
        self.positions.note_others(others.map(|sent| {
            let position = LogPosition {
                start: sent.start,
                frame: sent.frame,
            };
            (MemberId(sent.member_id), position)
        }));
    }
}

fn message(member: MemberId, position: LogPosition) -> v1::LogPosition {
    v1::LogPosition {
        member_id: member.0,
        start: position.start,
        frame: position.frame,
    }
}
