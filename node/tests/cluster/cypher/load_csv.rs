//! What `LOAD CSV` may read, and how much of it. The oracle's cases cover the values that it returns.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::run;

/// A web server on loopback, which notes the paths that it is asked for.
struct Server {
    origin: String,
    asked: Arc<Mutex<Vec<String>>>,
}

impl Server {
    fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let origin = format!("http://{}", listener.local_addr().unwrap());
        let asked = Arc::<Mutex<Vec<String>>>::default();
        let notes = asked.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let head = BufReader::new(&stream).lines().map_while(Result::ok);
                let head = Vec::from_iter(head.take_while(|line| !line.is_empty()));
                let path = head[0].split(' ').nth(1).unwrap().to_owned();
                notes.lock().unwrap().push(path.clone());
                // The client closes the connection when it has read enough.
                std::thread::spawn(move || drop(answer(stream, &path)));
            }
        });
        Server { origin, asked }
    }
}

fn answer(mut stream: TcpStream, path: &str) -> std::io::Result<()> {
    let (status, header, body) = match path {
        "/open/people.csv" | "/closed/people.csv" => ("200 OK", "server: test", "name\nAda\nBob\n"),
        "/open/people.json" => ("200 OK", "server: test", r#"{"name": "Ada"}"#),
        "/open/moved" => ("302 Found", "location: /open/people.csv", ""),
        "/open/away" => ("302 Found", "location: /closed/people.csv", ""),
        "/open/circle" => ("302 Found", "location: /open/circle", ""),
        "/open/cut.csv" => ("200 OK", "content-length: 1000", "name\nAda\n"),
        "/open/endless.csv" => ("200 OK", "server: test", "name\n"),
        _ => ("404 Not Found", "server: test", ""),
    };
    write!(
        stream,
        "HTTP/1.1 {status}\r\nconnection: close\r\n{header}\r\n\r\n{body}"
    )?;
    if path == "/open/endless.csv" {
        loop {
            stream.write_all("Ada\n".repeat(1000).as_bytes())?;
        }
    }
    Ok(())
}

fn names_in(url: &str) -> String {
    format!("LOAD CSV WITH HEADERS FROM '{url}' AS row RETURN row.name")
}

fn assert_fails(bolt: &mut Bolt, statement: &str, cause: &str) {
    let message = bolt.table(statement, &BTreeMap::new()).unwrap_err().message;
    assert!(message.contains(cause), "{statement}: {message}");
}

#[test]
fn by_default_nothing_can_be_read_and_the_refusal_says_how_to_allow_it() {
    run(async {
        let (cluster, server) = (Cluster::of(1).await, Server::start());
        let mut bolt = Bolt::connect(cluster.bolt(1));
        let url = format!("{}/open/people.csv", server.origin);
        for (url, advice) in [("file:///people.csv", "--import-dir"), (&url, "--import-urls")] {
            assert_fails(&mut bolt, &names_in(url), advice);
            assert_fails(&mut bolt, &format!("CALL apoc.load.json('{url}')"), advice);
        }
        assert_fails(&mut bolt, &names_in("people.csv"), "write file:///NAME");
        assert!(server.asked.lock().unwrap().is_empty());
    });
}

#[test]
fn only_allowed_urls_are_requested_even_after_a_redirect() {
    run(async {
        let (directory, server) = (tempfile::tempdir().unwrap(), Server::start());
        let url = |path: &str| format!("{}{path}", server.origin);
        let cluster = Cluster::with(Pace::with_imports(directory.path(), &[url("/open/")]), 1, 2).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        for path in ["/open/people.csv", "/open/moved"] {
            assert_eq!(bolt.query(&names_in(&url(path))), "'Ada'; 'Bob'", "{path}");
        }
        let json = format!(
            "CALL apoc.load.json('{}') YIELD value RETURN value.name",
            url("/open/people.json")
        );
        assert_eq!(bolt.query(&json), "'Ada'");
        for (path, cause) in [
            ("/closed/people.csv", "--import-urls"),
            ("/open/../closed/people.csv", "--import-urls"),
            ("/open/away", "after a redirect"),
            ("/open/circle", "redirects too often"),
            ("/open/missing.csv", "404"),
            ("/open/cut.csv", "cannot load"),
        ] {
            assert_fails(&mut bolt, &names_in(&url(path)), cause);
        }
        assert!(
            server
                .asked
                .lock()
                .unwrap()
                .iter()
                .all(|path| path.starts_with("/open/"))
        );

        // More statements than a member has places for open files show that each of them closes its file.
        let first = format!("{} LIMIT 2", names_in(&url("/open/endless.csv")));
        for _ in 0..40 {
            assert_eq!(bolt.query(&first), "'Ada'; 'Ada'");
        }
    });
}

#[test]
fn a_file_is_loaded_in_batches_and_a_bad_line_is_named() {
    run(async {
        let directory = tempfile::tempdir().unwrap();
        let rows = String::from_iter((1..=5000).map(|id| format!("{id},Zoë {id}\r\n")));
        let utf16 = format!("\u{feff}id,name\r\n{rows}");
        let utf16 = Vec::from_iter(utf16.encode_utf16().flat_map(u16::to_le_bytes));
        fs::write(directory.path().join("people.csv"), utf16).unwrap();
        fs::write(directory.path().join("bad.csv"), "id,name\n1,Ada\n2,\"Bob\n").unwrap();
        let cluster = Cluster::with(Pace::with_imports(directory.path(), &[]), 1, 2).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        for (label, batches) in [("A", "TRANSACTIONS"), ("B", "3 CONCURRENT TRANSACTIONS")] {
            let load = format!(
                "LOAD CSV WITH HEADERS FROM 'file:///people.csv' AS row
                 CALL (row) {{ CREATE (:{label} {{id: toInteger(row.id), name: row.name}}) }} IN {batches} OF 300 ROWS"
            );
            assert_eq!(bolt.query(&load), "");
            let loaded =
                format!("MATCH (n:{label}) WHERE n.name = 'Zoë ' + n.id RETURN count(*), count(DISTINCT n.id)");
            assert_eq!(bolt.query(&loaded), "5000, 5000");
        }
        assert_fails(&mut bolt, &names_in("file:///bad.csv"), "line 3");
    });
}
