//! The title of a report, its first sentence, its Observed line, and the result of each checker.

use netsplit_checker::{Operation, Verdict};

use super::formatting::{
    capitalize, distinct, format_count, format_duration, format_list, format_timestamp_ms, node_suffix, references,
    strip_url_hosts, truncate, truncate_to,
};
use super::{anomaly, assessment_text, formatting, guarantee};
use crate::judge::assessment::AnomalyClass;
use crate::judge::{CheckerResult, Overall};
use crate::recording::StuckNode;
use crate::report::facts::account::Account;
use crate::report::facts::account::operations::{MissedWrite, seen_value};
use crate::report::facts::context::ReportContext;
use crate::report::facts::counterexample::counterexample_operations;

/// The first sentence only counts the operations of a larger counterexample.
const MAX_NAMED_OPERATIONS: usize = 5;
const MAX_NAMED_VALUES: usize = 2;

/// Returns the title of the HTML page.
pub(crate) fn title(context: &ReportContext<'_>) -> String {
    format!("{}: {}", context.results.overall.label(), context.run_label())
}

/// Returns the heading of the report, such as `Lost write: redis-failover dropped an acknowledged write`.
pub(crate) fn heading(context: &ReportContext<'_>) -> String {
    let results = context.results;
    let outcome = match (results.overall, context.counterexample()) {
        (Overall::Invalid, Some((_, evidence))) => return anomaly::title(context, evidence),
        (Overall::Invalid, None) => "violation".to_owned(),
        (Overall::Liveness, _) if context.has_stuck_operation() => "an operation never completed".to_owned(),
        (Overall::Liveness, _) => {
            format!("{} failed to recover", format_count(results.stuck.len(), "node"))
        }
        (Overall::Valid, _) => "no violation found".to_owned(),
        (Overall::Vacuous, _) => "inconclusive (vacuous run)".to_owned(),
        (Overall::Unknown, _) => "inconclusive (checker could not decide)".to_owned(),
    };
    let families = if context.has_violation() { context.case.families_in_plan() } else { context.fault_families() };
    let fault_condition =
        guarantee::list_families(&families).map_or("without any fault".to_owned(), |list| format!("under {list}"));
    let heading = format!("{}: {outcome} {fault_condition}", context.case.system.name);
    if results.overall != Overall::Valid {
        return heading;
    }
    format!("{heading}, checked for {}", assessment_text::guarantees(context.assessment()))
}

/// Returns the one sentence that introduces the first figure, or `None` if no figure shows the violation at a glance.
pub(crate) fn lead(context: &ReportContext<'_>, account: Option<&Account<'_>>) -> Option<String> {
    let (_, evidence) = context.counterexample().filter(|_| context.broken_rule().is_none())?;
    let is_plain = evidence.typed.is_some() && evidence.operations.len() <= MAX_NAMED_OPERATIONS;
    if account.is_none() && !is_plain {
        return None;
    }
    if evidence.operations.is_empty() {
        return account.map(|_| format!("{}.", capitalize(&truncate_to(&evidence.summary, MAX_REASON_CHARS))));
    }

    let culprit = context.operation(evidence.culprit);
    // A write that merely overlaps another was not clearly missed.
    let missed = MissedWrite::find(context, evidence);
    let missed = missed.filter(|missed| evidence.anomaly != "non-linearizable" || missed.is_stale_read(context));
    let sentence = match (missed, culprit.and_then(describe_plain_read)) {
        (Some(MissedWrite { write, value, observer, .. }), _) => {
            let name = name_operation(&observer);
            let observation = describe_plain_read(&observer).unwrap_or_else(|| format!("{name} did not see it"));
            let value = if value.parse::<i64>().is_ok() { value } else { format!("\"{}\"", truncate(&value)) };
            format!("Operation #{} wrote {value}, but {observation}.", write.index())
        }
        (None, Some(observation)) if (1..=MAX_NAMED_VALUES).contains(&evidence.legal.len()) => {
            let legal_values = truncate(&evidence.legal.join(" or "));
            format!("{}, but the other operations allow only {legal_values}.", capitalize(&observation))
        }
        (None, Some(observation)) => {
            format!("{}, which violates {}.", capitalize(&observation), guarantee::for_run(context).name)
        }
        (None, None) => {
            let operations = counterexample_operations(context, evidence);
            let names = references(operations.into_iter().map(Operation::index));
            let subject = if names.len() > MAX_NAMED_OPERATIONS {
                format!("{} operations", names.len())
            } else {
                format_list(&names)
            };
            format!("The results of {subject} violate {}.", guarantee::for_run(context).name)
        }
    };
    Some(strip_url_hosts(&sentence))
}

/// Returns a phrase such as `read #4 at n1`.
fn name_operation(operation: &Operation<'_>) -> String {
    formatting::name_operation(operation) + &node_suffix(operation)
}

/// Returns a clause such as `read #4 at n1 returned 0`, if the operation is a read of a single value.
fn describe_plain_read(read: &Operation<'_>) -> Option<String> {
    let value =
        seen_value(read).filter(|value| read.f() == "read" && value.as_list().is_none() && value.as_map().is_none())?;
    let result = if value.is_nil() { "no value".to_owned() } else { truncate(&value.to_string()) };
    Some(format!("{} returned {result}", name_operation(read)))
}

/// Returns the CSS class and the text of the verdict badge. It also says if an anomaly is not a bug.
pub(crate) fn badge(context: &ReportContext<'_>) -> (&'static str, String) {
    let overall = context.results.overall;
    if context.exceeds_guarantee() {
        return ("beyond", format!("not {}, allowed by its guarantee", context.case.checked_model().description()));
    }
    // An experiment can show that a deliberate bug caused the violation, whatever else the run had.
    match context.class().filter(|_| !context.is_caused_by_bug()) {
        Some(AnomalyClass::OutsideClaim) => ("beyond", format!("{}, outside its guarantees", overall.label())),
        Some(AnomalyClass::TradeOff) => ("beyond", format!("{}, a known trade-off", overall.label())),
        Some(AnomalyClass::Bug) | None => (overall.as_str(), overall.label().to_owned()),
    }
}

/// Returns the `Observed` line, which summarizes the outcome of the run.
pub(crate) fn observed_line(context: &ReportContext<'_>) -> String {
    let results = context.results;
    match results.overall {
        Overall::Invalid => match context.counterexample() {
            Some((_, evidence)) => anomaly::description(context, evidence),
            None => "A guarantee was violated".to_owned(),
        },
        Overall::Liveness if context.has_stuck_operation() => {
            let recovery_timeout = format_duration(context.case.recovery_wait(results.simulated));
            format!("An operation did not complete within {recovery_timeout} after all faults were healed")
        }
        Overall::Liveness => {
            let stuck_nodes = format_count(results.stuck.len(), "node");
            if results.effects.is_empty() {
                format!("{stuck_nodes} did not respond to the final reads, although no fault was injected")
            } else {
                let recovery_timeout = format_duration(context.case.recovery_wait(results.simulated));
                format!("{stuck_nodes} failed to recover within {recovery_timeout} after all faults were healed")
            }
        }
        Overall::Unknown => "A checker could not decide whether the guarantee holds".to_owned(),
        Overall::Vacuous => {
            "No violation was found, but the run was vacuous: it could not have revealed a violation".to_owned()
        }
        Overall::Valid => {
            let fault_suffix = match results.effects.iter().filter(|effect| effect.is_effective()).count() {
                0 => String::new(),
                count => format!(" under {}", format_count(count, "effective fault")),
            };
            format!("No violation was found in {}{fault_suffix}", format_count(context.operations.len(), "operation"))
        }
    }
}

/// Returns the reasons for the verdict, with one line for each checker and for each node that failed to recover.
pub(crate) fn verdict_reasons(context: &ReportContext<'_>) -> Vec<String> {
    let results = context.results;
    let mut reasons: Vec<String> = results.verdicts.iter().map(format_verdict).collect();
    // A checker's own reason is already in its line. Any other reason comes first, because it explains theirs.
    let is_listed = |reason: &str| {
        let mut verdicts = results.verdicts.iter().map(|result| &result.verdict);
        verdicts.any(|verdict| matches!(verdict, Verdict::Valid { vacuous: Some(own) } if reason.ends_with(own)))
    };
    if let Some(reason) =
        results.vacuous.as_ref().filter(|reason| results.overall != Overall::Invalid && !is_listed(reason))
    {
        reasons.insert(0, format!("The run is inconclusive: {reason}."));
    }
    if results.overall != Overall::Valid {
        let rows = assessment_text::standard_rows(context.assessment());
        reasons.extend(rows.into_iter().map(|(label, result)| format!("{label}: {result}.")));
    }
    reasons.extend(results.stuck.iter().take(50).map(describe_unrecovered_node));
    if !results.stuck.is_empty() {
        reasons.extend(slow_disk_note(context));
    }
    reasons
}

/// Explains that slow disks stay slow until the end of the run. This note is shown when nodes failed to recover.
fn slow_disk_note(context: &ReportContext<'_>) -> Option<String> {
    let disk_description = context.case.describe_slow_disks()?;
    let leader_note =
        ". A leader that waits for its disk sends its heartbeats late, so it can lose its leadership repeatedly";
    let leader_note = if context.case.system.leads { leader_note } else { "" };
    Some(format!("Slow disks are never healed: {disk_description} until the end of the run{leader_note}."))
}

/// Formats a checker's verdict as one sentence.
fn format_verdict(result: &CheckerResult) -> String {
    let description = match &result.verdict {
        Verdict::Valid { vacuous: None } => "valid".to_owned(),
        Verdict::Valid { vacuous: Some(reason) } => format!("inconclusive, because {reason}"),
        Verdict::Unknown(cause) => format!("inconclusive, because it could not decide: {cause}"),
        Verdict::Invalid(evidence) => {
            let anomaly_names = distinct(evidence.iter().map(|evidence| truncate(&evidence.anomaly)));
            format!(
                "invalid, {} ({})",
                format_count(evidence.len(), "violation"),
                format_list(&anomaly_names.take(6).collect::<Vec<_>>())
            )
        }
    };
    format!("Checker {}: {description}.", result.checker)
}

/// The maximum length of a failure reason, in characters. It leaves room for a process's last request and the reason
/// for its exit.
pub(crate) const MAX_REASON_CHARS: usize = 300;

fn describe_unrecovered_node(failure: &StuckNode) -> String {
    if !failure.cause.is_final_read() {
        return format!("Node {failure}.");
    }
    let last_response = failure.last_answer_ms.map_or_else(
        || "No request to it ever succeeded".to_owned(),
        |ms| format!("Its last successful response was at {}", format_timestamp_ms(ms)),
    );
    let reason = truncate_to(failure.reason.trim_end(), MAX_REASON_CHARS);
    format!(
        "Node {} failed to recover: it did not complete the final reads. {last_response}. The last request failed: {reason}.",
        failure.node
    )
}
