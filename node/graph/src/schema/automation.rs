//! The jobs and triggers of a database. They are stored with its schema from format level 4 on.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Rule, Schema, State};
use crate::value::Properties;

pub const MAX_JOBS: usize = 32;
pub const MAX_TRIGGERS: usize = 32;

/// The statements that a database runs by itself, by their names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Automation {
    pub jobs: BTreeMap<String, Job>,
    pub triggers: BTreeMap<String, Trigger>,
}

/// The text of a statement with its parameters.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredStatement {
    pub text: String,
    /// The parameters are encoded, so that a schema equals itself even if one of them is NaN.
    parameters: Vec<u8>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Job {
    /// A random number, which tells a job from an earlier one with the same name.
    pub id: u64,
    /// The number of the key that holds the job's last due time. No other job of the database has it.
    pub place: u8,
    pub statement: StoredStatement,
    /// The seconds between two runs. A job without a rate runs once.
    pub rate_s: Option<u32>,
    pub ends_on_error: bool,
    /// The user whose rights the job needs. A job without an owner belongs to its database.
    pub owner: Option<String>,
    /// The job has come from a backup, a copy or another cluster, and has not run here. Its last due time is unknown, and its
    /// owner may not exist yet.
    pub is_inherited: bool,
    pub end: Option<JobEnd>,
}

/// The reason why a job does not run again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JobEnd {
    Done,
    Failed(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trigger {
    /// A random number, which tells a trigger from an earlier one with the same name.
    pub id: u64,
    pub statement: StoredStatement,
    /// This is none if the selector has named no phase.
    pub named_phase: Option<Phase>,
    pub is_paused: bool,
}

/// The time at which a trigger runs, relative to the commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Phase {
    Before,
    After,
    AfterAsync,
}

impl Phase {
    pub const ALL: [Phase; 3] = [Phase::Before, Phase::After, Phase::AfterAsync];

    pub fn name(self) -> &'static str {
        match self {
            Phase::Before => "before",
            Phase::After => "after",
            Phase::AfterAsync => "afterAsync",
        }
    }
}

impl Trigger {
    pub fn phase(&self) -> Phase {
        self.named_phase.unwrap_or(Phase::Before)
    }
}

impl StoredStatement {
    pub fn new(text: &str, parameters: &Properties) -> Self {
        StoredStatement {
            text: text.to_owned(),
            parameters: postcard::to_allocvec(parameters).expect("a vector takes every byte"),
        }
    }

    /// Damaged parameters count as missing ones, which the statement then names in its error.
    pub fn parameters(&self) -> Properties {
        postcard::from_bytes(&self.parameters).unwrap_or_default()
    }

    pub fn parameter_bytes(&self) -> usize {
        self.parameters.len()
    }
}

impl Automation {
    pub fn is_empty(&self) -> bool {
        self.jobs.is_empty() && self.triggers.is_empty()
    }

    /// Returns the triggers that are not paused, in the order of their names.
    pub fn active_triggers(&self) -> impl Iterator<Item = (&String, &Trigger)> {
        self.triggers.iter().filter(|(_, trigger)| !trigger.is_paused)
    }

    /// Adds a job at a free place, or replaces the job with this name. Returns false if all places have jobs that still run.
    pub fn add_job(&mut self, name: &str, job: Job) -> bool {
        self.jobs.remove(name);
        if self.jobs.len() >= MAX_JOBS {
            let ended = self.jobs.iter().find(|(_, other)| other.end.is_some());
            let Some(ended) = ended.map(|(name, _)| name.clone()) else {
                return false;
            };
            self.jobs.remove(&ended);
        }
        let is_free = |place: &u8| self.jobs.values().all(|other| other.place != *place);
        let place = (0..u8::MAX).find(is_free).expect("there are fewer jobs than places");
        self.jobs.insert(name.to_owned(), Job { place, ..job });
        true
    }

    /// Returns what another database takes over. Its jobs keep their owners, and run only if these may write there.
    pub(super) fn inherited(&self) -> Automation {
        let mut inherited = self.clone();
        for job in inherited.jobs.values_mut() {
            job.is_inherited = true;
        }
        inherited
    }
}

impl Rule {
    /// Returns the milliseconds after which the entities of this index expire.
    pub fn expires_after_ms(&self) -> Option<u64> {
        self.definition.kind.expires_after_ms().filter(|_| self.is_enforced())
    }
}

impl Schema {
    /// A change is a new version, whose fence stops the writers that have the old jobs and triggers.
    pub fn set_automation(&mut self, automation: Automation) {
        if self.automation != automation {
            self.automation = automation;
            self.version += 1;
        }
    }

    /// Returns the indexes that have the option `expireAfter`, including those that are being built.
    pub fn expiring_indexes(&self) -> impl Iterator<Item = &Rule> {
        self.rules.iter().filter(|rule| rule.expires_after_ms().is_some())
    }

    /// Returns whether the database would change by itself.
    pub fn has_scheduled_work(&self) -> bool {
        self.automation.jobs.values().any(|job| job.end.is_none()) || self.expiring_indexes().next().is_some()
    }

    /// Returns whether the releases before format level 4 cannot use this schema.
    pub fn needs_level_4(&self) -> bool {
        let has_new_analyzer = |rule: &Rule| rule.definition.analyzer_of_level_4().is_some();
        self.options != Default::default()
            || !self.automation.is_empty()
            || self.has_scheduled_work()
            || self.rules.iter().any(has_new_analyzer)
    }

    /// Returns whether the releases before format level 5 cannot read this schema.
    pub fn needs_level_5(&self) -> bool {
        self.rules.iter().any(|rule| rule.definition.kind.has_strict_expiry())
    }

    /// Returns whether an index may delete its expired entities.
    pub fn is_expiring(&self, index: u32) -> bool {
        let is_online = |rule: &Rule| rule.expires_after_ms().is_some() && rule.state == State::Online;
        !self.options.are_jobs_off && self.rule(index).is_some_and(is_online)
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Definition, Kind};
    use super::*;
    use crate::value::Value;

    fn job() -> Job {
        Job {
            id: 7,
            place: 0,
            statement: StoredStatement::new("J", &[("p".to_owned(), Value::Integer(1))].into()),
            rate_s: Some(60),
            ends_on_error: true,
            owner: Some("u".to_owned()),
            is_inherited: false,
            end: None,
        }
    }

    fn automated() -> Schema {
        let trigger = Trigger {
            id: 8,
            statement: StoredStatement::new("T", &Properties::new()),
            named_phase: Some(Phase::After),
            is_paused: false,
        };
        let mut schema = Schema::default();
        schema.set_automation(Automation {
            jobs: [("j".to_owned(), job())].into(),
            triggers: [("t".to_owned(), trigger)].into(),
        });
        schema
    }

    fn expiring(after_ms: u64) -> Definition {
        Definition {
            kind: Kind::Expiring { after_ms },
            of_edges: false,
            label: "L".to_owned(),
            properties: vec!["p".to_owned()],
        }
    }

    #[test]
    fn the_form_is_frozen() {
        let rules_and_options = [3, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
        let jobs = [
            1, 1, b'j', 7, 0, 1, b'J', 5, 1, 1, b'p', 2, 2, 1, 60, 1, 1, 1, b'u', 0, 0,
        ];
        let triggers = [1, 1, b't', 8, 1, b'T', 1, 0, 1, 1, 0];
        let bytes = [&rules_and_options[..], &jobs, &triggers].concat();
        assert_eq!(automated().encode(), bytes);
        assert_eq!(Schema::decode(&bytes, &[]).unwrap(), automated());
        assert_eq!(postcard::to_allocvec(&expiring(5).kind).unwrap(), [9, 5]);
    }

    #[test]
    fn a_restore_keeps_triggers_and_pauses_jobs_and_expiry() {
        let restored = automated().for_followers().unbuilt().unwrap();
        assert_eq!(restored.automation.triggers, automated().automation.triggers);
        let job = &restored.automation.jobs["j"];
        assert!(restored.options.are_jobs_off && job.is_inherited);
        assert_eq!(job.owner.as_deref(), Some("u"));

        let mut schema = Schema::default();
        assert!(!schema.for_followers().unbuilt().unwrap().options.are_jobs_off);
        schema.create(None, &expiring(5)).unwrap();
        assert!(schema.needs_level_4() && !schema.for_followers().options.are_jobs_off);
        assert!(schema.for_followers().unbuilt().unwrap().options.are_jobs_off);
    }

    #[test]
    fn a_property_has_only_one_range_index_whatever_its_expiry() {
        let mut schema = Schema::default();
        schema.create(None, &expiring(5)).unwrap();
        let plain = Definition {
            kind: Kind::Range,
            ..expiring(0)
        };
        assert!(schema.create(None, &expiring(6)).is_err());
        assert!(schema.create(None, &plain).is_err());
    }

    #[test]
    fn jobs_have_different_places_and_only_an_ended_one_makes_room() {
        let mut automation = Automation::default();
        for number in 0..MAX_JOBS {
            assert!(automation.add_job(&number.to_string(), job()));
        }
        assert!(!automation.add_job("more", job()));
        assert!(automation.add_job("3", job()));
        automation.jobs.get_mut("5").unwrap().end = Some(JobEnd::Done);
        assert!(automation.add_job("more", job()));
        let mut places = Vec::from_iter(automation.jobs.values().map(|job| usize::from(job.place)));
        places.sort_unstable();
        assert_eq!(places, Vec::from_iter(0..MAX_JOBS));
        assert!(!automation.jobs.contains_key("5"));
    }
}
