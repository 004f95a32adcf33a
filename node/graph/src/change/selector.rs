//! The selectors of `db.cdc.query`. A change passes if it matches any selector, and a selector matches if all its fields do.

use super::author::Author;
use super::event::{End, EntityState, Event, KeyRules, element_id};
use crate::id::EntityId;
use crate::limits::shortened;
use crate::value::{Properties, Value};

const MAX_SELECTORS: usize = 1_000;

#[derive(Clone, Debug, Default)]
pub struct Selectors(Vec<Selector>);

#[derive(Clone, Debug, Default)]
struct Selector {
    /// It is none if both nodes and edges are selected.
    of_edges: Option<bool>,
    operation: Option<String>,
    changes_to: Vec<String>,
    entity: EntityFilter,
    /// The filters of the start and the end node.
    ends: [EntityFilter; 2],
    author: AuthorFilter,
}

#[derive(Clone, Debug, Default)]
struct AuthorFilter {
    authenticated_user: Option<String>,
    executing_user: Option<String>,
    /// The transaction's metadata must have these entries, and may have others.
    metadata: Properties,
}

#[derive(Clone, Debug, Default, PartialEq)]
struct EntityFilter {
    element_id: Option<String>,
    /// For an edge, this holds its type.
    labels: Vec<String>,
    key: Properties,
}

impl Selectors {
    pub fn parse(selectors: &[Value]) -> Result<Self, String> {
        if selectors.len() > MAX_SELECTORS {
            return Err(format!("at most {MAX_SELECTORS} selectors are allowed"));
        }
        let parse = |(number, selector): (usize, &Value)| {
            let parsed = fields("a selector", selector).and_then(Selector::parse);
            parsed.map_err(|reason| format!("selector {} is invalid: {reason}", number + 1))
        };
        selectors
            .iter()
            .enumerate()
            .map(parse)
            .collect::<Result<_, _>>()
            .map(Selectors)
    }

    /// Without the ends of an edge, this tells whether it is worth reading them.
    pub fn pass(&self, event: &Event, author: &Author, rules: &KeyRules, ends: Option<[&End; 2]>) -> bool {
        let matches = |selector: &Selector| selector.author.matches(author) && selector.matches(event, rules, ends);
        self.0.is_empty() || self.0.iter().any(matches)
    }
}

impl Selector {
    fn parse(entries: &Properties) -> Result<Self, String> {
        let of_edges = match entries.get("select") {
            Some(Value::String(kind)) if kind == "e" => None,
            Some(Value::String(kind)) if kind == "n" || kind == "r" => Some(kind == "r"),
            _ => {
                return Err(
                    "`select` must be 'e' for all entities, 'n' for nodes, or 'r' for relationships".to_owned(),
                );
            }
        };
        let mut selector = Selector {
            of_edges,
            ..Selector::default()
        };
        for (name, value) in entries.iter().filter(|(_, value)| is_given(value)) {
            match (name.as_str(), of_edges) {
                ("select", _) => {}
                ("operation", _) => match text(name, value)? {
                    operation if ["c", "u", "d"].contains(&operation.as_str()) => selector.operation = Some(operation),
                    _ => return Err("`operation` must be 'c', 'u' or 'd'".to_owned()),
                },
                ("changesTo", _) => selector.changes_to = texts(name, value)?,
                ("elementId", _) | ("key", Some(_)) | ("labels", Some(false)) => selector.entity.set(name, value)?,
                ("type", Some(true)) => selector.entity.labels = vec![text(name, value)?],
                ("start" | "end", Some(true)) => {
                    for (field, value) in fields(name, value)?.iter().filter(|(_, value)| is_given(value)) {
                        selector.ends[usize::from(name == "end")].set(field, value)?;
                    }
                }
                ("authenticatedUser", _) => selector.author.authenticated_user = Some(text(name, value)?),
                ("executingUser", _) => selector.author.executing_user = Some(text(name, value)?),
                ("txMetadata", _) => selector.author.metadata = fields(name, value)?.clone(),
                _ => return Err(format!("this kind of selector has no field `{}`", shortened(name))),
            }
        }
        Ok(selector)
    }

    fn matches(&self, event: &Event, rules: &KeyRules, ends: Option<[&End; 2]>) -> bool {
        let is_edge = event.locator.is_some();
        let is_changed = |name: &String| {
            let [before, after] = [&event.before, &event.after].map(|state| state.as_ref()?.properties.get(name));
            !is_same(before, after)
        };
        let is_entity = |state: &EntityState| {
            let keys = || rules.keys(is_edge, &[state]);
            self.entity.matches(event.id, &state.labels, keys)
        };
        let mut ends = self.ends.iter().zip(ends.into_iter().flatten());
        self.of_edges.is_none_or(|of_edges| of_edges == is_edge)
            && self.operation.as_ref().is_none_or(|wanted| wanted == event.operation())
            && self.changes_to.iter().all(is_changed)
            && event.states().into_iter().any(is_entity)
            && ends.all(|(filter, end)| filter.matches(end.id, &end.labels, || end.keys.clone()))
    }
}

impl AuthorFilter {
    fn matches(&self, author: &Author) -> bool {
        let is_user = |wanted: &Option<String>, user: &str| wanted.as_ref().is_none_or(|wanted| wanted == user);
        let has_entry = |(key, wanted): (&String, &Value)| {
            let own = author.metadata.get(key);
            own.is_some_and(|own| own == wanted || own.equals(wanted))
        };
        is_user(&self.authenticated_user, &author.authenticated_user)
            && is_user(&self.executing_user, &author.executing_user)
            && self.metadata.iter().all(has_entry)
    }
}

impl EntityFilter {
    fn set(&mut self, name: &str, value: &Value) -> Result<(), String> {
        match name {
            "select" if *value == "n".into() => {}
            "elementId" => self.element_id = Some(text(name, value)?),
            "labels" => self.labels = texts(name, value)?,
            "key" => self.key = fields(name, value)?.clone(),
            _ => return Err(format!("`start` and `end` have no field `{}`", shortened(name))),
        }
        Ok(())
    }

    fn matches(&self, id: EntityId, labels: &[String], keys: impl FnOnce() -> Vec<(String, Properties)>) -> bool {
        let is_key = |(_, key): &(String, Properties)| {
            let mut wanted = self.key.iter();
            key.len() == self.key.len()
                && wanted.all(|(name, value)| key.get(name).is_some_and(|own| own.equals(value)))
        };
        self.element_id
            .as_deref()
            .is_none_or(|wanted| element_id(id) == wanted.into())
            && self.labels.iter().all(|label| labels.contains(label))
            && (self.key.is_empty() || keys().iter().any(is_key))
    }
}

/// Values are compared as they are stored, so that a NaN equals itself.
fn is_same(before: Option<&Value>, after: Option<&Value>) -> bool {
    postcard::to_allocvec(&before).ok() == postcard::to_allocvec(&after).ok()
}

/// Client libraries send null or an empty map for a field that is not set.
fn is_given(value: &Value) -> bool {
    !matches!(value, Value::Null) && !matches!(value, Value::Map(entries) if entries.is_empty())
}

fn fields<'a>(name: &str, value: &'a Value) -> Result<&'a Properties, String> {
    match value {
        Value::Map(entries) => Ok(entries),
        _ => Err(format!("{name} must be a map")),
    }
}

fn text(name: &str, value: &Value) -> Result<String, String> {
    match value {
        Value::String(text) => Ok(text.clone()),
        _ => Err(format!("`{name}` must be a string")),
    }
}

fn texts(name: &str, value: &Value) -> Result<Vec<String>, String> {
    let texts = match value {
        Value::List(values) => values.iter().map(|value| text(name, value).ok()).collect(),
        _ => None,
    };
    texts.ok_or_else(|| format!("`{name}` must be a list of strings"))
}
