//! Regenerates a missing report by replaying the run. `netsplit run` omits the reports of valid runs in large batches.

use std::path::Path;
use std::sync::{Mutex, PoisonError};

use netsplit_core::capsule::Capsule;
use netsplit_core::pipeline::{Contents, Trial};
use netsplit_core::registry::Registry;
use netsplit_programs::ProgramRegistry;

use super::runs::REPORT_FILE;

/// Serializes replays, so that opening many reports at once does not starve other runs on this machine.
static REPLAY_LOCK: Mutex<()> = Mutex::new(());

/// Returns `true` if the directory has a capsule but no report.
pub(super) fn has_missing_report(dir: &Path) -> bool {
    dir.join("capsule.json").is_file() && !dir.join(REPORT_FILE).exists()
}

/// Replays the run and returns its HTML report, or an error message for the user.
pub(super) async fn regenerate_report(dir: &Path) -> Result<Vec<u8>, String> {
    let (sender, receiver) = tokio::sync::oneshot::channel();
    let dir = dir.to_owned();
    // A run creates its own tokio runtime, and runtimes cannot be nested, so the replay needs a separate thread.
    std::thread::spawn(move || {
        let _guard = REPLAY_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
        sender.send(replay_and_render(&dir).map_err(|error| {
            format!(
                "{}: {error}. Try `replay` with the program that recorded this run.",
                dir.join("capsule.json").display()
            )
        }))
    });
    receiver.await.unwrap_or_else(|_| Err("cannot generate the report: the replay did not finish".to_owned()))
}

fn replay_and_render(dir: &Path) -> Result<Vec<u8>, Box<dyn std::error::Error>> {
    let (capsule, case) = Capsule::read(&dir.join("capsule.json"), &Registry::builtin().with_programs())?;
    let trial = Trial::run(case)?;
    if trial.results.digest != capsule.digest {
        return Err("the replay differs from the recorded run".into());
    }

    let files = trial.files(dir, Contents::Reports)?;
    let (_, page) = files.into_iter().find(|(name, _)| *name == REPORT_FILE).ok_or("the replay produced no report")?;
    Ok(page)
}
