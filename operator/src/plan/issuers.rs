//! Brings the issuers of tokens to what the spec says. The operator removes only issuers that have its note.

use std::collections::BTreeSet;

use kotoba_proto::SERVICE_ACCOUNT_ISSUER;
use kotoba_proto::v1::{GroupRole, Issuer, IssuerOptions, ListedIssuer, SetIssuerRequest};

use super::sure_catalogue;
use crate::crd::{ConditionType, TokenIssuer, condition_of};
use crate::names::OPERATOR;
use crate::observe::{KubernetesIssuer, Observed};
use crate::validate::ValidatedCluster;

const DEFAULT_GROUPS_CLAIM: &str = "groups";

#[derive(Clone, Debug, Default, PartialEq)]
pub struct IssuerPlan {
    pub set: Vec<(SetIssuerRequest, Option<IssuerOptions>)>,
    pub remove: Vec<String>,
    /// The issuers that shall have a job. If this is none, the jobs stay as they are.
    pub jobs: Option<Vec<TokenIssuer>>,
    /// Something is under way that no watch reports.
    pub is_waiting: bool,
}

/// `is_held` tells that nothing may change, for example because a backup is being restored.
pub(super) fn plan(cluster: &ValidatedCluster, observed: &Observed, is_held: bool) -> IssuerPlan {
    let mut plan = IssuerPlan::default();
    if is_held || cluster.suspend {
        plan.jobs = (!is_held).then(Vec::new);
        return plan;
    }
    let listed = sure_catalogue(cluster, observed).and(observed.issuers.listed.as_ref());
    let Some(Ok(listed)) = listed else {
        plan.is_waiting = listed.is_none() && cluster.security.accepts_tokens();
        // An older image has no issuers.
        plan.jobs = listed.map(|_| Vec::new());
        return plan;
    };
    let mut jobs = Vec::new();
    for issuer in cluster.security.issuers() {
        let present = listed_issuer(listed, &issuer.name);
        let options = IssuerOptions {
            user_claim: issuer.user_claim.clone(),
            keys_url: issuer.keys_url.clone(),
        };
        let options = Some(options).filter(|options| *options != IssuerOptions::default());
        plan.set_unless_equal(of_spec(issuer), options, None, present);
        plan.is_waiting |= present.is_none_or(|present| present.key_count == 0);
        let has_certificate = observed.secrets.own(&cluster.name.issuer_job(&issuer.name)).is_some();
        jobs.extend((present.is_some() && has_certificate).then(|| issuer.clone()));
    }
    plan.jobs = Some(jobs);
    if let Some(Ok(kubernetes)) = &observed.issuers.kubernetes {
        let present = listed_issuer(listed, SERVICE_ACCOUNT_ISSUER);
        plan.set_unless_equal(
            of_kubernetes(cluster, kubernetes),
            None,
            Some(&kubernetes.keys),
            present,
        );
    }
    let is_wanted = |name: &str| match name {
        SERVICE_ACCOUNT_ISSUER => cluster.security.accepts_service_accounts(),
        _ => cluster.security.issuers().iter().any(|issuer| issuer.name == name),
    };
    let issuers = listed.iter().filter_map(|listed| listed.issuer.as_ref());
    let unwanted = issuers.filter(|issuer| issuer.note.starts_with(OPERATOR) && !is_wanted(&issuer.name));
    plan.remove = unwanted.map(|issuer| issuer.name.clone()).collect();
    // Each look at the issuers is an entry in the database's log, so a fault that may last is looked at rarely.
    let before = condition_of(&observed.recorded.conditions, ConditionType::TokensAccepted);
    let has_fault = before.is_some_and(|before| before.status == "False" && before.reason != "Pending");
    plan.is_waiting = (plan.is_waiting || plan.has_changes()) && !has_fault;
    plan
}

pub fn listed_issuer<'a>(listed: &'a [ListedIssuer], name: &str) -> Option<&'a ListedIssuer> {
    let has_name = |listed: &&ListedIssuer| listed.issuer.as_ref().is_some_and(|issuer| issuer.name == name);
    listed.iter().find(has_name)
}

impl IssuerPlan {
    pub fn has_changes(&self) -> bool {
        !self.set.is_empty() || !self.remove.is_empty()
    }

    /// The bindings of subjects belong to the users, so they stay while the same subjects are meant.
    fn set_unless_equal(
        &mut self,
        mut wanted: Issuer,
        options: Option<IssuerOptions>,
        keys: Option<&String>,
        present: Option<&ListedIssuer>,
    ) {
        let has_options = present.is_some_and(|present| present.options == options);
        let user_claim =
            |options: Option<&IssuerOptions>| options.map(|own| own.user_claim.clone()).unwrap_or_default();
        let has_claim =
            present.is_some_and(|present| user_claim(present.options.as_ref()) == user_claim(options.as_ref()));
        let present = present.and_then(|present| present.issuer.as_ref());
        let keeps_subjects = |present: &&Issuer| present.url == wanted.url && has_claim;
        wanted.bindings = present
            .filter(keeps_subjects)
            .map(|present| present.bindings.clone())
            .unwrap_or_default();
        if present != Some(&wanted) || !has_options {
            let settings = SetIssuerRequest {
                issuer: Some(wanted),
                keys: keys.cloned(),
            };
            self.set.push((settings, options));
        }
    }
}

fn of_spec(issuer: &TokenIssuer) -> Issuer {
    // The database lists them in this order.
    let mappings = BTreeSet::from_iter(issuer.mappings.iter().map(|one| (one.group.clone(), one.role.clone())));
    Issuer {
        name: issuer.name.clone(),
        url: issuer.url.clone(),
        audience: issuer.audience.clone(),
        groups_claim: issuer
            .groups_claim
            .as_deref()
            .unwrap_or(DEFAULT_GROUPS_CLAIM)
            .to_owned(),
        mappings: mappings
            .into_iter()
            .map(|(group, role)| GroupRole { group, role })
            .collect(),
        bindings: Vec::new(),
        note: OPERATOR.to_owned(),
    }
}

/// The note tells which keys the database has.
fn of_kubernetes(cluster: &ValidatedCluster, kubernetes: &KubernetesIssuer) -> Issuer {
    Issuer {
        name: SERVICE_ACCOUNT_ISSUER.to_owned(),
        url: kubernetes.url.clone(),
        audience: cluster.name.audience(),
        groups_claim: DEFAULT_GROUPS_CLAIM.to_owned(),
        note: format!("{OPERATOR}/{}", blake3::hash(kubernetes.keys.as_bytes())),
        ..Issuer::default()
    }
}
