//! Takes the parts of a date's text from its beginning: digits, names, offsets and zones.

use kotoba_graph::value::zone::zone_name;
use kotoba_temporal::parse_offset;

use crate::temporal::Zone;

/// No zone has a longer name.
const MAX_ZONE_BYTES: usize = 40;

/// The rest of a text. After a method has found nothing, its position is undefined unless the method says otherwise.
#[derive(Clone, Copy)]
pub struct Scanner<'t> {
    pub rest: &'t str,
}

impl<'t> Scanner<'t> {
    /// Takes a prefix if the text has it, and otherwise nothing.
    pub fn eat(&mut self, prefix: &str) -> bool {
        self.rest.strip_prefix(prefix).map(|rest| self.rest = rest).is_some()
    }

    /// Works like `eat`, without regard to case.
    pub fn eat_any_case(&mut self, prefix: &str) -> bool {
        let parts = self.rest.split_at_checked(prefix.len());
        let found = parts.filter(|(start, _)| start.eq_ignore_ascii_case(prefix));
        found.map(|(_, rest)| self.rest = rest).is_some()
    }

    pub fn literal(&mut self, character: char) -> Option<()> {
        self.rest.strip_prefix(character).map(|rest| self.rest = rest)
    }

    /// Returns the wanted ASCII characters at the beginning, without taking them.
    pub fn peek(&self, most: usize, is_wanted: impl Fn(&u8) -> bool) -> &'t str {
        &self.rest[..self.rest.bytes().take(most).take_while(is_wanted).count()]
    }

    pub fn digits(&mut self, most: usize) -> &'t str {
        let digits = self.peek(most, u8::is_ascii_digit);
        self.rest = &self.rest[digits.len()..];
        digits
    }

    /// Takes the digits of a fraction of a second, and returns its nanoseconds.
    pub fn fraction(&mut self, least: usize, most: usize) -> Option<i64> {
        let digits = self.digits(most.min(9));
        format!("{digits:0<9}").parse().ok().filter(|_| digits.len() >= least)
    }

    /// Takes a sign and returns 1 or -1, or takes nothing.
    pub fn sign(&mut self) -> Option<i32> {
        [("+", 1), ("-", -1)]
            .into_iter()
            .find(|(sign, _)| self.eat(sign))
            .map(|(_, factor)| factor)
    }

    /// Takes a separator and two digits below 60, or takes nothing.
    pub fn two_digits(&mut self, separator: &str) -> Option<i32> {
        let mut ahead = *self;
        let digits = ahead.eat(separator).then(|| ahead.digits(2))?;
        let number = digits.parse().ok().filter(|number| digits.len() == 2 && *number < 60)?;
        *self = ahead;
        Some(number)
    }

    /// Takes an offset in any form of ISO 8601.
    pub fn any_offset(&mut self) -> Option<i32> {
        if self.eat_any_case("Z") {
            return Some(0);
        }
        let start = self.rest;
        self.sign()?;
        self.two_digits("")?;
        let separator = if self.rest.starts_with(':') { ":" } else { "" };
        if self.two_digits(separator).is_some() {
            self.two_digits(separator);
        }
        if self.rest.starts_with(|next: char| next.is_ascii_digit() || next == ':') {
            return None;
        }
        parse_offset(&start[..start.len() - self.rest.len()])
    }

    /// Takes the longest name of a zone at the beginning, or takes nothing.
    pub fn named_zone(&mut self) -> Option<Zone> {
        let word = self.peek(MAX_ZONE_BYTES, |byte| {
            byte.is_ascii_alphanumeric() || b"+-/_".contains(byte)
        });
        let mut prefixes = (1..=word.len()).rev().map(|length| &word[..length]);
        let name = prefixes.find(|prefix| zone_name(prefix).is_some_and(|name| name == *prefix))?;
        self.eat(name);
        Zone::parse(name).ok()
    }
}
