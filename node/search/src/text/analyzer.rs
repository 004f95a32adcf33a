//! Splits a text into terms, as Neo4j's analyzers of the same names do.

use frostem::{Algorithm, Stemmer};
use kotoba_graph::schema::Analyzer;
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;
use unicode_properties::{GeneralCategory, GeneralCategoryGroup, UnicodeEmoji, UnicodeGeneralCategory};
use unicode_segmentation::UnicodeSegmentation;

use super::stop_words::stop_words;
use super::{address, arabic, classic, hindi, indonesian, language, thai};

/// A longer word is cut into pieces of this length.
pub(super) const MAX_WORD_CHARACTERS: usize = 255;
/// Persian writes this between a word and its affixes.
const ZERO_WIDTH_NON_JOINER: char = '\u{200c}';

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
        Analyzer::UnicodeWhitespace => text.split_whitespace().for_each(take_pieces),
        Analyzer::Stop => text
            .split(|character: char| character.general_category_group() != GeneralCategoryGroup::Letter)
            .for_each(take_pieces),
        Analyzer::Classic => classic::split(text, &mut take_pieces),
        Analyzer::Email | Analyzer::Url | Analyzer::UrlOrEmail => {
            let mut rest = text;
            while let Some(address) = address::find(rest) {
                split_words(&rest[..address.start], false, &mut take_pieces);
                take_pieces(&rest[address.clone()]);
                rest = &rest[address.end..];
            }
            split_words(rest, false, &mut take_pieces);
        }
        _ if text.is_ascii() => text.unicode_words().for_each(take_pieces),
        Analyzer::Cjk => split_words(&with_usual_widths(text), true, &mut take_pieces),
        Analyzer::Persian => split_words(&text.replace(ZERO_WIDTH_NON_JOINER, " "), false, &mut take_pieces),
        Analyzer::Thai => split_words(text, false, &mut |run| thai::split(run, &mut take_pieces)),
        _ => split_words(text, false, &mut take_pieces),
    }
}

/// Converts the text of a wildcard, a range or a fuzzy term as a word is converted. It is neither split nor stemmed.
pub(super) fn normalize(analyzer: Analyzer, text: &str) -> String {
    let mut normalized = String::new();
    match analyzer {
        Analyzer::Whitespace | Analyzer::UnicodeWhitespace | Analyzer::Keyword => normalized.push_str(text),
        Analyzer::Of(language) => return language::normalize(language, text),
        Analyzer::Cjk => push_lower_case(&with_usual_widths(text), &mut normalized),
        Analyzer::Arabic => return arabic::normalize(&with_ascii_digits(text)),
        Analyzer::Hindi => return hindi::normalize(&with_ascii_digits(text)),
        Analyzer::Persian => return arabic::normalize_persian(&with_ascii_digits(text)),
        Analyzer::Thai => return with_ascii_digits(text),
        _ => push_lower_case(text, &mut normalized),
    }
    normalized
}

/// Returns false for a stop word, and for a word of which nothing remains.
fn make_term(analyzer: Analyzer, word: &str, term: &mut String) -> bool {
    term.clear();
    match analyzer {
        Analyzer::Whitespace | Analyzer::UnicodeWhitespace | Analyzer::Keyword => term.push_str(word),
        Analyzer::Of(language) => return language::term(language, word).map(|stem| *term = stem).is_some(),
        Analyzer::English => push_lower_case(without_possessive(word), term),
        // The stop words of Arabic are not normalized.
        Analyzer::Arabic => *term = with_ascii_digits(word),
        Analyzer::Hindi | Analyzer::Persian | Analyzer::Thai => *term = normalize(analyzer, word),
        _ => push_lower_case(word, term),
    }
    if stop_words(analyzer).binary_search(&term.as_str()).is_ok() {
        return false;
    }
    match analyzer {
        Analyzer::English if term.len() > 2 => *term = Stemmer::new(Algorithm::Porter).stem(term).into_owned(),
        Analyzer::StandardFolding if !term.is_ascii() => *term = without_accents(term),
        Analyzer::Arabic => *term = arabic::stem(&arabic::normalize(term)).to_owned(),
        Analyzer::Hindi => *term = hindi::stem(term).to_owned(),
        Analyzer::Indonesian => *term = indonesian::stem(term),
        _ => {}
    }
    !term.is_empty() || word.is_empty()
}

/// Returns a word in lower case, with the digits of all scripts as ASCII digits.
fn with_ascii_digits(word: &str) -> String {
    let is_digit = |character: &char| character.general_category() == GeneralCategory::DecimalNumber;
    let convert = |character: char| {
        // Unicode has the ten digits of each script in a row.
        match ('\0'..=character).rev().take_while(is_digit).count() {
            0 => character.to_lowercase().next(),
            count => char::from_digit((count as u32 - 1) % 10, 10),
        }
    };
    word.chars().filter_map(convert).collect()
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
    use proptest::prelude::*;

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
        assert_eq!(
            terms(Analyzer::English, "The dog's running in Paris"),
            "1:dog 2:run 4:pari"
        );
    }

    #[test]
    fn only_adjacent_characters_make_pairs() {
        assert_eq!(terms(Analyzer::Cjk, "東京都 中、ｶﾞｽx"), "0:東京 1:京都 2:中 3:ガス 4:x");
    }

    /// Each line has an analyzer, a text, and the terms that Lucene 9.11 gives for it. Neo4j 5.26 uses that version.
    #[test]
    fn the_terms_are_those_of_lucene() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/src/text/lucene_terms.tsv");
        let mut differences = Vec::new();
        for line in std::fs::read_to_string(path).unwrap().lines() {
            let [name, text, _] = Vec::from_iter(line.split('\t')).try_into().unwrap();
            let own = format!("{name}\t{text}\t{}", terms(Analyzer::named(name).unwrap(), text));
            if own != line {
                differences.push(format!("- {line}\n+ {own}"));
            }
        }
        assert!(differences.is_empty(), "\n{}", differences.join("\n"));
    }

    proptest! {
        /// The European languages have a test of their own.
        #[test]
        fn no_text_makes_an_analyzer_fail_or_gives_an_empty_term(
            text in r"([a-eA0-2.@:/'\[\] -]|[ء-ْ]|[ँ-्]|[ก-๙]|com|http://|mailto:|\PC){1,30}"
        ) {
            for analyzer in Analyzer::all().filter(|analyzer| !matches!(analyzer, Analyzer::Of(_))) {
                analyze(analyzer, &text, &mut 0, |term, _| assert_ne!(term, "", "{analyzer:?}"));
            }
        }
    }

    #[test]
    fn a_long_word_is_cut() {
        let expected = format!("0:{} 1:é", "é".repeat(255));
        assert_eq!(terms(Analyzer::Simple, &"É".repeat(256)), expected);
    }
}
