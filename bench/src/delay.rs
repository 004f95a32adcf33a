//! A proxy on loopback that delays all bytes, so that one machine shows what a round trip between machines costs.
//!
//! It uses threads, since tokio's timers round up to whole milliseconds. They share the processors with what is measured: compare
//! delayed runs only with each other.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::mpsc::{self, Receiver, SyncSender};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use crate::process::free_ports;

const CHUNK_BYTES: usize = 64 << 10;
/// Chunks under way in one direction; beyond that the sender waits.
const MAX_CHUNKS: usize = 1_024;

/// Bytes, and when they are due.
type Chunk = (Instant, Vec<u8>);

/// The port to dial for a server's port, so that each round trip takes `delay` longer. The proxy lives as long as the process.
pub fn delayed(port: u16, delay: Duration) -> Result<u16> {
    if delay.is_zero() {
        return Ok(port);
    }
    let [front] = free_ports()?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, front)).context("opening the port of a proxy")?;
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            // Where the server is down, the client sees its connection closed.
            let _ = connect(client, port, delay / 2);
        }
    });
    Ok(front)
}

fn connect(client: TcpStream, port: u16, one_way: Duration) -> io::Result<()> {
    let server = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    for (from, to) in [(client.try_clone()?, server.try_clone()?), (server, client)] {
        to.set_nodelay(true)?;
        let (sender, chunks) = mpsc::sync_channel(MAX_CHUNKS);
        thread::spawn(move || read(from, &sender, one_way));
        thread::spawn(move || write(to, chunks));
    }
    Ok(())
}

fn read(mut from: TcpStream, chunks: &SyncSender<Chunk>, one_way: Duration) {
    let mut buffer = vec![0; CHUNK_BYTES];
    while let Ok(bytes @ 1..) = from.read(&mut buffer) {
        if chunks
            .send((Instant::now() + one_way, buffer[..bytes].to_vec()))
            .is_err()
        {
            return;
        }
    }
}

fn write(mut to: TcpStream, chunks: Receiver<Chunk>) {
    for (due, bytes) in chunks {
        thread::sleep(due.saturating_duration_since(Instant::now()));
        if to.write_all(&bytes).is_err() {
            break;
        }
    }
    // The receiver may have closed it first.
    let _ = to.shutdown(Shutdown::Write);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_come_back_whole_after_one_delay_however_many_chunks_they_are() {
        const DELAY: Duration = Duration::from_millis(400);
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = delayed(listener.local_addr().unwrap().port(), DELAY).unwrap();
        thread::spawn(move || {
            let (server, _) = listener.accept().unwrap();
            io::copy(&mut &server, &mut &server).unwrap();
        });
        let sent: Vec<u8> = (0..=250).cycle().take(64 * CHUNK_BYTES).collect();
        let (began, mut echoed) = (Instant::now(), Vec::new());
        let mut client = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).unwrap();
        client.write_all(&sent).unwrap();
        client.shutdown(Shutdown::Write).unwrap();
        client.read_to_end(&mut echoed).unwrap();
        assert!(echoed == sent);
        assert!((DELAY..16 * DELAY).contains(&began.elapsed()), "{:?}", began.elapsed());
    }
}
