//! The rows of SHOW PROCEDURES and SHOW FUNCTIONS, with the columns of Neo4j.

use crate::builtin::{Builtin, Field, Mode};
use crate::datum::{Datum, Map};
use crate::error::Result;
use crate::run::procedure::Invocation;

const NO: Datum = Datum::Boolean(false);

pub async fn procedures(call: &Invocation<'_>) -> Result<()> {
    for procedure in Builtin::procedures() {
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
            NO,
            Datum::Null,
            Datum::map_of([("deprecated", NO)]),
            procedure.category.into(),
        ];
        call.give(row).await?;
    }
    Ok(())
}

pub async fn functions(call: &Invocation<'_>) -> Result<()> {
    for function in Builtin::functions() {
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
            NO,
            Datum::Null,
        ];
        call.give(row).await?;
    }
    Ok(())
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
