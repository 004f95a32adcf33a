//! The committed CRDs are what the code gives.

use std::path::Path;
use std::process::Command;

use clap::ValueEnum;
use kotoba_operator::crdgen::{Kind, yaml};

#[test]
fn the_committed_crds_and_the_charts_copies_are_what_the_code_gives() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    for kind in Kind::value_variants() {
        for folder in ["crds", "charts/kotoba-operator/crds-source"] {
            let file = format!("{folder}/{}.yaml", kind.to_possible_value().unwrap().get_name());
            let committed = std::fs::read_to_string(root.join(&file)).unwrap();
            assert!(
                committed == yaml(*kind).unwrap(),
                "{file} is not what the code gives: run `make generate`"
            );
        }
    }
}

/// kubectl apply keeps a whole copy of an object, as JSON, in an annotation, which may have 256 KiB.
#[test]
fn the_crds_are_small_enough_for_kubectl_apply() {
    for kind in Kind::value_variants() {
        let crd: serde_json::Value = serde_yaml_ng::from_str(&yaml(*kind).unwrap()).unwrap();
        let size = crd.to_string().len();
        assert!(size < 200 * 1024, "{size}");
    }
}

#[test]
fn printing_into_a_closed_pipe_is_no_error() {
    for command in ["crd", "reference"] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let mut operator = Command::new(env!("CARGO_BIN_EXE_kotoba-operator"));
        let output = operator.arg(command).stdout(writer).output().unwrap();
        assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
    }
}
