//! Describes the protocol steps and the changes of leader that led to a counterexample, based on the nodes' reports.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_runtime::annotations::{ProtocolEvent, ProtocolStep, TransactionStep};
use netsplit_runtime::node::monitor::states::StateChange;

use super::context::ReportContext;
use super::formatting::{format_count, format_list, format_timestamp};

/// The maximum number of sentences about each kind of step. The most recent sentences are kept.
const MAX_SENTENCES: usize = 2;

/// The operations of the counterexample, and the time at which the last of them ended.
struct Scope<'s, 'a> {
    operations: Vec<&'s Operation<'a>>,
    end: Duration,
}

impl<'s, 'a> Scope<'s, 'a> {
    /// Returns `None` if the run has no counterexample that consists of operations.
    fn new(context: &'s ReportContext<'a>) -> Option<Scope<'s, 'a>> {
        let (_, evidence) = context.counterexample()?;
        let indexes: BTreeSet<u64> = evidence.operations.iter().copied().chain(evidence.culprit).collect();
        let operations: Vec<_> = indexes.into_iter().filter_map(|index| context.operation(index)).collect();
        let end = operations.iter().map(|operation| context.end_time(operation)).max()?;
        Some(Scope { operations, end })
    }
}

/// Returns whether `operation` was sent to `node` and was in progress at the time `at`.
fn is_running(context: &ReportContext<'_>, operation: &Operation<'_>, node: &str, at: Duration) -> bool {
    operation.invocation.node.as_deref() == Some(node)
        && (operation.invocation.time..=context.end_time(operation)).contains(&at)
}

/// Describes the reported protocol steps that concern the counterexample. Returns `None` if there are no such steps.
pub(super) fn describe_steps(context: &ReportContext<'_>) -> Option<String> {
    let scope = Scope::new(context)?;
    let events = &context.recording.contents.annotations.protocol_events;
    let events = &events[..events.partition_point(|event| event.at <= scope.end)];
    let sentences = [
        describe_transaction(context, &scope, events).unwrap_or_default(),
        keep_most_recent(describe_ignored_logs(events)),
        keep_most_recent(describe_stand_ins(context, &scope, events)),
        describe_dropped_hints(context, &scope, events).into_iter().collect(),
    ]
    .concat();
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

fn keep_most_recent(mut sentences: Vec<String>) -> Vec<String> {
    sentences.split_off(sentences.len().saturating_sub(MAX_SENTENCES))
}

/// The reported steps of one transaction.
struct Transaction<'e> {
    coordinator: &'e str,
    steps: Vec<(TransactionStep, &'e ProtocolEvent)>,
}

impl<'e> Transaction<'e> {
    fn events(&self, kind: TransactionStep) -> impl Iterator<Item = &'e ProtocolEvent> {
        self.steps.iter().filter(move |(step, _)| *step == kind).map(|(_, event)| *event)
    }

    /// Returns the first time at which `node` performed the step `kind`.
    fn time_of(&self, node: &str, kind: TransactionStep) -> Option<Duration> {
        self.events(kind).find(|event| &*event.node == node).map(|event| event.at)
    }

    fn participants(&self) -> BTreeSet<&'e str> {
        self.events(TransactionStep::Prepared).map(|event| &*event.node).collect()
    }

    /// Returns whether some participants, but not all, had applied their writes at the time `at`.
    fn is_partly_applied(&self, at: Duration) -> bool {
        let has_applied = |node: &&str| self.time_of(node, TransactionStep::Applied).is_some_and(|time| time <= at);
        let participants = self.participants();
        participants.iter().any(has_applied) && !participants.iter().all(has_applied)
    }
}

/// Describes a transaction of the counterexample that was only partly applied while another of its operations ran.
fn describe_transaction(
    context: &ReportContext<'_>,
    scope: &Scope<'_, '_>,
    events: &[ProtocolEvent],
) -> Option<Vec<String>> {
    let mut transactions: BTreeMap<&str, Transaction<'_>> = BTreeMap::new();
    for event in events {
        if let ProtocolStep::Transaction { id, coordinator, step } = &event.step {
            let transaction = transactions.entry(id).or_insert(Transaction { coordinator, steps: Vec::new() });
            transaction.steps.push((*step, event));
        }
    }
    transactions.values().find_map(|transaction| {
        let operation = find_client_operation(context, transaction)?;
        let is_in_scope = scope.operations.iter().any(|other| other.index() == operation.index());
        let is_visible_to = |other: &&Operation<'_>| {
            let period = other.invocation.time..=context.end_time(other);
            let apply_times = transaction.events(TransactionStep::Applied).map(|event| event.at);
            let mut times = apply_times.filter(|at| period.contains(at)).chain([other.invocation.time]);
            other.index() != operation.index() && times.any(|at| transaction.is_partly_applied(at))
        };
        (is_in_scope && scope.operations.iter().any(is_visible_to))
            .then(|| transaction_sentences(transaction, operation.index(), scope.end))
    })
}

/// Returns the client operation that started `transaction`, unless several operations could have started it.
fn find_client_operation<'s, 'a>(
    context: &'s ReportContext<'a>,
    transaction: &Transaction<'_>,
) -> Option<&'s Operation<'a>> {
    let prepare_time = transaction.events(TransactionStep::Prepared).next()?.at;
    let mut candidates = context.operations.iter().filter(|operation| {
        is_running(context, operation, transaction.coordinator, prepare_time)
            && !matches!(operation.f(), "read" | "snapshot")
    });
    candidates.next().filter(|_| candidates.next().is_none())
}

fn transaction_sentences(transaction: &Transaction<'_>, index: u64, end: Duration) -> Vec<String> {
    let participants: Vec<&str> = transaction.participants().into_iter().collect();
    let last_prepare = transaction.events(TransactionStep::Prepared).map(|event| event.at).max().unwrap_or_default();
    let coordinator = transaction.coordinator;
    let mut sentences = vec![format!(
        "{coordinator} coordinated #{index}, and the participants {} had prepared to vote yes by {}.",
        format_list(&participants),
        format_timestamp(last_prepare)
    )];
    for (step, event) in &transaction.steps {
        let action = match step {
            TransactionStep::Prepared => continue,
            TransactionStep::DecidedToCommit => "decided to commit",
            TransactionStep::Applied => "applied its part",
            TransactionStep::Aborted => "aborted its part",
        };
        sentences.push(format!("At {}, {} {action}.", format_timestamp(event.at), event.node));
    }
    let is_unfinished = |node: &&str| {
        [TransactionStep::Applied, TransactionStep::Aborted]
            .iter()
            .all(|step| transaction.time_of(node, *step).is_none())
    };
    let unfinished = participants.into_iter().filter(is_unfinished);
    sentences.extend(unfinished.map(|node| format!("{node} had not applied its part by {}.", format_timestamp(end))));
    sentences
}

/// Describes each recovery that ignored the end of a log.
fn describe_ignored_logs(events: &[ProtocolEvent]) -> Vec<String> {
    let mut previous_sizes: BTreeMap<&str, usize> = BTreeMap::new();
    let sentences = events.iter().filter_map(|event| {
        let ProtocolStep::IgnoredLogTail { bytes } = event.step else { return None };
        let (time, node) = (format_timestamp(event.at), &event.node);
        Some(match previous_sizes.insert(node, bytes).filter(|previous_size| *previous_size < bytes) {
            None => format!("At {time}, {node} restarted, found an unreadable record in its log and left it there."),
            Some(previous_size) => format!(
                "At {time}, {node} restarted again, stopped reading at an unreadable record and ignored the {} that \
                 it had appended since its previous start.",
                format_count(bytes - previous_size, "byte")
            ),
        })
    });
    sentences.collect()
}

/// Names the replicas that a node stood in for during each operation of the counterexample.
fn describe_stand_ins(context: &ReportContext<'_>, scope: &Scope<'_, '_>, events: &[ProtocolEvent]) -> Vec<String> {
    let sentences = scope.operations.iter().filter_map(|operation| {
        let replicas = events.iter().filter_map(|event| match &event.step {
            ProtocolStep::StoodIn(replica) if is_running(context, operation, &event.node, event.at) => Some(&**replica),
            _ => None,
        });
        let replicas: Vec<&str> = replicas.collect::<BTreeSet<_>>().into_iter().collect();
        let node = operation.invocation.node.as_deref().filter(|_| !replicas.is_empty())?;
        Some(format!(
            "During #{}, {node} got no result from {}, and counted its own reply toward the quorum instead.",
            operation.index(),
            format_list(&replicas)
        ))
    });
    sentences.collect()
}

/// Names the replicas whose hints were dropped by the node that served a lost write.
fn describe_dropped_hints(
    context: &ReportContext<'_>,
    scope: &Scope<'_, '_>,
    events: &[ProtocolEvent],
) -> Option<String> {
    scope.operations.iter().filter(|operation| operation.f() != "read").find_map(|write| {
        let node = write.invocation.node.as_deref()?;
        let mut drop_times: BTreeMap<&str, Duration> = BTreeMap::new();
        let mut stand_ins = BTreeSet::new();
        for event in events.iter().filter(|event| &*event.node == node) {
            match &event.step {
                ProtocolStep::StoodIn(replica) if is_running(context, write, node, event.at) => {
                    stand_ins.insert(replica);
                }
                ProtocolStep::DroppedHints(replica) if stand_ins.contains(replica) => {
                    drop_times.entry(replica).or_insert(event.at);
                }
                _ => {}
            }
        }
        let time = format_timestamp(*drop_times.values().max()?);
        let replicas = format_list(&drop_times.into_keys().collect::<Vec<_>>());
        Some(format!("By {time}, {node} had dropped writes that it held for {replicas} after a failed delivery."))
    })
}

/// Names the most recent leaders before the end of the counterexample. Returns `None` if the leader never changed.
pub(super) fn describe_leaders(context: &ReportContext<'_>) -> Option<String> {
    let end = Scope::new(context)?.end;
    let mut roles: BTreeMap<&str, &str> = BTreeMap::new();
    let mut elections: Vec<(&str, String)> = Vec::new();
    for state in context.states().iter().filter(|state| state.at <= end) {
        if let StateChange::Role(text) = &state.says
            && roles.insert(&state.node, text) != Some(text)
            && let Some(role) = context.recording.typed_role(text).filter(|role| role.is_leader)
        {
            let term = role.term.map(|(label, number)| format!(" ({label} {number})")).unwrap_or_default();
            let sentence = format!("At {}, {} became {}{term}.", format_timestamp(state.at), state.node, role.name);
            elections.pop_if(|(node, _)| **node == *state.node);
            elections.push((&state.node, sentence));
        }
    }
    let sentences = keep_most_recent(elections.into_iter().map(|(_, sentence)| sentence).collect());
    (sentences.len() > 1).then(|| sentences.join(" "))
}
