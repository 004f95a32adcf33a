//! Programs that were written for released builds compile and run with this one. They are kept as they were.

use kotoba_harness::wait::run;

use crate::cluster::Cluster;
use crate::releases::this_build;

#[path = "f78aa4f/examples/client.rs"]
#[allow(dead_code, reason = "its main is for people")]
mod client;
#[path = "f78aa4f/examples/embedded.rs"]
#[allow(dead_code, reason = "its main is for people")]
mod embedded;
#[path = "f78aa4f/embedding.rs"]
mod embedding;
#[path = "f78aa4f/examples/events.rs"]
#[allow(dead_code, reason = "compiled only: it waits for events")]
mod events;
#[path = "f78aa4f/program.rs"]
mod program;
#[path = "fb35b765/program.rs"]
mod program_of_fourth_release;
#[path = "8aa8fc0d/program.rs"]
mod program_of_third_release;
#[path = "f78aa4f/examples/transaction.rs"]
#[allow(dead_code, reason = "its main is for people")]
mod transaction;

#[test]
fn programs_that_ask_a_cluster_work_as_they_did() {
    run(async {
        let cluster = Cluster::of(&this_build()).await;
        let addresses = cluster.addresses();
        program::run(&addresses).await.unwrap();
        assert_eq!(client::run(&addresses).await.unwrap(), ["Ada", "Charles"]);
        assert_eq!(transaction::run(&addresses).await.unwrap(), (70, 30));
        program_of_third_release::run(&addresses).await.unwrap();
        let address = cluster.ports[0].client.to_string();
        program_of_fourth_release::run(&address).await.unwrap();
    });
}

#[test]
fn programs_that_embed_a_member_work_as_they_did() {
    run(async {
        let directory = tempfile::tempdir().unwrap();
        embedding::run(&directory.path().join("first")).await.unwrap();
        let second = directory.path().join("second");
        let visits = embedded::run(&second, "127.0.0.1:0".parse().unwrap()).await;
        assert_eq!(visits.unwrap(), 1);
    });
}
