//! `kotoba dev`: a whole cluster in one process, to try things.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use clap::Args;
use kotoba_cli::CliError;

use crate::config::{ImportSettings, ListenSettings, QuerySettings};
use crate::dev::DevCluster;
use crate::listen::ListenError;

/// Enough to see zones, moves and failures; more members in one process only share its CPU.
const MAX_MEMBERS: i64 = 9;

/// Run a development cluster of several members in one process
#[derive(Clone, Debug, Args)]
#[command(after_help = "Examples:
  kotoba dev
  kotoba dev --members 1 --keep
  kotoba dev --data-dir ./play
  kotoba dev --address 127.0.0.1:8600     a second cluster: console 8680, Bolt 8687, clients 8700

Without --keep or --data-dir, all data is deleted when the command exits.")]
pub struct DevArgs {
    /// Number of members, 1 to 9
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=MAX_MEMBERS))]
    pub members: u8,
    /// Peer address of the first member, as for `kotoba serve`; each further member uses the next port
    #[arg(long, value_name = "IP:PORT", default_value = "127.0.0.1:7600")]
    pub address: SocketAddr,
    /// Origins of your own web pages that may use the database, for example http://localhost:3000
    #[arg(long, value_name = "ORIGIN", env = "KOTOBA_ALLOWED_ORIGINS", value_delimiter = ',')]
    pub allowed_origins: Vec<String>,
    /// Keep the data in this folder
    #[arg(long, value_name = "DIR")]
    pub data_dir: Option<PathBuf>,
    /// Keep the data in ~/.local/share/kotoba/dev
    #[arg(long, conflicts_with = "data_dir")]
    pub keep: bool,
    /// Require a login as the user neo4j, with a password that is generated at each start and printed. This is the default
    /// for a new cluster on an address other than loopback, and for a folder that has required a login before
    #[arg(long)]
    pub generate_password: bool,
    /// Require no login, even on an address that other machines can reach, or for a folder that has required one
    #[arg(long, conflicts_with = "generate_password")]
    pub open: bool,
    /// Stop when the standard input is closed, so that the cluster does not outlive the program that has started it
    #[arg(long)]
    pub stop_with_stdin: bool,
    /// Print the addresses as one line of JSON when the cluster is ready, and nothing else
    #[arg(long)]
    pub ready_json: bool,
    #[command(flatten)]
    pub import: ImportSettings,
    #[command(flatten)]
    pub queries: QuerySettings,
}

impl DevArgs {
    /// Where the data stays; `None` for a temporary directory. `data_home` and `home` as the XDG base directories define them.
    pub fn kept_data_dir(&self, data_home: Option<&Path>, home: Option<&Path>) -> Result<Option<PathBuf>, CliError> {
        if !self.keep {
            return Ok(self.data_dir.clone());
        }
        let data_home = data_home
            .map(Path::to_owned)
            .or_else(|| home.map(|home| home.join(".local/share")));
        match data_home {
            Some(data_home) => Ok(Some(data_home.join("kotoba/dev"))),
            None => Err(CliError::Usage(
                "HOME is not set; say where to keep the data with --data-dir DIR".into(),
            )),
        }
    }
}

pub(super) async fn run(args: DevArgs) -> Result<(), CliError> {
    ListenSettings::check_room(args.address, args.members)
        .map_err(|problem| CliError::Usage(format!("--address {problem}")))?;
    let home = |name| std::env::var_os(name).map(PathBuf::from);
    let kept = args.kept_data_dir(home("XDG_DATA_HOME").as_deref(), home("HOME").as_deref())?;
    let cluster = DevCluster {
        members: args.members,
        address: args.address,
        allowed_origins: args.allowed_origins,
        import: args.import,
        queries: args.queries,
        data_dir: kept,
        generates_password: args.generate_password,
        is_meant_to_be_open: args.open,
        prints_json: args.ready_json,
        stops_with_stdin: args.stop_with_stdin,
    };
    crate::dev::run(cluster)
        .await
        .map_err(|error| match error.downcast::<ListenError>() {
            Ok(taken) => taken.chosen_by("address").into(),
            Err(other) => other,
        })
        .map_err(|error| CliError::Refused(format!("{error:#}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn args(keep: bool) -> DevArgs {
        DevArgs {
            members: 3,
            address: ([127, 0, 0, 1], 7600).into(),
            allowed_origins: Vec::new(),
            import: Default::default(),
            queries: Default::default(),
            data_dir: None,
            keep,
            generate_password: false,
            open: false,
            stop_with_stdin: false,
            ready_json: false,
        }
    }

    #[test]
    fn data_is_kept_only_on_request_and_under_the_home_directory() {
        let home = Path::new("/home/ada");
        assert_eq!(args(false).kept_data_dir(None, Some(home)).unwrap(), None);
        let kept = args(true).kept_data_dir(None, Some(home)).unwrap();
        assert_eq!(kept, Some(home.join(".local/share/kotoba/dev")));
        let kept = args(true).kept_data_dir(Some(Path::new("/data")), Some(home)).unwrap();
        assert_eq!(kept, Some(PathBuf::from("/data/kotoba/dev")));
        assert!(args(true).kept_data_dir(None, None).is_err());
    }
}
