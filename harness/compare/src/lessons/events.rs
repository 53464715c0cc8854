//! What happens in a run, a sentence for each event: the steps of a lesson. They are made from the run, so that none can be false of it.

use std::time::Duration;

use netsplit_nemesis::{Fault, Skew};
use serde::Serialize;

use super::clients;
use super::lesson::Lesson;
use super::messages::Message;
use super::playback::{HostView, StoredValue, to_millis};
use crate::recording::log;
use crate::report::story::ReportContext;
use crate::report::words;

/// Nodes that change alike within this time do so in one event.
const MERGE_WINDOW_MS: u64 = 90;

/// Something that happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Event {
    /// When, in milliseconds of the run.
    pub(super) at: u64,
    /// What, as a sentence.
    pub(super) says: String,
    /// The values that a read returned, if this event is the response to a successful read.
    #[serde(skip)]
    pub(super) read: Option<Vec<usize>>,
}

impl Event {
    /// Creates an event that is not the response to a read.
    pub(super) fn new(at_ms: u64, sentence: String) -> Event {
        Event { at: at_ms, says: sentence, read: None }
    }
}

/// What a node changed, and which other nodes did, too.
struct StateChange<'a> {
    last_at_ms: u64,
    first_at_ms: u64,
    nodes: Vec<&'a str>,
    before: &'a HostView,
    after: &'a HostView,
}

/// The events of a run, in order; of those of one moment first what nodes hear, then what they do, then what they answer.
pub(super) fn collect_events(
    lesson: &Lesson,
    run: &ReportContext<'_>,
    hosts: &[(String, Vec<(u64, HostView)>)],
    messages: &[Message],
) -> Vec<Event> {
    let mut events = fault_events(run);
    events.extend(message_events(lesson, messages));
    events.extend(log_events(lesson, run));
    for change in collect_state_changes(lesson, hosts) {
        let sentences = [describe_role_change(&change), describe_value_change(lesson, &change)];
        let description = sentences.into_iter().flatten().collect::<Vec<String>>().join(" ");
        if !description.is_empty() {
            events.push(Event::new(change.last_at_ms, description));
        }
    }
    events.extend(run.operations.iter().flat_map(|operation| clients::operation_events(lesson, run, operation)));
    events.sort_by_key(|event| event.at);
    events
}

/// What nodes tell one another in the words of the lesson: `n1 tells n2 and n3: prepare.`
fn message_events(lesson: &Lesson, messages: &[Message]) -> Vec<Event> {
    let mut groups: Vec<(u64, Vec<&str>, Vec<&str>, &str)> = Vec::new();
    let is_lesson_label =
        |label: &str| !label.is_empty() && lesson.message_labels.iter().any(|(_, lesson_label)| *lesson_label == label);
    let is_narrated = |message: &&Message| is_lesson_label(&message.word) && !message.lost;
    let mut delivered_messages: Vec<&Message> = messages.iter().filter(is_narrated).collect();
    delivered_messages.sort_by_key(|message| message.ends);
    for message in delivered_messages {
        let (from, to) = (message.from.as_str(), message.to.as_str());
        let matching_group = groups.iter_mut().find(|(arrival_ms, senders, receivers, label)| {
            *label == message.word
                && message.ends - *arrival_ms <= MERGE_WINDOW_MS
                && (*senders == [from] || *receivers == [to])
        });
        match matching_group {
            Some((arrival_ms, senders, receivers, _)) => {
                *arrival_ms = message.ends;
                for (names, name) in [(senders, from), (receivers, to)] {
                    if !names.contains(&name) {
                        names.push(name);
                    }
                }
            }
            None => groups.push((message.ends, vec![from], vec![to], &message.word)),
        }
    }
    let group_to_event = |(arrival_ms, from, to, label): (u64, Vec<&str>, Vec<&str>, &str)| {
        let verb = if from.len() == 1 { "tells" } else { "tell" };
        Event::new(arrival_ms, format!("{} {verb} {}: {label}.", words::format_list(&from), words::format_list(&to)))
    };
    groups.into_iter().map(group_to_event).collect()
}

/// What nodes log and a lesson tells.
fn log_events(lesson: &Lesson, run: &ReportContext<'_>) -> Vec<Event> {
    let lines = log::lines(&run.recording.log);
    let events = lines.filter_map(|line| {
        let (_, action) = lesson.log_descriptions.iter().find(|(pattern, _)| line.text.contains(pattern))?;
        Some(Event::new(to_millis(line.at), format!("{} {action}.", line.host)))
    });
    events.collect()
}

fn fault_events(run: &ReportContext<'_>) -> Vec<Event> {
    let step_events = |step: &netsplit_nemesis::Step| -> Vec<Event> {
        let start_and_end_events = |start_text: String, end_text: &str| {
            vec![Event::new(step.at_ms, start_text), Event::new(step.ends_ms(), end_text.to_owned())]
        };
        match &step.fault {
            Fault::Cut { sides, .. } => {
                let sides: Vec<String> = sides.iter().map(|side| words::format_list(side)).collect();
                start_and_end_events(
                    format!("A partition begins: {}.", sides.join(" cannot reach ")),
                    "The partition heals.",
                )
            }
            Fault::Skew { clock: Skew::Jump(offset_ms), .. } => {
                let nodes = words::format_list(&crate::report::flights::target_hosts(run, step));
                let offset = words::format_duration(Duration::from_millis(offset_ms.unsigned_abs()));
                let direction = if *offset_ms < 0 { "behind" } else { "ahead" };
                start_and_end_events(
                    format!("The clock of {nodes} is now {offset} {direction}."),
                    "The clock is accurate again.",
                )
            }
            _ => start_and_end_events(format!("A {} fault begins.", step.fault.family()), "The fault ends."),
        }
    };
    run.case.schedule.iter().flat_map(step_events).collect()
}

/// What the nodes changed, those together that did the same at about the same time.
fn collect_state_changes<'a>(lesson: &Lesson, hosts: &'a [(String, Vec<(u64, HostView)>)]) -> Vec<StateChange<'a>> {
    let is_node = |name: &str| !lesson.clients.contains(&name);
    let mut transitions: Vec<(u64, &str, &HostView, &HostView)> = Vec::new();
    for (name, views) in hosts.iter().filter(|(name, _)| is_node(name)) {
        transitions.extend(views.windows(2).map(|pair| (pair[1].0, name.as_str(), &pair[0].1, &pair[1].1)));
    }
    transitions.sort_by_key(|(at_ms, name, ..)| (*at_ms, *name));
    let mut changes: Vec<StateChange<'_>> = Vec::new();
    for (at_ms, name, before, after) in transitions {
        let can_merge = |change: &&mut StateChange<'_>| {
            let is_same_transition = change.before == before && change.after == after;
            is_same_transition && at_ms - change.first_at_ms <= MERGE_WINDOW_MS && !change.nodes.contains(&name)
        };
        match changes.iter_mut().find(can_merge) {
            Some(existing_change) => {
                existing_change.nodes.push(name);
                existing_change.nodes.sort_unstable();
                existing_change.last_at_ms = at_ms;
            }
            None => {
                changes.push(StateChange { last_at_ms: at_ms, first_at_ms: at_ms, nodes: vec![name], before, after })
            }
        }
    }
    changes
}

/// `n2 is now the primary, epoch 1.`
fn describe_role_change(change: &StateChange<'_>) -> Option<String> {
    let role = &change.after.role;
    // what a node heard is told by the message
    if *role == change.before.role || role.is_empty() || change.after.is_inferred {
        return None;
    }
    let verb = match change.nodes.as_slice() {
        [_] if change.after.is_leader => "is now the",
        [_] => "is now a",
        _ => "each become a",
    };
    Some(format!("{} {verb} {role}.", words::format_list(&change.nodes)))
}

/// `n1 replaces soup with pizza.`
fn describe_value_change(lesson: &Lesson, change: &StateChange<'_>) -> Option<String> {
    let (before, after) = (&change.before.holds, &change.after.holds);
    if before == after || change.after.is_inferred {
        return None;
    }
    let verb = |singular: &'static str, plural| if change.nodes.len() == 1 { singular } else { plural };
    let nodes = words::format_list(&change.nodes);
    Some(match (before.as_slice(), after.as_slice()) {
        (_, []) => format!("{nodes} {} {}.", verb("deletes", "delete"), lesson.format_values(before)),
        ([], _) => format!("{nodes} {} {}.", verb("stores", "store"), lesson.format_values(after)),
        _ => {
            let is_same_link = before.len() == after.len()
                && before.iter().zip(after).all(|(singular, new_value)| singular.of == new_value.of);
            let omit_repeated_link_name = |held: &StoredValue| {
                if is_same_link { StoredValue { of: String::new(), ..held.clone() } } else { held.clone() }
            };
            let before: Vec<StoredValue> = before.iter().map(omit_repeated_link_name).collect();
            let (after, before) = (lesson.format_values(after), lesson.format_values(&before));
            format!("{nodes} {} {before} with {after}.", verb("replaces", "replace"))
        }
    })
}
