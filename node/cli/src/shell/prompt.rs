//! The prompt at a terminal: the line editor, its history and its completion.

use std::io::{self, Write};
use std::path::PathBuf;

use rustyline::completion::{Completer, FilenameCompleter, Pair};
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::history::FileHistory;
use rustyline::validate::{ValidationContext, ValidationResult, Validator};
use rustyline::{CompletionType, Config, Context, Editor, Helper};

use super::command::{Flow, Shell};
use super::completion::Names;
use super::session::Transaction;
use crate::query::script::complete_length;
use kotoba_terminal::CliError;
use kotoba_terminal::output::note;

const HISTORY_ENTRIES: usize = 2_000;

/// Until Ctrl-D or `:exit`. Errors are told, and end nothing.
pub async fn converse(shell: &mut Shell<'_, impl Write>) -> Result<(), CliError> {
    let (mut editor, mut history) = (editor().map_err(io::Error::other)?, history_file());
    // There is none the first time.
    let _ = history.iter().try_for_each(|path| editor.load_history(path));
    let mut address = shell.session.address().await?;
    println!("Connected to {address}. A statement ends with ; and :help tells more.");
    loop {
        let names = &mut editor.helper_mut().expect("it was given one").0;
        if shell.session.transaction == Transaction::None && std::mem::take(&mut shell.has_written) {
            *names = Names::read(&mut shell.session).await;
        }
        names.parameters = shell.parameters.keys().cloned().collect();
        let prompt = match shell.session.transaction {
            Transaction::None if shell.session.as_of.is_some() => "kotoba (past)> ",
            Transaction::None => "kotoba> ",
            Transaction::Open => "kotoba*> ",
            Transaction::Failed => "kotoba!> ",
        };
        let typed = match tokio::task::block_in_place(|| editor.readline(prompt)) {
            Ok(typed) => typed,
            Err(ReadlineError::Interrupted) => continue,
            Err(ReadlineError::Eof) => return Ok(()),
            Err(error) => return Err(io::Error::other(error).into()),
        };
        if is_word_to_leave(&typed) {
            return Ok(());
        }
        if !has_password(&typed) {
            editor.add_history_entry(&typed).map_err(io::Error::other)?;
        }
        if let Some(path) = &history
            && let Err(error) = editor.append_history(path)
        {
            note(format!("cannot save the history in {}: {error}", path.display()));
            history = None;
        }
        match shell.run_text(&typed, None).await {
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

fn is_word_to_leave(typed: &str) -> bool {
    let word = typed.trim().trim_end_matches(';');
    word.eq_ignore_ascii_case("exit") || word.eq_ignore_ascii_case("quit")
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
        let input = context.input();
        Ok(match is_word_to_leave(input) || complete_length(input) == input.len() {
            true => ValidationResult::Valid(None),
            false => ValidationResult::Incomplete,
        })
    }
}

impl Hinter for Assistant {
    type Hint = String;
}

impl Highlighter for Assistant {}

impl Helper for Assistant {}
