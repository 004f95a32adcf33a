//! What people rely on of released operators, charts and resources is still there: see node/tests/released/README.md.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use kotoba_operator::crd::KotobaClusterStatus;
use kotoba_operator::metrics::{Metrics, PassResult};
use kotoba_operator::names::ClusterName;
use serde_json::Value;

use crate::facts::{of_help, of_metrics};
use crate::lists::{nothing_is_missing, program_of};

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released")
}

fn yaml(text: &str) -> Value {
    serde_yaml_ng::from_str(text).unwrap()
}

#[test]
fn every_command_flag_and_variable_of_released_operators_is_still_there() {
    let facts = of_help(operator, "kotoba-operator");
    nothing_is_missing(&folder(), "commands.txt", &facts);
}

/// Returns the operator's program without any variables, because its help prints their values.
fn operator() -> Command {
    let mut command = Command::new(program_of("kotoba-operator", env!("CARGO_BIN_EXE_kotoba-operator")));
    command.env_clear();
    command
}

#[test]
fn every_metric_of_released_operators_is_still_there() {
    let metrics = Metrics::default();
    let name = ClusterName {
        namespace: "graphs".into(),
        name: "g".into(),
    };
    metrics.pass_ended(&name, PassResult::Done, 0.2);
    metrics.set_status(&name, &KotobaClusterStatus::default());
    nothing_is_missing(&folder(), "metrics.txt", &of_metrics(&metrics.encode().unwrap()));
}

/// The names, versions, columns and fields of one custom resource.
fn facts_of_resource(plural: &str) -> BTreeSet<String> {
    let printed = operator().args(["crd", plural]).output().unwrap();
    assert!(printed.status.success(), "{printed:?}");
    let resource = yaml(str::from_utf8(&printed.stdout).unwrap());
    let mut facts = BTreeSet::new();
    let spec = &resource["spec"];
    leaves("names", &spec["names"], &mut facts);
    for version in spec["versions"].as_array().unwrap() {
        let name = version["name"].as_str().unwrap();
        facts.insert(format!("{name} is served: {}", version["served"]));
        leaves(&format!("{name} subresources"), &version["subresources"], &mut facts);
        for column in version["additionalPrinterColumns"].as_array().unwrap() {
            facts.insert(format!("{name} column {}: {}", column["name"], column["jsonPath"]));
        }
        schema(name, &version["schema"]["openAPIV3Schema"], &mut facts);
    }
    facts
}

#[test]
fn every_field_of_released_backups_and_schedules_is_still_there_with_its_type_and_default() {
    nothing_is_missing(&folder(), "backup.txt", &facts_of_resource("kotobabackups"));
    nothing_is_missing(&folder(), "schedule.txt", &facts_of_resource("kotobabackupschedules"));
}

#[test]
fn every_field_of_released_databases_and_users_is_still_there_with_its_type_and_default() {
    nothing_is_missing(&folder(), "database.txt", &facts_of_resource("kotobadatabases"));
    nothing_is_missing(&folder(), "user.txt", &facts_of_resource("kotobausers"));
}

#[test]
fn every_field_of_released_resources_is_still_there_with_its_type_and_default() {
    let mut facts = facts_of_resource("kotobaclusters");
    // Where nothing is limited the operator asks for as much; written into the resource, this went above limits that people set.
    let asked = r#"{"cpu":"100m","memory":"256Mi"}"#;
    facts.insert(format!("v1alpha1.spec.resources.requests: default {asked}"));
    facts.insert(format!(
        r#"v1alpha1.spec.resources: default {{"limits":{{}},"requests":{asked}}}"#
    ));
    nothing_is_missing(&folder(), "resource.txt", &facts);
}

/// The type of each field, its default, and what an enumeration allows.
fn schema(path: &str, about: &Value, facts: &mut BTreeSet<String>) {
    for word in [
        "type",
        "format",
        "default",
        "x-kubernetes-int-or-string",
        "x-kubernetes-preserve-unknown-fields",
    ] {
        if let Some(value) = about.get(word) {
            facts.insert(format!("{path}: {word} {value}"));
        }
    }
    for allowed in about["enum"].as_array().into_iter().flatten() {
        facts.insert(format!("{path}: can be {allowed}"));
    }
    for (name, field) in about["properties"].as_object().into_iter().flatten() {
        schema(&format!("{path}.{name}"), field, facts);
    }
    for (word, below) in [("items", "[]"), ("additionalProperties", ".*")] {
        if about[word].is_object() {
            schema(&format!("{path}{below}"), &about[word], facts);
        }
    }
}

#[test]
fn every_value_of_released_charts_is_still_there_with_its_default() {
    let chart = Path::new(env!("CARGO_MANIFEST_DIR")).join("../charts/kotoba-operator");
    let mut facts = BTreeSet::new();
    let values = std::fs::read_to_string(chart.join("values.yaml")).unwrap();
    leaves("", &yaml(&values), &mut facts);
    nothing_is_missing(&folder(), "values.txt", &facts);
}

/// Each value that is no map, with the way to it.
fn leaves(path: &str, value: &Value, facts: &mut BTreeSet<String>) {
    match value {
        Value::Object(entries) if !entries.is_empty() => {
            for (name, value) in entries {
                leaves(&format!("{path}.{name}"), value, facts);
            }
        }
        other => drop(facts.insert(format!("{path} = {other}"))),
    }
}
