//! What the others write to their logs while a member is down, with the settings that no user has changed.

use kotoba_harness::member::{Member, Ports};
use kotoba_harness::wait::{ensure, run, until};
use kotoba_proto::v1::MemberHealth;

#[test]
fn the_log_tells_the_loss_of_a_member_once_and_its_return() {
    run(async {
        let directory = tempfile::tempdir().unwrap();
        let ports = [Ports::free(), Ports::free(), Ports::free()];
        let peers = ports.map(|ports| ports.peer);
        let start = |number: usize| {
            let data_dir = directory.path().join(number.to_string());
            Member::start_with_peers(ports[number], &data_dir, &peers)
        };
        let (survivor, other, lost) = (start(0), start(1), start(2));
        for member in [&survivor, &other, &lost] {
            member.ready().await;
        }
        let before = survivor.log().lines().count();
        lost.kill();
        // That takes seconds, in which all groups ask the lost member for votes and send it heartbeats.
        until("a member that is known to be lost", || async {
            let status = survivor
                .client()
                .get_status()
                .await
                .map_err(|error| error.to_string())?;
            let is_lost = status
                .members
                .iter()
                .any(|member| member.health() != MemberHealth::Alive);
            ensure(is_lost, || format!("{status:?}"))
        })
        .await;
        let lost = start(2);
        lost.ready().await;
        let log = until("the return of the member", || async {
            let log = survivor.log();
            match log.contains("a member is reached again") {
                true => Ok(log),
                false => Err(log),
            }
        })
        .await;
        let since: Vec<_> = log.lines().skip(before).collect();
        let told = since
            .iter()
            .filter(|line| line.contains("a member is not reached"))
            .count();
        assert_eq!(told, 1, "{since:#?}");
        assert!(since.len() < 60, "{} lines: {since:#?}", since.len());
    });
}
