//! `apoc.number.parseInt` and `parseFloat`, which read as Java's `DecimalFormat` does, and `apoc.bitwise.op`.

use super::failure;
use crate::datum::Datum;
use crate::error::{Result, quoted};
use crate::function::{Arguments, NativeFunction};
use crate::run::native::Group;

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: &[],
};

const FUNCTIONS: &[NativeFunction] = &[
    NativeFunction::seeing_nulls("apoc.bitwise.op", bitwise),
    NativeFunction::strict("apoc.number.parseFloat", |a| {
        Ok(read(a)?.map_or(Datum::Null, |number| Datum::Float(number.float())))
    }),
    NativeFunction::strict("apoc.number.parseInt", |a| {
        Ok(read(a)?.map_or(Datum::Null, |number| Datum::Integer(number.integer())))
    }),
];

/// The signs with which a language writes numbers.
#[derive(Clone, Copy)]
struct Symbols {
    group: char,
    point: char,
    minus: char,
    exponent: &'static str,
}

/// The texts before and after the digits.
#[derive(Default, PartialEq)]
struct Affixes {
    prefix: String,
    suffix: String,
}

/// The part of a pattern for the numbers of one sign.
#[derive(Default)]
struct Form {
    affixes: Affixes,
    has_groups: bool,
    has_point: bool,
    /// The divisor of the parsed number: 100 for a percentage, and 1,000 for per mille.
    divisor: Option<i64>,
}

struct Number {
    /// This has Rust's syntax.
    text: String,
    divisor: i64,
}

impl Symbols {
    fn of(language: &str) -> Result<Self> {
        let (group, point) = match language {
            "" | "en" | "hi" | "ja" | "ko" | "th" | "zh" => (',', '.'),
            "ca" | "da" | "de" | "el" | "es" | "id" | "it" | "nl" | "pt" | "ro" | "tr" | "vi" => ('.', ','),
            "bg" | "cs" | "fi" | "hu" | "nb" | "no" | "pl" | "ru" | "sk" | "sv" | "uk" => ('\u{a0}', ','),
            "fr" => ('\u{202f}', ','),
            _ => {
                return Err(failure(format!(
                    "numbers cannot be read in the language {}: use a code such as en, de or fr",
                    quoted(language)
                )));
            }
        };
        let minus = match language {
            "fi" | "nb" | "no" | "sv" => '\u{2212}',
            _ => '-',
        };
        let exponent = match language {
            "el" | "sk" => "e",
            "sv" => "×10^",
            "uk" => "\u{415}",
            _ => "E",
        };
        Ok(Symbols {
            group,
            point,
            minus,
            exponent,
        })
    }
}

/// Returns the form of positive numbers, and the affixes of negative ones.
fn parse_pattern(pattern: &str, symbols: Symbols) -> Result<(Form, Affixes)> {
    let invalid = |reason: &str| failure(format!("the pattern {} {reason}", quoted(pattern)));
    let mut characters = pattern.chars().peekable();
    let mut positive = None;
    let mut form = Form::default();
    let mut has_digits = false;
    let mut is_quoted = false;
    while let Some(character) = characters.next() {
        let literal = match character {
            '\'' if characters.next_if_eq(&'\'').is_some() => '\'',
            '\'' => {
                is_quoted = !is_quoted;
                continue;
            }
            _ if is_quoted => character,
            '.' if form.has_point => return Err(invalid("has two decimal points")),
            '#' | '0' | ',' | '.' => {
                has_digits = true;
                form.has_groups |= character == ',';
                form.has_point |= character == '.';
                continue;
            }
            'E' if has_digits && characters.peek() == Some(&'0') => continue,
            ';' if positive.is_some() => return Err(invalid("has more than two parts")),
            ';' => {
                positive = Some(std::mem::take(&mut form));
                has_digits = false;
                continue;
            }
            '¤' => return Err(invalid("has the sign ¤: write the symbol of the currency instead")),
            '%' | '‰' => {
                form.divisor = Some(if character == '%' { 100 } else { 1_000 });
                character
            }
            '-' => symbols.minus,
            _ => character,
        };
        if has_digits {
            form.affixes.suffix.push(literal);
        } else {
            form.affixes.prefix.push(literal);
        }
    }
    if is_quoted {
        return Err(invalid("has a quote that is not closed"));
    }
    Ok(match positive {
        Some(positive) if has_digits && positive.affixes != form.affixes => (positive, form.affixes),
        positive => {
            let positive = positive.unwrap_or(form);
            let negative = Affixes {
                prefix: format!("{}{}", symbols.minus, positive.affixes.prefix),
                suffix: positive.affixes.suffix.clone(),
            };
            (positive, negative)
        }
    })
}

/// Reads the number at the beginning of the first argument. Returns none if there is no such number.
fn read(arguments: &Arguments) -> Result<Option<Number>> {
    let text = arguments.text(0);
    let symbols = Symbols::of(arguments.text(2))?;
    let pattern = Some(arguments.text(1)).filter(|pattern| !pattern.is_empty());
    let (form, negative) = parse_pattern(pattern.unwrap_or("#,##0.###"), symbols)?;
    let divisor = form.divisor.unwrap_or(1);
    if text.starts_with("NaN") {
        let text = "NaN".to_owned();
        return Ok(Some(Number { text, divisor }));
    }
    let readings = [("", &form.affixes), ("-", &negative)].into_iter();
    let fitting = readings.filter_map(|(sign, affixes)| {
        let (digits, rest) = read_digits(text.strip_prefix(&affixes.prefix)?, symbols, form.has_groups)?;
        let unread = rest.strip_prefix(&affixes.suffix)?.len();
        Some((unread, format!("{sign}{digits}")))
    });
    let longest = fitting.min_by_key(|(unread, _)| *unread);
    Ok(longest.map(|(_, text)| Number { text, divisor }))
}

/// Returns a number without a sign in Rust's syntax, and the text after it.
fn read_digits(text: &str, symbols: Symbols, has_groups: bool) -> Option<(String, &str)> {
    if let Some(rest) = text.strip_prefix('∞') {
        return Some(("inf".to_owned(), rest));
    }
    let is_digit = |character: char| character.is_ascii_digit();
    let is_group = |character: char| has_groups && character == symbols.group;
    let (whole, _) = split_while(text, |character| is_digit(character) || is_group(character));
    let (whole, mut rest) = text.split_at(whole.trim_end_matches(is_group).len());
    let mut number = whole.replace(is_group, "");
    if let Some(after_point) = rest.trim_start_matches(is_group).strip_prefix(symbols.point) {
        let fraction;
        (fraction, rest) = split_while(after_point, is_digit);
        if fraction.contains(|digit| digit != '0') || number.is_empty() {
            number = format!("{number}.{fraction}");
        }
    }
    if !number.contains(is_digit) {
        return None;
    }
    if let Some(exponent) = rest.strip_prefix(symbols.exponent) {
        let (sign, unsigned) = exponent
            .strip_prefix(symbols.minus)
            .map_or(("", exponent), |unsigned| ("-", unsigned));
        let (digits, after) = split_while(unsigned, is_digit);
        if !digits.is_empty() {
            return Some((format!("{number}e{sign}{digits}"), after));
        }
    }
    Some((number, rest))
}

fn split_while(text: &str, belongs: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.len() - text.trim_start_matches(belongs).len())
}

impl Number {
    fn float(&self) -> f64 {
        let float: f64 = self.text.parse().expect("the text has the syntax of a float");
        float / self.divisor as f64
    }

    /// The fraction is dropped, and a number beyond the range of integers becomes the nearest one.
    fn integer(&self) -> i64 {
        match self.text.parse::<i64>() {
            Ok(integer) => integer / self.divisor,
            Err(_) => self.float() as i64,
        }
    }
}

fn bitwise(arguments: &Arguments) -> Result<Datum> {
    let first = arguments.integer(0);
    let second = arguments.integer(2);
    // A shift uses the lowest six bits of its distance.
    let distance = second as u32;
    Ok(Datum::Integer(match arguments.text(1).to_uppercase().as_str() {
        "~" if !arguments.get(0).is_null() => !first,
        operator if operator.is_empty() || arguments.values.iter().any(Datum::is_null) => return Ok(Datum::Null),
        "NOT" => !first,
        "&" | "AND" => first & second,
        "|" | "OR" => first | second,
        "^" | "XOR" => first ^ second,
        "<<" | "LEFT SHIFT" => first.wrapping_shl(distance),
        ">>" | "RIGHT SHIFT" => first.wrapping_shr(distance),
        ">>>" | "RIGHT SHIFT UNSIGNED" => first.cast_unsigned().wrapping_shr(distance).cast_signed(),
        _ => {
            return Err(failure(format!(
                "{} is not an operator: use &, |, ^, ~, <<, >> or >>>",
                quoted(arguments.text(1))
            )));
        }
    }))
}
