//! `apoc.coll.sortText`, which sorts strings by the alphabet of a language.

use unicode_normalization::UnicodeNormalization;

use super::options::Config;
use crate::datum::Datum;
use crate::error::Result;
use crate::function::Arguments;

/// The signs and digits in their order. They come before all letters.
const SIGNS: &str = "_¯,;:!¡?¿/.´`^¨~·¸'\"«»()[]{}§¶©®@¤฿¢₡₢$₫€₣₤₥₦₧£₨₪₩¥*\\&#%+±÷×<=>¬|¦°µ0123456789¼½¾";
/// The spaces, and the accents that precede all others, in their order.
const FIRST_ACCENTS: &str = " \u{a0}\u{2003}\u{3000}\r\t\n\u{c}\u{b}\u{301}\u{300}\u{306}\u{302}\u{30c}\u{30a}\u{30d}\u{308}\
    \u{30b}\u{303}\u{307}\u{304}\u{337}\u{327}\u{328}\u{323}\u{332}";
/// These letters sort as two others.
const LIGATURES: [(char, &str); 4] = [('æ', "ae"), ('œ', "oe"), ('ß', "ss"), ('þ', "th")];

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Letter {
    /// A position in [`SIGNS`].
    Sign(u8),
    /// A character, or by its rank a letter that a language inserts after that character.
    Character(char, u8),
}

/// A letter that a language does not sort as English does.
struct OwnLetter {
    spelling: &'static str,
    letter: Letter,
    /// Its rank among the spellings of the same letter, which counts as an accent.
    variant: u32,
}

/// Accents matter only between strings with the same letters, and case only between those with the same accents.
///
/// As in Java, spaces and hyphens count as accents, and a letter that the language lacks sorts by its code point.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct SortKey {
    letters: Vec<Letter>,
    /// A zero for each letter, and a rank for each accent.
    accents: Vec<u32>,
    /// For each letter, 1 if it is in upper case, plus 2 if it is part of a ligature.
    cases: Vec<u8>,
}

pub fn sort_text(arguments: &Arguments) -> Result<Datum> {
    let config = Config(arguments.get(1).as_entries());
    let locale = config.text("locale")?.unwrap_or_default().to_lowercase();
    let language = locale.split('-').next().unwrap_or_default();
    let alphabet = own_letters(language);
    // A key takes about this many times the memory of its string.
    arguments
        .meter
        .check(arguments.get(0).size() * (size_of::<Letter>() + size_of::<u32>() + 1))?;
    let mut texts = arguments.list(0).to_vec();
    texts.sort_by_cached_key(|text| {
        (
            text.is_null(),
            sort_key(text.as_str().unwrap_or_default(), language, &alphabet),
        )
    });
    Ok(texts.into())
}

fn sort_key(text: &str, language: &str, alphabet: &[OwnLetter]) -> SortKey {
    let characters = Vec::from_iter(text.nfc());
    let mut key = SortKey::default();
    let mut rest = &characters[..];
    while let Some(&first) = rest.first() {
        let is_next = |own: &&OwnLetter| {
            let start = rest.iter().take(own.spelling.chars().count());
            start
                .map(|character| lower_case(*character, language))
                .eq(own.spelling.chars())
        };
        let mut length = 1;
        if let Some(own) = alphabet.iter().find(is_next) {
            key.push(own.letter, first.is_uppercase().into());
            key.accents.extend((own.variant > 0).then_some(own.variant));
            length = own.spelling.chars().count();
        } else {
            key.push_character(first, language);
        }
        rest = &rest[length..];
    }
    match language {
        // In French, the last accent that differs decides.
        "fr" => key.accents.reverse(),
        // In Danish, upper case comes first.
        "da" => key.cases.iter_mut().for_each(|case| *case ^= 1),
        _ => {}
    }
    key
}

impl SortKey {
    fn push(&mut self, letter: Letter, case: u8) {
        self.letters.push(letter);
        self.accents.push(0);
        self.cases.push(case);
    }

    fn push_character(&mut self, character: char, language: &str) {
        let lower = lower_case(character, language);
        let case = u8::from(character.is_uppercase());
        let base = lower.nfd().next().unwrap_or(lower);
        if let Some(position) = SIGNS.chars().position(|sign| sign == character) {
            self.push(Letter::Sign(position as u8), 0);
        } else if let Some(rank) = accent_rank(character) {
            self.accents.push(rank);
        } else if let Some((_, letters)) = LIGATURES.iter().find(|(ligature, _)| *ligature == lower) {
            for letter in letters.chars() {
                self.push(Letter::Character(letter, 0), 2 + case);
            }
        } else if lower == 'ð' {
            self.push(Letter::Character('d', u8::MAX), case);
        } else if base.is_ascii_lowercase() || is_in_script(base, language) {
            self.push(Letter::Character(base, 0), case);
            self.accents.extend(character.nfd().filter_map(accent_rank));
        } else if !character.is_control() {
            self.push(Letter::Character(character, 0), 0);
        }
    }
}

fn lower_case(character: char, language: &str) -> char {
    match (character, language) {
        ('I', "tr") => 'ı',
        _ => character.to_lowercase().next().unwrap_or(character),
    }
}

/// Returns the rank of an accent, a space or a hyphen. It is above the rank of any variant of a letter.
fn accent_rank(character: char) -> Option<u32> {
    const FIRST: u32 = 0x10;
    const OTHERS: u32 = 0x100;
    const HYPHENS: u32 = 0x1000;
    if let Some(position) = FIRST_ACCENTS.chars().position(|accent| accent == character) {
        return Some(FIRST + position as u32);
    }
    match character {
        '\u{2000}'..='\u{200a}' => accent_rank('\u{2003}'),
        '\u{300}'..='\u{345}' | '\u{360}' | '\u{361}' => Some(OTHERS + u32::from(character)),
        '-' | '\u{ad}' | '\u{2010}'..='\u{2015}' | '\u{2212}' => Some(HYPHENS + u32::from(character)),
        _ => None,
    }
}

/// Returns true if a language is written in the Greek or the Cyrillic script, and the letter belongs to that script.
fn is_in_script(letter: char, language: &str) -> bool {
    match language {
        "be" | "bg" | "mk" | "ru" | "sr" | "uk" => ('\u{400}'..='\u{4ff}').contains(&letter),
        "el" => ('\u{370}'..='\u{3ff}').contains(&letter),
        _ => false,
    }
}

/// Returns the letters that a language does not sort as English does. In the table, `a<b` puts b after a, and `a=b` sorts b as a.
fn own_letters(language: &str) -> Vec<OwnLetter> {
    let chains = match language {
        "be" | "bg" | "mk" | "ru" | "sr" | "uk" => "г=ґ д<ђ е<є з<ѕ и<і<ї<й<ј л<љ н<њ т<ћ<ќ у<ў ч<џ",
        "cs" => "c<č h<ch r<ř s<š z<ž",
        "da" => "y=ü z<æ=ä<ø=ö<å=aa",
        "es" => "n<ñ",
        "et" => "s<š<z<ž v=w<õ<ä<ö<ü",
        "fi" => "v=w y=ü z<å<ä<ö<ø",
        "hr" => "c<č<ć d<dz=dž<đ l<lj n<nj s<š z<ž",
        "hu" => "c<cs g<gy l<ly o<ö<ő s<sz u<ü<ű z<zs",
        "is" => "a<á d<ð e<é i<í o<ó u<ú y<ý z<þ<æ<ö=ø",
        "lt" => "c<č i=y s<š z<ž",
        "lv" => "c<č g<ģ i<y k<ķ l<ļ n<ņ s<š z<ž",
        "nb" | "nn" | "no" => "y=ü z<æ<ä<ø<ö<å=aa",
        "pl" => "a<ą c<ć e<ę l<ł n<ń o<ó s<ś z<ź<ż",
        "ro" => "a<ă i<î s<ş t<ţ",
        "sk" => "a<ä c<č h<ch o<ô r<ř s<š z<ž",
        "sl" => "c<č<ć d<đ n<nj s<š z<ž",
        "sv" => "v=w y=ü z<å<ä<æ<ö<ø",
        "tr" => "c<ç g<ğ h<ı o<ö s<ş u<ü",
        "vi" => "d<đ",
        _ => "",
    };
    let mut letters = Vec::new();
    for chain in chains.split_whitespace() {
        let base = chain.chars().next().expect("a word is not empty");
        for (rank, spellings) in (0..).zip(chain.split('<')) {
            let letter = Letter::Character(base, rank);
            letters.extend((0..).zip(spellings.split('=')).map(|(variant, spelling)| OwnLetter {
                spelling,
                letter,
                variant,
            }));
        }
    }
    // A letter of two characters must be found before its first character.
    letters.sort_by_key(|own| std::cmp::Reverse(own.spelling.chars().count()));
    letters
}
