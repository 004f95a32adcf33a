//! A member that requires TLS is founded only over TLS, also from its own machine.

use kotoba_harness::member::{Member, Ports, kotoba};
use kotoba_harness::wait::{ensure, run, until};

#[test]
fn a_member_that_requires_tls_refuses_a_bootstrap_without_it() {
    run(async {
        let (folder, ports) = (tempfile::tempdir().unwrap(), Ports::free());
        let (peer, tls_dir) = (ports.peer.to_string(), folder.path().join("tls"));
        for line in [
            "cert ca ca".to_owned(),
            format!("cert member ca tls {}", ports.peer.ip()),
        ] {
            let made = kotoba().current_dir(&folder).args(line.split(' ')).output().unwrap();
            assert!(made.status.success(), "{made:?}");
        }
        let mut serve = kotoba();
        serve
            .env("KOTOBA_TLS_DIR", &tls_dir)
            .env("KOTOBA_REQUIRE_MEMBER_TLS", "true");
        let member = Member::start_by(serve, ports, &folder.path().join("data"), "");
        until("a process that answers", || async {
            let answer = member.ask(&["who-am-i", &peer]);
            ensure(answer.contains(&peer) && !answer.contains("kotoba:"), || answer)
        })
        .await;

        let plain = kotoba().args(["bootstrap", &peer]).output().unwrap();
        let refusal = String::from_utf8_lossy(&plain.stderr);
        assert!(refusal.contains("accepts a bootstrap only over TLS"), "{plain:?}");
        let mut secure = kotoba();
        let secure = secure
            .env("KOTOBA_TLS_DIR", &tls_dir)
            .args(["bootstrap", &peer])
            .output();
        assert!(secure.as_ref().unwrap().status.success(), "{secure:?}");
        member.ready().await;
    });
}
