//! Backups in a bucket of a real S3 server that is full, fails, is slow, and has more than one page to list.

use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::{StreamExt, stream};
use kotoba_harness::cluster::{CLUSTER, Cluster};
use kotoba_harness::command::{ended, stderr};
use kotoba_harness::wait::run;

use super::seaweed::{Fault, SECRET, Seaweed, program};
use super::{command, done, fill, graph, lines, refused};

const STORE: &str = "s3://backups/graphs/one";

#[test]
fn a_bucket_that_is_full_fails_or_is_slow_costs_no_backup() {
    let Some(program) = program() else { return };
    run(async {
        let (s3, source, folder) = (
            Seaweed::start(&program).await,
            Cluster::of(1).await,
            tempfile::tempdir().unwrap(),
        );
        let at = |cluster, line: &str| {
            command(
                cluster,
                folder.path(),
                &format!("{line} {STORE} --endpoint {}", s3.endpoint),
            )
        };
        fill(&source.client(), 5).await;

        let mut wrong = at(&source, "backup create");
        wrong.env("AWS_SECRET_ACCESS_KEY", format!("not-the-{SECRET}"));
        let said = stderr(&ended(wrong).await);
        assert!(
            said.contains("SignatureDoesNotMatch: ") && !said.contains(SECRET) && !said.contains('<'),
            "{said}"
        );

        s3.set(Fault::FullAfter(3));
        let words = [
            "cannot write s3://backups/graphs/one/",
            "StorageFull",
            "run the command again",
        ];
        refused(at(&source, "backup create --parallel 1 --timeout-s 2"), &words).await;
        s3.set(Fault::Slow(Duration::from_secs(60)));
        refused(at(&source, "backup list --timeout-s 1"), &["cannot list", "timed out"]).await;
        s3.set(Fault::Slow(Duration::from_millis(200)));
        let (first, said) = done(at(&source, "backup create --verify")).await;
        assert!(said.contains("resuming the backup"), "{said}");

        s3.set(Fault::Flaky);
        let (second, said) = done(at(&source, "backup create --keep 1")).await;
        assert!(
            said.contains("1 backup deleted") && second["digest"] == first["digest"],
            "{said}"
        );
        let target = Cluster::of(1).await;
        let (restored, _) = done(at(&target, "restore")).await;
        assert_eq!(restored["id"], second["id"]);
        assert!(graph(&target.client(), None).await == graph(&source.client(), None).await);

        let over_tls = || {
            let line = format!("backup verify {STORE} --timeout-s 600 --endpoint {}", s3.tls_endpoint);
            command(&source, folder.path(), &line)
        };
        refused(over_tls(), &["is not trusted: UnknownIssuer;", "--store-ca"]).await;
        let mut trusting = over_tls();
        trusting.arg("--store-ca").arg(&s3.authority);
        assert_eq!(done(trusting).await.0["id"], second["id"]);
    });
}

#[test]
fn backups_behind_the_first_page_of_a_list_are_found_and_files_of_others_stay() {
    let Some(program) = program() else { return };
    run(async {
        let (s3, source, folder) = (
            Seaweed::start(&program).await,
            Cluster::of(1).await,
            tempfile::tempdir().unwrap(),
        );
        let at = |line: &str| {
            command(
                &source,
                folder.path(),
                &format!("{line} {STORE} --endpoint {}", s3.endpoint),
            )
        };
        fill(&source.client(), 1).await;
        // A page has a thousand names, and these sort before every backup.
        let others = stream::iter(0..1_001).for_each_concurrent(4, async |number| {
            s3.put(&format!("graphs/one/{CLUSTER}/0{number:04}/x"), "")
                .await
                .unwrap();
        });
        others.await;
        let mut made = Vec::new();
        for _ in 0..3 {
            made.push(done(at("backup create")).await.0["id"].clone());
        }
        let ids = async |line| Vec::from_iter(lines(&ended(at(line)).await).iter().map(|backup| backup["id"].clone()));
        assert_eq!(ids("backup list").await, made);
        assert!(s3.later_pages.load(Ordering::Relaxed) > 0);
        assert_eq!(ids("backup prune --keep 2").await, made[..1]);
        assert_eq!(ids("backup list").await, made[1..]);

        let manifest = format!("graphs/one/{CLUSTER}/{}/manifest.json", made[2].as_str().unwrap());
        s3.put(&manifest, "").await.unwrap();
        refused(at("backup verify"), &["manifest.json is damaged"]).await;
    });
}
