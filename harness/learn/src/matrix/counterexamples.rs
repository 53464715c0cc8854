//! Builds the gallery, which has one shrunk run for each combination of system and anomaly.

use netsplit_campaign::counterexamples;
use netsplit_campaign::specification::cell::Cell;
pub use netsplit_compare::experiment::example::dir_name;
use netsplit_core::report::table::{Row, Table};

use super::aggregate::Aggregate;
use super::tour::STOPS;

use super::{Scope, SweepError};
use crate::judge::Signature;
use crate::planted_bugs::bugs::{BUGS, Bug};
use crate::registry::Registry;
use crate::report::Frequency;
use crate::shrink::{ShrinkResult, Size};

/// The gallery's directory, relative to the comparison page.
pub const GALLERY_DIR: &str = "gallery";

/// Identifies a run that has an anomaly, and records how often similar runs have it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Counterexample {
    /// The signature of the anomaly.
    pub signature: Signature,
    /// The scenario of the run. Its system has any parameters, and the stricter model that shows an allowed anomaly.
    pub cell: Cell,
    /// The run's seed.
    pub seed: u64,
    /// How often the anomaly occurs among runs that differ only in their seed.
    pub frequency: Frequency<'static>,
}

/// Collects one counterexample per system and anomaly from the first finding of each aggregate.
///
/// Aggregates without a claim are skipped, because an anomaly under faults that the system does not tolerate says
/// little about the system.
pub fn from_aggregates(aggregates: &[Aggregate], seed_count: u64) -> Vec<Counterexample> {
    let mut counterexamples: Vec<Counterexample> = Vec::new();
    for aggregate in aggregates.iter().filter(|aggregate| aggregate.claim.is_some()) {
        let Some((workload, seed, signature)) = &aggregate.first else { continue };
        let has_same_anomaly = |existing: &Counterexample| {
            existing.signature.system == signature.system && existing.signature.anomaly == signature.anomaly
        };
        if !counterexamples.iter().any(has_same_anomaly) {
            counterexamples.push(Counterexample {
                signature: signature.clone(),
                cell: Cell::new(&signature.system, workload, &aggregate.nemesis),
                seed: *seed,
                frequency: Frequency { alike: aggregate.alike, runs: seed_count, command: None },
            });
        }
    }
    counterexamples
}

/// Returns the buggy variants of the systems in `scope` that have no counterexample yet. These bugs need workloads that
/// the comparison does not run.
pub fn uncovered_bugs(scope: &Scope, counterexamples: &[Counterexample]) -> Vec<Bug> {
    let has_counterexample = |bug: &Bug| {
        counterexamples
            .iter()
            .any(|existing| existing.signature.system == bug.system && bug.is_detected_by(&existing.signature))
    };
    BUGS.iter().filter(|bug| scope.includes(bug.system) && !has_counterexample(bug)).copied().collect()
}

/// Returns the counterexample for a buggy variant, given the signatures of each of its runs in seed order. Returns
/// `None` if no run exposed the bug.
pub fn from_bug_runs(bug: &Bug, runs: &[Vec<Signature>]) -> Option<Counterexample> {
    let signature = runs.iter().find_map(|run| bug.find_detection(run))?;
    from_runs(&bug.cells()[0], signature, runs)
}

/// Returns the first of the runs of `cell` that has `signature`.
pub(super) fn from_runs(cell: &Cell, signature: Signature, runs: &[Vec<Signature>]) -> Option<Counterexample> {
    let seed = runs.iter().position(|run| run.contains(&signature))? as u64;
    let matching_runs = runs.iter().filter(|run| run.contains(&signature)).count() as u64;
    Some(Counterexample {
        cell: cell.clone(),
        seed,
        frequency: Frequency { alike: matching_runs, runs: runs.len() as u64, command: None },
        signature,
    })
}

impl Counterexample {
    /// Returns the name of the counterexample's gallery directory.
    pub fn dir_name(&self) -> String {
        dir_name(&self.signature.system, &self.signature.anomaly)
    }

    /// Returns the command that repeats the batch of runs in which the counterexample was found.
    pub(crate) fn command_from(&self, first_seed: u64, scope: &Scope) -> String {
        scope
            .run_params(&self.cell, 0)
            .rerun_command_for_seeds(&format!("{first_seed}..{}", first_seed + self.frequency.runs))
    }

    /// Shrinks the counterexample's run, trying at most `max_candidates` candidate plans.
    pub fn shrink(
        &self,
        scope: &Scope,
        max_candidates: usize,
        should_stop: &(dyn Fn() -> bool + Sync),
    ) -> Result<ShrinkResult, SweepError> {
        let trial = scope.run_params(&self.cell, self.seed).run(&scope.registry)?;
        Ok(counterexamples::shrink_bounded(trial, &self.signature, max_candidates, should_stop)?)
    }
}

const COLUMNS: [&str; 12] = [
    "exhibit",
    "system",
    "checker",
    "anomaly",
    "workload",
    "nemesis",
    "seed",
    "alike",
    "runs",
    "faults",
    "operations",
    "nodes",
];

/// Returns the machine-readable table of the gallery.
pub fn data_table(counterexamples: &[(Counterexample, Size)]) -> Table {
    let mut table = Table::new(&COLUMNS);
    for (counterexample, size) in counterexamples {
        let Counterexample { signature, cell: Cell { workload, nemesis, .. }, seed, frequency } = counterexample;
        let numeric_cells =
            [*seed, frequency.alike, frequency.runs, size.faults as u64, size.operations as u64, size.nodes as u64];
        let text_cells =
            [&counterexample.dir_name(), &signature.system, &signature.checker, &signature.anomaly, workload, nemesis];
        table
            .rows
            .push(text_cells.into_iter().cloned().chain(numeric_cells.map(|number| number.to_string())).collect());
    }
    table
}

/// Returns `true` if the row's system claims any guarantee under the row's nemesis. The row is untrusted, and unknown
/// names yield `true`.
fn has_guarantee(row: &Row<'_>, registry: &Registry) -> bool {
    let (Ok(system), Ok(nemeses)) =
        (registry.system(row.text("system")), registry.parse_nemesis_list(row.text("nemesis")))
    else {
        return true;
    };
    let families: Vec<&str> = nemeses.iter().flat_map(|nemesis| nemesis.families).copied().collect();
    system.claim_under(&families).is_some()
}

/// Formats the machine-readable gallery table as a Markdown page.
pub fn render_markdown(gallery_table: &Table, registry: &Registry) -> String {
    let mut table = Table::new(&["Anomaly", "System", "Workload, checker", "Faults", "Shrunk to", "Frequency"]);
    for row in gallery_table.rows() {
        let cell_text = |column| row.text(column);
        let format_count =
            |column, noun| format!("{} {noun}{}", cell_text(column), if cell_text(column) == "1" { "" } else { "s" });
        table.rows.push(vec![
            format!(
                "[{}]({}/report.md)",
                crate::report::escaped_for_markdown(cell_text("anomaly")),
                cell_text("exhibit")
            ),
            cell_text("system").to_owned(),
            format!("{}, {}", cell_text("workload"), cell_text("checker")),
            format!("{}{}", cell_text("nemesis"), if has_guarantee(&row, registry) { "" } else { " (not tolerated)" }),
            [format_count("faults", "fault"), format_count("operations", "operation"), format_count("nodes", "node")]
                .join(", "),
            format!("{} of {} runs", cell_text("alike"), cell_text("runs")),
        ]);
    }
    table.rows.sort_by_key(|row| (row[1].clone(), row[0].clone()));

    let mut tour = Vec::new();
    for stop in &STOPS {
        let name = dir_name(stop.system, stop.anomaly);
        if gallery_table.rows().any(|row| row.text("exhibit") == name) {
            tour.push(format!("{}. `{}`: [{}]({name}/report.md)\n", tour.len() + 1, stop.system, stop.lesson));
        }
    }
    format!(
        "# Gallery of anomalies\n\nEach report explains one small run of netsplit.\n\n{}\n## All examples\n\n\
         The gallery has one shrunk example of each anomaly that each system showed. Follow a link to \
         read the report, or repeat the run with `netsplit replay results/gallery/NAME/capsule.json`. Frequency is the number \
         of seeds that showed the anomaly before shrinking. The [table of buggy variants](../zoo.md) lists more bugs that \
         produce the same anomalies.\n\n{}",
        tour.concat(),
        table.markdown()
    )
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use netsplit_campaign::specification::cell;

    use super::*;

    #[test]
    fn comparing_one_system_includes_only_its_own_buggy_variants() {
        let registry = Registry::builtin();
        let scope_for = |systems| Scope {
            registry: registry.clone(),
            systems,
            nemeses: vec!["none".into()],
            seeds: 1,
            size: cell::RunSize { rate: 1, ..cell::RunSize::with_length(Duration::from_secs(1)) },
            cluster: None,
        };
        let redis = registry.system("redis").expect("it is registered");
        let bugs = uncovered_bugs(&scope_for(vec![redis]), &[]);
        let names: Vec<&str> = bugs.iter().map(|bug| bug.system).collect();
        assert!(names.contains(&"redis-cas-race") && bugs.iter().all(|bug| bug.twin == "redis"), "{names:?}");
        assert!(!names.contains(&"redis-stale-cache"), "this listed system was not selected: {names:?}");
        assert_eq!(uncovered_bugs(&scope_for(registry.systems().to_vec()), &[]).len(), BUGS.len());
    }

    #[test]
    fn marks_counterexamples_whose_faults_are_not_tolerated() {
        let mut gallery = Table::new(&COLUMNS);
        for (system, nemesis) in [("redis", "amnesia"), ("redis-everysec", "power-loss"), ("redis", "unknown")] {
            let row = ["x", system, "set-full", "lost", "set", nemesis, "0", "1", "2", "1", "1", "3"];
            gallery.rows.push(row.map(str::to_owned).to_vec());
        }
        let page = render_markdown(&gallery, &Registry::builtin());
        assert!(page.contains("| redis | set, set-full | amnesia (not tolerated) |"), "{page}");
        assert_eq!(page.matches(" (not tolerated) |").count(), 1, "{page}");
    }
}
