//! Gives the database the users that resources name, and removes those whose resource is gone.

use std::collections::{BTreeMap, BTreeSet};

use kotoba_proto::WITHOUT_LOAD;
use kotoba_proto::v1::{self, ListedUser, ManagedUser, RemoveManagedUserRequest, SetManagedUserRequest};
use kube::ResourceExt;

use super::cluster::Reached;
use super::kinds::{Listed, Managed};
use super::secrets::{self, Password};
use super::{NAME_TAKEN, PENDING, Progress, database_name, failed};
use crate::crd::{GrantedRole, KotobaUser};
use crate::names::ADMIN;
use crate::reconcile::{Error, still_leading};
use crate::status::Verdict;

/// The note of a user is this, followed by the name of its resource.
const NOTE: &str = "KotobaUser/";

struct Users<'a> {
    cluster: &'a Reached<'a>,
    resources: &'a Listed<KotobaUser>,
    online: &'a BTreeSet<String>,
    /// The users of the database by their names, with the changes of this pass.
    stored: BTreeMap<String, ListedUser>,
}

/// `online` names the databases that clients can use.
pub(super) async fn reconcile(
    cluster: &Reached<'_>,
    resources: &Listed<KotobaUser>,
    online: &BTreeSet<String>,
    progress: &mut Progress,
) {
    let named = |listed: &ListedUser| Some((listed.user.as_ref()?.name.clone(), listed.clone()));
    let mut users = Users {
        cluster,
        resources,
        online,
        stored: cluster.listed.users.iter().filter_map(named).collect(),
    };
    for name in users.unwanted() {
        progress.note(users.remove(name).await);
    }
    for resource in resources.living() {
        let verdict = progress.judge(users.keep(resource).await);
        progress.report(cluster.context, resource, verdict, None).await;
    }
}

fn noted_resource(listed: &ListedUser) -> Option<&str> {
    listed.user.as_ref()?.note.strip_prefix(NOTE)
}

impl Users<'_> {
    fn is_in_spec(&self, name: &str) -> bool {
        let Reached { spec, status, .. } = self.cluster;
        let has_admin = (status.security.as_ref()).is_some_and(|security| security.admin_secret.is_some());
        (has_admin && name == ADMIN) || spec.security.users().iter().any(|user| user.name == name)
    }

    /// A user that `spec.access.users` has taken over is removed too. The pass over the cluster creates it again, without the
    /// rights and logins of the resource.
    fn unwanted(&self) -> Vec<String> {
        let is_unwanted = |name: &str, resource: &str| self.is_in_spec(name) || self.resources.lacks(resource, name);
        let stored = self.stored.iter();
        let unwanted =
            stored.filter(|(name, user)| noted_resource(user).is_some_and(|resource| is_unwanted(name, resource)));
        unwanted.map(|(name, _)| name.clone()).collect()
    }

    async fn remove(&mut self, name: String) -> Result<(), Error> {
        let Reached { context, member, .. } = self.cluster;
        still_leading(context)?;
        let request = RemoveManagedUserRequest { name: name.clone() };
        let removed = context.admin.remove_managed_user(member, request).await;
        removed.map_err(failed(format!("remove the user {name}")))?;
        self.stored.remove(&name);
        Ok(())
    }

    /// A fault of one login does not keep the rights from following the spec.
    async fn keep(&mut self, resource: &KotobaUser) -> Result<Verdict, Error> {
        if let Some(message) = self.conflict(resource) {
            return Ok(Verdict::no(NAME_TAKEN, message));
        }
        let stored = self.stored.get(&resource.target()).cloned().unwrap_or_default();
        let before = stored.user.clone().unwrap_or_default();
        let listed = &self.cluster.listed;
        let may_load = resource.spec.load.unwrap_or(!listed.withholds_load);
        let mut wanted = wanted_user(resource, may_load || !listed.knows_load);
        let mut troubles = Vec::new();
        if !may_load && !listed.knows_load {
            let message = "the user can still read files and URLs: spec.load takes effect when the upgrade is finished";
            troubles.push(Verdict::no(PENDING, message));
        }
        if let Some(trouble) = self.trouble_of_service_account(&wanted) {
            wanted.service_account = None;
            troubles.push(trouble);
        }
        let password = match secrets::keep_password(self.cluster, resource, &wanted, &before.source).await {
            Ok(Password { text, source }) => {
                wanted.source = source;
                Some(text).filter(|_| wanted.source != before.source)
            }
            Err(trouble) => {
                wanted.source.clone_from(&before.source);
                troubles.push(trouble);
                None
            }
        };
        if wanted != before || stored.has_other_rights || !stored.has_own_role {
            self.set(wanted.clone(), password).await?;
        }
        troubles.extend(secrets::keep_certificate(self.cluster, resource, &wanted).await.err());
        troubles.extend(self.hindrance(&wanted, stored.is_suspended));
        let ready = || Verdict::yes("Created", format!("the user {} can log in", wanted.name));
        Ok(troubles.into_iter().next().unwrap_or_else(ready))
    }

    fn conflict(&self, resource: &KotobaUser) -> Option<String> {
        let name = &resource.target();
        let stored = self.stored.get(&resource.target());
        if self.is_in_spec(name) {
            return Some(format!(
                "spec.access of the cluster has the user {name}: choose another name"
            ));
        }
        if let Some(rival) = self.resources.rival_of(resource, stored.and_then(noted_resource)) {
            return Some(format!(
                "the KotobaUser {rival} has the user {name}: delete one of the two"
            ));
        }
        // A user that has its own role but no note was created by a resource, and has been restored from a backup since.
        let message =
            format!("the user {name} exists already: choose another name, or run `kotoba user remove {name}`");
        stored
            .filter(|stored| noted_resource(stored).is_none() && !stored.has_own_role)
            .map(|_| message)
    }

    fn trouble_of_service_account(&self, wanted: &ManagedUser) -> Option<Verdict> {
        wanted.service_account.as_ref()?;
        if !self.cluster.listed.accepts_service_accounts {
            let message = "the cluster does not accept the tokens of service accounts: set its spec.access.serviceAccounts to true, \
                           and see its condition TokensAccepted";
            return Some(Verdict::no("ServiceAccountsNotAccepted", message));
        }
        let mut users = self.stored.values().filter_map(|listed| listed.user.as_ref());
        let other = users.find(|other| other.service_account == wanted.service_account && other.name != wanted.name)?;
        let message = format!(
            "the service account logs in as the user {}: give each user its own",
            other.name
        );
        Some(Verdict::no("ServiceAccountTaken", message))
    }

    async fn set(&mut self, user: ManagedUser, password: Option<String>) -> Result<(), Error> {
        let Reached { context, member, .. } = self.cluster;
        still_leading(context)?;
        let request = SetManagedUserRequest {
            user: Some(user.clone()),
            password,
        };
        let set = context.admin.set_managed_user(member, request).await;
        set.map_err(failed("set the user"))?;
        let stored = self.stored.entry(user.name.clone()).or_default();
        stored.user = Some(user);
        Ok(())
    }

    /// Returns why a user that is as its resource says still cannot work as intended.
    fn hindrance(&self, user: &ManagedUser, is_suspended: bool) -> Option<Verdict> {
        if [v1::Role::Admin, v1::Role::Unspecified].contains(&self.cluster.listed.anonymous()) {
            let message = "the cluster is open to every client, so the grants restrict nothing: set its spec.access";
            return Some(Verdict::no("ClusterIsOpen", message));
        }
        if is_suspended {
            let message = format!(
                "an admin has suspended the user: ALTER USER `{}` SET STATUS ACTIVE ends that",
                user.name
            );
            return Some(Verdict::no("Suspended", message));
        }
        let mut databases = user.grants.keys().chain(&user.home);
        let missing = databases.find(|database| !self.online.contains(*database))?;
        let message =
            format!("the database {missing} is not online: create a KotobaDatabase for it, or see that resource");
        Some(Verdict::no("WaitingForDatabase", message))
    }
}

/// Returns the user without the source of its password.
fn wanted_user(resource: &KotobaUser, may_load: bool) -> ManagedUser {
    let spec = &resource.spec;
    let ending = if may_load { "" } else { WITHOUT_LOAD };
    let role_name = |role| match role {
        GrantedRole::Reader => "reader",
        GrantedRole::Editor => "editor",
        GrantedRole::Architect => "architect",
    };
    let grants = spec
        .grants
        .iter()
        .map(|grant| (database_name(&grant.database), role_name(grant.role)));
    let home = spec
        .home_database
        .as_ref()
        .or(spec.grants.first().map(|grant| &grant.database));
    ManagedUser {
        name: resource.target(),
        note: format!("{NOTE}{}", resource.qualified_name()),
        source: String::new(),
        home: home.map(|home| database_name(home).to_owned()),
        grants: grants
            .map(|(database, role)| (database.to_owned(), format!("{role}{ending}")))
            .collect(),
        service_account: spec.service_account.as_ref().map(|account| {
            let namespace = account.namespace.clone().or(resource.namespace()).unwrap_or_default();
            format!("system:serviceaccount:{namespace}:{}", account.name)
        }),
    }
}
