//! Finds the unusual events that can belong to any account: decisions that nodes reported, and duplicated requests.

use std::time::Duration;

use super::operations::{is_read, written_value};
use super::scene::names_key;
use super::{Account, FactKind, Scene};
use crate::message_trace::TracedMessage;
use crate::plan::CLIENTS;
use crate::protocol_trace::is_running;
use crate::unclaimed_faults::{DUPLICATION_FAMILY, has_effect_of};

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
                let trigger =
                    decision.key.as_ref().and_then(|key| scene.trigger(&decision.node, key, None, decision.at));
                self.messages.extend(trigger.cloned());
            }
        }
        self.facts.extend(decisions.facts.split_off(decisions.facts.len().saturating_sub(MAX_DECISIONS)));

        if scene.context.case.schedule.iter().any(|step| has_effect_of(&step.fault, DUPLICATION_FAMILY)) {
            self.add_duplicate(scene, end);
        }
    }

    /// Adds the last request that a node forwarded for a client's write, and that arrived twice.
    fn add_duplicate(&mut self, scene: &Scene<'_, 'r>, end: Duration) {
        let is_request = |message: &&TracedMessage<'_>| {
            let (_, is_dialed) = message.connection;
            let role = scene.replica(scene.sender(message)).and_then(|replica| replica.role_at(message.sent_at));
            is_dialed
                && scene.sender(message) != CLIENTS
                && role.is_none_or(|role| !role.is_leader)
                && message.arrival_time().is_some_and(|arrival| arrival <= end)
                && scene.keys.iter().any(|key| message.mentions(key))
        };
        let requests: Vec<&TracedMessage<'r>> = scene.sent_during(Duration::ZERO..=end).filter(is_request).collect();
        for (position, request) in requests.iter().enumerate().rev() {
            if !request.is_duplicate(&requests[..position]) {
                continue;
            }
            let sender = scene.sender(request);
            let original = requests[..position]
                .iter()
                .find(|earlier| earlier.text() == request.text() && earlier.connection == request.connection);
            let send_times = [request.sent_at, original.unwrap_or(request).sent_at];
            let write = scene.context.operations.iter().find(|write| {
                let value = written_value(write).filter(|_| write.invocation.value.as_text().is_some());
                !is_read(write)
                    && scene.keys.iter().any(|key| names_key(write, key))
                    && value.is_none_or(|value| request.mentions(&value))
                    && send_times.iter().any(|at| is_running(scene.context, write, sender, *at))
            });
            if let Some(write) = write
                && let Some(arrival) = request.arrival_time()
            {
                self.add(
                    arrival,
                    scene.receiver(request),
                    FactKind::Duplicated { sender: sender.to_owned(), operation: write.index() },
                );
                self.messages.push((*request).clone());
                return;
            }
        }
    }
}
