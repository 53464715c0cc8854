//! The list of buggy variants. Each variant is a system with one deliberate bug, paired with its correct
//! implementation. The list is derived from the records in `netsplit-systems`.

use std::time::Duration;

use netsplit_campaign::SweepError;
use netsplit_campaign::specification::cell::{Cell, RunParams, RunSize};
use netsplit_systems::catalog::FLAWS;
use netsplit_systems::system::bugs::Trigger;

use crate::judge::Signature;
use crate::registry::{Registry, UnknownNameError};

/// The length of a run's main phase. Shorter runs miss bugs that need several faults.
const RUN_LENGTH: Duration = Duration::from_secs(15);

/// A deliberate bug, the conditions that trigger it and the anomalies that it causes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bug {
    /// The name of the buggy variant.
    pub system: &'static str,
    /// The name of the correct implementation.
    pub twin: &'static str,
    /// The name of the workload that triggers the bug.
    pub workload: &'static str,
    /// The nemeses that trigger the bug, or `none` if no fault is needed.
    pub nemesis: &'static str,
    /// The anomalies that the bug causes. Any one of them counts as a detection.
    pub anomalies: &'static [&'static str],
    /// The number of nodes, if the default number hides the bug.
    pub nodes: Option<usize>,
}

impl Bug {
    /// Checks that `registry` contains the bug's systems, workload and nemeses.
    pub fn check_registered(&self, registry: &Registry) -> Result<(), UnknownNameError> {
        registry.system(self.system)?;
        registry.system(self.twin)?;
        registry.workload(self.workload)?;
        registry.parse_nemesis_list(self.nemesis)?;
        Ok(())
    }

    /// Returns `true` if `signature` has one of the bug's expected anomalies.
    pub fn is_detected_by(&self, signature: &Signature) -> bool {
        self.anomalies.contains(&signature.anomaly.as_str())
    }

    /// Returns `true` if the correct implementation claims to tolerate the bug's nemeses.
    pub fn has_claimed_faults(&self, registry: &Registry) -> Result<bool, UnknownNameError> {
        let nemeses = registry.parse_nemesis_list(self.nemesis)?;
        let families: Vec<&str> = nemeses.iter().flat_map(|nemesis| nemesis.families).copied().collect();
        Ok(registry.system(self.twin)?.claim_under(&families).is_some())
    }

    /// Returns the cell of the buggy variant and the cell of the correct implementation.
    pub fn cells(&self) -> [Cell; 2] {
        let parameters = self.nodes.map_or_default(|count| format!(":nodes={count}"));
        [self.system, self.twin].map(|system| Cell::new(&format!("{system}{parameters}"), self.workload, self.nemesis))
    }

    /// Returns the first signature that counts as a detection of this bug.
    pub fn find_detection(&self, signatures: &[Signature]) -> Option<Signature> {
        signatures.iter().find(|signature| self.is_detected_by(signature)).cloned()
    }

    /// Runs seeds 0 through `last_seed`, and returns the first seed that detects the bug along with its signature.
    pub fn first_detection(&self, last_seed: u64, registry: &Registry) -> Result<Option<(u64, Signature)>, SweepError> {
        let [buggy_cell, _] = self.cells();
        for seed in 0..=last_seed {
            if let Some(signature) = self.find_detection(&run_params(&buggy_cell, seed).run(registry)?.signatures()) {
                return Ok(Some((seed, signature)));
            }
        }
        Ok(None)
    }
}

/// Returns the parameters of a run that looks for a bug.
pub fn run_params(cell: &Cell, seed: u64) -> RunParams {
    RunParams { cell: cell.clone(), size: RunSize::with_length(RUN_LENGTH), seed, cluster: None }
}

/// All deliberate bugs, with one entry for each trigger of a variant.
pub const BUGS: &[Bug] = &{
    let mut bugs = [nth_bug(0).expect("the catalog has a variant"); count_bugs()];
    let mut index = 1;
    while let Some(bug) = nth_bug(index) {
        bugs[index] = bug;
        index += 1;
    }
    bugs
};

const fn count_bugs() -> usize {
    let mut count = 0;
    while nth_bug(count).is_some() {
        count += 1;
    }
    count
}

const fn nth_bug(mut index: usize) -> Option<Bug> {
    let mut flaws = FLAWS;
    while let [flaw, rest @ ..] = flaws {
        if index < flaw.triggers.len() {
            let Trigger { workload, nemesis, anomalies, nodes, .. } = flaw.triggers[index];
            let (system, twin) = (flaw.variant.name, flaw.correct_system);
            return Some(Bug { system, twin, workload, nemesis, anomalies, nodes });
        }
        index -= flaw.triggers.len();
        flaws = rest;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_buggy_variant_is_listed() {
        let registry = Registry::builtin();
        for system in registry
            .systems()
            .iter()
            .chain(registry.buggy_variants())
            .filter(|system| system.claims.iter().any(|claim| claim.weakened))
        {
            let has_row = BUGS.iter().any(|bug| bug.system == system.name);
            assert!(has_row, "the buggy variant {} has no entry in BUGS", system.name);
        }
    }

    #[test]
    fn variant_and_correct_system_are_registered_and_support_the_workload() {
        let registry = Registry::builtin();
        for bug in BUGS.iter().filter(|bug| registry.system(bug.system).is_ok()) {
            let workload = registry.workload(bug.workload).unwrap_or_else(|error| panic!("{}: {error}", bug.system));
            for name in [bug.system, bug.twin] {
                let system = registry.system(name).unwrap_or_else(|error| panic!("{}: {error}", bug.system));
                assert_eq!(registry.check_supported(workload, system), Ok(()), "{name}");
            }
        }
    }

    #[test]
    fn every_buggy_variant_has_a_deliberate_bug_in_the_catalog() {
        for name in BUGS.iter().map(|bug| bug.system) {
            assert!(
                netsplit_runtime::catalog::DeliberateBug::for_system(name).is_some(),
                "{name} has no `Flaw` in the catalog"
            );
        }
    }
}
