//! A brute-force implementation of each isolation level, for histories of up to three transactions and two keys. It
//! tries every commit order, every visibility relation and every cycle.

use super::random_cases_tests::{DataType, HistoryCase, Step, Txn, writes_key};
use super::*;

impl HistoryCase {
    pub(super) fn precedes(&self, scope: Scope, a: usize, b: usize) -> bool {
        let (a, b) = (&self.txns[a], &self.txns[b]);
        match scope {
            Scope::Data => false,
            Scope::Process => a.process == b.process && a.invoked_at < b.invoked_at,
            Scope::Realtime => a.completed_at < b.invoked_at,
        }
    }

    /// Returns whether some commit order satisfies `level`.
    pub(super) fn satisfies_level(&self, level: Model) -> bool {
        // An indeterminate transaction may have had no effect, unless a read observed it.
        let is_observed = |writer: usize| {
            self.txns.iter().flat_map(|txn| &txn.steps).any(|step| match step {
                Step::Read { key, from: Some(from), .. } if self.data_type == DataType::Lists => {
                    self.append_orders[*key].iter().take_while(|txn| **txn != *from).any(|txn| *txn == writer)
                        || *from == writer
                }
                Step::Read { from, .. } => *from == Some(writer),
                Step::Write(_) => false,
            })
        };
        let effective_txns: Vec<usize> =
            (0..self.txns.len()).filter(|txn| self.txns[*txn].is_acknowledged || is_observed(*txn)).collect();
        let sees_own_writes = |txn: &Txn| {
            let mut has_written = [false; 2];
            txn.steps.iter().all(|step| match step {
                Step::Write(key) => {
                    has_written[*key] = true;
                    true
                }
                Step::Read { key, saw_own_write, .. } => has_written[*key] == *saw_own_write,
            })
        };
        (!level.requires_read_own_writes() || self.txns.iter().all(sees_own_writes))
            && permutations(&effective_txns).iter().any(|order| CommitOrder { case: self, order }.satisfies(level))
    }
}

pub(super) fn permutations(items: &[usize]) -> Vec<Vec<usize>> {
    if items.is_empty() {
        return vec![Vec::new()];
    }
    let with_last = |last: usize| {
        let rest: Vec<usize> = items.iter().copied().filter(|item| *item != last).collect();
        permutations(&rest).into_iter().map(move |rest| [&rest[..], &[last]].concat())
    };
    items.iter().flat_map(|last| with_last(*last)).collect()
}

/// A commit order, which also determines the version order of each key.
struct CommitOrder<'c> {
    case: &'c HistoryCase,
    order: &'c [usize],
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Edge {
    /// A write-write dependency on this key.
    Ww(usize),
    Wr,
    /// An anti-dependency on this key.
    Rw(usize),
}

impl CommitOrder<'_> {
    fn position(&self, txn: usize) -> usize {
        self.order.iter().position(|other| *other == txn).unwrap()
    }

    fn version_order(&self, key: usize) -> Vec<usize> {
        self.order.iter().copied().filter(|txn| writes_key(&self.case.txns[*txn], key)).collect()
    }

    /// Returns the reads in `txn` that observe other transactions or the initial state, as `(position, key, writer)`.
    fn reads(&self, txn: usize) -> Vec<(usize, usize, Option<usize>)> {
        let steps = self.case.txns[txn].steps.iter().enumerate();
        let uses_lists = self.case.data_type == DataType::Lists;
        steps
            .filter_map(|(index, step)| match step {
                Step::Read { key, from, saw_own_write } if uses_lists || !saw_own_write => Some((index, *key, *from)),
                _ => None,
            })
            .collect()
    }

    fn next_writer(&self, key: usize, from: Option<usize>) -> Option<usize> {
        let versions = self.version_order(key);
        let index = from.map_or(0, |from| 1 + versions.iter().position(|txn| *txn == from).unwrap());
        versions.get(index).copied()
    }

    /// Returns whether every list that was read is consistent with this commit order.
    fn matches_list_reads(&self) -> bool {
        self.case.data_type == DataType::Registers
            || self.order.iter().copied().all(|txn| {
                self.case.txns[txn].steps.iter().all(|step| {
                    let Step::Read { key, from, saw_own_write } = step else { return true };
                    let list = &self.case.append_orders[*key];
                    let prefix_len = from.map_or(0, |from| 1 + list.iter().position(|txn| *txn == from).unwrap());
                    let observed_writers: Vec<usize> =
                        list[..prefix_len].iter().copied().chain(saw_own_write.then_some(txn)).collect();
                    self.version_order(*key).starts_with(&observed_writers)
                })
            })
    }

    fn respects_scope_order(&self, scope: Scope) -> bool {
        let txns = self.order.iter().copied();
        txns.clone()
            .all(|a| txns.clone().all(|b| !self.case.precedes(scope, a, b) || self.position(a) < self.position(b)))
    }

    fn satisfies(&self, level: Model) -> bool {
        let scope = level.scope();
        let txns = || self.order.iter().copied();
        let reads_are_committed = || {
            txns().all(|txn| {
                self.reads(txn).iter().all(|(.., from)| {
                    from.is_none_or(|writer| writer == txn || self.position(writer) < self.position(txn))
                })
            })
        };
        if !self.matches_list_reads() {
            return false;
        }
        match level {
            Model::ReadUncommitted | Model::StrongSessionReadUncommitted | Model::StrongReadUncommitted => {
                self.respects_scope_order(scope)
            }
            Model::ReadCommitted | Model::StrongSessionReadCommitted | Model::StrongReadCommitted => {
                self.respects_scope_order(scope) && reads_are_committed()
            }
            Model::RepeatableRead
            | Model::Serializable
            | Model::StrongSessionSerializable
            | Model::StrictSerializable => self.respects_scope_order(scope) && self.is_serial(self.order),
            Model::MonotonicAtomicView => reads_are_committed() && txns().all(|txn| self.is_monotonic(txn)),
            Model::MonotonicView => reads_are_committed() && txns().all(|txn| !self.has_monotonic_view_cycle(txn)),
            Model::MonotonicSnapshotRead => {
                reads_are_committed() && txns().all(|txn| self.has_monotonic_snapshots(txn))
            }
            Model::ConsistentView | Model::ForwardConsistentView => {
                reads_are_committed() && !self.has_single_rw_cycle()
            }
            Model::CursorStability => {
                reads_are_committed() && [0, 1].iter().all(|key| !self.has_cursor_stability_cycle(*key))
            }
            Model::UpdateSerializable => reads_are_committed() && self.updates_are_serializable(),
            _ => self.has_valid_visibility(level),
        }
    }

    /// Returns whether executing the transactions serially in `order` explains every read.
    fn is_serial(&self, order: &[usize]) -> bool {
        let last_writer = |txn: usize, key: usize| {
            let earlier_txns = order.iter().take_while(|other| **other != txn);
            earlier_txns.copied().filter(|other| writes_key(&self.case.txns[*other], key)).last()
        };
        order.iter().all(|txn| self.reads(*txn).iter().all(|(_, key, from)| *from == last_writer(*txn, *key)))
    }

    fn updates_are_serializable(&self) -> bool {
        let is_update = |txn: &usize| self.case.txns[*txn].steps.iter().any(|step| matches!(step, Step::Write(_)));
        self.order.iter().copied().all(|reader| {
            let subset: Vec<usize> =
                self.order.iter().copied().filter(|txn| is_update(txn) || *txn == reader).collect();
            let has_same_version_order = |order: &Vec<usize>| {
                [0, 1].iter().all(|key| {
                    let writers = order.iter().copied().filter(|txn| writes_key(&self.case.txns[*txn], *key));
                    writers.eq(self.version_order(*key))
                })
            };
            permutations(&subset)
                .iter()
                .filter(|order| has_same_version_order(order))
                .any(|order| self.is_serial(order))
        })
    }

    /// Returns whether every transaction that `txn` has read from stays visible to its later reads.
    fn is_monotonic(&self, txn: usize) -> bool {
        let reads = self.reads(txn);
        reads.iter().enumerate().all(|(index, (_, key, from))| {
            let observed_writers = reads[..index].iter().filter_map(|(.., from)| *from);
            let mut writers_of_key =
                observed_writers.filter(|observed_writer| writes_key(&self.case.txns[*observed_writer], *key));
            writers_of_key
                .all(|observed_writer| from.is_some_and(|from| self.position(observed_writer) <= self.position(from)))
        })
    }

    fn has_monotonic_snapshots(&self, txn: usize) -> bool {
        let mut snapshot_point = 0;
        self.reads(txn).iter().all(|(_, key, from)| {
            let explains_read = |snapshot_point: &usize| {
                let committed_txns = self.order[..*snapshot_point].iter().copied();
                committed_txns.clone().rfind(|other| writes_key(&self.case.txns[*other], *key)) == *from
            };
            let matching_point = (snapshot_point..=self.position(txn)).find(explains_read);
            snapshot_point = matching_point.unwrap_or(0);
            matching_point.is_some()
        })
    }

    /// Returns the edges of Adya's direct serialization graph.
    fn edges(&self) -> Vec<(usize, usize, Edge)> {
        let mut edges = Vec::new();
        for key in 0..2 {
            edges.extend(self.version_order(key).windows(2).map(|pair| (pair[0], pair[1], Edge::Ww(key))));
        }
        for reader in self.order.iter().copied() {
            for (_, key, from) in self.reads(reader) {
                edges.extend(from.map(|from| (from, reader, Edge::Wr)));
                edges.extend(self.next_writer(key, from).map(|next| (reader, next, Edge::Rw(key))));
            }
        }
        edges.retain(|(from, to, _)| from != to);
        edges
    }

    fn is_reachable(edges: &[(usize, usize, Edge)], from: usize, to: usize, is_allowed: impl Fn(Edge) -> bool) -> bool {
        let (mut reached_nodes, mut stack) = (vec![from], vec![from]);
        while let Some(node) = stack.pop() {
            for (_, next, _) in edges.iter().filter(|(start, _, edge)| *start == node && is_allowed(*edge)) {
                if !reached_nodes.contains(next) {
                    reached_nodes.push(*next);
                    stack.push(*next);
                }
            }
        }
        reached_nodes.contains(&to)
    }

    fn has_single_rw_cycle(&self) -> bool {
        let edges = self.edges();
        let rw_edges = edges.iter().filter(|(.., edge)| matches!(edge, Edge::Rw(_)));
        let mut rw_edges = rw_edges.map(|(reader, next, _)| (*reader, *next));
        rw_edges
            .any(|(reader, next)| CommitOrder::is_reachable(&edges, next, reader, |edge| !matches!(edge, Edge::Rw(_))))
    }

    fn has_cursor_stability_cycle(&self, key: usize) -> bool {
        let edges = self.edges();
        let rw_edges = edges.iter().filter(|(.., edge)| *edge == Edge::Rw(key));
        let mut rw_edges = rw_edges.map(|(reader, next, _)| (*reader, *next));
        rw_edges.any(|(reader, next)| CommitOrder::is_reachable(&edges, next, reader, |edge| edge == Edge::Ww(key)))
    }

    /// Expands `txn` into one node per step, and looks for a cycle whose only anti-dependency starts at a read of
    /// `txn`. The step nodes are numbered after the transactions.
    fn has_monotonic_view_cycle(&self, txn: usize) -> bool {
        let txn_count = self.case.txns.len();
        let mut edges: Vec<(usize, usize, Edge)> = Vec::new();
        for (from, to, edge) in self.edges() {
            if from != txn && to != txn && !matches!(edge, Edge::Rw(_)) {
                edges.push((from, to, edge));
            }
        }
        let steps = &self.case.txns[txn].steps;
        edges.extend((1..steps.len()).map(|index| (txn_count + index - 1, txn_count + index, Edge::Wr)));
        for (index, step) in steps.iter().enumerate() {
            let Step::Write(key) = step else { continue };
            let versions = self.version_order(*key);
            let position = versions.iter().position(|writer| *writer == txn).unwrap();
            edges.extend(position.checked_sub(1).map(|before| (versions[before], txn_count + index, Edge::Ww(*key))));
            edges.extend(versions.get(position + 1).map(|after| (txn_count + index, *after, Edge::Ww(*key))));
        }
        for (index, _, from) in self.reads(txn) {
            edges.extend(from.map(|from| (from, txn_count + index, Edge::Wr)));
        }
        for other in self.order.iter().copied().filter(|other| *other != txn) {
            for (_, key, from) in self.reads(other) {
                let index = steps.iter().position(|step| *step == Step::Write(key));
                edges.extend(index.filter(|_| from == Some(txn)).map(|index| (txn_count + index, other, Edge::Wr)));
            }
        }
        self.reads(txn).iter().any(|(index, key, from)| {
            let next = self.next_writer(*key, *from).filter(|next| *next != txn);
            next.is_some_and(|next| CommitOrder::is_reachable(&edges, next, txn_count + index, |_| true))
        })
    }

    /// Returns whether some visibility relation satisfies the axioms of Cerone, Bernardi and Gotsman for `level`.
    fn has_valid_visibility(&self, level: Model) -> bool {
        let txn_count = self.order.len();
        let pairs: Vec<(usize, usize)> = (0..txn_count)
            .flat_map(|a| (a + 1..txn_count).map(move |b| (a, b)))
            .map(|(a, b)| (self.order[a], self.order[b]))
            .collect();
        (0..1_u32 << pairs.len()).any(|visibility_mask| {
            let is_visible = |first: usize, second: usize| {
                pairs
                    .iter()
                    .position(|pair| *pair == (first, second))
                    .is_some_and(|index| visibility_mask >> index & 1 == 1)
            };
            let txns = || self.order.iter().copied();
            let triples = || txns().flat_map(|a| txns().flat_map(move |b| txns().map(move |c| (a, b, c))));
            let reads_latest_visible = txns().all(|txn| {
                self.reads(txn).iter().all(|(_, key, from)| {
                    let latest_visible_writer =
                        self.version_order(*key).into_iter().rfind(|other| is_visible(*other, txn));
                    *from == latest_visible_writer
                })
            });
            let writes_conflict = |a: usize, b: usize| {
                (0..2).any(|key| writes_key(&self.case.txns[a], key) && writes_key(&self.case.txns[b], key))
            };
            let is_transitive =
                || triples().all(|(a, b, c)| !(is_visible(a, b) && is_visible(b, c)) || is_visible(a, c));
            let is_prefix_closed = || {
                triples()
                    .all(|(a, b, c)| !(self.position(a) < self.position(b) && is_visible(b, c)) || is_visible(a, c))
            };
            let has_no_write_conflict = || {
                txns().all(|a| txns().all(|b| a == b || !writes_conflict(a, b) || is_visible(a, b) || is_visible(b, a)))
            };
            let respects_scope =
                |scope| txns().all(|a| txns().all(|b| !self.case.precedes(scope, a, b) || is_visible(a, b)));
            reads_latest_visible
                && match level {
                    Model::ReadAtomic => true,
                    Model::UpdateAtomic => has_no_write_conflict(),
                    Model::Causal => is_transitive() && respects_scope(Scope::Process),
                    Model::ParallelSnapshotIsolation => is_transitive() && has_no_write_conflict(),
                    Model::Prefix => is_prefix_closed(),
                    Model::SnapshotIsolation
                    | Model::StrongSessionSnapshotIsolation
                    | Model::StrongSnapshotIsolation => {
                        is_prefix_closed() && has_no_write_conflict() && respects_scope(level.scope())
                    }
                    _ => unreachable!("{level} has a different definition"),
                }
        })
    }
}
