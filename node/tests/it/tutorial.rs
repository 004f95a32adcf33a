//! Runs the commands of docs/tutorial.md in a shell, and compares their output with what the page shows.
//!
//! The test differs from a reader in three ways: the addresses are free ones, `make dev` builds nothing, and the test
//! keeps the list of background jobs itself, because each command runs in a new shell.

use std::fs::File;
use std::future::ready;
use std::net::SocketAddr;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::{Child, Command};

use kotoba_harness::member::{Ports, binary, program};
use kotoba_harness::wait::{ensure, run, until};
use tempfile::TempDir;

/// The page's ports range from the peer port of the first member to the client port of the third.
const FIRST_PORT: u16 = 7600;
const LAST_PORT: u16 = 7702;
/// The client port of a member is this far above its peer port.
const CLIENT_PORT_OFFSET: u16 = 100;
/// After each of these texts, the rest of the line varies: it holds a time, a temporary folder or a bookmark.
const VARIES_AFTER: [&str; 3] = [" is ready after ", " relationships in ", "; bookmark "];
/// The page tells the reader to wait before these commands, or to repeat them. All others must succeed at once.
const REPEATED: [&str; 2] = ["kotoba health", "kotoba bootstrap "];

#[test]
fn the_commands_of_the_tutorial_print_what_the_page_shows() {
    run(async {
        let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
        let address = Ports::free().peer;
        let page = std::fs::read_to_string(docs.join("tutorial.md")).unwrap();
        let steps = steps(&relocated(page, address));
        assert!(
            steps.iter().any(|step| step.command.starts_with("kill -9 ")),
            "the page's commands were not found"
        );
        let mut terminal = Terminal::new(&docs, address);
        for step in &steps {
            terminal.follow(step).await;
        }
    });
}

/// One command of the page, and the output that the page shows for it.
struct Step {
    command: String,
    output: String,
}

impl Step {
    /// A command continues on the next line after a backslash, and inside double quotes.
    fn continues(&self) -> bool {
        self.command.ends_with('\\') || self.command.matches('"').count() % 2 == 1
    }

    fn check(&self, printed: &str) -> Result<(), String> {
        ensure(self.masked(printed) == self.masked(&self.output), || {
            format!("$ {}\n{printed}\nbut the page shows:\n{}", self.command, self.output)
        })
    }

    /// Splits an output into lines, without the parts that vary from run to run.
    fn masked<'a>(&self, output: &'a str) -> Vec<&'a str> {
        let lines = output.lines().map(stable_part);
        if !self.command.contains("EXPLAIN ") {
            return lines.collect();
        }
        // On a busy machine, EXPLAIN stops waiting for new statistics, and its estimates come from the earlier ones.
        lines
            .map(|line| line.trim_end_matches(char::is_numeric).trim_end())
            .collect()
    }
}

/// Reads the commands from the page's `console` blocks.
fn steps(page: &str) -> Vec<Step> {
    let blocks = page.split("```").filter_map(|part| part.strip_prefix("console\n"));
    let mut steps: Vec<Step> = Vec::new();
    for line in blocks.flat_map(str::lines) {
        if let Some(command) = line.strip_prefix("$ ") {
            steps.push(Step {
                command: command.to_owned(),
                output: String::new(),
            });
            continue;
        }
        let step = steps.last_mut().expect("a block begins with a command");
        if step.continues() {
            step.command.push('\n');
            step.command.push_str(line);
        } else {
            step.output.push_str(line);
            step.output.push('\n');
        }
    }
    steps
}

/// Moves all addresses of the page so that the first member is at `address`.
///
/// No other test uses the IP address of a [`Ports`], so the ports above `address` are free too.
fn relocated(mut page: String, address: SocketAddr) -> String {
    for port in FIRST_PORT..=LAST_PORT {
        page = page.replace(&format!("127.0.0.1:{port}"), &above(address, port - FIRST_PORT));
    }
    page
}

fn above(address: SocketAddr, offset: u16) -> String {
    SocketAddr::new(address.ip(), address.port() + offset).to_string()
}

fn stable_part(line: &str) -> &str {
    let end = VARIES_AFTER
        .iter()
        .find_map(|text| line.find(*text).map(|start| start + text.len()));
    line[..end.unwrap_or(line.len())].trim_end()
}

/// The reader's terminals, in a folder that has the `bin/kotoba` and the `docs/` of a checkout.
struct Terminal {
    address: SocketAddr,
    dev: Option<Job>,
    jobs: Vec<Job>,
    /// This field is last, so that the processes are killed before their folder is deleted.
    checkout: TempDir,
}

impl Terminal {
    fn new(docs: &Path, address: SocketAddr) -> Self {
        let checkout = tempfile::tempdir().unwrap();
        std::fs::create_dir(checkout.path().join("bin")).unwrap();
        symlink(binary(), checkout.path().join("bin/kotoba")).unwrap();
        symlink(docs, checkout.path().join("docs")).unwrap();
        Terminal {
            address,
            dev: None,
            jobs: Vec::new(),
            checkout,
        }
    }

    async fn follow(&mut self, step: &Step) {
        let command = step.command.as_str();
        if command == "make dev" {
            self.start_dev(step).await;
        } else if command == "wait" {
            for job in self.jobs.drain(..) {
                job.wait().await;
            }
        } else if let Some(command) = command.strip_suffix(" &") {
            // The page tells the reader to press Ctrl-C before the first background job is started.
            self.stop_dev().await;
            let child = self.shell(&format!("exec {command}")).spawn().unwrap();
            self.jobs.push(Job(child));
        } else if REPEATED.iter().any(|start| command.starts_with(*start)) {
            until(command, || ready(step.check(&self.output_of(command)))).await;
        } else if let Err(difference) = step.check(&self.output_of(command)) {
            panic!("{difference}");
        }
    }

    /// The page shows only the first lines that `make dev` prints.
    async fn start_dev(&mut self, step: &Step) {
        let log = self.checkout.path().join("dev.log");
        let mut shell = self.shell(&format!("exec kotoba dev --address {}", self.address));
        let child = shell.stdout(File::create(&log).unwrap()).spawn().unwrap();
        self.dev = Some(Job(child));
        until("the first lines of make dev", || {
            let printed = std::fs::read_to_string(&log).unwrap();
            let first: Vec<&str> = printed.lines().take(step.output.lines().count()).collect();
            ready(step.check(&first.join("\n")))
        })
        .await;
    }

    async fn stop_dev(&mut self) {
        if let Some(dev) = self.dev.take() {
            assert_eq!(self.output_of(&format!("kill -INT {}", dev.0.id())), "");
            dev.wait().await;
        }
    }

    /// Runs a command to its end, and returns its standard output and standard error as a terminal shows them.
    fn output_of(&self, command: &str) -> String {
        let ids: Vec<String> = self.jobs.iter().map(|job| job.0.id().to_string()).collect();
        let command = command
            .replace("$!", ids.last().map_or("", String::as_str))
            .replace("$(jobs -p)", &ids.join(" "));
        let output = self.shell(&format!("exec 2>&1\n{command}")).output().unwrap();
        String::from_utf8(output.stdout).unwrap()
    }

    fn shell(&self, script: &str) -> Command {
        let checkout = self.checkout.path();
        let path = format!("{}/bin:{}", checkout.display(), std::env::var("PATH").unwrap());
        let mut shell = program(Path::new("sh"));
        shell
            .args(["-c", script])
            .current_dir(checkout)
            .env("PATH", path)
            .env("TMPDIR", checkout)
            .env("KOTOBA_CLUSTER", above(self.address, CLIENT_PORT_OFFSET))
            // The page shows a killed member as "silent". With the default timeout, a slow machine could miss that state.
            .env("KOTOBA_FAILURE_TIMEOUT_MS", "240000");
        shell
    }
}

/// A process that runs in the background. It is killed when the value is dropped.
struct Job(Child);

impl Job {
    async fn wait(mut self) {
        until("the exit of a process", || {
            ready(self.0.try_wait().unwrap().ok_or("it is still running"))
        })
        .await;
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
