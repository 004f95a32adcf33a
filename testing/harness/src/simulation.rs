//! Runs a test in virtual time. The same code and seed always give the same run, however busy the machine is.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io::{self, Write};
use std::mem::ManuallyDrop;
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::time::Duration;

use kotoba_simulator::Simulation;
use kotoba_transaction::PATHS;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::prelude::*;

/// This is virtual time.
const TEST_DEADLINE: Duration = Duration::from_secs(600);
const DEFAULT_LOG_FILTER: &str = "warn,openraft=off";
const TRACE_LOG_FILTER: &str = "info,openraft=off";

static FULL_SPEED_UNTIL: Mutex<Duration> = Mutex::new(Duration::ZERO);
static LOGGED_ERRORS: Mutex<Vec<String>> = Mutex::new(Vec::new());
static TAKEN_PATHS: Mutex<BTreeMap<String, u64>> = Mutex::new(BTreeMap::new());

/// Runs a test in a simulation. It must be the only statement of the test.
///
/// The seed is 0. `SEED=n` chooses another one and shows the members' logs, and `SEEDS=n` runs the first n seeds.
#[track_caller]
pub fn simulate(test: impl Future<Output = ()>) {
    let simulation = Simulation::of_this_test(|_| {
        block_on(test);
        String::new()
    });
    let Some(simulation) = simulation else {
        return;
    };
    let outcome = match number_in_variable("SEED") {
        Some(seed) => simulation.run_with(seed, show_trace).map(drop),
        None => (0..number_in_variable("SEEDS").unwrap_or(1)).try_for_each(|seed| simulation.run(seed).map(drop)),
    };
    if let Err(failure) = outcome {
        panic!("{failure}");
    }
}

/// Like [`simulate`], but runs each case with a seed of its own, and reports all that fail.
///
/// `SEED=n` runs the case at position n modulo their number. `SEEDS=n` runs each case n times.
#[track_caller]
pub fn simulate_each<Case: Copy + Debug>(cases: &[Case], test: impl AsyncFnOnce(Case)) {
    let case_of = |seed: u64| cases[seed as usize % cases.len()];
    let simulation = Simulation::of_this_test(|seed| {
        block_on(test(case_of(seed)));
        String::new()
    });
    let Some(simulation) = simulation else {
        return;
    };
    let chosen = number_in_variable("SEED");
    let count = number_in_variable("SEEDS").unwrap_or(1) * cases.len() as u64;
    let mut failed = Vec::new();
    for seed in chosen.map_or(0..count, |seed| seed..seed + 1) {
        let outcome = match chosen {
            Some(_) => simulation.run_with(seed, show_trace),
            None => simulation.run(seed),
        };
        if let Err(failure) = outcome {
            println!("{failure}");
            failed.push(format!("SEED={seed}: {:?}", case_of(seed)));
        }
    }
    assert!(failed.is_empty(), "these cases have failed:\n{}", failed.join("\n"));
}

/// Pauses a client that writes all the time, if it is simulated.
///
/// Computing takes no virtual time. Without the pause, each virtual second would cost several real ones.
pub async fn throttle() {
    const LONGEST_PAUSE: Duration = Duration::from_millis(50);
    if kotoba_simulator::is_active() && *FULL_SPEED_UNTIL.lock().unwrap() < kotoba_simulator::elapsed() {
        tokio::time::sleep(rand::random_range(Duration::ZERO..LONGEST_PAUSE)).await;
    }
}

/// Suspends [`throttle`] for a moment, so that the next fault of the test meets writes that are under way.
pub fn lift_throttle() {
    const MOMENT: Duration = Duration::from_millis(100);
    if kotoba_simulator::is_active() {
        *FULL_SPEED_UNTIL.lock().unwrap() = kotoba_simulator::elapsed() + MOMENT;
    }
}

/// Returns `None` if the environment variable is unset or empty.
pub fn number_in_variable(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok().filter(|text| !text.is_empty())?;
    let number = text.parse();
    Some(number.unwrap_or_else(|_| panic!("{name} must be a number, but is {text:?}")))
}

/// Lets a run print its trace with the members' logs. `RUST_LOG` chooses other levels.
pub fn show_trace(run: &mut Command) {
    run.stderr(Stdio::inherit());
    if std::env::var_os("RUST_LOG").is_none() {
        run.env("RUST_LOG", TRACE_LOG_FILTER);
    }
}

/// Runs the body of a simulation, and sends the members' logs to its trace.
pub fn block_on<T>(body: impl Future<Output = T>) -> T {
    // `EnvFilter` creates hash maps, which draw seeds. Its level would therefore change the run.
    let filter = std::env::var("RUST_LOG").unwrap_or_else(|_| DEFAULT_LOG_FILTER.to_owned());
    let filter: Targets = format!("error,{filter},{PATHS}=trace").parse().unwrap();
    let format = tracing_subscriber::fmt::layer().without_time().with_ansi(false);
    let log = format.with_writer(|| TraceWriter);
    tracing_subscriber::registry().with(log).with(filter).init();

    // Unlike a timeout, a thread also ends a test that blocks.
    std::thread::spawn(|| {
        std::thread::sleep(TEST_DEADLINE);
        panic!("the test took longer than {TEST_DEADLINE:?} of virtual time");
    });
    // The process ends next, and a shutdown could wait for machines that were killed.
    ManuallyDrop::new(crate::host::new_runtime("test")).block_on(body)
}

/// Returns the errors that the members of this simulation have logged.
pub fn logged_errors() -> Vec<String> {
    LOGGED_ERRORS.lock().unwrap().clone()
}

/// Returns how often the members of this simulation have logged each message with the target [`PATHS`].
pub fn taken_paths() -> BTreeMap<String, u64> {
    TAKEN_PATHS.lock().unwrap().clone()
}

struct TraceWriter;

impl Write for TraceWriter {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let text = String::from_utf8_lossy(line);
        if let Some(path) = text.split_once(PATHS).and_then(|(_, rest)| rest.strip_prefix(':')) {
            *TAKEN_PATHS.lock().unwrap().entry(path.trim().to_owned()).or_default() += 1;
            return Ok(line.len());
        }
        kotoba_simulator::trace(text.trim());
        if text.starts_with("ERROR") && text.contains(" kotoba_") {
            LOGGED_ERRORS.lock().unwrap().push(text.into_owned());
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
