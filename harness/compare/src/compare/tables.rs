//! Formats the results of `netsplit compare` as a human-readable table and as CSV.

use netsplit_runtime::system::Level;

use super::Settings;
use super::profile::{Anomaly, AnomalyStatus, Consistency, Profile};
use crate::comparison::describe::{format_number, fraction, to_ms};
use crate::comparison::design_table::LATENCY_METHOD;
use crate::comparison::long_partition;
use crate::comparison::summary::{Metric, Summary, TableCell};
use crate::costs;
use crate::report::format_count;
use netsplit_report::table::Table;

const METRICS: [Metric<Profile>; 8] = [
    Metric {
        name: "Consistency",
        method: "The system's own guarantee, if every run kept it. Otherwise, the strongest weaker model that held in every \
                 run. A system that lost acknowledged writes gets “none”.",
        compute_cell: |profile| {
            let consistency = profile.consistency();
            let is_strong = matches!(consistency, Consistency::Held(Level::Linearizable | Level::Serializable));
            TableCell::new(consistency.name(), !is_strong)
        },
    },
    Metric {
        name: "Valid runs",
        method: "The runs in which the system kept its own guarantee and recovered after the faults.",
        compute_cell: |profile| {
            TableCell::new(
                format!("{} of {}", profile.valid_runs.hits, profile.valid_runs.all),
                profile.failed_runs > 0,
            )
        },
    },
    Metric {
        name: "Lost writes",
        method: "Acknowledged writes that were missing after all faults had ended.",
        compute_cell: |profile| TableCell::anomalies(profile.lost_writes),
    },
    Metric {
        name: "Stale reads",
        method: "Reads that missed a write that had been acknowledged before the read began.",
        compute_cell: |profile| TableCell::anomalies(profile.stale_reads),
    },
    Metric {
        name: "Majority availability",
        method: long_partition::METHOD_DESCRIPTION,
        compute_cell: |profile| TableCell::availability(profile.availability.majority),
    },
    Metric {
        name: "Minority availability",
        method: "The share of successful requests on the other side of the same partition.",
        compute_cell: |profile| TableCell::availability(profile.availability.minority),
    },
    Metric {
        name: "Node failure downtime",
        method: costs::DOWNTIME_METHOD,
        compute_cell: |profile| TableCell::downtime(profile.downtime),
    },
    Metric {
        name: "Latency p50 / p99",
        method: LATENCY_METHOD,
        compute_cell: |profile| {
            TableCell::latency(profile.baseline.latency_percentile(50), profile.baseline.latency_percentile(99))
        },
    },
];

/// Returns the human-readable summary table.
pub fn summary(profiles: &[Profile]) -> Summary {
    Summary::new(&METRICS, profiles.iter().map(|profile| (profile.label.clone(), profile)))
}

/// Describes the conditions of the comparison, as in `4 systems with 5 nodes each, under partitions and crashes`.
pub fn title(profiles: &[Profile], settings: &Settings) -> String {
    let nodes_clause = match profiles {
        [only_profile] => format!(" with {}", format_count(only_profile.nodes, "node")),
        [first, rest @ ..] if rest.iter().all(|profile| profile.nodes == first.nodes) => {
            format!(" with {} each", format_count(first.nodes, "node"))
        }
        _ => String::new(),
    };
    let faults_clause = if settings.nemeses == ["partition", "crash"] {
        "partitions and crashes".to_owned()
    } else {
        format!("these faults: {}", settings.nemeses.join(", "))
    };
    format!("{}{nodes_clause}, under {faults_clause}", format_count(profiles.len(), "system"))
}

/// Describes an anomaly in one line, as in `crdt: stale read without faults (allowed by its guarantee)`.
pub fn describe_anomaly(profile: &Profile, anomaly: &Anomaly) -> String {
    let name = match anomaly.name.as_str() {
        "lost" => "lost write",
        "stale-read" => "stale read",
        "stuck" => "failure to recover",
        other => other,
    };
    let faults_clause = match anomaly.nemesis.as_deref() {
        None => "during a partition".to_owned(),
        Some("none") => "without faults".to_owned(),
        Some("partition") => "under partitions".to_owned(),
        Some("crash") => "under crashes".to_owned(),
        Some(nemesis) => format!("under {nemesis} faults"),
    };
    let status = match anomaly.status {
        AnomalyStatus::Violation => "violates its guarantee",
        AnomalyStatus::UntoleratedFault => "it does not claim to tolerate this fault",
        AnomalyStatus::Allowed => "allowed by its guarantee",
    };
    format!("{}: {name} {faults_clause} ({status})", profile.label)
}

/// Explains why some runs of a system were inconclusive, if any were.
pub fn describe_inconclusive(profile: &Profile) -> Option<String> {
    let inconclusive_runs = profile.valid_runs.all - profile.valid_runs.hits - profile.failed_runs;
    let reason = profile.inconclusive_reason.as_deref().unwrap_or("a checker reached its search limit");
    (inconclusive_runs > 0).then(|| {
        format!("{}: {inconclusive_runs} of {} runs inconclusive: {reason}", profile.label, profile.valid_runs.all)
    })
}

type CsvColumn = (&'static str, fn(&Profile) -> String);

const CSV_COLUMNS: [CsvColumn; 15] = [
    ("system", |profile| profile.label.clone()),
    ("nodes", |profile| profile.nodes.to_string()),
    ("consistency", |profile| profile.consistency().name().to_owned()),
    ("runs", |profile| profile.valid_runs.all.to_string()),
    ("runs_valid", |profile| profile.valid_runs.hits.to_string()),
    ("runs_failed", |profile| profile.failed_runs.to_string()),
    ("writes_acknowledged", |profile| format_if_measured(profile.lost_writes.all, profile.lost_writes.all)),
    ("writes_lost", |profile| format_if_measured(profile.lost_writes.hits, profile.lost_writes.all)),
    ("reads", |profile| format_if_measured(profile.stale_reads.all, profile.stale_reads.all)),
    ("reads_stale", |profile| format_if_measured(profile.stale_reads.hits, profile.stale_reads.all)),
    ("available_majority", |profile| format_number(fraction(profile.availability.majority))),
    ("available_minority", |profile| format_number(fraction(profile.availability.minority))),
    ("downtime_ms", |profile| {
        profile.downtime.map(|downtime| downtime.longest_gap.as_millis().to_string()).unwrap_or_default()
    }),
    ("p50_ms", |profile| format_number(profile.baseline.latency_percentile(50).map(to_ms))),
    ("p99_ms", |profile| format_number(profile.baseline.latency_percentile(99).map(to_ms))),
];

/// Formats a count, or returns an empty cell if nothing was counted.
fn format_if_measured(value: u64, total: u64) -> String {
    if total == 0 { String::new() } else { value.to_string() }
}

/// Returns the machine-readable table, with one row per system. An empty cell means that the value was not measured.
pub fn csv_table(profiles: &[Profile]) -> Table {
    let mut table = Table::new(&CSV_COLUMNS.map(|(name, _)| name));
    table.rows = profiles.iter().map(|profile| CSV_COLUMNS.iter().map(|(_, cell)| cell(profile)).collect()).collect();
    table
}
