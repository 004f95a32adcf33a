//! Reads the rows of a text file with the spaces around its fields, for `--keep-spaces`.
//!
//! The only style of [`Rows`] that keeps spaces is that of `LOAD CSV`, in which a backslash inside quotes is an escape.
//! Every backslash is therefore doubled on the way in. That style halves them inside quotes, and [`next`] does so elsewhere.

use std::io::{self, Read};

use csv::StringRecord;
use kotoba_import::rows::{Next, Rows};

pub(super) struct DoubledBackslashes<R> {
    input: R,
    /// The doubled text that has not been read yet.
    pending: io::Cursor<Vec<u8>>,
}

impl<R> DoubledBackslashes<R> {
    pub(super) fn new(input: R) -> Self {
        DoubledBackslashes {
            input,
            pending: io::Cursor::default(),
        }
    }
}

impl<R: Read> Read for DoubledBackslashes<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.pending.read(buffer)?;
        if length > 0 {
            return Ok(length);
        }
        let length = self.input.read(buffer)?;
        let parts = Vec::from_iter(buffer[..length].split(|byte| *byte == b'\\'));
        self.pending = io::Cursor::new(parts.join(br"\\".as_slice()));
        self.pending.read(buffer)
    }
}

/// Reads the next row of a text with doubled backslashes. As without the option, it skips rows of empty fields.
pub(super) fn next(rows: &mut Rows<impl Read>, record: &mut StringRecord) -> io::Result<Next> {
    loop {
        let next = rows.next(record)?;
        if !matches!(next, Next::Row { .. }) {
            return Ok(next);
        }
        if record.as_slice().contains('\\') {
            let halved = |(index, field): (usize, &str)| {
                if rows.was_quoted(index) {
                    field.to_owned()
                } else {
                    field.replace(r"\\", r"\")
                }
            };
            *record = record.iter().enumerate().map(halved).collect();
        }
        let is_blank_line = record.len() == 1 && !rows.was_quoted(0) && record[0].trim().is_empty();
        if !record.as_slice().is_empty() && !is_blank_line {
            return Ok(next);
        }
    }
}
