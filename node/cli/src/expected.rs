//! `--if-cid`: a change that is made only where the entity is still at the version that was seen.

use bytes::Bytes;
use clap::Args;
use kotoba_proto::ContentId;

#[derive(Clone, Debug, Default, Args)]
pub(super) struct Expected {
    /// Make the change only if the node or edge still has this content id; `get -o json` prints the full content id
    #[arg(long = "if-cid", value_name = "CID")]
    cid: Option<ContentId>,
}

impl Expected {
    /// As it is sent; empty for any version.
    pub(super) fn bytes(self) -> Bytes {
        self.cid.map(ContentId::into_bytes).unwrap_or_default()
    }
}
