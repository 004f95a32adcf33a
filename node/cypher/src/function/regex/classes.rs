//! Java's named character classes, in the syntax of the crate `regex`.

use super::blocks;

pub const HORIZONTAL_SPACE: &str = r"[ \t\xA0\x{1680}\x{180E}\x{2000}-\x{200A}\x{202F}\x{205F}\x{3000}]";
pub const VERTICAL_SPACE: &str = r"[\n-\r\x85\x{2028}\x{2029}]";

/// Each POSIX class has a name, its ASCII characters, and its characters under the flag `U`.
const POSIX: [(&str, &str, &str); 14] = [
    ("ASCII", "[[:ascii:]]", "[[:ascii:]]"),
    ("Alnum", "[[:alnum:]]", r"[\p{Alphabetic}\d]"),
    ("Alpha", "[[:alpha:]]", r"\p{Alphabetic}"),
    ("Blank", "[[:blank:]]", r"[\p{Zs}\t]"),
    ("Cntrl", "[[:cntrl:]]", r"\p{Cc}"),
    ("Digit", "[[:digit:]]", r"\d"),
    ("Graph", "[[:graph:]]", r"[^\s\p{Cc}\p{Cn}]"),
    ("Lower", "[[:lower:]]", r"\p{Lowercase}"),
    ("Print", "[[:print:]]", r"[^\p{Zl}\p{Zp}\p{Cc}\p{Cn}]"),
    ("Punct", "[[:punct:]]", r"\p{P}"),
    ("Space", "[[:space:]]", r"\s"),
    ("Upper", "[[:upper:]]", r"\p{Uppercase}"),
    ("Word", "[[:word:]]", r"\w"),
    ("XDigit", "[[:xdigit:]]", r"[\d\p{Hex_Digit}]"),
];

/// Java has these classes under names that the crate does not know, or knows with another meaning.
const OTHERS: [(&str, &str); 12] = [
    ("Hex_Digit", r"[\d\p{Hex_Digit}]"),
    ("HexDigit", r"[\d\p{Hex_Digit}]"),
    ("L1", r"[\x00-\xFF]"),
    ("LD", r"[\p{L}\d]"),
    ("Titlecase", r"\p{Lt}"),
    ("javaAlphabetic", r"\p{Alphabetic}"),
    ("javaDigit", r"\d"),
    ("javaLetter", r"\p{L}"),
    ("javaLetterOrDigit", r"[\p{L}\d]"),
    ("javaLowerCase", r"\p{Lowercase}"),
    ("javaUpperCase", r"\p{Uppercase}"),
    ("javaWhitespace", r"[\s\x1C-\x1F--[\x85\xA0\x{2007}\x{202F}]]"),
];

/// Returns the class that `\p{name}` stands for.
pub fn named(name: &str, is_unicode: bool, ignores_case: bool) -> Result<String, &'static str> {
    let property = name.split_once('=');
    let block = property.filter(|(key, _)| key.eq_ignore_ascii_case("blk") || key.eq_ignore_ascii_case("block"));
    if let Some(block) = block.map(|(_, block)| block).or(name.strip_prefix("In")) {
        return blocks::class_of(block).ok_or("a block of Unicode has an unknown name");
    }
    if !name.chars().all(|c| c.is_ascii_alphanumeric() || "_= -".contains(c)) {
        return Err("the name of a character class is not valid");
    }
    let is_unicode = is_unicode || name.starts_with("Is");
    let name = name.strip_prefix("Is").unwrap_or(name);
    let posix = POSIX.iter().find(|(own, ..)| own.eq_ignore_ascii_case(name));
    let other = OTHERS.iter().find(|(own, _)| own.eq_ignore_ascii_case(name));
    let class = match (posix, other) {
        (Some((_, ascii, _)), _) if !is_unicode => (*ascii).to_owned(),
        (Some((_, _, class)), _) | (None, Some((_, class))) => (*class).to_owned(),
        (None, None) => format!(r"\p{{{name}}}"),
    };
    if !ignores_case {
        return Ok(class);
    }
    Ok(match class.as_str() {
        "[[:lower:]]" | "[[:upper:]]" => "[[:alpha:]]".to_owned(),
        r"\p{Ll}" | r"\p{Lu}" | r"\p{Lt}" => r"\p{LC}".to_owned(),
        r"\p{Lowercase}" | r"\p{Uppercase}" => r"\p{Cased}".to_owned(),
        _ => class,
    })
}
