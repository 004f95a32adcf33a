//! Translates a pattern from the syntax of `java.util.regex.Pattern` into that of the crates `regex` and `fancy-regex`.
//!
//! They give other meanings to the same flags, so no flag is passed on. Each character and each class is written out as
//! the flags at its place define it.

use std::ops::RangeInclusive;

use super::anchors::Anchors;
use super::classes::{self, HORIZONTAL_SPACE, VERTICAL_SPACE};

/// Classes inside classes are read recursively.
const MAX_CLASS_DEPTH: usize = 16;
const BAD_ESCAPE: &str = "an escape sequence is not valid";
const BAD_REPETITION: &str = r"a repetition must be written as {n}, {n,} or {n,m}; write \{ for a brace";
const UNCLOSED_CLASS: &str = "a character class is not closed";
const UNCLOSED_GROUP: &str = "a group is not closed";

/// The error is the reason why the pattern is refused.
type Result<T> = std::result::Result<T, &'static str>;

/// This matches nothing, and costs the backtracking engine one step of its limit.
///
/// It stands wherever that engine could otherwise read the text again without counting a step. In a counted repetition, it
/// also keeps the engine from compiling one copy of the pattern for each count.
const STEP: &str = r"(?![^\s\S])";

/// The engine that a translation is for.
#[derive(Clone, Copy)]
pub enum Engine {
    /// This engine has simpler anchors, which [`Anchors`] describes.
    Linear,
    Backtracking,
}

#[derive(Default)]
pub struct Translation {
    pub text: String,
    /// If this is true, the linear engine cannot run the pattern.
    pub needs_backtracking: bool,
    pub anchors: Anchors,
    /// The name of each capturing group, which may be empty. The first is that of group 1.
    pub groups: Vec<String>,
}

pub fn translate(pattern: &str, engine: Engine) -> Result<Translation> {
    let mut translator = Translator {
        rest: &without_quotations(pattern),
        flags: Flags::default(),
        engine,
        result: Translation::default(),
    };
    translator.result.text = translator.pattern()?;
    Ok(translator.result)
}

/// Replaces the characters between `\Q` and `\E` with escape sequences.
fn without_quotations(pattern: &str) -> String {
    let mut plain = String::new();
    let mut characters = pattern.chars();
    while let Some(character) = characters.next() {
        if character != '\\' {
            plain.push(character);
        } else if let Some(rest) = characters.as_str().strip_prefix('Q') {
            let (quotation, rest) = rest.split_once(r"\E").unwrap_or((rest, ""));
            plain.extend(quotation.chars().map(escaped));
            characters = rest.chars();
        } else {
            plain.push(character);
            plain.extend(characters.next());
        }
    }
    plain
}

/// Both syntaxes read this form as the character itself.
fn escaped(character: char) -> String {
    format!(r"\x{{{:X}}}", u32::from(character))
}

#[derive(Clone, Copy, Default)]
struct Flags {
    ignores_case: bool,
    unicode_case: bool,
    unicode_classes: bool,
    multiline: bool,
    dot_matches_all: bool,
    unix_lines: bool,
    comments: bool,
    /// This is true inside a look-behind, where the engine allows no [`STEP`].
    looks_behind: bool,
}

/// An escape sequence or a plain character stands for one of these.
enum Item {
    Character(char),
    Class(String),
}

struct Translator<'a> {
    rest: &'a str,
    flags: Flags,
    engine: Engine,
    result: Translation,
}

impl Translator<'_> {
    fn pattern(&mut self) -> Result<String> {
        let mut output = String::new();
        // The end of each open group restores the flags that were set before it.
        let mut open_groups = Vec::new();
        // This is where the last atom or group begins in the output, unless a quantifier cannot follow.
        let mut operand = None;
        while let Some(character) = self.next_token() {
            let start = output.len();
            match (character, operand.take()) {
                ('(', _) => {
                    let before = self.flags;
                    if let Some(opening) = self.group_header()? {
                        open_groups.push((before, start));
                        output += &opening;
                    }
                }
                (')', _) => {
                    let (before, start) = open_groups.pop().ok_or("a closing parenthesis has no opening one")?;
                    self.flags = before;
                    operand = Some(start);
                    output.push(')');
                }
                ('|', _) => output.push('|'),
                ('*' | '+' | '?' | '{', None) => return Err("a quantifier has nothing to repeat"),
                ('*' | '+' | '?' | '{', Some(start)) => {
                    let repeated = output.split_off(start);
                    output += &self.repetition(&repeated, character)?;
                }
                _ => {
                    operand = Some(start);
                    output += &self.atom(character)?;
                }
            }
        }
        if !open_groups.is_empty() {
            return Err(UNCLOSED_GROUP);
        }
        Ok(output)
    }

    /// Reads what follows an opening parenthesis, and returns the opening of the group. Setting flags opens no group.
    fn group_header(&mut self) -> Result<Option<String>> {
        if !self.eat("?") {
            self.result.groups.push(String::new());
            return Ok(Some("(".to_owned()));
        }
        if let Some(kind) = ["=", "!", ">", "<=", "<!"].into_iter().find(|kind| self.eat(kind)) {
            self.result.needs_backtracking = true;
            let looks_behind = kind.starts_with('<');
            self.flags.looks_behind |= looks_behind;
            return Ok(Some(if looks_behind {
                format!("{STEP}(?{kind}")
            } else {
                format!("(?{kind}{STEP}")
            }));
        }
        if self.eat("<") || self.eat("P<") {
            let name = self.group_name()?;
            self.result.groups.push(name);
            return Ok(Some("(".to_owned()));
        }
        let mut is_on = true;
        loop {
            match self.next_token().ok_or(UNCLOSED_GROUP)? {
                ':' => return Ok(Some("(?:".to_owned())),
                ')' => return Ok(None),
                '-' if is_on => is_on = false,
                'd' => self.flags.unix_lines = is_on,
                'i' => self.flags.ignores_case = is_on,
                'm' => self.flags.multiline = is_on,
                's' => self.flags.dot_matches_all = is_on,
                'u' => self.flags.unicode_case = is_on,
                'x' => self.flags.comments = is_on,
                'U' => {
                    self.flags.unicode_classes = is_on;
                    self.flags.unicode_case = is_on;
                }
                _ => return Err("the supported flags are d, i, m, s, u, x and U"),
            }
        }
    }

    /// Reads a name and the bracket after it.
    fn group_name(&mut self) -> Result<String> {
        let name = self
            .take_while(usize::MAX, |c| c.is_ascii_alphanumeric() || c == '_')
            .to_owned();
        self.eat(">").then_some(name).ok_or("the name of a group is not valid")
    }

    /// Reads a quantifier that begins with this character, and applies it to an operand.
    fn repetition(&mut self, operand: &str, first: char) -> Result<String> {
        let mut quantifier = String::from(first);
        if first == '{' {
            if !self.rest.starts_with(|c: char| c.is_ascii_digit()) {
                return Err(BAD_REPETITION);
            }
            while !quantifier.ends_with('}') {
                let next = self.next_token().filter(|c| c.is_ascii_digit() || ",}".contains(*c));
                quantifier.push(next.ok_or(BAD_REPETITION)?);
            }
        }
        let bounds = quantifier.trim_matches(['{', '}']).split_once(',');
        if let Some((Ok(least), Ok(most))) = bounds.map(|(least, most)| (least.parse::<u64>(), most.parse::<u64>()))
            && least > most
        {
            return Err("the least count of a repetition is greater than its greatest");
        }
        self.skip_comments();
        let repetition = match self.engine {
            Engine::Backtracking if first == '{' && !self.flags.looks_behind => {
                format!("(?:{STEP}{operand}){quantifier}")
            }
            Engine::Backtracking | Engine::Linear => format!("{operand}{quantifier}"),
        };
        if self.eat("+") {
            self.result.needs_backtracking = true;
            return Ok(format!("(?>{STEP}{repetition})"));
        }
        Ok(if self.eat("?") { repetition + "?" } else { repetition })
    }

    /// Reads a reference after its backslash. As in Java, a number has as many digits as still name a group.
    fn back_reference(&mut self) -> Result<String> {
        let groups = self.result.groups.len();
        let mut number = 0;
        if self.eat("k<") {
            let name = self.group_name()?;
            let position = self.result.groups.iter().position(|own| *own == name);
            number = 1 + position.ok_or("a back reference names no group")?;
        } else {
            while let Some(digit) = self.rest.chars().next().and_then(|digit| digit.to_digit(10))
                && (number == 0 || number * 10 + digit as usize <= groups)
            {
                number = number * 10 + digit as usize;
                self.next();
            }
        }
        self.result.needs_backtracking = true;
        let flag = if self.flags.ignores_case { "i" } else { "" };
        Ok(format!(r"(?{flag}:{STEP}\k<{number}>)"))
    }

    fn atom(&mut self, first: char) -> Result<String> {
        let flags = self.flags;
        let fixed = match first {
            '.' if flags.dot_matches_all => "(?s:.)",
            '.' if flags.unix_lines => r"[^\n]",
            '.' => r"[^\n\r\x85\x{2028}\x{2029}]",
            '^' if !flags.multiline => r"\A",
            '^' => self.start_of_any_line(),
            '$' if flags.multiline => self.end_of_any_line(),
            '$' => self.end_of_last_line(),
            '\\' if self.eat("Z") => self.end_of_last_line(),
            '\\' if self.rest.starts_with("k<") || self.rest.starts_with(|c| matches!(c, '1'..='9')) => {
                return self.back_reference();
            }
            '\\' if self.eat("z") => r"\z",
            '\\' if self.eat("A") || self.eat("G") => r"\A",
            '\\' if self.rest.starts_with("b{g}") || self.eat("X") => {
                return Err("grapheme clusters are not supported");
            }
            '\\' if self.eat("b") => r"\b",
            '\\' if self.eat("B") => r"\B",
            '\\' if self.eat("R") => return Ok(format!(r"(?:\r\n|{VERTICAL_SPACE})")),
            '[' => {
                let class = self.class(1)?;
                return Ok(self.with_unicode_case(class));
            }
            _ => {
                return Ok(match self.item(first)? {
                    Item::Character(c) => self.with_unicode_case(format!("[{}]", self.range(c..=c))),
                    Item::Class(class) => class,
                });
            }
        };
        Ok(fixed.to_owned())
    }

    /// In Java, no line starts at the end of the text.
    fn start_of_any_line(&mut self) -> &'static str {
        self.result.anchors.has_line_anchor |= !self.flags.unix_lines;
        self.result.anchors.can_start_line_at_end |= !self.requires_character();
        match (self.engine, self.flags.unix_lines) {
            (Engine::Linear, true) => "(?m:^)",
            (Engine::Linear, false) => "(?mR:^)",
            (Engine::Backtracking, true) => r"(?:(?m:^)(?!\z))",
            (Engine::Backtracking, false) => r"(?:(?:(?mR:^)|(?<=[\x85\x{2028}\x{2029}]))(?!\z))",
        }
    }

    /// Returns true if the rest of the pattern plainly begins with a character that must be there.
    fn requires_character(&self) -> bool {
        let after_class = [r"\d", r"\s", r"\S", r"\w"]
            .into_iter()
            .find_map(|class| self.rest.strip_prefix(class));
        let after = after_class.or(self.rest.strip_prefix(|c| !r"\^$|()[{*+?".contains(c)));
        !self.flags.comments && after.is_some_and(|after| !after.starts_with(['*', '?', '{']))
    }

    fn end_of_any_line(&mut self) -> &'static str {
        self.result.anchors.has_line_anchor |= !self.flags.unix_lines;
        match self.engine {
            _ if self.flags.unix_lines => "(?m:$)",
            Engine::Linear => "(?mR:$)",
            Engine::Backtracking => r"(?:(?mR:$)|(?=[\x85\x{2028}\x{2029}]))",
        }
    }

    fn end_of_last_line(&mut self) -> &'static str {
        self.result.anchors.has_last_line_end = true;
        match self.engine {
            Engine::Linear => r"\z",
            Engine::Backtracking if self.flags.unix_lines => r"(?:(?=\n?\z))",
            Engine::Backtracking => r"(?:(?=(?mR:$)\r?\n?\z|[\x85\x{2028}\x{2029}]\z))",
        }
    }

    fn with_unicode_case(&self, class: String) -> String {
        if self.flags.ignores_case && self.flags.unicode_case {
            format!("(?i:{class})")
        } else {
            class
        }
    }

    /// Writes a range for use inside brackets. If case is ignored, it adds the other case of the ASCII letters in it.
    fn range(&self, range: RangeInclusive<char>) -> String {
        let mut output = format!("{}-{}", escaped(*range.start()), escaped(*range.end()));
        if self.flags.ignores_case {
            for (lower, upper) in ('a'..='z').zip('A'..='Z') {
                if range.contains(&lower) || range.contains(&upper) {
                    output.extend([lower, upper]);
                }
            }
        }
        output
    }

    /// Reads a character class after its opening bracket.
    fn class(&mut self, depth: usize) -> Result<String> {
        if depth > MAX_CLASS_DEPTH {
            return Err("character classes are nested too deeply");
        }
        let negation = if self.eat("^") { "^" } else { "" };
        let mut operands = Vec::new();
        let mut union = String::new();
        loop {
            match self.next_token().ok_or(UNCLOSED_CLASS)? {
                // A bracket at the start of a class is a plain character.
                ']' if !union.is_empty() || !operands.is_empty() => break,
                '[' => union += &self.class(depth + 1)?,
                '&' if self.eat("&") => operands.push(std::mem::take(&mut union)),
                first => union += &self.class_member(first)?,
            }
        }
        operands.push(union);
        operands.retain(|operand| !operand.is_empty());
        if operands.is_empty() {
            return Err("a character class is empty");
        }
        Ok(format!("[{negation}{}]", operands.join("&&")))
    }

    fn class_member(&mut self, first: char) -> Result<String> {
        let start = match self.item(first)? {
            Item::Character(start) => start,
            Item::Class(class) => return Ok(class),
        };
        self.skip_comments();
        if self.rest.starts_with("-]") || self.rest.starts_with("-[") || !self.eat("-") {
            return Ok(self.range(start..=start));
        }
        let next = self.next_token().ok_or(UNCLOSED_CLASS)?;
        match self.item(next)? {
            Item::Character(end) if start <= end => Ok(self.range(start..=end)),
            Item::Character(_) | Item::Class(_) => Err("a range of characters is not valid"),
        }
    }

    /// Reads a character, or an escape sequence that means the same inside and outside of brackets.
    fn item(&mut self, first: char) -> Result<Item> {
        if first != '\\' {
            return Ok(Item::Character(first));
        }
        let letter = self.next().ok_or(BAD_ESCAPE)?;
        let code = match letter {
            'd' | 'D' | 'h' | 'H' | 'p' | 'P' | 's' | 'S' | 'v' | 'V' | 'w' | 'W' => return self.named_class(letter),
            '1'..='9' => return Err(BAD_ESCAPE),
            'N' => return Err("names of characters are not supported"),
            'a' => 0x07,
            'e' => 0x1B,
            'f' => 0x0C,
            'n' => 0x0A,
            'r' => 0x0D,
            't' => 0x09,
            'c' => u32::from(self.next().ok_or(BAD_ESCAPE)?) ^ 0x40,
            '0' if self.rest.starts_with(['0', '1', '2', '3']) => self.number(8, 1..=3)?,
            '0' => self.number(8, 1..=2)?,
            'x' | 'u' if self.eat("{") => {
                let code = self.number(16, 1..=8)?;
                self.eat("}").then_some(code).ok_or(BAD_ESCAPE)?
            }
            'x' => self.number(16, 2..=2)?,
            'u' => self.utf16_character()?,
            _ if letter.is_ascii_alphabetic() => return Err(BAD_ESCAPE),
            _ => u32::from(letter),
        };
        let character = char::from_u32(code).ok_or("an escape sequence is not a Unicode character")?;
        Ok(Item::Character(character))
    }

    /// Reads the digits after `\u`, and the second half of a surrogate pair if they are the first.
    fn utf16_character(&mut self) -> Result<u32> {
        let high = self.number(16, 4..=4)?;
        if !(0xD800..0xDC00).contains(&high) || !self.eat(r"\u") {
            return Ok(high);
        }
        let low = self.number(16, 4..=4)?;
        if !(0xDC00..0xE000).contains(&low) {
            return Ok(high);
        }
        Ok(0x10000 + ((high - 0xD800) << 10) + (low - 0xDC00))
    }

    /// A letter in upper case stands for the complement of the class.
    fn named_class(&mut self, letter: char) -> Result<Item> {
        let flags = self.flags;
        let named = |name: &str| classes::named(name, flags.unicode_classes, flags.ignores_case);
        let class = match letter.to_ascii_lowercase() {
            'd' => named("Digit")?,
            's' => named("Space")?,
            'w' => named("Word")?,
            'h' => HORIZONTAL_SPACE.to_owned(),
            'v' => VERTICAL_SPACE.to_owned(),
            _ if self.eat("{") => {
                let (name, rest) = self.rest.split_once('}').ok_or(BAD_ESCAPE)?;
                self.rest = rest;
                named(name)?
            }
            _ => named(self.take_while(1, |c| c.is_ascii_alphabetic()))?,
        };
        if letter.is_ascii_uppercase() {
            return Ok(Item::Class(format!("[^{class}]")));
        }
        Ok(Item::Class(class))
    }

    fn number(&mut self, radix: u32, lengths: RangeInclusive<usize>) -> Result<u32> {
        let digits = self.take_while(*lengths.end(), |c| c.is_digit(radix));
        let number = u32::from_str_radix(digits, radix).ok();
        number.filter(|_| lengths.contains(&digits.len())).ok_or(BAD_ESCAPE)
    }

    fn next_token(&mut self) -> Option<char> {
        self.skip_comments();
        self.next()
    }

    fn skip_comments(&mut self) {
        while self.flags.comments {
            self.take_while(usize::MAX, |c| matches!(c, ' ' | '\t'..='\r'));
            if !self.eat("#") {
                return;
            }
            self.take_while(usize::MAX, |c| c != '\n' && c != '\r');
        }
    }

    fn next(&mut self) -> Option<char> {
        self.take_while(1, |_| true).chars().next()
    }

    fn eat(&mut self, start: &str) -> bool {
        let Some(rest) = self.rest.strip_prefix(start) else {
            return false;
        };
        self.rest = rest;
        true
    }

    fn take_while(&mut self, most: usize, is_wanted: impl Fn(char) -> bool) -> &str {
        let wanted = self.rest.chars().take(most).take_while(|c| is_wanted(*c));
        let (taken, rest) = self.rest.split_at(wanted.map(char::len_utf8).sum());
        self.rest = rest;
        taken
    }
}
