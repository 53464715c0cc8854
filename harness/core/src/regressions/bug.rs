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

use crate::capsule::{Bug, Capsule, Needed};
use crate::judge::signature::Signature;
use crate::judge::{Effect, Overall, Results};
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::untrusted::{self, shown};

/// What a run that showed a bug says of it: what it is, and the operations that it takes.
#[derive(Clone, Debug)]
pub struct Witness {
    /// What showed.
    pub signature: Signature,
    /// Those that the evidence names, the last one not to be answered.
    pub operations: Vec<Needed>,
}

impl Witness {
    /// Of a run of `plan` that showed `signature`; `evidence` is none if a node did not come back.
    pub fn of(plan: &Plan, history: &History, signature: Signature, evidence: Option<&Evidence>) -> Witness {
        let named = evidence.map(|evidence| &evidence.operations[..]).unwrap_or_default();
        let all = history.operations().unwrap_or_default();
        let mut operations: Vec<Needed> = Vec::new();
        for operation in all.iter().filter(|operation| named.contains(&operation.index())) {
            if let Some((node, op)) = asked(plan).find(|(node, op)| is_of(operation.invocation, node, op)) {
                let answered = matches!(operation.outcome(), Outcome::Ok(_));
                operations.push(Needed { node: node.into(), op: op.clone(), answered });
            }
        }
        if let Some(last) = operations.last_mut() {
            last.answered = false;
        }
        Witness { signature, operations }
    }

    /// What a run shows, if it shows what is `wanted`, or anything if that is not said.
    pub fn in_run(trial: &Trial, wanted: Option<&Signature>) -> Option<Witness> {
        let is_it = |signature: &Signature| wanted.is_none_or(|wanted| wanted == signature);
        let signature = trial.signatures().into_iter().find(is_it)?;
        let evidence = trial.results.evidence_of(&signature);
        Some(Witness::of(&trial.case, &trial.recording.history, signature, evidence))
    }
}

/// What the files beside a run's capsule say that it showed; `None` if they are not there, or of another run.
pub(super) fn beside(path: &Path, capsule: &Capsule) -> Option<Witness> {
    let results: Results = untrusted::json(&path.with_file_name("results.json")).ok()?;
    let signature = Signature::all(&capsule.plan, &results).into_iter().next()?;
    let file = untrusted::open(&path.with_file_name("history.jsonl")).ok()?;
    let history = formats::read(BufReader::new(file), Some(Format::Jsonl)).ok()?.history;
    let evidence = results.evidence_of(&signature);
    (results.digest == capsule.digest).then(|| Witness::of(&capsule.plan, &history, signature.clone(), evidence))
}

/// Whether an invocation asks this of this node.
fn is_of(event: &Event, node: &str, op: &Op) -> bool {
    event.node.as_deref() == Some(node) && *event.f == *op.f && event.key == op.key_value() && event.value == op.value()
}

/// All that clients ask in a run of a plan, and of whom.
fn asked(plan: &Plan) -> impl Iterator<Item = (&str, &Op)> {
    let scripted = plan.scripts.iter().flatten().map(|planned| (planned.node.as_str(), &planned.op));
    let finally = |op| plan.finale_nodes.iter().map(move |node| (node.as_str(), op));
    scripted.chain(plan.finale.iter().flat_map(finally))
}

impl Bug {
    /// The bug that `witness` showed, with the state that `trial`, the run that is kept, comes to: that run itself, or the one
    /// of the same plan on the mended system.
    pub fn of(trial: &Trial, witness: Option<Witness>, commit: Option<String>) -> Bug {
        let hitting = trial.results.effects.iter().filter(|effect| effect.is_effective());
        let faults = hitting.map(|effect| effect.step).collect();
        let (signature, mut operations) =
            witness.map_or((None, Vec::new()), |one| (Some(one.signature), one.operations));
        // What is mended may answer what it did not, and refuse what it must not answer.
        if signature.as_ref().is_some_and(|signature| !trial.signatures().contains(signature)) {
            for needed in &mut operations {
                needed.answered = needed.fate(trial) == Some(true);
            }
        }
        Bug { commit, signature, faults, operations }
    }

    /// What is known of it from the run that showed it.
    pub fn witness(self) -> Option<Witness> {
        let Bug { signature, operations, .. } = self;
        signature.map(|signature| Witness { signature, operations })
    }

    /// The same where each node has the part of another.
    pub(super) fn of_others(&self, names: &BTreeMap<String, String>) -> Bug {
        let mut bug = self.clone();
        for needed in &mut bug.operations {
            needed.node = names.get(&needed.node).cloned().unwrap_or_default();
        }
        bug
    }

    /// Whether a run shows it.
    pub fn is_shown(&self, trial: &Trial) -> bool {
        match &self.signature {
            Some(signature) => trial.signatures().contains(signature),
            None => matches!(trial.results.overall, Overall::Invalid | Overall::Liveness),
        }
    }

    /// What a run lacks of the state in which it appeared, each in words; nothing if the run comes as far.
    pub fn lacks(&self, trial: &Trial) -> Vec<String> {
        let effects = &trial.results.effects;
        let missed = effects.iter().filter(|effect| self.faults.contains(&effect.step) && !effect.is_effective());
        let mut lacks: Vec<String> =
            missed.map(|effect| format!("the fault `{}` had no effect", effect.fault)).collect();
        // Where little is known of the bug, little can be asked: that the run could have shown any.
        if self.faults.is_empty() && !effects.is_empty() && !effects.iter().any(Effect::is_effective) {
            lacks.push("no fault had any effect".into());
        }
        if self.operations.is_empty() && trial.results.stats.overall.ok == 0 {
            lacks.push("no operation succeeded".into());
        }
        lacks.extend(self.operations.iter().filter_map(|needed| {
            let lacking = match needed.fate(trial) {
                None => "was not sent",
                Some(false) if needed.answered => "did not succeed",
                Some(_) => return None,
            };
            Some(format!("{needed} {lacking}"))
        }));
        if trial.results.overall == Overall::Unknown {
            lacks.push("a checker could not decide".into());
        }
        lacks
    }
}

impl Needed {
    /// Whether it was answered; `None` if it was not even invoked. An operation that is there several times is answered if one
    /// of them is.
    fn fate(&self, trial: &Trial) -> Option<bool> {
        let all = trial.recording.history.operations().unwrap_or_default();
        let invoked = all.iter().filter(|operation| is_of(operation.invocation, &self.node, &self.op));
        invoked.map(|operation| matches!(operation.outcome(), Outcome::Ok(_))).reduce(|one, other| one || other)
    }
}

/// ``the request `write k0 102` to n3``
impl std::fmt::Display for Needed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let arguments = self.op.args.iter().map(ToString::to_string);
        let words: Vec<String> = [self.op.f.clone(), self.op.key().to_owned()].into_iter().chain(arguments).collect();
        let description: Vec<&str> = words.iter().map(String::as_str).filter(|word| !word.is_empty()).collect();
        write!(f, "the request `{}` to {}", shown(&description.join(" "), 80), shown(&self.node, 32))
    }
}
