//! Streams files as batches of operations, on a blocking thread.
//!
//! Nodes go in the order of their files. Relationships are sorted first: in the order of a file they fall on random keys, and the
//! members would write a whole page for each end of each.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use csv::StringRecord;
use kotoba_proto::cluster::slot_of_entity;
use kotoba_proto::v1::{CreateEdge, CreateNode, NodeRef, Operation, node_ref};
use kotoba_state::placement;
use prost::Message;
use tokio::sync::mpsc;

use super::batch::{Batch, OpenBatches, Row};
use super::document::{Document, Entity};
use super::error::{BadRow, LayoutError, LoadError, Place, RowError};
use super::field::is_usual_null;
use super::ids::{Ids, Index};
use super::layout::EdgeLayout;
use super::limits;
use super::missing_nodes::MissingNodes;
use super::plan::{Plan, Source};
use super::remarks::Remarks;
use super::rows::{FileRows, ReadRow};
use super::sort::BucketSort;
use super::table::Table;
use crate::scan::Entities;
use kotoba_import::rows::Next;

/// Relationships beyond this are sorted in a temporary file.
const SORT_MEMORY_BYTES: usize = 64 << 20;
/// Rows between two reports of the sort; a load that is interrupted notices it then.
const REPORT_EVERY_ROWS: u64 = 1 << 16;

/// What the reader hands over.
#[derive(Debug)]
pub(super) enum Item {
    /// With the position of the load, in bytes of all its files.
    Batch(Batch, u64),
    Skipped(BadRow),
    /// Something is left out, or may be read in another way than it was meant.
    Warning(String),
    /// So many relationships are read, and none is sent yet.
    Sorting(u64),
}

/// How many bad rows may be left out.
#[derive(Clone, Debug)]
pub(super) struct BadRows {
    allowed: u64,
    count: u64,
}

impl BadRows {
    pub(super) fn allowing(allowed: u64) -> Self {
        BadRows { allowed, count: 0 }
    }

    fn admit(&mut self, row: &BadRow) -> Result<(), LoadError> {
        self.count += 1;
        match self.allowed {
            allowed if self.count <= allowed => Ok(()),
            0 => Err(LoadError::BadRow(row.clone())),
            allowed => Err(LoadError::TooManyBadRows(allowed, row.clone())),
        }
    }
}

/// Reads files of one phase and sends what they hold; blocks while the queue is full.
pub(super) struct Phase {
    pub queue: mpsc::Sender<Item>,
    pub bad_rows: BadRows,
    /// In bytes of all files of the load.
    pub position: u64,
    pub open: OpenBatches,
    /// The warnings about the table or the document that is being read.
    pub remarks: Remarks,
}

/// A relationship while it is sorted: the number of its file, its line, the row.
type Sorted<'a> = (usize, u64, Row<'a>);

impl Phase {
    /// Reads all files of nodes; gives back the index of their ids.
    pub(super) fn nodes(&mut self, plan: &Plan) -> Result<Index, LoadError> {
        let mut index = Index::default();
        let take = |phase: &mut Self, row: Row, place| phase.add(&row, place);
        for Source { table, layout } in &plan.nodes {
            let parse = |record: &StringRecord, rows: &mut FileRows, remarks: &mut Remarks| {
                rows.check(record, &layout.id)?;
                let mut row = layout.row(record, &table.notation)?;
                rows.complete(&layout.shared, record, &mut row.operation.properties, remarks)?;
                rows.remark_on_labels(layout, record, remarks);
                node(row.operation, &layout.space, row.id.as_deref(), &mut index)
            };
            self.file(table, parse, take)?;
            self.flush()?;
        }
        for document in &plan.node_documents {
            let parse = |entity| match entity {
                Entity::Node { id, node: operation } => node(operation, "", Some(&id), &mut index),
                Entity::Edge { .. } => unreachable!("only nodes were asked for"),
            };
            self.document(document, Entities::Nodes, parse, take)?;
            self.flush()?;
        }
        for source in &plan.missing_nodes.sources {
            self.missing_nodes(source, &plan.missing_nodes, &mut index)?;
        }
        self.flush()?;
        Ok(index)
    }

    /// Adds the ends of the relationships in a file that the index lacks. A bad row gets no nodes.
    fn missing_nodes(
        &mut self,
        source @ Source { table, layout }: &Source<EdgeLayout>,
        missing: &MissingNodes,
        index: &mut Index,
    ) -> Result<(), LoadError> {
        let (mut rows, mut record, file) = (table.rows(&Arc::default())?, StringRecord::new(), table.name());
        while let Some((line, row)) = next_row(table, &mut rows, &mut record)? {
            if row == Err(RowError::Header) {
                continue;
            }
            let ends = row.and_then(|()| ends_of(source, &record, &rows));
            let place = || Place {
                file: file.clone(),
                line,
            };
            let ends = match ends {
                Ok(ends) => ends,
                // The load stops here, so that the corrected row changes no batch that was already created.
                Err(problem) if self.bad_rows.allowed == 0 => return self.bad_row(place(), problem),
                // The row is reported with the relationships.
                Err(_) => continue,
            };
            for (space, id) in [&layout.start.space, &layout.end.space].into_iter().zip(ends) {
                if index.get(space, &id).is_some() {
                    continue;
                }
                if is_usual_null(&id) {
                    let warning = "it becomes a node; if it stands for a missing value, use --null and --skip-bad-rows";
                    self.remarks.add_about("id", &id, warning);
                    self.warn(format_args!("{file}:{line}"))?;
                }
                let created = missing.templates[space].node(&id);
                match created.and_then(|created| node(created, space, Some(&id), index)) {
                    Ok(row) => self.add(&row, place())?,
                    Err(problem) => self.bad_row(place(), problem)?,
                }
            }
        }
        Ok(())
    }

    /// Reads all files of relationships. Without partitions, as in a dry run, their order does not matter.
    pub(super) fn edges(&mut self, plan: &Plan, ids: &Ids, partitions: Option<u32>) -> Result<(), LoadError> {
        let (begin, mut count) = (self.position, 0);
        let mut sort = BucketSort::new(SORT_MEMORY_BYTES);
        let mut take = |phase: &mut Self, (bucket, row): (u32, Row), place: Place, file: usize| {
            if partitions.is_none() {
                return phase.add(&row, place);
            }
            if count % REPORT_EVERY_ROWS == 0 {
                phase.send(Item::Sorting(count))?;
            }
            count += 1;
            let sorted: Sorted = (file, place.line, row);
            let record = postcard::to_extend(&sorted, Vec::with_capacity(128)).expect("memory takes every byte");
            sort.push(bucket, &record).map_err(LoadError::Sort)
        };
        let mut files = Vec::new();
        for source @ Source { table, layout } in &plan.edges {
            check_header(source, ids)?;
            let parse = |record: &StringRecord, rows: &mut FileRows, remarks: &mut Remarks| {
                check_ends(layout, record, rows)?;
                let mut operation = layout.row(record, &table.notation, ids)?;
                rows.complete(&layout.shared, record, &mut operation.properties, remarks)?;
                edge(operation, partitions)
            };
            self.file(table, parse, |phase, parsed, place| {
                take(phase, parsed, place, files.len())
            })?;
            files.push(table.name());
        }
        for document in &plan.edge_documents {
            let parse = |entity| match entity {
                Entity::Edge {
                    ends: [start, end],
                    edge_type,
                    properties,
                } => {
                    let operation = CreateEdge {
                        r#type: edge_type,
                        source: Some(ids.node("", &start, &start)?),
                        target: Some(ids.node("", &end, &end)?),
                        properties,
                    };
                    edge(operation, partitions)
                }
                Entity::Node { .. } => unreachable!("only relationships were asked for"),
            };
            self.document(document, Entities::Relationships, parse, |phase, parsed, place| {
                take(phase, parsed, place, files.len())
            })?;
            files.push(document.name());
        }
        self.add_sorted(&sort, &files, begin, count)?;
        self.flush()
    }

    /// Adds `count` rows, while the position goes once more from `begin` to the end of the files.
    fn add_sorted(&mut self, sort: &BucketSort, files: &[Arc<str>], begin: u64, count: u64) -> Result<(), LoadError> {
        let bytes_of_a_row = (self.position - begin) as f64 / count as f64;
        let (mut added, mut partition) = (0_u64, 0);
        for chunk in sort.chunks() {
            let chunk = chunk.map_err(LoadError::Sort)?;
            let mut rest = chunk.as_slice();
            while !rest.is_empty() {
                let taken = postcard::take_from_bytes::<Sorted>(rest);
                let ((file, line, row), behind) =
                    taken.map_err(|error| LoadError::Sort(std::io::Error::other(error)))?;
                rest = behind;
                // No more rows come for the batches of the source partition before.
                if std::mem::replace(&mut partition, row.pair.0) != row.pair.0 {
                    self.flush()?;
                }
                added += 1;
                self.position = begin + (added as f64 * bytes_of_a_row) as u64;
                let file = files[file].clone();
                self.add(&row, Place { file, line })?;
            }
        }
        Ok(())
    }

    fn file<T>(
        &mut self,
        table: &Table,
        mut parse: impl FnMut(&StringRecord, &mut FileRows, &mut Remarks) -> Result<T, RowError>,
        mut take: impl FnMut(&mut Self, T, Place) -> Result<(), LoadError>,
    ) -> Result<(), LoadError> {
        let (begin, read) = (self.position, Arc::<AtomicU64>::default());
        let mut rows = table.rows(&read)?;
        let (mut record, file) = (StringRecord::new(), table.name());
        let (mut is_first, mut sums) = (true, None);
        if table.is_first {
            self.remarks = Remarks::default();
        }
        while let Some((line, row)) = next_row(table, &mut rows, &mut record)? {
            // Each part of a table that was written in parts may have its header.
            if row == Err(RowError::Header) && is_first && !table.has_header {
                continue;
            }
            let parsed = row.and_then(|()| parse(&record, &mut rows, &mut self.remarks));
            is_first = false;
            sums = (parsed.is_ok() && begins_like_sums(&record)).then_some(line);
            self.position = begin + read.load(Ordering::Relaxed);
            self.warn(format_args!("{file}:{line}"))?;
            let file = file.clone();
            match parsed {
                Ok(parsed) => take(self, parsed, Place { file, line })?,
                Err(problem) => self.bad_row(Place { file, line }, problem)?,
            }
        }
        self.position = begin + table.input.bytes;
        sums.map_or(Ok(()), |line| {
            let warning = format!("{file}:{line} may be a row of totals; it is loaded like any other row");
            self.send(Item::Warning(warning))
        })
    }

    fn document<T>(
        &mut self,
        document: &Document,
        kind: Entities,
        mut parse: impl FnMut(Entity) -> Result<T, RowError>,
        mut take: impl FnMut(&mut Self, T, Place) -> Result<(), LoadError>,
    ) -> Result<(), LoadError> {
        let (begin, read) = (self.position, Arc::<AtomicU64>::default());
        let (mut entities, file) = (document.open(kind, &read)?, document.name());
        self.remarks = Remarks::default();
        loop {
            let next = entities.next(&mut self.remarks);
            self.warn(format_args!("{file}"))?;
            let Some((line, entity)) = next.map_err(|source| document.input.unreadable(source))? else {
                break;
            };
            self.position = begin + read.load(Ordering::Relaxed);
            let file = file.clone();
            match entity.and_then(&mut parse) {
                Ok(parsed) => take(self, parsed, Place { file, line })?,
                Err(problem) => self.bad_row(Place { file, line }, problem)?,
            }
        }
        self.position = begin + document.input.bytes;
        Ok(())
    }

    fn add(&mut self, row: &Row, place: Place) -> Result<(), LoadError> {
        match self.open.add(row, place) {
            Some(batch) => self.send(Item::Batch(batch, self.position)),
            None => Ok(()),
        }
    }

    fn flush(&mut self) -> Result<(), LoadError> {
        while let Some(batch) = self.open.take_largest() {
            self.send(Item::Batch(batch, self.position))?;
        }
        Ok(())
    }

    /// Hands over the warnings that have arisen at a place.
    fn warn(&mut self, place: fmt::Arguments) -> Result<(), LoadError> {
        for warning in self.remarks.take() {
            self.send(Item::Warning(format!("{place}: {warning}")))?;
        }
        Ok(())
    }

    fn bad_row(&mut self, place: Place, problem: RowError) -> Result<(), LoadError> {
        let row = BadRow { place, problem };
        self.bad_rows.admit(&row)?;
        self.send(Item::Skipped(row))
    }

    /// A receiver that has hung up reports its own reason.
    fn send(&self, item: Item) -> Result<(), LoadError> {
        self.queue.blocking_send(item).map_err(|_| LoadError::Interrupted)
    }
}

/// Reads the next row of a table into the record.
fn next_row(table: &Table, rows: &mut FileRows, record: &mut StringRecord) -> Result<Option<ReadRow>, LoadError> {
    let row = match rows.next(record).map_err(|source| table.input.unreadable(source))? {
        Next::End => return Ok(None),
        Next::Bad { line, problem } => (line, Err(problem.into())),
        Next::Row { line } if table.is_header(record) => (line, Err(RowError::Header)),
        Next::Row { line } if table.is_decoded() && has_replacement(record) => (line, Err(RowError::NotEncoded)),
        Next::Row { line } => (line, Ok(())),
    };
    Ok(Some(row))
}

/// Returns the ids of both ends, if the row can be loaded.
fn ends_of(source: &Source<EdgeLayout>, record: &StringRecord, rows: &FileRows) -> Result<[String; 2], RowError> {
    let Source { table, layout } = source;
    check_ends(layout, record, rows)?;
    layout.shared.properties(record, &table.notation)?;
    layout.edge_type(record)?;
    layout.ends(record, &table.notation).ok_or(RowError::EmptyId)
}

fn check_ends(layout: &EdgeLayout, record: &StringRecord, rows: &FileRows) -> Result<(), RowError> {
    rows.check(record, &layout.start.columns)?;
    rows.check(record, &layout.end.columns)
}

/// A first line that joins two nodes is a relationship, which would be lost as a header.
fn check_header(source: &Source<EdgeLayout>, ids: &Ids) -> Result<(), LoadError> {
    let Source { table, layout } = source;
    match table.has_header && layout.joins_nodes(&table.header, ids) {
        true => Err(table.input.misunderstood(LayoutError::no_header(&table.header))),
        false => Ok(()),
    }
}

fn node(node: CreateNode, space: &str, id: Option<&str>, index: &mut Index) -> Result<Row<'static>, RowError> {
    limits::check_node(&node)?;
    let ordinal = match id {
        None => index.insert_anonymous(),
        Some(id) => index.insert(space, id).ok_or_else(|| RowError::DuplicateId {
            space: space.to_owned(),
            id: id.to_owned(),
        })?,
    };
    let labels = (!node.labels.is_empty()).then(|| node.labels.join(":"));
    Ok(Row {
        counted_as: labels.map_or("(no label)".into(), Into::into),
        operation: Operation::from(node).encode_length_delimited_to_vec().into(),
        ordinal,
        pair: (0, 0),
    })
}

/// Returns a relationship with the bucket that gives its place in the order.
fn edge(edge: CreateEdge, partitions: Option<u32>) -> Result<(u32, Row<'static>), RowError> {
    limits::check_edge(&edge)?;
    let slots = [&edge.source, &edge.target].map(|end| slot_of_entity(node_id(end)));
    let [from, to] = slots.map(|slot| placement::partition_of_slot(slot, partitions.unwrap_or(1)).0);
    let row = Row {
        counted_as: edge.r#type.clone().into(),
        operation: Operation::from(edge).encode_length_delimited_to_vec().into(),
        ordinal: 0,
        pair: (from, to),
    };
    // The record lies at the source, and is most of the bytes: in this order members append it, to full pages.
    Ok((slots[0].into(), row))
}

/// The node at an end of a relationship of the load.
pub(super) fn node_id(end: &Option<NodeRef>) -> u64 {
    match end.and_then(|end| end.kind) {
        Some(node_ref::Kind::Id(id)) => id,
        Some(node_ref::Kind::Operation(_)) | None => {
            unreachable!("a load names nodes by their ids")
        }
    }
}

/// A character that stands for what was not in the encoding.
fn has_replacement(record: &StringRecord) -> bool {
    record.as_slice().contains(char::REPLACEMENT_CHARACTER)
}

fn begins_like_sums(record: &StringRecord) -> bool {
    let first = record.get(0).unwrap_or_default().trim_end_matches(':');
    ["total", "totals", "grand total", "sum"]
        .iter()
        .any(|word| first.eq_ignore_ascii_case(word))
}
