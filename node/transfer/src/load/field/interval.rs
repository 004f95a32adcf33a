//! Durations as PostgreSQL, DuckDB and pandas write them, rewritten in ISO 8601.

use std::sync::LazyLock;

use regex::Regex;

/// Rewrites a text such as `1 year 2 mons -3 days +04:05:06.5`. Returns none if the text has another form.
pub(super) fn iso(text: &str) -> Option<String> {
    static INTERVAL: LazyLock<Regex> = LazyLock::new(|| {
        let pattern = r"(?x) ^
            (?: (?<years>  [+-]?[0-9]+) \ years?        \ ? )?
            (?: (?<months> [+-]?[0-9]+) \ mon(?:th)?s?  \ ? )?
            (?: (?<days>   [+-]?[0-9]+) \ days?      ,? \ ? )?
            (?: (?<sign> [+-])? (?<hours> [0-9]+) : (?<minutes> [0-9]{2}) : (?<seconds> [0-9]{2} (?:\.[0-9]+)?) )?
            $";
        Regex::new(pattern).expect("the pattern is valid")
    });
    let parts = INTERVAL.captures(text).filter(|_| !text.is_empty())?;
    let part = |name| parts.name(name).map(|found| found.as_str().trim_start_matches('+'));
    let [years, months, days] = ["years", "months", "days"].map(|name| part(name).unwrap_or("0"));
    let [hours, minutes, seconds] = ["hours", "minutes", "seconds"].map(|name| part(name).unwrap_or("0"));
    let sign = part("sign").unwrap_or_default();
    Some(format!(
        "P{years}Y{months}M{days}DT{sign}{hours}H{sign}{minutes}M{sign}{seconds}S"
    ))
}
