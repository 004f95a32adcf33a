//! A query after its text was parsed and analyzed. A property is named by its position in the index.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Query {
    /// Every row matches, with the score 1.
    All,
    Term(Term),
    Phrase {
        property: usize,
        /// Each term comes with its position in the phrase.
        terms: Vec<(String, u32)>,
        /// The terms may be moved by so many positions.
        slop: u32,
    },
    /// The nearest terms within so many edits match.
    Fuzzy(Term, u8),
    /// A row with any term that fits matches, with the score 1.
    Pattern(usize, Pattern),
    Boosted(f64, Box<Query>),
    /// The scores of the matching clauses add up. A group without clauses matches nothing.
    Group(Vec<(Occurrence, Query)>),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Term {
    pub property: usize,
    pub text: String,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Pattern {
    Prefix(String),
    Regex(String),
    /// Each end comes with whether it is included.
    Range(Option<(String, bool)>, Option<(String, bool)>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Occurrence {
    /// One optional clause must match if the group has no required one.
    Optional,
    Required,
    Excluded,
}

impl Query {
    /// Returns a query that matches what any of these matches.
    pub(super) fn any(queries: impl IntoIterator<Item = Query>) -> Query {
        Query::group(queries.into_iter().map(|query| (Occurrence::Optional, query)))
    }

    /// Optional clauses of an optional clause join the outer group, which saves one pass over the rows for each.
    pub(super) fn group(clauses: impl IntoIterator<Item = (Occurrence, Query)>) -> Query {
        let is_optional = |(occurrence, _): &(Occurrence, Query)| *occurrence == Occurrence::Optional;
        let mut all = Vec::new();
        for clause in clauses {
            match clause {
                (Occurrence::Optional, Query::Group(inner)) if inner.iter().all(is_optional) => all.extend(inner),
                clause => all.push(clause),
            }
        }
        match all[..] {
            [(Occurrence::Optional | Occurrence::Required, _)] => all.remove(0).1,
            _ => Query::Group(all),
        }
    }

    /// Visits every part that has no parts of its own.
    pub(super) fn for_each_leaf<'a>(&'a self, visit: &mut impl FnMut(&'a Query)) {
        match self {
            Query::Boosted(_, inner) => inner.for_each_leaf(visit),
            Query::Group(clauses) => clauses.iter().for_each(|(_, clause)| clause.for_each_leaf(visit)),
            leaf => visit(leaf),
        }
    }
}
