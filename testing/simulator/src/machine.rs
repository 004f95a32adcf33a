//! A simulated machine with one process, one address and one disk, and the faults that a test can cause there.

use std::net::Ipv4Addr;
use std::path::Path;
use std::time::Duration;

use crate::disk::Disk;
use crate::scheduler::Event;
use crate::world::{self, World};

pub type MachineId = usize;

/// The test itself runs on this machine.
pub const TEST_MACHINE: MachineId = 0;

/// A handle of a machine. Its methods must be called from another machine of the same simulation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Machine(MachineId);

/// Counts what a machine has done, and what faults have really done to it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Effects {
    /// Each call that sends data counts as one packet.
    pub packets: u64,
    pub syncs: u64,
    pub preemptions: u64,
    pub held_packets: u64,
    pub delayed_packets: u64,
    pub reset_connections: u64,
    pub slow_syncs: u64,
    pub hung_syncs: u64,
    pub failed_syncs: u64,
    pub lost_sectors: u64,
    pub lost_directory_changes: u64,
}

pub struct MachineState {
    pub name: String,
    pub address: Ipv4Addr,
    pub disk: Disk,
    pub has_power: bool,
    pub effects: Effects,
    pub longest_preemption: Option<Duration>,
    /// Standard output and standard error, if they are captured.
    pub output: Option<[Vec<u8>; 2]>,
    is_running: bool,
    planned_power_loss: Option<PowerLoss>,
}

struct PowerLoss {
    operations_left: u32,
    others: Vec<Machine>,
}

impl MachineState {
    pub fn of_the_test() -> Self {
        Self::new("test", Ipv4Addr::LOCALHOST)
    }

    fn new(name: &str, address: Ipv4Addr) -> Self {
        MachineState {
            name: name.to_owned(),
            address,
            disk: Disk::default(),
            has_power: true,
            effects: Effects::default(),
            longest_preemption: None,
            output: None,
            is_running: false,
            planned_power_loss: None,
        }
    }
}

impl Machine {
    /// Creates a machine with the next address of the loopback network.
    pub fn new(name: &str) -> Self {
        const FIRST_ADDRESS: Ipv4Addr = Ipv4Addr::new(127, 1, 0, 0);
        let count = world::with(|world| world.machines.len());
        Self::at(name, Ipv4Addr::from_bits(FIRST_ADDRESS.to_bits() + count as u32))
    }

    pub fn at(name: &str, address: Ipv4Addr) -> Self {
        world::with(|world| {
            world.machines.push(MachineState::new(name, address));
            Machine(world.machines.len() - 1)
        })
    }

    pub fn address(self) -> Ipv4Addr {
        self.state(|state| state.address)
    }

    pub fn effects(self) -> Effects {
        self.state(|state| state.effects)
    }

    /// Gives the machine a disk, which must lie in the temporary directory. Its present contents count as synced.
    pub fn mount(self, root: &Path) {
        self.state(|state| {
            state.disk = Disk {
                root: Some(root.to_owned()),
                ..Disk::default()
            };
        });
    }

    /// Switches the machine on. The threads that the closure starts, and their descendants, are its process.
    pub fn start<T>(self, spawn: impl FnOnce() -> T) -> T {
        let caller = world::with(|world| {
            let state = &mut world.machines[self.0];
            state.is_running = true;
            if !std::mem::replace(&mut state.has_power, true) {
                world.retransmit();
            }
            world.scheduler.move_running_to(self.0)
        });
        let spawned = spawn();
        world::with(|world| world.scheduler.move_running_to(caller));
        spawned
    }

    /// Returns false after a kill or a power loss. A thread that waits for the dead process would wait for ever.
    pub fn is_running(self) -> bool {
        self.state(|state| state.is_running)
    }

    pub fn has_power(self) -> bool {
        self.state(|state| state.has_power)
    }

    /// Ends the process as SIGKILL does. Its writes stay in the page cache, where a later power loss can still undo them.
    pub fn kill(self) {
        world::with(|world| world.kill(self.0));
    }

    pub fn lose_power(self) {
        world::with(|world| world.lose_power(self.0));
    }

    /// Lets this many changes and syncs of the disk succeed. At the next one, this machine and the others lose their power.
    pub fn lose_power_after(self, operations: u32, others: &[Machine]) {
        self.state(|state| {
            state.planned_power_loss = Some(PowerLoss {
                operations_left: operations,
                others: others.to_vec(),
            });
        });
    }

    /// Stops the process as SIGSTOP does.
    pub fn pause(self) {
        world::with(|world| world.scheduler.pause(self.0));
    }

    pub fn resume(self) {
        world::with(|world| world.scheduler.resume(self.0));
    }

    /// Threads are preempted at random when they use a socket or the disk, or wake each other. `None` ends that.
    pub fn preempt_for_up_to(self, longest: Option<Duration>) {
        self.state(|state| state.longest_preemption = longest);
    }

    /// Holds the packets to the receiver. The other direction still works.
    pub fn cut_link_to(self, receiver: Machine) {
        world::with(|world| world.network.cut_links.insert((self.0, receiver.0)));
    }

    pub fn delay_link_to(self, receiver: Machine, latency: Duration) {
        world::with(|world| world.network.latencies.insert((self.0, receiver.0), latency));
    }

    /// Ends a cut and a delay.
    pub fn repair_link_to(self, receiver: Machine) {
        world::with(|world| {
            world.network.latencies.remove(&(self.0, receiver.0));
            if world.network.cut_links.remove(&(self.0, receiver.0)) {
                world.retransmit();
            }
        });
    }

    pub fn reset_connections(self) {
        world::with(|world| world.reset_connections_of(self.0));
    }

    pub fn slow_down_disk(self, sync_time: Duration) {
        self.state(|state| state.disk.sync_time = Some(sync_time));
    }

    /// No sync returns until [`Machine::repair_disk`]. Reads and writes still reach the page cache.
    pub fn hang_disk(self) {
        self.state(|state| state.disk.hangs = true);
    }

    /// The next sync fails with `EIO`, and its file loses a random part of the unsynced writes.
    pub fn fail_next_sync(self) {
        self.state(|state| state.disk.fails_next_sync = true);
    }

    /// The disk is fast again, and no planned fault strikes.
    pub fn repair_disk(self) {
        self.state(|state| {
            state.disk.sync_time = None;
            state.disk.fails_next_sync = false;
            state.disk.hangs = false;
            state.planned_power_loss = None;
        });
        world::with(|world| world.scheduler.wake(Event::DiskRepair(self.0), usize::MAX));
    }

    pub fn capture_output(self) {
        self.state(|state| state.output = Some(Default::default()));
    }

    /// Returns what the process has written to standard output and to standard error since [`Machine::capture_output`].
    pub fn take_output(self) -> [Vec<u8>; 2] {
        self.state(|state| state.output.take().unwrap_or_default())
    }

    fn state<T>(self, work: impl FnOnce(&mut MachineState) -> T) -> T {
        world::with(|world| work(&mut world.machines[self.0]))
    }
}

impl World {
    /// Counts an operation of the calling machine on its disk. Returns false if the power fails instead.
    pub fn begin_disk_operation(&mut self) -> bool {
        let machine = self.calling_machine();
        let Some(planned) = &mut self.machines[machine].planned_power_loss else {
            return true;
        };
        if planned.operations_left > 0 {
            planned.operations_left -= 1;
            return true;
        }
        for other in std::mem::take(&mut planned.others) {
            self.lose_power(other.0);
        }
        self.lose_power(machine);
        false
    }

    fn kill(&mut self, machine: MachineId) {
        self.machines[machine].is_running = false;
        self.scheduler.kill(machine);
        self.close_sockets_of(machine);
        #[cfg(all(target_os = "linux", target_env = "gnu"))]
        crate::interpose::close_files_of(self, machine);
    }

    fn lose_power(&mut self, machine: MachineId) {
        self.machines[machine].has_power = false;
        self.kill(machine);
        let state = &mut self.machines[machine];
        state.planned_power_loss = None;
        let sectors = state.disk.contents.lose(None, &mut self.random);
        state.effects.lost_sectors += sectors.expect("the real files can be written");
        let changes = state.disk.names.lose(&mut self.random);
        state.effects.lost_directory_changes += changes.expect("the real directories can be changed");
    }
}
