//! Which process did an operation, where a file names its clients or leaves them out.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::excerpt::shortened;
use crate::{Actor, Event, Kind};

/// As many clients are named in a remark.
const NAMED: usize = 4;

/// Gives clients with names the numbers of processes, as one operation after another tells them apart by these. Who only
/// notes what happens (`info`) is no client, and the nemesis is none whatever it does. Says who became what.
pub(super) fn number(events: &mut [Event]) -> Option<String> {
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
    let mut taken: BTreeSet<u64> = events.iter().filter_map(|event| as_number(&event.process)).collect();
    let mut free = 0;
    for name in &names {
        // a number in quotes is a number
        let own = name.parse().ok().filter(|number| !taken.contains(number));
        let number = own.unwrap_or_else(|| {
            while taken.contains(&free) {
                free += 1;
            }
            free
        });
        taken.insert(number);
        numbers.insert(Arc::clone(name), number);
    }
    for event in events {
        if let Actor::Other(name) = &event.process
            && let Some(number) = numbers.get(name)
        {
            event.process = Actor::Process(*number);
        }
    }
    remark(&names, &numbers)
}

fn remark(names: &[Arc<str>], numbers: &BTreeMap<Arc<str>, u64>) -> Option<String> {
    let renamed: Vec<&Arc<str>> = names.iter().filter(|name| name.parse() != Ok(numbers[*name])).collect();
    let said = renamed.iter().take(NAMED).map(|name| {
        let shown = shortened(&name.escape_debug().to_string());
        format!("`{shown}` is process {}", numbers[*name])
    });
    let said = said.collect::<Vec<_>>().join(", ");
    let more = renamed.len().saturating_sub(NAMED);
    let rest = if more > 0 { format!(", and {more} more") } else { String::new() };
    (!renamed.is_empty()).then(|| format!("named clients were given process numbers: {said}{rest}"))
}

fn as_number(process: &Actor) -> Option<u64> {
    match process {
        Actor::Process(number) => Some(*number),
        Actor::Other(_) => None,
    }
}

/// Whether an event of this kind makes `name` a client.
pub(super) fn is_client(name: &str, kind: Kind) -> bool {
    kind != Kind::Info && !name.get(..7).is_some_and(|first| first.eq_ignore_ascii_case("nemesis"))
}

/// Lets operations that each have a process of their own share as few as they can: nobody does two at once.
pub(super) fn reuse(events: &mut [Event]) {
    let (mut free, mut open, mut next) = (BTreeSet::new(), BTreeMap::new(), 0);
    for event in events {
        let Actor::Process(own) = event.process else { continue };
        let process = if event.kind == Kind::Invoke {
            let process = free.pop_first().unwrap_or_else(|| {
                next += 1;
                next - 1
            });
            open.insert(own, process);
            process
        } else {
            let Some(process) = open.remove(&own) else { continue };
            if event.kind != Kind::Info {
                free.insert(process);
            }
            process
        };
        event.process = Actor::Process(process);
    }
}

/// Open operations among which the invocation of a completion without a process is looked for.
const MOST_OPEN: usize = 256;

/// Gives every event a process, where none has one: a completion belongs to the oldest open invocation that is most like
/// it, and an invocation to the lowest process that is free.
pub(super) fn assign(events: &mut [Event]) -> Result<(), String> {
    let mut open: Vec<(u64, usize)> = Vec::new();
    let mut left_open = BTreeSet::new();
    for at in 0..events.len() {
        if matches!(events[at].process, Actor::Other(_)) {
            continue;
        }
        let process = if events[at].kind == Kind::Invoke {
            let is_free = |process: &u64| !open.iter().any(|(open, _)| open == process) && !left_open.contains(process);
            let most = u64::try_from(MOST_OPEN).expect("a small constant");
            let free = (0..=most).find(is_free).expect("the range has more numbers than can be in use");
            open.push((free, at));
            if open.len() + left_open.len() > MOST_OPEN {
                return Err(format!(
                    "no event has a `process`, and more than {MOST_OPEN} operations are open at once; add a \
                     `process` field"
                ));
            }
            free
        } else {
            let likeness = |&(_, invoked): &(u64, usize)| likeness(&events[invoked], &events[at]);
            let best = open.iter().map(likeness).max().unwrap_or(0);
            let Some(found) = open.iter().position(|open| best > 0 && likeness(open) == best) else {
                return Err(format!(
                    "no event has a `process`, and event {at} does not match any open invocation; add a `process` \
                     field"
                ));
            };
            let (process, _) = open.remove(found);
            if events[at].kind == Kind::Info {
                left_open.insert(process);
            }
            process
        };
        events[at].process = Actor::Process(process);
    }
    Ok(())
}

/// How well a completion fits an invocation: 0 is not at all.
fn likeness(invocation: &Event, completion: &Event) -> u8 {
    if invocation.f != completion.f || invocation.key != completion.key {
        0
    } else if invocation.value == completion.value {
        3
    } else {
        match (invocation.value.as_list(), completion.value.as_list()) {
            (Some(before), Some(after)) if same_steps(before, after) => 2,
            _ => 1,
        }
    }
}

/// Whether two transactions do the same to the same keys, whatever they saw.
fn same_steps(before: &[crate::Value], after: &[crate::Value]) -> bool {
    let step = |value: &crate::Value| value.as_list().map(|step| step.iter().take(2).cloned().collect::<Vec<_>>());
    before.len() == after.len() && before.iter().zip(after).all(|(a, b)| step(a).is_some() && step(a) == step(b))
}
