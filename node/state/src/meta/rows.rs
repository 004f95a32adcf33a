//! The catalogue as rows of the store: one key per member, partition, move, diverged replica and database, and
//! some single ones.
//!
//! A change writes only the rows that differ, so that the log of changes stays small on disk.

use std::collections::BTreeMap;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::catalogue::Catalogue;
use super::command::{decode, encode};
use super::databases::Databases;
use super::growth::Growth;
use super::issuers::IssuerOptions;
use crate::ids::MemberId;
use crate::store::{Read, StoreError, Write};

const SETTINGS: &[u8] = b"s";
const COUNTERS: &[u8] = b"c";
const REBALANCE: &[u8] = b"r";
/// All of them in one row: they change together, when a member is lost.
const LEADERS: &[u8] = b"l";
const LEVEL: &[u8] = b"f";
const SCHEMA: &[u8] = b"i";
const HOLDS: &[u8] = b"h";
const RESTORE: &[u8] = b"b";
const ACCESS: &[u8] = b"a";
const SCALE: &[u8] = b"g";
const REGIONS: &[u8] = b"o";
/// The ids of the members that are or were read replicas.
const READ_REPLICAS: &[u8] = b"q";
const CHANGES: &[u8] = b"j";
const REPLAY: &[u8] = b"k";
const READ_ONLY: &[u8] = b"x";
const GROWTH: &[u8] = b"y";
const GROWTH_OF_LEVEL_4: &[u8] = b"Y";
const GATHERS_LEADERS: &[u8] = b"z";
/// All lower-case letters are taken, some of them by the events and the timeline.
const HAS_BLOCKS: &[u8] = b"B";
const FOUNDING_LEVEL: &[u8] = b"F";
const PROJECTION_HOST: &[u8] = b"P";
const ROLES: &[u8] = b"R";
const ISSUERS: &[u8] = b"I";
/// The options of the issuers that have any, by their names.
const ISSUER_OPTIONS: &[u8] = b"O";
const DATABASE_COUNTERS: &[u8] = b"C";
const DATABASES: u8 = b'E';
const HOSTS: u8 = b'H';
const MEMBERS: u8 = b'm';
const PARTITIONS: u8 = b'p';
const MOVES: u8 = b'v';
const DIVERGED: u8 = b'd';
const ADDRESSES: u8 = b'w';

pub(super) fn load(view: &dyn Read) -> Result<Catalogue, StoreError> {
    let mut catalogue = Catalogue {
        settings: single(view, SETTINGS)?,
        counters: single(view, COUNTERS)?.unwrap_or_default(),
        rebalance: single(view, REBALANCE)?,
        leaders: single(view, LEADERS)?.unwrap_or_default(),
        level: single(view, LEVEL)?.unwrap_or_default(),
        schema: single(view, SCHEMA)?.unwrap_or_default(),
        holds: single(view, HOLDS)?.unwrap_or_default(),
        restore: single(view, RESTORE)?,
        access: single(view, ACCESS)?.unwrap_or_default(),
        scale: single(view, SCALE)?,
        regions: single(view, REGIONS)?.unwrap_or_default(),
        changes: single(view, CHANGES)?.unwrap_or_default(),
        replay: single(view, REPLAY)?,
        read_only_since: single(view, READ_ONLY)?,
        growth: Growth::from_rows(single(view, GROWTH)?, single(view, GROWTH_OF_LEVEL_4)?),
        gathers_leaders: single(view, GATHERS_LEADERS)?.unwrap_or_default(),
        founding_level: single(view, FOUNDING_LEVEL)?.unwrap_or_default(),
        has_blocks: single(view, HAS_BLOCKS)?.unwrap_or_default(),
        databases: Databases {
            rows: all(view, DATABASES)?,
            counters: single(view, DATABASE_COUNTERS)?.unwrap_or_default(),
        },
        projection_host: single(view, PROJECTION_HOST)?,
        hosts: all(view, HOSTS)?,
        grown_layout: None,
        members: all(view, MEMBERS)?,
        partitions: all(view, PARTITIONS)?,
        moves: all(view, MOVES)?,
        diverged: all(view, DIVERGED)?,
        addresses: all(view, ADDRESSES)?,
    };
    catalogue.access.roles = single(view, ROLES)?.unwrap_or_default();
    catalogue.access.issuers = single(view, ISSUERS)?.unwrap_or_default();
    let options: BTreeMap<String, IssuerOptions> = single(view, ISSUER_OPTIONS)?.unwrap_or_default();
    for (name, issuer) in &mut catalogue.access.issuers {
        issuer.options = options.get(name).cloned().unwrap_or_default();
    }
    let read_replicas: Vec<MemberId> = single(view, READ_REPLICAS)?.unwrap_or_default();
    for member in catalogue.members.values_mut() {
        member.is_read_replica = read_replicas.contains(&member.id);
    }
    catalogue.derive_layout();
    Ok(catalogue)
}

fn read_replica_ids(catalogue: &Catalogue) -> Option<Vec<MemberId>> {
    let read_replicas = catalogue.members.values().filter(|member| member.is_read_replica);
    Some(Vec::from_iter(read_replicas.map(|member| member.id))).filter(|ids| !ids.is_empty())
}

fn issuer_options(catalogue: &Catalogue) -> Option<BTreeMap<&String, &IssuerOptions>> {
    let all = catalogue
        .access
        .issuers
        .iter()
        .map(|(name, issuer)| (name, &issuer.options));
    let set = BTreeMap::from_iter(all.filter(|(_, options)| **options != IssuerOptions::default()));
    (!set.is_empty()).then_some(set)
}

/// Writes what differs between two catalogues.
pub(super) fn save(store: &mut dyn Write, before: &Catalogue, after: &Catalogue) -> Result<(), StoreError> {
    save_single(store, SETTINGS, &before.settings, &after.settings)?;
    save_single(store, REBALANCE, &before.rebalance, &after.rebalance)?;
    if before.counters != after.counters {
        store.put(COUNTERS, &encode(&after.counters))?;
    }
    if before.leaders != after.leaders {
        store.put(LEADERS, &encode(&after.leaders))?;
    }
    if before.level != after.level {
        store.put(LEVEL, &encode(&after.level))?;
    }
    if before.schema != after.schema {
        store.put(SCHEMA, &encode(&after.schema))?;
    }
    if before.holds != after.holds {
        store.put(HOLDS, &encode(&after.holds))?;
    }
    if before.access != after.access {
        store.put(ACCESS, &encode(&after.access))?;
    }
    if before.regions != after.regions {
        store.put(REGIONS, &encode(&after.regions))?;
    }
    save_single(
        store,
        READ_REPLICAS,
        &read_replica_ids(before),
        &read_replica_ids(after),
    )?;
    if before.changes != after.changes {
        store.put(CHANGES, &encode(&after.changes))?;
    }
    if before.gathers_leaders != after.gathers_leaders {
        store.put(GATHERS_LEADERS, &encode(&after.gathers_leaders))?;
    }
    if before.founding_level != after.founding_level {
        store.put(FOUNDING_LEVEL, &encode(&after.founding_level))?;
    }
    if before.has_blocks != after.has_blocks {
        store.put(HAS_BLOCKS, &encode(&after.has_blocks))?;
    }
    if before.access.roles != after.access.roles {
        store.put(ROLES, &encode(&after.access.roles))?;
    }
    if before.access.issuers != after.access.issuers {
        store.put(ISSUERS, &encode(&after.access.issuers))?;
        save_single(store, ISSUER_OPTIONS, &issuer_options(before), &issuer_options(after))?;
    }
    if before.databases.counters != after.databases.counters {
        store.put(DATABASE_COUNTERS, &encode(&after.databases.counters))?;
    }
    save_all(
        store,
        DATABASES,
        &before.databases.rows,
        &after.databases.rows,
        |number| u64::from(*number),
    )?;
    save_single(store, REPLAY, &before.replay, &after.replay)?;
    save_single(store, READ_ONLY, &before.read_only_since, &after.read_only_since)?;
    save_single(store, RESTORE, &before.restore, &after.restore)?;
    if before.growth != after.growth {
        let [before, after] = [before, after].map(|catalogue| Growth::to_rows(catalogue.growth.as_ref()));
        save_single(store, GROWTH, &before.0, &after.0)?;
        save_single(store, GROWTH_OF_LEVEL_4, &before.1, &after.1)?;
    }
    save_single(store, PROJECTION_HOST, &before.projection_host, &after.projection_host)?;
    save_single(store, SCALE, &before.scale, &after.scale)?;
    save_all(store, MEMBERS, &before.members, &after.members, |id| id.0)?;
    save_all(store, PARTITIONS, &before.partitions, &after.partitions, |id| {
        u64::from(id.0)
    })?;
    save_all(store, ADDRESSES, &before.addresses, &after.addresses, |id| id.0)?;
    save_all(store, HOSTS, &before.hosts, &after.hosts, |id| id.0)?;
    save_all(store, MOVES, &before.moves, &after.moves, |id| *id)?;
    save_all(store, DIVERGED, &before.diverged, &after.diverged, |id| id.0)
}

fn single<T: DeserializeOwned>(view: &dyn Read, key: &[u8]) -> Result<Option<T>, StoreError> {
    view.get(key)?
        .map(|bytes| decode(&bytes).map_err(StoreError::new))
        .transpose()
}

fn all<K, V>(view: &dyn Read, space: u8) -> Result<BTreeMap<K, V>, StoreError>
where
    K: DeserializeOwned + Ord,
    V: DeserializeOwned,
{
    view.scan(&[space], &[space + 1])?
        .map(|pair| decode::<(K, V)>(&pair?.1).map_err(StoreError::new))
        .collect()
}

fn save_single<T: Serialize + PartialEq>(
    store: &mut dyn Write,
    key: &[u8],
    before: &Option<T>,
    after: &Option<T>,
) -> Result<(), StoreError> {
    match after {
        Some(value) if before.as_ref() != Some(value) => store.put(key, &encode(value)),
        Some(_) => Ok(()),
        None if before.is_some() => store.delete(key),
        None => Ok(()),
    }
}

fn save_all<K, V>(
    store: &mut dyn Write,
    space: u8,
    before: &BTreeMap<K, V>,
    after: &BTreeMap<K, V>,
    number: impl Fn(&K) -> u64,
) -> Result<(), StoreError>
where
    K: Serialize + Ord,
    V: Serialize + PartialEq,
{
    let key = |id: &K| [&[space][..], &number(id).to_be_bytes()].concat();
    for id in before.keys().filter(|id| !after.contains_key(id)) {
        store.delete(&key(id))?;
    }
    for (id, row) in after.iter().filter(|(id, row)| before.get(id) != Some(*row)) {
        store.put(&key(id), &encode(&(id, row)))?;
    }
    Ok(())
}
