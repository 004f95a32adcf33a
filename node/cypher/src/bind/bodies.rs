//! The parsed bodies and defaults of the catalogue. Each text is parsed once, and its tree is never freed.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use crate::syntax::tree::{Expr, Query, Statement};
use crate::syntax::{parse, parse_expression};

type Parsed<T> = Mutex<BTreeMap<&'static str, &'static T>>;

pub fn query(text: &'static str) -> &'static Query {
    static PARSED: Parsed<Query> = Mutex::new(BTreeMap::new());
    parsed_once(&PARSED, text, || match parse(text) {
        Ok((Statement::Query(_, query), _)) => query,
        other => panic!("this body is not a query: {text}: {:?}", other.err()),
    })
}

pub fn expression(text: &'static str) -> &'static Expr {
    static PARSED: Parsed<Expr> = Mutex::new(BTreeMap::new());
    parsed_once(&PARSED, text, || {
        parse_expression(text).unwrap_or_else(|error| panic!("this body is not an expression: {text}: {error}"))
    })
}

fn parsed_once<T>(parsed: &Parsed<T>, text: &'static str, parse: impl FnOnce() -> T) -> &'static T {
    let mut parsed = parsed.lock().unwrap_or_else(PoisonError::into_inner);
    parsed.entry(text).or_insert_with(|| Box::leak(Box::new(parse())))
}
