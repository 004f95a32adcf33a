//! The calls that take descriptors of any kind, and epoll.

use std::ffi::{c_int, c_uint};
use std::slice;
use std::time::Duration;

use libc::{epoll_event, iovec};

use super::{adopt, files, look_up};
use crate::descriptors::{Descriptor, Readiness, Registration};
use crate::scheduler::Event;
use crate::world;

replace! {
    fn read(descriptor: c_int, buffer: *mut u8, length: usize) -> isize = |real| {
        if let Some(Descriptor::Socket(_)) = look_up(descriptor) {
            return libc::recv(descriptor, buffer.cast(), length, 0);
        }
        real(descriptor, buffer, length)
    }

    fn write(descriptor: c_int, bytes: *const u8, length: usize) -> isize = |real| {
        match look_up(descriptor) {
            Some(Descriptor::Socket(_)) => libc::send(descriptor, bytes.cast(), length, 0),
            Some(Descriptor::Waker(Some(registration))) => {
                let readiness = Readiness { is_readable: true, ..Readiness::default() };
                world::with(|world| world.report_readiness(registration, readiness));
                length as isize
            }
            Some(Descriptor::File(..)) => {
                let appends = libc::fcntl(descriptor, libc::F_GETFL) & libc::O_APPEND != 0;
                let offset = libc::lseek(descriptor, 0, if appends { libc::SEEK_END } else { libc::SEEK_CUR });
                files::before_write(descriptor, offset as u64, length);
                real(descriptor, bytes, length)
            }
            None if capture(descriptor, slice::from_raw_parts(bytes, length)) => length as isize,
            Some(Descriptor::Waker(None) | Descriptor::Poller(_)) | None => real(descriptor, bytes, length),
        }
    }

    fn writev(descriptor: c_int, parts: *const iovec, count: c_int) -> isize = |real| {
        let mut bytes = Vec::new();
        for part in slice::from_raw_parts(parts, count as usize) {
            bytes.extend_from_slice(slice::from_raw_parts(part.iov_base.cast::<u8>(), part.iov_len));
        }
        write(descriptor, bytes.as_ptr(), bytes.len())
    }

    fn close(descriptor: c_int) -> c_int = |real| {
        world::with(|world| world.close_descriptor(descriptor));
        real(descriptor)
    }

    fn fcntl(descriptor: c_int, command: c_int, argument: usize) -> c_int = |real| {
        if matches!(command, libc::F_DUPFD | libc::F_DUPFD_CLOEXEC)
            && let Some(meaning) = look_up(descriptor)
        {
            return adopt(real(descriptor, command, argument), meaning);
        }
        real(descriptor, command, argument)
    }

    fn eventfd(value: c_uint, flags: c_int) -> c_int = |real| {
        adopt(real(value, flags), Descriptor::Waker(None))
    }

    fn epoll_create1(flags: c_int) -> c_int = |real| {
        let poller = world::with(|world| {
            world.descriptors.pollers.push(Vec::new());
            world.descriptors.pollers.len() - 1
        });
        adopt(real(flags), Descriptor::Poller(poller))
    }

    fn epoll_ctl(epoll: c_int, operation: c_int, descriptor: c_int, event: *mut epoll_event) -> c_int = |real| {
        let poller = poller_of(epoll);
        let registration = (operation != libc::EPOLL_CTL_DEL).then(|| Registration { poller, token: (*event).u64 });
        world::with(|world| world.register(descriptor, registration));
        0
    }

    fn epoll_wait(epoll: c_int, events: *mut epoll_event, capacity: c_int, timeout_ms: c_int) -> c_int = |real| {
        let ready = wait_for_events(epoll, capacity as usize, timeout_ms);
        events.copy_from_nonoverlapping(ready.as_ptr(), ready.len());
        ready.len() as c_int
    }
}

fn poller_of(epoll: c_int) -> usize {
    let Some(Descriptor::Poller(poller)) = look_up(epoll) else {
        panic!("a runtime was created before the simulation began");
    };
    poller
}

/// Other threads get a chance to run even if events are ready, so that a busy runtime cannot keep its turn.
fn wait_for_events(epoll: c_int, capacity: usize, timeout_ms: c_int) -> Vec<epoll_event> {
    let poller = poller_of(epoll);
    let is_ready = world::with(|world| !world.descriptors.pollers[poller].is_empty());
    let timeout_ms = if is_ready {
        Some(0)
    } else {
        u64::try_from(timeout_ms).ok()
    };
    let deadline = timeout_ms.map(|timeout_ms| crate::elapsed() + Duration::from_millis(timeout_ms));
    world::wait(Event::Poller(poller), deadline);
    world::with(|world| {
        let ready = &mut world.descriptors.pollers[poller];
        let taken = ready.drain(..capacity.min(ready.len()));
        taken.map(|(token, readiness)| event_of(token, readiness)).collect()
    })
}

fn event_of(token: u64, readiness: Readiness) -> epoll_event {
    let mut events = 0;
    if readiness.is_readable {
        events |= libc::EPOLLIN;
    }
    if readiness.is_writable {
        events |= libc::EPOLLOUT;
    }
    if readiness.is_closed_by_peer {
        events |= libc::EPOLLIN | libc::EPOLLRDHUP;
    }
    if readiness.has_failed {
        events |= libc::EPOLLIN | libc::EPOLLOUT | libc::EPOLLRDHUP | libc::EPOLLHUP | libc::EPOLLERR;
    }
    epoll_event {
        events: events as u32,
        u64: token,
    }
}

/// Returns whether the bytes went to the captured output of the calling machine.
fn capture(descriptor: c_int, bytes: &[u8]) -> bool {
    world::with(|world| {
        let machine = world.calling_machine();
        match (descriptor, &mut world.machines[machine].output) {
            (libc::STDOUT_FILENO, Some([stream, _])) | (libc::STDERR_FILENO, Some([_, stream])) => {
                stream.extend_from_slice(bytes);
                true
            }
            _ => false,
        }
    })
}
