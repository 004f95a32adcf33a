//! Threads, futexes, clocks and entropy. The locks, channels and timers of std, parking_lot and tokio all rest on these calls.

use std::ffi::{c_int, c_long, c_uint, c_void};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use libc::{clockid_t, pthread_attr_t, pthread_t, timespec};
use rand::RngCore;

use super::fail;
use crate::scheduler::{Event, ThreadId, Turn};
use crate::world;

type ThreadFunction = unsafe extern "C" fn(*mut c_void) -> *mut c_void;

replace! {
    fn pthread_create(
        handle: *mut pthread_t,
        attributes: *const pthread_attr_t,
        function: ThreadFunction,
        argument: *mut c_void
    ) -> c_int = |real| {
        world::with(|world| {
            let (id, turn) = world.scheduler.spawn();
            let thread = Box::new(NewThread { id, turn, function, argument });
            let error = real(handle, attributes, run_thread, Box::into_raw(thread).cast());
            assert_eq!(error, 0, "the system has refused a thread");
            world.scheduler.handles.insert(*handle as usize, id);
        });
        0
    }

    fn pthread_join(handle: pthread_t, result: *mut *mut c_void) -> c_int = |real| {
        let thread = world::with(|world| world.scheduler.handles[&(handle as usize)]);
        if !world::with(|world| world.scheduler.has_ended(thread)) {
            world::wait(Event::End(thread), None);
        }
        real(handle, result)
    }

    fn sched_yield() -> c_int = |real| {
        world::sleep(Duration::ZERO);
        0
    }

    fn nanosleep(duration: *const timespec, left: *mut timespec) -> c_int = |real| {
        world::wait(Event::Never, deadline(&*duration, false));
        0
    }

    fn clock_nanosleep(clock: clockid_t, flags: c_int, time: *const timespec, left: *mut timespec) -> c_int = |real| {
        world::wait(Event::Never, deadline(&*time, flags == libc::TIMER_ABSTIME));
        0
    }

    fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int = |real| {
        let now = world::with(|world| world.start + world.scheduler.now());
        time.write(timespec { tv_sec: now.as_secs() as i64, tv_nsec: now.subsec_nanos().into() });
        0
    }

    fn getrandom(buffer: *mut u8, length: usize, flags: c_uint) -> isize = |real| {
        if length > 0 {
            world::with(|world| world.random.fill_bytes(std::slice::from_raw_parts_mut(buffer, length)));
        }
        length as isize
    }

    fn syscall(number: c_long, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> c_long = |real| {
        match number {
            libc::SYS_futex => futex(a, b as c_int, c as u32, d as *const timespec),
            libc::SYS_getrandom => getrandom(a as *mut u8, b, c as c_uint) as c_long,
            _ => real(number, a, b, c, d, e, f),
        }
    }
}

unsafe fn futex(address: usize, operation: c_int, value: u32, timeout: *const timespec) -> c_long {
    let event = Event::Futex { address };
    let is_absolute = match operation & libc::FUTEX_CMD_MASK {
        libc::FUTEX_WAKE => {
            let woken = world::with(|world| world.scheduler.wake(event, value as usize));
            world::allow_preemption();
            return woken as c_long;
        }
        libc::FUTEX_WAIT => false,
        libc::FUTEX_WAIT_BITSET => true,
        other => panic!("the futex operation {other} is not simulated"),
    };
    // SAFETY: A waiter passes the address of a live futex, and either a timeout or null.
    let (word, timeout) = unsafe { (&*(address as *const AtomicU32), timeout.as_ref()) };
    if word.load(Ordering::SeqCst) != value {
        return fail(libc::EAGAIN);
    }
    if !world::wait(event, timeout.and_then(|timeout| deadline(timeout, is_absolute))) {
        return fail(libc::ETIMEDOUT);
    }
    world::allow_preemption();
    0
}

fn deadline(time: &timespec, is_absolute: bool) -> Option<Duration> {
    let time = Duration::new(time.tv_sec as u64, time.tv_nsec as u32);
    if is_absolute {
        return Some(time.saturating_sub(world::with(|world| world.start)));
    }
    crate::elapsed().checked_add(time)
}

struct NewThread {
    id: ThreadId,
    turn: Turn,
    function: ThreadFunction,
    argument: *mut c_void,
}

struct EndOfThread;

impl Drop for EndOfThread {
    fn drop(&mut self) {
        // A thread that ends the process has already left the simulation.
        if crate::is_active() {
            world::end_thread();
        }
    }
}

unsafe extern "C" fn run_thread(thread: *mut c_void) -> *mut c_void {
    // Thread-local values are dropped in reverse order, so all others are dropped while the thread still has its turn.
    thread_local!(static END: EndOfThread = const { EndOfThread });
    // SAFETY: `pthread_create` has passed a box, and no other thread uses it.
    let thread = unsafe { Box::from_raw(thread.cast::<NewThread>()) };
    thread.turn.wait();
    END.with(|_| {});
    world::set_current_thread(Some(thread.id));
    // SAFETY: This is the call that the caller of `pthread_create` has asked for.
    unsafe { (thread.function)(thread.argument) }
}
