//! The normal forms of Arabic and Persian words, and the stems of Arabic ones.
//!
//! The stemmer is light10 of Larkey, Ballesteros and Connell, "Light Stemming for Arabic Information Retrieval" (2007).

/// The definite article, alone or after a conjunction or a preposition.
const ARTICLES: [&str; 6] = ["ال", "وال", "بال", "كال", "فال", "لل"];
const AND: char = 'و';
/// Each of these is removed at most once, in this order.
const SUFFIXES: [&str; 8] = ["ها", "ان", "ات", "ون", "ين", "يه", "ه", "ي"];
const MIN_STEM_LETTERS: usize = 2;

/// Unifies the letters that writers confuse, and removes the vowel marks and the stroke that stretches a word.
pub(super) fn normalize(word: &str) -> String {
    word.chars().filter_map(arabic_letter).collect()
}

/// Also replaces the Persian variants of letters by the Arabic ones.
pub(super) fn normalize_persian(word: &str) -> String {
    let persian_letter = |letter| match letter {
        '\u{6cc}' | '\u{6d2}' => Some('ي'),
        '\u{6a9}' => Some('ك'),
        '\u{6c0}' | '\u{6c1}' => Some('ه'),
        // This is a hamza above a letter.
        '\u{654}' => None,
        _ => arabic_letter(letter),
    };
    word.chars().filter_map(persian_letter).collect()
}

fn arabic_letter(letter: char) -> Option<char> {
    match letter {
        'آ' | 'أ' | 'إ' => Some('ا'),
        'ى' => Some('ي'),
        'ة' => Some('ه'),
        '\u{640}' | '\u{64b}'..='\u{652}' => None,
        _ => Some(letter),
    }
}

/// Returns the stem of a normalized word.
pub(super) fn stem(word: &str) -> &str {
    let is_stem = |rest: &&str| rest.chars().count() >= MIN_STEM_LETTERS;
    let without_article = ARTICLES
        .iter()
        .find_map(|article| word.strip_prefix(article).filter(is_stem));
    // Many short words begin with the letter of the conjunction, so more of the word must remain.
    let without_and = word
        .strip_prefix(AND)
        .filter(|rest| rest.chars().count() > MIN_STEM_LETTERS);
    let mut stem = without_article.or(without_and).unwrap_or(word);
    for suffix in SUFFIXES {
        stem = stem.strip_suffix(suffix).filter(is_stem).unwrap_or(stem);
    }
    stem
}
