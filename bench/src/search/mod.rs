//! Vector and full-text search on one member, beside Neo4j.

mod data;
mod database;
mod texts;
mod vectors;

use std::path::Path;

use anyhow::Result;
use tempfile::TempDir;

use self::data::Vectors;
use self::database::Database;
use self::vectors::{DataSet, WANTED_RECALL};
use crate::goals::Bound::{AtLeast, AtMost};
use crate::members::Members;
use crate::neo4j::{self, NEO4J_IP};
use crate::process::Process;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const TITLE: &str = "Search";
const PARTITIONS: u32 = 16;
const NEIGHBOURS: usize = 10;
const QUESTIONS: u64 = 100;
/// No row has this seed or a later one.
const FIRST_QUESTION: u64 = 1 << 40;
const ROWS_AT_ONCE: u64 = 500;
const NAMES: [&str; 2] = ["KotobaDB", "Neo4j"];

const LOAD: &str = "load µs/row";
const SCAN: &str = "scan µs/row";
const FIRST_ANSWER: &str = "first answer s";
const RECALL: &str = "recall %";
const SEARCH: &str = "search ms";
const BUSY: &str = "beside a writer ms";

pub async fn measure(settings: &Settings) -> Result<Report> {
    let Some(script) = &settings.programs.neo4j else {
        return Ok(Report::new(TITLE, "This part was skipped, because it needs Neo4j."));
    };
    let about = format!(
        "One member with {PARTITIONS} partitions and Neo4j Community each hold {} rows, and have their default settings. \
         One client asks {QUESTIONS} questions for the best {NEIGHBOURS} rows. A time is the mean over the questions, and the \
         median of the rounds. The first answer is timed from the statement that creates the index over the loaded rows. The \
         writer replaces 100 indexed values a second.",
        settings.sizes.search_rows
    );
    let report = compare_vectors(Report::new(TITLE, &about), settings, script).await?;
    let report = compare_texts(report, settings, script).await?;
    measure_limits(report, settings).await
}

/// Each data set gets new databases, so that none has the data of another in its caches.
struct Pair {
    databases: [Database; 2],
    _member: Members,
    _neo4j: Process,
    _home: TempDir,
}

impl Pair {
    async fn start(settings: &Settings, script: &Path) -> Result<Self> {
        let home = TempDir::new_in(&settings.data_dir)?;
        let (neo4j, member) = tokio::try_join!(neo4j::start(script, home.path()), start_member(settings))?;
        Ok(Pair {
            databases: [
                Database::connect(member.bolt_address(0)?).await?,
                Database::connect(format!("{NEO4J_IP}:7687")).await?,
            ],
            _member: member,
            _neo4j: neo4j,
            _home: home,
        })
    }
}

async fn start_member(settings: &Settings) -> Result<Members> {
    Members::start_with_bolt(settings, 1, PARTITIONS).await
}

async fn compare_vectors(mut report: Report, settings: &Settings, script: &Path) -> Result<Report> {
    let columns = &[LOAD, SCAN, FIRST_ANSWER, "neighbours asked", RECALL, SEARCH, BUSY];
    let mut table = Table::new(["database", "dimensions"], columns);
    for dimensions in [384, 1_536] {
        let data = DataSet::new(
            "Chunk",
            Vectors::clusters(dimensions as usize),
            settings.sizes.search_rows,
        );
        let mut pair = Pair::start(settings, script).await?;
        for (name, database) in NAMES.into_iter().zip(&mut pair.databases) {
            let is_own = name == NAMES[0];
            let (load, scan) = (data.load(database).await?, data.scan(database).await?);
            let first_answer = data.create_index(database, false).await?;
            let searched = data.measure(database, !is_own, settings.rounds).await?;
            let (asked, recall) = (searched.asked_neighbours, 100.0 * searched.recall);
            let busy = data.time_beside_writer(database, asked, settings.rounds).await?;
            table.enter(
                name,
                dimensions,
                [
                    load,
                    scan,
                    first_answer,
                    asked as f64,
                    recall,
                    searched.milliseconds,
                    busy,
                ],
            );
            eprintln!("{}", table.text());
        }
        let own = |column| table.value(NAMES[0], dimensions, column);
        let ratio = |column| Some(own(column)? / table.value(NAMES[1], dimensions, column)?);
        let what = |what: &str| format!("{dimensions} dimensions: {what}");
        report = report
            .goal(
                &what("recall of the 10 nearest, in %"),
                AtLeast(100.0 * WANTED_RECALL),
                own(RECALL),
            )
            .goal(&what("time of a search, relative to Neo4j"), AtMost(1.0), ratio(SEARCH))
            .goal(
                &what("time to the first answer, relative to Neo4j"),
                AtMost(0.25),
                ratio(FIRST_ANSWER),
            )
            .goal(
                &what("time of a search beside a writer, relative to a quiet one"),
                AtMost(3.0),
                own(BUSY).zip(own(SEARCH)).map(|(busy, quiet)| busy / quiet),
            );
    }
    let about = "The vectors lie in 200 overlapping clusters, which vary in 32 dimensions, with noise in all dimensions. \
        Neo4j is asked for twice as many neighbours until they include 98 % of the true ten. The scan orders all rows by \
        `vector.similarity.cosine`, without an index.";
    Ok(report.heading("Vectors", about).table(&table))
}

async fn compare_texts(report: Report, settings: &Settings, script: &Path) -> Result<Report> {
    let rows = settings.sizes.search_rows;
    let mut pair = Pair::start(settings, script).await?;
    let own = texts::measure(&mut pair.databases[0], rows, settings.rounds).await?;
    let other = texts::measure(&mut pair.databases[1], rows, settings.rounds).await?;
    let mut table = Table::new(["database", "rows"], &[FIRST_ANSWER, SEARCH, BUSY]);
    for (name, measured) in NAMES.into_iter().zip([&own, &other]) {
        table.enter(
            name,
            rows,
            [
                measured.first_answer_seconds,
                measured.milliseconds,
                measured.milliseconds_beside_writer,
            ],
        );
    }
    eprintln!("{}", table.text());
    let about = "A text has 30 to 120 made-up words, and a question has 8. Their frequencies follow Zipf's law.";
    Ok(report
        .heading("Full text", about)
        .table(&table)
        .require(
            "full text: searches whose rows or scores differ from Neo4j's",
            AtMost(0.0),
            Some(texts::count_differences(&own.answers, &other.answers) as f64),
        )
        .goal(
            "full text: time of a search, relative to Neo4j",
            AtMost(1.0),
            Some(own.milliseconds / other.milliseconds),
        )
        .goal(
            "full text: time of a search beside a writer, relative to a quiet one",
            AtMost(3.0),
            Some(own.milliseconds_beside_writer / own.milliseconds),
        ))
}

async fn measure_limits(report: Report, settings: &Settings) -> Result<Report> {
    let columns = &[
        FIRST_ANSWER,
        RECALL,
        SEARCH,
        "with a filter ms",
        "index MiB",
        "member MiB",
        "after a restart s",
    ];
    let mut table = Table::new(["vectors", "rows"], columns);
    let rows = settings.sizes.search_rows;
    for (name, vectors, rows) in [
        ("noise", Vectors::noise(384), rows),
        ("clusters", Vectors::clusters(384), 10 * rows),
    ] {
        let data = DataSet::new("Chunk", vectors, rows);
        let mut member = start_member(settings).await?;
        let mut database = Database::connect(member.bolt_address(0)?).await?;
        data.load(&mut database).await?;
        let first_answer = data.create_index(&mut database, true).await?;
        let searched = data.measure(&mut database, false, settings.rounds).await?;
        let filtered = data.time_with_filter(&mut database, settings.rounds).await?;
        let index_mib = member.metric("kotoba_search_cache_bytes").await? / f64::from(1 << 20);
        let member_mib = member.processes[0].memory_mib()?;

        member.processes[0].kill()?;
        member.processes[0].restart()?;
        member.wait_until_well().await?;
        let restarted = data
            .first_search(&mut Database::connect(member.bolt_address(0)?).await?)
            .await?;
        let recall = 100.0 * searched.recall;
        table.enter(
            name,
            rows,
            [
                first_answer,
                recall,
                searched.milliseconds,
                filtered,
                index_mib,
                member_mib,
                restarted,
            ],
        );
        eprintln!("{}", table.text());
    }
    let about = "KotobaDB alone searches vectors of 384 dimensions. Pure noise has no near neighbours, which is the worst \
        case for recall. Each index also holds a property for a filter, which passes one row in 100. The last column has \
        the time of the first search after the member was killed and serves again.";
    Ok(report.heading("Noise, and ten times the rows", about).table(&table))
}
