//! The report sections that present counterexamples. The first counterexample is shown in full, the next few are
//! collapsed, and the rest are only counted.

use netsplit_checker::{Evidence, Operation};

use super::{events, messages, order_picker};
use crate::report::facts::context::ReportContext;
use crate::report::facts::counterexample::counterexample_operations;
use crate::report::facts::orders::{LegalOrder, OrderChecker};
use crate::report::rendering::document::{Block, LinkScope, Section};
use crate::report::rendering::figures::{account, timeline};
use crate::report::rendering::table::captioned::{CaptionedTable, RowAttributes};
use crate::report::sentences::formatting::{format_count, format_response, format_timestamp, truncate, truncate_to};
use crate::report::sentences::step::Step;
use crate::report::sentences::value_names::ValueNames;
use crate::report::sentences::{anomaly, explanation, formatting};

/// The maximum number of counterexamples in a report, including the first.
const MAX_COUNTEREXAMPLES: usize = 5;
/// A table of operations with more rows than this is initially collapsed.
const MAX_EXPANDED_ROWS: usize = 6;
const MAX_STEP_CHARS: usize = 300;

/// Limits on how much of a counterexample is shown.
#[derive(Clone, Copy)]
struct DetailLimits {
    max_operations: usize,
    max_steps: usize,
    /// The maximum number of other operations on the same keys in the timeline.
    context_operations: usize,
}

const FIRST_COUNTEREXAMPLE_LIMITS: DetailLimits =
    DetailLimits { max_operations: 24, max_steps: 30, context_operations: 100 };
const OTHER_COUNTEREXAMPLE_LIMITS: DetailLimits =
    DetailLimits { max_operations: 12, max_steps: 10, context_operations: 20 };

/// A counterexample, truncated to the operations that the report shows.
struct Counterexample<'s, 'a> {
    context: &'s ReportContext<'a>,
    checker: &'a str,
    evidence: &'a Evidence,
    limits: DetailLimits,
    operations: Vec<&'s Operation<'a>>,
    /// The number of operations that truncation removed.
    omitted_count: usize,
    link_scope: LinkScope,
}

/// Where a page shows the timeline of the first counterexample.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum TimelinePosition {
    /// It is the first figure, above the summary.
    Top,
    /// It is collapsed, because the figure of the replicas explains more.
    Collapsed,
    /// It follows the summary.
    Section,
}

/// Returns the timeline of the first counterexample, with the numbers of `steps`.
pub(crate) fn first_timeline(context: &ReportContext<'_>, steps: &[Step]) -> Option<Block> {
    let counterexample = Counterexample::first(context)?;
    counterexample.timeline(counterexample.legal_order().as_ref(), &ValueNames::default(), steps)
}

/// Returns the sections that describe the counterexamples. A run without a counterexample has no such sections.
pub(crate) fn sections(context: &ReportContext<'_>, timeline_position: TimelinePosition) -> Vec<Section> {
    let Some(first_counterexample) = Counterexample::first(context) else { return Vec::new() };
    let Counterexample { checker, evidence, .. } = first_counterexample;
    let with_scope = |blocks| vec![Block::Scoped(first_counterexample.link_scope.clone(), blocks)];
    let mut sections = vec![first_counterexample.witness_section(timeline_position)];
    if let Some(blocks) = order_picker::blocks(context, checker, &first_counterexample.operations) {
        sections.push(Section::new("orders", "Try to find a valid order", with_scope(blocks)));
    }
    sections.extend(first_counterexample.argument_section());
    if let Some(blocks) = events::blocks(context, evidence, &first_counterexample.operations) {
        sections.push(Section::new("events", "Sequence of events", with_scope(blocks)));
    }
    if timeline_position != TimelinePosition::Collapsed
        && let Some(messages) = messages::select(context)
    {
        let figure = account::Figure::new(context, &messages, &ValueNames::default(), &[]);
        sections.push(Section::new("messages", "Message diagram", vec![Block::Figure(figure.svg(), figure.caption)]));
    }
    sections.extend(other_violations_section(context));
    sections
}

/// Returns the first counterexample. Without operations it has no timeline, so its explanation follows.
pub(crate) fn main_sections(context: &ReportContext<'_>) -> Vec<Section> {
    let Some(first) = Counterexample::first(context) else { return Vec::new() };
    let mut sections = vec![first.witness_section(TimelinePosition::Section)];
    if first.evidence.operations.is_empty() {
        sections.extend(first.argument_section());
    }
    sections
}

/// Returns the operations that have a row in the table of the first counterexample.
pub(crate) fn first_link_scope(context: &ReportContext<'_>) -> LinkScope {
    Counterexample::first(context).map_or_default(|first| first.link_scope)
}

/// Returns the section for the counterexamples after the first, or `None` if there is at most one counterexample.
fn other_violations_section(context: &ReportContext<'_>) -> Option<Section> {
    let violation_count = context.results.evidence().count();
    if violation_count < 2 {
        return None;
    }
    let mut blocks = Vec::new();
    if violation_count > MAX_COUNTEREXAMPLES {
        let (shown_count, omitted_count) = (MAX_COUNTEREXAMPLES - 1, violation_count - MAX_COUNTEREXAMPLES);
        blocks.push(Block::Note(format!(
            "This section shows the next {shown_count} violations. Another {omitted_count} are in results.json."
        )));
    }
    for (index, (checker, evidence)) in context.results.evidence().enumerate().take(MAX_COUNTEREXAMPLES).skip(1) {
        let counterexample = Counterexample::new(context, index + 1, checker, evidence);
        let mut counterexample_blocks =
            vec![Block::Text(format!("Checker {checker}: {}.", anomaly::description(context, evidence)))];
        counterexample_blocks.extend(counterexample.overview_blocks(TimelinePosition::Section));
        counterexample_blocks.push(Block::Steps(counterexample.steps()));
        blocks.push(Block::Details(
            format!("{}. {}", index + 1, anomaly_heading(evidence)),
            vec![Block::Scoped(counterexample.link_scope, counterexample_blocks)],
        ));
    }
    Some(Section::new("others", format_count(violation_count - 1, "more violation"), blocks))
}

impl<'s, 'a> Counterexample<'s, 'a> {
    fn first(context: &'s ReportContext<'a>) -> Option<Self> {
        let (checker, evidence) = context.counterexample()?;
        Some(Counterexample::new(context, 1, checker, evidence))
    }

    fn new(context: &'s ReportContext<'a>, ordinal: usize, checker: &'a str, evidence: &'a Evidence) -> Self {
        let limits = if ordinal == 1 { FIRST_COUNTEREXAMPLE_LIMITS } else { OTHER_COUNTEREXAMPLE_LIMITS };
        let mut operations = counterexample_operations(context, evidence);
        let total_count = operations.len();
        // The anomalous operation is usually last, so keep it even if truncation would remove it.
        let culprit = operations
            .iter()
            .skip(limits.max_operations)
            .find(|candidate| Some(candidate.index()) == evidence.culprit)
            .copied();
        operations.truncate(limits.max_operations);
        operations.extend(culprit);
        let omitted_count = total_count - operations.len();
        let indices = operations.iter().map(|operation| operation.index()).collect();
        let link_scope = LinkScope { prefix: format!("e{ordinal}"), operations: indices };
        Counterexample { context, checker, evidence, limits, operations, omitted_count, link_scope }
    }

    fn witness_section(&self, timeline_position: TimelinePosition) -> Section {
        let Counterexample { checker, evidence, .. } = self;
        let mut blocks = self.overview_blocks(timeline_position);
        blocks.push(Block::Note(format!("The {checker} checker found this anomaly: {}.", anomaly_heading(evidence))));

        // A violation can consist of nodes that disagree, without any client operation.
        let title = if evidence.operations.is_empty() { "Violation" } else { "Counterexample" };
        Section::new("witness", title, vec![Block::Scoped(self.link_scope.clone(), blocks)])
    }

    fn argument_section(&self) -> Option<Section> {
        let steps = self.steps();
        if steps.is_empty() {
            return None;
        }
        let blocks = vec![Block::Scoped(self.link_scope.clone(), vec![Block::Steps(steps)])];
        Some(Section::new("argument", "Explanation", blocks))
    }

    /// Returns the timeline and the table of operations, or only the summary if the counterexample has no operations.
    fn overview_blocks(&self, timeline_position: TimelinePosition) -> Vec<Block> {
        if self.operations.is_empty() {
            return vec![Block::Text(truncate_to(&self.evidence.summary, MAX_STEP_CHARS))];
        }

        let mut table = operations_table(self.context, self.evidence, &self.operations);
        table.omitted_rows = self.omitted_count;
        let mut blocks = vec![match self.operations.len() {
            ..=MAX_EXPANDED_ROWS => Block::Table(table),
            row_count => Block::LongDetails(format!("Table of {row_count} operations"), vec![Block::Table(table)]),
        }];

        let legal_order = self.legal_order();
        blocks.extend(legal_order.as_ref().map(|order| Block::Note(explanation::describe_legal_order(order))));
        let account = (timeline_position == TimelinePosition::Collapsed).then(|| self.context.account()).flatten();
        let names = account.map_or_default(|account| ValueNames::new(self.context, account));
        match (timeline_position, self.timeline(legal_order.as_ref(), &names, &[])) {
            (TimelinePosition::Section, Some(timeline)) => blocks.insert(0, timeline),
            (TimelinePosition::Collapsed, Some(timeline)) => {
                blocks.push(Block::Details("Timeline of the clients".to_owned(), vec![timeline]));
            }
            (TimelinePosition::Top, _) | (_, None) => {}
        }
        blocks
    }

    fn legal_order(&self) -> Option<LegalOrder> {
        let checker = OrderChecker::new(self.context, self.checker).filter(|_| self.omitted_count == 0)?;
        checker.longest_legal_order(&self.operations, self.evidence.culprit)
    }

    fn timeline(&self, legal_order: Option<&LegalOrder>, names: &ValueNames, steps: &[Step]) -> Option<Block> {
        if self.operations.is_empty() {
            return None;
        }

        let marks = timeline::Marks { legal_order, names, steps };
        Some(timeline::render_figure(
            self.context,
            self.evidence,
            &self.operations,
            &self.link_scope,
            self.limits.context_operations,
            &marks,
        ))
    }

    /// Returns the steps of the explanation, truncated to the limits.
    fn steps(&self) -> Vec<String> {
        let steps = explanation::explanation_steps(self.context, self.checker, self.evidence, &self.operations);
        let omitted_count = steps.len().saturating_sub(self.limits.max_steps);
        let note = (omitted_count > 0).then(|| {
            format!("Omitted: {}. See results.json for the full explanation.", format_count(omitted_count, "step"))
        });
        steps.iter().take(self.limits.max_steps).map(|step| truncate_to(step, MAX_STEP_CHARS)).chain(note).collect()
    }
}

/// Returns a table with one row for each of `operations`.
fn operations_table(context: &ReportContext<'_>, evidence: &Evidence, operations: &[&Operation<'_>]) -> CaptionedTable {
    let headings = ["operation", "process", "node", "started", "completed", "request", "outcome", "result or error"];
    let mut table = CaptionedTable::new_text("Operations in the counterexample", &headings);
    for operation in operations {
        let is_culprit = evidence.culprit == Some(operation.index());
        let completion_text =
            operation.completion().map_or_else(|| "never".to_owned(), |event| format_timestamp(event.time));
        let class = if is_culprit { "culprit" } else { "" };
        table.push(
            RowAttributes { operation: Some(operation.index()), x_position: None, class },
            [
                format!("#{}", operation.index()),
                operation.process().to_string(),
                operation.invocation().node.unwrap_or("–").to_owned(),
                format_timestamp(operation.invocation().time),
                completion_text,
                truncate(&context.format_request(operation)),
                format!("{}{}", formatting::outcome(operation), if is_culprit { ", anomalous" } else { "" }),
                format_response(context, operation).map_or_else(|| "–".to_owned(), |response| truncate(&response)),
            ],
        );
    }
    table
}

/// Returns the name of the anomaly and its key, such as `lost on key "a"`.
fn anomaly_heading(evidence: &Evidence) -> String {
    match evidence.key.as_str() {
        "" => truncate(&evidence.anomaly),
        key => format!("{} on key {}", truncate(&evidence.anomaly), truncate(key)),
    }
}
