//! The report sections that present counterexamples. The first counterexample is shown in full, the next few are
//! collapsed, and the rest are only counted.

use std::collections::BTreeSet;

use netsplit_checker::finding::Finding;
use netsplit_checker::{Evidence, Operation};

use super::document::{Block, LinkScope, Section};
use super::story::ReportContext;
use super::table::captioned::{CaptionedTable, MarkedRow};
use super::{anomaly, argument, events, headline, orders, space_time, timeline, words};

/// The maximum number of counterexamples in a report, including the first.
const MAX_COUNTEREXAMPLES: usize = 5;
/// A table of operations with more rows than this is initially collapsed.
const MAX_EXPANDED_ROWS: usize = 6;
const MAX_STEP_CHARS: usize = 300;

/// Limits on how much of a counterexample is shown.
#[derive(Clone, Copy)]
struct DetailLimits {
    operations: usize,
    steps: usize,
    /// The maximum number of other operations on the same keys in the timeline.
    other_operations: usize,
}

const FIRST_COUNTEREXAMPLE_LIMITS: DetailLimits = DetailLimits { operations: 24, steps: 30, other_operations: 100 };
const OTHER_COUNTEREXAMPLE_LIMITS: DetailLimits = DetailLimits { operations: 12, steps: 10, other_operations: 20 };

/// A counterexample, truncated to the operations that the report shows.
struct Counterexample<'s, 'a> {
    context: &'s ReportContext<'a>,
    checker: &'a str,
    evidence: &'a Evidence,
    limits: DetailLimits,
    operations: Vec<&'s Operation<'a>>,
    omitted: usize,
    scope: LinkScope,
}

/// Returns the sections that describe the counterexamples. A run without a counterexample has no such sections.
pub(super) fn sections(context: &ReportContext<'_>) -> Vec<Section> {
    let Some((checker, evidence)) = context.counterexample() else { return Vec::new() };
    let first = Counterexample::new(context, 1, checker, evidence, FIRST_COUNTEREXAMPLE_LIMITS);
    let with_scope = |blocks| vec![Block::Scoped(first.scope.clone(), blocks)];
    let mut counterexample_blocks = first.overview_blocks();
    counterexample_blocks
        .push(Block::Note(format!("The {checker} checker found this anomaly: {}.", anomaly_heading(evidence))));
    let [title, explanation_title] = section_titles(evidence);
    let mut sections = vec![Section::new("witness", title, with_scope(counterexample_blocks))];
    if let Some(blocks) = orders::blocks(context, checker, &first.operations) {
        sections.push(Section::new("orders", "Try to find a valid order", with_scope(blocks)));
    }
    let steps = first.steps();
    if !steps.is_empty() {
        sections.push(Section::new("argument", explanation_title, with_scope(vec![Block::Steps(steps)])));
    }
    if let Some(blocks) = events::blocks(context, evidence, &first.operations) {
        sections.push(Section::new("events", "Sequence of events", with_scope(blocks)));
    }
    if let Some(blocks) = space_time::blocks(context, &first.operations, &first.scope) {
        sections.push(Section::new("messages", "Message diagram", with_scope(blocks)));
    }
    sections.extend(other_violations_section(context));
    sections
}

/// Returns the operations that have a row in the table of the first counterexample.
pub(super) fn first_scope(context: &ReportContext<'_>) -> LinkScope {
    let first = context
        .counterexample()
        .map(|(checker, evidence)| Counterexample::new(context, 1, checker, evidence, FIRST_COUNTEREXAMPLE_LIMITS));
    first.map(|first| first.scope).unwrap_or_default()
}

/// Returns the section titles for the first counterexample and its explanation. A violation can consist of nodes that
/// disagree, without any client operation.
fn section_titles(evidence: &Evidence) -> [&'static str; 2] {
    if evidence.operations.is_empty() {
        return ["Violation", "Explanation"];
    }
    ["Counterexample", "Explanation"]
}

/// Returns the section for the counterexamples after the first, or `None` if there is at most one counterexample.
fn other_violations_section(context: &ReportContext<'_>) -> Option<Section> {
    let total = context.results.evidence().count();
    if total < 2 {
        return None;
    }
    let mut blocks = Vec::new();
    if total > MAX_COUNTEREXAMPLES {
        let (shown_count, omitted_count) = (MAX_COUNTEREXAMPLES - 1, total - MAX_COUNTEREXAMPLES);
        blocks.push(Block::Note(format!(
            "This section shows the next {shown_count} violations. Another {omitted_count} are in results.json."
        )));
    }
    for (index, (checker, evidence)) in context.results.evidence().enumerate().take(MAX_COUNTEREXAMPLES).skip(1) {
        let counterexample = Counterexample::new(context, index + 1, checker, evidence, OTHER_COUNTEREXAMPLE_LIMITS);
        let mut counterexample_blocks =
            vec![Block::Text(format!("Checker {checker}: {}.", headline::describe_violation(context, evidence)))];
        counterexample_blocks.extend(counterexample.overview_blocks());
        counterexample_blocks.push(Block::Steps(counterexample.steps()));
        blocks.push(Block::Details(
            format!("{}. {}", index + 1, anomaly_heading(evidence)),
            vec![Block::Scoped(counterexample.scope, counterexample_blocks)],
        ));
    }
    Some(Section::new("others", words::count(total - 1, "more violation"), blocks))
}

impl<'s, 'a> Counterexample<'s, 'a> {
    fn new(
        context: &'s ReportContext<'a>,
        number: usize,
        checker: &'a str,
        evidence: &'a Evidence,
        limits: DetailLimits,
    ) -> Counterexample<'s, 'a> {
        let mut operations = operations(context, evidence);
        let total = operations.len();
        // The anomalous operation is usually last, so keep it even if truncation would remove it.
        let culprit = operations
            .iter()
            .skip(limits.operations)
            .find(|candidate| Some(candidate.index()) == evidence.culprit)
            .copied();
        operations.truncate(limits.operations);
        operations.extend(culprit);
        let omitted = total - operations.len();
        let indices = operations.iter().map(|operation| operation.index()).collect();
        let scope = LinkScope { prefix: format!("e{number}"), operations: indices };
        Counterexample { context, checker, evidence, limits, operations, omitted, scope }
    }

    /// Returns the timeline and the table of operations, or only the summary if the counterexample has no operations.
    fn overview_blocks(&self) -> Vec<Block> {
        if self.operations.is_empty() {
            return vec![Block::Text(words::truncate_to(&self.evidence.summary, MAX_STEP_CHARS))];
        }
        let mut table = operations_table(self.evidence, &self.operations);
        table.omitted_rows = self.omitted;
        let (figure, caption) =
            timeline::figure(self.context, self.evidence, &self.operations, &self.scope, self.limits.other_operations);
        let table = match self.operations.len() {
            ..=MAX_EXPANDED_ROWS => Block::Table(table),
            rows => Block::LongDetails(format!("Table of {rows} operations"), vec![Block::Table(table)]),
        };
        vec![Block::Figure(figure, caption), table]
    }

    /// Returns the steps of the explanation, truncated to the limits.
    fn steps(&self) -> Vec<String> {
        let steps = argument::explanation_steps(self.context, self.checker, self.evidence, &self.operations);
        let mut description: Vec<String> =
            steps.iter().take(self.limits.steps).map(|step| words::truncate_to(step, MAX_STEP_CHARS)).collect();
        if steps.len() > self.limits.steps {
            let omitted_steps = words::count(steps.len() - self.limits.steps, "step");
            description.push(format!("Omitted: {omitted_steps}. See results.json for the full explanation."));
        }
        description
    }
}

/// Returns the operations that `evidence` lists, its anomalous operation, and the supporting operations of its finding.
pub(super) fn operations<'s, 'a>(context: &'s ReportContext<'a>, evidence: &Evidence) -> Vec<&'s Operation<'a>> {
    let supporting_indices =
        anomaly::typed_finding(context, evidence).map(Finding::supporting_operations).unwrap_or_default();
    let indices: BTreeSet<u64> =
        evidence.operations.iter().copied().chain(evidence.culprit).chain(supporting_indices).collect();
    indices.into_iter().filter_map(|index| context.operation(index)).collect()
}

/// Returns a table with one row for each of `operations`.
fn operations_table(evidence: &Evidence, operations: &[&Operation<'_>]) -> CaptionedTable {
    let headings = ["operation", "process", "node", "started", "completed", "request", "outcome", "result or error"];
    let mut table = CaptionedTable::new_text("Operations in the counterexample", &headings);
    for operation in operations {
        let is_culprit = evidence.culprit == Some(operation.index());
        let completed =
            operation.completion.map_or_else(|| "never".to_owned(), |event| words::format_timestamp(event.time));
        table.push(MarkedRow {
            operation: Some(operation.index()),
            class: if is_culprit { "culprit" } else { "" },
            x: None,
            cells: vec![
                format!("#{}", operation.index()),
                operation.process().to_string(),
                operation.invocation.node.as_deref().unwrap_or("–").to_owned(),
                words::format_timestamp(operation.invocation.time),
                completed,
                words::truncate(&words::format_request(operation)),
                format!("{}{}", words::outcome(operation), if is_culprit { ", anomalous" } else { "" }),
                words::format_response(operation).map_or_else(|| "–".to_owned(), |response| words::truncate(&response)),
            ],
        });
    }
    table
}

/// Returns the name of the anomaly and its key, such as `lost on key "a"`.
fn anomaly_heading(evidence: &Evidence) -> String {
    match evidence.key.as_str() {
        "" => words::truncate(&evidence.anomaly),
        key => format!("{} on key {}", words::truncate(&evidence.anomaly), words::truncate(key)),
    }
}
