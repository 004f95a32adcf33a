//! Runs the steps phase by phase, each with a deadline.
//!
//! The steps on the main cluster run in order, and the first failure ends them. Beside them, workers run the steps that have
//! their own clusters. Each worker installs its own operator for its own namespaces, so its steps can kill or replace that
//! operator, and see only their own objects. The failure of such a step ends nothing else.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};
use futures::future::join_all;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::database::{self, Database};
use crate::kubernetes::{diagnosis, namespaces};
use crate::say::{duration_text, headline, in_step, say};
use crate::settings::Installation;
use crate::steps::{Phase, Step, install};
use crate::trial::Trial;

/// This many steps run at a time, including the one on the main cluster. Each has a writer, and they may share two cores.
const AT_ONCE: usize = 3;
/// A status for the diagnosis, of a cluster that may be down.
const STATUS_LIMIT: Duration = Duration::from_secs(30);

/// How one step ended.
pub struct Outcome {
    pub name: &'static str,
    pub took: Duration,
    /// The step's lines for the summary.
    pub figures: Vec<String>,
    /// Why the step failed, and what was seen then. The summary repeats it, because often only the end of a long log is kept.
    pub failure: Option<Vec<String>>,
}

/// What the workers of a run share.
struct Run {
    total: usize,
    started: AtomicUsize,
    installations: AtomicUsize,
    outcomes: Mutex<Vec<Outcome>>,
    interrupted: watch::Sender<bool>,
}

/// The steps that no worker has taken yet.
type Queue = Arc<Mutex<VecDeque<&'static Step>>>;

/// Returns the outcomes of the steps that ran. With `keep`, the workers' last installations stay.
pub async fn run(main: &mut Trial, chosen: &[&'static Step], keep: bool) -> Result<Vec<Outcome>> {
    let mut interrupt = signal(SignalKind::interrupt()).context("listening to signals")?;
    let mut terminate = signal(SignalKind::terminate()).context("listening to signals")?;
    let run = Arc::new(Run {
        total: chosen.len(),
        started: AtomicUsize::new(0),
        installations: AtomicUsize::new(0),
        outcomes: Mutex::default(),
        interrupted: watch::Sender::new(false),
    });
    let forward_signal = async {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
        run.interrupted.send_replace(true);
        std::future::pending().await
    };
    let mut workers = tokio::select! {
        workers = run_phases(&run, main, chosen) => workers,
        never = forward_signal => never,
    };
    // A Kubernetes that this run has started is removed as a whole.
    if !keep && main.platform.was_up {
        join_all(workers.iter_mut().map(Worker::uninstall)).await;
    }
    Ok(std::mem::take(&mut run.outcomes.lock().expect("no holder panics")))
}

/// Returns the workers, whose installations may still exist.
async fn run_phases(run: &Arc<Run>, main: &mut Trial, chosen: &[&'static Step]) -> Vec<Worker> {
    let of_phase = |phase| chosen.iter().copied().filter(move |step| step.phase == phase);
    if !run.in_order(main, of_phase(Phase::Preparation)).await {
        return Vec::new();
    }

    let queue_of = |phase| {
        Queue::new(Mutex::new(
            of_phase(phase).filter(|step| step.has_own_operator).collect(),
        ))
    };
    let queue = queue_of(Phase::Together);
    let mut tasks = JoinSet::new();
    tasks.spawn(Worker::new(run, main).work_off(queue_of(Phase::Background)));
    for _ in 1..AT_ONCE {
        tasks.spawn(Worker::new(run, main).work_off(queue.clone()));
    }
    let on_main_cluster = of_phase(Phase::Together).filter(|step| !step.has_own_operator);
    let is_main_sound = run.in_order(main, on_main_cluster).await;
    tasks.spawn(Worker::new(run, main).work_off(queue));
    let mut workers = tasks.join_all().await;

    // What a failure has left of the main cluster could block a drain.
    if !is_main_sound || run.is_interrupted() || of_phase(Phase::Alone).next().is_none() {
        return workers;
    }
    join_all(workers.iter_mut().map(Worker::uninstall)).await;
    let on_main_cluster = of_phase(Phase::Alone).filter(|step| !step.has_own_operator);
    if run.in_order(main, on_main_cluster).await {
        workers.push(Worker::new(run, main).work_off(queue_of(Phase::Alone)).await);
    }
    workers
}

impl Run {
    fn is_interrupted(&self) -> bool {
        *self.interrupted.borrow()
    }

    /// Runs steps until one fails, and returns whether all have passed.
    async fn in_order(&self, trial: &mut Trial, steps: impl Iterator<Item = &'static Step>) -> bool {
        for step in steps {
            if self.is_interrupted() || !in_step(step.name, self.step(trial, step, false)).await {
                return false;
            }
        }
        true
    }

    /// Runs a step, records its outcome, and returns whether it has passed.
    async fn step(&self, trial: &mut Trial, step: &Step, needs_installation: bool) -> bool {
        let number = self.started.fetch_add(1, Ordering::Relaxed) + 1;
        let name = step.name;
        headline(format!("== {number}/{} {name}: {}", self.total, step.about));
        let began = Instant::now();
        let work = async {
            if needs_installation {
                install_afresh(trial).await?;
            }
            (step.run)(trial).await
        };
        let mut interrupted = self.interrupted.subscribe();
        let result = tokio::select! {
            result = tokio::time::timeout(step.limit, work) => result
                .unwrap_or_else(|_| Err(anyhow!("the step's deadline of {} passed", duration_text(step.limit)))),
            _ = interrupted.wait_for(|interrupted| *interrupted) => Err(anyhow!("interrupted")),
        };
        let took = began.elapsed();
        let failure = match result {
            Ok(()) => {
                headline(format!("ok {name} in {}", duration_text(took)));
                None
            }
            Err(error) => {
                headline(format!("FAILED {name} after {}: {error:#}", duration_text(took)));
                let mut seen = vec![format!("{error:#}")];
                seen.extend(diagnose(trial, name).await);
                Some(seen)
            }
        };
        let has_passed = failure.is_none();
        self.outcomes.lock().expect("no holder panics").push(Outcome {
            name,
            took,
            figures: std::mem::take(&mut trial.figures),
            failure,
        });
        has_passed
    }
}

/// Runs steps that have their own clusters, one at a time.
struct Worker {
    run: Arc<Run>,
    trial: Trial,
    /// Whether the installation of the trial is this worker's own. Before the first step, it is the main one.
    has_installation: bool,
}

impl Worker {
    fn new(run: &Arc<Run>, main: &Trial) -> Self {
        Worker {
            run: run.clone(),
            trial: main.of(main.installation),
            has_installation: false,
        }
    }

    /// Runs steps until the queue is empty. A failed step leaves its objects behind, so the next one gets a new installation.
    async fn work_off(mut self, queue: Queue) -> Self {
        let next = || queue.lock().expect("no holder panics").pop_front();
        let mut is_usable = false;
        while !self.run.is_interrupted()
            && let Some(step) = next()
        {
            if !is_usable {
                self.uninstall().await;
                let number = self.run.installations.fetch_add(1, Ordering::Relaxed) + 1;
                self.trial = self.trial.of(Installation::numbered(number));
                self.has_installation = true;
            }
            is_usable = in_step(step.name, self.run.step(&mut self.trial, step, !is_usable)).await;
        }
        self
    }

    /// Removes the worker's operator and namespaces. No later step needs their names, so a failure is only printed.
    async fn uninstall(&mut self) {
        if !std::mem::take(&mut self.has_installation) {
            return;
        }
        self.trial.close_reach();
        let installation = self.trial.installation;
        let uninstalled = self.trial.helm().uninstall().await;
        let remove = |namespace| namespaces::remove(&self.trial.kube, namespace);
        let removed = join_all(installation.namespaces().map(remove)).await;
        for error in removed.into_iter().chain([uninstalled]).filter_map(Result::err) {
            headline(format!("removing {} failed: {error:#}", installation.release));
        }
    }
}

/// Installs a worker's operator, after removing the clusters that an earlier run with `--keep` has left in its namespaces.
async fn install_afresh(trial: &mut Trial) -> Result<()> {
    for namespace in trial.installation.watched {
        namespaces::remove(&trial.kube, namespace).await?;
    }
    install::operator(trial).await?;
    say(format!("the operator {} is installed", trial.installation.release));
    Ok(())
}

/// Writes down what there is to see of a failure; returns the conditions and the state of the members.
async fn diagnose(trial: &mut Trial, step: &str) -> Vec<String> {
    let folder = trial.settings.artifacts.join(step);
    let namespaces: Vec<&str> = trial.installation.namespaces().collect();
    diagnosis::collect(&trial.kube, &namespaces, &folder).await;
    let mut seen = Vec::new();
    let resource = match trial.resource().state().await {
        Ok(state) => {
            seen.extend(state.conditions().iter().map(ToString::to_string));
            state.to_yaml()
        }
        Err(error) => format!("{error:#}\n"),
    };
    diagnosis::write(&folder.join("kotobacluster.yaml"), &resource);
    let status = async { anyhow::Ok(trial.database().await?.status().await?) };
    let status = match tokio::time::timeout(STATUS_LIMIT, status).await {
        Ok(Ok(status)) => {
            seen.push(database::status::summary(&status));
            format!("{status:#?}\n")
        }
        Ok(Err(error)) => format!("{error:#}\n"),
        Err(_) => format!("no answer within {}\n", duration_text(STATUS_LIMIT)),
    };
    diagnosis::write(&folder.join("status.txt"), &status);
    seen.iter().for_each(say);
    seen
}
