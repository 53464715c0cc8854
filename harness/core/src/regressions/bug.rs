//! What a kept capsule knows of the bug that it is kept for, and whether a run comes as far as that bug did.
//!
//! *The state in which the bug appeared* is what a run records of the way there: every fault that hit something hits something
//! again, and every operation that the evidence names is invoked, and answered if it was answered then. The last of these is
//! the one that gave the bug away. A mended system may well refuse it, so in a capsule that was kept while the bug was there it
//! need only be invoked.

use std::collections::BTreeMap;
use std::io::BufReader;
use std::path::Path;

use netsplit_checker::formats::{self, Format};
use netsplit_checker::{Event, Evidence, History, Outcome};
use netsplit_workloads::Op;

use crate::capsule::{Bug, Capsule, RequiredOperation};
use crate::judge::signature::Signature;
use crate::judge::{Effect, Overall, Results};
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::untrusted::{self, sanitize};

/// What a run that showed a bug says of it: what it is, and the operations that it takes.
#[derive(Clone, Debug)]
pub struct BugTrigger {
    /// What showed.
    pub signature: Signature,
    /// Those that the evidence names, the last one not to be answered.
    pub operations: Vec<RequiredOperation>,
}

impl BugTrigger {
    /// Of a run of `plan` that showed `signature`; `evidence` is none if a node did not come back.
    pub fn new(plan: &Plan, history: &History, signature: Signature, evidence: Option<&Evidence>) -> BugTrigger {
        let evidence_indexes = evidence.map(|evidence| &evidence.operations[..]).unwrap_or_default();
        let history_operations = history.operations().unwrap_or_default();
        let mut operations: Vec<RequiredOperation> = Vec::new();
        for operation in history_operations.iter().filter(|operation| evidence_indexes.contains(&operation.index())) {
            if let Some((node, op)) =
                planned_requests(plan).find(|(node, op)| is_invocation_of(operation.invocation, node, op))
            {
                let succeeded = matches!(operation.outcome(), Outcome::Ok(_));
                operations.push(RequiredOperation { node: node.into(), op: op.clone(), answered: succeeded });
            }
        }
        if let Some(last) = operations.last_mut() {
            last.answered = false;
        }
        BugTrigger { signature, operations }
    }

    /// What a run shows, if it shows what is `expected`, or anything if that is not said.
    pub fn from_trial(trial: &Trial, expected: Option<&Signature>) -> Option<BugTrigger> {
        let is_match = |signature: &Signature| expected.is_none_or(|expected| expected == signature);
        let signature = trial.signatures().into_iter().find(is_match)?;
        let evidence = trial.results.evidence_of(&signature);
        Some(BugTrigger::new(&trial.case, &trial.recording.history, signature, evidence))
    }
}

/// What the files beside a run's capsule say that it showed; `None` if they are not there, or of another run.
pub(super) fn read_from_run_dir(path: &Path, capsule: &Capsule) -> Option<BugTrigger> {
    let results: Results = untrusted::read_json(&path.with_file_name("results.json")).ok()?;
    let signature = Signature::all(&capsule.plan, &results).into_iter().next()?;
    let file = untrusted::open(&path.with_file_name("history.jsonl")).ok()?;
    let history = formats::read(BufReader::new(file), Some(Format::Jsonl)).ok()?.history;
    let evidence = results.evidence_of(&signature);
    (results.digest == capsule.digest).then(|| BugTrigger::new(&capsule.plan, &history, signature.clone(), evidence))
}

/// Whether an invocation asks this of this node.
fn is_invocation_of(event: &Event, node: &str, op: &Op) -> bool {
    event.node.as_deref() == Some(node) && *event.f == *op.f && event.key == op.key_value() && event.value == op.value()
}

/// All that clients ask in a run of a plan, and of whom.
fn planned_requests(plan: &Plan) -> impl Iterator<Item = (&str, &Op)> {
    let scripted = plan.scripts.iter().flatten().map(|planned| (planned.node.as_str(), &planned.op));
    let on_finale_nodes = |op| plan.finale_nodes.iter().map(move |node| (node.as_str(), op));
    scripted.chain(plan.finale.iter().flat_map(on_finale_nodes))
}

impl Bug {
    /// The bug that `trigger` showed, with the state that `trial`, the run that is kept, comes to: that run itself, or
    /// the one of the same plan on the mended system.
    pub fn from_trial(trial: &Trial, trigger: Option<BugTrigger>, commit: Option<String>) -> Bug {
        let effective_faults = trial.results.effects.iter().filter(|effect| effect.is_effective());
        let faults = effective_faults.map(|effect| effect.step).collect();
        let (signature, mut operations) =
            trigger.map_or((None, Vec::new()), |recorded| (Some(recorded.signature), recorded.operations));
        // What is mended may answer what it did not, and refuse what it must not answer.
        if signature.as_ref().is_some_and(|signature| !trial.signatures().contains(signature)) {
            for operation in &mut operations {
                operation.answered = operation.succeeded_in(trial) == Some(true);
            }
        }
        Bug { commit, signature, faults, operations }
    }

    /// What is known of it from the run that showed it.
    pub fn into_trigger(self) -> Option<BugTrigger> {
        let Bug { signature, operations, .. } = self;
        signature.map(|signature| BugTrigger { signature, operations })
    }

    /// The same where each node has the part of another.
    pub(super) fn with_renamed_nodes(&self, node_mapping: &BTreeMap<String, String>) -> Bug {
        let mut bug = self.clone();
        for operation in &mut bug.operations {
            operation.node = node_mapping.get(&operation.node).cloned().unwrap_or_default();
        }
        bug
    }

    /// Whether a run shows it.
    pub fn is_reproduced_by(&self, trial: &Trial) -> bool {
        match &self.signature {
            Some(signature) => trial.signatures().contains(signature),
            None => matches!(trial.results.overall, Overall::Invalid | Overall::Liveness),
        }
    }

    /// What a run lacks of the state in which it appeared, each in words; nothing if the run comes as far.
    pub fn unmet_conditions(&self, trial: &Trial) -> Vec<String> {
        let effects = &trial.results.effects;
        let ineffective_faults =
            effects.iter().filter(|effect| self.faults.contains(&effect.step) && !effect.is_effective());
        let mut unmet: Vec<String> =
            ineffective_faults.map(|effect| format!("the fault `{}` had no effect", effect.fault)).collect();
        // Where little is known of the bug, little can be asked: that the run could have shown any.
        if self.faults.is_empty() && !effects.is_empty() && !effects.iter().any(Effect::is_effective) {
            unmet.push("no fault had any effect".into());
        }
        if self.operations.is_empty() && trial.results.stats.overall.ok == 0 {
            unmet.push("no operation succeeded".into());
        }
        unmet.extend(self.operations.iter().filter_map(|operation| {
            let problem = match operation.succeeded_in(trial) {
                None => "was not sent",
                Some(false) if operation.answered => "did not succeed",
                Some(_) => return None,
            };
            Some(format!("{operation} {problem}"))
        }));
        if trial.results.overall == Overall::Unknown {
            unmet.push("a checker could not decide".into());
        }
        unmet
    }
}

impl RequiredOperation {
    /// Whether it was answered; `None` if it was not even invoked. An operation that is there several times is answered if one
    /// of them is.
    fn succeeded_in(&self, trial: &Trial) -> Option<bool> {
        let operations = trial.recording.history.operations().unwrap_or_default();
        let invocations =
            operations.iter().filter(|operation| is_invocation_of(operation.invocation, &self.node, &self.op));
        invocations
            .map(|operation| matches!(operation.outcome(), Outcome::Ok(_)))
            .reduce(|any_ok, is_ok| any_ok || is_ok)
    }
}

/// ``the request `write k0 102` to n3``
impl std::fmt::Display for RequiredOperation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let arguments = self.op.args.iter().map(ToString::to_string);
        let parts: Vec<String> = [self.op.f.clone(), self.op.key().to_owned()].into_iter().chain(arguments).collect();
        let description: Vec<&str> = parts.iter().map(String::as_str).filter(|word| !word.is_empty()).collect();
        write!(f, "the request `{}` to {}", sanitize(&description.join(" "), 80), sanitize(&self.node, 32))
    }
}
