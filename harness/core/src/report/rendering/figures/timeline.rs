//! Renders the timeline of a counterexample. The timeline has a lane for each process and a bar for each operation,
//! with the faults shaded in the background.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::time::Duration;

use maud::{Html, html};
use netsplit_checker::{Evidence, Operation, Value};

use super::axis::{Axis, LINE_HEIGHT, LabelLayout, WIDTH, label_x, text_width};
use super::shapes::{BADGE_SIZE, cross, render_badge};
use crate::report::facts::context::ReportContext;
use crate::report::facts::orders::LegalOrder;
use crate::report::rendering::document::{Block, LinkScope};
use crate::report::sentences::formatting;
use crate::report::sentences::step::Step;
use crate::report::sentences::value_names::ValueNames;

/// The maximum number of lanes, unless the counterexample itself needs more. The caption states how many operations are
/// omitted.
const MAX_LANES: usize = 16;
const MAX_LABEL_CHARS: usize = 52;
const BAR_HEIGHT: u64 = 12;
/// If an operation takes longer than this duration, the timeline shows only its start and end.
const LONG_OPERATION_THRESHOLD: Duration = Duration::from_secs(3);
/// The duration that is always shown at each end of a long operation and at the start of a fault.
const MIN_VISIBLE_DURATION: Duration = Duration::from_millis(250);

/// The lane of one process, with its vertical position and its bars.
struct Lane<'s, 'a> {
    process: u64,
    top: u64,
    height: u64,
    bars: Vec<Bar<'s, 'a>>,
}

struct Bar<'s, 'a> {
    operation: &'s Operation<'a>,
    /// The label's text, x position and line number. Only operations of the counterexample have a label.
    label: Option<(String, u64, u64)>,
}

/// The marks on a timeline, in addition to the operations.
pub(crate) struct Marks<'m> {
    pub(crate) legal_order: Option<&'m LegalOrder>,
    pub(crate) names: &'m ValueNames,
    /// The steps of the cause, whose numbers appear below the axis.
    pub(crate) steps: &'m [Step],
}

/// Returns the timeline and its caption. The timeline includes at most `max_other_operations` operations that are not
/// part of the counterexample, and the caption states how many are omitted.
pub(crate) fn render_figure(
    context: &ReportContext<'_>,
    evidence: &Evidence,
    operations: &[&Operation<'_>],
    scope: &LinkScope,
    max_other_operations: usize,
    marks: &Marks<'_>,
) -> Block {
    let axis = Axis::covering(required_spans(context, operations));
    let (visible_operations, omitted_count) =
        select_operations(context, &axis, operations, scope, max_other_operations);
    let top = axis.plot_top(context);
    let lanes = layout_lanes(context, &axis, &visible_operations, &scope.operations, marks.names, top + 6);
    let bottom = lanes.last().map_or(top, |lane| lane.top + lane.height) + 4;
    let id = format!("{}-timeline", scope.prefix);
    let heal_time = context.heal_time();
    let (badges, badge_height) = render_step_numbers(context, &axis, marks.steps, bottom + 22);
    let svg_markup = html! {
        svg.zoomable viewBox=(format!("0 0 {WIDTH} {}", bottom + 22 + badge_height)) role="group" aria-labelledby=(format!("{id}-title")) aria-describedby=(format!("{id}-desc")) {
            title id=(format!("{id}-title")) { "Timeline of the operations" }
            desc id=(format!("{id}-desc")) {
                "Each row is a process, and each bar is an operation from invocation to completion. " (axis.describe())
                " The table above has the same data."
            }
            (axis.render_bands(context, 4, bottom))
            (axis.render_ticks(4, bottom))
            @if axis.overlaps(heal_time, heal_time) { (axis.render_heal_line(context, bottom)) }
            @for lane in &lanes { (render_lane(context, &axis, evidence, scope, lane)) }
            @if let Some(order) = marks.legal_order { (render_legal_order(context, &axis, &lanes, order)) }
            (badges)
        }
    };
    let mut caption =
        format!("{} {}", axis.describe(), legend(context, &axis, &visible_operations, operations.len()).join(" "));
    if marks.legal_order.is_some() {
        caption
            .push_str(" The blue line is a longest legal order, and the red line leads to a step that cannot follow.");
    }
    if omitted_count > 0 {
        let _infallible =
            write!(caption, " Not shown: {}.", formatting::format_count(omitted_count, "other operation"));
    }
    Block::Figure(svg_markup, caption)
}

/// Returns a legend sentence for each symbol that appears in the timeline.
fn legend(
    context: &ReportContext<'_>,
    axis: &Axis,
    visible_operations: &[&Operation<'_>],
    counterexample_len: usize,
) -> Vec<&'static str> {
    let [has_ok, has_fail, has_info] = super::rates::count_outcomes(visible_operations).map(|count| count > 0);
    let has_visible_fault = |effective| axis.visible_faults(context).any(|fault| fault.is_effective == effective);
    let symbols = [
        (has_ok, "A filled bar succeeded (ok)."),
        (has_fail, "A hollow bar failed and had no effect (fail)."),
        (
            has_info,
            "A dashed bar has an unknown outcome (info). It extends to the end because it may still take effect.",
        ),
        (
            visible_operations.len() > counterexample_len,
            "Labeled bars belong to the counterexample. Pale bars are other operations on the same key.",
        ),
        (has_visible_fault(true), "Colored areas are faults."),
        (has_visible_fault(false), "A fault with dashed edges had no effect."),
        (
            axis.overlaps(context.heal_time(), context.heal_time()),
            "The dotted vertical line marks the end of the main phase, when all faults have ended.",
        ),
    ];
    symbols.into_iter().filter(|(is_present, _)| *is_present).map(|(_, meaning)| meaning).collect()
}

/// Returns the time spans that the axis must show. These cover the counterexample's operations and, for up to three
/// gaps between operations, the first effective fault in the gap.
pub(crate) fn required_spans(context: &ReportContext<'_>, operations: &[&Operation<'_>]) -> Vec<(Duration, Duration)> {
    let mut spans = Vec::new();
    for operation in operations {
        let start = operation.invocation().time;
        // An operation with an unknown outcome can take effect until the end of the run. That span would compress the
        // rest of the axis, so use the completion time instead.
        let end = operation.completion().map_or(start, |event| event.time);
        if end.saturating_sub(start) > LONG_OPERATION_THRESHOLD {
            spans.extend([(start, start + MIN_VISIBLE_DURATION), (end.saturating_sub(MIN_VISIBLE_DURATION), end)]);
        } else {
            spans.push((start, end));
        }
    }
    spans.sort();
    let first_fault_in_gap = |pair: &[(Duration, Duration)]| {
        let (start, end) = (pair[0].1, pair[1].0);
        let fault =
            context.faults().find(|fault| fault.is_effective && fault.start_time > start && fault.start_time < end)?;
        Some((fault.start_time, fault.end_time.min(fault.start_time + MIN_VISIBLE_DURATION).min(end)))
    };
    let fault_spans: Vec<(Duration, Duration)> = spans.windows(2).filter_map(first_fault_in_gap).take(3).collect();
    spans.extend(fault_spans);
    spans
}

/// Selects the operations to draw: the counterexample's operations, and then other operations on the same keys, up to
/// the limits. Also returns the number of omitted operations.
fn select_operations<'s, 'a, 'r: 'a>(
    context: &'s ReportContext<'r>,
    axis: &Axis,
    operations: &[&'s Operation<'a>],
    scope: &LinkScope,
    max_other_operations: usize,
) -> (Vec<&'s Operation<'a>>, usize) {
    let keys: BTreeSet<&Value> = operations.iter().map(|operation| operation.key()).collect();
    let mut processes: BTreeSet<u64> = operations.iter().map(|operation| operation.process()).collect();
    let mut visible_operations = operations.to_vec();
    let mut omitted_count = 0;
    for operation in &context.operations {
        let is_off_axis = !axis.overlaps(operation.invocation().time, context.end_time(operation));
        if is_off_axis || scope.operations.contains(&operation.index()) || !keys.contains(operation.key()) {
            continue;
        }
        let has_lane = processes.contains(&operation.process()) || processes.len() < MAX_LANES;
        if has_lane && visible_operations.len() < operations.len() + max_other_operations {
            processes.insert(operation.process());
            visible_operations.push(operation);
        } else {
            omitted_count += 1;
        }
    }
    visible_operations.sort_by_key(|operation| operation.invoked_at());
    (visible_operations, omitted_count)
}

fn layout_lanes<'s, 'a>(
    context: &ReportContext<'_>,
    axis: &Axis,
    visible_operations: &[&'s Operation<'a>],
    counterexample_indices: &BTreeSet<u64>,
    names: &ValueNames,
    mut top: u64,
) -> Vec<Lane<'s, 'a>> {
    let mut operations_by_process: BTreeMap<u64, Vec<&'s Operation<'a>>> = BTreeMap::new();
    for operation in visible_operations {
        operations_by_process.entry(operation.process()).or_default().push(operation);
    }
    let mut lanes = Vec::new();
    for (process, operations) in operations_by_process {
        let mut label_layout = LabelLayout::default();
        let mut bars = Vec::new();
        for operation in operations {
            let label = counterexample_indices.contains(&operation.index()).then(|| {
                let label = operation_label(context, operation, names);
                let x = label_x(axis.x(operation.invocation().time), &label);
                let label_line = label_layout.place(x, x + text_width(&label));
                (label, x, label_line)
            });
            bars.push(Bar { operation, label });
        }
        let height = label_layout.line_count() * LINE_HEIGHT + BAR_HEIGHT + 10;
        lanes.push(Lane { process, top, height, bars });
        top += height;
    }
    lanes
}

fn operation_label(context: &ReportContext<'_>, operation: &Operation<'_>, names: &ValueNames) -> String {
    let text = names.all().iter().fold(formatting::format_request_and_response(context, operation), |text, named| {
        text.replace(&format!("\"{}\"", named.value), named.name)
    });
    let node = formatting::node_suffix(operation);
    format!("#{} {}{node}", operation.index(), formatting::truncate_to(&text, MAX_LABEL_CHARS))
}

fn render_lane(
    context: &ReportContext<'_>,
    axis: &Axis,
    evidence: &Evidence,
    scope: &LinkScope,
    lane: &Lane<'_, '_>,
) -> Html {
    let bottom = lane.top + lane.height;
    let bar_top = bottom - BAR_HEIGHT - 5;
    html! {
        line.lane x1="0" y1=(bottom) x2=(WIDTH) y2=(bottom) {}
        text.lanelabel x="4" y=(bar_top + 10) { "process " (lane.process) }
        @for bar in &lane.bars {
            @let operation = bar.operation;
            @let (x, end) = (axis.x(operation.invocation().time), axis.x(context.end_time(operation)));
            @let class = formatting::outcome_class(operation);
            @let width = end.saturating_sub(x).max(4);
            @if let Some((label, label_x, label_line)) = &bar.label {
                @let anchor_id = scope.row_id(operation.index());
                @let culprit_class = if evidence.culprit == Some(operation.index()) { "culprit" } else { "" };
                a id=(format!("{anchor_id}-bar")) href=(format!("#{anchor_id}")) data-op=(anchor_id) class=(culprit_class) {
                    title { (label) ", " (formatting::outcome(operation)) ", from " (formatting::format_timestamp(operation.invocation().time)) }
                    rect class=(format!("bar {class} told")) x=(x) y=(bar_top) width=(width) height=(BAR_HEIGHT) rx="2" {}
                    text.barlabel x=(label_x) y=(lane.top + label_line * LINE_HEIGHT + 13) { (label) }
                }
            } @else {
                rect class=(format!("bar {class} around")) x=(x) y=(bar_top) width=(width) height=(BAR_HEIGHT) rx="2" {
                    title { (operation_label(context, operation, &ValueNames::default())) ", " (formatting::outcome(operation)) }
                }
            }
        }
    }
}

/// Renders the numbers of the steps below `top`. Also returns their height.
fn render_step_numbers(context: &ReportContext<'_>, axis: &Axis, steps: &[Step], top: u64) -> (Html, u64) {
    let mut layout = LabelLayout::default();
    let badges = html! {
        @for (number, step) in (1..).zip(steps).filter(|(_, step)| step.at <= context.end) {
            @let x = axis.x(step.at);
            @let line = layout.place(x - BADGE_SIZE / 2, x + BADGE_SIZE / 2 - 6);
            (render_badge(number, x, top + line * BADGE_SIZE + BADGE_SIZE / 2))
        }
    };
    (badges, layout.line_count() * BADGE_SIZE)
}

/// Connects a point in each operation of the order, as Porcupine does (Athalye, github.com/anishathalye/porcupine).
fn render_legal_order(context: &ReportContext<'_>, axis: &Axis, lanes: &[Lane<'_, '_>], order: &LegalOrder) -> Html {
    let mut points: Vec<(u64, u64)> = Vec::new();
    for operation in order.operations.iter().chain([&order.blocked]).filter_map(|index| context.operation(*index)) {
        let Some(lane) = lanes.iter().find(|lane| lane.process == operation.process()) else { continue };
        let previous_x = points.last().map_or(0, |(x, _)| *x);
        let x = (axis.x(operation.invocation().time).max(previous_x) + 10).min(axis.x(context.end_time(operation)));
        points.push((x, lane.top + lane.height - 5 - BAR_HEIGHT / 2));
    }
    let [legal_points @ .., (blocked_x, blocked_y)] = points.as_slice() else { return html! {} };
    let coordinates: Vec<String> = legal_points.iter().map(|(x, y)| format!("{x},{y}")).collect();

    html! {
        g.legal {
            polyline points=(coordinates.join(" ")) {}
            @for (x, y) in legal_points { circle cx=(x) cy=(y) r="4" {} }
            @if let Some((x, y)) = legal_points.last() {
                line.blocked x1=(x) y1=(y) x2=(blocked_x) y2=(blocked_y) {}
                path.blocked d=(cross(*blocked_x, *blocked_y)) {}
            }
        }
    }
}
