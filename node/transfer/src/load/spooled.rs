//! Loads the spools that `kotoba migrate` has written.
//!
//! The progress of these loads is not deleted at their end. Running a finished load again therefore creates nothing.

use std::path::{Path, PathBuf};

use kotoba_proto::KotobaCluster;
use kotoba_proto::cluster::MAX_OPERATIONS;

use super::document::Document;
pub(crate) use super::document::spool::SpoolWriter;
use super::initial::{self, Readiness};
use super::pipeline::Pipeline;
use super::plan::Plan;
use super::progress::Progress;
use super::reader::BadRows;
use super::{CONCURRENCY, open_journal};
use kotoba_terminal::CliError;
use kotoba_terminal::output::Format;

/// The spool of the nodes, and that of the relationships.
type Spools = [PathBuf; 2];

pub(crate) async fn obstacle_to_first_load(cluster: &KotobaCluster) -> Result<Option<&'static str>, CliError> {
    Ok(match initial::readiness(cluster).await? {
        Readiness::Unwritten => None,
        Readiness::Written => Some("the cluster has been written before"),
        Readiness::OldLevel => Some("the upgrade of the cluster is not finished"),
        Readiness::Forbidden(_) => Some("the user has neither the role backup nor admin"),
    })
}

pub(crate) async fn first_load(
    cluster: &KotobaCluster,
    spools: &Spools,
    folder: &Path,
    format: Format,
) -> Result<(), CliError> {
    let reading = || Ok((plan(spools)?, BadRows::allowing(0)));
    let filled = initial::fill(cluster, |_| folder.to_owned(), reading, format).await;
    filled.map(drop)
}

pub(crate) async fn load(
    cluster: &KotobaCluster,
    spools: &Spools,
    journal: &Path,
    format: Format,
) -> Result<(), CliError> {
    let plan = plan(spools)?;
    let journal = open_journal(journal, &plan, MAX_OPERATIONS, cluster).await?;
    let progress = Progress::start(format, plan.total_bytes(), false);
    let mut pipeline = Pipeline {
        // The verification of the migration reports a batch that was created twice.
        resend_in_doubt: true,
        ..Pipeline::new(cluster.clone(), CONCURRENCY.into(), Some(journal), progress)
    };
    Ok(pipeline.run(plan).await?)
}

fn plan([nodes, edges]: &Spools) -> Result<Plan, CliError> {
    Ok(Plan {
        node_documents: vec![Document::spool(nodes)?],
        edge_documents: vec![Document::spool(edges)?],
        ..Plan::default()
    })
}
