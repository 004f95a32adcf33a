//! Logins with JSON Web Tokens, over every protocol, and the commands that manage their issuers.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use data_encoding::BASE64URL_NOPAD;
use kotoba_harness::bolt::{Bolt, COMMIT, HELLO, LOGON, last_word, map};
use kotoba_harness::command::{ended, kill, kotoba};
use kotoba_harness::request::send;
use kotoba_harness::wait::{ensure, run, until};
use kotoba_proto::cluster::IssuerCalls;
use kotoba_proto::v1::SetIssuerKeysRequest;
use kotoba_tls::{Clock, Files, Identity, Protocol, Server};
use ring::rand::SystemRandom;
use ring::signature::{
    ECDSA_P256_SHA256_FIXED_SIGNING, ECDSA_P384_SHA384_FIXED_SIGNING, EcdsaKeyPair, Ed25519KeyPair, KeyPair,
};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

use super::protocols::bolt;
use super::{Secured, cert, password};
use crate::databases::{query_in, run_in, wait_for_level};

const URL: &str = "https://login.example";
const SET: &str = "issuer set corp --url https://login.example --audience graph";
const WHO: &str = "SHOW CURRENT USER YIELD user, roles";

struct Signer(EcdsaKeyPair);

impl Signer {
    fn new() -> Self {
        let (algorithm, random) = (&ECDSA_P256_SHA256_FIXED_SIGNING, &SystemRandom::new());
        let document = EcdsaKeyPair::generate_pkcs8(algorithm, random).unwrap();
        Signer(EcdsaKeyPair::from_pkcs8(algorithm, document.as_ref(), random).unwrap())
    }

    fn public_key(&self) -> Value {
        let [x, y] = [1..33, 33..65].map(|range| BASE64URL_NOPAD.encode(&self.0.public_key().as_ref()[range]));
        json!({"kty": "EC", "crv": "P-256", "kid": "ec", "x": x, "y": y})
    }

    fn sign(&self, header: Value, claims: &Value) -> String {
        let message = message(&header, claims);
        let signature = self.0.sign(&SystemRandom::new(), message.as_bytes()).unwrap();
        format!("{message}.{}", BASE64URL_NOPAD.encode(signature.as_ref()))
    }

    fn token(&self, changes: Value) -> String {
        self.sign(json!({"alg": "ES256", "kid": "ec"}), &claims(changes))
    }
}

fn message(header: &Value, claims: &Value) -> String {
    [header, claims]
        .map(|part| BASE64URL_NOPAD.encode(part.to_string().as_bytes()))
        .join(".")
}

fn now() -> i64 {
    jiff::Timestamp::now().as_second()
}

/// Returns valid claims with some changes. A null removes a claim.
fn claims(changes: Value) -> Value {
    let mut claims = json!({"iss": URL, "aud": "graph", "sub": "ada", "groups": ["staff"], "exp": now() + 3_600});
    let entries = claims.as_object_mut().unwrap();
    entries.extend(changes.as_object().unwrap().clone());
    entries.retain(|_, value| !value.is_null());
    claims
}

fn signed_elsewhere() -> Value {
    serde_json::from_str(include_str!("rs256.json")).unwrap()
}

impl Secured {
    fn write_keys(&self, keys: &[Value]) {
        std::fs::write(self.path("keys.json"), json!({ "keys": keys }).to_string()).unwrap();
    }

    fn log_in_with(&self, token: &str) -> Result<Bolt, String> {
        let mut bolt = Bolt::open(self.cluster.bolt(1));
        bolt.ask(HELLO, &[map([])]).unwrap();
        let answer = bolt.try_ask(
            LOGON,
            &[map([("scheme", "bearer".into()), ("credentials", token.into())])],
        );
        answer.map(|_| bolt).map_err(|failure| last_word(&failure))
    }

    /// Returns the user and the roles, or the last word of the failure's code. All protocols must agree.
    async fn bearer_of(&self, token: &str) -> String {
        let outcome = self
            .log_in_with(token)
            .map(|mut bolt| query_in(&mut bolt, "system", WHO));
        let headers = format!("content-type: application/json\r\nauthorization: Bearer {token}\r\n");
        let (address, body) = (
            self.cluster.host(1).addresses.http,
            json!({ "statement": WHO }).to_string(),
        );
        let answer = send(address, "POST /db/system/query/v2", &headers, &body);
        match &outcome {
            Ok(_) => assert_eq!(answer.status, 202),
            Err(word) => assert!(
                [401, 403].contains(&answer.status) && answer.body.to_string().contains(word),
                "{}",
                answer.body
            ),
        }
        let client = self.client(self.trusting().with_token(token).unwrap());
        assert_eq!(client.get_status().await.is_ok(), outcome.is_ok());
        outcome.unwrap_or_else(|word| word)
    }
}

/// Returns a closed cluster in which the group `staff` reads, and the key of its issuer.
async fn with_issuer() -> (Secured, Signer) {
    let (secured, signer) = (Secured::closed(1).await, Signer::new());
    wait_for_level(&secured.cluster).await;
    secured.write_keys(&[
        signer.public_key(),
        signed_elsewhere()["key"].clone(),
        json!({"kty": "OKP"}),
    ]);
    secured
        .administer(&format!("{SET} --keys keys.json --map staff=reader"))
        .await;
    (secured, signer)
}

#[test]
fn only_a_valid_token_of_a_known_issuer_for_this_audience_logs_in() {
    run(async {
        let ((secured, signer), stranger) = (with_issuer().await, Signer::new());
        let (valid, rs256) = (
            claims(json!({})),
            signed_elsewhere()["token"].as_str().unwrap().to_owned(),
        );
        let with_signature_of =
            |token: &str, header: Value| format!("{}.{}", message(&header, &valid), token.rsplit('.').next().unwrap());
        let public = ring::hmac::Key::new(ring::hmac::HMAC_SHA256, signer.0.public_key().as_ref());
        let symmetric = message(&json!({"alg": "HS256", "kid": "ec"}), &valid);
        let tag = BASE64URL_NOPAD.encode(ring::hmac::sign(&public, symmetric.as_bytes()).as_ref());
        let (ada, refused) = ("'corp:ada', ['reader']", "Unauthorized");
        let cases = [
            ("valid", signer.token(json!({})), ada),
            (
                "in base64",
                data_encoding::BASE64.encode(signer.token(json!({})).as_bytes()),
                ada,
            ),
            ("of 30 KiB", signer.token(json!({"padding": "x".repeat(22_000)})), ada),
            ("RS256", rs256.clone(), "'corp:grace', ['reader']"),
            ("no id of a key", signer.sign(json!({"alg": "ES256"}), &valid), ada),
            ("one group as a string", signer.token(json!({"groups": "staff"})), ada),
            (
                "within the leeway",
                signer.token(json!({"exp": now() - 5, "nbf": now() + 5})),
                ada,
            ),
            (
                "the name of a local user",
                signer.token(json!({"sub": "admin"})),
                "'corp:admin', ['reader']",
            ),
            (
                "a group with the name of a role",
                signer.token(json!({"groups": ["admin"]})),
                "Forbidden",
            ),
            ("expired", signer.token(json!({"exp": now() - 120})), "TokenExpired"),
            ("not valid yet", signer.token(json!({"nbf": now() + 3_600})), refused),
            ("another audience", signer.token(json!({"aud": "other"})), refused),
            (
                "another issuer",
                signer.token(json!({"iss": "https://other.example"})),
                refused,
            ),
            ("no expiry", signer.token(json!({"exp": null})), refused),
            ("no audience", signer.token(json!({"aud": null})), refused),
            ("no subject", signer.token(json!({"sub": null})), refused),
            ("another key", stranger.token(json!({})), refused),
            (
                "expired, with another key",
                stranger.token(json!({"exp": now() - 120})),
                refused,
            ),
            (
                "a key in its header",
                stranger.sign(json!({"alg": "ES256", "jwk": stranger.public_key()}), &valid),
                refused,
            ),
            (
                "changed claims",
                with_signature_of(&rs256, json!({"alg": "RS256", "kid": "rsa"})),
                refused,
            ),
            (
                "unsigned",
                format!("{}.", message(&json!({"alg": "none"}), &valid)),
                refused,
            ),
            (
                "an empty signature",
                format!("{}.", message(&json!({"alg": "ES256"}), &valid)),
                refused,
            ),
            ("the public key as a secret", format!("{symmetric}.{tag}"), refused),
            ("no token", "a.b.c".to_owned(), refused),
        ];
        for (case, token, expected) in &cases {
            assert_eq!(secured.bearer_of(token).await, *expected, "{case}");
        }
        std::fs::write(secured.path("token"), format!("{rs256}\n")).unwrap();
        for (statement, is_allowed) in [("RETURN 1", true), ("CREATE ()", false)] {
            let command = kotoba(
                &secured.cluster,
                secured.folder.path(),
                ["query", "--token-file", "token", statement],
            );
            assert_eq!(ended(command).await.status.success(), is_allowed, "{statement}");
        }
        let log = until("the login in the audit log", || async {
            Some(secured.text("audit.log"))
                .filter(|log| log.contains("corp:grace"))
                .ok_or("none")
        });
        let log = log.await;
        assert!(cases.iter().all(|(_, token, _)| !log.contains(token)));
    });
}

#[test]
fn mappings_bindings_and_keys_apply_to_open_connections() {
    run(async {
        let (secured, signer) = with_issuer().await;
        let admin = &mut bolt(&secured, "admin", &password("admin")).unwrap();
        let commands = [
            "CREATE DATABASE shop",
            "CREATE ROLE clerk",
            "GRANT ALL ON DATABASE shop TO clerk",
            "GRANT ALL ON GRAPH shop TO clerk",
        ];
        run_in(admin, "system", &commands);
        let token = signer.token(json!({"realm": {"roles": ["cn=sales"]}}));
        let open = &mut secured.log_in_with(&token).unwrap();
        assert_eq!(query_in(open, "shop", "CREATE ()"), "Forbidden");

        secured
            .administer(&format!("{SET} --groups-claim realm.roles --map cn=sales=clerk"))
            .await;
        assert_eq!(query_in(open, "shop", "CREATE ()"), "");
        assert_eq!(query_in(open, "neo4j", "RETURN 1"), "Forbidden");
        assert_eq!(
            query_in(open, "shop", "SHOW USER PRIVILEGES YIELD graph RETURN DISTINCT graph"),
            "'shop'"
        );
        run_in(
            admin,
            "system",
            &["DROP ROLE clerk", "CREATE ROLE clerk AS COPY OF reader"],
        );
        assert_eq!(query_in(open, "shop", "RETURN 1"), "Forbidden");

        secured
            .administer(&format!("{SET} --map staff=admin --bind ada=writer"))
            .await;
        assert_eq!(open.query(WHO), "'writer', ['writer']");
        assert_eq!(open.query("SHOW USERS"), "Forbidden");
        run_in(admin, "system", &["ALTER USER writer SET STATUS SUSPENDED"]);
        assert_eq!(secured.bearer_of(&token).await, "Unauthorized");
        run_in(admin, "system", &["DROP USER writer"]);
        assert_eq!(open.query(WHO), "'corp:ada', ['admin']");
        assert_eq!(open.query("CREATE DATABASE bank"), "");
        // These would continue after the subject has left its group.
        for statement in [
            "CALL apoc.periodic.repeat('tick', 'CREATE ()', 60)",
            "CALL apoc.periodic.submit('once', 'CREATE ()')",
            "CALL apoc.trigger.install('neo4j', 'later', 'CREATE ()', {phase: 'afterAsync'})",
        ] {
            assert_eq!(open.query(statement), "Forbidden", "{statement}");
        }

        open.begin();
        assert_eq!(open.query("CREATE (:Late)"), "");
        secured.write_keys(&[Signer::new().public_key()]);
        secured
            .administer(&format!("{SET} --map staff=admin --keys keys.json"))
            .await;
        assert_eq!(last_word(&open.try_ask(COMMIT, &[]).unwrap_err()), "Unauthorized");
        assert_eq!(admin.query("MATCH (n:Late) RETURN count(n)"), "0");

        // Keys do not follow an issuer to another URL.
        secured.write_keys(&[signer.public_key()]);
        secured
            .administer(&format!("{SET} --map staff=reader --keys keys.json"))
            .await;
        secured
            .administer("issuer set corp --url https://new.example --audience graph --map staff=reader")
            .await;
        assert_eq!(
            secured
                .bearer_of(&signer.token(json!({"iss": "https://new.example"})))
                .await,
            "Unauthorized"
        );
        secured
            .administer(&format!("{SET} --map staff=reader --keys keys.json"))
            .await;
        assert_eq!(secured.bearer_of(&token).await, "'corp:ada', ['reader']");
        secured.administer("issuer remove corp").await;
        assert_eq!(secured.bearer_of(&token).await, "Unauthorized");

        secured.write_keys(&[json!({"kty": "EC", "d": "AA"})]);
        for (line, words) in [
            (format!("{SET} --map staff=absent"), "the role absent does not exist"),
            (format!("{SET} --bind ada=absent"), "the user absent does not exist"),
            (format!("{SET} --keys keys.json"), "private key"),
            (format!("{SET} --keys ca/ca.crt"), "not a JSON Web Key Set"),
            (SET.replace("https", "http"), "begins with https://"),
        ] {
            secured.assert_refused(&line, words).await;
        }
    });
}

#[test]
fn a_transaction_outlives_its_token_but_no_other_begins() {
    run(async {
        let (secured, signer) = with_issuer().await;
        secured.administer(&format!("{SET} --map staff=editor")).await;
        // The leeway is a minute, so it is accepted for five seconds.
        let token = signer.token(json!({"exp": now() - 55}));
        let open = &mut secured.log_in_with(&token).unwrap();
        open.begin();
        until("the expiry", || async {
            ensure(secured.log_in_with(&token).is_err(), || "a login".to_owned())
        })
        .await;
        assert_eq!(open.query("CREATE ()"), "");
        open.ask(COMMIT, &[]).unwrap();
        assert_eq!(open.query("RETURN 1"), "TokenExpired");
    });
}

type Pages = Arc<Mutex<BTreeMap<&'static str, String>>>;

/// Serves whole responses by their paths, with the first member's certificate. Returns the URL.
async fn serve(secured: &Secured, pages: Pages) -> String {
    let files = Files::read(&secured.path("member-1")).unwrap().unwrap();
    let server = Server::new(&files, Clock(Arc::new(|| SystemTime::UNIX_EPOCH.elapsed().unwrap()))).unwrap();
    let listener = tokio::net::TcpListener::bind((secured.cluster.host(1).addresses.client.ip(), 0))
        .await
        .unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let Ok((stream, _)) = server.accept(stream, Protocol::Http1).await else {
                continue;
            };
            let (mut stream, mut head) = (BufReader::new(stream), String::new());
            while !head.ends_with("\r\n\r\n") && stream.read_line(&mut head).await.unwrap() > 0 {}
            let page = pages.lock().unwrap()[head.split(' ').nth(1).unwrap()].clone();
            // The client may hang up before the end of a large page.
            let _ = stream.write_all(page.as_bytes()).await;
            let _ = stream.shutdown().await;
        }
    });
    url
}

#[test]
fn sync_takes_keys_only_from_the_verified_issuer_and_a_failure_keeps_the_old_ones() {
    run(async {
        const DISCOVERY: &str = "/.well-known/openid-configuration";
        const SYNC: &str = "issuer sync corp --once --issuer-ca ca/ca.crt";
        let (secured, signer, pages) = (Secured::closed(1).await, Signer::new(), Pages::default());
        wait_for_level(&secured.cluster).await;
        let url = serve(&secured, pages.clone()).await;
        let page = |body: Value| format!("HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{body}");
        let discovery = |issuer: &str, base: &str| page(json!({"issuer": issuer, "jwks_uri": format!("{base}/keys")}));
        let good = BTreeMap::from([
            (DISCOVERY, discovery(&url, &url)),
            ("/keys", page(json!({"keys": [signer.public_key()]}))),
        ]);
        pages.lock().unwrap().clone_from(&good);
        secured
            .administer(&format!(
                "issuer set corp --url {url} --audience graph --map staff=reader"
            ))
            .await;
        let health = secured.as_admin("health").await;
        assert!(
            String::from_utf8_lossy(&health.stdout).contains("issuer corp has no keys"),
            "{health:?}"
        );
        secured.assert_refused("issuer sync corp --once", "certificate").await;
        secured.administer(SYNC).await;

        for (path, response, words) in [
            (DISCOVERY, discovery(URL, &url), "names another issuer"),
            (
                DISCOVERY,
                discovery(&url, &url.replace("https", "http")),
                "cannot fetch",
            ),
            (
                DISCOVERY,
                format!("HTTP/1.1 302 Found\r\nlocation: {url}/keys\r\n\r\n"),
                "302",
            ),
            ("/keys", page(json!({"error": "busy"})), "not a JSON Web Key Set"),
            ("/keys", page("x".repeat(1 << 20).into()), "more than 512 KiB"),
        ] {
            pages.lock().unwrap().clone_from(&good);
            pages.lock().unwrap().insert(path, response);
            secured.assert_refused(SYNC, words).await;
        }
        assert_eq!(
            secured.bearer_of(&signer.token(json!({ "iss": url }))).await,
            "'corp:ada', ['reader']"
        );

        // The certificate of an issuer reaches no other issuer.
        pages.lock().unwrap().clone_from(&good);
        secured.administer(&SET.replace("corp", "other")).await;
        cert(secured.folder.path(), "issuer ca sync corp");
        let with_certificate = async |line: &str| {
            let line = format!("{line} --ca sync/ca.crt --cert sync/corp.crt --key sync/corp.key");
            ended(kotoba(&secured.cluster, secured.folder.path(), line.split(' '))).await
        };
        let synced = with_certificate(SYNC).await;
        assert!(synced.status.success(), "{synced:?}");
        let listed = String::from_utf8(with_certificate("issuer list").await.stdout).unwrap();
        assert!(listed.contains("corp") && !listed.contains("other"), "{listed}");
        let own = secured.with_certificate("ca", &Identity::Issuer("corp".to_owned()));
        let request = SetIssuerKeysRequest {
            name: "other".to_owned(),
            url: URL.to_owned(),
            keys: json!({"keys": [signer.public_key()]}).to_string(),
        };
        let refusal = IssuerCalls(secured.client(own)).set_keys(request).await.unwrap_err();
        assert!(refusal.to_string().contains("needs the role admin"), "{refusal}");
        let failed = with_certificate("issuer sync corp --exit-on-failure").await;
        assert!(
            String::from_utf8_lossy(&failed.stderr).contains("certificate"),
            "{failed:?}"
        );
    });
}

#[test]
fn other_algorithms_work_and_a_chosen_claim_names_the_user() {
    run(async {
        let (secured, signer) = with_issuer().await;
        let random = &SystemRandom::new();
        let document = EcdsaKeyPair::generate_pkcs8(&ECDSA_P384_SHA384_FIXED_SIGNING, random).unwrap();
        let p384 = EcdsaKeyPair::from_pkcs8(&ECDSA_P384_SHA384_FIXED_SIGNING, document.as_ref(), random).unwrap();
        let [x, y] = [1..49, 49..97].map(|range| BASE64URL_NOPAD.encode(&p384.public_key().as_ref()[range]));
        let edwards = Ed25519KeyPair::from_seed_unchecked(&[7; 32]).unwrap();
        let pss: Value = serde_json::from_str(include_str!("ps256.json")).unwrap();
        secured.write_keys(&[
            signer.public_key(),
            json!({"kty": "EC", "crv": "P-384", "x": x, "y": y}),
            json!({"kty": "OKP", "crv": "Ed25519", "x": BASE64URL_NOPAD.encode(edwards.public_key().as_ref())}),
            pss["key"].clone(),
        ]);
        secured
            .administer(&format!("{SET} --keys keys.json --map staff=reader"))
            .await;
        let token = |algorithm: &str, sign: &dyn Fn(&[u8]) -> ring::signature::Signature| {
            let message = message(&json!({ "alg": algorithm }), &claims(json!({})));
            format!(
                "{message}.{}",
                BASE64URL_NOPAD.encode(sign(message.as_bytes()).as_ref())
            )
        };
        let ada = "'corp:ada', ['reader']";
        for (token, expected) in [
            (token("ES384", &|bytes| p384.sign(random, bytes).unwrap()), ada),
            (token("EdDSA", &|bytes| edwards.sign(bytes)), ada),
            (token("ES256", &|bytes| edwards.sign(bytes)), "Unauthorized"),
            (pss["token"].as_str().unwrap().to_owned(), ada),
        ] {
            assert_eq!(secured.bearer_of(&token).await, expected);
        }
        for (groups, words) in [
            (json!(null), "has no claim \"groups\""),
            (json!(["other"]), "is mapped"),
        ] {
            let client = secured.client(
                secured
                    .trusting()
                    .with_token(&signer.token(json!({ "groups": groups })))
                    .unwrap(),
            );
            let refusal = client.get_status().await.unwrap_err().to_string();
            assert!(refusal.contains(words), "{refusal}");
        }

        secured
            .administer(&format!("{SET} --map staff=reader --user-claim email"))
            .await;
        let named = signer.token(json!({"email": "ada@corp.example"}));
        assert_eq!(secured.bearer_of(&named).await, "'corp:ada@corp.example', ['reader']");
        assert_eq!(secured.bearer_of(&signer.token(json!({}))).await, "Unauthorized");
        let stored = kotoba_state::meta::Catalogue::load(&secured.cluster.running(1).meta.view().unwrap()).unwrap();
        assert_eq!(
            stored.access.issuers["corp"].options.user_claim.as_deref(),
            Some("email")
        );
    });
}

#[test]
fn a_new_key_is_fetched_when_a_token_has_it_and_a_withdrawn_one_always_ends() {
    run(async {
        let (secured, old, new, pages) = (Secured::closed(1).await, Signer::new(), Signer::new(), Pages::default());
        wait_for_level(&secured.cluster).await;
        let url = serve(&secured, pages.clone()).await;
        let publish = |keys: Vec<Value>| {
            let page = format!(
                "HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{}",
                json!({ "keys": keys })
            );
            pages.lock().unwrap().insert("/keys", page);
        };
        publish(vec![old.public_key()]);
        let set =
            format!("issuer set corp --url login.example --keys-url {url}/keys --audience graph --map staff=reader");
        secured.administer(&set).await;
        let line = "issuer sync corp --issuer-ca ca/ca.crt --user admin".split(' ');
        let mut sync = kotoba(&secured.cluster, secured.folder.path(), line);
        let sync = sync.env("KOTOBA_PASSWORD", password("admin")).spawn().unwrap();
        let valid = claims(json!({"iss": "login.example"}));
        let of_old = old.sign(json!({"alg": "ES256", "kid": "ec"}), &valid);
        until("the first keys", || async { secured.log_in_with(&of_old).map(drop) }).await;

        let began = std::time::Instant::now();
        let mut rotated = new.public_key();
        rotated["kid"] = "rotated".into();
        publish([vec![json!({"kty": "oct", "kid": 7})], vec![rotated; 100]].concat());
        let of_new = new.sign(json!({"alg": "ES256", "kid": "rotated"}), &valid);
        assert_eq!(secured.log_in_with(&of_new).err().unwrap(), "AuthProviderTimeout");
        until("the new key", || async { secured.log_in_with(&of_new).map(drop) }).await;
        assert!(
            began.elapsed().as_secs() < 45,
            "the fetch of every minute has brought it"
        );
        assert!(secured.log_in_with(&of_old).is_err());
        kill(sync);

        publish(vec![json!({"kty": "EC", "crv": "P-521"})]);
        secured
            .assert_refused(
                "issuer sync corp --once --issuer-ca ca/ca.crt",
                "no key that can be used",
            )
            .await;
        assert!(secured.log_in_with(&of_new).is_err());
    });
}
