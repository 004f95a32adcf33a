//! TCP sockets. The simulated network has only IPv4.

use std::ffi::{c_int, c_void};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::slice;
use std::time::Duration;

use libc::{sockaddr_in, socklen_t};

use super::{adopt, fail, look_up};
use crate::descriptors::Descriptor;
use crate::scheduler::{Event, SocketId};
use crate::world::{self, World};

replace! {
    fn socket(family: c_int, kind: c_int, protocol: c_int) -> c_int = |real| {
        if family != libc::AF_INET || kind & !(libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC) != libc::SOCK_STREAM {
            return fail(libc::EAFNOSUPPORT);
        }
        let socket = world::with(|world| world.new_socket(world.calling_machine()));
        adopt(real(family, kind, protocol), Descriptor::Socket(socket))
    }

    fn bind(descriptor: c_int, address: *const sockaddr_in, length: socklen_t) -> c_int = |real| {
        let socket = socket_of(descriptor);
        status(world::with(|world| world.bind(socket, decode(*address))))
    }

    fn listen(descriptor: c_int, backlog: c_int) -> c_int = |real| {
        let socket = socket_of(descriptor);
        world::with(|world| world.listen(socket));
        0
    }

    fn accept4(listener: c_int, address: *mut sockaddr_in, length: *mut socklen_t, flags: c_int) -> c_int = |real| {
        let accepted = match when_ready(listener, libc::SO_RCVTIMEO, World::accept) {
            Ok(accepted) => accepted,
            Err(error) => return fail(error),
        };
        let descriptor = world::with(|_| libc::socket(libc::AF_INET, libc::SOCK_STREAM | flags, 0));
        adopt(descriptor, Descriptor::Socket(accepted));
        if !address.is_null() {
            getpeername(descriptor, address, length);
        }
        descriptor
    }

    fn connect(descriptor: c_int, address: *const sockaddr_in, length: socklen_t) -> c_int = |real| {
        let socket = socket_of(descriptor);
        if let Err(error) = world::with(|world| world.connect(socket, decode(*address))) {
            return fail(error);
        }
        match when_ready(descriptor, libc::SO_SNDTIMEO, |world, socket| world.check_connected(socket)) {
            Err(libc::EAGAIN) => fail(libc::EINPROGRESS),
            result => status(result),
        }
    }

    fn getsockname(descriptor: c_int, address: *mut sockaddr_in, length: *mut socklen_t) -> c_int = |real| {
        let socket = socket_of(descriptor);
        address.write(encode(world::with(|world| world.local_address(socket))));
        length.write(size_of::<sockaddr_in>() as socklen_t);
        0
    }

    fn getpeername(descriptor: c_int, address: *mut sockaddr_in, length: *mut socklen_t) -> c_int = |real| {
        let socket = socket_of(descriptor);
        length.write(size_of::<sockaddr_in>() as socklen_t);
        status(world::with(|world| world.peer_address(socket)).map(|peer| address.write(encode(peer))))
    }

    fn getsockopt(descriptor: c_int, level: c_int, name: c_int, value: *mut c_void, length: *mut socklen_t) -> c_int = |real| {
        if (level, name) != (libc::SOL_SOCKET, libc::SO_ERROR) {
            return real(descriptor, level, name, value, length);
        }
        let socket = socket_of(descriptor);
        value.cast::<c_int>().write(world::with(|world| world.socket_error(socket)));
        0
    }

    fn send(descriptor: c_int, bytes: *const u8, length: usize, flags: c_int) -> isize = |real| {
        let bytes = slice::from_raw_parts(bytes, length);
        count(when_ready(descriptor, libc::SO_SNDTIMEO, |world, socket| world.send(socket, bytes)))
    }

    fn sendmsg(descriptor: c_int, message: *const libc::msghdr, flags: c_int) -> isize = |real| {
        libc::writev(descriptor, (*message).msg_iov, (*message).msg_iovlen as c_int)
    }

    fn recv(descriptor: c_int, buffer: *mut u8, length: usize, flags: c_int) -> isize = |real| {
        let buffer = slice::from_raw_parts_mut(buffer, length);
        count(when_ready(descriptor, libc::SO_RCVTIMEO, |world, socket| {
            let length = world.peek(socket, buffer)?;
            if flags & libc::MSG_PEEK == 0 {
                world.consume(socket, length);
            }
            Ok(length)
        }))
    }

    fn shutdown(descriptor: c_int, directions: c_int) -> c_int = |real| {
        let socket = socket_of(descriptor);
        if directions != libc::SHUT_RD {
            world::with(|world| world.end_sending(socket));
        }
        0
    }
}

fn socket_of(descriptor: c_int) -> SocketId {
    let Some(Descriptor::Socket(socket)) = look_up(descriptor) else {
        panic!("a simulation can use only TCP sockets that it has created");
    };
    socket
}

/// On a blocking socket, repeats the call while it fails with `EAGAIN`, until the timeout that the option names.
fn when_ready<T>(
    descriptor: c_int,
    timeout_option: c_int,
    mut call: impl FnMut(&mut World, SocketId) -> Result<T, c_int>,
) -> Result<T, c_int> {
    let socket = socket_of(descriptor);
    world::allow_preemption();
    let began = crate::elapsed();
    loop {
        let result = world::with(|world| call(world, socket));
        if !matches!(result, Err(libc::EAGAIN)) || !is_blocking(descriptor) {
            return result;
        }
        let deadline = timeout_of(descriptor, timeout_option).map(|timeout| began + timeout);
        if !world::wait(Event::Socket(socket), deadline) {
            return result;
        }
    }
}

fn is_blocking(descriptor: c_int) -> bool {
    // SAFETY: This command takes no pointer.
    unsafe { libc::fcntl(descriptor, libc::F_GETFL) & libc::O_NONBLOCK == 0 }
}

fn timeout_of(descriptor: c_int, option: c_int) -> Option<Duration> {
    let mut time = libc::timeval { tv_sec: 0, tv_usec: 0 };
    let mut length = size_of_val(&time) as socklen_t;
    // SAFETY: The pointers refer to local values of the stated size.
    unsafe {
        libc::getsockopt(
            descriptor,
            libc::SOL_SOCKET,
            option,
            (&raw mut time).cast(),
            &mut length,
        )
    };
    let timeout = Duration::from_secs(time.tv_sec as u64) + Duration::from_micros(time.tv_usec as u64);
    (!timeout.is_zero()).then_some(timeout)
}

fn status(result: Result<(), c_int>) -> c_int {
    result.map_or_else(fail, |()| 0)
}

fn count(result: Result<usize, c_int>) -> isize {
    result.map_or_else(fail, |bytes| bytes as isize)
}

fn decode(address: sockaddr_in) -> SocketAddrV4 {
    let ip = Ipv4Addr::from_bits(u32::from_be(address.sin_addr.s_addr));
    SocketAddrV4::new(ip, u16::from_be(address.sin_port))
}

fn encode(address: SocketAddrV4) -> sockaddr_in {
    sockaddr_in {
        sin_family: libc::AF_INET as libc::sa_family_t,
        sin_port: address.port().to_be(),
        sin_addr: libc::in_addr {
            s_addr: address.ip().to_bits().to_be(),
        },
        sin_zero: [0; 8],
    }
}
