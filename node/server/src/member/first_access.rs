//! The policy and the first user with which a cluster is founded.
//!
//! A cluster that other machines can reach is founded closed: its members require TLS of each other, and its clients must log in.

use std::io;
use std::path::PathBuf;

use argon2::{Argon2, PasswordHasher};
use kotoba_proto::v1::WhoAmIResponse;
use kotoba_state::meta::{AccessChange, LEVEL_OF_CLOSED_FOUNDING, PasswordHash, Role};

use super::Process;
use super::directory::write_durably;
use crate::config::{AnonymousRole, Closing, Config};

/// The name of the first user of a closed cluster.
pub const ADMIN: &str = "admin";
const PASSWORD_FILE: &str = "admin-password";

/// Returns whether this process founds a closed cluster.
pub fn is_closed(config: &Config) -> bool {
    !config.security.is_meant_to_be_open
        && match config.founding.closing {
            Closing::IfReachable => config.is_reachable(),
            Closing::Always => true,
            Closing::ByCaller => false,
        }
}

/// Returns why this process cannot found a cluster with its settings, and what to do.
pub fn check_founder(process: &Process) -> Result<(), String> {
    if is_closed(&process.config) && process.certificates.loaded().is_none() {
        return Err(lacks_certificates(&process.config.peer_advertise));
    }
    Ok(())
}

/// Returns why another process cannot be a first member of a closed cluster.
pub(super) fn check_first_member(other: &WhoAmIResponse) -> Result<(), String> {
    if other.certificates.is_empty() {
        return Err(lacks_certificates(&other.peer_address));
    }
    if other.readable_level < LEVEL_OF_CLOSED_FOUNDING {
        return Err(format!(
            "{} runs release {}, which cannot found a closed cluster: start all first members with the same release",
            other.peer_address, other.version
        ));
    }
    Ok(())
}

fn lacks_certificates(address: &str) -> String {
    format!(
        "a cluster that other machines can reach needs certificates, and {address} has none: create them with `kotoba cert` \
         and set tls.dir, or let `kotoba serve --bootstrap` create them; for a cluster that anyone may read and change, \
         start every member with --open"
    )
}

/// Returns the file that holds the first password of the administrator, if this member has written one.
pub fn password_file(config: &Config) -> Option<PathBuf> {
    config.data_dir.join(PASSWORD_FILE).canonicalize().ok()
}

/// Writes a new password for the administrator, and returns the change that closes the cluster. This blocks.
pub(super) fn generate(config: &Config) -> io::Result<AccessChange> {
    let password = uuid::Uuid::new_v4().simple().to_string();
    let hash = Argon2::default().hash_password(password.as_bytes());
    let hash = hash.map_err(|error| io::Error::other(error.to_string()))?;
    write_durably(&config.data_dir.join(PASSWORD_FILE), format!("{password}\n").as_bytes())?;
    // The role admin is the default of the setting, so it does not show that the owner wants it.
    let anonymous = match config.security.anonymous {
        AnonymousRole::Admin => Role::None,
        chosen @ (AnonymousRole::None | AnonymousRole::Reader | AnonymousRole::Writer) => chosen.into(),
    };
    Ok(AccessChange::All(vec![
        AccessChange::RequireMemberTls,
        AccessChange::SetUser {
            name: ADMIN.to_owned(),
            role: Some(Role::Admin),
            password: Some(PasswordHash(hash.to_string())),
            source: String::new(),
        },
        AccessChange::SetPolicy {
            anonymous: Some(anonymous),
            client_tls: None,
        },
    ]))
}
