//! The prompt at a terminal: the line editor, its history and its completion.

use std::borrow::Cow;
use std::io::{self, Write};
use std::path::PathBuf;

use kotoba_proto::terminal::printable;
use rustyline::completion::{Completer, FilenameCompleter, Pair};
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::{Hint, Hinter};
use rustyline::history::FileHistory;
use rustyline::validate::{ValidationContext, ValidationResult, Validator};
use rustyline::{CompletionType, Config, Context, Editor, Helper};

use super::command::{Flow, Shell};
use super::completion::Names;
use super::session::{Session, Transaction};
use crate::query::script::complete_length;
use kotoba_terminal::CliError;
use kotoba_terminal::output::note;

const HISTORY_ENTRIES: usize = 2_000;
const CONTINUATION: &str = "...> continue, end with ; or cancel with Ctrl-C";

/// Until Ctrl-D or `:exit`. Errors are told, and end nothing.
pub async fn converse(shell: &mut Shell<'_, impl Write>) -> Result<(), CliError> {
    let (mut editor, mut history) = (editor().map_err(io::Error::other)?, history_file());
    // There is none the first time.
    let _ = history.iter().try_for_each(|path| editor.load_history(path));
    let mut address = shell.session.address().await?;
    println!("Connected to {address}. A statement ends with ; and :help tells more.");
    let mut database = None;
    loop {
        let names = &mut editor.helper_mut().expect("it was given one").0;
        if shell.session.transaction == Transaction::None && std::mem::take(&mut shell.has_written) {
            database = shell.session.database_name().await;
            *names = Names::read(&mut shell.session).await;
        }
        names.parameters = shell.parameters.keys().cloned().collect();
        let prompt = prompt(&shell.session, database.as_deref());
        let typed = match tokio::task::block_in_place(|| editor.readline(&prompt)) {
            Ok(typed) => typed,
            Err(ReadlineError::Interrupted) => continue,
            Err(ReadlineError::Eof) => return Ok(()),
            Err(error) => return Err(io::Error::other(error).into()),
        };
        let text = match command_of_word(&typed) {
            Some(":exit") => return Ok(()),
            Some(command) => command,
            None => &typed,
        };
        if !has_password(&typed) {
            editor.add_history_entry(&typed).map_err(io::Error::other)?;
        }
        if let Some(path) = &history
            && let Err(error) = editor.append_history(path)
        {
            note(format!("cannot save the history in {}: {error}", path.display()));
            history = None;
        }
        match shell.run_text(text, None).await {
            Ok(Flow::Continue) => {}
            Ok(Flow::Exit) => return Ok(()),
            Err(error) => drop(error.report(&mut io::stderr())),
        }
        if let Some(now) = shell.session.last_address().filter(|now| *now != address) {
            note(format!("{address} does not answer; now connected to {now}"));
            address = now.to_owned();
        }
    }
}

/// Returns the prompt, which shows the database and the state of the transaction.
fn prompt(session: &Session, database: Option<&str>) -> String {
    let state = match session.transaction {
        Transaction::None if session.as_of.is_some() => " (past)",
        Transaction::None => "",
        Transaction::Open => "*",
        Transaction::Failed => "!",
    };
    match database {
        Some(name) => format!("kotoba:{}{state}> ", printable(name)),
        None => format!("kotoba{state}> "),
    }
}

/// Returns the command for a word that needs neither a colon nor a semicolon at the prompt.
fn command_of_word(typed: &str) -> Option<&'static str> {
    match typed.trim().trim_end_matches(';').to_ascii_lowercase().as_str() {
        "exit" | "quit" => Some(":exit"),
        "help" => Some(":help"),
        _ => None,
    }
}

/// Returns whether Enter runs the input, instead of beginning another line.
fn is_complete(input: &str) -> bool {
    command_of_word(input).is_some() || complete_length(input) == input.len()
}

/// Such a statement is kept out of the history.
fn has_password(typed: &str) -> bool {
    let typed = typed.to_lowercase();
    let has_secret_url = |(at, _): (usize, &str)| {
        let url = typed[at..].split([' ', '\'', '"']).next();
        url.is_some_and(|url| url.contains(['@', '?']))
    };
    typed.match_indices("://").any(has_secret_url)
        || typed.contains("password") && (typed.contains("user") || typed.starts_with(":param"))
}

fn editor() -> rustyline::Result<Editor<Assistant, FileHistory>> {
    let config = Config::builder()
        .max_history_size(HISTORY_ENTRIES)?
        .history_ignore_space(true)
        .completion_type(CompletionType::List);
    let mut editor = Editor::with_config(config.build())?;
    editor.set_helper(Some(Assistant(Names::default())));
    Ok(editor)
}

/// As the XDG base directories have it. The library lets only its owner read it.
fn history_file() -> Option<PathBuf> {
    let variable = |name| std::env::var_os(name).map(PathBuf::from);
    let folder = variable("XDG_STATE_HOME")
        .or(variable("HOME").map(|home| home.join(".local/state")))?
        .join("kotoba");
    std::fs::create_dir_all(&folder).ok()?;
    Some(folder.join("history"))
}

struct Assistant(Names);

impl Completer for Assistant {
    type Candidate = Pair;

    fn complete(&self, line: &str, cursor: usize, _: &Context<'_>) -> rustyline::Result<(usize, Vec<Pair>)> {
        if line[..cursor].starts_with(":source ") {
            return FilenameCompleter::new().complete_path(line, cursor);
        }
        let (start, words) = self.0.complete(&line[..cursor]);
        let pair = |word: String| Pair {
            display: word.clone(),
            replacement: word,
        };
        Ok((start, words.into_iter().map(pair).collect()))
    }
}

impl Validator for Assistant {
    fn validate(&self, context: &mut ValidationContext) -> rustyline::Result<ValidationResult> {
        if is_complete(context.input()) {
            Ok(ValidationResult::Valid(None))
        } else {
            Ok(ValidationResult::Incomplete)
        }
    }
}

/// The prompt on the empty next line of an unfinished statement.
///
/// The editor has no prompt for further lines, so this is a hint. Reading each line with a prompt of its own would lose
/// text: the editor discards the input that arrives together with the end of a line, as pasted text can.
struct Continuation;

impl Hint for Continuation {
    fn display(&self) -> &str {
        CONTINUATION
    }

    fn completion(&self) -> Option<&str> {
        None
    }
}

impl Hinter for Assistant {
    type Hint = Continuation;

    fn hint(&self, input: &str, cursor: usize, _: &Context<'_>) -> Option<Continuation> {
        let is_on_empty_line = cursor == input.len() && input.ends_with('\n');
        (is_on_empty_line && !is_complete(input)).then_some(Continuation)
    }
}

impl Highlighter for Assistant {
    /// Dims the hint, so that it does not look like typed text.
    fn highlight_hint<'h>(&self, hint: &'h str) -> Cow<'h, str> {
        format!("\x1b[2m{hint}\x1b[0m").into()
    }
}

impl Helper for Assistant {}
