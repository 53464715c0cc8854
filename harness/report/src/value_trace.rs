//! Traces a missing value through the states that nodes report, to find which nodes stored the value and when they lost
//! it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use netsplit_checker::{Evidence, Operation, Outcome, Value};
use netsplit_runtime::annotations::Role;
use netsplit_runtime::node::monitor::states::{NodeState, StateChange};

use super::context::ReportContext;
use super::formatting;
use super::protocol_trace::TimedSentence;

/// The maximum number of elections to mention. The most recent elections are kept.
const MAX_ELECTIONS: usize = 2;

/// A statement about node state that is backed by the recording.
#[derive(Debug)]
pub(super) struct Fact<'r> {
    /// The time to which the statement refers.
    pub(super) at: Duration,
    /// The statement.
    pub(super) kind: FactKind<'r>,
}

/// The kinds of [`Fact`]. "The value" is the value that the anomalous read should have returned.
#[derive(Debug)]
pub(super) enum FactKind<'r> {
    /// Exactly these running nodes held the value when the write was acknowledged.
    Acknowledged { write: u64, holders: Vec<&'r str> },
    /// These nodes applied the value and lost it again, before the client received the acknowledgment.
    AppliedEarlier { write: u64, nodes: Vec<&'r str> },
    /// These nodes applied the value after the acknowledgment, and held it until they stopped.
    Replicated { nodes: Vec<&'r str> },
    /// The node reported a leading role that differs from its previous role.
    Elected { node: &'r str, role: String },
    /// The last running nodes that held the value discarded it or stopped, all at the same time. No node held it again
    /// before the read ended.
    Dropped { nodes: Vec<&'r str>, has_stopped: bool },
    /// The node that served the read had not finished loading its data when the read started.
    Starting { read: u64, node: &'r str },
    /// When the read started, `holders` had the value. `node` did not have the value at any time during the read.
    Behind { read: u64, write: u64, node: &'r str, holders: Vec<&'r str> },
}

impl fmt::Display for Fact<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let timestamp = formatting::format_timestamp(self.at);
        match &self.kind {
            FactKind::Acknowledged { write, holders } => {
                let only_prefix = if holders.len() == 1 { "only " } else { "" };
                write!(
                    f,
                    "At {timestamp}, when #{write} was acknowledged, {only_prefix}{} had applied it.",
                    formatting::format_list(holders)
                )
            }
            FactKind::AppliedEarlier { write, nodes } => {
                write!(f, "By {timestamp}, {} had applied #{write}.", formatting::format_list(nodes))
            }
            FactKind::Replicated { nodes } => {
                write!(f, "By {timestamp}, {} had also applied it.", formatting::format_list(nodes))
            }
            FactKind::Elected { node, role } => write!(f, "At {timestamp}, {node} became {role}."),
            FactKind::Dropped { nodes, has_stopped: true } => {
                write!(
                    f,
                    "At {timestamp}, {} went down. No other running node had the write.",
                    formatting::format_list(nodes)
                )
            }
            FactKind::Dropped { nodes, has_stopped: false } => {
                write!(
                    f,
                    "At {timestamp}, {} discarded the write. No other running node had it.",
                    formatting::format_list(nodes)
                )
            }
            FactKind::Starting { read, node } => {
                write!(f, "When #{read} was sent, {node} was still starting and had not finished loading its data.")
            }
            FactKind::Behind { read, write, node, holders } => {
                let holders = formatting::format_list(holders);
                write!(
                    f,
                    "At {timestamp}, when #{read} started, the value of #{write} was visible on {holders} but not on {node}."
                )
            }
        }
    }
}

/// Returns the facts as sentences. The result is empty if the nodes reported nothing relevant.
pub(super) fn describe_facts(context: &ReportContext<'_>) -> Vec<TimedSentence> {
    let (_, facts) = collect_facts(context).unwrap_or_default();
    facts.iter().map(|fact| (fact.at, fact.to_string())).collect()
}

/// For a stale read, names an earlier read at the same node that overlapped the newer write and returned the old value.
pub(super) fn describe_overlapping_read(context: &ReportContext<'_>) -> Option<String> {
    let (_, evidence) = context.counterexample().filter(|(_, evidence)| evidence.anomaly == "stale-read")?;
    let stale_read = context.operation(evidence.culprit?).filter(|read| read.f() == "read")?;
    let (node, old_value) = (stale_read.invocation.node.as_deref()?, &stale_read.completion?.value);
    let write = find_missed_write(context, evidence).filter(|_| !old_value.is_nil())?;
    let write_end = write.completion?.index;
    let overlapping_reads = context.operations.iter().filter(|read| {
        read.f() == "read"
            && formatting::is_ok(read)
            && read.invocation.key == stale_read.invocation.key
            && read.invocation.node.as_deref() == Some(node)
            && read.index() < write_end
            && read
                .completion
                .is_some_and(|end| (write.index()..stale_read.index()).contains(&end.index) && end.value == *old_value)
    });
    let read = overlapping_reads.max_by_key(|read| read.completed_at)?;
    Some(format!(
        "An earlier read at {node}, #{}, overlapped write #{} and returned the old value at {}.",
        read.index(),
        write.index(),
        formatting::format_timestamp(context.end_time(read))
    ))
}

/// Returns the missing value and the facts about it in chronological order.
pub(super) fn collect_facts<'r>(context: &'r ReportContext<'_>) -> Option<(String, Vec<Fact<'r>>)> {
    let (_, evidence) = context.counterexample()?;
    let read = context.operation(evidence.culprit?)?;
    let (value, mut facts) = trace_value(context, evidence, read).unwrap_or_default();
    facts.extend(startup_fact(context, read));
    facts.sort_by_key(|fact| fact.at);
    (!facts.is_empty()).then_some((value, facts))
}

/// Returns a fact if the node that served `read` last reported that it was starting.
fn startup_fact<'r>(context: &'r ReportContext<'_>, read: &Operation<'_>) -> Option<Fact<'r>> {
    let (read_start, node) = (read.invocation.time, read.invocation.node.as_deref()?);
    let is_role_change = |state: &&NodeState| *state.node == *node && !matches!(state.says, StateChange::Holds(..));
    let latest_state = context.states().iter().filter(is_role_change).rfind(|state| state.at <= read_start)?;
    let StateChange::Role(role) = &latest_state.says else { return None };
    // A node that finished loading during the read may have served the read from its loaded data.
    let is_unchanged = !context
        .states()
        .iter()
        .filter(is_role_change)
        .any(|later_state| read_start < later_state.at && later_state.at <= context.end_time(read));
    (is_unchanged && *context.recording.typed_role(role)? == Role::starting())
        .then(|| Fact { at: read_start, kind: FactKind::Starting { read: read.index(), node: &latest_state.node } })
}

/// Returns the value that `read` missed, and the facts about the nodes that held the value.
fn trace_value<'r>(
    context: &'r ReportContext<'_>,
    evidence: &Evidence,
    read: &Operation<'_>,
) -> Option<(String, Vec<Fact<'r>>)> {
    let write = match evidence.anomaly.as_str() {
        "lost" => context.missed_write(evidence)?,
        "stale-read" => find_missed_write(context, evidence)?,
        _ => return None,
    };
    let value = value_text(&write.invocation.value)?;
    // A register loses a value legitimately when another write replaces it.
    let may_be_replaced = evidence.anomaly == "stale-read" && has_later_write(context, write, read);
    let loss_facts = if may_be_replaced { None } else { trace_lost_value(context, write, read, &value) };
    let facts = loss_facts
        .or_else(|| trace_early_loss(context, write, read, &value).filter(|_| !may_be_replaced))
        .or_else(|| Some(vec![lagging_node_fact(context, write, read, &value)?]))?;
    Some((value, facts))
}

/// Returns the acknowledged write of the only value that a stale read could legally return.
fn find_missed_write<'s, 'a>(context: &'s ReportContext<'a>, evidence: &Evidence) -> Option<&'s Operation<'a>> {
    let [legal_value] = evidence.legal.as_slice() else { return None };
    // Concurrent writes have no newest value, so the nodes' copies do not explain the read.
    if has_concurrent_writes(context, evidence) {
        return None;
    }
    let mut operations = evidence.operations.iter().filter_map(|&index| context.operation(index));
    operations.rfind(|write| formatting::is_ok(write) && write.invocation.value.to_string() == *legal_value)
}

/// Returns whether another write to the same key may have taken effect after `write` and before `read` ended.
fn has_later_write(context: &ReportContext<'_>, write: &Operation<'_>, read: &Operation<'_>) -> bool {
    let mut other_writes =
        context.operations.iter().filter(|other_op| other_op.index() != write.index() && other_op.f() != "read");
    other_writes.any(|other_op| {
        other_op.invocation.key == write.invocation.key
            && !matches!(other_op.outcome(), Outcome::Fail)
            && other_op.invocation.time <= context.end_time(read)
            && context.end_time(other_op) > write.invocation.time
    })
}

/// Traces an acknowledged value that no running node holds when the read ends.
fn trace_lost_value<'r>(
    context: &'r ReportContext<'_>,
    write: &Operation<'_>,
    read: &Operation<'_>,
    value: &str,
) -> Option<Vec<Fact<'r>>> {
    let (ack_time, read_end) = (write.completion?.time, context.end_time(read));
    let mut copies = ValueCopies::default();
    let (mut holders, mut losses) = (BTreeSet::new(), Vec::new());
    let mut apply_times: BTreeMap<&str, Duration> = BTreeMap::new();
    let mut roles: BTreeMap<&str, &str> = BTreeMap::new();
    let mut elections: Vec<(Duration, &str, String)> = Vec::new();
    for state in context.states().iter().filter(|state| state.at <= read_end) {
        let was_held = copies.holders().contains(&*state.node);
        copies.apply_report(&state.node, &state.says, value);
        if let StateChange::Role(role) = &state.says
            && roles.insert(&state.node, role) != Some(role)
            && let Some(role) = context.recording.typed_role(role).filter(|role| role.is_leader)
        {
            let term = role.term.map(|(term_label, number)| format!(" ({term_label} {number})")).unwrap_or_default();
            elections.push((state.at, &state.node, format!("{}{term}", role.name)));
        }
        if state.at <= ack_time {
            holders = copies.holders();
        } else if was_held && !copies.holders().contains(&*state.node) {
            losses.push(state);
        } else if !was_held && copies.holders().contains(&*state.node) {
            apply_times.insert(&state.node, state.at);
        }
    }
    let drop_fact = final_loss_fact(context, &losses).filter(|_| copies.holders().is_empty() && !holders.is_empty())?;
    // An initial leader, or a leader that has the value, does not explain the loss.
    elections.retain(|(at, node, _)| !holders.contains(node) && *at <= drop_fact.at && !at.is_zero());
    elections.reverse();
    elections.dedup_by_key(|(_, node, _)| *node);
    elections.truncate(MAX_ELECTIONS);
    let recent_elections = elections.into_iter().rev();
    let mut facts: Vec<Fact<'_>> =
        recent_elections.map(|(at, node, role)| Fact { at, kind: FactKind::Elected { node, role } }).collect();
    if let FactKind::Dropped { nodes, has_stopped: true } = &drop_fact.kind {
        apply_times.retain(|node, _| nodes.contains(node) && !holders.contains(node));
        if let Some(&at) = apply_times.values().max() {
            let kind = FactKind::Replicated { nodes: apply_times.into_keys().collect() };
            facts.insert(facts.partition_point(|fact| fact.at <= at), Fact { at, kind });
        }
    }
    let kind = FactKind::Acknowledged { write: write.index(), holders: holders.into_iter().collect() };
    facts.insert(facts.partition_point(|fact| fact.at <= ack_time), Fact { at: ack_time, kind });
    facts.push(drop_fact);
    Some(facts)
}

/// Traces a value whose last copies were lost while the acknowledgment was on its way to the client.
fn trace_early_loss<'r>(
    context: &'r ReportContext<'_>,
    write: &Operation<'_>,
    read: &Operation<'_>,
    value: &str,
) -> Option<Vec<Fact<'r>>> {
    let mut copies = ValueCopies::default();
    let (mut apply_times, mut losses) = (BTreeMap::new(), Vec::new());
    for state in context.states().iter().filter(|state| state.at <= context.end_time(read)) {
        let was_held = copies.holders().contains(&*state.node);
        copies.apply_report(&state.node, &state.says, value);
        match (was_held, copies.holders().contains(&*state.node)) {
            (false, true) => _ = apply_times.insert(&*state.node, state.at),
            (true, false) => losses.push(state),
            _ => {}
        }
    }
    let drop_fact = final_loss_fact(context, &losses)
        .filter(|fact| copies.holders().is_empty() && fact.at <= context.end_time(write))?;
    let FactKind::Dropped { nodes, .. } = &drop_fact.kind else { return None };
    let at = *nodes.iter().filter_map(|node| apply_times.get(node)).max().filter(|at| **at < drop_fact.at)?;
    Some(vec![Fact { at, kind: FactKind::AppliedEarlier { write: write.index(), nodes: nodes.clone() } }, drop_fact])
}

/// Returns whether a node still had the write that the anomalous read missed. The evidence is a state that a node
/// reported, or a final read at another node.
pub(super) fn is_value_held_elsewhere(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    let Some(write) = context.missed_write(evidence) else { return false };
    let (key, value) = (&write.invocation.key, &write.invocation.value);
    let settle_time = Duration::from_millis(context.case.settled_ms());
    let final_reads = context
        .operations
        .iter()
        .filter(|read| read.invocation.time >= settle_time && read.invocation.key == *key && formatting::is_ok(read));
    let mut final_values = final_reads.filter_map(|read| Some(&read.completion?.value));
    final_values.any(|result| result == value || result.as_list().is_some_and(|elements| elements.contains(value)))
        || is_stored_at_end(context, &Value::Nil, value)
}

/// Returns whether a node had `value` under `key` when the run ended. A nil key matches every key.
pub(super) fn is_stored_at_end(context: &ReportContext<'_>, key: &Value, value: &Value) -> bool {
    let Some(value) = value_text(value) else { return false };
    let mut copies = ValueCopies::default();
    for state in context.states() {
        // A node that the test stops permanently keeps its disk.
        let is_dead = state.at >= context.heal_time() && context.case.dead.iter().any(|node| **node == *state.node);
        if !is_dead {
            copies.apply_report(&state.node, &state.says, &value);
        }
    }
    let key = value_text(key);
    copies.0.values().flatten().any(|stored_key| key.as_ref().is_none_or(|key| contains_word(stored_key, key)))
}

/// Describes the most recent entries of `losses`. `losses` contains the state reports in which a node lost the value,
/// in chronological order.
fn final_loss_fact<'r>(context: &ReportContext<'_>, losses: &[&'r NodeState]) -> Option<Fact<'r>> {
    let last_loss = losses.last()?;
    let (at, has_stopped) = (last_loss.at, last_loss.says == StateChange::Nothing);
    let final_losses = || losses.iter().filter(|loss| loss.at == at);
    // The time of a stop is known only if a fault caused it.
    let has_known_time = |loss: &NodeState| !has_stopped || context.stop_times(&loss.node).contains(&at);
    let nodes: BTreeSet<&str> = final_losses().map(|loss| &*loss.node).collect();
    final_losses()
        .all(|loss| (loss.says == StateChange::Nothing) == has_stopped && has_known_time(loss))
        .then(|| Fact { at, kind: FactKind::Dropped { nodes: nodes.into_iter().collect(), has_stopped } })
}

/// Returns a fact if other nodes had the value while the node that served the read did not.
fn lagging_node_fact<'r>(
    context: &'r ReportContext<'_>,
    write: &Operation<'_>,
    read: &Operation<'_>,
    value: &str,
) -> Option<Fact<'r>> {
    let (read_start, read_end) = (read.invocation.time, read.completion?.time);
    let states = context.states();
    // A node that never reports a value may have no storage of its own.
    let is_serving_node = |node: &str| read.invocation.node.as_deref() == Some(node);
    let node = &*states
        .iter()
        .find(|state| is_serving_node(&state.node) && matches!(state.says, StateChange::Holds(..)))?
        .node;
    let mut copies = ValueCopies::default();
    let mut holders = BTreeSet::new();
    for state in states.iter().filter(|state| state.at <= read_end) {
        copies.apply_report(&state.node, &state.says, value);
        if state.at <= read_start {
            holders = copies.holders();
        }
        if state.at >= read_start && copies.holders().contains(node) {
            return None;
        }
    }
    if holders.is_empty() || holders.contains(node) {
        return None;
    }
    let holders = holders.into_iter().collect();
    Some(Fact { at: read_start, kind: FactKind::Behind { read: read.index(), write: write.index(), node, holders } })
}

/// Returns whether two writes of the counterexample overlap in time.
fn has_concurrent_writes(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    let operations = evidence.operations.iter().filter_map(|&index| context.operation(index));
    let mut writes: Vec<_> = operations.filter(|operation| operation.f() != "read").collect();
    writes.sort_by_key(|write| write.invoked_at);
    writes.windows(2).any(|pair| pair[0].completed_at.is_none_or(|end| end > pair[1].invoked_at))
}

fn value_text(value: &Value) -> Option<String> {
    value.as_text().map(str::to_owned).or_else(|| (!value.is_nil()).then(|| value.to_string()))
}

/// Tracks the copies of one value. Maps each node that reports its state to the keys under which it stores the value.
#[derive(Default)]
struct ValueCopies<'r>(BTreeMap<&'r str, BTreeSet<&'r str>>);

impl<'r> ValueCopies<'r> {
    fn apply_report(&mut self, node: &'r str, change: &'r StateChange, value: &str) {
        let keys = self.0.entry(node).or_default();
        match change {
            StateChange::Nothing => keys.clear(),
            StateChange::Holds(key, Some(stored_value)) if contains_word(stored_value, value) => _ = keys.insert(key),
            StateChange::Holds(key, _) => _ = keys.remove(key.as_str()),
            StateChange::Role(_) => {}
        }
    }

    fn holders(&self) -> BTreeSet<&'r str> {
        self.0.iter().filter(|(_, keys)| !keys.is_empty()).map(|(node, _)| *node).collect()
    }
}

/// Returns whether `text` contains `value` as a whole word, and not only as part of a longer value.
pub(super) fn contains_word(text: &str, value: &str) -> bool {
    let is_word_char = |c: Option<char>| c.is_some_and(char::is_alphanumeric);
    !value.is_empty()
        && text.match_indices(value).any(|(offset, _)| {
            !is_word_char(text[..offset].chars().next_back())
                && !is_word_char(text[offset + value.len()..].chars().next())
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_only_whole_values() {
        for (text, expected) in [("…/42", true), ("[\"…/42\", 1]", true), ("…/421", false), ("", false)] {
            assert_eq!(contains_word(text, "…/42"), expected, "{text}");
        }
    }

    #[test]
    fn a_stopped_node_holds_no_value_until_it_reports_it_again() {
        let mut copies = ValueCopies::default();
        let reported_changes = [
            StateChange::Holds("a".into(), Some("x".into())),
            StateChange::Nothing,
            StateChange::Holds("b".into(), Some("x".into())),
        ];
        let holder_counts = reported_changes.each_ref().map(|state_change| {
            copies.apply_report("n1", state_change, "x");
            copies.holders().len()
        });
        assert_eq!(holder_counts, [1, 0, 1]);
    }
}
