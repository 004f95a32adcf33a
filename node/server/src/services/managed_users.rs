//! How the catalogue holds a user whom a program manages. The user's grants are the privileges of a role of its own.

use std::collections::BTreeMap;

use kotoba_proto::v1::{ListedUser, ManagedUser};
use kotoba_proto::{SERVICE_ACCOUNT_ISSUER, WITHOUT_LOAD};
use kotoba_state::meta::{
    Access, AccessChange, Actions, BUILT_IN_ROLES, IssuerChange, PasswordHash, Privileges, Role, RoleChange,
    RolePrivileges, User, check_database_name, check_user_name,
};

/// A grant gives the privileges of one of these built-in roles in one database.
const GRANTED_ROLES: [&str; 3] = ["reader", "editor", "architect"];
/// With the digest, the name of a role stays within 63 bytes.
const NAME_IN_ROLE: usize = 46;

/// The digest keeps the role apart from those of similar users, and from those that people create.
fn own_role(user: &str) -> String {
    let digest = blake3::hash(user.as_bytes()).to_hex();
    format!(
        "{:.NAME_IN_ROLE$}_{:.16}",
        user.replace(['.', '@'], "-"),
        digest.as_str()
    )
}

fn granted_roles() -> impl Iterator<Item = (String, Privileges)> {
    let roles = BUILT_IN_ROLES
        .into_iter()
        .filter(|(name, _)| GRANTED_ROLES.contains(name));
    let both = roles.flat_map(|(name, actions)| {
        [
            (name.to_owned(), actions),
            (format!("{name}{WITHOUT_LOAD}"), actions.without(Actions::LOAD)),
        ]
    });
    let denied = Actions::NONE;
    both.map(move |(name, granted)| (name, Privileges { granted, denied }))
}

pub(super) fn list(access: &Access) -> Vec<ListedUser> {
    let issuer = access.issuers.get(SERVICE_ACCOUNT_ISSUER);
    let bindings = issuer.into_iter().flat_map(|issuer| &issuer.users_of_subjects);
    let subjects = BTreeMap::from_iter(bindings.map(|(subject, user)| (user, subject)));
    let users = access.users.iter();
    users
        .map(|(name, user)| listed(access, name, user, subjects.get(name).copied()))
        .collect()
}

fn listed(access: &Access, name: &str, user: &User, subject: Option<&String>) -> ListedUser {
    let profile = access.roles.profiles.get(name).cloned().unwrap_or_default();
    let role = own_role(name);
    let has_own_role = profile.roles.contains(&role);
    let mut managed = ManagedUser {
        name: name.to_owned(),
        note: profile.note,
        source: user.source.clone(),
        home: profile.home,
        service_account: subject.cloned(),
        ..ManagedUser::default()
    };
    let mut has_other_rights = user.role != Role::None || profile.roles.iter().any(|granted| *granted != role);
    let of_role = access.roles.roles.get(&role).filter(|_| has_own_role);
    for (database, privileges) in of_role.into_iter().flatten() {
        match granted_roles().find(|(_, granted)| granted == privileges) {
            Some((granted, _)) => drop(managed.grants.insert(database.clone(), granted)),
            None => has_other_rights = true,
        }
    }
    ListedUser {
        user: Some(managed),
        has_own_role,
        has_other_rights,
        is_suspended: profile.is_suspended,
    }
}

pub(super) fn set(access: &Access, user: &ManagedUser, password: Option<PasswordHash>) -> Result<AccessChange, String> {
    let name = &user.name;
    check_user_name(name)?;
    user.home.as_deref().map(check_database_name).transpose()?;
    let role = own_role(name);
    let users = vec![name.clone()];
    let of_roles = [
        RoleChange::Unassign {
            roles: access.roles.granted_to(name).cloned().collect(),
            users: users.clone(),
        },
        RoleChange::Create {
            name: role.clone(),
            privileges: privileges_of(user)?,
        },
        RoleChange::Assign {
            roles: vec![role],
            users,
        },
        RoleChange::SetHome {
            user: name.clone(),
            home: user.home.clone(),
        },
        RoleChange::SetNote {
            user: name.clone(),
            note: user.note.clone(),
        },
    ];
    let mut changes = vec![AccessChange::SetUser {
        name: name.clone(),
        role: Some(Role::None),
        password,
        source: user.source.clone(),
    }];
    changes.extend(of_roles.map(AccessChange::Role));
    changes.push(AccessChange::Issuer(IssuerChange::Bind {
        name: SERVICE_ACCOUNT_ISSUER.to_owned(),
        user: name.clone(),
        subject: user.service_account.clone(),
    }));
    Ok(AccessChange::All(changes))
}

fn privileges_of(user: &ManagedUser) -> Result<RolePrivileges, String> {
    let of_grant = |(database, role): (&String, &String)| {
        check_database_name(database)?;
        let found = granted_roles().find(|(name, _)| name == role);
        let (_, privileges) = found.ok_or("the role of a grant is reader, editor or architect")?;
        Ok((database.clone(), privileges))
    };
    user.grants.iter().map(of_grant).collect()
}

/// Returns none if the user does not exist.
pub(super) fn remove(access: &Access, name: &str) -> Result<Option<AccessChange>, String> {
    if !access.users.contains_key(name) {
        return Ok(None);
    }
    let profile = access.roles.profiles.get(name);
    if profile.is_none_or(|profile| profile.note.is_empty()) {
        return Err(format!("the user {name} has no note: use DROP USER"));
    }
    Ok(Some(AccessChange::All(vec![
        AccessChange::RemoveUser { name: name.to_owned() },
        AccessChange::Role(RoleChange::Drop { name: own_role(name) }),
    ])))
}
