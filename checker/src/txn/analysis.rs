//! What an analysis of transactions finds, and how it becomes a verdict; the orders that need no data.

use std::collections::{BTreeMap, BTreeSet};

use super::append::key_evidence;
use super::cycles::{self, Cycle, Dependency, MAX_EXAMPLES};
use super::decode::{Mop, TxnOutcome, Txns};
use super::graph::{Builder, Graph, PROCESS, REALTIME};
use super::model::{Anomaly, Model, Scope, ruled_out, strongest};
use crate::finding::Finding;
use crate::finding::transactions::{DependencyCycle, Edge, TransactionAnomaly};
use crate::{Cause, Evidence, Value, Verdict};

/// The anomalies of a history of transactions, and what follows from them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Analysis {
    /// Every anomaly that was found, each with a few cases, the shortest first.
    pub anomalies: BTreeMap<Anomaly, Vec<Evidence>>,
    /// The models that can't hold.
    pub not: BTreeSet<Model>,
    /// The strongest models that were not ruled out; none implies another.
    pub strongest: Vec<Model>,
    /// Why dependencies could not be inferred, if they couldn't: then what is not ruled out is unknown.
    pub problem: Option<String>,
    /// Whether nothing was read that could have shown an anomaly.
    pub vacuous: bool,
    /// Whether fractured reads were looked for: only lists show all of them.
    pub fractures_sought: bool,
    /// Whether a bound kept it from looking for every kind of cycle, which happens only where cycles were found.
    pub truncated: bool,
    /// Two transactions of one cycle that append to one list, of which no read shows who came first, for each order that
    /// makes such a cycle. One of them came first, and that may be against a model that allows the cycle as it is known.
    pub unordered: BTreeMap<Scope, String>,
    /// What is known of levels by their definitions, where transactions contradict each other.
    pub decided: BTreeMap<Model, Verdict>,
}

impl Analysis {
    /// The verdict on the claim that the history is one of `model`. As others publish it, appends that nobody read have no
    /// order, so that snapshot isolation and its like may be called valid where either order would break them: see
    /// [`Analysis::proven`].
    pub fn verdict(&self, model: Model) -> Verdict {
        let forbidden = || self.anomalies.keys().filter(|anomaly| model.forbids(**anomaly));
        match (self.verdict_with_ambiguity(model, |_| false), self.decided.get(&model)) {
            (Verdict::Unknown(_), Some(decided)) => decided.clone(),
            // to publishers a fractured read is a cycle with one missed write, which read atomicity is not held to
            (Verdict::Invalid(_), _)
                if model == Model::ReadAtomic && forbidden().all(|anomaly| *anomaly == Anomaly::FracturedRead) =>
            {
                Verdict::VALID
            }
            (published, _) => published,
        }
    }

    /// The verdict by the level's definition: valid only where that is proven, whatever the order of appends that nobody read.
    pub fn proven(&self, model: Model) -> Verdict {
        match self.decided.get(&model) {
            // an anomaly that has a name says more
            Some(Verdict::Invalid(_)) if self.not.contains(&model) => {
                return self.verdict_with_ambiguity(model, |_| false);
            }
            Some(decided) => return decided.clone(),
            None => {}
        }
        if let (Verdict::Valid { .. }, Some(reason)) = (self.verdict(model), self.ambiguity_reason(model)) {
            return Verdict::Unknown(Cause::Undecided(format!(
                "{reason}, and whether {model} holds may depend on that"
            )));
        }
        self.verdict_with_ambiguity(model, |stronger| self.ambiguity_reason(stronger).is_some())
    }

    /// Whether every read shows versions that were committed, so that nothing but their order can contradict a level.
    pub(crate) fn reads_only_committed_versions(&self) -> bool {
        let is_invalid_read = |anomaly: &Anomaly| {
            matches!(
                anomaly,
                Anomaly::DuplicateElements
                    | Anomaly::CyclicVersions
                    | Anomaly::DirtyUpdate
                    | Anomaly::GarbageRead
                    | Anomaly::G1a
                    | Anomaly::G1b
                    | Anomaly::IncompatibleOrder
                    | Anomaly::FutureRead
            )
        };
        self.problem.is_none() && !self.anomalies.keys().any(is_invalid_read)
    }

    /// Why the order of appends that nobody read matters to this model: it allows some cycles, and forbids others.
    fn ambiguity_reason(&self, model: Model) -> Option<&String> {
        let forbids = |anomaly| model.forbids(anomaly);
        let affects_model = |scope: Scope| forbids(Anomaly::GSingle(scope)) && !forbids(Anomaly::G2Item(scope));
        self.unordered.iter().find(|(scope, _)| affects_model(**scope)).map(|(_, reason)| reason)
    }

    /// The verdict, where no model that is `is_ambiguous` proves another.
    fn verdict_with_ambiguity(&self, model: Model, is_ambiguous: impl Fn(Model) -> bool) -> Verdict {
        if self.not.contains(&model) {
            let violations = self.anomalies.iter().filter(|(anomaly, _)| model.forbids(**anomaly));
            // the least order needed says the most, so a cycle without time comes before one with it
            return Verdict::Invalid(violations.filter_map(|(_, cases)| cases.first().cloned()).collect());
        }
        if let Some(problem) = &self.problem {
            return Verdict::Unknown(Cause::Undecided(problem.clone()));
        }
        if self.is_truncated_for(model) {
            return Verdict::Unknown(Cause::Undecided(
                "there are too many cycles to determine which writes each read missed".to_owned(),
            ));
        }
        if self.vacuous {
            return Verdict::vacuous("no committed transaction read anything");
        }
        let was_searched = |model| self.fractures_sought || model != Model::ReadAtomic;
        let is_decidable = |model: Model| {
            model.is_decidable() && was_searched(model) && !self.is_truncated_for(model) && !is_ambiguous(model)
        };
        let is_proven = |stronger: &Model| is_decidable(*stronger) && !self.not.contains(stronger);
        if !Model::ALL.iter().any(|stronger| is_proven(stronger) && stronger.implied().contains(&model)) {
            let reason = format!(
                "no anomaly that violates {model} was found, but the checks are not sufficient to prove that \
                     it holds"
            );
            return Verdict::Unknown(Cause::Undecided(reason));
        }
        Verdict::VALID
    }

    /// Whether too many cycles were found to look for those that this model forbids.
    fn is_truncated_for(&self, model: Model) -> bool {
        self.truncated && matches!(model, Model::ConsistentView | Model::ParallelSnapshotIsolation)
    }

    pub(crate) fn add(&mut self, anomaly: Anomaly, evidence: impl FnOnce() -> Evidence) {
        let cases = self.anomalies.entry(anomaly).or_default();
        if cases.len() < MAX_EXAMPLES {
            let mut evidence = evidence();
            evidence.anomaly = anomaly.to_string();
            cases.push(evidence);
        }
    }

    /// Returns whether another case of `anomaly` would be kept.
    pub(crate) fn has_room_for(&self, anomaly: Anomaly) -> bool {
        self.anomalies.get(&anomaly).is_none_or(|cases| cases.len() < MAX_EXAMPLES)
    }

    /// Adds a typed anomaly of `key`, and appends its finding to `findings` if the case is kept.
    pub(crate) fn add_finding(&mut self, key: &Value, anomaly: TransactionAnomaly, findings: &mut Vec<Finding>) {
        let kind = anomaly.kind();
        self.add(kind, || {
            let transactions = anomaly.transactions();
            let culprit = *transactions.last().expect("every anomaly involves a transaction");
            let evidence =
                Evidence { anomaly: kind.to_string(), ..key_evidence(key, String::new(), transactions, culprit) };
            keep(Finding::new(Box::new(anomaly), evidence), findings)
        });
    }

    /// Searches `graph` for cycles; `explain` says in words why one transaction precedes another by the data.
    pub(crate) fn add_cycles(
        &mut self,
        graph: &Graph,
        txns: &Txns,
        explain: impl Fn(Dependency) -> String,
        findings: &mut Vec<Finding>,
    ) {
        let search_result = cycles::find(graph);
        self.truncated = search_result.truncated;
        for (anomaly, cycles) in search_result.cycles {
            for cycle in cycles {
                self.add(anomaly, || keep(describe_cycle(anomaly, &cycle, txns, &explain), findings));
                let has_multiple_rw_edges =
                    matches!(anomaly, Anomaly::GNonadjacent(Scope::Data) | Anomaly::G2Item(Scope::Data));
                let source_writes = |step: &Dependency| txns.mops(step.from).iter().any(|mop| mop.is_write);
                if has_multiple_rw_edges && cycle.iter().all(source_writes) {
                    let kind = Anomaly::UpdateCycle;
                    self.add(kind, || keep(describe_cycle(kind, &cycle, txns, &explain), findings));
                }
            }
        }
    }

    pub(crate) fn finish(mut self) -> Analysis {
        self.not = ruled_out(self.anomalies.keys().copied());
        self.strongest = strongest(&self.not);
        self
    }
}

/// Appends `finding` to `findings` and returns its evidence.
fn keep(finding: Finding, findings: &mut Vec<Finding>) -> Evidence {
    let evidence = finding.evidence().clone();
    findings.push(finding);
    evidence
}

fn describe_cycle(kind: Anomaly, cycle: &Cycle, txns: &Txns, explain: &impl Fn(Dependency) -> String) -> Finding {
    let history_index = |txn| txns.index(txn);
    let edges: Vec<Edge> = cycle
        .iter()
        .map(|step| {
            let (a, b) = (history_index(step.from), history_index(step.to));
            let reason = match step.kind {
                REALTIME => format!("#{a} completed before #{b} was invoked"),
                PROCESS => format!("process {} ran #{a} before #{b}", txns.all[step.to as usize].process),
                _ => explain(*step),
            };
            Edge { from: a, to: b, reason }
        })
        .collect();
    let mut operations: Vec<u64> = cycle.iter().map(|step| history_index(step.from)).collect();
    let steps = edges.iter().map(|Edge { from, to, reason }| format!("{reason}, so #{from} precedes #{to}"));
    operations.sort_unstable();
    operations.dedup();
    let mut txns_of_cycle: Vec<u32> = cycle.iter().map(|step| step.from).collect();
    txns_of_cycle.sort_unstable();
    txns_of_cycle.dedup();
    let steps = txns_of_cycle.into_iter().map(|txn| describe_txn(txns, txn)).chain(steps).collect();
    let evidence = Evidence { anomaly: kind.to_string(), operations, steps, ..Evidence::default() };
    Finding::new(Box::new(DependencyCycle { kind, edges }), evidence)
}

/// At most so many reads and writes of a transaction are listed; the rest are counted.
const MAX_LISTED_MOPS: usize = 6;

/// What a transaction did, for a reader.
pub(crate) fn describe_txn(txns: &Txns, txn: u32) -> String {
    let mops = txns.mops(txn);
    let write_verb = if txns.write_name == "append" { "appends" } else { "writes" };
    let mop = |mop: &Mop| match (mop.is_write, txns.keys[mop.key as usize], mop.value) {
        (true, key, value) => format!("{write_verb} {value} to {key}"),
        (false, key, value) if value.is_nil() => format!("reads nothing from {key}"),
        (false, key, value) => format!("reads {value} from {key}"),
    };
    let mut descriptions: Vec<String> = mops.iter().take(MAX_LISTED_MOPS).map(mop).collect();
    if mops.len() > MAX_LISTED_MOPS {
        descriptions.push(format!("and {} more", mops.len() - MAX_LISTED_MOPS));
    }
    format!("#{}, process {}: {}", txns.index(txn), txns.all[txn as usize].process, descriptions.join(", "))
}

/// Adds the order of each process and of real time.
pub(crate) fn add_order_edges(txns: &Txns, graph: &mut Builder) {
    let mut last_committed: BTreeMap<u64, u32> = BTreeMap::new();
    let mut events = Vec::with_capacity(2 * txns.all.len());
    for (txn_id, outcome) in txns.outcomes() {
        // an empty transaction has no place in any order of data, but real time and processes go on through others
        if outcome == TxnOutcome::Aborted || txns.mops(txn_id).is_empty() {
            continue;
        }
        let txn = &txns.all[txn_id as usize];
        if let Some(previous) = last_committed.get(&txn.process) {
            graph.add_edge(*previous, txn_id, PROCESS);
        }
        events.push((txn.invoked_at, txn_id, false));
        if outcome == TxnOutcome::Committed {
            last_committed.insert(txn.process, txn_id);
            events.extend(txn.completed_at.map(|position| (position, txn_id, true)));
        }
    }
    graph.add_real_time_edges(events);
}
