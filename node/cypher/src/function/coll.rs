//! The functions `coll.*`. APOC's functions of the same names share their code.

use std::collections::BTreeSet;

use super::{Arguments, Function};
use crate::datum::{Datum, Kinds, Ordered};
use crate::error::{ErrorKind, Result};

const LIST: Kinds = Kinds::LIST;

pub(super) const FUNCTIONS: &[Function] = &[
    Function::new("coll.distinct", &[LIST], LIST, |a| Ok(distinct(a.list(0)).into())),
    Function::new("coll.flatten", &[LIST, Kinds::INTEGER], LIST, |a| {
        flatten(a, if a.values.len() > 1 { a.count(1)? } else { 1 })
    })
    .requiring(1),
    Function::new("coll.indexOf", &[LIST, Kinds::ANY], Kinds::INTEGER, |a| {
        let position = a
            .list(0)
            .iter()
            .position(|element| element.same(a.get(1)) == Some(true));
        Ok(position.map_or(Datum::Integer(-1), Datum::of_count))
    }),
    Function {
        strict_arguments: 2,
        ..Function::new("coll.insert", &[LIST, Kinds::INTEGER, Kinds::ANY], LIST, |a| {
            splice(a, 0)
        })
    },
    // Among equal elements, `max_by` takes the last one.
    Function::new("coll.max", &[LIST], Kinds::ANY, |a| {
        Ok(a.list(0)
            .iter()
            .rev()
            .cloned()
            .max_by(Datum::ordered)
            .unwrap_or_default())
    }),
    Function::new("coll.min", &[LIST], Kinds::ANY, |a| {
        Ok(a.list(0).iter().cloned().min_by(Datum::ordered).unwrap_or_default())
    }),
    Function::new("coll.remove", &[LIST, Kinds::INTEGER], LIST, |a| splice(a, 1)),
    Function::new("coll.sort", &[LIST], LIST, sort),
];

pub fn distinct(list: &[Datum]) -> Vec<Datum> {
    let mut seen = BTreeSet::new();
    let is_new = |value: &&Datum| seen.insert(Ordered((*value).clone()));
    list.iter().filter(is_new).cloned().collect()
}

pub fn sort(arguments: &Arguments) -> Result<Datum> {
    let mut list = arguments.list(0).to_vec();
    list.sort_by(Datum::ordered);
    Ok(list.into())
}

pub fn flatten(arguments: &Arguments, levels: usize) -> Result<Datum> {
    arguments.meter.check(arguments.get(0).size())?;
    let mut flat = Vec::new();
    flatten_into(arguments.list(0), levels, &mut flat);
    Ok(flat.into())
}

fn flatten_into(list: &[Datum], levels: usize, flat: &mut Vec<Datum>) {
    for element in list {
        match element.as_list().filter(|_| levels > 0) {
            Some(inner) => flatten_into(inner, levels - 1, flat),
            None => flat.push(element.clone()),
        }
    }
}

/// Replaces so many elements at a position by the arguments after that position.
fn splice(arguments: &Arguments, removed: usize) -> Result<Datum> {
    let list = arguments.list(0);
    let position = arguments.count(1)?;
    let rest = list.get(position + removed..).ok_or_else(|| {
        ErrorKind::Argument.error(format!(
            "NumberOutOfRange: a list of size {} has no position {position}",
            list.len()
        ))
    })?;
    Ok([&list[..position], &arguments.values[2..], rest].concat().into())
}
