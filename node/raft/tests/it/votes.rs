//! A leader that is proven by its own vote and those of other members.

use kotoba_raft::PersistedVote;
use kotoba_state::ids::MemberId;

use crate::cluster::{Cluster, eventually, replica_of};

#[tokio::test(flavor = "multi_thread")]
async fn two_votes_prove_the_leader_until_one_of_them_is_given_to_another() {
    let cluster = Cluster::calm(3).await;
    let leading = cluster.leader().await;
    let others: Vec<MemberId> = cluster
        .members
        .keys()
        .copied()
        .filter(|member| *member != leading)
        .collect();
    let (leader, asker) = (cluster.group(leading), cluster.group(others[0]));
    let term = leader.leadership().term;
    eventually("the follower has heard of its leader", || async {
        let vote = asker.persisted_vote()?;
        (vote.term == term).then_some(())
    })
    .await;
    let before = asker.persisted_vote().unwrap();
    // No member can be asked.
    cluster.net.isolate(leading);
    assert_eq!(leader.prove_leadership(&[before]), Some(term));
    assert_eq!(
        leader.prove_leadership(&[leader.persisted_vote().unwrap()]),
        None,
        "one of three"
    );
    assert_eq!(
        asker.prove_leadership(&[leader.persisted_vote().unwrap()]),
        None,
        "it does not lead"
    );

    let new = eventually("another leader", || async {
        let led = [cluster.group(others[0]), cluster.group(others[1])].map(|group| group.leadership());
        led.iter().find(|leadership| leadership.leading).map(|led| led.term)
    })
    .await;
    assert!(new > term);
    for other in &others {
        let vote = cluster.group(*other).persisted_vote().unwrap();
        let proven = leader.prove_leadership(&[vote]);
        assert_eq!(proven, None, "{vote:?} was given to another before it was asked for");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_vote_of_a_learner_proves_nothing() {
    let mut cluster = Cluster::calm(3).await;
    let new = MemberId(4);
    cluster.start(new).await;
    let learner = cluster.start_replica(new).await;
    let leader = eventually("the learner is added", || async {
        let leader = cluster.group(cluster.leader().await);
        leader.add_learner(replica_of(new), new).await.ok()?;
        Some(leader)
    })
    .await;
    let vote = eventually("the learner follows", || async {
        let vote = learner.persisted_vote()?;
        (vote.term == leader.persisted_vote()?.term).then_some(vote)
    })
    .await;
    assert_eq!(leader.prove_leadership(&[vote]), None);
}

#[tokio::test(flavor = "multi_thread")]
async fn of_five_voters_two_others_must_have_the_same_vote() {
    let cluster = Cluster::calm(5).await;
    let leading = cluster.leader().await;
    let leader = cluster.group(leading);
    let term = leader.leadership().term;
    let votes: Vec<PersistedVote> = eventually("the followers have heard of their leader", || async {
        let others = cluster.members.keys().filter(|member| **member != leading);
        let votes = others.map(|member| cluster.group(*member).persisted_vote());
        votes.map(|vote| vote.filter(|vote| vote.term == term)).collect()
    })
    .await;
    assert_eq!(leader.prove_leadership(&votes[..2]), Some(term));
    assert_eq!(leader.prove_leadership(&votes[..1]), None);
    assert_eq!(leader.prove_leadership(&[votes[0], votes[0]]), None);
    let later = PersistedVote {
        term: term + 1,
        ..votes[1]
    };
    assert_eq!(leader.prove_leadership(&[votes[0], later]), None);
}
