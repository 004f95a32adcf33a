//! `kotoba serve --bootstrap`: a member that founds a closed cluster of its own, with certificates that it creates itself.

use kotoba_cli::{CliError, create_first_certificates};
use kotoba_proto::error::error_chain;
use kotoba_proto::tls::files::MEMBER;
use tracing::info;

use crate::config::{Closing, Config};
use crate::member::directory::Directory;
use crate::member::identity::Identity;

/// The folders of the CA and of the member's certificates, within the data directory.
const AUTHORITY_FOLDER: &str = "authority";
const TLS_FOLDER: &str = "tls";

/// Makes a member found a cluster if its disk is empty, and gives it certificates if it has none.
pub(super) fn prepare(config: &mut Config) -> Result<(), CliError> {
    if !config.peers.is_empty() || config.is_read_replica {
        return Err(CliError::Usage(
            "--bootstrap founds a cluster of this member alone, so it cannot be combined with --peers or --read-replica".to_owned(),
        ));
    }
    config.founding.alone = true;
    config.founding.closing = Closing::Always;
    if config.security.tls_dir.is_some() {
        return Ok(());
    }
    // The lock keeps a second process from replacing the certificates of the first.
    let directory = Directory::open(&config.data_dir).map_err(|error| CliError::Refused(error_chain(&error)))?;
    let folder = directory.path().join(TLS_FOLDER);
    if !folder.join(MEMBER[0]).exists() {
        let is_member = Identity::read(directory.path()).is_ok_and(|identity| identity.assignment().is_some());
        if is_member || config.security.is_meant_to_be_open {
            return Ok(());
        }
        let authority = directory.path().join(AUTHORITY_FOLDER);
        create_first_certificates(&authority, &folder, advertised_hosts(config))?;
        info!(
            authority = %authority.display(),
            certificates = %folder.display(),
            "a CA and certificates were created; clients trust ca.crt"
        );
    }
    config.security.tls_dir = Some(folder);
    config.security.requires_member_tls = true;
    Ok(())
}

fn advertised_hosts(config: &Config) -> Vec<String> {
    let addresses = [&config.client_advertise, &config.peer_advertise];
    let hosts = addresses.into_iter().filter_map(|address| address.rsplit_once(':'));
    let mut hosts = Vec::from_iter(hosts.map(|(host, _)| host.trim_matches(['[', ']']).to_owned()));
    hosts.dedup();
    hosts
}
