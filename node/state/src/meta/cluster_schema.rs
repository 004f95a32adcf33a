//! The databases of a cluster with their indexes and constraints, as backups, batches and the history of the schema carry them.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::catalogue::Catalogue;
use super::command::FormatError;

/// The encoded schema of a single database never begins with this byte.
const WITH_DATABASES: u8 = 0x80;

/// The rules of each database are in the graph's own form.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterSchema {
    #[serde(with = "serde_bytes")]
    pub default_rules: Vec<u8>,
    /// The other databases, by their numbers.
    pub databases: BTreeMap<u32, DatabaseSchema>,
    /// No database has had a higher number.
    pub last_number: u32,
    /// A point-in-time recovery writes the data of these databases on its way, and has to delete them at its end.
    pub dropped: BTreeSet<u32>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatabaseSchema {
    pub name: String,
    #[serde(with = "serde_bytes")]
    pub rules: Vec<u8>,
    /// The database is being restored.
    pub is_hidden: bool,
}

impl ClusterSchema {
    /// Also reads the schema of a cluster that has never had a second database.
    pub fn decode(bytes: &[u8]) -> Result<Self, FormatError> {
        match bytes.split_first() {
            Some((&WITH_DATABASES, body)) => postcard::from_bytes(body).map_err(FormatError::Damaged),
            _ => Ok(ClusterSchema {
                default_rules: bytes.to_vec(),
                ..ClusterSchema::default()
            }),
        }
    }

    /// Without a second database, the result is what the releases before format level 3 write and read.
    pub fn encode(&self) -> Vec<u8> {
        match self.last_number {
            0 => self.default_rules.clone(),
            _ => postcard::to_extend(self, vec![WITH_DATABASES]).expect("a vector takes every byte"),
        }
    }

    /// Returns the rules of a database, or none if it is not listed. The default database has the number 0.
    pub fn rules_of(&self, number: u32) -> Option<&[u8]> {
        match number {
            0 => Some(&self.default_rules),
            _ => self.databases.get(&number).map(|database| database.rules.as_slice()),
        }
    }

    pub fn rules_mut(&mut self, number: u32) -> Option<&mut Vec<u8>> {
        match number {
            0 => Some(&mut self.default_rules),
            _ => self.databases.get_mut(&number).map(|database| &mut database.rules),
        }
    }

    /// Returns the number of the database with this name, unless it is hidden.
    pub fn number_of(&self, name: &str) -> Option<u32> {
        let mut listed = self.databases.iter();
        let found = listed.find(|(_, database)| database.name == name && !database.is_hidden);
        found
            .map(|(number, _)| *number)
            .or((name == super::DEFAULT_DATABASE).then_some(0))
    }
}

impl Catalogue {
    /// Returns the databases that are not dropped, with their present schemas.
    pub fn cluster_schema(&self) -> ClusterSchema {
        let listed = self.databases.existing().map(|(number, row)| {
            let schema = DatabaseSchema {
                name: row.name.clone(),
                rules: row.schema.bytes.clone(),
                is_hidden: row.restore.is_some(),
            };
            (number, schema)
        });
        ClusterSchema {
            default_rules: self.schema.bytes.clone(),
            databases: listed.collect(),
            last_number: self.databases.counters.last_number,
            dropped: BTreeSet::new(),
        }
    }
}
