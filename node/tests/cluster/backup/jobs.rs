//! What the commands do differently as jobs of the operator.

use kotoba_harness::command::{end_of, kill};
use kotoba_harness::wait::run;

use super::archive::archived;
use super::{command, done};
use crate::changes::recording;

#[test]
fn only_the_archiver_of_a_job_ends_when_its_store_keeps_failing() {
    run(async {
        let source = recording(1).await;
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let archiver = |flags: &str| {
            command(&source, folder, &format!("backup archive store --interval-s 1{flags}"))
                .spawn()
                .unwrap()
        };
        done(command(&source, folder, "backup create store")).await;
        let obstacle = folder
            .join("store")
            .join(kotoba_harness::cluster::CLUSTER)
            .join("changes");
        std::fs::write(&obstacle, "").unwrap();

        let by_hand = archiver("");
        assert!(!end_of(archiver(" --report report")).await.status.success());
        let report = std::fs::read_to_string(folder.join("report")).unwrap();
        assert!(report.contains("cannot list store/"), "{report}");
        std::fs::remove_file(obstacle).unwrap();
        archived(&source, folder, "CREATE ()").await;
        kill(by_hand);
    });
}
