//! The state of a simulation, and the handover between its threads.
//!
//! The threads are real, but only one of them runs at a time. It runs until it would block, and then wakes the thread that the
//! scheduler has chosen.

use std::cell::Cell;
use std::ops::Range;
use std::sync::Mutex;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

use crate::descriptors::Descriptors;
use crate::machine::{MachineId, MachineState};
use crate::network::Network;
use crate::scheduler::{Event, Scheduler, Step, ThreadId, Turn};

/// These are the seconds of the first day of 2027.
const START_S: Range<u64> = 1_798_761_600..1_798_848_000;

static WORLD: Mutex<Option<World>> = Mutex::new(None);

thread_local! {
    static CURRENT: Cell<Option<ThreadId>> = const { Cell::new(None) };
}

pub struct World {
    /// All clocks show this time when the simulation begins. The seed chooses it, because programs act on the time of day.
    pub start: Duration,
    pub scheduler: Scheduler,
    pub machines: Vec<MachineState>,
    pub network: Network,
    pub descriptors: Descriptors,
    pub random: StdRng,
    /// This checksum covers every switch of threads and every byte that was sent.
    pub fingerprint: crc32fast::Hasher,
}

/// Makes the calling thread the first thread of a simulation.
pub fn begin(seed: u64) {
    let scheduler = Scheduler::new();
    let first = scheduler.running();
    let mut random = StdRng::seed_from_u64(seed);
    *WORLD.lock().expect("no simulation has run") = Some(World {
        start: Duration::from_secs(random.random_range(START_S)),
        scheduler,
        machines: vec![MachineState::of_the_test()],
        network: Network::default(),
        descriptors: Descriptors::default(),
        random,
        fingerprint: crc32fast::Hasher::new(),
    });
    set_current_thread(Some(first));
}

pub fn current_thread() -> Option<ThreadId> {
    CURRENT.get()
}

pub fn set_current_thread(thread: Option<ThreadId>) {
    CURRENT.set(thread);
}

/// Gives access to the world. Inside the closure, calls reach the real operating system.
pub fn with<T>(work: impl FnOnce(&mut World) -> T) -> T {
    outside(|| {
        let mut world = WORLD.try_lock().expect("only one thread of a simulation runs");
        work(world.as_mut().expect("the simulation has begun"))
    })
}

fn outside<T>(work: impl FnOnce() -> T) -> T {
    let thread = CURRENT.take().expect("this call needs a simulation");
    let result = work();
    CURRENT.set(Some(thread));
    result
}

/// Lets other threads run until the event or the deadline. Returns false if the deadline came first.
pub fn wait(event: Event, deadline: Option<Duration>) -> bool {
    let (own, next) = with(|world| (world.scheduler.suspend(event, deadline), world.next_turn()));
    outside(|| {
        next.grant();
        own.wait();
    });
    with(|world| !world.scheduler.has_timed_out())
}

/// On a machine with a busy processor, sometimes lets the calling thread wait as if it had been preempted.
pub fn allow_preemption() {
    const CALLS_PER_PREEMPTION: u32 = 50;
    let delay = with(|world| {
        let machine = &mut world.machines[world.scheduler.running_machine()];
        let longest = machine.longest_preemption?;
        world.random.random_ratio(1, CALLS_PER_PREEMPTION).then(|| {
            machine.effects.preemptions += 1;
            world.random.random_range(Duration::ZERO..=longest)
        })
    });
    if let Some(delay) = delay {
        sleep(delay);
    }
}

pub fn sleep(duration: Duration) {
    wait(Event::Never, crate::elapsed().checked_add(duration));
}

/// Takes the calling thread out of the simulation.
pub fn end_thread() {
    let next = with(|world| {
        world.scheduler.end_running();
        world.next_turn()
    });
    set_current_thread(None);
    next.grant();
}

impl World {
    pub fn calling_machine(&self) -> MachineId {
        self.scheduler.running_machine()
    }

    fn next_turn(&mut self) -> Turn {
        loop {
            match self.scheduler.step(&mut self.random) {
                Step::Deliver(socket) => self.deliver(socket),
                Step::Run(turn) => {
                    self.fingerprint.update(&self.scheduler.now().as_nanos().to_le_bytes());
                    self.fingerprint.update(&self.scheduler.running().to_le_bytes());
                    return turn;
                }
            }
        }
    }
}
