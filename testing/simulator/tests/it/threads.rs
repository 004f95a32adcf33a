use std::collections::HashSet;
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use kotoba_simulator::{Machine, Simulation};

use crate::assert_outcomes;

const HOUR: Duration = Duration::from_secs(3_600);

#[test]
fn the_seed_decides_entropy_and_the_time_of_day() {
    let draw = |_| {
        format!(
            "{} {:?} {:?}",
            rand::random::<u64>(),
            HashSet::<u8>::from_iter(0..20),
            SystemTime::now()
        )
    };
    if let Some(simulation) = Simulation::of_this_test(draw) {
        let [first, again, other] = [1, 1, 2].map(|seed| simulation.run(seed).unwrap().text);
        assert_eq!(first, again);
        assert_ne!(first, other);
    }
}

#[test]
fn threads_run_in_every_order() {
    assert_outcomes(40, &["abc", "acb", "bac", "bca", "cab", "cba"], || {
        let (sender, receiver) = mpsc::channel();
        for letter in ['a', 'b', 'c'] {
            let sender = sender.clone();
            thread::spawn(move || sender.send(letter));
        }
        receiver.iter().take(3).collect()
    });
}

#[test]
fn a_paused_thread_runs_late_and_a_killed_one_never() {
    assert_outcomes(1, &["[Err(Timeout), Ok(()), Err(Timeout)] after 4 hours"], || {
        let began = Instant::now();
        let machine = Machine::new("ticker");
        let (sender, receiver) = mpsc::channel();
        let tick = move || {
            while sender.send(()).is_ok() {
                thread::sleep(HOUR);
            }
        };
        machine.start(|| thread::spawn(tick));
        let ticks = [Machine::pause, Machine::resume, Machine::kill].map(|fault| {
            fault(machine);
            receiver.recv_timeout(2 * HOUR)
        });
        format!("{ticks:?} after {} hours", began.elapsed().as_secs() / HOUR.as_secs())
    });
}

#[test]
fn a_panic_in_any_thread_and_a_deadlock_fail_the_run() {
    let body = |seed| {
        match seed {
            0 => drop(thread::spawn(|| panic!("on purpose")).join()),
            _ => thread::park(),
        }
        String::new()
    };
    if let Some(simulation) = Simulation::of_this_test(body) {
        assert!(simulation.run(0).unwrap_err().contains("on purpose"));
        assert!(simulation.run(1).unwrap_err().contains("deadlock: all threads wait"));
    }
}
