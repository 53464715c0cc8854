//! What happened before what, of registers whose written values are distinct: each process's own order, and every read after its
//! write. It is known by clocks of one number for each process, so that the time is linear in the operations for a fixed number of
//! processes.

use std::collections::BTreeMap;

use super::access::{
    self, Access, SourceError, decode_accesses, describe_bad_pattern, drop_unobserved_writes, find_source_writes,
};
use crate::limits::Budget;
use crate::txn::cycles::shortest;
use crate::txn::graph::{Builder, PROCESS, WR, WW};
use crate::{Cause, Evidence, History, Value, Verdict};

/// Pattern, operations in the order of the argument.
pub(super) type BadPattern = (&'static str, Vec<usize>);

/// Why a search ends before all is explained.
pub(super) enum CheckError {
    Violation(BadPattern),
    Unknown(Cause),
}

impl From<Cause> for CheckError {
    fn from(cause: Cause) -> CheckError {
        CheckError::Unknown(cause)
    }
}

/// How far each process was when an access happened, as that access knew it.
#[derive(Default)]
pub(super) struct VectorClocks {
    process_count: usize,
    entries: Vec<u32>,
}

impl VectorClocks {
    pub(super) fn get(&self, position: usize) -> &[u32] {
        &self.entries[position * self.process_count..][..self.process_count]
    }

    /// A copy, piece by piece: of a long history they take gigabytes.
    pub(super) fn try_clone(&self, budget: &Budget) -> Result<VectorClocks, Cause> {
        let mut entries = Vec::with_capacity(self.entries.len());
        for chunk in self.entries.chunks(1 << 16) {
            budget.check_deadline()?;
            entries.extend_from_slice(chunk);
        }
        Ok(VectorClocks { process_count: self.process_count, entries })
    }

    /// Adds what another access knew; says whether any of it was new.
    pub(super) fn merge(&mut self, position: usize, from: usize) -> bool {
        let mut changed = false;
        for process in 0..self.process_count {
            let source_entry = self.entries[from * self.process_count + process];
            let target_entry = &mut self.entries[position * self.process_count + process];
            changed |= source_entry > *target_entry;
            *target_entry = source_entry.max(*target_entry);
        }
        changed
    }
}

/// The accesses of a history, of which each shows what it read of which write; an `Err` is the verdict where that is not known, or
/// where some read can't be explained at all.
pub(super) fn decode_with_sources<'h>(
    history: &'h History,
    initial: &Value,
    budget: &Budget,
) -> Result<(Vec<Access<'h>>, Vec<Option<usize>>), Verdict> {
    let accesses = decode_within_budget(history, initial, budget)?;
    budget.check_deadline().map_err(Verdict::Unknown)?;
    let accesses = drop_unobserved_writes(accesses);
    budget.check_deadline().map_err(Verdict::Unknown)?;
    match find_source_writes(&accesses, initial) {
        Ok(source) => Ok((accesses, source)),
        Err(SourceError::Undecided(reason)) => Err(Verdict::Unknown(Cause::Undecided(reason))),
        Err(SourceError::BadPattern(pattern, position)) => {
            Err(Verdict::Invalid(vec![pattern_evidence(pattern, &[position], &accesses)]))
        }
    }
}

/// The accesses of a history, if the memory is enough for them.
pub(super) fn decode_within_budget<'h>(
    history: &'h History,
    initial: &Value,
    budget: &Budget,
) -> Result<Vec<Access<'h>>, Verdict> {
    budget.out_of_memory(access::memory_bytes(history)).map_or(Ok(()), |cause| Err(Verdict::Unknown(cause)))?;
    Ok(decode_accesses(history, initial)?)
}

/// Accesses with all that orders them.
pub(super) struct CausalOrder<'a, 'h> {
    pub(super) accesses: &'a [Access<'h>],
    /// The write that each access shows; `None` for the initial value and for what reads nothing.
    pub(super) source: Vec<Option<usize>>,
    /// The process of each access by number, with its place there from 1 on.
    pub(super) process_seq: Vec<(usize, u32)>,
    /// The access before it in its process.
    previous: Vec<Option<usize>>,
    pub(super) process_count: usize,
    pub(super) clocks: VectorClocks,
    /// The writes of each key and process.
    writers: BTreeMap<&'a Value, BTreeMap<usize, Vec<usize>>>,
}

impl<'a, 'h> CausalOrder<'a, 'h> {
    pub(super) fn new(accesses: &'a [Access<'h>], source: Vec<Option<usize>>) -> CausalOrder<'a, 'h> {
        let mut processes: BTreeMap<usize, (usize, u32, usize)> = BTreeMap::new();
        let (mut process_seq, mut previous) = (Vec::with_capacity(accesses.len()), Vec::with_capacity(accesses.len()));
        let mut writers: BTreeMap<&Value, BTreeMap<usize, Vec<usize>>> = BTreeMap::new();
        for (position, access) in accesses.iter().enumerate() {
            let next_id = processes.len();
            let (process, count, last) = processes.entry(access.incarnation).or_insert((next_id, 0, usize::MAX));
            *count += 1;
            process_seq.push((*process, *count));
            previous.push((*last != usize::MAX).then_some(*last));
            *last = position;
            if access.written_value().is_some() {
                writers.entry(access.key).or_default().entry(*process).or_default().push(position);
            }
        }
        CausalOrder {
            accesses,
            source,
            process_seq,
            previous,
            process_count: processes.len(),
            clocks: VectorClocks::default(),
            writers,
        }
    }

    /// The bytes of so many clocks for each access, with the rest of what is kept of it.
    pub(super) fn memory_bytes(&self, clock_count: usize) -> usize {
        self.accesses.len().saturating_mul(clock_count * self.process_count + 16) * size_of::<u32>()
    }

    /// Whether `first` happened before `second`.
    pub(super) fn happens_before(&self, first: usize, second: usize) -> bool {
        self.happens_before_in(&self.clocks, first, second)
    }

    /// The same by other clocks.
    pub(super) fn happens_before_in(&self, clocks: &VectorClocks, first: usize, second: usize) -> bool {
        let (process, seq) = self.process_seq[first];
        first != second && clocks.get(second)[process] >= seq
    }

    /// The dependencies between accesses, with the writes that reads show to be later than others.
    pub(super) fn graph(&self, conflicts: &[(usize, usize)]) -> Builder {
        let to_u32 = |position: usize| u32::try_from(position).expect("accesses are counted in 32 bits");
        let mut graph = Builder::new(self.accesses.len());
        for position in 0..self.accesses.len() {
            self.previous[position]
                .into_iter()
                .for_each(|previous| graph.add_edge(to_u32(previous), to_u32(position), PROCESS));
            self.source[position].into_iter().for_each(|source| graph.add_edge(to_u32(source), to_u32(position), WR));
        }
        for (first, second) in conflicts {
            graph.add_edge(to_u32(*first), to_u32(*second), WW);
        }
        graph
    }

    /// A shortest cycle through what is known to precede what.
    pub(super) fn find_cycle(&self, pattern: &'static str, conflicts: &[(usize, usize)]) -> Option<BadPattern> {
        let cycle = shortest(&self.graph(conflicts).build())?;
        Some((pattern, cycle.iter().map(|step| step.from as usize).collect()))
    }

    /// Fills the clocks by all that is `extra_edges` besides; false if something happened before itself.
    pub(super) fn compute_clocks(&mut self, extra_edges: &[(usize, usize)], budget: &Budget) -> Result<bool, Cause> {
        let graph = self.graph(extra_edges).build();
        let successors = |position: usize| {
            let position = u32::try_from(position).expect("accesses are counted in 32 bits");
            graph.outgoing(position).iter().map(|(next, _)| *next as usize)
        };
        let mut in_degree = vec![0_u32; self.accesses.len()];
        (0..self.accesses.len()).flat_map(successors).for_each(|next| in_degree[next] += 1);
        let mut ready: Vec<usize> = (0..self.accesses.len()).filter(|position| in_degree[*position] == 0).collect();
        self.clocks = VectorClocks {
            process_count: self.process_count,
            entries: vec![0; self.accesses.len() * self.process_count],
        };
        let mut visited_count = 0;
        while let Some(position) = ready.pop() {
            budget.check_deadline()?;
            visited_count += 1;
            let (process, seq) = self.process_seq[position];
            self.clocks.entries[position * self.process_count + process] = seq;
            for next in successors(position) {
                self.clocks.merge(next, position);
                in_degree[next] -= 1;
                if in_degree[next] == 0 {
                    ready.push(next);
                }
            }
        }
        Ok(visited_count == self.accesses.len())
    }

    /// The latest write of each process to the key of `read` that these clocks put before it.
    pub(super) fn latest_visible_writes<'s>(
        &'s self,
        clocks: &'s VectorClocks,
        read: usize,
    ) -> impl Iterator<Item = usize> + 's {
        let read_clock = clocks.get(read);
        self.writers.get(self.accesses[read].key).into_iter().flatten().filter_map(move |(process, process_writes)| {
            let visible_count =
                process_writes.partition_point(|write| self.process_seq[*write].1 <= read_clock[*process]);
            // what the process wrote before that happened before it
            process_writes[..visible_count].iter().copied().rfind(|write| *write != read)
        })
    }

    /// The first write of each process to the key of `read` that is known to follow the version `source`; all follow the initial one.
    pub(super) fn first_writes_after(&self, source: Option<usize>, read: usize) -> impl Iterator<Item = usize> + '_ {
        self.writers.get(self.accesses[read].key).into_iter().flatten().filter_map(move |(_, process_writes)| {
            let first =
                source.map_or(0, |source| process_writes.partition_point(|write| !self.happens_before(source, *write)));
            process_writes.get(first).copied().filter(|write| *write != read)
        })
    }

    /// The writes that a read shows to be older than the one that it saw, or a contradiction.
    fn conflicts(&self, budget: &Budget) -> Result<Vec<(usize, usize)>, CheckError> {
        let mut conflicts = Vec::new();
        for (read, _) in self.accesses.iter().enumerate().filter(|(_, access)| access.observed().is_some()) {
            budget.check_deadline()?;
            for write in self.latest_visible_writes(&self.clocks, read) {
                match self.source[read] {
                    None => return Err(CheckError::Violation(("WriteCOInitRead", vec![write, read]))),
                    Some(source) if source == write || self.happens_before(write, source) => {}
                    Some(source) if self.happens_before(source, write) => {
                        return Err(CheckError::Violation(("WriteCORead", vec![source, write, read])));
                    }
                    Some(source) => conflicts.push((write, source)),
                }
            }
        }
        Ok(conflicts)
    }

    /// Fills the clocks and looks for the patterns that no causal order explains; else returns the pairs of
    /// writes of which a read shows that the first is older.
    pub(super) fn check_causal_patterns(&mut self, budget: &Budget) -> Result<Vec<(usize, usize)>, CheckError> {
        // a compare-and-set to what it expects shows what it writes itself
        if let Some(self_read) = (0..self.accesses.len()).find(|position| self.source[*position] == Some(*position)) {
            return Err(CheckError::Violation(("CyclicCO", vec![self_read, self_read])));
        }
        if !self.compute_clocks(&[], budget)? {
            let cycle = self.find_cycle("CyclicCO", &[]);
            return Err(CheckError::Violation(cycle.expect("an operation that precedes itself is on a cycle")));
        }
        self.conflicts(budget)
    }
}

/// What a pattern says, in words.
pub(super) fn pattern_evidence(pattern: &str, position: &[usize], accesses: &[Access<'_>]) -> Evidence {
    let label = |position: usize| format!("#{}", accesses[position].index);
    let summary = match *position {
        [position] => describe_bad_pattern(pattern, &accesses[position]),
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
            let cycle_labels: Vec<String> =
                position.iter().chain(position.first()).map(|position| label(*position)).collect();
            let problem = if pattern == "CyclicCO" {
                "happened before itself"
            } else {
                "does not fit into any single order of the writes"
            };
            format!("{} {problem}: {} is a cycle", label(position[0]), cycle_labels.join(" → "))
        }
    };
    let mut operations: Vec<u64> = position.iter().map(|&position| accesses[position].index).collect();
    operations.sort_unstable();
    operations.dedup();
    Evidence {
        anomaly: pattern.to_owned(),
        summary,
        operations,
        steps: position.iter().map(|&position| accesses[position].describe()).collect(),
        culprit: position.last().map(|&position| accesses[position].index),
        ..Evidence::default()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::history::notation::{expand_register_ops, parse_history};
    use crate::limits::Limits;

    #[test]
    fn preprocessing_respects_the_time_limit() {
        let (ample, expired) = (Limits::default(), Limits { time: Duration::ZERO, ..Limits::default() });
        let (ample, expired, cause) = (Budget::start(ample), Budget::start(expired), Cause::Time(Duration::ZERO));
        let history = parse_history(&expand_register_ops("1wx1 2rx1"));
        assert_eq!(decode_with_sources(&history, &Value::Nil, &expired).err(), Some(Verdict::Unknown(cause.clone())));
        let (accesses, source) = decode_with_sources(&history, &Value::Nil, &ample).unwrap();
        let mut order = CausalOrder::new(&accesses, source);
        assert_eq!(order.compute_clocks(&[], &expired), Err(cause.clone()));
        assert_eq!(order.compute_clocks(&[], &ample), Ok(true));
        assert_eq!(order.clocks.try_clone(&expired).err(), Some(cause));
        assert_eq!(order.clocks.try_clone(&ample).unwrap().get(1), [1, 1]);
    }
}
