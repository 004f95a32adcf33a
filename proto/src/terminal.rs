//! Stored text on a terminal: it must not move the cursor, colour the screen, reorder a line or hide in it.

use std::fmt::{Display, Write};

/// Text for one line or one cell.
pub fn printable(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for character in text.chars() {
        match controls(character) {
            true => safe.extend(character.escape_default()),
            false => safe.push(character),
        }
    }
    safe
}

/// Text that keeps its line breaks.
pub fn printable_lines(text: impl Display) -> String {
    Vec::from_iter(text.to_string().split('\n').map(printable)).join("\n")
}

/// JSON on one line, which programs read as the same value.
pub fn printable_json(json: &serde_json::Value) -> String {
    let text = json.to_string();
    let mut safe = String::with_capacity(text.len());
    for character in text.chars() {
        match controls(character) {
            true => write!(safe, "\\u{:04x}", u32::from(character)).expect("a string takes all"),
            false => safe.push(character),
        }
    }
    safe
}

/// Control characters, marks of direction, separators of lines, spaces without width. Joiners belong to words and emoji.
fn controls(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn controls_are_spelled_out_and_json_means_the_same() {
        let text = "\u{1b}[31m\r\u{7f}\u{9b}\u{202e}\u{2067}\u{2069}\u{200b}\u{2028}";
        let json = printable_json(&text.into());
        for printed in [&printable(text), &printable_lines(text), &json] {
            assert!(
                printed.chars().all(|character| character.is_ascii_graphic()),
                "{printed:?}"
            );
        }
        assert_eq!(serde_json::from_str::<String>(&json).unwrap(), text);
    }

    #[test]
    fn words_of_any_script_stay() {
        let text = "Müller 言葉\nمی\u{200c}روم 👩\u{200d}💻";
        assert_eq!(printable_lines(text), text);
    }
}
