//! The types of `IS :: type` and `valueType()`.

use std::fmt;

use kotoba_graph::schema::{PropertyTypes, SCALAR_TYPES, scalar_type_of};
use kotoba_graph::value::{CoordinateType, Value};

use super::Datum;

/// A union of types.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ValueType {
    pub alternatives: Vec<BaseType>,
    pub has_null: bool,
}

/// The variants are in the order in which Neo4j writes a union.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum BaseType {
    /// This holds a position in [`SCALAR_TYPES`].
    Scalar(usize),
    Uuid,
    /// A type may leave open the type of the coordinates, and their number.
    Vector(Option<CoordinateType>, Option<usize>),
    Node,
    Edge,
    Map,
    List(ValueType),
    Path,
    PropertyValue,
    Any,
}

impl ValueType {
    pub fn contains(&self, value: &Datum) -> bool {
        match value {
            Datum::Null => self.has_null,
            _ => self.alternatives.iter().any(|base| base.contains(value)),
        }
    }

    /// Returns the narrowest type that has all these values.
    pub fn of(values: &[Datum]) -> Self {
        let mut union = ValueType::default();
        for value in values {
            match BaseType::of(value) {
                None => union.has_null = true,
                Some(base) => union.add(base),
            }
        }
        union
    }

    /// Lists of lists could have very many different types, so a large union becomes `ANY`.
    fn add(&mut self, base: BaseType) {
        const MAX_ALTERNATIVES: usize = 32;
        if !self.alternatives.iter().any(|own| own.includes(&base)) {
            self.alternatives.retain(|own| !base.includes(own));
            self.alternatives.push(base);
            self.alternatives.sort();
        }
        if self.alternatives.len() > MAX_ALTERNATIVES {
            self.alternatives = vec![BaseType::Any];
        }
    }

    fn includes(&self, other: &ValueType) -> bool {
        let has = |base| self.alternatives.iter().any(|own| own.includes(base));
        (self.has_null || !other.has_null) && other.alternatives.iter().all(has)
    }

    /// Returns none if a constraint cannot require this type.
    pub fn to_property_types(&self) -> Option<PropertyTypes> {
        let mut types = PropertyTypes::default();
        for base in &self.alternatives {
            match base {
                BaseType::Scalar(scalar) => types.allow(*scalar, false),
                BaseType::List(inner) => match (&inner.alternatives[..], inner.has_null) {
                    ([BaseType::Scalar(scalar)], false) => types.allow(*scalar, true),
                    _ => return None,
                },
                _ => return None,
            }
        }
        (self.has_null && !self.alternatives.is_empty()).then_some(types)
    }
}

impl BaseType {
    fn of(value: &Datum) -> Option<Self> {
        Some(match value {
            Datum::Null => return None,
            Datum::List(list) => BaseType::List(ValueType::of(list)),
            Datum::Map(_) => BaseType::Map,
            Datum::Node(_) => BaseType::Node,
            Datum::Edge(_) => BaseType::Edge,
            Datum::Path(_) => BaseType::Path,
            Datum::String(_) => BaseType::named("STRING")?,
            scalar => match scalar.as_other() {
                Some(Value::Uuid(_)) => BaseType::Uuid,
                Some(Value::Vector(vector)) => {
                    BaseType::Vector(Some(vector.coordinate_type), Some(vector.dimensions()))
                }
                _ => scalar_type_of(&scalar.to_value()?).map_or(BaseType::Any, BaseType::Scalar),
            },
        })
    }

    pub fn named(scalar: &str) -> Option<Self> {
        SCALAR_TYPES
            .iter()
            .position(|name| *name == scalar)
            .map(BaseType::Scalar)
    }

    fn contains(&self, value: &Datum) -> bool {
        let is_scalar = |value: &Datum| {
            matches!(
                BaseType::of(value),
                Some(BaseType::Scalar(_) | BaseType::Uuid | BaseType::Vector(..) | BaseType::Any)
            )
        };
        match (self, value.as_list()) {
            (BaseType::Any, _) => true,
            (BaseType::List(inner), Some(list)) => list.iter().all(|element| inner.contains(element)),
            (BaseType::PropertyValue, Some(list)) => list.iter().all(is_scalar),
            (BaseType::PropertyValue, None) => is_scalar(value),
            (_, Some(_)) => false,
            (BaseType::Vector(coordinates, dimensions), None) => value.as_vector().is_some_and(|vector| {
                coordinates.is_none_or(|wanted| wanted == vector.coordinate_type)
                    && dimensions.is_none_or(|wanted| wanted == vector.dimensions())
            }),
            (_, None) => BaseType::of(value).as_ref() == Some(self),
        }
    }

    fn includes(&self, other: &BaseType) -> bool {
        match (self, other) {
            (BaseType::List(own), BaseType::List(other)) => own.includes(other),
            _ => self == other || *self == BaseType::Any,
        }
    }
}

impl fmt::Display for ValueType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.alternatives.is_empty() {
            return f.write_str(if self.has_null { "NULL" } else { "NOTHING" });
        }
        let suffix = if self.has_null { "" } else { " NOT NULL" };
        let names = Vec::from_iter(self.alternatives.iter().map(|base| format!("{base}{suffix}")));
        f.write_str(&names.join(" | "))
    }
}

impl fmt::Display for BaseType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            BaseType::List(inner) => return write!(f, "LIST<{inner}>"),
            BaseType::Scalar(scalar) => SCALAR_TYPES[*scalar],
            BaseType::Vector(Some(coordinates), Some(dimensions)) => {
                let name = coordinates.name().trim_end_matches("64");
                return write!(f, "VECTOR<{name} NOT NULL>({dimensions})");
            }
            BaseType::Vector(..) => "VECTOR",
            BaseType::Uuid => "UUID",
            BaseType::Node => "NODE",
            BaseType::Edge => "RELATIONSHIP",
            BaseType::Map => "MAP",
            BaseType::Path => "PATH",
            BaseType::PropertyValue => "PROPERTY VALUE",
            BaseType::Any => "ANY",
        })
    }
}
