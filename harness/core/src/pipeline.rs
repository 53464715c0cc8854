//! The stages of a run, in their order. Every command and every test is made of these steps.
//!
//! ```text
//! Config ─(seed)─▶ Case ─▶ Recording ─▶ Trial ─▶ shrink ─▶ Trial ─▶ Report ─▶ files
//! ```
//!
//! | Step | Function |
//! |---|---|
//! | Plan | [`Case::generate`] |
//! | Simulate and check | [`run`], or [`Trial::run`] and [`Trial::outline`] if a search needs only the verdict |
//! | Shrink | [`shrink`](crate::shrink::shrink) |
//! | Report | [`save`], or [`Trial::write`] for a run that has recorded everything |

use std::io;
use std::path::Path;

use crate::capsule::OutputFiles;
use crate::judge::{Results, Run};
use crate::plan::case::Case;
use crate::report::facts::focus;
pub use crate::run_files::Contents;
use crate::simulate::{self, UnfinishedRun};
pub use crate::trial::Trial;

/// Simulates and checks one run.
///
/// `case` is its plan, which lists every request and every fault before anything runs. [`Case::generate`] derives a plan from
/// a seed, and the [exhaustive search](crate::exhaustive) derives one from each placement of a fault.
pub fn run(case: Case) -> Result<Trial, UnfinishedRun> {
    // Simulate: the nodes run on turmoil, the nemesis injects the faults, and the clients record the history.
    let recording = simulate::run_outline(&case)?;

    // Check: the checkers search the history for violations of the model that the run's contract names.
    let run = Run::new(&case, &recording);
    let verdicts = run.check();

    // Judge: a pass needs evidence that the run could have failed (`judge/decide.rs`). The verdict also covers panics,
    // stuck nodes and faults without effect.
    let results = Results::new(&run, &recording, verdicts);

    // The assessment adds the anomalies that the design allows, the results under other models, and the opinion of
    // porcupine-rs.
    let assessment = run.assess(&results);

    let mut trial = Trial::new(case, recording, results);
    trial.conclusions.assessment = assessment.into();
    Ok(trial)
}

/// Passes the files of a trial from [`run`] to `write`, which stores them in `dir`.
///
/// The report of a failure needs a replay, which records the nodes' states and messages. Save the
/// [`Contents::Evidence`] first, so that it survives if the replay or the report runs out of memory.
pub fn save(
    trial: &mut Trial,
    dir: &Path,
    contents: Contents,
    write: impl FnOnce(&OutputFiles) -> io::Result<()>,
) -> io::Result<()> {
    trial.case.deployment.approve_replays();
    let has_reports = matches!(contents, Contents::Reports | Contents::ReportsWith(_));
    if has_reports && !trial.signatures().is_empty() {
        trial.add_details(focus::of_report(trial));
    }
    write(&trial.files(dir, contents)?)
}
