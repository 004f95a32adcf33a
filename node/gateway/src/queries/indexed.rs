//! Searches by an index. It gives candidates, whose records the plan tests; so rows, order and cursors are those of a scan.

use kotoba_graph::key::index::entity_of;
use kotoba_graph::query::{Candidate, Filter, Query, Test};
use kotoba_graph::read::{Answer, Pair, Read};
use kotoba_graph::record::Locator;
use kotoba_graph::schema::{Lookup, Schema};
use kotoba_transaction::{LocalViews, ReadError, StepAnswers};

use super::class::Work;
use super::{Part, QueryError, QueryRequest, RunningQuery};

/// Each page of an answer reads them anew. Where there are more, a scan soon finds some.
const MAX_CANDIDATES: usize = 10_000;
const PAGE_KEYS: usize = 256;
const SCANS_AT_ONCE: usize = 128;

impl QueryRequest {
    pub(super) fn is_search(&self) -> bool {
        matches!(self.query, Query::FindNodes { .. } | Query::FindEdges { .. })
    }

    /// The combinations that the lists of its filters give.
    pub(super) fn listed_values(&self) -> usize {
        let (Query::FindNodes { filters, .. } | Query::FindEdges { filters, .. }) = &self.query else {
            return 0;
        };
        let values = |filter: &Filter| {
            if let Test::In(values) = &filter.test {
                values.len().max(1)
            } else {
                1
            }
        };
        filters.iter().map(values).fold(1, usize::saturating_mul)
    }

    pub(super) fn lookup(&self, schema: &Schema) -> Option<Lookup> {
        match &self.query {
            Query::FindNodes { label, filters, .. } => schema.lookup(false, label.as_ref()?, filters),
            Query::FindEdges { edge_type, filters, .. } => schema.lookup(true, edge_type.as_ref()?, filters),
            _ => None,
        }
    }
}

impl<P: Part> RunningQuery<'_, P> {
    /// None where they are too many, or the index is not complete at the snapshot.
    pub(super) async fn candidates(
        &self,
        mut lookup: Lookup,
        work: &mut Work,
        views: &mut LocalViews,
    ) -> Result<Option<Vec<Candidate>>, QueryError> {
        let mut markers = lookup.marker.keys();
        let mut next_marker = || markers.next().map(|key| Read::Get { key });
        let (mut reads, mut found) = (Vec::from_iter(next_marker()), Vec::new());
        while found.len() <= MAX_CANDIDATES {
            while reads.len() < SCANS_AT_ONCE
                && let Some(scans) = lookup.next_scans(&self.schema, PAGE_KEYS)
            {
                reads.extend(scans);
            }
            if reads.is_empty() {
                return Ok(Some(found));
            }
            work.reads += reads.len();
            let _turn = self.turn(work).await?;
            let StepAnswers { answers, deferred, .. } = self.read(views, reads).await?;
            reads = deferred;
            for answer in answers {
                match answer {
                    Answer::Value(None) => match next_marker() {
                        Some(read) => reads.push(read),
                        None => return Ok(None),
                    },
                    Answer::Lost(_) => return Ok(None),
                    Answer::Pairs { pairs, more } => {
                        reads.extend(more);
                        found.extend(pairs.iter().map(candidate).collect::<Result<Vec<_>, _>>()?);
                    }
                    Answer::Value(Some(_)) | Answer::Ends(_) | Answer::Deferred => {}
                }
            }
        }
        Ok(None)
    }
}

fn candidate((key, value): &Pair) -> Result<Candidate, ReadError> {
    let broken =
        |error: &dyn std::error::Error| ReadError::Broken(format!("an entry of an index cannot be read: {error}"));
    let locator = (!value.is_empty()).then(|| Locator::decode(value)).transpose();
    Ok((
        entity_of(key).map_err(|error| broken(&error))?,
        locator.map_err(|error| broken(&error))?,
    ))
}
