//! Random statements with the clauses and the path modes of Cypher 25.

use rand::Rng;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

use super::{Graph, Match, Mode, Pattern, Row, counted};

/// Returns a statement that counts its rows by two of its variables, and what it has to give.
pub fn random_pair_of_cypher_25(graph: &Graph, random: &mut StdRng) -> (String, String) {
    let mut known = Vec::new();
    let mut text = String::new();
    let mut rows = vec![Row::new()];
    for _ in 0..random.random_range(1..3) {
        let mut clause = Match::random(random, &mut known);
        text += &with_random_mode(&mut clause, random);
        text += ["", "", "RETURN * NEXT ", "WITH ALL * "].choose(random).unwrap();
        rows = rows.iter().flat_map(|row| graph.rows(&clause, row)).collect();
    }
    let [x, y] = [(); 2].map(|()| *known.choose(random).unwrap());
    let is_distinct = random.random_bool(0.3);
    let count = if is_distinct { "max(1)" } else { "count(*)" };
    let both = format!("{x}.i AS x, {y}.i AS y");
    let branches = format!(
        "WHEN {x}:$('A') THEN RETURN {both} WHEN {x} IS NULL THEN RETURN null AS x, {y}.i AS y ELSE RETURN {both}"
    );
    let endings = [
        format!("RETURN {both}, {count} GROUP BY x, {y}.i"),
        format!("RETURN {both}, {count} GROUP BY {x}, {y}"),
        format!("LET x = {x}.i FOR y IN [{y}.i] RETURN x, y, {count} GROUP BY ALL"),
        format!("CALL (*) {{ {branches} }} RETURN x, y, {count}"),
        format!("RETURN * NEXT {branches} NEXT RETURN x, y, {count}"),
        format!(
            "RETURN * NEXT FILTER {x}.i < 2 RETURN {both}, {count} AS n \
             UNION ALL FILTER coalesce({x}.i, 2) >= 2 RETURN {both}, {count} AS n NEXT RETURN x, y, n"
        ),
    ];
    let ending = endings.choose(random).unwrap();
    (
        format!("{text}{ending} ORDER BY x, y"),
        counted(&rows, [x, y], is_distinct),
    )
}

/// Gives a path mode to a clause, and returns its text.
fn with_random_mode(clause: &mut Match, random: &mut StdRng) -> String {
    let modes = [
        (Mode::Trail, "DIFFERENT RELATIONSHIPS ", "TRAIL "),
        (Mode::Acyclic, "", "ACYCLIC "),
        (Mode::Walk, "REPEATABLE ELEMENTS ", ""),
    ];
    // Two patterns would have too many walks.
    let count = if clause.patterns.len() == 1 { 3 } else { 2 };
    let (mode, match_mode, path_mode) = *modes[..count].choose(random).unwrap();
    for Pattern(_, hops) in &mut clause.patterns {
        for (position, hop) in hops.iter_mut().enumerate() {
            hop.mode = mode;
            hop.is_quantified = true;
            hop.length = hop.length.map(|(min, max)| match mode {
                Mode::Trail => (min, max),
                // Neo4j takes an empty path for a cycle if both of its ends have the same variable.
                Mode::Acyclic => (min.max(1), max),
                Mode::Walk => (min.min(2 - position), max.min(2 - position)),
            });
        }
    }
    let optional = if clause.is_optional { "OPTIONAL " } else { "" };
    let patterns = Vec::from_iter(
        clause
            .patterns
            .iter()
            .map(|pattern| format!("{path_mode}{}", pattern.text())),
    )
    .join(", ");
    let keyword = if clause.filters_later { "FILTER" } else { "WHERE" };
    let filter = clause.filter_text().replacen("WHERE", keyword, 1);
    format!("{optional}MATCH {match_mode}{patterns} {filter} ")
}
