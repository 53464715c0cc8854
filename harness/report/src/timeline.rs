//! The timeline of a contradiction: a lane per process, a bar per operation, the faults behind them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use maud::{Markup, html};
use netsplit_checker::{Evidence, Operation, Value};

use super::axis::{Axis, LINE_HEIGHT, LabelLayout, PLOT_LEFT, PLOT_RIGHT, WIDTH, text_width};
use super::document::LinkScope;
use super::story::ReportContext;
use super::words;

/// Beyond these, a figure shows less and says so.
const MAX_LANES: usize = 16;
const MAX_LABEL_CHARS: usize = 52;
const BAR_HEIGHT: u64 = 12;
/// An operation that takes longer is shown at its two ends only.
pub(super) const LONG_OPERATION_THRESHOLD: Duration = Duration::from_secs(3);
/// As much of a long operation, and of a fault, is surely shown.
const MIN_VISIBLE_DURATION: Duration = Duration::from_millis(250);

/// A lane with its bars, from top to bottom.
struct Lane<'s, 'a> {
    process: u64,
    top: u64,
    height: u64,
    bars: Vec<Bar<'s, 'a>>,
}

struct Bar<'s, 'a> {
    operation: &'s Operation<'a>,
    /// The label, where it stands and in which line, if the operation is of the evidence.
    label: Option<(String, u64, u64)>,
}

/// The figure, with at most so many operations that are not of the evidence, and a caption that says what it leaves out.
pub(super) fn figure(
    context: &ReportContext<'_>,
    evidence: &Evidence,
    operations: &[&Operation<'_>],
    scope: &LinkScope,
    max_other_operations: usize,
) -> (Markup, String) {
    let axis = Axis::covering(required_spans(context, operations));
    let (visible_operations, omitted) = select_operations(context, &axis, operations, max_other_operations);
    let top = 8 + axis.label_line_count(context) * LINE_HEIGHT;
    let lanes = layout_lanes(&axis, &visible_operations, &scope.operations, top + 6);
    let bottom = lanes.last().map_or(top, |lane| lane.top + lane.height) + 4;
    let id = format!("{}-timeline", scope.prefix);
    let heal_time = context.heal_time();
    let svg_markup = html! {
        svg.zoomable viewBox=(format!("0 0 {WIDTH} {}", bottom + 22)) role="group" aria-labelledby=(format!("{id}-title")) aria-describedby=(format!("{id}-desc")) {
            title id=(format!("{id}-title")) { "Timeline of the operations" }
            desc id=(format!("{id}-desc")) {
                "Each row is a process, and each bar is an operation from invocation to completion. " (axis.describe())
                " The table above has the same data."
            }
            (axis.bands(context, 4, bottom))
            (axis.ticks(4, bottom))
            @if axis.overlaps(heal_time, heal_time) {
                line.heal x1=(axis.x(heal_time)) y1="4" x2=(axis.x(heal_time)) y2=(bottom) { title { "end of all faults" } }
            }
            @for lane in &lanes { (render_lane(context, &axis, evidence, scope, lane)) }
        }
    };
    let mut caption =
        format!("{} {}", axis.describe(), legend(context, &axis, &visible_operations, operations.len()).join(" "));
    caption.push_str(&words::omission_note(omitted, "other operation"));
    (svg_markup, caption)
}

/// What the symbols mean that are in the figure.
fn legend(
    context: &ReportContext<'_>,
    axis: &Axis,
    visible_operations: &[&Operation<'_>],
    counterexample_len: usize,
) -> Vec<&'static str> {
    let has_outcome = |class| visible_operations.iter().any(|operation| words::outcome_class(operation) == class);
    let has_fault = |effective| {
        context
            .faults()
            .any(|has_fault| has_fault.effective == effective && axis.overlaps(has_fault.from, has_fault.to))
    };
    let symbols = [
        (has_outcome("ok"), "A filled bar succeeded (ok)."),
        (has_outcome("fail"), "A hollow bar failed and had no effect (fail)."),
        (
            has_outcome("info"),
            "A dashed bar has an unknown outcome (info). It extends to the end because it may still take effect.",
        ),
        (
            visible_operations.len() > counterexample_len,
            "Labeled bars belong to the counterexample. Pale bars are other operations on the same key.",
        ),
        (has_fault(true), "Shaded areas are faults."),
        (has_fault(false), "A fault with dashed edges had no effect."),
    ];
    symbols.into_iter().filter(|(is_present, _)| *is_present).map(|(_, meaning)| meaning).collect()
}

/// The times that have to be seen: of the evidence's operations, and between two of them the first fault that hit.
pub(super) fn required_spans(context: &ReportContext<'_>, operations: &[&Operation<'_>]) -> Vec<(Duration, Duration)> {
    let mut spans = Vec::new();
    for operation in operations {
        let from = operation.invocation.time;
        // an unknown operation may take effect until the end, which would squeeze the rest: its completion bounds it
        let to = operation.completion.map_or(from, |event| event.time);
        if to.saturating_sub(from) > LONG_OPERATION_THRESHOLD {
            spans.extend([(from, from + MIN_VISIBLE_DURATION), (to.saturating_sub(MIN_VISIBLE_DURATION), to)]);
        } else {
            spans.push((from, to));
        }
    }
    spans.sort();
    let first_fault = |pair: &[(Duration, Duration)]| {
        let (from, to) = (pair[0].1, pair[1].0);
        let fault = context.faults().find(|fault| fault.effective && fault.from > from && fault.from < to)?;
        Some((fault.from, fault.to.min(fault.from + MIN_VISIBLE_DURATION).min(to)))
    };
    let faults: Vec<(Duration, Duration)> = spans.windows(2).filter_map(first_fault).take(3).collect();
    spans.extend(faults);
    spans
}

/// The operations to draw: the evidence's, then those on the same objects, as far as there is room.
fn select_operations<'s, 'a>(
    context: &'s ReportContext<'a>,
    axis: &Axis,
    operations: &[&'s Operation<'a>],
    max_other_operations: usize,
) -> (Vec<&'s Operation<'a>>, usize) {
    let keys: BTreeSet<&Value> = operations.iter().map(|operation| &operation.invocation.key).collect();
    let mut processes: BTreeSet<u64> = operations.iter().map(|operation| operation.process()).collect();
    let counterexample_indices: BTreeSet<u64> = operations.iter().map(|operation| operation.index()).collect();
    let mut visible_operations = operations.to_vec();
    let mut omitted = 0;
    for operation in &context.operations {
        let is_off_axis = !axis.overlaps(operation.invocation.time, context.end_time(operation));
        if is_off_axis
            || counterexample_indices.contains(&operation.index())
            || !keys.contains(&operation.invocation.key)
        {
            continue;
        }
        let has_lane = processes.contains(&operation.process()) || processes.len() < MAX_LANES;
        if has_lane && visible_operations.len() < operations.len() + max_other_operations {
            processes.insert(operation.process());
            visible_operations.push(operation);
        } else {
            omitted += 1;
        }
    }
    visible_operations.sort_by_key(|operation| operation.invoked_at);
    (visible_operations, omitted)
}

fn layout_lanes<'s, 'a>(
    axis: &Axis,
    visible_operations: &[&'s Operation<'a>],
    counterexample_indices: &BTreeSet<u64>,
    top: u64,
) -> Vec<Lane<'s, 'a>> {
    let mut by_process: BTreeMap<u64, Vec<&'s Operation<'a>>> = BTreeMap::new();
    for operation in visible_operations {
        by_process.entry(operation.process()).or_default().push(operation);
    }
    let mut top = top;
    let layout_lane = |(process, operations): (u64, Vec<&'s Operation<'a>>)| {
        let mut levels = LabelLayout::default();
        let bars: Vec<Bar<'s, 'a>> = operations
            .into_iter()
            .map(|operation| {
                let label = counterexample_indices.contains(&operation.index()).then(|| {
                    let label = operation_label(operation);
                    let x = label_x(axis, operation, &label);
                    let level = levels.place(x, x + text_width(&label));
                    (label, x, level)
                });
                Bar { operation, label }
            })
            .collect();
        let layout_lane = Lane { process, top, height: levels.line_count() * LINE_HEIGHT + BAR_HEIGHT + 10, bars };
        top += layout_lane.height;
        layout_lane
    };
    by_process.into_iter().map(layout_lane).collect()
}

fn operation_label(operation: &Operation<'_>) -> String {
    let node = operation.invocation.node.as_deref().map_or_else(String::new, |node| format!(" at {node}"));
    format!(
        "#{} {}{node}",
        operation.index(),
        words::truncate_to(&words::format_request_and_response(operation), MAX_LABEL_CHARS)
    )
}

/// Above the beginning of its bar, unless it would run out of the figure there.
fn label_x(axis: &Axis, operation: &Operation<'_>, label: &str) -> u64 {
    axis.x(operation.invocation.time).min(PLOT_RIGHT.saturating_sub(text_width(label))).max(PLOT_LEFT)
}

fn render_lane(
    context: &ReportContext<'_>,
    axis: &Axis,
    evidence: &Evidence,
    scope: &LinkScope,
    lane: &Lane<'_, '_>,
) -> Markup {
    let bottom = lane.top + lane.height;
    let bar_top = bottom - BAR_HEIGHT - 5;
    html! {
        line.lane x1="0" y1=(bottom) x2=(WIDTH) y2=(bottom) {}
        text.lanelabel x="4" y=(bar_top + 10) { "process " (lane.process) }
        @for bar in &lane.bars {
            @let operation = bar.operation;
            @let (x, end) = (axis.x(operation.invocation.time), axis.x(context.end_time(operation)));
            @let class = words::outcome_class(operation);
            @let width = end.saturating_sub(x).max(4);
            @if let Some((label, label_x, level)) = &bar.label {
                @let name = format!("{}-{}", scope.prefix, operation.index());
                @let culprit_class = if evidence.culprit == Some(operation.index()) { "culprit" } else { "" };
                a id=(format!("{name}-bar")) href=(format!("#{name}")) data-op=(name) class=(culprit_class) {
                    title { (label) ", " (words::outcome(operation)) ", from " (words::format_timestamp(operation.invocation.time)) }
                    rect class=(format!("bar {class} told")) x=(x) y=(bar_top) width=(width) height=(BAR_HEIGHT) rx="2" {}
                    text.barlabel x=(label_x) y=(lane.top + level * LINE_HEIGHT + 13) { (label) }
                }
            } @else {
                rect class=(format!("bar {class} around")) x=(x) y=(bar_top) width=(width) height=(BAR_HEIGHT) rx="2" {
                    title { (operation_label(operation)) ", " (words::outcome(operation)) }
                }
            }
        }
    }
}
