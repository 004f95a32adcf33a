//! `kubectl kotoba explain`: why a cluster waits, and what to do, in sentences.
//!
//! The status is only as current as the operator's last pass, so it is held against the pods and the operator's lease. Events are
//! not repeated: their advice may be obsolete, and the conditions have whatever is still true.

mod advice;
mod live;
mod operator;

use std::collections::BTreeSet;

use kotoba_operator::crd::{
    BlockedBy, ConditionStatus, ConditionType, KotobaCluster, KotobaClusterStatus, NOT_OBSERVED, OperationType,
    condition_of, truth_of,
};
use kotoba_operator::plan::Predicate;
use kotoba_operator::reclaim::wants_deletion;
use kotoba_operator::status::{NOT_CONFIGURED, OPEN_ON_REQUEST, REFUSED, SHARED_NODE, TOO_FEW_COPIES};

use self::live::Live;
use self::operator::Operator;
use crate::error::Error;
use crate::output::{Record, word};
use crate::resource::Kubernetes;
use crate::{rescue, show};

/// What the operator writes as predicate where the database refused a step, or did not answer.
const STEP_FAILED: &str = "StepFailed";
/// What it gives as the reason of Progressing where nothing has moved for too long.
const STALLED: &str = "Stalled";
/// And as that of Available before there is a database.
const BOOTSTRAPPING: &str = "Bootstrapping";

/// And as that of BackupFresh where a run fails, although the last backup may still be fresh.
const FAILING: &str = "Failing";
/// The reason of Stalled where the disks of a majority are lost.
const MAJORITY_LOST: &str = "MajorityLost";
/// The reasons of Available where some group has no majority.
const WITHOUT_MAJORITY: [&str; 3] = ["NoQuorum", "WaitingForQuorum", "PartitionsLeaderless"];
/// The reason of Available where the members work and their pods are not ready.
const NO_ENDPOINTS: &str = "NoEndpoints";
/// These conditions are about other objects than the voting members, and have reasons that only sound like rules of the plan.
const OF_OTHER_OBJECTS: [ConditionType; 3] = [
    ConditionType::ReadReplicasReady,
    ConditionType::Following,
    ConditionType::Archiving,
];

/// One thing that is so, and what a person does about it; nothing where waiting is all.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub says: String,
    pub to_do: Option<String>,
}

/// Reads a cluster, its pods and the lease of its operator, and explains them.
pub(crate) async fn cluster(kubernetes: &Kubernetes, name: &str) -> Result<Vec<Finding>, Error> {
    let read = Live::read(kubernetes, name).await;
    // A user who may not read claims still gets the other findings.
    if !rescue::is_unfinished(kubernetes, name).await.unwrap_or(false) {
        return read.map(|(cluster, live)| explain(&cluster, &live));
    }
    let to_do = format!("unless the command still runs, resume it with `kubectl kotoba rescue {name} --yes`");
    let mut findings = vec![Finding::new(
        "A rescue has begun, and is not finished.".to_owned(),
        &to_do,
    )];
    // The rescue itself suspends and deletes the old cluster.
    if let Some((cluster, live)) = read.ok().filter(|(cluster, _)| !cluster.spec.suspend) {
        findings.extend(explain(&cluster, &live));
    }
    Ok(findings)
}

/// Reads a cluster in order to show its status. What that says of the present is withdrawn if it is out of date.
pub(crate) async fn checked_cluster(kubernetes: &Kubernetes, name: &str) -> Result<KotobaCluster, Error> {
    let (mut cluster, live) = Live::read(kubernetes, name).await?;
    if let Some(cause) = live.outdates(&cluster) {
        eprintln!("The status is out of date, because {cause}. `kubectl kotoba explain {name}` says more.");
        let ready_pods = live.ready_members(&cluster);
        show::withdraw_status(&mut cluster, &cause, ready_pods);
    }
    Ok(cluster)
}

impl Finding {
    pub fn record(&self) -> Record {
        Record::default()
            .field("says", self.says.as_str())
            .field("to_do", self.to_do.clone())
    }

    fn new(says: String, to_do: &str) -> Self {
        Finding {
            says,
            to_do: (!to_do.is_empty()).then(|| to_do.to_owned()),
        }
    }
}

/// Everything that is to be said, the most pressing first.
fn explain(cluster: &KotobaCluster, live: &Live) -> Vec<Finding> {
    let mut findings = Vec::new();
    if cluster.metadata.deletion_timestamp.is_some() {
        findings.push(deleting(cluster));
    }
    let to_do = match live.operator {
        Operator::Working => advice::OPERATOR_LOG,
        Operator::Absent(_) | Operator::Unchecked(_) => advice::OPERATOR,
    };
    let status = cluster.status.as_ref();
    let status = status.filter(|status| status.observed_generation != Some(NOT_OBSERVED));
    match (status, live.outdates(cluster)) {
        (None, cause) => {
            let cause = cause.map_or(String::new(), |cause| format!(": {cause}"));
            findings.push(Finding::new(format!("No operator has looked at it yet{cause}."), to_do));
        }
        (Some(status), Some(cause)) => findings.push(out_of_date(status, &cause, to_do)),
        (Some(status), None) => findings.extend(of_status(status)),
    }
    findings.extend(live.of_pods(cluster));
    let unchecked = live.unchecked();
    if findings.is_empty() {
        let says = if unchecked.is_empty() {
            "It is fine: the cluster is ready, no operation is in progress, and nothing is waiting."
        } else {
            "It is fine as far as could be checked: the status says that the cluster is ready and nothing is waiting."
        };
        findings.push(Finding::new(says.to_owned(), ""));
    }
    findings.extend(unchecked);
    say_once(&mut findings);
    findings
}

/// The messages of such a status are left out, because they give orders that may no longer apply.
fn out_of_date(status: &KotobaClusterStatus, cause: &str, to_do: &str) -> Finding {
    let ready = condition_of(&status.conditions, ConditionType::Ready);
    let last = ready.map_or(String::new(), |ready| {
        format!(" It last said that Ready was {} ({}).", ready.status, ready.reason)
    });
    Finding::new(format!("Its status is out of date, because {cause}.{last}"), to_do)
}

/// Several conditions may be false for one reason. What to do about it is said where it is told first.
fn say_once(findings: &mut [Finding]) {
    let mut said = BTreeSet::new();
    for finding in findings {
        finding.to_do.take_if(|to_do| !said.insert(to_do.clone()));
    }
}

fn of_status(status: &KotobaClusterStatus) -> Vec<Finding> {
    let status = &of_last_generation(status);
    if let Some(finding) = overriding(status) {
        return vec![finding];
    }
    let mut findings = Vec::from_iter(operation(status));
    let types = ConditionType::ALL
        .into_iter()
        .filter(|type_| *type_ != ConditionType::Stalled);
    findings.extend(types.filter_map(|type_| condition(status, type_)));
    findings.extend(stalled(status, &findings));
    findings.extend(unknown(status));
    findings.extend(partitions(status));
    findings.extend(connection_map(status));
    findings
}

/// While the spec is invalid, the operator keeps what it said of an earlier one.
fn of_last_generation(status: &KotobaClusterStatus) -> KotobaClusterStatus {
    let mut status = status.clone();
    let (generation, count) = (status.observed_generation, status.conditions.len());
    (status.conditions).retain(|one| one.observed_generation.is_none() || one.observed_generation == generation);
    if status.conditions.len() < count {
        status.operation = None;
        status.partitions = None;
    }
    status
}

/// Returns the one finding of a state in which the advice of all other conditions does not apply.
fn overriding(status: &KotobaClusterStatus) -> Option<Finding> {
    let with_reason = |type_, reason: &str| condition_of(&status.conditions, type_).filter(|one| one.reason == reason);
    if let Some(lost) = with_reason(ConditionType::Stalled, MAJORITY_LOST) {
        return Some(Finding::new(format!("It has lost its majority: {}", lost.message), ""));
    }
    let suspended = with_reason(ConditionType::Ready, Predicate::Suspended.as_str())?;
    let says = format!("It is suspended, as its spec asks: {}", suspended.message);
    Some(Finding::new(says, ""))
}

/// A member can be replaced only with a majority, and only once.
fn advice_on_rule(status: &KotobaClusterStatus, rule: Predicate) -> &'static str {
    let available = condition_of(&status.conditions, ConditionType::Available);
    let lacks_majority = available.is_some_and(|one| WITHOUT_MAJORITY.contains(&one.reason.as_str()));
    let operation = status.operation.as_ref();
    let is_replacing = operation.is_some_and(|operation| operation.type_ == OperationType::Replace);
    if rule == Predicate::LostVolume && lacks_majority {
        advice::on_predicate(Predicate::NoQuorum).to_do
    } else if rule == Predicate::LostVolume && is_replacing {
        advice::WAIT
    } else {
        advice::on_predicate(rule).to_do
    }
}

fn connection_map(status: &KotobaClusterStatus) -> Option<Finding> {
    let says = "Its addresses are in no ConfigMap, because the one with its name and the ending -connection belongs to \
                something else.";
    let connection = status.connection.as_ref()?;
    (connection.config_map.is_none()).then(|| Finding::new(says.to_owned(), "delete or rename that ConfigMap"))
}

/// Returns the message of `Stalled` where it names a cause that no other finding has. Mostly it repeats one of them.
fn stalled(status: &KotobaClusterStatus, findings: &[Finding]) -> Option<Finding> {
    let written = status
        .conditions
        .iter()
        .find(|one| one.type_ == ConditionType::Stalled.as_str())?;
    let is_told = findings.iter().any(|finding| finding.says.contains(&written.message));
    let refers_to_this_command = written.message.contains("kubectl kotoba explain");
    let says = format!("It is stuck ({}): {}", written.reason, written.message);
    let is_stalled = truth_of(&status.conditions, ConditionType::Stalled) == ConditionStatus::True;
    (is_stalled && !is_told && !refers_to_this_command).then(|| Finding::new(says, ""))
}

fn deleting(cluster: &KotobaCluster) -> Finding {
    let finalizers = cluster.metadata.finalizers.clone().unwrap_or_default();
    let says = match finalizers.is_empty() {
        true if wants_deletion(cluster) => {
            "It is being deleted, and the operator deletes its disks when it is gone.".to_owned()
        }
        true => "It is being deleted. Its disks stay.".to_owned(),
        false => format!("It is being deleted, and that waits for {}.", finalizers.join(", ")),
    };
    Finding::new(says, "")
}

fn operation(status: &KotobaClusterStatus) -> Option<Finding> {
    let operation = status.operation.as_ref()?;
    let done = operation.progress.map_or(String::new(), |progress| {
        format!(", {} of {} done", progress.done, progress.total)
    });
    let under_way = format!("{} is under way, at {}{done}", word(&operation.type_), operation.phase);
    Some(match &operation.blocked_by {
        Some(blocked) => blocked_operation(status, &under_way, blocked),
        None => Finding::new(format!("{under_way}; it waits for nobody."), ""),
    })
}

fn blocked_operation(status: &KotobaClusterStatus, under_way: &str, blocked: &BlockedBy) -> Finding {
    if blocked.predicate == STEP_FAILED {
        let says = format!(
            "{under_way}; its last step failed, and is tried again: {}",
            blocked.message
        );
        return Finding::new(says, advice::STEP_FAILED);
    }
    match predicate(&blocked.predicate) {
        Some(rule) => {
            let because = advice::on_predicate(rule).because;
            let says = format!("{under_way}; it waits, because {because}: {}", blocked.message);
            Finding::new(says, advice_on_rule(status, rule))
        }
        None => Finding::new(
            format!("{under_way}; it waits for {}: {}", blocked.predicate, blocked.message),
            "",
        ),
    }
}

/// The rule of that name; none where the operator is newer than this plugin, or names no rule.
fn predicate(name: &str) -> Option<Predicate> {
    Predicate::ALL.into_iter().find(|one| one.as_str() == name)
}

/// What a condition says, unless it is unknown, or says what one wants to hear.
fn condition(status: &KotobaClusterStatus, type_: ConditionType) -> Option<Finding> {
    let written = status.conditions.iter().find(|one| one.type_ == type_.as_str())?;
    let known = advice::on_condition(type_);
    let truth = truth_of(&status.conditions, type_);
    let is_stalled = type_ == ConditionType::Progressing && written.reason == STALLED;
    let told = type_ == ConditionType::Progressing && status.operation.is_some() && !is_stalled;
    let says = match truth {
        ConditionStatus::Unknown => return None,
        ConditionStatus::True => "It is",
        ConditionStatus::False => "It is not",
    };
    let says = format!("{says} {} ({}): {}", known.question, written.reason, written.message);
    let rule = predicate(&written.reason).filter(|_| !OF_OTHER_OBJECTS.contains(&type_));
    let to_do = match (written.reason.as_str(), rule) {
        (REFUSED, _) => advice::REFUSED,
        (STALLED, _) => advice::STALLED,
        (NO_ENDPOINTS, _) => advice::LOOK_AT_PODS,
        // The messages of `TooFewCopies` and `SharedNode` say what to do.
        (BOOTSTRAPPING | SHARED_NODE | TOO_FEW_COPIES, _) => advice::WAIT,
        (_, Some(rule)) => advice_on_rule(status, rule),
        (_, None) => known.to_do,
    };
    let is_bad = truth != known.good || written.reason == FAILING;
    let is_chosen = [NOT_CONFIGURED, OPEN_ON_REQUEST].contains(&written.reason.as_str());
    (is_bad && !told && !is_chosen).then(|| Finding::new(says, to_do))
}

/// The questions that no member could answer, one sentence for all that have the same cause.
fn unknown(status: &KotobaClusterStatus) -> Vec<Finding> {
    let mut causes: Vec<(&str, Vec<&str>)> = Vec::new();
    for type_ in ConditionType::ALL {
        let written = status.conditions.iter().find(|one| one.type_ == type_.as_str());
        let Some(written) = written.filter(|written| {
            written.reason != NOT_CONFIGURED && truth_of(&status.conditions, type_) == ConditionStatus::Unknown
        }) else {
            continue;
        };
        let question = advice::on_condition(type_).question;
        match causes.iter_mut().find(|(cause, _)| *cause == written.message) {
            Some((_, questions)) => questions.push(question),
            None => causes.push((&written.message, vec![question])),
        }
    }
    let says = |(cause, questions): (&str, Vec<&str>)| {
        let questions = questions.join(", or ");
        Finding::new(format!("It is not known whether it is {questions}: {cause}"), "")
    };
    causes.into_iter().map(says).collect()
}

fn partitions(status: &KotobaClusterStatus) -> Option<Finding> {
    let partitions = status
        .partitions
        .as_ref()
        .filter(|partitions| partitions.no_leader > 0)?;
    let says = format!(
        "{} of {} partitions have no leader: their part of the graph can be neither read nor written.",
        partitions.no_leader, partitions.total
    );
    Some(Finding::new(says, advice::NO_LEADER))
}

#[cfg(test)]
mod tests;
