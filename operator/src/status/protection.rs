//! Whether the protection from deletion that a cluster asks for is complete.

use super::View;
use super::verdict::Verdict;
use crate::names::PROTECTION_ANNOTATION;

/// Returns none for a cluster that asks for no protection.
pub(super) fn deletion_protected(view: &View<'_>) -> Option<Verdict> {
    let namespace = &view.cluster.name.namespace;
    let command = format!("kubectl annotate namespace {namespace} {PROTECTION_ANNOTATION}=true");
    let verdict = match view.observed.is_namespace_protected {
        Some(true) => Verdict::yes(
            "Protected",
            "the cluster and its namespace have the annotation that the chart's guard enforces",
        ),
        Some(false) => Verdict::no(
            "NamespaceUnprotected",
            format!("deleting the namespace would still delete the cluster and its disks: run {command}"),
        ),
        None => Verdict::unknown(
            "NamespaceUnreadable",
            format!(
                "the operator cannot read its namespace, and without rbac.clusterWide the chart installs no guard. If there is \
                 a guard, the namespace needs the annotation too: run {command}"
            ),
        ),
    };
    view.cluster.is_protected.then_some(verdict)
}
