//! The rows of SHOW PROCEDURES and SHOW FUNCTIONS, with the columns of Neo4j.

use crate::builtin::{Builtin, Deprecation, Field, Kind, Mode};
use crate::datum::{Datum, Map};
use crate::error::Result;
use crate::run::procedure::Invocation;

const NO: Datum = Datum::Boolean(false);

pub async fn procedures(call: &Invocation<'_>) -> Result<()> {
    for procedure in Builtin::procedures() {
        let [is_deprecated, replacement] = deprecation(call, Kind::Procedure, procedure);
        let row = [
            procedure.name.into(),
            procedure.signature.as_str().into(),
            procedure.description.as_str().into(),
            procedure.mode.name().into(),
            Datum::Boolean(matches!(procedure.mode, Mode::Dbms | Mode::Default)),
            described(&procedure.inputs),
            described(&procedure.outputs),
            Datum::Boolean(procedure.name == "kotoba.users"),
            Datum::Null,
            Datum::Null,
            is_deprecated.clone(),
            replacement,
            Datum::map_of([("deprecated", is_deprecated)]),
            procedure.category.into(),
        ];
        call.give(row).await?;
    }
    Ok(())
}

pub async fn functions(call: &Invocation<'_>) -> Result<()> {
    for function in Builtin::functions() {
        let [is_deprecated, replacement] = deprecation(call, Kind::Function, function);
        let row = [
            function.name.into(),
            function.category.into(),
            function.description.as_str().into(),
            function.signature.as_str().into(),
            Datum::Boolean(!function.name.starts_with("apoc.") && !function.name.starts_with("gds.")),
            described(&function.inputs),
            function.outputs[0].type_name.as_str().into(),
            Datum::Boolean(function.mode == Mode::Aggregate),
            Datum::Null,
            Datum::Null,
            is_deprecated,
            replacement,
        ];
        call.give(row).await?;
    }
    Ok(())
}

/// Returns the columns `isDeprecated` and `deprecatedBy`.
fn deprecation(call: &Invocation<'_>, kind: Kind, entry: &Builtin) -> [Datum; 2] {
    let language = call.context.ambient.language;
    match Deprecation::of(kind, entry.name).filter(|deprecation| deprecation.holds_in(language)) {
        Some(Deprecation { replacement, .. }) => [Datum::Boolean(true), replacement.map_or(Datum::Null, Datum::from)],
        None => [NO, Datum::Null],
    }
}

fn described(fields: &[Field]) -> Datum {
    let entries = |field: &Field| {
        let entries = [
            ("name", field.name.as_str().into()),
            ("type", field.type_name.as_str().into()),
            ("description", "".into()),
            ("isDeprecated", NO),
        ];
        let default = field.default.iter().map(|text| ("default", text.as_str().into()));
        let all = entries.into_iter().chain(default);
        Datum::from(Map::from_iter(all.map(|(key, value)| (key.to_owned(), value))))
    };
    fields.iter().map(entries).collect()
}
