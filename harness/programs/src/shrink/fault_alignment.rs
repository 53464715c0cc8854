//! Moves faults so that they hit the same step of a request after the other requests have been removed.
//!
//! A request takes longer when it has to open connections, and less time when no other request is ahead of it in a
//! queue. A fault that stays at its original time then misses the few milliseconds in which it does harm. The messages
//! that contain the request's ID show the progress of the request, so each fault keeps its distance from those
//! messages.

use std::collections::BTreeMap;
use std::sync::Arc;

use netsplit_core::recording::Recording;
use netsplit_nemesis::{Fault, Step};
use netsplit_runtime::net::message_log::MessageEvent;

use crate::diagnosis::records::checks::CHECKS_HOST;

/// A message that contains one of the IDs of a counterexample.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Milestone {
    /// The sender, the receiver, and the number of earlier milestones between them. The same step of a request has the
    /// same identity in every run.
    identity: (Arc<str>, Arc<str>, usize),
    at_ms: u64,
}

/// Returns the messages of the application that contain one of `ids`, in chronological order.
pub(super) fn find_milestones(recording: &Recording, ids: &[String]) -> Vec<Milestone> {
    let (log, mut counts, mut milestones) = (&recording.record, BTreeMap::new(), Vec::new());
    for (message, content) in recording.contents.pair_with_prefixes(&log.messages) {
        let [from, to] = [message.from, message.to].map(|host| &log.hosts[usize::from(host)]);
        let is_from_check = **from == *CHECKS_HOST || **to == *CHECKS_HOST;
        if message.what == MessageEvent::Send && !is_from_check && ids.iter().any(|id| contains_id(content, id)) {
            let count: &mut usize = counts.entry((message.from, message.to)).or_default();
            let identity = (Arc::clone(from), Arc::clone(to), *count);
            milestones.push(Milestone { identity, at_ms: message.time_ns / 1_000_000 });
            *count += 1;
        }
    }
    milestones
}

/// Returns whether `content` contains `id`, other than as the beginning of a longer number.
fn contains_id(content: &[u8], id: &str) -> bool {
    (0..content.len()).any(|offset| {
        content[offset..].strip_prefix(id.as_bytes()).is_some_and(|rest| !rest.first().is_some_and(u8::is_ascii_digit))
    })
}

/// Returns the time between the start of a fault and the nearest milestone, or `None` if there is no milestone.
pub(super) fn distance_ms(step: &Step, milestones: &[Milestone]) -> Option<u64> {
    milestones.iter().map(|milestone| milestone.at_ms.abs_diff(step.at_ms)).min()
}

/// Moves a fault from a run with the milestones `old` to a run with the milestones `new`. The fault starts no earlier
/// than `earliest_ms`.
pub(super) fn align(step: &Step, old: &[Milestone], new: &[Milestone], earliest_ms: u64) -> Step {
    let shift_ms = |anchor: &Milestone| {
        let moved_anchor = new.iter().find(|milestone| milestone.identity == anchor.identity)?;
        Some(i64::try_from(moved_anchor.at_ms).ok()? - i64::try_from(anchor.at_ms).ok()?)
    };
    let mut start_shift_ms = old.iter().rev().filter(|milestone| milestone.at_ms <= step.at_ms).find_map(shift_ms);
    let mut step = step.clone();
    let window = step.at_ms..step.ends_ms();
    if let Fault::Call { nth, .. } = &mut step.fault {
        // The requests that the fault used to skip are gone.
        *nth = 1;
        // The fault waits for a request, so its window must still cover the same milestones.
        let mut covered_shifts = old.iter().filter(|milestone| window.contains(&milestone.at_ms)).filter_map(shift_ms);
        if let Some(first_shift_ms) = covered_shifts.next() {
            step.lasts_ms +=
                covered_shifts.max().and_then(|ms| u64::try_from(ms - first_shift_ms).ok()).unwrap_or_default();
            start_shift_ms = Some(first_shift_ms);
        }
    }
    if let Some(shift_ms) = start_shift_ms {
        step.at_ms = step.at_ms.saturating_add_signed(shift_ms).max(earliest_ms);
    }
    step
}

#[cfg(test)]
mod tests {
    use netsplit_nemesis::Target;

    use super::*;

    #[test]
    fn a_fault_keeps_its_distance_from_the_last_milestone_that_both_runs_have() {
        let milestones = |times: &[(&str, u64)]| -> Vec<Milestone> {
            times.iter().map(|&(to, at_ms)| Milestone { identity: ("api".into(), to.into(), 0), at_ms }).collect()
        };
        let old = milestones(&[("cache", 1000), ("db", 1100), ("retry", 1200), ("queue", 1500)]);
        let new = milestones(&[("cache", 900), ("db", 1400), ("queue", 2500)]);
        let aligned_start = |at_ms| {
            let fault = Fault::Crash { hosts: vec![Target::Host("api".into())] };
            align(&Step { id: 0, at_ms, lasts_ms: 100, mid_sync: false, fault }, &old, &new, 920).at_ms
        };
        assert_eq!([950, 1010, 1050, 1130, 1230, 1600].map(aligned_start), [950, 920, 950, 1430, 1530, 2600]);
    }

    #[test]
    fn an_id_does_not_match_a_longer_number() {
        assert!(contains_id(b"GET /sku-11 GET /sku-1", "sku-1"));
        assert!(!contains_id(b"GET /sku-11", "sku-1"));
    }
}
