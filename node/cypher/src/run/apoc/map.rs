//! `apoc.map.*`.

use std::collections::{BTreeMap, BTreeSet};

use super::options::Config;
use super::{failure, text_of};
use crate::datum::{Datum, Map, Ordered};
use crate::error::{Result, quoted};
use crate::function::{Arguments, NativeFunction};
use crate::run::native::Group;

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: &[],
};

/// The maps that these functions build nest at most so deeply.
const MAX_DEPTH: usize = 64;

const FUNCTIONS: &[NativeFunction] = &[
    NativeFunction::strict("apoc.map.flatten", |a| {
        let mut flat = Vec::new();
        flatten(a, a.map(0), "", &mut flat, &mut 0)?;
        Ok(Map::from_iter(flat).into())
    }),
    NativeFunction::seeing_nulls("apoc.map.fromLists", |a| {
        if a.list(0).len() != a.list(1).len() {
            return Err(failure("the lists of keys and of values must have the same length"));
        }
        if a.list(0).iter().any(Datum::is_null) {
            return Err(failure("a key cannot be null"));
        }
        let keys = a.list(0).iter().map(text_of);
        Ok(Map::from_iter(keys.zip(a.list(1).iter().cloned())).into())
    }),
    NativeFunction::seeing_nulls("apoc.map.fromPairs", |a| {
        let entry = |pair: &Datum| {
            let (key, rest) = pair.as_elements().split_first()?;
            Some((text_of(key), rest.first().cloned().unwrap_or_default()))
        };
        Ok(Map::from_iter(a.list(0).iter().filter_map(entry)).into())
    }),
    NativeFunction::seeing_nulls("apoc.map.get", |a| {
        match a.get(1).as_str().and_then(|key| a.map(0).get(key)) {
            None if a.get(0).is_null() || a.get(1).is_null() && a.get(2).is_null() => Ok(Datum::Null),
            Some(value) => Ok(value.clone()),
            None if a.get(2).is_null() && a.is_true(3) => {
                Err(failure(format!("the map has no key {}", quoted(a.text(1)))))
            }
            None => Ok(a.get(2).clone()),
        }
    }),
    NativeFunction::seeing_nulls("apoc.map.merge", |a| {
        let mut merged = a.map(0).clone();
        merged.extend(a.map(1).clone());
        Ok(merged.into())
    }),
    NativeFunction::strict("apoc.map.removeKeys", |a| {
        let keys = a.list(1).iter().filter_map(Datum::as_str).collect();
        let is_recursive = Config(a.map(2)).flag("recursive", false)?;
        a.meter
            .check(if is_recursive { a.get(0).converted_bytes() } else { 0 })?;
        Ok(without(a.get(0), &keys, is_recursive))
    }),
    NativeFunction::strict("apoc.map.unflatten", |a| {
        let delimiter = Some(a.text(1)).filter(|text| !text.is_empty()).unwrap_or(".");
        let parts: usize = a.map(0).keys().map(|key| key.split(delimiter).count()).sum();
        a.meter
            .check(parts * Datum::map_of([("", Datum::Null)]).converted_bytes())?;
        unflatten(
            a.map(0).iter().map(|(key, value)| (key.as_str(), value)).collect(),
            delimiter,
            1,
        )
    }),
    NativeFunction::strict("apoc.map.updateTree", |a| {
        let pairs = a.list(2).iter().filter_map(|pair| match pair.as_elements() {
            [value, Datum::Map(entries), ..] => Some((Ordered(value.clone()), &**entries)),
            _ => None,
        });
        update_tree(a, a.map(0), &pairs.collect(), 1, &mut 0)
    }),
];

fn check_depth(depth: usize) -> Result<()> {
    if depth > MAX_DEPTH {
        return Err(failure(format!("the result would nest deeper than {MAX_DEPTH} maps")));
    }
    Ok(())
}

fn unflatten(entries: Vec<(&str, &Datum)>, delimiter: &str, depth: usize) -> Result<Datum> {
    check_depth(depth)?;
    let (mut values, mut inner) = (BTreeMap::new(), BTreeMap::<_, Vec<_>>::new());
    for (key, value) in entries {
        match key.split_once(delimiter) {
            Some((first, rest)) => inner.entry(first).or_default().push((rest, value)),
            None => drop(values.insert(key.to_owned(), value.clone())),
        }
    }
    for (key, entries) in inner {
        if values
            .insert(key.to_owned(), unflatten(entries, delimiter, depth + 1)?)
            .is_some()
        {
            return Err(failure(format!(
                "the key {} has both a value and inner keys",
                quoted(key)
            )));
        }
    }
    Ok(Map::from_iter(values).into())
}

/// The added entries are updated too, so `bytes` counts the result as it grows.
fn update_tree(
    arguments: &Arguments,
    map: &Map,
    additions: &BTreeMap<Ordered, &Map>,
    depth: usize,
    bytes: &mut usize,
) -> Result<Datum> {
    check_depth(depth)?;
    let mut merged = map.clone();
    let value = map.get(arguments.text(1)).cloned().map(Ordered);
    if let Some(added) = value.and_then(|value| additions.get(&value)) {
        merged.extend((*added).clone());
    }
    let mut entries = Vec::new();
    for (key, value) in &merged {
        *bytes += size_of::<(String, Datum)>() + key.len() + size_of_val(value.as_elements());
        arguments.meter.check(*bytes)?;
        let mut update = |value: &Datum| match value {
            Datum::Map(inner) => update_tree(arguments, inner, additions, depth + 1, bytes),
            other => Ok(other.clone()),
        };
        let updated = match value.as_list() {
            Some(list) => list.iter().map(update).collect(),
            None => update(value),
        };
        entries.push((key.clone(), updated?));
    }
    Ok(Map::from_iter(entries).into())
}

/// The keys repeat their prefixes, so `bytes` counts them.
fn flatten(
    arguments: &Arguments,
    map: &Map,
    prefix: &str,
    flat: &mut Vec<(String, Datum)>,
    bytes: &mut usize,
) -> Result<()> {
    for (key, value) in map {
        *bytes += size_of::<(String, Datum)>() + prefix.len() + key.len();
        arguments.meter.check(*bytes)?;
        match value {
            Datum::Map(inner) => flatten(
                arguments,
                inner,
                &[prefix, key, arguments.get(1).as_str().unwrap_or(".")].concat(),
                flat,
                bytes,
            )?,
            _ => flat.push(([prefix, key].concat(), value.clone())),
        }
    }
    Ok(())
}

fn without(value: &Datum, keys: &BTreeSet<&str>, is_recursive: bool) -> Datum {
    let inner = |value: &Datum| {
        if !is_recursive {
            return Some(value.clone());
        }
        Some(without(value, keys, true)).filter(|rest| !matches!(rest, Datum::Map(map) if map.is_empty()))
    };
    match value {
        Datum::Map(map) => {
            let kept = map.iter().filter(|(key, _)| !keys.contains(key.as_str()));
            Map::from_iter(kept.filter_map(|(key, value)| Some((key.clone(), inner(value)?)))).into()
        }
        Datum::List(list) => list.iter().filter_map(inner).collect(),
        other => other.clone(),
    }
}
