//! `plimsoll doctor URL`: checks an object store.

use crate::cli::failure::{Failure, output};
use crate::server::store::{Checked, check};
use serde_json::json;
use std::io::Write;

/// Checks and prints. Returns whether messages would be in danger there.
pub(super) fn examine(address: &str, as_json: bool) -> Result<bool, Failure> {
    let Checked { credentials, has_database, put, danger, .. } = check(address).map_err(Failure::Directory)?;
    let put_ms = put.as_secs_f64() * 1000.0;
    let mut out = output();
    if as_json {
        let found = json!({
            "store": address,
            "credentials": credentials,
            "has_database": has_database,
            "put_median_ms": put_ms,
            "danger": danger,
        });
        writeln!(out, "{found}")?;
    } else {
        writeln!(out, "store        {address}")?;
        if let Some(credentials) = credentials {
            writeln!(out, "credentials  from {credentials}")?;
        }
        let content = if has_database { "the database of a broker" } else { "nothing to take over" };
        writeln!(out, "content      {content}")?;
        writeln!(out, "put          {put_ms:.1} ms (median); REPLICATED takes at least that")?;
        match &danger {
            Some(danger) => writeln!(out, "DANGER: {danger}")?,
            None => writeln!(out, "OK: put, conditional put, get, list and delete work")?,
        }
    }
    out.flush()?;
    Ok(danger.is_some())
}
