//! Cypher: a text is parsed, bound into a [`Plan`], optimized, and run.
//!
//! Nothing here reads a clock or does I/O. A [`Run`] says what it wants read, its caller reads that at one snapshot and feeds the
//! answers back. Writes gather in [`Changes`], which the caller commits.
//!
//! | word | meaning |
//! |---|---|
//! | statement | one text with its parameters |
//! | datum | a value while a statement runs; of a node or an edge it holds the id alone |
//! | cell | a value of a result, with the labels and properties of its nodes and edges |
//! | row | the data of all variables; the binder gives each variable a column of it |
//! | edge | what Cypher, and so every message to its users, calls a relationship |

mod bind;
mod builtin;
mod changes;
mod command;
mod datum;
mod description;
mod error;
mod fragment;
mod function;
mod hashed;
mod language;
mod mention;
mod meter;
mod optimize;
mod plan;
mod procedure;
mod run;
mod statistics;
mod syntax;
mod temporal;

pub use builtin::Deprecation;
pub use cell::{Cell, EdgeCell, NodeCell, PathCell};
pub use changes::{ChangeReport, Changes, Claim, Counters, Taken};
pub use command::{
    Administration, Argument, Command, DatabaseCommand, Password, PrivilegeVerb, RoleCommand, UserCommand, UserSettings,
};
pub use datum::Kinds;
pub use description::{Description, Work};
pub use error::{Error, ErrorKind};
pub use fragment::{Fragment, PartialResult, Placement};
pub use function::normalize_points;
use kotoba_graph::cell;
use kotoba_graph::schema::Schema;
pub use language::Language;
pub use mention::{Mention, Mentioned, Position};
pub use meter::MemoryPool;
pub use optimize::{Planning, Rules};
pub use plan::{Effect, Plan};
pub use procedure::{Procedure, Procedures};
pub use run::{
    AutomationRequest, BatchOutcome, ConnectionRequest, DeferredReads, Environment, Handle, Listing, LocalRead,
    Neighbourhoods, NewJob, OnFailure, Reply, Request, Run, Step, TextRequest, TriggerRequest, UniqueHolder, User,
};
pub use statistics::{SAMPLE_NODES, Sample, Statistics};
pub use syntax::{MAX_TEXT_BYTES, leading_database, without_literals};
pub use temporal::{Form as TemporalForm, parse as parse_temporal, parse_duration, temporal_text};

/// The largest plan. Only a text whose parts are bound many times reaches this.
pub const MAX_PLAN_BYTES: usize = 40 << 20;

/// Parses a statement, checks its names and types, and plans it for a graph without indexes.
pub fn compile(text: &str, procedures: &Procedures) -> Result<Plan, Error> {
    let planning = Planning {
        schema: &Schema::default(),
        statistics: &Statistics::default(),
        rules: Rules::default(),
        placement: Placement::default(),
        default_language: Language::default(),
        max_bytes: MAX_PLAN_BYTES,
    };
    compile_for(text, procedures, planning)
}

/// Compiles a statement for the indexes and statistics of a graph. The plan stays correct when they change.
pub fn compile_for(text: &str, procedures: &Procedures, planning: Planning) -> Result<Plan, Error> {
    compile_nested(text, procedures, planning, None)
}

fn compile_nested(
    text: &str,
    procedures: &Procedures,
    planning: Planning,
    nesting: Option<&plan::Nesting>,
) -> Result<Plan, Error> {
    let planned = syntax::parse(text).and_then(|(statement, preamble)| {
        let prefix = preamble.language.filter(|_| nesting.is_none());
        let language = prefix.unwrap_or(planning.default_language);
        let plan = bind::bind(&statement, procedures, language, planning.max_bytes, nesting)?;
        Ok(Plan {
            database: preamble.database,
            language: preamble.language,
            ..optimize::optimize(plan, planning)?
        })
    });
    let mut plan = planned.map_err(|error| error.located_in(text))?;
    plan.mentions.iter_mut().for_each(|mention| mention.locate(text));
    Ok(plan)
}
