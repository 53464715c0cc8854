//! The summary at the top of a report: Expected, Observed, Trigger, Cause and Fix.

use netsplit_diagnosis::recovery;

use super::programs::checks::FailedCheck;
use super::{assessment_text, cause, fixes, formatting, guarantee, headline, trigger, unrecovered};
use crate::facts::context::ReportContext;
use crate::facts::failure_modes;
use crate::judge::Overall;

/// The label and the text of a summary line.
pub(crate) type SummaryLine = (&'static str, String);

/// The label of the line that gives the location of a deliberate bug.
pub(crate) const CODE_LABEL: &str = "Code";

/// Returns all summary lines that apply to the run.
pub(crate) fn lines(context: &ReportContext<'_>) -> Vec<SummaryLine> {
    let observed = headline::observed_line(context);
    let starts_with_node = context.case.nodes.iter().any(|node| observed.split([' ', '\'']).next() == Some(node));
    let observed_text = format!("{}.", if starts_with_node { observed } else { formatting::capitalize(&observed) });
    let expected_text = guarantee::expected_line(context) + &describe_quorums(context).unwrap_or_default();
    let mut lines = vec![("Expected", expected_text), ("Observed", observed_text)];
    if context.results.overall == Overall::Valid {
        lines.extend(assessment_lines(context));
    }
    match context.results.overall {
        Overall::Valid if !context.case.applicable_claim().weakened => {
            lines.push(("Trade-off", format!("This design gives up {}.", context.case.system.gives_up)));
        }
        Overall::Invalid | Overall::Liveness => lines.extend(explanation_lines(context)),
        Overall::Valid | Overall::Vacuous | Overall::Unknown => {}
    }
    let recovery_time = recovery::describe_recovery_time(context.case, context.recording, context.results);
    lines.extend(recovery_time.map(|text| ("Recovery", format!("{}.", formatting::capitalize(&text)))));
    let guesses = netsplit_diagnosis::guesses::describe_all(context.recording);
    lines.extend(guesses.into_iter().map(|guess| ("Guess", format!("{guess}."))));
    lines.into_iter().map(|(label, text)| (label, formatting::strip_url_hosts(&text))).collect()
}

/// Returns the lines about the limits of a pass.
fn assessment_lines(context: &ReportContext<'_>) -> Vec<SummaryLine> {
    let assessment = context.assessment();
    let to_line = |(label, result): (&'static str, String)| (label, format!("{}.", capitalize_result(&result)));

    let mut lines: Vec<SummaryLine> = assessment_text::standard_rows(assessment).into_iter().map(to_line).collect();
    lines.extend(assessment_text::excluded_faults(assessment).map(|sentence| ("Limit", sentence)));
    lines
}

/// Capitalizes a result, unless it starts with the name of the crate.
fn capitalize_result(result: &str) -> String {
    if result.starts_with(assessment_text::PORCUPINE) { result.to_owned() } else { formatting::capitalize(result) }
}

/// Returns the summary lines for a report file. A file outlives changes to the source code, so it locates a bug by its
/// marker comment instead of its line number.
pub(crate) fn lines_for_file(context: &ReportContext<'_>) -> Vec<SummaryLine> {
    let mut lines = lines(context);
    if let Some(bug) = failure_modes::deliberate_bug(context)
        && let Some((_, location)) = lines.iter_mut().find(|(label, _)| *label == CODE_LABEL)
    {
        *location = format!("{}, at the comment that names {}", bug.path, bug.system);
    }
    if let Some((_, trigger)) = lines.iter_mut().find(|(label, _)| *label == "Trigger") {
        trigger.extend(describe_removed_nodes(context));
    }
    lines
}

/// Returns a sentence with a leading space about a cluster that has been reduced. A plan does not store its original
/// size, so only a gap in the node names proves that nodes were removed.
fn describe_removed_nodes(context: &ReportContext<'_>) -> Option<String> {
    let settings = context.case.settings();
    let nodes = &context.case.nodes;
    if !settings.has_known_design {
        return None;
    }
    if (1..=nodes.len()).any(|number| !nodes.contains(&format!("n{number}"))) {
        return Some(format!(" Shrinking removed all nodes except {}.", formatting::format_list(nodes)));
    }
    let count = formatting::format_count(nodes.len(), "node");
    let subject = if context.results.experiments.is_empty() { "This run" } else { "This shrunk run" };
    (nodes.len() < settings.default_nodes)
        .then(|| format!(" {subject} has {count} instead of the default {}.", settings.default_nodes))
}

/// Returns a sentence with a leading space that gives the quorum sizes, if the nodes reported them.
fn describe_quorums(context: &ReportContext<'_>) -> Option<String> {
    let sizes = context.recording.contents.annotations.quorum_sizes?;
    let replica_count = context.case.nodes.len();
    Some(format!(
        " The quorums of this run are R = {} and W = {} of N = {replica_count} replicas.",
        sizes.read, sizes.write
    ))
}

/// Returns the lines that explain a failure.
fn explanation_lines(context: &ReportContext<'_>) -> Vec<SummaryLine> {
    let mut lines = vec![("Trigger", trigger::trigger(context))];
    if let Some(check) = FailedCheck::first(context) {
        lines.extend(check.cause_line(context).map(|cause| ("Cause", cause)));
        return lines;
    }
    lines.extend(unrecovered::error_line(context).map(|error| ("Error", error)));
    lines.extend(cause::cause_line(context).map(|cause| ("Cause", cause)));

    let bug = failure_modes::deliberate_bug(context);
    let known_cause = failure_modes::find_cause(context);
    lines.extend(bug.map(|bug| (CODE_LABEL, format!("{}:{}", bug.path, bug.line))));
    let failure = known_cause.map(|known_cause| known_cause.failure).or_else(|| failure_modes::failure_of_bug(context));
    lines.extend(failure.map(|failure| ("Fix", fixes::fix_line(context, failure))));
    lines
}

/// Returns the relative URL of the deliberate bug's file, if the report is written inside a copy of the repository.
pub(crate) fn code_url(context: &ReportContext<'_>) -> Option<String> {
    let bug = failure_modes::deliberate_bug(context)?;
    let directory = std::path::absolute(context.directory?).ok()?;
    if directory.components().any(|part| part == std::path::Component::ParentDir) {
        return None;
    }
    let depth = directory.ancestors().position(|root| root.join(bug.path).is_file())?;
    Some(format!("{}{}", "../".repeat(depth), bug.path))
}
