//! Finds the columns that hold the ends of relationships, from their names and from the first rows. Pure.
//!
//! A wrong choice loads a wrong graph without an error, so any doubt leaves the choice to the user.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use csv::StringRecord;
use regex::Regex;

use super::roles::{TYPES, first_named, simplified};
use crate::load::field::{Decimal, is_usual_null};
use crate::load::pattern;
use crate::load::table::Header;

/// The usual names of ends, as [`simplified`] gives them.
const PAIRS: [[&str; 2]; 15] = [
    ["source", "target"],
    ["src", "dst"],
    ["source", "destination"],
    ["src", "dest"],
    ["head", "tail"],
    ["node1", "node2"],
    ["id1", "id2"],
    ["sender", "receiver"],
    ["sender", "recipient"],
    ["caller", "callee"],
    ["payer", "payee"],
    ["follower", "followee"],
    ["subject", "object"],
    ["from", "to"],
    ["start", "end"],
];
/// These name the ends only in a file that is known to hold relationships, because flights and parcels may be nodes.
const ROUTES: [[&str; 2]; 2] = [["origin", "destination"], ["origin", "dest"]];
/// `source_id` and `FromNodeId` name ends too. A pair with an earlier suffix is preferred.
const SUFFIXES: [&str; 5] = ["id", "nodeid", "node", "", "address"];
/// The usual names of a column that identifies a row.
const ROW_IDS: [&str; 4] = ["id", "key", "index", "hash"];
/// In fewer rows than these, it is no surprise that an end never repeats.
const ROWS_FOR_UNIQUENESS: usize = 10;

/// Returns the pairs of columns that have usual names and the best suffix.
pub(in crate::load) fn named_pairs(header: &Header) -> Vec<[usize; 2]> {
    find_pairs(header, &PAIRS)
}

/// Returns the columns of an origin and a destination.
pub(in crate::load) fn route(header: &Header) -> Option<[usize; 2]> {
    find_pairs(header, &ROUTES).first().copied()
}

fn find_pairs(header: &Header, usual: &[[&str; 2]]) -> Vec<[usize; 2]> {
    let names = Vec::from_iter(header.iter().map(simplified));
    let with_suffix = |suffix: &str| {
        let find = |end: &str| names.iter().position(|name| name.strip_prefix(end) == Some(suffix));
        Vec::from_iter(usual.iter().filter_map(|[start, end]| Some([find(start)?, find(end)?])))
    };
    let mut pairs = SUFFIXES.into_iter().map(with_suffix);
    pairs.find(|pairs| !pairs.is_empty()).unwrap_or_default()
}

/// Returns the ends of a table, or none if they are in doubt. Those of an edge list may have any names.
pub(super) fn of(header: &Header, rows: &[StringRecord], is_edge_list: bool) -> Option<[usize; 2]> {
    let first = first_named(header)?;
    let name = |column: usize| simplified(&header[column]);
    // `from` and `start` also begin periods of time.
    let (periods, others): (Vec<_>, Vec<_>) = named_pairs(header)
        .into_iter()
        .partition(|[start, _]| matches!(name(*start).as_str(), "from" | "start"));
    if !others.is_empty() {
        return (others.len() == 1).then(|| others[0]);
    }
    if let Some(&[start, end]) = periods.first() {
        let kind = Values::of(rows, start).kind;
        if start.max(end) == first + 1 || kind != Kind::Time {
            // Numbers may be times too. An edge list has no nodes against which a wrong choice would fail.
            let may_be_times = is_edge_list && name(start) == "start" && kind == Kind::Number && start > first + 1;
            return (!may_be_times).then_some([start, end]);
        }
    }
    let is_clear = match header.iter().filter(|name| !name.is_empty()).count() {
        0 | 1 => false,
        2 => true,
        _ if TYPES.contains(&&*name(first)) || TYPES.contains(&&*name(first + 1)) => false,
        _ if has_later_twin(header, first) => false,
        _ => !is_row_id(&header[first]) && !have_rivals(rows, first, header.len()),
    };
    route(header).or((is_edge_list && is_clear).then_some([first, first + 1]))
}

/// Returns whether the names of two ends differ by more than a direction, as `userId` and `movieId` do.
///
/// The pairs `user1` and `user2`, `page_a` and `page_b`, and `src_ip` and `dst_ip` each name one kind of node.
pub(in crate::load) fn may_be_two_kinds(names: [&str; 2]) -> bool {
    // Beside any letter but `v`, the letter `u` stands for a user.
    static USER: LazyLock<Regex> = LazyLock::new(|| pattern(r"(?i)^u(_id)?,[a-tw-z](_id)?$"));
    let differ = nouns(names[0]) != nouns(names[1]) || USER.is_match(&names.join(","));
    differ && named_pairs(&Header::from(names.as_slice())).is_empty()
}

/// Returns the words of a name, without those that give a direction.
fn nouns(name: &str) -> Vec<String> {
    static WORD: LazyLock<Regex> = LazyLock::new(|| pattern(r"\p{Lu}?[\p{Ll}\p{Lo}]+|\p{Lu}+"));
    let is_direction = |word: &str| word.len() == 1 || word == "origin" || PAIRS.as_flattened().contains(&word);
    let words = WORD.find_iter(name).map(|word| word.as_str().to_lowercase());
    words.filter(|word| !is_direction(word)).collect()
}

/// Returns whether the name of the first column ends like a later one but not like the second, as in `src_ip,port,dst_ip`.
fn has_later_twin(header: &Header, first: usize) -> bool {
    let last = Vec::from_iter(header.iter().skip(first).map(|name| nouns(name).pop()));
    last[0].is_some() && last[0] != last[1] && last[2..].contains(&last[0])
}

/// Returns `name` if the first row begins with `name1` and `name2`, and no other row has such an id.
pub(in crate::load) fn numbered_name(rows: &[StringRecord]) -> Option<&str> {
    let (first, others) = rows.split_first().filter(|(_, others)| !others.is_empty())?;
    let stem = first.get(0)?.strip_suffix('1')?;
    let is_word = stem.len() > 2 && !stem.contains(|c: char| c.is_ascii_digit());
    let recurs = others
        .iter()
        .flat_map(|row| row.iter().take(2))
        .any(|id| id.starts_with(stem));
    (is_word && !recurs && first.get(1)?.strip_suffix('2') == Some(stem)).then_some(stem)
}

fn is_row_id(column: &str) -> bool {
    ROW_IDS.contains(&simplified(column).as_str()) || names_the_relationship(column)
}

/// Returns whether a column is the relationship's own id, as `edge_id` is.
pub(in crate::load) fn names_the_relationship(column: &str) -> bool {
    let name = simplified(column);
    let stem = name.strip_suffix("id").unwrap_or_default();
    column == "_key" || ["edge", "rel", "relation", "relationship", "link"].contains(&stem)
}

/// Returns whether the values make other columns as likely to be the ends as the first two.
fn have_rivals(rows: &[StringRecord], first: usize, width: usize) -> bool {
    let columns = Vec::from_iter((first..width).map(|column| Values::of(rows, column)));
    let shared = columns[0].shared_with(&columns[1]);
    let may_number_rows = columns[0].distinct.len() == rows.len();
    let is_rival = |pair: &[Values]| match (pair[0].kind, pair[1].kind) {
        (Kind::Text, Kind::Text) => pair[0].shared_with(&pair[1]) >= shared,
        (Kind::Number, Kind::Number) if may_number_rows => {
            rows.len() >= ROWS_FOR_UNIQUENESS || pair[0].shared_with(&pair[1]) > shared
        }
        _ => false,
    };
    columns[..2].iter().any(|column| column.kind == Kind::Time) || columns[1..].windows(2).any(is_rival)
}

/// Returns whether the second column seems to hold predicates: few words that never occur in the columns beside it.
pub(in crate::load) fn are_triples(rows: &[StringRecord]) -> bool {
    let [subjects, middle, objects] = [0, 1, 2].map(|column| Values::of(rows, column));
    let are_few_words = middle.kind == Kind::Text && middle.distinct.len() <= objects.distinct.len();
    let are_apart = middle.shared_with(&subjects) + middle.shared_with(&objects) == 0;
    let may_repeat = middle.distinct.len() < rows.len() || (2..ROWS_FOR_UNIQUENESS).contains(&rows.len());
    let may_be_ids = objects.kind == Kind::Text || [subjects.kind, objects.kind] == [Kind::Number; 2];
    are_few_words && are_apart && (objects.shared_with(&subjects) > 0 || may_be_ids && may_repeat)
}

/// The values that a column has in the first rows.
struct Values<'a> {
    distinct: BTreeSet<&'a str>,
    /// The kind of the first value.
    kind: Kind,
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    /// A number without a fraction.
    Number,
    Time,
    Text,
    /// A fraction, or no value at all.
    Other,
}

impl<'a> Values<'a> {
    fn of(rows: &'a [StringRecord], column: usize) -> Self {
        static TIME: LazyLock<Regex> = LazyLock::new(|| {
            pattern(r"^(\d{4}[-/]\d\d?[-/]\d\d?|\d\d?[-/.]\d\d?[-/.]\d{4}|\d\d?:\d\d(:\d\d(\.\d+)?)?)([T ]|$)")
        });
        let texts = rows.iter().filter_map(|row| row.get(column));
        let texts = texts.filter(|text| !text.is_empty() && !is_usual_null(text));
        let kind = match texts.clone().next() {
            Some(text) if text.bytes().all(|byte| byte.is_ascii_digit()) => Kind::Number,
            Some(text) if TIME.is_match(text) => Kind::Time,
            Some(text) if !Decimal::is_number(text) => Kind::Text,
            Some(_) | None => Kind::Other,
        };
        let distinct = texts.collect();
        Values { distinct, kind }
    }

    fn shared_with(&self, other: &Values<'a>) -> usize {
        self.distinct.intersection(&other.distinct).count()
    }
}
