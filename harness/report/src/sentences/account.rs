//! Turns the facts of an account into the sentences of the `Cause` line.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_runtime::annotations::Role;
use netsplit_runtime::annotations::storage::StoredValue;

use super::formatting::{format_count, format_list, format_timestamp, strip_url_hosts, truncate_to};
use super::step::Step;
use crate::facts::account::scene::client_key;
use crate::facts::account::{Account, Fact, FactKind, Holder, Obstacle, Origin, Reading};
use crate::facts::replicas::{Durability, contains_word};

const MAX_VALUE_CHARS: usize = 60;
const MAX_ITEMS: usize = 3;

impl Account<'_> {
    /// Returns one step for each fact for which `is_wanted` returns true.
    pub(crate) fn steps(&self, is_wanted: impl Fn(&FactKind) -> bool) -> Vec<Step> {
        let to_step = |fact: &Fact| {
            let host = match &fact.kind {
                FactKind::Consulted { readings, .. } => readings.last().map_or(&fact.hosts[0], |reading| &reading.host),
                _ => &fact.hosts[0],
            };
            Step {
                is_first_of_instant: self.precedes_change(fact),
                ..Step::on_host(fact.at, host, self.sentence(fact))
            }
        };
        self.facts.iter().filter(|fact| is_wanted(&fact.kind)).map(to_step).collect()
    }

    /// Returns whether the fact is a read of a value that changed at the same instant.
    fn precedes_change(&self, fact: &Fact) -> bool {
        let FactKind::Consulted { readings, .. } = &fact.kind else { return false };
        let precedes_change = |reading: &Reading| {
            let mut copies =
                self.replicas.iter().filter(|replica| replica.name == reading.host).flat_map(|replica| &replica.copies);
            copies.any(|copy| {
                copy.key == reading.key
                    && copy.period.start == fact.at
                    && Some(&copy.value) != reading.value.as_ref()
                    && !copy.period.is_empty()
            })
        };
        readings.iter().any(precedes_change)
    }

    #[expect(clippy::too_many_lines, reason = "one sentence for each kind of fact")]
    fn sentence(&self, fact: &Fact) -> String {
        let hosts = format_hosts(&fact.hosts);
        let subject = self.subject();
        let when = describe_time(fact);
        let restarted = |family: &str| format!("{when}, {hosts} {}, and later restarted", describe_stop(family));
        match &fact.kind {
            FactKind::Acknowledged { write, operation, holders } if write == operation => {
                format!("{when}, when {hosts} acknowledged #{write}, {}.", self.describe_holders(holders))
            }
            FactKind::Acknowledged { write, operation, holders } => {
                format!("{when}, when #{operation} saw the value of #{write}, {}.", self.describe_holders(holders))
            }
            FactKind::Committed { index, term, holders } => format!(
                "{when}, when {hosts} committed entry {index} of term {term}, {} ({} of {} nodes).",
                self.describe_holders(holders),
                holders.len(),
                self.replicas.len()
            ),
            FactKind::Overlooked => format!("{hosts} still had {subject}."),
            FactKind::Unlogged => format!("{when}, {hosts} removed {subject} from the log, after having applied it."),
            FactKind::Replicated => format!("{when}, {hosts} received {subject}."),
            FactKind::Rejected { offered, kept } => {
                format!("{when}, {hosts} {}.", describe_rejection(&subject, offered, kept))
            }
            FactKind::Ignored { sender } => {
                format!("{when}, {subject} reached {hosts} from {sender}, but was not stored there.")
            }
            FactKind::Reconnected => {
                format!("{when}, the partition ended, but {subject} did not reach {hosts} in time.")
            }
            FactKind::Undelivered(Obstacle::Down) => format!("{hosts} missed {subject} while down."),
            FactKind::Undelivered(Obstacle::Partition) => format!("The partition kept {subject} from {hosts}."),
            FactKind::Undelivered(Obstacle::Loss) => format!("The network lost {subject} on its way to {hosts}."),
            FactKind::Undelivered(Obstacle::Delay) => format!("{hosts} stored {subject} only later."),
            FactKind::Stopped { family, has_restarted: false, .. } => {
                format!("{when}, {hosts} {} and stayed down.", describe_stop(family))
            }
            FactKind::Stopped { family, durability, .. } => {
                format!("{} without {subject}{}.", restarted(family), describe_loss(family, *durability))
            }
            FactKind::Replaced { by: None, origin } => {
                format!("{when}, {hosts} discarded {subject}{}.", describe_sender(origin))
            }
            FactKind::Replaced { by: Some(value), origin } => {
                let author = origin.operation.map(|index| format!("#{index}'s value ")).unwrap_or_default();
                let version = self.missed_version().unwrap_or_default();
                let value = &self.abridge(value);
                format!(
                    "{when}, {hosts} replaced {subject}{version} with {author}{}{}.",
                    quote(value),
                    describe_sender(origin)
                )
            }
            FactKind::Elected { role, lacks_write } => {
                let lack = if *lacks_write { format!(" without {subject}") } else { String::new() };
                format!("{when}, {hosts} became {}{lack}.", describe_role(role))
            }
            FactKind::Cached { value, operation: Some(index) } => {
                format!("{when}, #{index} put {} into the cache of {hosts}.", quote(value))
            }
            FactKind::Cached { value, operation: None } => format!("{when}, {hosts} cached {}.", quote(value)),
            FactKind::Consulted { operation, readings } => self.describe_consultation(fact, *operation, readings),
            FactKind::Invalidated => format!("{when}, {hosts} invalidated the key in its cache, too early to help."),
            FactKind::BrokePromise { family, label, item } => {
                format!("{} without its {}.", restarted(family), format!("{label} {item}").trim_end())
            }
            FactKind::Changed { key, value, origin } => self.describe_change(fact, key, value.as_ref(), origin),
            FactKind::Forgot { family, key, before, after, durability } => {
                let outcome = describe_difference(before.as_ref(), after.as_ref()) + &self.key_suffix(key);
                format!("{} {outcome}{}.", restarted(family), describe_loss(family, *durability))
            }
            FactKind::LostUnsynced => format!("{when}, {hosts} lost power before the latest disk writes were synced."),
            FactKind::Outranked { operation, lower, higher } => {
                format!(
                    "{hosts} therefore gave #{operation} a version ({lower}) that does not beat that of {subject} ({higher})."
                )
            }
            FactKind::CommittedWithout { operation } => {
                format!("{when}, {hosts} committed #{operation}, which had not seen {subject}.")
            }
            FactKind::Conflicted { operations: [first, second], key, value } => {
                format!(
                    "#{first} and #{second} both read {}{} before either had replaced it.",
                    quote(value),
                    self.key_suffix(key)
                )
            }
            FactKind::Agreed { value, since, is_final, claim } => {
                let agreement = self.describe_agreement(fact, value, *since, *is_final);
                agreement + &claim.map(|index| format!(" Claim #{index} kept the alias.")).unwrap_or_default()
            }
            FactKind::StillCached => {
                format!(
                    "The run does not show when that entry expired, because {hosts} reported no later change of it."
                )
            }
            FactKind::StillDiffered => {
                format!("{hosts} still disagreed when the run ended at {}.", format_timestamp(fact.at))
            }
            FactKind::Decided(text) => format!("{when}, {hosts} {text}."),
            FactKind::Duplicated { sender, operation } => {
                format!(
                    "{when}, {hosts} received a second copy of the request that {sender} had forwarded for #{operation}."
                )
            }
            FactKind::Resent { sender, operation } => {
                format!("{when}, {sender} had no response from {hosts}, and sent its request for #{operation} again.")
            }
            FactKind::LoggedTwice { operation, indexes: [first, second] } => {
                format!("{when}, {hosts} had #{operation} in the log twice, as entries {first} and {second}.")
            }
            FactKind::Uncounted { operation, logs } => {
                let log_sentence = match logs.as_slice() {
                    [] => String::new(),
                    _ => format!(" Only {} had it in the log.", format_hosts(logs)),
                };
                format!("{when}, {hosts} acknowledged #{operation}, but no host had counted it.{log_sentence}")
            }
            FactKind::Dropped { sender, value, resent_at } => {
                let retry = resent_at
                    .map(|at| format!(", and it was sent again at {}", format_timestamp(at)))
                    .unwrap_or_default();
                format!("{when}, the message from {sender} to {hosts} with \"{}\" was lost{retry}.", shorten(value))
            }
        }
    }

    /// Returns the name of the missed write or log entry.
    fn subject(&self) -> String {
        self.missed_write.map_or_else(|| "the entry".to_owned(), |index| format!("#{index}"))
    }

    /// Says on which value the replicas agreed after an allowed anomaly.
    fn describe_agreement(&self, fact: &Fact, value: &StoredValue, since: Duration, is_final: bool) -> String {
        let time = format_timestamp(since);
        let hosts = format_hosts(&fact.hosts);
        let text = quote_text(&self.abridge(value));
        let mut sentences = vec![match (fact.hosts.len(), is_final) {
            (1, _) => format!("By {time}, no cache differed from {hosts}, which held {text}."),
            (_, true) => format!("From {time} until the run ended, {hosts} agreed on {text}."),
            (_, false) => format!("By {time}, {hosts} agreed on {text}."),
        }];

        if let Some(missed) = self.missed_value.as_ref().filter(|missed| value.siblings.contains(missed)) {
            let missed = quote_text(&StoredValue::new(missed));
            sentences.push(format!("{missed} remained only as a sibling, which a redirect ignores."));
        }
        sentences.join(" ")
    }

    /// Returns the version of the missed write in parentheses, with a leading space.
    fn missed_version(&self) -> Option<String> {
        let mut copies = self.replicas.iter().flat_map(|replica| &replica.copies);
        let copy = copies.find(|copy| Some(&copy.value.text) == self.missed_value.as_ref())?;
        Some(format!(" ({})", copy.value.version.as_ref()?))
    }

    /// Reduces a long list to whether it has the missed element.
    pub(crate) fn abridge(&self, value: &StoredValue) -> StoredValue {
        let item_count = value.text.split(", ").count();
        let mut value = value.clone();
        if let Some(missed) = self.missed_value.as_ref().filter(|_| item_count > MAX_ITEMS) {
            let relation = if contains_word(&value.text, missed) { "with" } else { "without" };
            value.text = format!("{item_count} items, {relation} {missed}");
        }
        value
    }

    /// Names a key, unless the account has only one.
    fn key_suffix(&self, key: &str) -> String {
        // A bare token would not say what it is.
        if let Some(lock) = key.strip_prefix("lock:") {
            return format!(" as the token of lock \"{}\"", shorten(lock));
        }
        if self.names_keys { format!(" for \"{}\"", shorten(client_key(key))) } else { String::new() }
    }

    fn describe_holders(&self, holders: &[Holder]) -> String {
        let mut hosts_by_place: BTreeMap<Durability, Vec<&str>> = BTreeMap::new();
        for holder in holders {
            hosts_by_place.entry(holder.durability).or_default().push(&holder.host);
        }
        let clauses = hosts_by_place.iter().map(|(durability, hosts)| {
            let place = match durability {
                Durability::Synced => ", on disk",
                Durability::Unsynced => ", not yet on disk",
                Durability::Memory => ", in memory",
                Durability::Unknown => "",
            };
            format!("{} had it{place}", format_list(hosts))
        });
        let are_all_known = self.replicas.iter().all(|replica| replica.is_reporting);
        match clauses.collect::<Vec<String>>().as_slice() {
            [] if are_all_known => "no running replica had it".to_owned(),
            [] => "no host had reported it".to_owned(),
            [clause] if are_all_known && holders.len() < self.replicas.len() => format!("only {clause}"),
            clauses => clauses.join(", and "),
        }
    }

    fn describe_consultation(&self, fact: &Fact, operation: u64, readings: &[Reading]) -> String {
        let end = format_timestamp(fact.at);
        match readings.iter().map(|reading| reading.at).min() {
            None => {
                format!("At {end}, the stand-ins alone formed the quorum of #{operation}, so it consulted no replica.")
            }
            Some(start) if start < fact.at => {
                format!(
                    "Between {} and {end}, #{operation} consulted {}.",
                    format_timestamp(start),
                    self.describe_readings(readings)
                )
            }
            Some(_) => format!("At {end}, #{operation} consulted {}.", self.describe_readings(readings)),
        }
    }

    fn describe_readings(&self, readings: &[Reading]) -> String {
        let mut states: Vec<(&str, Vec<String>)> = Vec::new();
        for reading in readings {
            match states.iter_mut().find(|(host, _)| *host == reading.host) {
                Some((_, values)) => values.push(self.describe_reading(reading)),
                None => states.push((&reading.host, vec![self.describe_reading(reading)])),
            }
        }
        let mut groups: Vec<(Vec<&str>, Vec<String>)> = Vec::new();
        for (host, values) in states {
            match groups.iter_mut().find(|(_, other_values)| *other_values == values) {
                Some((hosts, _)) => hosts.push(host),
                None => groups.push((vec![host], values)),
            }
        }

        if let ([reading], [(_, values)]) = (readings, groups.as_slice()) {
            let only = if self.names_keys { "" } else { "only " };
            return format!("{only}{}, which held {}", self.describe_source(reading), values[0]);
        }
        let clauses =
            groups.iter().map(|(hosts, values)| format!("{}, which held {}", format_list(hosts), format_list(values)));
        clauses.collect::<Vec<String>>().join(", and ")
    }

    fn describe_source(&self, reading: &Reading) -> String {
        let host = &reading.host;
        let replica = self.replicas.iter().find(|replica| replica.name == *host);
        let has_successor = |role: &Role| {
            let mut roles = self.replicas.iter().filter_map(|other| other.role_at(reading.at));
            roles.any(|other| other.is_leader && other.term > role.term)
        };
        match replica.and_then(|replica| replica.role_at(reading.at)) {
            _ if reading.value.as_ref().is_some_and(|value| value.is_cached) => format!("the cache of {host}"),
            Some(role) if *role == Role::starting() => format!("{host} (still loading its data)"),
            Some(role) if role.is_leader && has_successor(role) => {
                format!("{host} (the former {})", shorten(&role.name))
            }
            Some(role) if *role != Role::running() => format!("{host} ({})", shorten(&role.name)),
            _ => host.clone(),
        }
    }

    fn describe_reading(&self, reading: &Reading) -> String {
        let is_reporting = self.replicas.iter().any(|replica| replica.name == reading.host && replica.is_reporting);
        let absence = match (is_reporting, self.is_about_counts) {
            (true, true) => "a count of 0",
            (true, false) => "no value",
            (false, _) => "nothing that it reported",
        };
        let value = reading
            .value
            .as_ref()
            .map_or(absence.to_owned(), |value| quote(&self.abridge(value)) + &describe_siblings(value))
            + &self.key_suffix(&reading.key);
        let mut entries =
            self.replicas.iter().filter(|replica| replica.name == reading.host).flat_map(|replica| &replica.log);
        let was_replaced = self.facts.iter().any(|fact| matches!(fact.kind, FactKind::Replaced { .. }));
        if !was_replaced && entries.any(|(period, _)| period.contains(&reading.at)) {
            return format!("{value}: it had {} in its log, but had not applied it", self.subject());
        }
        value
    }

    fn describe_change(&self, fact: &Fact, key: &str, value: Option<&StoredValue>, origin: &Origin) -> String {
        let (host, followers) = fact.hosts.split_first().expect("a fact has a host");
        let replica = self.replicas.iter().filter(|replica| replica.name == *host);
        let copies = replica.flat_map(|replica| &replica.copies).filter(|copy| copy.key == key);
        let earlier_copies = copies.take_while(|copy| copy.period.start != fact.at || Some(&copy.value) != value);
        let previous = earlier_copies.filter(|copy| copy.period.end == fact.at).last();
        let action = match (value, previous) {
            (Some(value), Some(previous)) if value.visits > 0 => {
                format!("went from {} to {}", quote(&previous.value), quote(value))
            }
            (Some(value), _) => format!("stored {}{}", quote(value), describe_siblings(value)),
            (None, Some(previous)) => format!("removed {}", quote(&previous.value)),
            (None, None) => "removed the value".to_owned(),
        };
        let followers = match followers {
            [] => String::new(),
            _ => format!(", and {} did so by {}", format_hosts(followers), format_timestamp(fact.until)),
        };
        let mut earlier_facts = self.facts.iter().take_while(|other| !std::ptr::eq(*other, fact));
        let is_same_step = |other: &Fact| match &other.kind {
            FactKind::Changed { key: other_key, origin: earlier, .. } => {
                other.hosts[0] == *host && other_key == key && earlier.operation == origin.operation
            }
            _ => false,
        };
        let operation = match origin.operation {
            Some(index) if origin.is_belated => format!("for #{index}, which had already completed, "),
            Some(index) if earlier_facts.any(is_same_step) => format!("again during #{index}, "),
            Some(index) => format!("during #{index}, "),
            None => String::new(),
        };
        let sender = describe_sender(origin);
        format!(
            "At {}, {operation}{host} {action}{}{sender}{followers}.",
            format_timestamp(fact.at),
            self.key_suffix(key)
        )
    }
}

fn describe_time(fact: &Fact) -> String {
    let start = format_timestamp(fact.at);
    if fact.at == fact.until {
        format!("At {start}")
    } else {
        format!("Between {start} and {}", format_timestamp(fact.until))
    }
}

fn format_hosts(hosts: &[String]) -> String {
    let mut hosts = hosts.to_vec();
    hosts.sort();
    format_list(&hosts)
}

fn describe_rejection(subject: &str, offered: &StoredValue, kept: &StoredValue) -> String {
    let reason = match (&offered.version, offered.version.cmp(&kept.version)) {
        (Some(version), Ordering::Less) => format!(", because {subject} had a lower version ({version})"),
        (Some(_), Ordering::Equal) => format!(", because {subject} had the same version"),
        _ => String::new(),
    };
    format!("received {subject} but kept {}{reason}", quote(kept))
}

fn describe_difference(before: Option<&StoredValue>, after: Option<&StoredValue>) -> String {
    let before = before.map_or("no value".to_owned(), quote);
    after.map_or(format!("without {before}"), |after| format!("with {} instead of {before}", quote(after)))
}

fn describe_sender(origin: &Origin) -> String {
    match (&origin.sender, origin.delayed_since) {
        (Some(sender), Some(at)) => {
            format!(" after a late message that {sender} had sent at {}", format_timestamp(at))
        }
        (Some(sender), None) => format!(" after a message from {sender}"),
        (None, _) => String::new(),
    }
}

pub(crate) fn describe_stop(family: &str) -> &'static str {
    match family {
        "power-loss" => "lost power",
        "amnesia" => "lost all files",
        _ => "crashed",
    }
}

/// Says where a value was when a fault destroyed it.
fn describe_loss(family: &str, durability: Durability) -> &'static str {
    match durability {
        _ if family == "amnesia" => "",
        Durability::Synced => ", although it had been synced to disk",
        Durability::Unsynced => ", which had never been synced",
        Durability::Memory => ", which had been only in memory",
        Durability::Unknown => "",
    }
}

pub(crate) fn describe_role(role: &Role) -> String {
    let term = role.term.map(|(label, number)| format!(" ({label} {number})")).unwrap_or_default();
    format!("{}{term}", shorten(&role.name))
}

pub(crate) fn shorten(text: &str) -> String {
    truncate_to(&strip_url_hosts(text), MAX_VALUE_CHARS)
}

/// Formats a value with its version.
fn quote(value: &StoredValue) -> String {
    quote_text(value) + &value.version.as_ref().map(|version| format!(" ({version})")).unwrap_or_default()
}

/// Formats a value without its version. A node's own description, such as `2 visits`, gets no quotes.
fn quote_text(value: &StoredValue) -> String {
    let text = describe_value(value);
    if text.contains([' ', '[']) { text } else { format!("\"{text}\"") }
}

/// Returns a phrase with a leading comma about the concurrent values that a replica also keeps.
fn describe_siblings(value: &StoredValue) -> String {
    let siblings: Vec<String> = value.siblings.iter().map(|sibling| quote_text(&StoredValue::new(sibling))).collect();
    match siblings.len() {
        0 => String::new(),
        1 => format!(", with {} as a sibling", siblings[0]),
        _ => format!(", with {} as siblings", format_list(&siblings)),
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
