//! What Kubernetes refuses does not end a pass: the rest is applied, and the status tells it. Only steps that need what was refused
//! wait.

use super::Error;
use crate::observe::Observed;
use crate::plan::Step;

/// What Kubernetes did not take in a pass.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Refusals {
    /// In its words, each with the object that it is about.
    pub told: Vec<String>,
    /// A claim does not say which disk is behind it, or that it is to be replaced.
    pub of_marks: bool,
    /// A pod that is made now would not be as it is wanted, or would not be made at all.
    pub of_pods: bool,
}

impl Refusals {
    /// Notes a refusal; gives what was applied where there is none. Any other failure ends the pass.
    pub fn note<T>(&mut self, applied: Result<T, Error>) -> Result<Option<T>, Error> {
        match applied {
            Ok(applied) => Ok(Some(applied)),
            Err(error) => match error.refusal() {
                Some(refusal) => {
                    self.told.push(refusal);
                    Ok(None)
                }
                None => Err(error),
            },
        }
    }

    /// Whether a step can be done all the same. A pod that runs is not given up for one that may never come, because its
    /// member may vote and hold copies although it is not ready.
    pub fn allow(&self, step: &Step, observed: &Observed) -> bool {
        match step {
            // A disk becomes a member's only behind a note of it on its claim.
            Step::Bootstrap(_) | Step::Join(_) => !self.of_marks,
            Step::DeletePod(step) => !self.of_pods || observed.pod(step.slot).is_none_or(|pod| !pod.running),
            Step::RecreateStatefulSet(_) => !self.of_pods && !self.of_marks,
            Step::Rebalance { .. }
            | Step::Scale(_)
            | Step::OrderRegions(_)
            | Step::Drain(_)
            | Step::CancelDrain(_)
            | Step::Remove(_)
            | Step::DeleteClaim(_)
            | Step::ResizePod(_) => true,
        }
    }
}
