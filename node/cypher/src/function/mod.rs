//! The functions of the language, each one row of a table: its name, what it takes and gives, and its body.

mod aggregate;
mod area;
pub mod coll;
mod conversion;
mod graph;
mod list;
mod math;
mod normal_form;
mod point;
mod regex;
mod string;
mod time;
mod uuid;
mod vector;

use std::sync::atomic::{AtomicU64, Ordering};

pub use self::regex::replace::replace_matches;
pub use self::regex::{Groups, Regex, Searcher};
pub use aggregate::{Accumulator, Aggregation, NAMED as NAMED_AGGREGATIONS, too_many_rows};
pub use area::{area_near, area_of_box};
pub use conversion::AS_INTEGER;
pub use graph::{
    ELEMENT_ID_FORMS, HAS_DYNAMIC_LABELS, IS_ACYCLIC, RECORD_PARTS, RecordPart, entity_of, numeric_element_id,
};
pub use list::Range;
pub use math::round_half_up;
pub use normal_form::IS_NORMALIZED;
pub use point::{field_of_point, normalize_points};
pub use string::INTERPOLATE;
pub use vector::{DISTANCE_METRICS, NORM_METRICS, VECTOR_RULE, vector_elements};

use crate::builtin::Field;
use crate::datum::{Datum, Kinds, Map};
use crate::error::{ErrorKind, Result};
use crate::language::Language;
use crate::meter::Meter;

/// GQL's names for some functions, each with the name in Cypher.
const ALIASES: [(&str, &str); 8] = [
    ("ceiling", "ceil"),
    ("duration_between", "duration.between"),
    ("ln", "log"),
    ("local_datetime", "localdatetime"),
    ("local_time", "localtime"),
    ("path_length", "length"),
    ("zoned_datetime", "datetime"),
    ("zoned_time", "time"),
];

type Body = fn(&Arguments) -> Result<Datum>;

/// Returns the names of the functions of the language itself.
#[cfg(test)]
pub fn names() -> impl Iterator<Item = &'static str> {
    let of_binder = ["coalesce", "exists", "file", "linenumber"];
    let others = aggregate::NAMED
        .map(|(name, _)| name)
        .into_iter()
        .chain(graph::RECORD_PARTS.map(|(name, _)| name));
    Function::all()
        .map(|function| function.name)
        .chain(others)
        .chain(of_binder)
        .chain(ALIASES.map(|(alias, _)| alias))
}

pub struct Function {
    /// As Neo4j spells it; a statement may use any case.
    pub name: &'static str,
    /// An argument of [`Kinds::KEYED`] reaches the body as a map: a node or an edge is replaced by its properties.
    pub takes: &'static [Kinds],
    /// Of the arguments; the others are optional.
    pub required: usize,
    pub gives: Kinds,
    /// A null among so many of the first arguments makes the result null, and the body is not run.
    strict_arguments: usize,
    /// The body is also run for an argument of a wrong type, unless the binder has refused it.
    sees_wrong_types: bool,
    body: Body,
    /// Of the result, where that may be many times the arguments; it is checked before the body runs.
    result_bytes: Option<fn(&Arguments) -> usize>,
}

/// The digest of a fragment is made of this, so it must not show addresses.
impl std::fmt::Debug for Function {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.name, self.takes.len())
    }
}

/// What a statement knows of the world.
#[derive(Debug)]
pub struct Ambient {
    /// In nanoseconds since the epoch.
    pub statement_began: i128,
    pub transaction_began: i128,
    /// The state of its random numbers.
    pub seed: AtomicU64,
    pub language: Language,
}

/// Arguments whose types were checked.
pub struct Arguments<'a> {
    pub values: &'a [Datum],
    pub ambient: &'a Ambient,
    pub meter: &'a Meter,
}

/// The code of a function whose signature is in the catalogue.
pub struct NativeFunction {
    pub name: &'static str,
    sees_nulls: bool,
    body: Body,
}

impl NativeFunction {
    /// The function returns null if a required argument is null.
    pub const fn strict(name: &'static str, body: Body) -> Self {
        NativeFunction {
            name,
            sees_nulls: false,
            body,
        }
    }

    pub const fn seeing_nulls(name: &'static str, body: Body) -> Self {
        NativeFunction {
            name,
            sees_nulls: true,
            body,
        }
    }
}

impl Function {
    /// The catalogue lives as long as the process, so the types of the inputs are never freed.
    pub fn of_signature(native: &NativeFunction, inputs: &[Field], gives: Kinds) -> Self {
        let takes = Vec::from_iter(inputs.iter().map(|input| input.kinds)).leak();
        let required = inputs.iter().filter(|input| !input.is_optional).count();
        Function {
            strict_arguments: if native.sees_nulls { 0 } else { required },
            ..Function::new(native.name, takes, gives, native.body)
        }
    }

    const fn new(name: &'static str, takes: &'static [Kinds], gives: Kinds, body: Body) -> Self {
        Function {
            name,
            takes,
            required: takes.len(),
            gives,
            strict_arguments: usize::MAX,
            sees_wrong_types: false,
            body,
            result_bytes: None,
        }
    }

    const fn requiring(self, required: usize) -> Self {
        Function { required, ..self }
    }

    const fn seeing_nulls(self) -> Self {
        Function {
            strict_arguments: 0,
            ..self
        }
    }

    const fn seeing_wrong_types(self) -> Self {
        Function {
            sees_wrong_types: true,
            ..self
        }
    }

    const fn giving_bytes(self, bytes: fn(&Arguments) -> usize) -> Self {
        let result_bytes = Some(bytes);
        Function { result_bytes, ..self }
    }

    pub fn named(name: &str) -> Option<&'static Function> {
        Function::all().find(|function| function.name.eq_ignore_ascii_case(name))
    }

    /// Finds the function that a statement calls with so many arguments. The name is in lower case.
    pub fn called(name: &str, arguments: usize) -> Option<&'static Function> {
        let name = ALIASES
            .iter()
            .find(|(alias, _)| *alias == name)
            .map_or(name, |(_, own)| own);
        let fits = |function: &&Function| function.name.eq_ignore_ascii_case(name) && arguments <= function.takes.len();
        Function::all().find(fits).or_else(|| Function::named(name))
    }

    fn all() -> impl Iterator<Item = &'static Function> {
        let tables = [
            coll::FUNCTIONS,
            conversion::FUNCTIONS,
            graph::FUNCTIONS,
            list::FUNCTIONS,
            math::FUNCTIONS,
            normal_form::FUNCTIONS,
            point::FUNCTIONS,
            string::FUNCTIONS,
            time::FUNCTIONS,
            uuid::FUNCTIONS,
            vector::FUNCTIONS,
        ];
        tables.into_iter().flatten()
    }

    pub fn is_random(&self) -> bool {
        self.takes.is_empty() && matches!(self.name, "rand" | "randomUUID" | "uuid")
    }

    pub fn check(&self, arguments: &Arguments) -> Result<()> {
        let mut pairs = arguments.values.iter().zip(self.takes);
        match pairs.find(|(value, wanted)| !value.kind().meets(**wanted)) {
            Some((value, wanted)) => Err(value.mismatch(&format!("{}()", self.name), *wanted)),
            None => Ok(()),
        }
    }

    pub fn result_bytes(&self, arguments: &Arguments) -> usize {
        self.result_bytes.map_or(0, |bytes| bytes(arguments))
    }

    pub fn call(&self, arguments: &Arguments) -> Result<Datum> {
        if !self.sees_wrong_types {
            self.check(arguments)?;
        }
        match arguments.values.iter().take(self.strict_arguments).any(Datum::is_null) {
            true => Ok(Datum::Null),
            false => (self.body)(arguments),
        }
    }
}

/// An optional argument that is missing reads as empty, or as zero.
impl Arguments<'_> {
    pub fn get(&self, at: usize) -> &Datum {
        self.values.get(at).unwrap_or(&Datum::Null)
    }

    pub fn text(&self, at: usize) -> &str {
        self.get(at).as_str().unwrap_or_default()
    }

    fn float(&self, at: usize) -> f64 {
        self.get(at).as_float().unwrap_or_default()
    }

    pub fn list(&self, at: usize) -> &[Datum] {
        self.get(at).as_list().unwrap_or_default()
    }

    pub fn integer(&self, at: usize) -> i64 {
        self.get(at).as_truncated_integer().unwrap_or_default()
    }

    pub fn is_true(&self, at: usize) -> bool {
        matches!(self.get(at), Datum::Boolean(true))
    }

    pub fn map(&self, at: usize) -> &Map {
        self.get(at).as_entries()
    }

    /// A length or a position.
    fn count(&self, at: usize) -> Result<usize> {
        let negative = |_| ErrorKind::Argument.error("NumberOutOfRange: a length or a position cannot be negative");
        usize::try_from(self.get(at).as_truncated_integer().unwrap_or_default()).map_err(negative)
    }

    /// SplitMix64 (Steele, Lea and Flood 2014): the same seed gives the same statement again.
    fn random(&self) -> u64 {
        let state = self.ambient.seed.fetch_add(0x9e37_79b9_7f4a_7c15, Ordering::Relaxed);
        let mixed = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }
}

fn length(count: usize) -> Result<Datum> {
    Ok(Datum::Integer(count as i64))
}
