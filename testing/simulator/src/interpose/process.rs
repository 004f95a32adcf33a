//! The limits of the real process that holds a simulation.

use std::ffi::{c_char, c_int, c_void};
use std::fs::File;
use std::os::fd::AsRawFd;

use rustix::process::{Resource, Rlimit, Signal, getrlimit, set_parent_process_death_signal, setrlimit};

use crate::disk::TEMPORARY_DIRECTORY;

/// This ends a run that computes for ever. Unlike a limit on real time, it does not depend on the load of the computer.
const MAX_PROCESSOR_S: u64 = 900;
/// This ends a run that blocks in a call which is not simulated.
const MAX_REAL_S: u32 = 3_600;

/// Limits the calling process, and binds it to one of its processors.
pub fn confine_process(processor: usize) {
    set_parent_process_death_signal(Some(Signal::KILL)).expect("the signal is valid");
    // Killed machines keep the numbers of their descriptors.
    let maximum = getrlimit(Resource::Nofile).maximum;
    let current = maximum;
    setrlimit(Resource::Nofile, Rlimit { current, maximum }).expect("a limit can be raised to its maximum");
    let maximum = getrlimit(Resource::Cpu).maximum;
    let current = Some(maximum.unwrap_or(u64::MAX).min(MAX_PROCESSOR_S));
    setrlimit(Resource::Cpu, Rlimit { current, maximum }).expect("a limit can be lowered");

    // A switch between threads is cheapest on one processor, and if the woken thread does not preempt the waking one.
    // SAFETY: The pointers refer to local values of the stated size, and zeros are a valid set.
    unsafe {
        libc::alarm(MAX_REAL_S);
        let mut set: libc::cpu_set_t = std::mem::zeroed();
        libc::sched_getaffinity(0, size_of_val(&set), &mut set);
        let allowed = Vec::from_iter((0..libc::CPU_SETSIZE as usize).filter(|number| libc::CPU_ISSET(*number, &set)));
        libc::CPU_ZERO(&mut set);
        libc::CPU_SET(allowed[processor % allowed.len()], &mut set);
        libc::sched_setaffinity(0, size_of_val(&set), &set);
        libc::sched_setscheduler(0, libc::SCHED_BATCH, &libc::sched_param { sched_priority: 0 });
    }
}

/// Opens a directory as [`TEMPORARY_DIRECTORY`] for the life of the process.
pub fn open_temporary_directory(path: &str) {
    let directory = File::open(path).expect("the parent has created the directory");
    // SAFETY: The first descriptor is open, and nothing else in this new process owns the second.
    let descriptor = unsafe { libc::dup2(directory.as_raw_fd(), TEMPORARY_DIRECTORY) };
    assert!(descriptor >= 0, "the simulation needs more open files; raise ulimit -n");
}

replace! {
    fn posix_spawnp(
        process: *mut libc::pid_t,
        program: *const c_char,
        actions: *const c_void,
        attributes: *const c_void,
        arguments: *const *mut c_char,
        environment: *const *mut c_char
    ) -> c_int = |real| {
        panic!("a simulation cannot start {:?}; run this test in real time", std::ffi::CStr::from_ptr(program))
    }
}
