//! The options in the braces after the type of a column, as in `point{crs:WGS-84}`.

/// Returns what stands before the brackets at the end of a text, and what stands between them.
pub(crate) fn cut_brackets(text: &str, open: char, close: char) -> (&str, &str) {
    let cut = text
        .trim_end()
        .strip_suffix(close)
        .and_then(|text| text.rsplit_once(open));
    cut.unwrap_or((text, ""))
}

/// The keys are returned in lower case.
pub(crate) fn split_options(options: &str) -> impl Iterator<Item = (String, &str)> {
    options
        .split(',')
        .filter(|option| !option.trim().is_empty())
        .map(|option| {
            let (key, value) = option.split_once(':').unwrap_or((option, ""));
            (key.trim().to_ascii_lowercase(), value.trim().trim_matches(['"', '\'']))
        })
}
