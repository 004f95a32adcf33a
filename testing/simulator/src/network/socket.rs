//! The calls on a TCP socket. None of them blocks; an error is an `errno`.

use std::collections::VecDeque;
use std::ffi::c_int;
use std::io::Read;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use super::Packet;
use crate::descriptors::{Readiness, Registration};
use crate::machine::{MachineId, TEST_MACHINE};
use crate::scheduler::{Event, SocketId};
use crate::world::World;

/// A sender waits while its peer has not read this many bytes.
const WINDOW_BYTES: usize = 1 << 20;
const FIRST_EPHEMERAL_PORT: u16 = 32_768;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum State {
    New,
    Listening,
    Connecting,
    Connected,
    Failed(c_int),
    Closed,
}

pub struct Socket {
    pub machine: MachineId,
    pub remote_machine: MachineId,
    pub local: SocketAddrV4,
    pub peer: Option<SocketId>,
    pub state: State,
    /// The packets that this socket has sent, with their times of arrival.
    pub(super) in_flight: VecDeque<(Duration, Packet)>,
    pub received: VecDeque<u8>,
    pub has_received_end: bool,
    pub backlog: VecDeque<SocketId>,
    has_sent_end: bool,
    unread_by_peer: usize,
    registration: Option<Registration>,
}

impl World {
    pub fn new_socket(&mut self, machine: MachineId) -> SocketId {
        self.network.sockets.push(Socket {
            machine,
            remote_machine: machine,
            local: SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0),
            peer: None,
            state: State::New,
            in_flight: VecDeque::new(),
            received: VecDeque::new(),
            has_received_end: false,
            backlog: VecDeque::new(),
            has_sent_end: false,
            unread_by_peer: 0,
            registration: None,
        });
        self.network.sockets.len() - 1
    }

    pub fn bind(&mut self, id: SocketId, mut address: SocketAddrV4) -> Result<(), c_int> {
        if address.ip().is_unspecified() {
            address.set_ip(self.machines[self.network.sockets[id].machine].address);
        }
        while address.port() == 0 {
            self.network.ports_taken = self.network.ports_taken.wrapping_add(1);
            let candidate = SocketAddrV4::new(*address.ip(), FIRST_EPHEMERAL_PORT | self.network.ports_taken);
            if !self.network.listeners.contains_key(&candidate) {
                address = candidate;
            }
        }
        if self.network.listeners.contains_key(&address) {
            return Err(libc::EADDRINUSE);
        }
        self.network.sockets[id].local = address;
        Ok(())
    }

    pub fn listen(&mut self, id: SocketId) {
        self.network.sockets[id].state = State::Listening;
        self.network.listeners.insert(self.network.sockets[id].local, id);
    }

    pub fn accept(&mut self, listener: SocketId) -> Result<SocketId, c_int> {
        self.network.sockets[listener].backlog.pop_front().ok_or(libc::EAGAIN)
    }

    /// Begins to connect. Addresses that belong to no other machine belong to that of the test.
    pub fn connect(&mut self, client: SocketId, address: SocketAddrV4) -> Result<(), c_int> {
        self.bind(client, self.network.sockets[client].local)?;
        let owner = self
            .machines
            .iter()
            .position(|machine| machine.address == *address.ip());
        let server = self.new_socket(owner.unwrap_or(TEST_MACHINE));
        let sockets = &mut self.network.sockets;
        sockets[server].local = address;
        sockets[server].state = State::Closed;
        sockets[client].state = State::Connecting;
        for (own, peer) in [(client, server), (server, client)] {
            sockets[own].peer = Some(peer);
            sockets[own].remote_machine = sockets[peer].machine;
        }
        self.transmit(client, Packet::Connect);
        Ok(())
    }

    /// Fails with `EAGAIN` while the socket is connecting.
    pub fn check_connected(&self, id: SocketId) -> Result<(), c_int> {
        match self.network.sockets[id].state {
            State::Connected => Ok(()),
            State::Connecting => Err(libc::EAGAIN),
            State::Failed(error) => Err(error),
            State::New | State::Listening | State::Closed => Err(libc::ENOTCONN),
        }
    }

    pub fn socket_error(&self, id: SocketId) -> c_int {
        if let State::Failed(error) = self.network.sockets[id].state {
            return error;
        }
        0
    }

    pub fn local_address(&self, id: SocketId) -> SocketAddrV4 {
        self.network.sockets[id].local
    }

    pub fn peer_address(&self, id: SocketId) -> Result<SocketAddrV4, c_int> {
        let peer = self.network.sockets[id].peer.ok_or(libc::ENOTCONN)?;
        Ok(self.local_address(peer))
    }

    pub fn send(&mut self, id: SocketId, bytes: &[u8]) -> Result<usize, c_int> {
        self.check_connected(id)?;
        let socket = &mut self.network.sockets[id];
        if socket.has_sent_end {
            return Err(libc::EPIPE);
        }
        if socket.unread_by_peer == WINDOW_BYTES {
            return Err(libc::EAGAIN);
        }
        let sent = &bytes[..bytes.len().min(WINDOW_BYTES - socket.unread_by_peer)];
        socket.unread_by_peer += sent.len();
        self.machines[socket.machine].effects.packets += 1;
        self.fingerprint.update(sent);
        self.transmit(id, Packet::Data(sent.to_vec()));
        Ok(sent.len())
    }

    /// Copies received bytes, and leaves them in the socket.
    pub fn peek(&mut self, id: SocketId, buffer: &mut [u8]) -> Result<usize, c_int> {
        let socket = &mut self.network.sockets[id];
        if socket.received.is_empty() && !socket.has_received_end {
            self.check_connected(id)?;
            return Err(libc::EAGAIN);
        }
        let mut received = &*socket.received.make_contiguous();
        Ok(received.read(buffer).expect("reading a slice cannot fail"))
    }

    pub fn consume(&mut self, id: SocketId, length: usize) {
        let sockets = &mut self.network.sockets;
        sockets[id].received.drain(..length);
        let peer = sockets[id].peer.expect("a socket that has received has a peer");
        let was_full = sockets[peer].unread_by_peer == WINDOW_BYTES;
        sockets[peer].unread_by_peer -= length;
        if was_full {
            self.notify(peer);
        }
    }

    pub fn end_sending(&mut self, id: SocketId) {
        let socket = &mut self.network.sockets[id];
        if matches!(socket.state, State::Connected | State::Connecting) && !socket.has_sent_end {
            socket.has_sent_end = true;
            self.transmit(id, Packet::End);
        }
    }

    pub fn close_socket(&mut self, id: SocketId) {
        self.register_socket(id, None);
        let socket = &mut self.network.sockets[id];
        if socket.state == State::Listening {
            self.network.listeners.remove(&socket.local);
        }
        let backlog = std::mem::take(&mut socket.backlog);
        if std::mem::take(&mut socket.received).is_empty() {
            self.end_sending(id);
        } else {
            self.transmit(id, Packet::Reset);
        }
        self.network.sockets[id].state = State::Closed;
        for unaccepted in backlog {
            self.close_socket(unaccepted);
        }
    }

    pub fn register_socket(&mut self, id: SocketId, registration: Option<Registration>) {
        if let Some(old) = std::mem::replace(&mut self.network.sockets[id].registration, registration) {
            self.withdraw_readiness(old);
        }
        self.notify(id);
    }

    /// Wakes the threads and the poller that wait for a socket.
    pub(super) fn notify(&mut self, id: SocketId) {
        self.scheduler.wake(Event::Socket(id), usize::MAX);
        let socket = &self.network.sockets[id];
        let Some(registration) = socket.registration else {
            return;
        };
        let readiness = Readiness {
            is_readable: !socket.received.is_empty() || !socket.backlog.is_empty(),
            is_writable: socket.state == State::Connected && socket.unread_by_peer < WINDOW_BYTES,
            is_closed_by_peer: socket.has_received_end,
            has_failed: matches!(socket.state, State::Failed(_)),
        };
        self.report_readiness(registration, readiness);
    }
}
