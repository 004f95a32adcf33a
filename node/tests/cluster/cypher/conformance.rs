//! The openCypher TCK over Bolt.

use std::collections::BTreeMap;

use kotoba_cypher::Procedures;
use kotoba_graph::value::Value;

use super::bolt::Bolt;
use super::tck::{self, Database, Failure, Table};
use crate::cluster::Cluster;
use crate::settings::Pace;

struct Remote {
    cluster: Cluster,
    bolt: Bolt,
}

impl Database for Remote {
    fn set_procedures(&mut self, procedures: Procedures) {
        self.cluster.running(1).gateway().unwrap().set_procedures(procedures);
    }

    fn query(&mut self, text: &str, parameters: &BTreeMap<String, Value>) -> Result<Table, Failure> {
        self.bolt.table(text, parameters)
    }
}

fn check(members: u64, partitions: u32) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let cluster = runtime.block_on(Cluster::with(Pace::default(), members, partitions));
    let bolt = Bolt::connect(cluster.bolt(1));
    tck::check(&mut Remote { cluster, bolt });
}

#[test]
#[ignore = "takes minutes: make soak runs it"]
fn the_tck_passes_on_sixteen_partitions_of_three_members() {
    check(3, 16);
}

#[test]
#[ignore = "takes minutes: make soak runs it"]
fn the_tck_passes_on_one_partition() {
    check(1, 1);
}
