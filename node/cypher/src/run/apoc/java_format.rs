//! Java's format strings, for `apoc.text.format` and the message of `apoc.util.validate`.

use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::{failure, text_of};
use crate::datum::Datum;
use crate::error::{Result, quoted};
use crate::function::round_half_up;

/// A format can repeat a large parameter many times, so the result has this bound.
const MAX_BYTES: usize = 1 << 20;

/// The groups are the position of the parameter, the flags, the width, the precision and the conversion.
static SPECIFIER: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"%(?:([0-9]{1,3})\$)?([-0,+ (#<]*)([0-9]{1,3})?(?:\.([0-9]{1,3}))?([aAbBcCdeEfgGhHnosStTxX%])";
    Regex::new(pattern).expect("the pattern is valid")
});

/// A specifier that Java does not have, or that has no parameter, is left as it is.
pub fn formatted(format: &str, parameters: &[Datum], language: &str) -> Result<String> {
    let mut in_order = parameters.iter();
    let mut value = None;
    let mut message = String::new();
    let mut copied = 0;
    for specifier in SPECIFIER.captures_iter(format) {
        if message.len() > MAX_BYTES {
            return Err(failure("the formatted text is longer than 1 MiB"));
        }
        let place = specifier.get_match();
        message += &format[copied..place.start()];
        copied = place.end();
        if let "%" | "n" = &specifier[5] {
            message += if &specifier[5] == "n" { "\n" } else { "%" };
            continue;
        }
        if !specifier[2].contains('<') {
            value = match number(&specifier, 1) {
                Some(position) => position.checked_sub(1).and_then(|index| parameters.get(index)),
                None => in_order.next(),
            };
        }
        match value {
            Some(value) => message += &converted(&specifier, value, language)?,
            None => message += place.as_str(),
        }
    }
    Ok(message + &format[copied..])
}

fn number(specifier: &Captures, group: usize) -> Option<usize> {
    specifier.get(group)?.as_str().parse().ok()
}

fn converted(specifier: &Captures, value: &Datum, language: &str) -> Result<String> {
    let flags = &specifier[2];
    let precision = number(specifier, 4);
    let conversion = specifier[5].to_lowercase();
    let prefix = |prefix| if flags.contains('#') { prefix } else { "" };
    let mut text = match (conversion.as_str(), value) {
        ("b", _) => (!matches!(value, Datum::Null | Datum::Boolean(false))).to_string(),
        ("s", _) | (_, Datum::Null) => text_of(value).chars().take(precision.unwrap_or(usize::MAX)).collect(),
        ("x", Datum::Integer(integer)) => format!("{}{integer:x}", prefix("0x")),
        ("o", Datum::Integer(integer)) => format!("{}{integer:o}", prefix("0")),
        ("d", Datum::Integer(integer)) => decimal(&integer.to_string(), flags, language)?,
        ("e" | "f" | "g", Datum::Float(float)) if !float.is_finite() => text_of(value),
        ("e" | "f" | "g", Datum::Float(float)) => decimal(
            &float_digits(*float, &conversion, precision.unwrap_or(6)),
            flags,
            language,
        )?,
        _ => {
            let message = format!("the format {} cannot write {}", quoted(&specifier[0]), value.kind());
            return Err(failure(message));
        }
    };
    if conversion != specifier[5] {
        text = text.to_uppercase();
    }
    let missing = number(specifier, 3).unwrap_or(0).saturating_sub(text.chars().count());
    if flags.contains('-') {
        text += &" ".repeat(missing);
    } else if flags.contains('0') {
        let sign = usize::from(text.starts_with(['-', '+', ' ', '(']));
        text.insert_str(sign, &"0".repeat(missing));
    } else {
        text.insert_str(0, &" ".repeat(missing));
    }
    Ok(text)
}

fn float_digits(float: f64, conversion: &str, precision: usize) -> String {
    if conversion == "f" {
        return format!("{:.precision$}", round_half_up(float, precision));
    }
    let decimals = if conversion == "g" {
        precision.max(1) - 1
    } else {
        precision
    };
    // Java rounds the shortest digits of a float, and rounds a half away from zero.
    let shortest = format!("{float:e}");
    let (mantissa, exponent) = shortest.split_once('e').expect("the format has an exponent");
    let mut exponent: i64 = exponent.parse().expect("the exponent is a number");
    let mut mantissa = round_half_up(mantissa.parse().expect("the mantissa is a number"), decimals);
    if mantissa.abs() >= 10.0 {
        mantissa /= 10.0;
        exponent += 1;
    }
    if conversion == "g" && (-4..=decimals as i64).contains(&exponent) {
        return float_digits(float, "f", (decimals as i64 - exponent) as usize);
    }
    format!("{mantissa:.decimals$}e{exponent:+03}")
}

/// Adds the sign and the separators to the digits of a number.
fn decimal(plain: &str, flags: &str, language: &str) -> Result<String> {
    let mut digits = plain.trim_start_matches('-').to_owned();
    let (point, separator) = separators(language)?;
    let whole_digits = digits.bytes().take_while(u8::is_ascii_digit).count();
    digits = digits.replace('.', point);
    for group in (1..whole_digits.div_ceil(3)).filter(|_| flags.contains(',')) {
        digits.insert_str(whole_digits - 3 * group, separator);
    }
    Ok(if !plain.starts_with('-') {
        let sign = ["+", " "].into_iter().find(|sign| flags.contains(sign));
        format!("{}{digits}", sign.unwrap_or_default())
    } else if flags.contains('(') {
        format!("({digits})")
    } else {
        format!("-{digits}")
    })
}

const WITH_OWN_DIGITS: &str = "ar as bn ckb dz fa ks lrc mni mr my mzn ne ps sa sat sd";
/// All other languages write numbers as English does. So does a name with a country, such as `de-CH`, which APOC does not parse.
const SEPARATORS: [((&str, &str), &str); 6] = [
    (
        (",", "."),
        "ast az bs ca da de dsb el es eu fo fur fy gl hr hsb ia id is it jgo jv kkj kl km ku lb ln lo lu mgh mk mua nl nnh pt \
         rn ro rw seh sg sl sr su tr vi wo",
    ),
    (
        (",", "\u{a0}"),
        "af agq bas be bg br cs dua dyo eo et ewo ff fi hu hy ka kab kea kk ksf ksh ky lt lv nb nmg nn no os pl ru sah se shi \
         sk smn sq sv tg tk tt tzm uk uz yav zgh",
    ),
    ((".", "\u{a0}"), "dje khq mfe ses twq xh"),
    ((",", "\u{202f}"), "fr"),
    ((",", "’"), "wae"),
    ((".", "’"), "gsw rm"),
];

/// Returns the decimal point and the separator of thousands.
fn separators(language: &str) -> Result<(&'static str, &'static str)> {
    let language = language.to_lowercase();
    let is_among = |languages: &str| languages.split_whitespace().any(|listed| listed == language);
    if is_among(WITH_OWN_DIGITS) {
        let message = format!("numbers cannot be formatted in the language {}", quoted(&language));
        return Err(failure(message));
    }
    let listed = SEPARATORS.iter().find(|(_, languages)| is_among(languages));
    Ok(listed.map_or((".", ","), |(separators, _)| *separators))
}
