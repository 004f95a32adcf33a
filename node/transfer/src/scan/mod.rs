//! Reads all nodes, or all relationships, of one snapshot; page by page, so that any member can go on.

mod hold;

use std::time::Duration;

use kotoba_proto::cluster::Search;
use kotoba_proto::v1::{FindEdges, FindNodes, Query, Row};
use kotoba_proto::{KotobaCluster, Options};

use self::hold::Hold;
use kotoba_terminal::CliError;
use kotoba_terminal::PAGE_ROWS;
use kotoba_terminal::progress::Bar;

/// How often a page may break off without a new row in between.
const MOST_BREAKS: u32 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Entities {
    Nodes,
    Relationships,
}

impl Entities {
    pub(super) const BOTH: [Entities; 2] = [Entities::Nodes, Entities::Relationships];

    pub(super) fn name(self) -> &'static str {
        match self {
            Entities::Nodes => "nodes",
            Entities::Relationships => "relationships",
        }
    }

    fn query(self, limit: u64) -> Query {
        match self {
            Entities::Nodes => FindNodes {
                limit,
                ..FindNodes::default()
            }
            .into(),
            Entities::Relationships => FindEdges {
                limit,
                ..FindEdges::default()
            }
            .into(),
        }
    }
}

pub(super) struct Scan<'a> {
    pub snapshot: u64,
    hold: Hold,
    cluster: KotobaCluster,
    bar: &'a Bar,
    read: u64,
}

impl<'a> Scan<'a> {
    /// Takes the snapshot and holds it. From then on members that cannot be reached are waited for, for `patience`.
    pub(super) async fn begin(cluster: KotobaCluster, patience: Duration, bar: &'a Bar) -> Result<Self, CliError> {
        // A query that may give a cursor reads at a timestamp that holds for all partitions.
        let snapshot = cluster.execute_query(Entities::Nodes.query(1)).await?.snapshot().0;
        let hold = Hold::take(cluster.clone(), snapshot, bar).await;
        let cluster = cluster.with_options(Options {
            as_of: Some(snapshot),
            unreachable_after: patience,
            ..cluster.options().clone()
        });
        if bar.is_shown() {
            let counts = Entities::BOTH.map(|entities| cluster.count(entities.query(0)));
            // A graph that is too large for one count is exported all the same.
            let counts = futures::future::try_join_all(counts).await.unwrap_or_default();
            bar.set_total(counts.into_iter().sum());
        }
        Ok(Scan {
            snapshot,
            hold,
            cluster,
            bar,
            read: 0,
        })
    }

    /// Releases the snapshot.
    pub(super) async fn end(self) {
        self.hold.release().await;
    }

    /// Hands each over once; gives their number.
    pub(super) async fn each(
        &mut self,
        entities: Entities,
        mut take: impl FnMut(Row) -> Result<(), CliError>,
    ) -> Result<u64, CliError> {
        let (before, mut search) = (self.read, Search::from(entities.query(PAGE_ROWS)));
        // A page that is asked for again has the same rows in the same order: those that were taken are passed over.
        let (mut taken, mut breaks) = (0, 0);
        loop {
            let mut rows = self.cluster.execute_query(search.clone()).await?;
            let mut seen = 0;
            let ended = loop {
                match rows.next().await {
                    Ok(Some(_)) if seen < taken => {}
                    Ok(Some(row)) => {
                        take(row)?;
                        (taken, breaks, self.read) = (taken + 1, 0, self.read + 1);
                        self.bar.advance(self.read, || format!("reading {}", entities.name()));
                    }
                    Ok(None) => break Ok(()),
                    Err(error) => break Err(error),
                }
                seen += 1;
            };
            match (ended, rows.cursor()) {
                (Err(_), _) if breaks < MOST_BREAKS => breaks += 1,
                (Err(error), _) => return Err(error.into()),
                (Ok(()), Some(cursor)) => (search.cursor, taken) = (Some(cursor.clone()), 0),
                (Ok(()), None) => return Ok(self.read - before),
            }
        }
    }
}
