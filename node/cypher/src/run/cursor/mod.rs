//! Cursors: sources that search for each input row by itself, and give its rows page by page.

mod call;
mod choice;
mod distinct_ends;
mod ends;
mod gather;
mod in_order;
mod incident;
mod index_order;
mod lookup;
mod near_ends;
mod paths;
mod scan;
mod seek;
mod shortest;
mod smallest;
mod substring;
mod trail;
mod trails;

use kotoba_graph::id::ALL_SLOTS;

pub use self::call::candidates;
pub use self::gather::FragmentExchange;
use super::Row;
use super::batch::Batch;
use super::context::{Context, lock};
use super::counts::kept_count;
use super::evaluate::{evaluate, evaluate_all};
use super::join::Boxed;
use super::pipeline::Pipeline;
use crate::datum::Datum;
use crate::error::Result;
use crate::function::Range;
use crate::plan::{Column, Expr, Live, Operator, Source};

pub trait Cursor: Send {
    /// About so many rows. There may be none although it is not done. The columns of the input row may be left out.
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>>;
    fn is_done(&self) -> bool;
}

pub type Opened<'a> = Box<dyn Cursor + 'a>;

pub async fn open<'a>(context: &'a Context, source: &'a Source, live: Live<'a>, mut row: Row) -> Result<Opened<'a>> {
    Ok(match source {
        Source::Unwind(column, list) => unwind(context, *column, list, row).await?,
        Source::Scan(column, label) => Box::new(scan::Scan::new(context, *column, label.as_deref(), ALL_SLOTS)),
        Source::PartitionScan(column, label) => {
            let slots = lock(&context.fragments).slots;
            Box::new(scan::Scan::new(context, *column, label.as_deref(), slots))
        }
        Source::Gather(planned) => Box::new(Box::pin(gather::Gathering::open(context, planned)).await?),
        Source::ScanInOrder { column, label, least } => {
            let least = match least {
                Some(least) => evaluate(context, least, &mut row).await?,
                None => Datum::Null,
            };
            Box::new(in_order::ScanInOrder::open(context, *column, label.as_deref(), &least).await)
        }
        Source::Match(_) => unreachable!("the optimizer replaces every query graph"),
        Source::Lookup(planned) => Box::pin(lookup::open_planned(context, planned, row)).await?,
        Source::SmallestLookup(lookups) => Box::pin(smallest::open(context, lookups, row)).await?,
        Source::Paths(search) => Box::pin(paths::open(context, search, row)).await?,
        Source::Choice(alternatives) => Box::new(Apply {
            context,
            branches: std::slice::from_ref(Box::pin(choice::cheapest(context, alternatives, &row)).await?),
            running: None,
            is_wanting: false,
            row,
        }),
        // A join that has no hash table runs as a nested loop.
        Source::Join(join) => Box::new(Apply {
            context,
            branches: std::slice::from_ref(&join.build),
            running: None,
            is_wanting: false,
            row,
        }),
        Source::Degree(_) | Source::Factor(_) => unreachable!("degrees are counted for whole batches"),
        Source::DistinctEnds(hop) => match (row.get(hop.from), hop.length) {
            (&Datum::Node(from), Some(length)) if length.min <= length.max => {
                Box::new(distinct_ends::DistinctEnds::new(context, hop, from, length, row))
            }
            _ => given([]),
        },
        Source::Count(count) => match Box::pin(kept_count(context, count)).await? {
            Some(sum) => {
                for column in &count.columns {
                    row.set(*column, Datum::Integer(sum.cast_signed()));
                }
                given([row])
            }
            None => Box::new(Apply {
                context,
                branches: std::slice::from_ref(&count.otherwise),
                running: None,
                is_wanting: false,
                row,
            }),
        },
        Source::Incident(planned) => incident::open(context, planned),
        Source::Seek {
            column,
            ids,
            finds_edges,
        } => {
            let ids = evaluate(context, ids, &mut row).await?;
            context.work_on(ids.size()).await;
            Box::new(seek::Seek::new(context, *column, &ids, *finds_edges))
        }
        Source::Hop(hop) => match (row.get(hop.from), hop.length) {
            (&Datum::Node(from), Some(length)) => {
                Box::new(trails::Trails::new(context, hop, from, length, row, live.has(hop.edge)))
            }
            _ => given([]),
        },
        Source::Ends { left, pattern } => given(ends::rows(context, *left, pattern, &row)?),
        Source::Shortest {
            hop,
            kind,
            path,
            filter,
        } => {
            let search = shortest::Search {
                context,
                hop,
                kind: *kind,
                path: path.as_ref(),
                filter: filter.as_ref(),
                row,
            };
            given_counted(context, Box::pin(search.paths()).await?)?
        }
        Source::Apply { branches, is_optional } => Box::new(Apply {
            context,
            branches,
            running: None,
            is_wanting: *is_optional,
            row,
        }),
        Source::Call {
            procedure,
            arguments,
            outputs,
        } => {
            let arguments = evaluate_all(context, arguments, &mut row).await?;
            call::open(context, procedure, arguments, outputs, row)?
        }
    })
}

/// Rows that need no read.
struct Given<I, F> {
    items: I,
    into_batch: F,
    is_done: bool,
}

pub fn given<'a>(rows: impl IntoIterator<Item = Row, IntoIter: Send + 'a>) -> Opened<'a> {
    Box::new(Given {
        items: rows.into_iter(),
        into_batch: Batch::of_rows,
        is_done: false,
    })
}

fn given_counted<'a>(context: &Context, rows: Vec<Row>) -> Result<Opened<'a>> {
    let mut charge = context.meter.open();
    charge.add(super::bytes_of(&rows))?;
    Ok(given(rows.into_iter().inspect(move |row| charge.release(row.bytes()))))
}

/// Returns a cursor over the values of one column.
fn values<'a>(column: Column, values: impl IntoIterator<Item = Datum, IntoIter: Send + 'a>) -> Opened<'a> {
    Box::new(Given {
        items: values.into_iter(),
        into_batch: move |values| Batch::of_column(column, values),
        is_done: false,
    })
}

impl<I: Iterator + Send, F: Fn(Vec<I::Item>) -> Batch + Send> Cursor for Given<I, F> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        let batch = (self.into_batch)(self.items.by_ref().take(size).collect());
        self.is_done = batch.len() < size;
        Box::pin(std::future::ready(Ok(batch)))
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}

async fn unwind<'a>(context: &'a Context, column: Column, list: &Expr, mut row: Row) -> Result<Opened<'a>> {
    if let Expr::Function(function, arguments) = list
        && function.name == "range"
    {
        let range = Range::of(&evaluate_all(context, arguments, &mut row).await?)?;
        return Ok(values(column, range));
    }
    Ok(match evaluate(context, list, &mut row).await? {
        Datum::Null => given([]),
        Datum::List(list) => values(column, (0..list.len()).map(move |at| list[at].clone())),
        single => values(column, [single]),
    })
}

/// The rows of a subquery, one branch after the other.
struct Apply<'a> {
    context: &'a Context,
    /// Those that have not begun.
    branches: &'a [Vec<Operator>],
    running: Option<Pipeline<'a>>,
    /// It is optional, and has given no row yet.
    is_wanting: bool,
    row: Row,
}

impl Cursor for Apply<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(async move {
            let mut rows = Batch::default();
            while rows.len() < size && !self.is_done() {
                match &mut self.running {
                    Some(pipeline) => match pipeline.next().await? {
                        Some(more) => rows.append(more),
                        None => self.running = None,
                    },
                    None => {
                        let branch = self.branches.split_off_first();
                        self.running = branch.map(|branch| Pipeline::new(self.context, branch, &self.row));
                    }
                }
            }
            if std::mem::take(&mut self.is_wanting) && rows.is_empty() {
                rows = Batch::of_nulls(1);
            }
            Ok(rows)
        })
    }

    fn is_done(&self) -> bool {
        self.running.is_none() && self.branches.is_empty()
    }
}
