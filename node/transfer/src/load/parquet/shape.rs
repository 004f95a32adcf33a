//! Puts the values of a column together from its leaves, by their definition and repetition levels.
//!
//! Structs and maps both become maps. The older forms of lists are read by the rules of
//! <https://github.com/apache/parquet-format/blob/master/LogicalTypes.md#backward-compatibility-rules>.

use std::ops::Range;

use kotoba_graph::limits::{MAX_DEPTH, MAX_ELEMENTS};
use kotoba_proto::v1::Value;
use kotoba_proto::value::to_json;
use parquet::basic::{ConvertedType, Repetition};
use parquet::errors::Result;
use parquet::schema::types::Type;

use super::leaf::{Leaf, Levels};
use super::{Cell, refusal};

pub(super) struct Shape {
    leaves: Range<usize>,
    form: Form,
}

/// A field is present, and a list has elements, if an entry reaches its definition level.
enum Form {
    Scalar,
    Optional {
        definition: i16,
        inner: Box<Shape>,
    },
    List {
        levels: Levels,
        element: Box<Shape>,
    },
    Struct(Vec<(String, Shape)>),
    /// This holds a list of structs with a key and a value.
    Map(Box<Shape>),
}

/// Where a field lies in the schema.
#[derive(Clone, Copy, Default)]
struct Place {
    first_leaf: usize,
    levels: Levels,
    depth: usize,
}

impl Shape {
    pub(super) fn of_columns(root: &Type) -> Result<Vec<Shape>> {
        let fields = fields_of(root, Place::default())?;
        Ok(fields.into_iter().map(|(_, shape)| shape).collect())
    }

    fn around(inner: Shape, form: impl FnOnce(Box<Shape>) -> Form) -> Shape {
        Shape {
            leaves: inner.leaves.clone(),
            form: form(Box::new(inner)),
        }
    }

    /// Reads the value of one row. A value that the graph cannot have is still read to its end.
    pub(super) fn read_cell(&self, leaves: &mut [Leaf]) -> Result<Cell> {
        let mut problem = None;
        let value = self.read(leaves, &mut problem)?;
        Ok(problem.map_or(Ok(value), Err))
    }

    fn read(&self, leaves: &mut [Leaf], problem: &mut Option<String>) -> Result<Value> {
        let next = |leaves: &[Leaf]| leaves[self.leaves.start].peek().unwrap_or_default();
        Ok(match &self.form {
            Form::Scalar => match leaves[self.leaves.start].take()? {
                Some(Ok(value)) => value,
                Some(Err(reason)) => {
                    *problem = Some(reason);
                    Value::null()
                }
                None => Value::null(),
            },
            Form::Optional { definition, .. } if next(leaves).definition < *definition => {
                self.skip(leaves)?;
                Value::null()
            }
            Form::Optional { inner, .. } => inner.read(leaves, problem)?,
            Form::List { levels, .. } if next(leaves).definition < levels.definition => {
                self.skip(leaves)?;
                Value::list([])
            }
            Form::List { levels, element } => {
                let mut elements = vec![element.read(leaves, problem)?];
                while next(leaves).repetition == levels.repetition {
                    let value = element.read(leaves, problem)?;
                    if elements.len() < MAX_ELEMENTS {
                        elements.push(value);
                    } else {
                        problem.get_or_insert_with(|| format!("the list has more than {MAX_ELEMENTS} elements"));
                    }
                }
                Value::list(elements)
            }
            Form::Struct(fields) => {
                let entry = |(name, shape): &(String, Shape)| Ok((name.clone(), shape.read(leaves, problem)?));
                Value::map(fields.iter().map(entry).collect::<Result<Vec<_>>>()?)
            }
            Form::Map(entries) => {
                let entries = entries.read(leaves, problem)?;
                Value::map(entries.as_list().unwrap_or_default().iter().filter_map(map_entry))
            }
        })
    }

    /// Each leaf has one entry for a null or an empty list.
    fn skip(&self, leaves: &mut [Leaf]) -> Result<()> {
        leaves[self.leaves.clone()]
            .iter_mut()
            .try_for_each(|leaf| leaf.take().map(drop))
    }
}

fn map_entry(entry: &Value) -> Option<(String, Value)> {
    let key = entry.as_map()?.get("key")?;
    let text = key.as_str().map_or_else(|| to_json(key).to_string(), str::to_owned);
    Some((text, entry.as_map()?.get("value").cloned().unwrap_or(Value::null())))
}

fn fields_of(group: &Type, mut place: Place) -> Result<Vec<(String, Shape)>> {
    let mut fields = Vec::new();
    for child in group.get_fields() {
        let shape = field(child, place, content)?;
        place.first_leaf = shape.leaves.end;
        fields.push((child.name().to_owned(), shape));
    }
    Ok(fields)
}

/// Puts what `inner` makes of a field into an option or a list, as the repetition of the field says.
fn field(declared: &Type, mut place: Place, inner: fn(&Type, Place) -> Result<Shape>) -> Result<Shape> {
    place.depth += 1;
    // A list takes two levels of the schema.
    if place.depth > 2 * MAX_DEPTH {
        return Err(refusal(format!("a column nests deeper than {MAX_DEPTH} levels")));
    }
    let repetition = declared.get_basic_info().repetition();
    place.levels.definition += i16::from(repetition != Repetition::REQUIRED);
    place.levels.repetition += i16::from(repetition == Repetition::REPEATED);
    let (shape, levels) = (inner(declared, place)?, place.levels);
    Ok(match repetition {
        Repetition::REQUIRED => shape,
        Repetition::OPTIONAL => Shape::around(shape, |inner| Form::Optional {
            definition: levels.definition,
            inner,
        }),
        Repetition::REPEATED => Shape::around(shape, |element| Form::List { levels, element }),
    })
}

fn content(declared: &Type, place: Place) -> Result<Shape> {
    if declared.is_primitive() {
        return Ok(Shape {
            leaves: place.first_leaf..place.first_leaf + 1,
            form: Form::Scalar,
        });
    }
    let is_repeated = |child: &Type| child.get_basic_info().repetition() == Repetition::REPEATED;
    match (declared.get_basic_info().converted_type(), declared.get_fields()) {
        (ConvertedType::LIST, [child]) if is_repeated(child) => field(child, place, list_element),
        (ConvertedType::MAP | ConvertedType::MAP_KEY_VALUE, [child]) if is_repeated(child) && child.is_group() => {
            Ok(Shape::around(field(child, place, key_and_value)?, Form::Map))
        }
        _ => structure(declared, fields_of(declared, place)?),
    }
}

fn list_element(repeated: &Type, place: Place) -> Result<Shape> {
    let is_element = repeated.is_primitive() || repeated.name() == "array" || repeated.name().ends_with("_tuple");
    match (!is_element).then(|| repeated.get_fields()) {
        Some([only]) if only.get_basic_info().repetition() != Repetition::REPEATED => field(only, place, content),
        _ => content(repeated, place),
    }
}

/// Writers name these two fields in various ways.
fn key_and_value(repeated: &Type, place: Place) -> Result<Shape> {
    let mut fields = fields_of(repeated, place)?;
    for ((name, _), usual) in fields.iter_mut().zip(["key", "value"]) {
        *name = usual.to_owned();
    }
    structure(repeated, fields)
}

fn structure(declared: &Type, fields: Vec<(String, Shape)>) -> Result<Shape> {
    let Some(((_, first), (_, last))) = fields.first().zip(fields.last()) else {
        return Err(refusal(format!("the group {} has no fields", declared.name())));
    };
    Ok(Shape {
        leaves: first.leaves.start..last.leaves.end,
        form: Form::Struct(fields),
    })
}
