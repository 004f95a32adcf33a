//! The command line, as docs/security.md uses it.

use std::io::Write;
use std::process::Stdio;

use kotoba_harness::command::{end_of, kotoba, stderr};
use kotoba_harness::wait::run;

use super::{Secured, cert};

const PASSWORD: &str = "Ada's own password";
const ADA: &str = "--ca ca/ca.crt --user ada --password-file ada.txt";

/// The exit code, and all that it has printed.
async fn typed(secured: &Secured, line: &str, input: &str) -> (i32, String) {
    let mut command = kotoba(&secured.cluster, secured.folder.path(), line.split(' '));
    let bolt = secured.cluster.bolt(1).to_string();
    let mut child = command.env("KOTOBA_BOLT", bolt).stdin(Stdio::piped()).spawn().unwrap();
    // A command that is refused reads nothing.
    let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
    let output = end_of(child).await;
    let printed = String::from_utf8_lossy(&output.stdout).into_owned() + &stderr(&output);
    assert!(
        !printed.contains(PASSWORD) && !printed.contains("PRIVATE KEY"),
        "{printed}"
    );
    (output.status.code().unwrap(), printed)
}

#[test]
fn a_cluster_is_closed_and_used_from_the_command_line() {
    run(async {
        let secured = Secured::start(1, 1).await;
        secured.until_tls_is_required().await;
        std::fs::write(secured.path("ada.txt"), format!("\u{feff}{PASSWORD}\r\n")).unwrap();
        std::fs::write(secured.path("empty.txt"), "\n").unwrap();
        cert(secured.folder.path(), "user ca etl etl");
        cert(secured.folder.path(), "ca other");
        cert(secured.folder.path(), "user other foreign etl");
        let (etl, peer) = (
            "--ca etl/ca.crt --cert etl/etl.crt --key etl/etl.key",
            secured.cluster.host(1).addresses.peer,
        );
        let foreign = "--ca ca/ca.crt --cert foreign/etl.crt --key foreign/etl.key";
        for (line, input, code, said) in [
            ("access --anonymous none", "", 1, "kotoba user set"),
            ("user set ada --new-password", PASSWORD, 1, "needs a role"),
            ("user set ada --role admin --new-password", "short\n", 2, "8 to 256"),
            ("user set a:b --role admin", "", 2, "letters"),
            ("user set ada --role admin --new-password", PASSWORD, 0, "admin"),
            (
                "access --anonymous none --client-tls required -o json",
                "",
                0,
                r#""anonymous":"none""#,
            ),
            ("status", "", 1, "needs a login"),
            (
                "load . --initial --ca ca/ca.crt",
                "",
                1,
                "needs the role backup or admin",
            ),
            ("status --user ada", "", 2, "KOTOBA_PASSWORD"),
            (
                "status --user ada --password-file empty.txt",
                "",
                2,
                "empty.txt is empty",
            ),
            (&format!("user set etl --role backup {ADA}"), "", 0, "backup"),
            (&format!("user list -o json {ADA}"), "", 0, r#""name":"etl""#),
            (&format!("shell {ADA}"), "CREATE (n) RETURN 6 * 7 AS answer;", 0, "42"),
            (&format!("who-am-i {peer} {ADA}"), "", 0, "assigned"),
            (&format!("health {ADA}"), "", 0, "healthy"),
            (&format!("user remove ada {ADA}"), "", 1, "no admin could log in"),
            (&format!("backup create store {etl}"), "", 0, ""),
            (&format!("shell {etl}"), "CREATE ();", 1, "role writer"),
            (&format!("rebalance {etl}"), "", 1, "role admin"),
            (&format!("status {foreign}"), "", 3, "another cluster"),
            (&format!("shell {foreign}"), "", 1, "another cluster"),
            ("shell", "", 1, "needs a login"),
            ("status --ca other/ca.crt", "", 3, "give the ca.crt of its cluster"),
            ("status --ca ada.txt", "", 2, "no certificate in PEM"),
            (
                "status --cert etl/etl.crt --key foreign/etl.key",
                "",
                2,
                "does not belong to its key",
            ),
            ("cert ca ca", "", 1, "exists"),
            ("cert member etl out", "", 2, "kotoba cert ca"),
            ("cert member ca out db:7700", "", 2, "neither a host name"),
        ] {
            let (ended, printed) = typed(&secured, line, input).await;
            assert!(
                ended == code && printed.contains(said),
                "kotoba {line}: {ended}, {printed}"
            );
        }
        let mut beside = kotoba(&secured.cluster, secured.folder.path(), ["user", "list"]);
        beside.env("KOTOBA_TLS_DIR", "member-1");
        assert!(kotoba_harness::command::ended(beside).await.status.success());
        let audit = secured.text("audit.log");
        let backup = audit.lines().find(|line| line.contains("OpenBackup")).unwrap();
        assert!(backup.contains(r#""user":"etl","by":"certificate""#), "{backup}");
    });
}
