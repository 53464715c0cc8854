//! Computes the happens-before relation for registers with distinct written values.
//!
//! The relation consists of each process's order, plus an edge from each write to its reads. It is stored as vector
//! clocks, so the run time is linear in the number of operations for a fixed number of processes.

use std::collections::BTreeMap;

use super::access::{self, Access, decode_accesses, drop_unobserved_writes, find_source_writes};
use crate::history::to_u32;
use crate::limits::Budget;
use crate::txn::cycles::{find_shortest_cycle, format_cycle};
use crate::txn::graph::{Graph, GraphBuilder, PROCESS, WR, WW};
use crate::{Cause, Evidence, History, Value, Verdict};

/// One vector clock per access. Each entry counts the accesses of one process that are in the access's causal past.
#[derive(Default)]
pub(super) struct VectorClocks {
    process_count: usize,
    entries: Vec<u32>,
}

impl VectorClocks {
    pub(super) fn get(&self, position: usize) -> &[u32] {
        &self.entries[position * self.process_count..][..self.process_count]
    }

    /// Copies the clocks in chunks and checks the time limit after each chunk. The clocks of a long history can take
    /// gigabytes.
    pub(super) fn try_clone(&self, budget: &Budget) -> Result<VectorClocks, Cause> {
        let mut entries = Vec::with_capacity(self.entries.len());
        for chunk in self.entries.chunks(1 << 16) {
            budget.check_deadline()?;
            entries.extend_from_slice(chunk);
        }
        Ok(VectorClocks { process_count: self.process_count, entries })
    }

    /// Merges the clock of access `source` into the clock of access `target`. Returns whether the clock changed.
    pub(super) fn merge(&mut self, target: usize, source: usize) -> bool {
        let mut changed = false;
        for process in 0..self.process_count {
            let source_entry = self.entries[source * self.process_count + process];
            let target_entry = &mut self.entries[target * self.process_count + process];
            changed |= source_entry > *target_entry;
            *target_entry = source_entry.max(*target_entry);
        }
        changed
    }
}

/// Returns the accesses of a history and the write that each access observed. Returns the verdict as an error if the
/// writes cannot be identified, a read is impossible, or a limit is exceeded.
pub(super) fn decode_with_sources<'h>(
    history: &'h History,
    initial: &Value,
    budget: &Budget,
) -> Result<(Vec<Access<'h>>, Vec<Option<usize>>), Verdict> {
    let accesses = decode_within_budget(history, initial, budget)?;
    budget.check_deadline()?;
    let accesses = drop_unobserved_writes(access::merge_repeated_creates(accesses));
    budget.check_deadline()?;
    let source_writes = find_source_writes(&accesses, initial)?;
    Ok((accesses, source_writes))
}

/// Returns the accesses of a history, unless they would exceed the memory limit.
pub(super) fn decode_within_budget<'h>(
    history: &'h History,
    initial: &Value,
    budget: &Budget,
) -> Result<Vec<Access<'h>>, Verdict> {
    budget.check_memory(access::memory_bytes(history))?;
    decode_accesses(history, initial)
}

/// Builds the causal order of `accesses` and returns the verdict of `check`, unless `clock_count` vector clocks per
/// access would exceed the memory limit.
pub(super) fn check_order(
    accesses: &[Access<'_>],
    source_writes: Vec<Option<usize>>,
    clock_count: usize,
    budget: &Budget,
    check: impl FnOnce(&mut CausalOrder<'_, '_>) -> Result<Verdict, Verdict>,
) -> Verdict {
    let mut order = CausalOrder::new(accesses, source_writes);
    try_verdict!(budget.check_memory(order.memory_bytes(clock_count)));
    try_verdict!(check(&mut order))
}

/// Returns the accesses that directly follow the access at `position` in a dependency graph.
pub(super) fn successors(graph: &Graph, position: usize) -> impl Iterator<Item = usize> {
    graph.outgoing(to_u32(position)).iter().map(|(next, _)| *next as usize)
}

/// The accesses of a history and their causal order.
pub(super) struct CausalOrder<'a, 'h> {
    pub(super) accesses: &'a [Access<'h>],
    /// The write that each access observed. An entry is `None` if the access observed the initial value or nothing.
    pub(super) source_writes: Vec<Option<usize>>,
    /// For each access, its process ID and its 1-based sequence number within that process.
    pub(super) process_seq: Vec<(usize, u32)>,
    /// For each access, the previous access of the same process.
    previous_access: Vec<Option<usize>>,
    pub(super) process_count: usize,
    pub(super) clocks: VectorClocks,
    /// The writes, grouped by key and then by process.
    writes_by_key: BTreeMap<&'a Value, BTreeMap<usize, Vec<usize>>>,
}

impl<'a, 'h> CausalOrder<'a, 'h> {
    pub(super) fn new(accesses: &'a [Access<'h>], source_writes: Vec<Option<usize>>) -> CausalOrder<'a, 'h> {
        let mut processes: BTreeMap<usize, (usize, u32, Option<usize>)> = BTreeMap::new();
        let (mut process_seq, mut previous_access) =
            (Vec::with_capacity(accesses.len()), Vec::with_capacity(accesses.len()));
        let mut writes_by_key: BTreeMap<&Value, BTreeMap<usize, Vec<usize>>> = BTreeMap::new();
        for (position, access) in accesses.iter().enumerate() {
            let next_id = processes.len();
            let (process, access_count, last_position) =
                processes.entry(access.incarnation).or_insert((next_id, 0, None));
            *access_count += 1;
            process_seq.push((*process, *access_count));
            previous_access.push(last_position.replace(position));
            if access.written_value().is_some() {
                writes_by_key.entry(access.key).or_default().entry(*process).or_default().push(position);
            }
        }
        CausalOrder {
            accesses,
            source_writes,
            process_seq,
            previous_access,
            process_count: processes.len(),
            clocks: VectorClocks::default(),
            writes_by_key,
        }
    }

    /// Returns the bytes needed for `clock_count` vector clocks per access, plus the other per-access data.
    pub(super) fn memory_bytes(&self, clock_count: usize) -> usize {
        self.accesses.len().saturating_mul(clock_count * self.process_count + 16) * size_of::<u32>()
    }

    /// Returns whether `first` happened before `second`.
    pub(super) fn happens_before(&self, first: usize, second: usize) -> bool {
        self.happens_before_in(&self.clocks, first, second)
    }

    /// Like `happens_before`, but uses the given clocks.
    fn happens_before_in(&self, clocks: &VectorClocks, first: usize, second: usize) -> bool {
        let (process, seq) = self.process_seq[first];
        first != second && clocks.get(second)[process] >= seq
    }

    /// Builds the dependency graph from process order, reads-from edges, and the extra write-write edges in
    /// `conflicts`.
    pub(super) fn dependency_graph(&self, conflicts: &[(usize, usize)]) -> GraphBuilder {
        let mut graph = GraphBuilder::new(self.accesses.len());
        for position in 0..self.accesses.len() {
            if let Some(previous) = self.previous_access[position] {
                graph.add_edge(to_u32(previous), to_u32(position), PROCESS);
            }
            if let Some(source) = self.source_writes[position] {
                graph.add_edge(to_u32(source), to_u32(position), WR);
            }
        }
        for (first, second) in conflicts {
            graph.add_edge(to_u32(*first), to_u32(*second), WW);
        }
        graph
    }

    /// Reports a shortest cycle in the dependency graph, labeled with `pattern`.
    pub(super) fn find_cycle(&self, pattern: &str, conflicts: &[(usize, usize)]) -> Option<Verdict> {
        let cycle = find_shortest_cycle(&self.dependency_graph(conflicts).build())?;
        let positions: Vec<usize> = cycle.iter().map(|step| step.from as usize).collect();
        Some(bad_pattern(pattern, &positions, self.accesses))
    }

    /// Computes the vector clocks, including the extra edges in `extra_edges`. Returns `false` if the graph has a
    /// cycle.
    pub(super) fn compute_clocks(&mut self, extra_edges: &[(usize, usize)], budget: &Budget) -> Result<bool, Cause> {
        let graph = self.dependency_graph(extra_edges).build();
        let mut in_degree = graph.in_degrees();
        let mut ready_accesses: Vec<usize> =
            (0..self.accesses.len()).filter(|position| in_degree[*position] == 0).collect();
        self.clocks = VectorClocks {
            process_count: self.process_count,
            entries: vec![0; self.accesses.len() * self.process_count],
        };
        let mut visited_count = 0;
        while let Some(position) = ready_accesses.pop() {
            budget.check_deadline()?;
            visited_count += 1;
            let (process, seq) = self.process_seq[position];
            self.clocks.entries[position * self.process_count + process] = seq;
            for next in successors(&graph, position) {
                self.clocks.merge(next, position);
                in_degree[next] -= 1;
                if in_degree[next] == 0 {
                    ready_accesses.push(next);
                }
            }
        }
        Ok(visited_count == self.accesses.len())
    }

    /// Returns each process's latest write to the key of `read` that precedes `read` according to `clocks`.
    pub(super) fn latest_visible_writes<'s>(
        &'s self,
        clocks: &'s VectorClocks,
        read: usize,
    ) -> impl Iterator<Item = usize> + 's {
        let read_clock = clocks.get(read);
        self.writes_by_key.get(self.accesses[read].key).into_iter().flatten().filter_map(
            move |(process, process_writes)| {
                let visible_count =
                    process_writes.partition_point(|write| self.process_seq[*write].1 <= read_clock[*process]);
                // The process's earlier writes happened before its latest write, so they need no separate check.
                process_writes[..visible_count].iter().copied().rfind(|write| *write != read)
            },
        )
    }

    /// Returns each process's first write to the key of `read` that happened after `source`. If `source` is `None` (the
    /// initial value), every write qualifies.
    pub(super) fn first_writes_after(&self, source: Option<usize>, read: usize) -> impl Iterator<Item = usize> + '_ {
        self.writes_by_key.get(self.accesses[read].key).into_iter().flatten().filter_map(move |(_, process_writes)| {
            let first_index =
                source.map_or(0, |source| process_writes.partition_point(|write| !self.happens_before(source, *write)));
            process_writes.get(first_index).copied().filter(|write| *write != read)
        })
    }

    /// Returns the write that `read` observed, if `clocks` do not yet order it after `write`, which the read sees.
    /// Fails with the first of the two patterns if the read returned the initial value, and with the second if `write`
    /// overwrote the observed write.
    pub(super) fn find_conflict(
        &self,
        clocks: &VectorClocks,
        read: usize,
        write: usize,
        [initial_read, stale_read]: [&str; 2],
    ) -> Result<Option<usize>, Verdict> {
        match self.source_writes[read] {
            None => Err(bad_pattern(initial_read, &[write, read], self.accesses)),
            Some(source) if source == write || self.happens_before_in(clocks, write, source) => Ok(None),
            Some(source) if self.happens_before_in(clocks, source, write) => {
                Err(bad_pattern(stale_read, &[source, write, read], self.accesses))
            }
            source => Ok(source),
        }
    }

    /// Returns `(write, source)` pairs, where a read shows that `write` must precede the write that it observed. Fails
    /// if a read violates causality.
    fn find_write_conflicts(&self, budget: &Budget) -> Result<Vec<(usize, usize)>, Verdict> {
        let mut conflicts = Vec::new();
        for (read, _) in self.accesses.iter().enumerate().filter(|(_, access)| access.observed_value().is_some()) {
            budget.check_deadline()?;
            for write in self.latest_visible_writes(&self.clocks, read) {
                let source = self.find_conflict(&self.clocks, read, write, ["WriteCOInitRead", "WriteCORead"])?;
                conflicts.extend(source.map(|source| (write, source)));
            }
        }
        Ok(conflicts)
    }

    /// Computes the vector clocks and searches for the bad patterns of causal consistency. On success, returns the
    /// pairs of writes that reads force into an order, older write first.
    pub(super) fn check_causal_patterns(&mut self, budget: &Budget) -> Result<Vec<(usize, usize)>, Verdict> {
        // A compare-and-set whose new value equals its expected value observes its own write.
        if let Some(self_read) =
            (0..self.accesses.len()).find(|position| self.source_writes[*position] == Some(*position))
        {
            return Err(bad_pattern("CyclicCO", &[self_read, self_read], self.accesses));
        }
        if !self.compute_clocks(&[], budget)? {
            let cycle = self.find_cycle("CyclicCO", &[]);
            return Err(cycle.expect("an operation that precedes itself is on a cycle"));
        }
        self.find_write_conflicts(budget)
    }
}

/// Returns the verdict for a bad pattern, given the positions of its accesses in explanation order.
pub(super) fn bad_pattern(pattern: &str, positions: &[usize], accesses: &[Access<'_>]) -> Verdict {
    let operations: Vec<u64> = positions.iter().map(|&access_position| accesses[access_position].index).collect();
    let label = |access_position: usize| format!("#{}", accesses[access_position].index);
    let summary = match *positions {
        [write] if pattern == "BogusRefusal" => {
            format!("{} was refused although the current value was the one that it expected", label(write))
        }
        [read] => format!("{} returned a value that was never written", label(read)),
        [write, read] if pattern.ends_with("InitRead") => {
            format!("{} happened before {}, which still returned the initial value", label(write), label(read))
        }
        [source, write, read] if matches!(pattern, "WriteCORead" | "CyclicHB") => format!(
            "{} overwrote {} before {}, which still returned the older value",
            label(write),
            label(source),
            label(read)
        ),
        _ => {
            let problem = if pattern == "CyclicCO" {
                "happened before itself"
            } else {
                "does not fit into any single order of the writes"
            };
            format!("{} {problem}: {} is a cycle", label(positions[0]), format_cycle(&operations))
        }
    };
    let steps = positions.iter().map(|&access_position| accesses[access_position].describe()).collect();
    Verdict::Invalid(vec![Evidence { summary, steps, ..Evidence::new(pattern, &Value::Nil, operations).sorted() }])
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::history::notation::{expand_register_ops, parse_history};
    use crate::limits::Limits;

    #[test]
    fn preprocessing_respects_the_time_limit() {
        let (ample_limits, expired_limits) = (Limits::default(), Limits { time: Duration::ZERO, ..Limits::default() });
        let (ample_budget, expired_budget, cause) =
            (Budget::start(ample_limits), Budget::start(expired_limits), Cause::Time(Duration::ZERO));
        let history = parse_history(&expand_register_ops("1wx1 2rx1"));
        assert_eq!(
            decode_with_sources(&history, &Value::Nil, &expired_budget).err(),
            Some(Verdict::Unknown(cause.clone()))
        );
        let (accesses, source_writes) = decode_with_sources(&history, &Value::Nil, &ample_budget).unwrap();
        let mut order = CausalOrder::new(&accesses, source_writes);
        assert_eq!(order.compute_clocks(&[], &expired_budget), Err(cause.clone()));
        assert_eq!(order.compute_clocks(&[], &ample_budget), Ok(true));
        assert_eq!(order.clocks.try_clone(&expired_budget).err(), Some(cause));
        assert_eq!(order.clocks.try_clone(&ample_budget).unwrap().get(1), [1, 1]);
    }
}
