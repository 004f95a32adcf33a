//! Decides the conditions of filters, such as `[?(@.price < 10)]`.

use std::borrow::Cow;
use std::cmp::Ordering;

use jsonpath_rust::parser::model::{
    Comparable, Comparison, Filter, FilterAtom, FnArg, Literal, SingularQuery, SingularQuerySegment, Test, TestFunction,
};

use super::Options;
use super::notation::MALFORMED;
use super::walk::{BYTES_PER_UNIT, Result, Stop, Walk, element};
use crate::datum::Datum;
use crate::function::Searcher;
use crate::run::apoc::json_document::{Document, Documents};
use crate::run::apoc::text_of;

/// Parsing so many bytes of a list is one unit of work.
const PARSED_BYTES_PER_UNIT: usize = 4;

/// A side of a comparison. It is none if a path selects nothing and errors are not suppressed.
type Operand<'d> = Option<Cow<'d, Document>>;

impl Walk<'_> {
    /// Returns true if a filter's condition holds for a value.
    pub fn holds(&self, filter: &Filter, current: &Document, options: Options) -> Result<bool> {
        self.work(1)?;
        let condition = Condition {
            walk: self,
            current,
            options,
        };
        match filter {
            Filter::Or(parts) | Filter::And(parts) => {
                let decisive = matches!(filter, Filter::Or(_));
                for part in parts {
                    if self.holds(part, current, options)? == decisive {
                        return Ok(decisive);
                    }
                }
                Ok(!decisive)
            }
            Filter::Atom(FilterAtom::Filter { expr, not }) => Ok(self.holds(expr, current, options)? != *not),
            Filter::Atom(FilterAtom::Test { expr, not }) => Ok(condition.test(expr)? != *not),
            Filter::Atom(FilterAtom::Comparison(comparison)) => condition.compare(comparison),
        }
    }
}

struct Condition<'a> {
    walk: &'a Walk<'a>,
    current: &'a Document,
    options: Options,
}

impl<'a> Condition<'a> {
    fn test(&self, test: &Test) -> Result<bool> {
        let Test::Function(function) = test else {
            let options = Options {
                requires_keys: true,
                ..Options::default()
            };
            return Ok(self.path(test, options)?.is_some());
        };
        match &**function {
            TestFunction::Match(text, FnArg::Literal(Literal::String(pattern))) => {
                match self.argument(text)?.as_deref() {
                    Some(Document::Array(elements)) => any(elements, |element| self.matches(Some(element), pattern)),
                    other => self.matches(other, pattern),
                }
            }
            TestFunction::Search(FnArg::Literal(Literal::String(name)), FnArg::Test(operands))
                if let Test::Function(operands) = &**operands
                    && let TestFunction::Custom(_, operands) = &**operands
                    && let [left, right] = &operands[..] =>
            {
                self.word_operator(name, left, right)
            }
            _ => Err(Stop::Refused(MALFORMED)),
        }
    }

    /// Returns what a path selects, as an array if it can select several values.
    fn path(&self, test: &Test, options: Options) -> Result<Option<Document>> {
        let (segments, start) = match test {
            Test::RelQuery(segments) => (segments, self.current),
            Test::AbsQuery(query) => (&query.segments, self.walk.root),
            Test::Function(_) => return Err(Stop::Refused("length() can only be compared")),
        };
        match self.walk.select(segments, start, options, false) {
            Ok(mut found) if segments.iter().all(|segment| super::is_definite(segment, false)) => Ok(found.pop()),
            Ok(found) => Ok(Some(Document::Array(found))),
            Err(Stop::Missing) => Ok(None),
            Err(other) => Err(other),
        }
    }

    fn argument(&self, argument: &FnArg) -> Result<Operand<'a>> {
        match argument {
            FnArg::Literal(literal) => Ok(Some(of_literal(literal))),
            FnArg::Test(test) => Ok(self.or_null(self.path(test, self.options)?.map(Cow::Owned))),
            FnArg::Filter(_) => Err(Stop::Refused(MALFORMED)),
        }
    }

    fn or_null(&self, operand: Operand<'a>) -> Operand<'a> {
        operand.or(self
            .options
            .suppresses_errors
            .then_some(Cow::Owned(Document::Scalar(Datum::Null))))
    }

    fn operand(&self, comparable: &Comparable) -> Result<Operand<'a>> {
        let (steps, start) = match comparable {
            Comparable::Literal(literal) => return Ok(Some(of_literal(literal))),
            Comparable::Function(TestFunction::Length(argument)) => {
                let length = |value: Cow<Document>| value.length().map(Datum::of_count).unwrap_or_default();
                return Ok(self
                    .argument(argument)?
                    .map(|value| Cow::Owned(Document::Scalar(length(value)))));
            }
            Comparable::Function(_) => return Err(Stop::Refused(MALFORMED)),
            Comparable::SingularQuery(SingularQuery::Current(steps)) => (steps, self.current),
            Comparable::SingularQuery(SingularQuery::Root(steps)) => (steps, self.walk.root),
        };
        self.walk.work(steps.len())?;
        let mut value = start;
        for (position, step) in steps.iter().enumerate() {
            let child = match step {
                SingularQuerySegment::Name(key) => self.walk.get(value, key)?,
                SingularQuerySegment::Index(position) => element(value, *position),
            };
            let is_last_key = position + 1 == steps.len()
                && matches!((step, value), (SingularQuerySegment::Name(_), Document::Object(_)));
            match child {
                Some(child) => value = child,
                None if is_last_key && self.options.gives_null_for_last_key => {
                    return Ok(Some(of_literal(&Literal::Null)));
                }
                None => return Ok(self.or_null(None)),
            }
        }
        Ok(Some(Cow::Borrowed(value)))
    }

    fn compare(&self, comparison: &Comparison) -> Result<bool> {
        let (left, right) = comparison.vals();
        let (Some(left), Some(right)) = (self.operand(left)?, self.operand(right)?) else {
            return Ok(matches!(comparison, Comparison::Ne(..)));
        };
        self.walk.work((left.bytes() + right.bytes()) / BYTES_PER_UNIT)?;
        let holds = |wanted: fn(Ordering) -> bool| order(&left, &right).is_some_and(wanted);
        Ok(match comparison {
            Comparison::Eq(..) => self.equals(&left, &right)?,
            Comparison::Ne(..) => !self.equals(&left, &right)?,
            Comparison::Gt(..) => holds(Ordering::is_gt),
            Comparison::Gte(..) => holds(Ordering::is_ge),
            Comparison::Lt(..) => holds(Ordering::is_lt),
            Comparison::Lte(..) => holds(Ordering::is_le),
        })
    }

    /// Returns true if two operands are equal. As in Jayway's library, a number equals a string that spells it.
    fn equals(&self, left: &Document, right: &Document) -> Result<bool> {
        if let (Document::Scalar(left), Document::Scalar(right)) = (left, right) {
            match (left.as_float(), left.as_str(), right.as_float(), right.as_str()) {
                (Some(number), _, _, Some(text)) => return Ok(text.parse() == Ok(number)),
                (_, Some(text), Some(_), _) => return Ok(text == text_of(right)),
                _ => {}
            }
        }
        self.is_same(left, right)
    }

    fn is_same(&self, left: &Document, right: &Document) -> Result<bool> {
        self.walk.work(1)?;
        match (left, right) {
            (Document::Scalar(Datum::Null), Document::Scalar(Datum::Null)) => Ok(true),
            (Document::Scalar(Datum::Boolean(one)), Document::Scalar(Datum::Boolean(other))) => Ok(one == other),
            _ if left.length() != right.length() => Ok(false),
            (Document::Array(one), Document::Array(other)) => Ok(!any(one.iter().zip(other), |(one, other)| {
                Ok(!self.is_same(one, other)?)
            })?),
            (Document::Object(entries), Document::Object(_)) => {
                let differs = |(key, one): &(String, Document)| match self.walk.get(right, key)? {
                    Some(other) => Ok(!self.is_same(one, other)?),
                    None => Ok(true),
                };
                Ok(!any(entries, differs)?)
            }
            _ => Ok(order(left, right) == Some(Ordering::Equal)),
        }
    }

    /// Decides an operator such as `in` or `contains`. Only `nin` holds for operands that are missing or of the wrong kind.
    fn word_operator(&self, name: &str, left: &FnArg, right: &FnArg) -> Result<bool> {
        let right = match right {
            // A list of literals arrives as its text.
            FnArg::Literal(Literal::String(list)) if !matches!(name, "contains" | "size" | "empty") => {
                self.walk.work(list.len() / PARSED_BYTES_PER_UNIT)?;
                Documents::new(list).read(self.walk.meter)?.map(Cow::Owned)
            }
            other => self.argument(other)?,
        };
        let (Some(left), Some(right)) = (self.argument(left)?, right) else {
            return Ok(name == "nin");
        };
        self.walk.work(left.bytes() / BYTES_PER_UNIT)?;
        Ok(match (name, &*left, &*right) {
            ("in", value, Document::Array(list)) | ("contains", Document::Array(list), value) => {
                self.has(list, value)?
            }
            ("nin", value, Document::Array(list)) => !self.has(list, value)?,
            ("anyof" | "noneof", Document::Array(values), Document::Array(list)) => {
                any(values, |value| self.has(list, value))? == (name == "anyof")
            }
            ("subsetof", Document::Array(values), Document::Array(list)) => {
                !any(values, |value| Ok(!self.has(list, value)?))?
            }
            ("contains", Document::Scalar(Datum::String(text)), Document::Scalar(Datum::String(part))) => {
                text.contains(&**part)
            }
            ("size", value, Document::Scalar(size)) => {
                size_of_value(value).is_some_and(|own| Some(own as f64) == size.as_float().map(f64::trunc))
            }
            ("empty", value, Document::Scalar(Datum::Boolean(is_empty))) => {
                size_of_value(value).is_some_and(|size| (size == 0) == *is_empty)
            }
            _ => name == "nin",
        })
    }

    fn has(&self, list: &[Document], value: &Document) -> Result<bool> {
        self.walk.work(1 + list.len() * (value.bytes() / BYTES_PER_UNIT))?;
        any(list, |element| self.equals(value, element))
    }

    /// Decides `=~`. A value that is no string, number or boolean counts as the empty string.
    fn matches(&self, value: Option<&Document>, pattern: &str) -> Result<bool> {
        let text = match value {
            Some(Document::Scalar(scalar)) if !scalar.is_null() => text_of(scalar),
            _ => String::new(),
        };
        let (searcher, units) = Searcher::with_cost(&format!(r"\A{pattern}\z"), &text)?;
        self.walk.work(units)?;
        Ok(searcher.matches(&text).next().transpose()?.is_some())
    }
}

fn any<T>(items: impl IntoIterator<Item = T>, holds: impl Fn(T) -> Result<bool>) -> Result<bool> {
    for item in items {
        if holds(item)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the number of elements of an array, or the length of a string as Java counts it.
fn size_of_value(value: &Document) -> Option<usize> {
    match value {
        Document::Scalar(scalar) => scalar.as_str().map(|text| text.encode_utf16().count()),
        Document::Array(elements) => Some(elements.len()),
        Document::Object(_) => None,
    }
}

fn of_literal(literal: &Literal) -> Cow<'static, Document> {
    Cow::Owned(Document::Scalar(match literal {
        Literal::Int(integer) => Datum::Integer(*integer),
        Literal::Float(float) => Datum::Float(*float),
        Literal::String(text) => text.as_str().into(),
        Literal::Bool(flag) => Datum::Boolean(*flag),
        Literal::Null => Datum::Null,
    }))
}

/// Only two numbers or two strings have an order.
fn order(left: &Document, right: &Document) -> Option<Ordering> {
    let (Document::Scalar(left), Document::Scalar(right)) = (left, right) else {
        return None;
    };
    match (left, right) {
        (Datum::Integer(one), Datum::Integer(other)) => Some(one.cmp(other)),
        (Datum::String(one), Datum::String(other)) => Some(one.encode_utf16().cmp(other.encode_utf16())),
        _ => left.as_float()?.partial_cmp(&right.as_float()?),
    }
}
