//! Splits a text into terms, as Neo4j's analyzers of the same names do.

use frostem::{Algorithm, Stemmer};
use kotoba_graph::schema::Analyzer;
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;
use unicode_properties::UnicodeEmoji;
use unicode_segmentation::UnicodeSegmentation;

use super::language;

/// A longer word is cut into pieces of this length.
const MAX_WORD_CHARACTERS: usize = 255;

const ENGLISH_STOP_WORDS: &[&str] = &[
    "a", "an", "and", "are", "as", "at", "be", "but", "by", "for", "if", "in", "into", "is", "it", "no", "not", "of",
    "on", "or", "such", "that", "the", "their", "then", "there", "these", "they", "this", "to", "was", "will", "with",
];
const CJK_STOP_WORDS: &[&str] = &[
    "a", "and", "are", "as", "at", "be", "but", "by", "for", "if", "in", "into", "is", "it", "no", "not", "of", "on",
    "or", "s", "such", "t", "that", "the", "their", "then", "there", "these", "they", "this", "to", "was", "will",
    "with", "www",
];

/// Returns the words that an analyzer leaves out, in ascending order.
pub fn stop_words(analyzer: Analyzer) -> &'static [&'static str] {
    match analyzer {
        Analyzer::Standard | Analyzer::StandardFolding | Analyzer::English => ENGLISH_STOP_WORDS,
        Analyzer::Cjk => CJK_STOP_WORDS,
        Analyzer::Of(language) => language::stop_words(language),
        Analyzer::StandardNoStopWords | Analyzer::Simple | Analyzer::Whitespace | Analyzer::Keyword => &[],
    }
}

/// Gives each term of a text with its position. A stop word takes a position too.
///
/// `position` is that of the first word, and is left behind the last one.
pub(super) fn analyze(analyzer: Analyzer, text: &str, position: &mut u32, mut give: impl FnMut(&str, u32)) {
    let mut term = String::new();
    let mut take_word = |word: &str| {
        if make_term(analyzer, word, &mut term) {
            give(&term, *position);
        }
        *position += 1;
    };
    if analyzer == Analyzer::Keyword {
        return take_word(text);
    }
    let mut take_pieces = |mut word: &str| {
        while word.len() > MAX_WORD_CHARACTERS
            && let Some((end, _)) = word.char_indices().nth(MAX_WORD_CHARACTERS)
        {
            take_word(&word[..end]);
            word = &word[end..];
        }
        if !word.is_empty() {
            take_word(word);
        }
    };
    match analyzer {
        Analyzer::Simple => text
            .split(|character: char| !character.is_alphabetic())
            .for_each(take_pieces),
        Analyzer::Whitespace => text.split(is_breaking_space).for_each(take_pieces),
        _ if text.is_ascii() => text.unicode_words().for_each(take_pieces),
        Analyzer::Cjk => split_words(&with_usual_widths(text), true, &mut take_pieces),
        _ => split_words(text, false, &mut take_pieces),
    }
}

/// Converts the text of a wildcard, a range or a fuzzy term as a word is converted. It is neither split nor stemmed.
pub(super) fn normalize(analyzer: Analyzer, text: &str) -> String {
    let mut normalized = String::new();
    match analyzer {
        Analyzer::Whitespace | Analyzer::Keyword => normalized.push_str(text),
        Analyzer::Of(language) => return language::normalize(language, text),
        Analyzer::Cjk => push_lower_case(&with_usual_widths(text), &mut normalized),
        _ => push_lower_case(text, &mut normalized),
    }
    normalized
}

/// Returns false for a stop word.
fn make_term(analyzer: Analyzer, word: &str, term: &mut String) -> bool {
    term.clear();
    match analyzer {
        Analyzer::Whitespace | Analyzer::Keyword => term.push_str(word),
        Analyzer::Of(language) => return language::term(language, word).map(|stem| *term = stem).is_some(),
        Analyzer::English => push_lower_case(without_possessive(word), term),
        _ => push_lower_case(word, term),
    }
    if stop_words(analyzer).binary_search(&term.as_str()).is_ok() {
        return false;
    }
    match analyzer {
        Analyzer::English if term.len() > 2 => *term = Stemmer::new(Algorithm::Porter).stem(term).into_owned(),
        Analyzer::StandardFolding if !term.is_ascii() => *term = without_accents(term),
        _ => {}
    }
    true
}

/// Each character becomes one character, whatever its neighbours are.
fn push_lower_case(word: &str, term: &mut String) {
    if word.is_ascii() {
        let start = term.len();
        term.push_str(word);
        term[start..].make_ascii_lowercase();
    } else {
        term.extend(word.chars().filter_map(|character| character.to_lowercase().next()));
    }
}

fn without_possessive(word: &str) -> &str {
    let stripped = word
        .strip_suffix(['s', 'S'])
        .and_then(|rest| rest.strip_suffix(['\'', '’', '＇']));
    stripped.unwrap_or(word)
}

/// Replaces Latin letters by their ASCII forms. Other scripts keep their marks.
fn without_accents(term: &str) -> String {
    let mut folded = String::new();
    for character in term.chars() {
        let plain = match character {
            'ß' => "ss",
            'æ' => "ae",
            'œ' => "oe",
            'ø' => "o",
            'ð' | 'đ' => "d",
            'þ' => "th",
            'ħ' => "h",
            'ı' => "i",
            'ł' => "l",
            '’' | '‘' => "'",
            _ => &String::from_iter(character.nfkd().filter(|part| !is_combining_mark(*part))),
        };
        if plain.is_ascii() && !plain.is_empty() {
            folded.push_str(plain);
        } else {
            folded.push(character);
        }
    }
    folded
}

fn is_breaking_space(character: char) -> bool {
    character.is_whitespace() && !matches!(character, '\u{85}' | '\u{a0}' | '\u{2007}' | '\u{202f}')
}

/// Converts full-width Latin letters and half-width katakana.
fn with_usual_widths(text: &str) -> String {
    let mut converted = String::with_capacity(text.len());
    let is_unusual = |character: char| matches!(character, '\u{ff01}'..='\u{ff5e}' | '\u{ff65}'..='\u{ff9f}');
    let mut rest = text;
    while let Some(start) = rest.find(is_unusual) {
        let end = rest[start..].find(|character| !is_unusual(character));
        let end = end.map_or(rest.len(), |length| start + length);
        converted.push_str(&rest[..start]);
        converted.extend(rest[start..end].nfkc());
        rest = &rest[end..];
    }
    converted + rest
}

/// The scripts that are written without spaces between words.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Unspaced {
    /// A run of Thai, Lao, Myanmar or Khmer is one word.
    SoutheastAsian,
    /// A run of Han, kana and Hangul becomes overlapping pairs.
    Cjk,
}

fn unspaced_script(character: char) -> Option<Unspaced> {
    match character {
        '\u{e00}'..='\u{eff}' | '\u{1000}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' if !character.is_numeric() => {
            Some(Unspaced::SoutheastAsian)
        }
        '\u{1100}'..='\u{11ff}'
        | '\u{3005}'..='\u{3007}'
        | '\u{3041}'..='\u{9fff}'
        | '\u{ac00}'..='\u{d7ff}'
        | '\u{f900}'..='\u{faff}'
        | '\u{20000}'..='\u{3ffff}' => Some(Unspaced::Cjk),
        _ => None,
    }
}

/// Finds the words of Unicode Standard Annex 29. An emoji is a word too.
fn split_words(text: &str, makes_pairs: bool, give: &mut impl FnMut(&str)) {
    let is_part_of_word =
        |character: char| character.is_alphanumeric() || !character.is_ascii() && character.is_emoji_char();
    let script_of = |word: &str| {
        let script = word.chars().next().and_then(unspaced_script);
        script.filter(|script| makes_pairs || *script != Unspaced::Cjk)
    };
    let segments = text.split_word_bound_indices();
    let mut words = segments
        .filter(|(_, word)| word.chars().any(is_part_of_word))
        .peekable();
    while let Some((start, word)) = words.next() {
        let (script, mut end) = (script_of(word), start + word.len());
        while script.is_some()
            && let Some((_, next)) = words.next_if(|(at, next)| *at == end && script_of(next) == script)
        {
            end += next.len();
        }
        let run = &text[start..end];
        if script == Some(Unspaced::Cjk) && run.chars().nth(1).is_some() {
            let bounds = Vec::from_iter(run.char_indices().map(|(at, _)| at).chain([run.len()]));
            bounds.windows(3).for_each(|pair| give(&run[pair[0]..pair[2]]));
        } else {
            give(run);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn terms(analyzer: Analyzer, text: &str) -> String {
        let mut terms = Vec::new();
        analyze(analyzer, text, &mut 0, |term, position| {
            terms.push(format!("{position}:{term}"))
        });
        terms.join(" ")
    }

    #[test]
    fn stop_words_leave_gaps() {
        assert!(ENGLISH_STOP_WORDS.is_sorted() && CJK_STOP_WORDS.is_sorted());
        assert_eq!(
            terms(Analyzer::English, "The dog's running in Paris"),
            "1:dog 2:run 4:pari"
        );
    }

    #[test]
    fn only_adjacent_characters_make_pairs() {
        assert_eq!(terms(Analyzer::Cjk, "東京都 中、ｶﾞｽx"), "0:東京 1:京都 2:中 3:ガス 4:x");
    }

    #[test]
    fn a_long_word_is_cut() {
        let expected = format!("0:{} 1:é", "é".repeat(255));
        assert_eq!(terms(Analyzer::Simple, &"É".repeat(256)), expected);
    }
}
