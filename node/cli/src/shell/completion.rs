//! What Tab offers: commands, keywords, and the names that the graph has.

use kotoba_graph::cell::Cell;
use kotoba_graph::value::Value;
use kotoba_proto::terminal::printable;

use super::command::COMMANDS;
use super::session::Session;
use kotoba_terminal::bolt::map;

const KEYWORDS: &str = "AND AS ASC CALL CASE CONSTRAINT CONSTRAINTS CONTAINS CREATE DELETE DESC DETACH DISTINCT DROP ELSE END ENDS EXISTS \
    EXPLAIN FILTER FOR FOREACH GROUP IN INDEX INDEXES IS LET LIMIT MATCH MERGE NEXT NOT NULL ON OPTIONAL OR ORDER PROFILE REMOVE REQUIRE \
    RETURN SET SHOW SKIP STARTS THEN UNION UNIQUE UNWIND WHEN WHERE WITH XOR YIELD";
/// The prompt waits for each kind of name; a kind that takes longer is not offered.
const NAMES_WITHIN_MS: i64 = 500;

#[derive(Debug, Default)]
pub struct Names {
    labels: Vec<String>,
    types: Vec<String>,
    properties: Vec<String>,
    functions: Vec<String>,
    procedures: Vec<String>,
    pub parameters: Vec<String>,
}

impl Names {
    pub async fn read(session: &mut Session) -> Self {
        let mut column = async |statement: &str| {
            let (extra, mut rows) = (map([("tx_timeout", NAMES_WITHIN_MS.into())]), Vec::new());
            // The next statement tells what is wrong.
            let _ = session.run(statement, &Default::default(), extra, &mut rows).await;
            let name = |cell| match cell {
                Cell::Value(Value::String(name)) if printable(&name) == name => Some(name),
                _ => None,
            };
            rows.into_iter().flatten().filter_map(name).collect()
        };
        Names {
            labels: column("CALL db.labels()").await,
            types: column("CALL db.relationshipTypes()").await,
            properties: column("CALL apoc.meta.data({sample: 10}) YIELD property, type WHERE type <> 'RELATIONSHIP' RETURN DISTINCT property").await,
            functions: column("SHOW FUNCTIONS YIELD name").await,
            procedures: column("SHOW PROCEDURES YIELD name").await,
            parameters: Vec::new(),
        }
    }

    /// Where the word before the cursor begins, and what may stand in its place.
    pub fn complete(&self, typed: &str) -> (usize, Vec<String>) {
        let start_of = |is_part: fn(char) -> bool| typed.trim_end_matches(is_part).len();
        let (start, dotted) = (start_of(is_word), start_of(|c| is_word(c) || c == '.'));
        let matching = |from: usize, names: &mut dyn Iterator<Item = &str>| {
            let begun = typed[from..].to_lowercase();
            Vec::from_iter(
                names
                    .filter(|name| name.to_lowercase().starts_with(&begun))
                    .map(str::to_owned),
            )
        };
        let names = |names: &[String]| {
            (
                start,
                matching(start, &mut names.iter().map(String::as_str))
                    .iter()
                    .map(|name| quoted(name))
                    .collect(),
            )
        };
        let (before, bracket) = (&typed[..start], innermost_bracket(&typed[..start]));
        let functions = matching(dotted, &mut self.functions.iter().map(String::as_str));
        match before.chars().last() {
            Some(':') if before.len() == 1 => (0, matching(0, &mut COMMANDS.into_iter())),
            Some(':' | '|') if bracket == Some('[') => names(&self.types),
            Some(':' | '|' | '&') if bracket != Some('{') => names(&self.labels),
            Some('$') => names(&self.parameters),
            _ if typed[..dotted].trim_end().to_uppercase().ends_with("CALL") => (
                dotted,
                matching(dotted, &mut self.procedures.iter().map(String::as_str)),
            ),
            Some('.') if functions.is_empty() => names(&self.properties),
            Some('.') => (dotted, functions),
            _ if bracket == Some('{') && before.trim_end().ends_with(['{', ',']) => names(&self.properties),
            _ => (start, [matching(start, &mut KEYWORDS.split(' ')), functions].concat()),
        }
    }
}

fn is_word(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

fn quoted(name: &str) -> String {
    // A word with letters outside ASCII stays as the user has begun to type it.
    if name.chars().all(is_word) && !name.starts_with(char::is_numeric) {
        return name.to_owned();
    }
    kotoba_graph::quoting::quoted(name)
}

fn innermost_bracket(text: &str) -> Option<char> {
    let mut open = Vec::new();
    for character in text.chars() {
        match character {
            '(' | '[' | '{' => open.push(character),
            ')' | ']' | '}' => drop(open.pop()),
            _ => {}
        }
    }
    open.pop()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_offered_depends_on_what_stands_before() {
        let list = |names: &str| Vec::from_iter(names.split(',').map(str::to_owned));
        let names = Names {
            labels: list("Person,Per `x"),
            types: list("PERMITS"),
            properties: list("period"),
            functions: list("percentileCont,point.distance"),
            procedures: list("db.labels"),
            parameters: list("perhaps"),
        };
        for (typed, expected) in [
            ("MATCH (n:Per", "MATCH (n:Person,`Per ``x`"),
            ("MATCH ()-[:per", "MATCH ()-[:PERMITS"),
            ("MATCH ({per", "MATCH ({period"),
            ("RETURN n.per", "RETURN n.period"),
            ("RETURN per", "RETURN percentileCont"),
            ("RETURN point.d", "RETURN point.distance"),
            ("RETURN $p", "RETURN $perhaps"),
            ("call db.l", "call db.labels"),
            ("mat", "MATCH"),
            (":so", ":source"),
        ] {
            let (start, offered) = names.complete(typed);
            assert_eq!(typed[..start].to_owned() + &offered.join(","), expected);
        }
    }
}
