//! The reasons for which a process refuses its disk, and the checks that need no other member's marks.
//!
//! A member that is moved has another address than the catalogue says. Where a process with the same disk still answers at the
//! old one, the directory is a copy of what is in use.
//!
//! On Kubernetes a member never moves to another cluster: a disk whose members are in another one was copied with its volume. Its
//! process speaks with no member, as those members may be running.

use kotoba_cluster::peers::clients::lazy_channel;
use kotoba_proto::v1::WhoAmIRequest;
use kotoba_proto::v1::admin_service_client::AdminServiceClient;
use kotoba_state::ids::MemberId;
use tokio::time::timeout;
use tracing::info;

use super::{ANSWER_WITHIN, Watcher};

/// What a process with a copy says, and does nothing else.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Copied<'a> {
    /// The member has moved, and has continued at another address from a later copy.
    Superseded { member: MemberId, address: &'a str },
    /// A leader has contradicted an entry that is committed on this disk.
    OtherHistory { member: MemberId },
    /// The disk is in use at another address.
    InUse { member: MemberId, address: &'a str },
    /// The disk is from another cluster on Kubernetes.
    FromElsewhere {
        member: MemberId,
        from: Home<'a>,
        here: Home<'a>,
    },
    /// The member is known by another disk.
    OtherDisk {
        member: MemberId,
        disk_id: &'a str,
        known: &'a str,
    },
}

impl std::fmt::Display for Copied<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Copied::Superseded { member, address } => write!(
                out,
                "this data directory is an older or a second copy of the directory of member {member}, whose address is \
                 {address}. Start the member there; an older copy is repaired only under that address. Otherwise, if a \
                 majority of the other members is healthy, stop this process, empty its data directory, and start it \
                 again to join as a new member. Do this for one member at a time"
            ),
            Copied::OtherHistory { member } => write!(
                out,
                "the disk of member {member} holds committed writes that the other members lack, because they were \
                 started from older copies of their disks. To save these writes, stop this process and run `kotoba \
                 backup create --from-disk` on its data directory. Then empty the directory, and start the process \
                 again to join as a new member"
            ),
            Copied::OtherDisk { member, disk_id, known } => write!(
                out,
                "identity.json in this data directory names disk {disk_id}, and the disk of member {member} is {known}: was the \
                 file changed, or copied from elsewhere? write {known} there again, then start this process again"
            ),
            Copied::FromElsewhere { member, from, here } => write!(
                out,
                "this disk is a copy of member {member}'s of {from}, and this process is of {here}: it takes no part, or it would \
                 take that member's place; give it an empty disk, or start the copied disks under that name and namespace while \
                 the original is gone"
            ),
            Copied::InUse { member, address } => write!(
                out,
                "this data directory is a copy of member {member}'s, which runs at {address}; to move that member, stop it \
                 there, then start this process again; to add a member, start this process with an empty data directory"
            ),
        }
    }
}

/// The cluster on Kubernetes that a member's address names: `POD.CLUSTER-peers.NAMESPACE.svc`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Home<'a> {
    cluster: &'a str,
    namespace: &'a str,
}

impl<'a> Home<'a> {
    /// None where the address is not one of a pod.
    fn of(address: &'a str) -> Option<Self> {
        let (host, _) = address.rsplit_once(':')?;
        let mut labels = host.split('.').skip(1);
        let cluster = labels.next()?.strip_suffix("-peers")?;
        let namespace = labels.next()?;
        (labels.next() == Some("svc")).then_some(Home { cluster, namespace })
    }
}

impl std::fmt::Display for Home<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "cluster {} in namespace {}", self.cluster, self.namespace)
    }
}

/// Why the member of this disk takes no part at this address, where it was with others at those.
pub fn why_from_elsewhere<'a>(
    member: MemberId,
    before: impl IntoIterator<Item = &'a str>,
    here: &'a str,
) -> Option<String> {
    let here = Home::of(here)?;
    let from = before.into_iter().filter_map(Home::of).find(|home| *home != here)?;
    Some(Copied::FromElsewhere { member, from, here }.to_string())
}

impl Watcher {
    /// An error where the catalogue here speaks against this disk; it may be older, but what it says of disks holds for ever.
    pub(super) async fn check_disk(&self) -> Result<(), String> {
        let member = self.running.me;
        let Some(known) = self.running.catalogue.get().members.get(&member).cloned() else {
            return Ok(());
        };
        let disk_id = self.process.disk_id();
        if disk_id != known.disk_id {
            let (disk_id, known) = (disk_id.as_str(), known.disk_id.as_str());
            return Err(Copied::OtherDisk { member, disk_id, known }.to_string());
        }
        let here = &self.process.config.peer_advertise;
        if let Some(reason) = why_from_elsewhere(member, [known.peer_address.as_str()], here) {
            return Err(reason);
        }
        match self.where_in_use(known.peer_address).await.as_deref() {
            Some(address) => Err(Copied::InUse { member, address }.to_string()),
            None => Ok(()),
        }
    }

    /// The address at which another process uses this very disk; `before` is that of the last start.
    async fn where_in_use(&self, before: String) -> Option<String> {
        let here = &self.process.config.peer_advertise;
        if before == *here {
            return None;
        }
        let channel = lazy_channel(&self.process.connector, &before, ANSWER_WITHIN).ok()?;
        let mut client = AdminServiceClient::new(channel);
        let answer = timeout(ANSWER_WITHIN, client.who_am_i(WhoAmIRequest {}))
            .await
            .ok()?
            .ok()?;
        let answer = answer.into_inner();
        info!(before, here, "this member has moved");
        // Under both addresses it may be this process that answers.
        (answer.disk_id == self.process.disk_id() && answer.peer_address != *here).then_some(before)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HERE: &str = "g-1.g-peers.prod.svc:7690";

    fn why(before: &[&str], here: &str) -> Option<String> {
        why_from_elsewhere(MemberId(2), before.iter().copied(), here)
    }

    #[test]
    fn a_disk_from_another_namespace_or_cluster_is_refused() {
        for from in [
            "g-0.g-peers.test.svc:7690",
            "h-0.h-peers.prod.svc:7690",
            "g-0.g-peers.test.svc.cluster.local:7690",
        ] {
            let told = why(&["g-2.g-peers.prod.svc:7690", from], HERE).unwrap();
            assert!(told.contains("member 2's of cluster"), "{told}");
        }
    }

    #[test]
    fn a_disk_that_stays_in_its_cluster_is_taken_wherever_its_process_runs() {
        assert_eq!(why(&["g-2.g-peers.prod.svc:7690"], HERE), None);
        assert_eq!(why(&["g-2.g-peers.prod.svc.cluster.local:7690"], HERE), None);
        assert_eq!(why(&[], HERE), None);
        for elsewhere in ["127.0.0.1:7690", "[::1]:7690", "db-1.example.org:7690", "db-1:7690"] {
            assert_eq!(why(&[elsewhere], HERE), None);
            assert_eq!(why(&["g-2.g-peers.prod.svc:7690"], elsewhere), None);
        }
    }
}
