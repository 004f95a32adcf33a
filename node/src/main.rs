//! The binary `kotoba`: parse, start logging, run.

use std::process::ExitCode;
use std::time::Duration;

use kotoba_node::command;

/// Many threads allocate what others free; the system's allocator took a quarter of a load's processor time.
#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// The process ends after this time even if one of its threads waits for a disk that hangs.
const THREADS_END_WITHIN: Duration = Duration::from_secs(5);

fn main() -> ExitCode {
    let work = command::of_this_process();
    let runtime = tokio::runtime::Runtime::new().expect("the system can start threads");
    let exit_code = runtime.block_on(work);
    runtime.shutdown_timeout(THREADS_END_WITHIN);
    exit_code
}
