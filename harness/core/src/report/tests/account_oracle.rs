//! Checks each fact of an account against the raw recording, by brute force. The extended suite shares this file.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::Event;
use netsplit_core::judge::check_run;
use netsplit_runtime::annotations::ProtocolStep;
use netsplit_runtime::annotations::storage::{LogEntry, StoredValue};
use netsplit_runtime::net::message_log::MessageEvent;
use netsplit_runtime::node::monitor::states::StateChange;

use super::ReportContext;
use super::account::{Account, Entry, Fact, FactKind, HostState, Miss, Write};
use super::replicas::Durability;

/// A message can meet a fault this long after it was sent.
const MAX_LATENCY: Duration = Duration::from_millis(15);

struct Oracle<'a, 'r> {
    context: &'a ReportContext<'r>,
}

/// Returns the kinds of the facts, or the first fact that the recording contradicts.
pub(crate) fn check(context: &ReportContext<'_>, account: &Account<'_>) -> Result<BTreeSet<&'static str>, String> {
    assert!(account.facts.is_sorted_by_key(|fact| fact.at));
    let oracle = Oracle { context };
    let mut kinds = BTreeSet::new();
    for fact in &account.facts {
        for host in &fact.hosts {
            let (kind, is_true) = oracle.check_fact(fact, host);
            if !is_true || !fact.states.iter().all(|state| oracle.is_state(state)) {
                return Err(format!("{}: this is not true for {host}: {fact:?}", context.run_label()));
            }
            kinds.insert(kind);
        }
    }
    if let Some(miss) = &account.miss {
        oracle.check_miss(account, miss).map_err(|claim| format!("{}: {claim}: {miss:?}", context.run_label()))?;
        kinds.insert(if miss.loss.is_some() { "loss" } else { "miss" });
    }
    if !is_illegal_alone(context, &account.operations) {
        return Err(format!(
            "{}: the operations of the figure are legal: {:?}",
            context.run_label(),
            account.operations
        ));
    }
    Ok(kinds)
}

/// Returns whether the checker that failed also rejects the history of only these operations.
fn is_illegal_alone(context: &ReportContext<'_>, indexes: &[u64]) -> bool {
    let operations = context.operations.iter().filter(|operation| indexes.contains(&operation.index()));
    let events = operations.flat_map(|operation| [Some(operation.invocation()), operation.completion()]).flatten();
    let kept: BTreeSet<u64> = events.map(|event| event.index).collect();

    let mut recording = context.recording.clone();
    let kept_events =
        context.recording.history.events().filter(|event| !event.is_client() || kept.contains(&event.index));
    recording.history = (0..).zip(kept_events).map(|(index, event)| Event { index, ..event }).collect();
    let (checker, _) = context.results.evidence().next().expect("the run is invalid");
    check_run(context.case, &recording).evidence().any(|(own, _)| own == checker)
}

fn has_word(text: &str, word: &str) -> bool {
    text.split([' ', ',', '[', ']', '"']).any(|part| part == word)
}

/// Returns whether a reported text is the value. The account rewords counts.
fn is_value(text: &str, value: &StoredValue) -> bool {
    match value.visits {
        0 => text.contains(&value.text) && value.version.iter().all(|version| text.contains(&version.to_string())),
        count => has_word(text, &count.to_string()),
    }
}

impl Oracle<'_, '_> {
    /// Returns the times at which the history says that the nemesis stopped a host.
    fn stops(&self, host: &str) -> impl Iterator<Item = Duration> {
        let events = self.context.recording.history.events();
        let stops = events.filter(|event| matches!(event.f, "crash" | "power-loss" | "amnesia" | "replace"));
        stops.filter(move |event| event.value.to_string().contains(host)).map(|event| event.time)
    }

    fn reports(&self, host: &str, from: Duration, to: Duration) -> impl Iterator<Item = &StateChange> {
        let states = self.context.recording.states.iter();
        states.filter(move |state| *state.node == *host && (from..=to).contains(&state.at)).map(|state| &state.says)
    }

    fn last_stop(&self, host: &str, at: Duration) -> Duration {
        let stop = self.stops(host).filter(|stop| *stop <= at).max();
        stop.map_or(Duration::ZERO, |stop| stop + Duration::from_nanos(1))
    }

    fn values(&self, host: &str, at: Duration) -> BTreeMap<&str, &str> {
        let mut values = BTreeMap::new();
        for change in self.reports(host, self.last_stop(host, at), at) {
            match change {
                StateChange::Holds(key, Some(text)) => _ = values.insert(key.as_str(), text.as_str()),
                StateChange::Holds(key, None) => _ = values.remove(key.as_str()),
                _ => {}
            }
        }
        values
    }

    fn log(&self, host: &str, at: Duration) -> Vec<&LogEntry> {
        let period = self.last_stop(host, at)..=at;
        let mut log = Vec::new();
        for entry in &self.context.recording.annotations.storage.log_entries {
            if *entry.node == *host && period.contains(&entry.at) {
                log.retain(|earlier: &&LogEntry| earlier.index < entry.index);
                log.push(entry);
            }
        }
        log
    }

    fn reported(&self, fact: &Fact, host: &str, value: Option<&StoredValue>) -> bool {
        self.reports(host, fact.at, fact.until).any(|change| match (change, value) {
            (StateChange::Holds(_, Some(text)), Some(value)) => is_value(text, value),
            (StateChange::Holds(..), None) => true,
            _ => false,
        })
    }

    fn has_message(&self, event: MessageEvent, to: &str, from: Duration, until: Duration) -> bool {
        let log = &self.context.recording.record;
        log.messages.iter().any(|message| {
            message.what == event
                && *log.hosts[usize::from(message.to)] == *to
                && (from..=until).contains(&Duration::from_nanos(message.time_ns))
        })
    }

    fn is_running(&self, operation: u64, host: &str, at: Duration) -> bool {
        let operation = self
            .context
            .operations
            .iter()
            .find(|candidate| candidate.index() == operation)
            .expect("the history has it");
        let end = operation.completion().map_or(self.context.end, |completion| completion.time);
        operation.invocation().node == Some(host) && (operation.invocation().time..=end).contains(&at)
    }

    fn has_entry(&self, host: &str, at: Duration, entry: &Entry) -> bool {
        self.log(host, at).iter().any(|own| (own.index, own.term) == (entry.index, entry.term))
    }

    /// An event can be just before, between or just after the changes of one instant.
    fn is_state(&self, HostState { host, key, at, value, durability, entries, .. }: &HostState) -> bool {
        let is_key = |own: &str| key.as_ref().is_some_and(|key| own == key || own.strip_prefix("link:") == Some(key));
        let before = self.values(host, at.saturating_sub(Duration::from_nanos(1)));
        let mut texts = vec![before.iter().find(|(own, _)| is_key(own)).map(|(_, text)| *text)];
        texts.extend(self.reports(host, *at, *at).filter_map(|change| match change {
            StateChange::Holds(own, text) if is_key(own) => Some(text.as_deref()),
            _ => None,
        }));

        let is_count = self.context.case.workload.name.starts_with("counter");
        let is_empty = |text: &str| text == "0" || is_count && !text.contains("followed");
        let has_value = match value {
            Some(value) => texts.iter().flatten().any(|text| is_value(text, value)),
            None => texts.iter().any(|text| text.is_none_or(is_empty)),
        };
        let writes = self.context.recording.annotations.storage.disk_writes.get(host);
        let has_unsynced_write =
            writes.into_iter().flatten().any(|write| write.at <= *at && write.synced_at.is_none_or(|time| *at < time));

        has_value
            && (*durability != Durability::Unsynced || has_unsynced_write)
            && entries.iter().all(|(entry, _)| self.has_entry(host, *at, entry))
    }

    /// Returns whether the reported values of a host include the write. The result is `None` if they cannot tell.
    fn has_value(&self, write: &Write, host: &str, at: Duration) -> Option<bool> {
        let Write::Value(_, value) = write else { return None };
        let is_own = |text: &&str| has_word(text.split(", with siblings").next().unwrap_or_default(), value);
        Some(self.values(host, at).values().any(is_own))
    }

    fn has_write(&self, write: &Write, host: &str, at: Duration) -> Option<bool> {
        let entries = &self.context.recording.annotations.storage.log_entries;
        let is_own = |entry: &LogEntry| match write {
            Write::Entry(index, term) => (entry.index, entry.term) == (*index, *term),
            // A cluster that forgets its term uses an index and a term twice.
            _ => entries.iter().any(|own| {
                (own.index, own.term) == (entry.index, entry.term)
                    && own.values().eq(entry.values())
                    && own.parents.operation == write.operation()
            }),
        };
        let is_logged = self.log(host, at).into_iter().any(is_own);
        if is_logged || matches!(write, Write::Entry(..)) { Some(is_logged) } else { self.has_value(write, host, at) }
    }

    /// Returns whether a host holds the value of an update that started after `write` was acknowledged.
    fn holds_later_write(&self, write: &Write, host: &str, at: Duration) -> bool {
        let operations = &self.context.operations;
        let own = operations.iter().find(|own| Some(own.index()) == write.operation() && own.is_ok());
        own.is_some_and(|own| {
            let updates = operations.iter().filter(|other| other.f() == "write" && other.key() == own.key());
            updates.filter(|other| own.completed_at() < Some(other.invoked_at())).any(|other| {
                let value = other.argument().to_string().replace('"', "");
                self.has_value(&Write::Value(other.index(), value), host, at) == Some(true)
            })
        })
    }

    /// Returns the first claim about the deciding event that the recording contradicts.
    fn check_miss(&self, account: &Account<'_>, miss: &Miss) -> Result<(), &'static str> {
        let require = |is_true: bool, claim| if is_true { Ok(()) } else { Err(claim) };
        let around = |at: Duration| [at.saturating_sub(Duration::from_nanos(1)), at];
        // An event can be before or after the changes of its instant.
        let may_be = |wanted: bool, host: &str, at| {
            around(at).into_iter().any(|at| self.has_write(&miss.write, host, at) != Some(!wanted))
        };
        let hosts = self.context.case.cluster().hosts();
        let first_lookup = miss.lookups.iter().map(|lookup| lookup.at).min().expect("a miss has a lookup");
        let last_lookup = miss.lookups.iter().map(|lookup| lookup.at).max().expect("a miss has a lookup");

        require(account.facts.iter().filter(|fact| fact.is_deciding).count() == 1, "one step is the deciding event")?;
        let known_at = miss.proof.as_ref().map_or(first_lookup, |proof| proof.at);
        require(known_at <= first_lookup, "the write was known before the lookups")?;
        require(
            hosts.iter().all(|host| may_be(miss.holders.contains(host), host, known_at)),
            "the holders had the write",
        )?;

        let Some(loss) = &miss.loss else {
            let lacks_it = |lookup: &Fact| {
                around(lookup.at).into_iter().any(|at| self.has_value(&miss.write, &lookup.hosts[0], at) != Some(true))
            };
            return require(miss.lookups.iter().all(lacks_it), "the consulted hosts lacked the write");
        };
        require(loss.at <= last_lookup, "the loss came before the lookups ended")?;
        let later_times = self.context.recording.states.iter().map(|state| state.at).filter(|at| last_lookup < *at);
        let mut later_times = later_times.collect::<BTreeSet<_>>().into_iter().chain([self.context.end]);
        let is_gone = |at| hosts.iter().all(|host| self.has_write(&miss.write, host, at) != Some(true));
        require(!loss.is_final || later_times.all(is_gone), "no host had the write again")?;

        let is_updated = |host: &String| self.holds_later_write(&miss.write, host, loss.at);
        require(!loss.hosts.iter().any(is_updated), "the loss was not an update that a client sent later")?;

        let rejections = &self.context.recording.annotations.storage.rejections;
        let gave_it_up = |host: &String| {
            let is_stored = |change: &StateChange| matches!((change, &miss.write), (StateChange::Holds(_, Some(text)), Write::Value(_, own)) if has_word(text, own));
            may_be(true, host, loss.at)
                || self.reports(host, loss.at, loss.at).any(is_stored)
                || rejections.iter().any(|rejection| *rejection.node == **host)
                || miss.lookups.iter().any(|lookup| lookup.at == loss.at && lookup.hosts.contains(host))
        };
        require(loss.hosts.iter().all(gave_it_up), "the hosts of the loss had the write, or were offered another")
    }

    fn check_fact(&self, fact: &Fact, host: &str) -> (&'static str, bool) {
        let Fact { at, until, operation, .. } = *fact;
        let annotations = &self.context.recording.annotations;
        let storage = &annotations.storage;
        let is_here = |node: &str, time: Duration| node == host && (at..=until).contains(&time);
        let steps = || {
            annotations.protocol_events.iter().filter(|event| is_here(&event.node, event.at)).map(|event| &event.step)
        };

        match &fact.kind {
            FactKind::Read => (
                "read",
                storage.reads.iter().any(|read| is_here(&read.node, read.at) && read.parents.operation == operation),
            ),
            FactKind::Responded => ("responded", operation.is_some_and(|index| self.is_running(index, host, at))),
            FactKind::Changed { value, .. } => ("changed", self.reported(fact, host, value.as_ref())),
            FactKind::Rejected { offered, .. } => (
                "rejected",
                storage.rejections.iter().any(|own| is_here(&own.node, own.at) && own.offered.text == offered.text),
            ),
            FactKind::Logged(entry) => (
                "logged entry",
                storage.log_entries.iter().any(|own| is_here(&own.node, own.at) && own.index == entry.index),
            ),
            FactKind::Unlogged(entry) => ("unlogged", !self.has_entry(host, until, entry)),
            FactKind::Committed(index) => ("committed", self.log(host, at).iter().any(|entry| entry.index == *index)),
            FactKind::Elected(role) => {
                let is_role =
                    |change: &StateChange| matches!(change, StateChange::Role(text) if text.starts_with(&role.name));
                ("elected", self.reports(host, at, until).any(is_role))
            }
            FactKind::Transaction(kind) => (
                "transaction",
                steps().any(|own| matches!(own, ProtocolStep::Transaction { step, .. } if step == kind)),
            ),
            FactKind::StoodIn => (
                "stood in",
                fact.peers.iter().all(|peer| steps().any(|own| *own == ProtocolStep::StoodIn(peer.as_str().into()))),
            ),
            FactKind::Decided(text) => {
                ("decided", storage.decisions.iter().any(|own| is_here(&own.node, own.at) && own.text == *text))
            }
            FactKind::Stopped("pause") => {
                ("paused", self.context.recording.history.events().any(|event| event.f == "pause" && event.time == at))
            }
            FactKind::Stopped(_) => ("stopped", self.stops(host).any(|stop| stop == at)),
            FactKind::Restarted => ("restarted", self.stops(host).any(|stop| stop < until)),
            FactKind::Blocked(_) => {
                let events = [MessageEvent::Send, MessageEvent::Lose, MessageEvent::Connect];
                let was_sent = |peer: &String| {
                    events.iter().any(|event| self.has_message(*event, peer, at.saturating_sub(MAX_LATENCY), until))
                        || annotations
                            .causes
                            .unsent_requests
                            .iter()
                            .any(|own| *own.to == **peer && is_here(&own.from, own.at))
                };
                ("blocked", !self.context.case.schedule.is_empty() && fact.peers.iter().all(was_sent))
            }
            other => {
                let lasts = |state: &HostState| {
                    let mut state = state.clone();
                    state.at = self.context.end;
                    state.durability = Durability::Unknown;
                    self.is_state(&state)
                };
                ("settled", *other == FactKind::Settled && fact.states.iter().all(lasts))
            }
        }
    }
}
