//! The inverted index of a segment: for each property, the rows and positions of each term.

use foldhash::fast::RandomState;
use kotoba_graph::schema::{Analyzer, Indexed};

use super::analyzer::analyze;

const ROW_BITS: u32 = 12;
/// Lucene stores a length in one byte. Above this length, only four leading bits of the excess remain.
const EXACT_LENGTHS: u32 = 24;

pub(crate) struct Texts {
    pub(super) fields: Vec<Field>,
}

/// The terms of one property.
pub(super) struct Field {
    /// This maps each term to its number.
    pub dictionary: fst::Map<Vec<u8>>,
    /// This has the number of terms in each row.
    pub lengths: Vec<u32>,
    /// Scores use these, so that they equal those of Lucene.
    pub rounded_lengths: Vec<f32>,
    /// This says where the postings and the positions of each term begin. One more pair marks the end.
    starts: Vec<(u32, u32)>,
    postings: Vec<Posting>,
    /// Each posting has the differences between its positions here, seven bits to a byte.
    positions: Vec<u8>,
}

/// A row, and above it the number of times that a term occurs there. A record of 1 MiB has fewer than 2^20 terms.
#[derive(Clone, Copy)]
pub(super) struct Posting(u32);

impl Posting {
    #[inline]
    pub fn row(self) -> usize {
        (self.0 & ((1 << ROW_BITS) - 1)) as usize
    }

    #[inline]
    pub fn frequency(self) -> u32 {
        self.0 >> ROW_BITS
    }
}

impl Texts {
    pub fn bytes(&self) -> usize {
        let bytes = |field: &Field| {
            size_of::<Field>()
                + field.dictionary.as_fst().size()
                + 2 * size_of_val(&field.lengths[..])
                + size_of_val(&field.starts[..])
                + size_of_val(&field.postings[..])
                + field.positions.len()
        };
        self.fields.iter().map(bytes).sum()
    }
}

impl Field {
    /// Returns the postings of the term with this number, in the order of their rows.
    pub fn postings(&self, term: u64) -> &[Posting] {
        let term = term as usize;
        &self.postings[self.starts[term].0 as usize..self.starts[term + 1].0 as usize]
    }

    pub fn occurrences(&self, term: u64) -> Occurrences<'_> {
        Occurrences {
            postings: self.postings(term),
            positions: &self.positions[self.starts[term as usize].1 as usize..],
        }
    }
}

/// Reads the positions of one term, row after row.
pub(super) struct Occurrences<'a> {
    pub postings: &'a [Posting],
    positions: &'a [u8],
}

impl Occurrences<'_> {
    /// Finds the positions in a row, and returns whether there are any. The rows of successive calls must ascend.
    pub fn read(&mut self, row: usize, positions: &mut Vec<u32>) -> bool {
        while let Some((posting, rest)) = self.postings.split_first().filter(|(posting, _)| posting.row() <= row) {
            self.postings = rest;
            positions.clear();
            let mut position = 0;
            for _ in 0..posting.frequency() {
                position += self.next_difference();
                positions.push(position);
            }
            if posting.row() == row {
                return true;
            }
        }
        false
    }

    fn next_difference(&mut self) -> u32 {
        let (mut difference, mut shift) = (0, 0);
        while let Some(byte) = self.positions.split_off_first() {
            difference |= u32::from(byte & 0x7f) << shift;
            if byte & 0x80 == 0 {
                break;
            }
            shift += 7;
        }
        difference
    }
}

pub(crate) struct TextsBuilder {
    analyzer: Analyzer,
    fields: Vec<FieldBuilder>,
}

#[derive(Default)]
struct FieldBuilder {
    /// The terms are sorted before anything depends on their order.
    terms: hashbrown::HashMap<String, TermBuilder, RandomState>,
    lengths: Vec<u32>,
}

#[derive(Default)]
struct TermBuilder {
    postings: Vec<Posting>,
    positions: Vec<u8>,
    last_position: u32,
}

impl TextsBuilder {
    pub fn new(analyzer: Analyzer) -> Self {
        TextsBuilder {
            analyzer,
            fields: Vec::new(),
        }
    }

    /// Returns about how many bytes the row takes until the segment is finished.
    pub fn add(&mut self, row: usize, values: &Indexed) -> usize {
        let Indexed::Text(texts) = values else {
            unreachable!("the values come from the definition of this index");
        };
        self.fields.resize_with(texts.len(), FieldBuilder::default);
        let mut bytes = 0;
        for (field, strings) in self.fields.iter_mut().zip(texts) {
            let (mut position, mut length, known_terms) = (0, 0, field.terms.len());
            for text in strings {
                bytes += text.len();
                analyze(self.analyzer, text, &mut position, |term, position| {
                    field.terms.entry_ref(term).or_default().add(row, position);
                    length += 1;
                });
            }
            field.lengths.push(length);
            bytes += (field.terms.len() - known_terms) * 2 * size_of::<TermBuilder>();
        }
        bytes
    }

    pub fn finish(self) -> Texts {
        Texts {
            fields: self.fields.into_iter().map(FieldBuilder::finish).collect(),
        }
    }
}

impl TermBuilder {
    fn add(&mut self, row: usize, position: u32) {
        match self.postings.last_mut() {
            Some(last) if last.row() == row => last.0 += 1 << ROW_BITS,
            _ => {
                self.postings.push(Posting(1 << ROW_BITS | row as u32));
                self.last_position = 0;
            }
        }
        let mut difference = position - self.last_position;
        self.last_position = position;
        while difference >= 0x80 {
            self.positions.push(difference as u8 | 0x80);
            difference >>= 7;
        }
        self.positions.push(difference as u8);
    }
}

fn rounded_length(length: u32) -> f32 {
    let excess = length.saturating_sub(EXACT_LENGTHS);
    let lost_bits = (u32::BITS - excess.leading_zeros()).saturating_sub(4);
    (length - excess + (excess >> lost_bits << lost_bits)) as f32
}

impl FieldBuilder {
    fn finish(self) -> Field {
        let mut terms = Vec::from_iter(self.terms);
        terms.sort_unstable_by(|one, other| one.0.cmp(&other.0));
        let numbered = terms.iter().map(|(text, _)| text.as_bytes()).zip(0..);
        let dictionary = fst::Map::from_iter(numbered).expect("the terms are sorted and distinct");
        // The builder leaves much spare capacity behind.
        let dictionary = dictionary.map_data(|bytes| bytes[..].to_vec());
        let mut field = Field {
            dictionary: dictionary.expect("the bytes are the same"),
            rounded_lengths: self.lengths.iter().copied().map(rounded_length).collect(),
            lengths: self.lengths,
            starts: Vec::with_capacity(terms.len() + 1),
            postings: Vec::with_capacity(terms.iter().map(|(_, term)| term.postings.len()).sum()),
            positions: Vec::with_capacity(terms.iter().map(|(_, term)| term.positions.len()).sum()),
        };
        field.starts.push((0, 0));
        for (_, term) in terms {
            field.postings.extend(term.postings);
            field.positions.extend(term.positions);
            field
                .starts
                .push((field.postings.len() as u32, field.positions.len() as u32));
        }
        field
    }
}
