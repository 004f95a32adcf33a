//! The settings of TLS and of access.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use kotoba_state::meta::Role;
use serde::{Deserialize, Serialize};

use super::Impossible;

#[derive(Clone, Debug, Default, PartialEq, Args, Deserialize, Serialize)]
#[command(next_help_heading = "Security")]
#[serde(deny_unknown_fields, default)]
pub struct TlsSettings {
    /// Directory with the certificates that `kotoba cert member` wrote. If it is set, all ports also accept TLS. The
    /// certificates are reloaded when they change
    #[arg(id = "tls.dir", long = "tls-dir", value_name = "DIR", env = "KOTOBA_TLS_DIR", value_parser = any_path())]
    pub dir: Option<PathBuf>,
    /// Require TLS between this member and the others from startup. Otherwise, TLS is required once every member has a
    /// certificate
    #[arg(
        id = "tls.required_of_members",
        long = "require-member-tls",
        value_name = "BOOL",
        env = "KOTOBA_REQUIRE_MEMBER_TLS"
    )]
    pub required_of_members: Option<bool>,
}

#[derive(Clone, Debug, Default, PartialEq, Args, Deserialize, Serialize)]
#[command(next_help_heading = "Security")]
#[serde(deny_unknown_fields, default)]
pub struct AccessSettings {
    /// The role of clients that do not log in, while the cluster has stored none. The founding of a closed
    /// cluster stores one, and so does `kotoba access`
    #[arg(
        id = "access.anonymous",
        long = "anonymous-role",
        value_name = "ROLE",
        env = "KOTOBA_ANONYMOUS_ROLE"
    )]
    pub anonymous: Option<AnonymousRole>,
    /// Found a cluster that needs neither a login nor certificates, although other machines can reach it. For an existing
    /// open cluster, this states that it is meant to be open. It does not open a cluster that is closed
    #[arg(id = "access.open", long = "open", value_name = "BOOL", env = "KOTOBA_OPEN", num_args = 0..=1, default_missing_value = "true")]
    pub open: Option<bool>,
    /// Calls that the audit log records in addition to logins and refusals: admin (administrative calls and backups),
    /// writes (those and all writes), or all
    #[arg(id = "access.audit", long = "audit", value_name = "CALLS", env = "KOTOBA_AUDIT")]
    pub audit: Option<Audited>,
    /// File to which the audit log is appended. If it is unset, the audit log goes to standard error, and only while
    /// access to the cluster is restricted
    #[arg(id = "access.audit_file", long = "audit-file", value_name = "FILE", env = "KOTOBA_AUDIT_FILE", value_parser = any_path())]
    pub audit_file: Option<PathBuf>,
}

/// An empty one stands for none.
fn any_path() -> impl clap::builder::TypedValueParser<Value = PathBuf> {
    use clap::builder::TypedValueParser;
    clap::builder::OsStringValueParser::new().map(PathBuf::from)
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum AnonymousRole {
    None,
    Reader,
    Writer,
    #[default]
    Admin,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, ValueEnum, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Audited {
    #[default]
    Admin,
    Writes,
    All,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SecurityConfig {
    pub tls_dir: Option<PathBuf>,
    pub requires_member_tls: bool,
    pub anonymous: AnonymousRole,
    /// The owner has asked for a cluster without a login.
    pub is_meant_to_be_open: bool,
    pub audited: Audited,
    pub audit_file: Option<PathBuf>,
}

impl SecurityConfig {
    pub(super) fn of(tls: TlsSettings, access: AccessSettings) -> Result<Self, Impossible> {
        let named = |path: Option<PathBuf>| path.filter(|path| !path.as_os_str().is_empty());
        let config = SecurityConfig {
            tls_dir: named(tls.dir),
            requires_member_tls: tls.required_of_members.unwrap_or_default(),
            anonymous: access.anonymous.unwrap_or_default(),
            is_meant_to_be_open: access.open.unwrap_or_default(),
            audited: access.audit.unwrap_or_default(),
            audit_file: named(access.audit_file),
        };
        if config.is_meant_to_be_open && config.anonymous != AnonymousRole::Admin {
            return Err(Impossible::new(
                "access.open",
                "contradicts access.anonymous: remove one of them",
            ));
        }
        match config.requires_member_tls && config.tls_dir.is_none() {
            true => Err(Impossible::new(
                "tls.required_of_members",
                "needs certificates: set tls.dir",
            )),
            false => Ok(config),
        }
    }

    pub(super) fn into_settings(self) -> (TlsSettings, AccessSettings) {
        let tls = TlsSettings {
            dir: Some(self.tls_dir.unwrap_or_default()),
            required_of_members: Some(self.requires_member_tls),
        };
        let access = AccessSettings {
            anonymous: Some(self.anonymous),
            open: Some(self.is_meant_to_be_open),
            audit: Some(self.audited),
            audit_file: Some(self.audit_file.unwrap_or_default()),
        };
        (tls, access)
    }
}

impl From<AnonymousRole> for Role {
    fn from(role: AnonymousRole) -> Self {
        match role {
            AnonymousRole::None => Role::None,
            AnonymousRole::Reader => Role::Reader,
            AnonymousRole::Writer => Role::Writer,
            AnonymousRole::Admin => Role::Admin,
        }
    }
}
