//! Chooses the next thread at random among those that can run. If none can, the clock jumps to the next timer.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Condvar, Mutex};
use std::time::Duration;

use rand::Rng;
use rand::rngs::StdRng;

use crate::machine::{MachineId, TEST_MACHINE};

/// Computing takes no virtual time. Each turn takes this long, so that a loop that only yields cannot stop the clock.
const TURN_TIME: Duration = Duration::from_micros(5);

pub type ThreadId = usize;
pub type SocketId = usize;
pub type PollerId = usize;

/// What a thread waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Event {
    Futex { address: usize },
    Socket(SocketId),
    Poller(PollerId),
    End(ThreadId),
    DiskRepair(MachineId),
    Never,
}

pub enum Step {
    Run(Turn),
    /// A packet of this socket has arrived.
    Deliver(SocketId),
}

enum Timer {
    Wake(ThreadId),
    Deliver(SocketId),
}

/// The time of a timer, and a number that orders timers of the same time.
type TimerKey = (Duration, u64);

#[derive(Default)]
struct Thread {
    machine: MachineId,
    turn: Turn,
    /// The event, and the number that orders its waiters.
    awaited: Option<(Event, u64)>,
    timer: Option<TimerKey>,
    has_timed_out: bool,
    has_ended: bool,
}

#[derive(Default)]
pub struct Scheduler {
    now: Duration,
    threads: Vec<Thread>,
    running: ThreadId,
    runnable: Vec<ThreadId>,
    waiting: BTreeMap<(Event, u64), ThreadId>,
    timers: BTreeMap<TimerKey, Timer>,
    next_number: u64,
    paused_machines: BTreeSet<MachineId>,
    /// These threads could run if their machines were not paused.
    paused_threads: Vec<ThreadId>,
    /// The thread of each handle of the C library.
    pub handles: BTreeMap<usize, ThreadId>,
}

impl Scheduler {
    pub fn new() -> Self {
        let first = Thread {
            machine: TEST_MACHINE,
            ..Thread::default()
        };
        Scheduler {
            threads: vec![first],
            ..Scheduler::default()
        }
    }

    pub fn now(&self) -> Duration {
        self.now
    }

    pub fn running(&self) -> ThreadId {
        self.running
    }

    pub fn running_machine(&self) -> MachineId {
        self.threads[self.running].machine
    }

    /// Returns the machine on which the running thread was before.
    pub fn move_running_to(&mut self, machine: MachineId) -> MachineId {
        std::mem::replace(&mut self.threads[self.running].machine, machine)
    }

    pub fn has_timed_out(&self) -> bool {
        self.threads[self.running].has_timed_out
    }

    pub fn has_ended(&self, thread: ThreadId) -> bool {
        self.threads[thread].has_ended
    }

    /// Adds a thread to the machine of the running one.
    pub fn spawn(&mut self) -> (ThreadId, Turn) {
        let id = self.threads.len();
        self.threads.push(Thread {
            machine: self.running_machine(),
            ..Thread::default()
        });
        self.runnable.push(id);
        (id, self.threads[id].turn.clone())
    }

    /// Notes that the running thread waits, and returns the turn that will wake it.
    pub fn suspend(&mut self, event: Event, deadline: Option<Duration>) -> Turn {
        let awaited = (event, self.take_number());
        self.waiting.insert(awaited, self.running);
        let timer = deadline.map(|deadline| self.add_timer(deadline, Timer::Wake(self.running)));
        let thread = &mut self.threads[self.running];
        thread.awaited = Some(awaited);
        thread.timer = timer;
        thread.has_timed_out = false;
        thread.turn.clone()
    }

    pub fn end_running(&mut self) {
        self.threads[self.running].has_ended = true;
        self.wake(Event::End(self.running), usize::MAX);
    }

    /// Wakes the threads that have waited longest, and returns their number.
    pub fn wake(&mut self, event: Event, max_threads: usize) -> usize {
        let mut woken = 0;
        while woken < max_threads
            && let Some((_, &thread)) = self.waiting.range((event, 0)..=(event, u64::MAX)).next()
        {
            self.end_wait(thread);
            self.runnable.push(thread);
            woken += 1;
        }
        woken
    }

    pub fn deliver_at(&mut self, time: Duration, socket: SocketId) {
        self.add_timer(time, Timer::Deliver(socket));
    }

    pub fn pause(&mut self, machine: MachineId) {
        self.paused_machines.insert(machine);
    }

    pub fn resume(&mut self, machine: MachineId) {
        self.paused_machines.remove(&machine);
        self.runnable.append(&mut self.paused_threads);
    }

    /// The threads of the machine never get another turn, so no destructor of theirs runs.
    pub fn kill(&mut self, machine: MachineId) {
        self.resume(machine);
        self.runnable.retain(|thread| self.threads[*thread].machine != machine);
        for thread in 0..self.threads.len() {
            if self.threads[thread].machine == machine {
                self.end_wait(thread);
            }
        }
    }

    pub fn step(&mut self, random: &mut StdRng) -> Step {
        loop {
            if let Some(due) = self.timers.first_entry().filter(|timer| timer.key().0 <= self.now) {
                match due.remove() {
                    Timer::Deliver(socket) => return Step::Deliver(socket),
                    Timer::Wake(thread) => {
                        self.end_wait(thread);
                        self.threads[thread].has_timed_out = true;
                        self.runnable.push(thread);
                    }
                }
            } else if self.runnable.is_empty() {
                let next = self.timers.keys().next();
                self.now = next.expect("deadlock: all threads wait, and no timer is set").0;
            } else {
                let chosen = self.runnable.swap_remove(random.random_range(0..self.runnable.len()));
                if self.paused_machines.contains(&self.threads[chosen].machine) {
                    self.paused_threads.push(chosen);
                    continue;
                }
                self.now += TURN_TIME;
                self.running = chosen;
                return Step::Run(self.threads[chosen].turn.clone());
            }
        }
    }

    fn end_wait(&mut self, thread: ThreadId) {
        if let Some(awaited) = self.threads[thread].awaited.take() {
            self.waiting.remove(&awaited);
        }
        if let Some(timer) = self.threads[thread].timer.take() {
            self.timers.remove(&timer);
        }
    }

    fn add_timer(&mut self, time: Duration, timer: Timer) -> TimerKey {
        let key = (time, self.take_number());
        self.timers.insert(key, timer);
        key
    }

    fn take_number(&mut self) -> u64 {
        self.next_number += 1;
        self.next_number
    }
}

/// The permission of one thread to run. Its methods must be called outside the simulation, because they really block.
#[derive(Clone, Default)]
pub struct Turn(Arc<(Mutex<bool>, Condvar)>);

impl Turn {
    pub fn grant(&self) {
        let (is_granted, changed) = &*self.0;
        *is_granted.lock().expect("a panic ends the process") = true;
        changed.notify_one();
    }

    pub fn wait(&self) {
        let (is_granted, changed) = &*self.0;
        let is_granted = is_granted.lock().expect("a panic ends the process");
        let granted = changed.wait_while(is_granted, |is_granted| !*is_granted);
        *granted.expect("a panic ends the process") = false;
    }
}
