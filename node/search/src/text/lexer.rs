//! The tokens of Lucene's classic query syntax.

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Token<'a> {
    And,
    Or,
    Not,
    Plus,
    Open,
    Close,
    Colon,
    /// This and the next still have their backslashes.
    Word(&'a str),
    Quoted(&'a str),
    Regex(&'a str),
    /// This has the text behind the tilde.
    Tilde(&'a str),
    Boost(f64),
    /// Each end comes with whether it is included. An open end is none.
    Range([Option<(&'a str, bool)>; 2]),
}

/// Says what is wrong, and at which byte of the text.
pub(super) type Mistake = (usize, &'static str);

/// Returns the tokens, each with its offset.
pub(super) fn tokens(text: &str) -> Result<Vec<(usize, Token<'_>)>, Mistake> {
    let (mut lexer, mut tokens) = (Lexer(text), Vec::new());
    loop {
        lexer.skip_spaces();
        let offset = text.len() - lexer.0.len();
        if lexer.0.is_empty() {
            return Ok(tokens);
        }
        tokens.push((offset, lexer.token().map_err(|problem| (offset, problem))?));
    }
}

/// Gives each character of a word, and whether it was escaped.
pub(super) fn characters(word: &str) -> impl Iterator<Item = (char, bool)> {
    let mut rest = word.chars();
    std::iter::from_fn(move || {
        let character = rest.next()?;
        if character != '\\' {
            return Some((character, false));
        }
        let digits = rest.as_str().strip_prefix('u').and_then(|digits| digits.get(..4));
        match digits.and_then(|digits| char::from_u32(u32::from_str_radix(digits, 16).ok()?)) {
            Some(coded) => rest.nth(4).map(|_| (coded, true)),
            None => rest.next().map(|escaped| (escaped, true)),
        }
    })
}

pub(super) fn unescaped(word: &str) -> String {
    characters(word).map(|(character, _)| character).collect()
}

fn is_space(character: char) -> bool {
    matches!(character, ' ' | '\t' | '\n' | '\r' | '\u{3000}')
}

/// A plus or a minus inside a word belongs to it.
fn ends_word(character: char) -> bool {
    is_space(character) || "!():^[]\"{}~/".contains(character)
}

/// The text that was not read yet.
struct Lexer<'a>(&'a str);

impl<'a> Lexer<'a> {
    fn token(&mut self) -> Result<Token<'a>, &'static str> {
        if self
            .0
            .starts_with(|first| !ends_word(first) && !matches!(first, '+' | '-'))
        {
            return Ok(match self.take_until(ends_word)? {
                "AND" | "&&" => Token::And,
                "OR" | "||" => Token::Or,
                "NOT" => Token::Not,
                word => Token::Word(word),
            });
        }
        // Every other token begins with an ASCII character.
        let first = self.take(1);
        Ok(match first {
            "+" | "-" | "!" if self.0.starts_with(is_space) => Token::Word(first),
            "+" => Token::Plus,
            "-" | "!" => Token::Not,
            "(" => Token::Open,
            ")" => Token::Close,
            ":" => Token::Colon,
            "\"" => Token::Quoted(self.enclosed('"', "the quotation mark is not closed")?),
            "/" => Token::Regex(self.enclosed('/', "the regular expression that begins here is not closed")?),
            "~" => Token::Tilde(self.take_until(ends_word)?),
            "^" => {
                let number = self.take_until(|character| !character.is_ascii_digit() && character != '.')?;
                let boost = number.parse().ok().filter(|boost: &f32| boost.is_finite());
                Token::Boost(boost.ok_or("a number must follow ^")?.into())
            }
            "[" | "{" => self.range(first == "[")?,
            _ => return Err("this bracket closes nothing"),
        })
    }

    fn range(&mut self, includes_start: bool) -> Result<Token<'a>, &'static str> {
        const FORM: &str = "a range must have the form [a TO b] or {a TO b}";
        let mut parts = [None; 3];
        for part in &mut parts {
            self.skip_spaces();
            *part = if self.eat('"') {
                Some(self.enclosed('"', FORM)?)
            } else {
                match self.take_until(|character| is_space(character) || matches!(character, ']' | '}'))? {
                    "" => return Err(FORM),
                    "*" => None,
                    word => Some(word),
                }
            };
        }
        self.skip_spaces();
        let includes_end = self.eat(']');
        match parts {
            [start, Some("TO"), end] if includes_end || self.eat('}') => Ok(Token::Range([
                start.map(|start| (start, includes_start)),
                end.map(|end| (end, includes_end)),
            ])),
            _ => Err(FORM),
        }
    }

    fn enclosed(&mut self, end: char, problem: &'static str) -> Result<&'a str, &'static str> {
        let content = self.take_until(|character| character == end)?;
        self.eat(end).then_some(content).ok_or(problem)
    }

    /// An escaped character never ends the text that is taken.
    fn take_until(&mut self, is_end: impl Fn(char) -> bool) -> Result<&'a str, &'static str> {
        let mut characters = self.0.char_indices();
        while let Some((offset, character)) = characters.next() {
            if is_end(character) {
                return Ok(self.take(offset));
            }
            if character == '\\' {
                characters.next().ok_or("the text ends with a backslash")?;
            }
        }
        Ok(self.take(self.0.len()))
    }

    fn take(&mut self, bytes: usize) -> &'a str {
        let taken;
        (taken, self.0) = self.0.split_at(bytes);
        taken
    }

    fn eat(&mut self, character: char) -> bool {
        self.0.strip_prefix(character).map(|rest| self.0 = rest).is_some()
    }

    fn skip_spaces(&mut self) {
        self.0 = self.0.trim_start_matches(is_space);
    }
}
