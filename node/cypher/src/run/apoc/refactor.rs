//! `apoc.refactor.*`.

use super::failure;
use crate::datum::Datum;
use crate::error::Result;
use crate::function::coll::distinct;
use crate::function::{Arguments, NativeFunction, Searcher};
use crate::run::native::Group;

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: &[],
};

const FUNCTIONS: &[NativeFunction] = &[NativeFunction::strict("kotoba.mergeProperties", merge_properties)];

fn merge_properties(arguments: &Arguments) -> Result<Datum> {
    let mut merged = arguments.map(0).clone();
    for (key, second) in arguments.map(1) {
        let value = match (way_for(arguments.get(2), key)?.to_lowercase().as_str(), merged.get(key)) {
            ("overwrite" | "override", _) | ("discard" | "combine", None) => second.clone(),
            ("discard", Some(first)) => first.clone(),
            ("combine", Some(first)) => match &distinct(&[first.as_elements(), second.as_elements()].concat())[..] {
                [single] if !arguments.is_true(3) => single.clone(),
                several => several.to_vec().into(),
            },
            _ => return Err(failure("properties must be 'discard', 'overwrite' or 'combine'")),
        };
        merged.insert(key.clone(), value);
    }
    Ok(merged.into())
}

fn way_for<'a>(ways: &'a Datum, key: &str) -> Result<&'a str> {
    if let Some(way) = ways.as_entries().get(key).unwrap_or(ways).as_str() {
        return Ok(way);
    }
    for (pattern, way) in ways.as_entries() {
        if Searcher::for_text(&format!(r"\A(?:{pattern})\z"), key)?
            .matches(key)
            .next()
            .transpose()?
            .is_some()
        {
            return Ok(way.as_str().unwrap_or_default());
        }
    }
    Ok("overwrite")
}
