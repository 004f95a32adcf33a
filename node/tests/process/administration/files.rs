//! Certificates, the audit log, the modes of files, and output for spreadsheets.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use kotoba_harness::member::kotoba;
use kotoba_harness::wait::{ensure, run, until};

use super::{Site, command_in, fails, succeeds};

/// Starts a member with certificates from the folder `ca`, and with the audit log `audit.log`.
async fn with_tls() -> Site {
    let folder = tempfile::tempdir().unwrap();
    succeeds(command_in(folder.path(), "cert ca ca"));
    fs::create_dir(folder.path().join("tls")).unwrap();
    let mut serve = kotoba();
    serve.env("KOTOBA_TLS_DIR", "tls").env("KOTOBA_AUDIT_FILE", "audit.log");
    let site = Site::start(serve, folder).await;
    site.succeeds(&format!("cert member ca tls {}", site.member.ports.client.ip()));
    until("TLS", || async {
        ensure(site.member.log().contains("certificates loaded"), || site.member.log())
    })
    .await;
    site
}

async fn until_audited(site: &Site, words: &str) {
    until(words, || async {
        let log = fs::read_to_string(site.path("audit.log")).unwrap_or_default();
        ensure(log.contains(words), || log)
    })
    .await;
}

#[test]
fn renewing_the_certificates_of_a_member_keeps_what_its_clients_rely_on() {
    let folder = tempfile::tempdir().unwrap();
    let kotoba = |line| command_in(folder.path(), line);
    let read = |name| fs::read_to_string(folder.path().join(name)).unwrap();
    for line in [
        "cert ca ca",
        "cert member ca tls db.example *.db.example 10.0.0.7 fd00::7",
        "cert user ca other etl",
    ] {
        succeeds(kotoba(line));
    }
    let first = read("tls/tls.crt");
    succeeds(kotoba("cert member ca tls"));
    assert_ne!(read("tls/tls.crt"), first);
    for host in ["db.example", "a.db.example", "10.0.0.7", "fd00::7", "localhost"] {
        assert!(kotoba_tls::covers(&read("tls/tls.crt"), host), "{host}");
    }

    let public = rcgen::generate_simple_self_signed(["db.example".to_owned()]).unwrap();
    let foreign = [public.cert.pem(), public.signing_key.serialize_pem()];
    for (name, text) in ["tls/tls.crt", "tls/tls.key", "other/etl.crt"]
        .into_iter()
        .zip(foreign.iter().cycle())
    {
        fs::write(folder.path().join(name), text).unwrap();
    }
    let member = read("tls/member.crt");
    succeeds(kotoba("cert member ca tls db.example"));
    assert_eq!([read("tls/tls.crt"), read("tls/tls.key")], foreign);
    assert_ne!(read("tls/member.crt"), member);
    fails(kotoba("cert user ca other etl"), "etl.crt exists");
}

#[test]
fn a_command_trusts_the_authorities_of_its_machine() {
    run(async {
        let site = with_tls().await;
        let status = || site.command(&format!("status --cluster https://{}", site.member.ports.client));
        fails(status(), "not trusted");
        let mut trusting = status();
        trusting.env("SSL_CERT_FILE", "ca/ca.crt");
        succeeds(trusting);
    });
}

#[test]
fn refused_certificates_and_origins_are_audited() {
    run(async {
        let site = with_tls().await;
        site.succeeds("cert ca other");
        site.succeeds("cert user other etl etl");
        fails(
            site.command("status --ca ca/ca.crt --cert etl/etl.crt --key etl/etl.key"),
            "certificate",
        );
        until_audited(&site, r#""call":"TLS""#).await;
        assert_eq!(site.post("", "origin: https://shop.example\r\n", "").status, 403);
        until_audited(&site, "shop.example").await;
    });
}

#[test]
fn lost_lines_of_the_audit_log_are_reported_and_counted() {
    run(async {
        let site = with_tls().await;
        site.succeeds("user set first --role admin");
        until_audited(&site, "user first").await;
        fs::remove_file(site.path("audit.log")).unwrap();
        fs::create_dir(site.path("audit.log")).unwrap();
        site.succeeds("user set second --role admin");
        until("a finding", || async {
            let health = site.succeeds("health");
            ensure(health.contains("audit log"), || health)
        })
        .await;
        fs::remove_dir(site.path("audit.log")).unwrap();
        site.succeeds("user set third --role admin");
        until_audited(&site, r#""dropped":1"#).await;
    });
}

#[test]
fn no_other_account_can_read_data_backups_exports_or_the_audit_log() {
    run(async {
        let site = with_tls().await;
        let made = site.rows("backup create store").remove(0);
        let manifest = super::backups::folder_of(&site, &made).join("manifest.json");
        site.succeeds("export out --format jsonl");
        let paths = [
            "data",
            "data/identity.json",
            "audit.log",
            "store",
            "out",
            "out/nodes.jsonl",
        ]
        .map(|name| site.path(name));
        for path in paths.into_iter().chain([manifest]) {
            assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o077, 0, "{path:?}");
        }
    });
}

#[test]
fn texts_are_kept_from_running_as_formulas_on_request() {
    run(async {
        let site = Site::open().await;
        let statement = "RETURN '=1+1' AS `@a`, ' -2+3' AS b, -4 AS c, 'x;=1' AS d;";
        let printed = |line| succeeds(site.with_input(line, statement));
        assert_eq!(printed("query --csv"), "@a,b,c,d\n=1+1, -2+3,-4,x;=1\n");
        assert_eq!(
            printed("query --csv --escape-formulas"),
            "\"'@a\",\"b\",\"c\",\"d\"\n\"'=1+1\",\"' -2+3\",-4,\"x;=1\"\n"
        );
        assert_eq!(
            printed("shell --escape-formulas"),
            "'@a\tb\tc\td\n'=1+1\t' -2+3\t-4\tx;=1\n"
        );
    });
}
