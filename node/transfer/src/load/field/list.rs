//! Reads a field of a list column: elements between separators, or a list in brackets. Pure.

use kotoba_graph::limits::MAX_ELEMENTS;
use kotoba_proto::v1::Value;
use kotoba_proto::value::ValueType;

use super::brackets::{self, Bracketed, Words};
use super::{Decimal, Defaults, Notation, TaggedType};
use crate::load::error::excerpt;
use crate::load::neptune;

impl Notation {
    pub(super) fn list(
        &self,
        element: &ValueType,
        defaults: &Defaults,
        text: &str,
        separator: char,
    ) -> Result<Value, String> {
        if text.is_empty() {
            return Ok(Value::list([]));
        }
        if let Some(list) = in_brackets(element, defaults, text)? {
            // Commas divide the elements here, so none of them is a decimal separator.
            let notation = Notation {
                decimal: Some(Decimal::Point),
                date_format: self.date_format.clone(),
                ..Notation::default()
            };
            let read = |text: Option<String>| match text {
                Some(text) => notation.only_element(element, defaults, &text),
                None => Ok(Value::null()),
            };
            let elements = list.elements.into_iter().map(read);
            return Ok(Value::list(elements.collect::<Result<Vec<_>, _>>()?));
        }
        if !text.contains(separator) {
            return Ok(Value::list([self.only_element(element, defaults, text)?]));
        }
        if text.split(separator).nth(MAX_ELEMENTS).is_some() {
            return Err(format!("the list has more than {MAX_ELEMENTS} elements"));
        }
        if defaults.is_neptune && *element == ValueType::String {
            return Ok(Value::list(
                neptune::elements(text, separator).into_iter().map(Value::from),
            ));
        }
        let elements = text.split(separator).map(|part| self.scalar(element, defaults, part));
        Ok(Value::list(elements.collect::<Result<Vec<_>, _>>()?))
    }

    /// Reads a text that has no separator. It refuses `80,443,636`, which is more likely three numbers than one.
    fn only_element(&self, element: &ValueType, defaults: &Defaults, text: &str) -> Result<Value, String> {
        let divides = |mark: &char| *mark == ' ' || (*mark == ',' && self.decimal != Some(Decimal::Comma));
        let is_number = matches!(element, ValueType::Integer | ValueType::Float);
        let Some(mark) = text.trim().chars().find(divides).filter(|_| is_number) else {
            return self.scalar(element, defaults, text);
        };
        let for_fractions = if mark == ',' && *element == ValueType::Float {
            ", or --decimal comma if it begins a fraction"
        } else {
            ""
        };
        Err(format!(
            "{:?} is not one number of a list: use --array-delimiter '{mark}' if {mark:?} divides the \
             elements{for_fractions}",
            excerpt(text)
        ))
    }
}

/// Returns the list in the brackets of a field, or none if the field is to be split at its separators.
pub(super) fn in_brackets(element: &ValueType, defaults: &Defaults, text: &str) -> Result<Option<Bracketed>, String> {
    if defaults.is_verbatim || !brackets::are_around(text) {
        return Ok(None);
    }
    let words = match element {
        // These elements have brackets of their own.
        ValueType::Point | ValueType::Json => return Ok(None),
        ValueType::String if !defaults.has_brackets => {
            return Ok(brackets::split(text, Words::Nulls).filter(|list| !list.is_bare));
        }
        ValueType::Float => Words::Floats,
        ValueType::Integer | ValueType::Boolean => Words::Values,
        _ => Words::Nulls,
    };
    let list = brackets::split(text, words);
    if text.contains(" ... ") && (list.is_none() || *element != ValueType::String) {
        return Err(format!(
            "NumPy has left out elements of {:?}: convert the arrays with tolist() before writing them",
            excerpt(text)
        ));
    }
    list.map(Some).ok_or_else(|| {
        format!(
            "{:?} is not a flat list of at most {MAX_ELEMENTS} plain values: for nested lists, declare the type json",
            excerpt(text)
        )
    })
}

/// Reads a vector in brackets, as pgvector and Python write it. Returns none if the text has another form.
pub(super) fn vector_in_brackets(tagged: TaggedType, text: &str) -> Option<Result<Value, String>> {
    let list = brackets::split(text, Words::Floats).filter(|_| tagged != TaggedType::Uuid)?;
    let coordinates: Vec<String> = list.elements.into_iter().collect::<Option<_>>()?;
    Some(tagged.read(&coordinates.join(","), ','))
}
