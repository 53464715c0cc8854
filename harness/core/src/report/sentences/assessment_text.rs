//! Puts an [`Assessment`] into words, for the terminal, a report and a campaign's summary.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_runtime::system::LossReason;

use super::formatting::{capitalize, distinct, format_count, format_duration, format_list, truncate};
use crate::judge::Overall;
use crate::judge::assessment::{Assessment, Basis, Check, Counts, CrossChecks, ShortenedFaults};
use crate::judge::decide::Untested;
use crate::model::{self, Model};

/// The name of the crate that cross-checks linearizability.
pub(crate) const PORCUPINE: &str = "porcupine-rs";

/// The fault families that never cut off or restart a node.
const MILD_FAULTS: [&str; 8] =
    ["duplication", "interleave", "loss", "pause", "reordering", "skew", "slow", "slow-disk"];

const ALLOWED: &str = ", which this design allows";

/// Lists the guarantees that decided the verdicts.
pub fn guarantees(assessment: &Assessment) -> String {
    list_guarantees(assessment.checks.iter())
}

/// Returns the label and the result of each guarantee, followed by the [`standard_rows`]. A system without anomaly counts has
/// only the cross-check, because its verdict already names its guarantees.
pub fn rows(assessment: &Assessment) -> Vec<(String, String)> {
    let mut rows: Vec<(String, String)> = Vec::new();

    let checks = assessment.all_checks().filter(|check| assessment.counts.is_some() && !is_linearizability(check));
    for check in checks {
        let label = label(&check.guarantee);
        if rows.iter().all(|(earlier, _)| *earlier != label)
            && let Some(total) = total(assessment, &check.guarantee)
        {
            rows.push((label, describe_result(&total, assessment.runs)));
        }
    }

    rows.extend(standard_rows(assessment).into_iter().map(|(label, result)| (label.to_owned(), result)));
    if assessment.replacements > 0 {
        let runs = format_count(assessment.replacements, "run");
        rows.push(("Replaced".to_owned(), format!("{runs} whose faults hit nothing or let too few requests through")));
    }
    rows
}

/// Reports whether the runs were linearizable, whether they lost writes, and whether porcupine-rs agrees.
pub fn standard_rows(assessment: &Assessment) -> Vec<(&'static str, String)> {
    let mut rows = anomaly_rows(assessment);
    rows.extend(describe_cross_checks(assessment.porcupine, assessment.runs).map(|text| ("Cross-check", text)));
    rows
}

/// Like [`standard_rows`], but without the cross-check.
pub fn anomaly_rows(assessment: &Assessment) -> Vec<(&'static str, String)> {
    let Some(counts) = &assessment.counts else { return Vec::new() };
    vec![
        ("Linearizable", describe_linearizability(assessment, counts)),
        ("Lost writes", describe_lost_writes(assessment, counts)),
    ]
}

/// Lists the families of the planned faults.
pub fn faults(assessment: &Assessment) -> String {
    if assessment.faults.is_empty() {
        return "none".to_owned();
    }

    let omission = if has_only_mild_faults(assessment) { ", but no partitions or crashes" } else { "" };
    format!("{}{omission}", list(&assessment.faults))
}

/// Returns whether there were faults, but none that cut off or restarted a node.
pub fn has_only_mild_faults(assessment: &Assessment) -> bool {
    !assessment.faults.is_empty() && assessment.faults.iter().all(|family| MILD_FAULTS.contains(&family.as_str()))
}

/// Returns whether a run violated linearizability without failing for that reason.
pub fn has_unreported_violation(assessment: &Assessment) -> bool {
    assessment.other_checks.iter().any(|check| is_linearizability(check) && check.violated > 0)
}

/// Returns the sentences that say how to examine the anomalies of a pass.
pub fn suggestions(assessment: &Assessment) -> Vec<&'static str> {
    let mut sentences = Vec::new();
    if assessment.shortened_faults.is_some() {
        sentences.push(
            "Every fault ends with the main phase. Raise `--duration` for a longer fault, or use `--core` to keep a \
             minority down during the final reads.",
        );
    }
    if assessment.losses().next().is_some() {
        sentences.push("To fail on a lost write and see how it was lost, use `--model durable`.");
    }
    if has_unreported_violation(assessment) {
        sentences.push("To see why it is not linearizable, use `--model linearizable`.");
    }
    sentences
}

/// Returns the sentences that limit a verdict: the gaps in its evidence, and the faults that the guarantee excludes.
pub fn limits(assessment: &Assessment) -> impl Iterator<Item = String> + use<> {
    untested(&assessment.untested).into_iter().chain(excluded_faults(assessment))
}

/// Returns a sentence that names the faults under which the system guarantees nothing, if there are any.
pub fn excluded_faults(assessment: &Assessment) -> Option<String> {
    let families = &assessment.excluded_faults;
    (!families.is_empty()).then(|| format!("The design's own guarantee does not cover {} faults.", list(families)))
}

/// Returns a sentence that names the gaps in the evidence of a pass, if there are any.
pub fn untested(untested: &Untested) -> Option<String> {
    let omissions = [
        (untested.keys, "key", "", "without a final read"),
        (untested.early_faults, "fault", "", "that ended before the load had an effect"),
        (untested.late_faults, "fault", "the recovery from ", "that no later response tested"),
        (untested.silent_nodes, "node", "", "that never responded after a fault"),
        (
            untested.concurrent_histories,
            "test run",
            "stale reads in ",
            "where no read began after a write had completed",
        ),
    ];
    let phrases: Vec<String> = omissions
        .into_iter()
        .filter(|(count, ..)| *count > 0)
        .map(|(count, noun, before, after)| format!("{before}{} {after}", format_count(count, noun)))
        .collect();
    (!phrases.is_empty()).then(|| format!("The pass does not cover {}.", format_list(&phrases)))
}

/// Returns the verdict and its guarantees, such as `valid: the design kept its guarantee of linearizability`.
pub fn verdict(assessment: &Assessment, overall: Overall) -> String {
    let explanation = match overall {
        Overall::Valid => {
            let losses = loss_reasons(assessment).map(|reasons| format!(", and lost writes{reasons}"));
            let shortened = assessment.shortened_faults.as_ref().map_or_default(describe_shortened_faults);
            describe_by_basis(assessment, assessment.checks.iter(), describe_pass)
                + &losses.unwrap_or_default()
                + &shortened
        }
        Overall::Invalid => {
            let violations = assessment.all_checks().filter(|check| check.violated > 0);
            let is_deciding = |check: &Check| assessment.checks.contains(check) || !is_linearizability(check);
            describe_by_basis(assessment, violations.filter(|check| is_deciding(check)), describe_violation)
        }
        Overall::Liveness => "the system did not resume its work after the faults ended".to_owned(),
        Overall::Vacuous | Overall::Unknown if assessment.checks.is_empty() => "nothing was checked".to_owned(),
        // The reason is not a checker, but for example a config that does not fit the service.
        Overall::Vacuous | Overall::Unknown if assessment.checks.iter().all(|check| check.undecided == 0) => {
            String::new()
        }
        Overall::Vacuous | Overall::Unknown => {
            let subject = if assessment.runs == 1 { "the run" } else { "some runs" };
            let undecided = assessment.checks.iter().filter(|check| check.undecided > 0);
            format!("{subject} neither confirmed nor refuted {}", list_guarantees(undecided))
        }
    };

    if explanation.is_empty() { overall.label().to_owned() } else { format!("{}: {explanation}", overall.label()) }
}

/// Returns a clause such as `, but n1 returned early, at 5 s`.
fn describe_shortened_faults(ShortenedFaults { returned_hosts, families, ends_ms, .. }: &ShortenedFaults) -> String {
    let mut events = Vec::new();
    if !returned_hosts.is_empty() {
        events.push(format!("{} returned", list(returned_hosts)));
    }
    if !families.is_empty() {
        let noun = if families.len() == 1 { "fault" } else { "faults" };
        events.push(format!("the {} {noun} ended", list(families)));
    }

    let last_end = Duration::from_millis(ends_ms.last().copied().unwrap_or_default());
    let preposition = if ends_ms.len() == 1 { "at" } else { "by" };
    format!(", but {} early, {preposition} {}", events.join(" and "), format_duration(last_end))
}

/// The guarantees that share a basis, and the words around them.
struct Clause<'a> {
    assessment: &'a Assessment,
    basis: Basis,
    guarantees: String,
    is_plural: bool,
}

impl Clause<'_> {
    fn own_guarantee(&self) -> String {
        format!("its {} of {}", if self.is_plural { "guarantees" } else { "guarantee" }, self.guarantees)
    }

    /// Returns the guarantees, followed by the reason why the design need not keep them.
    fn without_promise(&self) -> String {
        let reason = match self.basis {
            Basis::RacyClients => "no store guarantees to clients that read and write back without a lock".to_owned(),
            Basis::UncoveredFaults => {
                format!("the design does not guarantee under {} faults", list(&self.assessment.uncovered_faults))
            }
            _ => {
                let reasons = loss_reasons(self.assessment).filter(|_| self.guarantees == Model::Durable.name());
                format!("the design does not guarantee{}", reasons.unwrap_or_default())
            }
        };
        format!("{}, which {reason}", self.guarantees)
    }
}

fn describe_by_basis<'a>(
    assessment: &Assessment,
    checks: impl Iterator<Item = &'a Check>,
    describe: fn(&Clause<'_>) -> String,
) -> String {
    let mut checks: Vec<&Check> = checks.collect();
    checks.sort_by_key(|check| check.basis);

    let to_text = |group: &[&Check]| {
        let guarantees = list_guarantees(group.iter().copied());
        describe(&Clause { assessment, basis: group[0].basis, guarantees, is_plural: group.len() > 1 })
    };
    checks.chunk_by(|a, b| a.basis == b.basis).map(to_text).collect::<Vec<_>>().join("; ")
}

fn describe_pass(clause: &Clause<'_>) -> String {
    let runs = if clause.assessment.runs == 1 { "this run" } else { "these runs" };
    match clause.basis {
        Basis::Guaranteed => format!("the design kept {}", clause.own_guarantee()),
        Basis::Configured => format!("the system passed the checks for {}", clause.guarantees),
        Basis::DeliberateBug => format!("{runs} kept {}, but the variant has a deliberate bug", clause.guarantees),
        _ => format!("{runs} kept {}", clause.without_promise()),
    }
}

fn describe_violation(clause: &Clause<'_>) -> String {
    let run = if clause.assessment.runs == 1 { "the run" } else { "a run" };
    match clause.basis {
        Basis::Guaranteed | Basis::DeliberateBug => format!("the design broke {}", clause.own_guarantee()),
        Basis::Configured => format!("the system failed the check for {}", clause.guarantees),
        _ => format!("{run} violated {}", clause.without_promise()),
    }
}

fn list_guarantees<'a>(checks: impl Iterator<Item = &'a Check>) -> String {
    list(distinct(checks.map(|check| &check.guarantee)))
}

/// Lists names that can come from an untrusted file.
fn list<'a>(names: impl IntoIterator<Item = &'a String>) -> String {
    format_list(&names.into_iter().map(|name| truncate(name)).collect::<Vec<_>>())
}

fn is_linearizability(check: &Check) -> bool {
    check.guarantee == Model::LINEARIZABLE.name()
}

/// Returns a model as an adjective, and any other guarantee as it is.
fn label(guarantee: &str) -> String {
    let model = model::MODELS.into_iter().find(|model| model.name() == guarantee);
    capitalize(&truncate(model.map_or(guarantee, |model| model.description())))
}

fn count_runs(check: &Check) -> u64 {
    check.kept.saturating_add(check.violated).saturating_add(check.undecided)
}

/// Sums the runs that checked one guarantee, on any basis.
fn total(assessment: &Assessment, guarantee: &str) -> Option<Check> {
    let mut checks = assessment.all_checks().filter(|check| check.guarantee == guarantee);
    let mut total = checks.next()?.clone();
    checks.for_each(|check| total.add(check));
    Some(total)
}

/// Returns yes or no. With several runs, it adds the number of runs that checked the guarantee.
fn describe_result(total: &Check, run_count: u64) -> String {
    let result = match total {
        Check { violated: 1.., .. } => "no",
        Check { kept: 1.., .. } => "yes",
        _ => return "inconclusive".to_owned(),
    };
    if run_count == 1 {
        return result.to_owned();
    }

    let matching_runs = if total.violated > 0 { total.violated } else { total.kept };
    if matching_runs == count_runs(total) {
        format!("{result} in {}", format_count(matching_runs, "run"))
    } else if total.violated == 0 {
        format!("yes in {}, and inconclusive in {}", format_count(total.kept, "run"), total.undecided)
    } else {
        format!("{result} in {matching_runs} of {}", format_count(count_runs(total), "run"))
    }
}

fn describe_linearizability(assessment: &Assessment, counts: &Counts) -> String {
    let Some(total) = total(assessment, Model::LINEARIZABLE.name()).filter(|total| count_runs(total) > 0) else {
        return format!("unknown: {} cannot test this", workloads(assessment));
    };

    let result = describe_result(&total, assessment.runs);
    if total.violated == 0 {
        return result;
    }

    let mut anomalies = Vec::new();
    if counts.stale_reads > 0 {
        anomalies.push(format_count(counts.stale_reads, "stale read"));
    }
    if counts.aliases_given_twice > 0 {
        anomalies.push(format!("{} of {} aliases given twice", counts.aliases_given_twice, counts.contested_aliases));
    }

    let details = if anomalies.is_empty() { String::new() } else { format!(": {}", format_list(&anomalies)) };
    format!("{result}{details}{}", if assessment.allows_all_violations() { ALLOWED } else { "" })
}

/// Formats the numbers of lost, checked and hidden writes.
pub fn describe_lost_writes(assessment: &Assessment, counts: &Counts) -> String {
    if counts.runs_with_counted_writes == 0 {
        return format!("unknown: {} cannot count them", workloads(assessment));
    }
    if counts.counted_writes == 0 {
        return "unknown: no final read could have revealed one".to_owned();
    }

    let writes = format_count(counts.counted_writes, "write");
    let result = match assessment.lost_write_count() {
        Some(0) => format!("none found among {writes}"),
        Some(lost) => return format!("{lost} of {writes}{}", describe_allowance(assessment, lost)),
        None => format!("unknown: {writes} survived"),
    };

    let mut limits = Vec::new();
    if counts.unreplicated_writes > 0 {
        limits.push(format!("some nodes lack {}", counts.unreplicated_writes));
    }
    // A stored campaign may have only the doubtful writes.
    if let hidden @ 1.. = counts.hidden_writes.max(counts.doubtful_writes) {
        limits.push(format!("overwrites hide {hidden} more"));
    }
    if limits.is_empty() { result } else { format!("{result}, but {}", format_list(&limits)) }
}

/// Says how many of the `lost` writes the design allows, and why.
fn describe_allowance(assessment: &Assessment, lost: u64) -> String {
    let allowed = assessment.losses().filter(|loss| loss.basis == Basis::NotGuaranteed);
    let allowed = allowed.map(|loss| loss.count).fold(0, u64::saturating_add);
    let share = if allowed == lost { "which".to_owned() } else { format!("{allowed} of which") };

    match loss_reasons(assessment) {
        Some(reasons) => format!(", {share} this design allows{reasons}"),
        None if allowed > 0 => format!(", {share} its guarantee does not rule out"),
        None => String::new(),
    }
}

/// Returns a phrase such as ` because of clock skew`, if the design allows a loss for a declared reason.
fn loss_reasons(assessment: &Assessment) -> Option<String> {
    let reasons: BTreeSet<_> = assessment.losses().filter_map(|loss| loss.reason).collect();
    let phrases: Vec<&str> = reasons.into_iter().map(LossReason::description).collect();
    (!phrases.is_empty()).then(|| format!(" because of {}", format_list(&phrases)))
}

fn workloads(assessment: &Assessment) -> &'static str {
    if assessment.runs == 1 { "this workload" } else { "the workloads of these runs" }
}

/// Reports whether porcupine-rs confirmed the verdicts on linearizability. Returns `None` if it checked none.
pub fn describe_cross_checks(checks: CrossChecks, run_count: u64) -> Option<String> {
    let in_runs = |count| if run_count == 1 { String::new() } else { format!(" in {}", format_count(count, "run")) };

    let results = [
        (checks.disagreed, "disagrees", ""),
        (checks.agreed, "agrees", ""),
        (checks.reached_bound, "reached its step limit", ", so netsplit's checker decided"),
    ];
    let results = results.into_iter().filter(|(count, ..)| *count > 0);
    let parts: Vec<_> = results.map(|(count, result, effect)| format!("{result}{}{effect}", in_runs(count))).collect();
    (!parts.is_empty()).then(|| format!("{PORCUPINE} {}", parts.join(" and ")))
}
