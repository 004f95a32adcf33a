//! Text as XML 1.0 holds it. <https://www.w3.org/TR/xml/#charsets>

use std::fmt;

/// Displays a text for an element or for an attribute in double quotes.
///
/// Tabs and line breaks become references, because a parser would otherwise normalise them.
pub(super) struct Escaped<'a>(pub &'a str);

impl fmt::Display for Escaped<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut written = 0;
        for (position, byte) in self.0.bytes().enumerate() {
            let reference = match byte {
                b'&' => "&amp;",
                b'<' => "&lt;",
                b'>' => "&gt;",
                b'"' => "&quot;",
                b'\t' => "&#9;",
                b'\n' => "&#10;",
                b'\r' => "&#13;",
                _ => continue,
            };
            formatter.write_str(&self.0[written..position])?;
            formatter.write_str(reference)?;
            written = position + 1;
        }
        formatter.write_str(&self.0[written..])
    }
}

/// Returns the first character that XML cannot hold, even as a reference.
pub(super) fn forbidden_character(text: &str) -> Option<char> {
    text.chars()
        .find(|character| !matches!(character, '\t' | '\n' | '\r' | ' '..='\u{fffd}' | '\u{10000}'..))
}
