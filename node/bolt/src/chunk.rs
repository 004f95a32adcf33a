//! Chunks: two bytes of length, then so many of a message. An empty one ends the message; between messages it means nothing.

use std::cmp::min;

const MAX_CHUNK_BYTES: usize = u16::MAX as usize;

/// Takes the chunks apart wherever the reads of a socket have cut them. It holds no message: its caller decides how much to keep.
#[derive(Debug, Default)]
pub struct Dechunker {
    /// The first byte of a length whose second has not come.
    half_length: Option<u8>,
    left_of_chunk: usize,
    is_in_message: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Piece<'a> {
    Bytes(&'a [u8]),
    End,
}

impl Dechunker {
    /// None once the input is used up.
    pub fn next<'a>(&mut self, input: &mut &'a [u8]) -> Option<Piece<'a>> {
        while self.left_of_chunk == 0 {
            let byte = *input.split_off_first()?;
            let Some(high) = self.half_length.take() else {
                self.half_length = Some(byte);
                continue;
            };
            self.left_of_chunk = u16::from_be_bytes([high, byte]).into();
            if std::mem::replace(&mut self.is_in_message, self.left_of_chunk > 0) && self.left_of_chunk == 0 {
                return Some(Piece::End);
            }
        }
        let bytes = input
            .split_off(..min(self.left_of_chunk, input.len()))
            .filter(|bytes| !bytes.is_empty())?;
        self.left_of_chunk -= bytes.len();
        Some(Piece::Bytes(bytes))
    }
}

pub fn write_chunks(message: &[u8], out: &mut Vec<u8>) {
    for chunk in message.chunks(MAX_CHUNK_BYTES).chain([&[][..]]) {
        out.extend((chunk.len() as u16).to_be_bytes());
        out.extend(chunk);
    }
}
