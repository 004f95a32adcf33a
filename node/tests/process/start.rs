//! What keeps the binary from starting: each is said with what to do, nothing is touched, and once it is put right all is there.

use std::collections::BTreeMap;
use std::fs;
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};

use kotoba_harness::graph::{create_node, find_nodes};
use kotoba_harness::member::{Member, Ports, kotoba};
use kotoba_harness::wait::{PATIENCE, becomes, run};

/// The only segment of a small log.
const LOG: &str = "log/000000000001.segment";

/// Starts a process that must refuse to run; what it says.
async fn refusal(ports: Ports, data_dir: &Path) -> String {
    let mut member = Member::start(ports, data_dir, "");
    let (status, said) = member.ended().await;
    assert_eq!(status.code(), Some(1), "{said}");
    said
}

#[test]
fn a_port_in_use_is_named_with_the_flag_that_chooses_another() {
    run(async {
        let directory = tempfile::tempdir().unwrap();
        type OfPorts = fn(&Ports) -> SocketAddr;
        let cases: [(OfPorts, &str, &str); 3] = [
            (|ports: &Ports| ports.peer, "for members", "--peer-listen"),
            (|ports: &Ports| ports.client, "for clients", "--client-listen"),
            (|ports: &Ports| ports.http, "for probes and metrics", "--http-listen"),
        ];
        for (taken, purpose, flag) in cases {
            let ports = Ports::free();
            let _holder = TcpListener::bind(taken(&ports)).unwrap();
            let said = refusal(ports, &directory.path().join("data")).await;
            let address = taken(&ports).to_string();
            for words in [address.as_str(), purpose, "in use", flag] {
                assert!(said.contains(words), "no {words:?} in {said}");
            }
        }
        assert!(
            !directory.path().join("data").exists(),
            "nothing is created where nothing can be served"
        );
    });
}

#[test]
fn a_data_directory_of_another_process_is_refused_and_that_one_goes_on() {
    run(async {
        let directory = tempfile::tempdir().unwrap();
        let first = Member::founded(directory.path(), "").await;
        first.client().execute_operation(create_node("Kept", [])).await.unwrap();
        let said = refusal(Ports::free(), directory.path()).await;
        assert!(said.contains("is in use by another process; stop that one"), "{said}");
        assert_eq!(first.client().count(find_nodes("Kept", [])).await.unwrap(), 1);
    });
}

/// All files of a data directory but those that every start touches.
fn content(data_dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    let mut open = vec![data_dir.to_owned()];
    while let Some(next) = open.pop() {
        for entry in fs::read_dir(next).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_name().unwrap().to_str().unwrap().to_owned();
            match path.is_dir() {
                true => open.push(path),
                false if name == "lock" || name == "ballast" => {}
                false => drop(found.insert(path.clone(), fs::read(&path).unwrap())),
            }
        }
    }
    found
}

fn restore(data_dir: &Path, content: &BTreeMap<PathBuf, Vec<u8>>) {
    for path in self::content(data_dir)
        .keys()
        .filter(|path| !content.contains_key(*path))
    {
        fs::remove_file(path).unwrap();
    }
    for (path, bytes) in content {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }
}

fn cut(path: &Path) {
    let whole = fs::read(path).unwrap();
    fs::write(path, &whole[..whole.len() / 2]).unwrap();
}

/// As a later version might have left it.
fn set_log_format(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    bytes[8] = 99;
    fs::write(path, bytes).unwrap();
}

/// Of the last bytes that were written.
fn flip(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    let last = bytes.iter().rposition(|byte| *byte != 0).unwrap();
    bytes[last] ^= 1;
    fs::write(path, bytes).unwrap();
}

/// The directory of the meta group's replica.
fn meta(data_dir: &Path) -> PathBuf {
    let replicas = fs::read_dir(data_dir.join("replicas")).unwrap();
    let mut paths = replicas.map(|entry| entry.unwrap().path());
    paths
        .find(|path| path.file_name().unwrap().to_str().unwrap().starts_with("0-"))
        .unwrap()
}

fn state_file(replica: &Path) -> PathBuf {
    let mut files = fs::read_dir(replica).unwrap().map(|entry| entry.unwrap().path());
    files
        .find(|path| path.extension().is_some_and(|extension| extension == "redb"))
        .unwrap()
}

type Damage = (&'static str, Box<dyn Fn(&Path)>, &'static [&'static str]);

fn damages(other: PathBuf) -> Vec<Damage> {
    let copied = other.clone();
    vec![
        (
            "the identity is cut",
            Box::new(|dir| cut(&dir.join("identity.json"))),
            &["identity.json is damaged", "not opened as an empty one"],
        ),
        (
            "the identity is missing",
            Box::new(|dir| fs::remove_file(dir.join("identity.json")).unwrap()),
            &["holds stores but no identity record", "restore the record"],
        ),
        (
            "the identity has a later format",
            Box::new(|dir| {
                let path = dir.join("identity.json");
                let text = fs::read_to_string(&path).unwrap();
                fs::write(&path, text.replace("\"format\": 2", "\"format\": 99")).unwrap();
            }),
            &["has format 99", "start a newer build"],
        ),
        (
            "the log is missing",
            Box::new(|dir| fs::remove_file(dir.join(LOG)).unwrap()),
            &["it is missing", "join as a new member"],
        ),
        (
            "the log is empty",
            Box::new(|dir| fs::write(dir.join(LOG), []).unwrap()),
            &[LOG, "damaged"],
        ),
        ("the log is cut", Box::new(|dir| cut(&dir.join(LOG))), &[LOG, "damaged"]),
        (
            "a byte of the log is flipped",
            Box::new(|dir| flip(&dir.join(LOG))),
            &[LOG, "damaged"],
        ),
        (
            "the log has a later format",
            Box::new(|dir| set_log_format(&dir.join(LOG))),
            &["has format 99", "start the version that wrote it"],
        ),
        (
            "the log is that of another cluster",
            Box::new(move |dir| {
                fs::copy(other.join(LOG), dir.join(LOG)).unwrap();
            }),
            &[
                "belongs to member 1 of cluster other, not to member 1 of cluster test",
                "was a file copied?",
            ],
        ),
        (
            "the marks are cut",
            Box::new(|dir| cut(&dir.join("marks.json"))),
            &["marks.json", "are damaged", "one member at a time"],
        ),
        (
            "the state of the meta group is another replica's",
            Box::new(move |dir| {
                let of_partition = fs::read_dir(copied.join("replicas"))
                    .unwrap()
                    .map(|entry| entry.unwrap().path());
                let another = of_partition
                    .into_iter()
                    .find(|path| !path.file_name().unwrap().to_str().unwrap().starts_with("0-"))
                    .unwrap();
                fs::copy(state_file(&another), state_file(&meta(dir))).unwrap();
            }),
            &["belongs to", "was a directory copied?"],
        ),
    ]
}

#[test]
fn the_data_directory_of_another_cluster_than_the_peers_is_refused_and_with_the_right_peers_is_served() {
    run(async {
        let (first, second) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let member = Member::founded_as("first", first.path()).await;
        let exchanged = Member::founded_as("second", second.path()).await;
        let ports = exchanged.ports;
        exchanged.stop().await;

        let mut exchanged = Member::start_with_peers(ports, second.path(), &[ports.peer, member.ports.peer]);
        let (status, said) = exchanged.ended().await;
        assert_eq!(status.code(), Some(1), "{said}");
        let peer = member.ports.peer.to_string();
        for words in [
            "member of cluster second",
            peer.as_str(),
            "member of cluster first",
            "start with the original data directory",
        ] {
            assert!(said.contains(words), "no {words:?} in {said}");
        }
        member.ready().await;

        // Peers that do not answer prove nothing.
        member.stop().await;
        let alone = Member::start_with_peers(ports, second.path(), &[ports.peer]);
        alone.ready().await;
        alone.stop().await;
    });
}

#[test]
fn a_damaged_data_directory_is_refused_untouched_and_never_opened_as_an_empty_one() {
    run(async {
        let (directory, foreign) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let data_dir = directory.path().join("data");
        let other = Member::founded_as("other", foreign.path()).await;
        other.stop().await;
        let member = Member::founded(&data_dir, "").await;
        member
            .client()
            .execute_operation(create_node("Kept", []))
            .await
            .unwrap();
        let ports = member.ports;
        member.stop().await;
        let whole = content(&data_dir);
        for (name, damage, expected) in damages(foreign.path().to_owned()) {
            damage(&data_dir);
            let damaged = content(&data_dir);
            let said = refusal(ports, &data_dir).await;
            for words in expected {
                assert!(said.contains(words), "{name}: no {words:?} in {said}");
            }
            // A file that is whole is opened before it can be refused for what is in it, and redb notes in it that it is open.
            let is_whole = name.contains("later format") || name.contains("another");
            let changed: Vec<_> = content(&data_dir)
                .into_iter()
                .filter(|(path, bytes)| damaged.get(path) != Some(bytes))
                .map(|(path, _)| path)
                .filter(|path| !is_whole || path.extension().is_none_or(|extension| extension != "redb"))
                .collect();
            assert!(changed.is_empty(), "{name}: {changed:?} are not as they were found");
            restore(&data_dir, &whole);
        }
        let member = Member::start(ports, &data_dir, "");
        member.ready().await;
        assert_eq!(member.client().count(find_nodes("Kept", [])).await.unwrap(), 1);
        member.stop().await;
    });
}

/// Nothing was purged of the log, so no other member is needed.
#[test]
fn damaged_states_are_made_anew_out_of_the_log_and_told() {
    run(async {
        let directory = tempfile::tempdir().unwrap();
        let member = Member::founded(directory.path(), "").await;
        let ports = member.ports;
        member
            .client()
            .execute_operation(create_node("Kept", []))
            .await
            .unwrap();
        member.stop().await;
        let replicas = fs::read_dir(directory.path().join("replicas")).unwrap();
        let files: Vec<PathBuf> = replicas.map(|entry| state_file(&entry.unwrap().path())).collect();
        files.iter().for_each(|file| cut(file));
        let member = Member::start(ports, directory.path(), "");
        member.ready().await;
        let log = member.log();
        for file in files {
            assert!(
                log.contains(file.to_str().unwrap()),
                "{} is not told of",
                file.display()
            );
        }
        assert_eq!(member.client().count(find_nodes("Kept", [])).await.unwrap(), 1);
        member.stop().await;
    });
}

#[test]
fn a_member_alone_says_how_it_gets_a_cluster_and_one_with_a_client_port_as_peer_says_so() {
    run(async {
        let directory = tempfile::tempdir().unwrap();
        let alone = Member::start(Ports::free(), &directory.path().join("alone"), "");
        let misled = Member::start_with_peers(Ports::free(), &directory.path().join("misled"), &[alone.ports.client]);
        for (member, words) in [
            (&alone, format!("`kotoba bootstrap {}`", alone.ports.peer)),
            (&misled, "it is a port for clients".to_owned()),
        ] {
            assert!(
                becomes(|| member.log().contains(&words), PATIENCE).await,
                "{}",
                member.log()
            );
        }
        assert!(alone.probe("/readyz").await.contains("503"), "it has founded a cluster");
    });
}

#[test]
fn an_address_without_room_for_the_other_ports_is_refused() {
    for (command, port) in [("serve", 65_436), ("dev", 65_434)] {
        let address = format!("127.0.0.1:{port}");
        let output = kotoba().args([command, "--address", &address]).output().unwrap();
        let said = String::from_utf8_lossy(&output.stderr);
        let advice = format!("choose a port up to {}", port - 1);
        assert!(!output.status.success() && said.contains(&advice), "{said}");
    }
}

#[test]
fn dev_names_its_own_flag_for_a_port_in_use() {
    let ports = Ports::free();
    let _holder = TcpListener::bind(ports.peer).unwrap();
    let output = kotoba()
        .args(["dev", "--address", &ports.peer.to_string()])
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(said.contains("choose another with --address"), "{said}");
}
