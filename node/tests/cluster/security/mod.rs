//! TLS and access on real members. The certificates are those of `kotoba cert`.

mod authors;
mod command;
mod connections;
mod impersonation;
mod leaks;
mod matrix;
mod protocols;
mod resources;
mod restore;
mod revocation;
mod roles;
mod strangers;
mod tenants;
mod tls;
mod tokens;
mod users;

use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::SystemTime;

use kotoba_harness::cluster::{Cluster, PARTITIONS};
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::{PATIENCE, ensure, until};
use kotoba_node::config::SecurityConfig;
use kotoba_proto::cluster::AccessCalls;
use kotoba_proto::v1::{Role, SetPolicyRequest, SetUserRequest};
use kotoba_proto::{Credentials, KotobaCluster, Options};
use kotoba_tls::{Authority, Files, Identity, Pair};
use tempfile::TempDir;

/// Each has the role of its name.
const USERS: [(&str, Role); 5] = [
    ("none", Role::None),
    ("reader", Role::Reader),
    ("writer", Role::Writer),
    ("admin", Role::Admin),
    ("backup", Role::Backup),
];
/// Folders for one more than a test founds with.
const MOST_MEMBERS: u64 = 4;

struct Secured {
    cluster: Cluster,
    members: u64,
    folder: TempDir,
}

fn password(user: &str) -> String {
    format!("pässword: {user}")
}

fn cert(folder: &Path, words: &str) {
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_kotoba"));
    let output = command.current_dir(folder).arg("cert").args(words.split(' ')).output();
    assert!(output.as_ref().unwrap().status.success(), "{output:?}");
}

impl Secured {
    /// The members have empty folders.
    async fn without_certificates(members: u64) -> Self {
        Self::start(members, 0).await
    }

    /// Members require TLS, and all users are there; the cluster is open still.
    async fn open(members: u64) -> Self {
        let secured = Self::start(members, members).await;
        secured.until_tls_is_required().await;
        for (name, role) in USERS {
            secured.set_user(name, role, &password(name)).await;
        }
        secured
    }

    async fn closed(members: u64) -> Self {
        let secured = Self::open(members).await;
        secured.set_anonymous(Role::None).await;
        secured
    }

    async fn start(members: u64, with_certificates: u64) -> Self {
        let folder = tempfile::tempdir().unwrap();
        cert(folder.path(), "ca ca");
        for number in 1..=MOST_MEMBERS {
            std::fs::create_dir(folder.path().join(format!("member-{number}"))).unwrap();
        }
        (1..=with_certificates).for_each(|number| cert(folder.path(), &format!("member ca member-{number}")));
        let security = SecurityConfig {
            tls_dir: Some(folder.path().to_owned()),
            audit_file: Some(folder.path().join("audit.log")),
            ..SecurityConfig::default()
        };
        let cluster = Cluster::with(
            Pace {
                security,
                ..Pace::default()
            },
            members,
            PARTITIONS,
        )
        .await;
        let secured = Secured {
            cluster,
            members,
            folder,
        };
        (1..=with_certificates).for_each(|number| secured.certify("ca", number));
        secured
    }

    /// For the address that the member has; it is loaded at once.
    fn certify(&self, authority: &str, number: u64) {
        let host = self.cluster.host(number);
        cert(
            self.folder.path(),
            &format!("member {authority} member-{number} {}", host.addresses.client.ip()),
        );
        host.process.certificates.reload();
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn text(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap()
    }

    fn authority(&self, name: &str) -> Authority {
        let file = self.path(name).join("ca.key");
        Authority::from_pair(&Pair::read(&file, &file).unwrap()).unwrap()
    }

    fn trusting(&self) -> Credentials {
        Credentials::default()
            .with_tls(Some(&self.text("ca/ca.crt")), None)
            .unwrap()
    }

    fn with_password(&self, user: &str) -> Credentials {
        self.trusting().with_password(user, password(user))
    }

    fn with_certificate(&self, authority: &str, identity: &Identity) -> Credentials {
        let own = self.authority(authority).issue(identity, SystemTime::now()).unwrap();
        let trusted = self.text("member-1/ca.crt");
        Credentials::default().with_tls(Some(&trusted), Some(&own)).unwrap()
    }

    fn client(&self, credentials: Credentials) -> KotobaCluster {
        let options = Options {
            deadline: PATIENCE,
            ..Options::default()
        };
        KotobaCluster::connect_as(&self.cluster.addresses(), options, credentials).unwrap()
    }

    fn operator(&self) -> AccessCalls {
        AccessCalls(self.client(self.with_certificate("ca", &Identity::Operator)))
    }

    async fn set_user(&self, name: &str, role: Role, password: &str) {
        let request = SetUserRequest {
            name: name.to_owned(),
            role: role.into(),
            password: Some(password.to_owned()),
            source: String::new(),
        };
        self.operator().set_user(request).await.unwrap();
        self.until_all_agree().await;
    }

    async fn set_anonymous(&self, role: Role) {
        let request = SetPolicyRequest {
            anonymous: role.into(),
            ..SetPolicyRequest::default()
        };
        self.operator().set_policy(request).await.unwrap();
        self.until_all_agree().await;
    }

    async fn as_admin(&self, line: &str) -> Output {
        let mut command = kotoba(
            &self.cluster,
            self.folder.path(),
            line.split(' ').chain(["--user", "admin"]),
        );
        command.env("KOTOBA_PASSWORD", password("admin"));
        let output = ended(command).await;
        self.until_all_agree().await;
        output
    }

    async fn administer(&self, line: &str) {
        let output = self.as_admin(line).await;
        assert!(output.status.success(), "{line}: {}", stderr(&output));
    }

    async fn assert_refused(&self, line: &str, words: &str) {
        let output = self.as_admin(line).await;
        assert!(
            !output.status.success() && stderr(&output).contains(words),
            "{line}: {}",
            stderr(&output)
        );
    }

    /// Until every member judges by the last change.
    async fn until_all_agree(&self) {
        let leader = self.cluster.running(self.cluster.meta_leader().await);
        let newest = kotoba_state::meta::Catalogue::load(&leader.meta.view().unwrap()).unwrap();
        self.until_all("the same users", |number| {
            self.cluster.running(number).catalogue.get().access == newest.access
        })
        .await;
    }

    async fn until_tls_is_required(&self) {
        self.until_all("TLS required", |number| {
            self.cluster.host(number).process.members_require_tls()
        })
        .await;
    }

    async fn until_loaded(&self) {
        self.until_all("the certificates loaded", |number| {
            let files = Files::read(&self.path(&format!("member-{number}"))).unwrap();
            let loaded = self.cluster.host(number).process.certificates.loaded();
            loaded.map(|loaded| loaded.digest.clone()) == files.map(|files| files.digest())
        })
        .await;
    }

    async fn until_all(&self, what: &str, holds: impl Fn(u64) -> bool) {
        until(what, || async {
            ensure((1..=self.members).all(&holds), || "not on all members".to_owned())
        })
        .await;
    }
}
