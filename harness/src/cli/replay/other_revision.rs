//! Reports the replay of a capsule that another revision of the simulator recorded.
//!
//! Such a replay may differ from its capsule, so a difference is not an error. Other timing can also hide the recorded
//! failure, which the variations of a regression test often bring back.

use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use netsplit_core::capsule::{Bug, Capsule};
use netsplit_core::pipeline::Trial;
use netsplit_core::registry::Registry;
use netsplit_core::regressions::{recorded_signature, search_variations};
use netsplit_core::rerun_command::{Launcher, path_argument};
use netsplit_core::text::format_count;

use super::failure::FailureStatus;
use super::{load_scenario, matches_capsule, print_result};
use crate::cli::output::{self, print_important, print_info};
use crate::cli::shrink_progress::with_progress;
use crate::cli::{Result, cpu_count};

const SEARCH_TEXT: &str = "looking for the recorded failure in variations of the run";

/// Prints the result of `trial`, which replays the capsule at `path`, and returns the exit code of its verdict.
pub(super) fn report(path: &Path, capsule: &Capsule, trial: &Trial, registry: &Registry) -> Result<u8> {
    let is_same = matches_capsule(trial, capsule);
    let mut document = print_result(path, capsule, trial, is_same);
    print_info(describe_revision(is_same));

    let status = FailureStatus::new(path, capsule, trial);
    document["failure"] = status.as_str().into();
    match status {
        FailureStatus::Same(_) | FailureStatus::NoFailure if is_same => {}
        FailureStatus::Gone => print_important("The recorded failure does not occur in this run."),
        _ => print_important(&status.describe()),
    }
    if matches!(status, FailureStatus::Gone | FailureStatus::Inconclusive | FailureStatus::Different { .. }) {
        document["variation"] = find_recorded_failure(path, registry)?.into();
    }

    output::emit_json("replay", &document);
    Ok(trial.results.overall.exit_code())
}

/// Returns the line that says that another revision recorded a capsule.
pub(in crate::cli) fn describe_revision(is_same_run: bool) -> &'static str {
    if is_same_run {
        "Another revision of the simulator recorded this capsule. The digest and the verdict are still the same."
    } else {
        "Another revision of the simulator recorded this capsule, and the replay differs."
    }
}

/// Looks for the recorded failure in the variations of the capsule at `path`, and prints the result. Returns the number
/// of the first variation that shows the failure.
fn find_recorded_failure(path: &Path, registry: &Registry) -> Result<Option<u64>> {
    // `--shift` varies this scenario, which has the project's current config.
    let (capsule, case) = match load_scenario(path, registry) {
        Ok(scenario) => scenario,
        Err(error) => {
            print_important(&format!("No variation of the run can be tried: {}", error.message));
            return Ok(None);
        }
    };

    let bug = Bug { signature: recorded_signature(path, &capsule), ..Bug::default() };
    let run_count = AtomicUsize::new(0);
    let search = with_progress(SEARCH_TEXT, |progress| {
        search_variations(&Trial::run(case)?, &bug, cpu_count(), &|| {
            let runs = format_count(run_count.fetch_add(1, Ordering::Relaxed) + 1, "run");
            progress.set_text(format!("{SEARCH_TEXT}: {runs}"));
        })
    })?;
    let Some((number, variation)) = search.reproduction else {
        print_important(&format!("None of {} variations of the run shows the recorded failure.", search.runs - 1));
        return Ok(None);
    };

    // Without its results.json, a capsule does not say which failure it had.
    let result = match &bug.signature {
        Some(signature) => format!("shows the recorded failure, {signature}"),
        None => variation.signatures().first().map_or("fails".to_owned(), |found| format!("fails with {found}")),
    };
    let command = Launcher::current().command(&format!("replay {} --shift {number}", path_argument(path)));
    print_important(&format!("Variation {number} of the run {result}; to see it, run `{command}`"));
    Ok(Some(number))
}
