//! The strings of a text index, side by side in one buffer. A search for a substring passes over the buffer once.

use kotoba_graph::schema::Indexed;
use memchr::memmem::Finder;

use crate::best::Hit;
use crate::rows::Visible;
use crate::segment::Content;

/// This follows each string. UTF-8 never has this byte, so no match reaches from one string into the next.
const END: u8 = 0xff;

#[derive(Default)]
pub(crate) struct Strings {
    bytes: Vec<u8>,
    /// For each row, the position behind its [`END`].
    ends: Vec<usize>,
}

impl Strings {
    /// Returns the bytes of the row.
    pub fn add(&mut self, values: &Indexed) -> usize {
        let start = self.bytes.len();
        if let Indexed::Text(texts) = values {
            texts.iter().flatten().for_each(|text| self.bytes.extend(text.bytes()));
        }
        self.bytes.push(END);
        self.ends.push(self.bytes.len());
        self.bytes.len() - start
    }

    /// Gives back spare memory, and returns the bytes that remain.
    pub fn shrink(&mut self) -> usize {
        self.bytes.shrink_to_fit();
        self.ends.shrink_to_fit();
        self.bytes.len() + size_of_val(&self.ends[..])
    }

    fn rows_with<'s>(&'s self, finder: &'s Finder) -> impl Iterator<Item = usize> + 's {
        let mut start = 0;
        std::iter::from_fn(move || {
            let rest = Some(&self.bytes[start..]).filter(|rest| !rest.is_empty())?;
            let position = start + finder.find(rest)?;
            let row = self.ends.partition_point(|end| *end <= position);
            start = self.ends[row];
            Some(row)
        })
    }
}

/// Returns at most `limit` of the rows that contain a text, or that end with it.
pub(crate) fn containing(visible: &[Visible], text: &str, at_end: bool, limit: usize) -> Vec<Hit> {
    let needle = Vec::from_iter(text.bytes().chain(at_end.then_some(END)));
    let finder = Finder::new(&needle);
    let mut hits = Vec::new();
    for Visible { segment, rows } in visible {
        let Content::Strings(strings) = &segment.content else {
            continue;
        };
        let found = strings.rows_with(&finder).filter(|row| rows.contains(*row));
        hits.extend(found.take(limit - hits.len()).map(|row| segment.hit(row, 0.0)));
    }
    hits
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_rows_are_those_that_a_test_of_each_string_finds(
            texts in prop::collection::vec("[abé\\x00]{0,6}", 0..12),
            part in "[abé\\x00]{0,3}",
            at_end: bool,
        ) {
            let mut strings = Strings::default();
            for text in &texts {
                strings.add(&Indexed::Text(vec![vec![text]]));
            }
            let needle = Vec::from_iter(part.bytes().chain(at_end.then_some(END)));
            let matches = |text: &String| if at_end { text.ends_with(&part) } else { text.contains(&part) };
            let expected = Vec::from_iter((0..texts.len()).filter(|row| matches(&texts[*row])));
            prop_assert_eq!(Vec::from_iter(strings.rows_with(&Finder::new(&needle))), expected);
        }
    }
}
