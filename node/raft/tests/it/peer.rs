//! Messages that are not for this member, this cluster or this replica are refused, from any sender.

use kotoba_proto::v1::raft_message::Body;
use kotoba_proto::v1::raft_service_client::RaftServiceClient;
use kotoba_proto::v1::{Envelope, Frame, RaftMessage, SnapshotBlock};
use kotoba_raft::PeerAddresses;
use kotoba_state::ids::MemberId;
use tonic::transport::Channel;
use tonic::{Code, Status, Streaming};

use crate::cluster::{CLUSTER, Cluster, GROUP, eventually, replica_of};

async fn dial(cluster: &Cluster) -> RaftServiceClient<Channel> {
    let address = cluster.net.address(MemberId(1)).unwrap();
    RaftServiceClient::connect(format!("http://{address}")).await.unwrap()
}

fn envelope() -> Envelope {
    Envelope {
        cluster_id: CLUSTER.to_owned(),
        from_member_id: 2,
        to_member_id: 1,
        format: 1,
    }
}

fn append_to(replica: u64) -> RaftMessage {
    RaftMessage {
        group: GROUP.number(),
        from_replica: 102,
        to_replica: replica,
        sequence: 0,
        stream: 1,
        body: Some(Body::AppendRequest(vec![1, 2, 3].into())),
    }
}

async fn control(cluster: &Cluster, envelope: Envelope, message: RaftMessage) -> Result<Streaming<Frame>, Status> {
    let frame = Frame {
        envelope: Some(envelope),
        messages: vec![message],
        ..Frame::default()
    };
    // The lane stays open: an answer may still come.
    let frames = futures::StreamExt::chain(futures::stream::iter([frame]), futures::stream::pending());
    Ok(dial(cluster).await.control(frames).await?.into_inner())
}

async fn answer(cluster: &Cluster, message: RaftMessage) -> Option<Body> {
    let mut answers = control(cluster, envelope(), message).await.unwrap();
    answers.message().await.unwrap()?.messages.remove(0).body
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lane_of_another_cluster_member_or_format_is_refused() {
    let cluster = Cluster::of(1).await;
    let other_cluster = Envelope {
        cluster_id: "another".to_owned(),
        ..envelope()
    };
    let other_member = Envelope {
        to_member_id: 9,
        ..envelope()
    };
    let other_format = Envelope {
        format: 99,
        ..envelope()
    };
    for wrong in [other_cluster, other_member, other_format] {
        let refused = control(&cluster, wrong.clone(), append_to(101)).await.unwrap_err();
        assert_eq!(refused.code(), Code::FailedPrecondition, "{wrong:?}");
        let block = SnapshotBlock {
            envelope: Some(wrong.clone()),
            ..SnapshotBlock::default()
        };
        let refused = dial(&cluster)
            .await
            .install_snapshot(futures::stream::iter([block]))
            .await;
        assert_eq!(refused.unwrap_err().code(), Code::FailedPrecondition, "{wrong:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_message_for_a_replica_that_is_not_here_reaches_no_other() {
    let cluster = Cluster::of(1).await;
    let last = cluster.set("a", b"1").await;
    let body = answer(&cluster, append_to(7)).await;
    assert!(
        matches!(&body, Some(Body::Error(reason)) if reason.contains("does not run here")),
        "{body:?}"
    );
    let group_of_nobody = RaftMessage {
        group: 500,
        ..append_to(101)
    };
    let body = answer(&cluster, group_of_nobody).await;
    assert!(matches!(body, Some(Body::Error(_))), "{body:?}");
    let seen = cluster.group(MemberId(1)).observe();
    assert_eq!((seen.leader, seen.applied), (Some(replica_of(MemberId(1))), last.index));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_message_that_cannot_be_read_is_answered_and_changes_nothing() {
    let cluster = Cluster::of(1).await;
    let body = answer(&cluster, append_to(101)).await;
    assert!(matches!(&body, Some(Body::Error(_))), "{body:?}");
    let no_request = RaftMessage {
        body: Some(Body::VoteAnswer(vec![1].into())),
        ..append_to(101)
    };
    assert!(matches!(answer(&cluster, no_request).await, Some(Body::Error(_))));
    cluster.set("a", b"1").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_with_an_unreadable_header_is_refused() {
    let cluster = Cluster::of(1).await;
    let block = SnapshotBlock {
        envelope: Some(envelope()),
        group: GROUP.number(),
        from_replica: 102,
        to_replica: 101,
        header: vec![1, 2, 3].into(),
        ..SnapshotBlock::default()
    };
    let refused = dial(&cluster)
        .await
        .install_snapshot(futures::stream::iter([block]))
        .await;
    assert_eq!(refused.unwrap_err().code(), Code::InvalidArgument);
    cluster.set("a", b"1").await;
}

/// The sender takes any answer for a promise not to vote for another leader: so Raft has to hear of it, though no data is needed.
#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_that_is_not_needed_is_answered_as_a_heartbeat_is() {
    const TERM: u64 = 1_000;
    let cluster = Cluster::calm(1).await;
    // Format, the leader's vote, and a snapshot of a group without entries and members.
    let mut header = vec![1];
    header.extend([TERM, 102].into_iter().flat_map(u64::to_be_bytes));
    header.push(1);
    header.extend([0; 2 + 2 * 4]);
    let block = SnapshotBlock {
        envelope: Some(envelope()),
        group: GROUP.number(),
        from_replica: 102,
        to_replica: 101,
        header: header.into(),
        ..SnapshotBlock::default()
    };
    let answered = dial(&cluster)
        .await
        .install_snapshot(futures::stream::iter([block]))
        .await;
    answered.unwrap();
    let followed = cluster.group(MemberId(1));
    eventually("the leader's term", || async {
        (followed.observe().term >= TERM).then_some(())
    })
    .await;
}

/// Encodes the vote of a replica in a term.
fn vote(term: u64, replica: u64, is_committed: bool) -> Vec<u8> {
    [&term.to_be_bytes()[..], &replica.to_be_bytes(), &[is_committed.into()]].concat()
}

/// Asks the first member to vote for a candidate with a long log. `transfer` is the encoded last field of the request.
async fn grants_vote(cluster: &Cluster, term: u64, transfer: &[u8]) -> bool {
    const CANDIDATE: u64 = 999;
    let mut request = [vec![1], vote(term, CANDIDATE, false), vec![1]].concat();
    request.extend([term, CANDIDATE, 1_000].into_iter().flat_map(u64::to_be_bytes));
    request.extend(transfer);
    let message = RaftMessage {
        body: Some(Body::VoteRequest(request.into())),
        ..append_to(101)
    };
    match answer(cluster, message).await {
        // The format and the voter's vote come before the decision.
        Some(Body::VoteAnswer(bytes)) => bytes[18] == 1,
        other => panic!("{other:?}"),
    }
}

/// Returns a group whose first member holds or has granted a lease, with the term and the replica of its leader.
async fn group_with_a_lease() -> (Cluster, u64, u64) {
    let cluster = Cluster::calm(3).await;
    cluster.set("a", b"1").await;
    cluster.caught_up(MemberId(1)).await;
    let seen = cluster.group(MemberId(1)).observe();
    (cluster, seen.term, seen.leader.expect("the group has taken a write").0)
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_transfer_by_the_present_leader_overrides_its_lease() {
    let (cluster, term, leader) = group_with_a_lease().await;
    let named = |term, leader| [vec![2], vote(term, leader, true)].concat();
    assert!(!grants_vote(&cluster, term, &named(term - 1, leader)).await);
    assert!(!grants_vote(&cluster, term + 1, &named(term, leader - 1)).await);
    assert!(grants_vote(&cluster, term + 1, &named(term, leader)).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_transfer_in_the_released_form_is_accepted_unless_it_was_ordered_in_an_earlier_term() {
    let (cluster, term, _) = group_with_a_lease().await;
    assert!(!grants_vote(&cluster, term, &[1]).await);
    assert!(!grants_vote(&cluster, term + 1, &[0]).await);
    assert!(grants_vote(&cluster, term + 1, &[1]).await);
}
