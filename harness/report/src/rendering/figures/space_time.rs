//! Renders the space-time diagram (Lamport 1978) for a counterexample. The diagram has a line for each host and an
//! arrow for each message.

use std::collections::BTreeSet;
use std::time::Duration;

use maud::{Markup, html};
use netsplit_checker::{Operation, Outcome};
use netsplit_nemesis::Step;

use super::axis::{Axis, LINE_HEIGHT, LabelLayout, PLOT_LEFT, PLOT_RIGHT, WIDTH, text_width};
use super::log_marks::{self, LogMark};
use super::timeline;
use crate::facts::account::lineage::related_log_indexes;
use crate::facts::context::ReportContext;
use crate::facts::message_trace::{self, DeliveryOutcome, TracedMessage, host_name, target_hosts};
use crate::plan::CLIENTS;
use crate::rendering::document::{Block, LinkScope};
use crate::rendering::table::captioned::CaptionedTable;
use crate::sentences::formatting;
use crate::sentences::programs::checks::{FailedCheck, Hop};

/// The maximum number of messages in the diagram and rows in its table. The report states how many it omits.
const MAX_MESSAGES: usize = 260;
const MAX_ROWS: usize = 40;
/// The time that the diagram shows after a labeled message is sent.
const HOP_SPAN: Duration = Duration::from_millis(40);
/// The vertical distance between the lines of two hosts, in SVG units.
const LANE_HEIGHT: u64 = 58;

/// A message in the diagram, and whether it belongs to an operation of the counterexample.
struct DiagramMessage<'a> {
    traced: TracedMessage<'a>,
    is_in_counterexample: bool,
    /// The client process that sent or received the message, if its operation is part of the counterexample.
    process: Option<u64>,
    label: Option<String>,
}

impl DiagramMessage<'_> {
    /// Returns the name of the lane for `endpoint`, which is the message's sender or receiver.
    fn lane_name(&self, context: &ReportContext<'_>, endpoint: u16) -> String {
        match (host_name(context, endpoint), self.process) {
            (CLIENTS, Some(process)) => client_lane_name(process),
            (CLIENTS, None) => OTHER_CLIENTS_LANE.to_owned(),
            (node, _) => node.to_owned(),
        }
    }
}

/// The name of the shared lane for clients whose operations are not part of the counterexample.
const OTHER_CLIENTS_LANE: &str = "other clients";

fn client_lane_name(process: u64) -> String {
    format!("client {process}")
}

/// Returns the diagram and its table, or `None` if there are no operations or no recorded messages.
pub(crate) fn blocks(
    context: &ReportContext<'_>,
    operations: &[&Operation<'_>],
    scope: &LinkScope,
) -> Option<Vec<Block>> {
    if operations.is_empty() || context.recording.record.messages.is_empty() {
        return None;
    }
    let trail = FailedCheck::first(context).map(|check| check.trail(context)).unwrap_or_default();
    let mut spans = timeline::required_spans(context, operations);
    spans.extend(trail.iter().map(|hop| (hop.sent_at, hop.sent_at + HOP_SPAN)));
    let axis = Axis::covering(spans);
    let MessageSelection { messages, omitted_count, locally_served_ops } =
        select_messages(context, &axis, operations, &trail);
    let lanes = lane_names(context, &messages, operations);
    let marks = log_marks::select_marks(context, &axis);
    let figure = render_svg(context, &axis, &messages, &lanes, operations, scope, &marks);
    let mut caption = format!("{} {}", axis.describe(), legend(context, &axis, &messages, &lanes, &marks).join(" "));
    caption.push_str(&formatting::omission_note(omitted_count, "other message"));
    let (description, message_table) =
        (summarize_messages(&messages, context), build_message_table(context, &messages));
    let mut blocks = vec![Block::Text(description)];
    blocks.extend(locally_served_ops.iter().take(8).map(|(index, node)| {
        Block::Text(format!(
            "{node} served #{index} from its local state, without exchanging a message with another node."
        ))
    }));
    blocks.extend([
        Block::Figure(figure, caption),
        Block::Details("Messages as a table".to_owned(), vec![Block::Table(message_table)]),
    ]);
    Some(blocks)
}

/// Returns a legend sentence for each symbol that appears in the diagram.
fn legend(
    context: &ReportContext<'_>,
    axis: &Axis,
    diagram_messages: &[DiagramMessage<'_>],
    lanes: &[String],
    marks: &[LogMark<'_>],
) -> Vec<&'static str> {
    let any_message = |predicate: fn(&DiagramMessage<'_>) -> bool| diagram_messages.iter().any(predicate);
    let any_host_is_down = lanes.iter().any(|lane| !downtime_ranges(context, axis, lane).is_empty());
    let legend_entries = [
        (true, "Each horizontal line is a host. A message runs from its sender to the dot where it was received."),
        (
            any_message(|message| !message.is_in_counterexample),
            "Dark messages belong to the counterexample or to the nodes that served it. Other messages are pale.",
        ),
        (
            any_message(|message| matches!(message.traced.outcome, DeliveryOutcome::Delayed(_))),
            "A dashed amber message was delayed by a fault.",
        ),
        (
            any_message(|message| matches!(message.traced.outcome, DeliveryOutcome::Lost)),
            "A red message that ends in a cross was lost.",
        ),
        (
            any_message(|message| matches!(message.traced.outcome, DeliveryOutcome::Unread)),
            "A gray message that ends in a bar was never read, because the receiver timed out or the run ended.",
        ),
        (any_message(|message| message.traced.is_connection_attempt()), "A dotted message opens a connection."),
        (!marks.is_empty(), "A diamond is a log line."),
        (any_host_is_down, "A gray segment of a host's line means that the host was down."),
    ];
    legend_entries.into_iter().filter(|(is_present, _)| *is_present).map(|(_, meaning)| meaning).collect()
}

/// Summarizes the number of messages in the diagram, and how many were lost, delayed or never read.
fn summarize_messages(diagram_messages: &[DiagramMessage<'_>], context: &ReportContext<'_>) -> String {
    let count_matching = |predicate: fn(&DeliveryOutcome) -> bool| {
        diagram_messages.iter().filter(|message| predicate(&message.traced.outcome)).count()
    };
    let counterexample_count = diagram_messages.iter().filter(|message| message.is_in_counterexample).count();
    let lost_count = count_matching(|outcome| matches!(outcome, DeliveryOutcome::Lost));
    let delayed_count = count_matching(|outcome| matches!(outcome, DeliveryOutcome::Delayed(_)));
    let unread_count = count_matching(|outcome| matches!(outcome, DeliveryOutcome::Unread));
    let fault_effect = match (lost_count, delayed_count) {
        (0, 0) if context.case.schedule.is_empty() => "The run has no faults.".to_owned(),
        (0, 0) => "The network dropped none of them.".to_owned(),
        (lost_count, 0) => format!("Faults dropped {lost_count} of them."),
        (0, delayed_count) => format!("Faults delayed at least {delayed_count} of them."),
        (lost_count, delayed_count) => {
            format!("Faults dropped {lost_count} of them and delayed at least {delayed_count}.")
        }
    };
    let unread_sentence = if unread_count == 0 {
        String::new()
    } else {
        let verb = if unread_count == 1 { "was" } else { "were" };
        format!(" Another {unread_count} {verb} never read, because the receiver timed out or the run ended.")
    };
    let attempt_count = diagram_messages.iter().filter(|message| message.traced.is_connection_attempt()).count();
    format!(
        "The diagram shows {}, including {counterexample_count} for the counterexample and the nodes that served it. \
         {fault_effect}{unread_sentence}",
        describe_traffic(diagram_messages.len() - attempt_count, attempt_count)
    )
}

/// Lists connection attempts separately, because the statistics of a run do not count them as messages.
fn describe_traffic(message_count: usize, attempt_count: usize) -> String {
    let messages = formatting::format_count(message_count, "message");
    if attempt_count == 0 {
        return messages;
    }
    format!("{messages} and {}", formatting::format_count(attempt_count, "connection attempt"))
}

/// The messages that are selected for the diagram.
struct MessageSelection<'a> {
    /// The messages to draw. Messages of the counterexample take priority if there are too many.
    messages: Vec<DiagramMessage<'a>>,
    /// The number of visible messages that exceeded the limit.
    omitted_count: usize,
    /// The index and node of each operation that was served from the node's local state.
    locally_served_ops: Vec<(u64, String)>,
}

fn select_messages<'a>(
    context: &ReportContext<'a>,
    axis: &Axis,
    operations: &[&Operation<'_>],
    trail: &[Hop<'_>],
) -> MessageSelection<'a> {
    let is_visible = |sent_at, arrival_time: Option<Duration>| {
        axis.overlaps(sent_at, sent_at) || arrival_time.is_some_and(|time| axis.overlaps(time, time))
    };
    let visible_messages = message_trace::trace_messages(context, is_visible);
    let calls: Vec<ClientCall<'_>> = operations
        .iter()
        .filter_map(|operation| ClientCall::from_operation(context, &visible_messages, operation))
        .collect();
    let locally_served_ops = calls.iter().filter(|call| call.was_served_locally(context, &visible_messages));
    let locally_served_ops = locally_served_ops.map(|call| (call.index, call.node.to_owned())).collect();
    let find_hop = |traced: &TracedMessage<'_>| {
        let route = (traced.sent_at, host_name(context, traced.from), host_name(context, traced.to));
        trail.iter().find(|hop| (hop.sent_at, hop.from, hop.to) == route && !traced.is_connection_attempt())
    };
    // The messages of real programs have no recorded parents, so only their times can tell.
    let has_parents =
        !context.recording.contents.annotations.causes.messages.is_empty() && context.case.cluster.is_none();
    let log_indexes = related_log_indexes(context, operations);
    let is_related = |traced: &TracedMessage<'_>| {
        if has_parents {
            return log_indexes.contains(&traced.log_index);
        }
        find_hop(traced).is_some() || calls.iter().any(|call| call.includes_message(context, traced))
    };
    let is_in_counterexample: Vec<bool> = visible_messages.iter().map(is_related).collect();
    let client_process_of = |traced: &TracedMessage<'_>| {
        let involves_client = [traced.from, traced.to].iter().any(|&time| host_name(context, time) == CLIENTS);
        calls.iter().find(|call| involves_client && call.includes_message(context, traced)).map(|call| call.process)
    };
    let mut selected_indices: Vec<usize> = (0..visible_messages.len()).collect();
    // Prefer messages of the counterexample, then messages that were lost, delayed or never read.
    selected_indices.sort_by_key(|&time| {
        (!is_in_counterexample[time], matches!(visible_messages[time].outcome, DeliveryOutcome::Arrived(_)), time)
    });
    let omitted_count = selected_indices.len().saturating_sub(MAX_MESSAGES);
    selected_indices.truncate(MAX_MESSAGES);
    selected_indices.sort_unstable();
    let messages = selected_indices
        .into_iter()
        .map(|time| DiagramMessage {
            traced: visible_messages[time].clone(),
            is_in_counterexample: is_in_counterexample[time],
            label: find_hop(&visible_messages[time]).map(|hop| hop.label.clone()),
            process: client_process_of(&visible_messages[time]),
        })
        .collect();
    MessageSelection { messages, omitted_count, locally_served_ops }
}

/// The network view of an operation: its node, its time span, and the port of the connection that carried it.
struct ClientCall<'a> {
    index: u64,
    process: u64,
    is_ok: bool,
    node: &'a str,
    invoked_at: Duration,
    completed_at: Duration,
    port: Option<u16>,
}

impl<'a> ClientCall<'a> {
    /// Creates the call for `operation`, or returns `None` if the operation has no node.
    ///
    /// The call's connection is a client connection to the node that carried a request during the operation. If
    /// responses arrived when the operation completed, the connection must also have carried one of those responses.
    fn from_operation(
        context: &ReportContext<'_>,
        messages: &[TracedMessage<'_>],
        operation: &Operation<'a>,
    ) -> Option<ClientCall<'a>> {
        let node = operation.invocation.node.as_deref()?;
        let invoked_at = operation.invocation.time;
        let completed_at = operation.completion.map_or(invoked_at, |event| event.time);
        let connection_port = |traced: &TracedMessage<'_>| traced.connection.0;
        let is_between = |traced: &&TracedMessage<'_>, sender: &str, receiver: &str| {
            host_name(context, traced.from) == sender && host_name(context, traced.to) == receiver
        };
        let is_request = |traced: &&TracedMessage<'_>| {
            is_between(traced, CLIENTS, node) && traced.sent_at >= invoked_at && traced.sent_at <= completed_at
        };
        let is_response = |traced: &&TracedMessage<'_>| {
            is_between(traced, node, CLIENTS) && traced.arrival_time() == Some(completed_at)
        };
        let response_ports: BTreeSet<u16> = messages.iter().filter(is_response).map(connection_port).collect();
        let mut request_ports =
            messages.iter().filter(|traced| !traced.is_connection_attempt()).filter(is_request).map(connection_port);
        let request_port =
            request_ports.find(|request_port| response_ports.is_empty() || response_ports.contains(request_port));
        let is_ok = matches!(operation.outcome(), Outcome::Ok(_));
        Some(ClientCall {
            index: operation.index(),
            process: operation.process(),
            is_ok,
            node,
            invoked_at,
            completed_at,
            port: request_port,
        })
    }

    /// Returns whether the node served the operation from its local state, exchanging messages only with clients.
    fn was_served_locally(&self, context: &ReportContext<'_>, messages: &[TracedMessage<'_>]) -> bool {
        let is_fully_visible = self.completed_at.saturating_sub(self.invoked_at) <= timeline::LONG_OPERATION_THRESHOLD;
        let call_messages = || messages.iter().filter(|traced| self.includes_message(context, traced));
        let involves_client = |traced: &TracedMessage<'_>| {
            [traced.from, traced.to].iter().any(|&host_index| host_name(context, host_index) == CLIENTS)
        };
        self.is_ok && is_fully_visible && call_messages().next().is_some() && call_messages().all(involves_client)
    }

    /// Returns whether a message is the call's request or response, or a message between the call's node and another
    /// host during the call.
    fn includes_message(&self, context: &ReportContext<'_>, traced: &TracedMessage<'_>) -> bool {
        let endpoints = [host_name(context, traced.from), host_name(context, traced.to)];
        let involves_client = endpoints.contains(&CLIENTS);
        // A message that a client sends at the completion time is the client's next request.
        let is_during_call = traced.sent_at >= self.invoked_at
            && (traced.sent_at < self.completed_at || self.completed_at == self.invoked_at);
        is_during_call && endpoints.contains(&self.node) && (!involves_client || self.port == Some(traced.connection.0))
    }
}

/// Returns the lane names from top to bottom: the clients of the counterexample, the other clients, and then the nodes
/// that appear in the counterexample or in a message.
fn lane_names(
    context: &ReportContext<'_>,
    diagram_messages: &[DiagramMessage<'_>],
    operations: &[&Operation<'_>],
) -> Vec<String> {
    let endpoint_lanes = diagram_messages.iter().flat_map(|message| {
        [message.traced.from, message.traced.to].map(|endpoint| message.lane_name(context, endpoint))
    });
    let used_lanes: BTreeSet<String> = endpoint_lanes
        .chain(operations.iter().filter_map(|operation| operation.invocation.node.as_deref().map(str::to_owned)))
        .collect();
    let processes: BTreeSet<u64> = operations.iter().map(|operation| operation.process()).collect();
    let mut hosts: Vec<&str> = context.recording.record.hosts.iter().map(AsRef::as_ref).collect();
    let cluster_hosts = context.case.cluster().hosts();
    hosts.sort_by_key(|host| cluster_hosts.iter().position(|cluster_host| cluster_host == host));
    let other_lanes = std::iter::once(OTHER_CLIENTS_LANE).chain(hosts).filter(|name| used_lanes.contains(*name));
    processes.into_iter().map(client_lane_name).chain(other_lanes.map(str::to_owned)).collect()
}

fn render_svg(
    context: &ReportContext<'_>,
    axis: &Axis,
    diagram_messages: &[DiagramMessage<'_>],
    lanes: &[String],
    operations: &[&Operation<'_>],
    scope: &LinkScope,
    marks: &[LogMark<'_>],
) -> Markup {
    let mut label_layout = LabelLayout::default();
    let operation_labels: Vec<(u64, u64, String, &Operation<'_>)> = operations
        .iter()
        .map(|operation| {
            let label = format!("#{} {}", operation.index(), operation.f());
            let x = axis.x(operation.invocation.time).min(PLOT_RIGHT.saturating_sub(text_width(&label))).max(PLOT_LEFT);
            (x, label_layout.place(x, x + text_width(&label)), label, *operation)
        })
        .collect();
    let top = 8 + axis.label_line_count(context) * LINE_HEIGHT;
    let first_lane_y = top + label_layout.line_count() * LINE_HEIGHT + 24;
    let lane_y =
        |name: &str| first_lane_y + LANE_HEIGHT * lanes.iter().position(|lane| lane == name).unwrap_or(0) as u64;
    let bottom = first_lane_y + LANE_HEIGHT * (lanes.len() as u64).saturating_sub(1) + 16;
    let id = format!("{}-messages", scope.prefix);
    html! {
        svg.zoomable viewBox=(format!("0 0 {WIDTH} {}", bottom + 22)) role="group" aria-labelledby=(format!("{id}-title")) aria-describedby=(format!("{id}-desc")) {
            title id=(format!("{id}-title")) { "Space-time diagram of the messages around the counterexample" }
            desc id=(format!("{id}-desc")) { "Each horizontal line is a host, and each slanted line is a message. " (axis.describe()) " The table below has the same data." }
            (axis.render_bands(context, 4, bottom))
            (axis.render_ticks(4, bottom))
            @for name in lanes {
                line.host x1=(PLOT_LEFT) y1=(lane_y(name)) x2=(PLOT_RIGHT) y2=(lane_y(name)) {}
                text.lanelabel x="4" y=(lane_y(name) + 4) { (name) }
                @for (from, to) in downtime_ranges(context, axis, name) { line.down x1=(from) y1=(lane_y(name)) x2=(to) y2=(lane_y(name)) { title { (name) " is down" } } }
            }
            @for message in diagram_messages { (render_arrow(context, axis, message, &lane_y)) }
            (render_arrow_labels(context, axis, diagram_messages, &lane_y))
            @for name in lanes { (log_marks::render_marks(marks, axis, name, lane_y(name))) }
            @for (x, label_line, label, operation) in &operation_labels {
                @let name = format!("{}-{}", scope.prefix, operation.index());
                @let (from, to) = (axis.x(operation.invocation.time), axis.x(context.end_time(operation)));
                a href=(format!("#{name}")) data-op=(name) {
                    rect class=(format!("bar {} told", formatting::outcome_class(operation))) x=(from) y=(lane_y(&client_lane_name(operation.process())) - 5) width=(to.saturating_sub(from).max(4)) height="10" rx="2" {}
                    text.barlabel x=(x) y=(top + label_line * LINE_HEIGHT + 14) { (label) }
                }
            }
        }
    }
}

/// Returns the x ranges of the axis during which the host is down.
fn downtime_ranges(context: &ReportContext<'_>, axis: &Axis, host_name: &str) -> Vec<(u64, u64)> {
    let stops_host =
        |step: &&Step| step.fault.stops_processes() && target_hosts(context, step).iter().any(|host| host == host_name);
    let steps = context.case.schedule.iter().filter(stops_host).map(|step| context.recording.resolve_step(step));
    let down_intervals =
        steps.map(|step| (step.at_ms.min(context.case.length_ms), step.ends_ms().min(context.case.length_ms)));
    let down_intervals = down_intervals.map(|(from, to)| (Duration::from_millis(from), Duration::from_millis(to)));
    down_intervals.filter(|(from, to)| axis.overlaps(*from, *to)).map(|(from, to)| (axis.x(from), axis.x(to))).collect()
}

/// Writes each label beside the start of its arrow. A label that finds no free line between the two lanes is left out.
fn render_arrow_labels(
    context: &ReportContext<'_>,
    axis: &Axis,
    messages: &[DiagramMessage<'_>],
    lane_y: &impl Fn(&str) -> u64,
) -> Markup {
    let mut layouts: std::collections::BTreeMap<u64, LabelLayout> = std::collections::BTreeMap::new();
    let mut seen = BTreeSet::new();
    let labels = messages.iter().filter_map(|message| {
        let traced = &message.traced;
        let label = message.label.as_ref().filter(|label| seen.insert((traced.sent_at, *label)))?;
        let [from, to] = [traced.from, traced.to].map(|endpoint| lane_y(&message.lane_name(context, endpoint)));
        let top = if from < to { from } else { from.saturating_sub(LANE_HEIGHT) };
        let x = (axis.x(traced.sent_at) + 4).min(PLOT_RIGHT.saturating_sub(text_width(label)));
        let offset = (layouts.entry(top).or_default().place(x, x + text_width(label)) + 1) * LINE_HEIGHT;
        (offset < LANE_HEIGHT).then_some((x, top + offset, label))
    });
    html! { @for (x, y, label) in labels { text.barlabel x=(x) y=(y) { (label) } } }
}

fn render_arrow(
    context: &ReportContext<'_>,
    axis: &Axis,
    message: &DiagramMessage<'_>,
    lane_y: &impl Fn(&str) -> u64,
) -> Markup {
    let traced = &message.traced;
    let [y1, y2] = [traced.from, traced.to].map(|endpoint| lane_y(&message.lane_name(context, endpoint)));
    let x1 = axis.x(traced.sent_at);
    let outcome_class = match traced.outcome {
        DeliveryOutcome::Arrived(_) => "arrived",
        DeliveryOutcome::Delayed(_) => "held",
        DeliveryOutcome::Lost => "lost",
        DeliveryOutcome::Unread => "unread",
    };
    let opening_class = if traced.is_connection_attempt() { "opening" } else { "" };
    let emphasis_class = if message.is_in_counterexample { "own" } else { "around" };
    // A message that never arrives ends halfway between the two lanes.
    let (x2, y2) = match traced.arrival_time() {
        Some(at) => (axis.x(at).max(x1 + 1), y2),
        None => (x1 + 12, u64::midpoint(y1, y2)),
    };
    html! {
        g class=(format!("flight {outcome_class} {emphasis_class} {opening_class}")) {
            title { (describe_message(context, traced)) }
            line x1=(x1) y1=(y1) x2=(x2) y2=(y2) {}
            @match traced.outcome {
                DeliveryOutcome::Arrived(_) | DeliveryOutcome::Delayed(_) => { circle cx=(x2) cy=(y2) r="2" {} },
                DeliveryOutcome::Lost => { path d=(format!("M{} {}l8 8m0 -8l-8 8", x2.saturating_sub(4), y2.saturating_sub(4))) {} },
                DeliveryOutcome::Unread => { path d=(format!("M{} {}h8", x2.saturating_sub(4), y2)) {} },
            }
        }
    }
}

fn describe_arrival(traced: &TracedMessage<'_>) -> String {
    match traced.outcome {
        DeliveryOutcome::Arrived(at) => formatting::format_timestamp(at),
        DeliveryOutcome::Delayed(at) => format!("delayed until {}", formatting::format_timestamp(at)),
        DeliveryOutcome::Lost => "lost because of a fault".to_owned(),
        DeliveryOutcome::Unread => "never read (the receiver timed out or the run ended)".to_owned(),
    }
}

fn describe_message(context: &ReportContext<'_>, traced: &TracedMessage<'_>) -> String {
    let (from, to) = (host_name(context, traced.from), host_name(context, traced.to));
    format!(
        "{from} → {to}, {}, sent {}, arrived: {}",
        formatting::truncate(&traced.text()),
        formatting::format_timestamp(traced.sent_at),
        describe_arrival(traced)
    )
}

/// Returns a table of the counterexample's messages and of all messages that were lost, delayed or never read.
fn build_message_table(context: &ReportContext<'_>, diagram_messages: &[DiagramMessage<'_>]) -> CaptionedTable {
    let mut table = CaptionedTable::new_text(
        "Messages of the counterexample and messages affected by a fault",
        &["sent", "from", "to", "content", "arrived"],
    );
    for DiagramMessage { traced, .. } in diagram_messages.iter().filter(|message| {
        message.is_in_counterexample || !matches!(message.traced.outcome, DeliveryOutcome::Arrived(_))
    }) {
        let (from, to) = (host_name(context, traced.from), host_name(context, traced.to));
        table.add_row([
            formatting::format_timestamp(traced.sent_at),
            from.to_owned(),
            to.to_owned(),
            formatting::truncate(&traced.text()),
            describe_arrival(traced),
        ]);
    }
    table.truncated(MAX_ROWS)
}

#[cfg(test)]
mod tests {
    use super::describe_traffic;

    #[test]
    fn connection_attempts_are_not_counted_as_messages() {
        assert_eq!(describe_traffic(16, 0), "16 messages");
        assert_eq!(describe_traffic(16, 1), "16 messages and 1 connection attempt");
    }
}
