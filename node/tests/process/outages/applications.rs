//! Runs the programs of `drivers/writers`, and judges what they report.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead, BufReader, Write as _};
use std::ops::Range;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use kotoba_harness::wait::{PATIENCE, becomes};
use tokio::time::Instant;

use super::cluster::{Cluster, bolt_address};
use super::forwarders::service;

/// Each language has a driver and a program.
const LANGUAGES: [(&str, &str, &str); 3] = [
    ("python", "python==6.*", "writers/write.py"),
    ("java", "java@6.3.0", "writers/Write.java"),
    ("javascript", "javascript@6", "writers/write.js"),
];
/// The exit code of `run.sh` if a driver cannot be installed.
const SKIPPED: i32 = 77;
/// This includes the installation of the drivers.
const STARTED_WITHIN: Duration = Duration::from_secs(180);
/// Ends a program whose test has hung.
const LIMIT_S: &str = "900";
/// A writer pauses for less than this between two writes.
const LONGEST_PAUSE: Duration = Duration::from_millis(500);
/// The drivers report an unknown outcome with one of these words.
const UNKNOWN_OUTCOME: [&str; 2] = ["IncompleteCommit", "TransactionCommitFailed"];

/// The style whose transactions stay open for longer than a member waits for them.
pub const SLOW_STYLE: &str = "10000";

/// The ways in which each language connects.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Route {
    /// `neo4j://` with the address of a member.
    Routing,
    /// `bolt://` with the address of a Service.
    Service,
}

impl Route {
    fn name(self) -> &'static str {
        match self {
            Route::Routing => "routing",
            Route::Service => "service",
        }
    }

    /// Returns the promised limit for the time between two acknowledged writes.
    fn longest_gap(self) -> Duration {
        match self {
            Route::Routing => Duration::from_secs(10),
            Route::Service => Duration::from_secs(20),
        }
    }
}

pub struct Workload<'a> {
    pub statement: &'a str,
    pub styles: &'a [&'a str],
    pub routes: &'a [Route],
}

/// What is known of the write with one key.
#[derive(Clone, Default)]
struct Write {
    commits: Vec<Instant>,
    acknowledged: Option<Instant>,
    failed: Option<(Instant, String)>,
}

impl Write {
    /// Returns the period in which a commit with an unknown outcome was under way, if the write had one.
    ///
    /// The drivers for Java and JavaScript repeat a commit whose connection broke, so a write may be applied twice instead.
    fn unknown_outcome(&self) -> Option<Range<Instant>> {
        match &self.failed {
            Some((ended, error)) => {
                let is_unknown = UNKNOWN_OUTCOME.iter().any(|word| error.contains(word));
                is_unknown.then_some(*self.commits.last()?..*ended)
            }
            None => Some(*self.commits.first()?..self.acknowledged?),
        }
    }
}

/// The writes by their keys, which begin with `CLIENT/STYLE/`.
type Writes = BTreeMap<String, Write>;

pub struct Applications {
    programs: Vec<Child>,
    clients: Vec<(String, Route)>,
    styles: Vec<String>,
    writes: Arc<Mutex<Writes>>,
    /// All clients have written by this time.
    began: Instant,
}

impl Applications {
    /// All clients dial one member. Returns when they write, or none if a driver is missing.
    pub async fn start(cluster: &Cluster, dialled: usize, workload: &Workload<'_>) -> Option<Self> {
        let service = service(cluster.ports_from(dialled)).await;
        let mut applications = Applications {
            programs: Vec::new(),
            clients: Vec::new(),
            styles: workload.styles.iter().map(ToString::to_string).collect(),
            writes: Arc::default(),
            began: Instant::now(),
        };
        for (language, driver, program) in LANGUAGES {
            let mut command = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/drivers/run.sh"));
            command
                .args([driver, workload.statement, &workload.styles.join(",")])
                .envs([("PROGRAM", program), ("LIMIT_S", LIMIT_S)])
                .stderr(File::create(cluster.path(&format!("{language}.log"))).unwrap());
            for route in workload.routes {
                let client = format!("{language}-{}", route.name());
                command.arg(match route {
                    Route::Routing => format!("{client}=neo4j://{}", bolt_address(cluster.ports[dialled])),
                    Route::Service => format!("{client}=bolt://{service}"),
                });
                applications.clients.push((client, *route));
            }
            applications.spawn(command);
        }
        while !applications.have_written(applications.began, |style| style != SLOW_STYLE) {
            let mut programs = applications.programs.iter_mut();
            if let Some(status) = programs.find_map(|program| program.try_wait().unwrap()) {
                assert_eq!(status.code(), Some(SKIPPED), "a program has ended");
                kotoba_testing::missing("a driver could not be installed");
                return None;
            }
            assert!(
                applications.began.elapsed() < STARTED_WITHIN,
                "a program does not write"
            );
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        applications.began = Instant::now();
        Some(applications)
    }

    fn spawn(&mut self, mut command: Command) {
        let mut program = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let output = BufReader::new(program.stdout.take().unwrap());
        let writes = self.writes.clone();
        std::thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                record(&mut writes.lock().unwrap(), &line);
            }
        });
        self.programs.push(program);
    }

    /// Returns whether every writer of the chosen styles has got an acknowledgement since some time.
    fn have_written(&self, since: Instant, is_chosen: impl Fn(&str) -> bool) -> bool {
        let writes = self.writes.lock().unwrap();
        self.clients.iter().all(|(client, _)| {
            let mut styles = self.styles.iter().filter(|style| is_chosen(style));
            styles.all(|style| acknowledgements(&writes, &format!("{client}/{style}/")).any(|at| at > since))
        })
    }

    /// Returns whether every writer but the slow ones gets another acknowledgement.
    pub async fn keep_writing(&self) -> bool {
        let now = Instant::now();
        becomes(|| self.have_written(now, |style| style != SLOW_STYLE), PATIENCE).await
    }

    /// Returns whether every writer gets another acknowledgement.
    pub async fn all_keep_writing(&self) -> bool {
        let now = Instant::now();
        becomes(|| self.have_written(now, |_| true), PATIENCE).await
    }

    /// Lets the writers omit their pauses for two seconds, so that a fault meets many commits.
    pub async fn hurry(&self) {
        for program in &self.programs {
            writeln!(program.stdin.as_ref().unwrap()).unwrap();
        }
        tokio::time::sleep(LONGEST_PAUSE).await;
    }

    /// Returns the longest time without an acknowledgement that any client has had since some time.
    pub fn longest_gap_since(&self, since: Instant) -> Duration {
        let writes = self.writes.lock().unwrap();
        let gap_of = |(client, _): &(String, Route)| longest_gap(&writes, client, since..Instant::now());
        self.clients.iter().map(gap_of).max().unwrap_or_default()
    }

    /// Ends the programs, prints what each client saw, and returns the broken promises.
    ///
    /// The statement must have created a node `Write` with its key. A commit may have an unknown outcome only if it was under
    /// way in one of the `doubtful` periods.
    pub async fn finish(self, cluster: &Cluster, member: usize, doubtful: &[Range<Instant>]) -> Vec<String> {
        let mut problems = Vec::new();
        if !self.all_keep_writing().await {
            problems.push("a writer has not resumed".to_owned());
        }
        let period = self.began..Instant::now();
        let writes = self.writes.lock().unwrap().clone();
        for (client, route) in &self.clients {
            let gap = longest_gap(&writes, client, period.clone());
            let of_style = |style| longest_gap(&writes, &format!("{client}/{style}/"), period.clone());
            let of_styles = self
                .styles
                .iter()
                .map(|style| format!("{style}: {:.1?}", of_style(style)));
            let of_styles = Vec::from_iter(of_styles).join(", ");
            let count = acknowledgements(&writes, client).count();
            println!("{client}: {count} writes, longest gap {gap:.1?} (by style {of_styles})");
            if gap > route.longest_gap() {
                problems.push(format!("{client} wrote nothing for {gap:.1?}"));
            }
        }
        let began = self.began;
        drop(self);

        let stored = stored_keys(cluster, member);
        for (key, write) in &writes {
            let copies = stored.get(key).copied().unwrap_or(0);
            if write.acknowledged.is_some() && copies == 0 {
                problems.push(format!("{key} was acknowledged and is lost"));
            }
            let outcome = match &write.failed {
                Some((_, error)) => error.as_str(),
                None if copies > 1 => "the driver repeated a commit",
                None => continue,
            };
            let times = Vec::from_iter(write.commits.iter().map(|at| at.duration_since(began)));
            let report = format!("{key}, sent at {times:.1?} and applied {copies} times: {outcome}");
            let is_doubtful = |commit: Range<Instant>| {
                let mut periods = doubtful.iter();
                periods.any(|period| commit.start < period.end && period.start < commit.end)
            };
            if write.unknown_outcome().is_some_and(is_doubtful) {
                println!("allowed: {report}");
            } else {
                problems.push(report);
            }
        }
        problems
    }

    /// Returns the time since all clients began to write, which the reports use too.
    pub fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }
}

impl Drop for Applications {
    /// Waiting closes the input of a program, which ends it.
    fn drop(&mut self) {
        for program in &mut self.programs {
            let _ = program.wait();
        }
    }
}

fn record(writes: &mut Writes, line: &str) {
    let (event, rest) = line.split_once(' ').expect(line);
    let (key, error) = rest.split_once(' ').unwrap_or((rest, ""));
    let write = writes.entry(key.to_owned()).or_default();
    match event {
        "committing" => write.commits.push(Instant::now()),
        "acknowledged" => write.acknowledged = Some(Instant::now()),
        _ => write.failed = Some((Instant::now(), error.to_owned())),
    }
}

fn acknowledgements<'a>(writes: &'a Writes, prefix: &'a str) -> impl Iterator<Item = Instant> + use<'a> {
    let chosen = writes.range(prefix.to_owned()..);
    let chosen = chosen.take_while(move |(key, _)| key.starts_with(prefix));
    chosen.filter_map(|(_, write)| write.acknowledged)
}

fn longest_gap(writes: &Writes, prefix: &str, period: Range<Instant>) -> Duration {
    let mut times = Vec::from_iter(acknowledgements(writes, prefix).filter(|at| period.contains(at)));
    times.extend([period.start, period.end]);
    times.sort();
    times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default()
}

/// Returns the number of nodes with each key.
fn stored_keys(cluster: &Cluster, member: usize) -> BTreeMap<String, usize> {
    let rows = cluster.query(member, "MATCH (w:Write) RETURN w.key");
    assert!(rows.starts_with('\''), "the writes cannot be read: {rows}");
    let mut counts = BTreeMap::new();
    for key in rows.split("; ") {
        *counts.entry(key.trim_matches('\'').to_owned()).or_default() += 1;
    }
    counts
}
