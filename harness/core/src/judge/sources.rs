//! The sources of findings that apply to every run. [`precedence`](super::precedence) combines their findings.

use netsplit_checker::{Cause, Evidence, Operation, Verdict};

use super::availability::MainPhase;
use super::decide::Outcome;
use super::effects::untested::{find_idle_faults, find_untested_restarts};
use super::precedence::{Detection, Source, Sources};
use super::{CheckerResult, Effect, Run, SETUP_CHECKER, invariants, unanswered};
use crate::model::Model;
use crate::plan::case::Case;
use crate::recording::{EarlyEnd, EarlyTermination, Recording};

/// The name of the checker that reports panics and exits.
pub const EXIT_CHECKER: &str = "no-panic";

/// A run, with the analyses that several sources need.
pub struct CommonSources<'r> {
    /// The case that was executed.
    pub case: &'r Case,
    /// The data that the run recorded.
    pub recording: &'r Recording,
    /// The results of the history checkers.
    pub checker_results: Vec<CheckerResult>,
    /// The client operations of the history.
    pub operations: &'r [Operation<'r>],
    /// The operations of the main phase.
    pub main_phase: &'r MainPhase<'r>,
    pub(super) fault_effects: &'r [Effect],
    pub(super) missing_evidence: Option<Detection>,
}

impl Sources for CommonSources<'_> {
    fn find(&self, source: Source) -> Vec<Detection> {
        let CommonSources { case, recording, operations, main_phase, .. } = self;
        match source {
            Source::UnsupportedFeatures => self.unsupported_features(),
            Source::StuckNodes => recording.stuck.iter().cloned().map(Detection::Stuck).collect(),
            Source::Consistency => results(self.checker_results.clone()),
            Source::EarlyEnd => {
                let verdict = recording.panicked.as_ref().map(early_end_verdict);
                results(verdict.map(|verdict| CheckerResult { checker: EXIT_CHECKER.into(), verdict }))
            }
            // Invariants between nodes must hold only under the faults that the system claims to tolerate. The model
            // `durable` checks only the clients' history.
            Source::Invariants if case.has_unclaimed_faults() || case.model == Some(Model::Durable) => Vec::new(),
            Source::Invariants => results(recording.contradictions.iter().map(invariants::violation_to_result)),
            Source::Unanswered => results(unanswered::check_unanswered_requests(case, operations)),
            Source::Timeouts => results(main_phase.timeout_finding(case.deployment.latency_advice(case).as_deref())),
            Source::IdleFaults => {
                Vec::from_iter(find_idle_faults(self).map(|reason| Detection::Vacuous(reason.into())))
            }
            Source::MissingEvidence => {
                let untested_restarts = || find_untested_restarts(self).map(|reason| Detection::Doubt(reason.into()));
                Vec::from_iter(self.missing_evidence.clone().or_else(untested_restarts))
            }
            // The other sources apply only to real programs.
            _ => Vec::new(),
        }
    }
}

impl CommonSources<'_> {
    /// Such a run is undecided instead of vacuous, because a Rust test ignores a vacuous run if another seed passes.
    fn unsupported_features(&self) -> Vec<Detection> {
        let annotations = &self.recording.annotations;
        let names: Vec<String> =
            annotations.unsupported_redis_commands.iter().map(|name| format!("`{name}`")).collect();

        let reason = if !names.is_empty() {
            format!(
                "the simulated Redis does not support {}, so the run is inconclusive. Use other commands, or use a real \
                 Redis in real-program mode or with `--redis server` on the command line",
                names.join(", ")
            )
        } else if annotations.has_group_datagrams {
            "the simulated network has neither broadcast nor multicast; send a datagram to each peer instead".to_owned()
        } else {
            return Vec::new();
        };
        let verdict = Verdict::Unknown(Cause::Undecided(reason));
        results([CheckerResult { checker: SETUP_CHECKER.into(), verdict }])
    }
}

/// Returns the reason if the run is inconclusive even if all of its checkers pass.
pub(super) fn missing_evidence(run: &Run<'_>) -> Option<Detection> {
    match run.decide(run.contract.model, &Verdict::VALID).outcome {
        Outcome::WithoutEvidence(reason) => Some(Detection::Doubt(reason)),
        _ => None,
    }
}

/// Wraps each result as a finding.
pub fn results(results: impl IntoIterator<Item = CheckerResult>) -> Vec<Detection> {
    results.into_iter().map(Detection::Result).collect()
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

    let mut steps = vec![format!("The panic occurred at {}. The backtrace is in log.txt.", early_end.location)];
    // tokio's own advice would connect the node to the real network.
    if early_end.message.contains("Call `enable_io`") {
        let advice = [
            "The code opened a real socket, or used `tokio::signal`. Use the sockets of netsplit's module `drop_in`.",
            "If a dependency opened the socket, such as a database driver or a connection pool, the service belongs in \
             real-program mode: run `netsplit init`, and see tutorial-server.md in the manual.",
        ];
        steps.extend(advice.map(str::to_owned));
    }
    Verdict::Invalid(vec![Evidence {
        anomaly: "panic".into(),
        summary: format!("node code panicked: {}", early_end.message),
        steps,
        ..Evidence::default()
    }])
}
