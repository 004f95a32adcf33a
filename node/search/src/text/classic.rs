//! The words of the analyzer `classic`. It keeps acronyms, host names, addresses of email and product numbers together.

use std::sync::LazyLock;

use unicode_properties::{GeneralCategory, GeneralCategoryGroup, UnicodeGeneralCategory};

use super::analyzer::MAX_WORD_CHARACTERS;
use super::longest_match::LongestMatch;

// The patterns see the class of each character. Punctuation stands for itself.
const LETTER: u8 = b'a';
const DIGIT: u8 = b'0';
const THAI_MARK: u8 = b't';
/// A Chinese or Japanese character is a word by itself.
const IDEOGRAPH: u8 = b'c';
const OTHER: u8 = b' ';

static WORD: LazyLock<LongestMatch> = LazyLock::new(|| {
    let part = "[a0t]+";
    let with_digit = "[a0]*0[a0]*";
    let sign = "[-_/.,]";
    let forms = [
        "c".to_owned(),
        "a+('a+)+".to_owned(),
        "a+[&@]a+".to_owned(),
        format!(r"{part}(\.{part})*"),
        format!(r"{part}\.({part}\.)+"),
        format!("{part}([-._]{part})*@{part}([-.]{part})+"),
        // In a product number, every second part has a digit.
        format!("{part}{sign}{with_digit}({sign}{part}{sign}{with_digit})*({sign}{part})?"),
        format!("{with_digit}({sign}{part}{sign}{with_digit})*({sign}{part})?"),
    ];
    LongestMatch::new(&forms.join("|"))
});
static ACRONYM: LazyLock<LongestMatch> = LazyLock::new(|| LongestMatch::new(r"a\.(a\.)+"));

/// Gives the words of a text, without the dots of acronyms and without a possessive `'s`.
pub(super) fn split(text: &str, give: &mut impl FnMut(&str)) {
    let classes = Vec::from_iter(text.chars().map(class_of));
    let mut characters = text.chars();
    let mut position = 0;
    while position < classes.len() {
        let window = &classes[position..classes.len().min(position + MAX_WORD_CHARACTERS)];
        let Some(length) = WORD.length(window) else {
            characters.next();
            position += 1;
            continue;
        };
        let word = String::from_iter(characters.by_ref().take(length));
        position += length;
        if ACRONYM.length(window) == Some(length) {
            give(&word.replace('.', ""));
        } else {
            let shorter = ["'s", "'S", "."].iter().find_map(|ending| word.strip_suffix(ending));
            give(shorter.unwrap_or(&word));
        }
    }
}

fn class_of(character: char) -> u8 {
    match character {
        'a'..='z' | 'A'..='Z' => LETTER,
        '0'..='9' => DIGIT,
        '\'' | '&' | '@' | '.' | '-' | '_' | '/' | ',' => character as u8,
        '\u{3040}'..='\u{312f}'
        | '\u{31f0}'..='\u{31ff}'
        | '\u{3300}'..='\u{337f}'
        | '\u{3400}'..='\u{4dbf}'
        | '\u{4e00}'..='\u{9fff}'
        | '\u{f900}'..='\u{faff}'
        | '\u{ff65}'..='\u{ff9f}' => IDEOGRAPH,
        _ if character.general_category_group() == GeneralCategoryGroup::Letter => LETTER,
        _ if character.general_category() == GeneralCategory::DecimalNumber => DIGIT,
        '\u{e00}'..='\u{e59}' => THAI_MARK,
        _ => OTHER,
    }
}
