//! Finds the unusual events that can belong to any account: decisions that nodes reported, and duplicated requests.

use std::collections::BTreeSet;
use std::time::Duration;

use super::operations::is_read;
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
}
