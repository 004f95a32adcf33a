//! The flags with which a command logs in. A password never stands among them, where other users of the machine could read it.

use std::io::{self, BufRead, IsTerminal, Read, Write};
use std::path::{Path, PathBuf};

use clap::Args;
use kotoba_proto::Credentials;
use kotoba_proto::error::error_chain;
use kotoba_tls::{Files, Pair, files};
use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};

use crate::CliError;
use kotoba_import::text_file;

const PASSWORD: &str = "KOTOBA_PASSWORD";
pub const NEO4J_PASSWORD: &str = "NEO4J_PASSWORD";
const SOURCE_PASSWORD: &str = "KOTOBA_SOURCE_PASSWORD";
/// A member's setting: beside a member, as in its pod, a command needs no flags.
const TLS_DIR: &str = "KOTOBA_TLS_DIR";
const MAX_LINE_BYTES: u64 = 4_096;

#[derive(Clone, Debug, Args)]
pub struct LoginArgs {
    /// Log in as this user; the password comes from KOTOBA_PASSWORD, from --password-file or from a prompt
    #[arg(
        id = "login.user",
        long = "user",
        global = true,
        value_name = "NAME",
        env = "KOTOBA_USER",
        help_heading = "Login"
    )]
    pub user: Option<String>,
    /// A file that holds the password
    #[arg(
        id = "login.password_file",
        long = "password-file",
        global = true,
        value_name = "FILE",
        env = "KOTOBA_PASSWORD_FILE",
        help_heading = "Login"
    )]
    pub password_file: Option<PathBuf>,
    /// Log in with the JSON Web Token in this file
    #[arg(
        id = "login.token_file",
        long = "token-file",
        global = true,
        value_name = "FILE",
        env = "KOTOBA_TOKEN_FILE",
        help_heading = "Login"
    )]
    pub token_file: Option<PathBuf>,
    /// Use TLS, and trust this CA instead of the public ones
    #[arg(
        id = "login.ca",
        long = "ca",
        global = true,
        value_name = "FILE",
        env = "KOTOBA_CA",
        help_heading = "Login"
    )]
    pub ca: Option<PathBuf>,
    /// Log in with this certificate
    #[arg(
        id = "login.cert",
        long = "cert",
        global = true,
        value_name = "FILE",
        env = "KOTOBA_CERT",
        help_heading = "Login"
    )]
    pub cert: Option<PathBuf>,
    /// Private key of the --cert certificate, unless the certificate's file also holds the key
    #[arg(
        id = "login.key",
        long = "key",
        global = true,
        value_name = "FILE",
        env = "KOTOBA_KEY",
        help_heading = "Login"
    )]
    pub key: Option<PathBuf>,
}

impl LoginArgs {
    pub fn credentials(&self) -> Result<Credentials, CliError> {
        let folder = std::env::var_os(TLS_DIR).filter(|folder| !folder.is_empty());
        self.read(PASSWORD, "", folder.as_deref().map(Path::new))
    }

    /// The source of a follower is another cluster, so the certificates of a member beside this command are not used.
    pub fn credentials_for_source(&self) -> Result<Credentials, CliError> {
        self.read(SOURCE_PASSWORD, "source-", None)
    }

    /// Unlike a member, Neo4j takes a line break at the end as a part of the password.
    pub fn credentials_for_neo4j(&self) -> Result<Credentials, CliError> {
        let credentials = self.read(NEO4J_PASSWORD, "from-", None)?;
        Ok(match credentials.password() {
            Some((user, password)) => credentials
                .clone()
                .with_password(user, password.trim_end_matches(['\r', '\n'])),
            None => credentials,
        })
    }

    /// `prefix` begins the names of the flags.
    fn read(&self, variable: &str, prefix: &str, tls_dir: Option<&Path>) -> Result<Credentials, CliError> {
        let credentials = self
            .certificates(tls_dir)
            .map_err(|error| CliError::Usage(error_chain(&error)))?;
        let user = match (self.user.as_ref().filter(|user| !user.is_empty()), &self.token_file) {
            (None, None) => return Ok(credentials),
            (None, Some(file)) => return Ok(credentials.with_token(read_secret(file)?.trim())?),
            (Some(_), Some(_)) => {
                return Err(CliError::Usage(
                    "give either --user or --token-file, but not both".to_owned(),
                ));
            }
            (Some(user), None) => user,
        };
        let password = match (&self.password_file, std::env::var(variable)) {
            (Some(file), _) => read_secret(file)?,
            (None, Ok(password)) => password,
            (None, Err(_)) if io::stdin().is_terminal() => ask(&format!("Password of {user}: "))?,
            (None, Err(_)) => {
                return Err(CliError::Usage(format!(
                    "--{prefix}user needs a password: set {variable} or use --{prefix}password-file"
                )));
            }
        };
        if password.trim_end_matches(['\r', '\n']).is_empty() {
            let source = self
                .password_file
                .as_ref()
                .map(|file| format!(" in {}", file.display()));
            let source = source.unwrap_or_default();
            return Err(CliError::Usage(format!("the password of {user}{source} is empty")));
        }
        Ok(credentials.with_password(user, password))
    }

    fn certificates(&self, tls_dir: Option<&Path>) -> Result<Credentials, kotoba_tls::Error> {
        let ca = self.ca.as_deref().map(files::read).transpose()?;
        let own = |cert: &Path| Pair::read(cert, self.key.as_deref().unwrap_or(cert));
        let own = self.cert.as_deref().or(self.key.as_deref()).map(own).transpose()?;
        if ca.is_some() || own.is_some() {
            return Credentials::default().with_tls(ca.as_deref(), own.as_ref());
        }
        match tls_dir.map(Files::read).transpose()?.flatten() {
            Some(files) => Credentials::default().with_tls(Some(&files.ca), Some(&files.member)),
            None => Ok(Credentials::default()),
        }
    }
}

fn read_secret(file: &Path) -> Result<String, CliError> {
    text_file::read(file).map_err(|error| CliError::Usage(format!("cannot read {}: {error}", file.display())))
}

/// From a terminal twice, or from a pipe.
pub fn new_password(user: &str) -> Result<String, CliError> {
    let password = match io::stdin().is_terminal() {
        true => ask(&format!("New password of {user}: "))?,
        false => text_file::read_from(io::stdin().lock().take(MAX_LINE_BYTES)).map_err(unreadable)?,
    };
    if io::stdin().is_terminal() && ask("Once more: ")? != password {
        return Err(CliError::Usage("the two passwords differ".to_owned()));
    }
    match password.trim_end_matches(['\r', '\n']) {
        "" => Err(CliError::Usage(
            "the new password is empty; to remove a password, use --no-password".to_owned(),
        )),
        password => Ok(password.to_owned()),
    }
}

fn ask(prompt: &str) -> Result<String, CliError> {
    let hidden = || -> io::Result<String> {
        let (stdin, mut line) = (io::stdin(), String::new());
        let before = tcgetattr(&stdin)?;
        let mut silent = before.clone();
        silent.local_modes = (silent.local_modes - LocalModes::ECHO) | LocalModes::ECHONL;
        tcsetattr(&stdin, OptionalActions::Now, &silent)?;
        let read =
            write!(io::stderr(), "{prompt}").and_then(|()| stdin.lock().take(MAX_LINE_BYTES).read_line(&mut line));
        tcsetattr(&stdin, OptionalActions::Now, &before)?;
        read.map(|_| line)
    };
    hidden().map_err(unreadable)
}

fn unreadable(error: io::Error) -> CliError {
    CliError::Usage(format!("cannot read the password: {error}"))
}
