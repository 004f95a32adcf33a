//! Reads the files of the catalogue. Empty lines separate their entries, and a name in brackets begins a category.
//!
//! ```text
//! // [APOC: lists]
//!
//! // FUNCTION apoc.coll.example(list :: LIST<ANY>,
//! //   limit = 10 :: INTEGER) :: LIST<ANY>
//! // The description follows the signature, whose later lines are indented.
//! list[..limit]
//! ```
//!
//! The first word is the mode. The files are part of the program, so a mistake in them is a bug.

use super::{Builtin, Field, Mode};
use crate::datum::Kinds;

const MODES: [(&str, Mode); 7] = [
    ("FUNCTION", Mode::Function),
    ("AGGREGATE", Mode::Aggregate),
    ("DEFAULT", Mode::Default),
    ("DBMS", Mode::Dbms),
    ("READ", Mode::Read),
    ("WRITE", Mode::Write),
    ("SCHEMA", Mode::Schema),
];

impl Mode {
    pub fn name(self) -> &'static str {
        let named = MODES.iter().find(|(_, mode)| *mode == self);
        named.expect("every mode has a name").0
    }
}

pub fn read_all(file: &'static str) -> Vec<Builtin> {
    let mut category = "";
    let mut builtins = Vec::new();
    for text in file.trim_end().split("\n\n") {
        match text.strip_prefix("// [") {
            Some(heading) => category = heading.trim_end_matches(']'),
            None => builtins.push(read(text, category)),
        }
    }
    builtins
}

fn read(text: &'static str, category: &'static str) -> Builtin {
    let mut header = Vec::new();
    let mut rest = text;
    while let Some(comment) = rest.strip_prefix("// ") {
        let (line, after) = comment.split_once('\n').unwrap_or((comment, ""));
        header.push(line);
        rest = after;
    }
    let (mode, first_line) = header[0].split_once(' ').expect("a mode comes first");
    let mode = MODES.iter().find(|(name, _)| *name == mode).expect("the mode exists").1;
    let continued = header[1..].iter().take_while(|line| line.starts_with(' '));
    let lines = Vec::from_iter(std::iter::once(first_line).chain(continued.map(|line| line.trim_start())));
    let signature = lines.join(" ");

    let (name, _) = first_line.split_once('(').expect("arguments follow the name");
    let (inputs, outputs) = signature[name.len() + 1..].split_once(')').expect("the arguments end");
    let inputs = fields(inputs);
    let outputs = outputs.trim_start_matches(" :: ");
    let outputs = match mode {
        Mode::Function | Mode::Aggregate => vec![field(&format!(" :: {outputs}"))],
        _ => fields(outputs.trim_matches(['(', ')'])),
    };
    Builtin {
        name,
        category,
        description: header[lines.len()..].join(" "),
        signature,
        mode,
        inputs,
        outputs,
        body: Some(rest).filter(|body| !body.is_empty()),
    }
}

/// A default can contain commas, so a field ends only at a comma that follows its type.
fn fields(text: &str) -> Vec<Field> {
    let mut fields = Vec::new();
    let mut rest = text;
    while let Some(start_of_type) = rest.find(" :: ") {
        let end = rest[start_of_type..]
            .find(',')
            .map_or(rest.len(), |at| start_of_type + at);
        fields.push(field(&rest[..end]));
        rest = rest[end..].trim_start_matches([',', ' ']);
    }
    fields
}

fn field(text: &str) -> Field {
    let (declaration, type_name) = text.split_once(" :: ").expect("a field has a type");
    let (name, default) = declaration.split_once(" = ").unzip();
    let name = name.unwrap_or(declaration);
    Field {
        name: name.trim_end_matches('?').to_owned(),
        type_name: type_name.to_owned(),
        kinds: type_name.split(" | ").map(kinds_of).fold(Kinds::NONE, Kinds::or),
        is_optional: default.is_some() || name.ends_with('?'),
        default: default.map(str::to_owned),
    }
}

/// An integer is taken for a float, and a node or a relationship for a map.
fn kinds_of(type_name: &str) -> Kinds {
    match type_name {
        "BOOLEAN" => Kinds::BOOLEAN,
        "INTEGER" => Kinds::INTEGER,
        "FLOAT" => Kinds::NUMBER,
        "STRING" => Kinds::STRING,
        "MAP" => Kinds::KEYED,
        "NODE" => Kinds::NODE,
        "RELATIONSHIP" => Kinds::EDGE,
        "PATH" => Kinds::PATH,
        "VECTOR" => Kinds::VECTOR,
        list if list.starts_with("LIST") => Kinds::LIST,
        _ => Kinds::ANY,
    }
}
