//! The quiet phase, in which one client sends requests one at a time after the final reads.
//!
//! The requests form *rounds*, and the settle time passes before each round. No request depends on another request of its
//! round, so all keys share the waits. [`netsplit_checker::specification`] checks the responses.

use netsplit_checker::specification::QUIET_PREFIX;
use netsplit_runtime::system::Offer;

use std::collections::BTreeSet;

use crate::link_api::{self, LINK_API};
use crate::ping::{self, PING_API};
use crate::{Op, Script, Workload};

/// Returns whether `workload` sends every request of its service, and so has a quiet phase.
pub fn covers_whole_api(workload: &str) -> bool {
    [LINK_API.name, PING_API.name].contains(&workload)
}

/// Returns the quiet requests that follow `scripts`, for a system with these offers and nodes.
pub fn requests(workload: &Workload, offers: &[Offer], nodes: &[String], scripts: &[Script]) -> Vec<Op> {
    if workload.name == LINK_API.name {
        interleave(&link_api::quiet_sequences(offers, scripts))
    } else if workload.name == PING_API.name {
        interleave(&[ping::quiet_sequence(nodes)])
    } else {
        Vec::new()
    }
}

/// Merges the sequences of different keys into as few rounds as possible, and marks their requests as quiet.
pub fn interleave(sequences: &[Vec<Op>]) -> Vec<Op> {
    let mut all_rounds: Vec<_> = sequences.iter().flat_map(|ops| rounds(ops).into_iter().enumerate()).collect();
    all_rounds.sort_by_key(|(number, _)| *number);

    let ops = all_rounds.into_iter().flat_map(|(_, ops)| ops);
    ops.map(|op| Op { f: format!("{QUIET_PREFIX}{}", op.f), ..op.clone() }).collect()
}

/// Splits requests into rounds. This also works for the requests that shrinking has left.
pub fn rounds(ops: &[Op]) -> Vec<&[Op]> {
    let mut starts = Vec::new();
    let mut written = BTreeSet::new();
    let mut clicked = BTreeSet::new();

    for (position, op) in ops.iter().enumerate() {
        let must_wait = match op.request() {
            "ping" => false,
            "clicks" => written.contains(&op.key) || clicked.contains(&op.key),
            _ => written.contains(&op.key),
        };
        if must_wait || position == 0 {
            starts.push(position);
            written.clear();
            clicked.clear();
        }

        if op.request() == "read" {
            clicked.insert(&op.key);
        } else if !is_read_only(op) {
            written.insert(&op.key);
        }
    }

    starts.push(ops.len());
    starts.windows(2).map(|bounds| &ops[bounds[0]..bounds[1]]).collect()
}

/// Returns whether a quiet request changes nothing. A `read` counts a click.
pub(crate) fn is_read_only(op: &Op) -> bool {
    matches!(op.request(), "head" | "clicks" | "count" | "total" | "counts")
}
