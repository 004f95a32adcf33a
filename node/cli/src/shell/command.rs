//! Runs what was typed: statements, and the shell's own commands.

use std::io::Write;
use std::path::Path;

use kotoba_bolt::Metadata;
use kotoba_graph::cell::Cell;
use kotoba_graph::limits::MAX_STATEMENT_BYTES;
use kotoba_graph::value::Value;
use kotoba_proto::terminal::printable;
use kotoba_wire::{Encoding, cell_message};

use super::printer::Printer;
use super::session::{Session, Transaction};
use crate::query::formulas::Formulas;
use crate::query::script::{line_breaks, pieces};
use crate::query::script_reader::ScriptReader;
use kotoba_terminal::CliError;
use kotoba_terminal::bolt::map;
use kotoba_terminal::cell::literal;
use kotoba_terminal::output::{Output, note};

pub const COMMANDS: [&str; 11] = [
    ":asof",
    ":begin",
    ":commit",
    ":exit",
    ":help",
    ":param",
    ":params",
    ":rollback",
    ":schema",
    ":source",
    ":use",
];
const HELP: &str = "\
A statement ends with ; and may have several lines.

  :begin                 open a transaction
  :commit, :rollback     end it
  :asof TIME             read the graph as of a time or a bookmark; :asof now ends that
  :param NAME => VALUE   set $NAME to any expression; also :param {a: 1, b: 2}
  :params [clear]        list the parameters, or forget them
  :schema                labels, types and indexes
  :source FILE           run a file, up to its first error
  :use [NAME]            choose a database, or the home database again
  :help                  show this text; help does the same
  :exit                  leave; exit and Ctrl-D do the same

  Tab completes. Up and Down go through the history, and Ctrl-R searches it.
  Ctrl-C cancels the running statement, or clears the input.
";
const SCHEMA: &str = "CALL kotoba.labelCounts() YIELD label, count RETURN label, count AS nodes;
CALL kotoba.relationshipCounts() YIELD type, count RETURN type, count AS relationships;
SHOW INDEXES YIELD name, state, labelsOrTypes, properties, owningConstraint";
/// Files that `:source` each other.
const MAX_NESTING: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flow {
    Continue,
    Exit,
}

pub struct Shell<'a, W> {
    pub session: Session,
    pub parameters: Metadata,
    /// Since the names for completion and for the prompt were read.
    pub has_written: bool,
    output: &'a mut Output<W>,
    nesting: usize,
    formulas: Formulas,
}

impl<'a, W: Write> Shell<'a, W> {
    pub fn new(session: Session, parameters: Metadata, formulas: Formulas, output: &'a mut Output<W>) -> Self {
        Shell {
            session,
            parameters,
            has_written: true,
            output,
            nesting: 0,
            formulas,
        }
    }

    /// Stops at the first error, and then names its line if the text is from a file: its name, and its first line.
    pub async fn run_text(&mut self, text: &str, origin: Option<(&str, usize)>) -> Result<Flow, CliError> {
        for piece in pieces(text) {
            let ran = match piece.is_command() {
                true => self.command(piece.text.trim_end_matches(';')).await,
                false => self.statement(piece.text).await.map(|()| Flow::Continue),
            };
            self.output.flush()?;
            if let (Err(error), Some((name, first))) = (&ran, origin)
                && !matches!(error, CliError::Write(_))
            {
                note(format!(
                    "stopped at line {} of {name}",
                    first + line_breaks(&text[..piece.start])
                ));
            }
            if ran? == Flow::Exit {
                return Ok(Flow::Exit);
            }
        }
        Ok(Flow::Continue)
    }

    /// `read_ahead` is the number of bytes that are checked for their encoding before a statement in them runs.
    pub async fn run_script(&mut self, mut script: ScriptReader, read_ahead: usize) -> Result<Flow, CliError> {
        while let Some(part) = script.next_part(read_ahead)? {
            if self.run_text(&part.text, Some((&script.name, part.first_line))).await? == Flow::Exit {
                return Ok(Flow::Exit);
            }
        }
        Ok(Flow::Continue)
    }

    pub fn finish(self) -> Result<(), CliError> {
        match self.session.transaction {
            Transaction::Open => Err(CliError::Refused(
                "the transaction was rolled back, because it had no :commit".to_owned(),
            )),
            Transaction::None | Transaction::Failed => Ok(()),
        }
    }

    async fn statement(&mut self, text: &str) -> Result<(), CliError> {
        let mut printer = Printer::new(self.output, self.formulas);
        let extra = self.session.extra();
        let ran = self.session.run(text, &self.parameters, extra, &mut printer).await;
        printer.finish(ran.as_ref().ok())?;
        self.has_written |= ran?.contains_key("stats");
        Ok(())
    }

    async fn command(&mut self, line: &str) -> Result<Flow, CliError> {
        let (name, argument) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
        match (name.to_lowercase().as_str(), argument.trim()) {
            (":exit" | ":quit" | ":q", "") => return Ok(Flow::Exit),
            (":help" | ":?", _) => self.output.text(HELP)?,
            (":asof", moment) if !moment.is_empty() => self.travel(moment).await?,
            (":use", name) => self.use_database(name.trim_matches('`')).await?,
            (":begin", "") => self.session.begin().await?,
            (":commit", "") => self.session.commit().await?,
            (":rollback", "") => self.session.rollback()?,
            (":param" | ":params", "") => self.list_parameters()?,
            (":param" | ":params", "clear") => self.parameters.clear(),
            (":param" | ":params", assignment) => self.assign(assignment).await?,
            (":schema", "") => return Box::pin(self.run_text(SCHEMA, None)).await,
            (":source", path) if !path.is_empty() => return self.source(path.trim_matches(['\'', '"'])).await,
            _ => {
                return Err(CliError::Usage(format!(
                    "{line:?} is no command of this shell: :help lists the commands"
                )));
            }
        }
        Ok(Flow::Continue)
    }

    async fn use_database(&mut self, name: &str) -> Result<(), CliError> {
        if self.session.transaction != Transaction::None {
            return Err(CliError::Usage(
                "a transaction stays in one database: end it with :commit or :rollback".to_owned(),
            ));
        }
        let name = Some(name.to_owned()).filter(|name| !name.is_empty());
        let before = std::mem::replace(&mut self.session.database, name);
        let probed = self
            .session
            .run("RETURN 1", &Metadata::new(), map([]), &mut Vec::new())
            .await;
        if probed.is_err() {
            self.session.database = before;
        }
        // The names for completion are those of the database.
        self.has_written = true;
        probed.map(drop)
    }

    async fn travel(&mut self, moment: &str) -> Result<(), CliError> {
        if self.session.transaction != Transaction::None {
            return Err(CliError::Usage(
                "one transaction reads one moment: end it with :commit or :rollback".to_owned(),
            ));
        }
        let moment = Some(moment.trim_matches(['\'', '"'])).filter(|moment| !moment.eq_ignore_ascii_case("now"));
        let moment = moment.map(str::parse).transpose().map_err(CliError::Usage)?;
        let before = std::mem::replace(&mut self.session.as_of, moment);
        // A moment that is not kept is refused at once.
        let (extra, probe) = (self.session.extra(), "MATCH (n) RETURN 1 LIMIT 1");
        let probed = self.session.run(probe, &Metadata::new(), extra, &mut Vec::new()).await;
        if probed.is_err() {
            self.session.as_of = before;
        }
        probed.map(drop)
    }

    async fn source(&mut self, path: &str) -> Result<Flow, CliError> {
        if self.nesting == MAX_NESTING {
            return Err(CliError::Usage(format!(
                ":source nests deeper than {MAX_NESTING} files"
            )));
        }
        let script = ScriptReader::of_file(Path::new(path))?;
        self.nesting += 1;
        let ran = Box::pin(self.run_script(script, MAX_STATEMENT_BYTES)).await;
        self.nesting -= 1;
        ran
    }

    /// The member computes the value.
    async fn assign(&mut self, assignment: &str) -> Result<(), CliError> {
        let usage = || {
            CliError::Usage(
                "write :param NAME => VALUE, or :param {NAME: VALUE}; a node or relationship cannot be a parameter"
                    .to_owned(),
            )
        };
        let (name, expression) = match assignment.split_once("=>").or(assignment.split_once(':')) {
            _ if assignment.starts_with('{') => (None, assignment),
            Some((name, expression)) => (Some(name.trim().trim_start_matches('$').trim_matches('`')), expression),
            None => return Err(usage()),
        };
        let (statement, mut rows) = (format!("RETURN {}", expression.trim()), Vec::new());
        self.session
            .run(&statement, &self.parameters, map([]), &mut rows)
            .await?;
        match (name, rows.pop().and_then(|mut row| value(row.pop()?))) {
            (Some(name), Some(value)) => drop(self.parameters.insert(name.to_owned(), value)),
            (None, Some(Value::Map(values))) => self.parameters.extend(values),
            _ => return Err(usage()),
        }
        Ok(())
    }

    fn list_parameters(&mut self) -> std::io::Result<()> {
        self.parameters.iter().try_for_each(|(name, value)| {
            let line = format!(
                ":param {name} => {}",
                literal(&cell_message(&value.clone().into(), Encoding::Tagged))
            );
            self.output.text(&(printable(&line) + "\n"))
        })
    }
}

fn value(cell: Cell) -> Option<Value> {
    match cell {
        Cell::Value(value) => Some(value),
        Cell::List(cells) => cells.into_iter().map(value).collect::<Option<_>>().map(Value::List),
        Cell::Map(entries) => entries
            .into_iter()
            .map(|(key, cell)| Some((key, value(cell)?)))
            .collect::<Option<_>>()
            .map(Value::Map),
        Cell::Node(_) | Cell::Edge(_) | Cell::Path(_) => None,
    }
}
