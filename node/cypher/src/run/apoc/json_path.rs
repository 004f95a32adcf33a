//! The part of JSONPath that APOC's functions support here: keys, positions and wildcards.

use super::failure;
use crate::datum::Datum;
use crate::error::{Result, quoted};

const MAX_STEPS: usize = 128;

#[derive(Default)]
struct Options {
    always_returns_list: bool,
    /// A map without the last key of the path gives null instead of nothing.
    gives_null_for_last_key: bool,
    /// A path that selects nothing gives null instead of an error.
    suppresses_errors: bool,
    /// A map that lacks a key of the path is an error, also after a wildcard.
    requires_keys: bool,
}

impl Options {
    fn of(names: &Datum) -> Result<Self> {
        let mut options = Options {
            gives_null_for_last_key: names.is_null(),
            suppresses_errors: names.is_null(),
            ..Options::default()
        };
        for name in names.as_elements() {
            match name.as_str() {
                Some("ALWAYS_RETURN_LIST") => options.always_returns_list = true,
                Some("DEFAULT_PATH_LEAF_TO_NULL") => options.gives_null_for_last_key = true,
                Some("REQUIRE_PROPERTIES") => options.requires_keys = true,
                Some("SUPPRESS_EXCEPTIONS") => options.suppresses_errors = true,
                _ => {
                    return Err(failure(
                        "pathOptions can have only ALWAYS_RETURN_LIST, DEFAULT_PATH_LEAF_TO_NULL, REQUIRE_PROPERTIES and \
                         SUPPRESS_EXCEPTIONS",
                    ));
                }
            }
        }
        Ok(options)
    }
}

/// Returns the value at a path. After a wildcard, the result is a list.
pub fn select(document: Datum, path: &str, options: &Datum) -> Result<Datum> {
    if path.is_empty() {
        return Ok(document);
    }
    let options = Options::of(options)?;
    let steps = path
        .trim_start_matches('$')
        .split(['.', '['])
        .filter(|step| !step.is_empty());
    let steps = Vec::from_iter(steps.map(|step| step.trim_end_matches(']')));
    if path.contains("..") || path.contains(['?', ':', ',']) || path.ends_with(')') || steps.len() > MAX_STEPS {
        let message = format!(
            "the path {} is not supported: use only keys, positions and [*]",
            quoted(path)
        );
        return Err(failure(message));
    }
    let mut found = vec![document];
    for (position, step) in steps.iter().enumerate() {
        let gives_null = options.gives_null_for_last_key && position + 1 == steps.len();
        let lacks_key = |value: &Datum| matches!(value, Datum::Map(_)) && children(value, step, gives_null).is_empty();
        if options.requires_keys && !options.suppresses_errors && *step != "*" && found.iter().any(lacks_key) {
            return Err(failure(format!("an object on the path {} lacks a key", quoted(path))));
        }
        found = found
            .iter()
            .flat_map(|value| children(value, step, gives_null))
            .collect();
    }
    if options.always_returns_list || steps.contains(&"*") {
        return Ok(found.into());
    }
    let value = found.pop().or(options.suppresses_errors.then_some(Datum::Null));
    value.ok_or_else(|| failure(format!("the document has nothing at the path {}", quoted(path))))
}

fn children(value: &Datum, step: &str, gives_null: bool) -> Vec<Datum> {
    match (value, step.parse::<isize>()) {
        (Datum::List(list), _) if step == "*" => list.to_vec(),
        (Datum::Map(map), _) if step == "*" => map.values().cloned().collect(),
        (Datum::List(list), Ok(position)) => {
            let origin = if position < 0 { list.len() } else { 0 };
            Vec::from_iter(origin.checked_add_signed(position).and_then(|at| list.get(at)).cloned())
        }
        (Datum::Map(map), _) => {
            let child = map.get(step.trim_matches(['\'', '"'])).cloned();
            Vec::from_iter(child.or(gives_null.then_some(Datum::Null)))
        }
        _ => Vec::new(),
    }
}
