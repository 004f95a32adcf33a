//! Finds test data from outside the checkout, and reports the tests that are skipped.
//!
//! Rust's test harness has no skipped state, so a skipped test passes. To keep it visible, the reason is printed and appended to
//! the file that `KOTOBA_SKIPS` names. `make test` lists that file at its end. `scripts/needs.sh` does the same for scripts.

use std::env;
use std::fs::OpenOptions;
use std::io::Write;
use std::panic::Location;
use std::path::{Path, PathBuf};

/// Returns the path of outside test data, or reports it as [`missing`].
///
/// The data is in the folder that `KOTOBA_SHARED` names. By default, that is the folder `shared` beside the checkout.
#[track_caller]
pub fn shared(relative_path: &str) -> Option<PathBuf> {
    let beside_checkout = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../shared");
    let folder = env::var_os("KOTOBA_SHARED").map_or(beside_checkout, PathBuf::from);
    let path = folder.join(relative_path);
    if path.exists() {
        return Some(path);
    }
    missing(&format!(
        "the test data {relative_path} was not found; set KOTOBA_SHARED to the folder that contains it"
    ));
    None
}

/// Reports that a test is skipped because data is absent or a program could not be installed.
///
/// # Panics
/// Panics in CI, which must have all data and programs.
#[track_caller]
pub fn missing(reason: &str) {
    let is_ci = env::var_os("CI").is_some_and(|value| !value.is_empty());
    assert!(!is_ci, "this test cannot be skipped in CI: {reason}");
    unsupported(reason);
}

/// Reports that a test is skipped because of the kind of machine, such as one without IPv6. This is allowed in CI.
#[track_caller]
pub fn unsupported(reason: &str) {
    let caller = Location::caller();
    let line = format!("{}:{}: {reason}\n", caller.file(), caller.line());
    // The harness would hide the output of `eprintln!`, because the test passes.
    let _ = write!(std::io::stderr(), "SKIPPED {line}");
    if let Some(list) = env::var_os("KOTOBA_SKIPS") {
        let file = OpenOptions::new().create(true).append(true).open(list);
        file.and_then(|mut file| file.write_all(line.as_bytes()))
            .expect("the list of skipped tests can be written");
    }
}

#[cfg(test)]
mod tests {
    use std::process::{Command, Output};

    use super::*;

    const CHILD: &str = "KOTOBA_ASK_FOR_ABSENT_DATA";

    /// Runs the test below again in a child process, because its outcome depends on the environment.
    fn ask_for_absent_data(ci: &str, list: &Path) -> Output {
        Command::new(env::current_exe().unwrap())
            .args(["--exact", "tests::absent_data_is_listed_outside_ci_and_fails_in_ci"])
            .env(CHILD, "1")
            .env("KOTOBA_SKIPS", list)
            .env("CI", ci)
            .output()
            .unwrap()
    }

    #[test]
    fn absent_data_is_listed_outside_ci_and_fails_in_ci() {
        if env::var_os(CHILD).is_some() {
            return assert_eq!(shared("no-such-data"), None);
        }
        let list = env::temp_dir().join(format!("kotoba-skips-{}", std::process::id()));
        let outside_ci = ask_for_absent_data("", &list);
        let in_ci = ask_for_absent_data("true", &list);
        let listed = std::fs::read_to_string(&list).unwrap();
        std::fs::remove_file(&list).unwrap();

        assert!(outside_ci.status.success(), "{outside_ci:?}");
        assert!(String::from_utf8_lossy(&outside_ci.stderr).contains("SKIPPED"));
        assert!(!in_ci.status.success(), "{in_ci:?}");
        assert_eq!(listed.lines().count(), 1, "{listed}");
        assert!(listed.contains("the test data no-such-data was not found"), "{listed}");
    }
}
