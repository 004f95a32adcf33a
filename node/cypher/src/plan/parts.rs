//! Lists the parts of operators and expressions, so that an analysis or a rule need not know every kind of them.
//!
//! A column is reported as filled before any part that reads it. One macro defines the shared and the mutable form.

use super::{
    Assignment, Change, Column, Creation, End, Expr, Factor, Fold, Hop, Iteration, Link, Lookup, Operator, PathSearch,
    QueryGraph, Source, StepFilter, Update,
};
use crate::syntax::tree::Subquery;

macro_rules! define_parts {
    ($Part:ident, $parts:ident, $iter:ident $(, $mut:tt)?) => {
        /// A direct part of an operator or of an expression.
        pub enum $Part<'a> {
            Expr(&'a $($mut)? Expr),
            Operators(&'a $($mut)? Vec<Operator>),
            Reads(&'a $($mut)? Column),
            #[allow(dead_code, reason = "only the shared form is asked for filled columns")]
            Fills(Column),
        }

        impl Expr {
            pub fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                match self {
                    Expr::Constant(_) | Expr::Parameter(_) => {}
                    Expr::Column(column) | Expr::IsNode(column) => visit($Part::Reads(column)),
                    Expr::List(all) | Expr::Logic(_, all) | Expr::Coalesce(all) | Expr::Function(_, all) => {
                        all.$iter().map($Part::Expr).for_each(visit)
                    }
                    Expr::Map(entries) => entries.$iter().for_each(|(_, value)| visit($Part::Expr(value))),
                    Expr::MapProjection(subject, _, entries) => {
                        visit($Part::Expr(subject));
                        entries.$iter().flat_map(|(_, value)| value).map($Part::Expr).for_each(visit);
                    }
                    Expr::Property(operand, _)
                    | Expr::HasLabels(operand, _)
                    | Expr::Not(operand)
                    | Expr::Negate(operand)
                    | Expr::IsNull(operand)
                    | Expr::IsTyped(operand, _)
                    | Expr::Tentative(operand)
                    | Expr::Recheck(operand)
                    | Expr::Once(operand)
                    | Expr::Record(_, operand) => visit($Part::Expr(operand)),
                    Expr::Index(operands) | Expr::Test(_, operands) => {
                        operands.$iter().map($Part::Expr).for_each(visit)
                    }
                    Expr::Slice(operands) => operands.$iter().map($Part::Expr).for_each(visit),
                    Expr::DifferentEdges(left, right) => {
                        left.$iter().chain(right).map($Part::Reads).for_each(visit)
                    }
                    Expr::Compare(first, rest) => {
                        visit($Part::Expr(first));
                        rest.$iter().for_each(|(_, operand)| visit($Part::Expr(operand)));
                    }
                    Expr::Arithmetic(first, rest) => {
                        visit($Part::Expr(first));
                        rest.$iter().for_each(|(_, operand)| visit($Part::Expr(operand)));
                    }
                    Expr::Case { subject, branches, otherwise } => {
                        subject.$iter().for_each(|subject| visit($Part::Expr(subject)));
                        for (when, then) in branches {
                            visit($Part::Expr(when));
                            visit($Part::Expr(then));
                        }
                        visit($Part::Expr(otherwise));
                    }
                    Expr::Comprehension(over, value) => {
                        over.$parts(visit);
                        value.$iter().for_each(|value| visit($Part::Expr(value)));
                    }
                    Expr::Quantifier(_, over) => over.$parts(visit),
                    Expr::Reduce { total, over, values, invariant } => {
                        visit($Part::Fills(*total));
                        over.$parts(visit);
                        invariant.$iter().for_each(|invariant| visit($Part::Expr(invariant)));
                        values.$iter().map($Part::Expr).for_each(visit);
                    }
                    Expr::Path(start, edges) => edges.$iter().chain([start]).map($Part::Reads).for_each(visit),
                    Expr::Subquery(kind, operators, column) => {
                        visit($Part::Operators(operators));
                        if *kind == Subquery::Collect {
                            visit($Part::Reads(column));
                        }
                    }
                }
            }
        }

        impl Iteration {
            fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                visit($Part::Expr(&$($mut)? self.list));
                visit($Part::Fills(self.column));
                self.filter.$iter().map($Part::Expr).for_each(visit);
            }
        }

        impl<'a> $Part<'a> {
            fn of_values(values: impl IntoIterator<Item = &'a $($mut)? (Column, Expr)>, visit: &mut dyn FnMut($Part<'a>)) {
                for (column, value) in values {
                    visit($Part::Expr(value));
                    visit($Part::Fills(*column));
                }
            }
        }

        impl Operator {
            pub fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                match self {
                    Operator::Filter(expr) | Operator::Skip(expr) | Operator::Limit(expr) => {
                        visit($Part::Expr(expr))
                    }
                    Operator::Project(values) => $Part::of_values(values, visit),
                    Operator::Expand(source) => source.$parts(visit),
                    Operator::Aggregate(grouping) => {
                        grouping.weights.$iter().for_each(|weight| visit($Part::Reads(weight)));
                        $Part::of_values(&$($mut)? grouping.keys, visit);
                        for aggregate in &$($mut)? grouping.aggregates {
                            aggregate.arguments.$iter().for_each(|argument| visit($Part::Expr(argument)));
                            visit($Part::Fills(aggregate.column));
                        }
                    }
                    Operator::Fold(fold) => {
                        let Fold { keys, weights, column } = &$($mut)? **fold;
                        keys.$iter().chain(weights).for_each(|read| visit($Part::Reads(read)));
                        visit($Part::Fills(*column));
                    }
                    Operator::Distinct(columns) => columns.$iter().map($Part::Reads).for_each(visit),
                    Operator::Sort { keys, bounds, rank } => {
                        rank.$iter().for_each(|rank| visit($Part::Reads(rank)));
                        keys.$iter().map(|(key, _)| key).chain(bounds).map($Part::Expr).for_each(visit);
                    }
                    Operator::Update { update, .. } => update.$parts(visit),
                }
            }
        }

        impl Source {
            pub fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                match self {
                    Source::Match(graph) => graph.$parts(visit),
                    Source::Unwind(column, list) | Source::Seek { column, ids: list, .. } => {
                        visit($Part::Expr(list));
                        visit($Part::Fills(*column));
                    }
                    Source::Scan(column, _) | Source::PartitionScan(column, _) => visit($Part::Fills(*column)),
                    Source::Incident(incident) => visit($Part::Fills(incident.column)),
                    Source::Gather(gather) => {
                        visit($Part::Operators(&$($mut)? gather.operators));
                        gather.outputs.$iter().map($Part::Reads).for_each(visit);
                    }
                    Source::ScanInOrder { column, least, .. } => {
                        visit($Part::Fills(*column));
                        least.$iter().map($Part::Expr).for_each(visit);
                    }
                    Source::Lookup(lookup) => lookup.$parts(visit),
                    Source::SmallestLookup(lookups) => lookups.$iter().for_each(|lookup| lookup.$parts(visit)),
                    Source::Choice(alternatives) => {
                        alternatives.$iter().for_each(|own| visit($Part::Operators(&$($mut)? own.operators)))
                    }
                    Source::Join(join) => {
                        visit($Part::Operators(&$($mut)? join.build));
                        join.build_keys.$iter().chain(&$($mut)? join.probe_keys).map($Part::Expr).for_each(visit);
                    }
                    Source::Count(count) => visit($Part::Operators(&$($mut)? count.otherwise)),
                    Source::Hop(hop) | Source::Degree(hop) | Source::DistinctEnds(hop) => {
                        hop.$parts(false, visit)
                    }
                    Source::Factor(factor) => {
                        let Factor { operators, degree, unlike, column, .. } = &$($mut)? **factor;
                        visit($Part::Operators(operators));
                        degree.$iter().chain(unlike).for_each(|read| visit($Part::Reads(read)));
                        visit($Part::Fills(*column));
                    }
                    Source::Paths(search) => search.$parts(visit),
                    Source::Ends { left, pattern } => {
                        left.$parts(visit);
                        pattern.$parts(true, visit);
                    }
                    Source::Shortest { hop, path, filter, .. } => {
                        hop.$parts(false, visit);
                        $Part::of_values(path, visit);
                        filter.$iter().map($Part::Expr).for_each(visit);
                    }
                    Source::Apply { branches, .. } => branches.$iter().map($Part::Operators).for_each(visit),
                    Source::Call { arguments, outputs, .. } => {
                        arguments.$iter().for_each(|argument| visit($Part::Expr(argument)));
                        outputs.iter().for_each(|(_, column)| visit($Part::Fills(*column)));
                    }
                }
            }
        }

        impl Lookup {
            fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                self.probes.$iter().for_each(|(_, _, operand)| visit($Part::Expr(operand)));
                visit($Part::Fills(self.column));
                self.is_inside.iter().for_each(|column| visit($Part::Fills(*column)));
                if let Some(order) = &$($mut)? self.order {
                    visit($Part::Fills(order.rank));
                    $Part::of_values(order.skip.$iter().map(|skip| &$($mut)? **skip), visit);
                }
            }
        }

        impl End {
            fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                visit(if self.is_bound { $Part::Reads(&$($mut)? self.column) } else { $Part::Fills(self.column) });
            }
        }

        impl Hop {
            fn $parts<'a>(&'a $($mut)? self, has_edge: bool, visit: &mut dyn FnMut($Part<'a>)) {
                visit($Part::Reads(&$($mut)? self.from));
                self.unlike.$iter().for_each(|column| visit($Part::Reads(column)));
                self.intersection.$iter().for_each(|other| visit($Part::Reads(&$($mut)? other.node)));
                self.to.$parts(visit);
                visit(if has_edge { $Part::Reads(&$($mut)? self.edge) } else { $Part::Fills(self.edge) });
                self.each.$iter().for_each(|each| each.$parts(visit));
            }
        }

        impl StepFilter {
            fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                visit($Part::Fills(self.edge));
                visit($Part::Fills(self.node));
                visit($Part::Expr(&$($mut)? self.condition));
            }
        }

        impl PathSearch {
            fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                visit($Part::Reads(&$($mut)? self.from));
                self.unlike.$iter().for_each(|column| visit($Part::Reads(column)));
                for segment in &$($mut)? self.segments {
                    visit($Part::Fills(segment.entry));
                    visit($Part::Operators(&$($mut)? segment.body));
                    let results = segment.edges.$iter().chain([&$($mut)? segment.entry, &$($mut)? segment.exit]);
                    results.for_each(|column| visit($Part::Reads(column)));
                    for (one, list) in &$($mut)? segment.groups {
                        visit($Part::Reads(one));
                        visit($Part::Fills(*list));
                    }
                    visit($Part::Fills(segment.column));
                    segment.end.$parts(visit);
                    segment.end_filter.$iter().for_each(|filter| visit($Part::Expr(filter)));
                }
                self.bidirectional.$iter().for_each(|hop| hop.$parts(false, visit));
                $Part::of_values(&$($mut)? self.path, visit);
                self.filter.$iter().map($Part::Expr).for_each(visit);
            }
        }

        impl QueryGraph {
            pub fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                self.columns.iter().for_each(|column| visit($Part::Fills(*column)));
                self.nodes.$iter().for_each(|column| visit($Part::Reads(column)));
                self.links.$iter().for_each(|link| link.$parts(visit));
                let selecting = self.selection.$iter().flat_map(|selection| &$($mut)? selection.conditions);
                selecting.chain(&$($mut)? self.conditions).map($Part::Expr).for_each(visit);
            }
        }

        impl Link {
            pub fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                visit($Part::Reads(&$($mut)? self.column));
                self.each.$iter().for_each(|each| each.$parts(visit));
                self.repeated.$iter().for_each(|repeated| repeated.graph.$parts(visit));
            }
        }

        impl Update {
            fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                match self {
                    Update::Create(creations) => creations.$iter().for_each(|creation| creation.$parts(visit)),
                    Update::Set(assignments) => {
                        assignments.$iter().for_each(|assignment| assignment.$parts(visit))
                    }
                    Update::Delete { targets, .. } => targets.$iter().map($Part::Expr).for_each(visit),
                    Update::Merge { search, create, on_create, on_match } => {
                        visit($Part::Operators(search));
                        create.$iter().for_each(|creation| creation.$parts(visit));
                        on_create.$iter().chain(on_match).for_each(|assignment| assignment.$parts(visit));
                    }
                    Update::Subquery { operators, .. } => visit($Part::Operators(operators)),
                    Update::RowByRow(steps) => steps.$iter().map($Part::Operators).for_each(visit),
                    Update::Batches(batches) => {
                        visit($Part::Expr(&$($mut)? batches.rows));
                        visit($Part::Expr(&$($mut)? batches.concurrency));
                        batches.retry_seconds.$iter().for_each(|seconds| visit($Part::Expr(seconds)));
                        batches.disjoint_by.$iter().for_each(|column| visit($Part::Reads(column)));
                        batches.subquery.$parts(visit);
                        batches.status.into_iter().map($Part::Fills).for_each(visit);
                    }
                }
            }
        }

        impl Creation {
            fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                let (column, value) = match self {
                    Creation::Node { column, dynamic_labels, properties, .. } => {
                        dynamic_labels.$iter().for_each(|labels| visit($Part::Expr(labels)));
                        (column, properties.$iter().next())
                    }
                    Creation::Edge { column, dynamic_type, ends, properties, .. } => {
                        dynamic_type.$iter().for_each(|name| visit($Part::Expr(name)));
                        ends.$iter().for_each(|end| visit($Part::Reads(end)));
                        (column, properties.$iter().next())
                    }
                    Creation::Path(column, path) => (column, Some(path)),
                };
                value.into_iter().for_each(|value| visit($Part::Expr(value)));
                visit($Part::Fills(*column));
            }
        }

        impl Assignment {
            fn $parts<'a>(&'a $($mut)? self, visit: &mut dyn FnMut($Part<'a>)) {
                visit($Part::Expr(&$($mut)? self.target));
                match &$($mut)? self.change {
                    Change::Entries(entries) => {
                        entries.$iter().flat_map(|(key, value)| [key, value]).map($Part::Expr).for_each(visit)
                    }
                    Change::Properties { values, .. } => visit($Part::Expr(values)),
                    Change::Labels { labels, .. } => labels.$iter().map($Part::Expr).for_each(visit),
                }
            }
        }
    };
}

define_parts!(Part, parts, iter);
define_parts!(PartMut, parts_mut, iter_mut, mut);

impl<'a> Part<'a> {
    /// Visits this part, and then everything inside it.
    pub fn walk(self, visit: &mut dyn FnMut(&Part<'a>)) {
        visit(&self);
        match self {
            Part::Expr(expr) => expr.parts(&mut |part| part.walk(visit)),
            Part::Operators(operators) => operators
                .iter()
                .for_each(|operator| operator.parts(&mut |part| part.walk(visit))),
            Part::Reads(_) | Part::Fills(_) => {}
        }
    }
}

impl PartMut<'_> {
    /// Visits everything inside this part, and then the part itself.
    pub fn rewrite(mut self, visit: &mut dyn FnMut(PartMut)) {
        match &mut self {
            PartMut::Expr(expr) => expr.parts_mut(&mut |part| part.rewrite(visit)),
            PartMut::Operators(operators) => operators
                .iter_mut()
                .for_each(|operator| operator.parts_mut(&mut |part| part.rewrite(visit))),
            PartMut::Reads(_) | PartMut::Fills(_) => {}
        }
        visit(self);
    }
}
