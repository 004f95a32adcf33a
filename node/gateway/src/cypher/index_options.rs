//! Checks and applies the value behind `OPTIONS` of an index or a constraint.

use kotoba_cypher::{Cell, Command, ErrorKind, parse_duration};
use kotoba_graph::limits::shortened;
use kotoba_graph::schema::Kind;
use kotoba_graph::value::Value;

use super::{Failure, code};

/// Neo4j divides the space of a point index by these settings. They change no result.
const POINT_SYSTEMS: [&str; 4] = ["cartesian", "cartesian-3d", "wgs-84", "wgs-84-3d"];
const SECONDS_OF_A_DAY: i128 = 86_400;
const MAX_EXPIRY_DAYS: i128 = 100_000;

/// Returns the command with its options applied. An option without an effect is refused, unless Neo4j accepts it.
pub(super) fn configure(mut command: Command, options: Option<Cell>) -> Result<Command, Failure> {
    let Some(Value::Map(options)) = options.and_then(Cell::into_value) else {
        return Err(invalid("OPTIONS must be a map"));
    };
    let has_one_property = matches!(&command, Command::Create { definition, .. } if definition.properties.len() == 1);
    // A lookup index has no kind.
    let mut kind = match &mut command {
        Command::Create { definition, .. } => Some(&mut definition.kind),
        _ => None,
    };
    for (name, value) in options {
        match (name.to_lowercase().as_str(), value) {
            ("indexconfig", Value::Map(config)) => {
                for (name, value) in config {
                    apply_setting(kind.as_deref_mut(), &name, &value)?;
                }
            }
            ("indexconfig", _) => return Err(invalid("the option indexConfig must be a map")),
            ("expireafter", after) => match kind.as_deref_mut() {
                Some(kind @ Kind::Range) if has_one_property => {
                    let after_ms = milliseconds_of(after)?;
                    *kind = Kind::Expiring { after_ms };
                }
                _ => {
                    return Err(invalid(
                        "only a range index on one property can have the option expireAfter",
                    ));
                }
            },
            ("indexprovider", provider) => check_provider(kind.as_deref(), &provider)?,
            _ => {
                let name = shortened(&name);
                let message = format!(
                    "there is no option {name:?}: OPTIONS takes only indexConfig, indexProvider and expireAfter"
                );
                // Programs know the other code from vector and full-text indexes.
                let is_search = matches!(kind, Some(Kind::Search(_)));
                let code = if is_search {
                    code::INVALID_ARGUMENTS
                } else {
                    ErrorKind::Syntax.code()
                };
                return Err(Failure::new(code, message));
            }
        }
    }
    Ok(command)
}

/// Months and years are refused, because their lengths vary.
fn milliseconds_of(after: Value) -> Result<u64, Failure> {
    let after = match after {
        Value::String(text) => parse_duration(&text).ok(),
        other => Some(other),
    };
    let milliseconds = match after {
        Some(Value::Duration(after)) if after.months == 0 => {
            let seconds = i128::from(after.days) * SECONDS_OF_A_DAY + i128::from(after.seconds);
            let is_in_range = (0..=MAX_EXPIRY_DAYS * SECONDS_OF_A_DAY).contains(&seconds);
            is_in_range.then(|| seconds as u64 * 1_000 + u64::from(after.nanoseconds.div_ceil(1_000_000)))
        }
        _ => None,
    };
    milliseconds.ok_or_else(|| {
        invalid(&format!(
            "the option expireAfter must be a duration of 0 to {MAX_EXPIRY_DAYS} days without months or years, such as 'PT1H' or 'P30D'"
        ))
    })
}

fn apply_setting(kind: Option<&mut Kind>, name: &str, value: &Value) -> Result<(), Failure> {
    match kind {
        Some(Kind::Search(search)) => search.configure(name, value).map_err(|problem| invalid(&problem)),
        Some(Kind::Point) if is_bound_of_points(name) => Ok(()),
        _ => Err(invalid(&format!(
            "this kind of index or constraint has no setting {:?}: remove it from indexConfig",
            shortened(name)
        ))),
    }
}

fn is_bound_of_points(name: &str) -> bool {
    let name = name.to_lowercase();
    let bound = name.strip_prefix("spatial.").and_then(|rest| rest.rsplit_once('.'));
    bound.is_some_and(|(system, end)| POINT_SYSTEMS.contains(&system) && matches!(end, "min" | "max"))
}

/// A provider chooses among Neo4j's versions of one kind of index, so every version is accepted.
fn check_provider(kind: Option<&Kind>, provider: &Value) -> Result<(), Failure> {
    let example = match kind {
        Some(Kind::Search(_)) => return Ok(()),
        Some(Kind::Text | Kind::Substrings) => "text-2.0",
        Some(Kind::Point) => "point-1.0",
        Some(
            Kind::Range
            | Kind::Expiring { .. }
            | Kind::StrictlyExpiring { .. }
            | Kind::Unique
            | Kind::Key
            | Kind::Exists
            | Kind::Typed(_),
        ) => "range-1.0",
        None => "token-lookup-1.0",
    };
    let family = example.trim_end_matches(|character| character != '-');
    if matches!(provider, Value::String(name) if name.starts_with(family)) {
        return Ok(());
    }
    Err(invalid(&format!(
        "the option indexProvider does not fit this kind of index: use '{example}', or leave the option out"
    )))
}

fn invalid(message: &str) -> Failure {
    Failure::new(code::INVALID_ARGUMENTS, message)
}
