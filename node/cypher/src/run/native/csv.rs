//! The rows of `LOAD CSV`. The caller of the statement reads the file.

use crate::datum::{Datum, Kinds, Map};
use crate::error::{ErrorKind, Result};
use crate::run::procedure::Invocation;
use crate::run::request::{Reply, Request};

pub async fn read(call: &Invocation<'_>) -> Result<()> {
    let url = &call.arguments[0];
    let url = url.as_str().ok_or_else(|| url.mismatch("LOAD CSV", Kinds::STRING))?;
    let has_headers = matches!(call.arguments[1], Datum::Boolean(true));
    let &[delimiter] = call.text(2)?.as_bytes() else {
        return Err(ErrorKind::Syntax.error("FIELDTERMINATOR must be one character of ASCII"));
    };
    let url = url.to_owned();
    let Reply::Opened { handle, name } = call.context.ask(Request::OpenCsv { url, delimiter }).await else {
        unreachable!("the reply fits its request")
    };
    let file = Datum::from(name);
    let mut headers: Option<Vec<String>> = None;
    let mut line = 0;
    loop {
        let rows = call.context.ask(Request::ReadCsv(handle.clone())).await.into_rows();
        if rows.is_empty() {
            return Ok(());
        }
        for fields in rows {
            line += 1;
            let fields = fields.into_iter().map(Datum::from);
            let row = match &headers {
                None if has_headers => {
                    headers = Some(
                        fields
                            .map(|name| name.as_str().unwrap_or_default().to_owned())
                            .collect(),
                    );
                    continue;
                }
                None => fields.collect(),
                // A short row gets nulls, and the surplus of a long one is left out.
                Some(names) => {
                    let values = fields.chain(std::iter::repeat(Datum::Null));
                    Map::from_iter(names.iter().cloned().zip(values)).into()
                }
            };
            call.give([row, Datum::Integer(line), file.clone()]).await?;
        }
    }
}
