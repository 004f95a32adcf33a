//! The terms of the European languages: Snowball's stems, without stop words and without attached articles.

use std::sync::LazyLock;

use frostem::{Algorithm, Stemmer};
use kotoba_graph::schema::Language;
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

const APOSTROPHES: [char; 2] = ['\'', '’'];

/// Returns the stemmer of a language, and the code of its list of stop words if it has one.
fn sources(language: Language) -> (Algorithm, Option<&'static str>) {
    match language {
        Language::Armenian => (Algorithm::Armenian, None),
        Language::Basque => (Algorithm::Basque, Some("eu")),
        Language::Brazilian => (Algorithm::Portuguese, Some("pt")),
        Language::Catalan => (Algorithm::Catalan, Some("ca")),
        Language::Czech => (Algorithm::Czech, None),
        Language::Danish => (Algorithm::Danish, Some("da")),
        Language::Dutch => (Algorithm::DutchPorter, Some("nl")),
        Language::Finnish => (Algorithm::Finnish, Some("fi")),
        Language::French => (Algorithm::French, Some("fr")),
        Language::German => (Algorithm::German, Some("de")),
        Language::Greek => (Algorithm::Greek, Some("el")),
        Language::Hungarian => (Algorithm::Hungarian, Some("hu")),
        Language::Irish => (Algorithm::Irish, None),
        Language::Italian => (Algorithm::Italian, Some("it")),
        Language::Lithuanian => (Algorithm::Lithuanian, None),
        Language::Norwegian => (Algorithm::Norwegian, Some("no")),
        Language::Portuguese => (Algorithm::Portuguese, Some("pt")),
        Language::Romanian => (Algorithm::Romanian, Some("ro")),
        Language::Russian => (Algorithm::Russian, Some("ru")),
        Language::Spanish => (Algorithm::Spanish, Some("es")),
        Language::Swedish => (Algorithm::Swedish, Some("sv")),
        Language::Turkish => (Algorithm::Turkish, Some("tr")),
    }
}

/// Returns the words that are written before an apostrophe, and belong to the next word, as in `l'eau`.
fn elided_words(language: Language) -> &'static [&'static str] {
    match language {
        Language::Catalan => &["d", "l", "m", "n", "s", "t"],
        Language::French => &[
            "c", "d", "j", "jusqu", "l", "lorsqu", "m", "n", "puisqu", "qu", "quoiqu", "s", "t",
        ],
        Language::Irish => &["b", "d", "m"],
        Language::Italian => &[
            "agl", "all", "c", "coll", "d", "dagl", "dall", "degl", "dell", "gl", "l", "m", "negl", "nell", "pell",
            "s", "sugl", "sull", "t", "un", "v",
        ],
        _ => &[],
    }
}

/// Returns the words that are left out, in ascending order.
pub(super) fn stop_words(language: Language) -> &'static [&'static str] {
    static LISTS: LazyLock<[Vec<&str>; Language::ALL.len()]> = LazyLock::new(|| {
        Language::ALL.map(|language| {
            let mut words = sources(language).1.map(stop_words::get).unwrap_or_default().to_vec();
            words.sort_unstable();
            words.dedup();
            words
        })
    });
    &LISTS[language as usize]
}

/// Returns the term of a word, or none for a stop word.
pub(super) fn term(language: Language, word: &str) -> Option<String> {
    let word = lower_case(language, word);
    let word = match word.split_once(APOSTROPHES) {
        // Turkish attaches the endings of a name with an apostrophe.
        Some((name, _)) if language == Language::Turkish => name,
        Some((article, rest)) if elided_words(language).contains(&article) => rest,
        _ => &word,
    };
    if stop_words(language).binary_search(&word).is_ok() {
        return None;
    }
    let stem = Stemmer::new(sources(language).0).stem(word);
    // A stemmer can take all of a short word for an ending.
    Some(if stem.is_empty() {
        word.to_owned()
    } else {
        stem.into_owned()
    })
}

/// Converts the text of a wildcard, so that it has the letters that stems have.
pub(super) fn normalize(language: Language, text: &str) -> String {
    let text = lower_case(language, text);
    match language {
        Language::German => text
            .replace('ä', "a")
            .replace('ö', "o")
            .replace('ü', "u")
            .replace('ß', "ss"),
        _ => text,
    }
}

fn lower_case(language: Language, word: &str) -> String {
    let letters = word.chars().filter_map(|letter| match letter {
        'I' if language == Language::Turkish => Some('ı'),
        'ς' => Some('σ'),
        _ => letter.to_lowercase().next(),
    });
    match language {
        // Greek capitals are written without accents.
        Language::Greek => letters.nfd().filter(|part| !is_combining_mark(*part)).collect(),
        _ => letters.collect(),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn each_language_has_its_own_stop_words() {
        for (position, language) in Language::ALL.into_iter().enumerate() {
            assert_eq!(language as usize, position);
            assert_eq!(stop_words(language).is_empty(), sources(language).1.is_none());
        }
        assert_eq!(term(Language::German, "Und"), None);
        assert_eq!(term(Language::French, "qu’il"), None);
    }

    proptest! {
        #[test]
        fn no_word_makes_a_stemmer_fail_or_gives_an_empty_term(word in "[a-zà-žα-ωа-яա-ֆİ]{1,12}|\\pL{1,6}") {
            for language in Language::ALL {
                prop_assert_ne!(term(language, &word), Some(String::new()));
            }
        }
    }
}
