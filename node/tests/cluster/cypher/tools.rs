//! Tools of Neo4j's world, unchanged: they read the schema, and write and read with their own graph writers.

use std::process::Command;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::wait::run;

use super::drivers::SKIPPED;

#[test]
fn neomodel_langchain_and_graphrag_find_what_they_look_for() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut program = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/drivers/run.sh"));
        match program
            .arg("tools")
            .arg(cluster.bolt(1).to_string())
            .status()
            .unwrap()
            .code()
        {
            Some(SKIPPED) => kotoba_testing::missing("the Python tools could not be installed"),
            code => assert_eq!(code, Some(0)),
        }
    });
}
