//! Corrects the responses of object stores that the library would take for permanent failures.

use bytes::Bytes;
use futures::future::BoxFuture;
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpRequest, HttpResponse, HttpService, ReqwestConnector,
};
use object_store::path::Path;
use reqwest::{Method, StatusCode};

/// Amazon's own clients repeat a request after these errors, although their status is 400 or 409.
const TEMPORARY_ERRORS: [&str; 6] = [
    "RequestTimeout",
    "RequestTimeoutException",
    "IncompleteBody",
    "Throttling",
    "ThrottlingException",
    "OperationAborted",
];
/// The elements of a list, each with the element that holds its name. S3 and Google use the first two, and Azure the others.
const LISTED: [(&str, &str); 4] = [
    ("Contents", "Key"),
    ("CommonPrefixes", "Prefix"),
    ("Blob", "Name"),
    ("BlobPrefix", "Name"),
];

#[derive(Debug)]
pub(super) struct Connector;

#[derive(Debug)]
struct Correcting(HttpClient);

impl HttpConnector for Connector {
    fn connect(&self, options: &ClientOptions) -> object_store::Result<HttpClient> {
        let client = ReqwestConnector::default().connect(options)?;
        Ok(HttpClient::new(Correcting(client)))
    }
}

impl HttpService for Correcting {
    fn call<'own: 'call, 'call>(&'own self, request: HttpRequest) -> BoxFuture<'call, Result<HttpResponse, HttpError>> {
        Box::pin(self.send(request))
    }
}

impl Correcting {
    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let query = request.uri().query().unwrap_or_default();
        let is_list = request.method() == Method::GET && query.contains("delimiter=");
        let response = self.0.execute(request).await?;
        let may_be_temporary = [StatusCode::BAD_REQUEST, StatusCode::CONFLICT].contains(&response.status());
        if !is_list && !may_be_temporary {
            return Ok(response);
        }
        let (mut head, body) = response.into_parts();
        let mut document = String::from_utf8_lossy(&body.bytes().await?).into_owned();
        if may_be_temporary && text_of(&document, "Code").is_some_and(|code| TEMPORARY_ERRORS.contains(&code)) {
            head.status = StatusCode::REQUEST_TIMEOUT;
        } else if is_list {
            document = LISTED.into_iter().fold(document, without_foreign_names);
        }
        Ok(HttpResponse::from_parts(head, Bytes::from(document).into()))
    }
}

/// Returns the text of the first element with this name.
fn text_of<'a>(document: &'a str, element: &str) -> Option<&'a str> {
    let (_, rest) = document.split_once(&format!("<{element}>"))?;
    Some(rest.split_once('<')?.0)
}

/// Removes the entries of a list whose names no backup can have, such as `a//b`. The library's list fails on such names.
fn without_foreign_names(document: String, (entry, name): (&str, &str)) -> String {
    let opening = format!("<{entry}>");
    let mut kept = String::new();
    for part in document.split_inclusive(&format!("</{entry}>")) {
        let (before, element) = part.split_at(part.find(&opening).unwrap_or(part.len()));
        kept += before;
        // Control characters are written as references with a number. Quotation marks may be written so too.
        let is_valid = |name: &str| {
            let without_quotes = name.replace("&#34;", "").replace("&#39;", "");
            Path::parse(name).is_ok() && !name.contains("//") && !without_quotes.contains("&#")
        };
        if text_of(element, name).is_some_and(is_valid) {
            kept += element;
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

    use object_store::ObjectStore;
    use object_store::aws::AmazonS3ConfigKey;

    use super::*;
    use crate::store::cloud::s3_settings;

    /// Gives one answer to each connection, and returns the first lines of the requests.
    fn serve(listener: TcpListener, answers: [(&str, String); 2]) -> [String; 2] {
        answers.map(|(status, body)| {
            let (mut stream, _) = listener.accept().unwrap();
            let lines = BufReader::new(&stream).lines().map(Result::unwrap);
            let head = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
            write!(stream, "HTTP/1.1 {status}\r\nconnection: close\r\n\r\n{body}").unwrap();
            head[0].clone()
        })
    }

    #[tokio::test]
    async fn a_list_goes_through_the_proxy_is_repeated_after_a_timeout_and_skips_foreign_names() {
        let object = |key| {
            format!(
                "<Contents><Key>{key}</Key><Size>1</Size><LastModified>2027-01-01T00:00:00Z</LastModified></Contents>"
            )
        };
        let folder = |key| format!("<CommonPrefixes><Prefix>{key}</Prefix></CommonPrefixes>");
        let list = format!(
            "<ListBucketResult><Prefix>graph/</Prefix>{}{}</ListBucketResult>",
            ["graph/..", "graph/a&amp;b", "graph/tab&#x9;"].map(object).concat(),
            ["graph//", "graph/cluster/"].map(folder).concat()
        );
        let timeout = "<Error><Code>RequestTimeout</Code></Error>".to_owned();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("http://{}", listener.local_addr().unwrap());
        let server = std::thread::spawn(|| serve(listener, [("400 Bad Request", timeout), ("200 OK", list)]));

        #[allow(deprecated, reason = "ring is the one provider of the workspace")]
        let _ = rustls::crypto::ring::default_provider().install_default();
        let variables = [("AWS_PROXY_URL", &*address), ("AWS_SKIP_SIGNATURE", "true")];
        let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let builder = s3_settings(variables.into_iter(), ClientOptions::new().with_allow_http(true), false).unwrap();
        let builder = builder.with_config(AmazonS3ConfigKey::S3Endpoint, &address);
        let store = builder
            .with_bucket_name("bucket")
            .with_http_connector(Connector)
            .build();
        let listed = store.unwrap().list_with_delimiter(Some(&"graph".into())).await.unwrap();
        assert_eq!(listed.common_prefixes, ["graph/cluster".into()]);
        assert_eq!(
            Vec::from_iter(listed.objects.iter().map(|object| object.location.as_ref())),
            ["graph/a&b"]
        );
        // Only a request to a proxy has the whole URL in its first line.
        assert!(
            server
                .join()
                .unwrap()
                .iter()
                .all(|line| line.starts_with("GET http://"))
        );
    }
}
