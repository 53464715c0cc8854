//! Formats the results of `netsplit compare` as a human-readable table and as CSV.

use netsplit_runtime::system::Level;

use super::Settings;
use super::profile::{Anomaly, Consistency, Profile, Status};
use crate::comparison::choice::ASSUMPTIONS;
use crate::comparison::describe::{format_number, fraction, to_ms};
use crate::comparison::long_partition;
use crate::comparison::summary::{Entry, Metric, Summary};
use crate::costs;
use crate::report::count;
use netsplit_report::table::Table;

const METRICS: [Metric<Profile>; 8] = [
    Metric {
        name: "Consistency",
        method: "The system's own guarantee, if every run kept it. Otherwise, the strongest weaker model that held in every \
                 run. A system that lost acknowledged writes gets “none”.",
        entry: |profile| {
            let consistency = profile.consistency();
            let is_strong = matches!(consistency, Consistency::Held(Level::Linearizable | Level::Serializable));
            Entry::new(consistency.name(), !is_strong)
        },
    },
    Metric {
        name: "Valid runs",
        method: "The runs in which the system kept its own guarantee and recovered after the faults.",
        entry: |profile| {
            Entry::new(format!("{} of {}", profile.valid_runs.hits, profile.valid_runs.all), profile.failed_runs > 0)
        },
    },
    Metric {
        name: "Lost writes",
        method: "Acknowledged writes that were missing after all faults had ended.",
        entry: |profile| Entry::anomalies(profile.lost_writes),
    },
    Metric {
        name: "Stale reads",
        method: "Reads that missed a write that had been acknowledged before the read began.",
        entry: |profile| Entry::anomalies(profile.stale_reads),
    },
    Metric {
        name: "Majority availability",
        method: long_partition::METHOD,
        entry: |profile| Entry::availability(profile.availability.majority),
    },
    Metric {
        name: "Minority availability",
        method: "The share of successful requests on the other side of the same partition.",
        entry: |profile| Entry::availability(profile.availability.minority),
    },
    Metric {
        name: "Node failure downtime",
        method: costs::DOWNTIME_METHOD,
        entry: |profile| Entry::downtime(profile.downtime),
    },
    Metric {
        name: "Latency p50 / p99",
        method: ASSUMPTIONS,
        entry: |profile| {
            Entry::latency(profile.baseline.latency_percentile(50), profile.baseline.latency_percentile(99))
        },
    },
];

/// Returns the human-readable summary table.
pub fn summary(profiles: &[Profile]) -> Summary {
    Summary::new(&METRICS, profiles.iter().map(|profile| (profile.label.clone(), profile)))
}

/// Describes the conditions of the comparison, as in `4 systems with 5 nodes each, under partitions and crashes`.
pub fn title(profiles: &[Profile], settings: &Settings) -> String {
    let nodes = match profiles {
        [only] => format!(" with {}", count(only.nodes, "node")),
        [first, rest @ ..] if rest.iter().all(|profile| profile.nodes == first.nodes) => {
            format!(" with {} each", count(first.nodes, "node"))
        }
        _ => String::new(),
    };
    let faults = if settings.nemeses == ["partition", "crash"] {
        "partitions and crashes".to_owned()
    } else {
        format!("these faults: {}", settings.nemeses.join(", "))
    };
    format!("{}{nodes}, under {faults}", count(profiles.len(), "system"))
}

/// Describes an anomaly in one line, as in `crdt: stale read without faults (allowed by its guarantee)`.
pub fn describe_anomaly(profile: &Profile, anomaly: &Anomaly) -> String {
    let name = match anomaly.name.as_str() {
        "lost" => "lost write",
        "stale-read" => "stale read",
        "stuck" => "failure to recover",
        other => other,
    };
    let faults = match anomaly.nemesis.as_deref() {
        None => "during a partition".to_owned(),
        Some("none") => "without faults".to_owned(),
        Some("partition") => "under partitions".to_owned(),
        Some("crash") => "under crashes".to_owned(),
        Some(nemesis) => format!("under {nemesis} faults"),
    };
    let status = match anomaly.status {
        Status::Violation => "violates its guarantee",
        Status::UntoleratedFault => "it does not claim to tolerate this fault",
        Status::Allowed => "allowed by its guarantee",
    };
    format!("{}: {name} {faults} ({status})", profile.label)
}

/// Explains why some runs of a system were inconclusive, if any were.
pub fn describe_inconclusive(profile: &Profile) -> Option<String> {
    let runs = profile.valid_runs.all - profile.valid_runs.hits - profile.failed_runs;
    let reason = profile.inconclusive_reason.as_deref().unwrap_or("a checker reached its search limit");
    (runs > 0).then(|| format!("{}: {runs} of {} runs inconclusive: {reason}", profile.label, profile.valid_runs.all))
}

type Field = (&'static str, fn(&Profile) -> String);

const FIELDS: [Field; 15] = [
    ("system", |profile| profile.label.clone()),
    ("nodes", |profile| profile.nodes.to_string()),
    ("consistency", |profile| profile.consistency().name().to_owned()),
    ("runs", |profile| profile.valid_runs.all.to_string()),
    ("runs_valid", |profile| profile.valid_runs.hits.to_string()),
    ("runs_failed", |profile| profile.failed_runs.to_string()),
    ("writes_acknowledged", |profile| if_measured(profile.lost_writes.all, profile.lost_writes.all)),
    ("writes_lost", |profile| if_measured(profile.lost_writes.hits, profile.lost_writes.all)),
    ("reads", |profile| if_measured(profile.stale_reads.all, profile.stale_reads.all)),
    ("reads_stale", |profile| if_measured(profile.stale_reads.hits, profile.stale_reads.all)),
    ("available_majority", |profile| format_number(fraction(profile.availability.majority))),
    ("available_minority", |profile| format_number(fraction(profile.availability.minority))),
    ("downtime_ms", |profile| {
        profile.downtime.map(|downtime| downtime.gap.as_millis().to_string()).unwrap_or_default()
    }),
    ("p50_ms", |profile| format_number(profile.baseline.latency_percentile(50).map(to_ms))),
    ("p99_ms", |profile| format_number(profile.baseline.latency_percentile(99).map(to_ms))),
];

/// Formats a count, or returns an empty cell if nothing was counted.
fn if_measured(value: u64, total: u64) -> String {
    if total == 0 { String::new() } else { value.to_string() }
}

/// Returns the machine-readable table, with one row per system. An empty cell means that the value was not measured.
pub fn csv(profiles: &[Profile]) -> Table {
    let mut table = Table::new(&FIELDS.map(|(name, _)| name));
    table.rows = profiles.iter().map(|profile| FIELDS.iter().map(|(_, cell)| cell(profile)).collect()).collect();
    table
}
