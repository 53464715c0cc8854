//! Regression tests: saved capsules of runs that once exposed a bug. A campaign replays them before its other runs.
//!
//! | Module | Purpose |
//! |---|---|
//! | `bug` | Records the anomaly, its trigger conditions and the commit. |
//! | `load` | Reads a test, and updates it to the project's current config. |
//! | `control` | Verifies that the system works without faults. |
//! | `variations` | Generates variations of the saved plan. |
//! | `replay` | Runs the plan and its variations in parallel and computes the result. |
//!
//! A regression test checks a property, not an exact trace. Services change often, and even one extra header changes
//! the trace of the saved plan. The plan is therefore run in a few dozen variations, with small changes to timing,
//! latency and order. The test fails if any variation reproduces the bug.

mod bug;
mod control;
pub mod load;
mod replay;
mod variations;

use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::commits;
pub use crate::capsule::{Bug, RequiredOperation};
use crate::capsule::{Capsule, read_system_and_workload};
use crate::judge::signature::Signature;
use crate::output_dir::parent_dir;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::registry::Registry;
use bug::read_from_run_dir;
pub use bug::{BugTrigger, RuleStatus, recorded_signature};
pub use load::{LoadError, load};
pub use replay::{ReplayResult, VariationSearch, replay_with_variations, search_variations};
pub use variations::plan_variation;

/// The part of a deployment that connects a regression test to the project as it is now.
pub trait Project {
    /// Applies the faults and operations of `capsule`, which is stored in `file`, to the current config of its project.
    /// Returns `None` if there is no config file.
    fn update_test(&self, _file: &Path, _capsule: &Capsule, _registry: &Registry) -> Result<Option<Case>, LoadError> {
        Ok(None)
    }

    /// Returns what the rule behind `signature` could see in `trial`.
    fn rule_status(&self, _trial: &Trial, _signature: &Signature) -> RuleStatus {
        RuleStatus::default()
    }
}

/// The default directory for a project's regression tests.
pub const DEFAULT_DIR: &str = "netsplit-regressions";

/// The result of replaying a regression test.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RegressionStatus {
    /// The trace is unchanged, and no variation reproduces the bug.
    Same,
    /// The trace has changed, but no run reproduces the bug. Reported as a note.
    Differs,
    /// The test could not exercise its scenario, so it is inconclusive.
    Unreached,
    /// The bug was reproduced.
    Broken,
    /// The capsule cannot run with this version of netsplit or on this system.
    Stale,
    /// The test was skipped, because its system is not part of this campaign and cannot run here.
    Skipped,
}

impl RegressionStatus {
    /// Returns the exit code of a command whose only test has this status.
    pub fn exit_code(self) -> u8 {
        match self {
            RegressionStatus::Same | RegressionStatus::Differs => 0,
            RegressionStatus::Broken => 1,
            RegressionStatus::Unreached | RegressionStatus::Skipped => 2,
            RegressionStatus::Stale => 70,
        }
    }

    /// Returns the label that starts the output line for a test with this status.
    pub fn label(self) -> &'static str {
        match self {
            RegressionStatus::Same => "passed",
            RegressionStatus::Differs => "note",
            RegressionStatus::Unreached => "unclear",
            RegressionStatus::Broken => "failed",
            RegressionStatus::Stale => "error",
            RegressionStatus::Skipped => "skipped",
        }
    }
}

/// The result of one regression test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Regression {
    /// The file name of the capsule.
    pub file: String,
    /// The status of the test.
    pub kept: RegressionStatus,
    /// An explanation of the status and the suggested action. Empty if the trace is unchanged and the test passed.
    pub why: String,
    /// The failures that the scenario shows although the test's own bug does not reproduce.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_failures: Vec<Signature>,
}

impl Regression {
    /// Returns a result without other failures.
    pub fn new(file: String, kept: RegressionStatus, why: String) -> Regression {
        Regression { file, kept, why, other_failures: Vec::new() }
    }

    /// Makes a passed test inconclusive if its scenario shows a failure that is not `is_tracked` elsewhere.
    #[must_use]
    pub fn reject_untracked_failures(self, is_tracked: impl Fn(&Signature) -> bool) -> Regression {
        let Some(failure) = self.other_failures.iter().find(|signature| !is_tracked(signature)) else {
            return Regression::new(self.file, self.kept, self.why);
        };
        let why = format!(
            "the bug did not reproduce, but the scenario shows {failure}; fix that, or list it as a known issue"
        );
        Regression::new(self.file, RegressionStatus::Unreached, why)
    }
}

/// Lists the JSON files in a directory, and all other capsules and damaged JSON files in it or below it, sorted by path.
/// Returns an empty list if the directory does not exist.
pub fn list_capsules(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    let mut directories = Vec::from_iter(dir.exists().then(|| dir.to_owned()));
    while let Some(directory) = directories.pop() {
        for entry in std::fs::read_dir(&directory)? {
            let entry = entry?;
            let path = entry.path();
            let is_json = path.extension().is_some_and(|extension| extension == "json");
            // An editor's backup of a test is not a test.
            let is_backup =
                !is_json && (path.extension().is_some() || entry.file_name().as_encoded_bytes().ends_with(b"~"));
            if entry.file_type()?.is_dir() {
                directories.push(path);
            } else if is_json && (directory == dir || is_damaged(&path))
                || !is_backup && read_system_and_workload(&path).is_some()
            {
                files.push(path);
            }
        }
    }
    files.sort();
    Ok(files)
}

/// Returns whether a file is not valid JSON. It may be a truncated test, which must not disappear silently.
fn is_damaged(path: &Path) -> bool {
    crate::untrusted::read_json::<serde::de::IgnoredAny>(path).is_err()
}

/// Replays a regression test and its variations, with up to `jobs` runs in parallel. Calls `heartbeat` after every run.
pub fn replay(file: &Path, registry: &Registry, jobs: usize, heartbeat: &(dyn Fn() + Sync)) -> Regression {
    replay_for_signature(file, None, registry, jobs, heartbeat)
}

/// Like [`replay`], but looks for the bug `signature` if one is given, instead of the bug recorded in the capsule.
pub fn replay_for_signature(
    file: &Path,
    signature: Option<Signature>,
    registry: &Registry,
    jobs: usize,
    heartbeat: &(dyn Fn() + Sync),
) -> Regression {
    let mut other_failures = Vec::new();
    let (status, explanation) = match load(file, registry) {
        Ok((mut capsule, case)) => {
            heartbeat();
            if let Some(signature) = signature {
                // The migration of a capsule can add a parameter to the name of its system.
                let signature = Signature { system: capsule.plan.system.clone(), ..signature };
                let trigger = read_from_run_dir(file, &capsule).filter(|trigger| trigger.signature == signature);
                let operations = trigger.map_or_default(|trigger| trigger.operations);
                let effects = bug::read_results(file, &capsule).map_or_default(|results| results.effects);
                let faults = effects.iter().filter(|effect| effect.is_effective()).map(|effect| effect.step).collect();
                capsule.bug = Some(Bug { signature: Some(signature), operations, faults, commit: None });
            }
            match replay_with_variations(&capsule, &case, jobs, heartbeat) {
                Ok(result) => {
                    if matches!(result.kept, RegressionStatus::Same | RegressionStatus::Differs) {
                        other_failures = result.own.signatures();
                    }
                    (result.kept, result.explain(file))
                }
                Err(error) => (RegressionStatus::Stale, error.to_string()),
            }
        }
        Err(error) => (error.status(), error.to_string()),
    };
    Regression { file: file_name(file), kept: status, why: explanation, other_failures }
}

/// Returns the file name of a capsule without its directory.
pub fn file_name(file: &Path) -> String {
    file.file_name().map_or_default(|name| name.to_string_lossy().into_owned())
}

/// Saves `trial` as a regression test in `file`, creating the directory if needed. `trial` is a run of the plan in
/// `capsule` or of a variation of that plan.
///
/// The test guards against the bug that `trial` reproduces. If the bug has already been fixed, it is taken from
/// `capsule` or from the run's files next to `source_path`.
pub fn save(file: &Path, source_path: &Path, capsule: &Capsule, trial: &Trial) -> io::Result<Capsule> {
    let mut recorded_trigger =
        capsule.bug.clone().and_then(Bug::into_trigger).or_else(|| read_from_run_dir(source_path, capsule));
    if let Some(trigger) = &mut recorded_trigger
        && !trial.case.destinations().eq(capsule.plan.destinations())
    {
        // A variation may send its requests to different nodes, so the recorded operations do not apply.
        trigger.operations.clear();
    }
    let expected_signature = recorded_trigger.as_ref().map(|trigger| &trigger.signature);
    let trigger = BugTrigger::from_trial(trial, expected_signature).or(recorded_trigger);
    std::fs::create_dir_all(parent_dir(file))?;
    write_test(file, trial, trigger)
}

fn write_test(file: &Path, trial: &Trial, trigger: Option<BugTrigger>) -> io::Result<Capsule> {
    let bug = Some(Bug::from_trial(trial, trigger, commits::current_commit(parent_dir(file))));
    let capsule = Capsule { bug, ..Capsule::new(&trial.case, &trial.results) };
    crate::capsule::write_capsule(file, &capsule)?;
    Ok(capsule)
}

/// Re-records a regression test if its trace has changed and no run reproduces its bug. Returns the new capsule.
///
/// In every other case, leaves the file unchanged and returns `None`. Failing and inconclusive tests need manual review.
pub fn rerecord(file: &Path, registry: &Registry, jobs: usize) -> io::Result<Option<Capsule>> {
    let Ok((capsule, case)) = load(file, registry) else { return Ok(None) };
    let Ok(result) = replay_with_variations(&capsule, &case, jobs, &|| ()) else { return Ok(None) };
    if result.kept != RegressionStatus::Differs {
        return Ok(None);
    }
    let trigger = capsule.bug.and_then(Bug::into_trigger);
    write_test(file, &result.own, trigger).map(Some)
}
