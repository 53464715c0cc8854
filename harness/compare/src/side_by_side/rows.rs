//! Defines the rows of the detailed table, which has the counts behind the overview.

use netsplit_runtime::system::Offer;

use super::summary::{Metric, Summary};
use crate::cell::TableCell;
use crate::judge::Overall;
use crate::measure::anomaly::{LOST_WRITE, STALE_READ};
use crate::measure::claim::Observed;
use crate::measure::metrics::latency::RequestKind;
use crate::measure::metrics::{availability, freshness, latency, outage, pause};
use crate::measure::statistics::Share;
use crate::measure::{Profile, Scorecard};
use crate::report::format_count;
use crate::terms::{self, SEEN};

type Row = Metric<Profile>;

const SERVICE: Row =
    Metric { name: "Service", method: "", compute_cell: |profile| TableCell::plain(profile.service()) };

/// The size of the cluster.
pub const NODES: Row = Metric {
    name: "Nodes",
    method: "The nodes that serve clients, plus any supporting hosts.",
    compute_cell: |profile| {
        TableCell::plain(match profile.hosts - profile.nodes {
            0 => profile.nodes.to_string(),
            _ if profile.compared_system.system.redis.is_some() => format!("{} + Redis", profile.nodes),
            other_hosts => format!("{} + {other_hosts}", profile.nodes),
        })
    },
};

const BUG: Row = Metric {
    name: "Deliberate bug",
    method: "Whether the system is a variant whose claim is known to be false, even if these runs did not refute it.",
    compute_cell: |profile| {
        if profile.has_deliberate_bug() && !profile.is_trade_off() {
            TableCell::new("yes", true)
        } else {
            TableCell::not_measured()
        }
    },
};

const CLAIM: Row = Metric {
    name: "Claimed guarantee",
    method: "The guarantee that the system or its config claims, and that the checkers tested. This row is not a measurement.",
    compute_cell: |profile| match profile.claim() {
        None => TableCell::plain("not checked"),
        Some(claim) if claim.is_disclaimed || profile.is_trade_off() => {
            TableCell::new(format!("less than {}", claim.name), true)
        }
        Some(claim) => TableCell::plain(&claim.name),
    },
};

const EXCLUDED_FAULTS: Row = Metric {
    name: "Claim excludes",
    method: "The injected faults under which the system claims nothing.",
    compute_cell: |profile| match profile.excluded_faults()[..] {
        [] => TableCell::not_measured(),
        [family] => TableCell::new(family, true),
        ref families => TableCell {
            evidence: vec![families.join(", ")],
            ..TableCell::new(format_count(families.len(), "fault"), true)
        },
    },
};

const OBSERVED: Row = Metric {
    name: "Observed",
    method: "Whether a checker refuted the claim in any run. This includes stress runs, which have a higher request rate, \
             rotate through the system's own workloads, and add slow disks. “Not refuted” is evidence, not proof.",
    compute_cell: |profile| TableCell::new(profile.observed().name(), profile.observed() != Observed::NotRefuted),
};

const VALID_RUNS: Row = Metric {
    name: "Valid runs",
    method: "The runs in which the system passed its checkers and recovered. The runs that measure downtime have no verdict.",
    compute_cell: |profile| {
        TableCell::new(TableCell::anomalies(profile.runs_with(&[Overall::Valid])).text, profile.failed_runs() > 0)
    },
};

pub(super) const LOST_WRITES: Row = Metric {
    name: "Lost writes",
    method: freshness::LOST_DEFINITION,
    compute_cell: |profile| count_cell(profile, profile.lost_writes(), LOST_WRITE),
};

const UNREPLICATED_WRITES: Row = Metric {
    name: "Unreplicated writes",
    method: freshness::UNREPLICATED_DEFINITION,
    compute_cell: |profile| TableCell::anomaly_share(profile.unreplicated_writes()),
};

pub(super) const STALE_READS: Row = Metric {
    name: "Stale reads, all runs",
    method: freshness::STALE_DEFINITION,
    compute_cell: |profile| count_cell(profile, profile.stale_reads(), STALE_READ),
};

/// The aliases that several clients got.
pub const ALIASES: Row = Metric {
    name: "Aliases given twice",
    method: freshness::ALIASES_DEFINITION,
    compute_cell: |profile| {
        if profile.lacks(Offer::Claim) {
            TableCell::not_supported()
        } else {
            TableCell::anomaly_share(profile.duplicate_aliases())
        }
    },
};

/// Availability on the majority side of a partition.
pub const MAJORITY: Row = Metric {
    name: "Majority availability",
    method: availability::MAJORITY_DEFINITION,
    compute_cell: |profile| TableCell::availability(profile.majority_availability()),
};

/// Availability on the minority side of a partition.
pub const MINORITY: Row = Metric {
    name: "Minority availability",
    method: availability::MINORITY_DEFINITION,
    compute_cell: |profile| TableCell::availability(profile.minority_availability()),
};

const WRITES_BY_SIDE: [Row; 2] = [
    Metric {
        name: "Majority, writes only",
        method: "The same shares for updates. These rows appear if a system serves only reads on one side.",
        compute_cell: |profile| TableCell::availability(profile.majority_writes()),
    },
    Metric {
        name: "Minority, writes only",
        method: "",
        compute_cell: |profile| TableCell::availability(profile.minority_writes()),
    },
];

/// The writes that succeed while a host is down.
pub const WRITES_DURING_FAILURE: Row = Metric {
    name: "Writes, one host down",
    method: outage::WRITES_DEFINITION,
    compute_cell: |profile| TableCell::availability(profile.writes_during_failure()),
};

/// The downtime when a host fails.
pub const DOWNTIME: Row = Metric {
    name: "One host fails",
    method: pause::DEFINITION,
    compute_cell: |profile| {
        let evidence = profile.downtime().map(|_| format!("worst of {}", format_count(profile.failure_count(), "run")));
        TableCell { evidence: evidence.into_iter().collect(), ..terms::host_failure(&Scorecard::new(profile)) }
    },
};

/// The latency of a plain read.
pub const READ_LATENCY: Row = Metric {
    name: "Read latency",
    method: latency::DEFINITION,
    compute_cell: |profile| TableCell::latency(&profile.latency(Some(RequestKind::Read))),
};

/// The latency of a read that counts a click.
pub const CLICK_LATENCY: Row = Metric {
    name: "Read + click latency",
    method: "The same for a read that also counts a click on the link. It is a GET request, and a plain read is a HEAD \
             request. With `[links]`, both reads are the `resolve` request.",
    compute_cell: |profile| {
        if profile.lacks(Offer::Count) {
            TableCell::not_supported()
        } else {
            TableCell::latency(&profile.latency(Some(RequestKind::Click)))
        }
    },
};

/// The latency of an update.
pub const WRITE_LATENCY: Row = Metric {
    name: "Write latency",
    method: "The same for an update, such as changing the target of a link.",
    compute_cell: |profile| TableCell::latency(&profile.latency(Some(RequestKind::Write))),
};

const OTHER_LATENCY: Row = Metric {
    name: "Other request latency",
    method: "The p50 and p99 without faults of other requests, such as transactions and actions.",
    compute_cell: |profile| TableCell::latency(&profile.latency(Some(RequestKind::Other))),
};

const LATENCY_UNDER_FAULTS: Row = Metric {
    name: "Latency under faults",
    method: "The p50 and p99 of the requests that succeeded under random faults, including the time to open a connection. \
             Only plain reads, updates and new links count for a link shortener, because every design supports them.",
    compute_cell: |profile| TableCell::latency(&profile.latency_under_random_faults()),
};

/// Returns the detailed table. It omits the rows for special cases that apply to none of the systems.
pub fn summary(profiles: &[Profile]) -> Summary {
    let cells = |row: &Row| profiles.iter().map(row.compute_cell);
    let if_measured = |row: Row| cells(&row).any(|cell| cell != TableCell::not_measured()).then_some(row);
    let if_weakness = |row: Row| cells(&row).any(|cell| cell.is_weakness).then_some(row);
    let mut rows = vec![SERVICE, NODES];
    rows.extend(if_weakness(BUG));
    rows.push(CLAIM);
    rows.extend(if_weakness(EXCLUDED_FAULTS));
    rows.extend([OBSERVED, VALID_RUNS, LOST_WRITES]);
    rows.extend(if_weakness(UNREPLICATED_WRITES));
    rows.push(STALE_READS);
    rows.extend(if_measured(ALIASES));
    rows.extend([MAJORITY, MINORITY]);
    if profiles.iter().any(Profile::becomes_read_only) {
        rows.extend(WRITES_BY_SIDE);
    }
    rows.extend([WRITES_DURING_FAILURE, DOWNTIME, READ_LATENCY]);
    let has_clicks = profiles.iter().all(|profile| profile.settings.traffic.is_none());
    rows.extend(if_measured(CLICK_LATENCY).filter(|_| has_clicks));
    rows.push(WRITE_LATENCY);
    rows.extend(if_measured(OTHER_LATENCY));
    // The clients of the runs with random faults have no region.
    if profiles.iter().all(|profile| profile.settings.regions.is_none()) {
        rows.extend(if_measured(LATENCY_UNDER_FAULTS));
    }
    let mut summary = Summary::new(&rows, profiles.iter().map(|profile| (profile.label().to_owned(), profile)));
    if profiles.iter().any(|profile| profile.settings.is_detailed) {
        super::figure_cells::add_detailed_rows(&mut summary, profiles);
    }
    summary
}

/// Returns whether a checker found an anomaly that its count, `share`, misses.
pub(super) fn is_only_seen(profile: &Profile, share: Share, anomaly_name: &str) -> bool {
    share.total.hits == 0 && profile.all_anomalies().any(|anomaly| anomaly.name == anomaly_name)
}

/// Formats a count so that the cell does not contradict a checker.
fn count_cell(profile: &Profile, share: Share, anomaly_name: &str) -> TableCell {
    if is_only_seen(profile, share, anomaly_name) {
        TableCell::new(SEEN, true)
    } else {
        TableCell::anomaly_share(share)
    }
}
