//! Neo4j's own drivers, unchanged. `node/tests/drivers/run.sh` installs one and runs its program.

use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};

use crate::cluster::Cluster;
use crate::settings::Pace;

/// The driver or its language cannot be had on this machine.
const SKIPPED: i32 = 77;

/// Each program says "kill" once, and then goes on writing through the first member while the second is crashed.
fn check(driver: &str) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let mut cluster = runtime.block_on(Cluster::with(Pace::default(), 3, 4));
    let mut program = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/drivers/run.sh"));
    program
        .arg(driver)
        .args([1, 3].map(|member| cluster.bolt(member).to_string()));
    let mut program = program.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut said = Vec::new();
    for line in BufReader::new(program.stdout.take().unwrap())
        .lines()
        .map(Result::unwrap)
    {
        if line == "kill" {
            runtime.block_on(cluster.crash(2));
            writeln!(program.stdin.as_mut().unwrap()).unwrap();
        }
        said.push(line);
    }
    match program.wait().unwrap().code() {
        Some(SKIPPED) => eprintln!("SKIPPED: {driver} cannot be installed here"),
        code => assert_eq!((code, said.join(" ").as_str()), (Some(0), "kill done")),
    }
}

#[test]
fn python_4_4() {
    check("python==4.4.*");
}

#[test]
fn python_5_28() {
    check("python==5.28.*");
}

#[test]
fn python_6() {
    check("python==6.*");
}

#[test]
fn javascript() {
    check("javascript");
}

#[test]
fn go() {
    check("go");
}
