//! Finds the rows that contain a phrase, and how often they do.

use super::postings::Field;

/// Gives each row that contains the phrase, with the frequency of the phrase there.
pub(super) fn for_each_row(field: &Field, terms: &[(String, u32)], slop: u32, mut give: impl FnMut(usize, f64)) {
    let numbers: Option<Vec<u64>> = terms.iter().map(|(text, _)| field.dictionary.get(text)).collect();
    let Some(numbers) = numbers else {
        return;
    };
    let mut readers = Vec::from_iter(numbers.iter().map(|term| field.occurrences(*term)));
    let mut cursors = Vec::from_iter(terms.iter().zip(&numbers).map(|((_, offset), term)| Cursor {
        term: *term,
        offset: i64::from(*offset),
        positions: Vec::new(),
        at: 0,
    }));
    let rarest = readers
        .iter()
        .map(|reader| reader.postings)
        .min_by_key(|postings| postings.len());
    for row in rarest.unwrap_or_default().iter().map(|posting| posting.row()) {
        let has_all_terms = readers.iter_mut().zip(&mut cursors).all(|(reader, cursor)| {
            cursor.at = 0;
            reader.read(row, &mut cursor.positions)
        });
        let frequency = match slop {
            _ if !has_all_terms => continue,
            0 => exact_frequency(&cursors),
            _ => sloppy_frequency(&mut cursors, slop.into()),
        };
        if frequency > 0.0 {
            give(row, frequency);
        }
    }
}

/// The positions of one term of a phrase in one row.
struct Cursor {
    term: u64,
    /// This is the position of the term in the phrase.
    offset: i64,
    positions: Vec<u32>,
    at: usize,
}

impl Cursor {
    /// Returns where the phrase would begin if the term were in its right place.
    fn start(&self) -> i64 {
        i64::from(self.positions[self.at]) - self.offset
    }

    fn advance(&mut self) -> bool {
        self.at += 1;
        self.at < self.positions.len()
    }
}

fn exact_frequency(cursors: &[Cursor]) -> f64 {
    let is_at = |start: i64| {
        cursors.iter().all(|cursor| {
            u32::try_from(start + cursor.offset).is_ok_and(|position| cursor.positions.binary_search(&position).is_ok())
        })
    };
    let starts = cursors[0]
        .positions
        .iter()
        .map(|position| i64::from(*position) - cursors[0].offset);
    starts.filter(|start| is_at(*start)).count() as f64
}

/// Moves a window over the row. Each occurrence counts 1 / (1 + moves), where the moves are the width of its window.
fn sloppy_frequency(cursors: &mut [Cursor], slop: i64) -> f64 {
    let mut frequency = 0.0;
    let mut has_more = (0..cursors.len()).all(|cursor| separate(cursors, cursor));
    while has_more {
        let starts = || cursors.iter().map(Cursor::start).enumerate();
        let (first, start) = starts().min_by_key(|(_, start)| *start).unwrap_or_default();
        let others = || starts().filter(|(cursor, _)| *cursor != first).map(|(_, start)| start);
        let (next, end) = (others().min().unwrap_or(start), others().max().unwrap_or(start));
        // The window narrows for as long as its first term stays the first.
        let mut moves = end - start;
        loop {
            has_more = cursors[first].advance() && separate(cursors, first);
            if !has_more || cursors[first].start() > next {
                break;
            }
            let end = cursors.iter().map(Cursor::start).max().unwrap_or(end);
            moves = moves.min(end - cursors[first].start());
        }
        if moves <= slop {
            frequency += 1.0 / (1 + moves) as f64;
        }
    }
    frequency
}

/// Where a phrase repeats a term, each repetition needs a word of its own. Returns false if the row has too few.
fn separate(cursors: &mut [Cursor], mut moved: usize) -> bool {
    while let Some(later) = (moved + 1..cursors.len()).find(|later| cursors[*later].term == cursors[moved].term)
        && cursors[later].at <= cursors[moved].at
    {
        cursors[later].at = cursors[moved].at;
        if !cursors[later].advance() {
            return false;
        }
        moved = later;
    }
    true
}
