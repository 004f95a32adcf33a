//! Neo4j's own drivers, unchanged. `node/tests/drivers/run.sh` installs one and runs its program.

use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};

use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;

/// The driver or its language cannot be had on this machine.
pub const SKIPPED: i32 = 77;

/// In the middle of a transaction each program says "kill" and the address of the member that has it. That member is made the leader
/// of all groups, and crashed. A driver that has dialled this member must then continue without it.
fn check(driver: &str) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let pace = Pace {
        has_usual_ports: true,
        ..Pace::default()
    };
    let mut cluster = runtime.block_on(Cluster::with(pace, 3, 4));
    let mut program = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/drivers/run.sh"));
    program
        .arg(driver)
        .args([1, 3, 2].map(|member| cluster.bolt(member).to_string()));
    let mut program = program.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut said = Vec::new();
    for line in BufReader::new(program.stdout.take().unwrap())
        .lines()
        .map(Result::unwrap)
    {
        let (word, address) = line.split_once(' ').unwrap_or((&line, ""));
        if word == "kill" {
            let member = (1..=3)
                .find(|member| cluster.bolt(*member).to_string() == address)
                .expect(address);
            runtime.block_on(cluster.lead_all_from(member));
            runtime.block_on(cluster.crash(member));
            writeln!(program.stdin.as_mut().unwrap()).unwrap();
        }
        said.push(word.to_owned());
    }
    match program.wait().unwrap().code() {
        Some(SKIPPED) => kotoba_testing::missing(&format!("the driver {driver} could not be installed")),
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
fn javascript_5() {
    check("javascript@5");
}

#[test]
fn javascript_6() {
    check("javascript@6");
}

#[test]
fn go_5() {
    check("go@v5.28.4");
}

#[test]
fn go_6() {
    check("go@v6.2.0");
}

#[test]
fn java_5() {
    check("java@5.28.9");
}

#[test]
fn java_6() {
    check("java@6.3.0");
}
