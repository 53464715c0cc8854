//! Describes the trigger of a failure, based on experiments that repeat the run with one fault removed or weakened.

use netsplit_runtime::system::Level;
use netsplit_runtime::system::parameters::Parameter;

use super::fault_text::FaultWindow;
use super::formatting::{format_count, format_list, format_timestamp, truncate, truncate_to};
use crate::judge::Overall;
use crate::judge::experiment::{Change, Experiment};
use crate::judge::signature::Signature;
use crate::report::facts::account::operations::is_read;
use crate::report::facts::context::ReportContext;
use crate::report::facts::survivors::is_lost_write;
use crate::rerun_command::Launcher;

/// Maximum number of faults that the `Trigger` line describes.
const MAX_FAULTS: usize = 4;
/// Maximum length of the description of one fault.
const MAX_CLAUSE_CHARS: usize = 160;

/// Returns the `Trigger` line of a failing run.
pub(crate) fn trigger(context: &ReportContext<'_>) -> String {
    let faults: Vec<FaultWindow> = context.faults().collect();
    let (disks_text, dead_nodes_text) = (describe_slow_disks(context), describe_dead_nodes(context));
    let faults = if !faults.is_empty() {
        Some(describe_trigger_faults(context, &faults))
    } else if disks_text.is_none() && dead_nodes_text.is_none() {
        Some("No fault is needed. This run fails without any injected fault.".to_owned())
    } else {
        None
    };
    let command = Launcher::for_system(context.case.system.name).command("shrink");
    let has_advice = faults.as_ref().is_some_and(|text| text.contains(&command));
    let needs_shrinking = !context.is_small() && !has_advice && !context.case.is_nondeterministic();
    let advice = needs_shrinking.then(|| format!("Run `{command}` to find the cause."));
    [faults, describe_thresholds(context), disks_text, dead_nodes_text, advice]
        .into_iter()
        .flatten()
        .collect::<Vec<_>>()
        .join(" ")
}

/// Names the small thresholds. Shrinking has restored those that the failure does not need.
fn describe_thresholds(context: &ReportContext<'_>) -> Option<String> {
    let describe = |(parameter, value): (&Parameter, usize)| {
        format!("`{}={value}` instead of {}", parameter.name, parameter.default)
    };
    let values: Vec<String> = context.case.small_thresholds().map(describe).collect();
    (!values.is_empty()).then(|| format!("The run has {}.", format_list(&values)))
}

/// Returns a sentence that names the nodes that the test stops permanently, or `None` if there are no such nodes.
fn describe_dead_nodes(context: &ReportContext<'_>) -> Option<String> {
    let (dead_nodes, stop_time) = (&context.case.dead, format_timestamp(context.heal_time()));
    (!dead_nodes.is_empty())
        .then(|| format!("The test stopped {} permanently at {stop_time}.", format_list(dead_nodes)))
}

/// Describes the run's slow disks. Returns `None` if there are no slow disks, or if the failure also occurs with normal
/// disks.
fn describe_slow_disks(context: &ReportContext<'_>) -> Option<String> {
    let disk_description = context.case.describe_slow_disks()?;
    Some(match context.results.experiments.iter().find(|experiment| experiment.change == Change::UsualDisks) {
        Some(experiment) if experiment.shows => return None,
        Some(experiment) => {
            format!("Disks are slow: {disk_description}. With normal disks, {}.", describe_outcome(context, experiment))
        }
        None => format!("Disks are slow: {disk_description}. Normal disks were not tested."),
    })
}

/// Describes the faults without which the failure did not occur. No other fault is presented as a trigger.
fn describe_trigger_faults(context: &ReportContext<'_>, faults: &[FaultWindow]) -> String {
    let find_removal_experiment = |fault: &FaultWindow| {
        context
            .results
            .experiments
            .iter()
            .find(|experiment| experiment.step == Some(fault.step_id) && experiment.change == Change::Without)
    };
    let needed_faults: Vec<_> = faults
        .iter()
        .filter_map(|fault| Some((fault, find_removal_experiment(fault).filter(|experiment| !experiment.shows)?)))
        .collect();
    let untested_note =
        match faults.iter().filter(|fault| fault.is_effective && find_removal_experiment(fault).is_none()).count() {
            0 => String::new(),
            count => format!(" Not tested: {}.", format_count(count, "other fault")),
        };
    if !needed_faults.is_empty() {
        return describe_needed_faults(context, &needed_faults) + &untested_note;
    }
    let families: Vec<String> = context.case.families_in_plan().into_iter().map(truncate).collect();
    let families_suffix = if families.is_empty() { String::new() } else { format!(" ({})", format_list(&families)) };
    let fault_summary = format!("The run has {}{families_suffix}.", format_count(faults.len(), "fault"));
    let open_question = if faults.len() == 1 { "whether it is needed" } else { "which of them are needed" };
    match faults.iter().filter_map(find_removal_experiment).count() {
        0 if context.case.is_nondeterministic() => {
            format!("{fault_summary} It is unknown {open_question}, because this run cannot be replayed.")
        }
        0 => {
            let command = Launcher::for_system(context.case.system.name).command("shrink");
            format!("{fault_summary} It is not yet known {open_question}. Run `{command}` to find out.")
        }
        run_count => format!(
            "{fault_summary} The violation still occurred in {} with one fault removed.{untested_note}",
            format_count(run_count, "run")
        ),
    }
}

/// Describes the needed faults, and the result of the run without each of them.
fn describe_needed_faults(context: &ReportContext<'_>, needed_faults: &[(&FaultWindow, &Experiment)]) -> String {
    let describe_fault = |(fault, _): &(&FaultWindow, &Experiment)| {
        let clause = truncate_to(&fault.clause, MAX_CLAUSE_CHARS);
        let [from, to] = fault.timestamps();
        format!("From {from} to {to}, {clause}.")
    };
    let mut sentences: Vec<String> = needed_faults.iter().take(MAX_FAULTS).map(describe_fault).collect();
    if needed_faults.len() > MAX_FAULTS {
        sentences
            .push(format!("The failure also needs {}.", format_count(needed_faults.len() - MAX_FAULTS, "later fault")));
    }
    let outcome_texts: Vec<String> =
        needed_faults.iter().map(|(_, experiment)| describe_outcome(context, experiment)).collect();
    sentences.push(match outcome_texts.as_slice() {
        [result] => format!("Without this fault, {result}."),
        [result, rest @ ..] if rest.iter().all(|other| other == result) => {
            format!("If any one of these faults is removed, {result}.")
        }
        _ => "If any one of these faults is removed, this failure does not occur.".to_owned(),
    });
    sentences.join(" ")
}

/// Describes the outcome of an experiment as a clause, such as `no write is lost`.
pub(crate) fn describe_outcome(context: &ReportContext<'_>, experiment: &Experiment) -> String {
    if experiment.shows {
        return "the violation still occurs".to_owned();
    }
    let anomaly = match context.counterexample() {
        Some((_, evidence)) if is_lost_write(context, evidence) => "lost",
        Some((_, evidence)) => &evidence.anomaly,
        None => "stuck",
    };
    let culprit = context.operation(context.culprit());
    let is_about_read = culprit.is_some_and(is_read) && context.case.checked_level() == Level::Linearizable;
    match (anomaly, experiment.overall) {
        // The run has several anomalies. The experiment checked for only one, which may not be the anomaly in the
        // counterexample.
        (_, Overall::Invalid | Overall::Liveness)
            if Signature::from_results(context.case, context.results).len() > 1 =>
        {
            "at least one of the violations disappears".to_owned()
        }
        (_, Overall::Unknown) => "this violation is not found".to_owned(),
        // Nodes that do not respond can neither confirm nor rule out data loss.
        (_, Overall::Liveness) => "nodes fail to recover instead".to_owned(),
        (_, Overall::Invalid) => "a different violation occurs".to_owned(),
        ("lost", _) => "no write is lost".to_owned(),
        // A weaker guarantee allows stale reads in a valid run.
        ("stale-read", _) if is_about_read => "no read is stale".to_owned(),
        ("stuck", _) => "all nodes recover".to_owned(),
        (_, Overall::Valid | Overall::Vacuous) => "no violation occurs".to_owned(),
    }
}
