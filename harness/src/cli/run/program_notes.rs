//! The additional output for a run of real programs.

use netsplit_core::deployment::Server;
use netsplit_core::judge::misconfiguration_hint::misconfiguration_hint;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, Plan};
use netsplit_core::shrink::Size;
use netsplit_core::text::format_count;
use netsplit_programs::diagnosis::activity::Activity;
use netsplit_programs::diagnosis::checks::describe;
use netsplit_programs::diagnosis::checks::goals::Goals;
use netsplit_programs::diagnosis::{guesses, recovery, server_errors};

use super::seed_output::describe_seed_settings;
use crate::cli::output::{is_verbose, print_info};
use crate::cli::{bytecode_hint, crashes};

/// What a run shows about its programs and their rules.
pub(in crate::cli) struct ProgramNotes {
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

impl ProgramNotes {
    /// Collects the notes, and warns if missing Python bytecode slowed the run down.
    pub(super) fn collect(trial: &Trial) -> ProgramNotes {
        let Trial { case, recording, results, .. } = trial;
        bytecode_hint::warn_about_missing_bytecode(&recording.files_read);
        let operations = recording.history.operations().unwrap_or_default();

        let activity = Activity::from_run(case, recording);

        let mut details = describe_load(case);
        details.extend(describe_seed_settings(case));
        details.extend(activity.lines());
        details.extend(server_errors::describe_tolerated(case, recording, &operations));
        details.extend(describe::convergence(recording.checks(), !case.schedule.is_empty()));
        details.extend(recovery::describe_recovery_time(case, recording, &operations, results));

        // The clients of a design in the registry are known to work.
        let may_be_misconfigured = results.was_checked() && !case.settings().has_known_design;
        ProgramNotes {
            hint: if may_be_misconfigured { misconfiguration_hint(&recording.history) } else { None },
            goals: Goals::from_run(recording),
            activity,
            guesses: guesses::describe_all(recording),
            details,
            crash_lines: crashes::summarize(trial),
        }
    }
}

/// Describes the load of a server's clients, with one string per line.
fn describe_load(case: &Case) -> Vec<String> {
    let node_kind = case.node_kind();
    let Some(server) = node_kind.server() else { return Vec::new() };

    let Some(Config { clients, rate, .. }) = case.config else { return Vec::new() };
    let load_summary =
        format!("{}, {} per second", format_count(clients, "client"), format_count(rate as usize, "operation"));
    let keys = server.key_distribution(case.workload, case.seed).map(|keys| keys.to_string());
    std::iter::once(load_summary).chain(keys).chain(describe_action_phases(case)).collect()
}

/// Describes how the operations of a plan with setup actions are divided. The history has the operations of all phases,
/// but shrinking counts the phases separately.
fn describe_action_phases(plan: &Plan) -> Option<String> {
    let size = Size::from_plan(plan);
    (plan.runs_actions() && size.setup > 0).then(|| {
        let (setup, main_phase) = (format_count(size.setup, "setup operation"), size.operations);
        format!("the plan has {setup}, {main_phase} in the main phase, and then each action once per replica")
    })
}

/// Prints the lines of the header that describe the programs.
pub(super) fn print_header(first_case: &Case, redis_version: Option<&str>) {
    if let Some(version) = redis_version {
        print_info(&format!("The data is in a real Redis server (redis-server {version})."));
    }

    let timeouts = first_case.node_kind().server().map_or_default(Server::timeouts);
    if is_verbose() && !timeouts.is_empty() {
        let timeouts: Vec<String> = timeouts.iter().map(|timeout| format!("{} s", timeout.as_secs_f64())).collect();
        print_info(&format!("timeouts    {}", timeouts.join(", ")));
    }
}
