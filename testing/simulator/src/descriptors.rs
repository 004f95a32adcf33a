//! The file descriptors that the simulation knows, and its edge-triggered pollers.
//!
//! Each of them is also a real descriptor of the same kind, which holds its number, flags and options. A real socket is never
//! bound or connected.

use std::collections::BTreeMap;
use std::os::fd::RawFd;

use crate::disk::Inode;
use crate::machine::MachineId;
use crate::scheduler::{Event, PollerId, SocketId};
use crate::world::World;

#[derive(Clone)]
pub enum Descriptor {
    Socket(SocketId),
    Poller(PollerId),
    /// An eventfd, with which one thread wakes the poller of another.
    Waker(Option<Registration>),
    File(MachineId, Inode),
}

#[derive(Clone, Copy)]
pub struct Registration {
    pub poller: PollerId,
    pub token: u64,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Readiness {
    pub is_readable: bool,
    pub is_writable: bool,
    pub is_closed_by_peer: bool,
    pub has_failed: bool,
}

#[derive(Default)]
pub struct Descriptors {
    pub open: BTreeMap<RawFd, Descriptor>,
    /// The events that each poller has not returned yet. Tokens are memory addresses, so they must not decide the order.
    pub pollers: Vec<Vec<(u64, Readiness)>>,
}

impl World {
    pub fn report_readiness(&mut self, registration: Registration, readiness: Readiness) {
        self.withdraw_readiness(registration);
        if readiness != Readiness::default() {
            self.descriptors.pollers[registration.poller].push((registration.token, readiness));
            self.scheduler.wake(Event::Poller(registration.poller), 1);
        }
    }

    pub fn withdraw_readiness(&mut self, registration: Registration) {
        self.descriptors.pollers[registration.poller].retain(|(token, _)| *token != registration.token);
    }

    /// A descriptor that the simulation does not know, such as the pipe for signals, is never ready.
    pub fn register(&mut self, descriptor: RawFd, registration: Option<Registration>) {
        match self.descriptors.open.get_mut(&descriptor) {
            Some(Descriptor::Waker(registered)) => *registered = registration,
            Some(&mut Descriptor::Socket(socket)) => self.register_socket(socket, registration),
            Some(Descriptor::Poller(_) | Descriptor::File(..)) | None => {}
        }
    }

    pub fn close_descriptor(&mut self, descriptor: RawFd) {
        if let Some(Descriptor::Socket(socket)) = self.descriptors.open.remove(&descriptor) {
            let mut others = self.descriptors.open.values();
            if !others.any(|other| matches!(other, Descriptor::Socket(same) if *same == socket)) {
                self.close_socket(socket);
            }
        }
    }
}
