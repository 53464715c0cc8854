//! The sources of findings for real programs. The table in the core decides which of them hides which.

use netsplit_checker::Verdict;
use netsplit_core::config::application::action_record::is_response;
use netsplit_core::config::drills;
use netsplit_core::deployment::Settings;
use netsplit_core::judge::precedence::{Finding, Source, Sources};
use netsplit_core::judge::sources::{CommonSources, EXIT_CHECKER, results};
use netsplit_core::judge::{CheckerResult, HistoryChecks, Run};
use netsplit_core::model::Model;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::{NodeFailure, Recording};
use netsplit_nemesis::application::APPLICATION;

use crate::actions::{self, ActionOutcomes};
use crate::dead_requests::find_dead_request;
use crate::logins::Logins;
use crate::recovery::{RecoveryAnalysis, data_loss, last_round_index};
use crate::{
    checks, crash_loops, crashes, exits, misconfiguration, monotonic, node_errors, observed_updates,
    required_availability,
};

/// Returns the checkers of the workload and of the config, with a history that excuses the allowed loss of data.
pub fn history_checks<'h>(run: &Run<'h>, chosen: Option<Model>) -> HistoryChecks<'h> {
    let case = run.case;
    let history = data_loss::relax_history(case, chosen, run.history);

    let mut guarantee = run.guarantee(chosen);
    if let Some((guarantee, index)) = guarantee.as_mut().zip(last_round_index(&history)) {
        guarantee.settled_from = index;
    }

    let mut checkers = guarantee.map(|guarantee| case.checkers(guarantee, run.errors)).unwrap_or_default();
    checkers.extend(required_availability::checker(case));
    checkers.extend(guarantee.and_then(|guarantee| observed_updates::checker(case, guarantee)));
    HistoryChecks { history, checkers }
}

/// A run of real programs, with the analyses that several sources need.
pub struct ProgramSources<'r> {
    common: CommonSources<'r>,
    case: &'r Case,
    recording: &'r Recording,
    settings: Settings,
    crash_loops: Vec<NodeFailure>,
    actions: Option<ActionOutcomes<'r>>,
    recovery: Option<RecoveryAnalysis<'r>>,
}

impl Sources for ProgramSources<'_> {
    fn find(&self, source: Source) -> Vec<Finding> {
        let ProgramSources { case, recording, ref actions, .. } = *self;
        let operations = self.common.operations;
        let mut findings = match source {
            Source::FatalProtocolError => fatal_protocol_error(self),
            Source::ProtocolErrors => {
                results(node_errors::to_checker_result(&Vec::from_iter(&recording.mistakes), &recording.log))
            }
            Source::RuleMistake => Vec::from_iter(checks::find_misconfiguration(recording).map(Finding::Misconfigured)),
            Source::OversizedResponse => {
                self.report_mistake(|| misconfiguration::find_oversized_response(case, recording, operations))
            }
            Source::ConfigMistake => config_mistake(self),
            Source::SilentNodes => silent_nodes(self),
            Source::Consistency => consistency(self),
            Source::Monotonic => results(monotonic::check_readings(&recording.readings)),
            Source::Crashes => crashed_programs(self),
            Source::CrashLoops => self.report_exits(&self.crash_loops),
            Source::DeadActions => {
                Vec::from_iter(actions.as_ref().and_then(ActionOutcomes::find_dead_action).map(Finding::Doubt))
            }
            Source::Rules => rules(self),
            Source::Recovery => recovery(self),
            Source::StoppedServices => stopped_services(self),
            Source::ServerErrors => results(crate::server_errors::check(case, recording, operations, actions.as_ref())),
            Source::IdleFaults => idle_faults(self),
            Source::FailingActions => failing_actions(self),
            Source::UnsupportedCommands
            | Source::StuckNodes
            | Source::EarlyEnd
            | Source::Invariants
            | Source::Unanswered
            | Source::Timeouts
            | Source::MissingEvidence => self.common.find(source),
        };
        self.add_message_details(&mut findings);
        findings
    }
}

impl<'r> ProgramSources<'r> {
    /// Adds the analyses of real programs to those of every run.
    pub fn new(common: CommonSources<'r>) -> ProgramSources<'r> {
        let CommonSources { case, recording, operations, .. } = common;
        let settings = case.settings();
        let crash_loops =
            if settings.checks_exits { crash_loops::find_crash_loops(case, recording) } else { Vec::new() };
        let actions = ActionOutcomes::from_run(case, recording, operations);
        let recovery = RecoveryAnalysis::new(case, recording, operations, &common.checker_results);
        ProgramSources { common, case, recording, settings, crash_loops, actions, recovery }
    }

    fn add_message_details(&self, findings: &mut [Finding]) {
        let node_kind = self.case.node_kind();
        let Some(protocol) = node_kind.message_protocol() else { return };

        for finding in findings {
            if let Finding::Result(CheckerResult { verdict: Verdict::Invalid(all_evidence), .. }) = finding {
                for evidence in all_evidence {
                    protocol.add_message_details(evidence, self.recording);
                }
            }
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
            actions::add_open_actions(&mut result, &failures[0], self.common.operations);
            CheckerResult { checker: EXIT_CHECKER.into(), ..result }
        }))
    }

    fn must_keep_running(&self) -> bool {
        self.settings.checks_exits && !self.case.has_unclaimed_faults()
    }
}

/// Reports a protocol error that ended the run, together with the earlier protocol errors.
fn fatal_protocol_error(ProgramSources { case, recording, .. }: &ProgramSources<'_>) -> Vec<Finding> {
    results(recording.panicked.as_ref().and_then(|panic| {
        let fatal_error = case.node_kind().message_protocol()?.node_error(panic, recording.simulated)?;
        let errors: Vec<&NodeFailure> = std::iter::once(&fatal_error).chain(&recording.mistakes).collect();
        node_errors::to_checker_result(&errors, &recording.log)
    }))
}

fn config_mistake(run: &ProgramSources<'_>) -> Vec<Finding> {
    let no_success = || no_success_reason(run.case, run.recording);
    let has_violation = run.common.checker_results.iter().any(|result| result.verdict.is_invalid());
    run.report_mistake(|| match &run.actions {
        Some(actions) => actions.setup_error().or_else(no_success),
        None => no_success().or_else(|| {
            misconfiguration::find_misconfiguration(run.case, run.recording, run.common.operations, has_violation)
        }),
    })
}

fn silent_nodes(run: &ProgramSources<'_>) -> Vec<Finding> {
    let reason = no_success_reason(run.case, run.recording);
    Vec::from_iter(reason.map(|reason| Finding::NeverWorked(run.with_diagnosis(&reason))))
}

fn consistency(run: &ProgramSources<'_>) -> Vec<Finding> {
    let is_backlog = |result| run.recovery.as_ref().is_some_and(|recovery| recovery.explains(result));
    results(run.common.checker_results.iter().filter(|result| !is_backlog(result)).cloned())
}

fn crashed_programs(run: &ProgramSources<'_>) -> Vec<Finding> {
    if !run.must_keep_running() {
        return Vec::new();
    }
    let mut failures = crashes::find_crashes(run.case, run.recording);
    failures.extend(exits::find_successful_exits(run.case, run.recording));
    run.report_exits(&failures)
}

fn stopped_services(run: &ProgramSources<'_>) -> Vec<Finding> {
    if !run.must_keep_running() {
        return Vec::new();
    }
    let stopped = exits::find_stopped_services(run.case, run.recording);
    let mut findings = run.report_exits(&stopped.failures);
    findings.extend(stopped.doubts.into_iter().map(Finding::Doubt));
    findings
}

fn rules(run: &ProgramSources<'_>) -> Vec<Finding> {
    let logins = Logins::from_plan(run.case);
    results(checks::check_records(run.recording, run.common.operations, &logins, !run.case.schedule.is_empty()))
}

fn recovery(run: &ProgramSources<'_>) -> Vec<Finding> {
    let Some(analysis) = &run.recovery else { return Vec::new() };
    let mut findings = results(analysis.to_result());
    findings.extend(analysis.inconclusive_reason().map(Finding::Doubt));
    findings
}

fn idle_faults(run: &ProgramSources<'_>) -> Vec<Finding> {
    // A default scenario or a drill whose target happens to be idle still tests as much as it does without faults.
    let is_planned = run.case.nemesis == APPLICATION.name || drills::find(&run.case.nemesis).is_some();
    if is_planned || !run.settings.requires_effective_fault {
        return Vec::new();
    }
    run.common.find(Source::IdleFaults)
}

fn failing_actions(run: &ProgramSources<'_>) -> Vec<Finding> {
    let reason = match &run.actions {
        Some(actions) => actions.inconclusive_reason(),
        None if run.settings.diagnoses_config => find_dead_request(&run.common.main_phase.operations),
        None => None,
    };
    Vec::from_iter(reason.map(Finding::Doubt))
}

/// Returns a reason if no request to an external server succeeded. Such a run proves nothing, because the server may be
/// misconfigured.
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
