//! WITH and RETURN: items, groups, and then ORDER BY, SKIP, LIMIT and WHERE.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use super::scope::{Scope, Variable};
use super::{Binder, Outputs};
use crate::datum::{Datum, Kinds};
use crate::error::{Error, Result, quoted};
use crate::plan::{Aggregate, Analysis, Column, Columns, Expr, Grouping, Operator};
use crate::syntax::tree::{self, ExprKind, GroupBy, Item, Place, Projection};

/// What an expression sees behind an aggregation or a DISTINCT, beside the variables of its scope.
#[derive(Default)]
pub struct Grouped<'a> {
    /// Expressions that have their value in a column already.
    projected: Vec<(&'a tree::Expr, Variable)>,
    /// None where no aggregation may stand.
    pub aggregates: Option<Vec<Aggregate>>,
    /// The scope of an aggregation's arguments.
    pub input: Scope<'a>,
    /// Variables of comprehensions that are being bound.
    pub locals: Vec<&'a str>,
    /// The map projections of a RETURN that are named after a variable which its ORDER BY still sees.
    map_projections: BTreeMap<&'a str, (&'a Item, Variable)>,
}

/// What is computed into which column.
type Values = Vec<(Column, Expr)>;

/// Items with the variables that hold their values.
type Columned<'a> = Vec<(&'a Item, Variable)>;

/// The variable of `a` or `a.b.c`.
fn root_of(expr: &tree::Expr) -> Option<&str> {
    match &*expr.kind {
        ExprKind::Variable(name) => Some(name),
        ExprKind::Property(subject, _) => root_of(subject),
        _ => None,
    }
}

impl<'a> Binder<'a> {
    pub(super) fn projected(&mut self, expr: &tree::Expr) -> Result<Option<Variable>> {
        self.spend(self.grouped.projected.len() + self.scope.grouping_keys.len(), expr.at)?;
        if let Some((_, key)) = self.scope.grouping_keys.iter().rfind(|(known, _)| *known == expr)
            && root_of(expr).is_some_and(|root| self.scope.get(root).is_none())
        {
            self.mentioned.push(key.column);
            return Ok(Some(*key));
        }
        let Grouped { projected, locals, .. } = &self.grouped;
        let found = projected
            .iter()
            .find(|(known, _)| *known == expr)
            .map(|(_, variable)| *variable);
        Ok(found.filter(|_| locals.is_empty() || root_of(expr).is_some_and(|root| !locals.contains(&root))))
    }

    /// Returns the map that `subject.key` reads in an ORDER BY, if a map projection of that variable lists the key.
    pub(super) fn map_projection_with(&self, subject: &tree::Expr, key: &str) -> Option<Variable> {
        let ExprKind::Variable(name) = &*subject.kind else {
            return None;
        };
        let (item, variable) = self.grouped.map_projections.get(name.as_str())?;
        let ExprKind::MapProjection(_, _, entries) = &*item.value.kind else {
            return None;
        };
        let is_hidden = self.grouped.locals.contains(&name.as_str());
        (!is_hidden && entries.iter().any(|(listed, _)| listed == key)).then_some(*variable)
    }

    /// Leaves the scope as it was.
    pub(super) fn projection(
        &mut self,
        projection: &'a Projection,
        at: Place,
        needs_names: bool,
        operators: &mut Vec<Operator>,
    ) -> Result<Outputs<'a>> {
        check_names(&projection.items, needs_names)?;
        // An item replaces the variable of its name.
        let replaced = BTreeSet::from_iter(projection.items.iter().map(|item| item.name.as_str()));
        let is_starred = |(name, _): &(&str, Variable)| projection.has_star && !replaced.contains(name);
        let starred: Outputs = self.scope.own().filter(is_starred).collect();
        self.in_inner_scope(at, |this| {
            let is_grouped = projection.group_by.is_some()
                || projection.items.iter().any(|item| item.aggregates)
                || (projection.is_distinct && projection.modifiers_aggregate);
            let input = (is_grouped && projection.modifiers_aggregate).then(|| this.scope.clone());
            let first_operator = operators.len();
            let (variables, listed_keys) = if is_grouped {
                this.aggregation(&starred, projection, at, operators)?
            } else {
                let (variables, values) = this.items(projection.items.iter())?;
                operators.extend((!values.is_empty()).then_some(Operator::Project(values)));
                (variables, Vec::new())
            };
            let named = projection
                .items
                .iter()
                .map(|item| item.name.as_str())
                .zip(variables.iter().copied());
            let outputs: Outputs = starred.into_iter().chain(named).collect();
            if projection.is_distinct {
                operators.push(Operator::Distinct(
                    outputs.iter().map(|(_, output)| output.column).collect(),
                ));
            }
            let items = Vec::from_iter(projection.items.iter().zip(variables));
            if is_grouped || projection.is_distinct {
                this.scope.replace([]);
                // After DISTINCT, a key that is not returned has no single value.
                let keys = listed_keys.into_iter().filter(|_| !projection.is_distinct);
                let current = this.without_outdated(&Vec::from_iter(items.iter().copied().chain(keys)));
                this.see_projected(current.into_iter());
            } else if !needs_names {
                // `RETURN n {.name} ORDER BY n.age` sorts by the age of the node, which the map does not have.
                let named = items.iter().filter(|(item, _)| item.is_named_after_projection());
                this.grouped.map_projections = named.map(|&(item, map)| (item.name.as_str(), (item, map))).collect();
            }
            for (name, output) in &outputs {
                this.name_column(output.column, name);
                if !this.grouped.map_projections.contains_key(name) {
                    this.scope.insert(name, *output);
                }
            }
            if let Some(input) = input {
                this.grouped.input = input;
                this.grouped.aggregates = Some(Vec::new());
            }
            this.modifiers(projection, &items, operators)?;
            if let Some(Operator::Aggregate(grouping)) = operators.get_mut(first_operator) {
                grouping
                    .aggregates
                    .extend(this.grouped.aggregates.take().unwrap_or_default());
                // `GROUP BY ()` without an aggregate gives no row for an empty input.
                if grouping.keys.is_empty() && grouping.aggregates.is_empty() {
                    grouping.keys.push((this.column(), Expr::Constant(Datum::Null)));
                }
            }
            Ok(outputs)
        })
    }

    /// A variable keeps its column; everything else is computed into a new one.
    fn items(&mut self, items: impl Iterator<Item = &'a Item>) -> Result<(Vec<Variable>, Values)> {
        let (mut variables, mut values) = (Vec::new(), Vec::new());
        for item in items {
            let first_name = self.mentioned_names.len();
            let (column, known) = match self.expression(&item.value)? {
                (Expr::Column(column), known) => (column, known),
                (value, known) => {
                    let column = self.column();
                    if self.column_facts.is_plain(&value) {
                        self.column_facts.plain.insert(column);
                    }
                    values.push((column, value));
                    self.item_names.insert(column, first_name..self.mentioned_names.len());
                    (column, known)
                }
            };
            variables.push(Variable { column, known });
        }
        Ok((variables, values))
    }

    /// Leaves out the items whose text means something else after the projection, because it redefines one of their variables.
    fn without_outdated(&self, items: &[(&'a Item, Variable)]) -> Vec<(&'a Item, Variable)> {
        let is_variable = |item: &Item| matches!(*item.value.kind, ExprKind::Variable(_));
        let keeps_name = |item: &Item| matches!(&*item.value.kind, ExprKind::Variable(name) if *name == item.name);
        let redefining = items.iter().filter(|(item, _)| !keeps_name(item));
        let redefined = BTreeSet::from_iter(redefining.map(|(item, _)| item.name.as_str()));
        let is_current = |(item, variable): &(&Item, Variable)| {
            let used = self.item_names.get(&variable.column).cloned().unwrap_or_default();
            item.aggregates
                || is_variable(item)
                || !self.mentioned_names[used].iter().any(|name| redefined.contains(name))
        };
        items.iter().copied().filter(is_current).collect()
    }

    /// From now on these items stand for their columns.
    fn see_projected(&mut self, items: impl Iterator<Item = (&'a Item, Variable)>) {
        self.grouped.projected.clear();
        for (item, variable) in items {
            match &*item.value.kind {
                ExprKind::Variable(name) => drop(self.scope.insert(name, variable)),
                _ => self.grouped.projected.push((&item.value, variable)),
            }
        }
    }

    /// Returns the variables of the items, and the keys that `GROUP BY` lists.
    fn aggregation(
        &mut self,
        starred: &Outputs<'a>,
        projection: &'a Projection,
        at: Place,
        operators: &mut Vec<Operator>,
    ) -> Result<(Vec<Variable>, Columned<'a>)> {
        let items = &projection.items;
        let listed = listed_keys(projection);
        let has_list = listed.is_some();
        let is_key = |item: &Item| !has_list && !item.aggregates;
        let key_items = listed.unwrap_or_else(|| items.iter().filter(|item| is_key(item)).collect());
        let (key_variables, mut keys) = self.items(key_items.iter().copied())?;
        let mut passed: BTreeSet<Column> = (starred.iter().map(|(_, key)| key).chain(&key_variables))
            .map(|key| key.column)
            .collect();
        // In a subquery, the star includes the imported variables. They outlive the clause anyway, but they are grouping keys.
        passed.extend(self.scope.kept().filter(|_| projection.has_star));
        passed.retain(|passed| keys.binary_search_by_key(passed, |(column, _)| *column).is_err());
        keys.extend(passed.into_iter().map(|column| (column, Expr::Column(column))));
        let input = self.scope.clone();
        self.scope.replace(starred.iter().copied().filter(|_| !has_list));
        self.scope.ungrouped = input.own().map(|(name, _)| name).collect();
        // Without a list of keys, only a key that is a variable or a property may be named again beside an aggregation.
        let mut visible = Vec::from_iter(key_items.into_iter().zip(key_variables.iter().copied()));
        visible.retain(|(item, _)| has_list || root_of(&item.value).is_some());
        self.see_projected(visible.iter().copied());
        for (name, _) in starred.iter().filter(|_| has_list) {
            self.variable(name, at)?;
        }
        (self.grouped.input, self.grouped.aggregates) = (input, Some(Vec::new()));
        let outer_keys = self.scope.grouping_keys.len();
        let properties = visible
            .iter()
            .filter(|(item, _)| has_list && root_of(&item.value).is_some());
        self.scope
            .grouping_keys
            .extend(properties.map(|(item, key)| (&item.value, *key)));
        let (totals, values) = self.items(items.iter().filter(|item| !is_key(item)))?;
        self.scope.grouping_keys.truncate(outer_keys);
        let aggregates = mem::take(&mut self.grouped).aggregates.unwrap_or_default();
        // An imported variable beside an aggregating function is a grouping key too, so an empty input gives no row.
        if self.inlined_bodies == 0 && self.scope.kept().next().is_some() {
            let used = Columns::from_iter(values.iter().flat_map(|(_, value)| value.needs()));
            let mut imported = Columns::from_iter(self.scope.kept().filter(|column| used.contains(column)));
            for (column, _) in &keys {
                imported.remove(column);
            }
            keys.extend(imported.into_iter().map(|column| (column, Expr::Column(column))));
        }
        operators.push(Operator::Aggregate(Grouping {
            keys,
            aggregates,
            is_partial: false,
            weights: Vec::new(),
        }));

        operators.extend((!values.is_empty()).then_some(Operator::Project(values)));
        let (mut keys, mut totals) = (key_variables.into_iter(), totals.into_iter());
        let in_order = items
            .iter()
            .map(|item| if is_key(item) { keys.next() } else { totals.next() });
        Ok((
            in_order.flatten().collect(),
            if has_list { visible } else { Vec::new() },
        ))
    }

    /// A key that is the name of an item stands for that item. So does a key that repeats the expression of an item, even if
    /// the projection has given its variables a new meaning.
    fn sort_key(&mut self, key: &'a tree::Expr, items: &[(&'a Item, Variable)]) -> Result<Expr> {
        self.spend(items.len(), key.at)?;
        let found = items.iter().find(|(item, _)| match &*key.kind {
            ExprKind::Variable(name) => item.name == *name,
            _ => item.value == *key,
        });
        match found {
            Some((_, variable)) => Ok(Expr::Column(variable.column)),
            None => self.value(key),
        }
    }

    fn modifiers(
        &mut self,
        projection: &'a Projection,
        items: &[(&'a Item, Variable)],
        operators: &mut Vec<Operator>,
    ) -> Result<()> {
        let Projection { order, skip, limit, .. } = projection;
        let random_calls = self.random_calls;
        let skipped = skip.as_ref().map(|skip| self.row_count(skip)).transpose()?;
        let limited = limit.as_ref().map(|limit| self.row_count(limit)).transpose()?;
        if !order.is_empty() {
            let is_bounded = limit.is_some() && self.random_calls == random_calls;
            let bounds = skip.iter().chain(limit).filter(|_| is_bounded);
            let bounds = bounds.map(|bound| self.row_count(bound)).collect::<Result<_>>()?;
            let keys = order
                .iter()
                .map(|(key, descends)| Ok((self.sort_key(key, items)?, *descends)));
            let keys: Vec<_> = keys.collect::<Result<_>>()?;
            operators.push(Operator::Sort {
                keys,
                bounds,
                rank: None,
            });
        }
        operators.extend(
            skipped
                .map(Operator::Skip)
                .into_iter()
                .chain(limited.map(Operator::Limit)),
        );
        if let Some(filter) = &projection.filter {
            operators.push(Operator::Filter(self.predicate(filter)?));
        }
        Ok(())
    }

    pub(super) fn row_count(&mut self, count: &'a tree::Expr) -> Result<Expr> {
        let (columns, since, at) = (self.columns, self.mentioned.len(), count.at);
        // An ORDER BY binds it twice, which must not double again with each subquery in it.
        self.spend(1_000, at)?;
        let bound = self.in_inner_scope(at, |this| this.checked(count, "a number of rows", Kinds::INTEGER))?;
        if self.mentioned[since..].iter().any(|column| *column < columns) {
            return Err(Error::syntax(
                at.0,
                "NonConstantExpression",
                "SKIP and LIMIT cannot depend on a variable",
            ));
        }
        match bound {
            Expr::Constant(Datum::Integer(..0)) => Err(Error::syntax(
                at.0,
                "NegativeIntegerArgument",
                "a number of rows cannot be negative",
            )),
            bound => Ok(bound),
        }
    }
}

/// Returns the keys that `GROUP BY` lists. A key that is the alias of an item stands for that item.
fn listed_keys(projection: &Projection) -> Option<Vec<&Item>> {
    let Some(GroupBy::Keys(keys)) = &projection.group_by else {
        return None;
    };
    let named = projection.items.iter().filter(|item| item.is_named);
    let by_alias = BTreeMap::from_iter(named.map(|item| (&item.name, item)));
    let aliased = |key: &Item| by_alias.get(&key.name).copied().filter(|_| key.is_named);
    Some(keys.iter().map(|key| aliased(key).unwrap_or(key)).collect())
}

fn check_names(items: &[Item], needs_names: bool) -> Result<()> {
    let mut names = BTreeSet::new();
    for item in items {
        let Item { name, value, .. } = item;
        if needs_names && !item.is_named && !item.is_named_after_projection() {
            return Err(Error::syntax(
                value.at.0,
                "NoExpressionAlias",
                "this expression needs a name: add AS",
            ));
        }
        if !names.insert(name) {
            let message = format!("two columns are named {}", quoted(name));
            return Err(Error::syntax(value.at.0, "ColumnNameConflict", message));
        }
    }
    Ok(())
}
