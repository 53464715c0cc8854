//! Decides what the figure shows: a lane of labeled bars for the faults, the clients and each replica.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use netsplit_checker::{Operation, Outcome, Value};
use netsplit_runtime::annotations::TransactionStep;

use crate::facts::account::operations::{is_read, text};
use crate::facts::account::scene::client_key;
use crate::facts::account::{Account, FactKind};
use crate::facts::context::ReportContext;
use crate::facts::message_trace::host_name;
use crate::facts::replicas::{Durability, Replica, ValueCopy, contains_word};
use crate::facts::transactions;
use crate::plan::CLIENTS;
use crate::sentences::account::{describe_role, describe_stop, describe_value, shorten};
use crate::sentences::formatting::{self, truncate_to};

/// A larger cluster shows only the replicas that the account mentions.
const MAX_REPLICAS: usize = 7;
/// A longer series shows only its first and last values.
const MAX_VALUES_IN_SERIES: usize = 4;
const MAX_LABEL_CHARS: usize = 44;

pub(super) struct Lane {
    pub(super) name: String,
    pub(super) rows: Vec<Vec<Bar>>,
}

#[derive(Clone)]
pub(super) struct Bar {
    pub(super) period: Range<Duration>,
    pub(super) label: String,
    pub(super) kind: BarKind,
    /// The end of the bar's first part, in which a value was not on disk.
    pub(super) volatile_until: Option<Duration>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum BarKind {
    Fault,
    Outage,
    /// A term as the leader, or a stage of a transaction.
    Role,
    Operation {
        is_anomalous: bool,
    },
    Value {
        is_missed: bool,
    },
}

impl Bar {
    fn new(period: Range<Duration>, label: &str, kind: BarKind) -> Bar {
        Bar { period, label: truncate_to(label, MAX_LABEL_CHARS), kind, volatile_until: None }
    }
}

/// Returns the lanes from top to bottom, limited to `window`.
pub(super) fn build(context: &ReportContext<'_>, account: &Account<'_>, window: &Range<Duration>) -> Vec<Lane> {
    let mut lanes = vec![client_lane(context, account)];
    lanes.extend(shown_replicas(context, account).into_iter().map(|replica| replica_lane(context, account, replica)));
    lanes.push(fault_lane(context));

    for lane in &mut lanes {
        for row in &mut lane.rows {
            for bar in &mut *row {
                bar.period = bar.period.start.max(window.start)..bar.period.end.min(window.end);
                // Every value is briefly not on disk. That matters only if something happened in the meantime.
                let start = bar.period.start;
                bar.volatile_until.take_if(|end| {
                    *end < bar.period.end
                        && account.facts.iter().all(|fact| {
                            fact.at < start || matches!(fact.kind, FactKind::Changed { .. }) || fact.at >= *end
                        })
                });
            }
            row.retain(|bar| !bar.period.is_empty());
            row.sort_by_key(|bar| bar.period.start);
            abridge(row);
        }
        lane.rows.retain(|row| !row.is_empty());
    }
    lanes.retain(|lane| !lane.rows.is_empty() || account.replicas.iter().any(|replica| replica.name == lane.name));
    lanes
}

/// Shortens each long series of values. Faults, and the arrival and loss of the missed write, always remain.
fn abridge(row: &mut Vec<Bar>) {
    let mut shown = Vec::new();
    for series in row.chunk_by(|a, b| a.kind == b.kind && matches!(a.kind, BarKind::Value { .. })) {
        match series {
            [first, middle @ .., last] if series.len() > MAX_VALUES_IN_SERIES => {
                let summary =
                    Bar::new(first.period.end..last.period.start, &format!("{} more", middle.len()), first.kind);
                let volatile_until = middle.iter().map_while(|bar| bar.volatile_until).last();
                shown.extend([first.clone(), Bar { volatile_until, ..summary }, last.clone()]);
            }
            _ => shown.extend_from_slice(series),
        }
    }
    *row = shown;
}

fn shown_replicas<'a, 'r>(context: &ReportContext<'_>, account: &'a Account<'r>) -> Vec<&'a Replica<'r>> {
    let endpoints = account.messages.iter().flat_map(|message| [message.from, message.to]);
    let mut mentioned: BTreeSet<&str> = endpoints.map(|host| host_name(context, host)).collect();
    mentioned.extend(account.facts.iter().flat_map(|fact| &fact.hosts).map(String::as_str));
    let is_shown =
        |replica: &&Replica<'_>| account.replicas.len() <= MAX_REPLICAS || mentioned.contains(replica.name.as_str());
    account.replicas.iter().filter(is_shown).take(2 * MAX_REPLICAS).collect()
}

/// Puts bars into as few rows as possible.
fn stack(name: &str, bars: impl Iterator<Item = Bar>) -> Lane {
    let mut rows: Vec<Vec<Bar>> = Vec::new();
    for bar in bars {
        match rows.iter_mut().find(|row| row.last().is_none_or(|last| last.period.end <= bar.period.start)) {
            Some(row) => row.push(bar),
            None => rows.push(vec![bar]),
        }
    }
    Lane { name: name.to_owned(), rows }
}

/// The lanes of the replicas show the faults that stop a process.
fn fault_lane(context: &ReportContext<'_>) -> Lane {
    let is_outage = |id| context.case.schedule.iter().any(|step| step.id == id && step.fault.stops_processes());
    let faults = context.faults().filter(|fault| !is_outage(fault.step_id));
    stack("faults", faults.map(|fault| Bar::new(fault.start_time..fault.end_time, &fault.label, BarKind::Fault)))
}

pub(super) fn operation_period(context: &ReportContext<'_>, operation: &Operation<'_>) -> Range<Duration> {
    operation.invocation.time..operation.completion.map_or(context.end, |completion| completion.time)
}

fn client_lane(context: &ReportContext<'_>, account: &Account<'_>) -> Lane {
    let culprit = context.counterexample().and_then(|(_, evidence)| evidence.culprit);
    let bars = account.operations.iter().filter_map(|index| context.operation(*index)).map(|operation| {
        let kind = BarKind::Operation { is_anomalous: Some(operation.index()) == culprit };
        Bar::new(operation_period(context, operation), &operation_label(operation), kind)
    });
    stack(CLIENTS, bars)
}

/// Returns a label such as `#4 read → …/a`. It omits the key and compound values, which the summary describes.
fn operation_label(operation: &Operation<'_>) -> String {
    let is_simple = |value: &&Value| value.as_list().is_none() && value.as_map().is_none();
    let describe = |value: &Value| match value.as_list() {
        _ if value.is_nil() => Some("nothing".to_owned()),
        Some([]) => Some("nothing".to_owned()),
        Some([only]) if is_simple(&only) => Some(shorten(&text(only))),
        _ => is_simple(&value).then(|| shorten(&text(value))),
    };
    let argument = &operation.invocation.value;
    let argument = argument.as_list().filter(|_| operation.f() == "cas").and_then(<[Value]>::last).unwrap_or(argument);
    let result = match operation.outcome() {
        Outcome::Ok(result) if result.as_refused().is_some() => Some("rejected".to_owned()),
        Outcome::Ok(result) => describe(result).filter(|_| is_read(operation)),
        Outcome::Fail => Some("failed".to_owned()),
        Outcome::Info => Some("unknown".to_owned()),
    };

    let mut words = vec![format!("#{}", operation.index()), formatting::truncate(operation.f())];
    words.extend(describe(argument).filter(|_| !argument.is_nil() && !is_read(operation)));
    words.extend(result.map(|result| format!("→ {result}")));
    words.join(" ")
}

fn replica_lane(context: &ReportContext<'_>, account: &Account<'_>, replica: &Replica<'_>) -> Lane {
    let terms = replica.roles.iter().filter(|(_, role)| role.is_leader);
    let mut rows =
        vec![terms.map(|(period, role)| Bar::new(period.clone(), &describe_role(role), BarKind::Role)).collect()];
    rows.push(transaction_row(context, account, replica));
    rows.push(log_row(account, replica));

    for key in replica.copies.iter().map(|copy| copy.key).collect::<BTreeSet<_>>() {
        let copies = replica.copies.iter().filter(|copy| copy.key == key);
        rows.push(copies.map(|copy| value_bar(account, replica, copy)).collect());
    }

    let outages = replica
        .outages
        .iter()
        .map(|outage| Bar::new(outage.period.clone(), describe_stop(outage.family), BarKind::Outage));
    rows.last_mut().expect("the lane has a row for the log").extend(outages);
    Lane { name: replica.name.clone(), rows }
}

/// Shows the latest step that a replica took in the transactions of the account.
fn transaction_row(context: &ReportContext<'_>, account: &Account<'_>, replica: &Replica<'_>) -> Vec<Bar> {
    let mut bars: Vec<Bar> = Vec::new();
    for (at, index, step) in transactions::steps_at(context, &replica.name) {
        if !account.operations.contains(&index) {
            continue;
        }
        let verb = match step {
            TransactionStep::Prepared => "voted for",
            TransactionStep::DecidedToCommit => "committed",
            TransactionStep::Applied => "applied",
            TransactionStep::Aborted => "aborted",
        };
        if let Some(previous) = bars.last_mut() {
            previous.period.end = previous.period.end.min(at);
        }
        bars.push(Bar::new(replica.until_stop(at), &format!("{verb} #{index}"), BarKind::Role));
    }
    bars
}

fn log_row(account: &Account<'_>, replica: &Replica<'_>) -> Vec<Bar> {
    let committed_term = account.facts.iter().find_map(|fact| match fact.kind {
        FactKind::Committed { term, .. } => Some(term),
        _ => None,
    });
    let bars = replica.log.iter().map(|(period, entry)| {
        let label = format!("log entry {}, term {}", entry.index, entry.term);
        let is_missed = committed_term.is_none_or(|term| term == entry.term);
        let volatile_until = replica.entry_write(entry).map(|write| write.synced_at.unwrap_or(period.end));
        Bar { volatile_until, ..Bar::new(period.clone(), &label, BarKind::Value { is_missed }) }
    });
    bars.collect()
}

fn value_bar(account: &Account<'_>, replica: &Replica<'_>, copy: &ValueCopy<'_>) -> Bar {
    let value = &copy.value;
    let mut words = Vec::new();
    words.extend(account.names_keys.then(|| format!("{}:", client_key(copy.key))));
    words.extend(value.is_cached.then(|| "cached".to_owned()));
    words.push(describe_value(&account.abridge(value)));
    words.extend(value.version.as_ref().map(|version| format!("({version})")));
    words.extend(value.siblings.iter().map(|sibling| format!("+ {}", shorten(sibling))));

    let volatile_until = match replica.durability(copy, copy.period.start) {
        Durability::Synced | Durability::Unknown => None,
        Durability::Memory | Durability::Unsynced => {
            Some(replica.disk_write(copy).and_then(|write| write.synced_at).unwrap_or(copy.period.end))
        }
    };
    let is_missed = account.missed_value.as_ref().is_some_and(|missed| contains_word(&value.text, missed));
    Bar { volatile_until, ..Bar::new(copy.period.clone(), &words.join(" "), BarKind::Value { is_missed }) }
}
