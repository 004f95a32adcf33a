//! Indexes and constraints: their definitions, their entries, and which entries a search has to read.
//!
//! Every change of the rules is a new version. A writer commits only where the fence of the next version is absent, so once
//! a version's fences are written all later commits follow its rules.

mod area;
mod automation;
mod by_label;
mod change;
mod entry;
mod expiry;
mod language;
mod lookup;
mod options;
mod property_types;
mod search;
mod search_options;

pub use area::Area;
pub use automation::{Automation, Job, JobEnd, MAX_JOBS, MAX_TRIGGERS, Phase, StoredStatement, Trigger};
pub use change::Refusal;
pub use entry::{Entry, Violation};
pub use expiry::EXPIRING_MILLISECONDS;
pub use language::Language;
pub use lookup::{Choice, Lookup, Marker, Shape};
pub use options::{DatabaseLimits, DatabaseOptions};
pub use property_types::{PropertyTypes, SCALAR_TYPES, scalar_type_of};
pub use search::{Analyzer, Digest, Indexed, MAX_DIMENSIONS, Method, Quantization, Search, Similarity};
use serde::{Deserialize, Serialize};

use self::by_label::ByLabel;
use crate::id::Slot;
use crate::record;

const FORMAT: u8 = 1;
/// The options of the database follow the fields of the first format. This needs format level 4.
const FORMAT_WITH_OPTIONS: u8 = 2;
/// The jobs and triggers follow the fields of the second format. This needs format level 4.
const FORMAT_WITH_AUTOMATION: u8 = 3;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schema {
    pub version: u64,
    /// The fences and markers of all versions up to this one are written.
    pub fenced: u64,
    /// The rules are sorted by id. Code that adds or removes a rule must reset `by_label`.
    pub rules: Vec<Rule>,
    last_id: u32,
    #[serde(skip)]
    pub options: DatabaseOptions,
    #[serde(skip)]
    pub automation: Automation,
    /// These are the first slots of all founding partitions but the first, ascending.
    #[serde(skip)]
    later_slots: Vec<Slot>,
    /// The first slots of the partitions that serve now, ascending. Only the speed of a statement may depend on them.
    #[serde(skip)]
    serving_slots: Vec<Slot>,
    #[serde(skip)]
    by_label: ByLabel,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rule {
    /// Never used again.
    pub id: u32,
    pub name: String,
    pub definition: Definition,
    pub state: State,
    /// The version that brought this state.
    pub since: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Definition {
    pub kind: Kind,
    pub of_edges: bool,
    /// Or the type of the edges.
    pub label: String,
    pub properties: Vec<String>,
}

/// The first three kinds have the same entries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Kind {
    Range,
    Text,
    Point,
    Unique,
    /// Unique, and the properties exist.
    Key,
    Exists,
    /// The property has one of these types if it exists. This needs format level 2.
    Typed(PropertyTypes),
    /// A vector or full-text index. This needs format level 2.
    Search(Box<Search>),
    /// A text index that also has the entries of a search index. This needs format level 3.
    ///
    /// Users and other clusters know it as [`Kind::Text`].
    Substrings,
    /// A range index whose entities are deleted so long after the time in their property. This needs format level 4.
    ///
    /// It keeps the entities that have a datetime without a zone, and it refuses no value.
    Expiring {
        after_ms: u64,
    },
    /// An index with expiry that also deletes by a datetime without a zone, and that refuses the values which cannot expire.
    /// This needs format level 5.
    ///
    /// Users declare it as [`Kind::Expiring`].
    StrictlyExpiring {
        after_ms: u64,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    /// Writers follow it; what was there before has its entries below this slot.
    Building {
        next_slot: u16,
    },
    Online,
    /// What was there before breaks it, for this reason. It stays only until the clients that wait for it have read the reason.
    Failed(String),
    /// Writers keep its entries until its markers are gone: a reader may still use them.
    Dropping,
    /// Its entries are deleted; below this slot they are gone.
    Removing {
        next_slot: u16,
    },
}

impl Kind {
    pub fn is_constraint(&self) -> bool {
        matches!(self, Kind::Unique | Kind::Key | Kind::Exists | Kind::Typed(_))
    }

    pub fn is_unique(&self) -> bool {
        matches!(self, Kind::Unique | Kind::Key)
    }

    pub fn is_range(&self) -> bool {
        *self == Kind::Range || self.expires_after_ms().is_some()
    }

    pub fn has_entries(&self) -> bool {
        !matches!(self, Kind::Exists | Kind::Typed(_))
    }

    fn requires_properties(&self) -> bool {
        matches!(self, Kind::Key | Kind::Exists)
    }
}

impl Rule {
    /// Users see only these rules, and only these rules occupy their names.
    pub fn is_enforced(&self) -> bool {
        matches!(self.state, State::Building { .. } | State::Online)
    }

    pub fn is_maintained(&self) -> bool {
        self.is_enforced() || self.state == State::Dropping
    }

    pub fn is_searched(&self) -> bool {
        self.state == State::Online && self.definition.kind.has_entries()
    }
}

impl Schema {
    /// No bytes are the schema without rules. `first_slots` are those of all founding partitions.
    pub fn decode(bytes: &[u8], first_slots: &[Slot]) -> Result<Self, record::Error> {
        let schema = match bytes.split_first() {
            None => Schema::default(),
            Some((&FORMAT, body)) => postcard::from_bytes(body).map_err(record::Error::Malformed)?,
            Some((&FORMAT_WITH_OPTIONS, body)) => {
                let (schema, options) = postcard::from_bytes(body).map_err(record::Error::Malformed)?;
                Schema { options, ..schema }
            }
            Some((&FORMAT_WITH_AUTOMATION, body)) => {
                let (schema, options, automation) = postcard::from_bytes(body).map_err(record::Error::Malformed)?;
                Schema {
                    options,
                    automation,
                    ..schema
                }
            }
            Some((format, _)) => return Err(record::Error::UnknownFormat(*format)),
        };
        let later_slots = first_slots
            .iter()
            .copied()
            .filter(|slot| *slot != Slot::FIRST)
            .collect();
        Ok(Schema {
            later_slots,
            serving_slots: first_slots.to_vec(),
            ..schema
        })
    }

    /// Tells the schema the first slots of the partitions that serve after splits.
    pub fn served_by(self, serving_slots: Vec<Slot>) -> Self {
        Schema { serving_slots, ..self }
    }

    pub fn encode(&self) -> Vec<u8> {
        let encoded = if !self.automation.is_empty() {
            postcard::to_extend(&(self, self.options, &self.automation), vec![FORMAT_WITH_AUTOMATION])
        } else if self.options == DatabaseOptions::default() {
            postcard::to_extend(self, vec![FORMAT])
        } else {
            postcard::to_extend(&(self, self.options), vec![FORMAT_WITH_OPTIONS])
        };
        encoded.expect("a vector takes every byte")
    }

    pub fn rule(&self, id: u32) -> Option<&Rule> {
        let position = self.rules.binary_search_by_key(&id, |rule| rule.id);
        position.ok().map(|position| &self.rules[position])
    }

    /// Finds a rule that is enforced.
    pub fn named(&self, name: &str) -> Option<&Rule> {
        self.rules.iter().find(|rule| rule.is_enforced() && rule.name == name)
    }

    /// The rules of the newest version that is fenced. A writer that kept a new index sooner could write an entry that a writer
    /// of the version before then leaves behind. A writer that ignored a dropped constraint sooner could break it at a timestamp
    /// at which followers and recoveries still have it.
    pub fn for_writers(&self) -> Schema {
        let as_fenced = |rule: &Rule| match rule.state {
            State::Building { .. } if rule.since > self.fenced => None,
            State::Dropping if rule.since > self.fenced => Some(Rule {
                state: State::Online,
                ..rule.clone()
            }),
            State::Building { .. } | State::Online | State::Failed(_) | State::Dropping | State::Removing { .. } => {
                Some(rule.clone())
            }
        };
        Schema {
            version: self.fenced,
            rules: self.rules.iter().filter_map(as_fenced).collect(),
            later_slots: self.later_slots.clone(),
            serving_slots: self.serving_slots.clone(),
            by_label: ByLabel::default(),
            automation: self.automation.clone(),
            ..*self
        }
    }

    /// Returns the rules that are being built, or whose markers are not written yet.
    pub fn incomplete_rules(&self) -> impl Iterator<Item = &Rule> {
        let rules = self.rules.iter();
        rules.filter(|rule| rule.is_enforced() && !self.is_usable(rule))
    }

    /// Whether searches find its markers.
    pub fn is_usable(&self, rule: &Rule) -> bool {
        rule.state == State::Online && rule.since <= self.fenced
    }

    /// Returns the first slot of each serving partition in which the database has slots.
    pub fn serving_slots(&self) -> &[Slot] {
        let (all, (first, last)) = (self.all_serving_slots(), self.options.slots.bounds());
        let end_of = |slot: Slot| all.partition_point(|start| *start <= slot);
        &all[end_of(first).saturating_sub(1)..end_of(last)]
    }

    fn all_serving_slots(&self) -> &[Slot] {
        match self.serving_slots.is_empty() {
            true => &[Slot::FIRST],
            false => &self.serving_slots,
        }
    }

    /// Returns the first slot of the serving partition that has a slot, and the number of its slots.
    pub fn serving_partition(&self, slot: Slot) -> (Slot, u16) {
        let slots = self.all_serving_slots();
        let next = slots.partition_point(|first| *first <= slot);
        let first = slots[..next].last().copied().unwrap_or(Slot::FIRST);
        let end = slots.get(next).map_or(Slot::LAST.number() + 1, |next| next.number());
        (first, end - first.number())
    }

    /// Returns the first slot of each founding partition.
    pub fn first_slots(&self) -> impl Iterator<Item = Slot> + '_ {
        std::iter::once(Slot::FIRST).chain(self.later_slots.iter().copied())
    }

    /// Returns the slots under which the database can have entries of plain indexes.
    pub fn entry_slots(&self) -> impl Iterator<Item = Slot> + '_ {
        let (first, last) = self.options.slots.bounds();
        let wanted = self.first_slot(first)..=last;
        self.first_slots().filter(move |slot| wanted.contains(slot))
    }

    /// Returns the first slot of the founding partition that has a slot.
    pub fn first_slot(&self, slot: Slot) -> Slot {
        let behind = self.later_slots.partition_point(|first| *first <= slot);
        self.later_slots[..behind].last().copied().unwrap_or(Slot::FIRST)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_form_is_frozen() {
        let bytes = [1, 4, 3, 1, 2, 1, b'n', 3, 0, 1, b'L', 1, 1, b'p', 0, 64, 4, 2];
        let schema = Schema::decode(&bytes, &[]).unwrap();
        let rule = Rule {
            id: 2,
            name: "n".to_owned(),
            definition: Definition {
                kind: Kind::Unique,
                of_edges: false,
                label: "L".to_owned(),
                properties: vec!["p".to_owned()],
            },
            state: State::Building { next_slot: 64 },
            since: 4,
        };
        assert_eq!((schema.version, schema.fenced, &schema.rules), (4, 3, &vec![rule]));
        assert_eq!(schema.encode(), bytes);
    }

    fn with_a_constraint(state: State) -> Schema {
        let definition = Definition {
            kind: Kind::Unique,
            of_edges: false,
            label: "L".to_owned(),
            properties: vec!["p".to_owned()],
        };
        let mut schema = Schema::default();
        schema.create(Some("once"), &definition).expect("the schema is empty");
        schema.set_state(1, state);
        schema.fenced = schema.version;
        schema
    }

    #[test]
    fn a_text_index_with_substrings_is_a_plain_one_to_users_and_followers() {
        let text = Definition {
            kind: Kind::Text,
            of_edges: false,
            label: "L".to_owned(),
            properties: vec!["p".to_owned()],
        };
        let (mut released, mut newer) = (Schema::default(), Schema::default());
        let name = released.create(None, &text).unwrap();
        assert_eq!(newer.create(None, &text.with_substrings()), Ok(name.clone()));
        assert_eq!(newer.for_followers().encode(), released.for_followers().encode());

        let source = newer.for_followers().with_substrings();
        assert_eq!(source.rules[0].definition.kind, Kind::Substrings);
        for schema in [&mut released, &mut newer] {
            let (version, name) = (schema.version, name.clone());
            assert_eq!(
                schema.create(None, &text.with_substrings()),
                Err(Refusal::Equivalent {
                    name,
                    is_constraint: false
                })
            );
            schema.drop_all_but(&source);
            schema.create_missing(&source).unwrap();
            assert_eq!(schema.version, version);
        }
    }

    #[test]
    fn a_dropped_constraint_is_enforced_up_to_its_fence() {
        let mut schema = with_a_constraint(State::Online);
        schema.drop("once", true).unwrap();
        assert!(schema.for_writers().named("once").is_some());
        schema.fenced = schema.version;
        assert!(schema.for_writers().named("once").is_none());
    }

    #[test]
    fn a_failed_constraint_is_not_enforced_again_when_it_is_dropped() {
        let mut schema = with_a_constraint(State::Failed("a duplicate".to_owned()));
        schema.drop_failed(1);
        assert!(schema.for_writers().named("once").is_none());
    }
}
