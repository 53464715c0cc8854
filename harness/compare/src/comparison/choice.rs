//! The table at the top of the matrix: six designs, their features, their measured behavior, and when to choose each.

use std::collections::BTreeSet;

use netsplit_runtime::system::{MINIMUM, Offer, System};

use super::aggregate::Aggregate;
use super::long_partition::{self, Availability};
use super::measure::Ratio;
use super::summary::{Entry, Metric, Summary};
#[doc(hidden)]
pub use crate::compat::in_comparison_choice::*;
use crate::costs::{self, Costs};
use crate::registry::Registry;
use netsplit_report::table::Table;

/// A design and the example system that implements it.
struct Design {
    name: &'static str,
    system: &'static str,
    choose_if: &'static str,
    /// Features that the design allows but the example system does not implement.
    unimplemented: &'static [Offer],
}

const DESIGNS: [Design; 6] = [
    Design {
        name: "Single Redis",
        system: "redis",
        unimplemented: &[],
        choose_if: "The data fits on one Redis server, and clients can wait while it restarts.",
    },
    Design {
        name: "Redis Sentinel",
        system: "redis-failover",
        unimplemented: &[],
        choose_if: "You need automatic failover and can afford to lose the latest writes.",
    },
    Design {
        name: "Quorum",
        system: "quorum",
        unimplemented: &[Offer::Delete, Offer::Count],
        choose_if: "You need only reads and writes, with no pause for leader election.",
    },
    Design {
        name: "Raft",
        system: "raft",
        unimplemented: &[],
        choose_if: "You cannot accept lost writes or stale reads, and a majority is usually up.",
    },
    Design {
        name: "CRDT",
        system: "crdt",
        unimplemented: &[],
        choose_if: "Every node must respond at all times, and stale reads are acceptable.",
    },
    Design {
        name: "Mnesia",
        system: "tables",
        unimplemented: &[],
        choose_if: "Partitions are rare, and you can discard one side's writes after a partition.",
    },
];

const METRICS: [Metric<SystemResults>; 14] = [
    Metric { name: "Unique aliases", method: "", entry: SystemResults::unique_aliases },
    Metric { name: "Compare-and-set", method: "", entry: |measured| measured.supports(Offer::CompareAndSet) },
    Metric { name: "Deleting links", method: "", entry: |measured| measured.supports(Offer::Delete) },
    Metric { name: "Click counters", method: "", entry: |measured| measured.supports(Offer::Count) },
    Metric {
        name: "Stale reads",
        method: "Whether any run was not linearizable. Random partitions last up to 5 seconds.",
        entry: SystemResults::stale_reads,
    },
    Metric {
        name: "Lost writes",
        method: "Acknowledged writes that were missing at the end of a run. The total covers partitions, slow and lossy \
                 links, clock skew, pauses, crashes, power loss, and any other fault that the system claims to tolerate.",
        entry: SystemResults::lost_writes,
    },
    Metric {
        name: "Lost writes after disk loss",
        method: "The same count in runs that replace hosts with empty ones (the amnesia nemesis).",
        entry: |measured| Entry::anomalies(measured.aggregate_for("amnesia").map(|row| row.lost).unwrap_or_default()),
    },
    Metric {
        name: "Majority-side availability",
        method: long_partition::METHOD,
        entry: |measured| Entry::availability(measured.partition_availability.majority),
    },
    Metric {
        name: "Minority-side availability",
        method: "The share of successful requests on the other side of the same partition.",
        entry: |measured| Entry::availability(measured.partition_availability.minority),
    },
    Metric {
        name: costs::HEADINGS[1],
        method: costs::DOWNTIME_METHOD,
        entry: |measured| Entry::downtime(measured.costs.downtime),
    },
    Metric { name: "Latency p50 / p99", method: ASSUMPTIONS, entry: SystemResults::latency },
    Metric {
        name: costs::HEADINGS[2],
        method: "The median latency of writes when every message takes 40 ms, including messages to and from clients.",
        entry: |measured| {
            measured.costs.wan_write_ms.map_or_else(Entry::not_measured, |ms| Entry::plain(format!("{ms} ms")))
        },
    },
    Metric { name: costs::HEADINGS[0], method: "", entry: SystemResults::hosts },
    Metric { name: "Choose it if", method: "", entry: |measured| Entry::plain(measured.choose_if) },
];

/// The conditions under which latency is measured.
pub const ASSUMPTIONS: &str = "Measured in simulated time without faults. By default, a message takes 5 to 15 ms one way \
    and an fsync takes 6 ms.";

/// Returns the note that follows the table.
pub(super) fn note(aggregates: &[Aggregate]) -> String {
    let runs = aggregates.iter().map(|row| row.broken.all).max().unwrap_or(0);
    format!(
        "The figures come from netsplit's own implementations of these designs, with up to {runs} runs for each fault \
         family. “No” means that the design cannot provide the feature. “Not implemented” means that it could. \
         Availability is measured during a 16-second partition, and downtime while a host is off for 15 seconds."
    )
}

/// All results that the table reports for one system.
struct SystemResults {
    system: &'static System,
    unimplemented: &'static [Offer],
    choose_if: &'static str,
    partition_availability: Availability,
    costs: Costs,
    rows: Vec<Aggregate>,
}

impl SystemResults {
    fn supports(&self, offer: Offer) -> Entry {
        match (self.system.offers.contains(&offer), self.unimplemented.contains(&offer)) {
            (true, _) => Entry::plain("yes"),
            (false, true) => Entry::plain("not implemented"),
            (false, false) => Entry::new("no", true),
        }
    }

    /// Reports whether aliases are unique. A system that stores concurrent writes as siblings can give the same alias
    /// to two clients.
    fn unique_aliases(&self) -> Entry {
        if self.system.offers.contains(&Offer::Siblings) { Entry::new("no", true) } else { self.supports(Offer::Claim) }
    }

    fn aggregate_for(&self, nemesis: &str) -> Option<&Aggregate> {
        self.rows.iter().find(|row| row.nemesis == nemesis)
    }

    /// Returns the rows of the standard faults, and of any other fault that the system claims to tolerate.
    fn expected_faults(&self) -> impl Iterator<Item = &Aggregate> {
        self.rows.iter().filter(|row| row.claim.is_some() || MINIMUM.contains(&row.nemesis.as_str()))
    }

    fn stale_reads(&self) -> Entry {
        let is_stale = |row: &Aggregate| row.rungs.strongest_rank().is_some_and(|height| height < 4);
        match (self.aggregate_for("none").is_some_and(is_stale), self.expected_faults().any(is_stale)) {
            (true, _) => Entry::new("even without faults", true),
            (false, true) => Entry::new("under faults", true),
            (false, false) if self.rows.iter().all(|row| row.rungs.strongest_rank().is_none()) => Entry::not_measured(),
            (false, false) => Entry::plain("none"),
        }
    }

    fn lost_writes(&self) -> Entry {
        let mut lost = Ratio::default();
        self.expected_faults().for_each(|row| lost.add(row.lost));
        Entry::anomalies(lost)
    }

    fn latency(&self) -> Entry {
        let percentile = |percent| self.aggregate_for("none")?.latency_percentile(percent);
        Entry::latency(percentile(50), percentile(99))
    }

    fn hosts(&self) -> Entry {
        match self.costs.hosts {
            None => Entry::not_measured(),
            Some(hosts) if self.system.redis.is_some() => Entry::plain(format!("1 Redis, {} app nodes", hosts - 1)),
            Some(hosts) => Entry::plain(format!("{hosts} nodes")),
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
    summary(aggregates, registry).by_system("Design")
}

/// Summarizes each design that was compared, followed by the user's own systems. This starts a few short runs for each.
pub(super) fn summary(aggregates: &[Aggregate], registry: &Registry) -> Summary {
    let measure = |name: &str, choose_if, unimplemented| {
        let rows: Vec<Aggregate> = aggregates.iter().filter(|row| row.system == name).cloned().collect();
        let system = registry.system(name).ok().filter(|_| !rows.is_empty())?;
        let partitioned = long_partition::measure(name, registry).unwrap_or_default();
        Some(SystemResults {
            system,
            unimplemented,
            choose_if,
            partition_availability: partitioned,
            costs: Costs::measure(name, registry),
            rows,
        })
    };
    let designs = DESIGNS.iter().filter_map(|Design { name, system, choose_if, unimplemented }| {
        Some((format!("{name} ({system})"), measure(system, *choose_if, *unimplemented)?))
    });
    let builtin = Registry::builtin();
    let compared: BTreeSet<&str> = aggregates.iter().map(|row| row.system.as_str()).collect();
    let custom_systems = compared.into_iter().filter(|system| builtin.system(system).is_err());
    let custom_systems =
        custom_systems.filter_map(|system| Some((system.to_owned(), measure(system, Entry::NOT_MEASURED, &[])?)));
    let measured: Vec<(String, SystemResults)> = designs.chain(custom_systems).collect();
    Summary::new(&METRICS, measured.iter().map(|(name, measured)| (name.clone(), measured)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_design_is_a_system_and_lost_writes_are_never_rounded_away() {
        let registry = Registry::builtin();
        let mut aggregates: Vec<Aggregate> =
            DESIGNS.iter().map(|design| Aggregate::new(design.system, "partition")).collect();
        aggregates[1].claim = Some((netsplit_runtime::system::Level::Linearizable, true));
        aggregates[1].lost = Ratio { hits: 2, all: 7295 };
        aggregates[5].lost = Ratio { hits: 7, all: 10 };
        let table = table(&aggregates, &registry);
        assert_eq!(table.rows.len(), DESIGNS.len());
        let lost: Vec<&str> = table.rows().map(|row| row.text("Lost writes")).collect();
        assert_eq!(
            lost,
            ["–", "2 of 7,295", "–", "–", "–", "7 of 10"],
            "writes lost in a partition count even if the system guarantees nothing there"
        );
        aggregates.push(Aggregate::new("mine", "partition"));
        let custom_system = System { name: "mine", ..netsplit_systems::shortener::redis::REDIS };
        let custom_table = super::table(&aggregates, &registry.with_system(Box::leak(Box::new(custom_system))));
        assert_eq!(custom_table.rows.last().map(|row| row[0].as_str()), Some("mine"), "a user's own system has a row");
        assert_eq!([0, 999, 1000, 1_234_567].map(format_thousands), ["0", "999", "1,000", "1,234,567"]);
    }
}
