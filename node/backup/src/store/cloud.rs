//! Opens a store in Amazon S3, Google Cloud Storage or Azure Blob Storage. The credentials come from the environment.

use std::str::FromStr;
use std::sync::Arc;

use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey, Checksum};
use object_store::azure::{AzureConfigKey, MicrosoftAzureBuilder};
use object_store::gcp::{GoogleCloudStorageBuilder, GoogleConfigKey};
use object_store::path::Path;
use object_store::prefix::PrefixStore;
use object_store::{Certificate, ClientOptions, ObjectStore, RetryConfig};

use super::responses::Connector;
use super::{Store, StoreOptions};

/// One object, up to 16 MiB, may take so many times the patience.
const PATIENCE_OF_AN_OBJECT: u32 = 4;
const MAX_RETRIES: usize = 100;
/// The variables with these endings hold whole documents, which have several lines.
const DOCUMENTS: [&str; 2] = ["_PROXY_CA_CERTIFICATE", "_SERVICE_ACCOUNT_KEY"];

#[derive(Clone, Copy)]
pub(super) enum Cloud {
    Amazon,
    Google,
    Azure,
}

/// What the clients of all clouds are built from.
struct Request<'a> {
    bucket: &'a str,
    endpoint: Option<&'a str>,
    client: ClientOptions,
    retry: RetryConfig,
}

struct Bucket {
    objects: Box<dyn ObjectStore>,
    /// Names the variables for keys, if none of them is set.
    missing_keys: Option<&'static str>,
}

/// `place` is the part of the URL after the scheme.
pub(super) fn open(cloud: Cloud, place: &str, options: &StoreOptions) -> Result<Store, String> {
    let (bucket, prefix) = place.split_once('/').unwrap_or((place, ""));
    if bucket.is_empty() || !bucket.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c)) {
        let form = match cloud {
            Cloud::Amazon => "s3://BUCKET/PREFIX",
            Cloud::Google => "gs://BUCKET/PREFIX",
            Cloud::Azure => "az://CONTAINER/PREFIX",
        };
        return Err(format!("write {form}, and name a server with --endpoint"));
    }
    let prefix = Path::parse(prefix).map_err(|error| error.to_string())?;
    let client = client_options(options)?;
    let with_retries = |max_retries| {
        let request = Request {
            bucket,
            endpoint: options.endpoint.as_deref(),
            client: client.clone(),
            retry: RetryConfig {
                retry_timeout: options.patience,
                max_retries,
                ..RetryConfig::default()
            },
        };
        match cloud {
            Cloud::Amazon => amazon(request),
            Cloud::Google => google(request),
            Cloud::Azure => azure(request),
        }
    };
    let bucket = with_retries(MAX_RETRIES)?;
    Ok(Store {
        without_retries: Some(Arc::new(PrefixStore::new(with_retries(0)?.objects, prefix.clone()))),
        missing_keys: bucket.missing_keys,
        request_timeout: Some(options.patience * PATIENCE_OF_AN_OBJECT),
        ..Store::of(PrefixStore::new(bucket.objects, prefix))
    })
}

fn amazon(request: Request<'_>) -> Result<Bucket, String> {
    let mut builder = s3_settings(environment(), request.client, request.endpoint.is_none())?
        .with_bucket_name(request.bucket)
        .with_http_connector(Connector)
        .with_retry(request.retry)
        // Not every server has the call for many at once.
        .with_disable_bulk_delete(true);
    if let Some(endpoint) = request.endpoint {
        check_endpoint(endpoint)?;
        builder = builder.with_config(AmazonS3ConfigKey::S3Endpoint, endpoint);
    }
    let has_keys = builder.get_config_value(&AmazonS3ConfigKey::AccessKeyId).is_some();
    if !has_keys && is_set("AWS_PROFILE") && !is_set("AWS_WEB_IDENTITY_TOKEN_FILE") {
        let message = "AWS_PROFILE is not supported: set the keys with `eval \"$(aws configure export-credentials --format env)\"`, \
            or unset it to use the identity of the machine";
        return Err(message.to_owned());
    }
    Ok(Bucket {
        objects: Box::new(builder.build().map_err(|error| error.to_string())?),
        missing_keys: (!has_keys).then_some("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"),
    })
}

pub(crate) fn s3_settings(
    variables: impl Iterator<Item = (String, String)>,
    client: ClientOptions,
    is_amazon: bool,
) -> Result<AmazonS3Builder, String> {
    // The variables come second, because some of them, such as AWS_PROXY_URL, are options of the client.
    let mut builder = AmazonS3Builder::new().with_client_options(client);
    for (key, value) in settings(variables, "AWS_")? {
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

fn google(request: Request<'_>) -> Result<Bucket, String> {
    let mut builder = GoogleCloudStorageBuilder::new().with_client_options(request.client);
    for (key, value) in settings(environment(), "GOOGLE_")? {
        builder = builder.with_config(key, value);
    }
    let from_environment = builder.get_config_value(&GoogleConfigKey::BaseUrl);
    if let Some(endpoint) = request.endpoint.or(from_environment.as_deref()) {
        check_endpoint(endpoint)?;
        builder = builder.with_config(GoogleConfigKey::BaseUrl, endpoint.trim_end_matches('/'));
    }
    let keys = [
        GoogleConfigKey::ServiceAccount,
        GoogleConfigKey::ServiceAccountKey,
        GoogleConfigKey::ApplicationCredentials,
    ];
    let has_keys = keys.iter().any(|key| builder.get_config_value(key).is_some());
    let built = builder
        .with_bucket_name(request.bucket)
        .with_http_connector(Connector)
        .with_retry(request.retry)
        .build();
    Ok(Bucket {
        objects: Box::new(built.map_err(|error| error.to_string())?),
        missing_keys: (!has_keys).then_some("GOOGLE_SERVICE_ACCOUNT_KEY and GOOGLE_APPLICATION_CREDENTIALS"),
    })
}

fn azure(request: Request<'_>) -> Result<Bucket, String> {
    let mut builder = MicrosoftAzureBuilder::new().with_client_options(request.client);
    for (key, value) in settings(environment(), "AZURE_")? {
        builder = builder.with_config(key, value);
    }
    let keys = [
        AzureConfigKey::AccessKey,
        AzureConfigKey::SasKey,
        AzureConfigKey::ClientSecret,
    ];
    let has_keys = keys.iter().any(|key| builder.get_config_value(key).is_some());
    if !has_keys && is_set("AZURE_STORAGE_CONNECTION_STRING") {
        let message = "AZURE_STORAGE_CONNECTION_STRING is not supported: set AZURE_STORAGE_ACCOUNT_NAME and \
            AZURE_STORAGE_ACCOUNT_KEY, or unset it to use the identity of the machine";
        return Err(message.to_owned());
    }
    if builder.get_config_value(&AzureConfigKey::AccountName).is_none() {
        return Err(
            "name the storage account in AZURE_STORAGE_ACCOUNT_NAME, or in store.account of a resource".to_owned(),
        );
    }
    let from_environment = builder.get_config_value(&AzureConfigKey::Endpoint);
    if let Some(endpoint) = request.endpoint.or(from_environment.as_deref()) {
        check_endpoint(endpoint)?;
        builder = builder.with_config(AzureConfigKey::Endpoint, endpoint.trim_end_matches('/'));
    }
    let built = builder
        .with_container_name(request.bucket)
        .with_http_connector(Connector)
        .with_retry(request.retry)
        .build();
    Ok(Bucket {
        objects: Box::new(built.map_err(|error| error.to_string())?),
        missing_keys: (!has_keys).then_some("AZURE_STORAGE_ACCOUNT_KEY and AZURE_STORAGE_SAS_TOKEN"),
    })
}

fn is_set(variable: &str) -> bool {
    std::env::var_os(variable).is_some_and(|value| !value.is_empty())
}

fn environment() -> impl Iterator<Item = (String, String)> {
    std::env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()))
}

/// Returns the settings among the variables. A Secret that was made with `echo` gives them a line break, which is removed.
fn settings<Key: FromStr>(
    variables: impl Iterator<Item = (String, String)>,
    prefix: &str,
) -> Result<Vec<(Key, String)>, String> {
    let mut settings = Vec::new();
    for (name, value) in variables.filter(|(name, _)| name.starts_with(prefix)) {
        let Ok(key) = name.to_ascii_lowercase().parse() else {
            continue;
        };
        let value = value.trim_start_matches('\u{feff}').trim();
        // The library panics on a value that cannot be sent in a header.
        if value.contains(char::is_control) && !DOCUMENTS.iter().any(|ending| name.ends_with(ending)) {
            return Err(format!("{name} contains a line break or another control character"));
        }
        settings.push((key, value.to_owned()));
    }
    Ok(settings)
}

fn check_endpoint(endpoint: &str) -> Result<(), String> {
    let is_url = reqwest::Url::parse(endpoint).is_ok_and(|url| matches!(url.scheme(), "http" | "https"));
    if !is_url || endpoint.contains(char::is_whitespace) {
        return Err(format!(
            "the endpoint {endpoint:?} is not a URL such as https://s3.example:9000"
        ));
    }
    Ok(())
}

fn client_options(options: &StoreOptions) -> Result<ClientOptions, String> {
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
    for authority in authorities(options)? {
        client = client.with_root_certificate(authority);
    }
    Ok(client)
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
