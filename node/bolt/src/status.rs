//! The statuses of GQL that a failure has from Bolt 5.7 on. `node/tests/oracle` compares the common ones with Neo4j's.
//!
//! A status follows from Neo4j's older code, and from openCypher's word for the error, with which the message begins.

use kotoba_graph::value::Value;

use crate::request::Metadata;

/// A status has five characters and a name. Its first two characters are its class.
type Status = (&'static str, &'static str);

const SYNTAX: Status = ("42001", "invalid syntax");
const DATA: Status = ("22000", "");
const RANGE: Status = ("22003", "numeric value out of range");
const OVERFLOW: Status = ("22N28", "overflow error");
const VALUE_TYPE: Status = ("22G03", "invalid value type");
const ARGUMENT: Status = ("22N38", "invalid function argument");
const WRONG_TYPE: Status = ("22N01", "invalid type");
const ENTITY_TYPE: Status = ("22N27", "invalid entity type");
const TIME_FORMAT: Status = ("22007", "invalid date, time, or datetime format");
const DUPLICATE: Status = ("22N79", "property uniqueness constraint violated");
const ENTRY_CONFLICT: Status = ("22N80", "index entry conflict");
const NOT_CREATED: Status = ("50N11", "constraint creation failed");
const CONSTRAINT_NOT_DROPPED: Status = ("50N12", "constraint drop failed");
const SAME_CONSTRAINT: Status = ("22N65", "equivalent constraint already exists");

/// Returns the status of a failure, followed by its causes.
fn statuses(code: &str, message: &str) -> Vec<Status> {
    // Later lines repeat the statement.
    let message = message.lines().next().unwrap_or_default();
    let (word, _) = message.split_once(':').unwrap_or_default();
    let says = |words: &str| message.contains(words);
    match (code.rsplit('.').next().unwrap_or_default(), word) {
        ("SyntaxError", "IntegerOverflow" | "FloatingPointOverflow") => vec![RANGE],
        ("SyntaxError", "InvalidArgumentType") if says("() takes ") => vec![VALUE_TYPE, ENTITY_TYPE],
        ("SyntaxError", "VariableTypeConflict") => vec![VALUE_TYPE, ENTITY_TYPE],
        ("SyntaxError", "InvalidTemporalPattern") => vec![TIME_FORMAT, ("42I68", "mismatched pattern")],
        ("SyntaxError", _) if says(" cannot be parsed to a ") => {
            vec![TIME_FORMAT, ("22N36", "invalid temporal format")]
        }
        ("SyntaxError", _) => [SYNTAX].into_iter().chain(cause_in_text(word, message)).collect(),
        ("ParameterMissing", _) => vec![SYNTAX, ("42N81", "missing request parameter")],
        ("ProcedureNotFound", _) => vec![SYNTAX, ("42N08", "no such procedure")],
        ("DatabaseNotFound", _) => vec![SYNTAX, ("42N00", "graph reference not found")],
        ("ArithmeticError", "DivisionByZero") => vec![("22012", "division by zero"), OVERFLOW],
        ("ArithmeticError", _) => vec![RANGE, OVERFLOW],
        ("TypeError", _) if says("() ") => vec![ARGUMENT, WRONG_TYPE],
        ("TypeError", _) => vec![VALUE_TYPE, WRONG_TYPE],
        ("ArgumentError", "NumberOutOfRange") => vec![ARGUMENT, ("22N03", "specified numeric value out of range")],
        ("ArgumentError", "InvalidVersion") => vec![DATA, ("22N10", "invalid pre-parser option value")],
        ("SemanticError", "MergeReadOwnWrites") => vec![VALUE_TYPE, ("22N31", "invalid properties in merge pattern")],
        ("SemanticError", _) if says("regular expression") => vec![DATA, ("22N11", "invalid argument")],
        ("EntityNotFound", _) => vec![("25N13", "cannot access entity after removal")],
        ("ProcedureCallFailed", _) => vec![
            ("52N37", "procedure execution error"),
            ("52U00", "custom procedure execution error cause"),
        ],
        ("ConstraintValidationFailed", "DeleteConnectedNode") => vec![("G1001", "edges still exist")],
        ("ConstraintValidationFailed", _) if says(" already exists with ") => vec![DUPLICATE, ENTRY_CONFLICT],
        ("ConstraintValidationFailed", _) if says(" must have the property ") => {
            vec![("22N77", "property presence verification failed")]
        }
        ("ConstraintValidationFailed", _) if says(" of a wrong type") => {
            vec![("22N78", "property type verification failed")]
        }
        ("ArgumentError" | "ConstraintValidationFailed", _) => vec![DATA],
        ("ConstraintCreationFailed", _) if says("both ") => vec![NOT_CREATED, DUPLICATE, ENTRY_CONFLICT],
        ("ConstraintCreationFailed", _) => vec![NOT_CREATED],
        ("EquivalentSchemaRuleAlreadyExists", _) if word.contains("constraint") => vec![SAME_CONSTRAINT],
        ("ConstraintAlreadyExists", _) => vec![SAME_CONSTRAINT],
        ("EquivalentSchemaRuleAlreadyExists" | "IndexAlreadyExists", _) => {
            vec![("22N70", "equivalent index already exists")]
        }
        ("ConstraintWithNameAlreadyExists", _) => vec![("22N67", "duplicated constraint name")],
        ("IndexWithNameAlreadyExists", _) => vec![("22N71", "duplicated index name")],
        ("IndexDropFailed", _) => vec![("50N10", "index drop failed"), ("22N69", "index does not exist")],
        ("ConstraintDropFailed", _) => vec![CONSTRAINT_NOT_DROPPED, ("22N64", "constraint does not exist")],
        ("Forbidden" | "Unauthorized", _) => vec![("42NFF", "permission/access denied")],
        ("Terminated" | "TransactionTimedOut" | "TransactionTimedOutClientConfiguration", _) => {
            vec![("25N14", "transaction termination client error")]
        }
        ("Invalid", _) => vec![("08N06", "protocol error")],
        ("DeadlockDetected", _) => vec![("50N05", "deadlock detected")],
        ("Outdated", _) => vec![("40000", "")],
        ("TransactionCommitFailed", _) => vec![("40003", "statement completion unknown")],
        _ => vec![("50N42", "")],
    }
}

fn cause_in_text(word: &str, message: &str) -> Option<Status> {
    Some(match word {
        "AmbiguousAggregationExpression" => ("42I18", "reference to non-grouping sub-expression"),
        "ColumnNameConflict" => ("42N38", "duplicate return item name"),
        "DifferentColumnsInUnion" => ("42N39", "incompatible return column names"),
        "InvalidAggregation" => ("42I24", "invalid use of aggregate function"),
        "InvalidArgumentType" => ("22NB1", "type mismatch"),
        "InvalidClauseComposition" if message.contains("must end with") => ("42N71", "incomplete query"),
        "InvalidClauseComposition" if message.contains("UNION ALL") => ("42I40", "invalid use of UNION and UNION ALL"),
        "InvalidNumberOfArguments" => ("42I13", "invalid number of procedure or function arguments"),
        "NegativeIntegerArgument" => ("42N31", "specified number out of range"),
        "NoExpressionAlias" => ("42N21", "unaliased return item"),
        "NoSingleRelationshipType" => ("42I14", "invalid number of relationship types"),
        "NoVariablesInScope" => ("42I37", "invalid use of RETURN *"),
        "NonConstantExpression" => ("42N28", "patterns or variables not statically inferrable"),
        "RequiresDirectedRelationship" => ("42I56", "invalid relationship direction"),
        "UndefinedVariable" => ("42N62", "variable not defined"),
        "UnexpectedSyntax" => ("42I06", "invalid input"),
        "UnknownFunction" => ("42N48", "no such function"),
        "VariableAlreadyBound" => ("42N59", "variable already defined"),
        _ => return None,
    })
}

fn description((status, name): Status) -> String {
    let class = match &status[..2] {
        "08" => "connection exception",
        "22" => "data exception",
        "25" => "invalid transaction state",
        "40" => "transaction rollback",
        "42" => "syntax error or access rule violation",
        "52" => "procedure exception",
        "G1" => "dependent object error",
        _ => "general processing exception",
    };
    if name.is_empty() {
        format!("error: {class}")
    } else {
        format!("error: {class} - {name}")
    }
}

/// Returns who is at fault. A client's mistake can be the cause of an error that has a code of the database.
fn classification(code: &str, (status, _): Status) -> &'static str {
    match code.split('.').nth(1) {
        Some("TransientError") => "TRANSIENT_ERROR",
        Some("ClientError") => "CLIENT_ERROR",
        _ if status.starts_with("22") || status == CONSTRAINT_NOT_DROPPED.0 => "CLIENT_ERROR",
        _ => "DATABASE_ERROR",
    }
}

/// Returns the place in the statement with which a message ends. Two lines that show the place may follow it.
fn position(message: &str) -> Option<Metadata> {
    let shown_lines = if message.ends_with('^') { 2 } else { 0 };
    let (_, place) = message.lines().nth_back(shown_lines)?.rsplit_once(" (line ")?;
    let (line, place) = place.split_once(", column ")?;
    let (column, offset) = place.strip_suffix("))")?.split_once(" (offset: ")?;
    let numbers = [("line", line), ("column", column), ("offset", offset)];
    let entry = |(key, number): (&str, &str)| Some((key.to_owned(), Value::Integer(number.parse().ok()?)));
    numbers.into_iter().map(entry).collect()
}

/// Returns the entries of a FAILURE, in which each status contains its cause.
pub fn failure(code: &str, message: &str) -> Metadata {
    let position = position(message).filter(|_| code.starts_with("Neo.ClientError.Statement."));
    let mut entries = Metadata::new();
    for status in statuses(code, message).into_iter().rev() {
        let cause = (!entries.is_empty()).then_some(("cause", Value::Map(entries)));
        let mut diagnostics = Metadata::from([("_classification".to_owned(), classification(code, status).into())]);
        diagnostics.extend(
            position
                .clone()
                .map(|position| ("_position".to_owned(), Value::Map(position))),
        );
        let own = [
            ("gql_status", status.0.into()),
            ("description", Value::String(description(status))),
            ("message", message.into()),
            ("diagnostic_record", Value::Map(diagnostics)),
        ];
        entries = own
            .into_iter()
            .chain(cause)
            .map(|(key, value)| (key.to_owned(), value))
            .collect();
    }
    entries.insert("neo4j_code".to_owned(), code.into());
    entries
}
