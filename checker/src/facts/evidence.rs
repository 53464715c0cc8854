//! Measures whether a history could have revealed a violation. A checker accepts a history in which nothing was read, or
//! in which no request met a fault, but such a history says nothing about the system.
//!
//! Every time in this module is a position in the history.

use std::collections::BTreeSet;

use super::Facts;
use super::faults::{FaultEvidence, FaultProgress, Load};
use super::reads::ReadSummary;
use crate::Event;
use crate::data::NEVER;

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
        let Facts { history, operations, schema, .. } = facts;
        let summary = schema.data_type.map(|kind| ReadSummary::new(kind, &schema.initial, operations));
        let reads = summary.as_ref().map(|summary| summary.evidence);
        let unread_sets = summary.as_ref().map_or(0, |summary| summary.unread_sets);
        let Some(first) = operations.first() else {
            return PassEvidence { reads, faults: Vec::new(), silent_nodes: 0, unread_sets };
        };

        // Without a data type, every request counts as a write, and every response as a read, unless it is a blind write.
        let is_response = |event: Event<'_>| event.is_client() && (schema.is_response)(event);
        let is_read = |event: Event<'_>| is_response(event) && !schema.blind_writes.contains(&event.f);
        let load = match summary {
            Some(summary) => summary.load,
            None => Load {
                first_write: first.invoked_at(),
                first_acknowledgment: history.events().position(is_response).unwrap_or(NEVER),
                last_response: history.events().rposition(is_read),
            },
        };
        let faults = load.follow_faults(history.other_events());

        let tested = faults.iter().filter(|fault| fault.progress == FaultProgress::AnsweredAfter);
        let last_end = tested.filter_map(|fault| fault.ended_at).max();
        let silent_nodes =
            last_end.map_or(0, |end| count_silent_nodes(history.events_in(end..history.len()), is_response));
        PassEvidence { reads, faults, silent_nodes, unread_sets }
    }
}

/// Counts the nodes that respond to no request, although one is pending after the first response of another node.
fn count_silent_nodes<'h>(
    events: impl Iterator<Item = Event<'h>> + Clone,
    is_response: impl Fn(Event<'h>) -> bool,
) -> usize {
    let requests = events.clone().skip_while(|&event| !is_response(event)).filter(Event::is_client);
    let mut nodes: BTreeSet<&str> = requests.filter_map(|request| request.node).collect();
    for node in events.filter(|&event| is_response(event)).filter_map(|response| response.node) {
        nodes.remove(node);
    }
    nodes.len()
}
