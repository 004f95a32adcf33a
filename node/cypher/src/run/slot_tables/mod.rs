//! Answers questions about the labels, properties and degrees of many nodes without their records and lists.
//!
//! A statement keeps a table for each question that it asks often. For each slot, the table holds the ids of the label, or a
//! [column](kotoba_graph::columns). The tables belong to one snapshot, and do not answer for what the transaction has changed.

mod table;
mod values;

use kotoba_graph::id::{EntityId, SLOTS, Slot};
use kotoba_graph::local::Ids;

use self::table::Table;
use super::batch::{Position, Vector};
use super::context::{Context, lock};
use super::deferred_reads::{ListRead, Reach};
use super::fetch::Fetched;
use super::local::Section;
use crate::datum::Datum;
use crate::error::Result;
use crate::plan::Column;
use crate::syntax::tree::{Direction, Labels};

/// A smaller batch does not count towards a table, so that short statements pay nothing.
const MIN_BATCH_ROWS: usize = 32;
/// A statement opens a table after so many nodes, which is one for each slot.
const NODES_WORTH_A_TABLE: usize = SLOTS as usize;
/// It opens the table at once for a batch of so many nodes, if they come slot by slot as those of a scan do.
const NODES_OF_A_SCAN: usize = 64;
const NODES_PER_SLOT_OF_A_SCAN: usize = 3;
const MAX_TABLES: usize = 16;
/// The tables keep at most this part of a statement's memory in use. They share it with the node cache.
const MEMORY_PART: usize = 8;
/// So many answers take one unit of fuel.
const ANSWERS_PER_UNIT: usize = 8;

/// A stored node, or none for any other value.
type Subject = Option<EntityId>;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Label,
    /// A property of the nodes in a column of the plan.
    Property(Column),
    Degree {
        is_out: bool,
        counts_loops: bool,
    },
}

#[derive(Clone, Copy)]
struct Question<'a> {
    kind: Kind,
    /// The label or the property.
    name: &'a str,
}

#[derive(Default)]
pub struct SlotTables(Vec<Asked>);

struct Asked {
    kind: Kind,
    name: String,
    nodes: usize,
    table: Option<Table>,
}

/// Returns the subjects at some rows, or none if they are too few for a table.
pub fn subjects(vector: Option<&Vector>, rows: &[Position]) -> Option<Vec<Subject>> {
    let vector = vector.filter(|_| rows.len() >= MIN_BATCH_ROWS)?;
    let stored = |node: &EntityId| node.virtual_number().is_none();
    Some(match vector {
        Vector::Nodes(nodes) => rows
            .iter()
            .map(|row| Some(nodes[*row as usize]).filter(stored))
            .collect(),
        Vector::Data(values) => {
            let is_of_nodes = |row: &Position| matches!(values[*row as usize], Datum::Node(_) | Datum::Null);
            rows.first().filter(|row| is_of_nodes(row))?;
            rows.iter()
                .map(|row| values[*row as usize].as_node().filter(stored))
                .collect()
        }
        Vector::Edges(..) => return None,
    })
}

/// Tests labels as far as that needs no records. Returns none if a table is still missing.
pub async fn test_labels(context: &Context, labels: &Labels, subjects: &[Subject]) -> Option<Vec<Option<bool>>> {
    let (operands, is_negated) = match labels {
        Labels::Name(name) => return test_label(context, name, subjects).await,
        Labels::Wildcard => return None,
        Labels::Not(inner) => (std::slice::from_ref(&**inner), true),
        Labels::All(operands) | Labels::Any(operands) => (operands.as_slice(), false),
    };
    // One operand with this truth decides the result.
    let decisive = matches!(labels, Labels::Any(_));
    let mut results = Some(Vec::from_iter(
        subjects.iter().map(|subject| subject.map(|_| !decisive)),
    ));
    for operand in operands {
        let truths = Box::pin(test_labels(context, operand, subjects)).await;
        results = results.zip(truths).map(|(results, truths)| {
            let combine = |(so_far, truth): (Option<bool>, Option<bool>)| match so_far? == decisive {
                true => so_far,
                false => truth,
            };
            results.into_iter().zip(truths).map(combine).collect()
        });
    }
    Some(results?.into_iter().map(|truth| Some(truth? != is_negated)).collect())
}

async fn test_label(context: &Context, name: &str, subjects: &[Subject]) -> Option<Vec<Option<bool>>> {
    context.plan.uses_label_sets.then_some(())?;
    let question = Question {
        kind: Kind::Label,
        name,
    };
    let answer = |table: &mut Table, section: &mut Section| {
        let ids = |node: EntityId| table.ids(node.slot()).map(|ids: &Ids| ids.contains(node));
        let mut truths = Vec::from_iter(subjects.iter().map(|subject| subject.and_then(ids)));
        if !section.changes.is_empty() || section.lists_reads() {
            for (truth, node) in truths.iter_mut().zip(subjects) {
                truth.take_if(|_| node.is_some_and(|node| !may_use_record(section, node)));
            }
        }
        truths
    };
    ask(context, question, subjects, answer).await
}

/// Returns whether what is stored about a node's record holds for the transaction. If so, this lists the read.
#[inline]
fn may_use_record(section: &mut Section, node: EntityId) -> bool {
    let is_unchanged = section.changes.is_empty() || section.changes.node_record(node).is_none();
    if is_unchanged {
        section.list_node(node);
    }
    is_unchanged
}

/// Returns the values of a property as far as they need no records, and misses the other subjects.
pub async fn properties(
    context: &Context,
    column: Column,
    name: &str,
    subjects: &[Subject],
) -> Result<Option<Fetched>> {
    if !context.plan.uses_columns {
        return Ok(None);
    }
    let kind = Kind::Property(column);
    let answer = |table: &mut Table, section: &mut Section| {
        let mut found = Fetched::of(subjects.len());
        let mut previous = None;
        for (index, subject) in subjects.iter().enumerate() {
            if subject.is_some() && *subject == previous {
                found.values.push(found.values[index - 1].clone());
                continue;
            }
            previous = match *subject {
                Some(node) if may_use_record(section, node) && table.push_value(node, &mut found.values)? => *subject,
                _ => None,
            };
            if previous.is_none() {
                found.missed.push(index);
                found.values.push(Datum::Null);
            }
        }
        section.units += subjects.len() / ANSWERS_PER_UNIT;
        Ok(found)
    };
    ask(context, Question { kind, name }, subjects, answer)
        .await
        .transpose()
}

/// Returns the numbers of edges of all types, as far as they need no lists.
pub async fn degrees(context: &Context, direction: Direction, subjects: &[Subject]) -> Option<Vec<Option<usize>>> {
    if !context.plan.uses_columns || lock(&context.changes).has_edges() {
        return None;
    }
    let mut sums = Some(vec![Some(0); subjects.len()]);
    for (is_out, excluded) in [(true, Direction::In), (false, Direction::Out)] {
        if direction == excluded {
            continue;
        }
        // A loop has both halves at its node, and counts once.
        let counts_loops = is_out || direction != Direction::Both;
        let kind = Kind::Degree { is_out, counts_loops };
        let edge_type = context.edge_types.number("");
        let answer = |table: &mut Table, section: &mut Section| {
            let mut degree_of = |node: EntityId| {
                let degree = table.degree(node)?;
                section.list_halves(ListRead {
                    node,
                    is_out,
                    edge_type,
                    reach: Reach::AllTypes,
                    to: None,
                    keys: degree as u32,
                });
                Some(degree)
            };
            Vec::from_iter(subjects.iter().map(|subject| subject.and_then(&mut degree_of)))
        };
        let degrees = ask(context, Question { kind, name: "" }, subjects, answer).await;
        let add = |(sum, degree): (Option<usize>, Option<usize>)| Some(sum? + degree?);
        sums = sums
            .zip(degrees)
            .map(|(sums, degrees)| sums.into_iter().zip(degrees).map(add).collect());
    }
    sums
}

/// Reads the slots that are worth it, and then lets a function use the table. Returns none if there is no table yet.
async fn ask<T>(
    context: &Context,
    question: Question<'_>,
    subjects: &[Subject],
    answer: impl FnOnce(&mut Table, &mut Section) -> T,
) -> Option<T> {
    let count = |section: &mut Section| lock(&context.reads).slot_tables.count(section, question, subjects);
    let mut due = context.locally(count).await?;
    while !due.is_empty() {
        let awaits_round = context.locally(|section| read_slots(context, section, question, &mut due));
        // The slots that this round fetches are read with the next batch.
        if awaits_round.await && due.is_empty() {
            context.next_round().await;
        }
    }
    let answer = |section: &mut Section| {
        section.units += subjects.len() / ANSWERS_PER_UNIT;
        Some(answer(lock(&context.reads).slot_tables.table(question)?, section))
    };
    context.locally(answer).await
}

/// Reads slots until the section is spent. Returns whether the next round fetches some of them.
fn read_slots(context: &Context, section: &mut Section, question: Question, due: &mut Vec<Slot>) -> bool {
    let mut reads = lock(&context.reads);
    if reads.slot_tables.bytes() > context.meter.limit() / MEMORY_PART {
        let tables = reads.slot_tables.0.iter_mut().flat_map(|asked| &mut asked.table);
        tables.for_each(Table::clear);
    }
    match reads.slot_tables.table(question) {
        Some(table) => {
            while !section.is_spent()
                && let Some(slot) = due.pop()
            {
                table.read(section, question, slot);
            }
        }
        None => due.clear(),
    }
    context.meter.set_cached(reads.cached_bytes());
    section.awaits_round
}

/// Returns the nodes among the subjects. A node that follows itself is left out.
#[inline]
fn nodes_of(subjects: &[Subject]) -> impl Iterator<Item = EntityId> {
    let mut previous = None;
    let nodes = subjects.iter().flatten().copied();
    nodes.filter(move |node| previous.replace(*node) != Some(*node))
}

impl SlotTables {
    /// Returns the memory that the entries of all tables keep in use.
    pub fn bytes(&self) -> usize {
        self.0
            .iter()
            .flat_map(|asked| &asked.table)
            .map(Table::held_bytes)
            .sum()
    }

    fn position(&self, question: Question) -> Option<usize> {
        self.0
            .iter()
            .position(|asked| asked.kind == question.kind && asked.name == question.name)
    }

    fn table(&mut self, question: Question) -> Option<&mut Table> {
        let position = self.position(question)?;
        self.0[position].table.as_mut()
    }

    /// Counts the questions of a batch. Returns the slots that are worth reading now, or none if there is no table yet.
    fn count(&mut self, section: &mut Section, question: Question, subjects: &[Subject]) -> Option<Vec<Slot>> {
        let first = nodes_of(subjects).next()?;
        if self.position(question).is_none() && self.0.len() < MAX_TABLES {
            self.0.push(Asked {
                kind: question.kind,
                name: question.name.to_owned(),
                nodes: 0,
                table: None,
            });
        }
        let position = self.position(question)?;
        let asked = &mut self.0[position];
        if asked.table.is_none() && asked.is_worth_a_table(subjects) {
            asked.table = Table::open(section, question, first);
        }
        Some(asked.table.as_mut()?.due_slots(subjects))
    }
}

impl Asked {
    fn is_worth_a_table(&mut self, subjects: &[Subject]) -> bool {
        let (mut nodes, mut slots, mut previous) = (0, 0, None);
        for node in nodes_of(subjects) {
            nodes += 1;
            slots += usize::from(previous.replace(node.slot()) != Some(node.slot()));
        }
        self.nodes += nodes;
        self.nodes >= NODES_WORTH_A_TABLE || nodes >= NODES_OF_A_SCAN.max(NODES_PER_SLOT_OF_A_SCAN * slots)
    }
}
