//! The table at the top of the matrix: six designs, their features, their measured behavior, and when to choose each.

use std::collections::BTreeSet;

use netsplit_campaign::cell::RunSize;
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_runtime::system::{BASELINE_FAULTS, Offer};

use super::Scope;
use super::row::MatrixRow;
use crate::cell::TableCell;
#[doc(hidden)]
pub use crate::compat::in_comparison_choice::*;
use crate::costs::WAN_LATENCY;
use crate::measure::metrics::freshness;
use crate::measure::scenario::{PLACEMENT_DEFINITION, Scenario};
use crate::measure::statistics::Share;
use crate::measure::{ComparedSystem, Experiment, MeasureError, Profile, Settings};
use crate::registry::Registry;
use crate::side_by_side::figure_cells::{CONVERGENCE_ROW, to_cell};
use crate::side_by_side::rows;
use crate::side_by_side::summary::{Metric, Summary};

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
        choose_if: "Every node must respond at all times, and you accept stale reads, duplicate aliases and overwritten updates.",
    },
    Design {
        name: "Mnesia",
        system: "tables",
        unimplemented_features: &[],
        choose_if: "Partitions are rare, and you can discard one side's writes after a partition.",
    },
];

/// Reuses a row of `netsplit compare`.
macro_rules! shared_row {
    ($row:path) => {
        Metric { name: $row.name, method: $row.method, compute_cell: |measured| ($row.compute_cell)(&measured.profile) }
    };
}

const METRICS: [Metric<SystemResults>; 18] = [
    shared_row!(rows::ALIASES),
    Metric {
        name: "Compare-and-set",
        method: "",
        compute_cell: |measured| measured.feature_entry(Offer::CompareAndSet),
    },
    Metric { name: "Deleting links", method: "", compute_cell: |measured| measured.feature_entry(Offer::Delete) },
    Metric { name: "Click counters", method: "", compute_cell: |measured| measured.feature_entry(Offer::Count) },
    Metric {
        name: "Stale reads",
        method: "Whether any run had a stale read or was not linearizable for another reason.",
        compute_cell: SystemResults::stale_reads,
    },
    Metric {
        name: "Lost writes",
        method: freshness::LOST_DEFINITION,
        compute_cell: |measured| lost_writes(measured.profile.lost_writes(), measured.rows_for_expected_faults()),
    },
    Metric {
        name: "Lost writes after disk loss",
        method: "The same count in runs that replace hosts with empty ones (the amnesia nemesis). A write that only some \
            nodes still return does not count, so a count of zero also shows how many runs were invalid.",
        compute_cell: |measured| lost_after_disk_loss(measured.row_for("amnesia")),
    },
    shared_row!(rows::MAJORITY),
    shared_row!(rows::MINORITY),
    shared_row!(rows::WRITES_DURING_FAILURE),
    shared_row!(rows::DOWNTIME),
    Metric {
        name: CONVERGENCE_ROW.0,
        method: CONVERGENCE_ROW.2,
        compute_cell: |measured| to_cell(&measured.convergence_profile, &CONVERGENCE_ROW.1, None),
    },
    shared_row!(rows::READ_LATENCY),
    shared_row!(rows::CLICK_LATENCY),
    shared_row!(rows::WRITE_LATENCY),
    Metric {
        name: "WAN write latency",
        method: "The write latency when every message takes 40 ms, including messages to and from clients.",
        compute_cell: |measured| (rows::WRITE_LATENCY.compute_cell)(&measured.wan_profile),
    },
    shared_row!(rows::NODES),
    Metric { name: "Choose it if", method: "", compute_cell: |measured| TableCell::plain(measured.choose_if) },
];

/// All results that the table reports for one system.
struct SystemResults {
    unimplemented_features: &'static [Offer],
    /// The situation in which to choose this design, as a sentence.
    choose_if: &'static str,
    profile: Profile,
    wan_profile: Profile,
    convergence_profile: Profile,
    rows: Vec<MatrixRow>,
}

impl SystemResults {
    fn feature_entry(&self, feature: Offer) -> TableCell {
        match (
            self.profile.compared_system.system.offers.contains(&feature),
            self.unimplemented_features.contains(&feature),
        ) {
            (true, _) => TableCell::plain("yes"),
            (false, true) => TableCell::plain("not implemented"),
            (false, false) => TableCell::new("no", true),
        }
    }

    fn row_for(&self, nemesis: &str) -> Option<&MatrixRow> {
        self.rows.iter().find(|row| row.nemesis == nemesis)
    }

    /// Returns the rows of the standard faults, and of any other fault that the system claims to tolerate.
    fn rows_for_expected_faults(&self) -> impl Iterator<Item = &MatrixRow> {
        self.rows.iter().filter(|row| row.claim.is_some() || BASELINE_FAULTS.contains(&row.nemesis.as_str()))
    }

    fn stale_reads(&self) -> TableCell {
        let is_stale = |row: &MatrixRow| row.models.strongest_rank().is_some_and(|rank| rank < 4);
        let without_faults = self.row_for("none").is_some_and(is_stale)
            || self.profile.runs_without_faults().any(|run| run.freshness.stale_reads.hits > 0);
        let stale_reads = self.profile.stale_reads();
        match (without_faults, stale_reads.total.hits > 0 || self.rows_for_expected_faults().any(is_stale)) {
            (true, _) => TableCell::new("even without faults", true),
            (false, true) => TableCell::new("under faults", true),
            (false, false)
                if stale_reads.runs == 0 && self.rows.iter().all(|row| row.models.strongest_rank().is_none()) =>
            {
                TableCell::not_measured()
            }
            (false, false) => TableCell::plain("none"),
        }
    }
}

/// Adds the lost writes of `rows` to `share`.
fn lost_writes<'a>(mut share: Share, rows: impl Iterator<Item = &'a MatrixRow>) -> TableCell {
    for row in rows {
        share.total.add(row.lost_writes);
        share.runs += row.failed_runs.all;
    }
    TableCell::anomaly_share(share)
}

fn lost_after_disk_loss(row: Option<&MatrixRow>) -> TableCell {
    match row {
        Some(MatrixRow { lost_writes, failed_runs, .. }) if lost_writes.hits == 0 && failed_runs.hits > 0 => {
            TableCell::new(format!("0, but {} of {} runs invalid", failed_runs.hits, failed_runs.all), true)
        }
        _ => lost_writes(Share::default(), row.into_iter()),
    }
}

/// The table of designs, followed by the user's own systems.
pub struct Designs {
    pub(crate) summary: Summary,
    pub(super) footnote: String,
}

impl Designs {
    /// Runs the scenarios of `netsplit compare` that have no random faults, for each design in `rows`.
    pub fn measure_from(
        first_seed: u64,
        rows: &[MatrixRow],
        scope: &Scope,
        jobs: &Jobs<'_>,
    ) -> Result<Designs, JobsError<MeasureError>> {
        let RunSize { nodes, latency, .. } = scope.size;
        let settings = Settings { seeds: scope.seeds, nodes: Some(nodes), latency, ..Settings::default() };
        // All links are equal in these runs, so further seeds would repeat the result.
        let wan_settings = Settings { latency: WAN_LATENCY, seeds: 1, ..settings.clone() };
        let probe_settings = Settings { is_detailed: true, seeds: scope.seeds.min(3), ..settings.clone() };
        let builtin_registry = Registry::builtin();
        let compared_names: BTreeSet<&str> = rows.iter().map(|row| row.system.as_str()).collect();
        let custom_names = compared_names.iter().copied().filter(|name| builtin_registry.system(name).is_err());
        let design_names = DESIGNS.iter().map(|design| design.system).filter(|name| compared_names.contains(name));
        let mut columns = Vec::new();
        for system in design_names.chain(custom_names).filter_map(|name| scope.registry.system(name).ok()) {
            let design = DESIGNS.iter().find(|design| design.system == system.name);
            let label =
                design.map_or_else(|| system.name.to_owned(), |design| format!("{} ({})", design.name, system.name));
            let compared_system = ComparedSystem { label, ..scope.compared_system(system) };
            // Rendering a page must not start real programs.
            let is_simulated = !compared_system.is_real();
            let measure = |settings: &Settings, is_wanted: fn(&Scenario) -> bool| {
                let settings = Settings { nodes: settings.nodes.filter(|_| is_simulated), ..settings.clone() };
                let experiment = Experiment::plan_from(first_seed, compared_system.clone(), &settings)
                    .map_err(MeasureError::from)?;
                experiment.filter(|scenario| is_simulated && is_wanted(scenario)).run(jobs, &|_, _| Ok(()))
            };
            columns.push(SystemResults {
                unimplemented_features: design.map_or(&[], |design| design.unimplemented_features),
                choose_if: design.map_or(TableCell::NOT_MEASURED, |design| design.choose_if),
                profile: measure(&settings, |scenario| {
                    *scenario == Scenario::NoFaults
                        || scenario.is_failure()
                        || matches!(scenario, Scenario::Partition { .. })
                })?,
                wan_profile: measure(&wan_settings, |scenario| *scenario == Scenario::NoFaults)?,
                convergence_profile: measure(&probe_settings, |scenario| {
                    matches!(scenario, Scenario::Convergence { .. })
                })?,
                rows: rows.iter().filter(|row| row.system == system.name).cloned().collect(),
            });
        }
        let footnote = format!(
            "The figures come from netsplit's own implementations of these designs. “No” means that the design cannot provide \
             the feature. “Not implemented” means that it could. All designs get the same requests, and each fault \
             lasts {} seconds. {PLACEMENT_DEFINITION} Stale reads and lost writes also include the system's rows of this \
             matrix, except for unusual faults that it does not claim to tolerate, such as a lost disk.",
            settings.fault_length().as_secs_f64()
        );
        Ok(Designs {
            summary: Summary::new(&METRICS, columns.iter().map(|column| (column.profile.label().to_owned(), column))),
            footnote,
        })
    }

    /// Measures the designs with one seed and the default cluster. The table is empty if a system cannot run.
    pub(crate) fn with_defaults(rows: &[MatrixRow], registry: &Registry) -> Designs {
        let scope = Scope {
            registry: registry.clone(),
            systems: Vec::new(),
            nemeses: Vec::new(),
            seeds: 1,
            size: RunSize::default(),
            cluster: None,
        };
        let no_designs = |_| Designs { summary: Summary::new(&METRICS, std::iter::empty()), footnote: String::new() };
        Designs::for_rows(rows, &scope, &Jobs::quiet()).unwrap_or_else(no_designs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::matrix::aggregate::Aggregate;

    #[test]
    fn no_lost_writes_after_disk_loss_does_not_hide_invalid_runs() {
        let mut row = MatrixRow::from(&Aggregate::new("quorum", "amnesia"));
        (row.lost_writes.all, row.failed_runs.all) = (900, 20);
        assert_eq!(lost_after_disk_loss(Some(&row)).text, "0 of 900");
        row.failed_runs.hits = 7;
        assert_eq!(lost_after_disk_loss(Some(&row)).text, "0, but 7 of 20 runs invalid");
    }

    #[test]
    fn every_design_is_a_system() {
        for design in DESIGNS {
            assert!(Registry::builtin().system(design.system).is_ok(), "{}", design.system);
        }
    }
}
