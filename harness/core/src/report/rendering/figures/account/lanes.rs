//! Builds the lane of each replica: a track of labeled bars for its role, its log and each of its keys.

use std::collections::BTreeSet;
use std::ops::{Range, RangeInclusive};
use std::time::Duration;

use netsplit_runtime::annotations::storage::Version;
use netsplit_runtime::causes::Parents;

use crate::report::facts::account::scene::client_key;
use crate::report::facts::account::{Account, FactKind};
use crate::report::facts::context::ReportContext;
use crate::report::facts::replicas::{Replica, ValueCopy, overlaps};
use crate::report::facts::transactions;
use crate::report::sentences::account::{
    describe_role, describe_stop, describe_transaction_step, describe_value, shorten,
};
use crate::report::sentences::value_names::ValueNames;

/// A larger cluster shows only the replicas that the account mentions.
const MAX_REPLICAS: usize = 6;
/// In a longer track, the changes that no fact mentions are merged.
const MAX_BARS_IN_TRACK: usize = 3;

/// The bars of one host. The bars of a track do not overlap.
pub(super) struct Lane {
    pub(super) name: String,
    pub(super) tracks: Vec<Vec<Bar>>,
    /// The periods in which the host was down, each with the name of its fault.
    pub(super) outages: Vec<(Range<Duration>, &'static str)>,
}

#[derive(Clone)]
pub(super) struct Bar {
    pub(super) period: Range<Duration>,
    pub(super) label: String,
    /// The version of the value.
    pub(super) version: Option<Version>,
    pub(super) kind: BarKind,
    /// The parents of the change that started the bar.
    pub(super) parents: Parents,
    /// The end of the bar's first part, in which a value was not on disk.
    pub(super) volatile_until: Option<Duration>,
}

#[derive(Clone, PartialEq, Eq)]
pub(super) enum BarKind {
    /// A term as the leader, or a stage of a transaction.
    Role,
    /// A value or a log entry. Bars with the same text have the same color.
    Value(String),
    /// The absence of a value after its removal.
    Removal,
    /// Several changes that the account does not mention.
    Summary,
}

impl Bar {
    fn new(period: Range<Duration>, label: String, kind: BarKind, parents: Parents) -> Bar {
        Bar { period, label, version: None, kind, parents, volatile_until: None }
    }

    pub(super) fn label_and_version(&self) -> (String, Option<Version>) {
        (self.label.clone(), self.version.clone())
    }
}

/// Returns the lanes, with the bars that overlap `window`.
pub(super) fn build(
    context: &ReportContext<'_>,
    account: &Account<'_>,
    names: &ValueNames,
    window: &RangeInclusive<Duration>,
) -> Vec<Lane> {
    let to_lane = |replica: &Replica<'_>| {
        let mut tracks =
            vec![role_track(replica), transaction_track(context, account, replica), log_track(names, replica)];
        for key in replica.copies.iter().map(|copy| copy.key).collect::<BTreeSet<_>>() {
            tracks.push(value_track(account, names, replica, key));
        }

        for track in &mut tracks {
            track.retain(|bar| overlaps(&bar.period, window) && !bar.period.is_empty());
            track.retain(|bar| bar.kind != BarKind::Removal || window.contains(&bar.period.start));
            for bar in track.iter_mut() {
                hide_brief_volatility(account, bar);
            }
            abridge(account, &replica.name, track);
        }
        tracks.retain(|track| !track.is_empty());

        let outages = replica.outages.iter().filter(|outage| overlaps(&outage.period, window));
        let outages = outages.map(|outage| (outage.period.clone(), describe_stop(outage.family))).collect();
        Lane { name: replica.name.clone(), tracks, outages }
    };
    shown_replicas(context, account).into_iter().map(to_lane).collect()
}

fn shown_replicas<'a, 'r>(context: &ReportContext<'_>, account: &'a Account<'r>) -> Vec<&'a Replica<'r>> {
    let mut mentioned: BTreeSet<&str> =
        account.messages.iter().flat_map(|message| [message.sender, message.receiver]).collect();
    let events = account.facts.iter().filter(|fact| fact.kind != FactKind::Settled);
    mentioned.extend(events.flat_map(|fact| &fact.hosts).map(String::as_str));
    mentioned.extend(context.operations_at(&account.operations).filter_map(|operation| operation.invocation().node));

    let needs_lane = |replica: &&Replica<'_>| {
        let has_state = !replica.copies.is_empty() || !replica.log.is_empty() || account.facts.is_empty();
        let may_matter = has_state && account.replicas.len() <= MAX_REPLICAS;
        mentioned.contains(replica.name.as_str())
            || account.miss.as_ref().map_or(may_matter, |miss| miss.involves(&replica.name))
    };
    account.replicas.iter().filter(needs_lane).collect()
}

/// Every value is briefly not on disk. That matters only if something happened in the meantime.
fn hide_brief_volatility(account: &Account<'_>, bar: &mut Bar) {
    let Some(end) = bar.volatile_until.filter(|end| *end < bar.period.end) else { return };
    let mut facts = account.facts.iter().filter(|fact| (bar.period.start..end).contains(&fact.at));
    if !facts.any(|fact| matches!(fact.kind, FactKind::Responded | FactKind::Committed(_))) {
        bar.volatile_until = None;
    }
}

/// Merges the neighboring bars of a long track, unless a fact mentions their start, their end or their value.
fn abridge(account: &Account<'_>, host: &str, track: &mut Vec<Bar>) {
    if track.len() <= MAX_BARS_IN_TRACK {
        return;
    }

    let is_mentioned = |bar: &Bar| {
        let mut facts = account.facts.iter().filter(|fact| fact.hosts.iter().any(|other| other == host));
        let mut readings = account.readings().filter(|reading| reading.host == host);
        let is_missed = matches!(&bar.kind, BarKind::Value(text) if account.missed_value.as_ref() == Some(text));
        is_missed
            || facts.any(|fact| bar.period.start <= fact.until && fact.at <= bar.period.end)
            || readings.any(|reading| bar.period.contains(&reading.at))
    };
    let mut merged_bars = Vec::new();
    for series in track.chunk_by(|a, b| !is_mentioned(a) && !is_mentioned(b) && a.period.end == b.period.start) {
        match series {
            [first, .., last] => {
                let label = format!("{} changes", series.len());
                merged_bars.push(Bar::new(
                    first.period.start..last.period.end,
                    label,
                    BarKind::Summary,
                    Parents::default(),
                ));
            }
            _ => merged_bars.extend_from_slice(series),
        }
    }
    *track = merged_bars;
}

fn role_track(replica: &Replica<'_>) -> Vec<Bar> {
    let terms = replica.roles.iter().zip(&replica.role_parents).filter(|((_, role), _)| role.is_leader);
    terms
        .map(|((period, role), parents)| Bar::new(period.clone(), describe_role(role), BarKind::Role, *parents))
        .collect()
}

/// Shows the latest step that a replica took in the transactions of the account.
fn transaction_track(context: &ReportContext<'_>, account: &Account<'_>, replica: &Replica<'_>) -> Vec<Bar> {
    let mut bars: Vec<Bar> = Vec::new();
    for step in transactions::steps(context) {
        if step.node != replica.name || !account.operations.contains(&step.operation) {
            continue;
        }

        if let Some(previous) = bars.last_mut() {
            previous.period.end = previous.period.end.min(step.at);
        }
        let label = format!("{} #{}", describe_transaction_step(step.kind), step.operation);
        bars.push(Bar::new(replica.until_stop(step.at), label, BarKind::Role, step.parents));
    }
    bars
}

fn log_track(names: &ValueNames, replica: &Replica<'_>) -> Vec<Bar> {
    let bars = replica.log.iter().map(|(period, entry)| {
        let (label, text) = match entry.values().next() {
            Some((_, value)) => (format!("log: {}", name_of(names, value)), value.clone()),
            None => (format!("entry {}, term {}", entry.index, entry.term), entry.term.to_string()),
        };
        let volatile_until = replica.sync_time(entry.place);
        Bar { volatile_until, ..Bar::new(period.clone(), label, BarKind::Value(text), entry.parents) }
    });
    bars.collect()
}

fn value_track(account: &Account<'_>, names: &ValueNames, replica: &Replica<'_>, key: &str) -> Vec<Bar> {
    let copies: Vec<&ValueCopy<'_>> = replica.copies.iter().filter(|copy| copy.key == key).collect();
    let prefix = if account.names_keys { format!("{}: ", shorten(client_key(key))) } else { String::new() };

    let mut bars = Vec::new();
    for (position, copy) in copies.iter().enumerate() {
        let label = prefix.clone() + &value_label(account, names, copy);
        let kind =
            BarKind::Value(if copy.value.visits > 0 { describe_value(&copy.value) } else { copy.value.text.clone() });
        let volatile_until = replica.sync_time(copy.place);
        let version = account.abridge(&copy.value).version;
        bars.push(Bar { version, volatile_until, ..Bar::new(copy.period.clone(), label, kind, copy.stored_by) });

        let next_start = copies.get(position + 1).map_or(Duration::MAX, |next| next.period.start);
        if replica.outage_at(copy.period.end).is_none() {
            bars.push(Bar::new(
                copy.period.end..next_start,
                format!("{prefix}no value"),
                BarKind::Removal,
                copy.ended_by,
            ));
        }
    }
    bars
}

fn value_label(account: &Account<'_>, names: &ValueNames, copy: &ValueCopy<'_>) -> String {
    let value = account.abridge(&copy.value);
    let mut parts = Vec::new();
    parts.extend(value.is_cached.then(|| "cached".to_owned()));
    parts.push(match value.visits {
        0 => name_of(names, &value.text),
        count if !value.text.is_empty() => format!("count {count}"),
        _ => describe_value(&value),
    });
    parts.extend(value.siblings.iter().map(|sibling| format!("+ {}", name_of(names, sibling))));
    parts.join(" ")
}

/// Returns the short name of a value, or else its text.
pub(super) fn name_of(names: &ValueNames, value: &str) -> String {
    names.get(value).map_or_else(|| shorten(value), |named| named.name.to_owned())
}
