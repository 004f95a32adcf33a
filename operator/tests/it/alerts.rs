//! The chart's alerts ask for series that the operator has; promtool tests what they make of them.

use kotoba_operator::crd::KotobaClusterStatus;
use kotoba_operator::metrics::{Metrics, PassResult};
use kotoba_operator::names::ClusterName;

const RULES: &str = include_str!("../../../charts/kotoba-operator/monitoring/operator-rules.yaml");
/// A reason has a series only while it holds, so the code that gives the reasons is searched instead.
const REASONS: [&str; 8] = [
    include_str!("../../src/status/volumes.rs"),
    include_str!("../../src/backups/archive.rs"),
    include_str!("../../src/status/placement.rs"),
    include_str!("../../src/status/read_replicas.rs"),
    include_str!("../../src/plan/wait.rs"),
    include_str!("../../src/status/changes.rs"),
    include_str!("../../src/status/conditions.rs"),
    include_str!("../../src/status/writable.rs"),
];

#[test]
fn alerts_name_only_metrics_and_label_values_that_the_operator_has() {
    let metrics = Metrics::example();
    let name = ClusterName {
        namespace: "graphs".into(),
        name: "g".into(),
    };
    metrics.pass_ended(&name, PassResult::Error, 0.2);
    metrics.pass_ended(&name, PassResult::StepFailed, 0.2);
    let backups =
        serde_json::json!({ "backups": { "due": "2026-01-01T00:00:00Z", "drillDue": "2026-01-01T00:00:00Z" } });
    metrics.set_status(&name, &serde_json::from_value::<KotobaClusterStatus>(backups).unwrap());
    let served = metrics.encode().unwrap();
    let expressions = RULES.lines().filter_map(|line| line.trim().strip_prefix("expr: "));
    let words = expressions.flat_map(|line| line.split(|letter: char| !letter.is_alphanumeric() && letter != '_'));
    let asked: Vec<&str> = words
        .filter(|word| word.starts_with("kotoba_") || word.starts_with(char::is_uppercase))
        .collect();
    assert!(asked.len() >= 6, "{asked:?}");
    for word in asked {
        let forms = [format!("\n{word} "), format!("\n{word}{{"), format!("=\"{word}\"")];
        let is_reason = REASONS.iter().any(|source| source.contains(&format!("\"{word}\"")));
        assert!(
            is_reason || forms.iter().any(|form| served.contains(form)),
            "no {word} in {served}"
        );
    }
}
