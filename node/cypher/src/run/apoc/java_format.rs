//! Java's format strings, for `apoc.text.format` and the message of `apoc.util.validate`.

use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::failure;
use crate::datum::Datum;
use crate::error::Result;
use crate::function::round_half_up;

/// A format can repeat a large parameter many times, so the result has this bound.
const MAX_BYTES: usize = 1 << 20;

/// The groups are the position of the parameter, the flags, the width, the precision and the conversion.
static SPECIFIER: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"%(?:([0-9]{1,3})\$)?([-0,]*)([0-9]{1,3})?(?:\.([0-9]{1,3}))?([a-zA-Z%])";
    Regex::new(pattern).expect("the pattern is valid")
});

/// A specifier that is not supported, or has no suitable parameter, is left as it is.
pub fn formatted(format: &str, parameters: &[Datum]) -> Result<String> {
    let mut in_order = parameters.iter();
    let mut message = String::new();
    let mut copied = 0;
    for specifier in SPECIFIER.captures_iter(format) {
        if message.len() > MAX_BYTES {
            return Err(failure("the formatted text is longer than 1 MiB"));
        }
        let replacement = match (&specifier[5], number(&specifier, 1)) {
            ("%", _) => Some("%".to_owned()),
            ("n", _) => Some("\n".to_owned()),
            (_, None) => in_order.next().and_then(|value| converted(&specifier, value)),
            (_, Some(position)) => {
                let value = position.checked_sub(1).and_then(|index| parameters.get(index));
                value.and_then(|value| converted(&specifier, value))
            }
        };
        let place = specifier.get(0).expect("group 0 is the whole match");
        message += &format[copied..place.start()];
        message += replacement.as_deref().unwrap_or(place.as_str());
        copied = place.end();
    }
    Ok(message + &format[copied..])
}

fn number(specifier: &Captures, group: usize) -> Option<usize> {
    specifier.get(group)?.as_str().parse().ok()
}

fn converted(specifier: &Captures, value: &Datum) -> Option<String> {
    let flags = &specifier[2];
    let precision = number(specifier, 4);
    let conversion = &specifier[5];
    let mut text = match (conversion, value) {
        ("b" | "B", _) => (!matches!(value, Datum::Null | Datum::Boolean(false))).to_string(),
        ("s" | "S", _) | (_, Datum::Null) => java_text(value).chars().take(precision.unwrap_or(usize::MAX)).collect(),
        ("d", Datum::Integer(integer)) => integer.to_string(),
        ("x" | "X", Datum::Integer(integer)) => format!("{integer:x}"),
        ("f", Datum::Float(float)) if float.is_finite() => {
            let digits = precision.unwrap_or(6);
            format!("{:.digits$}", round_half_up(*float, digits))
        }
        _ => return None,
    };
    if matches!(conversion, "B" | "S" | "X") {
        text = text.to_uppercase();
    }
    let sign = usize::from(text.starts_with('-'));
    if flags.contains(',') {
        let whole_digits = text.bytes().skip(sign).take_while(u8::is_ascii_digit).count();
        for group in 1..whole_digits.div_ceil(3) {
            text.insert(sign + whole_digits - 3 * group, ',');
        }
    }
    let missing = number(specifier, 3).unwrap_or(0).saturating_sub(text.chars().count());
    if flags.contains('-') {
        text += &" ".repeat(missing);
    } else if flags.contains('0') {
        text.insert_str(sign, &"0".repeat(missing));
    } else {
        text.insert_str(0, &" ".repeat(missing));
    }
    Some(text)
}

fn java_text(value: &Datum) -> String {
    match value {
        Datum::List(list) => format!("[{}]", Vec::from_iter(list.iter().map(java_text)).join(", ")),
        Datum::Map(map) => {
            let entries = map.iter().map(|(key, value)| format!("{key}={}", java_text(value)));
            format!("{{{}}}", Vec::from_iter(entries).join(", "))
        }
        Datum::Node(id) => format!("Node[{}]", id.to_signed_short()),
        Datum::Edge(edge) => format!("Relationship[{}]", edge.id.to_signed_short()),
        other => other.to_text().unwrap_or_else(|| other.kind().to_string()),
    }
}
