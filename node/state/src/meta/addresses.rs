//! The addresses at which members serve Bolt and HTTP. They are stored from format level 2.
//!
//! Each member announces its own. The row of a removed member stays, because a driver names the address that it first
//! connected to for as long as it runs.

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::catalogue::Catalogue;
use super::command::Answer;
use crate::ids::MemberId;

/// The catalogue is read whole, so a member that gets a new port at every start must not make it grow.
const MAX_FORMER_ADDRESSES: usize = 8;

/// The addresses of one member, as HOST:PORT. An address is absent if clients cannot be sent to that port.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceAddresses {
    pub bolt: Option<String>,
    pub http: Option<String>,
    /// Host names that only clients on the members' own network dial, such as those of a Service.
    pub inside_names: Vec<String>,
}

/// What a member has announced.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnnouncedAddresses {
    pub current: ServiceAddresses,
    /// The Bolt addresses that the member had before, oldest first.
    pub former_bolt: Vec<String>,
}

impl Catalogue {
    pub(super) fn announce_addresses(
        &mut self,
        member: MemberId,
        addresses: &ServiceAddresses,
    ) -> Result<Answer, Refusal> {
        self.member_mut(member)?;
        let row = self.addresses.entry(member).or_default();
        let before = std::mem::replace(&mut row.current, addresses.clone());
        row.former_bolt.extend(before.bolt);
        row.former_bolt.retain(|former| Some(former) != addresses.bolt.as_ref());
        if row.former_bolt.len() > MAX_FORMER_ADDRESSES {
            row.former_bolt.remove(0);
        }
        Ok(Answer::Done)
    }
}
