//! What differs from one installation of the operator to another.

/// The Kubernetes that the operator works on, as far as it is told.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Platform {
    /// The operator's own namespace, where it runs in one: from there it calls the members.
    pub namespace: Option<String>,
    /// Admission gives pods their user and group, and refuses others, as on OpenShift.
    pub assigns_users: bool,
    /// The operator has no right to read Kubernetes nodes.
    pub hides_nodes: bool,
}
