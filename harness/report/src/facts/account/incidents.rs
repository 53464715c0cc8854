//! Finds the unusual events that can belong to any account: decisions that nodes reported, and repeated requests.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::Operation;

use super::lineage::CausedMessage;
use super::operations::{is_read, written_value};
use super::scene::names_key;
use super::{Account, FactKind, Scene};

/// The latest decisions are kept.
const MAX_DECISIONS: usize = 3;

impl<'r> Account<'r> {
    /// Adds the decisions and the last duplicate until `end`. A decision about one key counts only from `start`.
    pub(super) fn add_incidents(&mut self, scene: &Scene<'_, 'r>, start: Duration, end: Duration) {
        let mut decisions = Account::default();
        for decision in &scene.context.recording.contents.annotations.storage.decisions {
            let kind = FactKind::Decided(decision.text.clone());
            let is_repeated = decisions
                .facts
                .iter()
                .any(|fact| fact.kind == kind && fact.hosts.iter().any(|host| **host == *decision.node));
            if decision.at <= end
                && decision.key.as_ref().is_none_or(|key| scene.keys.contains(key) && start <= decision.at)
                && !is_repeated
            {
                decisions.add(decision.at, &decision.node, kind);
                self.add_message(scene.trigger(decision.parents));
            }
        }
        self.facts.extend(decisions.facts.split_off(decisions.facts.len().saturating_sub(MAX_DECISIONS)));

        self.add_duplicate(scene, end);
    }

    /// Adds the last duplicate of a forwarded write that changed a replica, or that is the anomalous operation. The reply to
    /// a duplicate can reach the client even if the duplicate changed nothing.
    fn add_duplicate(&mut self, scene: &Scene<'_, 'r>, end: Duration) {
        let copies = scene.replicas.iter().flat_map(|replica| &replica.copies).map(|copy| copy.stored_by);
        let entries = scene.replicas.iter().flat_map(|replica| &replica.log).map(|(_, entry)| entry.parents);
        let applied_requests: BTreeSet<_> = copies.chain(entries).filter_map(|parents| parents.request).collect();
        let culprit = scene.context.counterexample().and_then(|(_, evidence)| evidence.culprit);

        let duplicates = scene.messages.iter().filter(|message| message.is_duplicate).filter_map(|request| {
            let (_, is_request) = request.connection;
            let write = scene.context.operation(request.parents.operation?)?;
            let is_about_key = !is_read(write) && scene.keys.iter().any(|key| names_key(write, key));
            let has_effect = applied_requests.contains(&request.id) || culprit == Some(write.index());
            let arrival = request.arrival_time().filter(|arrival| *arrival <= end)?;
            (is_request && is_about_key && has_effect).then_some((arrival, request, write.index()))
        });

        if let Some((arrival, request, operation)) = duplicates.max_by_key(|(arrival, ..)| *arrival) {
            let kind = FactKind::Duplicated { sender: scene.sender(request).to_owned(), operation };
            self.add(arrival, scene.receiver(request), kind);
            self.add_message(Some(request));
        }
    }

    /// Adds the first of the `operations` whose write a node repeated until `end`.
    pub(super) fn add_retry(&mut self, scene: &Scene<'_, 'r>, operations: &[&Operation<'r>], end: Duration) {
        for write in operations.iter().filter(|operation| !is_read(operation)) {
            if let Some((at, host, indexes)) = find_second_entry(scene, write).filter(|(at, ..)| *at <= end) {
                return self.add(at, host, FactKind::LoggedTwice { operation: write.index(), indexes });
            }
            if let Some(request) = find_resent_request(scene, write).filter(|request| request.sent_at <= end) {
                let kind = FactKind::Resent { sender: scene.sender(request).to_owned(), operation: write.index() };
                self.add(request.sent_at, scene.receiver(request), kind);
                return self.add_message(Some(request));
            }
        }
    }
}

/// Returns when a log first had the value of a write twice, the host of that log, and the indexes of both entries.
fn find_second_entry<'s>(scene: &'s Scene<'_, '_>, write: &Operation<'_>) -> Option<(Duration, &'s str, [u64; 2])> {
    // A repeated write can be refused because of its own first entry.
    let value = written_value(write).or_else(|| write.invocation.value.as_text().map(str::to_owned))?;
    let repeats = scene.replicas.iter().filter_map(|replica| {
        let entries = replica.log.iter().filter(|(_, entry)| entry.values().any(|(_, logged)| *logged == value));
        entries.clone().find_map(|(period, second)| {
            let mut earlier = entries.clone().filter(|(_, first)| first.index < second.index);
            let (_, first) = earlier.find(|(first_period, _)| first_period.contains(&period.start))?;
            Some((period.start, replica.name.as_str(), [first.index, second.index]))
        })
    });
    repeats.min()
}

/// Returns a request for a write that repeats an earlier request, which had arrived but had got no response.
fn find_resent_request<'s, 'r>(scene: &'s Scene<'_, 'r>, write: &Operation<'_>) -> Option<&'s CausedMessage<'r>> {
    let is_request = |message: &&CausedMessage<'_>| {
        let (_, is_from_initiator) = message.connection;
        let is_own = message.parents.operation == Some(write.index()) && !message.is_duplicate;
        is_own && is_from_initiator && Some(scene.sender(message)) == write.invocation.node.as_deref()
    };
    let requests: Vec<_> = scene.messages.iter().filter(is_request).collect();

    let repeats = |second: &CausedMessage<'r>, first: &CausedMessage<'r>| {
        let response_time = scene.messages.response_to(first).and_then(|response| response.arrival_time());
        first.sent_at < second.sent_at
            && first.to == second.to
            && first.kind().is_some_and(|kind| second.kind() == Some(kind))
            && first.arrival_time().is_some()
            && response_time.is_none_or(|at| at > second.sent_at)
    };
    let is_about_key = |message: &CausedMessage<'_>| scene.keys.iter().any(|key| message.mentions(key));
    let candidates = requests.iter().copied().filter(|request| is_about_key(request));
    candidates.clone().find(|second| candidates.clone().any(|first| repeats(second, first)))
}
