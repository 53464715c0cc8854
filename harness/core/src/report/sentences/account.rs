//! Turns each event of an account into one sentence of the `Cause` line.

use netsplit_runtime::annotations::storage::StoredValue;
use netsplit_runtime::annotations::{Role, TransactionStep};

use super::formatting::{format_count, format_list, format_timestamp, strip_url_hosts, truncate_to};
use super::step::Step;
use crate::report::facts::account::lineage::{CausedMessage, MessageKind};
use crate::report::facts::account::operations::only_observes;
use crate::report::facts::account::scene::client_key;
use crate::report::facts::account::{Account, Entry, Fact, FactKind, HostState};
use crate::report::facts::context::ReportContext;
use crate::report::facts::message_trace::is_late;
use crate::report::facts::replicas::{Durability, items};

const MAX_VALUE_CHARS: usize = 60;
const MAX_ITEMS: usize = 3;

impl Account<'_> {
    /// Returns one step for each fact.
    pub(crate) fn steps(&self, context: &ReportContext<'_>) -> Vec<Step> {
        let to_step = |fact: &Fact| {
            let mark = if fact.is_deciding { " (the deciding event)" } else { "" };
            let text = format!("{}, {}{mark}.", describe_time(fact), self.clause(context, fact));
            Step { is_deciding: fact.is_deciding, ..Step::on_host(fact.at, &fact.hosts[0], text) }
        };
        self.facts.iter().map(to_step).collect()
    }

    pub(super) fn clause(&self, context: &ReportContext<'_>, fact: &Fact) -> String {
        let hosts = format_hosts(&fact.hosts);
        let peers = format_hosts(&fact.peers);
        let operation = format!("#{}", fact.operation.unwrap_or_default());
        let purpose = fact.operation.map_or_default(|index| format!(" for #{index}"));
        let trigger = fact.trigger.map(|position| &self.lineage[position]);
        let states = self.describe_states(fact);

        match &fact.kind {
            FactKind::Read if trigger.is_some_and(|request| request.is_duplicate) => {
                format!("a duplicate of the request for {operation} found {}", self.describe_findings(fact))
            }
            FactKind::Read => format!("{operation} found {}", self.describe_findings(fact)),
            FactKind::Responded => {
                let own = context.operation(fact.operation);
                let verb = if own.is_some_and(only_observes) { "responded to" } else { "acknowledged" };
                format!("{hosts} {verb} {} {operation}{states}", own.map_or_default(|own| shorten(own.f())))
            }
            FactKind::Changed { key, value } => {
                let change = self.describe_change(key, value.as_ref());
                let origin = trigger.map_or_default(|message| self.describe_origin(context, message));
                format!("{} {change}{purpose}{origin}{}", fact.hosts[0], describe_followers(fact))
            }
            FactKind::Rejected { offered, kept } => {
                format!("{hosts} received {} but kept {}", quote(offered), quote(kept))
            }
            FactKind::Logged(entry) => format!("{hosts} appended {} to the log", describe_entry(entry)),
            FactKind::Unlogged(entry) => format!("{hosts} removed {} from the log", describe_entry(entry)),
            FactKind::Committed(index) => format!("{hosts} committed entry {index}{states}"),
            FactKind::Elected(role) => format!("{hosts} became {}{states}", describe_role(role)),
            FactKind::Transaction(step) => format!("{hosts} {} {operation}", describe_transaction_step(*step)),
            FactKind::StoodIn => format!("{hosts} stood in for {peers} in the quorum of {operation}"),
            FactKind::Decided(text) => format!("{hosts} {text}"),
            FactKind::Stopped(family) => format!("{hosts} {}{states}", describe_stop(family)),
            FactKind::Restarted => format!("{hosts} restarted{states}"),
            FactKind::Blocked(family) => {
                let message = trigger.map_or_default(|message| self.name_message(message));
                let fate = match *family {
                    "partition" => "was stopped by the partition",
                    "loss" if trigger.is_some_and(|message| message.arrival_time().is_some()) => {
                        "arrived late, after a retransmission"
                    }
                    "loss" => "was lost",
                    "connection" => "found no connection",
                    _ => "reached no running process",
                };
                format!("the {message}{purpose} from {hosts} to {peers} {fate}")
            }
            FactKind::Settled => self.describe_holders(fact),
        }
    }

    /// Returns a name such as `store request` or `gossip`.
    pub(crate) fn name_message(&self, message: &CausedMessage<'_>) -> String {
        let (name, noun) = match self.lineage.kind(message) {
            MessageKind::ConnectionAttempt => (None, "connection attempt"),
            MessageKind::Request(name) => (name, "request"),
            MessageKind::Reply(name) => (name, "reply"),
            MessageKind::Gossip => (None, "gossip"),
        };
        name.map_or(noun.to_owned(), |name| format!("{} {noun}", shorten(&name)))
    }

    /// Names the peer's message that caused a change, with a leading comma.
    pub(super) fn describe_origin(&self, context: &ReportContext<'_>, message: &CausedMessage<'_>) -> String {
        if message.involves_clients() {
            return String::new();
        }

        let copy = if message.is_duplicate { "a duplicate of " } else { "" };
        let name = format!(", after {copy}the {}", self.name_message(message));
        if is_late(context, message) {
            format!("{name} that {} had sent at {}", message.sender, format_timestamp(message.sent_at))
        } else {
            format!("{name} from {}", message.sender)
        }
    }

    fn describe_change(&self, key: &str, value: Option<&StoredValue>) -> String {
        let action = match value {
            Some(value) if value.is_cached => format!("cached {}", quote_text(value)),
            Some(value) => format!("stored {}{}", quote(&self.abridge(value)), describe_siblings(value)),
            None => "removed the value".to_owned(),
        };
        action + &self.key_suffix(key)
    }

    /// Returns the end of a sentence that says what the hosts held.
    fn describe_states(&self, fact: &Fact) -> String {
        let is_cluster_wide = matches!(fact.kind, FactKind::Responded | FactKind::Committed(_));
        let are_all_known = self.is_known(fact.at);
        let is_empty_everywhere = !self.copies().any(|copy| copy.period.contains(&fact.at));
        let is_single_key = !self.names_keys && (self.is_about_counts || self.missed_value.is_some());

        match self.group_states(fact).as_slice() {
            [] if is_cluster_wide && are_all_known && is_empty_everywhere && is_single_key => {
                format!(", while every host held {}", self.absence())
            }
            [] => String::new(),
            [(_, state)] if !is_cluster_wide => format!(", holding {state}"),
            [(hosts, _)] if are_all_known && hosts.len() < self.replicas.len() => {
                format!(", while only {}", self.describe_holders(fact))
            }
            _ => format!(", while {}", self.describe_holders(fact)),
        }
    }

    fn describe_holders(&self, fact: &Fact) -> String {
        let groups = self.group_states(fact).into_iter();
        groups.map(|(hosts, state)| format!("{} held {state}", format_hosts(&hosts))).collect::<Vec<_>>().join(", and ")
    }

    fn describe_findings(&self, fact: &Fact) -> String {
        let with_role = |host: &String| {
            let role =
                self.replicas.iter().find(|replica| replica.name == *host).and_then(|replica| replica.role_at(fact.at));
            let role = role.filter(|role| **role != Role::running());
            role.map_or(host.clone(), |role| format!("{host}, as {}", describe_role(role)))
        };
        let clauses = self.group_states(fact).into_iter().map(|(hosts, state)| match hosts.as_slice() {
            [host] => format!("{state} at {}", with_role(host)),
            _ => format!("{state} at {}", format_hosts(&hosts)),
        });
        clauses.collect::<Vec<_>>().join(", and ")
    }

    /// Returns each distinct state in words, with the hosts that had it.
    fn group_states(&self, fact: &Fact) -> Vec<(Vec<String>, String)> {
        // The disk matters only if a host stops.
        let has_restart = self.facts.iter().any(|other| other.kind == FactKind::Restarted && fact.at < other.at);
        let shows_disk = has_restart && fact.kind != FactKind::Read;

        let mut groups: Vec<(Vec<String>, String)> = Vec::new();
        for states in fact.states.chunk_by(|a, b| a.host == b.host) {
            let text = self.describe_host(fact, states, shows_disk);
            match groups.iter_mut().find(|(_, other)| *other == text) {
                Some((hosts, _)) => hosts.push(states[0].host.clone()),
                None => groups.push((vec![states[0].host.clone()], text)),
            }
        }
        groups
    }

    /// Describes the values and the unapplied log entries of one host.
    fn describe_host(&self, fact: &Fact, states: &[HostState], shows_disk: bool) -> String {
        let place = |durability| match durability {
            Durability::Synced if shows_disk => " on disk",
            Durability::Unsynced if shows_disk => " (not synced)",
            Durability::Memory if shows_disk => " in memory",
            _ => "",
        };

        let mut parts = Vec::new();
        for state in states {
            let Some(key) = &state.key else { continue };
            let value = match &state.value {
                Some(value) if value.is_cached => format!("a cached {}", quote_text(value)),
                Some(value) => quote(&self.abridge(value)) + &describe_siblings(value) + place(state.durability),
                None if fact.kind == FactKind::Responded && !state.entries.is_empty() => continue,
                None => self.absence().to_owned(),
            };
            parts.push(value + &self.key_suffix(key));
        }
        let entries: Vec<String> =
            states[0].entries.iter().map(|(entry, durability)| describe_entry(entry) + place(*durability)).collect();
        match (parts.is_empty(), entries.is_empty()) {
            (true, true) => "no such entry".to_owned(),
            (true, false) => format_list(&entries) + " in the log",
            (false, true) => format_list(&parts),
            (false, false) => format!("{} with {} in the log", format_list(&parts), format_list(&entries)),
        }
    }

    fn absence(&self) -> &'static str {
        if self.is_about_counts { "a count of 0" } else { "no value" }
    }

    /// Reduces a long list to whether it has the missed element, and removes a version that decides nothing.
    pub(crate) fn abridge(&self, value: &StoredValue) -> StoredValue {
        let item_count = items(value).count();
        let mut abridged = value.clone();
        if let Some(missed) = self.missed_value.as_ref().filter(|_| item_count > MAX_ITEMS) {
            let relation = if items(value).any(|item| item == missed) { "with" } else { "without" };
            abridged.text = format!("{item_count} items, {relation} {missed}");
        }
        abridged.version.take_if(|_| !self.has_conflict());
        abridged
    }

    /// Names a key, unless the account has only one.
    fn key_suffix(&self, key: &str) -> String {
        // A bare token would not say what it is.
        if let Some(lock) = key.strip_prefix("lock:") {
            return format!(" as the token of lock \"{}\"", shorten(lock));
        }
        if self.names_keys { format!(" under \"{}\"", shorten(client_key(key))) } else { String::new() }
    }
}

fn describe_time(fact: &Fact) -> String {
    let start = format_timestamp(fact.at);
    match fact.kind {
        FactKind::Settled => format!("From {start} until the run ended"),
        FactKind::Changed { .. } => format!("At {start}"),
        _ if fact.at == fact.until => format!("At {start}"),
        _ => format!("Between {start} and {}", format_timestamp(fact.until)),
    }
}

fn describe_followers(fact: &Fact) -> String {
    match &fact.hosts[1..] {
        [] => String::new(),
        followers if fact.until == fact.at => format!(", and {} followed", format_hosts(followers)),
        followers => format!(", and {} followed by {}", format_hosts(followers), format_timestamp(fact.until)),
    }
}

fn describe_entry(Entry { index, term, operation }: &Entry) -> String {
    operation.map_or(format!("entry {index} of term {term}"), |operation| format!("entry {index} (#{operation})"))
}

pub(crate) fn describe_transaction_step(step: TransactionStep) -> &'static str {
    match step {
        TransactionStep::Prepared => "prepared",
        TransactionStep::DecidedToCommit => "decided to commit",
        TransactionStep::Applied => "applied",
        TransactionStep::Aborted => "aborted",
    }
}

pub(super) fn format_hosts(hosts: &[String]) -> String {
    let mut hosts = hosts.to_vec();
    hosts.sort();
    hosts.dedup();
    format_list(&hosts)
}

pub(crate) fn describe_stop(family: &str) -> &'static str {
    match family {
        "power-loss" => "lost power",
        "pause" => "paused",
        "amnesia" => "lost all files",
        "replace" => "was replaced",
        "restore" => "was restored from a backup",
        "resize" => "made way for an empty host",
        "stop" => "exited for a deploy",
        _ => "crashed",
    }
}

pub(crate) fn describe_role(role: &Role) -> String {
    let term = role.term.map_or_default(|(label, number)| format!(" ({label} {number})"));
    format!("{}{term}", shorten(&role.name))
}

pub(crate) fn shorten(text: &str) -> String {
    truncate_to(&strip_url_hosts(text), MAX_VALUE_CHARS)
}

/// Formats a value with its version.
pub(super) fn quote(value: &StoredValue) -> String {
    quote_text(value) + &value.version.as_ref().map_or_default(|version| format!(" ({version})"))
}

/// Formats a value without its version. A node's own description, such as `2 visits`, gets no quotes.
pub(super) fn quote_text(value: &StoredValue) -> String {
    let text = describe_value(value);
    if text.contains([' ', '[']) { text } else { format!("\"{text}\"") }
}

/// Returns a phrase with a leading space about the concurrent values that a replica also keeps.
fn describe_siblings(value: &StoredValue) -> String {
    let siblings: Vec<String> = value.siblings.iter().map(|sibling| quote_text(&StoredValue::new(sibling))).collect();
    match siblings.len() {
        0 => String::new(),
        1 => format!(" with the sibling {}", siblings[0]),
        _ => format!(" with the siblings {}", format_list(&siblings)),
    }
}

/// Returns a value without its version, or a count in words.
pub(crate) fn describe_value(value: &StoredValue) -> String {
    let shares: Vec<String> = value.visits_by_node.iter().map(|(node, share)| format!("{share} at {node}")).collect();
    match value.visits {
        0 => shorten(&value.text),
        count if !value.text.is_empty() => format!("a count of {count}"),
        count if shares.is_empty() => format_count(count, "visit"),
        count => shorten(&format!("{} ({})", format_count(count, "visit"), shares.join(", "))),
    }
}
