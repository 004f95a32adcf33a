//! The users that a backup includes on request. The manifest holds them, and earlier releases ignore them there.

use std::collections::BTreeSet;

use kotoba_proto::cluster::AccessCalls;
use kotoba_proto::v1::{self, ExportedUser};
use kotoba_proto::{ClusterError, KotobaCluster};
use kotoba_state::meta::{Access, PasswordHash, Role};
use serde::{Deserialize, Serialize};

use crate::{Error, Manifest, Progress};

const ROLES: [(Role, v1::Role); 5] = [
    (Role::None, v1::Role::None),
    (Role::Reader, v1::Role::Reader),
    (Role::Writer, v1::Role::Writer),
    (Role::Admin, v1::Role::Admin),
    (Role::Backup, v1::Role::Backup),
];

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedUser {
    name: String,
    role: Role,
    password_hash: PasswordHash,
}

/// Returns the users, and their encoded roles.
pub async fn of_cluster(cluster: &KotobaCluster) -> Result<(Vec<SavedUser>, Vec<u8>), ClusterError> {
    let saved = |user: ExportedUser| {
        let known = ROLES.into_iter().find(|(_, role)| *role == user.role());
        let (role, _) =
            known.ok_or_else(|| ClusterError::Protocol(format!("an unknown role of user {}", user.name)))?;
        Ok(SavedUser {
            name: user.name,
            role,
            password_hash: PasswordHash(user.password_hash),
        })
    };
    let exported = AccessCalls(cluster.clone()).export_users_and_roles().await?;
    let users: Result<_, ClusterError> = exported.users.into_iter().map(saved).collect();
    Ok((users?, exported.roles.into()))
}

pub fn of_catalogue(access: Access) -> Vec<SavedUser> {
    let users = access.users.into_iter();
    users
        .map(|(name, user)| SavedUser {
            name,
            role: user.role,
            password_hash: user.password,
        })
        .collect()
}

/// Fails unless the users of a backup can be restored, and changes nothing.
pub async fn check_restore(cluster: &KotobaCluster, manifest: &Manifest) -> Result<(), Error> {
    if manifest.users.is_none() {
        return Err(Error::Usage(format!(
            "the backup {} was made without users: leave out --with-users",
            manifest.head.id
        )));
    }
    Ok(AccessCalls(cluster.clone()).import_users(Vec::new()).await?)
}

pub async fn restore(
    cluster: &KotobaCluster,
    users: &[SavedUser],
    roles: &[u8],
    progress: &dyn Progress,
) -> Result<(), Error> {
    let calls = AccessCalls(cluster.clone());
    let present = BTreeSet::from_iter(calls.list_users().await?.into_iter().map(|user| user.name));
    let exported = |user: &SavedUser| ExportedUser {
        name: user.name.clone(),
        role: ROLES
            .into_iter()
            .find(|(role, _)| *role == user.role)
            .map_or(0, |(_, role)| role.into()),
        password_hash: user.password_hash.0.clone(),
    };
    let request = v1::ImportUsersRequest {
        users: users.iter().map(exported).collect(),
        roles: roles.to_vec().into(),
    };
    calls.import_users_and_roles(request).await?;
    let kept = Vec::from_iter(
        users
            .iter()
            .map(|user| user.name.as_str())
            .filter(|name| present.contains(*name)),
    );
    progress.remark(&format!("users restored: {}", users.len() - kept.len()));
    if !kept.is_empty() {
        progress.remark(&format!(
            "these users exist, and keep their roles and passwords: {}",
            kept.join(", ")
        ));
    }
    Ok(())
}
