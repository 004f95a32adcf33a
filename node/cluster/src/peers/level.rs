//! The format level of a process that is no member yet.

use std::time::Duration;

use kotoba_proto::v1::admin_service_client::AdminServiceClient;
use kotoba_proto::v1::{WhoAmIRequest, WhoAmIResponse};
use kotoba_tls::Connector;

use super::clients::lazy_channel;

/// The highest level that the process at a peer address reads.
pub async fn readable_level(connector: &Connector, address: &str, within: Duration) -> Result<u32, String> {
    Ok(ask_process(connector, address, within).await?.readable_level)
}

/// Asks the process at a peer address what it says of itself.
pub async fn ask_process(connector: &Connector, address: &str, within: Duration) -> Result<WhoAmIResponse, String> {
    let channel = lazy_channel(connector, address, within).map_err(|error| error.to_string())?;
    let answer = AdminServiceClient::new(channel).who_am_i(WhoAmIRequest {}).await;
    Ok(answer
        .map_err(|status| kotoba_proto::error::reason(&status))?
        .into_inner())
}

/// Whether that process may join a cluster of this level.
pub fn check_level(address: &str, readable: u32, level: u32) -> Result<(), String> {
    match readable >= level {
        true => Ok(()),
        false => Err(format!(
            "the cluster writes format level {level}, and the process at {address} reads only level {readable}: start it from the release that the members run"
        )),
    }
}
