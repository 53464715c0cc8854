//! Computes the verdict of a run. Runs the checkers, and verifies that the faults had an effect and that every node
//! recovered.

mod accesses;
mod actions;
mod availability;
#[doc(hidden)]
pub mod checks;
mod child_exits;
pub mod convergence;
pub mod coverage;
mod crash_loops;
pub mod crashes;
mod disturbances;
pub mod effects;
pub mod experiment;
pub mod invariants;
mod misconfiguration;
pub mod misconfiguration_hint;
pub mod monotonic;
mod node_errors;
pub mod recovery;
pub mod signature;
pub mod stack_trace;
mod unanswered;
#[doc(hidden)]
pub mod violation_time;

use std::time::Duration;

use netsplit_checker::finding::Finding;
use netsplit_checker::history::lint;
use netsplit_checker::history::stats::{Stats, Summary};
use netsplit_checker::verdict::catch_panic;
use netsplit_checker::{Cause, Checker, Evidence, History, Verdict};
use netsplit_runtime::net::message_log::MessageEvent;
use netsplit_workloads::ConsistencyGuarantee;
use serde::{Deserialize, Serialize};

use crate::config::application::action_record::is_response;
pub use crate::judge::effects::Effect;
use crate::judge::effects::measure_effects;
use crate::judge::experiment::Experiment;
pub use crate::judge::recovery::data_loss;
use crate::judge::signature::Signature;
use crate::plan::case::Case;
use crate::plan::logins::Logins;
use crate::recording::error_kinds::ErrorKinds;
use crate::recording::{EarlyEnd, EarlyTermination, NodeFailure, Recording, StuckNode, digest};

/// The pseudo-checker name that replaces all checker results when the test is misconfigured.
const SETUP_CHECKER: &str = "test-setup";

/// The overall verdict of a run, ordered from least to most severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Overall {
    /// No guarantee was violated, and the run could have exposed a violation.
    Valid,
    /// No guarantee was violated, but the run did not exercise the system enough to expose a violation.
    Vacuous,
    /// A checker could not reach a verdict.
    Unknown,
    /// A node did not respond in time after all faults had healed.
    Liveness,
    /// A guarantee was violated, or a node panicked.
    Invalid,
}

impl Overall {
    /// Returns the process exit code for this verdict.
    pub fn exit_code(self) -> u8 {
        match self {
            Overall::Valid => 0,
            Overall::Invalid => 1,
            Overall::Unknown | Overall::Vacuous => 2,
            Overall::Liveness => 3,
        }
    }

    /// Returns the human-readable name of the verdict. Two verdicts share the name `inconclusive`.
    pub fn label(self) -> &'static str {
        match self {
            Overall::Valid => "valid",
            Overall::Vacuous | Overall::Unknown => "inconclusive",
            Overall::Liveness => "failed to recover",
            Overall::Invalid => "invalid",
        }
    }

    /// Returns the stable identifier used in JSON, CSV and CSS classes. Use [`Overall::label`] for human-readable text.
    pub fn as_str(self) -> &'static str {
        match self {
            Overall::Valid => "valid",
            Overall::Vacuous => "vacuous",
            Overall::Unknown => "unknown",
            Overall::Liveness => "liveness",
            Overall::Invalid => "invalid",
        }
    }
}

/// Returns the total number of operations. The sum saturates because the counts may come from an untrusted file.
pub fn total_operations(summary: &Summary) -> u64 {
    summary.ok.saturating_add(summary.fail).saturating_add(summary.info)
}

/// The result of a single checker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckerResult {
    /// The name of the checker.
    pub checker: String,
    /// The checker's verdict.
    #[serde(flatten)]
    pub verdict: Verdict,
}

/// The results of a run, as stored in `results.json`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Results {
    /// The most severe verdict implied by the other fields.
    pub overall: Overall,
    /// The result of each checker.
    pub verdicts: Vec<CheckerResult>,
    /// The reason that a pass would be inconclusive, if any.
    pub vacuous: Option<String>,
    /// The nodes that did not respond after all faults had healed.
    pub stuck: Vec<StuckNode>,
    /// The measured effect of each fault.
    pub effects: Vec<Effect>,
    /// Availability and latency statistics.
    pub stats: Stats,
    /// The number of messages sent over the network.
    pub messages: u64,
    /// The simulated duration of the run.
    pub simulated: Duration,
    /// The digest of the history and the message log.
    pub digest: String,
    /// Reruns with a single change each, performed while shrinking this run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub experiments: Vec<Experiment>,
}

impl Results {
    /// Returns `false` if the checkers were skipped because the test is misconfigured. [`Results::vacuous`] contains
    /// the reason.
    #[doc(hidden)]
    pub fn was_checked(&self) -> bool {
        !self.verdicts.iter().any(|result| result.checker == SETUP_CHECKER)
    }

    /// Returns all evidence in order, each paired with the name of its checker.
    pub fn evidence(&self) -> impl Iterator<Item = (&str, &Evidence)> {
        self.verdicts.iter().flat_map(|result| {
            let evidence: &[Evidence] = match &result.verdict {
                Verdict::Invalid(evidence) => evidence,
                _ => &[],
            };
            evidence.iter().map(|evidence| (result.checker.as_str(), evidence))
        })
    }

    /// Returns the first evidence that matches `signature`. Returns `None` if there is no match, which is always the
    /// case for a recovery failure.
    pub fn evidence_of(&self, signature: &Signature) -> Option<&Evidence> {
        let is_match = |checker: &str, anomaly: &str| checker == signature.checker && anomaly == signature.anomaly;
        self.evidence().find(|(checker, evidence)| is_match(checker, &evidence.anomaly)).map(|(_, evidence)| evidence)
    }
}

/// Checks the `recording` of a run of `case`, and returns the results.
pub fn check_run(case: &Case, recording: &Recording) -> Results {
    let fault_effects = measure_effects(case, recording);
    let mut verdicts = run_checkers(case, &recording.history, &recording.contents.annotations.errors);
    let deployment = case.deployment();
    let (settings, protocol) = (deployment.settings(), deployment.message_protocol());
    let has_violation = verdicts.iter().any(|result| result.verdict.is_invalid());
    let crash_loops = if settings.checks_exits { crash_loops::find_crash_loops(case, recording) } else { Vec::new() };
    let oversized_response_reason =
        settings.diagnoses_config.then(|| misconfiguration::find_oversized_response(case, recording)).flatten();
    let action_outcomes = actions::ActionOutcomes::from_run(case, recording);
    let check_error = checks::find_misconfiguration(recording);
    let setup_error = oversized_response_reason
        .clone()
        .or_else(|| action_outcomes.as_ref()?.setup_error())
        .or_else(|| no_success_reason(case, recording))
        .or_else(|| {
            (settings.diagnoses_config && action_outcomes.is_none())
                .then(|| misconfiguration::find_misconfiguration(case, recording, has_violation))?
        })
        .map(|reason| match crash_loops.first() {
            Some(NodeFailure { node, text, .. }) => format!("{reason}. Node {node} {text}"),
            None => reason + &misconfiguration::most_frequent_log_error(&recording.log),
        });
    let setup_error = check_error.clone().or(setup_error);
    if let Some(reason) = setup_error.as_ref().filter(|_| settings.diagnoses_config) {
        verdicts = vec![CheckerResult {
            checker: SETUP_CHECKER.into(),
            verdict: Verdict::Valid { vacuous: Some(reason.clone()) },
        }];
    }
    if setup_error.is_none() {
        verdicts.extend(monotonic::check_readings(&recording.readings));
    }
    if settings.checks_exits && oversized_response_reason.is_none() {
        // The report of a stuck node already shows why the program exits.
        let crash_loops = if setup_error.is_none() && recording.stuck.is_empty() { crash_loops } else { Vec::new() };
        verdicts.extend(check_crashes(case, recording, crash_loops));
    }
    let fatal_error = recording.panicked.as_ref().and_then(|panic| protocol?.node_error(panic, recording.simulated));
    if let Some(panicked) = recording.panicked.as_ref().filter(|_| fatal_error.is_none() && check_error.is_none()) {
        verdicts.push(CheckerResult { checker: "no-panic".into(), verdict: early_end_verdict(panicked) });
    }
    if setup_error.is_none() {
        verdicts.extend(checks::check_records(recording, &Logins::from_plan(case), !case.schedule.is_empty()));
    }
    // Invariants between nodes are only required to hold under faults that the system claims to tolerate.
    if !case.has_unclaimed_faults() {
        verdicts.extend(recording.contradictions.iter().map(invariants::violation_to_result));
    }
    // A panic leaves requests unanswered and has already been reported, so skip the availability check after a panic.
    let main_phase = availability::MainPhase::new(case, &recording.history);
    if recording.panicked.is_none() {
        let timeout_finding =
            || main_phase.timeout_finding().filter(|_| setup_error.is_none() && recording.stuck.is_empty());
        verdicts.extend(unanswered::check_unanswered_requests(case, &recording.history).or_else(timeout_finding));
    }
    if setup_error.is_none() {
        recovery::add_findings(case, recording, &mut verdicts);
    }
    let node_error_list: Vec<&NodeFailure> = fatal_error.iter().chain(&recording.mistakes).collect();
    verdicts.splice(0..0, node_errors::to_checker_result(&node_error_list, &recording.log));
    for result in &mut verdicts {
        if let (Verdict::Invalid(all), Some(protocol)) = (&mut result.verdict, protocol) {
            for evidence in all {
                protocol.add_message_details(evidence, recording);
            }
        }
    }
    let stuck_nodes = if setup_error.is_some() { Vec::new() } else { recording.stuck.clone() };
    let vacuous_reason = setup_error.clone().or_else(|| {
        // A default scenario whose target happens to be idle still tests as much as the scenario without faults.
        let needs_effect = settings.requires_effective_fault && case.nemesis != crate::builtin::APPLICATION.name;
        find_vacuous_reason(&verdicts, if needs_effect { &fault_effects } else { &[] })
    });
    // A checker cannot decide anything about a misconfigured run, so its `Unknown` verdict is ignored.
    let is_ignored = |verdict: &Overall| setup_error.is_some() && *verdict == Overall::Unknown;
    let all = verdicts.iter().map(|result| overall_verdict(&result.verdict)).filter(|verdict| !is_ignored(verdict));
    let worst_checker_verdict = all.max().unwrap_or(Overall::Valid);
    let liveness_verdict = if stuck_nodes.is_empty() { Overall::Valid } else { Overall::Liveness };
    let vacuous_reason = vacuous_reason.or_else(|| {
        let action_reason = action_outcomes.and_then(|outcomes| outcomes.inconclusive_reason());
        action_reason
            .or_else(|| main_phase.inconclusive_reason())
            .filter(|_| worst_checker_verdict.max(liveness_verdict) == Overall::Valid)
    });
    let vacuity_verdict = if vacuous_reason.is_some() { Overall::Vacuous } else { Overall::Valid };
    let fault_windows: Vec<(Duration, Duration)> = fault_effects
        .iter()
        .map(|effect| (Duration::from_millis(effect.window_ms.0), Duration::from_millis(effect.window_ms.1)))
        .collect();
    Results {
        overall: worst_checker_verdict.max(liveness_verdict).max(vacuity_verdict),
        verdicts,
        vacuous: vacuous_reason,
        stuck: stuck_nodes,
        stats: Stats::from_history(&recording.history, &fault_windows).unwrap_or_default(),
        effects: fault_effects,
        messages: recording.record.messages.iter().filter(|message| message.what == MessageEvent::Send).count() as u64,
        simulated: recording.simulated,
        digest: digest::compute(recording),
        experiments: Vec::new(),
    }
}

/// Reports the programs that crashed. If there are none, reports `crash_loops` instead.
fn check_crashes(case: &Case, recording: &Recording, crash_loops: Vec<NodeFailure>) -> Option<CheckerResult> {
    let mut crashes = Vec::new();
    if !case.has_unclaimed_faults() {
        crashes.extend(crashes::find_crashes(case, recording));
        crashes.extend(child_exits::find_successful_exits(recording));
    }
    if crashes.is_empty() {
        crashes = crash_loops;
    }
    let mut result = node_errors::to_checker_result(&Vec::from_iter(&crashes), &recording.log)?;
    actions::add_open_actions(&mut result, crashes.first()?, &recording.history);
    Some(CheckerResult { checker: "no-panic".into(), ..result })
}

/// Runs the checkers on `history`. If the history is malformed, no checker runs and the only result is the lint error.
pub fn run_checkers(case: &Case, history: &History, error_kinds: &ErrorKinds) -> Vec<CheckerResult> {
    if let Some(finding) = lint::lint_native(history).errors.first() {
        let verdict = Verdict::Unknown(Cause::Undecided(format!("the history is malformed: {finding}")));
        return vec![CheckerResult { checker: "lint".into(), verdict }];
    }
    let history = &*data_loss::relax_history(case, history);
    let checkers = build_checkers(case, history, error_kinds);
    let run_checker = |checker: &dyn Checker| CheckerResult {
        checker: checker.name().into(),
        verdict: catch_panic(|| checker.check(history)),
    };
    checkers.iter().map(|checker| run_checker(&**checker)).collect()
}

fn build_checkers(case: &Case, history: &History, error_kinds: &ErrorKinds) -> Vec<Box<dyn Checker>> {
    let settle_time = Duration::from_millis(case.settled_ms());
    let first_settled_index = recovery::last_round_index(history)
        .unwrap_or_else(|| history.events.partition_point(|event| event.time < settle_time) as u64);
    case.checkers(
        ConsistencyGuarantee { level: case.applicable_claim().level, settled_from: first_settled_index },
        error_kinds,
    )
}

/// Runs the checkers that found a violation again, and returns their typed findings. [`Results`] does not store them.
pub fn collect_findings(case: &Case, recording: &Recording, results: &Results) -> Vec<Finding> {
    let (history, mut findings) = (&*data_loss::relax_history(case, &recording.history), Vec::new());
    for checker in build_checkers(case, history, &recording.contents.annotations.errors) {
        if results.evidence().any(|(name, _)| name == checker.name()) {
            catch_panic(|| checker.check_with_findings(history, &mut findings));
        }
    }
    findings
}

/// The exit code for an internal failure of the harness.
pub const EXIT_HARNESS_FAILURE: u8 = 70;

/// Returns the most severe exit code. From most to least severe: harness failure, invalid, liveness, unknown or
/// vacuous, valid.
pub fn worst_exit_code(codes: impl Iterator<Item = u8>) -> u8 {
    const SEVERITY_ORDER: [u8; 5] = [0, 2, 3, 1, EXIT_HARNESS_FAILURE];
    codes.max_by_key(|code| SEVERITY_ORDER.iter().position(|ranked_code| ranked_code == code)).unwrap_or(0)
}

/// Maps a single checker's verdict to an overall verdict.
pub fn overall_verdict(verdict: &Verdict) -> Overall {
    match verdict {
        Verdict::Valid { vacuous: None } => Overall::Valid,
        Verdict::Valid { vacuous: Some(_) } => Overall::Vacuous,
        Verdict::Unknown(_) => Overall::Unknown,
        Verdict::Invalid(_) => Overall::Invalid,
    }
}

/// Returns a reason if no request to an external server succeeded. Such a run proves nothing, because the server may be
/// misconfigured.
#[doc(hidden)]
pub fn no_success_reason(case: &Case, recording: &Recording) -> Option<String> {
    let any_succeeded = recording.history.events.iter().any(is_response);
    let last_stuck_node = recording.stuck.last().filter(|_| case.settings().may_be_misconfigured && !any_succeeded)?;
    Some(format!(
        "no request succeeded. The last request to {} failed: {}. Look for errors in log.txt, then check the \
         requests, `startup_timeout` and `request_timeout` in the config file",
        last_stuck_node.node,
        last_stuck_node.reason.trim_end()
    ))
}

/// Returns a reason if a pass would be vacuous: either a checker had nothing to check, or none of the planned faults
/// had an effect.
fn find_vacuous_reason(verdicts: &[CheckerResult], effects: &[Effect]) -> Option<String> {
    let checker_reason = verdicts.iter().find_map(|result| match &result.verdict {
        Verdict::Valid { vacuous: Some(reason) } => Some(format!("{}: {reason}", result.checker)),
        _ => None,
    });
    let no_fault_had_effect = !effects.is_empty() && !effects.iter().any(Effect::is_effective);
    checker_reason.or_else(|| {
        no_fault_had_effect.then(|| "none of the planned faults affected a message or an operation".to_owned())
    })
}

/// Returns the verdict for a run that ended early. A panic or an exceeded limit is a finding, and an aborted run is
/// undecided.
fn early_end_verdict(early_end: &EarlyTermination) -> Verdict {
    if early_end.end == EarlyEnd::CutOff {
        return Verdict::Unknown(Cause::Undecided(format!("the run was aborted: {}", early_end.message)));
    }
    if let EarlyEnd::Excess(excess) = &early_end.end {
        let summary = format!("a limit was exceeded: {excess}");
        return Verdict::Invalid(vec![Evidence { anomaly: "panic".into(), summary, ..Evidence::default() }]);
    }
    Verdict::Invalid(vec![Evidence {
        anomaly: "panic".into(),
        summary: format!("node code panicked: {}", early_end.message),
        steps: vec![format!("The panic occurred at {}. The backtrace is in log.txt.", early_end.location)],
        ..Evidence::default()
    }])
}

#[cfg(test)]
mod tests {
    use super::{EarlyEnd, EarlyTermination, Overall, early_end_verdict, worst_exit_code};

    #[test]
    fn each_exit_code_has_one_label_and_stored_values_are_unchanged() {
        for (overall, label, serialized_name, exit_code) in [
            (Overall::Valid, "valid", "valid", 0),
            (Overall::Invalid, "invalid", "invalid", 1),
            (Overall::Vacuous, "inconclusive", "vacuous", 2),
            (Overall::Unknown, "inconclusive", "unknown", 2),
            (Overall::Liveness, "failed to recover", "liveness", 3),
        ] {
            assert_eq!((overall.label(), overall.as_str(), overall.exit_code()), (label, serialized_name, exit_code));
            assert_eq!(serde_json::to_value(overall).unwrap(), serialized_name);
        }
    }

    #[test]
    fn panic_is_invalid_and_aborted_run_is_undecided() {
        let verdict_for = |end: EarlyEnd| {
            early_end_verdict(&EarlyTermination {
                message: "why".into(),
                location: "where".into(),
                backtrace: String::new(),
                end,
            })
        };
        assert!(verdict_for(EarlyEnd::Panic).is_invalid());
        assert!(matches!(verdict_for(EarlyEnd::CutOff), netsplit_checker::Verdict::Unknown(_)));
    }

    #[test]
    fn most_severe_exit_code_wins() {
        assert_eq!(worst_exit_code([0, 2, 3, 1, 70].into_iter()), 70);
        assert_eq!(worst_exit_code([0, 2, 3, 1].into_iter()), 1);
        assert_eq!(worst_exit_code([0, 2, 3].into_iter()), 3);
        assert_eq!(worst_exit_code([0, 2].into_iter()), 2);
        assert_eq!(worst_exit_code([].into_iter()), 0);
    }
}
