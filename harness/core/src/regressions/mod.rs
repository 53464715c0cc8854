//! Kept capsules: runs that once showed a bug, which must never show again. They are replayed before anything else.
//!
//! | part | what it is |
//! |---|---|
//! | `bug` | what is kept for: the anomaly, the state in which it appeared, the commit |
//! | `shifts` | the plans around the kept one |
//! | `replay` | all of them, run on all cores, and what that comes to |
//!
//! What is kept is a property and not bytes. A service changes every week, and with one more header its run of the kept plan is
//! another one. So that plan is run with a few dozen small shifts of its times, latencies and order, and held to one question:
//! does the bug show in any of them?

mod bug;
mod replay;
mod shifts;

use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

pub use crate::capsule::{Bug, Needed};
pub use bug::Witness;
use bug::beside;
pub use replay::{Replayed, replayed};
pub use shifts::shifted;

use super::commits;
use crate::capsule::{BadCapsule, Capsule};
use crate::judge::signature::Signature;
use crate::pipeline::Trial;
use crate::registry::Registry;

/// The folder of the kept capsules of a project.
pub const FOLDER: &str = "netsplit-regressions";

/// What became of a kept capsule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kept {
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

impl Kept {
    /// How a line on such a capsule begins.
    pub fn word(self) -> &'static str {
        match self {
            Kept::Same => "passed",
            Kept::Differs => "note",
            Kept::Unreached => "warning",
            Kept::Broken => "failed",
            Kept::Stale => "error",
            Kept::Skipped => "skipped",
        }
    }
}

/// A kept capsule, and what became of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Regression {
    /// The name of its file.
    pub file: String,
    /// What became of it.
    pub kept: Kept,
    /// Why it is not the same, and what to do.
    pub why: String,
}

/// The capsules in a folder, by name; none if there is no such folder.
pub fn capsules(folder: &Path) -> io::Result<Vec<PathBuf>> {
    if !folder.exists() {
        return Ok(Vec::new());
    }
    let mut files = std::fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    files.retain(|file| file.extension().is_some_and(|extension| extension == "json"));
    files.sort();
    Ok(files)
}

/// Replays a kept capsule with its shifts, `jobs` at a time; `alive` is called after every run.
pub fn replay(file: &Path, registry: &Registry, jobs: usize, alive: &(dyn Fn() + Sync)) -> Regression {
    replay_for(file, None, registry, jobs, alive)
}

/// The same of a capsule that shows `signature`, or of one that says itself what it is kept for.
pub fn replay_for(
    file: &Path,
    signature: Option<Signature>,
    registry: &Registry,
    jobs: usize,
    alive: &(dyn Fn() + Sync),
) -> Regression {
    let (kept, why) = match Capsule::read(file, registry) {
        Ok((mut capsule, case)) => {
            if signature.is_some() {
                capsule.bug = Some(Bug { signature, ..Bug::default() });
            }
            match replayed(&capsule, &case, jobs, alive) {
                Ok(replayed) => (replayed.kept, replayed.why(file)),
                Err(error) => (Kept::Stale, error.to_string()),
            }
        }
        Err(error @ BadCapsule::Format { .. }) => (
            Kept::Stale,
            format!("{error}; then shrink the new run and save it over this file with `netsplit replay --keep`"),
        ),
        Err(error) => {
            (Kept::Stale, format!("{error}; delete the file, or record it again with this version of netsplit"))
        }
    };
    Regression { file: name(file), kept, why }
}

/// The name of a capsule's file, whatever folder it is in.
pub fn name(file: &Path) -> String {
    file.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default()
}

/// Keeps `trial`, a run of the plan of `capsule` or of a shift of it, in `file`, whose folder is made if it is not there. The bug that it is kept for
/// is the one that it shows. If it shows none, because that is mended, it is what the files beside the capsule at `from` say.
pub fn keep(file: &Path, from: &Path, capsule: Capsule, trial: &Trial) -> io::Result<Capsule> {
    let mut known = capsule.bug.clone().and_then(Bug::witness).or_else(|| beside(from, &capsule));
    if let (Some(witness), true) = (&mut known, trial.case.plan != capsule.plan) {
        // In a shift other nodes are asked.
        witness.operations.clear();
    }
    let wanted = known.as_ref().map(|witness| &witness.signature);
    let witness = Witness::in_run(trial, wanted).or(known);
    std::fs::create_dir_all(folder_of(file))?;
    write(file, trial, witness, capsule.redis_version)
}

fn write(file: &Path, trial: &Trial, witness: Option<Witness>, redis_version: Option<String>) -> io::Result<Capsule> {
    let bug = Some(Bug::of(trial, witness, commits::of(folder_of(file))));
    let capsule = Capsule { bug, ..Capsule::of(&trial.case, &trial.results, redis_version) };
    crate::capsule::write_capsule(file, &capsule)?;
    Ok(capsule)
}

/// The folder of a file, which a plain name does not say.
fn folder_of(file: &Path) -> &Path {
    file.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Keeps the run of a capsule as it is now, if it is another one and its bug shows in none; what was written is returned,
/// `None` if there was nothing to renew. All others are left as they are: a person has to look.
pub fn renew(file: &Path, registry: &Registry, jobs: usize) -> io::Result<Option<Capsule>> {
    let Ok((capsule, case)) = Capsule::read(file, registry) else { return Ok(None) };
    let Ok(replayed) = replayed(&capsule, &case, jobs, &|| ()) else { return Ok(None) };
    if !matches!(replayed.kept, Kept::Differs | Kept::Unreached) {
        return Ok(None);
    }
    let witness = capsule.bug.and_then(Bug::witness);
    write(file, &replayed.own, witness, capsule.redis_version).map(Some)
}
