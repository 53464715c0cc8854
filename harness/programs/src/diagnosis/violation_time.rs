//! Finds the simulated time and the node at which each finding of a run can be inspected.
//!
//! | Finding | Time |
//! |---|---|
//! | A rule or an assertion | When the service executed the query, or directly after the assertion |
//! | A consistency violation, such as a lost write | When the operation that shows the violation completed |
//! | A crash | The last step before the process ended |
//! | A failed recovery | When the last request failed, or when netsplit stopped waiting |

use std::time::Duration;

use netsplit_checker::{Evidence, Kind, Operation};
use netsplit_core::judge::invariants::MONOTONIC_CHECKER;
use netsplit_core::judge::signature::{RECOVERY_CHECKER, Signature};
use netsplit_core::judge::{Results, invariants};
use netsplit_core::plan::case::Case;
use netsplit_core::plan::to_millis;
use netsplit_core::recording::Recording;
use netsplit_core::report::SAVE_FLAGS;
use netsplit_core::untrusted::shell_quote;

use crate::config_types::ProgramConfig;
use crate::config_types::application::database_client;
use crate::diagnosis::records::checks::CheckKind;
use crate::diagnosis::records::crashes::ProgramCrash;
use crate::diagnosis::recovery::RecoveryAnalysis;
use crate::diagnosis::{checks, crash_loops, exits, monotonic};

/// The maximum number of operations, and of faults, that lead up to a violation.
const MAX_EVENTS_OF_A_KIND: usize = 4;

/// The time and the place at which a finding is visible.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ViolationTime {
    /// The type of the finding.
    pub signature: Signature,
    /// The simulated time at which a replay stops to show the finding.
    pub time: Duration,
    /// The node that shows the finding, if there is one.
    pub node: Option<String>,
    /// The events that lead up to the finding, in chronological order.
    pub earlier_events: Vec<(Duration, EarlierEvent)>,
    /// Whether the node's program keeps exiting, so that it may not be running at `time`.
    may_be_down: bool,
}

/// An event before a violation at which a user may want to stop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EarlierEvent {
    /// An operation in the evidence succeeded.
    Acknowledged {
        /// The index of the invocation.
        index: u64,
        /// The name of the operation.
        name: String,
    },
    /// The violated rule held for the last time.
    RuleHeld,
    /// A fault is about to start. The string describes the fault.
    Fault(String),
}

impl ViolationTime {
    /// Returns one entry for each signature of a run. The first entry is the finding that the report explains.
    pub fn find_all(case: &Case, recording: &Recording, results: &Results) -> Vec<ViolationTime> {
        let operations = recording.history.operations().unwrap_or_default();
        let run = Run { case, recording, results, operations };
        Signature::from_results(case, results).into_iter().map(|signature| run.locate(signature)).collect()
    }

    /// Returns the flags of `netsplit replay` that open the first finding of a run. Returns `None` if the run has no
    /// finding or cannot be replayed.
    pub fn replay_flags(case: &Case, recording: &Recording, results: &Results) -> Option<String> {
        let violation = ViolationTime::find_all(case, recording, results).into_iter().next();
        let violation = violation.filter(|_| !case.is_nondeterministic())?;
        let Some(cluster) = case.program_config().filter(|_| !violation.may_be_down) else {
            return Some(SAVE_FLAGS.to_owned());
        };
        let is_its_crash = |crash: &&ProgramCrash| {
            violation.node.as_ref() == Some(&crash.node) && crash.coincides_with(violation.time)
        };
        if let Some(crash) = recording.crashes().iter().find(is_its_crash) {
            return Some(format!("--until violation --gdb {}", shell_quote(&crash.node)));
        }
        let words =
            violation.node.iter().flat_map(|node| [vec![node.clone()], database_client::command(cluster, node)]);
        Some(words.flatten().fold(SHELL_FLAGS.to_owned(), |flags, word| format!("{flags} {}", shell_quote(&word))))
    }
}

/// The flags of `netsplit replay` that open a shell on the node that shows the violation.
pub const SHELL_FLAGS: &str = "--until violation --exec";

struct Run<'r> {
    case: &'r Case,
    recording: &'r Recording,
    results: &'r Results,
    operations: Vec<Operation<'r>>,
}

/// A time, and the node to look at.
type Location = (Duration, Option<String>);

impl Run<'_> {
    fn locate(&self, signature: Signature) -> ViolationTime {
        let (checker, evidence) = (signature.checker.as_str(), self.results.evidence_of(&signature));
        let location = evidence.and_then(|evidence| {
            self.locate_check(checker, evidence)
                .or_else(|| self.locate_node_state(checker, evidence))
                .or_else(|| self.locate_recovery(checker, evidence))
                .or_else(|| self.locate_operation(evidence))
                .or_else(|| self.locate_exit(evidence))
        });
        let stuck_node = self.results.stuck.first().filter(|_| evidence.is_none()).map(|stuck| stuck.node.clone());
        let (time, node) = location.unwrap_or((self.recording.simulated, stuck_node));
        let (time, node) = (time.min(self.recording.simulated), node.filter(|node| self.case.nodes.contains(node)));
        let has_exited = self.recording.exits.iter().any(|exit| Some(&exit.host) == node.as_ref());
        let may_be_down = has_exited
            && (checker == RECOVERY_CHECKER
                || [crash_loops::ERROR_KIND, exits::STAYED_DOWN].contains(&&*signature.anomaly));
        let earlier_events = self.earlier_events(checker, evidence, time);
        ViolationTime { signature, time, node, earlier_events, may_be_down }
    }

    /// Returns the start of the simulation step that contains `time`.
    fn step_start(&self, time: Duration) -> Duration {
        let millis = to_millis(time);
        Duration::from_millis(millis - millis % self.case.tick_ms)
    }

    fn locate_check(&self, checker: &str, evidence: &Evidence) -> Option<Location> {
        let (record, violation) = checks::find_violation(self.recording, checker, evidence)?;
        let step_start = self.step_start(violation.at);
        let node = violation.observation.node.clone();
        if record.is_assertion {
            return Some((step_start + self.case.tick(), node));
        }
        // A result arrives two steps after the service has executed the query, so that is when the state was the same.
        // A command has no such delay, and a client's write can precede the query within its step. In these cases, the
        // step has to finish first.
        let application = &self.case.program_config()?.application;
        let checks = if record.kind == CheckKind::Eventually { &application.eventually } else { &application.always };
        let runs_commands = checks.get(&record.name).is_none_or(|check| check.commands().next().is_some());
        let has_clients = node.as_ref().is_none_or(|node| self.case.client_facing_nodes().contains(node));
        let step_count = if runs_commands || has_clients { 1 } else { 2 };
        Some((step_start.saturating_sub(self.case.tick() * step_count), node))
    }

    /// Locates a violated invariant, a counter that decreased or a protocol error.
    fn locate_node_state(&self, checker: &str, evidence: &Evidence) -> Option<Location> {
        let after = |time, node: &str| Some((self.step_start(time) + self.case.tick(), Some(node.to_owned())));
        if checker == MONOTONIC_CHECKER {
            let reading = monotonic::find_decrease(&self.recording.readings, evidence)?;
            return Some((reading.at, Some(reading.node.clone())));
        }
        if let Some(mistake) = self.recording.mistakes.iter().find(|mistake| mistake.kind == evidence.anomaly) {
            return after(mistake.at, &mistake.node);
        }
        let mut violations = self.recording.contradictions.iter();
        let violation = violations.find(|own| invariants::violation_to_result(own).evidence().contains(evidence))?;
        after(violation.second.at.max(violation.first.at), &violation.second.node)
    }

    fn locate_recovery(&self, checker: &str, evidence: &Evidence) -> Option<Location> {
        let analysis = RecoveryAnalysis::new(self.case, self.recording, &self.operations, &self.results.verdicts);
        let findings = analysis.filter(|_| checker == RECOVERY_CHECKER)?.findings();
        let finding = findings.iter().find(|finding| finding.anomaly() == evidence.anomaly)?;
        finding.observed_at(self.case.main_phase().end, self.recording.simulated)
    }

    fn locate_operation(&self, evidence: &Evidence) -> Option<Location> {
        let last_event = |index: &u64| {
            let operation = self.operation(*index)?;
            Some(operation.completion().unwrap_or(operation.invocation()))
        };
        let last_operation = || evidence.operations.iter().filter_map(last_event).max_by_key(|event| event.index);
        let event = evidence.culprit.as_ref().and_then(last_event).or_else(last_operation)?;
        Some((event.time, event.node.map(str::to_owned)))
    }

    fn locate_exit(&self, evidence: &Evidence) -> Option<Location> {
        let failure = exits::find_failure(self.case, self.recording, &evidence.anomaly)?;
        if failure.kind == exits::EXITED_SUCCESSFULLY {
            return Some((failure.at, Some(failure.node)));
        }
        // An exit is noticed in the step after the one in which the process ended.
        Some((self.step_start(failure.at).saturating_sub(self.case.tick()), Some(failure.node)))
    }

    fn operation(&self, index: u64) -> Option<&Operation<'_>> {
        self.operations.binary_search_by_key(&index, Operation::index).ok().map(|position| &self.operations[position])
    }

    /// Lists the operations in the evidence, and the faults that can have caused the violation at `time`.
    fn earlier_events(
        &self,
        checker: &str,
        evidence: Option<&Evidence>,
        time: Duration,
    ) -> Vec<(Duration, EarlierEvent)> {
        let indices = evidence.into_iter().flat_map(|evidence| &evidence.operations);
        let mut operations: Vec<_> = indices.filter_map(|index| self.operation(*index)).collect();
        operations.retain(|operation| operation.invocation().time < time);
        operations.drain(..operations.len().saturating_sub(MAX_EVENTS_OF_A_KIND));
        let acknowledgments = operations.iter().filter_map(|operation| {
            let completion = operation.completion().filter(|event| event.kind == Kind::Ok && event.time < time)?;
            let event = EarlierEvent::Acknowledged { index: operation.index(), name: operation.f().to_string() };
            Some((completion.time, event))
        });
        let mut events: Vec<_> = acknowledgments.collect();
        let check = evidence.and_then(|evidence| checks::find_violation(self.recording, checker, evidence));
        let held_at = check.and_then(|(_, violation)| violation.last_held_at).filter(|held_at| *held_at < time);
        events.extend(held_at.map(|held_at| (held_at, EarlierEvent::RuleHeld)));

        let effects = self.results.effects.iter().filter(|effect| effect.is_effective());
        let mut faults: Vec<_> = effects.filter(|effect| Duration::from_millis(effect.window_ms.0) <= time).collect();
        faults.sort_by_key(|effect| effect.window_ms);
        // A write is lost to a fault during or after the write. If there is no such fault, the last faults matter most.
        let first_operation_time = operations.iter().map(|operation| operation.invocation().time).min();
        let is_later = |end_ms| first_operation_time.is_some_and(|start| Duration::from_millis(end_ms) >= start);
        if faults.iter().any(|effect| is_later(effect.window_ms.1)) {
            faults.retain(|effect| is_later(effect.window_ms.1));
            faults.truncate(MAX_EVENTS_OF_A_KIND);
        }
        let faults = faults.iter().skip(faults.len().saturating_sub(MAX_EVENTS_OF_A_KIND));
        events.extend(
            faults.map(|effect| (Duration::from_millis(effect.window_ms.0), EarlierEvent::Fault(effect.fault.clone()))),
        );
        events.sort_by_key(|(time, _)| *time);
        events
    }
}
