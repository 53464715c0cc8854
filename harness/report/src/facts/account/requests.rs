//! Follows an operation through the messages, from its client to the replicas that it consulted.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::data::transaction_steps;
use netsplit_checker::{Operation, Outcome, Value};
use netsplit_runtime::annotations::ProtocolStep;
use netsplit_runtime::causes::Parents;

use super::lineage::CausedMessage;
use super::operations::{expected_value, includes, seen_value, written_value};
use super::scene::{client_key, is_copy_of};
use super::{Account, FactKind, Reading, Scene};
use crate::facts::replicas::{ValueCopy, contains_word};
use crate::plan::CLIENTS;

/// The most hosts that forward a request, such as a frontend and the owner of a cache.
const MAX_FORWARDS: usize = 2;

/// The period in which a host worked on a request.
#[derive(Clone)]
pub(super) struct Visit<'r> {
    pub(super) host: &'r str,
    pub(super) start: Duration,
    pub(super) end: Duration,
    /// The request and its response, if they are known.
    exchange: Option<[CausedMessage<'r>; 2]>,
}

impl Visit<'_> {
    /// Returns whether work with these parents belongs to the visit.
    fn includes(&self, parents: Parents) -> bool {
        self.exchange.as_ref().is_some_and(|[request, _]| parents.handles(request.id))
    }

    fn is_about(&self, key: &str) -> bool {
        self.exchange.as_ref().is_some_and(|[request, _]| request.mentions(key))
    }
}

impl<'r> Scene<'_, 'r> {
    /// Returns when the node of an operation worked on it.
    pub(super) fn client_visit(&self, operation: &Operation<'r>) -> Option<Visit<'r>> {
        let host = operation.invocation.node.as_deref()?;
        let end = operation.completion.map_or(self.context.end, |completion| completion.time);
        let requests = self.messages.iter().filter(|message| {
            message.parents.operation == Some(operation.index())
                && self.sender(message) == CLIENTS
                && self.receiver(message) == host
        });
        let visits = requests.filter_map(|request| self.visit(request, end));

        // A read of a set sends one request for each key.
        let last_visit = visits.max_by_key(|visit| (self.keys.iter().any(|key| visit.is_about(key)), visit.end));
        Some(last_visit.unwrap_or(Visit { host, start: operation.invocation.time, end, exchange: None }))
    }

    /// Returns the work on a request, if its response arrived by `deadline`.
    fn visit(&self, request: &CausedMessage<'r>, deadline: Duration) -> Option<Visit<'r>> {
        let response = self.messages.response_to(request)?;
        if response.arrival_time()? > deadline {
            return None;
        }

        Some(Visit {
            host: self.receiver(request),
            start: request.arrival_time()?,
            end: response.sent_at,
            exchange: Some([request.clone(), response.clone()]),
        })
    }

    /// Returns the first call about `key` that a visit made to each other host, if its response arrived by `deadline`.
    fn calls_about(&self, caller: &Visit<'r>, key: &str, deadline: Duration) -> Vec<Visit<'r>> {
        let requests = self.messages.iter().filter(|message| caller.includes(message.parents) && message.mentions(key));
        let mut calls: Vec<Visit<'r>> = requests.filter_map(|request| self.visit(request, deadline)).collect();
        calls.sort_by_key(|call| call.host);
        calls.dedup_by_key(|call| call.host);
        calls
    }

    /// Returns the replicas of a quorum read that the node reported. A replica for which the node stood in is omitted.
    fn quorum(&self, visit: &Visit<'r>, key: &str, operation: u64) -> Option<Vec<Visit<'r>>> {
        let reads = &self.context.recording.contents.annotations.storage.quorum_reads;
        let read = reads.iter().find(|read| read.key == key && read.parents.operation == Some(operation))?;
        let is_stand_in = |replica: &str| {
            self.context.protocol_steps().any(|(event, parents)| {
                parents.operation == Some(operation)
                    && event.at <= read.end
                    && matches!(&event.step, ProtocolStep::StoodIn(absent) if **absent == *replica)
            })
        };

        let calls = self.calls_about(visit, key, read.end);
        let to_visit = |host: &'r str| match calls.iter().find(|call| call.host == host) {
            Some(call) => Some(call.clone()),
            None if host == visit.host => Some(Visit { host, start: read.start, end: read.start, exchange: None }),
            None => (!is_stand_in(host)).then_some(Visit { host, start: read.start, end: read.end, exchange: None }),
        };
        Some(read.replicas.iter().filter_map(|host| to_visit(host)).collect())
    }

    /// Returns the replicas from which a host answered a request about `key`.
    fn sources(&self, visit: &Visit<'r>, key: &str, forwards: usize) -> Vec<Visit<'r>> {
        // A leader's messages replicate the request. They do not ask for a value.
        let is_leader = |visit: &Visit<'_>| {
            self.replica(visit.host).and_then(|replica| replica.role_at(visit.end)).is_some_and(|role| role.is_leader)
        };
        let mut calls = self.calls_about(visit, key, visit.end);
        if is_leader(visit) || forwards == MAX_FORWARDS || calls.is_empty() {
            return vec![visit.clone()];
        }
        if calls.iter().any(is_leader) {
            calls.retain(is_leader);
        }
        match calls.as_slice() {
            [only_call] => self.sources(only_call, key, forwards + 1),
            _ => [visit.clone()].into_iter().chain(calls).collect(),
        }
    }

    /// Returns what a replica held when it served an operation. If the value changed during the visit, the operation's
    /// result decides.
    fn reading(&self, visit: &Visit<'r>, key: &str, operation: &Operation<'_>) -> Option<Reading> {
        let appends = transaction_steps(&operation.invocation.value, "append").map(|(_, element)| element.to_string());
        let own_values: Vec<String> = appends.chain(written_value(operation)).collect();
        let overlaps = |copy: &&ValueCopy<'_>| {
            let is_own_write = own_values.iter().any(|value| contains_word(&copy.value.text, value))
                && copy.period.start >= visit.start;
            is_copy_of(copy, key) && !is_own_write && copy.period.start <= visit.end && visit.start <= copy.period.end
        };
        let copies: Vec<&ValueCopy<'_>> = self.replica(visit.host)?.copies.iter().filter(overlaps).collect();
        let result = result_for_key(operation, key);
        let returned_copy = copies.iter().rfind(|copy| result.is_some_and(|result| is_result(copy, result)));
        let copy = returned_copy.or_else(|| copies.iter().rfind(|copy| copy.period.start < visit.start));
        Some(Reading {
            host: visit.host.to_owned(),
            key: copy.map_or(key, |copy| copy.key).to_owned(),
            at: copy.map_or(visit.start, |copy| copy.period.start.max(visit.start)),
            value: copy.map(|copy| copy.value.clone()),
        })
    }
}

/// Removes the visits that only spread the operation's own value to several replicas.
fn without_replication<'r>(mut visits: Vec<Visit<'r>>, operation: &Operation<'_>) -> Vec<Visit<'r>> {
    if let Some(value) = written_value(operation).filter(|_| visits.len() > 1) {
        let calls = visits.split_off(1);
        visits.extend(calls.into_iter().filter(|call| !call.is_about(&value)));
    }
    visits
}

/// Returns what an operation or a transaction found under a key.
pub(super) fn result_for_key<'r>(operation: &Operation<'r>, key: &str) -> Option<&'r Value> {
    let Outcome::Ok(result) = operation.outcome() else { return expected_value(operation) };
    let read_step = |step: &'r Value| match step.as_list()? {
        [function, own_key, list] if function.as_text() == Some("r") && includes(own_key, key) => Some(list),
        _ => None,
    };
    let in_transaction = result.as_list().and_then(|steps| steps.iter().find_map(read_step));
    in_transaction.or_else(|| result.as_map()?.get(&Value::text(key))).or_else(|| seen_value(operation))
}

/// Returns whether an operation found a plain value that the replica did not have, or a result of another shape.
fn contradicts_result(reading: &Reading, operation: &Operation<'_>) -> bool {
    let held = reading.value.as_ref().map(ToString::to_string).unwrap_or_default();
    match result_for_key(operation, client_key(&reading.key)) {
        Some(Value::Text(found)) => !contains_word(held, found),
        Some(result @ Value::Map(_)) => reading.value.as_ref().is_some_and(|value| !includes(result, &value.text)),
        _ => false,
    }
}

fn is_result(copy: &ValueCopy<'_>, result: &Value) -> bool {
    let is_count = copy.value.visits > 0 && copy.value.visits.to_string() == result.to_string();
    is_count || contains_same_items(&copy.value.text, result) || includes(result, &copy.value.text)
}

/// Compares a reported list such as `[1, 2]` with a result.
fn contains_same_items(text: &str, result: &Value) -> bool {
    let items = text.trim_matches(['[', ']']).split(", ");
    result.as_list().is_some_and(|list| list.iter().map(Value::to_string).eq(items))
}

impl<'r> Account<'r> {
    /// Shows an operation with its request and its response. Returns when its node worked on it.
    pub(super) fn add_operation(&mut self, scene: &Scene<'_, 'r>, operation: &Operation<'r>) -> Option<Visit<'r>> {
        let visit = scene.client_visit(operation)?;
        if !self.operations.contains(&operation.index()) {
            self.operations.push(operation.index());
            self.add_exchange(&visit);
        }
        Some(visit)
    }

    fn add_exchange(&mut self, visit: &Visit<'r>) {
        for message in visit.exchange.iter().flatten() {
            self.add_message(Some(message));
        }
    }

    /// Adds the replicas that an operation consulted for `keys`, and returns what they held.
    pub(super) fn add_consultation<'k>(
        &mut self,
        scene: &Scene<'_, 'r>,
        operation: &Operation<'r>,
        keys: impl IntoIterator<Item = &'k String>,
    ) -> Vec<Reading> {
        let Some(visit) = self.add_operation(scene, operation) else { return Vec::new() };
        let mut readings = Vec::new();
        let mut readings_by_time: BTreeMap<Duration, Vec<Reading>> = BTreeMap::new();
        for key in keys {
            let quorum = scene.quorum(&visit, key, operation.index());
            let mut sources = quorum.unwrap_or_else(|| without_replication(scene.sources(&visit, key, 0), operation));
            // A transaction that contacts several replicas locks and writes there, but reads locally.
            if operation.invocation.value.as_list().is_some() && sources.iter().any(|source| source.host == visit.host)
            {
                sources.retain(|source| source.host == visit.host);
            }
            sources.sort_by_key(|source| source.host);

            // A node may answer from data that it does not report. Its reported values would then mislead.
            let key_readings: Vec<Reading> =
                sources.iter().filter_map(|source| scene.reading(source, key, operation)).collect();
            if !sources.is_empty() && key_readings.iter().all(|reading| contradicts_result(reading, operation)) {
                continue;
            }

            let at = key_readings.iter().map(|reading| reading.at).max().unwrap_or(visit.end);
            readings_by_time.entry(at).or_default().extend_from_slice(&key_readings);
            readings.extend(key_readings);
            for source in &sources {
                self.add_exchange(source);
            }
        }

        for (at, readings) in readings_by_time {
            self.add(at, visit.host, FactKind::Consulted { operation: operation.index(), readings });
        }
        readings
    }
}
