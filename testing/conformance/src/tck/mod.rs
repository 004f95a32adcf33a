//! Runs the cases of the openCypher TCK in `../shared/tck` against any database. `failing.txt` lists those that do not pass; every
//! other case has to, and one that passes has to leave the list.

mod feature;
pub mod notation;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use kotoba_cypher::{Cell, Kinds, Procedure, Procedures};
use kotoba_graph::value::Value;

use self::feature::{Case, Step};
use self::notation::Written;

const PROCEDURE: &str = "there exists a procedure ";

/// Names and rows.
pub type Table = (Vec<String>, Vec<Vec<Cell>>);

#[derive(Debug)]
pub struct Failure {
    pub code: String,
    pub message: String,
    /// It came before the statement was asked for a row.
    pub is_before_rows: bool,
}

pub trait Database {
    /// Whether the cases that bring procedures, or the others, are run.
    fn takes(&self, _brings_procedures: bool) -> bool {
        true
    }
    fn set_procedures(&mut self, procedures: Procedures);
    fn query(&mut self, text: &str, parameters: &BTreeMap<String, Value>) -> Result<Table, Failure>;
}

pub fn check(database: &mut impl Database) {
    let surprises = surprises(database).unwrap_or_default();
    assert!(surprises.is_empty(), "{}", surprises.join("\n"));
}

/// None where the cases are not there.
pub fn surprises(database: &mut impl Database) -> Option<Vec<String>> {
    let folder = kotoba_testing::shared("tck")?;
    let known: BTreeSet<&str> = include_str!("failing.txt")
        .lines()
        .filter(|line| !line.starts_with('#'))
        .collect();
    let mut database = Watched {
        inner: database,
        facts: None,
    };
    // Passed and all, of cases that expect a result and of those that expect an error.
    let (mut counts, mut surprises) = ([[0; 2]; 2], Vec::new());
    let mut found = 0;
    for file in features(&folder.join("features")) {
        for case in feature::cases(
            &file.file_stem().unwrap().to_string_lossy(),
            &fs::read_to_string(&file).unwrap(),
        ) {
            found += 1;
            let brings_procedures = case.steps.iter().any(|step| step.text.starts_with(PROCEDURE));
            if !database.inner.takes(brings_procedures) {
                continue;
            }
            let outcome = run(&mut database, &case, &folder);
            let count = &mut counts[usize::from(case.steps.iter().any(|step| step.text.contains("should be raised")))];
            *count = [count[0] + usize::from(outcome.is_ok()), count[1] + 1];
            match (outcome, known.contains(case.name.as_str())) {
                (Err(why), false) => surprises.push(format!("{}: {why}", case.name)),
                (Ok(()), true) => surprises.push(format!("{}: it passes: take it out of failing.txt", case.name)),
                _ => {}
            }
        }
    }
    eprintln!("TCK, passed and all: results {:?}, errors {:?}", counts[0], counts[1]);
    assert!(found > 2_500 && counts[0][1] > 0, "the cases were not found");
    Some(surprises)
}

fn features(folder: &Path) -> BTreeSet<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let files = paths.flat_map(|path| if path.is_dir() { features(&path) } else { [path].into() });
    files
        .filter(|file| file.extension().is_some_and(|ending| ending == "feature"))
        .collect()
}

fn run(database: &mut Watched<impl Database>, case: &Case, folder: &Path) -> Result<(), String> {
    let mut procedures = Procedures::default();
    let signatures = case
        .steps
        .iter()
        .filter_map(|step| Some((step.text.strip_prefix(PROCEDURE)?, step)));
    signatures.for_each(|(signature, step)| procedures.add(procedure(signature, &step.table)));
    database.inner.set_procedures(procedures);
    if !database.facts()?.is_empty() {
        database
            .query("MATCH (n) DETACH DELETE n", &BTreeMap::new())
            .map_err(|failure| format!("{failure:?}"))?;
    }
    let (mut parameters, mut before, mut query) = (BTreeMap::new(), Facts::new(), "");
    let mut outcome = Ok(Table::default());
    for Step { text, block, table } in &case.steps {
        let mut set_up = |text: &str| {
            database
                .query(text, &BTreeMap::new())
                .map(drop)
                .map_err(|failure| format!("{failure:?}"))
        };
        let checked = match text.as_str() {
            "an empty graph" | "any graph" => Ok(()),
            "having executed:" => set_up(block),
            "parameters are:" => {
                parameters.extend(
                    table
                        .iter()
                        .map(|row| (row[0].clone(), Written::parse(&row[1]).into_value())),
                );
                Ok(())
            }
            "executing query:" | "executing control query:" => {
                before = database.facts()?;
                (query, outcome) = (block, database.query(block, &parameters));
                Ok(())
            }
            "no side effects" | "the side effects should be:" => check_effects(&before, &database.facts()?, table),
            _ if text.starts_with(PROCEDURE) => Ok(()),
            _ if text.starts_with("the result should be") => check_result(text, &outcome, table),
            _ if text.contains("should be raised") => {
                check_error(text, &outcome).and(check_effects(&before, &database.facts()?, &[]))
            }
            _ => {
                let name = text
                    .strip_prefix("the ")
                    .and_then(|text| text.strip_suffix(" graph"))
                    .expect(text);
                let script = fs::read_to_string(folder.join(format!("graphs/{name}.cypher"))).unwrap();
                script
                    .split(';')
                    .filter(|text| !text.trim().is_empty())
                    .try_for_each(set_up)
            }
        };
        checked.map_err(|why| format!("{why}\n    {}", query.split_whitespace().collect::<Vec<_>>().join(" ")))?;
    }
    Ok(())
}

/// `name(in :: TYPE?) :: (out :: TYPE?) :`, with a table of inputs and outputs.
fn procedure(signature: &str, table: &[Vec<String>]) -> Procedure {
    let parts: Vec<&str> = signature.split(['(', ')']).collect();
    let fields = |list: &str| {
        let kinds = |name: &str| match name.trim_matches([' ', '?']) {
            "BOOLEAN" => Kinds::BOOLEAN,
            "INTEGER" => Kinds::INTEGER,
            "FLOAT" => Kinds::FLOAT,
            "NUMBER" => Kinds::NUMBER,
            "STRING" => Kinds::STRING,
            _ => Kinds::ANY,
        };
        Vec::from_iter(
            list.split(',')
                .filter_map(|field| field.split_once("::"))
                .map(|(name, kind)| (name.trim().to_owned(), kinds(kind))),
        )
    };
    let rows = table
        .iter()
        .skip(1)
        .map(|row| row.iter().map(|cell| Written::parse(cell).into_value()).collect());
    let rows: Vec<Vec<Value>> = rows.collect();
    Procedure {
        name: parts[0].to_owned(),
        inputs: fields(parts[1]),
        outputs: fields(parts[3]).into_iter().map(|(name, _)| name).collect(),
        body: Box::new(move |inputs| {
            let fits = |row: &&Vec<Value>| inputs.iter().zip(*row).all(|(given, own)| given.ordered(own).is_eq());
            rows.iter()
                .filter(fits)
                .map(|row| row[inputs.len()..].to_vec())
                .collect()
        }),
    }
}

fn check_result(step: &str, outcome: &Result<Table, Failure>, table: &[Vec<String>]) -> Result<(), String> {
    let (names, rows) = outcome.as_ref().map_err(|failure| format!("{failure:?}"))?;
    let Some((header, expected)) = table.split_first() else {
        return rows
            .is_empty()
            .then_some(())
            .ok_or(format!("{} rows, expected none", rows.len()));
    };
    if BTreeSet::from_iter(names) != BTreeSet::from_iter(header) {
        return Err(format!("columns {names:?}, expected {header:?}"));
    }
    let text = |value: Written| value.text(step.contains("ignoring element order"));
    let position = |name| names.iter().position(|own| own == name).unwrap();
    let found = rows.iter().map(|row| {
        header
            .iter()
            .map(|name| text(Written::of(&row[position(name)])))
            .collect()
    });
    let expected = expected
        .iter()
        .map(|row| row.iter().map(|cell| text(Written::parse(cell))).collect());
    let mut both: [Vec<Vec<String>>; 2] = [found.collect(), expected.collect()];
    if !step.contains("in order") {
        both.iter_mut().for_each(|rows| rows.sort());
    }
    (both[0] == both[1])
        .then_some(())
        .ok_or(format!("rows {:?}, expected {:?}", both[0], both[1]))
}

fn check_error(step: &str, outcome: &Result<Table, Failure>) -> Result<(), String> {
    let failure = outcome.as_ref().err().ok_or(format!("no error, expected {step}"))?;
    let is_of_its_type = match step.split(' ').nth(1).unwrap() {
        "ProcedureError" => failure.code.starts_with("Neo.ClientError.Procedure."),
        "ConstraintVerificationFailed" => failure.code.ends_with(".ConstraintValidationFailed"),
        name => failure.code.rsplit('.').next() == Some(name),
    };
    match is_of_its_type && (failure.is_before_rows || !step.contains("compile time")) {
        true => Ok(()),
        false => Err(format!("{} {}, expected {step}", failure.code, failure.message)),
    }
}

/// All that side effects are counted in: a kind, and one thing of it.
type Facts = BTreeSet<(&'static str, String)>;

/// A database whose graph is read again only behind a statement.
struct Watched<'a, D> {
    inner: &'a mut D,
    facts: Option<Facts>,
}

impl<D: Database> Watched<'_, D> {
    fn query(&mut self, text: &str, parameters: &BTreeMap<String, Value>) -> Result<Table, Failure> {
        self.facts = None;
        self.inner.query(text, parameters)
    }

    fn facts(&mut self) -> Result<Facts, String> {
        let facts = self.facts.take().map_or_else(|| read_facts(self.inner), Ok)?;
        Ok(self.facts.insert(facts).clone())
    }
}

fn read_facts(database: &mut impl Database) -> Result<Facts, String> {
    let all = database.query("MATCH (n) OPTIONAL MATCH (n)-[r]->() RETURN n, r", &BTreeMap::new());
    let mut facts = Facts::new();
    for cell in all.map_err(|failure| format!("{failure:?}"))?.1.into_iter().flatten() {
        let (kind, id, labels, properties) = match &cell {
            Cell::Node(node) => ("nodes", node.id, node.labels.as_slice(), &node.properties),
            Cell::Edge(edge) => ("relationships", edge.id, &[][..], &edge.properties),
            _ => continue,
        };
        facts.insert((kind, id.to_string()));
        facts.extend(labels.iter().map(|label| ("labels", label.clone())));
        facts.extend(
            properties
                .iter()
                .map(|property| ("properties", format!("{id} {property:?}"))),
        );
    }
    Ok(facts)
}

fn check_effects(before: &Facts, after: &Facts, table: &[Vec<String>]) -> Result<(), String> {
    let mut found = BTreeMap::<String, usize>::new();
    for (sign, one, other) in [('+', after, before), ('-', before, after)] {
        one.difference(other)
            .for_each(|(kind, _)| *found.entry(format!("{sign}{kind}")).or_default() += 1);
    }
    let expected = table
        .iter()
        .map(|row| (row[0].clone(), row[1].parse().unwrap()))
        .filter(|(_, count)| *count > 0);
    let expected: BTreeMap<String, usize> = expected.collect();
    (found == expected)
        .then_some(())
        .ok_or(format!("side effects {found:?}, expected {expected:?}"))
}
