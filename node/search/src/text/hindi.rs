//! The normal forms and the stems of Hindi words.
//!
//! The spellings are unified as in Pingali, Jagarlamudi and Varma, "WebKhoj: Indian Language IR from Multiple Character
//! Encodings" (2006). The stemmer is that of Ramanathan and Rao, "A Lightweight Stemmer for Hindi" (2003).

/// Sequences that look like one vowel, each with that vowel. The Unicode Standard lists them in its chapter on Devanagari.
const COMPOSED_VOWELS: [(&str, &str); 21] = [
    ("ाॅ", "ॉ"),
    ("ाॆ", "ॊ"),
    ("ाे", "ो"),
    ("ाै", "ौ"),
    ("अा", "आ"),
    ("अॅ", "ॲ"),
    ("अॆ", "ऄ"),
    ("अॉ", "ऑ"),
    ("अॊ", "ऒ"),
    ("अो", "ओ"),
    ("अौ", "औ"),
    ("आॅ", "ऑ"),
    ("आॆ", "ऒ"),
    ("आे", "ओ"),
    ("आै", "औ"),
    ("उु", "ऊ"),
    ("ऋृ", "ॠ"),
    ("एॅ", "ऍ"),
    ("एॆ", "ऎ"),
    ("एे", "ऐ"),
    ("र्इ", "ई"),
];

/// The endings that a normalized word can have. Longer ones come first.
const SUFFIXES: &[&str] = &[
    "ाएंगे",
    "ाइयों",
    "ाइयां",
    "ाएगा",
    "ाओगे",
    "एंगे",
    "ेंगे",
    "नाओं",
    "नाएं",
    "ताओं",
    "ताएं",
    "ियों",
    "ियां",
    "ाकर",
    "ाइए",
    "ाया",
    "ेगा",
    "ोगे",
    "ाने",
    "ाना",
    "ाते",
    "ाता",
    "ाओं",
    "ाएं",
    "ुओं",
    "ुएं",
    "कर",
    "ाओ",
    "िए",
    "ाए",
    "ने",
    "ना",
    "ते",
    "ता",
    "ां",
    "ों",
    "ें",
    "ो",
    "े",
    "ु",
    "ि",
    "ा",
];
const MIN_STEM_LETTERS: usize = 2;

/// Unifies the spellings of nasal sounds, and makes long vowels short.
pub(super) fn normalize(word: &str) -> String {
    let mut composed = word.to_owned();
    for (sequence, vowel) in COMPOSED_VOWELS {
        if composed.contains(sequence) {
            composed = composed.replace(sequence, vowel);
        }
    }
    composed.replace("न्", "ं").chars().filter_map(plain_letter).collect()
}

fn plain_letter(letter: char) -> Option<char> {
    Some(match letter {
        // These are the nukta, the virama, and the two joiners of zero width.
        '\u{93c}' | '\u{94d}' | '\u{200c}' | '\u{200d}' => return None,
        'ँ' => 'ं',
        // These consonants contain a nukta.
        '\u{929}' => 'न',
        '\u{931}' => 'र',
        '\u{934}' => 'ळ',
        '\u{958}' => 'क',
        '\u{959}' => 'ख',
        '\u{95a}' => 'ग',
        '\u{95b}' => 'ज',
        '\u{95c}' => 'ड',
        '\u{95d}' => 'ढ',
        '\u{95e}' => 'फ',
        '\u{95f}' => 'य',
        'ॲ' | 'आ' => 'अ',
        'ई' => 'इ',
        'ऊ' => 'उ',
        'ॠ' => 'ऋ',
        'ॡ' => 'ऌ',
        'ऍ' | 'ऎ' | 'ऐ' => 'ए',
        'ऑ' | 'ऒ' | 'औ' => 'ओ',
        'ी' => 'ि',
        'ू' => 'ु',
        'ॄ' => 'ृ',
        'ॣ' => 'ॢ',
        'ॅ' | 'ॆ' | 'ै' => 'े',
        'ॉ' | 'ॊ' | 'ौ' => 'ो',
        _ => letter,
    })
}

/// Returns the stem of a normalized word.
pub(super) fn stem(word: &str) -> &str {
    let mut stems = SUFFIXES.iter().filter_map(|suffix| word.strip_suffix(suffix));
    stems
        .find(|stem| stem.chars().count() >= MIN_STEM_LETTERS)
        .unwrap_or(word)
}
