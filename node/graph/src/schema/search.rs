//! The definitions of vector and full-text indexes, and the values that they take from a record. These need format level 2.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Definition, Kind, Language};
use crate::record::RecordRef;
use crate::value::{Value, ValueRef};

pub const MAX_DIMENSIONS: u16 = 4_096;

/// This identifies the indexed values of an entity. An entry begins with it.
pub type Digest = [u8; 16];

/// What a search index has beside the fields of every [`Definition`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Search {
    /// An entity is indexed if it has the label of the definition, or one of these.
    pub more_labels: Vec<String>,
    pub method: Method,
    /// These are the options that the method does not contain, by their names in Neo4j.
    pub options: BTreeMap<String, StoredOption>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Method {
    /// The first property is the vector. A search can filter by the others.
    Vector {
        dimensions: Option<u16>,
        similarity: Similarity,
    },
    Text(Analyzer),
    /// Only [`Kind::Substrings`] has this method.
    Substrings,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Similarity {
    Cosine,
    Euclidean,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Analyzer {
    StandardNoStopWords,
    Standard,
    StandardFolding,
    English,
    Cjk,
    Simple,
    Whitespace,
    Keyword,
    Of(Language),
    /// This variant and the following ones need format level 4.
    Stop,
    UnicodeWhitespace,
    Classic,
    Email,
    Url,
    UrlOrEmail,
    Arabic,
    Hindi,
    Indonesian,
    Persian,
    Thai,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StoredOption {
    Boolean(bool),
    Integer(i64),
    /// This holds the bits of a float. It needs format level 3, and so does the next variant.
    Float(u64),
    Quantization(Quantization),
}

/// How much of each coordinate a vector index keeps in memory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Quantization {
    /// It keeps 32 bits.
    None,
    /// It keeps 8 bits.
    Scalar,
    /// It keeps one bit.
    #[default]
    Binary,
}

/// The values that an entity has in a search index.
#[derive(Debug, PartialEq)]
pub enum Indexed<'a> {
    Vector {
        elements: Vec<f32>,
        /// There is one for each further property. It is null if the property is missing.
        filter_values: Vec<Value>,
    },
    /// These are the strings of each property.
    Text(Vec<Vec<&'a str>>),
}

impl Definition {
    pub fn search(&self) -> Option<&Search> {
        match &self.kind {
            Kind::Search(search) => Some(search),
            _ => None,
        }
    }

    /// Returns none if the index has no entries that searches use.
    pub fn search_method(&self) -> Option<Method> {
        match self.kind {
            Kind::Substrings => Some(Method::Substrings),
            _ => Some(self.search()?.method),
        }
    }

    /// Returns whether it has an analyzer or another option that needs format level 3.
    pub fn has_options_of_level_3(&self) -> bool {
        let is_new = |option: &StoredOption| matches!(option, StoredOption::Float(_) | StoredOption::Quantization(_));
        self.search().is_some_and(|search| {
            matches!(search.method, Method::Text(Analyzer::Of(_))) || search.options.values().any(is_new)
        })
    }

    /// Returns its analyzer, if that needs format level 4.
    pub fn analyzer_of_level_4(&self) -> Option<Analyzer> {
        match self.search()?.method {
            Method::Text(analyzer) if Analyzer::OF_LEVEL_4.contains(&analyzer) => Some(analyzer),
            _ => None,
        }
    }

    /// Returns the definition that a cluster at format level 3 stores for a new index.
    pub fn with_substrings(&self) -> Definition {
        let mut definition = self.clone();
        if self.kind == Kind::Text && self.properties.len() == 1 {
            definition.kind = Kind::Substrings;
        }
        definition
    }

    /// Returns the definition as its user has written it.
    pub fn as_declared(&self) -> Definition {
        let mut definition = self.clone();
        if self.kind == Kind::Substrings {
            definition.kind = Kind::Text;
        }
        definition
    }

    /// Returns its labels or types. Only a search index can have several.
    pub fn labels(&self) -> impl Iterator<Item = &String> {
        let more = self.search().into_iter().flat_map(|search| &search.more_labels);
        std::iter::once(&self.label).chain(more)
    }

    /// Returns what a search index takes from a record, or none if the record has nothing for it. Labels are not tested.
    pub fn indexed<'a>(&self, record: &RecordRef<'a>) -> Option<Indexed<'a>> {
        let mut values = self.properties.iter().map(|name| record.properties.get(name));
        match self.search_method()? {
            Method::Substrings => match values.next()?? {
                ValueRef::String(text) => Some(Indexed::Text(vec![vec![text]])),
                _ => None,
            },
            Method::Vector { dimensions, similarity } => {
                let elements = numbers_of(values.next()??)?;
                let fits = dimensions.is_none_or(|dimensions| elements.len() == usize::from(dimensions));
                (fits && similarity.accepts(&elements)).then(|| Indexed::Vector {
                    elements,
                    filter_values: values.map(|value| value.map_or(Value::Null, Value::from)).collect(),
                })
            }
            Method::Text(_) => {
                let texts = Vec::from_iter(values.map(|value| value.and_then(strings_of).unwrap_or_default()));
                let has_text = texts.iter().any(|strings| !strings.is_empty());
                has_text.then_some(Indexed::Text(texts))
            }
        }
    }
}

impl Similarity {
    /// Returns whether an index can hold this vector.
    pub fn accepts(self, elements: &[f32]) -> bool {
        let has_direction = || elements.iter().any(|element| *element != 0.0);
        (1..=MAX_DIMENSIONS.into()).contains(&elements.len())
            && elements.iter().all(|element| element.is_finite())
            && (self == Similarity::Euclidean || has_direction())
    }
}

impl Indexed<'_> {
    pub fn digest(&self) -> Digest {
        let bytes = match self {
            Indexed::Vector {
                elements,
                filter_values,
            } => {
                let elements = Vec::from_iter(elements.iter().map(|element| element.to_le_bytes()));
                postcard::to_extend(&(elements.len(), filter_values), elements.into_flattened())
            }
            Indexed::Text(texts) => postcard::to_allocvec(texts),
        };
        let hash = blake3::hash(&bytes.expect("a vector takes every byte"));
        *hash.as_bytes().first_chunk().expect("a hash has 32 bytes")
    }
}

fn numbers_of(value: &ValueRef) -> Option<Vec<f32>> {
    let number = |element: &ValueRef| match *element {
        ValueRef::Float(float) => Some(float as f32),
        ValueRef::Integer(integer) => Some(integer as f64 as f32),
        _ => None,
    };
    match value {
        ValueRef::Vector(vector) => Some(vector.floats().map(|float| float as f32).collect()),
        ValueRef::Floats(floats) => Some(floats.iter().map(|float| float as f32).collect()),
        ValueRef::List(list) => list.iter().map(number).collect(),
        _ => None,
    }
}

fn strings_of<'a>(value: &ValueRef<'a>) -> Option<Vec<&'a str>> {
    let string = |value: &ValueRef<'a>| match value {
        ValueRef::String(text) => Some(*text),
        _ => None,
    };
    match value {
        ValueRef::List(list) => list.iter().map(string).collect(),
        value => Some(vec![string(value)?]),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::id::{EntityId, Slot};
    use crate::key::{self, printable};
    use crate::record::NodeRecord;
    use crate::schema::Schema;
    use crate::value::Properties;

    #[test]
    fn the_forms_of_definitions_and_entries_are_frozen() {
        let mut schema = Schema::default();
        for (name, mut search) in [("v", Search::of_vectors()), ("t", Search::of_texts())] {
            search.more_labels.push("B".to_owned());
            search.options = BTreeMap::from([("o".to_owned(), StoredOption::Integer(1))]);
            let definition = Definition {
                kind: Kind::Search(Box::new(search)),
                of_edges: false,
                label: "A".to_owned(),
                properties: vec!["e".to_owned(), "s".to_owned()],
            };
            schema.create(Some(name), &definition).unwrap();
        }
        assert!(schema.needs_level_2());

        let id = EntityId::for_node_in(Slot::new(3).unwrap(), 9);
        let vector = Value::List(vec![Value::Integer(1), Value::Float(0.5)]);
        let properties = Properties::from([("e".to_owned(), vector), ("s".to_owned(), "text".into())]);
        let labels = BTreeSet::from(["A".to_owned(), "B".to_owned()]);
        let record = NodeRecord::new(id, labels, properties).unwrap().encode();
        let mut forms = vec![printable(&schema.encode())];
        for (_, entry) in schema.entries(&key::node(id), &record).unwrap() {
            let entry = entry.unwrap().unwrap();
            assert!(!key::is_of_graph(&entry.key));
            forms.push(format!("{} {}", printable(&entry.key), printable(&entry.value)));
        }
        let frozen = [
            "010200020101760701014200000001016f0102000141020165017300000102\
             017407010142010001016f0102000141020165017300000202",
            "000358000000010018000000000009 cc229cbbf6d01ca8df2f14b241500fd5",
            "000358000000020018000000000009 425a20b5fe93b1e5293cd011ffafa959",
        ];
        assert_eq!(forms, frozen);
    }

    #[test]
    fn the_analyzers_of_level_4_follow_the_released_ones() {
        let form = |analyzer: Analyzer| postcard::to_allocvec(&analyzer).unwrap();
        assert_eq!(form(Analyzer::Of(Language::Turkish)), [8, 21]);
        assert_eq!(Analyzer::OF_LEVEL_4.map(form).concat(), Vec::from_iter(9..20));

        let mut search = Search::of_texts();
        search.method = Method::Text(Analyzer::Thai);
        let definition = Definition {
            kind: Kind::Search(Box::new(search)),
            of_edges: false,
            label: "A".to_owned(),
            properties: vec!["s".to_owned()],
        };
        let mut schema = Schema::default();
        schema.create(None, &definition).unwrap();
        assert!(schema.needs_level_4());
    }

    #[test]
    fn the_options_of_level_3_are_frozen() {
        let options = [
            StoredOption::Float(1.5_f64.to_bits()),
            StoredOption::Quantization(Quantization::None),
            StoredOption::Quantization(Quantization::Scalar),
            StoredOption::Quantization(Quantization::Binary),
        ];
        let forms = options.map(|option| printable(&postcard::to_allocvec(&option).unwrap()));
        assert_eq!(forms, ["0280808080808080fc3f", "0300", "0301", "0302"]);
    }
}
