//! The stems of Indonesian words, by Tala, "A Study of Stemming Effects on Information Retrieval in Bahasa Indonesia" (2003).
//!
//! A word has up to two prefixes, a root, a suffix, a possessive and a particle. A root has at least two syllables.

const VOWELS: [char; 5] = ['a', 'e', 'i', 'o', 'u'];
const PARTICLES: &[&str] = &["kah", "lah", "pun"];
const POSSESSIVES: &[&str] = &["ku", "mu", "nya"];

// No word has certain pairs of a prefix and a suffix. These are the suffixes that can follow each family of prefixes.
const ANY_SUFFIX: &[&str] = &["kan", "an", "i"];
const OF_VERBS: &[&str] = &["kan", "i"];
const OF_NOUNS: &[&str] = &["an"];
const AFTER_BER: &[&str] = &["kan", "an"];
const AFTER_PE: &[&str] = &["an", "i"];

const FIRST_PREFIXES: [(&str, &[&str]); 11] = [
    ("meng", OF_VERBS),
    ("men", OF_VERBS),
    ("mem", OF_VERBS),
    ("me", OF_VERBS),
    ("peng", OF_NOUNS),
    ("peny", OF_NOUNS),
    ("pen", OF_NOUNS),
    ("pem", OF_NOUNS),
    ("di", OF_VERBS),
    ("ter", OF_VERBS),
    ("ke", OF_NOUNS),
];
/// Before a vowel, each of these prefixes has replaced the first letter of the root.
const FUSED_PREFIXES: [(&str, char, &[&str]); 3] =
    [("meny", 's', OF_VERBS), ("peny", 's', OF_NOUNS), ("pen", 't', OF_NOUNS)];

pub(super) fn stem(word: &str) -> String {
    let word = without_ending(without_ending(word, PARTICLES), POSSESSIVES);
    let Some((rest, suffixes)) = split_first_prefix(word) else {
        let (rest, suffixes) = split_second_prefix(word);
        return without_suffix(rest, suffixes).to_owned();
    };
    let shorter = without_suffix(&rest, suffixes);
    if shorter == rest {
        return rest;
    }
    split_second_prefix(shorter).0.to_owned()
}

fn has_affix(word: &str) -> bool {
    word.matches(VOWELS).count() > 2
}

fn without_ending<'w>(word: &'w str, endings: &[&str]) -> &'w str {
    let rest = endings.iter().find_map(|ending| word.strip_suffix(ending));
    rest.filter(|_| has_affix(word)).unwrap_or(word)
}

/// Many borrowed words end with `si`, whose `i` is not a suffix.
fn without_suffix<'w>(word: &'w str, suffixes: &[&str]) -> &'w str {
    if word.ends_with("si") {
        return word;
    }
    without_ending(word, suffixes)
}

/// Returns the rest of the word and the suffixes that it can have, or none if the word has no such prefix.
fn split_first_prefix(word: &str) -> Option<(String, &'static [&'static str])> {
    if !has_affix(word) {
        return None;
    }
    let fused = FUSED_PREFIXES.into_iter().find_map(|(prefix, letter, suffixes)| {
        let rest = word.strip_prefix(prefix).filter(|rest| rest.starts_with(VOWELS))?;
        Some((format!("{letter}{rest}"), suffixes))
    });
    let plain = |(prefix, suffixes)| Some((word.strip_prefix::<&str>(prefix)?.to_owned(), suffixes));
    fused.or_else(|| FIRST_PREFIXES.into_iter().find_map(plain))
}

/// Returns the rest of the word, and the suffixes that it can have.
fn split_second_prefix(word: &str) -> (&str, &'static [&'static str]) {
    match word.as_bytes() {
        _ if !has_affix(word) => (word, ANY_SUFFIX),
        [b'b', b'e', b'r', ..] | b"belajar" => (&word[3..], AFTER_BER),
        [b'b', b'e', letter, b'e', b'r', ..] if !VOWELS.contains(&char::from(*letter)) => (&word[2..], AFTER_BER),
        [b'p', b'e', b'r', ..] | b"pelajar" => (&word[3..], ANY_SUFFIX),
        [b'p', b'e', ..] => (&word[2..], AFTER_PE),
        _ => (word, ANY_SUFFIX),
    }
}
