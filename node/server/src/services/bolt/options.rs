//! The options with which a client begins a transaction, over Bolt or over HTTP.

use std::io::Write;
use std::mem;
use std::time::Duration;

use kotoba_bolt::Metadata;
use kotoba_gateway::cypher::{Failure, Options, Session};
use kotoba_graph::change::Moment;
use kotoba_graph::limits::shortened;
use kotoba_graph::value::Value;
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::normal_database_name;

use super::consistency::{self, Choice};
use super::fields::{Fields, invalid};
use super::metadata::latest_bookmark;
use super::notifications::Filter;

const AS_OF: &str = "kotoba.asOf";
const OWN_PREFIX: &str = "kotoba.";
const OWN_KEYS: [&str; 3] = [AS_OF, consistency::LEVEL_KEY, consistency::STALENESS_KEY];

/// The options of one request. An option is none if the request has left it out.
#[derive(Default)]
pub struct TransactionOptions {
    pub database: Option<String>,
    pub impersonated: Option<String>,
    pub is_read_only: Option<bool>,
    pub bookmark: Option<Timestamp>,
    pub timeout: Option<Duration>,
    /// An implicit transaction may run `CALL { … } IN TRANSACTIONS`.
    pub is_implicit: Option<bool>,
    pub filter: Filter,
    pub metadata: TransactionMetadata,
}

/// The metadata that an application attaches to a transaction, with the options that it contains.
#[derive(Default)]
pub struct TransactionMetadata {
    entries: Metadata,
    /// Identifies the entries after the session has taken them.
    digest: Option<blake3::Hash>,
    consistency: Choice,
    as_of: Option<Moment>,
}

impl TransactionOptions {
    /// Reads the extra fields of BEGIN or RUN.
    pub fn read(extra: Metadata, message: &str) -> Result<Self, Failure> {
        let mut fields = Fields::new(extra);
        let is_read_only = match fields.text("mode")?.as_deref() {
            None => None,
            Some("r") => Some(true),
            Some("w") => Some(false),
            Some(_) => return Err(invalid("mode must be r or w")),
        };
        let options = TransactionOptions {
            is_read_only,
            timeout: fields.integer("tx_timeout")?.and_then(timeout_of),
            is_implicit: is_implicit("tx_type", fields.text("tx_type")?.as_deref())?,
            filter: Filter::take_from(&mut fields)?,
            metadata: TransactionMetadata::new(fields.map("tx_metadata")?.unwrap_or_default())?,
            ..Self::take_target(&mut fields)?
        };
        fields.finish(message)?;
        Ok(options)
    }

    /// Takes the database, the user and the bookmarks, which ROUTE has too. Drivers send an empty name for none.
    pub fn take_target(fields: &mut Fields) -> Result<Self, Failure> {
        Ok(TransactionOptions {
            database: fields.text("db")?.filter(|name| !name.is_empty()),
            impersonated: fields.text("imp_user")?.filter(|name| !name.is_empty()),
            bookmark: latest_bookmark(&fields.texts("bookmarks")?.unwrap_or_default())?,
            ..Self::default()
        })
    }

    /// Hands the metadata to the session, and returns the options of its next transaction.
    ///
    /// `of_address` is the consistency that the driver's address has chosen for transactions in READ mode.
    pub async fn prepare(&mut self, session: &mut Session, of_address: Choice) -> Result<Options, Failure> {
        let mut options = Options {
            is_read_only: self.is_read_only.unwrap_or_default(),
            timeout: self.timeout,
            allows_batches: self.is_implicit.unwrap_or_default(),
            wants_notifications: self.filter.allows_any(),
            ..Options::default()
        };
        options.reading.bookmark = self.bookmark.unwrap_or(options.reading.bookmark);
        if options.is_read_only {
            options.reading = of_address.apply_to(options.reading);
        }
        options.reading = self.metadata.consistency.apply_to(options.reading);
        if let Some(moment) = self.metadata.as_of {
            options.reading.as_of = Some(Box::pin(session.snapshot_as_of(moment)).await?);
            options.is_read_only = true;
        }
        session.set_metadata(mem::take(&mut self.metadata.entries));
        Ok(options)
    }

    /// Refuses the options of a statement that is its own transaction, if they ask for another kind.
    pub fn check_implicit(&self) -> Result<(), Failure> {
        if self.is_implicit == Some(false) {
            return Err(invalid(
                "a statement that is its own transaction cannot have the type EXPLICIT: begin a transaction first",
            ));
        }
        Ok(())
    }

    /// Refuses a later request of the transaction that has other options. It may repeat these ones.
    pub fn check_unchanged(&self, later: &Self) -> Result<(), Failure> {
        let database = |options: &Self| options.database.as_deref().map(normal_database_name);
        let is_read_only = Some(self.is_read_only.unwrap_or_default());
        let is_implicit = Some(self.is_implicit.unwrap_or_default());
        let changes = [
            ("database", differs(&database(later), &database(self))),
            ("impersonated user", differs(&later.impersonated, &self.impersonated)),
            ("access mode", differs(&later.is_read_only, &is_read_only)),
            ("bookmarks", later.bookmark > self.bookmark),
            ("timeout", differs(&later.timeout, &self.timeout)),
            ("type", differs(&later.is_implicit, &is_implicit)),
            ("filter of notifications", later.filter.or(self.filter) != self.filter),
            ("metadata", differs(&later.metadata.digest, &self.metadata.digest)),
        ];
        match changes.into_iter().find(|(_, is_changed)| *is_changed) {
            Some((option, _)) => Err(invalid(format!(
                "the {option} of a transaction can be chosen only when it begins"
            ))),
            None => Ok(()),
        }
    }
}

impl TransactionMetadata {
    pub fn new(entries: Metadata) -> Result<Self, Failure> {
        if entries.is_empty() {
            return Ok(Self::default());
        }
        let is_unknown = |key: &&String| key.starts_with(OWN_PREFIX) && !OWN_KEYS.contains(&key.as_str());
        if let Some(key) = entries.keys().find(is_unknown) {
            return Err(invalid(format!(
                "the metadata has the unknown option {:?}: the options are {}",
                shortened(key),
                OWN_KEYS.join(", ")
            )));
        }
        let moment = entries.get(AS_OF).filter(|value| **value != Value::Null);
        let as_of = moment.map(Moment::of_value).transpose();
        let mut hasher = blake3::Hasher::new();
        write!(hasher, "{entries:?}").expect("a hasher takes all bytes");
        Ok(TransactionMetadata {
            digest: Some(hasher.finalize()),
            consistency: Choice::of_transaction(&entries)?,
            as_of: as_of.map_err(|reason| invalid(format!("{AS_OF} is invalid: {reason}")))?,
            entries,
        })
    }
}

/// Returns the timeout that a client asks for. As in Neo4j, a number that is not positive asks for none.
pub fn timeout_of(milliseconds: i64) -> Option<Duration> {
    (milliseconds > 0).then(|| Duration::from_millis(milliseconds.cast_unsigned()))
}

/// Reads the type of a transaction, which was given in the field `key`.
pub fn is_implicit(key: &str, name: Option<&str>) -> Result<Option<bool>, Failure> {
    match name {
        None => Ok(None),
        Some(name) if name.eq_ignore_ascii_case("IMPLICIT") => Ok(Some(true)),
        Some(name) if name.eq_ignore_ascii_case("EXPLICIT") => Ok(Some(false)),
        Some(_) => Err(invalid(format!("{key} must be IMPLICIT or EXPLICIT"))),
    }
}

fn differs<T: PartialEq>(later: &Option<T>, first: &Option<T>) -> bool {
    later.is_some() && later != first
}
