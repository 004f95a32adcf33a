//! Shares, order and bounds of a budget.

use futures::FutureExt;
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

use super::*;

const GREEDY: ClientId = ClientId(1);
const MODEST: ClientId = ClientId(2);

fn budget() -> Arc<Budget> {
    Budget::new(Terms {
        name: "test",
        refusal: "tests",
        capacity: 16,
        max_queued: 2,
        max_wait: Duration::from_secs(10),
    })
}

#[test]
fn each_greedy_client_leaves_half_of_the_rest() {
    let budget = budget();
    let all_it_gets = |client| Vec::from_iter(std::iter::from_fn(|| budget.try_take(ClientId(client), 1)));
    let grants = [1, 2, 3, 4, 5, 6].map(all_it_gets);
    assert_eq!(grants.each_ref().map(Vec::len), [8, 4, 2, 1, 1, 0]);
}

#[tokio::test(start_paused = true)]
async fn a_queue_is_bounded_in_length_and_time_and_other_clients_pass_it() {
    let budget = budget();
    let _half = budget.take(GREEDY, 8).await.unwrap();
    let began = Instant::now();
    let ask = async |client| (budget.take(client, 1).await.is_ok(), began.elapsed().as_secs());
    let answers = futures::future::join_all([GREEDY, GREEDY, GREEDY, MODEST].map(ask)).await;
    assert_eq!(answers, [(false, 10), (false, 10), (false, 0), (true, 0)]);
    assert_eq!(budget.usage().refused, 3);
}

#[tokio::test(start_paused = true)]
async fn a_request_above_the_budget_runs_alone_and_is_not_overtaken() {
    let budget = budget();
    let small = budget.take(MODEST, 1).await.unwrap();
    let (mut huge, mut later) = (budget.take(GREEDY, 100).boxed(), budget.take(MODEST, 1).boxed());
    assert!((&mut huge).now_or_never().is_none() && (&mut later).now_or_never().is_none());
    drop(small);
    let huge = huge.await.unwrap();
    assert!((&mut later).now_or_never().is_none());
    drop(huge);
    assert!(later.await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn nothing_is_overdrawn_or_leaked_whenever_callers_give_up() {
    let (budget, mut random) = (budget(), StdRng::seed_from_u64(1));
    let mut callers = Vec::new();
    for _ in 0..5_000 {
        let take = budget.take(ClientId(random.random_range(0..5)), random.random_range(0..9));
        callers.push(Box::pin(futures::future::maybe_done(take)));
        let polled = random.random_range(0..callers.len());
        callers[polled].as_mut().now_or_never();
        if callers.len() > 20 {
            callers.swap_remove(random.random_range(0..20));
        }
        assert!(budget.usage().used <= 16);
    }
    drop(callers);
    let state = budget.state();
    assert!(state.usage.refused > 0 && state.held.is_empty() && state.queues.is_empty());
    assert_eq!((state.usage.used, state.usage.queued), (0, 0));
}
