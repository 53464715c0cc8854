//! Checks isolation levels directly against their [`definitions`](super::definitions).
//!
//! The history is split into the strongly connected components of its dependency graph, because only transactions in
//! one component can contradict each other. Each component is checked separately. If reads leave the version order
//! undetermined, every order is tried, up to a limit.

use std::collections::{BTreeMap, BTreeSet};

use super::cycles::format_cycle;
use super::decode::{TxnOutcome, Txns};
use super::definitions::{Dependencies, Read, Subhistory, Violation};
use super::graph::{Graph, RW, SCOPES, WR, WW};
use super::model::{Model, Scope};
use super::observations::Observations;
use crate::collect_map::CollectMap;
use crate::history::to_u32;
use crate::{Cause, Evidence, Verdict, sort};

/// The maximum number of transactions in a component. Larger components are left to the cycle search.
const MAX_COMPONENT_TXNS: usize = 512;
/// The maximum number of version orders tried for one component.
const MAX_VERSION_ORDERS: usize = 5_040;
/// The maximum number of transactions in a history that is checked as a whole, without a known version order.
const MAX_WHOLE_HISTORY_TXNS: usize = 16;
/// The maximum amount of work for one component, in steps that each process 64 pairs of transactions.
const MAX_WORK_STEPS: usize = 60_000_000;

/// The verdict for each level. Undecided levels are absent.
pub(crate) type LevelVerdicts = BTreeMap<Model, Verdict>;

impl Observations {
    /// Decides as many levels as possible. `graph` must contain the data dependencies of `txns`, and their process and
    /// real-time edges.
    pub(crate) fn decide_levels(&self, txns: &Txns, graph: &Graph) -> LevelVerdicts {
        let mut verdicts = LevelVerdicts::new();
        for (scope, order_edge_kind) in SCOPES {
            let levels = Model::ALL.iter().filter(|level| level.scope() == scope);
            let mut scope_verdicts = levels.map(|level| (*level, Verdict::VALID)).collect_map();
            for members in self.components(graph, WW | WR | RW | order_edge_kind) {
                let version_orders = if members.len() > MAX_COMPONENT_TXNS {
                    None
                } else {
                    self.subhistory(txns, &members, scope).all_version_orders()
                };
                for (level, verdict) in scope_verdicts.iter_mut().filter(|(_, verdict)| !verdict.is_invalid()) {
                    match version_orders.as_ref().map(|orders| check_level(orders, *level, txns, &members)) {
                        Some(None) => {}
                        Some(Some(evidence)) => *verdict = Verdict::Invalid(vec![evidence]),
                        None => *verdict = Verdict::Unknown(Cause::States(MAX_COMPONENT_TXNS as u64)),
                    }
                }
            }
            verdicts.extend(scope_verdicts.into_iter().filter(|(_, verdict)| !matches!(verdict, Verdict::Unknown(_))));
        }
        verdicts.extend(self.own_write_violations());
        verdicts
    }

    /// Returns invalid verdicts for the levels that are violated because a transaction failed to read its own write.
    pub(crate) fn own_write_violations(&self) -> LevelVerdicts {
        let Some(evidence) = &self.missed_own_write else { return LevelVerdicts::new() };
        let affected_levels = Model::ALL.iter().copied().filter(|level| level.requires_read_own_writes());
        affected_levels.map(|level| (level, Verdict::Invalid(vec![evidence.clone()]))).collect_map()
    }

    /// Decides every level by trying every version order of the whole history. Returns `None` if there are too many
    /// transactions or orders.
    pub(crate) fn decide_exhaustively(&self, txns: &Txns) -> Option<LevelVerdicts> {
        let members: Vec<usize> = (0..self.took_effect.len()).filter(|txn| self.took_effect[*txn]).collect();
        if members.len() > MAX_WHOLE_HISTORY_TXNS {
            return None;
        }
        let mut verdicts = LevelVerdicts::new();
        for scope in [Scope::Data, Scope::Process, Scope::Realtime] {
            let candidate_orders = self.subhistory(txns, &members, scope).all_version_orders()?;
            for level in Model::ALL.iter().copied().filter(|level| level.scope() == scope) {
                let evidence = check_level(&candidate_orders, level, txns, &members);
                verdicts.insert(level, evidence.map_or(Verdict::VALID, |evidence| Verdict::Invalid(vec![evidence])));
            }
        }
        verdicts.extend(self.own_write_violations());
        Some(verdicts)
    }

    /// Returns a copy in which the versions of every key follow the commit order `commits`.
    pub(crate) fn with_commit_order(&self, commits: &[usize]) -> Observations {
        let writes = commits.iter().flat_map(|&txn| self.writes[txn].keys().map(move |&key| (key, txn)));
        Observations { ordered_writers: writes.collect_groups(), unordered_writers: BTreeMap::new(), ..self.clone() }
    }

    /// Returns the transactions of each strongly connected component that has more than one.
    fn components(&self, graph: &Graph, mask: u8) -> Vec<Vec<usize>> {
        let effective_txns = |nodes: Vec<u32>| -> Vec<usize> {
            nodes
                .into_iter()
                .map(|node| node as usize)
                .filter(|txn| self.took_effect.get(*txn) == Some(&true))
                .collect()
        };
        graph
            .cyclic_components(mask)
            .into_iter()
            .map(effective_txns)
            .filter(|component_txns| component_txns.len() > 1)
            .collect()
    }

    /// Extracts the subhistory of `members`, which must be sorted, with all known ordering between them.
    pub(crate) fn subhistory(&self, txns: &Txns, members: &[usize], scope: Scope) -> PartiallyOrderedSubhistory {
        let local_index = |txn: &usize| members.binary_search(txn).ok();
        let reads = members.iter().map(|txn| {
            let localize = |read: &Read| Read { writer: read.writer.as_ref().and_then(local_index), ..*read };
            self.reads[*txn].iter().map(localize).collect()
        });
        let mut subhistory = Subhistory {
            reads: reads.collect(),
            writes: members.iter().map(|txn| self.writes[*txn].clone()).collect(),
            ..Subhistory::default()
        };
        let keys: BTreeSet<u32> = subhistory.writes.iter().flat_map(BTreeMap::keys).copied().collect();
        let localize = |writers: Option<&Vec<usize>>| {
            writers.into_iter().flatten().filter_map(local_index).collect::<Vec<usize>>()
        };
        let mut unordered_writers = Vec::new();
        for key in keys {
            subhistory.version_orders.insert(key, localize(self.ordered_writers.get(&key)));
            unordered_writers.push((key, localize(self.unordered_writers.get(&key))));
        }
        for (first, second) in
            (0..members.len()).flat_map(|first| (0..members.len()).map(move |second| (first, second)))
        {
            let (first_txn, second_txn) = (&txns.by_id[members[first]], &txns.by_id[members[second]]);
            let is_before = match scope {
                Scope::Data => false,
                Scope::Process => {
                    first_txn.process == second_txn.process
                        && first_txn.outcome == TxnOutcome::Committed
                        && first_txn.invoked_at < second_txn.invoked_at
                }
                Scope::Realtime => {
                    first_txn.completed_at.is_some_and(|completed_at| completed_at < second_txn.invoked_at)
                }
            };
            if is_before {
                subhistory.order_edges.push((first, second));
            }
        }
        unordered_writers.retain(|(_, writers)| !writers.is_empty());
        PartiallyOrderedSubhistory { subhistory, unordered_writers }
    }
}

/// A subhistory in which the order of some keys' last versions is unknown.
pub(crate) struct PartiallyOrderedSubhistory {
    subhistory: Subhistory,
    unordered_writers: Vec<(u32, Vec<usize>)>,
}

impl PartiallyOrderedSubhistory {
    /// Returns the number of possible version orders, or `None` if there are too many to try.
    fn order_count(&self) -> Option<usize> {
        let txn_count = self.subhistory.reads.len();
        let steps_per_order = (txn_count * txn_count * txn_count.div_ceil(64)).max(1);
        let order_count = self.unordered_writers.iter().try_fold(1_usize, |order_count, (_, writers)| {
            let factorial = (2..=writers.len()).try_fold(1_usize, usize::checked_mul)?;
            order_count.checked_mul(factorial)
        });
        order_count.filter(|order_count| {
            *order_count <= MAX_VERSION_ORDERS && order_count.saturating_mul(steps_per_order) <= MAX_WORK_STEPS
        })
    }

    /// Returns one copy of the subhistory for each possible version order, or `None` if there are too many.
    fn all_version_orders(self) -> Option<Vec<Subhistory>> {
        self.order_count()?;
        let mut candidate_orders = vec![self.subhistory.clone()];
        for (key, writers) in &self.unordered_writers {
            let mut extended_orders = Vec::new();
            for candidate in &candidate_orders {
                for order in permutations(writers) {
                    let mut candidate = candidate.clone();
                    candidate.version_orders.entry(*key).or_default().extend(order);
                    extended_orders.push(candidate);
                }
            }
            candidate_orders = extended_orders;
        }
        Some(candidate_orders)
    }
}

/// Returns evidence that `level` is violated, or `None` if at least one of the version orders satisfies it.
fn check_level(candidate_orders: &[Subhistory], level: Model, txns: &Txns, members: &[usize]) -> Option<Evidence> {
    let mut first_violation = None;
    for candidate in candidate_orders {
        let violation = Dependencies::new(candidate).find_violation(level)?;
        first_violation.get_or_insert(violation);
    }
    first_violation.map(|violation| build_evidence(level, &violation, txns, members, candidate_orders.len()))
}

fn permutations(items: &[usize]) -> Vec<Vec<usize>> {
    if items.len() < 2 {
        return vec![items.to_vec()];
    }
    let starting_with = |index: usize| {
        let mut rest = items.to_vec();
        let first = rest.remove(index);
        permutations(&rest).into_iter().map(move |rest| [&[first][..], &rest].concat())
    };
    (0..items.len()).flat_map(starting_with).collect()
}

fn build_evidence(level: Model, violation: &Violation, txns: &Txns, members: &[usize], order_count: usize) -> Evidence {
    let txn_id = |txn: &usize| to_u32(members[*txn]);
    let history_index = |txn: &usize| txns.history_index(txn_id(txn));
    let (summary, involved_members) = match violation {
        Violation::Cycle(cycle) => {
            let indices: Vec<u64> = cycle.iter().map(history_index).collect();
            (
                format!(
                    "these transactions violate {level}, because their dependencies form a cycle: {}",
                    format_cycle(&indices)
                ),
                cycle.clone(),
            )
        }
        Violation::MissedWrite { reader, key, missed } => {
            let (writer_index, reader_index, key) =
                (history_index(missed), history_index(reader), txns.keys[*key as usize]);
            let message = format!(
                "#{reader_index} read {key} without seeing the write of #{writer_index}, which {level} requires it to see"
            );
            (message, vec![*missed, *reader])
        }
    };
    let orders_note = if order_count > 1 {
        format!(" (all {order_count} possible version orders have a violation)")
    } else {
        String::new()
    };
    let operations = sort::unique(involved_members.iter().map(history_index));
    let involved_txns = sort::unique(involved_members.iter().map(txn_id));
    Evidence {
        anomaly: format!("not-{level}"),
        summary: summary + &orders_note,
        operations,
        steps: involved_txns.into_iter().map(|txn| super::analysis::describe_txn(txns, txn)).collect(),
        ..Evidence::default()
    }
}
