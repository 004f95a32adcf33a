//! Tells for which texts the anchors of the linear engine are not those of Java.
//!
//! In Java, `$` and `\Z` also match before a line break that ends the text, and `(?m)^` never matches at the end of the
//! text. Java also has three line breaks beyond ASCII. Where one of these differences matters, the backtracking engine decides.

const RARE_LINE_BREAKS: [char; 3] = ['\u{85}', '\u{2028}', '\u{2029}'];

/// The anchors that a pattern has.
#[derive(Clone, Copy, Default)]
pub struct Anchors {
    /// The pattern has `\Z`, or `$` without the flag `m`.
    pub has_last_line_end: bool,
    /// The pattern has `^` or `$` with the flag `m`.
    pub has_line_anchor: bool,
    /// The pattern has `^` with the flag `m`, and may match nothing after it.
    pub can_start_line_at_end: bool,
}

impl Anchors {
    /// Returns true if the linear engine can miss a match in this text.
    pub fn can_miss_match(self, text: &str) -> bool {
        let ends_with_line_break = text.ends_with(['\n', '\r']) || text.ends_with(RARE_LINE_BREAKS);
        (self.has_last_line_end && ends_with_line_break) || (self.has_line_anchor && text.contains(RARE_LINE_BREAKS))
    }

    /// Returns true if a match of the linear engine that reaches the end of this text can be wrong.
    pub fn can_invent_match_at_end(self, text: &str) -> bool {
        self.can_start_line_at_end && (text.is_empty() || text.ends_with(['\n', '\r']))
    }
}
