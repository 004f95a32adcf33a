//! The procedures that manage jobs and triggers. They check their arguments, and the caller of the statement does the rest.

use kotoba_graph::schema::{Phase, StoredStatement};
use kotoba_graph::value::Value;

use super::options::Config;
use crate::datum::{Datum, Map};
use crate::error::{Result, quoted};
use crate::run::native::Group;
use crate::run::{AutomationRequest, Invocation, NativeProcedure, NewJob, Request, TriggerRequest};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: PROCEDURES,
};

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.periodic.cancel", |call| Box::pin(cancel(call))),
    ("apoc.periodic.list", |call| {
        Box::pin(ask(call, AutomationRequest::ListJobs))
    }),
    ("apoc.periodic.repeat", |call| Box::pin(repeat(call))),
    ("apoc.periodic.submit", |call| Box::pin(create_job(call, None, 2))),
    ("apoc.trigger.drop", |call| {
        Box::pin(about_trigger(call, TriggerRequest::Drop))
    }),
    ("apoc.trigger.dropAll", |call| {
        Box::pin(in_database(call, TriggerRequest::DropAll))
    }),
    ("apoc.trigger.install", |call| Box::pin(install(call))),
    ("apoc.trigger.list", |call| Box::pin(list_triggers(call))),
    ("apoc.trigger.show", |call| {
        Box::pin(in_database(call, TriggerRequest::List))
    }),
    ("apoc.trigger.start", |call| {
        Box::pin(about_trigger(call, TriggerRequest::Start))
    }),
    ("apoc.trigger.stop", |call| {
        Box::pin(about_trigger(call, TriggerRequest::Stop))
    }),
    ("kotoba.jobs", |call| Box::pin(ask(call, AutomationRequest::ShowJobs))),
    ("kotoba.triggers", |call| {
        Box::pin(ask(call, AutomationRequest::ShowTriggers))
    }),
];

const MAX_NAME_BYTES: usize = 255;
/// The text and the parameters each have at most so many bytes, because every member holds them with the catalogue.
const MAX_STORED_BYTES: usize = 8 << 10;

async fn ask(call: &Invocation<'_>, request: AutomationRequest) -> Result<()> {
    let request = Request::Automation {
        request: Box::new(request),
        is_in_batch: call.context.is_in_batch(),
    };
    let reply = call.context.ask(request).await;
    for mut row in reply.into_maps() {
        let output = |name| row.remove(name).map(Datum::from).unwrap_or_default();
        let values = Vec::from_iter(call.builtin.output_names().map(output));
        call.give(values).await?;
    }
    Ok(())
}

async fn repeat(call: &Invocation<'_>) -> Result<()> {
    let rate = call.arguments[2].as_integer().and_then(|rate| u32::try_from(rate).ok());
    let invalid = || call.failure(format!("the rate must be from 1 to {} seconds", u32::MAX));
    let rate_s = rate.filter(|rate| *rate > 0).ok_or_else(invalid)?;
    create_job(call, Some(rate_s), 3).await
}

async fn create_job(call: &Invocation<'_>, rate_s: Option<u32>, config_position: usize) -> Result<()> {
    let allowed: &[&str] = match rate_s {
        Some(_) => &["params", "cancelOnError"],
        None => &["params"],
    };
    let config = options(call, config_position, allowed)?;
    let job = NewJob {
        name: name_at(call, 0)?,
        statement: stored(call, call.text(1)?, config.map("params")?)?,
        rate_s,
        ends_on_error: config.flag("cancelOnError", true)?,
    };
    ask(call, AutomationRequest::CreateJob(job)).await
}

async fn cancel(call: &Invocation<'_>) -> Result<()> {
    ask(call, AutomationRequest::CancelJob(call.text(0)?.to_owned())).await
}

async fn install(call: &Invocation<'_>) -> Result<()> {
    let phase_named = |name: &str| {
        let found = Phase::ALL.into_iter().find(|phase| phase.name() == name);
        found.ok_or_else(|| {
            call.failure(format!(
                "the phase must be before, after or afterAsync, not {}",
                quoted(name)
            ))
        })
    };
    let request = TriggerRequest::Install {
        name: name_at(call, 1)?,
        statement: stored(call, call.text(2)?, options(call, 4, &["params"])?.map("params")?)?,
        phase: options(call, 3, &["phase"])?
            .text("phase")?
            .map(phase_named)
            .transpose()?,
    };
    in_database(call, request).await
}

async fn about_trigger(call: &Invocation<'_>, request: fn(String) -> TriggerRequest) -> Result<()> {
    in_database(call, request(call.text(1)?.to_owned())).await
}

async fn in_database(call: &Invocation<'_>, request: TriggerRequest) -> Result<()> {
    let database = Some(call.text(0)?.to_owned());
    ask(call, AutomationRequest::Triggers { database, request }).await
}

async fn list_triggers(call: &Invocation<'_>) -> Result<()> {
    let request = AutomationRequest::Triggers {
        database: None,
        request: TriggerRequest::List,
    };
    ask(call, request).await
}

fn name_at(call: &Invocation<'_>, position: usize) -> Result<String> {
    let name = call.text(position)?;
    if !(1..=MAX_NAME_BYTES).contains(&name.len()) {
        return Err(call.failure(format!("the name must have 1 to {MAX_NAME_BYTES} bytes")));
    }
    Ok(name.to_owned())
}

/// Returns a map of options, unless it has one that would be ignored.
fn options<'a>(call: &'a Invocation<'_>, position: usize, allowed: &[&str]) -> Result<Config<'a>> {
    let map = call.arguments[position].as_entries();
    match map.keys().find(|key| !allowed.contains(&key.as_str())) {
        None => Ok(Config(map)),
        Some(key) => Err(call.failure(format!(
            "{} has no option {}: it takes {}",
            call.builtin.inputs[position].name,
            quoted(key),
            allowed.join(" and ")
        ))),
    }
}

fn stored(call: &Invocation<'_>, text: &str, parameters: &Map) -> Result<StoredStatement> {
    let Some(Value::Map(parameters)) = Datum::from(parameters.clone()).to_value() else {
        return Err(call.failure("params cannot contain nodes, relationships or paths: pass their ids instead"));
    };
    let statement = StoredStatement::new(text, &parameters);
    if text.len().max(statement.parameter_bytes()) > MAX_STORED_BYTES {
        let kibibytes = MAX_STORED_BYTES >> 10;
        return Err(call.failure(format!(
            "the statement and its params can each have at most {kibibytes} KiB"
        )));
    }
    Ok(statement)
}
