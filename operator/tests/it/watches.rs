//! The operator notices changes again soon after its watches have failed.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use http::{Request, Response, StatusCode};
use kotoba_operator::reconcile::Context;
use kotoba_operator::run::control;
use kube::Client;
use kube::client::Body;
use serde_json::json;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

use crate::world::World;

/// The controller of clusters watches nine kinds, and the others watch six more.
const WATCHED_KINDS: usize = 15;

#[tokio::test(start_paused = true)]
async fn all_watches_are_open_half_a_minute_after_an_outage_of_the_api_server() {
    let world = World::new(json!({ "replicas": 1 }));
    let outage_ends = Instant::now() + Duration::from_mins(10);
    let watched = Arc::new(Mutex::new(BTreeSet::new()));
    let api = world.api.clone();
    let paths = watched.clone();
    let service = tower::service_fn(move |request: Request<Body>| {
        let api = api.clone();
        let paths = paths.clone();
        async move {
            if Instant::now() < outage_ends {
                let refusal = Response::builder().status(StatusCode::FORBIDDEN);
                return Ok::<_, Infallible>(refusal.body(Body::empty()).unwrap());
            }
            if request.uri().query().is_some_and(|query| query.contains("watch=true")) {
                paths.lock().unwrap().insert(request.uri().path().to_owned());
                std::future::pending::<()>().await;
            }
            Ok(api.answer(request).await)
        }
    });
    let context = Context {
        client: Client::new(service, "default"),
        ..Arc::into_inner(world.context).unwrap()
    };

    let (_stop, stop) = watch::channel(false);
    let deadline = outage_ends + Duration::from_secs(30);
    let ended = timeout_at(deadline, control(Arc::new(context), &[], stop)).await;
    assert!(ended.is_err(), "the operator has stopped");
    let watched = watched.lock().unwrap();
    assert_eq!(watched.len(), WATCHED_KINDS, "only these are watched: {watched:?}");
    assert!(world.api.store().get("statefulsets", "g").is_some());
}
