//! Traces the copies of a missed write, from its acknowledgment to the operation that missed it.

use std::time::Duration;

use netsplit_checker::{Evidence, Operation};
use netsplit_runtime::annotations::storage::{StoredValue, Version};
use netsplit_runtime::node::monitor::states::StateChange;

use super::operations::{MissedWrite, expected_value, is_read, seen_value, text, written_value};
use super::scene::{self, Aspect, is_copy_of};
use super::{Account, FactKind, Holder, Obstacle, Reading, Scene};
use crate::context::ReportContext;
use crate::message_trace::{self, DeliveryOutcome, TracedMessage};
use crate::plan::CLIENTS;
use crate::replicas::{Durability, Replica, ValueCopy, contains_word};

/// The longest time from a response to the cache entry that is attributed to it.
const MAX_FILL_DELAY: Duration = Duration::from_millis(50);

/// Returns the account of a missed write, or `None` if the anomaly is of another kind.
pub(super) fn trace<'r>(context: &ReportContext<'r>, evidence: &Evidence) -> Option<Account<'r>> {
    let missed = MissedWrite::find(context, evidence)?;
    let keys = scene::keys_of_write(context, &missed.key, &missed.value);
    let mut scene = Scene::new(context, keys, Aspect::Value);
    for replica in &mut scene.replicas {
        replica.log.retain(|(_, entry)| entry.values().any(|(_, value)| *value == missed.value));
    }

    let account = trace_outranked_write(&scene, &missed).or_else(|| trace_copies(&scene, &missed))?;
    Some(Account { replicas: scene.replicas, ..account })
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

    let mut account = trace_copies(scene, &older)?;
    let kind = FactKind::Outranked { operation: missed.write.index(), lower, higher };
    account.add(at, missed.write.invocation.node.as_deref()?, kind);
    account.add_consultation(scene, &missed.observer, &scene.keys);
    Some(account)
}

fn trace_copies<'r>(scene: &Scene<'_, 'r>, missed: &MissedWrite<'r>) -> Option<Account<'r>> {
    let mut account = Account { missed_value: Some(missed.value.clone()), ..Account::default() };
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
        } else if let Some((at, kind)) = tracer.find_rejection(replica, read_time) {
            account.add(at, &replica.name, kind);
        }
    }
    for reading in &readings {
        tracer.add_cache_fill(&mut account, reading);
    }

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
            copies.extend(values.map(|(key, value)| ValueCopy {
                key,
                value: StoredValue::new(value),
                period: period.clone(),
            }));
        }
        copies.sort_by_key(|copy| (copy.period.start, copy.period.end));
        copies
    }

    /// Returns the safest place in which a replica had the write. A later element of a list can still be unsynced.
    fn durability(&self, replica: &Replica<'r>, at: Duration) -> Durability {
        let copies = self.copies(replica).into_iter().filter(|copy| copy.period.start <= at);
        copies.map(|copy| replica.durability(&copy, at)).min().unwrap_or(Durability::Unknown)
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

    fn copies_before_anomaly(&self, replica: &Replica<'r>) -> Vec<ValueCopy<'r>> {
        let mut copies = self.copies(replica);
        copies.retain(|copy| copy.period.start <= self.read_time.max(self.ack_time));
        copies
    }

    /// Adds when a replica got a write that it later lost, unless the acknowledgment already lists the replica.
    fn add_receipt(&self, account: &mut Account<'r>, replica: &Replica<'r>) {
        let copies = self.copies_before_anomaly(replica);
        let (Some(first), Some(last)) = (copies.first(), copies.last()) else { return };
        let period = first.period.start..last.period.end;
        if period.end <= self.read_time && !period.contains(&self.ack_time) {
            account.add(period.start, &replica.name, FactKind::Replicated);
        }
    }

    /// Adds the message that brought the write to a replica, and how the replica lost the write.
    fn add_fate(&self, account: &mut Account<'r>, replica: &Replica<'r>) {
        let copies = self.copies_before_anomaly(replica);
        let (Some(first), Some(last)) = (copies.first(), copies.last()) else { return };
        let delivery = self.scene.trigger(&replica.name, first.key, Some(&first.value), first.period.start);
        account.messages.extend(delivery.cloned());

        let end = last.period.end;
        if end > self.read_time {
            // A new leader can remove an entry from the log of a node that has already applied it.
            if let Some((period, _)) = replica.log.last().filter(|(period, _)| period.end <= self.read_time) {
                account.add(period.end, &replica.name, FactKind::Unlogged);
            }
            return;
        }
        if let Some(outage) = replica.outage_at(end) {
            let has_restarted = outage.period.end <= self.read_time;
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
        let mut origin = self.scene.origin(&replica.name, copy.key, value, at);
        let author = origin.operation.and_then(|index| self.scene.context.operation(index));
        let author = author.filter(|author| written_value(author).as_ref() == value.map(|value| &value.text));
        origin.operation = author.map(Operation::index);
        account.messages.extend(self.scene.trigger(&replica.name, copy.key, value, at).cloned());

        // A conditional write that replaced the write had checked an earlier value.
        if let Some(author) = author
            && expected_value(author).is_some()
            && self.scene.context.end_time(author) > self.write_time
            && !account.operations.contains(&author.index())
        {
            account.add_consultation(self.scene, author, &self.scene.keys);
        }
        // An old value returns from another replica, and a new value comes from its write.
        if author.is_some_and(|author| self.scene.context.end_time(author) >= at) {
            origin.sender = None;
        }
        account.add(at, &replica.name, FactKind::Replaced { by: value.cloned(), origin });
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

        let carries_write = |message: &&TracedMessage<'_>| {
            self.scene.receiver(message) == replica.name
                && self.scene.sender(message) != CLIENTS
                && message.mentions(&self.missed.value)
        };
        let message = self.scene.sent_during(self.write_time..=deadline).find(carries_write);
        account.messages.extend(message.cloned());
        if let Some((at, kind)) = self.find_rejection(replica, deadline) {
            return account.add(at, &replica.name, kind);
        }

        if let Some(obstacle) = self.find_obstacle(replica, message, deadline) {
            account.add(self.ack_time.min(self.read_time), &replica.name, FactKind::Undelivered(obstacle));
        }
    }

    /// `message` is the first message that carried the write to the replica.
    fn find_obstacle(
        &self,
        replica: &Replica<'r>,
        message: Option<&TracedMessage<'_>>,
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

    /// Finds the time at which a replica received the write and preferred its own value.
    fn find_rejection(&self, replica: &Replica<'r>, deadline: Duration) -> Option<(Duration, FactKind)> {
        let rejections = &self.scene.context.recording.contents.annotations.storage.rejections;
        let rejection = rejections.iter().find(|rejection| {
            *rejection.node == *replica.name && rejection.offered.text == self.missed.value && rejection.at <= deadline
        })?;
        let kind =
            FactKind::Rejected { offered: rejection.offered.without_visits(), kept: rejection.kept.without_visits() };
        Some((rejection.at, kind))
    }

    /// Adds an invalidation that came between the write and the fill of a cache, and therefore had no effect.
    fn add_invalidation(&self, account: &mut Account<'r>, reading: &Reading, fill_time: Duration) {
        let removal = StateChange::Holds(reading.key.clone(), None);
        let invalidation = self.scene.context.recording.states.iter().find(|state| {
            *state.node == *reading.host && (self.write_time..=fill_time).contains(&state.at) && state.says == removal
        });
        if let Some(state) = invalidation {
            account.messages.extend(self.scene.trigger(&reading.host, &reading.key, None, state.at).cloned());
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
        let Some(at) = copies.rfind(is_read_copy).map(|copy| copy.period.start) else { return };

        let context = self.scene.context;
        let has_value = |operation: &&Operation<'_>| {
            let own_values = [written_value(operation), seen_value(operation).map(text)];
            own_values.contains(&Some(value.text.clone()))
                && operation.invocation.node.as_deref() == Some(&reading.host)
                && (operation.invocation.time..=context.end_time(operation) + MAX_FILL_DELAY).contains(&at)
        };
        // The operation fetched the value from another host. A node may cache it shortly after its response.
        let fetches = context.operations.iter().filter(has_value).filter_map(|operation| {
            let visit = self.scene.client_visit(operation)?;
            (visit.start < visit.end && visit.start < at).then_some((visit.end.abs_diff(at), operation))
        });
        let filler = fetches.min_by_key(|(delay, _)| *delay).map(|(_, operation)| operation);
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
