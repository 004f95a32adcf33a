//! `IN`. A long list that is tested again and again gets a hash table.

use hashbrown::HashTable;

use super::Values;
use super::operator::{is_number, second_form};
use super::values::runs;
use crate::datum::{Datum, Identity, Shared, hash_of};
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::Expr;
use crate::run::context::{Context, lock};

const LEAST_ELEMENTS: usize = 16;
/// Building a table costs about as much as so many walks through its list.
const WALKS_BEFORE_TABLE: usize = 4;
const MAX_LISTS: usize = 8;
const BYTES_PER_ELEMENT: usize = 12;

/// The long lists that a statement has tested last.
#[derive(Default)]
pub struct TestedLists(Vec<TestedList>);

struct TestedList {
    list: Identity<Vec<Datum>>,
    walks: usize,
    table: Option<Table>,
}

struct Table {
    /// The positions of the distinct elements that are not null.
    positions: HashTable<u32>,
    has_null: bool,
    /// An element is a list or a map that contains null, so its comparison with another one may be unknown.
    has_nested_null: bool,
    _charge: Charge,
}

pub async fn test_all(context: &Context, expr: &Expr, operands: &[Values; 2]) -> Result<Values> {
    let [values, lists] = operands;
    let mut results = Vec::with_capacity(runs(operands));
    let mut tally = context.tally();
    for row in 0..runs(operands) {
        let (value, list) = (values.get(row), lists.get(row));
        let number = second_form(expr, value);
        let hashed = match list {
            Datum::List(list) if list.len() >= LEAST_ELEMENTS => {
                let mut tested = lock(&context.tested_lists);
                let table = tested.table_of(context, list);
                table.and_then(|table| table.test(list, value, number.as_ref()))
            }
            _ => None,
        };
        if tally.add(value.size() + if hashed.is_some() { 0 } else { list.size() }) {
            tally.pay().await;
        }
        results.push(hashed.unwrap_or_else(|| walk(value, number.as_ref(), list)).into());
    }
    tally.pay().await;
    Ok(Values::of(results))
}

/// `number` is a second form of the value.
fn walk(value: &Datum, number: Option<&Datum>, list: &Datum) -> Option<bool> {
    if list.is_null() {
        return None;
    }
    let mut total = Some(false);
    for element in list.as_elements() {
        match value.same(element) {
            Some(true) => return Some(true),
            Some(false) if is_number(number, element) => return Some(true),
            Some(false) => {}
            None => total = None,
        }
    }
    total
}

fn contains_null(value: &Datum) -> bool {
    match value {
        Datum::Null => true,
        Datum::List(list) => list.iter().any(contains_null),
        Datum::Map(map) => map.values().any(contains_null),
        _ => false,
    }
}

impl TestedLists {
    /// Counts a test of a list. Returns none while the list has no table, which is also so if memory is short.
    fn table_of(&mut self, context: &Context, list: &Shared<Vec<Datum>>) -> Option<&Table> {
        let position = self.0.iter().position(|tested| list.is(&tested.list));
        let position = position.unwrap_or_else(|| self.add(list));
        let tested = &mut self.0[position];
        tested.walks += 1;
        if tested.walks == WALKS_BEFORE_TABLE + 1 {
            tested.table = Table::of(context, list);
        }
        tested.table.as_ref()
    }

    /// A list without a table makes room first, so that the changing lists of one expression cannot displace that of another.
    fn add(&mut self, list: &Shared<Vec<Datum>>) -> usize {
        self.0.retain(|tested| !tested.list.is_dropped());
        if self.0.len() == MAX_LISTS {
            self.0
                .remove(self.0.iter().position(|tested| tested.table.is_none()).unwrap_or(0));
        }
        self.0.push(TestedList {
            list: list.identity(),
            walks: 0,
            table: None,
        });
        self.0.len() - 1
    }
}

impl Table {
    fn of(context: &Context, list: &[Datum]) -> Option<Self> {
        let count = u32::try_from(list.len())
            .ok()
            .filter(|_| context.meter.fullness() < 0.5)?;
        let mut charge = context.meter.open();
        charge.add(BYTES_PER_ELEMENT * list.len()).ok()?;
        let mut table = Table {
            positions: HashTable::with_capacity(list.len()),
            has_null: false,
            has_nested_null: false,
            _charge: charge,
        };
        for (position, element) in (0..count).zip(list) {
            if element.is_null() {
                table.has_null = true;
            } else if contains_null(element) {
                table.has_nested_null = true;
            } else {
                let is_same = |other: &u32| element.is_same_key(&list[*other as usize]);
                let rehash = |other: &u32| hash_of([&list[*other as usize]]);
                table
                    .positions
                    .entry(hash_of([element]), is_same, rehash)
                    .or_insert(position);
            }
        }
        Some(table)
    }

    /// Returns the result of `IN`, or none if only a walk can tell it.
    fn test(&self, list: &[Datum], value: &Datum, number: Option<&Datum>) -> Option<Option<bool>> {
        let has = |value: &Datum| {
            let is_same = |position: &u32| value.same(&list[*position as usize]) == Some(true);
            self.positions.find(hash_of([value]), is_same).is_some()
        };
        if has(value) || number.is_some_and(has) {
            return Some(Some(true));
        }
        if self.has_null || value.is_null() {
            return Some(None);
        }
        let is_nested = matches!(value, Datum::List(_) | Datum::Map(_));
        let may_be_unknown = is_nested && (self.has_nested_null || contains_null(value));
        (!may_be_unknown).then_some(Some(false))
    }
}
