//! The items of `WITH`, `RETURN` and `YIELD`, with their `GROUP BY`, `ORDER BY`, `SKIP` and `LIMIT`.

use std::collections::BTreeMap;

use super::Parser;
use crate::error::Result;
use crate::syntax::lexer::Kind;
use crate::syntax::tree::{Expr, ExprKind, GroupBy, Item, Projection};

impl Parser<'_> {
    pub(super) fn projection(&mut self) -> Result<Box<Projection>> {
        let is_distinct = self.eat("DISTINCT");
        if !is_distinct && self.is_at_keyword_all() {
            self.take();
        }
        let has_star = self.eat("*");
        let mut items = Vec::new();
        if !has_star || self.eat(",") {
            items = self.several(Self::aliased_item)?;
        }
        if !has_star {
            name_map_projections(&mut items);
        }
        Ok(Box::new(Projection {
            is_distinct,
            has_star,
            items,
            group_by: self.behind("GROUP BY", Self::group_by)?,
            ..self.modifiers()?
        }))
    }

    /// `ALL` is a keyword only where it can be neither a variable nor the quantifier `all()`.
    fn is_at_keyword_all(&self) -> bool {
        if !self.peek().is("ALL") {
            return false;
        }
        let next = self.ahead(1);
        match (next.kind, next.text) {
            (Kind::Symbol, "(") => !self.ahead(3).is("IN"),
            (Kind::Symbol, "*") => {
                let ends_item = matches!(self.ahead(2).text, "" | "," | ";" | "}");
                ends_item || (!self.has_name_all && self.can_follow_expression(2))
            }
            (Kind::Symbol | Kind::End, symbol) => symbol == "$",
            _ => !self.can_follow_expression(1),
        }
    }

    fn group_by(&mut self) -> Result<GroupBy> {
        Ok(if self.eat("( )") {
            GroupBy::Keys(Vec::new())
        } else if !matches!(self.ahead(1).text, "(" | "." | ",") && self.eat("ALL") {
            GroupBy::All
        } else {
            GroupBy::Keys(self.several(Self::item)?)
        })
    }

    /// Parses `ORDER BY`, `SKIP` and `LIMIT` as those of `WITH *`.
    pub(super) fn modifiers(&mut self) -> Result<Projection> {
        self.has_aggregate = false;
        let order = self.behind("ORDER BY", |this| this.several(Self::sort_item))?;
        let skips = self.eat("SKIP") || self.eat("OFFSET");
        Ok(Projection {
            has_star: true,
            modifiers_aggregate: self.has_aggregate,
            order: order.unwrap_or_default(),
            skip: skips.then(|| self.expression()).transpose()?,
            limit: self.behind("LIMIT", Self::expression)?,
            ..Projection::default()
        })
    }

    fn aliased_item(&mut self) -> Result<Item> {
        let mut item = self.item()?;
        if let Some(alias) = self.behind("AS", Self::name)? {
            item.name = alias.text;
            item.is_named = true;
        }
        Ok(item)
    }

    fn item(&mut self) -> Result<Item> {
        let start = self.peek().offset;
        self.has_aggregate = false;
        let value = self.expression()?;
        let last = self.token(self.position - 1);
        let (name, is_named) = match &*value.kind {
            ExprKind::Variable(name) => (name.as_str(), true),
            _ if self.peek().is("AS") => ("", false),
            _ => (&self.text[start..last.offset + last.text.len()], false),
        };
        Ok(Item {
            name: name.to_owned(),
            value,
            is_named,
            aggregates: self.has_aggregate,
        })
    }

    fn sort_item(&mut self) -> Result<(Expr, bool)> {
        let key = self.expression()?;
        let ascends = self.eat("ASC") || self.eat("ASCENDING");
        Ok((key, !ascends && (self.eat("DESC") || self.eat("DESCENDING"))))
    }
}

/// Names each map projection after its variable. It keeps its text as its name if another item wants the same name.
fn name_map_projections(items: &mut [Item]) {
    let mut uses = BTreeMap::<String, usize>::new();
    for item in items.iter() {
        let wanted = item.projected_variable().unwrap_or(&item.name);
        *uses.entry(wanted.to_owned()).or_default() += 1;
    }
    for item in items {
        if let Some(variable) = item.projected_variable().filter(|variable| uses[*variable] == 1) {
            item.name = variable.to_owned();
        }
    }
}
