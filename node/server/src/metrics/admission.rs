//! The budgets that clients share.

use std::sync::atomic::AtomicU64;

use kotoba_gateway::admission::Admission;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use super::as_gauge;

type ByBudget<M> = Family<[(&'static str, &'static str); 1], M>;

pub(super) fn register(registry: &mut Registry, admission: &Admission) {
    let used = ByBudget::<Gauge<f64, AtomicU64>>::default();
    let (queued, refused) = (ByBudget::<Gauge>::default(), ByBudget::<Counter>::default());
    for budget in admission.budgets() {
        let (label, usage) = ([("budget", budget.terms.name)], budget.usage());
        used.get_or_create(&label)
            .set(usage.used as f64 / budget.terms.capacity as f64);
        queued.get_or_create(&label).set(as_gauge(usage.queued));
        refused.get_or_create(&label).inc_by(usage.refused);
    }
    registry.register(
        "admission_used_ratio",
        "Fraction of the budget that requests currently hold",
        used,
    );
    registry.register(
        "admission_queued",
        "Number of requests that are waiting for the budget",
        queued,
    );
    registry.register(
        "admission_refused",
        "Number of requests that were refused because the budget was exhausted",
        refused,
    );
}
