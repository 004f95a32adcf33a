//! The openCypher TCK over Bolt, on processes of the binary that `KOTOBA_BINARY` names: one that is not optimised takes too long.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;

use kotoba_cypher::Procedures;
use kotoba_graph::value::Value;

use crate::bolt::Bolt;
use crate::member::{Member, Ports, found, program};
use crate::tck::{self, Database, Failure, Table};

impl Database for Bolt {
    fn takes(&self, brings_procedures: bool) -> bool {
        !brings_procedures
    }

    fn set_procedures(&mut self, _none: Procedures) {}

    fn query(&mut self, text: &str, parameters: &BTreeMap<String, Value>) -> Result<Table, Failure> {
        self.table(text, parameters)
    }
}

fn check(members: usize, partitions: &str) {
    let binary = std::env::var_os("KOTOBA_BINARY").map_or(PathBuf::from(env!("CARGO_BIN_EXE_kotoba")), PathBuf::from);
    let data = tempfile::tempdir().unwrap();
    let bolt_address = |ports: Ports| SocketAddr::new(ports.client.ip(), 7687);
    let members = Vec::from_iter((0..members).map(|index| {
        let ports = Ports::free();
        let settings = format!("bolt = \"{}\"", bolt_address(ports));
        Member::start_by(program(&binary), ports, &data.path().join(index.to_string()), &settings)
    }));
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(found(&members, &["--cluster-id", "tck", "--partitions", partitions]));
    tck::check(&mut Bolt::connect(bolt_address(members[0].ports)));
}

#[test]
#[ignore = "takes minutes: make soak runs it"]
fn the_tck_passes_on_sixteen_partitions_of_three_members() {
    check(3, "16");
}

#[test]
#[ignore = "takes minutes: make soak runs it"]
fn the_tck_passes_on_one_partition() {
    check(1, "1");
}
