//! The cases of the openCypher TCK that bring procedures, over Bolt. Only a member in the test's own process can be given those;
//! `tests/process/conformance.rs` runs the others.

use std::collections::BTreeMap;

use kotoba_conformance::tck::{self, Database, Failure, Table};
use kotoba_cypher::Procedures;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;

struct Remote {
    cluster: Cluster,
    bolt: Bolt,
}

impl Database for Remote {
    fn takes(&self, brings_procedures: bool) -> bool {
        brings_procedures
    }

    fn set_procedures(&mut self, procedures: Procedures) {
        self.cluster.running(1).gateway().unwrap().set_procedures(procedures);
    }

    fn query(&mut self, text: &str, parameters: &BTreeMap<String, Value>) -> Result<Table, Failure> {
        self.bolt.table(text, parameters)
    }
}

#[test]
fn the_cases_with_procedures_pass() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let cluster = runtime.block_on(Cluster::with(Pace::default(), 1, 1));
    let bolt = Bolt::connect(cluster.bolt(1));
    tck::check(&mut Remote { cluster, bolt });
}
