//! The words that each analyzer leaves out. `README.md` names the sources of the lists in this folder.

use std::sync::LazyLock;

use kotoba_graph::schema::Analyzer;

use super::language;

type List = LazyLock<Vec<&'static str>>;

const ENGLISH: &[&str] = &[
    "a", "an", "and", "are", "as", "at", "be", "but", "by", "for", "if", "in", "into", "is", "it", "no", "not", "of",
    "on", "or", "such", "that", "the", "their", "then", "there", "these", "they", "this", "to", "was", "will", "with",
];
const CJK: &[&str] = &[
    "a", "and", "are", "as", "at", "be", "but", "by", "for", "if", "in", "into", "is", "it", "no", "not", "of", "on",
    "or", "s", "such", "t", "that", "the", "their", "then", "there", "these", "they", "this", "to", "was", "will",
    "with", "www",
];
static ARABIC: List = LazyLock::new(|| include_str!("arabic.txt").lines().collect());
static HINDI: List = LazyLock::new(|| include_str!("hindi.txt").lines().collect());
static INDONESIAN: List = LazyLock::new(|| include_str!("indonesian.txt").lines().collect());
static PERSIAN: List = LazyLock::new(|| include_str!("persian.txt").lines().collect());
static THAI: List = LazyLock::new(|| include_str!("thai.txt").lines().collect());

/// Returns the words that an analyzer leaves out, in ascending order.
pub fn stop_words(analyzer: Analyzer) -> &'static [&'static str] {
    match analyzer {
        Analyzer::Standard
        | Analyzer::StandardFolding
        | Analyzer::English
        | Analyzer::Stop
        | Analyzer::Classic
        | Analyzer::Email
        | Analyzer::Url
        | Analyzer::UrlOrEmail => ENGLISH,
        Analyzer::Cjk => CJK,
        Analyzer::Of(language) => language::stop_words(language),
        Analyzer::Arabic => &ARABIC,
        Analyzer::Hindi => &HINDI,
        Analyzer::Indonesian => &INDONESIAN,
        Analyzer::Persian => &PERSIAN,
        Analyzer::Thai => &THAI,
        Analyzer::StandardNoStopWords
        | Analyzer::Simple
        | Analyzer::Whitespace
        | Analyzer::UnicodeWhitespace
        | Analyzer::Keyword => &[],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_list_is_sorted() {
        for analyzer in Analyzer::all() {
            assert!(stop_words(analyzer).is_sorted(), "{analyzer:?}");
        }
    }
}
