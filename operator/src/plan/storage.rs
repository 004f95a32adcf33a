//! Decides which volumes are to be replaced, for voting members and read replicas alike.
//!
//! Only an edit replaces volumes, and an edit is a difference between the spec and the claim template of the StatefulSet. The
//! claims are marked before that template is replaced. A resource that is created over old disks therefore moves nothing.

use std::collections::BTreeSet;

use crate::observe::{Claim, MoveCause};
use crate::validate::quantity;

/// The size and the class of a volume. Without a class, Kubernetes chooses its default.
#[derive(Clone, Copy, Debug)]
pub(super) struct Storage<'a> {
    pub size: &'a str,
    pub class: Option<&'a str>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct StorageEdit<'a> {
    pub wanted: Storage<'a>,
    /// It equals `wanted` while there is no StatefulSet.
    pub template: Storage<'a>,
    /// Removing one of these classes from the spec changes no volume.
    pub default_classes: &'a BTreeSet<String>,
}

/// A mark that is to be written on a claim, or removed from it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MoveMark {
    pub claim: String,
    pub uid: String,
    pub cause: Option<MoveCause>,
}

impl StorageEdit<'_> {
    /// Returns why a claim is to be replaced.
    pub fn cause(&self, claim: &Claim) -> Option<MoveCause> {
        let class = claim.storage_class.as_deref();
        let is_moved_anyway = claim
            .move_cause
            .is_some_and(|cause| ![MoveCause::Node, MoveCause::Autoscaler].contains(&cause));
        let is_in_wrong_class = match self.wanted.class {
            Some(wanted) => class != Some(wanted) && (self.changes_class() || is_moved_anyway),
            None if self.changes_class() => {
                class == self.template.class && !class.is_some_and(|class| self.default_classes.contains(class))
            }
            None => claim.move_cause == Some(MoveCause::DefaultClass),
        };
        let is_too_large = quantity(&claim.size) > quantity(self.wanted.size) && (self.shrinks() || is_moved_anyway);
        if claim.move_cause == Some(MoveCause::Requested) {
            claim.move_cause
        } else if is_in_wrong_class {
            Some(self.wanted.class.map_or(MoveCause::DefaultClass, |_| MoveCause::Class))
        } else if is_too_large {
            Some(MoveCause::Size)
        } else if claim.move_cause == Some(MoveCause::Autoscaler) {
            // The cluster autoscaler removes its taint after two minutes and tries again later, so a longer move would never end.
            claim.move_cause
        } else if claim.is_stranded {
            // The taint has gone with its node, which may have been deleted as soon as it was drained.
            claim.move_cause.filter(|cause| *cause == MoveCause::Node)
        } else {
            claim.node_removal
        }
    }

    /// Returns none if the claim has the right mark.
    pub fn mark(&self, name: String, claim: &Claim) -> Option<MoveMark> {
        let cause = self.cause(claim);
        (cause != claim.move_cause && !claim.deleting).then(|| MoveMark {
            claim: name,
            uid: claim.uid.clone(),
            cause,
        })
    }

    /// Returns whether the template must be replaced before another claim is created from it.
    pub fn needs_template<'c>(&self, mut claims: impl Iterator<Item = &'c Claim>) -> bool {
        let grows = quantity(self.wanted.size) > quantity(self.template.size);
        self.changes_class() || self.shrinks() || (grows && claims.any(|claim| self.cause(claim).is_some()))
    }

    fn changes_class(&self) -> bool {
        self.wanted.class != self.template.class
    }

    fn shrinks(&self) -> bool {
        quantity(self.wanted.size) < quantity(self.template.size)
    }
}
