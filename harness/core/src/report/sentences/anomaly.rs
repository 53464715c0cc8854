//! The title and description of a violation, in the workload's own terms.
//!
//! Checkers provide both through the typed anomaly in their evidence. For other evidence, the title comes from the
//! anomaly's stable name and the description is the checker's summary.

use netsplit_checker::finding::Context;
use netsplit_checker::{Evidence, Operation, Outcome};
use netsplit_runtime::node::monitor::{Invariant, Observation, Violation};

use super::formatting;
use super::formatting::{capitalize, format_request, format_timestamp, short_exchange, truncate, truncate_to};
use crate::judge::assessment::Counts;
use crate::judge::invariants;
use crate::report::facts::account::loss::LossKind;
use crate::report::facts::account::operations::{MissedWrite, seen_value, unnamed_stale_read};
use crate::report::facts::context::ReportContext;
use crate::report::facts::counterexample::{counted_loss, find_violation, is_stale_at_every_node};
use crate::report::facts::lost_append::LostAppend;
use crate::report::facts::survivors::{final_loss, is_value_held_elsewhere};

/// The maximum length of a summary that does not come from a netsplit template.
const MAX_SUMMARY_CHARS: usize = 900;

/// Titles for the anomalies that have no typed finding. Each entry holds the stable anomaly name, the display name, and
/// a phrase that describes the system's behavior.
const TITLES: &[(&str, &str, &str)] = &[
    // Transactions. Any other name that starts with G is a dependency cycle.
    ("G0", "Write cycle", NO_VALID_ORDER_PHRASE),
    ("G1c", "Circular information flow", NO_VALID_ORDER_PHRASE),
    ("G-single", "Read skew", NO_VALID_ORDER_PHRASE),
    ("G2-item", "Write skew", NO_VALID_ORDER_PHRASE),
    ("G1a", "Aborted read", "exposed a write of a failed transaction"),
    ("G1b", "Intermediate read", "exposed an unfinished transaction"),
    ("dirty-update", "Dirty update", "built on a write of a failed transaction"),
    ("duplicate-elements", "Duplicate", "applied one append twice"),
    ("fractured-read", "Fractured read", "exposed only part of a transaction"),
    ("future-read", "Future read", "returned a value before the transaction wrote it"),
    ("garbage-read", "Unexpected value", "returned a value that no client had written"),
    ("incompatible-order", "Inconsistent reads", "returned two conflicting versions of one list"),
    ("internal", "Internal inconsistency", "contradicted itself within one transaction"),
    ("lost-update", "Lost update", "let two updates replace the same value"),
    // Checks inside nodes
    ("committed-entry-missing", "Lost log entry", "elected a leader that lacked a committed entry"),
    ("committed-entry-removed", "Lost log entry", "removed a committed entry from a log"),
    ("forgotten-promise", "Lost state", "forgot state that another node relied on"),
    ("incomplete-refill", "Incomplete refill", "served from a new disk that lacked a write"),
    ("early-change-of-voters", "Early change of voters", "changed its voters before a commit in the leader's term"),
    ("forgotten-vote", "Lost vote", "forgot a vote in a restart"),
    ("leader-without-majority", "Leader without a majority", "elected a leader with too few votes"),
    ("nodes-disagree", "Disagreement", "let two nodes decide differently"),
    ("number-went-down", "Non-monotonic number", "decreased a number that must only grow"),
    ("repeated-life", "Reused incarnation number", "restarted a node with the same number"),
    ("two-entries-at-one-index", "Log divergence", "committed two different entries at one log index"),
    ("two-leaders-in-one-term", "Two leaders", "elected two leaders in one term"),
    ("two-votes-in-one-term", "Double vote", "let a node vote twice in one term"),
    // Crashes and missing responses
    ("crash-loop", "Crash loop", "kept exiting after restarts"),
    ("server-error", "Server error", "failed a request without any fault"),
    ("stayed-down", "Service down", "exited and was not restarted"),
    ("crashed", "Crash", "exited unexpectedly"),
    ("excess", "Limit exceeded", "exceeded a limit of the simulation"),
    ("exited-successfully", "Failure reported as success", "exited with status 0 after a child process was killed"),
    ("never-answered", "No response", "never completed one type of request"),
    ("panic", "Node failure", "ended the run early"),
    ("unanswered", "No response", "left requests unanswered without any fault"),
    ("unavailable", "Low availability", "completed too few requests"),
    // Maelstrom's protocol
    ("malformed-message", PROTOCOL_ERROR_TITLE, "sent a malformed message"),
    ("no-in-reply-to", PROTOCOL_ERROR_TITLE, "sent a response without in_reply_to"),
    ("no-init-ok", PROTOCOL_ERROR_TITLE, "did not respond to init"),
    ("no-topology-ok", PROTOCOL_ERROR_TITLE, "did not respond to topology"),
    ("not-echoed", "Failed request", "failed an echo request that no fault affected"),
    ("text-on-stdout", PROTOCOL_ERROR_TITLE, "wrote text to standard output"),
    ("unfit-answer", PROTOCOL_ERROR_TITLE, "sent a response that does not match its request"),
    ("unknown-dest", PROTOCOL_ERROR_TITLE, "sent a message to an unknown node"),
    ("unknown-src", PROTOCOL_ERROR_TITLE, "sent a message with the wrong src"),
    // Kafka-style logs
    ("duplicate", "Duplicate message", "stored one message at two offsets"),
    ("inconsistent-offsets", "Conflicting offsets", "stored two messages at one offset"),
    ("int-nonmonotonic-poll", OUT_OF_ORDER_TITLE, "moved a consumer backward in a log"),
    ("int-nonmonotonic-send", OUT_OF_ORDER_TITLE, "stored the messages of one producer out of order"),
    ("int-poll-skip", "Skipped message", "let a consumer skip a message"),
    ("nonmonotonic-poll", OUT_OF_ORDER_TITLE, "moved a consumer backward in a log"),
    ("nonmonotonic-send", OUT_OF_ORDER_TITLE, "stored the messages of one producer out of order"),
    ("poll-skip", "Skipped message", "let a consumer skip a message"),
    ("precommitted-read", "Uncommitted read", "delivered a message before it was committed"),
    ("unseen", "Lost message", "never delivered an acknowledged message"),
    // Other checkers
    ("cyclic-versions", "Inconsistent versions", "returned versions of one key that have no valid order"),
    ("duplicated", "Duplicate ID", "returned the same ID twice"),
    ("lost", "Lost write", "dropped an acknowledged write"),
    ("lost-write", "Lost write", "dropped an acknowledged write"),
    ("stale-read", "Stale read", "returned an outdated value"),
    ("two-holders", "Two lock holders", "granted a lock that was already held"),
];
/// Titles for the anomalies of sequentially or causally consistent registers, in the same format as `TITLES`. The
/// summaries of these anomalies refer to operations only by index, so the description adds each operation's request and
/// response.
const REGISTER_TITLES: &[(&str, &str, &str)] = &[
    ("BogusRefusal", "Wrong rejection", "rejected a write whose condition was met"),
    ("CyclicCF", CAUSALITY_TITLE, "let clients see writes in conflicting orders"),
    ("CyclicCO", CAUSALITY_TITLE, "returned a value that depends on the read itself"),
    ("CyclicHB", CAUSALITY_TITLE, MISSED_PREDECESSOR_PHRASE),
    ("ThinAirRead", "Unexpected value", "returned a value that no client had written"),
    ("WriteCOInitRead", CAUSALITY_TITLE, MISSED_PREDECESSOR_PHRASE),
    ("WriteCORead", CAUSALITY_TITLE, MISSED_PREDECESSOR_PHRASE),
    ("WriteHBInitRead", CAUSALITY_TITLE, MISSED_PREDECESSOR_PHRASE),
    ("not-sequential", "Not sequentially consistent", "returned results that no order of the operations explains"),
];

/// The maximum number of operations for which a description lists requests and responses.
const MAX_LISTED_OPERATIONS: usize = 8;

const LOST_WRITE: &str = "Lost write";
const CAUSALITY_TITLE: &str = "Causality violation";
const MISSED_PREDECESSOR_PHRASE: &str = "let a read miss a write that causally precedes it";
const OUT_OF_ORDER_TITLE: &str = "Messages out of order";
const NO_VALID_ORDER_PHRASE: &str = "committed transactions that have no valid order";
const PROTOCOL_ERROR_TITLE: &str = "Protocol error";

/// Returns a title such as `Lost write: redis-failover dropped an acknowledged write`.
pub(crate) fn title(context: &ReportContext<'_>, evidence: &Evidence) -> String {
    let deployment = &context.case.deployment;
    if let Some(title) = deployment.title(context, evidence) {
        return title;
    }

    let failed_node = deployment.failed_node(context, evidence);
    let (name, clause) = title_parts(context, evidence, failed_node.as_deref().unwrap_or(context.subject()));
    format!("{name}: {clause}")
}

/// Returns the two parts of a title: the name of the anomaly, and what the system did.
pub(crate) fn title_parts(context: &ReportContext<'_>, evidence: &Evidence, system_name: &str) -> (String, String) {
    let (name, clause) = name_anomaly(context, evidence, system_name);
    // The write reached some node in the end, or it was never acknowledged.
    let assessment = context.assessment();
    let is_unreplicated = |counts: &Counts| counts.lost_writes == 0 && counts.unreplicated_writes > 0;
    let is_not_lost = assessment.rules_out_losses() || assessment.counts.as_ref().is_some_and(is_unreplicated);
    if name == "Lost delete" && is_not_lost {
        return ("Missing delete".to_owned(), clause);
    }
    if name == LOST_WRITE && is_not_lost {
        let write =
            if is_value_held_elsewhere(context, evidence) { "a write that a node still has" } else { "a write" };
        return ("Missing write".to_owned(), format!("{system_name} did not return {write}"));
    }
    (name, clause)
}

fn name_anomaly(context: &ReportContext<'_>, evidence: &Evidence, system_name: &str) -> (String, String) {
    let parts = |name: &str, predicate: &str| (name.to_owned(), format!("{system_name} {predicate}"));

    if LostAppend::find(context, evidence).is_some() {
        return parts(LOST_WRITE, "lost an append of a committed transaction");
    }
    // A replica may keep an overruled write as a sibling.
    let loss = final_loss(context, evidence);
    if loss.is_some_and(|loss| !matches!(loss.kind, LossKind::Overruled { .. })) {
        return parts(LOST_WRITE, "kept no copy of an acknowledged write");
    }
    if loss.is_some() || is_stale_at_every_node(context, evidence) {
        return (LOST_WRITE.to_owned(), format!("no node of {system_name} returns the latest write"));
    }
    if unnamed_stale_read(context, evidence).is_some() {
        return parts("Stale read", "missed an acknowledged write");
    }
    if let Some(anomaly) = &evidence.typed {
        let title = anomaly.title(&finding_context(context));
        let predicate = if found_no_value_after_a_read(context, evidence) && title.name == "Stale read" {
            "found no value after an earlier read had returned a value"
        } else if title.name == "Double claim"
            && context.operations_at(&evidence.operations).any(|own| own.outcome() == Outcome::Info)
        {
            "let two claims of one name take effect, although it did not acknowledge both"
        } else if evidence.anomaly == "lost" && is_value_held_elsewhere(context, evidence) {
            match counted_loss(context, evidence) {
                Some(_) => "no longer returns an acknowledged write",
                None => "did not return a write that a node still has",
            }
        } else {
            title.predicate.as_str()
        };
        return parts(title.name, predicate);
    }
    let anomaly = truncate(&evidence.anomaly);
    match TITLES.iter().chain(REGISTER_TITLES).find(|(anomaly_name, ..)| *anomaly_name == anomaly) {
        // Adya's names, such as G1c, are the terms that readers search for.
        Some((_, name, predicate)) if anomaly.starts_with('G') => parts(&format!("{name} ({anomaly})"), predicate),
        Some((_, name, predicate)) => parts(name, predicate),
        None if anomaly.starts_with('G') => parts(&format!("Dependency cycle ({anomaly})"), NO_VALID_ORDER_PHRASE),
        None => parts(&capitalize(&anomaly.replace('-', " ")), "failed a check"),
    }
}

/// Returns whether the anomalous read found no value, although an earlier read in `evidence` returned a value.
pub(crate) fn found_no_value_after_a_read(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    let read_response =
        |index: u64| context.operation(index).filter(|read| read.f() == "read" && read.is_ok())?.completion();
    evidence.culprit.is_some_and(|culprit| {
        let mut responses = evidence.operations.iter().filter_map(|&index| read_response(index));
        read_response(culprit).is_some_and(|response| response.value.is_nil())
            && responses.any(|response| response.index < culprit && !response.value.is_nil())
    })
}

/// Describes a violation in complete sentences, without the final period.
pub(crate) fn description(context: &ReportContext<'_>, evidence: &Evidence) -> String {
    if let Some(rule) = context.case.deployment.broken_rule(context, evidence) {
        return rule.observed_line();
    }
    if let Some(MissedWrite { write, observer, .. }) = unnamed_stale_read(context, evidence) {
        let [write_text, observer_text] = [write, observer].map(|operation| truncate(&format_request(&operation)));
        let seen = seen_value(&observer).filter(|seen| !seen.is_nil());
        let finding = match seen {
            Some(seen) => format!("found the older value {}", truncate(&seen.to_string())),
            // A create also succeeds if it finds its own URL.
            None if observer.f() == "create" => "did not see it".to_owned(),
            None => "found no value".to_owned(),
        };
        return format!(
            "#{} ({write_text}) was acknowledged. #{} ({observer_text}) started later but {finding}",
            write.index(),
            observer.index()
        );
    }
    if let Some(anomaly) = &evidence.typed {
        let description = anomaly.describe(&evidence.key, &finding_context(context));
        return match LostAppend::find(context, evidence) {
            Some(LostAppend { writer, key, element }) => {
                let [element, key] = [element, key].map(|value| truncate(&value.to_string()));
                format!("#{writer} committed, but its append of {element} to {key} was lost. {description}")
            }
            None => description,
        };
    }
    if evidence.summary.is_empty() {
        return format!("A checker reported the anomaly `{}` without a description", truncate(&evidence.anomaly));
    }
    let text = if is_node_invariant(context, evidence) {
        describe_observations(context, evidence)
    } else {
        vec![evidence.summary.clone()]
    };
    let mut sentences: Vec<String> = text.iter().map(|sentence| truncate_to(sentence, MAX_SUMMARY_CHARS)).collect();
    if REGISTER_TITLES.iter().any(|(anomaly_name, ..)| *anomaly_name == evidence.anomaly)
        && evidence.operations.len() <= MAX_LISTED_OPERATIONS
    {
        sentences.extend(
            context.operations_at(&evidence.operations).map(|operation| describe_operation(context, operation)),
        );
    }
    sentences.iter().map(|sentence| sentence.trim_end_matches('.')).collect::<Vec<_>>().join(". ")
}

/// Returns one sentence for each of the two observations that violate an invariant. The summary would repeat them.
fn describe_observations(context: &ReportContext<'_>, evidence: &Evidence) -> Vec<String> {
    let describe_commit = |Observation { node, term, at, .. }: &Observation, entry: &str| {
        format!("At {}, {node} committed {entry}, from term {term}", format_timestamp(*at))
    };

    // The first two steps are the observations, but those of two invariants are incomplete without the summary.
    match find_violation(context, evidence) {
        Some(Violation { invariant: Invariant::Committed(index), first, second }) => vec![
            describe_commit(first, &format!("log entry {index}")),
            describe_commit(second, "a different entry at that index"),
        ],
        Some(Violation { invariant: Invariant::Complete(index), first, second }) => vec![
            describe_commit(first, &format!("log entry {index}")),
            format!(
                "At {}, {} became leader in term {} without that entry",
                format_timestamp(second.at),
                second.node,
                second.term
            ),
        ],
        _ => evidence.steps.iter().take(2).cloned().collect(),
    }
}

/// Returns a sentence such as `#4 at n1 (process 2) was read "k" → 1`.
fn describe_operation(context: &ReportContext<'_>, operation: &Operation<'_>) -> String {
    let node_suffix = formatting::node_suffix(operation);
    let request = short_exchange(context, operation);
    format!("#{}{node_suffix} (process {}) was {request}", operation.index(), operation.process())
}

/// Returns whether `evidence` comes from a node invariant or from the monotonicity checker.
fn is_node_invariant(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    let is_invariant_checker = |checker: &str| {
        checker == invariants::MONOTONIC_CHECKER
            || context
                .recording
                .contradictions
                .iter()
                .any(|contradiction| invariants::violation_to_result(contradiction).checker == checker)
    };
    context
        .results
        .evidence()
        .any(|(checker, candidate)| std::ptr::eq(candidate, evidence) && is_invariant_checker(checker))
}

/// Returns the context for rendering a finding: the run's operations and the workload's terms for its objects. Real
/// programs use the generic terms.
fn finding_context<'s>(report_context: &'s ReportContext<'_>) -> Context<'s> {
    let context = Context::default().with_operations(&report_context.operations);
    if !report_context.case.settings().has_known_design {
        return context;
    }
    match report_context.case.workload.name {
        "claim" | "lifecycle" => context.with_object("alias"),
        "siblings" => context.with_object("alias").with_element("URL"),
        "aba" | "crowd" | "link-api" | "register" | "retarget" | "swap" => context.with_object("link"),
        "set" => context.with_element("link"),
        "counter" | "counter-retarget" => context.with_object("the visit counter of link"),
        "ping" | "ping-api" => context.with_object("the count of pings from"),
        "names" => context.with_object("name"),
        "children" => context.with_object("process").with_element("job"),
        _ => context,
    }
}
