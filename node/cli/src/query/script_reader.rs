//! Reads a script of any size in parts, each of which ends behind a statement or a command of the shell.

use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;

use encoding_rs_io::DecodeReaderBytesBuilder;
use kotoba_graph::limits::MAX_STATEMENT_BYTES;
use kotoba_import::text::{self, Text};

use super::script::{line_breaks, settled_length};
use kotoba_terminal::CliError;

const READ_BYTES: usize = 256 << 10;

pub struct ScriptReader {
    /// This names the script in errors.
    pub name: String,
    input: Text,
    pending: Vec<u8>,
    /// This is the line in which the pending text begins.
    line: usize,
    has_ended: bool,
}

pub struct Part {
    pub first_line: usize,
    pub text: String,
}

impl ScriptReader {
    pub fn of_file(path: &Path) -> Result<Self, CliError> {
        let name = path.display().to_string();
        let input = text::of_file(path, None, &Arc::default()).map_err(|error| unreadable(&name, error))?;
        Ok(Self::new(name, input))
    }

    pub fn of_standard_input() -> Self {
        let mut builder = DecodeReaderBytesBuilder::new();
        let input = builder.utf8_passthru(true).strip_bom(true).build(io::stdin());
        Self::new("standard input".to_owned(), Box::new(input))
    }

    pub fn of_text(text: String) -> Self {
        Self::new("the statements".to_owned(), Box::new(io::Cursor::new(text)))
    }

    fn new(name: String, input: Text) -> Self {
        ScriptReader {
            name,
            input,
            pending: Vec::new(),
            line: 1,
            has_ended: false,
        }
    }

    /// Returns all that is complete after at least so many bytes were read. With zero, it waits for one statement only.
    pub fn next_part(&mut self, least_bytes: usize) -> Result<Option<Part>, CliError> {
        while !self.has_ended {
            let before = self.pending.len();
            self.pending.resize(before + READ_BYTES, 0);
            let read = self.input.read(&mut self.pending[before..]);
            let read = read.map_err(|error| unreadable(&self.name, error))?;
            self.pending.truncate(before + read);
            self.has_ended = read == 0;
            if self.pending.len() < least_bytes && !self.has_ended {
                continue;
            }
            let text = self.pending_text()?;
            let length = if self.has_ended {
                text.len()
            } else {
                settled_length(text)
            };
            if length > 0 {
                let part = Part {
                    first_line: self.line,
                    text: text[..length].to_owned(),
                };
                self.pending.drain(..length);
                self.line += line_breaks(&part.text);
                return Ok(Some(part));
            }
            if self.pending.len() > MAX_STATEMENT_BYTES {
                return Err(CliError::Usage(format!(
                    "the statement in line {} has more than {MAX_STATEMENT_BYTES} bytes: use parameters",
                    self.line + line_breaks(&text[..text.len() - text.trim_start().len()])
                )));
            }
        }
        Ok(None)
    }

    /// Leaves out a last character that has not been read completely.
    fn pending_text(&self) -> Result<&str, CliError> {
        let error = match str::from_utf8(&self.pending) {
            Ok(text) => return Ok(text),
            Err(error) => error,
        };
        let valid = str::from_utf8(&self.pending[..error.valid_up_to()]).unwrap_or_default();
        if error.error_len().is_none() && !self.has_ended {
            return Ok(valid);
        }
        let line = self.line + line_breaks(valid);
        Err(unreadable(
            &self.name,
            format!("line {line} is not UTF-8: save the file as UTF-8"),
        ))
    }
}

fn unreadable(name: &str, cause: impl std::fmt::Display) -> CliError {
    CliError::Usage(format!("cannot read {name}: {cause}"))
}

#[cfg(test)]
mod tests {
    use super::super::script::pieces;
    use super::*;

    /// Gives one byte at a time, as a slow pipe may.
    struct Trickle(io::Cursor<Vec<u8>>);

    impl Read for Trickle {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            self.0.read(&mut buffer[..1])
        }
    }

    fn lines_and_pieces(bytes: &[u8]) -> Result<Vec<(usize, String)>, String> {
        let mut reader = ScriptReader::new("it".to_owned(), Box::new(Trickle(io::Cursor::new(bytes.to_vec()))));
        let mut all = Vec::new();
        while let Some(part) = reader.next_part(0).map_err(|error| error.to_string())? {
            let line_of = |start| part.first_line + line_breaks(&part.text[..start]);
            all.extend(pieces(&part.text).map(|piece| (line_of(piece.start), piece.text.to_owned())));
        }
        Ok(all)
    }

    #[test]
    fn a_script_is_divided_alike_wherever_its_reads_end() {
        let script = ":begin\r\nRETURN '言;葉'; // a; b\r\n/* ; */ RETURN 1 / 2;\n:commit\nRETURN 3";
        let expected = [
            (1, ":begin"),
            (2, "RETURN '言;葉'"),
            (3, "RETURN 1 / 2"),
            (4, ":commit"),
            (5, "RETURN 3"),
        ];
        let expected = expected.map(|(line, text)| (line, text.to_owned()));
        assert_eq!(lines_and_pieces(script.as_bytes()).unwrap(), expected);
    }

    #[test]
    fn bytes_that_are_no_text_are_reported_with_their_line() {
        for bytes in [&b"RETURN 1;\nRETURN '\xe9';"[..], b"RETURN 1;\nRETURN '\xe8\xa8"] {
            assert!(lines_and_pieces(bytes).unwrap_err().contains("line 2 is not UTF-8"));
        }
    }

    #[test]
    fn a_script_may_be_larger_than_a_statement() {
        let statement = format!("RETURN '{}';\n", "x".repeat(MAX_STATEMENT_BYTES / 2));
        let mut reader = ScriptReader::of_text(
            statement.repeat(3) + &statement.replace("';", "").repeat(3).replace("\nRETURN '", ""),
        );
        for line in [1, 1, 2] {
            assert_eq!(reader.next_part(0).unwrap().unwrap().first_line, line);
        }
        let error = reader.next_part(0).err().unwrap().to_string();
        assert!(error.contains("the statement in line 4 has more than"), "{error}");
    }
}
