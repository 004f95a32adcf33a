//! `apoc.schema.*`.

use kotoba_graph::schema::{Definition, Kind, Rule};

use crate::command::{Argument, Command};
use crate::datum::Datum;
use crate::error::Result;
use crate::run::native::Group;
use crate::run::{Invocation, NativeProcedure, Request};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: PROCEDURES,
};

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.schema.assert", |call| Box::pin(assert(call))),
    ("kotoba.dropSchema", |call| Box::pin(drop_all(call))),
];

/// All commands run before the first row is given, so a LIMIT cannot leave some of them out.
async fn assert(call: &Invocation<'_>) -> Result<()> {
    let mut wanted = definitions(&call.arguments[0], Kind::Range)?;
    wanted.extend(definitions(&call.arguments[1], Kind::Unique)?);
    let drops = matches!(call.arguments[2], Datum::Boolean(true));
    let run = |command| call.context.ask(Request::Command(Box::new(command)));
    let mut rows = Vec::new();
    // Vector and full-text indexes are left alone.
    let is_managed = |rule: &&Rule| rule.is_enforced() && rule.definition.search().is_none();
    let mut missing = wanted.clone();
    for rule in call.context.schema.rules.iter().filter(is_managed) {
        call.context.work(wanted.len()).await;
        missing.retain(|wanted| !serves_as(&rule.definition, wanted));
        // A call cannot name the expiry of an index, so it must not drop one.
        if !drops
            || rule.expires_after_ms().is_some()
            || wanted.iter().any(|wanted| serves_as(&rule.definition, wanted))
        {
            rows.push(row(&rule.definition, "KEPT"));
            continue;
        }
        run(dropping(rule)).await;
        rows.push(row(&rule.definition, "DROPPED"));
    }
    for definition in missing {
        rows.push(row(&definition, "CREATED"));
        run(Command::Create {
            name: None,
            definition,
            options: None,
            if_not_exists: true,
        })
        .await;
    }
    call.give_all(rows).await
}

async fn drop_all(call: &Invocation<'_>) -> Result<()> {
    for rule in call.context.schema.rules.iter().filter(|rule| rule.is_enforced()) {
        call.context.ask(Request::Command(Box::new(dropping(rule)))).await;
    }
    Ok(())
}

fn dropping(rule: &Rule) -> Command {
    Command::Drop {
        name: Argument::Literal(rule.name.clone()),
        is_constraint: rule.definition.kind.is_constraint(),
        if_exists: true,
    }
}

/// A call names no kind of index, and does not tell labels from types. So any index of the properties will do.
fn serves_as(existing: &Definition, wanted: &Definition) -> bool {
    let is_of_kind = if wanted.kind.is_unique() {
        existing.kind.is_unique()
    } else {
        !existing.kind.is_constraint()
    };
    is_of_kind && existing.label == wanted.label && existing.properties == wanted.properties
}

/// Each label has a list of properties, or of lists of properties.
fn definitions(by_label: &Datum, kind: Kind) -> Result<Vec<Definition>> {
    let mut definitions = Vec::new();
    for (label, listed) in by_label.as_entries() {
        for properties in listed.as_elements() {
            definitions.push(Definition {
                kind: kind.clone(),
                of_edges: false,
                label: label.clone(),
                properties: properties.as_names()?.into_iter().map(str::to_owned).collect(),
            });
        }
    }
    Ok(definitions)
}

fn row(definition: &Definition, action: &str) -> Vec<Datum> {
    let keys = Vec::from_iter(definition.properties.iter().map(|key| Datum::from(key.as_str())));
    let key = if let [key] = &keys[..] {
        key.clone()
    } else {
        Datum::Null
    };
    let is_unique = Datum::Boolean(definition.kind.is_unique());
    vec![
        definition.label.as_str().into(),
        key,
        keys.into(),
        is_unique,
        action.into(),
    ]
}
