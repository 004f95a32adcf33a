//! The binary `kotoba`: parse, start logging, run.

use std::process::ExitCode;

use clap::Parser;
use kotoba_node::command::{self, Cli};

/// Many threads allocate what others free; the system's allocator took a quarter of a load's processor time.
#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

#[tokio::main]
async fn main() -> ExitCode {
    let cli = Cli::parse();
    cli.command.start_logging();
    command::run(cli).await
}
