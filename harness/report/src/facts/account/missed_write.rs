//! Traces the copies of a missed write, from its acknowledgment to the operation that missed it.

use std::time::Duration;

use netsplit_checker::{Evidence, Operation};
use netsplit_runtime::annotations::storage::{StoredValue, Version};
use netsplit_runtime::node::monitor::states::StateChange;

use super::lineage::CausedMessage;
use super::operations::{MissedWrite, expected_value, is_read, precedes, seen_value, written_value};
use super::scene::{self, Aspect, is_copy_of};
use super::{Account, FactKind, Holder, Obstacle, Origin, Reading, Scene};
use crate::facts::context::{ReportContext, is_ok};
use crate::facts::counterexample::counterexample_operations;
use crate::facts::message_trace::{self, DeliveryOutcome};
use crate::facts::replicas::{Durability, FOREVER, Replica, ValueCopy, contains_word};
use crate::plan::CLIENTS;

/// Returns the account of a missed write, or `None` if the anomaly is of another kind.
pub(super) fn trace<'r>(context: &ReportContext<'r>, evidence: &Evidence) -> Option<Account<'r>> {
    let missed = MissedWrite::find(context, evidence)?;
    let keys = scene::keys_of_write(context, &missed.key, &missed.value);
    let mut scene = Scene::new(context, keys, Aspect::Value);
    for replica in &mut scene.replicas {
        replica.log.retain(|(_, entry)| entry.values().any(|(_, value)| *value == missed.value));
    }

    let mut account = trace_outranked_write(&scene, &missed).or_else(|| trace_copies(&scene, &missed))?;

    // Unless the write clearly came last, the contradiction also needs the other operations that saw a value.
    let needs_all_readers = evidence.anomaly == "non-linearizable" && !missed.is_stale_read(context);
    for operation in counterexample_operations(context, evidence) {
        let is_needed = needs_all_readers || evidence.culprit == Some(operation.index());
        let is_reader = seen_value(operation).is_some() && written_value(operation).is_none();
        if is_needed && is_reader && !account.operations.contains(&operation.index()) {
            account.add_consultation(&scene, operation, &scene.keys);
        }
    }
    Some(account.with_scene(scene))
}

/// Explains a write that lost to an older write because of its version number. The writer itself missed the older write.
fn trace_outranked_write<'r>(scene: &Scene<'_, 'r>, missed: &MissedWrite<'r>) -> Option<Account<'r>> {
    let older = missed.predecessor(scene.context)?;
    let find_version = |text: &str| {
        let copies = scene.replicas.iter().flat_map(|replica| &replica.copies).filter(|copy| copy.value.text == text);
        let first_copy = copies.min_by_key(|copy| copy.period.start)?;
        Some((first_copy.period.start, first_copy.value.version.clone()?))
    };
    let (at, lower) = find_version(&missed.value)?;
    let (_, higher) = find_version(&older.value)?;
    if !matches!(lower, Version::Counter(..)) || lower > higher {
        return None;
    }

    // This account follows the older write, but the anomaly is about the later one.
    let mut account = Account { is_write_lost: false, ..trace_copies(scene, &older)? };
    let kind = FactKind::Outranked { operation: missed.write.index(), lower, higher };
    account.add(at, missed.write.invocation.node.as_deref()?, kind);
    account.add_consultation(scene, &missed.observer, &scene.keys);
    Some(account)
}

fn trace_copies<'r>(scene: &Scene<'_, 'r>, missed: &MissedWrite<'r>) -> Option<Account<'r>> {
    let mut account = Account { missed_value: Some(missed.value.clone()), ..Account::default() };
    account.missed_write = Some(missed.write.index());
    account.names_keys = missed.observer.f() == "txn";
    let write_visit = account.add_operation(scene, &missed.write)?;
    let witness_visit = account.add_operation(scene, &missed.witness)?;
    let readings = account.add_consultation(scene, &missed.observer, &scene.keys);
    let read_time = account.facts.last()?.at;
    // If every consulted replica had the write, then its copies do not explain the anomaly.
    let has_write =
        |reading: &Reading| reading.value.as_ref().is_some_and(|value| contains_word(&value.text, &missed.value));
    if !readings.is_empty() && readings.iter().all(has_write) {
        return None;
    }

    // The consultation is the conclusion, so it follows other facts of the same instant.
    let consultation = std::mem::take(&mut account.facts);
    let tracer = Tracer { scene, missed, write_time: write_visit.start, ack_time: witness_visit.end, read_time };
    tracer.add_acknowledgment(&mut account, witness_visit.host);
    // Replicas share their facts, so all receipts must come first to precede a loss at the same instant.
    for replica in &scene.replicas {
        tracer.add_receipt(&mut account, replica);
    }
    for replica in &scene.replicas {
        tracer.add_fate(&mut account, replica);
    }
    let new_leader = tracer.add_election(&mut account);
    for replica in &scene.replicas {
        let reading = readings.iter().find(|reading| reading.host == replica.name);
        if reading.is_some() || new_leader == Some(replica.name.as_str()) {
            tracer.add_obstacle(&mut account, replica, reading.map_or(read_time, |reading| reading.at));
        } else {
            tracer.add_rejection(&mut account, replica, read_time);
        }
    }
    for reading in &readings {
        tracer.add_cache_fill(&mut account, reading);
    }

    tracer.add_misdated_write(&mut account);
    account.is_write_lost = tracer.is_write_lost(&account);
    account.add_incidents(scene, tracer.write_time, read_time);
    account.facts.extend(consultation);
    tracer.add_overlooked_copies(&mut account, &readings);
    if missed.observer.f() == "txn" && read_time < tracer.ack_time {
        let visit = scene.client_visit(&missed.observer)?;
        account.add(visit.end, visit.host, FactKind::CommittedWithout { operation: missed.observer.index() });
    }
    Some(account)
}

struct Tracer<'t, 'r> {
    scene: &'t Scene<'t, 'r>,
    missed: &'t MissedWrite<'r>,
    /// The time at which the write reached its node.
    write_time: Duration,
    /// The time at which a node sent the acknowledgment.
    ack_time: Duration,
    /// The time at which the anomalous operation consulted the replicas.
    read_time: Duration,
}

impl<'t, 'r> Tracer<'t, 'r> {
    /// Returns the copies of the write on a replica. A log entry counts until the replica applies it.
    fn copies(&self, replica: &Replica<'r>) -> Vec<ValueCopy<'r>> {
        let has_value = |copy: &&ValueCopy<'_>| {
            contains_word(&copy.value.text, &self.missed.value) && copy.period.end >= self.write_time
        };
        let mut copies: Vec<ValueCopy<'r>> = replica.copies.iter().filter(has_value).cloned().collect();
        for (period, entry) in &replica.log {
            let apply_time = copies.iter().map(|copy| copy.period.start).filter(|start| period.contains(start)).min();
            let period = period.start..apply_time.unwrap_or(period.end);
            let values = entry.values().filter(|(_, value)| *value == self.missed.value);
            copies.extend(values.map(|(key, value)| ValueCopy::logged(key, value, period.clone(), entry)));
        }
        copies.sort_by_key(|copy| (copy.period.start, copy.period.end));
        copies
    }

    /// Returns the safest place in which a replica had the write. A later element of a list can still be unsynced.
    fn durability(&self, replica: &Replica<'r>, at: Duration) -> Durability {
        let copies = self.copies(replica).into_iter().filter(|copy| copy.period.start <= at);
        copies.map(|copy| replica.durability(&copy, at)).min().unwrap_or(Durability::Unknown)
    }

    /// Returns whether the write was acknowledged, and every copy ended before the anomaly without a later write replacing it.
    fn is_write_lost(&self, account: &Account<'r>) -> bool {
        let write = &self.missed.write;
        let has_lost_it = |replica: &Replica<'r>| {
            // A replica that stays down may still have the write on its disk.
            let is_gone = |copy: &ValueCopy<'_>| {
                let outage = replica.outage_at(copy.period.end);
                copy.period.end <= self.read_time && outage.is_none_or(|outage| outage.period.end < FOREVER)
            };
            replica.is_reporting && self.copies(replica).iter().all(is_gone)
        };
        let is_later_write = |value: &StoredValue| {
            let authors = self.scene.authors(&self.missed.key, value);
            let is_later =
                |author: &&Operation<'_>| !precedes(author, write) && author.index() != self.missed.observer.index();
            authors.is_empty() || authors.iter().any(is_later)
        };
        let is_superseded = account.facts.iter().any(|fact| match &fact.kind {
            FactKind::Replaced { by: Some(value), .. } | FactKind::Rejected { kept: value, .. } => {
                is_later_write(value)
            }
            _ => false,
        });
        let has_deletes =
            self.scene.context.operations.iter().any(|other| other.f() == "delete" && !precedes(other, write));

        let is_traced = account.facts.iter().any(|fact| {
            matches!(fact.kind, FactKind::Stopped { .. } | FactKind::Replaced { .. } | FactKind::Rejected { .. })
        });
        is_ok(write) && is_traced && !is_superseded && !has_deletes && self.scene.replicas.iter().all(has_lost_it)
    }

    fn add_acknowledgment(&self, account: &mut Account<'r>, host: &str) {
        let mut holders = Vec::new();
        for replica in &self.scene.replicas {
            if self.copies(replica).iter().any(|copy| copy.period.contains(&self.ack_time)) {
                holders
                    .push(Holder { host: replica.name.clone(), durability: self.durability(replica, self.ack_time) });
            }
        }
        let MissedWrite { write, witness, .. } = self.missed;
        account.add(
            self.ack_time,
            host,
            FactKind::Acknowledged { write: write.index(), operation: witness.index(), holders },
        );
    }

    /// Returns the time of the anomaly. Two concurrent operations conflict only once the write is acknowledged too.
    fn anomaly_time(&self) -> Duration {
        self.read_time.max(self.ack_time)
    }

    fn copies_before_anomaly(&self, replica: &Replica<'r>) -> Vec<ValueCopy<'r>> {
        let mut copies = self.copies(replica);
        copies.retain(|copy| copy.period.start <= self.anomaly_time());
        copies
    }

    /// Adds when a replica got a write that it later lost, unless the acknowledgment already lists the replica.
    fn add_receipt(&self, account: &mut Account<'r>, replica: &Replica<'r>) {
        let copies = self.copies_before_anomaly(replica);
        let (Some(first), Some(last)) = (copies.first(), copies.last()) else { return };
        let period = first.period.start..last.period.end;
        if period.end <= self.anomaly_time() && !period.contains(&self.ack_time) {
            account.add(period.start, &replica.name, FactKind::Replicated);
        }
    }

    /// Adds the message that brought the write to a replica, and how the replica lost the write.
    fn add_fate(&self, account: &mut Account<'r>, replica: &Replica<'r>) {
        let copies = self.copies_before_anomaly(replica);
        let (Some(first), Some(last)) = (copies.first(), copies.last()) else { return };
        account.add_effect(self.scene, first.stored_by, &replica.name, first.key, first.period.start);

        let end = last.period.end;
        if end > self.anomaly_time() {
            // A new leader can remove an entry from the log of a node that has already applied it.
            if let Some((period, _)) = replica.log.last().filter(|(period, _)| period.end <= self.read_time) {
                account.add(period.end, &replica.name, FactKind::Unlogged);
            }
            return;
        }
        if let Some(outage) = replica.outage_at(end) {
            let has_restarted = outage.period.end <= self.anomaly_time();
            let kind =
                FactKind::Stopped { family: outage.family, durability: self.durability(replica, end), has_restarted };
            account.add(end, &replica.name, kind);
        } else {
            self.add_replacement(account, replica, last);
        }
    }

    fn add_replacement(&self, account: &mut Account<'r>, replica: &Replica<'r>, copy: &ValueCopy<'r>) {
        let at = copy.period.end;
        let is_successor = |next: &&ValueCopy<'_>| next.key == copy.key && next.period.start == at && next != &copy;
        let value = replica.copies.iter().rfind(is_successor).map(|next| &next.value);
        let authors = value.map(|value| self.scene.authors(copy.key, value)).unwrap_or_default();
        let author = authors.first().copied().filter(|_| authors.len() == 1);
        let mut origin = Origin { operation: author.map(Operation::index), ..self.scene.origin(copy.ended_by) };
        account.add_effect(self.scene, copy.ended_by, &replica.name, copy.key, at);

        // A conditional write that replaced the write had checked an earlier value.
        if let Some(author) = author
            && expected_value(author).is_some()
            && self.scene.context.end_time(author) > self.write_time
            && !account.operations.contains(&author.index())
        {
            account.add_consultation(self.scene, author, &self.scene.keys);
        }
        // An old value returns from another replica, and a new value comes from its write.
        if origin.delayed_since.is_none() && author.is_some_and(|author| self.scene.context.end_time(author) >= at) {
            origin.sender = None;
        }
        account.add(at, &replica.name, FactKind::Replaced { by: value.cloned(), origin });
    }

    /// Adds an earlier write that won with a higher timestamp, which only clock skew allows.
    fn add_misdated_write(&self, account: &mut Account<'r>) {
        let winner = account.facts.iter().find_map(|fact| match &fact.kind {
            FactKind::Replaced { by: Some(value), .. } | FactKind::Rejected { kept: value, .. } => Some(value.clone()),
            _ => None,
        });
        let Some(winner) = winner.filter(|value| matches!(value.version, Some(Version::Timestamp(_)))) else { return };
        let [author] = self.scene.authors(&self.missed.key, &winner)[..] else { return };

        let copies =
            self.scene.replicas.iter().flat_map(|replica| replica.copies.iter().map(move |copy| (replica, copy)));
        let first_copy =
            copies.filter(|(_, copy)| copy.value.text == winner.text).min_by_key(|(_, copy)| copy.period.start);
        let own_copies = self.scene.replicas.iter().flat_map(|replica| self.copies(replica));
        let has_won_by_time = own_copies.into_iter().all(|copy| copy.value.version < winner.version);
        if let Some((replica, copy)) = first_copy.filter(|_| has_won_by_time && precedes(author, &self.missed.write)) {
            let origin = Origin { operation: Some(author.index()), ..Origin::default() };
            let kind = FactKind::Changed { key: copy.key.to_owned(), value: Some(copy.value.clone()), origin };
            account.add(copy.period.start, &replica.name, kind);
            account.add_operation(self.scene, author);
        }
    }

    /// Adds the replicas that still had the write. Shortly after the acknowledgment, that goes without saying.
    fn add_overlooked_copies(&self, account: &mut Account<'r>, readings: &[Reading]) {
        if self.read_time < self.ack_time + Duration::from_secs(1) {
            return;
        }
        for replica in &self.scene.replicas {
            let has_write = self.copies(replica).iter().any(|copy| copy.period.contains(&self.read_time));
            let left_log = replica.log.last().is_some_and(|(period, _)| period.end <= self.read_time);
            if has_write && !left_log && readings.iter().all(|reading| reading.host != replica.name) {
                account.add(self.read_time, &replica.name, FactKind::Overlooked);
            }
        }
    }

    /// Adds the change of leadership that left the write behind, and returns the new leader.
    fn add_election(&self, account: &mut Account<'r>) -> Option<&'t str> {
        let elections = self.scene.elections(self.read_time);
        let lacks_write = |at, replica| self.copies(replica).iter().all(|copy| !copy.period.contains(at));
        let (at, replica, role) = elections.iter().skip(1).rfind(|(at, replica, _)| {
            // An earlier election matters only if its loser still acted as a leader when the write arrived.
            let leaders = self.scene.replicas.iter().filter_map(|replica| replica.role_at(self.write_time));
            (*at >= self.write_time || leaders.filter(|role| role.is_leader).count() > 1) && lacks_write(at, replica)
        })?;
        account.add(*at, &replica.name, FactKind::Elected { role: (*role).clone(), lacks_write: *at >= self.ack_time });
        Some(&replica.name)
    }

    /// Adds why a replica had not stored the write by `deadline`.
    fn add_obstacle(&self, account: &mut Account<'r>, replica: &Replica<'r>, deadline: Duration) {
        let copies = self.copies(replica);
        if copies.first().is_some_and(|copy| copy.period.start < deadline) {
            return;
        }

        let carries_write = |message: &&CausedMessage<'_>| {
            (self.write_time..=deadline).contains(&message.sent_at)
                && self.scene.receiver(message) == replica.name
                && self.scene.sender(message) != CLIENTS
                && message.mentions(&self.missed.value)
        };
        let message = self.scene.messages.iter().find(carries_write);
        account.add_message(message);
        if self.add_rejection(account, replica, deadline) {
            return;
        }

        let Some(obstacle) = self.find_obstacle(replica, message, deadline) else { return };
        account.add(self.ack_time.min(self.read_time), &replica.name, FactKind::Undelivered(obstacle));
        if obstacle == Obstacle::Delay || !replica.is_reporting {
            return;
        }

        let messages = self.scene.messages.iter().filter(carries_write);
        let mut arrivals = messages.filter_map(|message| Some((message.arrival_time()?, message)));
        if let Some((at, message)) = arrivals.find(|(at, _)| *at <= deadline) {
            account.add(at, &replica.name, FactKind::Ignored { sender: self.scene.sender(message).to_owned() });
            account.add_message(Some(message));
        } else if obstacle == Obstacle::Partition && self.scene.elections(deadline).is_empty() {
            self.add_reconnection(account, replica, deadline);
        }
    }

    /// Adds the end of the last partition between a replica and the holders of the write, if that was before
    /// `deadline`.
    fn add_reconnection(&self, account: &mut Account<'r>, replica: &Replica<'r>, deadline: Duration) {
        let context = self.scene.context;
        let holders = || self.scene.replicas.iter().filter(|holder| !self.copies_before_anomaly(holder).is_empty());
        let is_cut_off =
            |at| holders().any(|holder| message_trace::is_partitioned(context, &holder.name, &replica.name, at));

        let ends = context.case.schedule.iter().map(|step| Duration::from_millis(step.ends_ms()));
        let last_end = ends
            .filter(|end| {
                (self.ack_time..deadline).contains(end) && is_cut_off(end.saturating_sub(Duration::from_millis(1)))
            })
            .max();
        if let Some(at) = last_end.filter(|_| !is_cut_off(deadline)) {
            account.add(at, &replica.name, FactKind::Reconnected);
        }
    }

    /// `message` is the first message that carried the write to the replica.
    fn find_obstacle(
        &self,
        replica: &Replica<'r>,
        message: Option<&CausedMessage<'_>>,
        deadline: Duration,
    ) -> Option<Obstacle> {
        let first_copies = self
            .scene
            .replicas
            .iter()
            .filter_map(|holder| Some((self.copies(holder).first()?.period.start, &holder.name)));
        let (first_time, first_holder) = first_copies.min().filter(|(at, _)| *at <= deadline)?;
        let sender = message.map_or(first_holder.as_str(), |message| self.scene.sender(message));

        // The write had its chance from its first copy until its acknowledgment, or while its message was in flight.
        let mut times = vec![first_time, self.ack_time.min(deadline)];
        if let Some(message) = message {
            times.extend([
                message.sent_at,
                message.sent_at + message_trace::latency(self.scene.context, message.from, message.to),
            ]);
        }
        times.retain(|at| *at <= deadline);

        if times.iter().any(|at| replica.outage_at(*at).is_some()) {
            return Some(Obstacle::Down);
        }
        if times.iter().any(|at| message_trace::is_partitioned(self.scene.context, sender, &replica.name, *at)) {
            return Some(Obstacle::Partition);
        }
        if message.is_some_and(|message| message.outcome == DeliveryOutcome::Lost) {
            return Some(Obstacle::Loss);
        }
        (!self.copies(replica).is_empty() && self.ack_time <= deadline).then_some(Obstacle::Delay)
    }

    /// Adds that a replica received the write and preferred its own value. Returns whether it did.
    fn add_rejection(&self, account: &mut Account<'r>, replica: &Replica<'r>, deadline: Duration) -> bool {
        let rejections = &self.scene.context.recording.contents.annotations.storage.rejections;
        let rejection = rejections.iter().find(|rejection| {
            *rejection.node == *replica.name && rejection.offered.text == self.missed.value && rejection.at <= deadline
        });
        let Some(rejection) = rejection else { return false };

        let kind =
            FactKind::Rejected { offered: rejection.offered.without_visits(), kept: rejection.kept.without_visits() };
        account.add(rejection.at, &replica.name, kind);
        account.add_message(self.scene.trigger(rejection.parents));
        true
    }

    /// Adds an invalidation that came between the write and the fill of a cache, and therefore had no effect.
    fn add_invalidation(&self, account: &mut Account<'r>, reading: &Reading, fill_time: Duration) {
        let removal = StateChange::Holds(reading.key.clone(), None);
        let invalidation = self.scene.context.recording.states.iter().enumerate().find(|(_, state)| {
            *state.node == *reading.host && (self.write_time..=fill_time).contains(&state.at) && state.says == removal
        });
        if let Some((index, state)) = invalidation {
            let parents = self.scene.context.parents_of_state(index);
            account.add_effect(self.scene, parents, &reading.host, &reading.key, state.at);
            account.add(state.at, &reading.host, FactKind::Invalidated);
        }
    }

    /// Adds the operation that put an outdated value into a cache.
    fn add_cache_fill(&self, account: &mut Account<'r>, reading: &Reading) {
        let Some(value) = reading.value.as_ref().filter(|value| value.is_cached) else { return };
        let mut copies = self.scene.replica(&reading.host).into_iter().flat_map(|replica| &replica.copies);
        let is_read_copy = |copy: &&ValueCopy<'_>| {
            is_copy_of(copy, &reading.key) && copy.value == *value && copy.period.start <= reading.at
        };
        let Some(copy) = copies.rfind(is_read_copy) else { return };

        let at = copy.period.start;
        let filler = copy.stored_by.operation.and_then(|index| self.scene.context.operation(index));
        account.add_effect(self.scene, copy.stored_by, &reading.host, copy.key, at);
        self.add_invalidation(account, reading, at);
        match filler {
            Some(read) if is_read(read) => _ = account.add_consultation(self.scene, read, &self.scene.keys),
            Some(operation) => _ = account.add_operation(self.scene, operation),
            None => {}
        }
        account.add(
            at,
            &reading.host,
            FactKind::Cached { value: value.clone(), operation: filler.map(Operation::index) },
        );
    }
}
