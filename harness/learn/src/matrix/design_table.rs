//! The table at the top of the matrix: what `netsplit compare` shows for six designs, and when to choose each.

use std::collections::BTreeSet;

use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_campaign::specification::cell::RunSize;
use netsplit_compare::experiment::{Experiment, MeasureError};
use netsplit_compare::inputs::{ComparedSystem, ComparisonSettings};
use netsplit_compare::side_by_side::{Summary, overview};
use netsplit_compare::study::Investigation;
use netsplit_compare::table::Scorecard;
use netsplit_compare::wording::cell::TableCell;
use netsplit_runtime::system::{Offer, System};

use super::Scope;
use super::row::MatrixRow;
use crate::registry::Registry;

/// A design and the example system that implements it.
struct Design {
    name: &'static str,
    system: &'static str,
    /// The situation in which to choose this design, as a sentence.
    choose_if: &'static str,
}

const DESIGNS: [Design; 6] = [
    Design {
        name: "Single Redis",
        system: "redis",
        choose_if: "The data fits on one Redis server, and clients can wait while it restarts.",
    },
    Design {
        name: "Redis Sentinel",
        system: "redis-failover",
        choose_if: "You need automatic failover and can afford to lose the latest writes.",
    },
    Design {
        name: "Quorum",
        system: "quorum",
        choose_if: "You need only reads and writes, with no pause for leader election.",
    },
    Design {
        name: "Raft",
        system: "raft",
        choose_if: "You cannot accept lost writes or stale reads, and a majority is usually up.",
    },
    Design {
        name: "CRDT",
        system: "crdt",
        choose_if: "Every node must respond at all times, and you accept stale reads, duplicate aliases and overwritten updates.",
    },
    Design {
        name: "Mnesia",
        system: "tables",
        choose_if: "Partitions are rare, and you can discard one side's writes after a partition.",
    },
];

const DISK_LOSS_METHOD: &str = "The lost writes in this matrix's runs that replace hosts with empty ones (the amnesia \
    nemesis). A write that only some nodes still return does not count, so a count of zero also shows how many runs were \
    invalid.";

fn design_of(system: &System) -> Option<&'static Design> {
    DESIGNS.iter().find(|design| design.system == system.name)
}

fn feature_cell(system: &System, feature: Offer) -> TableCell {
    if system.offers.contains(&feature) { TableCell::plain("yes") } else { TableCell::new("no", true) }
}

fn lost_after_disk_loss(row: Option<&MatrixRow>) -> TableCell {
    match row {
        Some(MatrixRow { lost_writes, failed_runs, .. }) if lost_writes.hits == 0 && failed_runs.hits > 0 => {
            TableCell::new(format!("0, but {} of {} runs invalid", failed_runs.hits, failed_runs.all), true)
        }
        Some(row) => TableCell::anomalies(row.lost_writes),
        None => TableCell::not_measured(),
    }
}

/// The note below the table of designs.
pub(super) const FOOTNOTE: &str =
    "The figures are those of `netsplit compare`, for netsplit's own implementations of these designs.";

/// The table of designs, followed by the user's own systems.
pub struct Designs {
    /// The figures, with one column for each system.
    pub summary: Summary,
}

impl Designs {
    /// Runs the default comparison for each design in `rows`.
    pub fn measure_from(
        first_seed: u64,
        rows: &[MatrixRow],
        scope: &Scope,
        jobs: &Jobs<'_>,
    ) -> Result<Designs, JobsError<MeasureError>> {
        let builtin_registry = Registry::builtin();
        let compared_names: BTreeSet<&str> = rows.iter().map(|row| row.system.as_str()).collect();
        let custom_names = compared_names.iter().copied().filter(|name| builtin_registry.system(name).is_err());
        let design_names = DESIGNS.iter().map(|design| design.system).filter(|name| compared_names.contains(name));
        let mut systems: Vec<&'static System> =
            design_names.chain(custom_names).filter_map(|name| scope.registry.system(name).ok()).collect();
        // Rendering a page must not start real programs.
        systems.retain(|system| !scope.compared_system(system).is_real());

        let cards = systems.iter().map(|system| measure(first_seed, system, scope, jobs));
        let mut summary = overview(&cards.collect::<Result<Vec<_>, _>>()?);

        summary.add_row("Compare-and-set", "", systems.iter().map(|system| feature_cell(system, Offer::CompareAndSet)));
        let amnesia_row =
            |system: &&System| rows.iter().find(|row| row.system == system.name && row.nemesis == "amnesia");
        let losses = systems.iter().map(amnesia_row).map(lost_after_disk_loss);
        summary.add_row("Lost writes after disk loss", DISK_LOSS_METHOD, losses);

        let advice =
            systems.iter().map(|system| design_of(system).map_or(TableCell::NOT_MEASURED, |design| design.choose_if));
        summary.add_row("Choose it if", "", advice.map(TableCell::plain));

        Ok(Designs { summary })
    }

    /// Measures the designs with one seed and the default cluster.
    #[cfg(test)]
    pub(crate) fn with_defaults(rows: &[MatrixRow], registry: &Registry) -> Designs {
        let scope = Scope {
            registry: registry.clone(),
            systems: Vec::new(),
            nemeses: Vec::new(),
            seeds: 1,
            size: netsplit_campaign::specification::cell::RunSize::default(),
            cluster: None,
        };
        Designs::measure_from(0, rows, &scope, &Jobs::quiet()).expect("the built-in systems can run")
    }
}

fn measure(
    first_seed: u64,
    system: &'static System,
    scope: &Scope,
    jobs: &Jobs<'_>,
) -> Result<Scorecard, JobsError<MeasureError>> {
    let RunSize { nodes, latency, .. } = scope.size;
    let nemeses = ComparisonSettings::DEFAULT_NEMESES.map(str::to_owned).into();
    let settings = ComparisonSettings { nemeses, nodes: Some(nodes), latency, ..ComparisonSettings::default() };

    let label =
        design_of(system).map_or_else(|| system.name.to_owned(), |design| format!("{} ({})", design.name, system.name));
    let compared_system = ComparedSystem { label, ..scope.compared_system(system) };
    let experiment = Experiment::plan(first_seed, compared_system, &settings).map_err(MeasureError::from)?;

    let investigation = Investigation { experiment: &experiment, requirements: &[], save: &|_, _| Ok(()) };
    Ok(Scorecard::new(&investigation.measure(false, jobs)?))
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
