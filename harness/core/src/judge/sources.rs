//! The sources of findings. Each source looks only at the run, and [`precedence`](super::precedence) combines them.

use netsplit_checker::{Cause, Evidence, Verdict};

use super::actions::{self, ActionOutcomes};
use super::availability::MainPhase;
use super::precedence::Finding;
use super::recovery::RecoveryAnalysis;
use super::{
    CheckerResult, Effect, checks, crash_loops, crashes, exits, invariants, misconfiguration, monotonic,
    no_success_reason, node_errors, run_checkers, unanswered,
};
use crate::deployment::Settings;
use crate::plan::case::Case;
use crate::plan::drills;
use crate::plan::logins::Logins;
use crate::recording::{EarlyEnd, EarlyTermination, NodeFailure, Recording};

/// The name of the checker that reports panics and exits.
const EXIT_CHECKER: &str = "no-panic";

/// A run, with the analyses that several sources need.
pub(super) struct Run<'r> {
    case: &'r Case,
    recording: &'r Recording,
    settings: Settings,
    fault_effects: &'r [Effect],
    checker_results: Vec<CheckerResult>,
    crash_loops: Vec<NodeFailure>,
    main_phase: MainPhase<'r>,
    actions: Option<ActionOutcomes<'r>>,
    recovery: Option<RecoveryAnalysis<'r>>,
}

impl<'r> Run<'r> {
    pub(super) fn new(case: &'r Case, recording: &'r Recording, fault_effects: &'r [Effect]) -> Run<'r> {
        let settings = case.settings();
        let checker_results = run_checkers(case, &recording.history, &recording.contents.annotations.errors);
        Run {
            case,
            recording,
            settings,
            fault_effects,
            crash_loops: if settings.checks_exits {
                crash_loops::find_crash_loops(case, recording)
            } else {
                Vec::new()
            },
            main_phase: MainPhase::new(case, &recording.history),
            actions: ActionOutcomes::from_run(case, recording),
            recovery: RecoveryAnalysis::new(case, recording, &checker_results),
            checker_results,
        }
    }

    /// Appends what the programs themselves reveal about a test that did not work.
    fn with_diagnosis(&self, reason: &str) -> String {
        match self.crash_loops.first() {
            Some(NodeFailure { node, text, .. }) => format!("{reason}. Node {node} {text}"),
            None => format!("{reason}{}", misconfiguration::most_frequent_log_error(&self.recording.log)),
        }
    }

    fn report_mistake(&self, find_reason: impl FnOnce() -> Option<String>) -> Vec<Finding> {
        // The requests of an `api` are netsplit's own, so only the server can be wrong.
        let has_api = self.case.plan.cluster.as_ref().is_some_and(|cluster| cluster.application.api.is_some());
        let reason = (self.settings.diagnoses_config && !has_api).then(find_reason).flatten();
        Vec::from_iter(reason.map(|reason| Finding::Misconfigured(self.with_diagnosis(&reason))))
    }

    fn report_exits(&self, failures: &[NodeFailure]) -> Vec<Finding> {
        let result = node_errors::to_checker_result(&Vec::from_iter(failures), &self.recording.log);
        results(result.map(|mut result| {
            actions::add_open_actions(&mut result, &failures[0], &self.recording.history);
            CheckerResult { checker: EXIT_CHECKER.into(), ..result }
        }))
    }

    fn must_keep_running(&self) -> bool {
        self.settings.checks_exits && !self.case.has_unclaimed_faults()
    }
}

fn results(results: impl IntoIterator<Item = CheckerResult>) -> Vec<Finding> {
    results.into_iter().map(Finding::Result).collect()
}

/// Reports a protocol error that ended the run, together with the earlier protocol errors.
pub(super) fn fatal_protocol_error(Run { case, recording, .. }: &Run<'_>) -> Vec<Finding> {
    results(recording.panicked.as_ref().and_then(|panic| {
        let fatal_error = case.deployment().message_protocol()?.node_error(panic, recording.simulated)?;
        let errors: Vec<&NodeFailure> = std::iter::once(&fatal_error).chain(&recording.mistakes).collect();
        node_errors::to_checker_result(&errors, &recording.log)
    }))
}

pub(super) fn protocol_errors(run: &Run<'_>) -> Vec<Finding> {
    results(node_errors::to_checker_result(&Vec::from_iter(&run.recording.mistakes), &run.recording.log))
}

pub(super) fn rule_mistake(run: &Run<'_>) -> Vec<Finding> {
    Vec::from_iter(checks::find_misconfiguration(run.recording).map(Finding::Misconfigured))
}

pub(super) fn oversized_response(run: &Run<'_>) -> Vec<Finding> {
    run.report_mistake(|| misconfiguration::find_oversized_response(run.case, run.recording))
}

pub(super) fn config_mistake(run: &Run<'_>) -> Vec<Finding> {
    let no_success = || no_success_reason(run.case, run.recording);
    let has_violation = run.checker_results.iter().any(|result| result.verdict.is_invalid());
    run.report_mistake(|| match &run.actions {
        Some(actions) => actions.setup_error().or_else(no_success),
        None => {
            no_success().or_else(|| misconfiguration::find_misconfiguration(run.case, run.recording, has_violation))
        }
    })
}

pub(super) fn silent_nodes(run: &Run<'_>) -> Vec<Finding> {
    let reason = no_success_reason(run.case, run.recording);
    Vec::from_iter(reason.map(|reason| Finding::NeverWorked(run.with_diagnosis(&reason))))
}

pub(super) fn stuck_nodes(run: &Run<'_>) -> Vec<Finding> {
    run.recording.stuck.iter().cloned().map(Finding::Stuck).collect()
}

pub(super) fn consistency(run: &Run<'_>) -> Vec<Finding> {
    let is_backlog = |result| run.recovery.as_ref().is_some_and(|recovery| recovery.explains(result));
    results(run.checker_results.iter().filter(|result| !is_backlog(result)).cloned())
}

pub(super) fn monotonic_numbers(run: &Run<'_>) -> Vec<Finding> {
    results(monotonic::check_readings(&run.recording.readings))
}

pub(super) fn crashed_programs(run: &Run<'_>) -> Vec<Finding> {
    if !run.must_keep_running() {
        return Vec::new();
    }
    let mut failures = crashes::find_crashes(run.case, run.recording);
    failures.extend(exits::find_successful_exits(run.case, run.recording));
    run.report_exits(&failures)
}

pub(super) fn looping_programs(run: &Run<'_>) -> Vec<Finding> {
    run.report_exits(&run.crash_loops)
}

pub(super) fn stopped_services(run: &Run<'_>) -> Vec<Finding> {
    if !run.must_keep_running() {
        return Vec::new();
    }
    let stopped = exits::find_stopped_services(run.case, run.recording);
    let mut findings = run.report_exits(&stopped.failures);
    findings.extend(stopped.doubts.into_iter().map(Finding::Doubt));
    findings
}

pub(super) fn early_end(run: &Run<'_>) -> Vec<Finding> {
    let verdict = run.recording.panicked.as_ref().map(early_end_verdict);
    results(verdict.map(|verdict| CheckerResult { checker: EXIT_CHECKER.into(), verdict }))
}

pub(super) fn dead_actions(run: &Run<'_>) -> Vec<Finding> {
    Vec::from_iter(run.actions.as_ref().and_then(ActionOutcomes::find_dead_action).map(Finding::Doubt))
}

pub(super) fn rules(run: &Run<'_>) -> Vec<Finding> {
    results(checks::check_records(run.recording, &Logins::from_plan(run.case), !run.case.schedule.is_empty()))
}

/// Invariants between nodes must hold only under the faults that the system claims to tolerate.
pub(super) fn broken_invariants(run: &Run<'_>) -> Vec<Finding> {
    if run.case.has_unclaimed_faults() {
        return Vec::new();
    }
    results(run.recording.contradictions.iter().map(invariants::violation_to_result))
}

pub(super) fn unanswered_requests(run: &Run<'_>) -> Vec<Finding> {
    results(unanswered::check_unanswered_requests(run.case, &run.recording.history))
}

pub(super) fn timeouts(run: &Run<'_>) -> Vec<Finding> {
    results(run.main_phase.timeout_finding(run.case.latency_advice().as_deref()))
}

pub(super) fn recovery(run: &Run<'_>) -> Vec<Finding> {
    let Some(analysis) = &run.recovery else { return Vec::new() };
    let mut findings = results(analysis.to_result());
    findings.extend(analysis.inconclusive_reason().map(Finding::Doubt));
    findings
}

pub(super) fn server_errors(run: &Run<'_>) -> Vec<Finding> {
    results(super::server_errors::check(run.case, run.recording, run.actions.as_ref()))
}

pub(super) fn idle_faults(run: &Run<'_>) -> Vec<Finding> {
    // A default scenario whose target happens to be idle still tests as much as the scenario without faults.
    // A drill does too.
    let is_planned = run.case.nemesis == crate::builtin::APPLICATION.name || drills::find(&run.case.nemesis).is_some();
    let needs_effect = run.settings.requires_effective_fault && !is_planned;
    if !needs_effect || run.fault_effects.is_empty() || run.fault_effects.iter().any(Effect::is_effective) {
        return Vec::new();
    }
    vec![Finding::Vacuous("none of the planned faults affected a message or an operation".to_owned())]
}

pub(super) fn failing_actions(run: &Run<'_>) -> Vec<Finding> {
    let reason = match &run.actions {
        Some(actions) => actions.inconclusive_reason(),
        None if run.settings.diagnoses_config => run.main_phase.find_dead_request(),
        None => None,
    };
    Vec::from_iter(reason.map(Finding::Doubt))
}

pub(super) fn low_success_rate(run: &Run<'_>) -> Vec<Finding> {
    Vec::from_iter(run.main_phase.inconclusive_reason().map(Finding::Doubt))
}

/// Returns the verdict for a run that ended early. A panic or an exceeded limit is a finding, and an aborted run is
/// undecided.
pub(super) fn early_end_verdict(early_end: &EarlyTermination) -> Verdict {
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
