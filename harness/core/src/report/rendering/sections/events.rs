//! The chronological table of events that led to a violation.
//!
//! The table lists the counterexample's operations, the effective faults, the nodes' log lines, and the messages that
//! belong to these operations or to the account.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::RangeInclusive;
use std::time::Duration;

use maud::html;
use netsplit_checker::{Evidence, Operation, Value};
use netsplit_nemesis::Step;
use serde::Serialize;

use super::node_states;
use crate::report::facts::account::operations::{last_event_time, reads_whole_set};
use crate::report::facts::context::ReportContext;
use crate::report::facts::counterexample::is_lost_until_end;
use crate::report::facts::message_trace::{SearchTerms, TracedMessage, cuts_off, target_hosts, trace_messages};
use crate::report::rendering::document::Block;
use crate::report::rendering::figures::axis::Axis;
use crate::report::rendering::figures::timeline;
use crate::report::rendering::table::captioned::{CaptionedTable, RowAttributes};
use crate::report::sentences::formatting::{
    delivery_note, format_response, format_timestamp, strip_url_hosts, truncate, truncate_to,
};
use crate::report::{LogEntry, Relevance};

/// The maximum number of rows in the table.
const MAX_EVENTS: usize = 60;
/// If a run has at most this many operations, the table also lists the operations outside the counterexample.
const MAX_SMALL_RUN_OPERATIONS: usize = 6;
/// The maximum number of process exits in the table. The limit keeps a crash loop from filling the table.
const MAX_EXITS: usize = 5;
/// The maximum length of a message, log line or exit reason, in characters.
const MAX_TEXT_CHARS: usize = 160;

/// The priority of an event, from highest to lowest. If the table is full, low-priority events are dropped first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Priority {
    Operation,
    Fault,
    Node(Relevance),
    Message,
}

/// The origin of an event.
enum Source {
    /// The client with this process number.
    Client(u64),
    /// The start or end of the fault with this step ID.
    Fault { step_id: u32, is_end: bool },
    /// Hosts that logged the same line, or a host that exited.
    Hosts(Vec<String>),
    /// A message to one or more hosts.
    Message { from: String, to: Vec<String> },
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Source::Client(process) => write!(f, "client {process}"),
            Source::Fault { .. } => f.write_str("fault"),
            Source::Hosts(hosts) => f.write_str(&hosts.join(", ")),
            Source::Message { from, to } => write!(f, "{from} → {}", to.join(", ")),
        }
    }
}

/// The indices of the table rows that involve one node. `moments.js` reads this structure.
#[derive(Debug, Default, PartialEq, Eq, Serialize)]
struct NodeRows {
    /// The row at which each fault starts, and the row at which it ends, if the table includes the end.
    faults: Vec<(usize, Option<usize>)>,
    /// The rows of the node's log lines and exits.
    events: Vec<usize>,
    /// The rows of the node's messages, each with a label such as `to n2` or `from n1`.
    messages: Vec<(usize, String)>,
}

impl NodeRows {
    fn for_node(context: &ReportContext<'_>, events: &[Event], node: &str) -> NodeRows {
        let mut rows = NodeRows::default();
        let includes_node = |hosts: &[String]| hosts.iter().any(|host| host == node);
        // A partition without targets affects both ends of each blocked link.
        let is_affected = |step: &Step| match step.fault.targets() {
            [] => cuts_off(context, step, node),
            _ => includes_node(&target_hosts(context, step)),
        };
        for (row, event) in events.iter().enumerate() {
            match &event.source {
                Source::Fault { step_id: step, is_end: false }
                    if context.fault_step(*step).is_some_and(is_affected) =>
                {
                    let is_matching_end = |candidate: &Event| matches!(candidate.source, Source::Fault { step_id: id, is_end: true } if id == *step);
                    rows.faults.push((row, events.iter().position(is_matching_end)));
                }
                Source::Hosts(hosts) if includes_node(hosts) => rows.events.push(row),
                Source::Message { from, to } if from == node => {
                    rows.messages.push((row, format!("to {}", to.join(", "))));
                }
                Source::Message { from, to } if includes_node(to) => rows.messages.push((row, format!("from {from}"))),
                _ => {}
            }
        }
        rows
    }
}

/// One row of the table.
struct Event {
    time: Duration,
    priority: Priority,
    source: Source,
    text: String,
    /// The index of the operation, if the event is an invocation or a completion.
    operation_index: Option<u64>,
}

impl Event {
    fn new(time: Duration, priority: Priority, source: Source, text: String) -> Event {
        Event { time, priority, source, text, operation_index: None }
    }
}

/// Returns the event table and a figure that shows each node's state at the selected event. Returns `None` if
/// `operations` is empty.
pub(crate) fn blocks(
    context: &ReportContext<'_>,
    evidence: &Evidence,
    operations: &[&Operation<'_>],
) -> Option<Vec<Block>> {
    let terms = search_terms(context, evidence, operations);
    let (events, table) = build_table(context, evidence, operations, &terms)?;
    let event_times: Vec<Duration> = events.iter().map(|event| event.time).collect();
    let states = node_states::states_at(context, &terms, &event_times);
    let headings = [&states.headings[..], &["fault", "last event", "last related message"]].concat();
    let figure = html! {
        div.moments hidden {
            table {
                caption {}
                thead { tr { th scope="col" { "node" } @for heading in &headings { th scope="col" { (heading) } } } }
                tbody {
                    @for (node, state_changes) in &states.changes_by_node {
                        tr data-states=(to_json(state_changes)) data-rows=(to_json(&NodeRows::for_node(context, &events, node))) {
                            th scope="row" { (node) } @for _ in &headings { td {} }
                        }
                    }
                }
            }
        }
    };
    Some(vec![Block::Figure(figure, String::new()), Block::Table(table)])
}

fn to_json(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("numbers and strings serialize to JSON")
}

/// Builds the table, and returns it together with the event for each row.
fn build_table(
    context: &ReportContext<'_>,
    evidence: &Evidence,
    operations: &[&Operation<'_>],
    terms: &BTreeSet<String>,
) -> Option<(Vec<Event>, CaptionedTable)> {
    let window_start = operations.iter().map(|operation| operation.invocation().time).min()?;
    let last_completion_time = operations.iter().map(|operation| last_event_time(operation)).max()?;
    let window_end = if is_lost_until_end(evidence) { context.end } else { last_completion_time };
    let window = window_start..=window_end;
    let mut events: Vec<Event> = operations.iter().flat_map(|operation| operation_events(context, operation)).collect();
    events.extend(
        supporting_operations(context, evidence)
            .filter(|supporting| operations.iter().all(|listed| listed.index() != supporting.index()))
            .flat_map(|operation| operation_events(context, operation))
            .filter(|event| event.time <= window_end),
    );
    events.extend(fault_events(context, window_end));
    events.extend(exit_events(context, &window));
    events.extend(log_events(context, window_start, window_end));
    events.extend(message_events(related_messages(context, operations, terms, &window)));
    // If the table is full, events are dropped by priority. Within a priority, the events farthest from any operation
    // or fault start are dropped first.
    let anchor_times =
        operations.iter().flat_map(|operation| [operation.invocation().time, last_event_time(operation)]);
    let faults = context.effective_faults(window_end).filter(|fault| window_start <= fault.start_time);
    let anchor_times: Vec<Duration> = anchor_times.chain(faults.map(|fault| fault.start_time)).collect();
    let anchor_distance = |event: &Event| anchor_times.iter().map(|anchor| anchor.abs_diff(event.time)).min();
    let total_count = events.len();
    events.retain(|event| event.priority != Priority::Node(Relevance::Routine));
    let mut ranked_events: Vec<_> = events.into_iter().enumerate().collect();
    ranked_events.sort_by_key(|(_, event)| (event.priority, anchor_distance(event), event.time));
    ranked_events.truncate(MAX_EVENTS);
    ranked_events.sort_by_key(|(position, event)| (event.time, *position));
    let events: Vec<Event> = ranked_events.into_iter().map(|(_, event)| event).collect();
    let axis = Axis::covering(timeline::required_spans(context, operations));
    let mut table = CaptionedTable::new_text("Events in chronological order", &["time", "source", "event"]);
    table.omitted_rows = total_count - events.len();
    for event in &events {
        let class = match event.priority {
            Priority::Operation if event.operation_index == evidence.culprit => "culprit",
            Priority::Fault => "fault",
            Priority::Operation | Priority::Node(_) => "",
            Priority::Message => "missed",
        };
        table.push(
            RowAttributes { operation: None, x_position: Some(axis.x(event.time)), class },
            [format_timestamp(event.time), event.source.to_string(), event.text.clone()],
        );
    }
    Some((events, table))
}

/// Returns the main-phase operations of a small (shrunk) run that are not in the counterexample. The evidence does not
/// mention these operations, but they lead to the violation.
fn supporting_operations<'s>(
    context: &'s ReportContext<'_>,
    evidence: &'s Evidence,
) -> impl Iterator<Item = &'s Operation<'s>> {
    let is_small_run = context.case.scripts.iter().flatten().count() <= MAX_SMALL_RUN_OPERATIONS;
    let main_phase = context.case.main_phase();
    context.operations.iter().filter(move |operation| {
        is_small_run
            && main_phase.contains(&operation.invocation().time)
            && !evidence.operations.contains(&operation.index())
    })
}

pub(super) fn abbreviate(text: &str) -> String {
    truncate(&strip_url_hosts(text))
}

/// Returns the events for an operation's invocation and, if present, its completion.
fn operation_events(context: &ReportContext<'_>, operation: &Operation<'_>) -> Vec<Event> {
    let index = operation.index();
    let event = |at, text| Event {
        time: at,
        priority: Priority::Operation,
        source: Source::Client(operation.process()),
        text,
        operation_index: Some(index),
    };
    let node = operation.invocation().node.unwrap_or("the system");
    let request_text = format!("#{index}: sends {} to {node}", abbreviate(&context.format_request(operation)));
    let response = match format_response(context, operation) {
        Some(response) => abbreviate(&response),
        None if operation.is_ok() => "ok".to_owned(),
        None => "outcome unknown".to_owned(),
    };
    let completion_event = operation.completion().map(|end| event(end.time, format!("#{index}: result: {response}")));
    std::iter::once(event(operation.invocation().time, request_text)).chain(completion_event).collect()
}

/// Returns the start and end events of effective faults, up to the time `window_end`.
fn fault_events(context: &ReportContext<'_>, window_end: Duration) -> Vec<Event> {
    let events = context.effective_faults(window_end).flat_map(|fault| {
        let event =
            |at, is_end, text| Event::new(at, Priority::Fault, Source::Fault { step_id: fault.step_id, is_end }, text);
        let name = truncate(&fault.label);
        let end_event = (fault.end_time > fault.start_time && fault.end_time <= window_end)
            .then(|| event(fault.end_time, true, format!("ended: {name}")));
        std::iter::once(event(fault.start_time, false, name)).chain(end_event)
    });
    events.collect()
}

/// Returns the first few process exits that were not caused by a fault.
fn exit_events(context: &ReportContext<'_>, window: &RangeInclusive<Duration>) -> Vec<Event> {
    let exits = context.recording.exits.iter().map(|exit| {
        let text = format!("exited: {}", truncate_to(&exit.reason, MAX_TEXT_CHARS));
        Event::new(Duration::from_millis(exit.at_ms), Priority::Fault, Source::Hosts(vec![exit.host.clone()]), text)
    });
    exits.filter(|event| window.contains(&event.time)).take(MAX_EXITS).collect()
}

/// Returns the log lines of the nodes. Identical lines share a row only if they were logged at the same time.
fn log_events(context: &ReportContext<'_>, window_start: Duration, window_end: Duration) -> Vec<Event> {
    let start_time = context.faults().map(|fault| fault.start_time).fold(window_start, Duration::min);
    let mut events: Vec<Event> = Vec::new();
    // Log lines that contain a protocol message are skipped, because messages get their own rows.
    let node_kind = context.case.node_kind();
    let lines = context
        .case
        .deployment
        .log_entries(context.case, &context.recording.log, &|at| (start_time..=window_end).contains(&at));
    let is_message = |text| node_kind.message_protocol().is_some_and(|protocol| protocol.is_message_echo(text));
    for LogEntry { line, text, relevance } in lines.into_iter().filter(|entry| !is_message(entry.line.text)) {
        let text = truncate_to(&text, MAX_TEXT_CHARS);
        match events.iter_mut().rev().take(4).find(|event| event.text == text && event.time == line.time) {
            Some(Event { source: Source::Hosts(hosts), .. }) => {
                if hosts.iter().all(|host| host != line.host) {
                    hosts.push(line.host.to_owned());
                }
            }
            _ => events.push(Event::new(
                line.time,
                Priority::Node(relevance),
                Source::Hosts(vec![line.host.to_owned()]),
                text,
            )),
        }
    }
    events
}

/// Returns the keys and values of the counterexample, in the form in which they appear in messages.
pub(super) fn search_terms(
    context: &ReportContext<'_>,
    evidence: &Evidence,
    operations: &[&Operation<'_>],
) -> BTreeSet<String> {
    let node_kind = context.case.node_kind();
    let strings_in = |value: &Value| match value.as_list() {
        Some(items) => items.iter().filter_map(|item| item.as_text().map(str::to_owned)).collect(),
        // A smaller number occurs in many messages by chance.
        None if matches!(value, Value::Int(100..)) => vec![value.to_string()],
        None => value.as_text().map(str::to_owned).into_iter().collect::<Vec<String>>(),
    };
    let protocol = node_kind.message_protocol();
    let message_terms = |value| protocol.map_or_default(|protocol| protocol.message_encodings(value));
    let invocations = operations.iter().map(|operation| operation.invocation());
    let operation_terms = invocations
        .flat_map(|event| [strings_in(event.key), strings_in(event.value), message_terms(event.value)].concat());
    let key = evidence.key.trim_matches('"').to_owned();
    operation_terms.chain([key]).collect()
}

/// Returns the messages that concern `operations` and were sent during `window`, each with its text.
fn related_messages<'r>(
    context: &ReportContext<'r>,
    operations: &[&Operation<'_>],
    terms: &BTreeSet<String>,
    window: &RangeInclusive<Duration>,
) -> Vec<(TracedMessage<'r>, String)> {
    // If the hosts report no state, only the contents of a message can tell which write it carries.
    if !context.case.settings().has_known_design || context.recording.states.is_empty() {
        // A single character would match every message.
        let terms = SearchTerms::new(terms.iter().filter(|name| name.len() > 1));
        let messages = trace_messages(context, |_, sent_at| window.contains(&sent_at));
        return messages.filter_map(|message| message.text_mentioning(&terms).map(|text| (message, text))).collect();
    }

    // The account has the messages of a set's read that concern the anomaly.
    let indexes: BTreeSet<u64> =
        operations.iter().filter(|operation| !reads_whole_set(operation)).map(|operation| operation.index()).collect();
    let is_own = |operation: Option<u64>| operation.is_some_and(|index| indexes.contains(&index));
    let sent_messages = context.annotations().causes.messages.iter();
    let mut log_indexes: BTreeSet<_> =
        sent_messages.filter(|sent| is_own(sent.parents.operation)).map(|sent| sent.log_index).collect();
    log_indexes.extend(context.account().iter().flat_map(|account| &account.messages).map(|message| message.log_index));

    let related = trace_messages(context, |index, sent_at| log_indexes.contains(&index) && window.contains(&sent_at));
    related.map(|message| (message.clone(), message.text())).collect()
}

/// Returns the rows of the messages between nodes, noting which were delayed or lost. Identical messages sent to several
/// nodes at the same time share one row.
fn message_events(messages: Vec<(TracedMessage<'_>, String)>) -> Vec<Event> {
    let mut events: Vec<Event> = Vec::new();
    let mut previous_key = None;
    // The number of messages in the last row.
    let mut message_count = 0;
    for (message, text) in messages.into_iter().filter(|(message, _)| !message.involves_clients()) {
        let text = truncate_to(&text, MAX_TEXT_CHARS) + &delivery_note(message.outcome, "never read");
        let dedup_key = (message.from, message.sent_at, text.clone());
        let is_repeated = previous_key.as_ref() == Some(&dedup_key);
        message_count = if is_repeated { message_count + 1 } else { 1 };
        match events.last_mut() {
            Some(Event { source: Source::Message { to: receivers, .. }, text: row_text, .. }) if is_repeated => {
                if !receivers.iter().any(|receiver| receiver == message.receiver) {
                    receivers.push(message.receiver.to_owned());
                }
                // Several connections to one node can carry the same message at the same time.
                if message_count > receivers.len() {
                    *row_text = format!("{text} (sent {message_count} times)");
                }
            }
            _ => {
                let source = Source::Message { from: message.sender.to_owned(), to: vec![message.receiver.to_owned()] };
                events.push(Event::new(message.sent_at, Priority::Message, source, text));
            }
        }
        previous_key = Some(dedup_key);
    }
    events
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::tests::shared_runs::LOST_WRITES;

    #[test]
    fn events_for_a_lost_value_extend_to_the_end_of_the_run() {
        let trial = &*LOST_WRITES;
        let context = ReportContext::of_trial(trial);
        // A queue checker names only the enqueue of a lost job.
        let write_op = &context.operations[0];
        let (operations, culprit) = (vec![write_op.index()], Some(write_op.index()));
        let evidence = Evidence { anomaly: "lost".into(), operations, culprit, ..Evidence::default() };
        let (events, _) =
            build_table(&context, &evidence, &[write_op], &BTreeSet::new()).expect("the evidence has an operation");
        let last_fault = context.faults().filter(|fault| fault.is_effective).last().expect("the run has a fault");
        assert!(
            last_fault.start_time > context.end_time(write_op)
                && events.iter().any(|event| event.time == last_fault.start_time)
        );
    }

    #[test]
    fn an_operation_outside_the_evidence_is_listed_once() {
        let mut trial = LOST_WRITES.clone();
        // Only a small run lists supporting operations.
        trial.case.plan.scripts.clear();
        let context = ReportContext::of_trial(&trial);
        let evidence = Evidence::default();
        let operation = supporting_operations(&context, &evidence).next().expect("the main phase has an operation");
        let (events, _) =
            build_table(&context, &evidence, &[operation], &BTreeSet::new()).expect("the table has an operation");
        let row_count = events.iter().filter(|event| event.operation_index == Some(operation.index())).count();
        assert_eq!(row_count, operation_events(&context, operation).len());
    }

    #[test]
    fn each_node_gets_the_rows_of_its_own_faults_log_lines_and_messages() {
        let trial = &*LOST_WRITES;
        let context = ReportContext::of_trial(trial);
        let step = &trial.case.schedule[0];
        let node = target_hosts(&context, step).remove(0);
        let sources = [
            Source::Fault { step_id: step.id, is_end: false },
            Source::Hosts(vec!["other".into(), node.clone()]),
            Source::Message { from: "other".into(), to: vec![node.clone()] },
            Source::Fault { step_id: step.id, is_end: true },
        ];
        let events = sources.map(|source| Event {
            time: Duration::ZERO,
            priority: Priority::Fault,
            source,
            text: String::new(),
            operation_index: None,
        });
        let expected =
            NodeRows { faults: vec![(0, Some(3))], events: vec![1], messages: vec![(2, "from other".into())] };
        assert_eq!(NodeRows::for_node(&context, &events, &node), expected);
        assert_eq!(NodeRows::for_node(&context, &events, "unrelated"), NodeRows::default());
    }
}
