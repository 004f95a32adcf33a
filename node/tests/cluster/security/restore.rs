//! A backup remembers that its cluster required a login.

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::wait::run;

use super::{Secured, password};

#[test]
fn a_restore_does_not_open_restricted_data_unnoticed() {
    run(async {
        let source = Secured::closed(1).await;
        let folder = tempfile::tempdir().unwrap();
        let mut backup = kotoba(
            &source.cluster,
            folder.path(),
            "backup create store --user backup".split(' '),
        );
        backup.env("KOTOBA_PASSWORD", password("backup"));
        let made = ended(backup).await;
        assert!(made.status.success(), "{}", stderr(&made));

        let target = Cluster::of(1).await;
        for (is_job, code, words) in [
            (true, 2, "set spec.access"),
            (false, 0, "gives every client all rights"),
        ] {
            let mut restore = kotoba(&target, folder.path(), ["restore", "store"]);
            restore.env("KOTOBA_REFUSE_OPENING", is_job.to_string());
            let output = ended(restore).await;
            assert!(
                output.status.code() == Some(code) && stderr(&output).contains(words),
                "{output:?}"
            );
        }
    });
}
