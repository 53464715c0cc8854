//! Measures whether a history could have revealed a violation. A checker accepts a history in which nothing was read, or
//! in which no request met a fault, but such a history says nothing about the system.
//!
//! Every time in this module is a position in the history.

use std::collections::BTreeMap;

use super::Facts;
use crate::data::{Data, DataType, Object};
use crate::{Actor, Event, Operation};

/// The reads and faults that a history has tested.
#[derive(Debug)]
#[non_exhaustive]
pub struct PassEvidence<'h> {
    /// The strongest evidence that a read provides, if the history has a data type.
    pub reads: Option<ReadEvidence>,
    /// The faults, in the order in which they began. A history without requests has none.
    pub faults: Vec<FaultEvidence<'h>>,
}

/// How a successful read relates to the writes to its key, from the weakest evidence to the strongest. A conditional
/// write also counts as a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReadEvidence {
    /// The read ended before any write began.
    BeforeWrites,
    /// The read overlapped with the first writes, so it could not have been stale.
    DuringWrite,
    /// The read began after a write had completed.
    AfterWrite,
}

/// A fault, and the requests around it.
#[derive(Debug)]
#[non_exhaustive]
pub struct FaultEvidence<'h> {
    /// The name of the event that began the fault, such as `crash`.
    pub name: &'h str,
    /// How far the requests followed the fault.
    pub progress: FaultProgress,
}

/// How far the requests followed a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultProgress {
    /// The fault ended before the first request began.
    BeforeRequests,
    /// No response came after the fault began.
    Unanswered,
    /// A response came during the fault, but none afterward.
    AnsweredDuring,
    /// A request came before or during the fault, and a response came after it.
    AnsweredAfter,
}

impl<'h> PassEvidence<'h> {
    pub(super) fn new(facts: &Facts<'h>) -> PassEvidence<'h> {
        let events = &facts.history.events;
        let is_response = |event: &Event| event.client_process().is_some() && (facts.schema.is_response)(event);
        let follow = |first: &Operation<'_>| {
            follow_faults(events.iter().enumerate(), first.invoked_at, events.iter().rposition(is_response))
        };

        PassEvidence {
            reads: facts.data().map(|data| strongest_read(data, &facts.operations)),
            faults: facts.operations.first().map(follow).unwrap_or_default(),
        }
    }
}

fn strongest_read(data: &Data<'_>, operations: &[Operation<'_>]) -> ReadEvidence {
    let reads = data.objects.values().flat_map(|object| object.reads.iter().map(move |read| (object, &read.operation)));
    let conditional_writes = operations
        .iter()
        .filter(|operation| reveals_state(data.kind, operation))
        .filter_map(|write| Some((data.objects.get(&write.invocation.key)?, write)));

    let mut strongest = ReadEvidence::BeforeWrites;
    for (object, read) in reads.chain(conditional_writes) {
        strongest = strongest.max(relate(read, object));
        if strongest == ReadEvidence::AfterWrite {
            break;
        }
    }
    strongest
}

/// Returns whether the response to a write depends on the earlier writes.
fn reveals_state(kind: DataType, write: &Operation<'_>) -> bool {
    write.response().is_some_and(|response| match kind {
        DataType::Register => matches!(write.f(), "cas" | "claim" | "create" | "delete"),
        DataType::Counter => write.f() != "read" && !response.is_nil() && *response != write.invocation.value,
        DataType::Set | DataType::List => false,
    })
}

fn relate(read: &Operation<'_>, object: &Object<'_>) -> ReadEvidence {
    let first_write = object.writes.iter().find(|write| write.began_at != read.invoked_at);
    if object.first_known_at.is_some_and(|time| time < read.invoked_at) {
        ReadEvidence::AfterWrite
    } else if first_write.is_some_and(|write| Some(write.began_at) < read.completed_at) {
        ReadEvidence::DuringWrite
    } else {
        ReadEvidence::BeforeWrites
    }
}

/// An event of the nemesis that is not the end of an earlier fault.
struct Start<'h> {
    event: &'h Event,
    position: usize,
    healed_at: Option<usize>,
}

/// Compares the faults among `events` with the first invocation and the last response of the clients.
///
/// netsplit ends the fault `crash` with the event `heal-crash`. Jepsen has no such rule, so its fault lasts at most until
/// the next event of the nemesis, and any later response counts. An event named `stop…` or `heal…` begins no fault.
pub(crate) fn follow_faults<'h>(
    events: impl Iterator<Item = (usize, &'h Event)>,
    first_request: usize,
    last_response: Option<usize>,
) -> Vec<FaultEvidence<'h>> {
    let starts = pair_starts_with_ends(events);
    let mut faults = Vec::new();

    for (number, Start { event, position, healed_at }) in starts.iter().enumerate() {
        let next = starts.get(number + 1);
        // Jepsen logs each action twice, when it begins and when it has taken effect.
        let is_repeated = next.is_some_and(|next| next.event.f == event.f);
        let is_repair = event.f.starts_with("stop") || event.f.starts_with("heal");
        if healed_at.is_none() && (is_repeated || is_repair) {
            continue;
        }

        let progress = if healed_at.or(next.map(|next| next.position)).is_some_and(|end| end < first_request) {
            FaultProgress::BeforeRequests
        } else if last_response < Some(*position) {
            FaultProgress::Unanswered
        } else if last_response < *healed_at {
            FaultProgress::AnsweredDuring
        } else {
            FaultProgress::AnsweredAfter
        };
        faults.push(FaultEvidence { name: &event.f, progress });
    }
    faults
}

fn pair_starts_with_ends<'h>(events: impl Iterator<Item = (usize, &'h Event)>) -> Vec<Start<'h>> {
    let mut starts: Vec<Start<'h>> = Vec::new();
    let mut active = BTreeMap::new();

    for (position, event) in events {
        if !matches!(&event.process, Actor::Other(actor) if &**actor == "nemesis") {
            continue;
        }

        if let Some(number) = event.f.strip_prefix("heal-").and_then(|name| active.remove(&(name, &event.value))) {
            let start: &mut Start<'h> = &mut starts[number];
            start.healed_at = Some(position);
        } else {
            active.insert((&*event.f, &event.value), starts.len());
            starts.push(Start { event, position, healed_at: None });
        }
    }
    starts
}
