//! The additional output for a run of real programs.

use netsplit_diagnosis::activity::Activity;
use netsplit_diagnosis::checks::describe;
use netsplit_diagnosis::checks::goals::Goals;
use netsplit_diagnosis::{guesses, recovery, server_errors};

use crate::cli::config::PlanSource;
use crate::cli::{bytecode_hint, crashes};
use crate::pipeline::Trial;

/// What a run shows about its programs and their rules.
pub(in crate::cli) struct ProgramNotes {
    /// The conditions that must be true in at least one run of the batch.
    pub(super) goals: Goals,
    pub(super) activity: Activity,
    /// The guesses on which the verdict depends.
    pub(in crate::cli) guesses: Vec<String>,
    /// A line about the 5xx responses that are not violations.
    pub(super) server_errors: Option<String>,
    /// Lines that describe the client load of this seed.
    pub(super) load_description: Vec<String>,
    /// A line that states how long the `eventually` checks took to hold.
    pub(super) convergence: Option<String>,
    /// A line that states how long the system needed to recover.
    pub(super) recovery_time: Option<String>,
    /// The description and backtrace of the first crash, if the run is not valid.
    pub(super) crash_lines: Vec<String>,
}

impl ProgramNotes {
    /// Collects the notes, and warns if missing Python bytecode slowed the run down.
    pub(super) fn collect(trial: &Trial, source: &PlanSource) -> ProgramNotes {
        let Trial { case, recording, results } = trial;
        bytecode_hint::warn_about_missing_bytecode(&recording.files_read);
        let operations = recording.history.operations().unwrap_or_default();

        ProgramNotes {
            goals: Goals::from_run(recording),
            activity: Activity::from_run(case, recording),
            guesses: guesses::describe_all(recording),
            server_errors: server_errors::describe_tolerated(case, recording, &operations),
            load_description: source.describe_load(case),
            convergence: describe::convergence(recording.checks(), !case.schedule.is_empty()),
            recovery_time: recovery::describe_recovery_time(case, recording, &operations, results),
            crash_lines: crashes::summarize(trial),
        }
    }
}
