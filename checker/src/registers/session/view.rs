//! Tracks the writes that must be visible to each process, and checks that some order of each key's writes explains
//! that process's reads.

use std::collections::{BTreeMap, BTreeSet};

use super::Guarantee;
use super::order::{Edge, EdgeReason, shortest_cycle};
use crate::limits::Budget;
use crate::registers::access::Access;
use crate::{Cause, Value, Verdict};

/// A write that must be visible to all later reads of a process. The fields are indices into the list of all accesses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RequiredWrite {
    pub(super) write: usize,
    /// The access of this process that created the requirement.
    pub(super) caused_by: usize,
    /// The write whose visibility implies that `write` is visible too, or `None` if the requirement is direct.
    pub(super) implied_by: Option<usize>,
}

/// The way in which a session guarantee is violated.
pub(super) enum Violation {
    /// A read returned the initial value, although a write had to be visible to it.
    ReadInitialValue { read: usize, requirement: RequiredWrite },
    /// The ordering constraints on a key's writes form a cycle.
    Cycle(Vec<Edge>),
}

impl Violation {
    /// Returns the indices of the accesses that are involved in the violation.
    pub(super) fn operations(&self) -> Vec<usize> {
        let involved_accesses = |read: usize, requirement: &RequiredWrite| {
            [read, requirement.write, requirement.caused_by].into_iter().chain(requirement.implied_by).collect()
        };
        match self {
            Violation::ReadInitialValue { read, requirement } => involved_accesses(*read, requirement),
            Violation::Cycle(edges) => {
                let supporting_accesses = |edge: &Edge| match &edge.reason {
                    EdgeReason::ProcessOrder | EdgeReason::Overwrote => Vec::new(),
                    EdgeReason::ReadBefore { read } => vec![*read],
                    EdgeReason::ObservedByRead { read, requirement } => involved_accesses(*read, requirement),
                };
                edges.iter().flat_map(|edge| [vec![edge.from, edge.to], supporting_accesses(edge)].concat()).collect()
            }
        }
    }
}

/// Returns an error if a resource limit has been exceeded. `total_pairs` is the total number of version pairs
/// compared so far, and `process_pairs` is the current process's share of them.
fn check_limits(budget: &Budget, total_pairs: usize, process_pairs: usize) -> Result<(), Cause> {
    if total_pairs as u64 > budget.limits.states {
        return Err(Cause::States(budget.limits.states));
    }
    // Each pair becomes an edge. The factor of 4 covers the vector's growth by doubling, and the copy made for the
    // cycle search.
    budget.check_memory(4 * process_pairs * size_of::<Edge>())?;
    budget.check_deadline()
}

/// A register history grouped by process.
pub(super) struct Sessions<'a, 'h> {
    accesses: &'a [Access<'h>],
    /// For each access, the write that it observed.
    source_writes: &'a [Option<usize>],
    guarantee: Guarantee,
    /// The indices of each process's accesses, in order.
    accesses_by_process: BTreeMap<usize, Vec<usize>>,
    /// The position of each access within its process.
    position_in_process: Vec<usize>,
    /// The ordering constraints on each key's writes that apply to every process.
    shared_edges: BTreeMap<&'h Value, Vec<Edge>>,
}

/// The state of one process after the accesses that have been checked so far.
#[derive(Default)]
struct ProcessView<'h> {
    /// The writes that must be visible to the process, by key.
    required_writes: BTreeMap<&'h Value, Vec<RequiredWrite>>,
    required_indices: BTreeSet<usize>,
    /// For each process, the number of its accesses that have already been scanned for required writes.
    scanned_len: BTreeMap<usize, usize>,
    /// The ordering constraints on each key's writes that follow from this process's reads.
    edges: BTreeMap<&'h Value, Vec<Edge>>,
}

impl<'a, 'h> Sessions<'a, 'h> {
    pub(super) fn new(
        accesses: &'a [Access<'h>],
        source_writes: &'a [Option<usize>],
        guarantee: Guarantee,
    ) -> Sessions<'a, 'h> {
        let mut processes: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
        let mut position_in_process = Vec::with_capacity(accesses.len());
        for (index, access) in accesses.iter().enumerate() {
            let session = processes.entry(access.incarnation).or_default();
            position_in_process.push(session.len());
            session.push(index);
        }
        let mut sessions = Sessions {
            accesses,
            source_writes,
            guarantee,
            accesses_by_process: processes,
            position_in_process,
            shared_edges: BTreeMap::new(),
        };
        sessions.shared_edges = sessions.build_shared_edges();
        sessions
    }

    fn build_shared_edges(&self) -> BTreeMap<&'h Value, Vec<Edge>> {
        let mut edges_by_key: BTreeMap<&Value, Vec<Edge>> = BTreeMap::new();
        for session in self.accesses_by_process.values() {
            let mut last_write: BTreeMap<&Value, usize> = BTreeMap::new();
            let mut reads_by_key: BTreeMap<&Value, Vec<usize>> = BTreeMap::new();
            for &index in session {
                let access = &self.accesses[index];
                let edges = edges_by_key.entry(access.key).or_default();
                if access.written_value().is_some() {
                    edges.extend(last_write.get(access.key).map(|&from| Edge {
                        from,
                        to: index,
                        reason: EdgeReason::ProcessOrder,
                    }));
                    edges.extend(self.source_writes[index].map(|from| Edge {
                        from,
                        to: index,
                        reason: EdgeReason::Overwrote,
                    }));
                    let edge_from_read = |&read: &usize| {
                        Some(Edge {
                            from: self.source_writes[read]?,
                            to: index,
                            reason: EdgeReason::ReadBefore { read },
                        })
                    };
                    if self.guarantee == Guarantee::WritesFollowReads {
                        edges.extend(reads_by_key.remove(access.key).iter().flatten().filter_map(edge_from_read));
                    }
                    // An indeterminate write may take effect after the process's next write.
                    if !access.is_pending() {
                        last_write.insert(access.key, index);
                    }
                }
                reads_by_key.entry(access.key).or_default().push(index);
            }
        }
        edges_by_key
    }

    /// Checks each process in turn. Stops at the first violation, or when a resource limit is exceeded.
    pub(super) fn check(&self, budget: &Budget) -> Result<Verdict, Violation> {
        if let Some(edges) = self.shared_edges.values().find_map(|edges| shortest_cycle(edges)) {
            return Err(Violation::Cycle(edges));
        }
        let mut pair_count = 0;
        for session in self.accesses_by_process.values() {
            let (mut view, pairs_at_start) = (ProcessView::default(), pair_count);
            for &index in session {
                pair_count += self.apply_access(&mut view, index)?;
                if let Err(cause) = check_limits(budget, pair_count, pair_count - pairs_at_start) {
                    return Ok(cause.into());
                }
            }
            let found_cycle = view.edges.iter().find_map(|(key, edges)| {
                let shared_edges = self.shared_edges.get(key).map_or(&[][..], Vec::as_slice);
                shortest_cycle(&[shared_edges, edges].concat())
            });
            if let Some(edges) = found_cycle {
                return Err(Violation::Cycle(edges));
            }
        }
        Ok(Verdict::vacuous_if(pair_count == 0, "no read was constrained by this guarantee"))
    }

    /// Advances `view` past the access at `index`, and returns the number of version pairs that were compared.
    fn apply_access(&self, view: &mut ProcessView<'h>, index: usize) -> Result<usize, Violation> {
        let access = &self.accesses[index];
        let pair_count = if access.observed_value().is_some() { self.apply_read(view, index)? } else { 0 };
        let new_requirement = match self.guarantee {
            Guarantee::ReadYourWrites => (access.written_value().is_some() && !access.is_pending()).then_some(index),
            Guarantee::MonotonicReads => self.source_writes[index],
            Guarantee::MonotonicWrites | Guarantee::WritesFollowReads => None,
        };
        if let Some(write) = new_requirement {
            self.add_requirement(view, RequiredWrite { write, caused_by: index, implied_by: None });
        }
        Ok(pair_count)
    }

    fn apply_read(&self, view: &mut ProcessView<'h>, read: usize) -> Result<usize, Violation> {
        let (key, observed_write) = (self.accesses[read].key, self.source_writes[read]);
        if let Some(write) = observed_write {
            self.require_predecessors(view, read, write);
        }
        let required_writes = view.required_writes.get(key).map_or(&[][..], Vec::as_slice);
        match (observed_write, required_writes.first()) {
            (None, Some(&requirement)) => return Err(Violation::ReadInitialValue { read, requirement }),
            (None, None) => {}
            (Some(to), _) => {
                let older_writes = required_writes.iter().filter(|requirement| requirement.write != to);
                let edges = older_writes.map(|&requirement| Edge {
                    from: requirement.write,
                    to,
                    reason: EdgeReason::ObservedByRead { read, requirement },
                });
                view.edges.entry(key).or_default().extend(edges);
            }
        }
        Ok(required_writes.len())
    }

    /// Adds the writes that must be visible because the read `read` observed the write `observed_write`. They come from
    /// the earlier accesses of the writer.
    fn require_predecessors(&self, view: &mut ProcessView<'h>, read: usize, observed_write: usize) {
        let mut stack = vec![observed_write];
        while let Some(visible_write) = stack.pop() {
            let process = self.accesses[visible_write].incarnation;
            let scan_start = view.scanned_len.get(&process).copied().unwrap_or(0);
            // The range includes the write itself for writes-follow-reads, because a compare-and-set also reads the
            // value that it replaces.
            let scan_end =
                self.position_in_process[visible_write] + usize::from(self.guarantee == Guarantee::WritesFollowReads);
            view.scanned_len.insert(process, scan_start.max(scan_end));
            for &index in self.accesses_by_process[&process].get(scan_start..scan_end).into_iter().flatten() {
                match (self.guarantee, self.source_writes[index]) {
                    (Guarantee::MonotonicWrites, _)
                        if self.accesses[index].written_value().is_some() && !self.accesses[index].is_pending() =>
                    {
                        self.add_requirement(
                            view,
                            RequiredWrite { write: index, caused_by: read, implied_by: Some(visible_write) },
                        );
                    }
                    (Guarantee::WritesFollowReads, Some(write)) => {
                        self.add_requirement(
                            view,
                            RequiredWrite { write, caused_by: read, implied_by: Some(visible_write) },
                        );
                        stack.push(write);
                    }
                    _ => {}
                }
            }
        }
    }

    fn add_requirement(&self, view: &mut ProcessView<'h>, requirement: RequiredWrite) {
        if view.required_indices.insert(requirement.write) {
            view.required_writes.entry(self.accesses[requirement.write].key).or_default().push(requirement);
        }
    }
}
