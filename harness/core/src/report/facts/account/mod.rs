//! The account of an anomaly: the recorded events that led to it.
//!
//! The events are the operations of the counterexample, the changes of their keys, and the faults that stopped a host or
//! a message. The account knows no design, so it works for a user's system too. It connects events
//! by their recorded parents, and says nothing where a parent is unknown.
//!
//! | Module | Purpose |
//! |---|---|
//! | `fact` | The kinds of events |
//! | `lineage` | Joins the messages with their parents. |
//! | `operations` | Finds what an operation wrote and saw, and which write it missed. |
//! | `scene` | Selects the operations, the keys and the period. |
//! | `requests`, `changes`, `protocol`, `faults` | Collect the events of the scene. |
//! | `holdings`, `loss`, `deciding` | Find when each host had the missed write, and the event that decided the anomaly. |
//! | `abridge` | Joins similar events, and limits their number. |

mod abridge;
mod changes;
mod deciding;
mod fact;
mod faults;
mod holdings;
pub(crate) mod lineage;
pub(crate) mod loss;
pub mod operations;
mod protocol;
mod requests;
pub(crate) mod scene;

use std::ops::RangeInclusive;
use std::time::Duration;

use super::context::ReportContext;
use super::replicas::{Replica, ValueCopy};
pub use deciding::Miss;
pub use fact::{Entry, Fact, FactKind, HostState};
pub use holdings::Write;
use lineage::{CausedMessage, Lineage};
pub use loss::Loss;
use operations::last_event_time;
use scene::Scene;

/// The events that led to the first anomaly of a run.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Account<'r> {
    /// The events in chronological order.
    pub facts: Vec<Fact>,
    /// How a write was missed, if that is the anomaly.
    pub miss: Option<Miss>,
    /// The operations of the counterexample, and those that changed their keys in the meantime.
    pub operations: Vec<u64>,
    /// The replicas, with only the keys and log entries that concern the anomaly.
    pub replicas: Vec<Replica<'r>>,
    /// The value of the write that an operation had to see, if the anomaly has such a write.
    pub(crate) missed_value: Option<String>,
    /// Whether the operations have several keys, so that a value needs the name of its key.
    pub(crate) names_keys: bool,
    /// Whether the values are counts, so that a missing value is a count of zero.
    pub(crate) is_about_counts: bool,
    /// The messages that the events cite.
    pub(crate) messages: Vec<CausedMessage<'r>>,
    /// All messages of the run.
    pub(crate) lineage: Lineage<'r>,
}

impl<'r> Account<'r> {
    /// Returns the account, or `None` if the run has no anomaly or its nodes reported nothing relevant.
    pub(crate) fn new(context: &ReportContext<'r>) -> Option<Account<'r>> {
        let scene = Scene::new(context)?;

        let mut facts =
            [faults::outages(&scene), faults::pauses(&scene), protocol::collect(&scene), changes::collect(&scene)]
                .concat();
        facts.extend(scene.operations.iter().flat_map(|operation| requests::collect(&scene, operation)));
        facts.extend(faults::stopped_messages(&scene, &facts));
        facts.sort_by_key(|fact| (fact.at, fact.order));

        let miss = Miss::find(&scene, &facts);
        let other_event = deciding::find_other(&scene, &facts);
        for (position, fact) in facts.iter_mut().enumerate() {
            fact.is_deciding = miss.as_ref().map_or(other_event == Some(position), |miss| miss.is_decided_by(fact));
        }

        let mut facts = abridge::abridge(&scene, miss.as_ref(), facts);
        if facts.is_empty() {
            return None;
        }
        facts.extend(changes::ending(&scene));

        let mut positions: Vec<usize> = facts.iter().flat_map(|fact| fact.messages.clone()).collect();
        positions.extend(scene.operations.iter().flat_map(|operation| requests::client_exchange(&scene, operation)));
        positions.sort_unstable();
        positions.dedup();

        Some(Account {
            facts,
            miss,
            operations: scene.operations.iter().map(|operation| operation.index()).collect(),
            names_keys: scene.names_keys(),
            is_about_counts: scene.is_about_counts,
            messages: positions.into_iter().map(|position| scene.messages[position].clone()).collect(),
            missed_value: scene.missed.map(|missed| missed.value),
            replicas: scene.replicas,
            lineage: scene.messages,
        })
    }

    /// Returns the time from the first to the last of the facts, operations and messages.
    pub fn period(&self, context: &ReportContext<'_>) -> RangeInclusive<Duration> {
        let operations = context.operations_at(&self.operations);
        let mut times: Vec<_> = operations.flat_map(|own| [own.invocation().time, last_event_time(own)]).collect();
        times.extend(self.facts.iter().flat_map(|fact| [fact.at, fact.until]));
        times.extend(self.messages.iter().map(|message| message.sent_at));
        times.iter().copied().min().unwrap_or_default()..=times.iter().copied().max().unwrap_or_default()
    }

    /// Returns the values that all replicas held.
    pub(crate) fn copies(&self) -> impl Iterator<Item = &ValueCopy<'r>> {
        self.replicas.iter().flat_map(|replica| &replica.copies)
    }

    /// Returns the values that the operations found.
    pub(crate) fn readings(&self) -> impl Iterator<Item = &HostState> {
        self.facts.iter().filter(|fact| fact.kind == FactKind::Read).flat_map(|fact| &fact.states)
    }

    /// Returns whether a replica chose between two values, so that their versions matter.
    pub(crate) fn has_conflict(&self) -> bool {
        let is_replaced =
            |copy: &ValueCopy<'_>| self.missed_value.as_ref() == Some(&copy.value.text) && copy.states.end < usize::MAX;
        self.operations.is_empty()
            || self.copies().any(|copy| is_replaced(copy) || !copy.value.siblings.is_empty())
            || self.facts.iter().any(|fact| matches!(fact.kind, FactKind::Rejected { .. }))
    }

    /// Returns whether the state of every host is known at a time. A host that is down or does not report may have anything.
    pub(crate) fn is_known(&self, at: Duration) -> bool {
        self.replicas.iter().all(|host| host.is_reporting && host.outage_at(at).is_none())
    }
}
