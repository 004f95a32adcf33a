//! Splits a run of Thai letters into words, by the dictionary of ICU.
//!
//! Of all ways to split it, the one with the fewest unknown letters is taken, and then the one with the fewest words. This is
//! known as maximal matching. ICU's own segmenter always takes the longest word, and after one mistake it cuts the following
//! words too.

use std::sync::LazyLock;

use icu_provider::{DataIdentifierBorrowed, DataMarkerAttributes, DataProvider, DataRequest};
use icu_segmenter::provider::{Baked, DictionaryBreakData, SegmenterDictionaryExtendedV2};

static DICTIONARY: LazyLock<&DictionaryBreakData> = LazyLock::new(|| {
    let request = DataRequest {
        id: DataIdentifierBorrowed::for_marker_attributes(DataMarkerAttributes::from_str_or_panic("thaidict")),
        ..Default::default()
    };
    let response = DataProvider::<SegmenterDictionaryExtendedV2>::load(&Baked, request).ok();
    let dictionary = response.and_then(|response| response.payload.get_static());
    dictionary.expect("the dictionary is part of the program")
});

/// The best way to split the text from some position on. The order of the fields is that of their importance.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Split {
    unknown_letters: usize,
    pieces: usize,
    /// The position at which the first piece ends.
    end: usize,
    begins_with_word: bool,
}

/// Gives the words of a run without spaces. A word of another script is given as it is.
pub(super) fn split(run: &str, give: &mut impl FnMut(&str)) {
    if !run.starts_with(|letter| matches!(letter, '\u{e01}'..='\u{e4e}')) {
        return give(run);
    }
    let letters = Vec::from_iter(run.chars());
    let best = best_splits(&letters);
    let mut start = 0;
    while start < letters.len() {
        let mut end = best[start].end;
        // Adjacent unknown pieces are one word.
        while !best[start].begins_with_word && end < letters.len() && !best[end].begins_with_word {
            end = best[end].end;
        }
        give(&String::from_iter(&letters[start..end]));
        start = end;
    }
}

fn best_splits(letters: &[char]) -> Vec<Split> {
    let mut best = vec![Split::default(); letters.len() + 1];
    let mut next_break = letters.len();
    for start in (0..letters.len()).rev().filter(|start| can_break(letters, *start)) {
        let with_piece = |end: usize, is_word: bool| Split {
            unknown_letters: best[end].unknown_letters + if is_word { 0 } else { end - start },
            pieces: best[end].pieces + 1,
            end,
            begins_with_word: is_word,
        };
        let ends = word_lengths(&letters[start..]).into_iter().map(|length| start + length);
        let with_words = ends
            .filter(|end| can_break(letters, *end))
            .map(|end| with_piece(end, true));
        best[start] = with_words.fold(with_piece(next_break, false), Split::min);
        next_break = start;
    }
    best
}

/// Some vowels are written before their consonant. The other vowels and the tone marks follow theirs.
fn can_break(letters: &[char], position: usize) -> bool {
    if position == 0 || position == letters.len() {
        return true;
    }
    !matches!(letters[position - 1], '\u{e40}'..='\u{e44}')
        && !matches!(letters[position], '\u{e30}'..='\u{e3a}' | '\u{e45}' | '\u{e47}'..='\u{e4e}')
}

/// Returns the lengths of the words with which some letters begin.
fn word_lengths(letters: &[char]) -> Vec<usize> {
    let DictionaryBreakData::ZeroTrie { alphabet, trie } = *DICTIONARY else {
        unreachable!("ICU stores the dictionary of a small alphabet in this form");
    };
    let mut cursor = trie.cursor();
    let mut lengths = Vec::new();
    let numbers = letters
        .iter()
        .map_while(|letter| alphabet.position32(u32::from(*letter)));
    for (position, number) in numbers.enumerate() {
        cursor.step(number as u8);
        if cursor.take_value().is_some() {
            lengths.push(position + 1);
        }
        if cursor.is_empty() {
            break;
        }
    }
    lengths
}
