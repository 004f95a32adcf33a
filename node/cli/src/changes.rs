//! `kotoba changes`: prints the change stream, and enables or disables it.

use std::io::Write;
use std::pin::pin;
use std::time::Duration;

use clap::{Args, Subcommand, value_parser};
use kotoba_graph::change::{Moment, Position};
use kotoba_graph::key::DatabaseId;
use kotoba_proto::KotobaCluster;
use kotoba_proto::cluster::{ChangeCalls, DatabaseCalls};
use kotoba_proto::terminal::{printable, printable_json};
use kotoba_state::meta::MAX_CHANGE_RETENTION_S;
use serde_json::Value;

use crate::reader;
use kotoba_terminal::cell;
use kotoba_terminal::output::{Format, Output, Record};
use kotoba_terminal::{CliError, ClientArgs};

const ASK_EVERY: Duration = Duration::from_millis(200);
/// One statement gives at most so many changes, so that it ends within the deadline of a request.
const CHANGES_PER_STATEMENT: u64 = 10_000;

/// Print the changes of the graph as they are committed, or enable or disable their recording
#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "\
Each line is one row of the procedure db.cdc.query. To go on later, pass the id of the last line to --after. See
docs/changes.md.

Examples:
  kotoba changes enable --retention-s 86400
  kotoba changes -o json
  kotoba changes --after earliest --limit 100"
)]
pub struct ChangesArgs {
    #[command(subcommand)]
    command: Option<ChangesCommand>,
    /// Begin after this position, timestamp or time, or at the oldest change with `earliest` [default: now]
    #[arg(long, value_name = "POSITION")]
    after: Option<String>,
    /// Stop after N changes
    #[arg(long, value_name = "N")]
    limit: Option<u64>,
    /// Stop at the present instead of waiting for new changes
    #[arg(long)]
    no_wait: bool,
}

impl ChangesArgs {
    /// Returns whether the command prints the changes of one database. The subcommands concern the whole cluster.
    pub(super) fn reads_events(&self) -> bool {
        self.command.is_none()
    }
}

#[derive(Debug, Subcommand)]
enum ChangesCommand {
    /// Begin to record changes, or change how long they are kept
    #[command(after_help = "Examples:
  kotoba changes enable
  kotoba changes enable --retention-s 3600")]
    Enable {
        /// Time for which changes are kept, in seconds; at most a week
        #[arg(long, value_name = "SECONDS", default_value_t = 86_400, value_parser = value_parser!(u32).range(1..=i64::from(MAX_CHANGE_RETENTION_S)))]
        retention_s: u32,
    },
    /// Stop recording changes; all positions become invalid, and followers and archives cannot go on
    #[command(after_help = "Examples:
  kotoba changes disable")]
    Disable,
}

pub(super) async fn run(
    args: ChangesArgs,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let cluster = client.connect()?;
    let retention_s = match args.command {
        None => {
            let database = match client.database.is_some() {
                true => DatabaseId(DatabaseCalls(cluster.clone()).get().await?.number),
                false => DatabaseId::DEFAULT,
            };
            let after = first_position(&cluster, database, args.after.as_deref()).await?;
            let cluster = client.connect_with_patience(client.deadline())?;
            return tokio::select! {
                printed = print_all(&cluster, after, &args, output) => printed,
                () = pin!(reader::is_gone()) => Ok(()),
            };
        }
        Some(ChangesCommand::Enable { retention_s }) => retention_s,
        Some(ChangesCommand::Disable) => 0,
    };
    calls(&cluster).await?.set_changes(retention_s).await?;
    let record = Record::new().field("is_enabled", retention_s > 0);
    Ok(output.record(record.field("retention_s", retention_s))?)
}

/// Refuses a cluster that would not know the calls.
pub(super) async fn calls(cluster: &KotobaCluster) -> Result<ChangeCalls, CliError> {
    match cluster.get_status().await?.changes {
        Some(_) => Ok(ChangeCalls(cluster.clone())),
        None => Err(CliError::Refused(
            "this command works only after all members are upgraded and the upgrade is finished: see `kotoba upgrade status`"
                .to_owned(),
        )),
    }
}

pub(super) async fn timestamp_of(cluster: &KotobaCluster, moment: Moment) -> Result<u64, CliError> {
    match moment {
        Moment::Timestamp(at) => Ok(at),
        Moment::Time(time_ms) => Ok(calls(cluster).await?.find_snapshot(time_ms).await?),
    }
}

async fn first_position(
    cluster: &KotobaCluster,
    database: DatabaseId,
    after: Option<&str>,
) -> Result<String, CliError> {
    match after.map(|text| (text, text.parse::<Moment>())) {
        None => position(cluster, "current").await,
        Some(("earliest", _)) => position(cluster, "earliest").await,
        Some((_, Ok(moment))) => {
            let position = Position::after(timestamp_of(cluster, moment).await?);
            Ok(position.to_text(&Position::owner(&cluster.get_status().await?.cluster_id, database)))
        }
        Some((text, Err(_))) if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric()) => {
            Ok(text.to_owned())
        }
        Some((_, Err(expected))) => Err(CliError::Usage(format!(
            "--after is not a position or `earliest`: {expected}"
        ))),
    }
}

async fn position(cluster: &KotobaCluster, procedure: &str) -> Result<String, CliError> {
    let mut records = cluster
        .read(format!("CALL db.cdc.{procedure}()"), Default::default())
        .await?;
    let row = records.next().await?.unwrap_or_default();
    Ok(row.first().map(cell::field).unwrap_or_default())
}

async fn print_all(
    cluster: &KotobaCluster,
    mut after: String,
    args: &ChangesArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let mut left = args.limit.unwrap_or(u64::MAX);
    while left > 0 {
        // If nothing follows the position, it moves here. Otherwise it would leave the retention while nothing is written.
        let current = position(cluster, "current").await?;
        let wanted = left.min(CHANGES_PER_STATEMENT);
        let mut printed = 0;
        match print_some(cluster, &mut after, wanted, &mut printed, output).await {
            // The connection has broken, and the next statement goes on at another member.
            Err(CliError::Cluster(_)) if printed > 0 => {}
            Err(error) => return Err(error),
            Ok(()) if printed == wanted => {}
            Ok(()) if args.no_wait => return Ok(()),
            Ok(()) => {
                after = if printed == 0 { current } else { after };
                tokio::time::sleep(ASK_EVERY).await;
            }
        }
        left -= printed;
    }
    Ok(())
}

async fn print_some(
    cluster: &KotobaCluster,
    after: &mut String,
    wanted: u64,
    printed: &mut u64,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let parameters = [
        ("from".to_owned(), after.as_str().into()),
        ("limit".to_owned(), wanted.cast_signed().into()),
    ];
    let statement = "CALL db.cdc.query($from) YIELD id, txId, seq, metadata, event RETURN id, txId, seq, metadata, event LIMIT $limit";
    let mut records = cluster.read(statement, parameters.into()).await?;
    let columns = records.columns().to_vec();
    while let Some(row) = records.next().await? {
        let change = Value::Object(columns.iter().cloned().zip(row.iter().map(cell::json)).collect());
        let line = match output.format {
            Format::Json => printable_json(&change),
            Format::Table => printable(&describe(&change)),
        };
        output.text(&(line + "\n"))?;
        output.flush()?;
        change["id"].as_str().unwrap_or_default().clone_into(after);
        *printed += 1;
    }
    Ok(())
}

/// Returns one line for a person.
fn describe(change: &Value) -> String {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let event = &change["event"];
    let (verb, state) = match event["operation"].as_str() {
        Some("c") => ("created", "after"),
        Some("d") => ("deleted", "before"),
        _ => ("updated", "after"),
    };
    let (state, id) = (&event["state"][state], text(&event["elementId"]));
    let entity = match state["labels"].as_array() {
        Some(labels) => format!(
            "({id}{})",
            String::from_iter(labels.iter().map(|label| format!(":{}", text(label))))
        ),
        None => format!(
            "({})-[{id}:{}]->({})",
            text(&event["start"]["elementId"]),
            text(&event["type"]),
            text(&event["end"]["elementId"])
        ),
    };
    let time = text(&change["metadata"]["txCommitTime"]);
    format!("{}  {time}  {verb}  {entity}  {}", change["txId"], state["properties"])
}
