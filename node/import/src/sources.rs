//! The files and URLs that statements may read. Nothing is allowed unless the administrator has named it.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use percent_encoding::percent_decode_str;
use reqwest::Url;
use tokio::task::spawn_blocking;

use crate::download::Download;
use crate::text::{self, Text};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sources {
    directory: Option<PathBuf>,
    prefixes: Vec<Url>,
}

pub struct Opened {
    /// It must be read on a blocking thread.
    pub text: Text,
    /// This is the path below the import directory, or the URL without its password and its query.
    pub name: String,
}

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("it is not a URL: write file:///NAME for a file in the import directory, or https://HOST/PATH")]
    NotUrl,
    #[error(
        "this member has no import directory: start it with --import-dir DIR (KOTOBA_IMPORT_DIR), or set \
         spec.config.importVolume on Kubernetes"
    )]
    NoDirectory,
    #[error("the import directory {} has no such file", .0.display())]
    Missing(PathBuf),
    #[error("it is not a regular file")]
    NotFile,
    #[error(
        "URLs that begin with {0}/ are not allowed here, or not with this path: add a prefix to --import-urls \
         (KOTOBA_IMPORT_URLS), or to spec.config.importUrls on Kubernetes"
    )]
    NotAllowed(String),
    #[error("{0}")]
    Request(String),
    #[error(transparent)]
    Read(#[from] io::Error),
}

impl Sources {
    /// The error names a prefix that is not valid.
    pub fn new(directory: Option<PathBuf>, prefixes: &[String]) -> Result<Self, String> {
        let parse = |prefix: &String| {
            let is_plain = |url: &Url| is_http(url) && url.query().is_none() && url.authority().find('@').is_none();
            Url::parse(prefix).ok().filter(is_plain).ok_or_else(|| prefix.clone())
        };
        Ok(Sources {
            directory,
            prefixes: prefixes.iter().map(parse).collect::<Result<_, _>>()?,
        })
    }

    pub fn directory(&self) -> Option<&Path> {
        self.directory.as_deref()
    }

    pub fn prefixes(&self) -> Vec<String> {
        self.prefixes.iter().map(Url::to_string).collect()
    }

    pub async fn open(&self, url: &str, download: Download) -> Result<Opened, Error> {
        let url = Url::parse(url).map_err(|_| Error::NotUrl)?;
        if url.scheme() == "file" && url.host().is_none() {
            let directory = self.directory.clone().ok_or(Error::NoDirectory)?;
            return spawn_blocking(move || open_file(&directory, &url))
                .await
                .map_err(io::Error::other)?;
        }
        if !is_http(&url) {
            return Err(Error::NotUrl);
        }
        self.check_url(&url)?;
        let name = url.origin().ascii_serialization() + url.path();
        let body = download.begin(self, url).await?;
        let text = spawn_blocking(|| text::of_stream(body))
            .await
            .map_err(io::Error::other)??;
        Ok(Opened { text, name })
    }

    /// A prefix covers whole segments of a path, so `/data` does not allow `/database`.
    pub(crate) fn check_url(&self, url: &Url) -> Result<(), Error> {
        // Some servers decode a path before they resolve its dots, or cut a segment at a semicolon.
        let decoded = percent_decode_str(url.path()).decode_utf8_lossy();
        let climbs = decoded.split(['/', '\\', ';']).any(|segment| segment == "..");
        let covers = |prefix: &Url| {
            let rest = url.path().strip_prefix(prefix.path().trim_end_matches('/'));
            prefix.origin() == url.origin() && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        if climbs || !self.prefixes.iter().any(covers) {
            return Err(Error::NotAllowed(url.origin().ascii_serialization()));
        }
        Ok(())
    }
}

fn is_http(url: &Url) -> bool {
    matches!(url.scheme(), "http" | "https")
}

/// A file outside the directory is reported as missing, so the answer does not tell whether it exists.
fn open_file(directory: &Path, url: &Url) -> Result<Opened, Error> {
    let name = percent_decode_str(url.path())
        .decode_utf8()
        .map_err(|_| Error::NotUrl)?;
    let resolve = || {
        let root = directory.canonicalize().ok()?;
        let path = root.join(name.trim_start_matches('/')).canonicalize().ok()?;
        path.starts_with(&root).then_some(path)
    };
    let path = resolve().ok_or_else(|| Error::Missing(directory.to_owned()))?;
    if !path.is_file() {
        return Err(Error::NotFile);
    }
    Ok(Opened {
        text: text::of_file(&path, None, &Arc::default())?,
        name: name.into_owned(),
    })
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn a_prefix_allows_only_its_own_origin_and_the_paths_below_it() {
        let sources = Sources::new(None, &["https://data.example/open".to_owned()]).unwrap();
        let is_allowed = |url: &str| sources.check_url(&Url::parse(url).unwrap()).is_ok();
        for url in ["https://data.example/open", "https://DATA.example:443/open/a/b.csv?x=1"] {
            assert!(is_allowed(url), "{url}");
        }
        for url in [
            "http://data.example/open/a.csv",
            "https://data.example:8443/open/a.csv",
            "https://data.example.other.example/open/a.csv",
            "https://data.example@other.example/open/a.csv",
            "https://data.example/opened/a.csv",
            "https://data.example/open/../closed.csv",
            "https://data.example/open/%2e%2e/closed.csv",
            "https://data.example/open/..%2fclosed.csv",
            "https://data.example/open/..;/closed.csv",
        ] {
            assert!(!is_allowed(url), "{url}");
        }
    }

    #[test]
    fn a_prefix_must_be_a_plain_http_url() {
        for prefix in [
            "data.example",
            "ftp://data.example",
            "https://ada:secret@data.example",
            "https://a.example/?b",
        ] {
            assert_eq!(Sources::new(None, &[prefix.to_owned()]), Err(prefix.to_owned()));
        }
    }

    #[test]
    fn no_path_and_no_link_leads_out_of_the_directory() {
        let outer = tempfile::tempdir().unwrap();
        let directory = outer.path().join("import");
        fs::create_dir_all(directory.join("folder")).unwrap();
        fs::write(outer.path().join("outside.csv"), "a").unwrap();
        fs::write(directory.join("folder/a b.csv"), "a").unwrap();
        symlink("folder/a b.csv", directory.join("inner.csv")).unwrap();
        symlink("../outside.csv", directory.join("outer.csv")).unwrap();
        symlink("..", directory.join("parent")).unwrap();
        let open = |url: &str| open_file(&directory, &Url::parse(url).unwrap()).map(|opened| opened.name);
        assert_eq!(open("file:///folder/a%20b.csv").unwrap(), "/folder/a b.csv");
        assert_eq!(open("file:/inner.csv").unwrap(), "/inner.csv");
        assert!(matches!(open("file:///folder"), Err(Error::NotFile)));
        let absolute = format!("file:///{}/outside.csv", outer.path().display());
        for url in [
            "file:///../outside.csv",
            "file:///..%2foutside.csv",
            "file:///outer.csv",
            "file:///parent/outside.csv",
            &absolute,
        ] {
            assert!(matches!(open(url), Err(Error::Missing(_))), "{url}");
        }
    }
}
