//! Where backups lie: a folder, or a prefix in a bucket. Each has the folder `CLUSTER_ID/BACKUP_ID` there.

pub(crate) mod cloud;
mod responses;

use std::io;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kotoba_proto::error::error_chain;
use object_store::local::LocalFileSystem;
use object_store::path::{Path, PathPart};
use object_store::{ObjectStore, ObjectStoreExt, PutPayload};

use self::cloud::Cloud;
use crate::{Error, Progress, blocking};

/// A request that gets no answer in that time is sent so often in all.
const ATTEMPTS_WITHOUT_ANSWER: usize = 3;
const PROBE_WITHIN: Duration = Duration::from_secs(3);

#[derive(Clone, Debug)]
pub struct StoreOptions {
    /// The URL of a server that takes the place of the cloud's own.
    pub endpoint: Option<String>,
    /// PEM; trusted beside the usual authorities.
    pub ca_file: Option<PathBuf>,
    /// For so long a request that fails is sent again.
    pub patience: Duration,
    /// A folder that is missing is made.
    pub may_create: bool,
}

#[derive(Clone)]
pub struct Store {
    objects: Arc<dyn ObjectStore>,
    /// Of a bucket: the same, but no request is sent again.
    without_retries: Option<Arc<dyn ObjectStore>>,
    url: String,
    /// Names the variables for keys, if none of them is set.
    missing_keys: Option<&'static str>,
    /// This is set if the store is a folder.
    root: Option<PathBuf>,
    /// This is set if the store is a bucket.
    request_timeout: Option<Duration>,
}

/// What is directly in a folder of a store.
#[derive(Default)]
pub(crate) struct Contents {
    pub folders: Vec<Path>,
    pub objects: Vec<Object>,
}

pub(crate) struct Object {
    pub location: Path,
    pub size: u64,
    pub modified_ms: i64,
}

impl Store {
    /// Opens a folder, or a URL with the scheme `s3`, `gs` or `az`.
    pub fn open(url: &str, options: &StoreOptions) -> Result<Self, Error> {
        let bucket = |cloud, place| {
            cloud::open(cloud, place, options).map_err(|cause| Error::Usage(format!("cannot use {url}: {cause}")))
        };
        let store = match url.split_once("://") {
            Some(("s3", place)) => bucket(Cloud::Amazon, place)?,
            Some(("gs", place)) => bucket(Cloud::Google, place)?,
            Some(("az", place)) => bucket(Cloud::Azure, place)?,
            Some(("file", path)) => folder(path, options)?,
            None => folder(url, options)?,
            Some((scheme, _)) => {
                return Err(Error::Usage(format!(
                    "a store must be a folder, s3://BUCKET/PREFIX, gs://BUCKET/PREFIX or az://CONTAINER/PREFIX, not {scheme}://; \
                     give the address of a server with --endpoint"
                )));
            }
        };
        let url = url.trim_end_matches('/').to_owned();
        Ok(Store { url, ..store })
    }

    fn of(objects: impl ObjectStore) -> Self {
        Store {
            objects: Arc::new(objects),
            without_retries: None,
            url: String::new(),
            missing_keys: None,
            root: None,
            request_timeout: None,
        }
    }

    /// Says at once what the first request would say only behind all its retries. Waiting mends no certificate.
    pub async fn probe(&self, progress: &dyn Progress) -> Result<(), Error> {
        let Some(objects) = &self.without_retries else {
            return Ok(());
        };
        let answer = tokio::time::timeout(PROBE_WITHIN, objects.head(&Path::from("probe"))).await;
        let Ok(Err(error @ object_store::Error::Generic { .. })) = answer else {
            return Ok(());
        };
        match error_chain(&error).rsplit_once("invalid peer certificate: ") {
            Some((_, fault)) => Err(Error::Usage(format!(
                "the certificate of the server of {} is not trusted: {fault}; name its authority with --store-ca, or \
                 store.caConfigMap in a resource",
                self.url
            ))),
            None => {
                progress.remark(&format!(
                    "a request to {} failed and is being retried: {}",
                    self.url,
                    self.cause(&error)
                ));
                Ok(())
            }
        }
    }

    pub fn url(&self) -> &str {
        &self.url
    }

    pub(crate) fn place(&self, path: &Path) -> String {
        format!("{}/{path}", self.url)
    }

    /// It is there whole or not at all, also when the power fails.
    pub(crate) async fn put(&self, path: &Path, bytes: Vec<u8>) -> Result<(), Error> {
        let payload = PutPayload::from(bytes);
        let put = self.send(|| self.objects.put(path, payload.clone())).await;
        put.map(drop).map_err(self.failed("write", path))
    }

    pub(crate) async fn get(&self, path: &Path) -> Result<Option<Bytes>, Error> {
        match self
            .send(|| async { self.objects.get(path).await?.bytes().await })
            .await
        {
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            read => read.map(Some).map_err(self.failed("read", path)),
        }
    }

    pub(crate) async fn get_range(&self, path: &Path, range: Range<u64>) -> Result<Bytes, Error> {
        self.send(|| self.objects.get_range(path, range.clone()))
            .await
            .map_err(self.failed("read", path))
    }

    /// What is directly in a folder, from all pages of the list.
    pub(crate) async fn list(&self, folder: &Path) -> Result<Contents, Error> {
        if let Some(root) = &self.root {
            let (directory, prefix) = (root.join(folder.as_ref()), folder.clone());
            let listed = blocking(move || list_directory(&directory, &prefix)).await;
            return listed.map_err(|error| Error::Store {
                action: "list",
                place: self.place(folder),
                cause: error.to_string(),
            });
        }
        let listed = self
            .send(|| self.objects.list_with_delimiter(Some(folder)))
            .await
            .map_err(self.failed("list", folder))?;
        let objects = listed.objects.into_iter().map(|object| Object {
            location: object.location,
            size: object.size,
            modified_ms: object.last_modified.timestamp_millis(),
        });
        Ok(Contents {
            folders: listed.common_prefixes,
            objects: objects.collect(),
        })
    }

    /// The library counts the time for retries from the first attempt, so it never repeats a request that has timed out.
    async fn send<T, F: Future<Output = object_store::Result<T>>>(&self, request: impl Fn() -> F) -> F::Output {
        for _ in 1..ATTEMPTS_WITHOUT_ANSWER {
            let began = tokio::time::Instant::now();
            let outcome = request().await;
            if outcome.is_ok() || self.request_timeout.is_none_or(|timeout| began.elapsed() < timeout) {
                return outcome;
            }
        }
        request().await
    }

    pub(crate) async fn delete(&self, path: &Path) -> Result<(), Error> {
        match self.send(|| self.objects.delete(path)).await {
            Err(object_store::Error::NotFound { .. }) => Ok(()),
            deleted => deleted.map_err(self.failed("delete", path)),
        }
    }

    pub(crate) fn damaged(&self, path: &Path, what: impl Into<String>) -> Error {
        Error::Damaged {
            place: self.place(path),
            what: what.into(),
        }
    }

    fn failed(&self, action: &'static str, path: &Path) -> impl FnOnce(object_store::Error) -> Error {
        move |error| Error::Store {
            action,
            place: self.place(path),
            cause: self.cause(&error),
        }
    }

    fn cause(&self, error: &object_store::Error) -> String {
        // The library's messages repeat their causes, but for the last.
        let (mut cause, chain) = (error.to_string(), error_chain(error));
        if let Some(root) = chain.rsplit(": ").next().filter(|root| !cause.contains(root)) {
            cause = format!("{cause}: {root}");
        }
        cause = without_xml(&cause).unwrap_or(cause);
        if let Some(keys) = self.missing_keys {
            cause = format!("{cause} ({keys} are not set, so the identity of the machine or pod was used)");
        }
        cause
    }
}

/// Of the document with which a server refuses a request, the code and the message stay.
fn without_xml(cause: &str) -> Option<String> {
    let (before, document) = cause.split_at(cause.find('<')?);
    let element = |name: &str| Some(document.split_once(&format!("<{name}>"))?.1.split_once('<')?.0);
    let code = element("Code")?;
    Some(element("Message").map_or(format!("{before}{code}"), |message| {
        format!("{before}{code}: {message}")
    }))
}

fn folder(path: &str, options: &StoreOptions) -> Result<Store, Error> {
    let failed = |cause: &dyn std::fmt::Display| Error::Usage(format!("cannot use the folder {path}: {cause}"));
    if options.may_create {
        std::fs::create_dir_all(path).map_err(|error| failed(&error))?;
    }
    std::fs::read_dir(path).map_err(|error| failed(&error))?;
    let folder = LocalFileSystem::new_with_prefix(path).map_err(|error| failed(&error))?;
    Ok(Store {
        root: Some(path.into()),
        ..Store::of(folder.with_fsync(true).with_automatic_cleanup(true))
    })
}

/// Skips entries whose names no backup can have, and links that lead nowhere. The library's list fails on such names.
fn list_directory(directory: &std::path::Path, prefix: &Path) -> io::Result<Contents> {
    let mut contents = Contents::default();
    let entries = match std::fs::read_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(contents),
        entries => entries?,
    };
    for entry in entries {
        let entry = entry?;
        let name = entry.file_name();
        let Some(name) = name.to_str().and_then(|name| PathPart::parse(name).ok()) else {
            continue;
        };
        let location = prefix.clone().join(name);
        match entry.path().metadata() {
            Ok(metadata) if metadata.is_dir() => contents.folders.push(location),
            Ok(metadata) => contents.objects.push(Object {
                location,
                size: metadata.len(),
                modified_ms: metadata.mtime().saturating_mul(1_000),
            }),
            Err(error) if error.kind() == io::ErrorKind::NotFound || entry.path().is_symlink() => {}
            Err(error) => return Err(error),
        }
    }
    Ok(contents)
}
