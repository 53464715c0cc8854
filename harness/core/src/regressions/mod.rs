//! Kept capsules: runs that once showed a bug, which must never show again. They are replayed before anything else.
//!
//! | part | what it is |
//! |---|---|
//! | `bug` | what is kept for: the anomaly, the state in which it appeared, the commit |
//! | `variations` | the plans around the kept one |
//! | `replay` | all of them, run on all cores, and what that comes to |
//!
//! What is kept is a property and not bytes. A service changes every week, and with one more header its run of the kept
//! plan is
//! another one. So that plan is run with a few dozen small shifts of its times, latencies and order, and held to one
//! question:
//! does the bug show in any of them?

mod bug;
mod replay;
mod variations;

use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

pub use crate::capsule::{Bug, RequiredOperation};
pub use bug::BugTrigger;
use bug::read_from_run_dir;
pub use replay::{ReplayResult, replay_with_variations};
pub use variations::plan_variation;

use super::commits;
use crate::capsule::{Capsule, CapsuleError};
#[doc(hidden)]
pub use crate::compat::in_regressions::*;
use crate::judge::signature::Signature;
use crate::pipeline::Trial;
use crate::registry::Registry;

/// The folder of the kept capsules of a project.
pub const DEFAULT_DIR: &str = "netsplit-regressions";

/// What became of a kept capsule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RegressionStatus {
    /// Its run is the same, byte for byte, and its bug shows in no shifted one.
    Same,
    /// Its run is another one, and its bug shows in none: worth a note.
    Differs,
    /// No run comes to the state in which its bug appeared, so that nothing is known of it: worth a warning.
    Unreached,
    /// Its bug shows.
    Broken,
    /// It can't be run by this netsplit or on this system.
    Stale,
    /// It was not run: it is of a service that is not tested here and can't be run here, or there was no time for it. Worth a warning.
    Skipped,
}

impl RegressionStatus {
    /// How a line on such a capsule begins.
    pub fn label(self) -> &'static str {
        match self {
            RegressionStatus::Same => "passed",
            RegressionStatus::Differs => "note",
            RegressionStatus::Unreached => "warning",
            RegressionStatus::Broken => "failed",
            RegressionStatus::Stale => "error",
            RegressionStatus::Skipped => "skipped",
        }
    }
}

/// A kept capsule, and what became of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Regression {
    /// The name of its file.
    pub file: String,
    /// What became of it.
    pub kept: RegressionStatus,
    /// Why it is not the same, and what to do.
    pub why: String,
}

/// The capsules in a folder, by name; none if there is no such folder.
pub fn list_capsules(dir: &Path) -> io::Result<Vec<PathBuf>> {
    if !dir.exists() {
        return Ok(Vec::new());
    }
    let mut files = std::fs::read_dir(dir)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    files.retain(|file| file.extension().is_some_and(|extension| extension == "json"));
    files.sort();
    Ok(files)
}

/// Replays a kept capsule with its shifts, `jobs` at a time; `heartbeat` is called after every run.
pub fn replay(file: &Path, registry: &Registry, jobs: usize, heartbeat: &(dyn Fn() + Sync)) -> Regression {
    replay_for(file, None, registry, jobs, heartbeat)
}

/// The same of a capsule that shows `signature`, or of one that says itself what it is kept for.
pub fn replay_for(
    file: &Path,
    signature: Option<Signature>,
    registry: &Registry,
    jobs: usize,
    heartbeat: &(dyn Fn() + Sync),
) -> Regression {
    let (kept, why) = match Capsule::read(file, registry) {
        Ok((mut capsule, case)) => {
            if signature.is_some() {
                capsule.bug = Some(Bug { signature, ..Bug::default() });
            }
            match replay_with_variations(&capsule, &case, jobs, heartbeat) {
                Ok(result) => (result.kept, result.explain(file)),
                Err(error) => (RegressionStatus::Stale, error.to_string()),
            }
        }
        Err(error @ CapsuleError::Format { .. }) => (
            RegressionStatus::Stale,
            format!("{error}; then shrink the new run and save it over this file with `netsplit replay --keep`"),
        ),
        Err(error) => (
            RegressionStatus::Stale,
            format!("{error}; delete the file, or record it again with this version of netsplit"),
        ),
    };
    Regression { file: file_name(file), kept, why }
}

/// The name of a capsule's file, whatever folder it is in.
pub fn file_name(file: &Path) -> String {
    file.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default()
}

/// Keeps `trial`, a run of the plan of `capsule` or of a shift of it, in `file`, whose folder is made if it is not
/// there. The bug that it is kept for is the one that it shows. If it shows none, because that is mended, it is what
/// the files beside the capsule at `source_path` say.
pub fn save(file: &Path, source_path: &Path, capsule: Capsule, trial: &Trial) -> io::Result<Capsule> {
    let mut recorded_trigger =
        capsule.bug.clone().and_then(Bug::into_trigger).or_else(|| read_from_run_dir(source_path, &capsule));
    if let (Some(trigger), true) = (&mut recorded_trigger, trial.case.plan != capsule.plan) {
        // In a shift other nodes are asked.
        trigger.operations.clear();
    }
    let expected_signature = recorded_trigger.as_ref().map(|trigger| &trigger.signature);
    let trigger = BugTrigger::from_trial(trial, expected_signature).or(recorded_trigger);
    std::fs::create_dir_all(parent_dir(file))?;
    write_test(file, trial, trigger, capsule.redis_version)
}

fn write_test(
    file: &Path,
    trial: &Trial,
    trigger: Option<BugTrigger>,
    redis_version: Option<String>,
) -> io::Result<Capsule> {
    let bug = Some(Bug::from_trial(trial, trigger, commits::current(parent_dir(file))));
    let capsule = Capsule { bug, ..Capsule::new(&trial.case, &trial.results, redis_version) };
    crate::capsule::write_capsule(file, &capsule)?;
    Ok(capsule)
}

/// The folder of a file, which a plain name does not say.
fn parent_dir(file: &Path) -> &Path {
    file.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Keeps the run of a capsule as it is now, if it is another one and its bug shows in none; what was written is returned,
/// `None` if there was nothing to renew. All others are left as they are: a person has to look.
pub fn renew(file: &Path, registry: &Registry, jobs: usize) -> io::Result<Option<Capsule>> {
    let Ok((capsule, case)) = Capsule::read(file, registry) else { return Ok(None) };
    let Ok(result) = replay_with_variations(&capsule, &case, jobs, &|| ()) else { return Ok(None) };
    if !matches!(result.kept, RegressionStatus::Differs | RegressionStatus::Unreached) {
        return Ok(None);
    }
    let trigger = capsule.bug.and_then(Bug::into_trigger);
    write_test(file, &result.own, trigger, capsule.redis_version).map(Some)
}
