//! What must hold inside a member at every moment. Clients would notice a violation only after a rare chain of further faults.

use std::time::Duration;

use kotoba_harness::host::Host;

const CHECK_EVERY: Duration = Duration::from_millis(100);

/// Starts a task that ends with the member.
pub fn watch(host: &Host) {
    let process = host.process.clone();
    host.spawn(async move {
        loop {
            tokio::time::sleep(CHECK_EVERY).await;
            for group in process.started().iter().flat_map(|member| member.groups.list()) {
                assert!(
                    !group.is_state_ahead_of_log(),
                    "a checkpoint is ahead of its log: {:?}",
                    group.observe()
                );
            }
        }
    });
}
