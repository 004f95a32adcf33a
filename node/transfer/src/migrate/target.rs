//! The cluster into which a graph is moved: its checks, its schema, and the reading for a comparison.

use std::time::{Duration, Instant};

use kotoba_backup::Progress as _;
use kotoba_proto::cluster::DatabaseCalls;
use kotoba_proto::v1::{Consistency, FindNodes};
use kotoba_proto::{ClusterError, KotobaCluster, Options};
use kotoba_state::meta::DEFAULT_DATABASE;

use super::entity::Entity;
use super::schema::{self, Row, Rule};
use crate::scan::{Entities, Scan};
use kotoba_terminal::cell;
use kotoba_terminal::output::{Format, note};
use kotoba_terminal::pace::{ASK_AGAIN_AFTER, PATIENCE, may_pass};
use kotoba_terminal::progress::Bar;
use kotoba_terminal::shown::Shown;
use kotoba_terminal::{CliError, ClientArgs};

/// A constraint is checked against all of the graph before its statement returns.
const STATEMENT_WITHIN: Duration = Duration::from_secs(3_600);
/// The wait for indexes ends if none has advanced for so long.
const STALLED_AFTER: Duration = Duration::from_secs(1_800);
const LOOK_EVERY: Duration = Duration::from_millis(200);

pub(super) struct Target {
    pub cluster: KotobaCluster,
    pub cluster_id: String,
    /// This is true if a restore or a first load had begun when the command connected.
    pub has_restore: bool,
}

impl Target {
    pub(super) async fn connect(client: &ClientArgs) -> Result<Self, CliError> {
        let status = client.connect()?.get_status().await?;
        let cluster = client.connect_with_patience(client.deadline())?;
        if cluster.options().consistency != Consistency::Strong {
            return Err(CliError::Usage("a migration needs --consistency strong".to_owned()));
        }
        Ok(Target {
            cluster_id: crate::target_id(&cluster, status.cluster_id).await?,
            cluster,
            has_restore: status.restore.is_some(),
        })
    }

    pub(super) async fn database_name(&self) -> Result<String, ClusterError> {
        match DatabaseCalls(self.cluster.clone()).get().await {
            Ok(database) => Ok(database.name),
            // A cluster refuses this call during its first load, which fills the default database.
            Err(ClusterError::Unsupported { .. } | ClusterError::Refused(_)) => Ok(DEFAULT_DATABASE.to_owned()),
            Err(error) => Err(error),
        }
    }

    pub(super) async fn check_empty(&self) -> Result<(), CliError> {
        let first = FindNodes {
            limit: 1,
            ..FindNodes::default()
        };
        match self.cluster.execute_query(first).await?.next().await? {
            None => Ok(()),
            Some(_) => Err(CliError::Refused(
                "the cluster already has nodes, but a migration needs an empty one. To resume a migration, use its folder or \
                 its --work-dir; to compare the databases, use --verify-only"
                    .to_owned(),
            )),
        }
    }

    /// Returns why the cluster cannot have an index or a constraint.
    pub(super) async fn objection_to(&self, rule: &Rule) -> Result<Option<String>, CliError> {
        let Some(statement) = rule.statement() else {
            return Ok(Some("KotobaDB has nothing of this kind".to_owned()));
        };
        if let Some(analyzer) = &rule.analyzer {
            let available = self.table("CALL db.index.fulltext.listAvailableAnalyzers()").await?;
            if !available.iter().any(|row| row["analyzer"] == **analyzer) {
                return Ok(Some(format!("KotobaDB lacks the analyzer {analyzer}")));
            }
        }
        match self.table(&format!("EXPLAIN {statement}")).await {
            Ok(_) => Ok(None),
            Err(ClusterError::Invalid(reason)) => Ok(Some(reason)),
            Err(error) => Err(error.into()),
        }
    }

    /// Fails if an index or a constraint of the cluster stands in the way of one of Neo4j's.
    pub(super) async fn check_conflicts(&self, wanted: &[Rule]) -> Result<(), CliError> {
        for own in self.schema().await? {
            let conflicts = |rule: &&Rule| **rule != own && (rule.name == own.name || rule.is_equivalent(&own));
            if let Some(rule) = wanted.iter().find(conflicts) {
                return Err(CliError::Refused(format!(
                    "the cluster has {own}, which stands in the way of Neo4j's {rule}: drop it"
                )));
            }
        }
        Ok(())
    }

    pub(super) async fn create_schema(&self, rules: &[Rule], format: Format) -> Result<(), CliError> {
        if rules.is_empty() {
            return Ok(());
        }
        note(format!("creating {} indexes and constraints", rules.len()));
        let shown = Shown::new(format);
        for (done, rule) in (0..).zip(rules) {
            shown.advance("creating the schema", done, rules.len() as u64, 0);
            if let Some(statement) = rule.statement() {
                let created = self.table(&statement).await;
                created.inspect_err(|_| shown.remark(&format!("cannot create {rule}")))?;
            }
        }
        self.await_indexes(&shown).await
    }

    async fn await_indexes(&self, shown: &Shown) -> Result<(), CliError> {
        let (mut most_done, mut advanced) = (0.0, Instant::now());
        loop {
            let indexes = self.table(schema::SHOW_INDEXES).await?;
            if let Some(failed) = indexes.iter().find(|row| row["state"] == "FAILED") {
                let (name, reason) = (&failed["name"], &failed["failureMessage"]);
                return Err(CliError::Refused(format!("the index {name} has failed: {reason}")));
            }
            let Some(unfinished) = indexes.iter().find(|row| row["state"] != "ONLINE") else {
                return Ok(());
            };
            let done: f64 = indexes.iter().filter_map(|row| row["populationPercent"].as_f64()).sum();
            if done > most_done {
                (most_done, advanced) = (done, Instant::now());
            } else if advanced.elapsed() > STALLED_AFTER {
                return Err(CliError::Refused(format!(
                    "the index {} makes no progress: see `kotoba health`",
                    unfinished["name"]
                )));
            }
            shown.advance("building indexes", done as u64, 100 * indexes.len() as u64, 0);
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    /// Describes the indexes and constraints that the cluster lacks. Further ones are only mentioned.
    pub(super) async fn missing_of(&self, wanted: &[Rule]) -> Result<Vec<String>, CliError> {
        let own = self.schema().await?;
        for rule in own.iter().filter(|rule| !wanted.contains(rule)) {
            note(format!("only KotobaDB has {rule}"));
        }
        let missing = wanted.iter().filter(|rule| !own.contains(rule));
        Ok(missing.map(|rule| format!("only in Neo4j: {rule}")).collect())
    }

    /// Gives all nodes of one snapshot, and then all its relationships.
    pub(super) async fn each(&self, mut take: impl FnMut(Entities, Entity)) -> Result<(), CliError> {
        let bar = Bar::start(Format::Json, 0);
        let mut scan = Scan::begin(self.cluster.clone(), self.cluster.options().deadline, &bar).await?;
        let read = async {
            for entities in Entities::BOTH {
                let take_row = |row| Entity::of_target(row).map(|entity| take(entities, entity));
                scan.each(entities, take_row).await?;
            }
            Ok(())
        };
        let read = read.await;
        scan.end().await;
        read
    }

    async fn schema(&self) -> Result<Vec<Rule>, CliError> {
        let indexes = self.table(schema::SHOW_INDEXES).await?;
        let constraints = self.table(schema::SHOW_CONSTRAINTS).await?;
        Ok(schema::rules(&indexes, &constraints))
    }

    /// Runs a statement that may be repeated. It outlasts the loss of a member.
    async fn table(&self, statement: &str) -> Result<Vec<Row>, ClusterError> {
        let cluster = self.cluster.with_options(Options {
            deadline: STATEMENT_WITHIN,
            ..self.cluster.options().clone()
        });
        let mut first_failure = None;
        loop {
            match cell::table(&cluster, statement).await {
                Err(error)
                    if may_pass(&error) && first_failure.get_or_insert_with(Instant::now).elapsed() < PATIENCE =>
                {
                    tokio::time::sleep(ASK_AGAIN_AFTER).await;
                }
                outcome => return outcome,
            }
        }
    }
}
