//! Creating and dropping rules, and the steps by which they come and go.

use std::collections::{BTreeMap, BTreeSet};

use super::by_label::ByLabel;
use super::{DatabaseOptions, Definition, Kind, Rule, Schema, Search, State};
use crate::key;
use crate::limits::{MAX_NAME_BYTES, shortened};

/// Every member reads all of them whenever the catalogue changes.
const MAX_RULES: usize = 10_000;
/// The members of the releases before format level 2 allow only so many.
const MAX_RULES_OF_LEVEL_1: usize = 256;
/// Every change proposes the whole schema, which must fit into one log entry.
const MAX_ENCODED_BYTES: usize = 2 << 20;
const MAX_PROPERTIES: usize = 16;
const MAX_LABELS: usize = 16;

/// Why the schema stays as it is. Programs recognize the first three refusals by their first words, which are Neo4j's.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("An equivalent {} already exists: {name:?}; add IF NOT EXISTS to ignore this", if *is_constraint { "constraint" } else { "index" })]
    Equivalent { name: String, is_constraint: bool },
    #[error("{} with this definition under the name {name:?}; add IF NOT EXISTS to ignore this", if *is_constraint { "Constraint already exists" } else { "There already exists an index" })]
    OtherName { name: String, is_constraint: bool },
    #[error("There already exists {} called '{name}'", if *is_constraint { "a constraint" } else { "an index" })]
    NameTaken { name: String, is_constraint: bool },
    #[error("there is no {} called {name:?}; add IF EXISTS to ignore this", if *is_constraint { "constraint" } else { "standalone index" })]
    Missing { name: String, is_constraint: bool },
    #[error(
        "an index or a constraint must have 1 to {MAX_PROPERTIES} different properties, or one if it requires a type, and at most {MAX_LABELS} different labels; each name must have 1 to {MAX_NAME_BYTES} bytes"
    )]
    Invalid,
    #[error(
        "a graph has at most {MAX_RULES} indexes and constraints, and one database gets at most three quarters of what the others leave of 2 MiB for their names: drop some"
    )]
    TooMany,
}

impl Schema {
    /// Gives the name of the new rule.
    pub fn create(&mut self, name: Option<&str>, definition: &Definition) -> Result<String, Refusal> {
        let as_written = |definition: &Definition| definition.as_declared().without_strict_expiry();
        let declared = as_written(definition);
        let name = name.map_or_else(|| declared.default_name(), str::to_owned);
        let properties = &definition.properties;
        let labels = BTreeSet::from_iter(definition.labels());
        let is_name = |text: &String| (1..=MAX_NAME_BYTES).contains(&text.len());
        if !properties.iter().chain(definition.labels()).chain([&name]).all(is_name)
            || labels.len() > MAX_LABELS
            || labels.len() < definition.labels().count()
            || matches!(definition.kind, Kind::Typed(_)) && properties.len() > 1
            || !(1..=MAX_PROPERTIES).contains(&properties.len())
            || BTreeSet::from_iter(properties).len() < properties.len()
        {
            return Err(Refusal::Invalid);
        }
        let listed = || self.rules.iter().filter(|rule| rule.is_enforced());
        if let Some(rule) = listed()
            .find(|rule| rule.name == name)
            .or_else(|| listed().find(|rule| rule.definition.as_declared().serves_as(&declared)))
        {
            let (is_same_name, name, is_constraint) = (
                rule.name == name,
                rule.name.clone(),
                rule.definition.kind.is_constraint(),
            );
            return Err(match (is_same_name, as_written(&rule.definition) == declared) {
                (true, true) => Refusal::Equivalent { name, is_constraint },
                (true, false) => Refusal::NameTaken { name, is_constraint },
                (false, _) => Refusal::OtherName { name, is_constraint },
            });
        }
        self.add(name.clone(), definition.clone())?;
        Ok(name)
    }

    fn add(&mut self, name: String, definition: Definition) -> Result<(), Refusal> {
        if self.rules.len() >= MAX_RULES || self.encode().len() > MAX_ENCODED_BYTES {
            return Err(Refusal::TooMany);
        }
        (self.version, self.last_id) = (self.version + 1, self.last_id + 1);
        self.by_label = ByLabel::default();
        self.rules.push(Rule {
            id: self.last_id,
            name,
            definition,
            state: State::Building { next_slot: 0 },
            since: self.version,
        });
        Ok(())
    }

    /// Returns the rules that are in force, for a restore or a copy, which has none of their entries.
    ///
    /// Jobs and expiry are paused, because they could delete what a recovery has just brought back.
    pub fn unbuilt(&self) -> Result<Schema, Refusal> {
        let mut schema = Schema::default();
        for rule in self.rules.iter().filter(|rule| rule.is_enforced()) {
            (schema.version, schema.last_id) = (schema.version + 1, schema.last_id + 1);
            schema.rules.push(Rule {
                id: schema.last_id,
                state: State::Building { next_slot: 0 },
                since: schema.version,
                ..rule.clone()
            });
        }
        schema.set_options(DatabaseOptions {
            are_jobs_off: self.options.are_jobs_off || self.has_scheduled_work(),
            ..self.options
        });
        schema.set_automation(self.automation.inherited());
        (schema.rules.len() <= MAX_RULES)
            .then_some(schema)
            .ok_or(Refusal::TooMany)
    }

    /// Returns the rules that another cluster should have. A constraint that is still being built may yet fail.
    pub fn for_followers(&self) -> Schema {
        let is_settled = |rule: &&Rule| match rule.definition.kind.is_constraint() {
            true => rule.state == State::Online,
            false => rule.is_enforced(),
        };
        // Progress is left out, so that the result changes only with the rules.
        let settled = self.rules.iter().filter(is_settled).map(|rule| Rule {
            state: State::Online,
            since: 0,
            definition: rule.definition.as_declared(),
            ..rule.clone()
        });
        Schema {
            rules: settled.collect(),
            options: self.options,
            automation: self.automation.inherited(),
            ..Schema::default()
        }
    }

    /// Applies [`Definition::with_substrings`] to the rules of a backup or of another cluster, which have no entries here yet.
    pub fn with_substrings(mut self) -> Schema {
        for rule in &mut self.rules {
            rule.definition = rule.definition.with_substrings();
        }
        self
    }

    /// Drops the rules that another cluster does not have under the same name.
    pub fn drop_all_but(&mut self, source: &Schema) {
        let declared = |rule: &Rule| rule.definition.as_declared();
        let wanted = BTreeMap::from_iter(source.rules.iter().map(|rule| (&rule.name, declared(rule))));
        let is_surplus = |rule: &&Rule| rule.is_enforced() && wanted.get(&rule.name) != Some(&declared(rule));
        for id in Vec::from_iter(self.rules.iter().filter(is_surplus).map(|rule| rule.id)) {
            self.set_state(id, State::Dropping);
        }
    }

    /// Creates the rules of another cluster whose names are free here.
    pub fn create_missing(&mut self, source: &Schema) -> Result<(), Refusal> {
        let taken = BTreeSet::from_iter(
            self.rules
                .iter()
                .filter(|rule| rule.is_enforced())
                .map(|rule| &rule.name),
        );
        let missing = Vec::from_iter(source.rules.iter().filter(|rule| !taken.contains(&rule.name)));
        missing
            .into_iter()
            .try_for_each(|rule| self.add(rule.name.clone(), rule.definition.clone()))
    }

    pub fn drop(&mut self, name: &str, is_constraint: bool) -> Result<(), Refusal> {
        let is_it = |rule: &&Rule| {
            rule.is_enforced() && rule.name == name && rule.definition.kind.is_constraint() == is_constraint
        };
        let name = shortened(name);
        let rule = self
            .rules
            .iter()
            .find(is_it)
            .ok_or(Refusal::Missing { name, is_constraint })?;
        self.set_state(rule.id, State::Dropping);
        Ok(())
    }

    /// Drops a constraint whose build has failed. Does nothing if it was dropped already.
    pub fn drop_failed(&mut self, id: u32) {
        if self.rule(id).is_some_and(|rule| matches!(rule.state, State::Failed(_))) {
            // It has no markers that would have to go first.
            self.set_state(id, State::Removing { next_slot: 0 });
        }
    }

    /// Progress within a state is no new version.
    pub fn set_state(&mut self, id: u32, state: State) {
        for rule in self.rules.iter_mut().filter(|rule| rule.id == id) {
            if std::mem::discriminant(&rule.state) != std::mem::discriminant(&state) {
                self.version += 1;
                rule.since = self.version;
            }
            rule.state = state.clone();
        }
    }

    /// Its entries are gone.
    pub fn forget(&mut self, id: u32) {
        self.by_label = ByLabel::default();
        self.rules.retain(|rule| rule.id != id);
    }

    /// Returns whether the releases before format level 2 cannot use this schema.
    pub fn needs_level_2(&self) -> bool {
        let is_new = |rule: &Rule| matches!(rule.definition.kind, Kind::Typed(_) | Kind::Search(_));
        self.rules.len() > MAX_RULES_OF_LEVEL_1 || self.rules.iter().any(is_new)
    }

    /// Returns whether an index has an analyzer or another option that needs format level 3.
    pub fn has_options_of_level_3(&self) -> bool {
        self.rules.iter().any(|rule| rule.definition.has_options_of_level_3())
    }

    /// The fences and markers of the versions that are not fenced yet, each with whether it is put or deleted.
    pub fn fence_writes(&self) -> Vec<(Vec<u8>, bool)> {
        let mut writes = Vec::new();
        for slot in self.first_slots() {
            let versions = self.fenced + 1..=self.version;
            writes.extend(versions.map(|version| (key::index::fence(slot.number(), version), true)));
            for rule in self.rules.iter().filter(|rule| rule.since > self.fenced) {
                if rule.is_searched() || rule.state == State::Dropping {
                    writes.push((key::index::marker(slot, rule.id), rule.is_searched()));
                }
            }
        }
        writes
    }
}

impl Definition {
    /// A unique constraint has an index of its own.
    fn serves_as(&self, wanted: &Definition) -> bool {
        let does_the_same = std::mem::discriminant(&self.kind) == std::mem::discriminant(&wanted.kind)
            || (self.kind.is_range() && wanted.kind.is_range())
            || (self.kind.is_unique() && wanted.kind == Kind::Range);
        does_the_same
            && self.search().map(Search::is_of_vectors) == wanted.search().map(Search::is_of_vectors)
            && self.labels().eq(wanted.labels())
            && (self.of_edges, &self.properties) == (wanted.of_edges, &wanted.properties)
    }

    fn default_name(&self) -> String {
        let hash = blake3::hash(&postcard::to_allocvec(self).expect("a vector takes every byte"));
        let what = if self.kind.is_constraint() {
            "constraint"
        } else {
            "index"
        };
        format!("{what}_{}", &hash.to_hex()[..8])
    }
}
