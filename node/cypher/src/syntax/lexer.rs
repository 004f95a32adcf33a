//! Cuts a text into tokens, and pairs its brackets, so that the parser can look behind them and never goes back.

use crate::error::{Error, Result, quoted};

/// The tree of a statement takes about 200 bytes a token.
const MAX_TOKENS: usize = 250_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A keyword or a name.
    Word,
    /// A name in backticks.
    Escaped,
    Integer,
    Float,
    String,
    /// The `s"` that begins an interpolated string. Texts and expressions in braces follow it.
    InterpolationStart,
    /// The characters between the expressions of an interpolated string.
    Text,
    InterpolationEnd,
    Symbol,
    End,
}

#[derive(Clone, Copy, Debug)]
pub struct Token<'a> {
    pub kind: Kind,
    pub text: &'a str,
    pub offset: usize,
    /// Of an opening bracket: the position of the token that closes it, or of the end. Else its own position.
    pub last: usize,
}

impl Token<'_> {
    /// Whether it is this symbol, or this keyword in any case.
    pub fn is(&self, text: &str) -> bool {
        matches!(self.kind, Kind::Word | Kind::Symbol) && self.text.eq_ignore_ascii_case(text)
    }

    pub fn is_name(&self) -> bool {
        matches!(self.kind, Kind::Word | Kind::Escaped)
    }
}

/// The last token is the end.
pub fn tokens(text: &str) -> Result<Vec<Token<'_>>> {
    let (mut tokens, mut open) = (Vec::<Token>::new(), Vec::new());
    // Each open interpolated string has its quote, and the number of brackets that were open before it.
    let mut interpolations = Vec::<(u8, usize)>::new();
    let mut offset = 0;
    loop {
        let lexed = match interpolations.last() {
            Some(&(quote, brackets)) if brackets == open.len() => next_in_interpolation(&text[offset..], quote),
            _ => {
                offset = behind_blanks(text, offset)?;
                next(&text[offset..])
            }
        };
        let (kind, length) = lexed.map_err(|(detail, message)| Error::syntax(offset, detail, message))?;
        let (text, last) = (&text[offset..offset + length], tokens.len());
        if last == MAX_TOKENS {
            let message =
                format!("a statement can have at most {MAX_TOKENS} words and symbols: send data as parameters");
            return Err(Error::syntax(offset, "StatementTooLong", message));
        }
        tokens.push(Token {
            kind,
            text,
            offset,
            last,
        });
        match (kind, text) {
            (Kind::Symbol, "(" | "[" | "{") => open.push(last),
            (Kind::Symbol, ")" | "]" | "}") => open.pop().into_iter().for_each(|first| tokens[first].last = last),
            (Kind::InterpolationStart, _) => interpolations.push((text.as_bytes()[1], open.len())),
            (Kind::InterpolationEnd, _) => drop(interpolations.pop()),
            (Kind::End, _) => {
                open.into_iter().for_each(|first| tokens[first].last = last);
                return Ok(tokens);
            }
            _ => {}
        }
        offset += length;
    }
}

/// Gives the tokens one by one, up to the end or the first error. Brackets are not paired.
pub fn first_tokens(text: &str) -> impl Iterator<Item = Token<'_>> {
    let mut end = 0;
    (0..).map_while(move |last| {
        let offset = behind_blanks(text, end).ok()?;
        let (kind, length) = next(&text[offset..]).ok().filter(|(kind, _)| *kind != Kind::End)?;
        end = offset + length;
        Some(Token {
            kind,
            text: &text[offset..end],
            offset,
            last,
        })
    })
}

fn behind_blanks(text: &str, offset: usize) -> Result<usize> {
    let mut rest = &text[offset..];
    loop {
        rest = rest.trim_start_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
        let offset = text.len() - rest.len();
        rest = if rest.starts_with("//") {
            rest.trim_start_matches(|c| c != '\n' && c != '\r')
        } else if let Some(comment) = rest.strip_prefix("/*") {
            let unclosed = || Error::syntax(offset, "UnexpectedSyntax", "this comment is never closed");
            comment.split_once("*/").ok_or_else(unclosed)?.1
        } else {
            return Ok(offset);
        };
    }
}

/// A kind and a length, or a detail and a message.
type Lexed = std::result::Result<(Kind, usize), (&'static str, String)>;

fn next(rest: &str) -> Lexed {
    let mut characters = rest.chars();
    let Some(first) = characters.next() else {
        return Ok((Kind::End, 0));
    };
    let unclosed = || ("UnexpectedSyntax", format!("this {first} is never closed"));
    match first {
        '\'' | '"' => Ok((Kind::String, string_length(rest).ok_or_else(unclosed)?)),
        '`' => Ok((Kind::Escaped, escaped_length(rest).ok_or_else(unclosed)?)),
        's' | 'S' if rest[1..].starts_with(['\'', '"']) => Ok((Kind::InterpolationStart, 2)),
        '0'..='9' => number(rest),
        '.' if characters.next().is_some_and(|c| c.is_ascii_digit()) => number(rest),
        _ if first.is_alphabetic() || first == '_' => Ok((Kind::Word, word_length(rest))),
        _ => match symbol_length(rest) {
            Some(length) => Ok((Kind::Symbol, length)),
            None if first.is_ascii() => Err(("UnexpectedSyntax", format!("{first:?} has no meaning in Cypher"))),
            None => Err((
                "InvalidUnicodeCharacter",
                format!("{first:?} has no meaning in Cypher: type dashes and quotes as - and '"),
            )),
        },
    }
}

fn next_in_interpolation(rest: &str, quote: u8) -> Lexed {
    let mut length = 0;
    while let Some(&byte) = rest.as_bytes().get(length) {
        match byte {
            b'\\' => length += 2,
            _ if ![quote, b'{', b'}'].contains(&byte) => length += 1,
            _ if length > 0 => return Ok((Kind::Text, length)),
            b'{' => return Ok((Kind::Symbol, 1)),
            b'}' => {
                return Err((
                    "UnexpectedSyntax",
                    r"this } closes nothing: write \} for the character".to_owned(),
                ));
            }
            _ => return Ok((Kind::InterpolationEnd, 1)),
        }
    }
    Err(("UnexpectedSyntax", "this string is never closed".to_owned()))
}

fn symbol_length(rest: &str) -> Option<usize> {
    match rest.get(..2) {
        Some(".." | "<>" | "!=" | "<=" | ">=" | "=~" | "+=" | "||") => Some(2),
        _ => b"()[]{},.:;|&!+-*/%^=<>$"
            .contains(rest.as_bytes().first()?)
            .then_some(1),
    }
}

fn word_length(rest: &str) -> usize {
    rest.find(|c: char| !c.is_alphanumeric() && c != '_')
        .unwrap_or(rest.len())
}

fn string_length(rest: &str) -> Option<usize> {
    let (bytes, mut at) = (rest.as_bytes(), 1);
    while *bytes.get(at)? != bytes[0] {
        at += if bytes[at] == b'\\' { 2 } else { 1 };
    }
    Some(at + 1)
}

/// Two backticks inside stand for one.
fn escaped_length(rest: &str) -> Option<usize> {
    let mut length = 0;
    while rest[length..].starts_with('`') {
        length += rest[length + 1..].find('`')? + 2;
    }
    Some(length)
}

fn number(rest: &str) -> Lexed {
    let bytes = rest.as_bytes();
    let is_digit = |at: usize| bytes.get(at).is_some_and(u8::is_ascii_digit);
    let digits_from = |mut at: usize| {
        while is_digit(at) || (bytes.get(at) == Some(&b'_') && is_digit(at + 1)) {
            at += 1;
        }
        at
    };
    if matches!(bytes, [b'0', b'x' | b'X' | b'o', ..]) {
        return Ok((Kind::Integer, word_length(rest)));
    }
    let (mut kind, mut end) = (Kind::Integer, digits_from(0));
    if bytes.get(end) == Some(&b'.') && is_digit(end + 1) {
        (kind, end) = (Kind::Float, digits_from(end + 1));
    }
    if matches!(bytes.get(end), Some(b'e' | b'E')) {
        let exponent = end + 1 + usize::from(matches!(bytes.get(end + 1), Some(b'+' | b'-')));
        if is_digit(exponent) {
            (kind, end) = (Kind::Float, digits_from(exponent));
        }
    }
    match word_length(&rest[end..]) {
        0 => Ok((kind, end)),
        more => Err((
            "InvalidNumberLiteral",
            format!("{} is not a valid number", quoted(&rest[..end + more])),
        )),
    }
}

/// The value of an integer token.
pub fn integer(token: Token, is_negative: bool) -> Result<i64> {
    let text = token.text.replace('_', "");
    let (digits, radix) = match text.as_bytes() {
        [b'0', b'x' | b'X', ..] => (&text[2..], 16),
        [b'0', b'o', ..] => (&text[2..], 8),
        _ => (text.as_str(), 10),
    };
    if digits.is_empty() || !digits.chars().all(|c| c.is_digit(radix)) {
        let message = format!("{} is not a valid number", quoted(token.text));
        return Err(Error::syntax(token.offset, "InvalidNumberLiteral", message));
    }
    let sign = if is_negative { "-" } else { "" };
    i64::from_str_radix(&format!("{sign}{digits}"), radix)
        .map_err(|_| Error::syntax(token.offset, "IntegerOverflow", "this integer does not fit in 64 bits"))
}

/// The value of a float token.
pub fn float(token: Token) -> Result<f64> {
    let float = token.text.replace('_', "").parse::<f64>().ok();
    let too_large = || Error::syntax(token.offset, "FloatingPointOverflow", "this number is too large");
    float.filter(|float| float.is_finite()).ok_or_else(too_large)
}

/// The value of a string token. An unknown escape stays as it is written, which regular expressions rely on.
pub fn string(token: Token) -> Result<String> {
    let mut rest = match token.kind {
        Kind::Text => token.text,
        _ => &token.text[1..token.text.len() - 1],
    };
    let mut string = String::with_capacity(rest.len());
    while let Some((before, escape)) = rest.split_once('\\') {
        string.push_str(before);
        let (character, length) = match escape.as_bytes().first() {
            Some(same @ (b'\\' | b'\'' | b'"' | b'`')) => (char::from(*same), 1),
            Some(brace @ (b'{' | b'}')) if token.kind == Kind::Text => (char::from(*brace), 1),
            Some(b'b') => ('\u{8}', 1),
            Some(b'f') => ('\u{c}', 1),
            Some(b'n') => ('\n', 1),
            Some(b'r') => ('\r', 1),
            Some(b't') => ('\t', 1),
            Some(b'u' | b'U') => unicode(escape).ok_or_else(|| {
                let message = "\\u must be followed by the four hexadecimal digits of a character, and \\U by eight; \
                               write a backslash as \\\\";
                Error::syntax(token.offset, "InvalidUnicodeLiteral", message)
            })?,
            _ => ('\\', 0),
        };
        string.push(character);
        rest = &escape[length..];
    }
    Ok(string + rest)
}

/// The name of a token in backticks. As in Neo4j, `\uXXXX` is replaced unless another backslash escapes its backslash.
pub fn escaped_name(token: Token) -> Result<String> {
    const ESCAPED_BACKTICK: &str = "\\u0060";
    let content = token.text[1..token.text.len() - 1].replace("``", "`");
    let mut rest = content.as_str();
    let mut name = String::with_capacity(rest.len());
    while let Some((before, escape)) = rest.split_once('\\') {
        name.push_str(before);
        let mut after = escape;
        if let Some(after_pair) = escape.strip_prefix('\\') {
            name.push_str("\\\\");
            after = after_pair;
        } else if escape.starts_with('u')
            && let Some((character, length)) = unicode(escape)
        {
            name.push(character);
            after = &escape[length..];
            // Neo4j would end the name here, which lets a name that a program has quoted add clauses to its statement.
            if character == '`' {
                let message = "\\u0060 stands for a backtick, which must be doubled in a name: \
                               write a backslash as \\u005C";
                let single = || Error::syntax(token.offset, "InvalidUnicodeLiteral", message);
                after = after.strip_prefix(ESCAPED_BACKTICK).ok_or_else(single)?;
            }
        } else {
            name.push('\\');
        }
        rest = after;
    }
    Ok(name + rest)
}

/// The character of `uXXXX`, of two such that are a surrogate pair, or of `UXXXXXXXX`; with the length of that.
fn unicode(escape: &str) -> Option<(char, usize)> {
    let number = |from: usize, digits: usize| {
        let digits = escape.get(from..from + digits)?;
        digits
            .chars()
            .try_fold(0_u32, |number, c| Some(number << 4 | c.to_digit(16)?))
    };
    if escape.starts_with('U') {
        return Some((char::from_u32(number(1, 8)?)?, 9));
    }
    let first = number(1, 4)?;
    if let Some(character) = char::from_u32(first) {
        return Some((character, 5));
    }
    let second = number(7, 4).filter(|_| escape[5..].starts_with("\\u"))?;
    Some((char::decode_utf16([first as u16, second as u16]).next()?.ok()?, 11))
}
