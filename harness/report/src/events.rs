//! The chronological table of events that led to a violation.
//!
//! The table lists the counterexample's operations, the effective faults, the nodes' log lines, and the messages that
//! mention the same keys or values.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use maud::html;
use netsplit_checker::{Evidence, Operation, Value};
use serde::Serialize;

use super::axis::Axis;
use super::document::Block;
use super::flights::{self, DeliveryOutcome, Flight, SearchTerms, host};
use super::log_relevance::{self, RankedLine, Relevance};
use super::story::ReportContext;
use super::table::captioned::{CaptionedTable, MarkedRow};
use super::{node_states, program_cause, timeline, words};
use crate::plan::CLIENTS;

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
    Fault { step: u32, is_end: bool },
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
    fn for_node(story: &ReportContext<'_>, events: &[Event], node: &str) -> NodeRows {
        let mut rows = NodeRows::default();
        let includes = |hosts: &[String]| hosts.iter().any(|host| host == node);
        for (row, event) in events.iter().enumerate() {
            match &event.source {
                Source::Fault { step, is_end: false } if fault_affects_node(story, *step, node) => {
                    let is_matching_end = |candidate: &Event| matches!(candidate.source, Source::Fault { step: id, is_end: true } if id == *step);
                    rows.faults.push((row, events.iter().position(is_matching_end)));
                }
                Source::Hosts(hosts) if includes(hosts) => rows.events.push(row),
                Source::Message { from, to } if from == node => {
                    rows.messages.push((row, format!("to {}", to.join(", "))));
                }
                Source::Message { from, to } if includes(to) => rows.messages.push((row, format!("from {from}"))),
                Source::Client(_) | Source::Fault { .. } | Source::Hosts(_) | Source::Message { .. } => {}
            }
        }
        rows
    }
}

/// Returns whether the fault with this step ID affects `node`. A partition without targets affects both ends of each
/// blocked link.
fn fault_affects_node(story: &ReportContext<'_>, step: u32, node: &str) -> bool {
    let Some(step) = story.case.schedule.iter().find(|candidate| candidate.id == step) else { return false };
    let targets = flights::target_hosts(story, step);
    if !step.fault.targets().is_empty() {
        return targets.iter().any(|host| host == node);
    }
    let blocks = |from: &str, to: &str| step.fault.blocks(&targets, from, to);
    story.case.cluster().hosts_with_clients().iter().any(|other| blocks(node, other) || blocks(other, node))
}

/// One row of the table.
struct Event {
    at: Duration,
    priority: Priority,
    source: Source,
    text: String,
    operation: Option<u64>,
}

/// Returns the event table and a figure that shows each node's state at the selected event. Returns `None` if
/// `operations` is empty.
pub(super) fn blocks(
    story: &ReportContext<'_>,
    evidence: &Evidence,
    operations: &[&Operation<'_>],
) -> Option<Vec<Block>> {
    let terms = search_terms(story, evidence, operations);
    let (events, table) = build_table(story, evidence, operations, &terms)?;
    let event_times: Vec<Duration> = events.iter().map(|event| event.at).collect();
    let states = node_states::states_at(story, &terms, &event_times);
    let headings = [&states.headings[..], &["fault", "last event", "last related message"]].concat();
    let figure = html! {
        div.moments hidden {
            table {
                caption {}
                thead { tr { th scope="col" { "node" } @for heading in &headings { th scope="col" { (heading) } } } }
                tbody {
                    @for (node, changes) in &states.nodes {
                        tr data-states=(to_json(changes)) data-rows=(to_json(&NodeRows::for_node(story, &events, node))) {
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
    let from = operations.iter().map(|operation| operation.invocation.time).min()?;
    let last_end =
        operations.iter().map(|operation| completion_time(operation).unwrap_or(operation.invocation.time)).max()?;
    let to = if program_cause::is_lost_until_end(evidence) { context.end } else { last_end };
    let mut events: Vec<Event> = operations.iter().flat_map(|operation| operation_events(operation)).collect();
    events.extend(supporting_operations(context, evidence).flat_map(operation_events).filter(|event| event.at <= to));
    events.extend(fault_events(context, to));
    events.extend(exit_events(context, from, to));
    events.extend(log_events(context, from, to));
    events.extend(message_events(context, terms, from, to));
    let mut order: Vec<usize> = (0..events.len()).collect();
    // If the table is full, the events dropped first within each priority are the farthest from any operation or fault
    // start.
    let anchor_times =
        operations.iter().flat_map(|operation| [Some(operation.invocation.time), completion_time(operation)]).flatten();
    let faults = context.faults().filter(|fault| fault.effective && (from..=to).contains(&fault.from));
    let anchor_times: Vec<Duration> = anchor_times.chain(faults.map(|fault| fault.from)).collect();
    let anchor_distance = |event: &Event| anchor_times.iter().map(|anchor| anchor.abs_diff(event.at)).min();
    order.sort_by_key(|&index| (events[index].priority, anchor_distance(&events[index]), events[index].at));
    order.retain(|&index| events[index].priority != Priority::Node(Relevance::Routine));
    let selected_indices: BTreeSet<usize> = order.into_iter().take(MAX_EVENTS).collect();
    let omitted_count = events.len() - selected_indices.len();
    let mut selected_events: Vec<Event> = events
        .into_iter()
        .enumerate()
        .filter(|(index, _)| selected_indices.contains(index))
        .map(|(_, event)| event)
        .collect();
    selected_events.sort_by_key(|event| event.at);
    let axis = Axis::covering(timeline::required_spans(context, operations));
    let mut table = CaptionedTable::new_text("Events in chronological order", &["time", "source", "event"]);
    table.omitted_rows = omitted_count;
    table.extend(selected_events.iter().map(|event| MarkedRow {
        operation: None,
        x: Some(axis.x(event.at)),
        class: match event.priority {
            Priority::Operation if event.operation == evidence.culprit => "culprit",
            Priority::Fault => "fault",
            Priority::Operation | Priority::Node(_) => "",
            Priority::Message => "missed",
        },
        cells: vec![words::format_timestamp(event.at), event.source.to_string(), event.text.clone()],
    }));
    Some((selected_events, table))
}

/// Returns the main-phase operations of a small (shrunk) run that are not in the counterexample. The evidence does not
/// mention these operations, but they lead to the violation.
fn supporting_operations<'s>(
    story: &'s ReportContext<'_>,
    evidence: &'s Evidence,
) -> impl Iterator<Item = &'s Operation<'s>> {
    let is_small = story.case.scripts.iter().flatten().count() <= MAX_SMALL_RUN_OPERATIONS;
    let main_phase = Duration::from_millis(story.case.start_ms)..story.heal_time();
    story.operations.iter().filter(move |operation| {
        is_small && main_phase.contains(&operation.invocation.time) && !evidence.operations.contains(&operation.index())
    })
}

fn completion_time(operation: &Operation<'_>) -> Option<Duration> {
    operation.completion.map(|event| event.time)
}

fn abbreviate(text: &str) -> String {
    words::truncate(&words::strip_url_hosts(text))
}

/// Returns the events for an operation's invocation and, if present, its completion.
fn operation_events(operation: &Operation<'_>) -> Vec<Event> {
    let index = operation.index();
    let event = |at, text| Event {
        at,
        priority: Priority::Operation,
        source: Source::Client(operation.process()),
        text,
        operation: Some(index),
    };
    let node = operation.invocation.node.as_deref().unwrap_or("the system");
    let request_text = format!("#{index}: sends {} to {node}", abbreviate(&words::format_request(operation)));
    let response = match words::format_response(operation) {
        Some(response) => abbreviate(&response),
        None if words::is_ok(operation) => "ok".to_owned(),
        None => "outcome unknown".to_owned(),
    };
    let end = completion_time(operation).map(|at| event(at, format!("#{index}: result: {response}")));
    std::iter::once(event(operation.invocation.time, request_text)).chain(end).collect()
}

/// Returns the start and end events of effective faults, up to the time `to`.
fn fault_events(story: &ReportContext<'_>, to: Duration) -> Vec<Event> {
    let effective_faults = story.faults().filter(|fault| fault.effective && fault.from <= to);
    let events = effective_faults.flat_map(|fault| {
        let event = |at, is_end, text| Event {
            at,
            priority: Priority::Fault,
            source: Source::Fault { step: fault.step, is_end },
            text,
            operation: None,
        };
        let name = words::truncate(&fault.name);
        let end = (fault.to > fault.from && fault.to <= to).then(|| event(fault.to, true, format!("ended: {name}")));
        std::iter::once(event(fault.from, false, name)).chain(end)
    });
    events.collect()
}

/// Returns the first few process exits that were not caused by a fault.
fn exit_events(story: &ReportContext<'_>, from: Duration, to: Duration) -> Vec<Event> {
    let exits = story.recording.exits.iter().map(|exit| Event {
        at: Duration::from_millis(exit.at_ms),
        priority: Priority::Fault,
        source: Source::Hosts(vec![exit.host.clone()]),
        text: format!("exited: {}", words::truncate_to(&exit.reason, MAX_TEXT_CHARS)),
        operation: None,
    });
    exits.filter(|event| (from..=to).contains(&event.at)).take(MAX_EXITS).collect()
}

/// Returns the log lines of the nodes. Identical lines share a row only if they were logged at the same time.
fn log_events(story: &ReportContext<'_>, from: Duration, to: Duration) -> Vec<Event> {
    let start_time = story.faults().map(|fault| fault.from).min().unwrap_or(from).min(from);
    let mut events: Vec<Event> = Vec::new();
    // Log lines that contain a protocol message are skipped, because messages get their own rows.
    let deployment = story.case.deployment();
    let lines = log_relevance::ranked_lines(story.case, &story.recording.log, |at| (start_time..=to).contains(&at));
    let is_message = |text| deployment.message_protocol().is_some_and(|protocol| protocol.is_message(text));
    for RankedLine { line, text, relevance } in lines.into_iter().filter(|entry| !is_message(entry.line.text)) {
        let text = words::truncate_to(&text, MAX_TEXT_CHARS);
        match events.iter_mut().rev().take(4).find(|event| event.text == text && event.at == line.at) {
            Some(Event { source: Source::Hosts(hosts), .. }) => {
                if hosts.iter().all(|host| host != line.host) {
                    hosts.push(line.host.to_owned());
                }
            }
            _ => events.push(Event {
                at: line.at,
                priority: Priority::Node(relevance),
                source: Source::Hosts(vec![line.host.to_owned()]),
                text,
                operation: None,
            }),
        }
    }
    events
}

/// Returns the keys and values of the counterexample, in the form in which they appear in messages.
fn search_terms(story: &ReportContext<'_>, evidence: &Evidence, operations: &[&Operation<'_>]) -> BTreeSet<String> {
    let deployment = story.case.deployment();
    let strings_in = |value: &Value| match value.as_list() {
        Some(items) => items.iter().filter_map(|item| item.as_text().map(str::to_owned)).collect(),
        None => value.as_text().map(str::to_owned).into_iter().collect::<Vec<String>>(),
    };
    let protocol = deployment.message_protocol();
    let in_messages = |value| protocol.map(|protocol| protocol.in_messages(value)).unwrap_or_default();
    let invocations = operations.iter().map(|operation| operation.invocation);
    let operation_terms = invocations
        .flat_map(|event| [strings_in(&event.key), strings_in(&event.value), in_messages(&event.value)].concat());
    let key = evidence.key.trim_matches('"').to_owned();
    operation_terms.chain([key]).collect()
}

/// Returns the messages between nodes that mention any of the search terms, noting which were delayed or lost.
/// Identical messages sent to several nodes at the same time share one row.
fn message_events(story: &ReportContext<'_>, terms: &BTreeSet<String>, from: Duration, to: Duration) -> Vec<Event> {
    let mut events: Vec<Event> = Vec::new();
    let mut previous_key: Option<(u16, Duration, String)> = None;
    // A single character would match every message.
    let terms = SearchTerms::new(terms.iter().filter(|name| name.len() > 1));
    for flight in flights::collect(story, |sent, _| sent >= from && sent <= to) {
        let endpoints = [flight.from, flight.to].map(|host_index| host(story, host_index));
        if endpoints.contains(&CLIENTS) {
            continue;
        }
        let Some(text) = flight.text_mentioning(&terms) else { continue };
        let text = format!("{}{}", words::truncate_to(&text, MAX_TEXT_CHARS), delivery_suffix(&flight));
        let dedup_key = (flight.from, flight.sent, text.clone());
        match events.last_mut() {
            Some(Event { source: Source::Message { to: receivers, .. }, .. })
                if previous_key.as_ref() == Some(&dedup_key) =>
            {
                receivers.push(endpoints[1].to_owned());
            }
            _ => events.push(Event {
                at: flight.sent,
                priority: Priority::Message,
                source: Source::Message { from: endpoints[0].to_owned(), to: vec![endpoints[1].to_owned()] },
                text,
                operation: None,
            }),
        }
        previous_key = Some(dedup_key);
    }
    events
}

fn delivery_suffix(flight: &Flight<'_>) -> String {
    match flight.fate {
        DeliveryOutcome::Arrived(_) => String::new(),
        DeliveryOutcome::Held(at) => format!(" (delayed until {})", words::format_timestamp(at)),
        DeliveryOutcome::Lost => " (lost)".to_owned(),
        DeliveryOutcome::Unread => " (never read)".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Report;
    use crate::tests::failing_run::find_failing_run;

    #[test]
    fn events_for_a_lost_value_extend_to_the_end_of_the_run() {
        let (trial, _) = find_failing_run("redis-everysec", "set", "power-loss");
        let (case, recording, results) = (&trial.case, &trial.recording, &trial.results);
        let story = ReportContext::new(&Report { case, recording, results, replay: "", frequency: None });
        // A queue checker names only the enqueue of a lost job.
        let write = &story.operations[0];
        let (operations, culprit) = (vec![write.index()], Some(write.index()));
        let evidence = Evidence { anomaly: "lost".into(), operations, culprit, ..Evidence::default() };
        let (events, _) =
            build_table(&story, &evidence, &[write], &BTreeSet::new()).expect("the evidence has an operation");
        let last_fault = story.faults().filter(|fault| fault.effective).last().expect("the run has a fault");
        assert!(last_fault.from > story.end_time(write) && events.iter().any(|event| event.at == last_fault.from));
    }

    #[test]
    fn each_node_gets_the_rows_of_its_own_faults_log_lines_and_messages() {
        let (trial, _) = find_failing_run("redis-everysec", "set", "power-loss");
        let (case, recording, results) = (&trial.case, &trial.recording, &trial.results);
        let story = ReportContext::new(&Report { case, recording, results, replay: "", frequency: None });
        let step = &case.schedule[0];
        let node = flights::target_hosts(&story, step).remove(0);
        let sources = [
            Source::Fault { step: step.id, is_end: false },
            Source::Hosts(vec!["other".into(), node.clone()]),
            Source::Message { from: "other".into(), to: vec![node.clone()] },
            Source::Fault { step: step.id, is_end: true },
        ];
        let events = sources.map(|source| Event {
            at: Duration::ZERO,
            priority: Priority::Fault,
            source,
            text: String::new(),
            operation: None,
        });
        let expected =
            NodeRows { faults: vec![(0, Some(3))], events: vec![1], messages: vec![(2, "from other".into())] };
        assert_eq!(NodeRows::for_node(&story, &events, &node), expected);
        assert_eq!(NodeRows::for_node(&story, &events, "unrelated"), NodeRows::default());
    }
}
