//! Converts the rows to and from `matrix.csv`.

use std::time::Duration;

use netsplit_compare::statistics::{Ratio, fraction, to_ms, to_u64};
use netsplit_compare::wording::cell::format_number;
use netsplit_core::report::table::{Row, Table, format_or_empty};
use netsplit_runtime::system::Level;

use super::model_results::ModelResults;
use super::row::{MatrixRow, Sighting};
use crate::matrix::service_stats::{ServiceFigures, SuccessRate};

const LEVELS: [Level; 7] = [
    Level::Linearizable,
    Level::Sequential,
    Level::Timeline,
    Level::Causal,
    Level::Serializable,
    Level::Eventual,
    Level::Fifo,
];

/// A column of the machine-readable table: its name and the function that formats its cell.
type CsvColumn = (&'static str, fn(&MatrixRow) -> String);

const CSV_COLUMNS: &[CsvColumn] = &[
    ("system", |row| row.system.clone()),
    ("nemesis", |row| row.nemesis.clone()),
    ("workloads", |row| row.workloads.join("+")),
    ("claim", |row| format_or_empty(row.claim.map(|(level, _)| level.description()))),
    ("weakened", |row| row.claim.is_some_and(|(_, is_buggy)| is_buggy).to_string()),
    ("strongest", |row| row.models.describe().unwrap_or_default()),
    ("runs", |row| row.failed_runs.all.to_string()),
    ("broken", |row| row.failed_runs.hits.to_string()),
    ("unknown", |row| row.undecided_runs.to_string()),
    ("vacuous", |row| row.vacuous_runs.hits.to_string()),
    ("writes_acknowledged", |row| row.lost_writes.all.to_string()),
    ("writes_lost", |row| row.lost_writes.hits.to_string()),
    ("lost_share", |row| format_number(fraction(row.lost_writes))),
    ("lost_low", |row| format_number(row.lost_interval().map(|(low, _)| low))),
    ("lost_high", |row| format_number(row.lost_interval().map(|(_, high)| high))),
    ("available", |row| format_number(row.service.availability.map(|rate| rate.fraction))),
    ("available_majority", |row| format_number(row.service.majority.map(|rate| rate.fraction))),
    ("available_minority", |row| format_number(row.service.minority.map(|rate| rate.fraction))),
    ("p50_ms", |row| format_number(row.service.p50.map(to_ms))),
    ("p99_ms", |row| format_number(row.service.p99.map(to_ms))),
    ("messages_per_operation", |row| format_number(row.service.messages_per_operation)),
    ("converged", |row| row.converged_runs.hits.to_string()),
    ("converged_ms", |row| format_number((row.converged_runs.hits > 0).then(|| to_ms(row.max_convergence_time)))),
    ("anomaly", |row| row.anomaly().unwrap_or_default().to_owned()),
    ("seed", |row| format_or_empty(row.first_finding.as_ref().map(|finding| finding.seed))),
    ("counterexample", |row| row.counterexample_dir().unwrap_or_default()),
    ("requests", |row| format_sample_size(row.service.availability)),
    ("requests_majority", |row| format_sample_size(row.service.majority)),
    ("requests_minority", |row| format_sample_size(row.service.minority)),
];

/// Returns the machine-readable table. Fractions range from 0 to 1, times are in milliseconds, and an empty cell means
/// unknown.
pub fn to_table(rows: &[MatrixRow]) -> Table {
    let names: Vec<&str> = CSV_COLUMNS.iter().map(|(name, _)| *name).collect();
    let to_cells = |row| CSV_COLUMNS.iter().map(|(_, format_cell)| format_cell(row)).collect();
    Table { rows: rows.iter().map(to_cells).collect(), ..Table::new(&names) }
}

fn format_sample_size(rate: Option<SuccessRate>) -> String {
    format_or_empty(rate.and_then(|rate| rate.requests))
}

/// Parses a table that [`to_table`] or an earlier release produced.
pub fn parse_rows(table: &Table) -> Vec<MatrixRow> {
    table.rows().map(|row| parse_row(&row)).collect()
}

fn parse_row(row: &Row<'_>) -> MatrixRow {
    let parse_count = |column: &str| row.text(column).parse::<u64>().unwrap_or_default();
    let ratio_of_runs = |column: &str| Ratio { hits: parse_count(column), all: parse_count("runs") };
    let level = LEVELS.into_iter().find(|level| level.description() == row.text("claim"));
    let system = row.text("system").to_owned();
    let first_finding = match row.text("anomaly") {
        "" => None,
        anomaly => Some(Sighting { system: system.clone(), anomaly: anomaly.to_owned(), seed: parse_count("seed") }),
    };

    MatrixRow {
        system,
        nemesis: row.text("nemesis").to_owned(),
        workloads: row.text("workloads").split('+').map(str::to_owned).collect(),
        claim: level.map(|level| (level, row.text("weakened") == "true")),
        models: ModelResults::parse(row.text("strongest")),
        failed_runs: ratio_of_runs("broken"),
        undecided_runs: parse_count("unknown"),
        vacuous_runs: ratio_of_runs("vacuous"),
        converged_runs: ratio_of_runs("converged"),
        max_convergence_time: parse_duration(row, "converged_ms").unwrap_or_default(),
        lost_writes: Ratio { hits: parse_count("writes_lost"), all: parse_count("writes_acknowledged") },
        service: parse_service(row),
        first_finding,
    }
}

fn parse_service(row: &Row<'_>) -> ServiceFigures {
    let parse_rate = |column: &str, size_column: &str| {
        let fraction = parse_quotient(row, column, size_column)?;
        Some(SuccessRate { fraction, requests: row.number(size_column).map(to_u64) })
    };

    ServiceFigures {
        availability: parse_rate("available", "requests"),
        majority: parse_rate("available_majority", "requests_majority"),
        minority: parse_rate("available_minority", "requests_minority"),
        p50: parse_duration(row, "p50_ms"),
        p99: parse_duration(row, "p99_ms"),
        messages_per_operation: parse_quotient(row, "messages_per_operation", "requests"),
    }
}

/// Parses a quotient of two counts. If the table has the denominator, it restores the digits that rounding removed.
fn parse_quotient(row: &Row<'_>, column: &str, size_column: &str) -> Option<f64> {
    let rounded = row.number(column)?;
    match row.number(size_column) {
        Some(size) => fraction(Ratio { hits: to_u64(rounded * size), all: to_u64(size) }),
        // The charts cannot sort NaN, which `max` turns into zero.
        None => Some(rounded.max(0.0)),
    }
}

fn parse_duration(row: &Row<'_>, column: &str) -> Option<Duration> {
    Duration::try_from_secs_f64(row.number(column)? / 1000.0).ok()
}

#[cfg(test)]
mod tests {
    use netsplit_core::report::table::Table;

    use super::{parse_rows, to_table};

    #[test]
    fn committed_table_round_trips() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../results/matrix.csv");
        let text = std::fs::read_to_string(path).expect("the repository contains the comparison");
        let table = Table::from_csv(&text).expect("it is the table that `netsplit matrix` writes");
        assert_eq!(to_table(&parse_rows(&table)).rows, table.rows);
    }

    #[test]
    fn a_table_without_sample_sizes_keeps_its_figures() {
        let table = Table::from_csv("system,available,p50_ms,p99_ms,messages_per_operation\nraft,0.6251,20,90,4.5\n");
        let table = table.unwrap();
        let written = to_table(&parse_rows(&table));
        let row = written.rows().next().unwrap();
        let columns = ["available", "requests", "available_minority", "p50_ms", "p99_ms", "messages_per_operation"];
        assert_eq!(columns.map(|column| row.text(column)), ["0.6251", "", "", "20.0000", "90.0000", "4.5000"]);
    }
}
