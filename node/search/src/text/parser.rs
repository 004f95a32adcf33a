//! Parses Lucene's classic query syntax, and analyzes the words in it.
//!
//! The operators have no precedence. `AND` makes both of its neighbours required, and `OR` changes nothing.

use kotoba_graph::schema::Analyzer;

use super::analyzer::{analyze, normalize};
use super::automaton::RegexAutomaton;
use super::lexer::{Mistake, Token, characters, tokens, unescaped};
use super::query::{Occurrence, Pattern, Query, Term};

const MAX_TEXT_BYTES: usize = 64 << 10;
const MAX_TERMS: usize = 4_096;
/// The time to match a phrase grows with the square of its length.
const MAX_PHRASE_TERMS: usize = 256;
const MAX_DEPTH: usize = 32;
/// Each of these may have to walk all terms of the index.
const MAX_PATTERNS: usize = 64;
/// The automaton of a fuzzy term grows with its length.
const MAX_FUZZY_CHARACTERS: usize = 64;
const MAX_EDITS: u8 = 2;

/// Parses a query for an index with these properties. The error says what is wrong, and where.
pub fn parse(text: &str, properties: &[String], analyzer: Analyzer) -> Result<Query, String> {
    if text.len() > MAX_TEXT_BYTES {
        return Err(format!("the query is longer than {MAX_TEXT_BYTES} bytes"));
    }
    let parsed = tokens(text).and_then(|mut tokens| {
        tokens.reverse();
        let mut parser = Parser {
            tokens,
            end: text.len(),
            properties,
            analyzer,
            terms: 0,
            patterns: 0,
        };
        let query = parser.clauses(&Vec::from_iter(0..properties.len()), 0)?;
        match parser.peek() {
            None => Ok(query.unwrap_or(Query::Group(Vec::new()))),
            Some(_) => Err(parser.mistake("this parenthesis closes nothing")),
        }
    });
    parsed.map_err(|(offset, problem)| {
        format!(
            "the query cannot be parsed at character {}: {problem}. To search for one of the characters \
             + - ! ( ) : ^ [ ] \" {{ }} ~ * ? \\ /, put a backslash before it",
            text[..offset].chars().count() + 1
        )
    })
}

/// The methods return none for a part that has no terms, such as a stop word. Such a part is no clause.
struct Parser<'a> {
    /// The next token is the last.
    tokens: Vec<(usize, Token<'a>)>,
    end: usize,
    properties: &'a [String],
    analyzer: Analyzer,
    terms: usize,
    patterns: usize,
}

type Parsed = Result<Option<Query>, Mistake>;

impl<'a> Parser<'a> {
    fn ahead(&self, steps: usize) -> Option<&Token<'a>> {
        self.tokens.iter().rev().nth(steps).map(|(_, token)| token)
    }

    fn peek(&self) -> Option<&Token<'a>> {
        self.ahead(0)
    }

    fn eat(&mut self, wanted: &Token<'a>) -> bool {
        self.tokens.pop_if(|(_, token)| token == wanted).is_some()
    }

    fn mistake(&self, problem: &'static str) -> Mistake {
        (self.tokens.last().map_or(self.end, |(offset, _)| *offset), problem)
    }

    fn clauses(&mut self, fields: &[usize], depth: usize) -> Parsed {
        if depth > MAX_DEPTH {
            return Err(self.mistake("parentheses can be nested at most 32 deep"));
        }
        let mut clauses: Vec<(Occurrence, Query)> = Vec::new();
        let mut is_first = true;
        while is_first || !matches!(self.peek(), None | Some(Token::Close)) {
            let mut occurrence = Occurrence::Optional;
            let follows_and = !is_first && self.eat(&Token::And);
            let follows_operator = follows_and || !is_first && self.eat(&Token::Or);
            is_first = false;
            if follows_and {
                occurrence = Occurrence::Required;
                if let Some((previous @ Occurrence::Optional, _)) = clauses.last_mut() {
                    *previous = Occurrence::Required;
                }
            }
            if self.eat(&Token::Not) {
                occurrence = Occurrence::Excluded;
            } else if self.eat(&Token::Plus) {
                occurrence = Occurrence::Required;
            }
            let query = if occurrence == Occurrence::Optional && !follows_operator && self.is_plain_word(0) {
                let words = self.plain_words();
                self.words(fields, &words)?
            } else {
                self.clause(fields, depth)?
            };
            clauses.extend(query.map(|query| (occurrence, query)));
        }
        Ok((!clauses.is_empty()).then(|| Query::group(clauses)))
    }

    /// Returns whether a token is a word that no operator applies to.
    fn is_plain_word(&self, steps: usize) -> bool {
        let has_operator = matches!(
            self.ahead(steps + 1),
            Some(Token::And | Token::Or | Token::Colon | Token::Tilde(_) | Token::Boost(_))
        );
        !has_operator && matches!(self.ahead(steps), Some(Token::Word(word)) if !has_wildcard(word))
    }

    /// Neighbouring words are analyzed together, so that they can be one keyword.
    fn plain_words(&mut self) -> String {
        let mut words = Vec::new();
        while self.is_plain_word(0)
            && let Some((_, Token::Word(word))) = self.tokens.pop()
        {
            words.push(unescaped(word));
        }
        words.join(" ")
    }

    fn clause(&mut self, fields: &[usize], depth: usize) -> Parsed {
        let mut fields = fields.to_vec();
        let mut is_of_all_fields = false;
        if let (Some(Token::Word(field)), Some(Token::Colon)) = (self.peek(), self.ahead(1)) {
            let name = unescaped(field);
            is_of_all_fields = name == "*";
            fields = Vec::from_iter(self.properties.iter().position(|property| *property == name));
            self.tokens.truncate(self.tokens.len() - 2);
        }
        let expected = self.mistake("a word, a phrase or a parenthesis is expected here");
        let (offset, token) = self.tokens.pop().ok_or(expected)?;
        let mut group = None;
        if token == Token::Open {
            group = self.clauses(&fields, depth + 1)?;
            if !self.eat(&Token::Close) {
                return Err((offset, "this parenthesis is not closed"));
            }
        }
        let (mut tilde, mut boost) = (None, None);
        loop {
            match self.peek() {
                Some(Token::Tilde(text)) if tilde.is_none() && token != Token::Open => tilde = Some(*text),
                Some(Token::Boost(factor)) if boost.is_none() => boost = Some(*factor),
                _ => break,
            }
            self.tokens.pop();
        }
        let number = tilde.and_then(|text| text.parse::<f32>().ok());
        let query = match token {
            Token::Open => group,
            Token::Word("*") if is_of_all_fields => Some(Query::All),
            Token::Word(word) if has_wildcard(word) => self.pattern(&fields, self.wildcard(word), offset)?,
            Token::Word(word) if tilde.is_some() => self.fuzzy(&fields, &unescaped(word), number, offset)?,
            Token::Word(word) => self.words(&fields, &unescaped(word))?,
            Token::Quoted(text) => self.phrase(&fields, &unescaped(text), number.unwrap_or(0.0) as u32)?,
            Token::Regex(regex) => self.pattern(&fields, self.regex(regex), offset)?,
            Token::Range(ends) => {
                let normalized = |(text, is_included)| (normalize(self.analyzer, &unescaped(text)), is_included);
                let [start, end] = ends.map(|end| end.map(normalized));
                self.pattern(&fields, Pattern::Range(start, end), offset)?
            }
            _ => return Err(expected),
        };
        Ok(query.map(|query| match boost {
            Some(factor) => Query::Boosted(factor, Box::new(query)),
            None => query,
        }))
    }

    fn terms_of(&mut self, text: &str, fields: &[usize]) -> Result<Vec<(String, u32)>, Mistake> {
        let mut terms = Vec::new();
        analyze(self.analyzer, text, &mut 0, |term, position| {
            terms.push((term.to_owned(), position))
        });
        self.terms += terms.len() * fields.len();
        if self.terms > MAX_TERMS {
            return Err(self.mistake("a query can have at most 4096 terms, counted once for each property"));
        }
        Ok(terms)
    }

    fn words(&mut self, fields: &[usize], text: &str) -> Parsed {
        let terms = self.terms_of(text, fields)?;
        let in_each_field = terms.iter().flat_map(|(text, _)| terms_in(fields, text));
        Ok((!terms.is_empty()).then(|| Query::any(in_each_field.map(Query::Term))))
    }

    fn phrase(&mut self, fields: &[usize], text: &str, slop: u32) -> Parsed {
        let terms = self.terms_of(text, fields)?;
        if terms.len() > MAX_PHRASE_TERMS {
            return Err(self.mistake("a phrase can have at most 256 terms"));
        }
        let phrase = |property: &usize| Query::Phrase {
            property: *property,
            terms: terms.clone(),
            slop,
        };
        Ok(match &terms[..] {
            [] => None,
            [(text, _)] => Some(Query::any(terms_in(fields, text).map(Query::Term))),
            _ => Some(Query::any(fields.iter().map(phrase))),
        })
    }

    /// A number below 1 is the least similarity, which older programs give.
    fn fuzzy(&mut self, fields: &[usize], word: &str, number: Option<f32>, offset: usize) -> Parsed {
        self.count_pattern(offset)?;
        let length = word.chars().count();
        let edits = match number.unwrap_or(MAX_EDITS.into()) {
            _ if length > MAX_FUZZY_CHARACTERS => return Err((offset, "a fuzzy term can have at most 64 characters")),
            0.0 => 0,
            similarity @ 0.0..1.0 => ((1.0 - f64::from(similarity)) * length as f64) as u8,
            edits @ 1.0.. if edits.fract() == 0.0 => edits as u8,
            _ => return Err((offset, "the number behind ~ must be 0, 1 or 2")),
        };
        let text = normalize(self.analyzer, word);
        let fuzzy = |term| Query::Fuzzy(term, edits.min(MAX_EDITS));
        Ok(Some(Query::any(terms_in(fields, &text).map(fuzzy))))
    }

    fn wildcard(&self, word: &str) -> Pattern {
        if let Some(prefix) = word.strip_suffix('*').filter(|prefix| !has_wildcard(prefix)) {
            return Pattern::Prefix(normalize(self.analyzer, &unescaped(prefix)));
        }
        let mut regex = String::new();
        for (character, is_escaped) in characters(word) {
            match character {
                '*' if !is_escaped => regex.push_str(".*"),
                '?' if !is_escaped => regex.push('.'),
                _ => {
                    let literal = normalize(self.analyzer, &character.to_string());
                    regex.extend(
                        literal
                            .chars()
                            .map(|character| format!("\\x{{{:x}}}", u32::from(character))),
                    );
                }
            }
        }
        Pattern::Regex(regex)
    }

    fn regex(&self, regex: &str) -> Pattern {
        Pattern::Regex(normalize(self.analyzer, regex))
    }

    fn pattern(&mut self, fields: &[usize], pattern: Pattern, offset: usize) -> Parsed {
        self.count_pattern(offset)?;
        if let Pattern::Regex(regex) = &pattern {
            RegexAutomaton::new(regex).map_err(|problem| (offset, problem))?;
        }
        let in_each_field = fields.iter().map(|property| Query::Pattern(*property, pattern.clone()));
        Ok(Some(Query::any(in_each_field)))
    }

    fn count_pattern(&mut self, offset: usize) -> Result<(), Mistake> {
        self.patterns += 1;
        if self.patterns > MAX_PATTERNS {
            return Err((offset, "a query can have at most 64 wildcards, ranges and fuzzy terms"));
        }
        Ok(())
    }
}

fn has_wildcard(word: &str) -> bool {
    characters(word).any(|character| matches!(character, ('*' | '?', false)))
}

fn terms_in(fields: &[usize], text: &str) -> impl Iterator<Item = Term> {
    fields.iter().map(move |property| Term {
        property: *property,
        text: text.to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn parsed(text: &str) -> Result<Query, String> {
        parse(text, &["a".to_owned(), "b".to_owned()], Analyzer::Standard)
    }

    #[test]
    fn an_error_says_where_it_is() {
        let message = parsed("crème (brûlée").unwrap_err();
        assert!(
            message.contains("character 7: this parenthesis is not closed"),
            "{message}"
        );
    }

    #[test]
    fn costly_queries_are_refused() {
        for (text, limit) in [
            ("(".repeat(10_000), "32 deep"),
            ("x ".repeat(2_049), "4096 terms"),
            (format!("\"{}\"", "x ".repeat(257)), "256 terms"),
            ("x~ ".repeat(65), "64 wildcards"),
            ("x".repeat(65) + "~", "64 characters"),
            ("*a".to_owned() + &"?".repeat(30), "too complex"),
            ("/(a{100}){100}{100}/".to_owned(), "too complex"),
            ("x".repeat(70_000), "65536 bytes"),
        ] {
            let message = parsed(&text).unwrap_err();
            assert!(message.contains(limit), "{message}");
        }
    }

    proptest! {
        #[test]
        fn no_text_makes_the_parser_panic(text in r#"([-+!():^\[\]"{}~*?\\/ .é東0-2abu]|AND|OR|NOT| TO |\\u00e9){0,12}"#) {
            let _ = parsed(&text);
        }

        #[test]
        fn every_escaped_text_is_a_query(text in "\\PC{1,30}") {
            let escaped = String::from_iter(text.chars().flat_map(|character| match character {
                'u' => vec![character],
                _ => vec!['\\', character],
            }));
            prop_assert!(parsed(&escaped).is_ok());
        }
    }
}
