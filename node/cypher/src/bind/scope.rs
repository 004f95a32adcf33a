//! The variables that an expression sees, and what is known of their types.

use std::collections::{BTreeMap, BTreeSet};

use super::Binder;
use crate::datum::Kinds;
use crate::error::{Error, Result, quoted};
use crate::plan::Column;
use crate::syntax::tree::{self, Name, Place};

#[derive(Clone, Copy, Debug)]
pub struct Type {
    pub kinds: Kinds,
    /// Where it is a list.
    pub elements: Kinds,
}

impl Type {
    pub const ANY: Type = Type::of(Kinds::ANY);

    pub const fn of(kinds: Kinds) -> Self {
        let elements = Kinds::ANY;
        Type { kinds, elements }
    }

    pub const fn list_of(elements: Kinds) -> Self {
        let kinds = Kinds::LIST;
        Type { kinds, elements }
    }

    pub fn element(self) -> Self {
        Type::of(if self.kinds == Kinds::LIST {
            self.elements
        } else {
            Kinds::ANY
        })
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Variable {
    pub column: Column,
    pub known: Type,
}

#[derive(Clone, Default)]
pub struct Scope<'a> {
    variables: BTreeMap<&'a str, Variable>,
    /// Those of a subquery's caller, which no WITH drops.
    kept: BTreeMap<&'a str, Variable>,
    /// Those that an aggregation has no one value of.
    pub ungrouped: BTreeSet<&'a str>,
    /// The properties that `GROUP BY` lists. Subqueries in the items see them too.
    pub grouping_keys: Vec<(&'a tree::Expr, Variable)>,
}

impl<'a> Scope<'a> {
    pub fn of(variables: BTreeMap<&'a str, Variable>) -> Self {
        Scope {
            variables,
            ..Scope::default()
        }
    }

    pub fn len(&self) -> usize {
        self.variables.len() + self.kept.len() + self.ungrouped.len() + self.grouping_keys.len()
    }

    pub fn get(&self, name: &str) -> Option<Variable> {
        self.variables.get(name).or_else(|| self.kept.get(name)).copied()
    }

    /// What `*` stands for, by name.
    pub fn own(&self) -> impl Iterator<Item = (&'a str, Variable)> + '_ {
        self.variables.iter().map(|(name, variable)| (*name, *variable))
    }

    /// Returns the columns of the variables that a subquery has imported.
    pub fn kept(&self) -> impl Iterator<Item = Column> + '_ {
        self.kept.values().map(|variable| variable.column)
    }

    pub fn insert(&mut self, name: &'a str, variable: Variable) -> Option<Variable> {
        self.variables.insert(name, variable)
    }

    pub fn remove(&mut self, name: &str) {
        self.variables.remove(name);
    }

    pub fn replace(&mut self, variables: impl IntoIterator<Item = (&'a str, Variable)>) {
        self.variables = variables.into_iter().collect();
        self.ungrouped.clear();
    }

    pub fn keep_all(&mut self) {
        self.kept.append(&mut self.variables);
    }

    pub fn release_all(&mut self) {
        self.keep_all();
        self.variables.append(&mut self.kept);
    }
}

impl<'a> Binder<'a> {
    /// None where the name is free.
    pub(super) fn find(&mut self, name: &'a str, at: Place) -> Result<Option<Variable>> {
        let variable = self.scope.get(name);
        if variable.is_none() && self.scope.ungrouped.contains(name) {
            let message = format!(
                "{} is neither aggregated nor a grouping key: list it in GROUP BY, or without GROUP BY make it a separate item of WITH or RETURN",
                quoted(name)
            );
            return Err(Error::syntax(at.0, "AmbiguousAggregationExpression", message));
        }
        if let Some(Variable { column, known }) = variable {
            self.mentioned.push(column);
            self.mentioned_names.push(name);
            self.column_facts.narrow(column, known.kinds);
        }
        Ok(variable)
    }

    pub(super) fn variable(&mut self, name: &'a str, at: Place) -> Result<Variable> {
        let undefined = || {
            Error::syntax(
                at.0,
                "UndefinedVariable",
                format!("variable {} is not defined", quoted(name)),
            )
        };
        self.find(name, at)?.ok_or_else(undefined)
    }

    pub(super) fn check_new(&self, name: &str, at: Place) -> Result<()> {
        match self.scope.get(name) {
            None => Ok(()),
            Some(_) => {
                let message = format!("variable {} is declared already", quoted(name));
                Err(Error::syntax(at.0, "VariableAlreadyBound", message))
            }
        }
    }

    pub(super) fn declare(&mut self, name: &'a Name, known: Type) -> Result<Column> {
        self.check_new(&name.text, name.at)?;
        let column = self.column();
        self.scope.insert(&name.text, Variable { column, known });
        self.name_column(column, &name.text);
        Ok(column)
    }

    /// Notes the name under which EXPLAIN and PROFILE list a column.
    pub(super) fn name_column(&mut self, column: Column, name: &'a str) {
        self.variables.insert(column, name);
    }

    /// Binds with one more variable, which hides another of its name.
    pub(super) fn with_local<T>(
        &mut self,
        name: &'a str,
        variable: Variable,
        bind: impl FnOnce(&mut Self) -> Result<T>,
    ) -> Result<T> {
        let hidden = self.scope.insert(name, variable);
        let aggregates = self.grouped.aggregates.take();
        self.grouped.locals.push(name);
        let bound = bind(self);
        self.grouped.locals.pop();
        self.grouped.aggregates = aggregates;
        match hidden {
            Some(hidden) => self.scope.insert(name, hidden),
            None => self.scope.variables.remove(name),
        };
        bound
    }
}
