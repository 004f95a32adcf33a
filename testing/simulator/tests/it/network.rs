use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::thread;
use std::time::Duration;

use kotoba_simulator::Machine;

use crate::assert_outcomes;

/// A connection to a server that sends back what it receives.
struct Echo {
    server: Machine,
    client: Machine,
    stream: TcpStream,
}

impl Echo {
    fn new() -> Self {
        let server = Machine::new("server");
        let client = Machine::new("client");
        let address = (server.address(), 7);
        server.start(|| {
            let listener = TcpListener::bind(address).unwrap();
            thread::spawn(move || -> io::Result<()> {
                let (mut stream, _) = listener.accept()?;
                let mut buffer = [0; 4_096];
                loop {
                    let length = stream.read(&mut buffer)?;
                    stream.write_all(&buffer[..length])?;
                }
            })
        });
        let stream = client.start(|| TcpStream::connect(address).unwrap());
        stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        Echo { server, client, stream }
    }

    fn exchange(&mut self, text: &str) -> String {
        let mut buffer = [0; 16];
        let sent = self.stream.write_all(text.as_bytes());
        thread::sleep(Duration::from_secs(1));
        match sent.and_then(|()| self.stream.read(&mut buffer)) {
            Ok(0) => "end".to_owned(),
            Ok(length) => String::from_utf8_lossy(&buffer[..length]).into_owned(),
            Err(error) => format!("{:?}", error.kind()),
        }
    }
}

#[test]
fn a_cut_link_delivers_late_and_in_order() {
    assert_outcomes(5, &["WouldBlock ab"], || {
        let mut echo = Echo::new();
        echo.client.cut_link_to(echo.server);
        let while_cut = echo.exchange("a");
        echo.client.repair_link_to(echo.server);
        format!("{while_cut} {}", echo.exchange("b"))
    });
}

#[test]
fn a_killed_process_closes_its_connections_and_its_port() {
    assert_outcomes(5, &["end ConnectionRefused"], || {
        let mut echo = Echo::new();
        echo.server.kill();
        let refusal = TcpStream::connect(echo.stream.peer_addr().unwrap()).unwrap_err();
        format!("{} {:?}", echo.exchange(""), refusal.kind())
    });
}

#[test]
fn a_machine_without_power_is_silent_and_resets_old_connections_after_its_start() {
    assert_outcomes(5, &["WouldBlock ConnectionReset"], || {
        let mut echo = Echo::new();
        echo.server.lose_power();
        let while_off = echo.exchange("a");
        echo.server.start(|| ());
        format!("{while_off} {}", echo.exchange(""))
    });
}

#[test]
fn a_sender_waits_until_its_peer_reads() {
    assert_outcomes(1, &["finished early: false"], || {
        const BYTES: usize = 3 << 20;
        let mut echo = Echo::new();
        let mut writer = echo.stream.try_clone().unwrap();
        let sending = thread::spawn(move || writer.write_all(&vec![1; BYTES]).unwrap());
        thread::sleep(Duration::from_secs(60));
        let has_finished = sending.is_finished();
        echo.stream.read_exact(&mut vec![0; BYTES]).unwrap();
        format!("finished early: {has_finished}")
    });
}
