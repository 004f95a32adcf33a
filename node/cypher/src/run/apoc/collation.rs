//! `apoc.coll.sortText`, which sorts strings by the alphabet of a language.

use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

use super::options::Config;
use crate::datum::Datum;
use crate::error::Result;
use crate::function::Arguments;

/// A letter sorts as a character, or by its rank among the letters that a language inserts after that character.
type Letter = (char, u8);

/// Accents matter only between strings with the same letters, and case only between those with the same accents.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SortKey {
    letters: Vec<Letter>,
    /// Each character has a flag that is true for an accent, so that a letter without one comes first.
    with_accents: Vec<(bool, char)>,
    is_upper_case: Vec<bool>,
}

pub fn sort_text(arguments: &Arguments) -> Result<Datum> {
    let config = Config(arguments.get(1).as_entries());
    let locale = config.text("locale")?.unwrap_or_default().to_lowercase();
    let alphabet = own_letters(locale.split('-').next().unwrap_or_default());
    // A key takes about this many times the memory of its string.
    arguments.meter.check(arguments.get(0).size() * size_of::<Letter>())?;
    let mut texts = arguments.list(0).to_vec();
    texts.sort_by_cached_key(|text| (text.is_null(), sort_key(text.as_str().unwrap_or_default(), &alphabet)));
    Ok(texts.into())
}

fn sort_key(text: &str, alphabet: &[(&str, Letter)]) -> SortKey {
    let lower_case = String::from_iter(text.to_lowercase().nfc());
    let mut letters = Vec::new();
    let mut rest = lower_case.as_str();
    while let Some(first) = rest.chars().next() {
        if let Some((spelling, letter)) = alphabet.iter().find(|(spelling, _)| rest.starts_with(spelling)) {
            letters.push(*letter);
            rest = &rest[spelling.len()..];
        } else {
            let without_accents = first.nfd().filter(|part| !is_combining_mark(*part));
            letters.extend(without_accents.map(|base| (base, 0)));
            rest = &rest[first.len_utf8()..];
        }
    }
    SortKey {
        letters,
        with_accents: lower_case.nfd().map(|part| (is_combining_mark(part), part)).collect(),
        is_upper_case: text.chars().map(char::is_uppercase).collect(),
    }
}

/// Returns the letters that a language does not sort as English does. In the table, `a<b` puts b after a, and `a=b` sorts b as a.
fn own_letters(language: &str) -> Vec<(&'static str, Letter)> {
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
            letters.extend(spellings.split('=').map(|spelling| (spelling, (base, rank))));
        }
    }
    // A letter of two characters must be found before its first character.
    letters.sort_by_key(|(spelling, _)| std::cmp::Reverse(spelling.len()));
    letters
}
