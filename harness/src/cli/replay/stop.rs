//! Finds the time of `--until violation`, and describes a run that has stopped.
//!
//! This module prints to standard error, because standard output belongs to the command of `--exec`.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use netsplit_core::capsule::Capsule;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::Recording;
use netsplit_core::regressions::recorded_signature;
use netsplit_programs::diagnosis::debug_options::GdbOptions;
use netsplit_programs::diagnosis::violation_time::{EarlierEvent, ViolationTime};
use netsplit_runtime::node::monitor::states::StateChange;

use super::failure::FailureStatus;
use crate::cli::output::{print_info, print_progress};
use crate::cli::{CliError, Result};

/// The maximum number of stored values that are printed for each node.
const MAX_PRINTED_VALUES: usize = 8;

/// Formats a time as a value of `--until`, such as `9.615s`.
pub(super) fn format_time(time: Duration) -> String {
    format!("{}.{:03}s", time.as_secs(), time.subsec_millis())
}

/// Runs `case` to its end, and returns the violation to stop at. Prints the other times at which a user may want to
/// stop. If the violation is a crash, `gdb` is set to start at the faulting instruction.
pub(super) fn find_violation(
    path: &Path,
    capsule: &Capsule,
    case: &Case,
    gdb: Option<&mut GdbOptions>,
) -> Result<ViolationTime> {
    print_progress("Replaying the whole run to find the violation.");
    let trial = Trial::run(case.clone())?;
    let status = FailureStatus::new(path, capsule, &trial);
    let mut violations = ViolationTime::find_all(case, &trial.recording, &trial.results);
    if violations.is_empty() {
        return Err(CliError::usage(format!(
            "there is no violation to stop at; pass a time up to {} to --until. {}",
            format_time(trial.results.simulated),
            status.describe()
        )));
    }
    let recorded = recorded_signature(path, capsule);
    let position = violations.iter().position(|violation| Some(&violation.signature) == recorded.as_ref());
    let violation = violations.remove(position.unwrap_or(0));
    if let Some(gdb) = gdb {
        gdb.stop_at_crash(&trial.recording, violation.time);
    }
    print_progress(&status.describe());
    let location = violation.node.as_ref().map_or_default(|node| format!(" on {node}"));
    let mut lines: Vec<(Duration, String)> =
        violation.earlier_events.iter().map(|(time, event)| (*time, describe_event(event))).collect();
    lines.push((violation.time, format!("the violation{location}")));
    lines.extend(violations.iter().map(|other| (other.time, format!("another finding: {}", other.signature))));
    lines.sort_by_key(|(time, _)| *time);
    for (time, text) in lines {
        print_progress(&format!("  --until {:<9} {text}", format_time(time)));
    }
    Ok(violation)
}

fn describe_event(event: &EarlierEvent) -> String {
    match event {
        EarlierEvent::Acknowledged { index, name } => format!("operation #{index} ({name}) is acknowledged"),
        EarlierEvent::RuleHeld => "the rule holds for the last time".to_owned(),
        EarlierEvent::Fault(description) => format!("just before the fault: {description}"),
    }
}

/// Prints the role and the values that each simulated node last reported.
pub(super) fn print_node_states(recording: &Recording) {
    let mut states: BTreeMap<&str, (Option<&str>, BTreeMap<&str, &str>)> = BTreeMap::new();
    for state in &recording.states {
        let (role, values) = states.entry(&*state.node).or_default();
        match &state.says {
            StateChange::Nothing => (*role, *values) = (None, BTreeMap::new()),
            StateChange::Role(name) => *role = Some(name),
            StateChange::Holds(key, Some(value)) => drop(values.insert(key, value)),
            StateChange::Holds(key, None) => drop(values.remove(key.as_str())),
        }
    }
    for (node, (role, values)) in states {
        let pairs = values.iter().take(MAX_PRINTED_VALUES).map(|(key, value)| format!("{key} = {value}"));
        let rest = (values.len() > MAX_PRINTED_VALUES).then(|| format!("{} more", values.len() - MAX_PRINTED_VALUES));
        let parts: Vec<String> = role.map(str::to_owned).into_iter().chain(pairs).chain(rest).collect();
        if !parts.is_empty() {
            print_info(&format!("{node:<8} {}", parts.join("; ")));
        }
    }
}
