//! The files of the console, as `node/console/build.mjs` has written them.

use axum::Router;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use axum::routing::get;

use super::Web;

macro_rules! built {
    ($name:literal) => {
        include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../console/dist/", $name))
    };
}

const SCRIPT: &str = "text/javascript; charset=utf-8";
const FILES: [(&str, &str, &str); 5] = [
    ("/console/console.js", SCRIPT, built!("console.js")),
    ("/console/layout.js", SCRIPT, built!("layout.js")),
    ("/console/console.css", "text/css; charset=utf-8", built!("console.css")),
    ("/console/icon.svg", "image/svg+xml", built!("icon.svg")),
    (
        "/console/licences.txt",
        "text/plain; charset=utf-8",
        built!("licences.txt"),
    ),
];

pub fn routes() -> Router<Web> {
    FILES.into_iter().fold(Router::new(), |routes, (path, kind, text)| {
        let headers = [(header::CONTENT_TYPE, kind), (header::CACHE_CONTROL, "no-cache")];
        routes.route(path, get(async move || (headers, text)))
    })
}

/// Its policy allows this member's files, connections to members, and no way from text to markup.
pub fn page(web: &Web) -> Response {
    // The editor adds style elements of its own.
    let nonce = uuid::Uuid::new_v4().simple().to_string();
    let is_plain = |address: &String| address.chars().all(|c| c.is_ascii_alphanumeric() || "-.:".contains(c));
    let members = web.members().into_iter().filter(is_plain);
    let members: String = members
        .map(|address| format!(" ws://{address} wss://{address}"))
        .collect();
    let policy = format!(
        "default-src 'none'; script-src 'self'; style-src 'self' 'nonce-{nonce}'; img-src 'self'; connect-src 'self'{members}; \
         base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types layout"
    );
    let headers = [
        (header::CONTENT_TYPE, "text/html; charset=utf-8"),
        (header::CONTENT_SECURITY_POLICY, &policy),
        (header::CACHE_CONTROL, "no-store"),
        (header::REFERRER_POLICY, "same-origin"),
    ];
    (headers, built!("index.html").replace("{nonce}", &nonce)).into_response()
}
