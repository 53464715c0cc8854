//! Measures whether a history could have revealed a violation. A checker accepts a history in which nothing was read, or
//! in which no request met a fault, but such a history says nothing about the system.
//!
//! Every time in this module is a position in the history.

use std::collections::BTreeSet;

use super::Facts;
use super::faults::{FaultEvidence, FaultProgress, Load};
use crate::data::{Data, DataType, NEVER, Object, Read};
use crate::{Event, Operation};

/// The reads and faults that a history has tested.
#[derive(Debug)]
#[non_exhaustive]
pub struct PassEvidence<'h> {
    /// The strongest evidence that a read provides, if the history has a data type.
    pub reads: Option<ReadEvidence>,
    /// The faults, in the order in which they began. A history without requests has none.
    pub faults: Vec<FaultEvidence<'h>>,
    /// The number of nodes that failed every request after the last tested fault, while other nodes responded.
    pub silent_nodes: usize,
    /// The number of sets with an element that was acknowledged after their last read.
    pub unread_sets: usize,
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

impl<'h> PassEvidence<'h> {
    pub(super) fn new(facts: &Facts<'h>) -> PassEvidence<'h> {
        let events = &facts.history.events;
        let is_response = |event: &Event| event.is_client() && (facts.schema.is_response)(event);
        let reads = facts.data().map(|data| {
            let evidence = reads(data, &facts.operations).map(|(object, read)| relate(read, object));
            evidence.max().unwrap_or(ReadEvidence::BeforeWrites)
        });
        let unread_sets = facts.data().filter(|data| data.kind == DataType::Set).map_or(0, count_unread);
        let Some(first) = facts.operations.first() else {
            return PassEvidence { reads, faults: Vec::new(), silent_nodes: 0, unread_sets };
        };

        // Without a data type, every request counts as a write, and every response as a read, unless it is a blind write.
        let is_read = |event: &Event| is_response(event) && !facts.schema.blind_writes.contains(&&*event.f);
        let load = match facts.data() {
            Some(data) => load_on(data, &facts.operations),
            None => Load {
                first_write: first.invoked_at,
                first_acknowledgment: events.iter().position(is_response).unwrap_or(NEVER),
                last_response: events.iter().rposition(is_read),
            },
        };
        let faults = load.follow_faults(events.iter().enumerate());

        let tested = faults.iter().filter(|fault| fault.progress == FaultProgress::AnsweredAfter);
        let last_end = tested.filter_map(|fault| fault.ended_at).max();
        let silent_nodes = last_end.map_or(0, |end| count_silent_nodes(&events[end..], is_response));
        PassEvidence { reads, faults, silent_nodes, unread_sets }
    }
}

fn count_unread(data: &Data<'_>) -> usize {
    let is_unread = |object: &&Object<'_>| {
        let last_read = object.reads.iter().map(Read::completed_at).max();
        object.writes.iter().any(|write| write.acknowledged_at > last_read)
    };
    data.objects.values().filter(is_unread).count()
}

fn load_on(data: &Data<'_>, operations: &[Operation<'_>]) -> Load {
    let writes = || data.objects.values().flat_map(|object| &object.writes);
    let written_reads =
        reads(data, operations).filter(|(object, read)| relate(read, object) != ReadEvidence::BeforeWrites);
    Load {
        first_write: writes().map(|write| write.began_at).min().unwrap_or(NEVER),
        first_acknowledgment: writes().map(|write| write.known_at).min().unwrap_or(NEVER),
        last_response: written_reads.filter_map(|(_, read)| read.completed_at).max(),
    }
}

/// Counts the nodes that respond to no request, although one is pending after the first response of another node.
fn count_silent_nodes(events: &[Event], is_response: impl Fn(&Event) -> bool) -> usize {
    let requests = events.iter().skip_while(|event| !is_response(event)).filter(|event| event.is_client());
    let mut nodes: BTreeSet<&str> = requests.filter_map(|request| request.node.as_deref()).collect();
    for node in events.iter().filter(|event| is_response(event)).filter_map(|response| response.node.as_deref()) {
        nodes.remove(node);
    }
    nodes.len()
}

/// Returns the successful reads and conditional writes, each with the operations on its key.
fn reads<'d, 'h>(
    data: &'d Data<'h>,
    operations: &'d [Operation<'h>],
) -> impl Iterator<Item = (&'d Object<'h>, &'d Operation<'h>)> {
    let reads = data.objects.values().flat_map(|object| object.reads.iter().map(move |read| (object, &read.operation)));
    let conditional_writes = operations.iter().filter(|operation| reveals_state(data.kind, operation));
    reads.chain(conditional_writes.filter_map(|write| Some((data.objects.get(write.key())?, write))))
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
