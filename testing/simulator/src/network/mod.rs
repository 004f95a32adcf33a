//! Carries the packets of TCP connections between machines.
//!
//! A connection keeps its order and loses nothing. A cut link holds its packets, and delivers them late when it is repaired,
//! as retransmissions would.

mod socket;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddrV4;
use std::time::Duration;

use rand::Rng;

use self::socket::{Socket, State};
use crate::machine::MachineId;
use crate::scheduler::SocketId;
use crate::world::World;

/// A packet takes between half of its link's latency and all of it.
pub const DEFAULT_LATENCY: Duration = Duration::from_millis(1);

/// The sending machine and the receiving one.
pub type Link = (MachineId, MachineId);

#[derive(Default)]
pub struct Network {
    sockets: Vec<Socket>,
    listeners: BTreeMap<SocketAddrV4, SocketId>,
    ports_taken: u16,
    pub cut_links: BTreeSet<Link>,
    pub latencies: BTreeMap<Link, Duration>,
}

enum Packet {
    Connect,
    Accepted,
    Data(Vec<u8>),
    End,
    Reset,
}

impl World {
    fn transmit(&mut self, sender: SocketId, packet: Packet) {
        let socket = &mut self.network.sockets[sender];
        let chosen = self.network.latencies.get(&(socket.machine, socket.remote_machine));
        self.machines[socket.machine].effects.delayed_packets += u64::from(chosen.is_some());
        let latency = chosen.copied().unwrap_or(DEFAULT_LATENCY);
        let arrival = self.scheduler.now() + self.random.random_range(latency / 2..=latency);
        socket.in_flight.push_back((arrival, packet));
        self.scheduler.deliver_at(arrival, sender);
    }

    /// Delivers the packets of a socket that are due.
    pub fn deliver(&mut self, sender: SocketId) {
        let now = self.scheduler.now();
        loop {
            let socket = &mut self.network.sockets[sender];
            if socket.in_flight.is_empty() || !self.machines[socket.remote_machine].has_power {
                return;
            }
            if self
                .network
                .cut_links
                .contains(&(socket.machine, socket.remote_machine))
            {
                self.machines[socket.machine].effects.held_packets += 1;
                return;
            }
            let Some((_, packet)) = socket.in_flight.pop_front_if(|(arrival, _)| *arrival <= now) else {
                return;
            };
            let receiver = socket.peer.expect("a socket that sends has a peer");
            self.receive(receiver, packet);
        }
    }

    /// Each connection resumes at its own time, so old messages can arrive after newer ones of another connection.
    pub fn retransmit(&mut self) {
        const MAX_BACKOFF: Duration = Duration::from_millis(200);
        for (id, socket) in self.network.sockets.iter().enumerate() {
            if !socket.in_flight.is_empty() {
                let backoff = self.random.random_range(Duration::ZERO..MAX_BACKOFF);
                self.scheduler.deliver_at(self.scheduler.now() + backoff, id);
            }
        }
    }

    fn receive(&mut self, receiver: SocketId, packet: Packet) {
        let socket = &mut self.network.sockets[receiver];
        match (packet, &socket.state) {
            (Packet::Connect, _) => self.answer_connect(receiver),
            (Packet::Data(_) | Packet::Accepted, State::Closed | State::Failed(_)) => {
                self.transmit(receiver, Packet::Reset);
            }
            (Packet::End | Packet::Reset, State::Closed | State::Failed(_)) => {}
            (Packet::Accepted, _) => socket.state = State::Connected,
            (Packet::Data(bytes), _) => socket.received.extend(bytes),
            (Packet::End, _) => socket.has_received_end = true,
            (Packet::Reset, State::Connecting) => socket.state = State::Failed(libc::ECONNREFUSED),
            (Packet::Reset, _) => socket.state = State::Failed(libc::ECONNRESET),
        }
        self.notify(receiver);
    }

    fn answer_connect(&mut self, server: SocketId) {
        let Some(&listener) = self.network.listeners.get(&self.network.sockets[server].local) else {
            return self.transmit(server, Packet::Reset);
        };
        self.network.sockets[server].state = State::Connected;
        self.network.sockets[listener].backlog.push_back(server);
        self.notify(listener);
        self.transmit(server, Packet::Accepted);
    }

    /// Closes the sockets of a machine. Without power, it cannot tell their peers.
    pub fn close_sockets_of(&mut self, machine: MachineId) {
        for socket in self.sockets_of(machine) {
            let was_reached = !self.network.sockets[socket].in_flight.is_empty();
            self.close_socket(socket);
            if !self.machines[machine].has_power {
                let sockets = &mut self.network.sockets;
                sockets[socket].in_flight.clear();
                // A peer whose handshake got no answer would try again, and fail in the end.
                if sockets[socket]
                    .peer
                    .is_some_and(|peer| sockets[peer].state == State::Connecting)
                    && was_reached
                {
                    self.transmit(socket, Packet::Reset);
                }
            }
        }
    }

    pub fn reset_connections_of(&mut self, machine: MachineId) {
        for id in self.sockets_of(machine) {
            let socket = &mut self.network.sockets[id];
            if socket.state == State::Connected {
                socket.state = State::Failed(libc::ECONNRESET);
                socket.in_flight.clear();
                self.machines[machine].effects.reset_connections += 1;
                self.transmit(id, Packet::Reset);
                self.notify(id);
            }
        }
    }

    fn sockets_of(&self, machine: MachineId) -> Vec<SocketId> {
        let sockets = &self.network.sockets;
        (0..sockets.len())
            .filter(|id| sockets[*id].machine == machine)
            .collect()
    }
}
