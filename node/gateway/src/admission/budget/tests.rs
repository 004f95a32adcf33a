//! Shares, order and bounds of a budget.

use futures::FutureExt;
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

use super::*;

const GREEDY: Client = Client::of_connection(1);
const MODEST: Client = Client::of_connection(2);

fn budget() -> Arc<Budget> {
    Budget::new(Terms {
        name: "test",
        refusal: "tests",
        capacity: 16,
        max_queued: 2,
        max_wait: Duration::from_secs(10),
        has_database_limits: true,
    })
}

#[test]
fn each_greedy_client_leaves_half_of_the_rest() {
    let budget = budget();
    let all_it_gets = |client| Vec::from_iter(std::iter::from_fn(|| budget.try_take(Client::of_connection(client), 1)));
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
        let client = match random.random_range(0..5) {
            0 => limited(0, 6),
            1 => in_database(1, "shop").as_user("ada", false),
            2 => in_database(2, "shop"),
            connection => Client::of_connection(connection),
        };
        let take = budget.take(client, random.random_range(0..9));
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
    assert!(state.refused > 0 && state.shares.is_empty() && state.queues.is_empty());
    assert_eq!((state.shares.used, state.queued), (0, 0));
}

fn in_database(connection: u64, database: &str) -> Client {
    Client::of_connection(connection).in_database(database)
}

fn limited(connection: u64, limit: usize) -> Client {
    Client {
        memory_limit: Some(limit),
        ..in_database(connection, "limited")
    }
}

#[test]
fn a_tenant_with_many_connections_leaves_a_quarter_and_an_administrator_always_has_room() {
    let budget = budget();
    let all_it_gets =
        |client: fn(u64) -> Client| Vec::from_iter((0..100).map_while(|number| budget.try_take(client(number), 1)));
    let of_database = all_it_gets(|number| in_database(number, "shop"));
    assert_eq!(budget.refuse(in_database(99, "shop"), 1), Busy::Share("tests"));
    let of_user = all_it_gets(|number| Client::of_connection(100 + number).as_user("ada", false));
    let of_anonymous = all_it_gets(|number| Client::of_connection(200 + number));
    let of_admin = all_it_gets(|number| in_database(300 + number, "shop").as_user("root", true));
    assert_eq!(
        [&of_database, &of_user, &of_anonymous, &of_admin].map(Vec::len),
        [12, 3, 1, 1]
    );
}

#[test]
fn a_commit_does_not_wait_for_the_rows_of_its_own_connection() {
    let budget = budget();
    let client = in_database(1, "shop");
    let _rows = budget.charge(client.aside(), 3);
    assert!(budget.try_take(in_database(2, "shop"), 12).is_none());
    assert!(budget.try_take(client, 12).is_some());
}

#[tokio::test(start_paused = true)]
async fn the_database_that_holds_least_is_served_first() {
    let budget = budget();
    let _of_shop = budget.charge(in_database(1, "shop"), 2);
    let mut of_others = budget.charge(GREEDY, 14);
    let mut earlier = budget.take(in_database(3, "shop"), 1).boxed();
    let mut later = budget.take(in_database(4, "blog"), 1).boxed();
    assert!((&mut earlier).now_or_never().is_none() && (&mut later).now_or_never().is_none());
    of_others.resize(13);
    let admitted = later.now_or_never();
    assert!(admitted.is_some() && earlier.now_or_never().is_none());
}

#[tokio::test(start_paused = true)]
async fn a_database_at_its_limit_keeps_no_other_waiting() {
    let budget = budget();
    let _of_shop = budget.charge(in_database(1, "shop"), 4);
    let mut held = budget.take(limited(2, 2), 2).await.unwrap();
    assert!(!held.try_resize(3, 16));
    let mut waiting = budget.take(limited(3, 2), 1).boxed();
    assert!((&mut waiting).now_or_never().is_none());
    assert!(budget.take(in_database(4, "shop"), 1).now_or_never().is_some());
    assert!(matches!(waiting.await, Err(Busy::DatabaseMemory(_))));
    drop(held);
    assert!(
        budget.try_take(limited(3, 2), 5).is_some(),
        "a large request runs alone"
    );
}
