//! Describes each event of a run in one sentence. These events are the steps of a lesson.
//!
//! The sentences are generated from the recording, so they always match the run.

use std::time::Duration;

use netsplit_nemesis::{Fault, Skew};

use super::clients;
use super::lesson::Lesson;
use super::messages::Message;
use super::playback::{HostView, HostViews, to_millis};
use crate::report::context::ReportContext;
use crate::report::formatting::{format_duration, format_list};

/// Identical changes or messages on several nodes are merged into one event if they happen within this many
/// milliseconds.
const MERGE_WINDOW_MS: u64 = 90;

/// A single step of a lesson.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Event {
    /// The time of the event, in milliseconds since the start of the run.
    pub(super) at: u64,
    /// The sentence that describes the event.
    pub(super) says: String,
    /// The values that a read returned, as indices into the lesson's values. `None` unless this event is the response
    /// to a successful read.
    pub(super) read: Option<Vec<usize>>,
}

impl Event {
    /// Creates an event that is not the response to a read.
    pub(super) fn new(at: u64, says: String) -> Event {
        Event { at, says, read: None }
    }
}

/// A state change that one or more nodes made at about the same time.
struct StateChange<'a> {
    /// The time at which the last of the nodes made the change.
    last_at_ms: u64,
    /// The time at which the first of the nodes made the change.
    first_at_ms: u64,
    nodes: Vec<&'a str>,
    before: &'a HostView,
    after: &'a HostView,
}

/// Returns the events of a run in chronological order.
///
/// Events with the same timestamp are ordered as follows: faults, message arrivals, log lines, state changes, and
/// client operations.
pub(super) fn collect_events(
    lesson: &Lesson,
    context: &ReportContext<'_>,
    hosts: &[HostViews],
    messages: &[Message],
) -> Vec<Event> {
    let mut events = fault_events(context);
    events.extend(message_events(lesson, messages));
    events.extend(log_events(lesson, context));
    for change in collect_state_changes(lesson, hosts) {
        let sentences = [describe_role_change(&change), describe_value_change(lesson, &change)];
        let description = sentences.into_iter().flatten().collect::<Vec<String>>().join(" ");
        if !description.is_empty() {
            events.push(Event::new(change.last_at_ms, description));
        }
    }
    events
        .extend(context.operations.iter().flat_map(|operation| clients::operation_events(lesson, context, operation)));
    events.sort_by_key(|event| event.at);
    events
}

/// Returns an event for each delivered message that has a label in the lesson, such as `n1 tells n2 and n3: prepare.`
fn message_events(lesson: &Lesson, messages: &[Message]) -> Vec<Event> {
    // Each group holds the latest arrival time, the senders, the receivers and the label.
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
                for (group_hosts, name) in [(senders, from), (receivers, to)] {
                    if !group_hosts.contains(&name) {
                        group_hosts.push(name);
                    }
                }
            }
            None => groups.push((message.ends, vec![from], vec![to], &message.word)),
        }
    }
    let group_to_event = |(arrival_ms, from, to, label): (u64, Vec<&str>, Vec<&str>, &str)| {
        let verb = if from.len() == 1 { "tells" } else { "tell" };
        Event::new(arrival_ms, format!("{} {verb} {}: {label}.", format_list(&from), format_list(&to)))
    };
    groups.into_iter().map(group_to_event).collect()
}

/// Returns an event for each node log line that matches an entry of `Lesson::log_descriptions`.
fn log_events(lesson: &Lesson, context: &ReportContext<'_>) -> Vec<Event> {
    let lines = context.recording.log.host_lines();
    let events = lines.filter_map(|line| {
        let (_, action) = lesson.log_descriptions.iter().find(|(pattern, _)| line.text.contains(pattern))?;
        Some(Event::new(to_millis(line.time), format!("{} {action}.", line.host)))
    });
    events.collect()
}

/// Returns an event for the start and for the end of each fault.
fn fault_events(context: &ReportContext<'_>) -> Vec<Event> {
    let mut events = Vec::new();
    for step in &context.case.schedule {
        let (start_text, end_text) = match &step.fault {
            Fault::Cut { sides, .. } => {
                let sides: Vec<String> = sides.iter().map(|side| format_list(side)).collect();
                (format!("A partition begins: {}.", sides.join(" cannot reach ")), "The partition heals.")
            }
            Fault::Skew { clock: Skew::Jump(offset_ms), .. } => {
                let nodes = format_list(&crate::report::message_trace::target_hosts(context, step));
                let offset = format_duration(Duration::from_millis(offset_ms.unsigned_abs()));
                let direction = if *offset_ms < 0 { "behind" } else { "ahead" };
                (format!("The clock of {nodes} is now {offset} {direction}."), "The clock is accurate again.")
            }
            _ => (format!("A {} fault begins.", step.fault.family()), "The fault ends."),
        };
        events.extend([Event::new(step.at_ms, start_text), Event::new(step.ends_ms(), end_text.to_owned())]);
    }
    events
}

/// Returns the state changes of all nodes. Identical changes that happen at about the same time are merged.
fn collect_state_changes<'a>(lesson: &Lesson, hosts: &'a [HostViews]) -> Vec<StateChange<'a>> {
    let mut transitions: Vec<(u64, &str, &HostView, &HostView)> = Vec::new();
    for (name, views) in hosts.iter().filter(|(name, _)| !lesson.clients.contains(&name.as_str())) {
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
                changes.push(StateChange { last_at_ms: at_ms, first_at_ms: at_ms, nodes: vec![name], before, after });
            }
        }
    }
    changes
}

/// Describes a role change, such as `n2 is now the primary.` Returns `None` if there is no role change to report.
fn describe_role_change(change: &StateChange<'_>) -> Option<String> {
    let role = &change.after.role;
    // An inferred view only repeats a received message, so it gets no event of its own.
    if *role == change.before.role || role.is_empty() || change.after.is_inferred {
        return None;
    }
    let verb = match change.nodes.as_slice() {
        [_] if change.after.is_leader => "is now the",
        [_] => "is now a",
        _ => "each become a",
    };
    Some(format!("{} {verb} {role}.", format_list(&change.nodes)))
}

/// Describes a change of the stored values, such as `n1 replaces soup with pizza.` Returns `None` if the values are
/// unchanged or inferred.
fn describe_value_change(lesson: &Lesson, change: &StateChange<'_>) -> Option<String> {
    let (before, after) = (&change.before.holds, &change.after.holds);
    if before == after || change.after.is_inferred {
        return None;
    }
    let verb = |singular_form: &'static str, plural| if change.nodes.len() == 1 { singular_form } else { plural };
    let nodes = format_list(&change.nodes);
    Some(match (before.as_slice(), after.as_slice()) {
        (_, []) => format!("{nodes} {} {}.", verb("deletes", "delete"), lesson.format_values(before)),
        ([], _) => format!("{nodes} {} {}.", verb("stores", "store"), lesson.format_values(after)),
        _ => {
            let is_same_link = before.len() == after.len()
                && before.iter().zip(after).all(|(old_value, new_value)| old_value.of == new_value.of);
            let mut before = before.clone();
            if is_same_link {
                for stored_value in &mut before {
                    stored_value.of.clear();
                }
            }
            let (after, before) = (lesson.format_values(after), lesson.format_values(&before));
            format!("{nodes} {} {before} with {after}.", verb("replaces", "replace"))
        }
    })
}
