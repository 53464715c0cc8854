//! The result of analyzing a transaction history, and its conversion to a verdict. Also builds the process and
//! real-time edges, which do not depend on the data.

use std::collections::{BTreeMap, BTreeSet};

use super::append::key_evidence;
use super::cycles::{self, Cycle, Dependency, MAX_EXAMPLES};
use super::decode::{Mop, TxnOutcome, Txns};
use super::findings::{DependencyCycle, Edge, TransactionAnomaly};
use super::graph::{Graph, GraphBuilder, PROCESS, REALTIME};
use super::model::{Anomaly, Model, Scope, models_ruled_out, strongest_models};
use crate::{Evidence, Value, Verdict};

/// The anomalies in a transaction history, and the consistency models that they rule out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Analysis {
    /// The anomalies that were found, each with a few examples. The shortest example comes first.
    pub anomalies: BTreeMap<Anomaly, Vec<Evidence>>,
    /// The models that the anomalies rule out.
    pub not: BTreeSet<Model>,
    /// The strongest models that were not ruled out. No model in the list implies another.
    pub strongest: Vec<Model>,
    /// The reason why dependencies could not be inferred, if any. When this is set, the verdict is unknown for every
    /// model that is not ruled out.
    pub problem: Option<String>,
    /// Whether the history has no read that could have revealed an anomaly.
    pub vacuous: bool,
    /// Whether the analysis searched for fractured reads. Only list histories reveal all of them.
    pub fractures_sought: bool,
    /// Whether a limit stopped the search before it covered every kind of cycle. This happens only if some cycles were
    /// found.
    pub truncated: bool,
    /// For each scope, describes two transactions in one cycle that append to the same list in an order that no read
    /// reveals. One of the two came first, and that hidden dependency may violate a model that allows the cycle as it
    /// was observed.
    pub unordered: BTreeMap<Scope, String>,
    /// The verdicts from checking isolation levels directly against their definitions. This check is used when
    /// transactions contradict each other.
    pub decided: BTreeMap<Model, Verdict>,
}

impl Analysis {
    /// Returns the verdict for `model`, following the conventions of other checkers' published results.
    ///
    /// Appends that were never read are treated as unordered. Snapshot isolation and similar models may therefore be
    /// reported as valid even though either order would violate them. See [`Analysis::strict_verdict`] for a stricter
    /// verdict.
    pub fn verdict(&self, model: Model) -> Verdict {
        let forbidden_anomalies = || self.anomalies.keys().filter(|anomaly| model.forbids(**anomaly));
        match (self.verdict_with_ambiguity(model, |_| false), self.decided.get(&model)) {
            (Verdict::Unknown(_), Some(direct_verdict)) => direct_verdict.clone(),
            // Published results classify a fractured read as a cycle with one anti-dependency, and do not count it
            // against read atomicity.
            (Verdict::Invalid(_), _)
                if model == Model::ReadAtomic
                    && forbidden_anomalies().all(|anomaly| *anomaly == Anomaly::FracturedRead) =>
            {
                Verdict::VALID
            }
            (verdict, _) => verdict,
        }
    }

    /// Returns the verdict for `model` according to its definition. The verdict is valid only if the model is proven to
    /// hold, regardless of the order of appends that were never read.
    pub fn strict_verdict(&self, model: Model) -> Verdict {
        // The definitions see one version for each transaction and key, so they miss anomalies among the appends of one
        // transaction. A named anomaly is also more informative.
        if self.not.contains(&model) {
            return self.verdict_with_ambiguity(model, |_| false);
        }
        if let Some(direct_verdict) = self.decided.get(&model) {
            return direct_verdict.clone();
        }
        if let (Verdict::Valid { .. }, Some(reason)) = (self.verdict(model), self.ambiguity_reason(model)) {
            return Verdict::undecided(format!("{reason}, and whether {model} holds may depend on that"));
        }
        self.verdict_with_ambiguity(model, |stronger| self.ambiguity_reason(stronger).is_some())
    }

    /// Returns whether every read observed committed versions, so that only their order can violate an isolation level.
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

    /// Returns the reason if the verdict for `model` may depend on the order of unread appends. This affects only
    /// models that forbid G-single cycles but allow G2-item cycles.
    fn ambiguity_reason(&self, model: Model) -> Option<&String> {
        let forbids = |anomaly| model.forbids(anomaly);
        let affects_model = |scope: Scope| forbids(Anomaly::GSingle(scope)) && !forbids(Anomaly::G2Item(scope));
        self.unordered.iter().find(|(scope, _)| affects_model(**scope)).map(|(_, reason)| reason)
    }

    /// Returns the verdict for `model`. A model for which `is_ambiguous` returns `true` cannot be used to prove that
    /// `model` holds.
    fn verdict_with_ambiguity(&self, model: Model, is_ambiguous: impl Fn(Model) -> bool) -> Verdict {
        if self.not.contains(&model) {
            let violations = self.anomalies.iter().filter(|(anomaly, _)| model.forbids(**anomaly));
            // A cycle that needs fewer kinds of edges is stronger evidence, so cycles without real-time edges come
            // first.
            return Verdict::Invalid(violations.filter_map(|(_, cases)| cases.first().cloned()).collect());
        }
        if let Some(problem) = &self.problem {
            return Verdict::undecided(problem);
        }
        if self.is_truncated_for(model) {
            return Verdict::undecided("there are too many cycles to determine which writes each read missed");
        }
        if self.vacuous {
            return Verdict::vacuous("no committed transaction read anything");
        }
        let was_searched = |model| self.fractures_sought || model != Model::ReadAtomic;
        let is_decidable = |model: Model| {
            model.is_decidable() && was_searched(model) && !self.is_truncated_for(model) && !is_ambiguous(model)
        };
        let is_proven = |stronger: &Model| is_decidable(*stronger) && !self.not.contains(stronger);
        if !Model::ALL.iter().any(|stronger| is_proven(stronger) && stronger.implied_models().contains(&model)) {
            let reason = format!(
                "no anomaly that violates {model} was found, but the checks are not sufficient to prove that \
                     it holds"
            );
            return Verdict::undecided(reason);
        }
        Verdict::VALID
    }

    /// Returns whether the search was truncated before it covered the kinds of cycles that `model` forbids.
    fn is_truncated_for(&self, model: Model) -> bool {
        self.truncated && matches!(model, Model::ConsistentView | Model::ParallelSnapshotIsolation)
    }

    pub(crate) fn add_anomaly(&mut self, anomaly: Anomaly, evidence: impl FnOnce() -> Evidence) {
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

    /// Adds a typed anomaly of `key`.
    pub(crate) fn add_typed_anomaly(&mut self, key: &Value, anomaly: TransactionAnomaly) {
        let kind = anomaly.kind();
        self.add_anomaly(kind, || {
            let transactions = anomaly.transactions();
            let culprit = *transactions.last().expect("every anomaly involves a transaction");
            let evidence =
                Evidence { anomaly: kind.to_string(), ..key_evidence(key, String::new(), transactions, culprit) };
            evidence.with_anomaly(anomaly)
        });
    }

    /// Searches `graph` for cycles and records them as anomalies. `explain` describes a data dependency between two
    /// transactions in words.
    pub(crate) fn add_cycles(&mut self, graph: &Graph, txns: &Txns, explain: impl Fn(Dependency) -> String) {
        let search_result = cycles::find_cycles_by_anomaly(graph);
        self.truncated = search_result.truncated;
        for (anomaly, cycles) in search_result.cycles {
            for cycle in cycles {
                self.add_anomaly(anomaly, || describe_cycle(anomaly, &cycle, txns, &explain));
                let has_multiple_rw_edges =
                    matches!(anomaly, Anomaly::GNonadjacent(Scope::Data) | Anomaly::G2Item(Scope::Data));
                let source_is_writer = |step: &Dependency| txns.mops(step.from).iter().any(|mop| mop.is_write);
                if has_multiple_rw_edges && cycle.iter().all(source_is_writer) {
                    let kind = Anomaly::UpdateCycle;
                    self.add_anomaly(kind, || describe_cycle(kind, &cycle, txns, &explain));
                }
            }
        }
    }

    pub(crate) fn finish(mut self) -> Analysis {
        self.not = models_ruled_out(self.anomalies.keys().copied());
        self.strongest = strongest_models(&self.not);
        self
    }
}

fn describe_cycle(kind: Anomaly, cycle: &Cycle, txns: &Txns, explain: &impl Fn(Dependency) -> String) -> Evidence {
    let edges: Vec<Edge> = cycle
        .iter()
        .map(|step| {
            let (from_index, to_index) = (txns.history_index(step.from), txns.history_index(step.to));
            let reason = match step.kind {
                REALTIME => format!("#{from_index} completed before #{to_index} was invoked"),
                PROCESS => {
                    format!("process {} ran #{from_index} before #{to_index}", txns.by_id[step.to as usize].process)
                }
                _ => explain(*step),
            };
            Edge { from: from_index, to: to_index, reason }
        })
        .collect();
    let operations: Vec<u64> = edges.iter().map(|edge| edge.from).collect();
    let steps = edges.iter().map(|Edge { from, to, reason }| format!("{reason}, so #{from} precedes #{to}"));
    let cycle_txns: BTreeSet<u32> = cycle.iter().map(|step| step.from).collect();
    let steps = cycle_txns.into_iter().map(|txn| describe_txn(txns, txn)).chain(steps).collect();
    let evidence = Evidence { anomaly: kind.to_string(), operations, steps, ..Evidence::default() }.sorted();
    evidence.with_anomaly(DependencyCycle { kind, edges })
}

/// The maximum number of reads and writes listed for one transaction. The rest are only counted.
const MAX_LISTED_MOPS: usize = 6;

/// Returns a human-readable description of a transaction's reads and writes.
pub(crate) fn describe_txn(txns: &Txns, txn: u32) -> String {
    let mops = txns.mops(txn);
    let write_verb = if txns.write_name == "append" { "appends" } else { "writes" };
    let describe_mop = |micro_op: &Mop| match (micro_op.is_write, txns.keys[micro_op.key as usize], micro_op.value) {
        (true, key, value) => format!("{write_verb} {value} to {key}"),
        (false, key, value) if value.is_nil() => format!("reads nothing from {key}"),
        (false, key, value) => format!("reads {value} from {key}"),
    };
    let mut descriptions: Vec<String> = mops.iter().take(MAX_LISTED_MOPS).map(describe_mop).collect();
    if mops.len() > MAX_LISTED_MOPS {
        descriptions.push(format!("and {} more", mops.len() - MAX_LISTED_MOPS));
    }
    format!("#{}, process {}: {}", txns.history_index(txn), txns.by_id[txn as usize].process, descriptions.join(", "))
}

/// Adds the process-order and real-time edges to `graph`.
pub(crate) fn add_order_edges(txns: &Txns, graph: &mut GraphBuilder) {
    let mut last_committed: BTreeMap<u64, u32> = BTreeMap::new();
    let mut time_points = Vec::with_capacity(2 * txns.by_id.len());
    for (txn_id, outcome) in txns.outcomes() {
        // An empty transaction has no data dependencies. Skipping it is safe, because the process and real-time edges
        // still connect its neighbors.
        if outcome == TxnOutcome::Aborted || txns.mops(txn_id).is_empty() {
            continue;
        }
        let txn = &txns.by_id[txn_id as usize];
        if let Some(previous) = last_committed.get(&txn.process) {
            graph.add_edge(*previous, txn_id, PROCESS);
        }
        time_points.push((txn.invoked_at, txn_id, false));
        if outcome == TxnOutcome::Committed {
            last_committed.insert(txn.process, txn_id);
            time_points.extend(txn.completed_at.map(|position| (position, txn_id, true)));
        }
    }
    graph.add_real_time_edges(time_points);
}
