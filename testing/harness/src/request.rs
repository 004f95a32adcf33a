//! One HTTP request on a connection of its own.

use std::io::{BufRead, Read, Write};
use std::net::{SocketAddr, TcpStream};

use serde_json::Value;

use crate::wait::PATIENCE;

pub struct Answer {
    pub status: u16,
    pub head: String,
    pub body: Value,
}

pub fn connect(address: SocketAddr) -> TcpStream {
    let stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream
}

pub fn send(address: SocketAddr, line: &str, headers: &str, body: &str) -> Answer {
    let (mut stream, mut answer, length) = (connect(address), Vec::new(), body.len());
    let host = if headers.contains("host:") {
        String::new()
    } else {
        format!("host: {address}\r\n")
    };
    let request =
        format!("{line} HTTP/1.1\r\n{host}connection: close\r\ncontent-length: {length}\r\n{headers}\r\n{body}");
    // A member that refuses a body need not read it to its end.
    let _ = (stream.write_all(request.as_bytes()), stream.read_to_end(&mut answer));
    let end_of_head = answer.windows(4).position(|bytes| bytes == b"\r\n\r\n").unwrap();
    let head = str::from_utf8(&answer[..end_of_head]).unwrap();
    let body = &answer[end_of_head + 4..];
    let is_chunked = head.to_ascii_lowercase().contains("transfer-encoding: chunked");
    let body = String::from_utf8(if is_chunked { joined(body) } else { body.to_vec() }).unwrap();
    Answer {
        status: head[9..12].parse().unwrap(),
        head: head.to_owned(),
        body: serde_json::from_str(&body).unwrap_or_else(|_| body.into()),
    }
}

/// Joins the chunks of a body, and panics if the last one is missing.
fn joined(mut chunks: &[u8]) -> Vec<u8> {
    let mut body = Vec::new();
    loop {
        let mut size = String::new();
        chunks.read_line(&mut size).unwrap();
        let length = usize::from_str_radix(size.trim(), 16).expect("the body is complete");
        if length == 0 {
            return body;
        }
        body.extend(&chunks[..length]);
        chunks = &chunks[length + "\r\n".len()..];
    }
}
