//! Makes the data of a release, by its own program: see README.md beside this file.

use std::fs;
use std::path::Path;

use futures::future::join_all;
use kotoba_harness::member::{Member, kotoba};
use kotoba_harness::wait::{ensure, run, until};

use crate::answers::answers;
use crate::cluster::{has_blocks, healthy};
use crate::lists::release_in_the_making;
use crate::releases::{folder, this_build};
use crate::stored::{Addresses, client, ports, replayed, start};
use crate::story::{Pair, Story};

/// Three found the cluster; the fourth joins, so that partitions move to it.
const FOUNDERS: [u8; 3] = [1, 2, 3];
const JOINING: u8 = 4;
pub const MEMBERS: [u8; 4] = [1, 2, 3, 4];
/// Few, so that the data is small.
const PARTITIONS: &str = "6";

#[test]
#[ignore = "makes the data of a release; make.sh runs it"]
fn the_data_of_a_release_is_made() {
    let release = release_in_the_making().expect("KOTOBA_RELEASE names the release");
    let (build, into) = (this_build(), folder().join(release));
    let _addresses = Addresses::hold();
    run(async {
        let data = into.join("members");
        let story = store(&build, &data).await;
        fs::write(into.join("story.json"), serde_json::to_string_pretty(&story).unwrap()).unwrap();

        let copy = tempfile::tempdir().unwrap();
        copy_all(&data, copy.path());
        let mut states = Vec::new();
        for number in MEMBERS {
            states.extend(replayed(&build, copy.path(), number).await);
        }
        let states = states.join("\n") + "\n";
        for open in ["moves", "intents"] {
            let none = format!(" 0 {open} open");
            let some = states.lines().any(|line| line.contains(open) && !line.contains(&none));
            assert!(some, "no {open} are open: make it again\n{states}");
        }
        fs::write(into.join("states.txt"), states).unwrap();

        let copy = tempfile::tempdir().unwrap();
        copy_all(&data, copy.path());
        let _members = MEMBERS.map(|number| start(&build, copy.path(), number, ""));
        healthy(&client(MEMBERS)).await;
        fs::write(into.join("answers.txt"), answers(&client(MEMBERS), &story).await).unwrap();
    });
}

/// Stores the story, and kills all members at once while partitions move and transactions are under way.
async fn store(build: &Path, data: &Path) -> Story {
    let mut story = Story::default();
    let members = FOUNDERS.map(|number| start(build, data, number, ""));
    found().await;
    healthy(&client(FOUNDERS)).await;
    has_blocks(&client(FOUNDERS)).await;
    let cast = story.begin(&client(FOUNDERS)).await;
    // Ended in order, they have the first chapter in their states; the others are in the logs.
    join_all(members.map(Member::stop)).await;
    let mut members: Vec<Member> = FOUNDERS.map(|number| start(build, data, number, "")).into();
    healthy(&client(FOUNDERS)).await;
    story.go_on(&client(FOUNDERS), &cast).await;

    let peers: Vec<String> = FOUNDERS.iter().map(|number| ports(*number).peer.to_string()).collect();
    members.push(start(build, data, JOINING, &peers.join(",")));
    let watching = client(FOUNDERS);
    until("the fourth member to be active", || async {
        let status = watching.get_status().await.map_err(|error| error.to_string())?;
        let active = status.membership.unwrap_or_default().active_nodes;
        ensure(active == MEMBERS.len() as u32, || format!("{active} are active"))
    })
    .await;

    let walk = |(at, pair): (usize, &Pair)| tokio::spawn(pair.walk(impatient_client(FOUNDERS[at % FOUNDERS.len()])));
    let walks: Vec<_> = story.pairs.iter().enumerate().map(walk).collect();
    until("a move that is under way", || async {
        let status = watching.get_status().await.map_err(|error| error.to_string())?;
        if status.moves.is_empty() {
            return Err(members[0].ask(&["rebalance"]));
        }
        let under_way = status.moves.iter().any(|open| !open.step.starts_with("waits"));
        ensure(under_way, || format!("{:?}", status.moves))
    })
    .await;
    members.into_iter().for_each(Member::kill);
    story.pairs = join_all(walks).await.into_iter().map(Result::unwrap).collect();
    for number in MEMBERS {
        fs::remove_file(data.join(format!("member-{number}/ballast"))).unwrap();
    }
    story
}

/// Of one member, and gives up soon when that is gone.
fn impatient_client(member: u8) -> kotoba_proto::KotobaCluster {
    let options = kotoba_proto::Options {
        deadline: std::time::Duration::from_secs(5),
        ..Default::default()
    };
    client([member]).with_options(options)
}

async fn found() {
    until("a founded cluster", || async {
        let peers = FOUNDERS.map(|number| ports(number).peer.to_string());
        let settings = ["--cluster-id", "released", "--partitions", PARTITIONS];
        let told = kotoba().arg("bootstrap").args(peers).args(settings).output().unwrap();
        ensure(told.status.success(), || {
            String::from_utf8_lossy(&told.stderr).into_owned()
        })
    })
    .await;
}

fn copy_all(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        match entry.file_type().unwrap().is_dir() {
            true => copy_all(&entry.path(), &target),
            false => drop(fs::copy(entry.path(), target).unwrap()),
        }
    }
}
