//! The last runs of jobs, triggers and expiry.

use std::sync::atomic::AtomicU64;

use kotoba_gateway::cypher::ReportedRun;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use super::as_gauge;
use crate::listen::http::Audience;

type ByName<M> = Family<[(&'static str, String); 3], M>;
type Seconds = Gauge<f64, AtomicU64>;

/// Without the names, the runs of one kind share a series, which has their latest time, their worst values and their totals.
pub(super) fn register(registry: &mut Registry, reported: &[ReportedRun], audience: Audience) {
    let (last_run, delay) = (ByName::<Seconds>::default(), ByName::<Seconds>::default());
    let failures = ByName::<Gauge>::default();
    let (lost, expired) = (ByName::<Counter>::default(), ByName::<Counter>::default());
    for ReportedRun {
        database,
        kind,
        name,
        run,
    } in reported
    {
        let (database, name) = match audience {
            Audience::Admin => (database.to_string(), escaped(name)),
            Audience::Anyone => Default::default(),
        };
        let labels = [("database", database), ("kind", (*kind).to_owned()), ("name", name)];
        raise(&last_run.get_or_create(&labels), run.time_ms as f64 / 1_000.0);
        raise(&delay.get_or_create(&labels), run.delay.as_secs_f64());
        let most_failures = failures.get_or_create(&labels).clone();
        most_failures.set(most_failures.get().max(as_gauge(run.failures)));
        match *kind {
            "trigger" => _ = lost.get_or_create(&labels).inc_by(run.lost),
            "expiry" => _ = expired.get_or_create(&labels).inc_by(run.expired),
            _ => {}
        }
    }
    registry.register(
        "automation_last_run_timestamp_seconds",
        "Time at which the job, trigger or expiry last ran, or 0 if this member knows of no run",
        last_run,
    );
    registry.register(
        "automation_delay_seconds",
        "Time by which the last run of the job, trigger or expiry was late",
        delay,
    );
    registry.register(
        "automation_failures",
        "Number of runs of the job, trigger or expiry that have failed since the last one that succeeded",
        failures,
    );
    registry.register(
        "trigger_runs_lost",
        "Number of committed transactions for which a trigger of a later phase has failed or found its queue full",
        lost,
    );
    registry.register(
        "expired_entities",
        "Number of nodes or relationships that this member has deleted because they had expired",
        expired,
    );
}

fn raise(gauge: &Seconds, value: f64) {
    gauge.set(gauge.get().max(value));
}

/// The library writes the value of a label as it is, and a user has chosen this one.
fn escaped(name: &str) -> String {
    name.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}
