//! The conditions BackupFresh and Restorable: by the age of the last success, with the reason of a failure beside it.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::ResourceExt;

use super::due::{self, DAILY};
use super::verdict::Verdict;
use crate::crd::{
    BackupReport, BackupSummary, ConditionStatus, ConditionType, KotobaBackupSchedule, KotobaBackupScheduleStatus,
    condition_of,
};
use crate::observe::Backups;

/// The reason of both conditions where no resource asks for backups or drills.
pub const NOT_CONFIGURED: &str = "NotConfigured";

/// The backups of one database. Those of an earlier cluster of the same name do not count.
pub struct Protection<'a> {
    pub backups: &'a Backups,
    pub cluster_id: Option<&'a str>,
    pub now: Timestamp,
}

impl Protection<'_> {
    pub fn summary(&self) -> BackupSummary {
        let single = self
            .backups
            .single
            .iter()
            .filter_map(|backup| backup.status.as_ref()?.backup.as_ref());
        let scheduled = self
            .statuses()
            .filter_map(|(_, status)| self.own(status.last_backup.as_ref()));
        let drills = self
            .statuses()
            .filter_map(|(_, status)| self.own(status.last_drill.as_ref()));
        let schedules = self.backups.schedules.iter();
        let all = single.filter_map(|report| self.own(Some(report))).chain(scheduled);
        BackupSummary {
            last: all.max_by_key(|report| report.time.0).cloned(),
            due: schedules.clone().filter_map(|schedule| self.backup_due(schedule)).min(),
            last_drill: drills.max_by_key(|report| report.finished_at.0).cloned(),
            drill_due: schedules.filter_map(|schedule| self.drill_due(schedule)).min(),
        }
    }

    pub fn fresh(&self) -> Verdict {
        if let Some(cause) = &self.backups.unreadable {
            return Verdict::unknown(
                "Unreadable",
                format!("KotobaBackups and KotobaBackupSchedules cannot be listed: {cause}"),
            );
        }
        let BackupSummary { last, due, .. } = self.summary();
        let verdict = match &last {
            None if self.backups.schedules.is_empty() && self.backups.single.is_empty() => Verdict::no(
                NOT_CONFIGURED,
                "no KotobaBackupSchedule or KotobaBackup names this cluster",
            ),
            None => Verdict::no("Never", "no backup has been made yet"),
            Some(last) => {
                let newest = format!("the newest backup, {}, is of {}", last.id, last.time.0);
                match due.map_or(last.time.0 + DAILY, |due| due.0) {
                    due if due < self.now => Verdict::no("Stale", format!("a backup is overdue since {due}; {newest}")),
                    _ => Verdict::yes("Fresh", newest),
                }
            }
        };
        let failure = self.failure(|status| status.backup_failure.as_ref());
        match failure.or_else(|| self.failure_of_single(last.as_ref())) {
            Some(failure) => Verdict::new(verdict.status, "Failing", format!("{}; {failure}", verdict.message)),
            None => verdict,
        }
    }

    /// A drill that fails says more than an older one that has passed.
    pub fn restorable(&self) -> Verdict {
        let BackupSummary {
            last_drill, drill_due, ..
        } = self.summary();
        match (
            drill_due,
            self.failure(|status| status.drill_failure.as_ref()),
            last_drill,
        ) {
            (None, ..) => Verdict::unknown(NOT_CONFIGURED, "no KotobaBackupSchedule of this cluster has a drill"),
            (_, Some(failure), _) => Verdict::no("Failing", failure),
            (_, None, None) => Verdict::unknown("Never", "no drill has run yet"),
            (Some(due), None, Some(last)) => {
                let passed = format!(
                    "the backup {} was restored in {} s at {}",
                    last.id, last.seconds, last.finished_at.0
                );
                match due.0 < self.now {
                    true => Verdict::new(
                        ConditionStatus::False,
                        "Stale",
                        format!("a drill is overdue since {}; {passed}", due.0),
                    ),
                    false => Verdict::yes("Restored", passed),
                }
            }
        }
    }

    /// Returns the condition `Archiving` of the schedule that fares worst.
    pub fn archiving(&self) -> Option<Condition> {
        let all = self
            .statuses()
            .filter_map(|(_, status)| condition_of(&status.conditions, ConditionType::Archiving));
        all.min_by_key(|condition| (condition.reason == "Suspended", condition.status == "True"))
            .cloned()
    }

    /// A `KotobaBackup` that fails counts until it is deleted, or until a later backup succeeds.
    fn failure_of_single(&self, last: Option<&BackupReport>) -> Option<String> {
        self.backups.single.iter().find_map(|backup| {
            let ready = condition_of(&backup.status.as_ref()?.conditions, ConditionType::Ready)?;
            let is_newer = backup.creation_timestamp().as_ref() > last.map(|last| &last.time);
            let fails = ["Failing", "Failed", super::REFUSED].contains(&ready.reason.as_str());
            (is_newer && fails).then(|| format!("the KotobaBackup {} fails: {}", backup.name_any(), ready.message))
        })
    }

    fn statuses(&self) -> impl Iterator<Item = (&KotobaBackupSchedule, &KotobaBackupScheduleStatus)> {
        self.backups
            .schedules
            .iter()
            .filter_map(|schedule| Some((schedule, schedule.status.as_ref()?)))
    }

    fn own<'r>(&self, report: Option<&'r BackupReport>) -> Option<&'r BackupReport> {
        report.filter(|report| Some(report.cluster_id.as_str()) == self.cluster_id)
    }

    fn failure(&self, of: fn(&KotobaBackupScheduleStatus) -> Option<&String>) -> Option<String> {
        self.statuses()
            .find_map(|(schedule, status)| Some(format!("the schedule {} fails: {}", schedule.name_any(), of(status)?)))
    }

    /// Before its first success a schedule counts from its creation.
    fn backup_due(&self, schedule: &KotobaBackupSchedule) -> Option<Time> {
        let last = self.own(schedule.status.as_ref().and_then(|status| status.last_backup.as_ref()));
        let since = last
            .map(|report| report.time.clone())
            .or(schedule.creation_timestamp())?;
        match schedule.spec.max_age_hours {
            Some(hours) => since
                .0
                .checked_add(SignedDuration::from_hours(hours.into()))
                .ok()
                .map(Time),
            None => due::after(since.0, &schedule.spec.schedule, schedule.spec.time_zone.as_deref()).map(Time),
        }
    }

    fn drill_due(&self, schedule: &KotobaBackupSchedule) -> Option<Time> {
        let last = self.own(schedule.status.as_ref().and_then(|status| status.last_drill.as_ref()));
        let since = last
            .map(|report| report.finished_at.clone())
            .or(schedule.creation_timestamp())?;
        due::after(
            since.0,
            &schedule.spec.drill.as_ref()?.schedule,
            schedule.spec.time_zone.as_deref(),
        )
        .map(Time)
    }
}
