//! Whether this member can work, as it judges itself.

use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;

use crate::member::Process;
use crate::member::fitness::Impairment;

pub(super) fn register(registry: &mut Registry, process: &Process) {
    let found = process.fitness.impairment().map(|impairment| impairment.cause());
    let found = found.or(process.refused().map(|reason| Impairment::CopiedDisk(reason).cause()));
    let impaired = Family::<[(&str, &str); 1], Gauge>::default();
    for cause in Impairment::CAUSES {
        impaired
            .get_or_create(&[("cause", cause)])
            .set((found == Some(cause)).into());
    }
    registry.register(
        "impaired",
        "1 while this member runs but cannot work for the cause in the label, otherwise 0",
        impaired,
    );
    let busy_for = process.running().map(|running| running.groups.log_busy_for());
    registry.register(
        "raft_log_pending_sync_seconds",
        "Time for which the present write or sync of the Raft log has been under way, or 0 if there is none",
        ConstGauge::new(busy_for.unwrap_or_default().as_secs_f64()),
    );
}
