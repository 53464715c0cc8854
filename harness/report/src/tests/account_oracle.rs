//! Checks each fact of an account against the raw recording, by brute force. The extended suite shares this file.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::Outcome;
use netsplit_runtime::annotations::storage::{LogEntry, StoredValue};
use netsplit_runtime::net::message_log::MessageEvent;
use netsplit_runtime::node::monitor::states::StateChange;

use super::ReportContext;
use super::account::{Account, Fact, FactKind, Holder, Obstacle, Reading};
use super::replicas::Durability;

/// The variants that acknowledge a write before they sync it. All others must have it on some disk.
const LAZY_SYNCS: [&str; 3] = ["no-fsync", "no-sync", "everysec"];

struct Oracle<'a, 'r> {
    context: &'a ReportContext<'r>,
    value: Option<&'a str>,
}

/// Returns the kinds of the facts, or the first fact that the recording contradicts.
pub(crate) fn check(context: &ReportContext<'_>, account: &Account<'_>) -> Result<BTreeSet<&'static str>, String> {
    assert!(account.facts.is_sorted_by_key(|fact| fact.at));
    let oracle = Oracle { context, value: account.missed_value.as_deref() };
    let mut kinds = BTreeSet::new();
    for fact in &account.facts {
        for host in &fact.hosts {
            let (kind, is_true) = oracle.check_fact(fact, host);
            if !is_true {
                return Err(format!("{}: this is not true for {host}: {fact:?}", context.run_label()));
            }
            kinds.insert(kind);
        }
    }
    Ok(kinds)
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

/// Like [`is_value`], but for any version.
fn has_value(text: &str, value: &StoredValue) -> bool {
    let mut value = value.clone();
    value.version = None;
    is_value(text, &value)
}

impl Oracle<'_, '_> {
    /// Returns the times at which the history says that the nemesis stopped a host.
    fn stops(&self, host: &str) -> impl Iterator<Item = Duration> {
        let events = self.context.recording.history.events.iter();
        let stops = events.filter(|event| matches!(&*event.f, "crash" | "power-loss" | "amnesia"));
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
        for entry in &self.context.recording.contents.annotations.storage.log_entries {
            if *entry.node == *host && period.contains(&entry.at) {
                log.truncate(usize::try_from(entry.index).expect("a log is short") - 1);
                log.push(entry);
            }
        }
        log
    }

    fn serves_write(&self, host: &str, at: Duration) -> bool {
        let is_write = |text: &&str| {
            has_word(text.split(", with siblings").next().unwrap_or(text), self.value.unwrap_or_default())
        };
        self.value.is_some() && self.values(host, at).values().any(is_write)
    }

    fn has_write(&self, host: &str, at: Duration) -> bool {
        let is_logged = |entry: &&LogEntry| entry.values().any(|(_, value)| Some(value.as_str()) == self.value);
        self.serves_write(host, at) || self.log(host, at).iter().any(is_logged)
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
        let end = operation.completion.map_or(self.context.end, |completion| completion.time);
        operation.invocation.node.as_deref() == Some(host) && (operation.invocation.time..=end).contains(&at)
    }

    fn are_holders(&self, holders: &[Holder], at: Duration) -> bool {
        let is_listed = |host: &String| holders.iter().any(|holder| holder.host == *host);
        let hosts = self.context.case.cluster().hosts();
        hosts.iter().all(|host| if is_listed(host) { self.has_write(host, at) } else { !self.serves_write(host, at) })
    }

    /// An operation can read a replica just before, between or just after the changes of one instant.
    fn is_reading(&self, Reading { host, key, at, value, .. }: &Reading) -> bool {
        let before = self.values(host, at.saturating_sub(Duration::from_nanos(1)));
        let mut texts = vec![before.get(key.as_str()).copied()];
        texts.extend(self.reports(host, *at, *at).filter_map(|change| match change {
            StateChange::Holds(changed_key, text) if changed_key == key => Some(text.as_deref()),
            _ => None,
        }));
        let is_count = self.context.case.workload.name == "counter";
        match value {
            Some(value) => texts.iter().flatten().any(|text| is_value(text, value)),
            None => {
                texts.iter().any(|text| text.is_none_or(|text| text == "0" || is_count && !text.contains("followed")))
            }
        }
    }

    fn check_fact(&self, fact: &Fact, host: &str) -> (&'static str, bool) {
        let Fact { at, until, .. } = *fact;
        let storage = &self.context.recording.contents.annotations.storage;
        let stop = self.stops(host).find(|stop| (at..=until).contains(stop));
        let syncs_lazily = LAZY_SYNCS.iter().any(|suffix| self.context.case.system.name.ends_with(suffix));
        match &fact.kind {
            FactKind::Acknowledged { write, operation, holders } => {
                let is_durable = holders.iter().any(|holder| holder.durability == Durability::Synced);
                let may_be_volatile = syncs_lazily
                    || write != operation
                    || holders.iter().all(|holder| holder.durability == Durability::Memory);
                (
                    "acknowledged",
                    self.is_running(*operation, host, at)
                        && self.are_holders(holders, at)
                        && (is_durable || may_be_volatile),
                )
            }
            FactKind::Committed { index, term, holders } => {
                let has_entry = |host: &&String| {
                    self.log(host, at).iter().any(|entry| (entry.index, entry.term) == (*index, *term))
                };
                (
                    "committed",
                    self.context.case.nodes.iter().filter(has_entry).eq(holders.iter().map(|holder| &holder.host)),
                )
            }
            FactKind::Consulted { operation, readings } => {
                let is_starting =
                    self.reports(host, Duration::ZERO, at).last() == Some(&StateChange::Role("starting".into()));
                let is_true =
                    self.is_running(*operation, host, at) && readings.iter().all(|reading| self.is_reading(reading));
                (if is_starting { "starting" } else { "consulted" }, is_true)
            }
            FactKind::Stopped { durability, has_restarted, .. } => {
                let had_write = |stop: Duration| {
                    self.value.is_none() || self.has_write(host, stop.saturating_sub(Duration::from_nanos(1)))
                };
                (
                    "stopped",
                    stop.is_some_and(had_write)
                        && !(syncs_lazily && *has_restarted && *durability == Durability::Synced),
                )
            }
            FactKind::Elected { role, lacks_write } => {
                let text = role
                    .term
                    .map(|(label, term)| format!("{}, {label} {term}", role.name))
                    .expect("a leader has a term");
                let is_elected = self.reports(host, at, at).any(|change| *change == StateChange::Role(text.clone()));
                ("elected", is_elected && !(*lacks_write && self.serves_write(host, at)))
            }
            FactKind::Replicated => {
                let is_logged =
                    storage.log_entries.iter().any(|entry| *entry.node == *host && (at..=until).contains(&entry.at));
                ("replicated", is_logged || self.reported(fact, host, self.value.map(StoredValue::new).as_ref()))
            }
            FactKind::Replaced { by, .. } => (
                "replaced",
                !self.serves_write(host, until) && (by.is_none() || self.reported(fact, host, by.as_ref())),
            ),
            FactKind::Rejected { offered, kept } => {
                let has_kept =
                    |change: &StateChange| matches!(change, StateChange::Holds(_, Some(text)) if is_value(text, kept));
                ("rejected", offered.version <= kept.version && self.reports(host, Duration::ZERO, until).any(has_kept))
            }
            FactKind::Undelivered(obstacle) => {
                let is_possible = match obstacle {
                    Obstacle::Down => self.stops(host).next().is_some(),
                    Obstacle::Delay => true,
                    _ => !self.context.case.schedule.is_empty(),
                };
                ("undelivered", is_possible && !self.has_write(host, at.saturating_sub(Duration::from_nanos(1))))
            }
            _ => self.check_event(fact, host, stop),
        }
    }

    /// Checks a fact that is not about the copies of one write. `stop` is the time at which the host stopped.
    fn check_event(&self, fact: &Fact, host: &str, stop: Option<Duration>) -> (&'static str, bool) {
        let Fact { at, until, .. } = *fact;
        let storage = &self.context.recording.contents.annotations.storage;
        match &fact.kind {
            FactKind::Cached { value, operation } => {
                // This variant fills its cache before it responds.
                let fills_at_once = self.context.case.system.name == "redis-stale-cache";
                let is_filler =
                    !fills_at_once || operation.is_some_and(|operation| self.is_running(operation, host, at));
                ("cached", is_filler && self.reported(fact, host, Some(value)))
            }
            FactKind::Changed { value, .. } => ("changed", self.reported(fact, host, value.as_ref())),
            FactKind::Forgot { key, before, .. } => {
                let held = |stop: Duration| {
                    self.values(host, stop.saturating_sub(Duration::from_nanos(1))).get(key.as_str()).copied()
                };
                (
                    "forgot",
                    stop.is_some_and(|stop| {
                        before.iter().all(|before| held(stop).is_some_and(|text| is_value(text, before)))
                    }),
                )
            }
            FactKind::Ignored { .. } => {
                ("ignored", self.has_message(MessageEvent::Deliver, host, at, until) && !self.serves_write(host, at))
            }
            FactKind::Agreed { value, since, is_final, .. } => {
                let holds = |at| self.values(host, at).values().any(|text| has_value(text, value));
                ("agreed", holds(*since) && holds(at) && (!is_final || holds(self.context.end)))
            }
            FactKind::StillCached => {
                ("still cached", self.values(host, at).values().any(|text| text.contains("a copy of")))
            }
            FactKind::StillDiffered => {
                let differs = |other: &String| self.values(other, at) != self.values(host, at);
                ("still differed", at == self.context.end && fact.hosts.iter().any(differs))
            }
            FactKind::Reconnected => {
                let mut events = self.context.recording.history.events.iter();
                let is_healed =
                    events.any(|event| event.f.starts_with("heal") && event.time.abs_diff(at).as_millis() <= 5);
                ("reconnected", is_healed && !self.has_write(host, at))
            }
            FactKind::Overlooked => ("overlooked", self.has_write(host, at)),
            FactKind::Conflicted { key, value, .. } => {
                let before = self.values(host, at.saturating_sub(Duration::from_nanos(1)));
                ("conflicted", before.get(key.as_str()).is_some_and(|text| is_value(text, value)))
            }
            FactKind::Unlogged => {
                let is_logged = |entry: &&LogEntry| entry.values().any(|(_, value)| Some(value.as_str()) == self.value);
                ("unlogged", !self.log(host, until).iter().any(is_logged))
            }
            FactKind::Invalidated => ("invalidated", self.reported(fact, host, None)),
            FactKind::LostUnsynced | FactKind::BrokePromise { .. } => ("lost unsynced", stop.is_some()),
            FactKind::Outranked { lower, higher, .. } => ("outranked", lower <= higher),
            FactKind::CommittedWithout { operation } => {
                let is_ok = self
                    .context
                    .operations
                    .iter()
                    .any(|own| own.index() == *operation && matches!(own.outcome(), Outcome::Ok(_)));
                ("committed without", is_ok && self.is_running(*operation, host, at))
            }
            FactKind::Decided(text) => {
                ("decided", storage.decisions.iter().any(|decision| *decision.node == *host && decision.text == *text))
            }
            FactKind::Duplicated { .. } => ("duplicated", self.has_message(MessageEvent::Deliver, host, at, until)),
            FactKind::Resent { sender, .. } => {
                let events = [MessageEvent::Send, MessageEvent::Lose];
                ("resent", sender != host && events.iter().any(|event| self.has_message(*event, host, at, until)))
            }
            FactKind::LoggedTwice { indexes, .. } => {
                let log = self.log(host, until);
                let writes =
                    indexes.map(|index| log.iter().find(|entry| entry.index == index).map(|entry| &entry.write));
                ("logged twice", writes[0].is_some() && writes[0] == writes[1])
            }
            FactKind::Uncounted { operation, .. } => ("uncounted", self.is_running(*operation, host, at)),
            other => {
                let was_sent = [MessageEvent::Send, MessageEvent::Lose]
                    .iter()
                    .any(|event| self.has_message(*event, host, at, until));
                ("dropped", matches!(other, FactKind::Dropped { .. }) && was_sent)
            }
        }
    }
}
