//! Records the bug that a regression test guards against, and checks whether a run reaches the bug's trigger
//! conditions.
//!
//! A run reaches the *trigger conditions* if two things hold. Every fault that originally had an effect has an effect
//! again. Every operation in the evidence is invoked, and succeeds if it originally succeeded.
//!
//! The last of those operations exposed the bug, and a fixed system may correctly reject it. In a capsule that was
//! saved before the fix, that operation therefore only has to be invoked.

use std::collections::BTreeMap;
use std::io::BufReader;
use std::path::Path;

use netsplit_checker::formats::{self, Format};
use netsplit_checker::{Event, Evidence, History, Operation};
use netsplit_workloads::Op;

use crate::capsule::{Bug, Capsule, RequiredOperation};
use crate::judge::signature::Signature;
use crate::judge::{Effect, Overall, Results};
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::recording::action_record::{ActionRecord, PlannedAction, is_response};
use crate::untrusted::{self, sanitize};

/// The bug that a failing run exposed, and the operations needed to trigger it.
#[derive(Clone, Debug)]
pub struct BugTrigger {
    /// The signature of the bug.
    pub signature: Signature,
    /// The operations named in the evidence. The last operation is not required to succeed.
    pub operations: Vec<RequiredOperation>,
}

impl BugTrigger {
    /// Builds the trigger from a run of `plan` that produced `signature`. `evidence` is `None` if the failure is that a
    /// node did not recover.
    pub fn new(plan: &Plan, history: &History, signature: Signature, evidence: Option<&Evidence>) -> BugTrigger {
        let evidence_indexes = evidence.map_or_default(|evidence| &evidence.operations[..]);
        let history_operations = history.operations().unwrap_or_default();
        let mut operations: Vec<RequiredOperation> = Vec::new();
        for operation in history_operations.iter().filter(|operation| evidence_indexes.contains(&operation.index())) {
            if let Some((node, op)) =
                plan.requests().find(|(node, op)| is_invocation_of(operation.invocation(), node, op))
            {
                operations.push(RequiredOperation {
                    node: node.into(),
                    op: op.clone(),
                    answered: has_succeeded(operation),
                });
            }
        }
        if let Some(last_operation) = operations.last_mut() {
            last_operation.answered = false;
        }
        BugTrigger { signature, operations }
    }

    /// Extracts the trigger of the bug `expected_signature` from a run, or of the run's first bug if
    /// `expected_signature` is `None`. Returns `None` if the run has no such bug.
    pub fn from_trial(trial: &Trial, expected_signature: Option<&Signature>) -> Option<BugTrigger> {
        let signature =
            trial.signatures().into_iter().find(|found| expected_signature.is_none_or(|expected| expected == found))?;
        let evidence = trial.results.evidence_of(&signature);
        Some(BugTrigger::new(&trial.case, &trial.recording.history, signature, evidence))
    }
}

/// Reads the `results.json` next to a capsule, unless it belongs to a different run.
pub(super) fn read_results(path: &Path, capsule: &Capsule) -> Option<Results> {
    let results: Results = untrusted::read_json(&path.with_file_name("results.json")).ok()?;
    (results.digest == capsule.digest).then_some(results)
}

/// Returns the failure that the capsule at `path` was saved for. Only a regression test stores its failure. For any other
/// capsule, it comes from the files in the same directory.
pub fn recorded_signature(path: &Path, capsule: &Capsule) -> Option<Signature> {
    #[derive(serde::Deserialize)]
    struct FindingFile {
        signature: Signature,
    }
    let from_run_dir = || {
        let signatures = Signature::from_results(&capsule.plan, &read_results(path, capsule)?);
        let finding: Option<FindingFile> = untrusted::read_json(&path.with_file_name("finding.json")).ok();
        let signature = finding.map(|finding| finding.signature).filter(|signature| signatures.contains(signature));
        signature.or(signatures.into_iter().next())
    };
    capsule.bug.as_ref().and_then(|bug| bug.signature.clone()).or_else(from_run_dir)
}

/// Reads the trigger of the recorded failure from the files next to a capsule.
pub(super) fn read_from_run_dir(path: &Path, capsule: &Capsule) -> Option<BugTrigger> {
    let results = read_results(path, capsule)?;
    let signature = recorded_signature(path, capsule)?;
    let file = untrusted::open(&path.with_file_name("history.jsonl")).ok()?;
    let history = formats::read(BufReader::new(file), Some(Format::Jsonl)).ok()?.history;
    Some(BugTrigger::new(&capsule.plan, &history, signature.clone(), results.evidence_of(&signature)))
}

/// Returns whether the system handled an operation. A fixed application often refuses the actions that broke a rule.
fn has_succeeded(operation: &Operation<'_>) -> bool {
    operation.completion().is_some_and(is_response)
}

/// Returns `true` if `event` is an invocation of `op` on `node`.
fn is_invocation_of(event: Event<'_>, node: &str, op: &Op) -> bool {
    // The history of an action has the rendered request instead of the planned values.
    let has_same_arguments = || match ActionRecord::from_event(event).zip(PlannedAction::from_op(op)) {
        Some((record, planned)) => record.number == planned.number,
        None => *event.value == op.value(),
    };
    event.node == Some(node) && event.f == op.f && *event.key == op.key_value() && has_same_arguments()
}

/// What a rule of the config could see in a run. The default stands for a bug that is not about a rule.
#[derive(Default)]
pub struct RuleStatus {
    /// Whether the run has the rule.
    pub exists: bool,
    /// The reason if the rule was inconclusive.
    pub doubt: Option<String>,
    /// The reason if the rule could not have reported the bug.
    pub blind_spot: Option<String>,
}

impl Bug {
    /// Describes the bug in `trigger`, taking the trigger conditions from `trial`, the run being saved. `trial` is
    /// either the failing run or a run of the same plan on the fixed system.
    pub fn from_trial(trial: &Trial, trigger: Option<BugTrigger>, commit: Option<String>) -> Bug {
        let effective_faults = trial.results.effects.iter().filter(|effect| effect.is_effective());
        let fault_ids = effective_faults.map(|effect| effect.step).collect();
        let (signature, mut operations) = trigger.map_or((None, Vec::new()), |recorded_trigger| {
            (Some(recorded_trigger.signature), recorded_trigger.operations)
        });
        // A fixed system may accept requests that used to fail and reject requests that wrongly succeeded, so record
        // the new outcomes.
        if signature.as_ref().is_some_and(|signature| !trial.signatures().contains(signature)) {
            let recorded_operations = trial.recording.history.operations().unwrap_or_default();
            for operation in &mut operations {
                operation.answered = operation.succeeded_in(&recorded_operations) == Some(true);
            }
        }
        Bug { commit, signature, faults: fault_ids, operations }
    }

    /// Returns the bug's signature and triggering operations, or `None` if no signature was recorded.
    pub fn into_trigger(self) -> Option<BugTrigger> {
        let Bug { signature, operations, .. } = self;
        signature.map(|signature| BugTrigger { signature, operations })
    }

    /// Returns a copy in which each node name is replaced according to `node_mapping`.
    pub(super) fn with_renamed_nodes(&self, node_mapping: &BTreeMap<String, String>) -> Bug {
        let mut bug = self.clone();
        for operation in &mut bug.operations {
            operation.node = node_mapping.get(&operation.node).cloned().unwrap_or_default();
        }
        bug
    }

    /// Returns `true` if the run reproduces the bug. If no signature was recorded, any safety or liveness failure
    /// counts.
    pub fn is_reproduced_by(&self, trial: &Trial) -> bool {
        match &self.signature {
            Some(signature) => trial.signatures().contains(signature),
            None => trial.results.overall.is_failure(),
        }
    }

    /// Returns what the rule or the assertion that the bug breaks could see in `trial`.
    pub(super) fn rule_status(&self, trial: &Trial) -> RuleStatus {
        self.signature.as_ref().map_or_default(|signature| trial.case.deployment.rule_status(trial, signature))
    }

    /// Returns the reason if the check that reported the bug could not have done so in `trial`.
    fn find_blind_spot(&self, trial: &Trial) -> Option<String> {
        let rule = self.rule_status(trial);
        if self.signature.is_none() || rule.exists || rule.blind_spot.is_some() {
            return rule.blind_spot;
        }
        trial.results.stuck.first().map(ToString::to_string)
    }

    /// Describes each trigger condition that the run did not meet. The list is empty if the run met them all.
    pub fn unmet_conditions(&self, trial: &Trial) -> Vec<String> {
        let effects = &trial.results.effects;
        let ineffective_faults =
            effects.iter().filter(|effect| self.faults.contains(&effect.step) && !effect.is_effective());
        let mut conditions: Vec<String> =
            ineffective_faults.map(|effect| format!("the fault `{}` had no effect", effect.fault)).collect();
        // If the capsule records no faults or operations, require only that the run could have exposed some bug.
        if self.faults.is_empty() && !effects.is_empty() && !effects.iter().any(Effect::is_effective) {
            conditions.push("no fault had any effect".into());
        }
        conditions.extend(self.find_blind_spot(trial));
        if let Some(end) = &trial.recording.panicked {
            conditions.push(format!("the run ended early: {}", sanitize(&end.message, 200)));
        }
        let recorded_operations = trial.recording.history.operations().unwrap_or_default();
        conditions.extend(self.operations.iter().filter_map(|operation| {
            let problem = match operation.succeeded_in(&recorded_operations) {
                None => "was not sent",
                Some(false) if operation.answered => "did not succeed",
                Some(_) => return None,
            };
            Some(format!("{operation} {problem}"))
        }));
        if trial.results.overall == Overall::Unknown {
            conditions.push("a checker could not decide".into());
        }
        conditions
    }
}

impl RequiredOperation {
    /// Returns whether the operation succeeded among `operations`, or `None` if it was never invoked. An operation
    /// that was invoked several times counts as successful if any invocation succeeded.
    fn succeeded_in(&self, operations: &[Operation<'_>]) -> Option<bool> {
        let invocations =
            operations.iter().filter(|operation| is_invocation_of(operation.invocation(), &self.node, &self.op));
        invocations.map(has_succeeded).max()
    }
}

/// Formats the operation as, for example, ``the request `write k0 102` to n3``.
impl std::fmt::Display for RequiredOperation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let is_action = PlannedAction::from_op(&self.op).is_some();
        let arguments = self.op.args.iter().filter(|_| !is_action).map(ToString::to_string);
        let mut parts: Vec<String> =
            [self.op.f.clone(), self.op.key().to_owned()].into_iter().chain(arguments).collect();
        parts.retain(|part| !part.is_empty());
        write!(f, "the request `{}` to {}", sanitize(&parts.join(" "), 80), sanitize(&self.node, 32))
    }
}
