//! Runs the scenario with fixed seeds, with new ones, or with one that has failed.

use std::ops::Range;
use std::process::Command;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use kotoba_harness::simulation::{number_in_variable, show_trace, simulate_each};
use kotoba_simulator::Simulation;

use crate::counts::Counts;
use crate::events::LastingFault;
use crate::scenario::Scenario;

const FIXED_SEEDS: Range<u64> = 0..4;
const DEFAULT_NEW_SEEDS: u64 = 20;
/// From this number of seeds on, every kind of event must have taken effect.
const SEEDS_FOR_EVERY_EVENT: u64 = 500;
/// No further seeds are started after this many failures.
const MAX_FAILURES: usize = 20;

#[test]
fn fixed_seeds_pass() {
    if let Some(simulation) = Simulation::of_this_test(|seed| Scenario::of_seed(seed).run()) {
        run_seeds(&simulation, FIXED_SEEDS, |_| false);
    }
}

#[test]
fn applications_are_served_during_each_lasting_fault() {
    simulate_each(&LastingFault::ALL, async |fault| {
        let scenario = Scenario {
            lasting_fault: Some(fault),
            ..Scenario::of_fixed_size(rand::random())
        };
        scenario.run_and_check().await;
    });
}

#[test]
#[ignore = "make sim runs it"]
fn new_seeds_pass() {
    let Some(simulation) = Simulation::of_this_test(|seed| Scenario::of_seed(seed).run()) else {
        return;
    };
    let seed = number_in_variable("SEED");
    let count = number_in_variable("SEEDS");
    let minutes = number_in_variable("MINUTES");
    if let (Some(seed), None, None) = (seed, count, minutes) {
        let outcome = simulation.run_with(seed, show_trace);
        let report = outcome.unwrap_or_else(|failure| panic!("{failure}"));
        return println!(
            "{}Seed {seed} has passed with the fingerprint {:08x}.",
            report.text, report.fingerprint
        );
    }
    let first = seed.unwrap_or_else(|| rand::random::<u32>().into());
    if let Some(minutes) = minutes {
        return run_for(&simulation, first, Duration::from_mins(minutes));
    }
    let count = count.unwrap_or(DEFAULT_NEW_SEEDS);
    let counts = run_seeds(&simulation, first..first + count, |_| false);
    if count >= SEEDS_FOR_EVERY_EVENT {
        assert_every_event_took_effect(&counts);
    }
}

/// Runs seeds until the time is up and every kind of event has taken effect.
fn run_for(simulation: &Simulation, first: u64, duration: Duration) {
    let deadline = Instant::now() + duration;
    let counts = run_seeds(simulation, first..u64::MAX, |progress| {
        let is_complete = progress.passed > 0 && progress.counts.kinds_without_effect().is_empty();
        Instant::now() >= deadline && (is_complete || progress.passed >= SEEDS_FOR_EVERY_EVENT)
    });
    assert_every_event_took_effect(&counts);
}

fn assert_every_event_took_effect(counts: &Counts) {
    let missing = counts.kinds_without_effect();
    assert!(missing.is_empty(), "these events never took effect: {missing:?}");
}

#[test]
#[ignore = "needs a build with planted-faults.patch: make soak-release runs it"]
fn planted_faults_are_found() {
    const FAULTS: [&str; 6] = [
        "log-sync",
        "checkpoint-wait",
        "current-sync",
        "read-validation",
        "split-intents",
        "dropped-invalidation",
    ];
    const MAX_SEEDS: u64 = 200;
    let Some(simulation) = Simulation::of_this_test(|seed| Scenario::of_seed(seed).run()) else {
        return;
    };
    in_parallel(0..FAULTS.len() as u64, |position| {
        let fault = FAULTS[position as usize];
        let plant = |run: &mut Command| {
            run.env("KOTOBA_PLANTED_FAULT", fault);
        };
        let found = (0..MAX_SEEDS).find_map(|seed| Some((seed, simulation.run_with(seed, plant).err()?)));
        let (seed, failure) = found.unwrap_or_else(|| panic!("{MAX_SEEDS} seeds have not found the fault {fault}"));
        assert!(
            simulation.run(seed).is_ok(),
            "seed {seed} also fails without the fault {fault}"
        );
        let reason = failure.rsplit("panicked at").next().unwrap();
        println!("Seed {seed} has found the fault {fault} at{reason:.600}\n");
    });
}

#[test]
fn a_short_run_repeats_exactly() {
    check_determinism(0..2, Duration::from_secs(8));
}

#[test]
#[ignore = "takes long: make soak runs it"]
fn twenty_runs_repeat_exactly() {
    check_determinism(0..20, Duration::from_secs(60));
}

/// The second run of each seed logs more, as a run does that repeats a failure. Parallel runs keep the machine busy.
fn check_determinism(seeds: Range<u64>, duration: Duration) {
    let scenario = |seed| Scenario {
        duration,
        ..Scenario::of_seed(seed)
    };
    let Some(simulation) = Simulation::of_this_test(|seed| scenario(seed).run()) else {
        return;
    };
    let fingerprints = Mutex::new(std::collections::BTreeSet::new());
    in_parallel(seeds, |seed| {
        let [first, second] = ["error", "info,kotoba=debug"].map(|filter| {
            let set_filter = |run: &mut Command| {
                run.env("RUST_LOG", filter);
            };
            let outcome = simulation.run_with(seed, set_filter);
            outcome.unwrap_or_else(|failure| panic!("{failure}"))
        });
        assert_eq!(first, second, "seed {seed} has given two different runs");
        let is_new = fingerprints.lock().unwrap().insert(first.fingerprint);
        assert!(is_new, "two seeds have given the same run");
    });
}

/// The outcome of the seeds that have ended so far.
#[derive(Default)]
struct Progress {
    passed: u64,
    counts: Counts,
    /// The commands that repeat the failed seeds.
    failures: Vec<String>,
}

fn run_seeds(simulation: &Simulation, seeds: Range<u64>, is_enough: impl Fn(&Progress) -> bool + Sync) -> Counts {
    let progress = Mutex::new(Progress::default());
    let wanted_seeds = seeds.take_while(|_| {
        let progress = progress.lock().unwrap();
        progress.failures.len() < MAX_FAILURES && !is_enough(&progress)
    });
    in_parallel(wanted_seeds, |seed| {
        let began = Instant::now();
        let outcome = simulation.run(seed);
        let mut progress = progress.lock().unwrap();
        match outcome {
            Ok(report) => {
                progress.passed += 1;
                progress.counts.add_printed(&report.text);
                let times = format!("{:.0?} of virtual time in {:.1?}", report.virtual_time, began.elapsed());
                println!("seed {seed} has passed ({} so far): {times}", progress.passed);
            }
            Err(failure) => {
                println!("{failure}");
                progress.failures.push(format!("make sim SEED={seed}"));
            }
        }
    });
    let progress = progress.into_inner().unwrap();
    println!("{}", progress.counts);
    assert!(
        progress.failures.is_empty(),
        "Repeat the failed runs with:\n{}",
        progress.failures.join("\n")
    );
    progress.counts
}

fn in_parallel(seeds: impl Iterator<Item = u64> + Send, run: impl Fn(u64) + Sync) {
    let seeds = Mutex::new(seeds);
    let next_seed = || seeds.lock().unwrap().next();
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| std::iter::from_fn(next_seed).for_each(&run));
        }
    });
}
