//! Formats the rows of the matrix for a reader.

use std::time::Duration;

use netsplit_compare::metrics::freshness;
pub use netsplit_compare::statistics::{fraction, to_ms};
use netsplit_compare::wording::cell::TableCell;
use netsplit_core::report::table::Table;
use netsplit_core::report::table::sortable::Column;
use netsplit_runtime::system::Level;

use super::design_table::{Designs, FOOTNOTE};
use super::literature::check_expectations;
use super::measure::Ratio;
use super::row::MatrixRow;
use super::stored::to_table;
use crate::matrix::service_stats::SuccessRate;
use crate::report::escaped_for_markdown;

/// The columns of the detailed table, except for the counterexample.
pub(crate) const DETAILED_COLUMNS: &[Column<MatrixRow>] = &[
    Column { name: "System", about: "The system under test.", text: |row| row.system.clone(), key: None },
    Column {
        name: "Faults",
        about: "The nemesis that generated the faults.",
        text: |row| row.nemesis.clone(),
        key: None,
    },
    Column {
        name: "Workloads",
        about: "The workloads that give the verdicts and the lost writes. The availability, latency and messages of a link \
                shortener come from additional runs, in which all shorteners get the requests, link latencies and faults of \
                `netsplit compare`. For any other system, they come from its first workload.",
        text: |row| row.workloads.join(", "),
        key: None,
    },
    Column {
        name: "Guarantee",
        about: "The consistency model that the system claims under these faults. Buggy variants and trade-offs are tested for more than they provide.",
        text: |row| format_claim(row.claim),
        key: None,
    },
    Column {
        name: "Strongest model that held",
        about: "The strongest register model that held in every run. Models that the checker could not decide are in parentheses.",
        text: |row| row.models.describe().unwrap_or_else(placeholder),
        key: Some(|row| row.models.strongest_rank().map(f64::from)),
    },
    Column {
        name: "Failed runs",
        about: "Runs that violated the guarantee or failed to recover. A count in parentheses means that the system \
                guarantees nothing under these faults, so it was checked against its strongest guarantee.",
        text: format_failed_runs,
        key: Some(|row| fraction(row.failed_runs)),
    },
    Column {
        name: "Undecided runs",
        about: "Runs that were inconclusive because a checker reached its search limit.",
        text: |row| row.undecided_runs.to_string(),
        key: Some(|row| u32::try_from(row.undecided_runs).ok().map(f64::from)),
    },
    Column {
        name: "Vacuous runs",
        about: "Runs that were inconclusive because the faults had no effect or the history could not have shown a violation.",
        text: |row| format_percent(fraction(row.vacuous_runs)),
        key: Some(|row| fraction(row.vacuous_runs)),
    },
    Column {
        name: "Lost writes",
        about: freshness::LOST_DEFINITION,
        text: format_lost_writes,
        key: Some(|row| fraction(row.lost_writes)),
    },
    Column {
        name: "Availability",
        about: "The share of requests that succeeded after the first fifth of each run. Clients do not avoid a faulty node.",
        text: |row| format_share(row.service.availability),
        key: Some(|row| row.service.availability.map(|rate| rate.fraction)),
    },
    Column {
        name: "Majority side",
        about: "For the nemesis `partition`, the figure of `netsplit compare`: the share of requests that succeeded in the \
                second half of a long partition, at the nodes that could reach a majority. Each seed counts with its worst \
                placement.",
        text: |row| format_share(row.service.majority),
        key: Some(|row| row.service.majority.map(|rate| rate.fraction)),
    },
    Column {
        name: "Minority side",
        about: "The same share at the other nodes.",
        text: |row| format_share(row.service.minority),
        key: Some(|row| row.service.minority.map(|rate| rate.fraction)),
    },
    Column {
        name: "p50",
        about: "The median latency of the successful requests among them, in simulated time. Requests that count \
                a click or claim an alias do not count. Without faults, neither do those that open a connection.",
        text: |row| format_duration(row.service.p50),
        key: Some(|row| row.service.p50.map(to_ms)),
    },
    Column {
        name: "p99",
        about: "The 99th percentile of the same latencies.",
        text: |row| format_duration(row.service.p99),
        key: Some(|row| row.service.p99.map(to_ms)),
    },
    Column {
        name: "Messages per operation",
        about: "Network messages per client operation, including messages between clients and nodes.",
        text: |row| {
            row.service
                .messages_per_operation
                .map_or_else(placeholder, |messages_per_op| format!("{messages_per_op:.1}"))
        },
        key: Some(|row| row.service.messages_per_operation),
    },
    Column {
        name: "Converged",
        about: "Runs in which all nodes returned the same final values. The final reads start at least one second after the \
                faults end.",
        text: |row| format_ratio(row.converged_runs),
        key: Some(|row| fraction(row.converged_runs)),
    },
];

/// Returns the placeholder for a cell that has no value.
fn placeholder() -> String {
    "–".to_owned()
}

fn format_claim(claim: Option<(Level, bool)>) -> String {
    match claim {
        None => "none".to_owned(),
        Some((level, false)) => level.description().to_owned(),
        Some((level, true)) => format!("less than {}", level.description()),
    }
}

fn format_percent(share: Option<f64>) -> String {
    share.map_or_else(placeholder, |share| format!("{:.1}%", 100.0 * share))
}

/// Formats a share with its sample size, as in `62.5% of 8`.
fn format_share(rate: Option<SuccessRate>) -> String {
    let percent = format_percent(rate.map(|rate| rate.fraction));
    match rate.and_then(|rate| rate.requests) {
        Some(requests) => format!("{percent} of {requests}"),
        None => percent,
    }
}

fn format_failed_runs(row: &MatrixRow) -> String {
    let ratio = format_ratio(row.failed_runs);
    if row.has_claim() { ratio } else { format!("({ratio})") }
}

fn format_ratio(Ratio { hits, all }: Ratio) -> String {
    format!("{hits} of {all}")
}

fn format_lost_writes(row: &MatrixRow) -> String {
    let Some((low, high)) = row.lost_interval() else { return placeholder() };
    format!("{} (CI {:.1}–{:.1}%)", format_ratio(row.lost_writes), 100.0 * low, 100.0 * high)
}

fn format_duration(time: Option<Duration>) -> String {
    time.map_or_else(placeholder, |time| format!("{:.0} ms", to_ms(time)))
}

/// Returns the path of a counterexample's HTML report, relative to the page.
pub fn report_path(counterexample_dir: &str) -> String {
    format!("{counterexample_dir}/report.html")
}

fn counterexample_link(row: &MatrixRow) -> Option<String> {
    Some(format!("[{}]({}/report.md)", escaped_for_markdown(row.anomaly()?), row.counterexample_dir()?))
}

/// The text that precedes the generating command in `matrix.md`, now and in pages that version 0.2.0 wrote.
const COMMAND_PREFIXES: [&str; 2] = ["Generated by `", "Made by `"];

/// Returns the command that generated a `matrix.md`. Earlier releases stored their settings nowhere else.
pub fn parse_command(page: &str) -> Option<&str> {
    let (_, rest) = COMMAND_PREFIXES.iter().find_map(|prefix| page.split_once(prefix))?;
    rest.split_once('`').map(|(command, _)| command)
}

/// Returns the short table for the terminal. The remaining columns appear only in the output files.
pub fn short_table(rows: &[MatrixRow]) -> Table {
    let mut table = Table::new(&["System", "Faults", "Failed runs", "Lost writes", "Availability"]);
    for row in rows {
        table.rows.push(vec![
            row.system.clone(),
            row.nemesis.clone(),
            format_failed_runs(row),
            TableCell::anomalies(row.lost_writes).text,
            format_percent(row.service.availability.map(|rate| rate.fraction)),
        ]);
    }
    table
}

/// Returns one row per system, which combines the fault families that the system claims to tolerate.
fn guarantees_table(rows: &[MatrixRow]) -> Table {
    let mut table = Table::new(&[
        "System",
        "Strongest guarantee",
        "Fault families",
        "Failed runs",
        "Lost writes",
        "Counterexample",
    ]);
    for rows in rows.chunk_by(|a, b| a.system == b.system) {
        let tolerated_rows: Vec<&MatrixRow> = rows.iter().filter(|row| row.claim.is_some()).collect();
        let (mut failed_runs, mut lost_writes) = (Ratio::default(), Ratio::default());
        for row in &tolerated_rows {
            failed_runs.add(row.failed_runs);
            lost_writes.add(row.lost_writes);
        }
        let strongest_level = tolerated_rows.iter().filter_map(|row| row.claim).map(|(level, _)| level).min();
        let is_buggy = tolerated_rows.iter().any(|row| row.claim.is_some_and(|(_, is_overclaimed)| is_overclaimed));
        let link = tolerated_rows.iter().copied().find_map(counterexample_link);
        table.rows.push(vec![
            rows[0].system.clone(),
            format_claim(strongest_level.map(|level| (level, is_buggy))),
            format!("{} of {}", tolerated_rows.len(), rows.len()),
            TableCell::anomalies(failed_runs).text,
            TableCell::anomalies(lost_writes).text,
            link.unwrap_or_else(placeholder),
        ]);
    }
    table
}

/// Renders `matrix.md`: the designs side by side, and one row per system.
pub fn markdown_page(rows: &[MatrixRow], designs: &Designs, command: &str) -> String {
    let mut sections = vec![format!(
        "# Comparison of all systems\n\nThis page summarizes how each system behaves under each fault family. The results \
         for every combination are in [matrix.html](matrix.html) and [matrix.csv](matrix.csv).\n\n{}{command}`.\n",
        COMMAND_PREFIXES[0]
    )];
    let designs = &designs.summary;
    if !designs.is_empty() {
        let methods: Vec<String> =
            designs.methods().map(|(name, method)| format!("- **{name}.** {method}\n")).collect();
        let table = designs.table_by_metric().markdown();
        sections.push(format!("## Choosing a design\n\n{table}\n{FOOTNOTE}\n\n{}", methods.concat()));
    }
    sections.push(format!(
        "## Guarantees by system\n\nEach row covers only the fault families that the system claims to tolerate. Buggy \
         variants and trade-offs are tested for more than they provide, so they are expected to fail.\n\n{}",
        guarantees_table(rows).markdown()
    ));
    // These sentences contain no user text, so their backticks are not escaped.
    let expectations: Vec<String> = check_expectations(&to_table(rows))
        .iter()
        .map(|expectation| format!("- {}\n", expectation.describe()))
        .collect();
    sections.push(format!("## Agreement with published results\n\n{}", expectations.concat()));
    sections.join("\n")
}
