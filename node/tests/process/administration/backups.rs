//! Backups that are partial, damaged or misdated never displace a sound one. A backup can include the users.

use std::ffi::OsStr;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::process::Stdio;

use kotoba_harness::wait::run;
use serde_json::{Value, json};

use super::{Site, command_in, fails, succeeds};

pub(super) fn folder_of(site: &Site, backup: &Value) -> PathBuf {
    let [cluster, id] = ["cluster_id", "id"].map(|key| backup[key].as_str().unwrap());
    site.path("store").join(cluster).join(id)
}

/// Adds a node, and makes a backup.
fn back_up(site: &Site, flags: &str) -> Value {
    site.log_in("admin").query("CREATE ()");
    site.rows(format!("backup create store {flags}").trim()).remove(0)
}

fn listed(site: &Site, key: &str) -> Vec<Value> {
    site.rows("backup list store")
        .iter()
        .map(|backup| backup[key].clone())
        .collect()
}

fn last_object(site: &Site, backup: &Value) -> PathBuf {
    let files = fs::read_dir(folder_of(site, backup))
        .unwrap()
        .map(|entry| entry.unwrap().path());
    files.filter(|file| file.extension().unwrap() == "kb").max().unwrap()
}

fn edit_manifest(site: &Site, backup: &Value, key: &str, value: Value) {
    let file = folder_of(site, backup).join("manifest.json");
    let mut content = serde_json::from_slice::<Value>(&fs::read(&file).unwrap()).unwrap()["content"].take();
    content[key] = value;
    let checksum = blake3::hash(content.to_string().as_bytes());
    fs::write(file, format!("{{\"checksum\":\"{checksum}\",\"content\":{content}}}\n")).unwrap();
}

/// Serves an empty bucket, but never answers so many of the first requests for a list. Returns a command that lists it.
fn list_of_bucket(hanging: usize) -> std::process::Command {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let line = format!(
        "backup list s3://bucket --timeout-s 1 --endpoint http://{}",
        listener.local_addr().unwrap()
    );
    std::thread::spawn(move || {
        let mut unanswered = Vec::new();
        for mut stream in listener.incoming().map(Result::unwrap) {
            let head: String = BufReader::new(&stream)
                .lines()
                .map(Result::unwrap)
                .take_while(|line| !line.is_empty())
                .collect();
            if head.starts_with("GET") && unanswered.len() < hanging {
                unanswered.push(stream);
                continue;
            }
            let status = if head.starts_with("GET") && head.contains("Credential=key/") {
                "200 OK"
            } else {
                "404 Not Found"
            };
            let _ = write!(
                stream,
                "HTTP/1.1 {status}\r\nconnection: close\r\n\r\n<ListBucketResult></ListBucketResult>"
            );
        }
    });
    let mut command = command_in(&std::env::temp_dir(), &line);
    command
        .env("AWS_ACCESS_KEY_ID", "key")
        .env("AWS_SECRET_ACCESS_KEY", "secret");
    command
}

#[test]
fn a_request_to_a_bucket_that_hangs_is_sent_again() {
    succeeds(list_of_bucket(1));
}

#[test]
fn a_line_break_after_a_key_is_ignored_and_one_inside_it_is_named() {
    let with_key = |key| {
        let mut command = list_of_bucket(0);
        command.env("AWS_ACCESS_KEY_ID", key);
        command
    };
    succeeds(with_key("key\r\n"));
    fails(with_key("k\ney"), "AWS_ACCESS_KEY_ID contains a line break");
}

#[test]
fn a_partial_backup_is_not_the_default_and_displaces_no_whole_one() {
    run(async {
        let site = Site::open().await;
        let (whole, partial) = (back_up(&site, ""), back_up(&site, ""));
        edit_manifest(
            &site,
            &partial,
            "remarks",
            json!(["no disk has a replica of 1 of 2 partitions"]),
        );
        site.succeeds("backup prune store --keep 1");
        assert_eq!(listed(&site, "state"), ["complete", "partial"]);
        assert_eq!(site.rows("backup drill store")[0]["id"], whole["id"]);
        let by_id = format!("backup verify store --backup {}", partial["id"].as_str().unwrap());
        assert_eq!(site.rows(&by_id)[0]["nodes"], 2);
    });
}

#[test]
fn prune_counts_each_tag_separately() {
    run(async {
        let site = Site::open().await;
        for flags in ["--tag before-upgrade", "", "", ""] {
            back_up(&site, flags);
        }
        site.succeeds("backup prune store --keep 2");
        assert_eq!(listed(&site, "nodes"), [1, 3, 4]);
    });
}

#[test]
fn a_backup_with_a_date_in_the_future_does_not_stay_the_newest() {
    run(async {
        let site = Site::open().await;
        let (misdated, id) = (back_up(&site, ""), "21000101T000000Z-000000");
        edit_manifest(&site, &misdated, "time_ms", json!(4_102_444_800_000_i64));
        edit_manifest(&site, &misdated, "id", json!(id));
        fs::rename(
            folder_of(&site, &misdated),
            folder_of(&site, &misdated).with_file_name(id),
        )
        .unwrap();
        for nodes in [2, 3] {
            back_up(&site, "--keep 1");
            assert_eq!(listed(&site, "nodes"), [nodes]);
        }
    });
}

#[test]
fn a_backup_that_lacks_an_object_does_not_count_and_does_not_touch_a_new_cluster() {
    run(async {
        let (site, target) = (Site::open().await, Site::open().await);
        let (sound, broken) = (back_up(&site, ""), back_up(&site, ""));
        fs::remove_file(last_object(&site, &broken)).unwrap();
        let restore = format!("restore {}", site.path("store").display());
        fails(target.command(&restore), "is missing");
        target.succeeds(&format!("{restore} --backup {}", sound["id"].as_str().unwrap()));
        assert_eq!(target.count(), "1");
        back_up(&site, "--keep 2");
        assert_eq!(listed(&site, "state"), ["complete", "damaged", "complete"]);
    });
}

#[test]
fn a_backup_is_damaged_from_a_failed_verification_until_one_passes() {
    run(async {
        let site = Site::open().await;
        let object = last_object(&site, &back_up(&site, ""));
        let content = fs::read(&object).unwrap();
        fs::write(&object, vec![0; content.len()]).unwrap();
        fails(site.command("backup verify store"), "is damaged");
        assert_eq!(listed(&site, "state"), ["damaged"]);
        fs::write(&object, content).unwrap();
        site.succeeds("backup verify store");
        assert_eq!(listed(&site, "state"), ["complete"]);
    });
}

#[test]
fn a_manifest_that_cannot_be_read_stops_no_other_backup() {
    run(async {
        let site = Site::open().await;
        let old = folder_of(&site, &back_up(&site, "")).with_file_name("20200101T000000Z-000000");
        fs::create_dir(&old).unwrap();
        // Not even root can read a link to itself.
        std::os::unix::fs::symlink("manifest.json", old.join("manifest.json")).unwrap();
        back_up(&site, "--keep 1");
        assert_eq!(listed(&site, "state"), ["unreadable", "complete"]);
        site.succeeds("backup verify store");
    });
}

#[test]
fn files_with_odd_names_in_a_store_are_skipped() {
    run(async {
        let site = Site::open().await;
        for folder in folder_of(&site, &back_up(&site, "")).ancestors().take(3) {
            fs::write(folder.join(OsStr::from_bytes(b"r\xe9sum\xe9")), "").unwrap();
            fs::write(folder.join("Icon\r"), "").unwrap();
        }
        assert_eq!(listed(&site, "state"), ["complete"]);
    });
}

#[test]
fn a_job_whose_old_backups_cannot_be_deleted_succeeds_and_reports_that() {
    run(async {
        let site = Site::open().await;
        // A folder cannot be deleted like the file of this name.
        fs::create_dir(folder_of(&site, &back_up(&site, "")).join("begun.json")).unwrap();
        back_up(&site, "--keep 1 --report report.json");
        let report: Value = serde_json::from_slice(&fs::read(site.path("report.json")).unwrap()).unwrap();
        assert!(
            report["nodes"] == 2 && report["warning"].to_string().contains("could not be deleted"),
            "{report}"
        );
    });
}

#[test]
fn an_admin_saves_and_restores_users_and_replaces_none() {
    run(async {
        let (site, target) = (Site::closed().await, Site::closed().await);
        site.set_user("shop", "writer");
        site.succeeds("user set reader --role admin --no-password");
        let restore = format!("restore {} --with-users", site.path("store").display());
        assert!(back_up(&site, "--user backup")["users"].is_null());
        fails(target.command(&restore), "was made without users");
        fails(
            site.command("backup create store --with-users --user backup"),
            "needs the role admin",
        );
        assert_eq!(back_up(&site, "--with-users")["users"], 5);
        fails(
            target.command(&format!("{restore} --user backup")),
            "needs the role admin",
        );
        assert_eq!(target.count(), "0");

        target.succeeds(&restore);
        assert_eq!(target.log_in("shop").query("CREATE () RETURN 1"), "1");
        assert_eq!(target.log_in("reader").query("CREATE ()"), "Forbidden");
        assert_eq!(target.count(), "3");
        site.member.stop().await;
        let rescued = succeeds(command_in(
            site.folder.path(),
            "backup create rescue --from-disk data --with-users -o json",
        ));
        assert!(rescued.contains(r#""users":5"#), "{rescued}");
    });
}

#[test]
fn the_disk_of_a_stopped_member_is_copied_only_with_a_certificate_of_its_cluster() {
    run(async {
        let site = Site::open().await;
        site.log_in("admin").query("UNWIND range(1, 500) AS n CREATE ({n: n})");
        for folder in ["own", "other"] {
            site.succeeds(&format!("cert ca {folder}-ca"));
            site.succeeds(&format!("cert member {folder}-ca {folder}"));
        }
        let command = |line: &str| command_in(site.folder.path(), line);
        fs::create_dir(site.path("empty")).unwrap();
        for (directory, refusal) in [("data", "stop it first"), ("empty", "is an empty disk")] {
            fails(
                command(&format!("disk serve {directory} --address 127.0.0.1:0 --tls-dir own")),
                refusal,
            );
        }
        site.member.stop().await;

        let mut serve = command("disk serve data --address 127.0.0.1:0 --tls-dir own");
        let mut server = serve.stderr(Stdio::piped()).spawn().unwrap();
        let mut said = BufReader::new(server.stderr.take().unwrap()).lines();
        let announcement = said.next().unwrap().unwrap();
        let address = announcement.rsplit(' ').next().unwrap();
        let copy = |tls: &str| {
            command(&format!("disk copy {address} disks/copy --tls-dir {tls}"))
                .output()
                .unwrap()
        };
        let outcomes = ["other", "own", "own"].map(copy);
        server.kill().unwrap();
        server.wait().unwrap();
        assert_eq!(
            outcomes.each_ref().map(|own| own.status.success()),
            [false, true, false],
            "{outcomes:?}"
        );
        let rescued = succeeds(command("backup create rescue --from-disk disks/copy -o json"));
        assert!(rescued.contains(r#""nodes":500"#), "{rescued}");
    });
}
