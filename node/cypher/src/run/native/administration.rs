//! The lists of users, roles, privileges and databases. The caller of the statement makes their rows.

use crate::command::PrivilegeVerb;
use crate::datum::Datum;
use crate::error::Result;
use crate::run::procedure::Invocation;
use crate::run::request::{Listing, Request};

pub async fn list(call: &Invocation<'_>, listing: Listing) -> Result<()> {
    for row in call.context.ask(Request::List(listing)).await.into_rows() {
        call.give(Vec::from_iter(row.into_iter().map(Datum::from))).await?;
    }
    Ok(())
}

/// No user has to change a password, and one who is suspended runs no statement.
pub async fn current_user(call: &Invocation<'_>) -> Result<()> {
    let user = call.context.user.as_ref();
    let text = |text: Option<&String>| text.map_or(Datum::Null, |text| text.as_str().into());
    let roles = Vec::from_iter(user.iter().flat_map(|user| &user.roles).map(|role| text(Some(role))));
    let (name, home) = (user.map(|user| &user.name), user.and_then(|user| user.home.as_ref()));
    call.give([
        text(name),
        roles.into(),
        Datum::Boolean(false),
        Datum::Boolean(false),
        text(home),
    ])
    .await
}

pub async fn roles(call: &Invocation<'_>) -> Result<()> {
    let (with_users, is_populated) = (is_true(&call.arguments[0]), is_true(&call.arguments[1]));
    list(
        call,
        Listing::Roles {
            with_users,
            is_populated,
        },
    )
    .await
}

pub async fn privileges(call: &Invocation<'_>) -> Result<()> {
    let names = call.arguments[1]
        .as_elements()
        .iter()
        .map(|name| name.as_str().map(str::to_owned));
    let names = names
        .collect::<Option<_>>()
        .ok_or_else(|| call.failure("each name must be a string"))?;
    let verb = match call.text(2)? {
        "" => None,
        "grant" => Some(PrivilegeVerb::Grant),
        "revoke" => Some(PrivilegeVerb::RevokeBoth),
        _ => return Err(call.failure("commands must be 'grant', 'revoke' or an empty string")),
    };
    let of_users = is_true(&call.arguments[0]);
    list(call, Listing::Privileges { of_users, names, verb }).await
}

fn is_true(datum: &Datum) -> bool {
    matches!(datum, Datum::Boolean(true))
}
