//! Assigns process numbers to operations in files that identify clients by name or not at all.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::owned::{Actor, Event};
use crate::excerpt::truncate_for_display;
use crate::{Kind, Value};

/// The maximum number of clients that a warning lists by name.
const MAX_LISTED_CLIENTS: usize = 4;

/// Replaces client names with process numbers, which are needed to pair invocations with completions. Returns a warning
/// that lists the mapping.
///
/// The nemesis is never a client, and neither is an actor that only logs `info` events.
pub(super) fn number_named_clients(events: &mut [Event]) -> Option<String> {
    let mut numbers: BTreeMap<Arc<str>, u64> = BTreeMap::new();
    let mut names: Vec<Arc<str>> = Vec::new();
    for event in &*events {
        if let Actor::Other(name) = &event.process
            && is_client(name, event.kind)
            && !numbers.contains_key(name)
        {
            numbers.insert(Arc::clone(name), 0);
            names.push(Arc::clone(name));
        }
    }
    if names.is_empty() {
        return None;
    }
    let mut used_numbers: BTreeSet<u64> = events.iter().filter_map(Event::client_process).collect();
    let mut next_free = 0;
    for name in &names {
        // A numeric name keeps its number, unless that number is already in use.
        let parsed_number = name.parse().ok().filter(|number| !used_numbers.contains(number));
        let number = parsed_number.unwrap_or_else(|| {
            while used_numbers.contains(&next_free) {
                next_free += 1;
            }
            next_free
        });
        used_numbers.insert(number);
        numbers.insert(Arc::clone(name), number);
    }
    for event in events {
        if let Actor::Other(name) = &event.process
            && let Some(number) = numbers.get(name)
        {
            event.process = Actor::Process(*number);
        }
    }
    format_renaming_warning(&names, &numbers)
}

fn format_renaming_warning(names: &[Arc<str>], numbers: &BTreeMap<Arc<str>, u64>) -> Option<String> {
    let renamed_clients: Vec<&Arc<str>> = names.iter().filter(|name| name.parse() != Ok(numbers[*name])).collect();
    let mappings = renamed_clients.iter().take(MAX_LISTED_CLIENTS).map(|name| {
        let short_name = truncate_for_display(name.escape_debug());
        format!("`{short_name}` is process {}", numbers[*name])
    });
    let mappings = mappings.collect::<Vec<_>>().join(", ");
    let omitted_count = renamed_clients.len().saturating_sub(MAX_LISTED_CLIENTS);
    let suffix = if omitted_count > 0 { format!(", and {omitted_count} more") } else { String::new() };
    (!renamed_clients.is_empty()).then(|| format!("named clients were given process numbers: {mappings}{suffix}"))
}

/// Returns whether an event of this kind shows that `name` is a client.
pub(super) fn is_client(name: &str, kind: Kind) -> bool {
    kind != Kind::Info && !name.get(..7).is_some_and(|first| first.eq_ignore_ascii_case("nemesis"))
}

/// Hands out the lowest process number that is not in use.
#[derive(Default)]
pub(super) struct ProcessPool {
    idle: BTreeSet<u64>,
    size: u64,
}

impl ProcessPool {
    pub(super) fn take(&mut self) -> u64 {
        self.idle.pop_first().unwrap_or_else(|| {
            self.size += 1;
            self.size - 1
        })
    }

    pub(super) fn release(&mut self, process: u64) {
        self.idle.insert(process);
    }
}

/// Maps operations that each have their own process onto as few processes as possible. No process runs two operations
/// at once.
pub(super) fn reuse_processes(events: &mut [Event]) {
    let mut pool = ProcessPool::default();
    let mut pending_ops = BTreeMap::new();
    for event in events {
        let Actor::Process(original_process) = event.process else { continue };
        let process = if event.kind == Kind::Invoke {
            let process = pool.take();
            pending_ops.insert(original_process, process);
            process
        } else {
            let Some(process) = pending_ops.remove(&original_process) else { continue };
            // After `info`, the operation may still be running, so its process is never reused.
            if event.kind != Kind::Info {
                pool.release(process);
            }
            process
        };
        event.process = Actor::Process(process);
    }
}

/// The maximum number of open operations in a history that has no process field.
const MAX_OPEN_OPS: u64 = 256;

/// Assigns a process to every event in a history that has no process field.
///
/// An invocation gets the lowest free process number. A completion is paired with the most similar open invocation, and
/// the oldest invocation wins a tie.
pub(super) fn infer_processes(events: &mut [Event]) -> Result<(), String> {
    let mut pending_ops: Vec<(u64, usize)> = Vec::new();
    let mut pool = ProcessPool::default();
    for index in 0..events.len() {
        if matches!(events[index].process, Actor::Other(_)) {
            continue;
        }
        let process = if events[index].kind == Kind::Invoke {
            let free_process = pool.take();
            pending_ops.push((free_process, index));
            if free_process == MAX_OPEN_OPS {
                return Err(format!(
                    "no event has a `process`, and more than {MAX_OPEN_OPS} operations are open at once; add a \
                     `process` field"
                ));
            }
            free_process
        } else {
            let match_score = |&(_, invoke_index): &(u64, usize)| match_score(&events[invoke_index], &events[index]);
            let best_score = pending_ops.iter().map(match_score).max().unwrap_or(0);
            let Some(match_index) =
                pending_ops.iter().position(|pending_op| best_score > 0 && match_score(pending_op) == best_score)
            else {
                return Err(format!(
                    "no event has a `process`, and event {index} does not match any open invocation; add a `process` \
                     field"
                ));
            };
            let (process, _) = pending_ops.remove(match_index);
            if events[index].kind != Kind::Info {
                pool.release(process);
            }
            process
        };
        events[index].process = Actor::Process(process);
    }
    Ok(())
}

/// Scores how well a completion matches an invocation, from 0 (no match) to 3 (identical).
fn match_score(invocation: &Event, completion: &Event) -> u8 {
    if invocation.f != completion.f || invocation.key != completion.key {
        0
    } else if invocation.value == completion.value {
        3
    } else {
        match (invocation.value.as_list(), completion.value.as_list()) {
            (Some(invoked_steps), Some(completed_steps)) if have_same_steps(invoked_steps, completed_steps) => 2,
            _ => 1,
        }
    }
}

/// Returns whether two transactions perform the same operations on the same keys, ignoring the values.
fn have_same_steps(invoked_steps: &[Value], completed_steps: &[Value]) -> bool {
    let step = |value: &Value| value.as_list().map(|step| step.iter().take(2).cloned().collect::<Vec<_>>());
    invoked_steps.len() == completed_steps.len()
        && invoked_steps.iter().zip(completed_steps).all(|(a, b)| step(a).is_some() && step(a) == step(b))
}
