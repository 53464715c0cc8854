//! The report of a run that kept none: `netsplit run` leaves those of many valid runs out, and a run can be had again.

use std::path::Path;
use std::sync::{Mutex, PoisonError};

use super::runs::REPORT;
use crate::capsule::Capsule;
use crate::pipeline::Trial;
use crate::registry::Registry;

/// One at a time: whoever opens many pages at once waits, and other runs of this machine go on.
static REPLAY_LOCK: Mutex<()> = Mutex::new(());

/// Whether a folder holds a run whose report can be made.
pub(super) fn has_missing_report(dir: &Path) -> bool {
    dir.join("capsule.json").is_file() && !dir.join(REPORT).exists()
}

/// The page; an `Err` says why there is none.
pub(super) async fn report(dir: &Path) -> Result<Vec<u8>, String> {
    let (sender, receiver) = tokio::sync::oneshot::channel();
    let dir = dir.to_owned();
    // A run has a runtime of its own, which can't begin within another.
    std::thread::spawn(move || {
        let _guard = REPLAY_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
        sender.send(replay_and_render(&dir))
    });
    receiver.await.unwrap_or_else(|_| Err("cannot generate the report: the replay did not finish".to_owned()))
}

fn replay_and_render(dir: &Path) -> Result<Vec<u8>, String> {
    let capsule = dir.join("capsule.json");
    let replay_error = |error: &dyn std::fmt::Display| {
        format!("{}: {error}. Try `replay` with the program that recorded this run.", capsule.display())
    };
    let (stored, case) = Capsule::read(&capsule, &Registry::builtin()).map_err(|error| replay_error(&error))?;
    let trial = Trial::run(case).map_err(|error| replay_error(&error))?;
    if trial.results.digest != stored.digest {
        return Err(replay_error(&"the replay differs from the recorded run"));
    }
    let files = trial.files(dir, stored.redis_version.as_deref(), None).map_err(|error| replay_error(&error))?;
    files
        .into_iter()
        .find(|(name, _)| *name == REPORT)
        .map(|(_, page)| page)
        .ok_or_else(|| replay_error(&"the replay produced no report"))
}
