//! The folder of certificates that a member loads. The operator's Secret has the same names.

use std::io::{self, Read};
use std::path::Path;

use crate::{Error, Pair};

/// The authorities that are trusted: one, or two while one follows the other.
pub const CA: &str = "ca.crt";
pub const MEMBER: [&str; 2] = ["member.crt", "member.key"];
/// What clients see.
pub const CLIENTS: [&str; 2] = ["tls.crt", "tls.key"];
/// More than a bundle of all public authorities.
const MAX_BYTES: u64 = 1 << 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Files {
    pub ca: String,
    pub member: Pair,
    pub clients: Pair,
}

impl Files {
    /// None where the folder has no member's certificate: Kubernetes leaves it empty until there is a Secret.
    pub fn read(folder: &Path) -> Result<Option<Self>, Error> {
        let has_member = std::fs::read_dir(folder).and_then(|_| folder.join(MEMBER[0]).try_exists());
        if !has_member.map_err(unreadable(folder))? {
            return Ok(None);
        }
        let pair = |[certificate, key]: [&str; 2]| Pair::read(&folder.join(certificate), &folder.join(key));
        Ok(Some(Files {
            ca: read(&folder.join(CA))?,
            member: pair(MEMBER)?,
            clients: pair(CLIENTS)?,
        }))
    }

    /// Of the certificates alone. By it a member says which it has loaded.
    pub fn digest(&self) -> String {
        let all = [&self.ca, &self.member.certificate, &self.clients.certificate];
        blake3::hash(all.map(String::as_str).join("\0").as_bytes()).to_hex()[..32].to_owned()
    }
}

impl Pair {
    pub fn read(certificate: &Path, key: &Path) -> Result<Self, Error> {
        Ok(Pair {
            certificate: read(certificate)?,
            key: read(key)?,
        })
    }
}

/// A file that is no text, in DER perhaps, is refused later for what it lacks.
pub fn read(path: &Path) -> Result<String, Error> {
    let mut bytes = Vec::new();
    let read = std::fs::File::open(path).and_then(|file| file.take(MAX_BYTES).read_to_end(&mut bytes));
    read.map_err(unreadable(path))?;
    // PEM is ASCII, so this turns the UTF-16 of PowerShell into it.
    if bytes.starts_with(&[0xff, 0xfe]) || bytes.starts_with(&[0xfe, 0xff]) {
        bytes.retain(|byte| (1..0x80).contains(byte));
    }
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

fn unreadable(path: &Path) -> impl FnOnce(io::Error) -> Error {
    let path = path.to_owned();
    |source| Error::Read { path, source }
}
