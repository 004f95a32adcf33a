//! What members and their clients need for TLS and a login.

use std::path::PathBuf;

use anyhow::Result;
use kotoba_proto::Credentials;

pub const USER: &str = "bench";
pub const PASSWORD: &str = "the password of a measurement";

#[derive(Clone, Debug)]
pub struct Certificates {
    /// As `kotoba cert member` writes it.
    pub folder: PathBuf,
    pub ca: String,
}

impl Certificates {
    pub fn credentials(&self) -> Result<Credentials> {
        let trusting = Credentials::default().with_tls(Some(&self.ca), None)?;
        Ok(trusting.with_password(USER, PASSWORD))
    }
}
