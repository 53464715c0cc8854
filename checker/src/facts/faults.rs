//! Finds the faults of a history, and compares each one with the load. Every time is a position in the history.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Actor, Event};

/// The verbs with which Jepsen tests end a fault. `check-offsets` only measures the clocks, and its subject has no faults.
const REPAIRS: [&str; 7] = ["stop", "heal", "resume", "reset", "recover", "restart", "check"];

/// A fault, and the requests around it.
#[derive(Debug)]
#[non_exhaustive]
pub struct FaultEvidence<'h> {
    /// The name of the event that began the fault, such as `crash`.
    pub name: &'h str,
    /// How far the requests followed the fault.
    pub progress: FaultProgress,
    /// Whether a write began before the fault, or was acknowledged during it.
    pub has_data_to_lose: bool,
    /// The position at which the fault began.
    pub began_at: usize,
    /// The position at which the fault ended, if it did.
    pub ended_at: Option<usize>,
}

/// How far the requests followed a fault, from the weakest evidence to the strongest. If the history has a data type,
/// only a read of a written key counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultProgress {
    /// The fault ended before the first write began.
    BeforeLoad,
    /// No response came after the fault began.
    Unanswered,
    /// A response came during the fault, but none afterward.
    AnsweredDuring,
    /// A response came after the fault, or during a fault that never ends.
    AnsweredAfter,
}

/// The period in which the clients could have seen the effect of a fault.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Load {
    pub(crate) first_write: usize,
    pub(crate) first_acknowledgment: usize,
    pub(crate) last_response: Option<usize>,
}

/// An event of the nemesis, and the time at which its effect ended.
struct Action<'h> {
    event: Event<'h>,
    began_at: usize,
    ended_at: Option<usize>,
}

impl Load {
    /// Returns the evidence for each fault among `events`.
    pub(super) fn follow_faults<'h>(&self, events: impl Iterator<Item = (usize, Event<'h>)>) -> Vec<FaultEvidence<'h>> {
        let follow = |Action { event, began_at, ended_at }: Action<'h>| {
            let ends_before = |time| ended_at.is_some_and(|end| end < time);
            let has_data_to_lose = self.first_write < began_at || !ends_before(self.first_acknowledgment);

            let progress = if ends_before(self.first_write) {
                FaultProgress::BeforeLoad
            } else if self.last_response.is_none_or(|response| response < began_at) {
                FaultProgress::Unanswered
            } else if ended_at.is_some_and(|end| self.last_response < Some(end)) {
                FaultProgress::AnsweredDuring
            } else {
                FaultProgress::AnsweredAfter
            };
            FaultEvidence { name: event.f, progress, has_data_to_lose, began_at, ended_at }
        };
        pair_jepsen_actions(pair_own_actions(events)).into_iter().map(follow).collect()
    }
}

/// netsplit ends the fault `crash` with an event `heal-crash` that has the same value.
fn pair_own_actions<'h>(events: impl Iterator<Item = (usize, Event<'h>)>) -> Vec<Action<'h>> {
    let mut actions: Vec<Action<'h>> = Vec::new();
    let mut active: BTreeMap<_, usize> = BTreeMap::new();

    for (position, event) in events {
        if event.process != Actor::Other("nemesis") {
            continue;
        }

        if let Some(number) = event.f.strip_prefix("heal-").and_then(|name| active.remove(&(name, event.value))) {
            actions[number].ended_at = Some(position);
        } else {
            active.insert((event.f, event.value), actions.len());
            actions.push(Action { event, began_at: position, ended_at: None });
        }
    }
    actions
}

/// Jepsen names an action with a verb and an optional subject. A repair, such as `reset-clock`, ends the faults that have
/// its subject, such as `bump-clock`. Each action is logged twice: when it begins, and when it has taken effect.
fn pair_jepsen_actions(mut actions: Vec<Action<'_>>) -> Vec<Action<'_>> {
    fn split<'h>(action: &Action<'h>) -> (&'h str, &'h str) {
        action.event.f.split_once('-').unwrap_or((action.event.f, ""))
    }
    actions.dedup_by(|next, action| next.event.f == action.event.f && next.ended_at.or(action.ended_at).is_none());

    // `start` begins a partition that `stop` ends, but it is also the repair for `kill`.
    let names: BTreeSet<(&str, &str)> = actions.iter().map(split).collect();
    let is_repair = |verb, subject| match verb {
        "start" => ["kill", "resume"].iter().any(|other| names.contains(&(*other, subject))),
        _ => REPAIRS.contains(&verb),
    };

    let mut faults: Vec<Action<'_>> = Vec::new();
    let mut active: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for action in actions {
        let (verb, subject) = split(&action);
        if action.ended_at.is_some() {
            faults.push(action);
        } else if is_repair(verb, subject) {
            for number in active.remove(subject).unwrap_or_default() {
                faults[number].ended_at = Some(action.began_at);
            }
        } else {
            active.entry(subject).or_default().push(faults.len());
            faults.push(action);
        }
    }
    faults
}
