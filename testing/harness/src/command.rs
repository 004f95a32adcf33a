//! The binary `kotoba` as a person runs it: a process of its own, killed where a test wants it.

use std::ffi::OsStr;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::{Child, Command, ExitCode, ExitStatus, Output, Stdio};

use clap::{CommandFactory, FromArgMatches};
use kotoba_node::command::Cli;
use kotoba_simulator::Machine;

use crate::cluster::Cluster;
use crate::host::new_runtime;
use crate::member::binary_of_the_tests;
use crate::wait::until;

/// This is the usual stack of a main thread.
const MAIN_STACK_BYTES: usize = 8 << 20;

/// A command line against a cluster, in a folder.
pub fn kotoba<S: AsRef<OsStr>>(cluster: &Cluster, folder: &Path, arguments: impl IntoIterator<Item = S>) -> Command {
    let mut command = Command::new(binary_of_the_tests());
    command
        .current_dir(folder)
        .env("KOTOBA_CLUSTER", cluster.addresses())
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    command
}

/// Runs a command line against a cluster. Returns what it printed if it succeeded, and else its output and its errors.
pub async fn outcome_of(cluster: &Cluster, line: &str) -> Result<String, String> {
    let output = ended(kotoba(cluster, Path::new("."), line.split(' '))).await;
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    match output.status.success() {
        true => Ok(printed),
        false => Err(printed + &stderr(&output)),
    }
}

/// Waits until `kotoba health` has the given verdict, and prints these words.
pub async fn health_says(cluster: &Cluster, is_healthy: bool, words: &str) {
    until(words, || async {
        match outcome_of(cluster, "health").await {
            Ok(printed) if is_healthy && printed.contains(words) => Ok(()),
            Err(printed) if !is_healthy && printed.contains(words) => Ok(()),
            other => Err(other),
        }
    })
    .await;
}

/// Runs a command to its end.
pub async fn ended(mut command: Command) -> Output {
    if kotoba_simulator::is_active() {
        return ended_in_simulation(&command).await;
    }
    end_of(command.spawn().unwrap()).await
}

/// A simulation cannot start a program, so the code of the command runs on a simulated machine. It gets no input.
async fn ended_in_simulation(command: &Command) -> Output {
    let mut arguments = Vec::from_iter([command.get_program()].into_iter().chain(command.get_args()));
    for (name, value) in command.get_envs() {
        assert_eq!(name, "KOTOBA_CLUSTER", "a simulated command takes no other variable");
        arguments.splice(1..1, [OsStr::new("--cluster"), value.unwrap()]);
    }
    let matches = match Cli::command().args_override_self(true).try_get_matches_from(arguments) {
        Ok(matches) => matches,
        Err(usage) => return output_of(usage.exit_code(), [Vec::new(), usage.to_string().into()]),
    };
    let cli = Cli::from_arg_matches(&matches).unwrap();
    if let Some(folder) = command.get_current_dir() {
        std::env::set_current_dir(folder).unwrap();
    }
    let machine = Machine::new("command");
    machine.capture_output();
    let main = move || new_runtime("command").block_on(kotoba_node::command::run(cli));
    let thread = machine.start(|| {
        std::thread::Builder::new()
            .stack_size(MAIN_STACK_BYTES)
            .spawn(main)
            .unwrap()
    });
    until("the end of the command", || async {
        thread.is_finished().then_some(()).ok_or("it runs")
    })
    .await;
    let exit_code = thread.join().unwrap();
    let number = (0..=u8::MAX).find(|number| ExitCode::from(*number) == exit_code);
    output_of(number.unwrap().into(), machine.take_output())
}

fn output_of(exit_code: i32, [stdout, stderr]: [Vec<u8>; 2]) -> Output {
    let status = ExitStatus::from_raw(exit_code << 8);
    Output { status, stdout, stderr }
}

/// Waits for the end of a command.
pub async fn end_of(mut child: Child) -> Output {
    until("the end of the command", || {
        let ended = child.try_wait().unwrap();
        async move { ended.ok_or("it runs") }
    })
    .await;
    child.wait_with_output().unwrap()
}

/// Kills it, as a power switch does.
pub fn kill(mut child: Child) {
    child.kill().unwrap();
    child.wait().unwrap();
}

pub fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}
