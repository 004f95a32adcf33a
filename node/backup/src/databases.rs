//! Which databases a backup holds.

use std::collections::BTreeSet;

use bytes::Bytes;
use kotoba_graph::key::DatabaseId;
use kotoba_graph::schema::Schema;
use kotoba_state::kv::LivePair;
use kotoba_state::meta::{ClusterSchema, DEFAULT_DATABASE};

use crate::{Error, Head, Listed, Progress, Store, list};

pub(crate) fn decode_schema(bytes: &[u8]) -> Result<ClusterSchema, Error> {
    ClusterSchema::decode(bytes)
        .map_err(|error| Error::Refused(format!("the list of databases cannot be read: {error}")))
}

/// Returns the number of the database with a name, or an error that lists those that exist.
pub(crate) fn number_of(all: &ClusterSchema, name: &str, place: &str) -> Result<u32, Error> {
    all.number_of(name).ok_or_else(|| {
        let others = all
            .databases
            .values()
            .filter(|listed| !listed.is_hidden)
            .map(|listed| listed.name.as_str());
        let names = Vec::from_iter([DEFAULT_DATABASE].into_iter().chain(others).take(20));
        Error::Refused(format!(
            "there is no database {name:?} {place}; the databases there include {}",
            names.join(", ")
        ))
    })
}

impl Head {
    /// Makes this the head of a backup of one database. The archive does not continue such a backup.
    pub(crate) fn limit_to(&mut self, name: Option<&str>) -> Result<(), Error> {
        let Some(name) = name else {
            return Ok(());
        };
        let mut all = decode_schema(&self.schema)?;
        let number = number_of(&all, name, "in the cluster")?;
        all.databases.retain(|own, _| *own == number);
        if number != DatabaseId::DEFAULT.0 {
            all.default_rules.clear();
        }
        (self.schema, self.database, self.change_stream) = (all.encode(), Some(name.to_owned()), None);
        Ok(())
    }

    /// Returns the numbers of the databases whose pairs belong into the backup. Those of a dropped database do not.
    pub(crate) fn database_numbers(&self) -> Result<BTreeSet<u32>, Error> {
        let mut numbers = BTreeSet::from_iter(decode_schema(&self.schema)?.databases.into_keys());
        if self.database.as_deref().is_none_or(|name| name == DEFAULT_DATABASE) {
            numbers.insert(DatabaseId::DEFAULT.0);
        }
        Ok(numbers)
    }
}

/// Drops the pairs of other databases from a page. A page that is cut short is left to the check of its object.
pub(crate) fn keep_databases(pairs: Bytes, numbers: &BTreeSet<u32>) -> Result<Bytes, Error> {
    let is_kept = |pair: &LivePair| numbers.contains(&DatabaseId::of(pair.key).0);
    if LivePair::all_in(&pairs)
        .map_while(Result::ok)
        .all(|pair| is_kept(&pair))
    {
        return Ok(pairs);
    }
    let mut kept = Vec::new();
    for pair in LivePair::all_in(&pairs) {
        let pair = pair.map_err(|_| Error::Refused("a page of the snapshot is cut short".to_owned()))?;
        if is_kept(&pair) {
            pair.put(&mut kept);
        }
    }
    Ok(kept.into())
}

/// The backups of a cluster in one store must cover the same data. Otherwise `--keep` and `latest` would take one for another.
pub(crate) async fn check_store(store: &Store, cluster_id: &str, database: Option<&str>) -> Result<(), Error> {
    // Credentials that may only write cannot list, and cannot delete or restore either.
    let backups = list(store, Some(cluster_id)).await.unwrap_or_default();
    let describe =
        |name: Option<&str>| name.map_or("the whole cluster".to_owned(), |name| format!("the database {name}"));
    match backups
        .iter()
        .filter_map(Listed::head)
        .find(|head| head.database.as_deref() != database)
    {
        None => Ok(()),
        Some(other) => Err(Error::Usage(format!(
            "this store holds backups of {}: use another folder or prefix for those of {}",
            describe(other.database.as_deref()),
            describe(database)
        ))),
    }
}

/// Returns the last of the schemas that a recovery passes. It lists the databases that were dropped on the way.
pub(crate) fn last_schema<'a>(first: &[u8], later: impl Iterator<Item = &'a [u8]>) -> Result<Vec<u8>, Error> {
    let (mut last, mut seen) = (decode_schema(first)?, BTreeSet::new());
    for schema in later {
        seen.extend(last.databases.keys());
        last = decode_schema(schema)?;
    }
    seen.retain(|number| !last.databases.contains_key(number));
    last.last_number = last.last_number.max(seen.last().copied().unwrap_or(0));
    last.dropped = seen;
    Ok(last.encode())
}

/// Tells the user how to switch on the jobs and the expiry of a restored database, if they are off. `rules` are the saved ones.
pub(crate) fn remark_on_jobs(name: &str, rules: &[u8], progress: &dyn Progress) {
    let restored = Schema::decode(rules, &[]).ok().and_then(|schema| schema.unbuilt().ok());
    if restored.is_some_and(|schema| schema.options.are_jobs_off) {
        progress.remark(&format!(
            "jobs and expiry are off in the database {name}, so that they delete nothing that was restored; an admin \
             starts them with ALTER DATABASE `{name}` SET OPTION jobs 'on'"
        ));
    }
}

/// Returns the name under which a backup lists a database.
pub fn normal_name(name: &str) -> String {
    kotoba_state::meta::normal_database_name(name)
}
