//! An answer on its way to a condition: status, reason and message, before it has a time.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::Timestamp;

use crate::crd::{ConditionStatus, ConditionType};

/// One answer, before it becomes a condition.
#[derive(Clone, Debug, PartialEq)]
pub struct Verdict {
    pub status: ConditionStatus,
    pub reason: &'static str,
    pub message: String,
}

impl Verdict {
    pub fn new(status: ConditionStatus, reason: &'static str, message: impl Into<String>) -> Self {
        Verdict {
            status,
            reason,
            message: message.into(),
        }
    }

    pub fn yes(reason: &'static str, message: impl Into<String>) -> Self {
        Self::new(ConditionStatus::True, reason, message)
    }

    pub fn no(reason: &'static str, message: impl Into<String>) -> Self {
        Self::new(ConditionStatus::False, reason, message)
    }

    pub(super) fn unknown(reason: &'static str, message: impl Into<String>) -> Self {
        Self::new(ConditionStatus::Unknown, reason, message)
    }

    pub(super) fn not_initialized() -> Self {
        Self::unknown("NotInitialized", "the database is not initialized yet")
    }

    pub(super) fn unreachable() -> Self {
        Self::unknown("Unreachable", "the database did not answer")
    }

    pub fn into_condition(self, type_: ConditionType, generation: i64) -> Condition {
        self.into_condition_named(type_.as_str(), generation)
    }

    pub fn into_condition_named(self, type_: &str, generation: i64) -> Condition {
        Condition {
            type_: type_.to_owned(),
            status: self.status.as_str().to_owned(),
            reason: self.reason.to_owned(),
            message: self.message,
            observed_generation: Some(generation),
            // Replaced by `set_conditions`, which knows what was there before.
            last_transition_time: Time(Timestamp::UNIX_EPOCH),
        }
    }
}
