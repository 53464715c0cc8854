//! The notes that follow the verdict of a run.

use std::time::Duration;

use netsplit_core::judge::misconfiguration_hint::misconfiguration_hint;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::MANUAL_NEMESIS;
use netsplit_core::recording::format_timestamp;
use netsplit_programs::diagnosis::activity::Activity;
use netsplit_programs::diagnosis::checks::describe;
use netsplit_programs::diagnosis::checks::goals::Goals;
use netsplit_programs::diagnosis::{guesses, recovery, server_errors};

use super::seed_output::describe_seed_settings;
use crate::cli::{bytecode_hint, crashes};

/// Observations about a run's load, rules and nodes.
pub(in crate::cli) struct RunNotes {
    /// The conditions that must be true in at least one run of the batch.
    pub(super) goals: Goals,
    pub(super) activity: Activity,
    /// A troubleshooting hint, if the history suggests that the test is misconfigured.
    pub(in crate::cli) hint: Option<&'static str>,
    /// The guesses on which the verdict depends.
    pub(in crate::cli) guesses: Vec<String>,
    /// Lines that describe the seed's load and settings, and the activity of real programs.
    pub(super) details: Vec<String>,
    /// The description and backtrace of the first crash, if the run is not valid.
    pub(super) crash_lines: Vec<String>,
}

impl RunNotes {
    /// Collects the notes, and warns if missing Python bytecode slowed the run down.
    pub(super) fn collect(trial: &Trial) -> RunNotes {
        let Trial { case, recording, results, .. } = trial;
        bytecode_hint::warn_about_missing_bytecode(&recording.files_read);
        let operations = recording.history.operations().unwrap_or_default();

        let activity = Activity::from_run(case, recording);

        let mut details = case.deployment.describe_load(case);
        details.extend(describe_seed_settings(case));
        details.extend(describe_postponed_steps(trial));
        details.extend(activity.lines());
        details.extend(server_errors::describe_tolerated(case, recording, &operations));
        details.extend(describe::convergence(recording.checks(), !case.schedule.is_empty()));
        details.extend(recovery::describe_recovery_time(case, recording, &operations, results));

        // The clients of a design in the registry are known to work.
        let may_be_misconfigured = results.was_checked() && !case.settings().has_known_design;
        RunNotes {
            hint: if may_be_misconfigured { misconfiguration_hint(&recording.history) } else { None },
            goals: Goals::from_run(recording),
            activity,
            guesses: guesses::describe_all(recording),
            details,
            crash_lines: crashes::summarize(trial),
        }
    }
}

/// Names the steps of a written schedule that the operator started later than the schedule says.
fn describe_postponed_steps(Trial { case, recording, .. }: &Trial) -> Option<String> {
    let mut postponed = case.schedule.iter().filter_map(|step| {
        let impact = recording.impacts.get(&step.id).filter(|impact| impact.is_postponed)?;
        Some((step.fault.describe(&impact.hosts), format_timestamp(Duration::from_millis(impact.begun_ms?))))
    });
    let (step, time) = postponed.next().filter(|_| case.nemesis == MANUAL_NEMESIS)?;
    let others = match postponed.count() {
        0 => String::new(),
        count => format!(", and {count} more also waited"),
    };
    Some(format!("operations run one at a time, so \"{step}\" waited until {time}{others}"))
}
