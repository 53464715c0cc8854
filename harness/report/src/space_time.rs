//! Renders the space-time diagram (Lamport 1978) for a counterexample. The diagram has a line for each host and an
//! arrow for each message.

use std::collections::BTreeSet;
use std::time::Duration;

use maud::{Markup, html};
use netsplit_checker::{Operation, Outcome};
use netsplit_nemesis::Step;

use super::axis::{Axis, LINE_HEIGHT, LabelLayout, PLOT_LEFT, PLOT_RIGHT, WIDTH, text_width};
use super::document::{Block, LinkScope};
use super::flights::{self, DeliveryOutcome, Flight, host, target_hosts};
use super::log_marks::Mark;
use super::story::ReportContext;
use super::table::captioned::CaptionedTable;
use super::{log_marks, timeline, words};
use crate::plan::CLIENTS;

/// The maximum number of messages in the diagram and rows in its table. The report states how many it omits.
const MAX_MESSAGES: usize = 260;
const MAX_ROWS: usize = 40;
/// The vertical distance between the lines of two hosts, in SVG units.
const LANE_HEIGHT: u64 = 58;

/// A message in the diagram, and whether it belongs to an operation of the counterexample.
struct DiagramMessage<'a> {
    flight: Flight<'a>,
    is_in_counterexample: bool,
    /// The client process that sent or received the message, if its operation is part of the counterexample.
    process: Option<u64>,
}

impl DiagramMessage<'_> {
    /// Returns the name of the lane for `endpoint`, which is the message's sender or receiver.
    fn lane(&self, context: &ReportContext<'_>, endpoint: u16) -> String {
        match (host(context, endpoint), self.process) {
            (CLIENTS, Some(process)) => client_lane_name(process),
            (CLIENTS, None) => OTHER_CLIENTS.to_owned(),
            (node, _) => node.to_owned(),
        }
    }
}

/// The name of the shared lane for clients whose operations are not part of the counterexample.
const OTHER_CLIENTS: &str = "other clients";

fn client_lane_name(process: u64) -> String {
    format!("client {process}")
}

/// Returns the diagram and its table, or `None` if there are no operations or no recorded messages.
pub(super) fn blocks(
    context: &ReportContext<'_>,
    operations: &[&Operation<'_>],
    scope: &LinkScope,
) -> Option<Vec<Block>> {
    if operations.is_empty() || context.recording.record.messages.is_empty() {
        return None;
    }
    let axis = Axis::covering(timeline::required_spans(context, operations));
    let MessageSelection { messages, omitted, served_locally } = select_messages(context, &axis, operations);
    let lanes = lane_names(context, &messages, operations);
    let marks = log_marks::marks(context, &axis);
    let figure = render_svg(context, &axis, &messages, &lanes, operations, scope, &marks);
    let mut caption = format!("{} {}", axis.describe(), legend(context, &axis, &messages, &lanes, &marks).join(" "));
    caption.push_str(&words::omission_note(omitted, "other message"));
    let (description, message_table) =
        (summarize_messages(&messages, context), build_message_table(context, &messages));
    let mut blocks = vec![Block::Text(description)];
    blocks.extend(served_locally.iter().take(8).map(|(index, node)| {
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
    messages: &[DiagramMessage<'_>],
    lanes: &[String],
    marks: &[Mark<'_>],
) -> Vec<&'static str> {
    let any_message = |predicate: fn(&DiagramMessage<'_>) -> bool| messages.iter().any(predicate);
    let is_down = lanes.iter().any(|lane| !downtime_ranges(context, axis, lane).is_empty());
    let symbols = [
        (true, "Each horizontal line is a host. A message runs from its sender to the dot where it was received."),
        (
            any_message(|messages| !messages.is_in_counterexample),
            "Dark messages belong to the counterexample or to the nodes that served it. Other messages are pale.",
        ),
        (
            any_message(|messages| matches!(messages.flight.fate, DeliveryOutcome::Held(_))),
            "A dashed amber message was delayed by a fault.",
        ),
        (
            any_message(|messages| matches!(messages.flight.fate, DeliveryOutcome::Lost)),
            "A red message that ends in a cross was lost.",
        ),
        (
            any_message(|messages| matches!(messages.flight.fate, DeliveryOutcome::Unread)),
            "A gray message that ends in a bar was never read, because the receiver timed out or the run ended.",
        ),
        (any_message(|messages| messages.flight.is_opening()), "A dotted message opens a connection."),
        (!marks.is_empty(), "A diamond is a log line."),
        (is_down, "A gray segment of a host's line means that the host was down."),
    ];
    symbols.into_iter().filter(|(is_present, _)| *is_present).map(|(_, meaning)| meaning).collect()
}

/// Summarizes the number of messages in the diagram, and how many were lost, delayed or never read.
fn summarize_messages(messages: &[DiagramMessage<'_>], context: &ReportContext<'_>) -> String {
    let count = |predicate: fn(&DeliveryOutcome) -> bool| {
        messages.iter().filter(|messages| predicate(&messages.flight.fate)).count()
    };
    let counterexample_count = messages.iter().filter(|messages| messages.is_in_counterexample).count();
    let lost = count(|fate| matches!(fate, DeliveryOutcome::Lost));
    let delayed = count(|fate| matches!(fate, DeliveryOutcome::Held(_)));
    let unread = count(|fate| matches!(fate, DeliveryOutcome::Unread));
    let fault_effect = match (lost, delayed) {
        (0, 0) if context.case.schedule.is_empty() => "The run has no faults.".to_owned(),
        (0, 0) => "No fault affected them.".to_owned(),
        (lost, 0) => format!("Faults dropped {lost} of them."),
        (0, delayed) => format!("Faults delayed {delayed} of them."),
        (lost, delayed) => format!("Faults dropped {lost} of them and delayed {delayed}."),
    };
    let unread = if unread == 0 {
        String::new()
    } else {
        let verb = if unread == 1 { "was" } else { "were" };
        format!(" Another {unread} {verb} never read, because the receiver timed out or the run ended.")
    };
    format!(
        "The diagram shows {}, including {counterexample_count} for the counterexample and the nodes that served it. \
         {fault_effect}{unread}",
        words::count(messages.len(), "message")
    )
}

/// The messages that are selected for the diagram.
struct MessageSelection<'a> {
    /// The messages to draw. Messages of the counterexample take priority if there are too many.
    messages: Vec<DiagramMessage<'a>>,
    omitted: usize,
    /// The index and node of each operation that was served from the node's local state.
    served_locally: Vec<(u64, String)>,
}

fn select_messages<'a>(
    context: &ReportContext<'a>,
    axis: &Axis,
    operations: &[&Operation<'_>],
) -> MessageSelection<'a> {
    let is_visible = |sent, arrived: Option<Duration>| {
        axis.overlaps(sent, sent) || arrived.is_some_and(|index| axis.overlaps(index, index))
    };
    let visible_messages = flights::collect(context, is_visible);
    let calls: Vec<ClientCall<'_>> = operations
        .iter()
        .filter_map(|operation| ClientCall::from_operation(context, &visible_messages, operation))
        .collect();
    let served_locally = calls.iter().filter(|call| call.was_served_locally(context, &visible_messages));
    let served_locally = served_locally.map(|call| (call.index, call.node.to_owned())).collect();
    let is_in_counterexample: Vec<bool> =
        visible_messages.iter().map(|flight| calls.iter().any(|call| call.includes(context, flight))).collect();
    let process = |flight: &Flight<'_>| {
        let involves_client = [flight.from, flight.to].iter().any(|&index| host(context, index) == CLIENTS);
        calls.iter().find(|call| involves_client && call.includes(context, flight)).map(|call| call.process)
    };
    let mut order: Vec<usize> = (0..visible_messages.len()).collect();
    // Prefer messages of the counterexample, then messages that were lost, delayed or never read.
    order.sort_by_key(|&index| {
        (!is_in_counterexample[index], matches!(visible_messages[index].fate, DeliveryOutcome::Arrived(_)), index)
    });
    let omitted = order.len().saturating_sub(MAX_MESSAGES);
    order.truncate(MAX_MESSAGES);
    order.sort_unstable();
    let messages = order
        .into_iter()
        .map(|index| DiagramMessage {
            flight: visible_messages[index].clone(),
            is_in_counterexample: is_in_counterexample[index],
            process: process(&visible_messages[index]),
        })
        .collect();
    MessageSelection { messages, omitted, served_locally }
}

/// The network view of an operation: its node, its time span, and the port of the connection that carried it.
struct ClientCall<'a> {
    index: u64,
    process: u64,
    succeeded: bool,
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
        flights: &[Flight<'_>],
        operation: &Operation<'a>,
    ) -> Option<ClientCall<'a>> {
        let node = operation.invocation.node.as_deref()?;
        let invoked_at = operation.invocation.time;
        let completed_at = operation.completion.map_or(invoked_at, |event| event.time);
        let port = |flight: &Flight<'_>| flight.connection.0;
        let is_between = |flight: &&Flight<'_>, sender: &str, receiver: &str| {
            host(context, flight.from) == sender && host(context, flight.to) == receiver
        };
        let is_request = |flight: &&Flight<'_>| {
            is_between(flight, CLIENTS, node) && flight.sent >= invoked_at && flight.sent <= completed_at
        };
        let is_response =
            |flight: &&Flight<'_>| is_between(flight, node, CLIENTS) && flight.arrived() == Some(completed_at);
        let response_ports: BTreeSet<u16> = flights.iter().filter(is_response).map(port).collect();
        let mut request_ports = flights.iter().filter(|flight| !flight.is_opening()).filter(is_request).map(port);
        let port = request_ports.find(|port| response_ports.is_empty() || response_ports.contains(port));
        let succeeded = matches!(operation.outcome(), Outcome::Ok(_));
        Some(ClientCall {
            index: operation.index(),
            process: operation.process(),
            succeeded,
            node,
            invoked_at,
            completed_at,
            port,
        })
    }

    /// Returns whether the node served the operation from its local state, exchanging messages only with clients.
    fn was_served_locally(&self, context: &ReportContext<'_>, flights: &[Flight<'_>]) -> bool {
        let is_fully_visible = self.completed_at.saturating_sub(self.invoked_at) <= timeline::LONG_OPERATION_THRESHOLD;
        let call_messages = || flights.iter().filter(|flight| self.includes(context, flight));
        let involves_client =
            |flight: &Flight<'_>| [flight.from, flight.to].iter().any(|&at| host(context, at) == CLIENTS);
        self.succeeded && is_fully_visible && call_messages().next().is_some() && call_messages().all(involves_client)
    }

    /// Returns whether `flight` is the call's request or response, or a message between the call's node and another
    /// host during the call.
    fn includes(&self, context: &ReportContext<'_>, flight: &Flight<'_>) -> bool {
        let endpoints = [host(context, flight.from), host(context, flight.to)];
        let involves_client = endpoints.contains(&CLIENTS);
        // A message that a client sends at the completion time is the client's next request.
        let is_during_call =
            flight.sent >= self.invoked_at && (flight.sent < self.completed_at || self.completed_at == self.invoked_at);
        is_during_call && endpoints.contains(&self.node) && (!involves_client || self.port == Some(flight.connection.0))
    }
}

/// Returns the lane names from top to bottom: the clients of the counterexample, the other clients, and then the nodes
/// that appear in the counterexample or in a message.
fn lane_names(
    context: &ReportContext<'_>,
    messages: &[DiagramMessage<'_>],
    operations: &[&Operation<'_>],
) -> Vec<String> {
    let endpoint_lanes = messages
        .iter()
        .flat_map(|messages| [messages.flight.from, messages.flight.to].map(|end| messages.lane(context, end)));
    let used_lanes: BTreeSet<String> = endpoint_lanes
        .chain(operations.iter().filter_map(|operation| operation.invocation.node.as_deref().map(str::to_owned)))
        .collect();
    let processes: BTreeSet<u64> = operations.iter().map(|operation| operation.process()).collect();
    let mut hosts: Vec<&str> = context.recording.record.hosts.iter().map(AsRef::as_ref).collect();
    let cluster = context.case.cluster().hosts();
    hosts.sort_by_key(|host| cluster.iter().position(|cluster_host| cluster_host == host));
    let other_lanes = std::iter::once(OTHER_CLIENTS).chain(hosts).filter(|name| used_lanes.contains(*name));
    processes.into_iter().map(client_lane_name).chain(other_lanes.map(str::to_owned)).collect()
}

fn render_svg(
    context: &ReportContext<'_>,
    axis: &Axis,
    messages: &[DiagramMessage<'_>],
    lanes: &[String],
    operations: &[&Operation<'_>],
    scope: &LinkScope,
    marks: &[Mark<'_>],
) -> Markup {
    let mut levels = LabelLayout::default();
    let operation_labels: Vec<(u64, u64, String, &Operation<'_>)> = operations
        .iter()
        .map(|operation| {
            let label = format!("#{} {}", operation.index(), operation.f());
            let x = axis.x(operation.invocation.time).min(PLOT_RIGHT - text_width(&label)).max(PLOT_LEFT);
            (x, levels.place(x, x + text_width(&label)), label, *operation)
        })
        .collect();
    let top = 8 + axis.label_line_count(context) * LINE_HEIGHT;
    let first_lane_y = top + levels.line_count() * LINE_HEIGHT + 24;
    let lane_y =
        |name: &str| first_lane_y + LANE_HEIGHT * lanes.iter().position(|lane| lane == name).unwrap_or(0) as u64;
    let bottom = first_lane_y + LANE_HEIGHT * (lanes.len() as u64).saturating_sub(1) + 16;
    let id = format!("{}-messages", scope.prefix);
    html! {
        svg.zoomable viewBox=(format!("0 0 {WIDTH} {}", bottom + 22)) role="group" aria-labelledby=(format!("{id}-title")) aria-describedby=(format!("{id}-desc")) {
            title id=(format!("{id}-title")) { "Space-time diagram of the messages around the counterexample" }
            desc id=(format!("{id}-desc")) { "Each horizontal line is a host, and each slanted line is a message. " (axis.describe()) " The table below has the same data." }
            (axis.bands(context, 4, bottom))
            (axis.ticks(4, bottom))
            @for name in lanes {
                line.host x1=(PLOT_LEFT) y1=(lane_y(name)) x2=(PLOT_RIGHT) y2=(lane_y(name)) {}
                text.lanelabel x="4" y=(lane_y(name) + 4) { (name) }
                @for (from, to) in downtime_ranges(context, axis, name) { line.down x1=(from) y1=(lane_y(name)) x2=(to) y2=(lane_y(name)) { title { (name) " is down" } } }
            }
            @for messages in messages { (render_arrow(context, axis, messages, &lane_y)) }
            @for name in lanes { (log_marks::render_marks(marks, axis, name, lane_y(name))) }
            @for (x, level, label, operation) in &operation_labels {
                @let name = format!("{}-{}", scope.prefix, operation.index());
                @let (from, to) = (axis.x(operation.invocation.time), axis.x(context.end_time(operation)));
                a href=(format!("#{name}")) data-op=(name) {
                    rect class=(format!("bar {} told", words::outcome_class(operation))) x=(from) y=(lane_y(&client_lane_name(operation.process())) - 5) width=((to - from).max(4)) height="10" rx="2" {}
                    text.barlabel x=(x) y=(top + level * LINE_HEIGHT + 14) { (label) }
                }
            }
        }
    }
}

/// Returns the x ranges of the axis during which the host is down.
fn downtime_ranges(context: &ReportContext<'_>, axis: &Axis, name: &str) -> Vec<(u64, u64)> {
    let stops_host =
        |step: &&Step| step.fault.stops_processes() && target_hosts(context, step).iter().any(|host| host == name);
    let steps = context.case.schedule.iter().filter(stops_host).map(|step| context.recording.resolve_step(step));
    let times = steps.map(|step| (step.at_ms.min(context.case.length_ms), step.ends_ms().min(context.case.length_ms)));
    let times = times.map(|(from, to)| (Duration::from_millis(from), Duration::from_millis(to)));
    times.filter(|(from, to)| axis.overlaps(*from, *to)).map(|(from, to)| (axis.x(from), axis.x(to))).collect()
}

fn render_arrow(
    context: &ReportContext<'_>,
    axis: &Axis,
    message: &DiagramMessage<'_>,
    lane_y: &impl Fn(&str) -> u64,
) -> Markup {
    let flight = &message.flight;
    let [y1, y2] = [flight.from, flight.to].map(|end| lane_y(&message.lane(context, end)));
    let x1 = axis.x(flight.sent);
    let outcome_class = match flight.fate {
        DeliveryOutcome::Arrived(_) => "arrived",
        DeliveryOutcome::Held(_) => "held",
        DeliveryOutcome::Lost => "lost",
        DeliveryOutcome::Unread => "unread",
    };
    let opening_class = if flight.is_opening() { "opening" } else { "" };
    let emphasis_class = if message.is_in_counterexample { "own" } else { "around" };
    // A message that never arrives ends halfway between the two lanes.
    let (x2, y2) = match flight.arrived() {
        Some(at) => (axis.x(at).max(x1 + 1), y2),
        None => (x1 + 12, u64::midpoint(y1, y2)),
    };
    html! {
        g class=(format!("flight {outcome_class} {emphasis_class} {opening_class}")) {
            title { (describe_message(context, flight)) }
            line x1=(x1) y1=(y1) x2=(x2) y2=(y2) {}
            @match flight.fate {
                DeliveryOutcome::Arrived(_) | DeliveryOutcome::Held(_) => { circle cx=(x2) cy=(y2) r="2" {} },
                DeliveryOutcome::Lost => { path d=(format!("M{} {}l8 8m0 -8l-8 8", x2.saturating_sub(4), y2.saturating_sub(4))) {} },
                DeliveryOutcome::Unread => { path d=(format!("M{} {}h8", x2.saturating_sub(4), y2)) {} },
            }
        }
    }
}

fn describe_arrival(flight: &Flight<'_>) -> String {
    match flight.fate {
        DeliveryOutcome::Arrived(at) => words::format_timestamp(at),
        DeliveryOutcome::Held(at) => format!("delayed until {}", words::format_timestamp(at)),
        DeliveryOutcome::Lost => "lost because of a fault".to_owned(),
        DeliveryOutcome::Unread => "never read (the receiver timed out or the run ended)".to_owned(),
    }
}

fn describe_message(context: &ReportContext<'_>, flight: &Flight<'_>) -> String {
    let (from, to) = (host(context, flight.from), host(context, flight.to));
    format!(
        "{from} → {to}, {}, sent {}, arrived: {}",
        words::truncate(&flight.text()),
        words::format_timestamp(flight.sent),
        describe_arrival(flight)
    )
}

/// Returns a table of the counterexample's messages and of all messages that were lost, delayed or never read.
fn build_message_table(context: &ReportContext<'_>, messages: &[DiagramMessage<'_>]) -> CaptionedTable {
    let mut table = CaptionedTable::new_text(
        "Messages of the counterexample and messages affected by a fault",
        &["sent", "from", "to", "content", "arrived"],
    );
    for DiagramMessage { flight, .. } in messages.iter().filter(|messages| {
        messages.is_in_counterexample || !matches!(messages.flight.fate, DeliveryOutcome::Arrived(_))
    }) {
        let (from, to) = (host(context, flight.from), host(context, flight.to));
        table.add_row([
            words::format_timestamp(flight.sent),
            from.to_owned(),
            to.to_owned(),
            words::truncate(&flight.text()),
            describe_arrival(flight),
        ]);
    }
    table.truncated(MAX_ROWS)
}
