//! The sources of findings for real programs. The table in the core decides which of them hides which.

use netsplit_checker::Verdict;
use netsplit_core::deployment::NodeSettings;
use netsplit_core::judge::precedence::{Detection, Source, Sources};
use netsplit_core::judge::sources::{CommonSources, EXIT_CHECKER, results};
use netsplit_core::judge::{CheckerResult, HistoryChecks, Run};
use netsplit_core::model::Model;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::logins::Logins;
use netsplit_core::recording::action_record::is_response;
use netsplit_core::recording::{NodeFailure, Recording};
use netsplit_nemesis::application::APPLICATION;

use crate::config_types::{ProgramConfig, drills};
use crate::diagnosis::actions::{self, ActionOutcomes};
use crate::diagnosis::dead_requests::find_dead_request;
use crate::diagnosis::recovery::{RecoveryAnalysis, data_loss, last_round_index};
use crate::diagnosis::{
    checks, crash_loops, crashes, exits, gaps, misconfiguration, monotonic, node_errors, observed_updates,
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

    let mut checkers = guarantee.map_or_default(|guarantee| case.checkers(guarantee, run.errors));
    checkers.extend(required_availability::checker(case));
    checkers.extend(guarantee.and_then(|guarantee| observed_updates::checker(case, guarantee)));
    HistoryChecks { history, checkers }
}

/// A run of real programs, with the analyses that several sources need.
pub struct ProgramSources<'r> {
    common: CommonSources<'r>,
    case: &'r Case,
    recording: &'r Recording,
    settings: NodeSettings,
    crash_loops: Vec<NodeFailure>,
    actions: Option<ActionOutcomes<'r>>,
    recovery: Option<RecoveryAnalysis<'r>>,
}

impl Sources for ProgramSources<'_> {
    fn find(&self, source: Source) -> Vec<Detection> {
        let ProgramSources { case, recording, ref actions, .. } = *self;
        let operations = self.common.operations;
        let mut findings = match source {
            Source::UnsupportedFeatures => {
                self.common.find(source).into_iter().chain(gaps::find_lost_communication(recording)).collect()
            }
            Source::MissingEvidence => {
                self.common.find(source).into_iter().chain(gaps::find_weakened_fault(recording)).collect()
            }
            Source::FatalProtocolError => results(fatal_protocol_error(case, recording)),
            Source::ProtocolErrors => results(node_errors::to_checker_result(&recording.mistakes, &recording.log)),
            Source::RuleMistake => {
                Vec::from_iter(checks::find_misconfiguration(recording).map(Detection::Misconfigured))
            }
            Source::OversizedResponse => {
                self.report_mistake(|| misconfiguration::find_oversized_response(case, recording, operations))
            }
            Source::ConfigMistake => config_mistake(self),
            Source::SilentNodes => {
                let reason = no_success_reason(case, recording);
                Vec::from_iter(reason.map(|reason| Detection::NeverWorked(self.with_diagnosis(&reason))))
            }
            Source::Consistency => {
                let is_backlog = |result| self.recovery.as_ref().is_some_and(|recovery| recovery.explains(result));
                results(self.common.checker_results.iter().filter(|result| !is_backlog(result)).cloned())
            }
            Source::Monotonic => results(monotonic::check_readings(&recording.readings)),
            Source::Crashes | Source::StoppedServices if !self.settings.checks_exits || case.has_unclaimed_faults() => {
                Vec::new()
            }
            Source::Crashes => {
                let failures = [crashes::find_crashes(case, recording), exits::find_successful_exits(case, recording)];
                self.report_exits(&failures.concat())
            }
            Source::CrashLoops => self.report_exits(&self.crash_loops),
            Source::DeadActions => doubts(actions.as_ref().and_then(ActionOutcomes::find_dead_action)),
            Source::Rules => results(checks::check_records(
                recording,
                operations,
                &Logins::from_plan(case),
                !case.schedule.is_empty(),
            )),
            Source::Recovery => match &self.recovery {
                Some(analysis) => [results(analysis.to_result()), doubts(analysis.inconclusive_reason())].concat(),
                None => Vec::new(),
            },
            Source::StoppedServices => {
                let stopped = exits::find_stopped_services(case, recording);
                [self.report_exits(&stopped.failures), doubts(stopped.doubts)].concat()
            }
            Source::ServerErrors => {
                Vec::from_iter(crate::diagnosis::server_errors::check(case, recording, operations, actions.as_ref()))
            }
            // A default scenario or a drill whose target happens to be idle still tests as much as it does without faults.
            Source::IdleFaults if case.nemesis == APPLICATION.name || drills::find(&case.nemesis).is_some() => {
                Vec::new()
            }
            Source::FailingActions => doubts(match actions {
                Some(actions) => actions.inconclusive_reason(),
                None if self.settings.diagnoses_config => find_dead_request(&self.common.main_phase.operations),
                None => None,
            }),
            Source::StuckNodes
            | Source::EarlyEnd
            | Source::Invariants
            | Source::Unanswered
            | Source::Timeouts
            | Source::IdleFaults => self.common.find(source),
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

    fn add_message_details(&self, findings: &mut [Detection]) {
        let node_kind = self.case.node_kind();
        let Some(protocol) = node_kind.message_protocol() else { return };

        for finding in findings {
            if let Detection::Result(CheckerResult { verdict: Verdict::Invalid(all_evidence), .. }) = finding {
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

    fn report_mistake(&self, find_reason: impl FnOnce() -> Option<String>) -> Vec<Detection> {
        // The requests of an `api` are netsplit's own, so only the server can be wrong.
        let has_api = self.case.application().api.is_some();
        let reason = (self.settings.diagnoses_config && !has_api).then(find_reason).flatten();
        Vec::from_iter(reason.map(|reason| Detection::Misconfigured(self.with_diagnosis(&reason))))
    }

    fn report_exits(&self, failures: &[NodeFailure]) -> Vec<Detection> {
        let result = node_errors::to_checker_result(failures, &self.recording.log);
        results(result.map(|mut result| {
            actions::add_open_actions(&mut result, &failures[0], self.common.operations);
            CheckerResult { checker: EXIT_CHECKER.into(), ..result }
        }))
    }
}

/// Reports a protocol error that ended the run, together with the earlier protocol errors.
fn fatal_protocol_error(case: &Case, recording: &Recording) -> Option<CheckerResult> {
    let panic = recording.panicked.as_ref()?;
    let mut errors = vec![case.node_kind().message_protocol()?.node_error(panic, recording.simulated)?];
    errors.extend_from_slice(&recording.mistakes);
    node_errors::to_checker_result(&errors, &recording.log)
}

fn config_mistake(run: &ProgramSources<'_>) -> Vec<Detection> {
    let no_success = || no_success_reason(run.case, run.recording);
    let has_violation = run.common.checker_results.iter().any(|result| result.verdict.is_invalid());
    run.report_mistake(|| match &run.actions {
        Some(actions) => actions.setup_error().or_else(no_success),
        None => no_success().or_else(|| {
            misconfiguration::find_misconfiguration(run.case, run.recording, run.common.operations, has_violation)
        }),
    })
}

fn doubts(reasons: impl IntoIterator<Item = String>) -> Vec<Detection> {
    reasons.into_iter().map(Detection::Doubt).collect()
}

/// Returns a reason if no request to an external server succeeded. Such a run proves nothing, because the server may be
/// misconfigured.
pub fn no_success_reason(case: &Case, recording: &Recording) -> Option<String> {
    let any_succeeded = recording.history.events().any(is_response);
    let last_stuck_node = recording.stuck.last().filter(|_| case.settings().may_be_misconfigured && !any_succeeded)?;
    Some(format!(
        "no request succeeded. The last request to {} failed: {}. Look for errors in log.txt, then check the \
         requests, `startup_timeout` and `request_timeout` in the config file",
        last_stuck_node.node,
        last_stuck_node.reason.trim_end()
    ))
}
