//! Text that knows its current line, and limits how much of it one entity may take.

use std::io::{self, BufRead, BufReader, Cursor, Read};

use kotoba_import::text::Text;

/// APOC repeats both nodes in a relationship, and escapes take several bytes for one.
pub(super) const MAX_ENTITY_TEXT_BYTES: usize = 16 << 20;
const BUFFER_BYTES: usize = 64 << 10;

pub(in crate::load) struct Lines {
    input: BufReader<Text>,
    pub line: u64,
    /// The bytes that were consumed since the last entity.
    taken: usize,
}

impl Lines {
    /// The first buffer is full, however little the first read gives. A reader can tell the form of the file from it.
    pub(in crate::load) fn new(mut text: Text) -> io::Result<Self> {
        let mut beginning = Vec::new();
        text.by_ref().take(BUFFER_BYTES as u64).read_to_end(&mut beginning)?;
        let text: Text = Box::new(Cursor::new(beginning).chain(text));
        Ok(Lines {
            input: BufReader::with_capacity(BUFFER_BYTES, text),
            line: 1,
            taken: 0,
        })
    }

    pub(super) fn begin_entity(&mut self) {
        self.taken = 0;
    }
}

impl Read for Lines {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.fill_buf()?.read(buffer)?;
        self.consume(length);
        Ok(length)
    }
}

impl BufRead for Lines {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.taken > MAX_ENTITY_TEXT_BYTES {
            return Err(super::invalid(format!(
                "the node or relationship in line {} has more than {MAX_ENTITY_TEXT_BYTES} bytes of text",
                self.line
            )));
        }
        self.input.fill_buf()
    }

    fn consume(&mut self, length: usize) {
        let consumed = &self.input.buffer()[..length];
        self.line += consumed.iter().filter(|byte| **byte == b'\n').count() as u64;
        self.taken += length;
        self.input.consume(length);
    }
}
