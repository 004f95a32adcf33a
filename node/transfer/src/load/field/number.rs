//! Numbers as spreadsheets write them, with a decimal comma or digits in groups, rewritten as programs read them.

use std::str::FromStr;

use super::Notation;

/// Between groups of digits in some countries, and never before a fraction.
const GROUP_MARKS: [char; 6] = [' ', '\u{a0}', '\u{2009}', '\u{202f}', '\'', '’'];

/// The character before the fraction; the other one divides thousands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::load) enum Decimal {
    Point,
    Comma,
}

impl FromStr for Decimal {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "point" | "." => Ok(Decimal::Point),
            "comma" | "," => Ok(Decimal::Comma),
            _ => Err(format!("{text:?}: write point or comma")),
        }
    }
}

impl Decimal {
    /// The one by which alone a text is a number.
    pub(in crate::load) fn shown_by(text: &str) -> Option<Self> {
        match (Decimal::Point.plain(text), Decimal::Comma.plain(text)) {
            (Some(_), None) => Some(Decimal::Point),
            (None, Some(_)) => Some(Decimal::Comma),
            (Some(_), Some(_)) | (None, None) => None,
        }
    }

    /// Returns whether a text is a number with either decimal separator.
    pub(in crate::load) fn is_number(text: &str) -> bool {
        let is_number = |decimal: Decimal| decimal.plain(text).is_some();
        text.contains(|c: char| c.is_ascii_digit()) && (is_number(Decimal::Point) || is_number(Decimal::Comma))
    }

    /// The number without groups and with a decimal point.
    fn plain(self, text: &str) -> Option<String> {
        let (decimal, thousands) = match self {
            Decimal::Point => ('.', ','),
            Decimal::Comma => (',', '.'),
        };
        let (sign, digits) = match text.strip_prefix(['-', '−']) {
            Some(digits) => ("-", digits),
            None => ("", text.strip_prefix('+').unwrap_or(text)),
        };
        let (whole, fraction) = digits.split_at(digits.find(decimal).unwrap_or(digits.len()));
        let groups: Vec<&str> = whole
            .split(|mark| mark == thousands || GROUP_MARKS.contains(&mark))
            .collect();
        let (first, others) = groups.split_first()?;
        let is_three_digits = |group: &&str| group.len() == 3 && group.bytes().all(|byte| byte.is_ascii_digit());
        let is_grouped =
            (1..=3).contains(&first.len()) && !first.starts_with('0') && others.iter().all(is_three_digits);
        let plain = format!("{sign}{}{}", groups.concat(), fraction.replacen(decimal, ".", 1));
        ((others.is_empty() || is_grouped) && plain.parse::<f64>().is_ok()).then_some(plain)
    }
}

/// None where the text needs no rewriting, or is no number at all.
pub(super) fn plain_float(text: &str, notation: &Notation) -> Result<Option<String>, String> {
    plain(text, notation.decimal, notation.may_group_by_points)
}

/// As [`plain_float`]; `36.0` is an integer, as pandas writes one in a column with gaps.
pub(super) fn plain_integer(text: &str, notation: &Notation) -> Result<Option<String>, String> {
    let without_zeros = |plain: String| match plain.split_once('.') {
        Some((whole, fraction)) if fraction.bytes().all(|digit| digit == b'0') => whole.to_owned(),
        Some(_) | None => plain,
    };
    Ok(plain(text, notation.decimal, true)?.map(without_zeros))
}

fn plain(text: &str, decimal: Option<Decimal>, may_group_by_points: bool) -> Result<Option<String>, String> {
    const ADVICE: &str = "use --decimal comma or --decimal point";
    let is_by_point = decimal.map_or(!may_group_by_points, |decimal| decimal == Decimal::Point);
    let is_plain = |byte: u8| byte.is_ascii_digit() || byte == b'-';
    if text.bytes().all(is_plain) {
        return Ok(None);
    }
    if is_by_point && text.bytes().all(|byte| is_plain(byte) || byte == b'.') {
        return Ok(Some(text.to_owned()));
    }
    match (decimal, Decimal::Point.plain(text), Decimal::Comma.plain(text)) {
        (_, None, None) => Ok(None),
        (None, Some(one), Some(other)) if one != other && (text.contains(',') || may_group_by_points) => {
            Err(format!("{text:?} may be {one} or {other}: {ADVICE}"))
        }
        (None | Some(Decimal::Point), Some(plain), _) | (Some(Decimal::Comma), _, Some(plain)) => Ok(Some(plain)),
        (None, None, Some(_)) => Err(format!(
            "{text:?} is a number only with decimal commas: use --decimal comma"
        )),
        (Some(Decimal::Point), None, Some(_)) => {
            Err(format!("{text:?} is not a valid number in a file with decimal points"))
        }
        (Some(Decimal::Comma), Some(_), None) => {
            Err(format!("{text:?} is not a valid number in a file with decimal commas"))
        }
    }
}
