//! The plugin reaches an API server as kubectl does. The server here only reads the head of one request.

use std::process::Stdio;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::TcpListener;
use tokio::process::Command;

/// What `listener` is first asked, in lower case, by a plugin whose kubeconfig names `server`.
async fn asked(listener: TcpListener, server: &str, variables: &[(&str, &str)], flags: &[&str]) -> String {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("kubeconfig");
    let kubeconfig = serde_json::json!({
        "current-context": "c",
        "clusters": [{ "name": "c", "cluster": { "server": server, "insecure-skip-tls-verify": true } }],
        "contexts": [{ "name": "c", "context": { "cluster": "c", "user": "u" } }],
        "users": [{ "name": "u", "user": {} }],
    });
    std::fs::write(&file, kubeconfig.to_string()).unwrap();
    let mut plugin = Command::new(env!("CARGO_BIN_EXE_kubectl-kotoba"));
    plugin.env_clear().envs(variables.iter().copied()).stderr(Stdio::null());
    plugin.args(["status", "g", "--kubeconfig"]).arg(&file).args(flags);
    let _running = plugin.kill_on_drop(true).spawn().unwrap();
    let head = async {
        let mut connection = BufReader::new(listener.accept().await.unwrap().0);
        let mut head = String::new();
        while connection.read_line(&mut head).await.unwrap() > 2 {}
        head.to_lowercase()
    };
    tokio::time::timeout(Duration::from_secs(30), head).await.unwrap()
}

async fn listening() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    (listener, address)
}

#[tokio::test]
async fn a_proxy_is_used_unless_the_server_is_exempt() {
    let ((proxy, at), (_server, address)) = (listening().await, listening().await);
    let through = format!("http://{at}");
    let head = asked(proxy, &format!("https://{address}"), &[("HTTPS_PROXY", &through)], &[]).await;
    assert!(head.starts_with(&format!("connect {address} ")), "{head}");

    let ((_proxy, at), (server, address)) = (listening().await, listening().await);
    let through = format!("http://{at}");
    let variables = [("HTTPS_PROXY", through.as_str()), ("NO_PROXY", "127.0.0.1")];
    let head = asked(server, &format!("http://{address}"), &variables, &[]).await;
    assert!(head.starts_with("get /apis/kotoba.dev/"), "{head}");
}

#[tokio::test]
async fn a_user_and_its_groups_are_impersonated() {
    let (server, address) = listening().await;
    let flags = ["--as", "ada", "--as-group", "graphs"];
    let head = asked(server, &format!("http://{address}"), &[], &flags).await;
    for header in ["impersonate-user: ada", "impersonate-group: graphs"] {
        assert!(head.contains(header), "{head}");
    }
}
