//! `kotoba issuer`: the issuers whose tokens are accepted as logins.

mod discovery;

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use kotoba_graph::change::time_text;
use kotoba_proto::cluster::IssuerCalls;
use kotoba_proto::terminal::printable;
use kotoba_proto::v1::{
    GroupRole, Issuer, IssuerOptions, ListedIssuer, SetIssuerKeysRequest, SetIssuerRequest, SubjectUser,
};

use self::discovery::Discovery;
use kotoba_import::text_file;
use kotoba_terminal::output::{Output, Record};
use kotoba_terminal::{CliError, ClientArgs};

const SYNC_EVERY: Duration = Duration::from_secs(60);
/// Tokens with unknown keys cause fetches at most so often.
const LEAST_PAUSE: Duration = Duration::from_secs(5);

/// List, set and remove the issuers whose tokens are accepted as logins
#[derive(Debug, Subcommand)]
pub enum IssuerCommand {
    /// List the issuers with their keys and mappings
    List,
    Set(SetArgs),
    /// Fetch the keys of an issuer once a minute, and when a token has an unknown key
    #[command(after_help = "Examples:
  kotoba issuer sync corp
  kotoba issuer sync corp --once --issuer-ca corp-ca.crt")]
    Sync {
        name: String,
        /// Fetch the keys once, and end
        #[arg(long)]
        once: bool,
        /// End at the first failure, instead of trying again a minute later
        #[arg(long, conflicts_with = "once")]
        exit_on_failure: bool,
        /// With --exit-on-failure: keep trying if the cluster has keys from an earlier fetch
        #[arg(long, env = "KOTOBA_RETRY_WITH_OLD_KEYS")]
        retry_with_old_keys: bool,
        /// Trust this CA for the issuer instead of the public ones
        #[arg(long, value_name = "FILE")]
        issuer_ca: Option<PathBuf>,
    },
    /// Remove an issuer; open connections with its tokens also lose their rights
    Remove {
        name: String,
    },
}

/// Create an issuer, or replace all of its settings
#[derive(Debug, Args)]
#[command(after_help = "See docs/tokens.md.

Examples:
  kotoba issuer set corp --url https://login.example --audience graph --map staff=reader
  kotoba issuer set ci --url https://ci.example --audience graph --keys jwks.json --bind deploy=etl")]
pub struct SetArgs {
    name: String,
    /// Value of the claim `iss` in the issuer's tokens
    #[arg(long)]
    url: String,
    /// Value that the claim `aud` of a token must have
    #[arg(long)]
    audience: String,
    /// A JSON Web Key Set with the issuer's public keys [default: the keys stay, unless the URL changes]
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    /// Claim that lists the groups of a token; dots lead into nested claims
    #[arg(long, value_name = "CLAIM", default_value = "groups")]
    groups_claim: String,
    /// Claim that names the user, in logs and for --bind; choose one that users cannot set themselves [default: sub]
    #[arg(long, value_name = "CLAIM")]
    user_claim: Option<String>,
    /// Address from which `kotoba issuer sync` fetches the JSON Web Key Set [default: found by discovery at --url]
    #[arg(long, value_name = "URL")]
    keys_url: Option<String>,
    /// Give a role to the members of a group; may be repeated
    #[arg(long, value_name = "GROUP=ROLE", value_parser = pair)]
    map: Vec<(String, String)>,
    /// Let the tokens of a subject log in as an existing user; may be repeated
    #[arg(long, value_name = "SUBJECT=USER", value_parser = pair)]
    bind: Vec<(String, String)>,
}

/// A group or a subject may contain the sign too.
fn pair(text: &str) -> Result<(String, String), &'static str> {
    let (left, right) = text.rsplit_once('=').ok_or("it needs two names with = between them")?;
    Ok((left.to_owned(), right.to_owned()))
}

pub(super) async fn run(
    command: IssuerCommand,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let calls = IssuerCalls(client.connect()?);
    let issuer = match command {
        IssuerCommand::List => return Ok(output.records(calls.list().await?.iter().map(record))?),
        IssuerCommand::Set(args) => {
            let name = args.name.clone();
            let options = IssuerOptions {
                user_claim: args.user_claim.clone(),
                keys_url: args.keys_url.clone(),
            };
            if options == IssuerOptions::default() {
                calls.set(args.into_request()?).await?;
            } else {
                calls.set_with_options(args.into_request()?, options).await?;
            }
            let issuer = find(&calls, &name).await?;
            if issuer.key_count == 0 {
                eprintln!("kotoba: the issuer has no keys yet: fetch them with `kotoba issuer sync {name}`");
            }
            issuer
        }
        IssuerCommand::Sync {
            name,
            once,
            exit_on_failure,
            retry_with_old_keys,
            issuer_ca,
        } => {
            let discovery = Discovery::new(issuer_ca.as_deref())?;
            if !once {
                let exits = |has_keys: bool| exit_on_failure && !(retry_with_old_keys && has_keys);
                return keep_in_sync(&calls, &discovery, &name, exits).await;
            }
            sync(&calls, &discovery, find(&calls, &name).await?).await?;
            find(&calls, &name).await?
        }
        IssuerCommand::Remove { name } => {
            let issuer = find(&calls, &name).await?;
            calls.remove(name).await?;
            issuer
        }
    };
    Ok(output.record(record(&issuer))?)
}

impl SetArgs {
    fn into_request(self) -> Result<SetIssuerRequest, CliError> {
        let read = |file: PathBuf| {
            text_file::read(&file).map_err(|error| CliError::Usage(format!("cannot read {}: {error}", file.display())))
        };
        let issuer = Issuer {
            name: self.name,
            url: self.url,
            audience: self.audience,
            groups_claim: self.groups_claim,
            mappings: self
                .map
                .into_iter()
                .map(|(group, role)| GroupRole { group, role })
                .collect(),
            bindings: self
                .bind
                .into_iter()
                .map(|(subject, user)| SubjectUser { subject, user })
                .collect(),
            note: String::new(),
        };
        Ok(SetIssuerRequest {
            issuer: Some(issuer),
            keys: self.keys.map(read).transpose()?,
        })
    }
}

async fn find(calls: &IssuerCalls, name: &str) -> Result<ListedIssuer, CliError> {
    let has_name = |listed: &ListedIssuer| listed.issuer.as_ref().is_some_and(|issuer| issuer.name == name);
    let found = calls.list().await?.into_iter().find(has_name);
    found.ok_or_else(|| CliError::NotFound {
        what: format!("issuer {name}"),
    })
}

async fn sync(calls: &IssuerCalls, discovery: &Discovery, listed: ListedIssuer) -> Result<(), CliError> {
    let Issuer { name, url, .. } = listed.issuer.unwrap_or_default();
    let keys = match listed.options.and_then(|options| options.keys_url) {
        Some(keys_url) => discovery.get(&keys_url).await,
        None => discovery.fetch_keys(&url).await,
    };
    let keys = keys.map_err(CliError::Refused)?;
    let request = SetIssuerKeysRequest {
        name: name.clone(),
        url,
        keys,
    };
    calls.set_keys(request).await?;
    if find(calls, &name).await?.key_count == 0 {
        let message = "the issuer publishes no key that can be used, so none of its tokens is accepted now";
        return Err(CliError::Refused(message.to_owned()));
    }
    Ok(())
}

/// Ends if the issuer is removed, or if `exits` says so after a failure. That function is told whether the cluster had keys.
async fn keep_in_sync(
    calls: &IssuerCalls,
    discovery: &Discovery,
    name: &str,
    exits: impl Fn(bool) -> bool,
) -> Result<(), CliError> {
    let mut said = String::new();
    let mut has_keys = false;
    let mut key_requests = 0;
    loop {
        let synced = async {
            let listed = find(calls, name).await?;
            has_keys = listed.key_count > 0;
            key_requests = listed.key_requests;
            sync(calls, discovery, listed).await
        };
        let state = match synced.await {
            Ok(()) => "the keys are up to date, and are fetched again every minute".to_owned(),
            Err(removed @ CliError::NotFound { .. }) => return Err(removed),
            Err(error) if exits(has_keys) => return Err(error),
            Err(error) => format!("the fetch has failed, and is repeated every minute: {error}"),
        };
        if state != said {
            eprintln!("kotoba: {}", printable(&state));
            said = state;
        }
        tokio::time::sleep(LEAST_PAUSE).await;
        let requested = await_key_request(calls, name, key_requests);
        let _ = tokio::time::timeout(SYNC_EVERY - LEAST_PAUSE, requested).await;
    }
}

/// Returns when a member has met an unknown key. A member of an earlier release refuses the call, and never asks for keys.
async fn await_key_request(calls: &IssuerCalls, name: &str, seen: u64) {
    loop {
        match calls.await_key_request(name.to_owned(), seen).await {
            Ok(true) => return,
            Ok(false) => {}
            Err(_) => tokio::time::sleep(LEAST_PAUSE).await,
        }
    }
}

fn record(listed: &ListedIssuer) -> Record {
    let issuer = listed.issuer.clone().unwrap_or_default();
    let mappings = Vec::from_iter(
        issuer
            .mappings
            .iter()
            .map(|mapping| format!("{}={}", mapping.group, mapping.role)),
    );
    let bindings = Vec::from_iter(
        issuer
            .bindings
            .iter()
            .map(|binding| format!("{}={}", binding.subject, binding.user)),
    );
    let options = listed.options.clone().unwrap_or_default();
    let fetched = listed.keys_fetched_ms.map(time_text);
    Record::new()
        .field("name", issuer.name)
        .field("url", issuer.url)
        .field("audience", issuer.audience)
        .field("keys", listed.key_count)
        .field_as("fetched", fetched.clone(), fetched.unwrap_or_default())
        .field_as("mappings", mappings.clone(), mappings.join(" "))
        .json_only("groups_claim", issuer.groups_claim)
        .json_only("user_claim", options.user_claim.unwrap_or_else(|| "sub".to_owned()))
        .json_only("keys_url", options.keys_url)
        .field_as("bindings", bindings.clone(), bindings.join(" "))
}
