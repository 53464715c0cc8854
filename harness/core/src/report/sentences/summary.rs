//! The summary at the top of a report: Expected, Observed, Trigger, Cause and Fix.

use super::cause::Cause;
use super::step::Step;
use super::{assessment_text, fixes, formatting, guarantee, headline, trigger, unrecovered};
use crate::judge::Overall;
use crate::report::facts::account::Account;
use crate::report::facts::context::ReportContext;

/// An entry of the summary.
pub(crate) struct SummaryLine {
    pub(crate) label: &'static str,
    /// The text, which may be empty if there are steps.
    pub(crate) text: String,
    /// The numbered list that follows the text.
    pub(crate) steps: Vec<Step>,
}

impl SummaryLine {
    /// Returns the text and the numbered steps, each on its own line.
    pub(crate) fn plain_lines(&self) -> Vec<String> {
        let steps = (1..).zip(&self.steps).map(|(number, step)| format!("{number}. {}", step.text));
        std::iter::once(self.text.clone()).filter(|text| !text.is_empty()).chain(steps).collect()
    }
}

const CAUSE_LABEL: &str = "Cause";

/// The label of the line that gives the location of a deliberate bug.
pub(crate) const CODE_LABEL: &str = "Code";

/// Returns all summary lines that apply to the run.
pub(crate) fn lines(context: &ReportContext<'_>, account: Option<&Account<'_>>) -> Vec<SummaryLine> {
    let mut cause = if context.has_violation() { Cause::new(context, account) } else { Cause::default() };
    for step in &mut cause.steps {
        step.text = formatting::strip_url_hosts(&step.text);
    }

    let observed_text = formatting::to_sentence(context, &headline::observed_line(context));
    let expected_text = guarantee::expected_line(context) + &describe_quorums(context).unwrap_or_default();
    let mut lines = vec![("Expected", expected_text), ("Observed", observed_text)];
    if context.has_violation() {
        lines.extend(explanation_lines(context, &cause));
    } else if context.results.overall == Overall::Valid {
        lines.extend(assessment_lines(context));
        if !context.case.applicable_claim().weakened {
            lines.push(("Trade-off", format!("This design gives up {}.", context.case.system.gives_up)));
        }
    }
    lines.extend(context.case.deployment.summary_lines(context));

    let to_line = |(label, text): (&'static str, String)| {
        let steps = if label == CAUSE_LABEL { cause.steps.clone() } else { Vec::new() };
        SummaryLine { label, text: formatting::strip_url_hosts(&text), steps }
    };
    lines.into_iter().map(to_line).collect()
}

/// Returns the lines about the limits of a pass.
fn assessment_lines(context: &ReportContext<'_>) -> Vec<(&'static str, String)> {
    let assessment = context.assessment();
    let to_line = |(label, result): (_, String)| {
        let starts_with_name = result.starts_with(assessment_text::PORCUPINE);
        (label, format!("{}.", if starts_with_name { result } else { formatting::capitalize(&result) }))
    };

    let mut lines: Vec<_> = assessment_text::standard_rows(assessment).into_iter().map(to_line).collect();
    lines.extend(assessment_text::limits(assessment).map(|sentence| ("Limit", sentence)));
    lines
}

/// Returns the summary lines for a report file. A file outlives changes to the source code, so it locates a bug by its
/// marker comment instead of its line number.
pub(crate) fn lines_for_file(context: &ReportContext<'_>, account: Option<&Account<'_>>) -> Vec<SummaryLine> {
    let mut lines = lines(context, account);
    if let Some(bug) = context.deliberate_bug()
        && let Some(line) = lines.iter_mut().find(|line| line.label == CODE_LABEL)
    {
        line.text = format!("{}, at the comment that names {}", bug.path, bug.system);
    }
    if let Some(trigger) = lines.iter_mut().find(|line| line.label == "Trigger") {
        trigger.text.extend(describe_removed_nodes(context));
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
    let sizes = context.annotations().quorum_sizes?;
    let replica_count = context.case.nodes.len();
    Some(format!(
        " The quorums of this run are R = {} and W = {} of N = {replica_count} replicas.",
        sizes.read, sizes.write
    ))
}

/// Returns the lines that explain a failure.
fn explanation_lines(context: &ReportContext<'_>, cause: &Cause) -> Vec<(&'static str, String)> {
    let mut lines = vec![("Trigger", trigger::trigger(context))];
    lines.extend(unrecovered::error_line(context).map(|error| ("Error", error)));
    if !cause.sentences.is_empty() || !cause.steps.is_empty() {
        lines.push((CAUSE_LABEL, cause.sentences.join(" ")));
    }
    if context.broken_rule().is_some() {
        return lines;
    }

    let bug = context.deliberate_bug();
    lines.extend(bug.map(|bug| (CODE_LABEL, format!("{}:{}", bug.path, bug.line))));
    lines.extend(fixes::fix_line(context).map(|line| ("Fix", line)));
    lines
}

/// Returns the relative URL of the deliberate bug's file, if the report is written inside a copy of the repository.
pub(crate) fn code_url(context: &ReportContext<'_>) -> Option<String> {
    let bug = context.deliberate_bug()?;
    let directory = std::path::absolute(context.directory?).ok()?;
    if directory.components().any(|part| part == std::path::Component::ParentDir) {
        return None;
    }
    let depth = directory.ancestors().position(|root| root.join(bug.path).is_file())?;
    Some(format!("{}{}", "../".repeat(depth), bug.path))
}
