//! The table at the top of the matrix: six designs, their features, their measured behavior, and when to choose each.

use std::collections::BTreeSet;

use netsplit_runtime::system::{BASELINE_FAULTS, Offer, System};

use super::aggregate::Aggregate;
use super::long_partition::{self, Availability};
use super::measure::Ratio;
use super::summary::{Metric, Summary, TableCell};
#[doc(hidden)]
pub use crate::compat::in_comparison_choice::*;
use crate::costs::{self, Costs};
use crate::registry::Registry;
use netsplit_report::table::Table;

/// A design and the example system that implements it.
struct Design {
    name: &'static str,
    system: &'static str,
    /// The situation in which to choose this design, as a sentence.
    choose_if: &'static str,
    /// Features that the design allows but the example system does not implement.
    unimplemented_features: &'static [Offer],
}

const DESIGNS: [Design; 6] = [
    Design {
        name: "Single Redis",
        system: "redis",
        unimplemented_features: &[],
        choose_if: "The data fits on one Redis server, and clients can wait while it restarts.",
    },
    Design {
        name: "Redis Sentinel",
        system: "redis-failover",
        unimplemented_features: &[],
        choose_if: "You need automatic failover and can afford to lose the latest writes.",
    },
    Design {
        name: "Quorum",
        system: "quorum",
        unimplemented_features: &[Offer::Delete, Offer::Count],
        choose_if: "You need only reads and writes, with no pause for leader election.",
    },
    Design {
        name: "Raft",
        system: "raft",
        unimplemented_features: &[],
        choose_if: "You cannot accept lost writes or stale reads, and a majority is usually up.",
    },
    Design {
        name: "CRDT",
        system: "crdt",
        unimplemented_features: &[],
        choose_if: "Every node must respond at all times, and stale reads are acceptable.",
    },
    Design {
        name: "Mnesia",
        system: "tables",
        unimplemented_features: &[],
        choose_if: "Partitions are rare, and you can discard one side's writes after a partition.",
    },
];

const METRICS: [Metric<SystemResults>; 14] = [
    Metric { name: "Unique aliases", method: "", compute_cell: SystemResults::unique_aliases },
    Metric {
        name: "Compare-and-set",
        method: "",
        compute_cell: |measured| measured.feature_entry(Offer::CompareAndSet),
    },
    Metric { name: "Deleting links", method: "", compute_cell: |measured| measured.feature_entry(Offer::Delete) },
    Metric { name: "Click counters", method: "", compute_cell: |measured| measured.feature_entry(Offer::Count) },
    Metric {
        name: "Stale reads",
        method: "Whether any run was not linearizable. Random partitions last up to 5 seconds.",
        compute_cell: SystemResults::stale_reads,
    },
    Metric {
        name: "Lost writes",
        method: "Acknowledged writes that were missing at the end of a run. The total covers partitions, slow and lossy \
                 links, clock skew, pauses, crashes, power loss, and any other fault that the system claims to tolerate.",
        compute_cell: SystemResults::lost_writes,
    },
    Metric {
        name: "Lost writes after disk loss",
        method: "The same count in runs that replace hosts with empty ones (the amnesia nemesis).",
        compute_cell: |measured| {
            TableCell::anomalies(measured.aggregate_for("amnesia").map(|row| row.lost).unwrap_or_default())
        },
    },
    Metric {
        name: "Majority-side availability",
        method: long_partition::METHOD_DESCRIPTION,
        compute_cell: |measured| TableCell::availability(measured.partition_availability.majority),
    },
    Metric {
        name: "Minority-side availability",
        method: "The share of successful requests on the other side of the same partition.",
        compute_cell: |measured| TableCell::availability(measured.partition_availability.minority),
    },
    Metric {
        name: costs::HEADINGS[1],
        method: costs::DOWNTIME_METHOD,
        compute_cell: |measured| TableCell::downtime(measured.costs.downtime),
    },
    Metric { name: "Latency p50 / p99", method: LATENCY_METHOD, compute_cell: SystemResults::latency },
    Metric {
        name: costs::HEADINGS[2],
        method: "The median latency of writes when every message takes 40 ms, including messages to and from clients.",
        compute_cell: |measured| {
            measured.costs.wan_write_ms.map_or_else(TableCell::not_measured, |ms| TableCell::plain(format!("{ms} ms")))
        },
    },
    Metric { name: costs::HEADINGS[0], method: "", compute_cell: SystemResults::hosts },
    Metric { name: "Choose it if", method: "", compute_cell: |measured| TableCell::plain(measured.choose_if) },
];

/// The conditions under which latency is measured.
pub const LATENCY_METHOD: &str = "Measured in simulated time without faults. By default, a message takes 5 to 15 ms one way \
    and an fsync takes 6 ms.";

/// Returns the note that follows the table.
pub(super) fn table_footnote(aggregates: &[Aggregate]) -> String {
    let max_runs = aggregates.iter().map(|row| row.broken.all).max().unwrap_or(0);
    format!(
        "The figures come from netsplit's own implementations of these designs, with up to {max_runs} runs for each fault \
         family. “No” means that the design cannot provide the feature. “Not implemented” means that it could. \
         Availability is measured during a 16-second partition, and downtime while a host is off for 15 seconds."
    )
}

/// All results that the table reports for one system.
struct SystemResults {
    system: &'static System,
    unimplemented_features: &'static [Offer],
    /// The situation in which to choose this design, as a sentence.
    choose_if: &'static str,
    partition_availability: Availability,
    costs: Costs,
    aggregates: Vec<Aggregate>,
}

impl SystemResults {
    fn feature_entry(&self, feature: Offer) -> TableCell {
        match (self.system.offers.contains(&feature), self.unimplemented_features.contains(&feature)) {
            (true, _) => TableCell::plain("yes"),
            (false, true) => TableCell::plain("not implemented"),
            (false, false) => TableCell::new("no", true),
        }
    }

    /// Reports whether aliases are unique. A system that stores concurrent writes as siblings can give the same alias
    /// to two clients.
    fn unique_aliases(&self) -> TableCell {
        if self.system.offers.contains(&Offer::Siblings) {
            TableCell::new("no", true)
        } else {
            self.feature_entry(Offer::Claim)
        }
    }

    fn aggregate_for(&self, nemesis: &str) -> Option<&Aggregate> {
        self.aggregates.iter().find(|row| row.nemesis == nemesis)
    }

    /// Returns the rows of the standard faults, and of any other fault that the system claims to tolerate.
    fn rows_for_expected_faults(&self) -> impl Iterator<Item = &Aggregate> {
        self.aggregates.iter().filter(|row| row.claim.is_some() || BASELINE_FAULTS.contains(&row.nemesis.as_str()))
    }

    fn stale_reads(&self) -> TableCell {
        let is_stale = |row: &Aggregate| row.rungs.strongest_rank().is_some_and(|rank| rank < 4);
        match (self.aggregate_for("none").is_some_and(is_stale), self.rows_for_expected_faults().any(is_stale)) {
            (true, _) => TableCell::new("even without faults", true),
            (false, true) => TableCell::new("under faults", true),
            (false, false) if self.aggregates.iter().all(|row| row.rungs.strongest_rank().is_none()) => {
                TableCell::not_measured()
            }
            (false, false) => TableCell::plain("none"),
        }
    }

    fn lost_writes(&self) -> TableCell {
        let mut lost_writes = Ratio::default();
        self.rows_for_expected_faults().for_each(|row| lost_writes.add(row.lost));
        TableCell::anomalies(lost_writes)
    }

    fn latency(&self) -> TableCell {
        let percentile = |percent| self.aggregate_for("none")?.latency_percentile(percent);
        TableCell::latency(percentile(50), percentile(99))
    }

    fn hosts(&self) -> TableCell {
        match self.costs.host_count {
            None => TableCell::not_measured(),
            Some(hosts) if self.system.redis.is_some() => TableCell::plain(format!("1 Redis, {} app nodes", hosts - 1)),
            Some(hosts) => TableCell::plain(format!("{hosts} nodes")),
        }
    }
}

/// Formats a number with commas between thousands.
pub fn format_thousands(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (index, digit) in digits.char_indices() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Returns a table with one row for each design that was compared.
pub fn table(aggregates: &[Aggregate], registry: &Registry) -> Table {
    summary(aggregates, registry).table_by_system("Design")
}

/// Summarizes each design that was compared, followed by the user's own systems. This starts a few short runs for each.
pub(super) fn summary(aggregates: &[Aggregate], registry: &Registry) -> Summary {
    let measure_system = |name: &str, choose_if, unimplemented_features| {
        let rows: Vec<Aggregate> = aggregates.iter().filter(|row| row.system == name).cloned().collect();
        let system = registry.system(name).ok().filter(|_| !rows.is_empty())?;
        let partition_availability = long_partition::measure(name, registry).unwrap_or_default();
        Some(SystemResults {
            system,
            unimplemented_features,
            choose_if,
            partition_availability,
            costs: Costs::measure(name, registry),
            aggregates: rows,
        })
    };
    let designs = DESIGNS.iter().filter_map(|Design { name, system, choose_if, unimplemented_features }| {
        Some((format!("{name} ({system})"), measure_system(system, *choose_if, *unimplemented_features)?))
    });
    let builtin_registry = Registry::builtin();
    let compared_names: BTreeSet<&str> = aggregates.iter().map(|row| row.system.as_str()).collect();
    let custom_systems = compared_names.into_iter().filter(|system| builtin_registry.system(system).is_err());
    let custom_systems = custom_systems
        .filter_map(|system| Some((system.to_owned(), measure_system(system, TableCell::NOT_MEASURED, &[])?)));
    let labeled_results: Vec<(String, SystemResults)> = designs.chain(custom_systems).collect();
    Summary::new(&METRICS, labeled_results.iter().map(|(name, system_results)| (name.clone(), system_results)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_separated_by_commas() {
        assert_eq!([0, 999, 1000, 1_234_567].map(format_thousands), ["0", "999", "1,000", "1,234,567"]);
    }

    #[test]
    fn every_design_is_a_system() {
        for design in DESIGNS {
            assert!(Registry::builtin().system(design.system).is_ok(), "{}", design.system);
        }
    }
}
