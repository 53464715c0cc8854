//! Formats the comparison as human-readable and machine-readable tables.

use std::time::Duration;

use netsplit_runtime::system::Level;

use super::aggregate::Aggregate;
use super::design_table::Designs;
use super::literature::check_expectations;
use super::measure::Ratio;
use super::stored::sample_size;
pub use crate::cell::to_ms;
use crate::cell::{TableCell, format_number};
#[doc(hidden)]
pub use crate::compat::in_comparison_describe::*;
use crate::measure::metrics::{availability, freshness};
use crate::measure::statistics::Share;
pub use crate::measure::statistics::fraction;
use crate::registry::Registry;
use crate::report::escaped_for_markdown;
use netsplit_report::table::Table;
use netsplit_report::table::sortable::Column;

/// The columns of the detailed table, except for the counterexample.
pub const COLUMNS: &[Column<Aggregate>] = &[
    Column { name: "System", about: "The system under test.", text: |aggregate| aggregate.system.clone(), key: None },
    Column {
        name: "Faults",
        about: "The nemesis that generated the faults.",
        text: |aggregate| aggregate.nemesis.clone(),
        key: None,
    },
    Column {
        name: "Workloads",
        about: "The workloads that give the verdicts and the lost writes. The availability, latency and messages of a link \
                shortener come from additional runs, in which all shorteners get the requests, link latencies and faults of \
                `netsplit compare`. For any other system, they come from its first workload.",
        text: |aggregate| aggregate.workloads.join(", "),
        key: None,
    },
    Column {
        name: "Guarantee",
        about: "The consistency model that the system claims under these faults. Buggy variants and trade-offs are tested for more than they provide.",
        text: |aggregate| format_claim(aggregate.claim),
        key: None,
    },
    Column {
        name: "Strongest model that held",
        about: "The strongest register model that held in every run. Models that the checker could not decide are in parentheses.",
        text: |aggregate| aggregate.rungs.describe().unwrap_or_else(placeholder),
        key: Some(|aggregate| aggregate.rungs.strongest_rank().map(f64::from)),
    },
    Column {
        name: "Failed runs",
        about: "Runs that violated the guarantee or failed to recover. A count in parentheses means that the system \
                guarantees nothing under these faults, so it was checked against its strongest guarantee.",
        text: |aggregate| {
            if aggregate.claim.is_some() {
                format_ratio(aggregate.broken)
            } else {
                format!("({})", format_ratio(aggregate.broken))
            }
        },
        key: Some(|aggregate| fraction(aggregate.broken)),
    },
    Column {
        name: "Undecided runs",
        about: "Runs that were inconclusive because a checker reached its search limit.",
        text: |aggregate| aggregate.unknown.to_string(),
        key: Some(|aggregate| u32::try_from(aggregate.unknown).ok().map(f64::from)),
    },
    Column {
        name: "Vacuous runs",
        about: "Runs that were inconclusive because the faults had no effect or the history could not have shown a violation.",
        text: |aggregate| format_percent(fraction(aggregate.vacuous)),
        key: Some(|aggregate| fraction(aggregate.vacuous)),
    },
    Column {
        name: "Lost writes",
        about: freshness::LOST_DEFINITION,
        text: format_lost_writes,
        key: Some(|aggregate| fraction(aggregate.lost)),
    },
    Column {
        name: "Availability",
        about: "The share of requests that succeeded after the first fifth of each run. Clients do not avoid a faulty node.",
        text: |aggregate| format_share(aggregate.service.answered),
        key: Some(|aggregate| fraction(aggregate.service.answered)),
    },
    Column {
        name: "Majority side",
        about: availability::MAJORITY_DEFINITION,
        text: |aggregate| format_share(aggregate.service.majority),
        key: Some(|aggregate| fraction(aggregate.service.majority)),
    },
    Column {
        name: "Minority side",
        about: availability::MINORITY_DEFINITION,
        text: |aggregate| format_share(aggregate.service.minority),
        key: Some(|aggregate| fraction(aggregate.service.minority)),
    },
    Column {
        name: "p50",
        about: "The median latency of the successful requests among them, in simulated time. Requests that count \
                a click or claim an alias do not count. Without faults, neither do those that open a connection.",
        text: |aggregate| format_duration(aggregate.latency_percentile(50)),
        key: Some(|aggregate| aggregate.latency_percentile(50).map(to_ms)),
    },
    Column {
        name: "p99",
        about: "The 99th percentile of the same latencies.",
        text: |aggregate| format_duration(aggregate.latency_percentile(99)),
        key: Some(|aggregate| aggregate.latency_percentile(99).map(to_ms)),
    },
    Column {
        name: "Messages per operation",
        about: "Network messages per client operation, including messages between clients and nodes.",
        text: |aggregate| {
            messages_per_operation(aggregate)
                .map_or_else(placeholder, |messages_per_op| format!("{messages_per_op:.1}"))
        },
        key: Some(messages_per_operation),
    },
    Column {
        name: "Converged",
        about: "Runs in which all nodes returned the same final values. The final reads start at least one second after the \
                faults end.",
        text: |aggregate| format_ratio(aggregate.converged.0),
        key: Some(|aggregate| fraction(aggregate.converged.0)),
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
fn format_share(ratio: Ratio) -> String {
    let size = sample_size(ratio).map(|size| format!(" of {size}"));
    format_percent(fraction(ratio)) + &size.unwrap_or_default()
}

fn format_sample_size(ratio: Ratio) -> String {
    sample_size(ratio).map(|size| size.to_string()).unwrap_or_default()
}

fn format_ratio(Ratio { hits, all }: Ratio) -> String {
    format!("{hits} of {all}")
}

fn format_lost_writes(aggregate: &Aggregate) -> String {
    let Some((low, high)) = lost_interval(aggregate) else { return placeholder() };
    format!("{} (CI {:.1}–{:.1}%)", format_ratio(aggregate.lost), 100.0 * low, 100.0 * high)
}

fn lost_interval(aggregate: &Aggregate) -> Option<(f64, f64)> {
    Share { total: aggregate.lost, runs: aggregate.broken.all }.interval()
}

fn format_duration(time: Option<Duration>) -> String {
    time.map_or_else(placeholder, |time| format!("{:.0} ms", to_ms(time)))
}

fn messages_per_operation(aggregate: &Aggregate) -> Option<f64> {
    fraction(Ratio { hits: aggregate.service.messages, all: aggregate.service.answered.all })
}

/// Returns the path of a counterexample's HTML report, relative to the page.
pub fn report_path(counterexample_dir: &str) -> String {
    format!("{counterexample_dir}/report.html")
}

/// Returns the human-readable table: the detailed columns and a link to each counterexample.
pub fn display_table(aggregates: &[Aggregate]) -> Table {
    let mut table = Table::from_columns(COLUMNS, aggregates);
    table.head.push("Counterexample".to_owned());
    for (row, aggregate) in table.rows.iter_mut().zip(aggregates) {
        let unlinked_anomaly = || if aggregate.first.is_some() { escaped_anomaly(aggregate) } else { placeholder() };
        let link = aggregate.counterexample_dir();
        let link =
            link.map_or_else(unlinked_anomaly, |link| format!("[{}]({link}/report.md)", escaped_anomaly(aggregate)));
        row.push(link);
    }
    table
}

fn escaped_anomaly(aggregate: &Aggregate) -> String {
    aggregate.first.as_ref().map(|(_, _, signature)| escaped_for_markdown(&signature.anomaly)).unwrap_or_default()
}

/// A column of the machine-readable table: its name and the function that formats its cell.
type CsvColumn = (&'static str, fn(&Aggregate) -> String);

const CSV_COLUMNS: &[CsvColumn] = &[
    ("system", |aggregate| aggregate.system.clone()),
    ("nemesis", |aggregate| aggregate.nemesis.clone()),
    ("workloads", |aggregate| aggregate.workloads.join("+")),
    ("claim", |aggregate| aggregate.claim.map(|(level, _)| level.description().to_owned()).unwrap_or_default()),
    ("weakened", |aggregate| aggregate.claim.is_some_and(|(_, is_buggy)| is_buggy).to_string()),
    ("strongest", |aggregate| aggregate.rungs.describe().unwrap_or_default()),
    ("runs", |aggregate| aggregate.broken.all.to_string()),
    ("broken", |aggregate| aggregate.broken.hits.to_string()),
    ("unknown", |aggregate| aggregate.unknown.to_string()),
    ("vacuous", |aggregate| aggregate.vacuous.hits.to_string()),
    ("writes_acknowledged", |aggregate| aggregate.lost.all.to_string()),
    ("writes_lost", |aggregate| aggregate.lost.hits.to_string()),
    ("lost_share", |aggregate| format_number(fraction(aggregate.lost))),
    ("lost_low", |aggregate| format_number(lost_interval(aggregate).map(|(low, _)| low))),
    ("lost_high", |aggregate| format_number(lost_interval(aggregate).map(|(_, high)| high))),
    ("available", |aggregate| format_number(fraction(aggregate.service.answered))),
    ("available_majority", |aggregate| format_number(fraction(aggregate.service.majority))),
    ("available_minority", |aggregate| format_number(fraction(aggregate.service.minority))),
    ("p50_ms", |aggregate| format_number(aggregate.latency_percentile(50).map(to_ms))),
    ("p99_ms", |aggregate| format_number(aggregate.latency_percentile(99).map(to_ms))),
    ("messages_per_operation", |aggregate| format_number(messages_per_operation(aggregate))),
    ("converged", |aggregate| aggregate.converged.0.hits.to_string()),
    ("converged_ms", |aggregate| format_number((aggregate.converged.0.hits > 0).then(|| to_ms(aggregate.converged.1)))),
    ("anomaly", |aggregate| {
        aggregate.first.as_ref().map(|(_, _, signature)| signature.anomaly.clone()).unwrap_or_default()
    }),
    ("seed", |aggregate| aggregate.first.as_ref().map(|(_, seed, _)| seed.to_string()).unwrap_or_default()),
    ("counterexample", |aggregate| aggregate.counterexample_dir().unwrap_or_default()),
    ("requests", |aggregate| format_sample_size(aggregate.service.answered)),
    ("requests_majority", |aggregate| format_sample_size(aggregate.service.majority)),
    ("requests_minority", |aggregate| format_sample_size(aggregate.service.minority)),
];

/// Returns the machine-readable table. Fractions range from 0 to 1, times are in milliseconds, and an empty cell means
/// unknown.
pub fn data_table(aggregates: &[Aggregate]) -> Table {
    let names: Vec<&str> = CSV_COLUMNS.iter().map(|(name, _)| *name).collect();
    let mut table = Table::new(&names);
    table.rows = aggregates
        .iter()
        .map(|aggregate| CSV_COLUMNS.iter().map(|(_, format_cell)| format_cell(aggregate)).collect())
        .collect();
    table
}

/// The text that precedes the generating command in `matrix.md`, now and in pages that version 0.2.0 wrote.
const COMMAND_PREFIXES: [&str; 2] = ["Generated by `", "Made by `"];

/// Returns the command that generated a `matrix.md`.
pub fn parse_command(page: &str) -> Option<&str> {
    let (_, rest) = COMMAND_PREFIXES.iter().find_map(|prefix| page.split_once(prefix))?;
    rest.split_once('`').map(|(command, _)| command)
}

/// Returns the short table for the terminal. The remaining columns appear only in the output files.
pub fn terminal_table(aggregates: &[Aggregate]) -> Table {
    let mut table = Table::new(&["System", "Faults", "Failed runs", "Lost writes", "Availability"]);
    for aggregate in aggregates {
        let failed_runs = if aggregate.claim.is_some() {
            format_ratio(aggregate.broken)
        } else {
            format!("({})", format_ratio(aggregate.broken))
        };
        let (lost_writes, availability) =
            (TableCell::anomalies(aggregate.lost).text, format_percent(fraction(aggregate.service.answered)));
        table.rows.push(vec![
            aggregate.system.clone(),
            aggregate.nemesis.clone(),
            failed_runs,
            lost_writes,
            availability,
        ]);
    }
    table
}

/// Returns one row per system, which combines the fault families that the system claims to tolerate.
fn guarantees_table(aggregates: &[Aggregate]) -> Table {
    let mut table = Table::new(&[
        "System",
        "Strongest guarantee",
        "Fault families",
        "Failed runs",
        "Lost writes",
        "Counterexample",
    ]);
    for rows in aggregates.chunk_by(|a, b| a.system == b.system) {
        let tolerated_rows: Vec<&Aggregate> = rows.iter().filter(|row| row.claim.is_some()).collect();
        let (mut failed_runs, mut lost_writes) = (Ratio::default(), Ratio::default());
        for row in &tolerated_rows {
            failed_runs.add(row.broken);
            lost_writes.add(row.lost);
        }
        let strongest_level = tolerated_rows.iter().filter_map(|row| row.claim).map(|(level, _)| level).min();
        let is_buggy = tolerated_rows.iter().any(|row| row.claim.is_some_and(|(_, is_overclaimed)| is_overclaimed));
        let link = tolerated_rows
            .iter()
            .find_map(|row| Some(format!("[{}]({}/report.md)", escaped_anomaly(row), row.counterexample_dir()?)));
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
pub fn render_markdown(aggregates: &[Aggregate], command: &str, registry: &Registry) -> String {
    markdown_with_designs(aggregates, &Designs::with_defaults(aggregates, registry), command)
}

/// Like [`render_markdown`], with designs that have already been measured.
pub fn markdown_with_designs(aggregates: &[Aggregate], designs: &Designs, command: &str) -> String {
    let mut sections = vec![format!(
        "# Comparison of all systems\n\nThis page summarizes how each system behaves under each fault family. The results \
         for every combination are in [matrix.html](matrix.html) and [matrix.csv](matrix.csv).\n\n{}{command}`.\n",
        COMMAND_PREFIXES[0]
    )];
    let Designs { summary: designs, footnote: note } = designs;
    if !designs.is_empty() {
        let methods: Vec<String> =
            designs.methods().map(|(name, method)| format!("- **{name}.** {method}\n")).collect();
        let table = designs.table_by_metric().markdown();
        sections.push(format!("## Choosing a design\n\n{table}\n{note}\n\n{}", methods.concat()));
    }
    sections.push(format!(
        "## Guarantees by system\n\nEach row covers only the fault families that the system claims to tolerate. Buggy \
         variants and trade-offs are tested for more than they provide, so they are expected to fail.\n\n{}",
        guarantees_table(aggregates).markdown()
    ));
    // These sentences contain no user text, so their backticks are not escaped.
    let expectations: Vec<String> = check_expectations(&data_table(aggregates))
        .iter()
        .map(|expectation| format!("- {}\n", expectation.describe()))
        .collect();
    sections.push(format!("## Agreement with published results\n\n{}", expectations.concat()));
    sections.join("\n")
}
