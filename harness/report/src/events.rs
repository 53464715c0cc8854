//! What happened, in the order of time: the operations of the witness, the faults that hit something, what nodes logged, and the
//! messages about the same object. A reader follows by it how the system got there.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use maud::html;
use netsplit_checker::{Evidence, Operation, Value};
use serde::Serialize;

use super::axis::Axis;
use super::document::Block;
use super::flights::{self, Fate, Flight, Names, host};
use super::log_relevance::{self, Ranked, Relevance};
use super::story::Story;
use super::table::captioned::{CaptionedTable, MarkedRow};
use super::{node_states, program_cause, timeline, words};
use crate::plan::CLIENTS;

/// The longest table.
const MOST_EVENTS: usize = 60;
/// Of a run with no more, the table has all.
const FEW_OPERATIONS: usize = 6;
/// A crash loop must not fill the table.
const MAX_EXITS: usize = 5;
/// The longest text of a message.
const LONGEST: usize = 160;

/// How much an event matters where not all have room.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    Operation,
    Fault,
    Node(Relevance),
    Message,
}

/// The origin of an event.
enum Source {
    /// The client with this process number.
    Client(u64),
    /// The start or the end of the fault of a step.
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

/// The rows of the table that concern one node, by their index. `moments.js` reads this structure.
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
    fn of(story: &Story<'_>, events: &[Event], node: &str) -> NodeRows {
        let mut rows = NodeRows::default();
        let includes = |hosts: &[String]| hosts.iter().any(|host| host == node);
        for (row, event) in events.iter().enumerate() {
            match &event.who {
                Source::Fault { step, is_end: false } if is_hit(story, *step, node) => {
                    let is_its_end =
                        |it: &Event| matches!(it.who, Source::Fault { step: id, is_end: true } if id == *step);
                    rows.faults.push((row, events.iter().position(is_its_end)));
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

/// Returns whether the fault of a step targets `node`. A partition without targets hits both ends of each blocked link.
fn is_hit(story: &Story<'_>, step: u32, node: &str) -> bool {
    let Some(step) = story.case.schedule.iter().find(|it| it.id == step) else { return false };
    let targets = flights::aimed_at(story, step);
    if !step.fault.targets().is_empty() {
        return targets.iter().any(|host| host == node);
    }
    let blocks = |from: &str, to: &str| step.fault.blocks(&targets, from, to);
    story.case.cluster().everyone().iter().any(|other| blocks(node, other) || blocks(other, node))
}

struct Event {
    at: Duration,
    weight: Weight,
    who: Source,
    text: String,
    operation: Option<u64>,
}

/// The table, with each node's state at the moment that a reader chooses; `None` where no operation was asked.
pub(super) fn blocks(story: &Story<'_>, evidence: &Evidence, operations: &[&Operation<'_>]) -> Option<Vec<Block>> {
    let names = names(story, evidence, operations);
    let (events, table) = table(story, evidence, operations, &names)?;
    let moments: Vec<Duration> = events.iter().map(|event| event.at).collect();
    let states = node_states::at(story, &names, &moments);
    let headings = [&states.headings[..], &["fault", "last event", "last related message"]].concat();
    let figure = html! {
        div.moments hidden {
            table {
                caption {}
                thead { tr { th scope="col" { "node" } @for heading in &headings { th scope="col" { (heading) } } } }
                tbody {
                    @for (node, changes) in &states.nodes {
                        tr data-states=(to_json(changes)) data-rows=(to_json(&NodeRows::of(story, &events, node))) {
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

/// Returns the event of each row, and the table.
fn table(
    story: &Story<'_>,
    evidence: &Evidence,
    operations: &[&Operation<'_>],
    names: &BTreeSet<String>,
) -> Option<(Vec<Event>, CaptionedTable)> {
    let from = operations.iter().map(|operation| operation.invocation.time).min()?;
    let last = operations.iter().map(|operation| ended(operation).unwrap_or(operation.invocation.time)).max()?;
    let to = if program_cause::is_lost_until_end(evidence) { story.end } else { last };
    let mut events: Vec<Event> = operations.iter().flat_map(|operation| of_operation(operation)).collect();
    events.extend(needed_besides(story, evidence).flat_map(of_operation).filter(|event| event.at <= to));
    events.extend(of_faults(story, to));
    events.extend(of_exits(story, from, to));
    events.extend(of_nodes(story, from, to));
    events.extend(of_messages(story, names, from, to));
    let mut order: Vec<usize> = (0..events.len()).collect();
    // Where not all have room, those are left out first that are far from every operation and from the start of every fault.
    let ends = operations.iter().flat_map(|operation| [Some(operation.invocation.time), ended(operation)]).flatten();
    let faults = story.faults().filter(|fault| fault.effective && (from..=to).contains(&fault.from));
    let ends: Vec<Duration> = ends.chain(faults.map(|fault| fault.from)).collect();
    let apart = |event: &Event| ends.iter().map(|end| end.abs_diff(event.at)).min();
    order.sort_by_key(|&at| (events[at].weight, apart(&events[at]), events[at].at));
    order.retain(|&at| events[at].weight != Weight::Node(Relevance::Routine));
    let shown: BTreeSet<usize> = order.into_iter().take(MOST_EVENTS).collect();
    let left_out = events.len() - shown.len();
    let mut kept: Vec<Event> =
        events.into_iter().enumerate().filter(|(at, _)| shown.contains(at)).map(|(_, event)| event).collect();
    kept.sort_by_key(|event| event.at);
    let axis = Axis::around(timeline::spans(story, operations));
    let mut table = CaptionedTable::words("Events in chronological order", &["time", "source", "event"]);
    table.left_out = left_out;
    table.extend(kept.iter().map(|event| MarkedRow {
        operation: None,
        x: Some(axis.x(event.at)),
        class: match event.weight {
            Weight::Operation if event.operation == evidence.culprit => "culprit",
            Weight::Fault => "fault",
            Weight::Operation | Weight::Node(_) => "",
            Weight::Message => "missed",
        },
        cells: vec![words::at(event.at), event.who.to_string(), event.text.clone()],
    }));
    Some((kept, table))
}

/// What is left of the main phase of a shrunk run beside the witness: no contradiction names it, but it leads there.
fn needed_besides<'s>(story: &'s Story<'_>, evidence: &'s Evidence) -> impl Iterator<Item = &'s Operation<'s>> {
    let is_small = story.case.scripts.iter().flatten().count() <= FEW_OPERATIONS;
    let main_phase = Duration::from_millis(story.case.start_ms)..story.healed();
    story.operations.iter().filter(move |operation| {
        is_small && main_phase.contains(&operation.invocation.time) && !evidence.operations.contains(&operation.index())
    })
}

fn ended(operation: &Operation<'_>) -> Option<Duration> {
    operation.completion.map(|event| event.time)
}

fn short(text: &str) -> String {
    words::clipped(&words::without_hosts(text))
}

/// That it was asked, and how it ended.
fn of_operation(operation: &Operation<'_>) -> Vec<Event> {
    let index = operation.index();
    let event = |at, text| Event {
        at,
        weight: Weight::Operation,
        who: Source::Client(operation.process()),
        text,
        operation: Some(index),
    };
    let node = operation.invocation.node.as_deref().unwrap_or("the system");
    let asked = format!("#{index}: sends {} to {node}", short(&words::asked(operation)));
    let answer = match words::answer(operation) {
        Some(answer) => short(&answer),
        None if words::class(operation) == "ok" => "ok".to_owned(),
        None => "outcome unknown".to_owned(),
    };
    let end = ended(operation).map(|at| event(at, format!("#{index}: result: {answer}")));
    std::iter::once(event(operation.invocation.time, asked)).chain(end).collect()
}

/// The beginnings and ends of the faults that hit something before the last answer.
fn of_faults(story: &Story<'_>, to: Duration) -> Vec<Event> {
    let hit = story.faults().filter(|fault| fault.effective && fault.from <= to);
    let both = hit.flat_map(|fault| {
        let event = |at, is_end, text| Event {
            at,
            weight: Weight::Fault,
            who: Source::Fault { step: fault.step, is_end },
            text,
            operation: None,
        };
        let name = words::clipped(&fault.name);
        let end = (fault.to > fault.from && fault.to <= to).then(|| event(fault.to, true, format!("ended: {name}")));
        std::iter::once(event(fault.from, false, name)).chain(end)
    });
    both.collect()
}

/// Returns the first few exits of processes that no fault killed.
fn of_exits(story: &Story<'_>, from: Duration, to: Duration) -> Vec<Event> {
    let exits = story.recording.exits.iter().map(|exit| Event {
        at: Duration::from_millis(exit.at_ms),
        weight: Weight::Fault,
        who: Source::Hosts(vec![exit.host.clone()]),
        text: format!("exited: {}", words::clipped_to(&exit.reason, LONGEST)),
        operation: None,
    });
    exits.filter(|event| (from..=to).contains(&event.at)).take(MAX_EXITS).collect()
}

/// Returns the log lines of the nodes. Identical lines share a row only if they were logged at the same time.
fn of_nodes(story: &Story<'_>, from: Duration, to: Duration) -> Vec<Event> {
    let first = story.faults().map(|fault| fault.from).min().unwrap_or(from).min(from);
    let mut events: Vec<Event> = Vec::new();
    // A message has a row of its own.
    let deployment = story.case.deployment();
    let lines = log_relevance::lines(story.case, &story.recording.log, |at| (first..=to).contains(&at));
    let is_message = |text| deployment.message_protocol().is_some_and(|protocol| protocol.is_message(text));
    for Ranked { line, text, relevance } in lines.into_iter().filter(|one| !is_message(one.line.text)) {
        let text = words::clipped_to(&text, LONGEST);
        match events.iter_mut().rev().take(4).find(|event| event.text == text && event.at == line.at) {
            Some(Event { who: Source::Hosts(hosts), .. }) => {
                if hosts.iter().all(|host| host != line.host) {
                    hosts.push(line.host.to_owned());
                }
            }
            _ => events.push(Event {
                at: line.at,
                weight: Weight::Node(relevance),
                who: Source::Hosts(vec![line.host.to_owned()]),
                text,
                operation: None,
            }),
        }
    }
    events
}

/// The objects and the values of the witness, as messages have them.
fn names(story: &Story<'_>, evidence: &Evidence, operations: &[&Operation<'_>]) -> BTreeSet<String> {
    let deployment = story.case.deployment();
    let texts = |value: &Value| match value.as_list() {
        Some(items) => items.iter().filter_map(|item| item.as_text().map(str::to_owned)).collect(),
        None => value.as_text().map(str::to_owned).into_iter().collect::<Vec<String>>(),
    };
    let protocol = deployment.message_protocol();
    let in_messages = |value| protocol.map(|protocol| protocol.in_messages(value)).unwrap_or_default();
    let invocations = operations.iter().map(|operation| operation.invocation);
    let of_operations =
        invocations.flat_map(|event| [texts(&event.key), texts(&event.value), in_messages(&event.value)].concat());
    let key = evidence.key.trim_matches('"').to_owned();
    of_operations.chain([key]).collect()
}

/// What nodes sent one another about these, and what of it a fault touched; one that tells several the same is sent once.
fn of_messages(story: &Story<'_>, names: &BTreeSet<String>, from: Duration, to: Duration) -> Vec<Event> {
    let mut events: Vec<Event> = Vec::new();
    let mut last: Option<(u16, Duration, String)> = None;
    // A single letter stands in every message.
    let names = Names::of(names.iter().filter(|name| name.len() > 1));
    for flight in flights::of(story, |sent, _| sent >= from && sent <= to) {
        let ends = [flight.from, flight.to].map(|at| host(story, at));
        if ends.contains(&CLIENTS) {
            continue;
        }
        let Some(text) = flight.text_about(&names) else { continue };
        let text = format!("{}{}", words::clipped_to(&text, LONGEST), fate(&flight));
        let same = (flight.from, flight.sent, text.clone());
        match events.last_mut() {
            Some(Event { who: Source::Message { to: receivers, .. }, .. }) if last.as_ref() == Some(&same) => {
                receivers.push(ends[1].to_owned());
            }
            _ => events.push(Event {
                at: flight.sent,
                weight: Weight::Message,
                who: Source::Message { from: ends[0].to_owned(), to: vec![ends[1].to_owned()] },
                text,
                operation: None,
            }),
        }
        last = Some(same);
    }
    events
}

fn fate(flight: &Flight<'_>) -> String {
    match flight.fate {
        Fate::Arrived(_) => String::new(),
        Fate::Held(at) => format!(" (delayed until {})", words::at(at)),
        Fate::Lost => " (lost)".to_owned(),
        Fate::Unread => " (never read)".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Report;
    use crate::tests::found::found;

    #[test]
    fn the_events_of_a_value_that_never_appears_continue_to_the_end_of_the_run() {
        let (trial, _) = found("redis-everysec", "set", "power-loss");
        let (case, recording, results) = (&trial.case, &trial.recording, &trial.results);
        let story = Story::of(&Report { case, recording, results, replay: "", frequency: None });
        // A queue checker names only the enqueue of a lost job.
        let write = &story.operations[0];
        let (operations, culprit) = (vec![write.index()], Some(write.index()));
        let evidence = Evidence { anomaly: "lost".into(), operations, culprit, ..Evidence::default() };
        let (events, _) = table(&story, &evidence, &[write], &BTreeSet::new()).expect("the evidence has an operation");
        let last_fault = story.faults().filter(|fault| fault.effective).last().expect("the run has a fault");
        assert!(last_fault.from > story.ends(write) && events.iter().any(|event| event.at == last_fault.from));
    }

    #[test]
    fn each_node_gets_the_rows_of_its_own_faults_log_lines_and_messages() {
        let (trial, _) = found("redis-everysec", "set", "power-loss");
        let (case, recording, results) = (&trial.case, &trial.recording, &trial.results);
        let story = Story::of(&Report { case, recording, results, replay: "", frequency: None });
        let step = &case.schedule[0];
        let node = flights::aimed_at(&story, step).remove(0);
        let sources = [
            Source::Fault { step: step.id, is_end: false },
            Source::Hosts(vec!["other".into(), node.clone()]),
            Source::Message { from: "other".into(), to: vec![node.clone()] },
            Source::Fault { step: step.id, is_end: true },
        ];
        let events = sources.map(|who| Event {
            at: Duration::ZERO,
            weight: Weight::Fault,
            who,
            text: String::new(),
            operation: None,
        });
        let expected =
            NodeRows { faults: vec![(0, Some(3))], events: vec![1], messages: vec![(2, "from other".into())] };
        assert_eq!(NodeRows::of(&story, &events, &node), expected);
        assert_eq!(NodeRows::of(&story, &events, "unrelated"), NodeRows::default());
    }
}
