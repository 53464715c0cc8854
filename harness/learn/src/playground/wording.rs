//! Describes steps, responses and anomalies in words for students.

use netsplit_checker::{Operation, Outcome, Value};
use netsplit_core::judge::assessment::AnomalyClass;
use netsplit_core::untrusted::sanitize;
use netsplit_workloads::Op;

use super::faults::ActiveFault;
use super::plan::{SKEW_MS, SLOW_MS};
use super::run::{DesignRun, NOT_LINEARIZABLE};
use super::step::{Action, HostFault};
use super::urls::to_pages;
use crate::lessons::playback::display_name;
use crate::report::formatting::{format_count, format_list, format_result};
use netsplit_compare::metrics::anomaly::{Anomaly, DUPLICATE_ALIAS, LOST_WRITE, STALE_READ};
use netsplit_compare::metrics::is_acknowledged;

pub(super) fn seconds(ms: u64) -> String {
    format!("{}.{:02} s", ms / 1000, ms % 1000 / 10)
}

pub(super) fn describe_action(action: &Action) -> String {
    let hosts = format_list(&action.hosts().into_iter().map(|host| display_name(host)).collect::<Vec<_>>());
    match action {
        Action::Request { node, request } => {
            format!("At {node}, {}", describe_op(&request.to_op(node, 0), request.is_for_ping_pong()))
        }
        Action::Partition(_) => format!("Cut off {hosts}"),
        Action::Reconnect => "End the partition".to_owned(),
        Action::CutLink(_) => format!("Cut the network link between {hosts}"),
        Action::HealLink(_) => format!("Repair the network link between {hosts}"),
        Action::Heal => "Heal the network and the clocks".to_owned(),
        Action::Fault { kind, .. } => match kind {
            HostFault::Crash => format!("Crash {hosts}"),
            HostFault::PowerOff => format!("Power off {hosts}"),
            HostFault::Replace => format!("Replace {hosts} with an empty host"),
            HostFault::Slow => format!("Slow the network links of {hosts} by {SLOW_MS} ms"),
            HostFault::Skew => format!("Set the clock of {hosts} {} s ahead", SKEW_MS / 1000),
        },
        Action::Restart(_) => format!("Restart {hosts}"),
        Action::Wait => "Wait one second".to_owned(),
    }
}

pub(super) fn describe_op(op: &Op, is_ping_pong: bool) -> String {
    describe_request(&op.f, &op.key_value(), &op.value(), is_ping_pong)
}

pub(super) fn describe_request(function: &str, key: &Value, argument: &Value, is_ping_pong: bool) -> String {
    let text = |value: &Value| if value.is_nil() { String::new() } else { to_pages(&value.to_string()) };
    let (key, argument) = (text(key), text(argument));
    match function {
        "add" if is_ping_pong => "send a ping".to_owned(),
        "read" if is_ping_pong => format!("count the pings of {key}"),
        "read" if !key.is_empty() => format!("read {key}"),
        "create" => format!("create the link {key} to {argument}"),
        "write" => format!("update {key} to {argument}"),
        "claim" => format!("claim the alias {key} for {argument}"),
        _ => sanitize(&format!("{function} {key} {argument}"), 120),
    }
}

pub(super) fn describe_response(operation: &Operation<'_>) -> String {
    let details = to_pages(&format_result(operation).unwrap_or_default());
    match operation.outcome() {
        Outcome::Ok(Value::Nil) if operation.f() == "read" => "not found".to_owned(),
        Outcome::Ok(value) => match value.as_refused() {
            Some(Value::Nil) => "rejected: the link was not found".to_owned(),
            Some(current) => format!("rejected: it already points to {}", to_pages(&current.to_string())),
            None if details.is_empty() => "acknowledged".to_owned(),
            None => details,
        },
        Outcome::Fail => "failed".to_owned(),
        Outcome::Info if operation.f() == "read" => "no answer".to_owned(),
        Outcome::Info => "no clear answer, so it may still take effect".to_owned(),
    }
}

/// Describes a response in a word or two, for the diagram.
pub(super) fn abbreviate_response(operation: &Operation<'_>) -> String {
    match operation.outcome() {
        Outcome::Ok(value) if value.as_refused().is_some() => "rejected".to_owned(),
        Outcome::Ok(_) if operation.f() != "read" => "ok".to_owned(),
        Outcome::Info if operation.f() != "read" => "unclear".to_owned(),
        _ => sanitize(&describe_response(operation), 16),
    }
}

/// Returns the name of an anomaly, and its definition.
pub(super) fn describe_anomaly(run: &DesignRun, anomaly: &Anomaly) -> (String, String) {
    let is_ping = run.trial.case.workload.needs == netsplit_workloads::ping::PING.needs;
    let (name, definition) = match anomaly.key.as_ref().map(|_| anomaly.name.as_str()) {
        Some(STALE_READ) if is_ping => ("Stale read", "A count missed a ping that had already been acknowledged."),
        Some(STALE_READ) => ("Stale read", "A read missed a write that had already been acknowledged or read."),
        Some(LOST_WRITE) if is_ping => return ("Lost ping".to_owned(), describe_lost_pings(run, anomaly)),
        Some(LOST_WRITE) => ("Lost write", "An acknowledged write is missing from the final reads at every node."),
        Some(DUPLICATE_ALIAS) => ("Alias given twice", "Two users were both told that the alias is theirs."),
        Some(NOT_LINEARIZABLE) => {
            ("Not linearizable", "A single copy of the link could not have given these responses.")
        }
        _ => return (to_pages(&run.summary(anomaly)), String::new()),
    };
    (name.to_owned(), definition.to_owned())
}

/// Compares the pings that a node acknowledged with the highest final count.
fn describe_lost_pings(run: &DesignRun, anomaly: &Anomaly) -> String {
    let mut operations = run.operations();
    operations.retain(|operation| Some(operation.key()) == anomaly.key.as_ref());

    let ping_count = operations.iter().filter(|ping| ping.f() == "add" && is_acknowledged(ping)).count();
    let final_counts = operations.iter().filter(|read| run.is_final(read)).filter_map(|read| read.response()?.as_int());

    format!(
        "{} acknowledged {}, but the highest count in the final reads is {}.",
        anomaly.key.as_ref().and_then(Value::as_text).unwrap_or("A node"),
        format_count(ping_count, "ping"),
        final_counts.max().unwrap_or_default()
    )
}

/// Lists the keys that have an anomaly of this name, if there are several.
pub(super) fn describe_keys(run: &DesignRun, anomaly: &Anomaly) -> String {
    let keys = run.anomalies.iter().filter(|other| other.name == anomaly.name).filter_map(|other| other.key.as_ref());
    let keys: Vec<String> = keys.map(|key| to_pages(&key.to_string())).collect();
    if keys.len() > 1 { format!("This happened to {}. ", format_list(&keys)) } else { String::new() }
}

/// Says when netsplit ended the faults that no step ends, because a cause can refer to the time after that.
pub(super) fn describe_healing(run: &DesignRun, faults: &[ActiveFault<'_>]) -> Option<String> {
    let end_ms = run.trial.case.length_ms;
    let count = faults.iter().filter(|fault| fault.period_ms.end >= end_ms).count();
    let faults = format_count(count, "fault");
    (count > 0).then(|| format!("At {}, after your last step, netsplit healed {faults} by itself.", seconds(end_ms)))
}

/// Says whether the design allows an anomaly.
pub(super) fn describe_status(run: &DesignRun, anomaly: &Anomaly) -> String {
    if let Some(reason) = anomaly.reason {
        return format!("The design allows this, because of {}.", reason.description());
    }

    let level = run.trial.case.applicable_claim().level.description();
    match anomaly.class {
        AnomalyClass::TradeOff if anomaly.signature.is_none() => {
            format!("The design allows this, because it is only {level}.")
        }
        AnomalyClass::TradeOff => "The design allows this. It is a trade-off, not a bug.".to_owned(),
        AnomalyClass::OutsideClaim => "The design guarantees nothing under these faults.".to_owned(),
        AnomalyClass::Bug => format!("The design does not allow this, because it claims to be {level}."),
    }
}
