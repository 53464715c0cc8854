//! The Cause line for real programs.
//!
//! netsplit cannot look inside a real program. The line therefore lists only recorded facts, in chronological order: which node
//! acknowledged the write, which faults hit the nodes, and which node served the read.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::{Evidence, Operation};
use netsplit_nemesis::{CLIENTS, Step};
use netsplit_runtime::net::message_log::{Message, MessageEvent};

use super::story::{Fault, Story};
use super::{flights, program_log, words};
use crate::judge::crashes;
use crate::judge::stack_trace::StackTrace;
use crate::recording::mistakes::CRASHED;
use crate::recording::{Mistake, log};

/// The maximum number of faults that the line describes.
const MAX_FAULTS: usize = 3;

/// The maximum number of operations whose nodes the line names.
const MAX_OPERATIONS: usize = 4;

/// The maximum length of quoted output.
const MAX_QUOTE_CHARS: usize = 160;

/// Lowercase phrases with which a node of a built-in server logs that it has become the leader itself.
const OWN_LEADERSHIP: &[&str] = &["became leader", "entering leader state", "transition to primary complete"];

/// Other lowercase phrases with which common servers log a change of leader.
const LEADER_CHANGES: &[&str] = &["+switch-master", "failover election won", "selected new timeline"];

/// Lowercase phrases with which programs log that a request timed out or is retried.
const RETRIES: &[&str] = &["timed out", "retry"];

/// The key in a fault's `hits` for the data that a power loss discarded.
const UNSYNCED_BYTES: &str = "unsynced bytes lost";

/// A sentence, and the time by which it is sorted.
type Fact = (Duration, String);

/// Returns the line. Returns `None` for a simulated system, or if the recording shows nothing beyond the violation itself.
pub(super) fn sentence(story: &Story<'_>) -> Option<String> {
    let (_, evidence) = story.witness().filter(|_| !story.case.settings().has_known_design)?;
    let mut facts = if evidence.anomaly == CRASHED { crash(story)? } else { violation(story, evidence)? };
    facts.sort_by_key(|(at, _)| *at);
    Some(facts.into_iter().map(|(_, sentence)| sentence).collect::<Vec<_>>().join(" "))
}

/// Returns whether the evidence consists of a write whose loss shows only at the end of the run, such as a job that is never dequeued.
pub(super) fn is_lost_until_end(evidence: &Evidence) -> bool {
    evidence.anomaly == "lost" && evidence.culprit.is_some() && evidence.culprit == evidence.operations.first().copied()
}

/// Describes the last fault before the first crash, and the place in the code where the program failed.
fn crash(story: &Story<'_>) -> Option<Vec<Fact>> {
    let noted = story.recording.mistakes.iter().find(|mistake| mistake.kind == CRASHED).cloned();
    let Mistake { node, at, .. } = noted.or_else(|| crashes::of(story.case, story.recording).into_iter().next())?;
    let StackTrace { exception, location, .. } = StackTrace::before_exit(&story.recording.log, &node, at)?;
    let location = location.map(|frame| format!(" The innermost stack frame is `{}`.", quote(&frame)));
    let thrown = format!("{node} printed `{}` and exited at {}.", quote(&exception), words::at(at));
    let last_fault = story.faults().filter(|fault| fault.effective && fault.from <= at).max_by_key(|fault| fault.from);
    let last_fault = last_fault.and_then(|fault| describe_fault(story, &fault, &[&node]));
    Some(last_fault.into_iter().chain([(at, thrown + &location.unwrap_or_default())]).collect())
}

/// Describes where the operations of a counterexample ran, and what happened to the nodes in the meantime.
fn violation(story: &Story<'_>, evidence: &Evidence) -> Option<Vec<Fact>> {
    let all: Vec<&Operation<'_>> = evidence.operations.iter().filter_map(|&index| story.operation(index)).collect();
    let pair = write_and_read(evidence, &all);
    let mut operations = pair.map_or(all, Vec::from);
    operations.retain(|operation| words::class(operation) == "ok");
    let from = operations.iter().map(|operation| operation.invocation.time).min()?;
    let last_end = operations.iter().map(|operation| story.ends(operation)).max()?;
    let to = if is_lost_until_end(evidence) { story.end } else { last_end };
    let nodes: Vec<&str> = operations.iter().filter_map(|operation| operation.invocation.node.as_deref()).collect();

    let mut facts = Vec::new();
    if operations.len() <= MAX_OPERATIONS {
        facts.extend(operations.iter().filter_map(|operation| describe_operation(story, operation)));
    }
    let mut faults: Vec<Fault> = story.faults().filter(|fault| fault.effective && fault.from <= to).collect();
    // A shrunk run needs all of its few faults, even a fault that ended before the first operation.
    if faults.len() > MAX_FAULTS {
        faults.retain(|fault| fault.to >= from);
    }
    facts.extend(faults.iter().take(MAX_FAULTS).filter_map(|fault| describe_fault(story, fault, &nodes)));
    if let Some(next) = faults.get(MAX_FAULTS) {
        facts.push((next.from, format!("{} followed.", words::count(faults.len() - MAX_FAULTS, "more fault"))));
    }
    let since = faults.iter().map(|fault| fault.from).fold(from, Duration::min);
    let change = leader_change(story, since, to);
    let leader = last_leader(story, since).filter(|_| change.is_none());
    facts.extend(change);
    facts.extend(
        leader.map(|(at, node)| (at, format!("{node} logged at {} that it had become the leader.", words::at(at)))),
    );
    if let (Some([write, _]), &[writer, reader]) = (pair, nodes.as_slice()) {
        facts.extend(retry(story, writer, write));
        let source = leader.map(|(_, node)| node).filter(|node| *node != reader).unwrap_or(writer);
        facts.extend(data_flow(story, source, reader, from, to).map(|sentence| (to, sentence)));
    }
    (!facts.is_empty()).then_some(facts)
}

/// Returns the last write that was acknowledged before the culprit started, and the culprit, if the culprit is a read.
fn write_and_read<'s, 'a>(evidence: &Evidence, all: &[&'s Operation<'a>]) -> Option<[&'s Operation<'a>; 2]> {
    let read = *all.iter().find(|read| Some(read.index()) == evidence.culprit && read.f() == "read")?;
    let is_earlier_write = |write: &&Operation<'_>| {
        write.f() != "read"
            && words::class(write) == "ok"
            && write.completion.is_some_and(|end| end.index < read.index())
    };
    Some([all.iter().copied().filter(is_earlier_write).max_by_key(|write| write.completed_at)?, read])
}

/// Names the node that completed a successful operation.
fn describe_operation(story: &Story<'_>, operation: &Operation<'_>) -> Option<Fact> {
    let (node, at) = (operation.invocation.node.as_deref()?, story.ends(operation));
    let (verb, noun) = match operation.f() {
        "read" => ("served", "read"),
        "txn" => ("committed", "transaction"),
        f @ ("write" | "add" | "broadcast" | "enqueue" | "increment") => ("acknowledged", f),
        _ => ("responded to", "operation"),
    };
    Some((at, format!("{node} {verb} {noun} #{} at {}.", operation.index(), words::at(at))))
}

/// Describes a fault. A partition is described from the side of the most isolated of `nodes`.
fn describe_fault(story: &Story<'_>, fault: &Fault, nodes: &[&str]) -> Option<Fact> {
    let step = story.case.schedule.iter().find(|step| step.id == fault.step)?;
    let targets = flights::aimed_at(story, step);
    let (hosts, from, to) = (words::listed(&targets), words::at(fault.from), words::at(fault.to));
    let was = if targets.len() == 1 { "was" } else { "were" };
    let sentence = match (step.fault.family(), most_isolated(story, step, &targets, nodes)) {
        ("partition", Some((node, peers))) => format!("{node} was partitioned from {peers} between {from} and {to}."),
        ("one-way", Some((node, peers))) => format!("{node} could not send to {peers} between {from} and {to}."),
        ("flapping", Some((node, peers))) => {
            format!("{node} was intermittently partitioned from {peers} between {from} and {to}.")
        }
        ("crash", _) => format!("{hosts} {was} killed at {from} and restarted at {to}."),
        ("amnesia", _) => format!("{hosts} {was} killed at {from} and restarted with an empty disk at {to}."),
        ("pause", _) => format!("{hosts} {was} paused between {from} and {to}."),
        ("power-loss", _) => {
            let lost = story.recording.impacts.get(&step.id).and_then(|impact| impact.counts.get(UNSYNCED_BYTES));
            let lost = lost.filter(|bytes| **bytes > 0).map(|bytes| {
                format!(" The power loss discarded {} that had not been synced to disk.", words::count(*bytes, "byte"))
            });
            format!("{hosts} lost power at {from} and restarted at {to}.{}", lost.unwrap_or_default())
        }
        _ => format!("A fault was active between {from} and {to}: {}.", words::clipped(&fault.name)),
    };
    Some((fault.from, sentence))
}

/// Returns the node that a fault keeps from reaching the most hosts, and a list of these hosts. Ties go to the earlier node.
fn most_isolated<'n>(
    story: &Story<'_>,
    step: &Step,
    targets: &[String],
    nodes: &[&'n str],
) -> Option<(&'n str, String)> {
    let hosts = story.case.cluster().everyone();
    let unreachable = |node: &str| -> Vec<&str> {
        let peers = hosts.iter().map(String::as_str).filter(|peer| *peer != node);
        let blocked = peers.filter(|peer| step.fault.blocks(targets, node, peer));
        blocked.map(|peer| if peer == CLIENTS { "the clients" } else { peer }).collect()
    };
    let (node, peers) =
        nodes.iter().rev().map(|&node| (node, unreachable(node))).max_by_key(|(_, peers)| peers.len())?;
    (!peers.is_empty()).then(|| (node, words::listed(&peers)))
}

/// Returns whether a program's log line contains one of the lowercase `phrases`.
fn has_phrase(line: &log::Line<'_>, phrases: &[&str]) -> bool {
    let lowercase = line.text.to_ascii_lowercase();
    phrases.iter().any(|phrase| lowercase.contains(phrase))
}

/// Quotes the first log line between `from` and `to` that reports a new leader.
fn leader_change(story: &Story<'_>, from: Duration, to: Duration) -> Option<Fact> {
    let mut lines = log::lines(&story.recording.log).filter(|line| (from..=to).contains(&line.at));
    let line = lines.find(|line| has_phrase(line, OWN_LEADERSHIP) || has_phrase(line, LEADER_CHANGES))?;
    let text = quote(&program_log::shown(story.case, line.text));
    Some((line.at, format!("{} logged a change of leader at {}: `{text}`.", line.host, words::at(line.at))))
}

/// Returns the last node that logged its own election before `before`, with the time of that line.
///
/// Only the logs of built-in servers count, because another program may use the same words about a peer.
fn last_leader<'r>(story: &Story<'r>, before: Duration) -> Option<(Duration, &'r str)> {
    story.case.cluster.as_ref()?.ready_made()?;
    let elections =
        log::lines(&story.recording.log).filter(|line| line.at < before && has_phrase(line, OWN_LEADERSHIP));
    elections.last().map(|line| (line.at, line.host))
}

/// Quotes the first timeout or retry that `node` logged while `write` was in progress.
fn retry(story: &Story<'_>, node: &str, write: &Operation<'_>) -> Option<Fact> {
    let during = write.invocation.time..=story.ends(write);
    let mut lines = log::lines(&story.recording.log).filter(|line| line.host == node && during.contains(&line.at));
    let line = lines.find(|line| has_phrase(line, RETRIES))?;
    let (text, at) = (quote(&program_log::shown(story.case, line.text)), words::at(line.at));
    Some((line.at, format!("{node} logged `{text}` at {at}, while #{} was in progress.", write.index())))
}

/// Describes why data from `source` may not have reached `reader` between `from` and `to`, or which way it took.
fn data_flow(story: &Story<'_>, source: &str, reader: &str, from: Duration, to: Duration) -> Option<String> {
    // A run in real time does not record the traffic between nodes.
    if source == reader || story.case.cannot_repeat() {
        return None;
    }
    let messages = &story.recording.record.messages;
    let ends = |message: &Message| [message.from, message.to].map(|host| flights::host(story, host));
    let contacts = |node: &str| -> BTreeSet<&str> {
        let links = messages.iter().map(ends).filter(|link| link.contains(&node));
        links.flatten().filter(|host| *host != node && *host != CLIENTS).collect()
    };
    let (of_source, of_reader) = (contacts(source), contacts(reader));
    if !of_source.contains(reader) {
        let shared: Vec<&str> = of_source.intersection(&of_reader).copied().collect();
        if !shared.is_empty() {
            let shared = words::listed(&shared);
            return Some(format!(
                "{source} and {reader} never contacted each other, but both had connections with {shared}."
            ));
        }
    }
    let is_delivery = |message: &Message| {
        message.what == MessageEvent::Deliver
            && message.size_bytes > 0
            && (from..=to).contains(&Duration::from_nanos(message.time_ns))
            && ends(message) == [source, reader]
    };
    (!messages.iter().any(is_delivery)).then(|| {
        format!(
            "{reader} received no data directly from {source} between the start of the write and the end of the read."
        )
    })
}

fn quote(output: &str) -> String {
    words::clipped_to(&output.replace('`', "'"), MAX_QUOTE_CHARS)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Report;
    use crate::tests::found::found;

    #[test]
    fn nodes_that_share_only_a_database_are_not_called_silent() {
        let (trial, _) = found("redis-stale-cache", "register", "none");
        let (case, recording, results) = (&trial.case, &trial.recording, &trial.results);
        let story = Story::of(&Report { case, recording, results, replay: "", frequency: None });
        assert_eq!(
            data_flow(&story, "n1", "n2", Duration::ZERO, story.end).as_deref(),
            Some("n1 and n2 never contacted each other, but both had connections with redis.")
        );
        assert_eq!(data_flow(&story, "redis", "n2", Duration::ZERO, story.end), None);
    }
}
