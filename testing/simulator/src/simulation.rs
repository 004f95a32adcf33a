//! Runs a test again in a child process for each seed.
//!
//! A run needs a process of its own, because libraries keep seeds and counters in static variables, and because the threads
//! of a killed machine never end.

use std::fs::{self, File};
use std::os::unix::net::UnixDatagram;
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, io, thread};

use tempfile::TempDir;

use crate::disk::{TEMPORARY_DIRECTORY, path_of_descriptor};
use crate::world;

/// The parent passes the seed, the number of the child's processor and its temporary directory in this variable.
const CHILD_VARIABLE: &str = "KOTOBA_SIMULATION_CHILD";
const REPORT_FILE: &str = "report";
/// A failure shows this many of the last lines that the run has printed.
const SHOWN_LINES: usize = 100;
/// No computer runs more simulations than this at the same time.
const MAX_PARALLEL_RUNS: usize = 4_096;

/// The result of a run that has passed.
#[derive(Debug, PartialEq, Eq)]
pub struct Report {
    /// Two runs with the same fingerprint have switched threads at the same times, and have sent the same bytes.
    pub fingerprint: u32,
    pub virtual_time: Duration,
    /// What the body has returned.
    pub text: String,
}

/// A test that can be run with any seed.
pub struct Simulation {
    test_name: String,
}

impl Simulation {
    /// Must be the first call of a test. In a child process, it runs the body with the seed and does not return.
    ///
    /// Returns `None`, and reports the test as skipped, on systems other than Linux with glibc.
    #[track_caller]
    pub fn of_this_test(body: impl FnOnce(u64) -> String) -> Option<Self> {
        if !cfg!(all(target_os = "linux", target_env = "gnu")) {
            kotoba_testing::unsupported("the simulation needs Linux with glibc");
            return None;
        }
        if let Ok(order) = env::var(CHILD_VARIABLE) {
            run_as_child(&order, body);
        }
        let test_name = thread::current().name().map(str::to_owned);
        Some(Simulation {
            test_name: test_name.expect("the test harness names a thread after its test"),
        })
    }

    /// # Errors
    /// Returns the last lines that a failed run has printed. Any panic fails a run.
    pub fn run(&self, seed: u64) -> Result<Report, String> {
        self.run_with(seed, |_| {})
    }

    /// Like [`Simulation::run`], but the caller may change the child's environment or its output.
    pub fn run_with(&self, seed: u64, adjust: impl FnOnce(&mut Command)) -> Result<Report, String> {
        let directory = temporary_directory().expect("a temporary directory can be created");
        let log = directory.path().join("log");
        let processor = Processor::take();
        let mut command = Command::new(env::current_exe().expect("the test program has a path"));
        command
            .args(["--exact", &self.test_name, "--include-ignored", "--nocapture"])
            // The test must get a new thread, whose hash maps have no seed yet.
            .arg("--test-threads=2")
            .env(
                CHILD_VARIABLE,
                format!("{seed} {} {}", processor.number, directory.path().display()),
            )
            .env("TMPDIR", path_of_descriptor(TEMPORARY_DIRECTORY))
            // A larger cache in each thread saves time in the allocator.
            .env("GLIBC_TUNABLES", "glibc.malloc.tcache_count=1000")
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(File::create(&log).expect("the log can be created"));
        adjust(&mut command);
        let status = command.status().expect("the test program can be started");
        let report = fs::read_to_string(directory.path().join(REPORT_FILE)).unwrap_or_default();
        parse_report(&report).filter(|_| status.success()).ok_or_else(|| {
            let printed = fs::read(&log).unwrap_or_default();
            let printed = String::from_utf8_lossy(&printed);
            let lines = Vec::from_iter(printed.lines());
            let last = lines[lines.len().saturating_sub(SHOWN_LINES)..].join("\n");
            format!("{last}\nThe run of seed {seed} has failed ({status}).")
        })
    }
}

fn run_as_child(order: &str, body: impl FnOnce(u64) -> String) -> ! {
    let [seed, processor, directory] = order.splitn(3, ' ').collect::<Vec<_>>()[..] else {
        panic!("the parent passes three fields");
    };
    let seed = seed.parse().expect("the seed is a number");
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    {
        crate::interpose::confine_process(processor.parse().expect("the processor is a number"));
        crate::interpose::open_temporary_directory(directory);
    }
    let print_panic = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        world::set_current_thread(None);
        print_panic(panic);
        std::process::exit(101);
    }));

    world::begin(seed);
    let text = body(seed);
    let fingerprint = world::with(|world| world.fingerprint.clone().finalize());
    let report = format!("{fingerprint} {} {text}", crate::elapsed().as_micros());
    world::set_current_thread(None);
    fs::write(env::temp_dir().join(REPORT_FILE), report).expect("the report can be written");
    std::process::exit(0);
}

fn parse_report(report: &str) -> Option<Report> {
    let mut fields = report.splitn(3, ' ');
    Some(Report {
        fingerprint: fields.next()?.parse().ok()?,
        virtual_time: Duration::from_micros(fields.next()?.parse().ok()?),
        text: fields.next()?.to_owned(),
    })
}

/// Prefers the file system in memory, where the order of a listing and the size of a file are the same on every computer.
fn temporary_directory() -> io::Result<TempDir> {
    const IN_MEMORY: &str = "/dev/shm";
    const NEEDED_BYTES: u64 = 2 << 30;
    if rustix::fs::statvfs(IN_MEMORY).is_ok_and(|space| space.f_bavail * space.f_frsize >= NEEDED_BYTES) {
        return tempfile::tempdir_in(IN_MEMORY);
    }
    tempfile::tempdir()
}

/// The lowest number that no other running simulation on this computer has.
struct Processor {
    number: usize,
    /// An abstract socket with the number in its name reserves it. The kernel frees the name even if this process is killed.
    _reservation: UnixDatagram,
}

impl Processor {
    fn take() -> Self {
        (0..MAX_PARALLEL_RUNS)
            .find_map(|number| {
                let _reservation = reserve(&format!("kotoba-simulation-{number}")).ok()?;
                Some(Processor { number, _reservation })
            })
            .expect("a number is free, and sockets can be opened")
    }
}

#[cfg(target_os = "linux")]
fn reserve(name: &str) -> io::Result<UnixDatagram> {
    use std::os::linux::net::SocketAddrExt;

    UnixDatagram::bind_addr(&std::os::unix::net::SocketAddr::from_abstract_name(name)?)
}

#[cfg(not(target_os = "linux"))]
fn reserve(_: &str) -> io::Result<UnixDatagram> {
    Err(io::ErrorKind::Unsupported.into())
}
