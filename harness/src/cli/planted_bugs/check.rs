//! `netsplit planted-bugs --check`: whether the table that is there is what this program gives. Each bug is looked for again, seed by
//! seed, until it shows: by the same anomaly in the same seed as the table says.

use std::path::Path;

use super::{Arguments, TABLE, wanted};
use crate::cli::bar::with_bar;
use crate::cli::{Failure, say, say_finding};
use crate::registry::Registry;
use netsplit_campaign::NotRun;
use netsplit_compare::planted_bugs::bugs::Bug;
use netsplit_compare::planted_bugs::describe;
use netsplit_report::table::{Row, Table};

/// The exit code is 1 if anything differs.
pub(super) fn check(arguments: &Arguments, registry: &Registry) -> Result<u8, Failure> {
    let (path, bugs) = (arguments.out().join(TABLE), wanted(&arguments.bugs)?);
    let table = read(&path)?;
    let rows: Vec<Option<Row<'_>>> =
        bugs.iter().map(|bug| table.rows().find(|row| describe::is_of(*row, bug))).collect();
    let rows: Vec<(Option<Row<'_>>, Bug)> = rows.into_iter().zip(bugs).collect();
    let found = with_bar(arguments.jobs(), |jobs, _| {
        jobs.all(&rows, |(row, bug)| {
            row.map_or(Ok(Some("missing from the table".to_owned())), |row| other(row, bug, registry))
        })
    })?;
    let differs: Vec<String> = found
        .into_iter()
        .zip(&rows)
        .filter_map(|(what, (_, Bug { system, workload, nemesis, .. }))| {
            Some(format!("{system} ({workload}, {nemesis}): {}", what?))
        })
        .collect();
    for one in &differs {
        say_finding(one);
    }
    let (all, path) = (rows.len(), path.display());
    match differs.len() {
        0 => say(&format!("{path}: up to date")),
        some => say_finding(&format!(
            "{path}: {some} of {all} rows are out of date; run `netsplit planted-bugs` to regenerate them"
        )),
    }
    Ok(u8::from(!differs.is_empty()))
}

fn read(path: &Path) -> Result<Table, Failure> {
    let refused = |why: &dyn std::fmt::Display| {
        Failure::wrong_use(format!("{}: {why}; run `netsplit planted-bugs` to create the table", path.display()))
    };
    let text = std::fs::read_to_string(path).map_err(|error| refused(&error))?;
    Table::from_csv(&text).map_err(|error| refused(&error))
}

/// What is other than the row says, if anything is.
fn other(row: Row<'_>, bug: &Bug, registry: &Registry) -> Result<Option<String>, NotRun> {
    let Ok(first) = row.text("first_seed").parse::<u64>() else {
        return Ok(Some("the table lists this bug as missed".into()));
    };
    let then = format!("{} in seed {first}", row.text("anomaly"));
    let Some((seed, shown)) = bug.first(first, registry)? else {
        return Ok(Some(format!("expected {then}, but no seed up to {first} found the bug")));
    };
    let now = format!("{} in seed {seed}", shown.anomaly);
    Ok((now != then).then(|| format!("expected {then}, but found {now}")))
}
