//! Writes the statements that create the triggers and jobs. They apply to the database in which the script runs.
//!
//! The cluster writes each value as Cypher, so that the parameters keep their types.

use kotoba_proto::{ClusterError, KotobaCluster};
use serde_json::Value;

use super::folder::Folder;
use crate::load::read_back::AUTOMATION_FILE;
use kotoba_terminal::CliError;
use kotoba_terminal::cell;
use kotoba_terminal::output::note;

/// The name of the exported database would be wrong for a load into another one, and could even change the original.
pub(super) const NAME_DATABASE: &str = ":param database => COLLECT { CALL db.info() YIELD name RETURN name }[0]\n";
pub(super) const SWITCH_JOBS_OFF: &str = "\
// Jobs and expiry could delete what was just loaded. To start them, run: ALTER DATABASE name SET OPTION jobs 'on'
ALTER DATABASE $database SET OPTION jobs 'off';
";

const HAS_AUTOMATION: &str = "SHOW PROCEDURES YIELD name WHERE name = 'kotoba.jobs'";
const TRIGGERS: &str = "CALL apoc.trigger.list() YIELD name, query, selector, params, paused \
    RETURN apoc.text.toCypher(name) AS name, apoc.text.toCypher(query) AS statement, \
    apoc.text.toCypher(selector) AS selector, apoc.text.toCypher({params: params}) AS config, paused";
const ALL_TRIGGERS: &str = "CALL kotoba.triggers()";
const ALL_JOBS: &str = "CALL kotoba.jobs()";
const JOBS: &str = "CALL kotoba.jobs() YIELD name, type, state, period, statement, config \
    WHERE type = 'job' AND state IN ['active', 'paused'] \
    RETURN apoc.text.toCypher(name) AS name, apoc.text.toCypher(statement) AS statement, \
    period.seconds AS rate, apoc.text.toCypher(config) AS config";

/// Returns whether the script creates jobs. A database without triggers and jobs gets no file.
pub(super) async fn write(cluster: &KotobaCluster, folder: &Folder) -> Result<bool, CliError> {
    match cell::table(cluster, HAS_AUTOMATION).await {
        Ok(procedures) if !procedures.is_empty() => {}
        // Releases before 0.5.0 have no triggers and no jobs.
        Ok(_) | Err(ClusterError::Unsupported { .. }) => return Ok(false),
        Err(error) => return Err(error.into()),
    }
    let triggers = String::from_iter(visible_triggers(cluster).await?.iter().map(installation));
    let jobs = String::from_iter(visible_jobs(cluster).await?.iter().map(creation));
    if triggers.is_empty() && jobs.is_empty() {
        return Ok(false);
    }
    let switch = if jobs.is_empty() { "" } else { SWITCH_JOBS_OFF };
    folder.write_script(AUTOMATION_FILE, &[NAME_DATABASE, switch, &triggers, &jobs].concat())?;
    Ok(!jobs.is_empty())
}

/// Returns the triggers. If the user may not see their statements, they are only named.
async fn visible_triggers(cluster: &KotobaCluster) -> Result<Vec<Value>, ClusterError> {
    let triggers = cell::table(cluster, ALL_TRIGGERS).await?;
    if triggers.iter().any(|trigger| !trigger["statement"].is_null()) {
        return cell::table(cluster, TRIGGERS).await;
    }
    if !triggers.is_empty() {
        let names = Vec::from_iter(triggers.iter().map(|trigger| trigger["name"].to_string()));
        note(format!(
            "warning: these triggers are not exported, because that needs the role admin: {}",
            names.join(", ")
        ));
    }
    Ok(Vec::new())
}

/// Returns the jobs that have not ended. If the user may not see their statements, they are only named.
async fn visible_jobs(cluster: &KotobaCluster) -> Result<Vec<Value>, ClusterError> {
    let mut jobs = cell::table(cluster, ALL_JOBS).await?;
    jobs.retain(|job| job["type"] == "job" && (job["state"] == "active" || job["state"] == "paused"));
    if jobs.iter().any(|job| job["config"].is_null()) {
        let names = Vec::from_iter(jobs.iter().map(|job| job["name"].to_string()));
        note(format!(
            "warning: these jobs are not exported, because that needs the right to manage jobs, and members of 0.6.0 or \
             later: {}",
            names.join(", ")
        ));
        jobs.clear();
    }
    if jobs.is_empty() {
        return Ok(jobs);
    }
    cell::table(cluster, JOBS).await
}

fn installation(trigger: &Value) -> String {
    let [name, statement, selector, config] = texts(trigger, ["name", "statement", "selector", "config"]);
    let install = format!("CALL apoc.trigger.install($database, {name}, {statement}, {selector}, {config});\n");
    if trigger["paused"] == true {
        format!("{install}CALL apoc.trigger.stop($database, {name});\n")
    } else {
        install
    }
}

fn creation(job: &Value) -> String {
    let [name, statement, config] = texts(job, ["name", "statement", "config"]);
    match job["rate"].as_u64() {
        Some(rate) => format!("CALL apoc.periodic.repeat({name}, {statement}, {rate}, {config});\n"),
        None => format!("CALL apoc.periodic.submit({name}, {statement}, {config});\n"),
    }
}

fn texts<'a, const N: usize>(row: &'a Value, columns: [&str; N]) -> [&'a str; N] {
    columns.map(|column| row[column].as_str().unwrap_or_default())
}
