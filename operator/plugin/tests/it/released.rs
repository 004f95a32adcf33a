//! What people rely on of released plugins is still there: see node/tests/released/README.md.

use std::path::Path;
use std::process::Command;

use crate::facts::of_help;
use crate::lists::{nothing_is_missing, program_of};

#[test]
fn every_command_and_flag_of_released_plugins_is_still_there() {
    let plugin = program_of("kubectl-kotoba", env!("CARGO_BIN_EXE_kubectl-kotoba"));
    let facts = of_help(|| Command::new(&plugin), "kubectl-kotoba");
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released");
    nothing_is_missing(&folder, "commands.txt", &facts);
}
