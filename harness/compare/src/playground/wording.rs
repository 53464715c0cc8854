//! Describes steps, responses and anomalies in words for students.

use netsplit_checker::{Operation, Outcome, Value};
use netsplit_workloads::Op;

use super::plan::{SKEW_MS, SLOW_MS};
use super::run::{DesignRun, NOT_LINEARIZABLE};
use super::step::{Action, HostFault, URL_PREFIX};
use crate::lessons::playback::display_name;
use crate::measure::anomaly::{Anomaly, AnomalyStatus, DUPLICATE_ALIAS, LOST_WRITE, STALE_READ};
use crate::report::formatting::{self, format_list};

pub(super) fn seconds(ms: u64) -> String {
    format!("{}.{:02} s", ms / 1000, ms % 1000 / 10)
}

/// Shortens the URLs in `text` to their pages.
fn without_urls(text: &str) -> String {
    text.replace(URL_PREFIX, "").replace('"', "")
}

pub(super) fn describe_action(action: &Action) -> String {
    match action {
        Action::Request { node, request } => {
            format!("At {node}, {}", describe_op(&request.to_op(node), request.is_for_ping_pong()))
        }
        Action::Partition(hosts) => {
            format!("Cut off {}", format_list(&hosts.iter().map(|host| display_name(host)).collect::<Vec<_>>()))
        }
        Action::Heal => "Heal the network and the clocks".to_owned(),
        Action::Fault { host, kind } => {
            let host = display_name(host);
            match kind {
                HostFault::Crash => format!("Crash {host}"),
                HostFault::PowerOff => format!("Power off {host}"),
                HostFault::Slow => format!("Slow the links of {host} by {SLOW_MS} ms"),
                HostFault::Skew => format!("Set the clock of {host} {} s ahead", SKEW_MS / 1000),
            }
        }
        Action::Restart(host) => format!("Restart {}", display_name(host)),
        Action::Wait => "Wait one second".to_owned(),
    }
}

pub(super) fn describe_op(op: &Op, is_ping_pong: bool) -> String {
    describe_request(&op.f, &op.key_value(), &op.value(), is_ping_pong)
}

pub(super) fn describe_request(function: &str, key: &Value, argument: &Value, is_ping_pong: bool) -> String {
    let text = |value: &Value| if value.is_nil() { String::new() } else { without_urls(&value.to_string()) };
    let (key, argument) = (text(key), text(argument));
    match function {
        "add" if is_ping_pong => "send a ping".to_owned(),
        "read" if is_ping_pong => format!("count the pings of {key}"),
        "read" if !key.is_empty() => format!("read {key}"),
        "create" => format!("create the link {key} to {argument}"),
        "write" => format!("update {key} to {argument}"),
        "claim" => format!("claim the alias {key} for {argument}"),
        _ => netsplit_core::untrusted::sanitize(&format!("{function} {key} {argument}"), 120),
    }
}

pub(super) fn describe_response(operation: &Operation<'_>) -> String {
    let details = without_urls(&formatting::format_response(operation).unwrap_or_default());
    match operation.outcome() {
        Outcome::Ok(Value::Nil) if operation.f() == "read" => "not found".to_owned(),
        Outcome::Ok(value) => match value.as_refused() {
            Some(Value::Nil) => "rejected: this node has no such link".to_owned(),
            Some(current) => format!("rejected: it already points to {}", without_urls(&current.to_string())),
            None if details.is_empty() => "acknowledged".to_owned(),
            None => details,
        },
        Outcome::Fail => "failed".to_owned(),
        Outcome::Info if operation.f() == "read" => "no answer".to_owned(),
        Outcome::Info => "no clear answer, so it may still take effect".to_owned(),
    }
}

/// Removes the parts of a client's error that repeat the outcome or describe the transport.
pub(super) fn describe_error(error: &str) -> String {
    let is_noise = |part: &&str| {
        ["", "refused", "not sent", "lost", "no effect", "connection refused"].contains(part)
            || part.parse::<u16>().is_ok()
    };
    let parts = error.trim_end_matches([':', ' ']).split(": ").flat_map(|part| part.split("; "));
    let parts: Vec<&str> = parts.filter(|part| !is_noise(part)).collect();
    if parts.is_empty() { error.trim_end_matches([':', ' ']).to_owned() } else { parts.join(": ") }
}

/// Returns the name of an anomaly, and its definition.
pub(super) fn describe_anomaly(run: &DesignRun, anomaly: &Anomaly) -> (String, &'static str) {
    let is_ping = run.trial.case.workload.name == netsplit_workloads::ping::PING.name;
    let (name, definition) = match anomaly.key.as_ref().map(|_| anomaly.name.as_str()) {
        Some(STALE_READ) if is_ping => ("Stale read", "A count missed a ping that had already been acknowledged."),
        Some(STALE_READ) => ("Stale read", "A read missed a write that had already been acknowledged or read."),
        Some(LOST_WRITE) if is_ping => {
            ("Lost ping", "In the final reads, no node counts a ping that was acknowledged.")
        }
        Some(LOST_WRITE) => ("Lost write", "An acknowledged write is missing from the final reads at every node."),
        Some(DUPLICATE_ALIAS) => ("Alias given twice", "Two users were both told that the alias is theirs."),
        Some(NOT_LINEARIZABLE) => {
            ("Not linearizable", "A single copy of the link could not have given these responses.")
        }
        _ => return (run.summary(anomaly), ""),
    };
    (name.to_owned(), definition)
}

/// Lists the keys that have an anomaly of this name, if there are several.
pub(super) fn describe_keys(run: &DesignRun, anomaly: &Anomaly) -> String {
    let keys = run.anomalies.iter().filter(|other| other.name == anomaly.name).filter_map(|other| other.key.as_ref());
    let keys: Vec<String> = keys.map(|key| without_urls(&key.to_string())).collect();
    if keys.len() > 1 { format!("This happened to {}. ", format_list(&keys)) } else { String::new() }
}

/// Says whether the design allows an anomaly.
pub(super) fn describe_status(run: &DesignRun, anomaly: &Anomaly) -> String {
    let claim = run.trial.case.applicable_claim();
    let level = claim.level.description();
    match anomaly.status {
        AnomalyStatus::Allowed if anomaly.signature.is_none() => {
            format!("The design allows this, because it is only {level}.")
        }
        AnomalyStatus::Allowed => "The design allows this: it gives up this guarantee on purpose.".to_owned(),
        AnomalyStatus::UntoleratedFault => {
            "The design allows this, because it guarantees nothing under these faults.".to_owned()
        }
        AnomalyStatus::Violation if claim.weakened => {
            format!("The design does not allow this. It is meant to be {level}, but it has a deliberate weakness.")
        }
        AnomalyStatus::Violation => format!("The design does not allow this, because it claims to be {level}."),
    }
}
