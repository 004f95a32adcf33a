//! Where backups lie: a folder, or a prefix in an S3 bucket. Each has the folder `CLUSTER_ID/BACKUP_ID` there.

use std::io;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kotoba_proto::error::error_chain;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey, Checksum};
use object_store::local::LocalFileSystem;
use object_store::path::{Path, PathPart};
use object_store::prefix::PrefixStore;
use object_store::{Certificate, ClientOptions, ObjectStore, ObjectStoreExt, PutPayload, RetryConfig};

use crate::{Error, Progress, blocking};

/// One object, up to 16 MiB, may take so many times the patience.
const PATIENCE_OF_AN_OBJECT: u32 = 4;
/// A request that gets no answer in that time is sent so often in all.
const ATTEMPTS_WITHOUT_ANSWER: usize = 3;
const PROBE_WITHIN: Duration = Duration::from_secs(3);
const NO_KEYS: &str =
    "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are not set, so the identity of the machine or pod was used";

#[derive(Clone, Debug)]
pub struct StoreOptions {
    /// Of a server other than Amazon's.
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
    has_no_keys: bool,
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
    /// `s3://BUCKET/PREFIX`, or a folder. Keys and region come from the environment, as with Amazon's tools.
    pub fn open(url: &str, options: &StoreOptions) -> Result<Self, Error> {
        let store = match url.split_once("://") {
            Some(("s3", place)) => bucket(place, options)?,
            Some(("file", path)) => folder(path, options)?,
            None => folder(url, options)?,
            Some((scheme, _)) => {
                return Err(Error::Usage(format!(
                    "a store must be a folder or s3://BUCKET/PREFIX, not {scheme}://; give the address of an S3 server with --endpoint"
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
            has_no_keys: false,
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
        if self.has_no_keys {
            cause = format!("{cause} ({NO_KEYS})");
        }
        cause
    }
}

/// Of the document with which an S3 server refuses a request, the code and the message stay.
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

/// Takes the settings of S3 from variables. A Secret that was made with `echo` gives them a line break, which is removed.
pub(crate) fn s3_settings(
    variables: impl Iterator<Item = (String, String)>,
    is_amazon: bool,
) -> Result<AmazonS3Builder, String> {
    let mut builder = AmazonS3Builder::new();
    for (name, value) in variables.filter(|(name, _)| name.starts_with("AWS_")) {
        let Ok(key) = name.to_ascii_lowercase().parse() else {
            continue;
        };
        let value = value.trim_start_matches('\u{feff}').trim();
        // The library panics on a value that cannot be sent in a header.
        if value.contains(char::is_control) && !matches!(key, AmazonS3ConfigKey::Client(_)) {
            return Err(format!("{name} contains a line break or another control character"));
        }
        builder = builder.with_config(key, value);
    }
    // A bucket with Object Lock demands a checksum. Some other servers refuse one.
    let chosen = [
        AmazonS3ConfigKey::Checksum,
        AmazonS3ConfigKey::Endpoint,
        AmazonS3ConfigKey::S3Endpoint,
    ];
    if is_amazon && chosen.iter().all(|key| builder.get_config_value(key).is_none()) {
        builder = builder.with_checksum_algorithm(Checksum::SHA256);
    }
    Ok(builder)
}

fn bucket(place: &str, options: &StoreOptions) -> Result<Store, Error> {
    let wrong = |cause: &dyn std::fmt::Display| Error::Usage(format!("cannot use s3://{place}: {cause}"));
    let (bucket, prefix) = place.split_once('/').unwrap_or((place, ""));
    if bucket.is_empty() || !bucket.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c)) {
        return Err(wrong(&"write s3://BUCKET/PREFIX, and name a server with --endpoint"));
    }
    // Fails where the program has installed one already.
    #[allow(
        deprecated,
        reason = "ring has no post-quantum key exchange, but is the one provider of the workspace"
    )]
    let _ = rustls::crypto::ring::default_provider().install_default();
    let mut client = ClientOptions::new()
        // Only an endpoint that says http:// is asked without TLS.
        .with_allow_http(true)
        .with_timeout(options.patience * PATIENCE_OF_AN_OBJECT);
    for authority in authorities(options).map_err(|cause| wrong(&cause))? {
        client = client.with_root_certificate(authority);
    }
    let variables =
        std::env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
    let mut builder = s3_settings(variables, options.endpoint.is_none())
        .map_err(|cause| wrong(&cause))?
        .with_bucket_name(bucket)
        .with_client_options(client)
        // Not every server has the call for many at once.
        .with_disable_bulk_delete(true);
    if let Some(endpoint) = &options.endpoint {
        let is_url = reqwest::Url::parse(endpoint).is_ok_and(|url| matches!(url.scheme(), "http" | "https"));
        if !is_url || endpoint.contains(char::is_whitespace) {
            return Err(wrong(&format!(
                "the endpoint {endpoint:?} is not a URL such as https://s3.example:9000"
            )));
        }
        builder = builder.with_config(AmazonS3ConfigKey::S3Endpoint, endpoint);
    }
    let has_no_keys = builder.get_config_value(&AmazonS3ConfigKey::AccessKeyId).is_none();
    let prefix = Path::parse(prefix).map_err(|error| wrong(&error))?;
    let with_retries = |max_retries| {
        let retry = RetryConfig {
            retry_timeout: options.patience,
            max_retries,
            ..RetryConfig::default()
        };
        let bucket = builder
            .clone()
            .with_retry(retry)
            .build()
            .map_err(|error| wrong(&error))?;
        Ok::<_, Error>(PrefixStore::new(bucket, prefix.clone()))
    };
    Ok(Store {
        without_retries: Some(Arc::new(with_retries(0)?)),
        has_no_keys,
        request_timeout: Some(options.patience * PATIENCE_OF_AN_OBJECT),
        ..Store::of(with_retries(100)?)
    })
}

fn authorities(options: &StoreOptions) -> Result<Vec<Certificate>, String> {
    let usual = kotoba_tls::trusted_authorities().into_iter();
    let mut all = Vec::from_iter(usual.filter_map(|root| Certificate::from_der(&root).ok()));
    if let Some(file) = &options.ca_file {
        let pem = std::fs::read(file).map_err(|error| format!("cannot read {}: {error}", file.display()))?;
        let own = Certificate::from_pem_bundle(&pem).ok().filter(|own| !own.is_empty());
        all.extend(own.ok_or_else(|| format!("{} holds no certificate in PEM", file.display()))?);
    }
    Ok(all)
}
