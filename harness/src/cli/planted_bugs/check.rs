//! `netsplit planted-bugs --check`: verifies that the saved table is up to date. Each bug must first appear with the
//! same seed and the same anomaly that the table lists.

use std::path::Path;

use netsplit_campaign::SweepError;
use netsplit_core::registry::Registry;
use netsplit_core::report::table::Table;
use netsplit_learn::planted_bugs::bugs::Bug;
use netsplit_learn::planted_bugs::describe;

use super::{Arguments, CSV_FILE};
use crate::cli::output::print_differences;
use crate::cli::progress_bar::with_bar;
use crate::cli::{CliError, Result, print_important, print_info};

/// Returns exit code 1 if any row is out of date.
pub(super) fn check(arguments: &Arguments, bugs: &[Bug], registry: &Registry) -> Result<u8> {
    let path = arguments.out_dir().join(CSV_FILE);
    let table = read_table(&path)?;

    let row_differences =
        with_bar(arguments.jobs.count(), |jobs, _| jobs.try_map(bugs, |bug| diff_row(&table, bug, registry)))?;
    let differences: Vec<String> = row_differences
        .into_iter()
        .zip(bugs)
        .filter_map(|(difference, Bug { system, workload, nemesis, .. })| {
            Some(format!("{system} ({workload}, {nemesis}): {}", difference?))
        })
        .collect();
    print_differences(&differences);
    let (row_count, path) = (bugs.len(), path.display());
    match differences.len() {
        0 => print_info(&format!("{path}: up to date")),
        outdated_count => print_important(&format!(
            "{path}: {outdated_count} of {row_count} rows are out of date; run `netsplit planted-bugs` to regenerate them"
        )),
    }
    Ok(u8::from(!differences.is_empty()))
}

fn read_table(path: &Path) -> Result<Table> {
    let file_error = |reason: &dyn std::fmt::Display| {
        CliError::usage(format!("{}: {reason}; run `netsplit planted-bugs` to create the table", path.display()))
    };
    let text = std::fs::read_to_string(path).map_err(|error| file_error(&error))?;
    Table::from_csv(&text).map_err(|error| file_error(&error))
}

/// Searches for the bug again, and describes how the result differs from its row. Returns `None` if they match.
fn diff_row(table: &Table, bug: &Bug, registry: &Registry) -> Result<Option<String>, SweepError> {
    let Some(row) = table.rows().find(|row| describe::is_row_for(*row, bug)) else {
        return Ok(Some("missing from the table".into()));
    };
    let Ok(first_seed) = row.text("first_seed").parse::<u64>() else {
        return Ok(Some("the table lists this bug as missed".into()));
    };
    let expected = format!("{} in seed {first_seed}", row.text("anomaly"));
    let Some((seed, signature)) = bug.first_detection(first_seed, registry)? else {
        return Ok(Some(format!("expected {expected}, but no seed up to {first_seed} found the bug")));
    };
    let actual = format!("{} in seed {seed}", signature.anomaly);
    Ok((actual != expected).then(|| format!("expected {expected}, but found {actual}")))
}
