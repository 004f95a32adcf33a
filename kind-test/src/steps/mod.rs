//! The steps of a run, in the order in which they start.
//!
//! A step on the main cluster depends on what the earlier ones have left. A step with its own cluster depends only on the CRDs.

mod absence;
mod backup;
mod connect;
mod console;
mod create;
mod cypher;
mod dependency;
mod faults;
pub mod install;
mod level_4;
mod life;
mod load;
mod neighbour;
mod new_features;
mod node_loss;
mod operator;
mod placed;
mod plugin;
mod refusals;
pub mod removal;
mod reverse;
mod roll;
mod scale;
mod secure;
mod statements;
mod suspension;
mod upgrade;
mod volumes;

use std::time::Duration;

use anyhow::{Context, Result};
use futures::future::BoxFuture;

use crate::args::RunArgs;
use crate::trial::Trial;

/// One named part of the run.
pub struct Step {
    pub name: &'static str,
    /// What it does, for the person who watches.
    pub about: &'static str,
    pub limit: Duration,
    pub run: for<'a> fn(&'a mut Trial) -> BoxFuture<'a, Result<()>>,
    pub phase: Phase,
    /// The step uses neither the main cluster nor its operator, so no other step depends on it.
    pub has_own_operator: bool,
}

/// When a step runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// The step runs before all others, which need it.
    Preparation,
    /// The step runs beside others.
    Together,
    /// The step mostly idles, so it starts at once and does not count among those that run together.
    Background,
    /// The step runs after those of the other phases, while nothing else runs.
    Alone,
}

impl Step {
    const fn during(self, phase: Phase) -> Step {
        Step { phase, ..self }
    }

    const fn within(self, limit: Duration) -> Step {
        Step { limit, ..self }
    }

    const fn with_own_operator(self) -> Step {
        Step {
            has_own_operator: true,
            ..self
        }
    }
}

macro_rules! step {
    ($name:literal, $about:literal, $minutes:literal, $run:path) => {
        Step {
            name: $name,
            about: $about,
            limit: Duration::from_secs($minutes * 60),
            run: |trial| Box::pin($run(trial)),
            phase: Phase::Together,
            has_own_operator: false,
        }
    };
}

/// Defines a step that works on a cluster of its own, which has the name of the step.
macro_rules! life_step {
    ($name:literal, $about:literal, $run:path) => {
        Step {
            name: $name,
            about: $about,
            limit: Duration::from_mins(20),
            run: |trial| Box::pin(life::with_own_cluster(trial, $name, $run)),
            phase: Phase::Together,
            has_own_operator: true,
        }
    };
}

pub const ALL: &[Step] = &[
    step!("kubernetes", "three nodes Ready in three zones", 5, install::nodes).during(Phase::Preparation),
    step!("images", "the images under test are on all nodes", 10, install::images).during(Phase::Preparation),
    step!(
        "install",
        "the operator by helm, under restricted Pod Security",
        5,
        install::operator
    ).during(Phase::Preparation),
    // These steps work on the main cluster, one after the other.
    step!(
        "helm-test",
        "helm test says that the installation works",
        5,
        install::helm_test
    ),
    step!("create", "a KotobaCluster of three becomes Ready", 6, create::create),
    step!(
        "connect",
        "an application connects by what the status says, from inside and from outside",
        6,
        connect::connect
    ),
    step!(
        "pre-stop",
        "the service refuses no connection while a pod stops",
        8,
        connect::while_a_pod_stops
    ),
    step!("load", "the data set through the client service", 10, load::load),
    step!(
        "verify-load",
        "counts, nodes, edges and walks against the files",
        5,
        load::verify
    ),
    step!("cypher", "counts in Cypher; Bolt through the service", 3, cypher::ask),
    step!(
        "backup",
        "a scheduled backup under a writer, a drill, a recovery into five members, a Secret that is deleted",
        20,
        backup::backup
    ),
    step!(
        "console",
        "kubectl kotoba console outlives a pod; the pod network is refused",
        8,
        console::open
    ),
    step!(
        "delete-pod-0",
        "the pod of slot 0, under a writer",
        8,
        faults::delete_first
    ),
    step!(
        "delete-pod-1",
        "the pod of slot 1, under a writer",
        8,
        faults::delete_second
    ),
    step!(
        "delete-pod-2",
        "the pod of slot 2, under a writer",
        8,
        faults::delete_third
    ),
    step!(
        "delete-all-pods",
        "all pods at once, under a writer",
        10,
        faults::delete_all
    ),
    step!(
        "scale-out",
        "three to five under a writer, the operator killed on the way",
        20,
        scale::out
    ),
    step!(
        "spread",
        "replicas over members and zones, each member with its share",
        3,
        scale::spread
    ),
    step!("verify-scaled", "everything is there after the moves", 5, load::verify),
    step!(
        "scale-in-refused",
        "five to two is refused and changes nothing",
        5,
        scale::in_refused
    ),
    step!(
        "plugin",
        "what kubectl kotoba shows; a drain by hand, and back",
        15,
        plugin::plugin
    ),
    step!(
        "reverse",
        "five to three, taken back while a member is drained",
        20,
        reverse::scale_in
    ),
    step!(
        "scale-in",
        "five to three under a writer, and back to one partition; the disks stay",
        20,
        scale::scale_in
    ),
    step!(
        "verify-scaled-in",
        "everything is there after the drains",
        5,
        load::verify
    ),
    step!(
        "refused",
        "what the API server and the guard rails refuse, with their message",
        4,
        refusals::refused
    ),
    step!(
        "roll",
        "another pod template under a writer, the operator killed on the way",
        15,
        roll::roll
    ),
    step!(
        "bad-image",
        "a roll that stops at one pod, and is taken back",
        12,
        roll::bad_image
    ),
    step!(
        "lost-volume",
        "a disk is lost under a writer, and another member takes its place",
        15,
        volumes::lost
    ),
    step!(
        "replaced",
        "another disk is lost, and nobody needs to be asked",
        15,
        volumes::replaced
    ),
    step!(
        "operator-gone",
        "a failover without an operator; it comes back and touches nothing",
        12,
        absence::gone
    ),
    step!(
        "operator-upgrade",
        "an operator with another default image touches nothing",
        10,
        absence::upgraded
    ),
    step!(
        "suspend",
        "the pods go and come back, not while the operator is paused",
        12,
        suspension::suspend
    ),
    step!("grow", "larger disks, around the pods", 10, volumes::grow),
    step!(
        "config-in-the-middle",
        "three to five, another processor request, and back to three, the disks deleted",
        25,
        reverse::config_in_the_middle
    ),
    // These steps have their own clusters. The longest ones come first, so that all workers finish at about the same time.
    step!(
        "long-waits",
        "missing ConfigMaps block a founding and a restart for ten minutes",
        20,
        life::long_waits::side_by_side
    ).with_own_operator().during(Phase::Background),
    step!(
        "upgrade",
        "the first release is rolled to this one, back, and on under a writer; the upgrade is finished, access switched on, the CA replaced",
        40,
        upgrade::from_first_release
    ).with_own_operator(),
    step!(
        "upgrade-level-1",
        "the second release is rolled to this one, back, and forward again under a writer; the upgrade is finished",
        30,
        upgrade::from_second_release
    ).with_own_operator(),
    step!(
        "upgrade-level-2",
        "the third release is rolled to this one, back, and forward again under a writer; the upgrade is finished",
        30,
        upgrade::from_third_release
    ).with_own_operator(),
    step!(
        "upgrade-level-3",
        "the fourth release is rolled to this one, back, and forward again under a writer; then the new features are used",
        30,
        upgrade::from_fourth_release
    ).with_own_operator(),
    step!(
        "upgrade-level-4",
        "the fifth release is rolled to this one, back, and forward again under a writer; its data are checked after every roll",
        30,
        upgrade::from_fifth_release
    ).with_own_operator(),
    step!(
        "open-upgraded",
        "an open cluster of the fifth release keeps its clients under this operator, this image and a new resource",
        20,
        life::closing::open_cluster_is_upgraded
    ).with_own_operator(),
    life_step!(
        "closed",
        "a manifest without access refuses a stranger's pod and admits admin, also when it is applied again",
        life::closing::by_default
    ),
    life_step!(
        "closed-older-image",
        "the same holds with the image of the fifth release",
        life::closing::with_older_image
    ),
    life_step!(
        "blocked-rotation",
        "a pod that is down blocks a new CA, is named, and returns",
        life::logins::blocked_rotation
    ),
    life_step!(
        "secure",
        "access is switched on and the CA is replaced under a writer",
        secure::new_cluster
    ),
    life_step!(
        "disasters",
        "a follower is promoted under a writer, and a cluster is recovered to the moment before a mistake",
        life::disasters::follow_and_recover
    ),
    life_step!(
        "daily-work",
        "the plugin's commands, a rotated key, a suspension, and the recovery of a closed cluster",
        life::daily_work::with_an_archive
    ),
    life_step!(
        "tenants",
        "two applications get their databases and logins, and a dropped database is restored under a writer",
        life::tenants::two_databases
    ),
    life_step!(
        "limits",
        "twenty databases with limits grow to five members, a greedy one is refused, and another is copied",
        life::limits::twenty_tenants
    ),
    step!(
        "namespace-deleted",
        "a second cluster: refused by a quota, made again on its disk, gone with it and with its namespace",
        20,
        neighbour::namespace_deleted
    ).with_own_operator(),
    step!(
        "older-operator",
        "this operator takes over from that of the fifth release, and restarts no pod",
        15,
        life::older_operator::of_fifth_release
    ).with_own_operator(),
    step!(
        "older-operator-level-3",
        "this operator takes over from that of the fourth release, and restarts no pod",
        15,
        life::older_operator::of_fourth_release
    ).with_own_operator(),
    life_step!(
        "upgrade-stopped",
        "a cluster of the second release is suspended, and resumes with this one",
        upgrade::with_all_members_stopped
    ),
    life_step!(
        "cut-off",
        "a member that is cut off leaves the Service and holds up a roll; without a majority, all pods stay",
        life::isolation::cut_off
    ),
    life_step!(
        "both-ways",
        "three members become five, three and five again, with the defaults",
        life::maintenance::scale_both_ways
    ),
    life_step!(
        "other-class",
        "a refused size and a mistyped class are corrected, and all members move to another class",
        life::maintenance::other_class
    ),
    life_step!(
        "one-to-three",
        "one member becomes three copies, survives the loss of the first disk, and shrinks again",
        life::copies::one_to_three
    ),
    life_step!(
        "named-factor",
        "a named replication factor is raised, refuses a scale-in, and is lowered",
        life::copies::named_factor
    ),
    life_step!(
        "older-factor",
        "a cluster of the second release keeps one copy until it is upgraded and told otherwise",
        life::copies::older_cluster
    ),
    life_step!(
        "quiet-growth",
        "a founding and a scale-out raise no warning",
        life::copies::quiet_growth
    ),
    life_step!(
        "auto-scale",
        "one member with two partitions becomes five members with three copies and 8 partitions, then 32, then 4",
        life::copies::automatic_growth
    ),
    life_step!(
        "wrong-dns",
        "DNS settings that prevent the founding are corrected",
        life::founding::wrong_dns
    ),
    life_step!(
        "wrong-class",
        "a mistyped storage class is named and corrected",
        life::founding::wrong_storage_class
    ),
    life_step!(
        "low-memory",
        "a memory limit that is too low is named and raised",
        life::founding::low_memory
    ),
    life_step!(
        "name-taken",
        "another Service has the name of the cluster, and is deleted",
        life::founding::name_taken
    ),
    life_step!(
        "older-access",
        "access is requested of a release without users, which is then upgraded",
        life::logins::older_image
    ),
    life_step!(
        "pods-recreated",
        "pods are recreated during the founding",
        life::founding::pods_recreated
    ),
    life_step!(
        "orphaned",
        "orphaned objects are adopted without a restart",
        life::resource::orphaned
    ),
    life_step!(
        "applied-again",
        "a cluster that is deleted and applied again keeps its CA and passwords",
        life::resource::applied_again
    ),
    life_step!(
        "protected",
        "the status says how to protect the namespace too",
        life::resource::protected
    ),
    life_step!(
        "access-removed",
        "removing spec.access changes no address",
        life::logins::access_removed
    ),
    life_step!(
        "node-port",
        "clients log in over TLS at the addresses of a node port",
        life::logins::node_port
    ),
    life_step!(
        "late-password",
        "a password Secret that follows the resource is used and kept",
        life::logins::late_password
    ),
    life_step!(
        "short-password",
        "a password that is too short is named and replaced",
        life::logins::short_password
    ),
    life_step!(
        "new-password",
        "a generated password is deleted, and later replaced",
        life::logins::replaced_password
    ),
    life_step!(
        "oidc",
        "a job fetches the keys of an issuer, whose tokens then log in",
        life::tenants::open_id_connect
    ),
    life_step!(
        "wrong-image",
        "scheduled backups continue while spec.image is mistyped",
        life::backups::wrong_image
    ),
    life_step!(
        "invalid-spec",
        "a backup is made while the spec is invalid",
        life::backups::invalid_spec
    ),
    life_step!(
        "second-recovery",
        "a repeated recovery stops and names the newer backups",
        life::backups::second_recovery
    ),
    life_step!(
        "with-users",
        "a backup and a recovery include the users",
        life::backups::with_users
    ),
    life_step!(
        "import",
        "LOAD CSV reads a mounted ConfigMap and an allowed URL",
        life::import::file_and_url
    ),
    life_step!(
        "migration",
        "a job copies a Bolt server into a new cluster, after the name of its database has been corrected",
        life::migration::from_bolt_server
    ),
    life_step!(
        "wrong-sidecar",
        "a sidecar keeps all pods of a new cluster unready, and is corrected",
        life::gitops::wrong_sidecar
    ),
    life_step!(
        "autoscaled",
        "an autoscaler deletes no copy, and zero replicas suspend the cluster",
        life::gitops::autoscaled
    ),
    life_step!(
        "gitops",
        "all objects get a label, a user of another namespace logs in, and only the last spec drops a database",
        life::gitops::labels_databases_and_guests
    ),
    life_step!(
        "auto-grow",
        "volumes of limited size grow before a write is refused",
        life::growth::before_full
    ),
    life_step!(
        "lost-majority",
        "the manual's command rescues two disks on different nodes, and an application continues",
        life::lost_cluster::rescued
    ),
    life_step!(
        "lost-cluster",
        "the manual's runbook restores a backup under the old name, and an application continues",
        life::lost_cluster::restored
    ),
    life_step!(
        "wrong-region",
        "a misspelt region and a pair of regions are refused with the reason",
        life::regions::wrong_region
    ),
    step!(
        "dependency",
        "the packaged chart inside another, installed by the admin of one namespace",
        10,
        dependency::install
    ).with_own_operator(),
    // These steps stop, cordon, drain or taint nodes, which all clusters share. `uninstall` has to follow `delete-cluster`.
    step!(
        "node-lost",
        "a Kubernetes node is lost under a writer, the operator killed meanwhile, and comes back",
        15,
        node_loss::node_lost
    ).during(Phase::Alone),
    step!(
        "delete-cluster",
        "without a quorum the resource goes with its pods, the disks stay",
        5,
        removal::cluster
    ).during(Phase::Alone),
    step!("uninstall", "the operator goes, the CRD stays", 4, removal::operator).during(Phase::Alone),
    step!(
        "placed",
        "a second cluster: too large at first, placed by podTemplate, spared an overlay that is refused",
        15,
        placed::placed
    ).with_own_operator().during(Phase::Alone),
    life_step!(
        "drains",
        "all nodes are drained in turn under a writer, with the operator and without it",
        life::maintenance::drains
    ).during(Phase::Alone),
    life_step!(
        "node-marked",
        "a node is retired as the manual says, and the cluster ends with all its copies",
        life::nodes::marked
    ).during(Phase::Alone),
    life_step!(
        "only-copy",
        "the node of the only copy is retired several times, with no wait between the taint and the drain",
        life::nodes::only_copy
    ).during(Phase::Alone).within(Duration::from_mins(45)),
    life_step!(
        "node-deleted",
        "a node with a local volume is deleted, and the cluster returns to three copies by itself",
        life::nodes::deleted
    ).during(Phase::Alone),
    life_step!(
        "shared-node",
        "two members on one node are reported, and one is moved as advised",
        life::maintenance::shared_node
    ).during(Phase::Alone),
    life_step!(
        "regions",
        "the home region is lost and returns, and a read replica is added, read and removed",
        life::regions::loss_and_read_replica
    ).during(Phase::Alone),
];

/// The steps of a short run, as in `make e2e`.
const SHORT: &[&str] = &[
    "kubernetes",
    "images",
    "install",
    "create",
    "connect",
    "load",
    "verify-load",
    "delete-all-pods",
    "scale-out",
    "scale-in",
    "roll",
    "closed",
    "delete-cluster",
    "uninstall",
];

/// The upgrades from the releases before the two latest, which run only on request.
const OLDEST_UPGRADES: &[&str] = &["upgrade", "upgrade-level-1", "upgrade-level-2"];

/// These steps also run with `--only`, because later steps need what they find out.
const ALWAYS: &[&str] = &["kubernetes", "images"];

/// Returns the steps that the options select, in order.
pub fn chosen(options: &RunArgs) -> Result<Vec<&'static Step>> {
    for name in options.only.iter().chain(&options.until) {
        named(name)?;
    }
    let last = ALL.iter().position(|step| options.until.as_deref() == Some(step.name));
    let candidates = last.map_or(ALL, |last| &ALL[..=last]);
    Ok(candidates.iter().filter(|step| is_chosen(step, options)).collect())
}

fn is_chosen(step: &Step, options: &RunArgs) -> bool {
    if !options.only.is_empty() {
        ALWAYS.contains(&step.name) || options.only.iter().any(|name| name == step.name)
    } else if options.short {
        SHORT.contains(&step.name)
    } else if options.oldest_upgrades {
        step.phase == Phase::Preparation || OLDEST_UPGRADES.contains(&step.name)
    } else {
        !OLDEST_UPGRADES.contains(&step.name)
    }
}

/// One step by its name.
pub fn named(name: &str) -> Result<&'static Step> {
    ALL.iter()
        .find(|step| step.name == name)
        .with_context(|| format!("there is no step {name}; `kind-test steps` lists them"))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    fn names(options: &str) -> Result<Vec<&'static str>> {
        let options = RunArgs::try_parse_from(format!("run {options}").split_whitespace())?;
        Ok(chosen(&options)?.iter().map(|step| step.name).collect())
    }

    #[test]
    fn the_steps_until_one_end_with_it() {
        let expected = ["kubernetes", "images", "install", "helm-test", "create"];
        assert_eq!(names("--until create").unwrap(), expected);
        assert!(names("--until nothing").is_err());
    }

    #[test]
    fn every_step_of_a_short_run_exists() {
        assert_eq!(names("--short").unwrap(), SHORT);
    }

    #[test]
    fn steps_alone_come_in_order_after_what_they_need() {
        let expected = ["kubernetes", "images", "create", "load"];
        assert_eq!(names("--only load,create").unwrap(), expected);
        assert!(names("--only dance").is_err());
    }

    #[test]
    fn the_oldest_upgrades_run_only_on_request() {
        let expected = [
            "kubernetes",
            "images",
            "install",
            "upgrade",
            "upgrade-level-1",
            "upgrade-level-2",
        ];
        assert_eq!(names("--oldest-upgrades").unwrap(), expected);
        assert_eq!(names("").unwrap().len(), ALL.len() - OLDEST_UPGRADES.len());
    }
}
