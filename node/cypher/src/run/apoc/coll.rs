//! `apoc.coll.*`.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use crate::datum::{Arithmetic, Datum, Kinds, Ordered, calculate};
use crate::error::Result;
use crate::function::coll::{distinct, flatten, sort};
use crate::function::{Arguments, NativeFunction};
use crate::run::Invocation;
use crate::run::native::Group;

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: &[("apoc.coll.elements", |call| Box::pin(elements(call)))],
};

const FUNCTIONS: &[NativeFunction] = &[
    NativeFunction::seeing_nulls("apoc.coll.combinations", combinations),
    NativeFunction::strict("apoc.coll.dropDuplicateNeighbors", |a| {
        let mut list = a.list(0).to_vec();
        list.dedup_by(|one, other| one.is_same_key(other));
        Ok(list.into())
    }),
    NativeFunction::seeing_nulls("apoc.coll.flatten", |a| {
        flatten(a, if a.is_true(1) { usize::MAX } else { 1 })
    }),
    NativeFunction::seeing_nulls("apoc.coll.frequencies", frequencies),
    NativeFunction::seeing_nulls("apoc.coll.indexOf", |a| {
        let position = a.list(0).iter().position(|element| element.is_same_key(a.get(1)));
        Ok(position.map_or(Datum::Integer(-1), Datum::of_count))
    }),
    NativeFunction::strict("apoc.coll.max", |a| Ok(extreme(a.list(0), Ordering::Greater))),
    NativeFunction::strict("apoc.coll.min", |a| Ok(extreme(a.list(0), Ordering::Less))),
    NativeFunction::seeing_nulls("apoc.coll.removeAll", remove_all),
    NativeFunction::strict("apoc.coll.runningTotal", running_total),
    NativeFunction::seeing_nulls("apoc.coll.sort", sort),
    NativeFunction::seeing_nulls("apoc.coll.sortMulti", sort_multi),
    NativeFunction::seeing_nulls("apoc.coll.sortText", super::collation::sort_text),
    NativeFunction::strict("apoc.coll.stdev", standard_deviation),
    NativeFunction::strict("apoc.coll.toSet", |a| Ok(distinct(a.list(0)).into())),
];

/// The outputs are ten groups of ten columns, and the number of elements. Each group has one type.
async fn elements(call: &Invocation<'_>) -> Result<()> {
    const COLUMNS: usize = 10;
    let count = |position: usize| usize::try_from(call.arguments[position].as_integer()?).ok();
    let list = call.arguments[0].as_list().unwrap_or_default().iter();
    let limit = count(1).unwrap_or(COLUMNS).min(COLUMNS);
    let chosen = Vec::from_iter(list.skip(count(2).unwrap_or(0)).take(limit));
    let mut row = Vec::new();
    for (position, output) in call.builtin.outputs[..COLUMNS * COLUMNS].iter().enumerate() {
        let element = chosen.get(position % COLUMNS).copied().unwrap_or(&Datum::Null);
        row.push(match output.type_name.as_str() {
            "INTEGER" => element.as_truncated_integer().map(Datum::Integer).unwrap_or_default(),
            "FLOAT" => element.as_float().map(Datum::Float).unwrap_or_default(),
            "MAP" if element.is_entity() => Datum::Null,
            _ if element.kind().meets(output.kinds) => element.clone(),
            _ => Datum::Null,
        });
    }
    row.push(Datum::of_count(chosen.len()));
    call.give(row).await
}

/// The selections of one size are ordered by their last element, then by the one before it, and so on.
fn combinations(arguments: &Arguments) -> Result<Datum> {
    let list = arguments.list(0);
    let least = usize::try_from(arguments.integer(1)).unwrap_or(0);
    let most = usize::try_from(arguments.integer(2)).unwrap_or(least);
    let mut selections = Vec::new();
    let mut bytes = 0;
    for size in (least..=most).take_while(|_| least > 0 && most <= list.len()) {
        let mut positions = Vec::from_iter(0..size);
        loop {
            let selection = Datum::from_iter(positions.iter().map(|position| list[*position].clone()));
            bytes += selection.size();
            arguments.meter.check(bytes)?;
            selections.push(selection);
            let can_advance = |at: &usize| positions[*at] + 1 < positions.get(at + 1).copied().unwrap_or(list.len());
            let Some(advanced) = (0..size).find(can_advance) else {
                break;
            };
            positions[advanced] += 1;
            positions.splice(..advanced, 0..advanced);
        }
    }
    Ok(selections.into())
}

fn frequencies(arguments: &Arguments) -> Result<Datum> {
    let mut counts = BTreeMap::<Ordered, usize>::new();
    for value in arguments.list(0) {
        *counts.entry(Ordered(value.clone())).or_default() += 1;
    }
    let entry = |item: Datum| {
        let count = Datum::of_count(counts[&Ordered(item.clone())]);
        Datum::map_of([("item", item), ("count", count)])
    };
    arguments.meter.check(counts.len() * entry_bytes())?;
    Ok(distinct(arguments.list(0)).into_iter().map(entry).collect())
}

fn entry_bytes() -> usize {
    Datum::map_of([("item", Datum::Null), ("count", Datum::Null)]).converted_bytes()
}

fn extreme(list: &[Datum], wanted: Ordering) -> Datum {
    let values = list.iter().filter(|value| !value.is_null());
    let best = values.reduce(|best, value| if value.ordered(best) == wanted { value } else { best });
    best.cloned().unwrap_or_default()
}

fn remove_all(arguments: &Arguments) -> Result<Datum> {
    let Some(list) = arguments.get(0).as_list() else {
        return Ok(Datum::Null);
    };
    let removed = BTreeSet::from_iter(arguments.list(1).iter().cloned().map(Ordered));
    let stays = |value: &&Datum| !removed.contains(&Ordered((*value).clone()));
    Ok(list.iter().filter(stays).cloned().collect())
}

fn running_total(arguments: &Arguments) -> Result<Datum> {
    let mut total = Datum::Integer(0);
    let mut totals = Vec::new();
    for value in arguments.list(0) {
        if value.as_float().is_none() {
            return Err(value.mismatch("apoc.coll.runningTotal()", Kinds::NUMBER));
        }
        total = calculate(Arithmetic::Add, &total, value)?;
        totals.push(total.clone());
    }
    Ok(if totals.is_empty() { Datum::Null } else { totals.into() })
}

fn standard_deviation(arguments: &Arguments) -> Result<Datum> {
    let number = |value: &Datum| {
        value
            .as_float()
            .ok_or_else(|| value.mismatch("apoc.coll.stdev()", Kinds::NUMBER))
    };
    let numbers = arguments.list(0).iter().map(number).collect::<Result<Vec<_>>>()?;
    if numbers.is_empty() {
        return Ok(Datum::Null);
    }
    let mean = numbers.iter().sum::<f64>() / numbers.len() as f64;
    let squares: f64 = numbers.iter().map(|number| (number - mean).powi(2)).sum();
    let degrees_of_freedom = (numbers.len() - usize::from(arguments.is_true(1))).max(1);
    let deviation = (squares / degrees_of_freedom as f64).sqrt();
    let whole = deviation as i64;
    Ok(if whole as f64 == deviation {
        Datum::Integer(whole)
    } else {
        Datum::Float(deviation)
    })
}

fn sort_multi(arguments: &Arguments) -> Result<Datum> {
    let keys = arguments.list(1).iter().filter_map(Datum::as_str);
    let keys = Vec::from_iter(keys.map(|key| key.strip_prefix('^').map_or((key, false), |name| (name, true))));
    let compare = |one: &Datum, other: &Datum| {
        let by_key = keys.iter().map(|(key, ascends)| {
            let values = [one, other].map(|map| map.as_entries().get(key).filter(|value| !value.is_null()));
            let ordering = match values {
                [Some(one), Some(other)] => one.ordered(other),
                [one, other] => one.is_some().cmp(&other.is_some()),
            };
            if *ascends { ordering } else { ordering.reverse() }
        });
        by_key.fold(Ordering::Equal, Ordering::then)
    };
    let mut list = arguments.list(0).to_vec();
    list.sort_by(compare);
    let limit = usize::try_from(arguments.integer(2)).unwrap_or(usize::MAX);
    let skip = usize::try_from(arguments.integer(3)).unwrap_or(0);
    Ok(list.into_iter().skip(skip).take(limit).collect())
}
