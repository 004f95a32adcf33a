//! Replaces all matches of a regular expression.

use super::{Groups, Searcher};
use crate::datum::Datum;
use crate::error::{ErrorKind, Result};
use crate::function::Arguments;

/// The arguments are the text, the expression and the replacement. A wrong replacement is an error of the given kind.
pub fn replace_matches(arguments: &Arguments, kind: ErrorKind) -> Result<Datum> {
    let text = arguments.text(0);
    let searcher = Searcher::for_text(arguments.text(1), text)?;
    let mut result = String::new();
    let mut copied = 0;
    for found in searcher.matches(text) {
        let (whole, groups) = found?;
        result += &text[copied..whole.start];
        append_replacement(arguments, &searcher, &groups, kind, &mut result)?;
        copied = whole.end;
    }
    Ok((result + &text[copied..]).into())
}

/// In Java, `$1` and `${name}` stand for groups, and a backslash quotes the next character.
fn append_replacement(
    arguments: &Arguments,
    searcher: &Searcher,
    groups: &Groups,
    kind: ErrorKind,
    result: &mut String,
) -> Result<()> {
    let mut characters = arguments.text(2).chars().peekable();
    while let Some(character) = characters.next() {
        match character {
            '\\' => result.extend(characters.next()),
            '$' => {
                let mut group = None;
                let is_named = characters.next_if_eq(&'{').is_some();
                if is_named {
                    let name = String::from_iter(characters.by_ref().take_while(|c| *c != '}'));
                    group = searcher
                        .group_names
                        .iter()
                        .position(|own| *own == name)
                        .map(|at| at + 1);
                }
                // A group's number has as many digits as still name a group.
                while !is_named
                    && let Some(digit) = characters.peek().and_then(|digit| digit.to_digit(10))
                    && let longer = group.unwrap_or(0) * 10 + digit as usize
                    && longer < groups.len()
                {
                    group = Some(longer);
                    characters.next();
                }
                let missing = || kind.error(r"the replacement names no group after a $: write \$ for the character");
                *result += &arguments.text(0)[groups[group.ok_or_else(missing)?].clone().unwrap_or_default()];
                arguments.meter.check(result.len())?;
            }
            other => result.push(other),
        }
    }
    arguments.meter.check(result.len())
}
