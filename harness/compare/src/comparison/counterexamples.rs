//! The gallery: for each system and each anomaly of it, one small run that shows it.

use super::aggregate::Aggregate;
use super::{NotRun, Scope};
use crate::judge::signature::Signature;
use crate::planted_bugs::bugs::{BUGS, Bug};
use crate::registry::Registry;
use crate::report::Frequency;
use crate::shrink::{Shrunk, Size};
use netsplit_campaign::cell::Cell;
use netsplit_campaign::counterexamples;
use netsplit_report::table::{Row, Table};

/// The folder of the gallery, beside the page.
pub const FOLDER: &str = "gallery";

/// Its name in version 0.1.0.
#[deprecated(since = "0.2.0", note = "it is `Counterexample` now")]
pub type Exhibit = Counterexample;

/// Where a run was found that shows an anomaly, and how often runs of its kind do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Counterexample {
    /// What it shows.
    pub signature: Signature,
    /// Its workload.
    pub workload: String,
    /// Its nemesis.
    pub nemesis: String,
    /// Its seed.
    pub seed: u64,
    /// How many of the runs that differ in their seeds alone show it.
    pub frequency: Frequency,
}

/// The name of the folder in which an anomaly of a system is shown: the same whatever run was found.
pub fn name(system: &str, anomaly: &str) -> String {
    let plain = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
    format!("{system}-{anomaly}").chars().map(plain).collect()
}

/// A counterexample for each system and anomaly that an aggregate found first although something is claimed there. What a system shows
/// under faults with which it does not promise to live says little of it.
pub fn of(aggregates: &[Aggregate], seeds: u64) -> Vec<Counterexample> {
    let mut counterexamples: Vec<Counterexample> = Vec::new();
    for aggregate in aggregates.iter().filter(|aggregate| aggregate.claim.is_some()) {
        let Some((workload, seed, signature)) = &aggregate.first else { continue };
        let is_same = |known: &Counterexample| {
            known.signature.system == signature.system && known.signature.anomaly == signature.anomaly
        };
        if !counterexamples.iter().any(is_same) {
            counterexamples.push(Counterexample {
                signature: signature.clone(),
                workload: workload.clone(),
                nemesis: aggregate.nemesis.clone(),
                seed: *seed,
                frequency: Frequency { alike: aggregate.alike, runs: seeds },
            });
        }
    }
    counterexamples
}

/// The planted bugs of these systems, and of their kind, that no counterexample shows yet: they need workloads that the comparison
/// does not run.
pub fn planted(scope: &Scope, counterexamples: &[Counterexample]) -> Vec<Bug> {
    let is_shown = |bug: &Bug| {
        counterexamples.iter().any(|known| known.signature.system == bug.system && bug.shows(&known.signature))
    };
    let is_listed = |name| scope.registry.systems().iter().any(|system| system.name == name);
    // one that no list shows is shown beside the right system
    let is_here = |bug: &&Bug| {
        let beside = if is_listed(bug.system) { bug.system } else { bug.twin };
        scope.systems.iter().any(|system| system.name == beside)
    };
    BUGS.iter().filter(is_here).filter(|bug| !is_shown(bug)).copied().collect()
}

/// The counterexample of a planted bug from what its runs show, in the order of their seeds; `None` if none shows it.
pub fn of_bug(bug: &Bug, runs: &[Vec<Signature>]) -> Option<Counterexample> {
    let (seed, signature) = (0..).zip(runs).find_map(|(seed, run)| Some((seed, bug.shows_in(run)?)))?;
    let alike = runs.iter().filter(|run| run.contains(&signature)).count() as u64;
    Some(Counterexample {
        workload: bug.workload.to_owned(),
        nemesis: bug.nemesis.to_owned(),
        seed,
        frequency: Frequency { alike, runs: runs.len() as u64 },
        signature,
    })
}

impl Counterexample {
    /// The name of its folder.
    pub fn name(&self) -> String {
        name(&self.signature.system, &self.signature.anomaly)
    }

    /// The command that makes the runs among which it was found.
    pub fn command(&self, scope: &Scope) -> String {
        let cell = Cell::new(&self.signature.system, &self.workload, &self.nemesis);
        scope.draw(&cell, 0).command_for(&format!("0..{}", self.frequency.runs))
    }

    /// The smallest run that `most` candidates lead to.
    pub fn smallest(&self, scope: &Scope, most: usize, stop: &(dyn Fn() -> bool + Sync)) -> Result<Shrunk, NotRun> {
        let cell = Cell::new(&self.signature.system, &self.workload, &self.nemesis);
        let trial = scope.draw(&cell, self.seed).trial(&scope.registry)?;
        Ok(counterexamples::smallest(trial, &self.signature, most, stop)?)
    }
}

const HEAD: [&str; 12] = [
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

/// The gallery's own table, for other programs.
pub fn programs(counterexamples: &[(Counterexample, Size)]) -> Table {
    let mut table = Table::new(&HEAD);
    for (counterexample, size) in counterexamples {
        let Counterexample { signature, workload, nemesis, seed, frequency } = counterexample;
        let numbers =
            [*seed, frequency.alike, frequency.runs, size.faults as u64, size.operations as u64, size.nodes as u64];
        let words =
            [&counterexample.name(), &signature.system, &signature.checker, &signature.anomaly, workload, nemesis];
        table.rows.push(words.into_iter().cloned().chain(numbers.map(|number| number.to_string())).collect());
    }
    table
}

/// Whether the system of this row promises anything under the faults of its nemesis; an untrusted row is taken at its word.
fn is_promised(row: &Row<'_>, registry: &Registry) -> bool {
    let (Ok(system), Ok(nemeses)) = (registry.system(row.text("system")), registry.nemeses_named(row.text("nemesis")))
    else {
        return true;
    };
    let families: Vec<&str> = nemeses.iter().flat_map(|nemesis| nemesis.families).copied().collect();
    system.claim_under(&families).is_some()
}

/// The same for people, from the table for programs.
pub fn markdown(programs: &Table, registry: &Registry) -> String {
    let mut table = Table::new(&["Anomaly", "System", "Workload, checker", "Faults", "Shrunk to", "Frequency"]);
    for row in programs.rows() {
        let text = |column| row.text(column);
        let counted = |column, one| format!("{} {one}{}", text(column), if text(column) == "1" { "" } else { "s" });
        table.rows.push(vec![
            format!("[{}]({}/report.md)", crate::report::escaped_for_markdown(text("anomaly")), text("exhibit")),
            text("system").to_owned(),
            format!("{}, {}", text("workload"), text("checker")),
            format!("{}{}", text("nemesis"), if is_promised(&row, registry) { "" } else { " (not tolerated)" }),
            [counted("faults", "fault"), counted("operations", "operation"), counted("nodes", "node")].join(", "),
            format!("{} of {} runs", text("alike"), text("runs")),
        ]);
    }
    table.rows.sort();
    format!(
        "# Gallery of anomalies\n\nThe gallery has one shrunk example of each anomaly that each system showed. Follow a link to \
         read the report, or repeat the run with `netsplit replay results/gallery/NAME/capsule.json`. Frequency is the number \
         of seeds that showed the anomaly before shrinking. The [table of buggy variants](../zoo.md) lists more bugs that \
         produce the same anomalies.\n\n{}",
        table.markdown()
    )
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use netsplit_campaign::cell;

    #[test]
    fn a_comparison_of_one_system_shows_the_planted_bugs_of_no_other() {
        let registry = Registry::builtin();
        let scope = |systems| Scope {
            registry: registry.clone(),
            systems,
            nemeses: vec!["none".into()],
            seeds: 1,
            size: cell::RunSize { rate: 1, ..cell::RunSize::of_length(Duration::from_secs(1)) },
            cluster: None,
        };
        let redis = registry.system("redis").expect("it is registered");
        let shown = planted(&scope(vec![redis]), &[]);
        let names: Vec<&str> = shown.iter().map(|bug| bug.system).collect();
        assert!(names.contains(&"redis-cas-race") && shown.iter().all(|bug| bug.twin == "redis"), "{names:?}");
        assert!(!names.contains(&"redis-stale-cache"), "this listed system was not selected: {names:?}");
        assert_eq!(planted(&scope(registry.systems().to_vec()), &[]).len(), BUGS.len());
    }

    #[test]
    fn an_exhibit_beyond_its_system_s_promises_says_so() {
        let mut gallery = Table::new(&HEAD);
        for (system, nemesis) in [("redis", "amnesia"), ("redis-everysec", "power-loss"), ("redis", "unknown")] {
            let row = ["x", system, "set-full", "lost", "set", nemesis, "0", "1", "2", "1", "1", "3"];
            gallery.rows.push(row.map(str::to_owned).to_vec());
        }
        let description = markdown(&gallery, &Registry::builtin());
        assert!(description.contains("| redis | set, set-full | amnesia (not tolerated) |"), "{description}");
        assert_eq!(description.matches(" (not tolerated) |").count(), 1, "{description}");
    }
}
