//! Gives a cluster in this process its first user, without a moment in which it is open to other programs.
//!
//! The members start with no rights for anonymous clients, and accept only each other's certificates on their peer ports.
//! This process logs in with a member's certificate, which has all rights.

use std::fs;
use std::net::IpAddr;
use std::path::Path;
use std::time::SystemTime;

use anyhow::Context;
use kotoba_proto::cluster::AccessCalls;
use kotoba_proto::tls::files::{CA, CLIENTS, MEMBER};
use kotoba_proto::tls::{Authority, Identity};
use kotoba_proto::v1::{ClientTls, Role, SetPolicyRequest, SetUserRequest};
use kotoba_proto::{KotobaCluster, Options};

use crate::config::TlsSettings;
use crate::embedded::{member_credentials, reachable};
use crate::run::Member;

/// The name of the first user, which programs for Neo4j expect.
pub const USER: &str = "neo4j";
/// The folder of the generated certificates, within the data directory.
pub const TLS_FOLDER: &str = "generated-tls";

/// Writes new certificates into a data directory, and returns the settings that use them. They are valid for loopback
/// and for one further address.
///
/// Every start does this, so no certificate expires and an interrupted write does no harm. The key of the CA is not kept.
pub fn generate_certificates(data_dir: &Path, address: Option<IpAddr>) -> anyhow::Result<TlsSettings> {
    let authority = Authority::generate(None)?;
    let now = SystemTime::now();
    let member = authority.issue(&Identity::Member, now)?;
    let mut hosts = Vec::from(["localhost", "127.0.0.1", "::1"].map(str::to_owned));
    hosts.extend(
        address
            .map(|address| address.to_string())
            .filter(|host| !hosts.contains(host)),
    );
    let clients = authority.issue_for_hosts(&hosts, now)?;
    let files = [
        (CA, authority.certificate()),
        (MEMBER[0], &member.certificate),
        (MEMBER[1], &member.key),
        (CLIENTS[0], &clients.certificate),
        (CLIENTS[1], &clients.key),
    ];
    let folder = data_dir.join(TLS_FOLDER);
    fs::create_dir_all(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
    for (name, text) in files {
        let path = folder.join(name);
        fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(TlsSettings {
        dir: Some(folder),
        required_of_members: Some(true),
    })
}

/// A client of a member in this process, with all rights.
pub struct Administrator(AccessCalls);

impl Administrator {
    pub fn of(member: &Member) -> anyhow::Result<Self> {
        let config = &member.process.config;
        let credentials = member_credentials(config)?;
        let address = reachable(config.client_listen).to_string();
        let client = KotobaCluster::connect_as(&address, Options::default(), credentials)?;
        Ok(Administrator(AccessCalls(client)))
    }

    pub async fn has_users(&self) -> anyhow::Result<bool> {
        Ok(!self.0.list_users().await?.is_empty())
    }

    /// Creates the first user as an administrator, or replaces its password.
    pub async fn set_password(&self, password: &str) -> anyhow::Result<()> {
        let request = SetUserRequest {
            name: USER.to_owned(),
            role: Role::Admin.into(),
            password: Some(password.to_owned()),
            source: String::new(),
        };
        Ok(self.0.set_user(request).await?)
    }

    pub async fn set_client_tls(&self, client_tls: ClientTls) -> anyhow::Result<()> {
        let request = SetPolicyRequest {
            anonymous: Role::Unspecified.into(),
            client_tls: client_tls.into(),
        };
        Ok(self.0.set_policy(request).await?)
    }
}
