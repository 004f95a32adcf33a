//! `kotoba user` and `kotoba access`: users with their roles, and what clients without a login may do.

use std::io::Write;

use clap::{Args, Subcommand, ValueEnum};
use kotoba_proto::cluster::AccessCalls;
use kotoba_proto::v1::{
    ClientTls, ListUsersResponse, Role, SecurityStatus, SetPolicyRequest, SetUserRequest, User, UserRights,
};

use kotoba_terminal::output::{Output, Record};
use kotoba_terminal::{CliError, ClientArgs, login};

/// List, create, change and remove users
#[derive(Debug, Subcommand)]
pub enum UserCommand {
    /// List the users with their roles
    List,
    /// Create a user, or change an existing user
    #[command(after_help = "Examples:
  kotoba user set ada --role admin --new-password
  kotoba user set etl --role reader                    logs in with a certificate; see `kotoba cert user`

Roles are not enforced until you restrict anonymous access, for example with `kotoba access --anonymous none`.")]
    Set {
        name: String,
        /// Role of the user; required for a new user
        #[arg(long, value_enum)]
        role: Option<RoleArg>,
        /// Set a password of 8 to 256 characters, which is read from a prompt or from a pipe
        #[arg(long)]
        new_password: bool,
        /// Remove the password
        #[arg(long, conflicts_with = "new_password")]
        no_password: bool,
    },
    /// Remove a user; the user's open connections also lose their rights
    Remove { name: String },
}

/// Show or change what clients may do without a login, and whether they must use TLS
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba access
  kotoba access --anonymous none --client-tls required")]
pub struct AccessArgs {
    /// Role of clients that do not log in; while it is admin, every login is accepted
    #[arg(long, value_enum, value_name = "ROLE")]
    anonymous: Option<RoleArg>,
    /// Whether clients on other machines must use TLS
    #[arg(long, value_enum, value_name = "MODE")]
    client_tls: Option<TlsArg>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum RoleArg {
    /// No access
    None,
    /// May read the database neo4j and the cluster's status
    Reader,
    /// May also write that database, and create its indexes and constraints
    Writer,
    /// May do everything, including managing users and members
    Admin,
    /// May read, create backups, and restore into an empty cluster
    Backup,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum TlsArg {
    /// TLS is required only for logins with a password
    Offered,
    /// TLS is required for every request
    Required,
    /// TLS is never required; use this only if the network itself is encrypted
    Insecure,
}

pub(super) async fn run_user(
    command: UserCommand,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let calls = AccessCalls(client.connect()?);
    let ListUsersResponse { users, rights } = calls.list_users_with_rights().await?;
    let find = |name: &str| users.iter().find(|user| user.name == name);
    match command {
        UserCommand::List => Ok(output.records(users.iter().map(|user| record(user, rights.get(&user.name))))?),
        UserCommand::Set {
            name,
            role,
            new_password,
            no_password,
        } => {
            let password = new_password.then(|| login::new_password(&name)).transpose()?;
            let password = password.or(no_password.then(String::new));
            let has_password = find(&name).is_some_and(|user| user.has_password);
            let user = User {
                role: role.map_or(find(&name).map_or(0, |user| user.role), number),
                has_password: password.as_ref().map_or(has_password, |password| !password.is_empty()),
                source: String::new(),
                name: name.clone(),
            };
            let (role, source) = (role.map_or(0, number), String::new());
            calls
                .set_user(SetUserRequest {
                    name,
                    role,
                    password,
                    source,
                })
                .await?;
            // An admin who has changed their own login may no longer be able to ask.
            let listed = calls.list_users_with_rights().await.unwrap_or_default();
            let is_current = |listed: &User| (&listed.name, listed.role) == (&user.name, user.role);
            let rights = listed
                .rights
                .get(&user.name)
                .filter(|_| listed.users.iter().any(is_current));
            if let Some(rights) = rights.filter(|rights| role != 0 && !rights.granted_roles.is_empty()) {
                eprintln!(
                    "kotoba: {} keeps the granted roles {}: REVOKE ROLE takes them away",
                    user.name,
                    rights.granted_roles.join(", ")
                );
            }
            Ok(output.record(record(&user, rights))?)
        }
        UserCommand::Remove { name } => {
            let user = find(&name).ok_or_else(|| CliError::NotFound {
                what: format!("user {name}"),
            })?;
            calls.remove_user(name).await?;
            Ok(output.record(record(user, rights.get(&user.name)))?)
        }
    }
}

pub(super) async fn run_access(
    args: AccessArgs,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let cluster = client.connect()?;
    let old =
        || CliError::Refused("the leader runs a release that does not support users: upgrade the members".to_owned());
    // Before the change: behind it this client may have no right to ask.
    let mut security = cluster.get_status().await?.security.ok_or_else(old)?;
    let request = SetPolicyRequest {
        anonymous: args.anonymous.map_or(0, number),
        client_tls: args.client_tls.map_or(0, |mode| ClientTls::from(mode).into()),
    };
    if request != SetPolicyRequest::default() {
        AccessCalls(cluster).set_policy(request).await?;
        security.anonymous = args.anonymous.map_or(security.anonymous, |_| request.anonymous);
        security.client_tls = args.client_tls.map_or(security.client_tls, |_| request.client_tls);
    }
    if security.anonymous() != Role::Admin && !security.members_require_tls {
        eprintln!(
            "kotoba: the peer port still gives all data to any program; it is secured automatically once every \
             member has certificates (see `kotoba cert` and the setting tls.dir)"
        );
    }
    Ok(output.record(policy(&security))?)
}

fn policy(security: &SecurityStatus) -> Record {
    let members = if security.members_require_tls {
        "required"
    } else {
        "not required"
    };
    Record::new()
        .field("anonymous", word(security.anonymous().as_str_name()))
        .field("client_tls", word(security.client_tls().as_str_name()))
        .field_as("member_tls", security.members_require_tls, members)
}

/// The rights are null if the member has not told them.
fn record(user: &User, rights: Option<&UserRights>) -> Record {
    let list = |of: fn(&UserRights) -> &Vec<String>| rights.map(|rights| of(rights).clone());
    let text = |names: &Option<Vec<String>>| names.as_ref().map(|names| names.join(" ")).unwrap_or_default();
    let granted = list(|rights| &rights.granted_roles);
    let reads = list(|rights| &rights.reads);
    let writes = list(|rights| &rights.writes);
    let is_suspended = rights.map(|rights| rights.is_suspended);
    Record::new()
        .field("name", user.name.as_str())
        .field("role", word(user.role().as_str_name()))
        .field("has_password", user.has_password)
        .field("managed", !user.source.is_empty())
        .field_as("granted_roles", granted.clone(), text(&granted))
        .field_as("reads", reads.clone(), text(&reads))
        .field_as("writes", writes.clone(), text(&writes))
        .field_as(
            "suspended",
            is_suspended,
            if is_suspended == Some(true) { "yes" } else { "" },
        )
        .json_only("home", rights.and_then(|rights| rights.home.clone()))
}

fn word(constant: &str) -> String {
    constant.rsplit('_').next().unwrap_or_default().to_lowercase()
}

fn number(role: RoleArg) -> i32 {
    i32::from(match role {
        RoleArg::None => Role::None,
        RoleArg::Reader => Role::Reader,
        RoleArg::Writer => Role::Writer,
        RoleArg::Admin => Role::Admin,
        RoleArg::Backup => Role::Backup,
    })
}

impl From<TlsArg> for ClientTls {
    fn from(mode: TlsArg) -> Self {
        match mode {
            TlsArg::Offered => ClientTls::Offered,
            TlsArg::Required => ClientTls::Required,
            TlsArg::Insecure => ClientTls::Insecure,
        }
    }
}
