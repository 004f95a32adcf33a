//! The names of types, as in `IS :: LIST<INTEGER NOT NULL>`.

use kotoba_graph::value::CoordinateType;

use super::Parser;
use crate::datum::{BaseType, ValueType};
use crate::error::Result;
use crate::syntax::lexer::Kind;

/// Each spelling comes with the usual name of its type. A spelling stands before those that are its beginning.
const SCALARS: [(&str, &str); 26] = [
    ("BOOLEAN", "BOOLEAN"),
    ("BOOL", "BOOLEAN"),
    ("STRING", "STRING"),
    ("VARCHAR", "STRING"),
    ("INTEGER", "INTEGER"),
    ("INT", "INTEGER"),
    ("SIGNED INTEGER", "INTEGER"),
    ("INTEGER64", "INTEGER"),
    ("INT64", "INTEGER"),
    ("FLOAT", "FLOAT"),
    ("FLOAT64", "FLOAT"),
    ("DATE", "DATE"),
    ("LOCAL TIME", "LOCAL TIME"),
    ("TIME WITHOUT TIME ZONE", "LOCAL TIME"),
    ("TIME WITHOUT TIMEZONE", "LOCAL TIME"),
    ("ZONED TIME", "ZONED TIME"),
    ("TIME WITH TIME ZONE", "ZONED TIME"),
    ("TIME WITH TIMEZONE", "ZONED TIME"),
    ("LOCAL DATETIME", "LOCAL DATETIME"),
    ("TIMESTAMP WITHOUT TIME ZONE", "LOCAL DATETIME"),
    ("TIMESTAMP WITHOUT TIMEZONE", "LOCAL DATETIME"),
    ("ZONED DATETIME", "ZONED DATETIME"),
    ("TIMESTAMP WITH TIME ZONE", "ZONED DATETIME"),
    ("TIMESTAMP WITH TIMEZONE", "ZONED DATETIME"),
    ("DURATION", "DURATION"),
    ("POINT", "POINT"),
];
/// `ANY` may stand before each of these.
const OTHERS: [(&str, BaseType); 7] = [
    ("NODE", BaseType::Node),
    ("VERTEX", BaseType::Node),
    ("RELATIONSHIP", BaseType::Edge),
    ("EDGE", BaseType::Edge),
    ("MAP", BaseType::Map),
    ("PATH", BaseType::Path),
    ("PROPERTY VALUE", BaseType::PropertyValue),
];

impl Parser<'_> {
    pub(super) fn eat_type_operator(&mut self) -> bool {
        self.eat(": :") || self.eat("IS : :") || self.eat("IS TYPED")
    }

    pub(super) fn value_type(&mut self) -> Result<ValueType> {
        let mut union = self.nested(1, Self::one_type)?;
        while self.bar_continues_condition() && self.eat("|") {
            let other = self.nested(1, Self::one_type)?;
            if other.has_null != union.has_null && !other.alternatives.is_empty() && !union.alternatives.is_empty() {
                return Err(self.error(
                    "InvalidArgumentType",
                    "either all types of a union are NOT NULL, or none",
                ));
            }
            union.has_null |= other.has_null;
            union.alternatives.extend(other.alternatives);
        }
        Ok(union)
    }

    fn one_type(&mut self) -> Result<ValueType> {
        let mut parsed = self.type_without_suffix()?;
        loop {
            if self.eat("NOT NULL") || self.eat("!") {
                parsed.has_null = false;
            } else if self.eat("LIST") || self.eat("ARRAY") {
                self.descend(1)?;
                parsed = nullable([BaseType::List(parsed)]);
            } else {
                return Ok(parsed);
            }
        }
    }

    fn type_without_suffix(&mut self) -> Result<ValueType> {
        if let Some((_, name)) = SCALARS.iter().find(|(words, _)| self.eat(words)) {
            return Ok(nullable(BaseType::named(name)));
        }
        if self.eat("UUID") {
            return Ok(nullable([BaseType::Uuid]));
        }
        if self.eat("VECTOR") {
            return Ok(nullable([self.vector_type()?]));
        }
        let is_any = self.eat("ANY");
        if let Some((_, base)) = OTHERS.into_iter().find(|(words, _)| self.eat(words)) {
            return Ok(nullable([base]));
        }
        if is_any {
            self.eat("VALUE");
            return Ok(self.behind("<", Self::inner_type)?.unwrap_or(nullable([BaseType::Any])));
        }
        if self.eat("LIST <") || self.eat("ARRAY <") {
            Ok(nullable([BaseType::List(self.inner_type()?)]))
        } else if self.eat("NULL") {
            Ok(nullable([]))
        } else if self.eat("NOTHING") {
            Ok(ValueType::default())
        } else {
            Err(self.expected("a type, such as INTEGER or LIST<STRING>"))
        }
    }

    /// Parses `<FLOAT32>(3)` or `(3, FLOAT32)`. Each part is optional.
    fn vector_type(&mut self) -> Result<BaseType> {
        let mut coordinates = self.behind("<", Self::coordinate_type)?;
        if coordinates.is_some() {
            self.expect(">")?;
        }
        let mut dimensions = None;
        if self.eat("(") {
            let number = self
                .peek()
                .text
                .parse()
                .ok()
                .filter(|_| self.peek().kind == Kind::Integer);
            dimensions = Some(number.ok_or_else(|| self.expected("the number of dimensions"))?);
            self.take();
            if coordinates.is_none() {
                coordinates = self.behind(",", Self::coordinate_type)?;
            }
            self.expect(")")?;
        }
        Ok(BaseType::Vector(coordinates, dimensions))
    }

    pub(super) fn coordinate_type(&mut self) -> Result<CoordinateType> {
        if self.ahead(1).is("INTEGER") {
            self.eat("SIGNED");
        }
        let named = CoordinateType::named(self.peek().text);
        let named =
            named.ok_or_else(|| self.expected("INTEGER8, INTEGER16, INTEGER32, INTEGER64, FLOAT32 or FLOAT64"))?;
        self.take();
        self.eat_one_of(&["NOT NULL", "!"]);
        Ok(named)
    }

    fn inner_type(&mut self) -> Result<ValueType> {
        let outer = std::mem::take(&mut self.ends_at_bar);
        let inner = self.value_type();
        self.ends_at_bar = outer;
        inner.and_then(|inner| self.expect(">").map(|()| inner))
    }
}

fn nullable(alternatives: impl IntoIterator<Item = BaseType>) -> ValueType {
    ValueType {
        alternatives: alternatives.into_iter().collect(),
        has_null: true,
    }
}
