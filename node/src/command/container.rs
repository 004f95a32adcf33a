//! `kotoba container`: the entry point of the image that replaces Neo4j's.

use std::ffi::OsString;

use clap::Args;
use kotoba_cli::CliError;

use super::logging;
use crate::config::Settings;
use crate::container::Container;

/// Run a database of one member in place of Neo4j's container image
#[derive(Clone, Debug, Args)]
#[command(
    after_help = "The variable NEO4J_AUTH must be neo4j/PASSWORD or none. The flags and variables of `kotoba serve` apply too.
By default, the data is in /data, Bolt listens on 0.0.0.0:7687, and HTTP on 0.0.0.0:7474. docs/container.md has the rules."
)]
pub struct ContainerArgs {
    #[command(flatten)]
    pub settings: Settings,
}

pub(super) async fn run(args: ContainerArgs) -> Result<(), CliError> {
    if let Some(name) = ["KOTOBA_CONFIG", "KOTOBA_ADDRESS"]
        .into_iter()
        .find(|name| std::env::var_os(name).is_some())
    {
        return Err(CliError::Usage(format!(
            "{name} is not supported by this command: give each setting as a variable of its own"
        )));
    }
    let text = |text: OsString| text.to_string_lossy().into_owned();
    let variables = std::env::vars_os().map(|(name, value)| (text(name), text(value)));
    let container = Container::prepare(args.settings, variables.collect());
    let container = container.map_err(|error| CliError::Usage(format!("{error:#}")))?;
    logging::start(&container.config.log);
    container
        .run()
        .await
        .map_err(|error| CliError::Refused(format!("{error:#}")))
}
