//! A member that is ended in order.

use kotoba_harness::member::Member;
use kotoba_harness::wait::run;

#[test]
fn a_subscriber_does_not_hold_up_the_end() {
    run(async {
        let directory = tempfile::tempdir().unwrap();
        let member = Member::founded(directory.path(), "").await;
        let _events = member.client().subscribe_events().await.unwrap();
        let log = member.stop().await;
        assert!(!log.contains("cut off"), "{log}");
    });
}
