//! Builds the report's `Cause` line for real programs.
//!
//! netsplit cannot look inside a real program. The line therefore lists recorded facts, in chronological order: which
//! node acknowledged the write, which faults affected the nodes, and which node served the read. For a stale read
//! during a partition, the line ends with the node that had the newer value and was unreachable.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::data::is_acknowledged;
use netsplit_checker::{Evidence, Operation};
use netsplit_core::recording::{NodeFailure, log};
use netsplit_core::report::facts::context::ReportContext;
use netsplit_core::report::facts::counterexample::is_lost_until_end;
use netsplit_core::report::facts::message_trace::{cuts_off, host_name, target_hosts};
use netsplit_core::report::sentences::fault_text::{FaultWindow, was_or_were};
use netsplit_core::report::sentences::formatting::{
    format_count, format_list, format_timestamp, truncate, truncate_to,
};
use netsplit_core::report::sentences::step::Step;
use netsplit_nemesis::{CLIENTS, Step as FaultStep};
use netsplit_runtime::net::message_log::{Message, MessageEvent};

use super::turn::Turn;
use super::{Fact, log_format};
use crate::config_types::ProgramConfig;
use crate::diagnosis::crashes;
use crate::diagnosis::records::node_errors::CRASH_ERROR_KIND;
use crate::diagnosis::stack_trace::StackTrace;

/// The maximum number of faults that the line describes.
const MAX_FAULTS: usize = 3;

/// The maximum number of operations for which the line names the serving node.
const MAX_OPERATIONS: usize = 4;

/// The maximum length of quoted program output, in characters.
const MAX_QUOTE_CHARS: usize = 160;

/// Lowercase phrases that a built-in server logs when the logging node itself becomes the leader.
const BECAME_LEADER_PHRASES: &[&str] = &["became leader", "entering leader state", "transition to primary complete"];

/// Other lowercase phrases that common servers log when the leader changes.
const LEADER_CHANGE_PHRASES: &[&str] = &["+switch-master", "failover election won", "selected new timeline"];

/// Lowercase phrases that programs log when a request times out or is retried.
const RETRY_PHRASES: &[&str] = &["timed out", "retry"];

/// The key of the fault impact counter for bytes that a power loss discarded.
const UNSYNCED_BYTES_KEY: &str = "unsynced bytes lost";

/// Returns the steps. There are none if the recording shows nothing beyond the violation.
pub(crate) fn steps(context: &ReportContext<'_>) -> Vec<Step> {
    let facts = match context.counterexample() {
        Some((_, evidence)) if evidence.anomaly == CRASH_ERROR_KIND => crash_facts(context),
        Some((_, evidence)) => violation_facts(context, evidence),
        None => None,
    };
    to_steps(facts.unwrap_or_default())
}

pub(super) fn to_steps(facts: Vec<Fact>) -> Vec<Step> {
    let mut steps: Vec<Step> = facts.into_iter().map(|(at, text)| Step::new(at, text)).collect();
    steps.sort_by_key(|step| step.at);
    steps
}

/// Describes the last fault before the first crash, and the source location at which the program failed.
fn crash_facts(context: &ReportContext<'_>) -> Option<Vec<Fact>> {
    let recorded_crash = context.recording.mistakes.iter().find(|mistake| mistake.kind == CRASH_ERROR_KIND).cloned();
    let NodeFailure { node, at, .. } =
        recorded_crash.or_else(|| crashes::find_crashes(context.case, context.recording).into_iter().next())?;
    let StackTrace { exception, location, .. } = StackTrace::before_exit(&context.recording.log, &node, at)?;
    let location = location.map(|frame| format!(" The innermost stack frame is `{}`.", quote(&frame)));
    let exit_sentence = format!("{node} printed `{}` and exited at {}.", quote(&exception), format_timestamp(at));
    let last_fault = context.effective_faults(at).max_by_key(|fault| fault.start_time);
    let last_fault = last_fault.and_then(|fault| describe_fault(context, &fault, &[&node]));
    Some(last_fault.into_iter().chain([(at, exit_sentence + &location.unwrap_or_default())]).collect())
}

/// Describes the nodes that ran the operations of a counterexample, and the events that affected these nodes in the
/// meantime.
fn violation_facts(context: &ReportContext<'_>, evidence: &Evidence) -> Option<Vec<Fact>> {
    let evidence_operations: Vec<_> = context.operations_at(&evidence.operations).collect();
    let write_read_pair = find_write_and_read(evidence, &evidence_operations);
    let mut operations = write_read_pair.map_or_else(|| evidence_operations.clone(), Vec::from);
    operations.retain(|operation| operation.is_ok());
    let first_start = operations.iter().map(|operation| operation.invocation().time).min()?;
    let last_end_time = operations.iter().map(|operation| context.end_time(operation)).max()?;
    let window_end = if is_lost_until_end(evidence) { context.end } else { last_end_time };
    let nodes: Vec<&str> = operations.iter().filter_map(|operation| operation.invocation().node).collect();

    let successful_operations: Vec<_> = evidence_operations.iter().copied().filter(|own| own.is_ok()).collect();
    let listed_operations = [&successful_operations, &operations].into_iter().find(|list| list.len() <= MAX_OPERATIONS);
    let mut facts: Vec<Fact> = listed_operations
        .into_iter()
        .flatten()
        .filter_map(|operation| describe_operation(context, operation))
        .collect();

    let span_end =
        successful_operations.iter().map(|operation| context.end_time(operation)).fold(window_end, Duration::max);
    let turn = context.operation(evidence.culprit).and_then(|culprit| Turn::find(context, culprit, &operations));
    facts.extend(turn.iter().flat_map(|turn| turn.facts(context, &evidence.operations)));
    let (faults, omitted_count) = select_faults(context, &evidence_operations, span_end, turn.as_ref());
    facts.extend(faults.iter().filter_map(|fault| describe_fault(context, fault, &nodes)));
    if omitted_count > 0 {
        let omitted_faults = format_count(omitted_count, "other fault");
        facts.push((Duration::MAX, format!("This period had {omitted_faults}.")));
    }

    let window_start = faults.iter().map(|fault| fault.start_time).fold(first_start, Duration::min);
    let leader_change_fact = find_leader_change(context, window_start, window_end);
    let leader = last_leader(context, window_start).filter(|_| leader_change_fact.is_none());
    facts.extend(leader_change_fact);
    facts.extend(
        leader.map(|(at, node)| {
            (at, format!("{node} logged at {} that it had become the leader.", format_timestamp(at)))
        }),
    );
    let conclusion = explain_partitioned_read(context, evidence);
    if let (Some([write, _]), &[writer, reader]) = (write_read_pair, nodes.as_slice()) {
        facts.extend(retry_fact(context, writer, write));
        let source = leader.map(|(_, node)| node).filter(|node| *node != reader).unwrap_or(writer);
        let data_flow = describe_data_flow(context, source, reader, first_start, window_end);
        facts.extend(data_flow.filter(|_| conclusion.is_none()).map(|sentence| (window_end, sentence)));
    }
    facts.extend(conclusion.map(|sentence| (window_end, sentence)));
    Some(facts)
}

/// The way in which a fault is connected to a counterexample. Closer connections sort first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Connection {
    /// The fault was active between the last good read and the first bad read.
    DuringTurn,
    /// A power loss discarded data. Any host may have held a copy of a write.
    DiscardedData,
    /// The fault stopped the node of an operation, or a service behind the nodes. Its effect can outlast the fault.
    StoppedHost,
    /// The fault affected such a host during an operation. Later faults are closer to the violation.
    DuringOperation(Reverse<Duration>),
}

/// Selects the faults that are most closely connected to `operations`, among those that started by `span_end`. Also
/// returns the number of other faults in the span of the counterexample.
fn select_faults(
    context: &ReportContext<'_>,
    operations: &[&Operation<'_>],
    span_end: Duration,
    turn: Option<&Turn<'_, '_>>,
) -> (Vec<FaultWindow>, usize) {
    let mut faults: Vec<FaultWindow> = context.effective_faults(span_end).collect();
    // In a shrunk run with few faults, every fault is necessary, even a fault that ended before the first operation.
    if faults.len() <= MAX_FAULTS {
        return (faults, 0);
    }

    faults.retain(|fault| operations.iter().any(|operation| operation.invocation().time <= fault.end_time));
    let count_in_span = faults.len();

    let connection = |fault: &FaultWindow| {
        let connection = find_connection(context, fault, operations);
        let is_during_turn = turn.is_some_and(|turn| turn.overlaps(context, fault));
        if is_during_turn && connection.is_some() { Some(Connection::DuringTurn) } else { connection }
    };
    if faults.iter().any(|fault| connection(fault).is_some()) {
        faults.retain(|fault| connection(fault).is_some());
        faults.sort_by_cached_key(connection);
    }
    faults.truncate(MAX_FAULTS);
    let omitted_count = count_in_span - faults.len();
    (faults, omitted_count)
}

fn find_connection(
    context: &ReportContext<'_>,
    fault: &FaultWindow,
    operations: &[&Operation<'_>],
) -> Option<Connection> {
    let step = context.fault_step(fault.step_id)?;
    if discarded_bytes(context, step).is_some() {
        return Some(Connection::DiscardedData);
    }

    let targets = target_hosts(context, step);
    let servers = context.case.client_facing_nodes();
    let affects_service = targets.iter().any(|host| host != CLIENTS && !servers.contains(host));
    let affects =
        |node: &str| affects_service || targets.iter().any(|host| host == node) || cuts_off(context, step, node);
    let mut affected_operations =
        operations.iter().filter(|operation| operation.invocation().node.is_some_and(affects));
    if step.fault.stops_processes() {
        return affected_operations.next().map(|_| Connection::StoppedHost);
    }

    let overlaps_operation = affected_operations.any(|operation| {
        operation.invocation().time <= fault.end_time
            && operation.completion().is_none_or(|end| fault.start_time <= end.time)
    });
    overlaps_operation.then_some(Connection::DuringOperation(Reverse(fault.start_time)))
}

/// Returns the number of unsynced bytes that a power loss discarded, unless it discarded none.
fn discarded_bytes(context: &ReportContext<'_>, step: &FaultStep) -> Option<u64> {
    let bytes = *context.recording.impacts.get(&step.id)?.counts.get(UNSYNCED_BYTES_KEY)?;
    (bytes > 0).then_some(bytes)
}

/// Explains a stale read at a node that was partitioned, for the whole read, from a node that had the newer value.
fn explain_partitioned_read(context: &ReportContext<'_>, evidence: &Evidence) -> Option<String> {
    let read = context.operation(evidence.culprit?).filter(|read| read.f() == "read")?;
    let (reader, response) = (read.invocation().node?, read.completion()?);
    if evidence.anomaly != "stale-read" {
        return None;
    }
    let operations = || context.operations_at(&evidence.operations);
    // The newer value is known from the acknowledgment of its write, or from a read that returned it.
    let (source, write) = operations()
        .filter(|source| matches!(source.f(), "read" | "write") && source.is_ok())
        .filter_map(|source| {
            let end = source.completion().filter(|end| end.index < read.index() && end.value != response.value)?;
            Some((source, operations().find(|write| write.f() == "write" && write.argument() == end.value)?))
        })
        .max_by_key(|(source, _)| source.completed_at())?;
    let is_partitioned_from = |peer: &str| {
        context.faults().any(|fault| {
            fault.start_time <= read.invocation().time
                && response.time < fault.end_time
                && context.case.schedule.iter().any(|step| {
                    step.id == fault.step_id
                        && step.fault.family() == "partition"
                        && step.fault.blocks(&target_hosts(context, step), peer, reader)
                })
        })
    };
    let source_node = source.invocation().node?;
    if source_node == reader {
        let mut hosts = senders(context, reader, source.invocation().time, context.end_time(source));
        let peer = hosts.find(|host| is_peer(host, reader) && is_partitioned_from(host))?;
        return received_no_peer_data(context, reader, read.invocation().time, response.time).then(|| {
            format!(
                "{reader} received data from {peer} during #{}. During #{}, {reader} could not reach {peer} and \
                 received no data from any other node, so {reader} responded from its own outdated state instead of \
                 failing or waiting.",
                source.index(),
                read.index()
            )
        });
    }
    if !is_partitioned_from(source_node) {
        return None;
    }
    let verb = if source.f() == "read" { "returned" } else { "acknowledged" };
    let partition = format!(
        "During #{}, {reader} could not reach {source_node}, which had already {verb} the newer value in #{}.",
        read.index(),
        source.index()
    );

    // A reader that heard from another node may have had a majority, and then it was right to respond.
    if !received_no_peer_data(context, reader, write.invocation().time, response.time) {
        return Some(partition);
    }
    Some(format!(
        "{partition} No data from another node had reached {reader} since write #{} started, so {reader} responded \
         from its own outdated state instead of failing or waiting.",
        write.index()
    ))
}

/// Returns the sender of each message that delivered data to `node` between `from` and `to`.
fn senders<'c>(
    context: &'c ReportContext<'_>,
    node: &'c str,
    from: Duration,
    to: Duration,
) -> impl Iterator<Item = &'c str> {
    context.recording.record.messages.iter().filter_map(move |message| {
        let [sender, receiver] = [message.from, message.to].map(|host| host_name(context, host));
        let is_data = message.what == MessageEvent::Deliver && message.size_bytes > 0;
        (is_data && receiver == node && (from..=to).contains(&message.time())).then_some(sender)
    })
}

/// Returns whether `host` is another node than `node`, and not the clients.
fn is_peer(host: &str, node: &str) -> bool {
    host != node && host != CLIENTS
}

/// Returns whether the message log shows that only clients delivered data to `node` between `from` and `to`.
fn received_no_peer_data(context: &ReportContext<'_>, node: &str, from: Duration, to: Duration) -> bool {
    let is_late = |message: &Message| message.time() >= to;
    // A real-time run does not record the traffic between nodes, and a message log can end early.
    let is_recorded = !context.case.is_nondeterministic() && context.recording.record.messages.iter().any(is_late);
    is_recorded && !senders(context, node, from, to).any(|host| is_peer(host, node))
}

/// If the operation blamed for the violation is a read, returns the last write acknowledged before that read started,
/// followed by the read.
fn find_write_and_read<'s, 'a>(
    evidence: &Evidence,
    operations: &[&'s Operation<'a>],
) -> Option<[&'s Operation<'a>; 2]> {
    let read = *operations.iter().find(|read| Some(read.index()) == evidence.culprit && read.f() == "read")?;
    let is_earlier_write = |write: &&Operation<'_>| {
        write.f() != "read" && is_acknowledged(write) && write.completion().is_some_and(|end| end.index < read.index())
    };
    Some([operations.iter().copied().filter(is_earlier_write).max_by_key(|write| write.completed_at())?, read])
}

/// Names the node that completed a successful operation.
fn describe_operation(context: &ReportContext<'_>, operation: &Operation<'_>) -> Option<Fact> {
    let (node, at) = (operation.invocation().node?, context.end_time(operation));
    let (verb, noun) = match operation.f() {
        "read" => ("served", "read"),
        "txn" => ("committed", "transaction"),
        f @ ("write" | "add" | "broadcast" | "enqueue" | "increment") => {
            (if is_acknowledged(operation) { "acknowledged" } else { "refused" }, f)
        }
        _ => ("responded to", "operation"),
    };
    // The history has the time at which the client received the response, which is later than the node's action.
    let received_at = format_timestamp(at);
    Some((at, format!("{node} {verb} {noun} #{} (response received at {received_at}).", operation.index())))
}

/// Describes a fault. A partition is described from the perspective of the most isolated node in `nodes`.
pub(crate) fn describe_fault(context: &ReportContext<'_>, fault: &FaultWindow, nodes: &[&str]) -> Option<Fact> {
    let step = context.fault_step(fault.step_id)?;
    let targets = target_hosts(context, step);
    let hosts = format_list(&targets);
    let [from, to] = fault.timestamps();
    let verb = was_or_were(targets.len());
    let sentence = match (step.fault.family(), most_isolated_node(context, step, &targets, nodes)) {
        ("partition", Some((node, peers))) => format!("{node} was partitioned from {peers} between {from} and {to}."),
        ("one-way", Some((node, peers))) => format!("{node} could not send to {peers} between {from} and {to}."),
        ("flapping", Some((node, peers))) => {
            format!("{node} was intermittently partitioned from {peers} between {from} and {to}.")
        }
        ("crash", _) => format!("{hosts} {verb} killed at {from} and restarted at {to}."),
        ("amnesia", _) => format!("{hosts} {verb} killed at {from} and restarted with an empty disk at {to}."),
        ("replace", _) => format!("{hosts} {verb} lost at {from} and replaced with an empty host at {to}."),
        ("restore", _) => format!("{hosts} {verb} backed up at {from} and restarted from that backup at {to}."),
        ("stop", _) => format!("{hosts} received a stop signal at {from} and restarted at {to}."),
        ("kill-child", _) => format!("A child process on {hosts} was killed at {from}."),
        _ if step.fault.acts_on_program() => {
            format!("Between {from} and {to}, netsplit injected a fault: {}.", fault.label)
        }
        ("pause", _) => format!("{hosts} {verb} paused between {from} and {to}."),
        ("power-loss", _) => {
            let discarded_data = discarded_bytes(context, step).map(|bytes| {
                let is_torn = matches!(step.fault, netsplit_nemesis::Fault::PowerLoss { torn_permille: 1.., .. });
                let tear = if is_torn { ", and may have left part of a write" } else { "" };
                format!(
                    " The power loss discarded {} that had not been synced to disk{tear}.",
                    format_count(bytes, "byte")
                )
            });
            format!("{hosts} lost power at {from} and restarted at {to}.{}", discarded_data.unwrap_or_default())
        }
        _ => format!("A fault was active between {from} and {to}: {}.", truncate(&fault.label)),
    };
    Some((fault.start_time, sentence))
}

/// Returns the node that a fault separates from the most hosts, and a list of these hosts. Ties go to the earlier node.
fn most_isolated_node<'n>(
    context: &ReportContext<'_>,
    step: &FaultStep,
    targets: &[String],
    nodes: &[&'n str],
) -> Option<(&'n str, String)> {
    let hosts = context.case.cluster().hosts_with_clients();
    let unreachable_peers = |node: &str| -> Vec<&str> {
        let peers = hosts.iter().map(String::as_str).filter(|peer| *peer != node);
        let blocked_peers = peers.filter(|peer| step.fault.blocks(targets, node, peer));
        blocked_peers.map(|peer| if peer == CLIENTS { "the clients" } else { peer }).collect()
    };
    let (node, peers) =
        nodes.iter().rev().map(|&node| (node, unreachable_peers(node))).max_by_key(|(_, peers)| peers.len())?;
    (!peers.is_empty()).then(|| (node, format_list(&peers)))
}

/// Returns whether a program's log line contains one of the lowercase `phrases`.
fn has_phrase(line: &log::LogLine<'_>, phrases: &[&str]) -> bool {
    let lowercase = line.text.to_ascii_lowercase();
    phrases.iter().any(|phrase| lowercase.contains(phrase))
}

/// Quotes the first log line between `from` and `to` that reports a new leader.
fn find_leader_change(context: &ReportContext<'_>, from: Duration, to: Duration) -> Option<Fact> {
    let mut lines = context.recording.log.host_lines().filter(|line| (from..=to).contains(&line.time));
    let line = lines.find(|line| has_phrase(line, BECAME_LEADER_PHRASES) || has_phrase(line, LEADER_CHANGE_PHRASES))?;
    let text = quote(&log_format::format_line(context.case, line.text));
    Some((line.time, format!("{} logged a change of leader at {}: `{text}`.", line.host, format_timestamp(line.time))))
}

/// Returns the last node that logged its own election before the time `before`, and the time of that log line.
///
/// Only the logs of built-in servers are considered, because another program may use the same words to describe a peer.
fn last_leader<'r>(context: &ReportContext<'r>, before: Duration) -> Option<(Duration, &'r str)> {
    context.case.program_config()?.built_in_server()?;
    let elections =
        context.recording.log.host_lines().filter(|line| line.time < before && has_phrase(line, BECAME_LEADER_PHRASES));
    elections.last().map(|line| (line.time, line.host))
}

/// Quotes the first timeout or retry that `node` logged while `write` was in progress.
fn retry_fact(context: &ReportContext<'_>, node: &str, write: &Operation<'_>) -> Option<Fact> {
    let write_interval = write.invocation().time..=context.end_time(write);
    let mut lines =
        context.recording.log.host_lines().filter(|line| line.host == node && write_interval.contains(&line.time));
    let line = lines.find(|line| has_phrase(line, RETRY_PHRASES))?;
    let (text, at) = (quote(&log_format::format_line(context.case, line.text)), format_timestamp(line.time));
    Some((line.time, format!("{node} logged `{text}` at {at}, while #{} was in progress.", write.index())))
}

/// Describes why data from `source` may not have reached `reader` between `from` and `to`, or which hosts it may have
/// passed through.
pub(super) fn describe_data_flow(
    context: &ReportContext<'_>,
    source: &str,
    reader: &str,
    from: Duration,
    to: Duration,
) -> Option<String> {
    // A real-time run does not record the traffic between nodes.
    if source == reader || context.case.is_nondeterministic() {
        return None;
    }
    let messages = &context.recording.record.messages;
    let endpoints = |message: &Message| [message.from, message.to].map(|host| host_name(context, host));
    let contacted_hosts = |node: &str| -> BTreeSet<&str> {
        let links = messages.iter().map(endpoints).filter(|link| link.contains(&node));
        links.flatten().filter(|host| is_peer(host, node)).collect()
    };
    let (source_contacts, reader_contacts) = (contacted_hosts(source), contacted_hosts(reader));
    if !source_contacts.contains(reader) {
        let shared_contacts: Vec<&str> = source_contacts.intersection(&reader_contacts).copied().collect();
        if !shared_contacts.is_empty() {
            let shared_contacts = format_list(&shared_contacts);
            return Some(format!(
                "{source} and {reader} never contacted each other, but both had connections with {shared_contacts}."
            ));
        }
    }
    senders(context, reader, from, to).all(|sender| sender != source).then(|| {
        format!(
            "{reader} received no data directly from {source} between the start of the write and the end of the read."
        )
    })
}

fn quote(output: &str) -> String {
    truncate_to(&output.replace('`', "'"), MAX_QUOTE_CHARS)
}
