//! Reads both databases, compares their digests, and finds examples of a difference.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::try_join;
use indicatif::HumanCount;
use kotoba_backup::Progress as _;

use super::copy::ROWS_PER_REPORT;
use super::digest::{Bucket, Digest, Hash, Hasher, bucket_of};
use super::entity::{Adaptation, Entity};
use super::neo4j::Neo4j;
use super::target::Target;
use crate::load::summary::Summary;
use crate::scan::Entities;
use kotoba_terminal::CliError;
use kotoba_terminal::output::{Format, note};
use kotoba_terminal::shown::Shown;

const EXAMPLES: usize = 10;
const MAX_NAMED_GROUPS: usize = 50;

pub(super) struct Verdict {
    summary: Summary,
    pub differences: Vec<String>,
}

impl Verdict {
    /// Returns the counts if the databases are equal.
    pub(super) fn into_result(self) -> Result<Summary, CliError> {
        if self.differences.is_empty() {
            return Ok(self.summary);
        }
        Err(CliError::Refused(format!(
            "the databases differ. If one of them was written meanwhile, stop its writers and migrate into an empty \
             cluster. A later comparison needs the --keep-id and --skip-unsupported of the migration.\n  {}",
            self.differences.join("\n  ")
        )))
    }
}

/// What one reading of one database has found.
#[derive(Default)]
struct Reading {
    hasher: Hasher,
    digest: Digest,
    /// For each hash in the wanted buckets, this has the number of entities and a description of one.
    samples: BTreeMap<(Entities, Hash), (u64, String)>,
}

impl Reading {
    fn add(&mut self, entities: Entities, entity: &Entity, wanted: &BTreeSet<Bucket>) {
        let hash = self.hasher.hash(entity);
        self.digest.add(entities, entity.group(), hash);
        if wanted.contains(&bucket_of(entities, hash)) {
            let sample = self.samples.entry((entities, hash));
            sample.or_insert_with(|| (0, entity.description())).0 += 1;
        }
    }

    /// Describes the entities of which this reading has more than the other.
    fn surplus(&self, other: &Reading) -> impl Iterator<Item = (Entities, &String)> {
        self.samples.iter().filter_map(|(key, (count, description))| {
            let others = other.samples.get(key).map_or(0, |(count, _)| *count);
            (*count > others).then_some((key.0, description))
        })
    }
}

pub(super) async fn compare(
    neo4j: &mut Neo4j,
    target: &Target,
    adaptation: &Adaptation,
    format: Format,
) -> Result<Verdict, CliError> {
    let (source, copy) = read_both(neo4j, target, adaptation, &BTreeSet::new(), format).await?;
    let mut summary = Summary::default();
    for ((entities, group), sum) in &copy.digest.groups {
        summary.count(*entities, group.clone(), sum.count);
    }
    let mut differences = differing_groups(&source.digest, &copy.digest);
    if !differences.is_empty() {
        note("the graphs differ; reading them again to find examples");
        let wanted = source.digest.differing_buckets(&copy.digest).take(EXAMPLES).collect();
        drop((source, copy));
        let (source, copy) = read_both(neo4j, target, adaptation, &wanted, format).await?;
        let only_source = source.surplus(&copy).map(|(entities, text)| (entities, "Neo4j", text));
        let only_copy = copy
            .surplus(&source)
            .map(|(entities, text)| (entities, "KotobaDB", text));
        let mut examples = Vec::from_iter(only_source.chain(only_copy));
        examples.sort_by_key(|(entities, ..)| *entities);
        let examples = examples.into_iter().take(EXAMPLES);
        differences.extend(examples.map(|(_, database, text)| format!("only in {database}: {text}")));
    }
    Ok(Verdict { summary, differences })
}

fn differing_groups(source: &Digest, copy: &Digest) -> Vec<String> {
    let describe = |key: &(Entities, String)| {
        let [original, copied] = [source, copy].map(|digest| digest.groups.get(key).copied().unwrap_or_default());
        let (kind, name) = (key.0.name(), &key.1);
        let counts = [original.count, copied.count].map(HumanCount);
        match (original == copied, original.count == copied.count) {
            (true, _) => None,
            (false, true) => Some(format!(
                "{kind} {name}: both have {}, but their contents differ",
                counts[0]
            )),
            (false, false) => Some(format!(
                "{kind} {name}: Neo4j has {}, and KotobaDB {}",
                counts[0], counts[1]
            )),
        }
    };
    let keys = BTreeSet::from_iter(source.groups.keys().chain(copy.groups.keys()));
    keys.into_iter().filter_map(describe).take(MAX_NAMED_GROUPS).collect()
}

async fn read_both(
    neo4j: &mut Neo4j,
    target: &Target,
    adaptation: &Adaptation,
    wanted: &BTreeSet<Bucket>,
    format: Format,
) -> Result<(Reading, Reading), CliError> {
    let total = 2 * (neo4j.count(Entities::Nodes).await? + neo4j.count(Entities::Relationships).await?);
    let (shown, done) = (Shown::new(format), std::cell::Cell::new(0_u64));
    let advance = || {
        if done.replace(done.get() + 1).is_multiple_of(ROWS_PER_REPORT) {
            shown.advance("comparing", done.get(), total, 0);
        }
    };
    let source = async {
        let mut reading = Reading::default();
        for entities in Entities::BOTH {
            let take = |mut entity| {
                advance();
                adaptation.add_id(&mut entity)?;
                let kept = if adaptation.skips_unsupported {
                    entity.without_unsupported(|_, _| ())
                } else {
                    Some(entity)
                };
                if let Some(entity) = kept {
                    reading.add(entities, &entity, wanted);
                }
                Ok(())
            };
            neo4j.each(entities, take).await?;
        }
        Ok(reading)
    };
    let copy = async {
        let mut reading = Reading::default();
        let take = |entities, entity| {
            advance();
            reading.add(entities, &entity, wanted);
        };
        target.each(take).await?;
        Ok(reading)
    };
    try_join(source, copy).await
}
