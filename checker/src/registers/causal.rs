//! Checks causal consistency and causal memory by searching for bad patterns (Bouajjani, Enea, Guerraoui, Hamza, POPL
//! 2017). All written values must be distinct.
//!
//! A history is causally consistent (CC) if and only if it contains none of `ThinAirRead`, `CyclicCO`,
//! `WriteCOInitRead` and `WriteCORead`. It satisfies causal memory (CM) if and only if it also contains neither
//! `WriteHBInitRead` nor `CyclicHB`. Under CM, a single order of writes explains all reads of a process.
//!
//! That order extends happens-before, so the check starts from the vector clocks of
//! [`happens_before`](super::happens_before). The clocks
//! advance as each read reveals which writes preceded the write that it observed.

use std::collections::{BTreeMap, BTreeSet};

use crate::limits::{Budget, Limits};
use crate::registers::access::pass_verdict;
use crate::registers::happens_before::{CausalOrder, VectorClocks, check_order, decode_with_sources, successors};
use crate::txn::graph::Graph;
use crate::{Cause, Checker, History, Value, Verdict};

/// A checker for causal consistency of registers. All keys are checked together.
#[derive(Clone, Debug)]
pub struct Causal {
    /// The initial value of every key.
    pub initial: Value,
    /// Whether to check causal memory (CM) in addition to causal consistency (CC).
    pub memory: bool,
    /// The maximum number of operations to check. A longer history gets an unknown verdict.
    pub operations: usize,
    /// The time and memory limits for the check.
    pub limits: Limits,
}

impl Default for Causal {
    fn default() -> Causal {
        Causal { initial: Value::Nil, memory: true, operations: usize::MAX, limits: Limits::default() }
    }
}

/// The order of writes that one process's reads imply.
struct ProcessView<'o, 'a, 'h> {
    order: &'o CausalOrder<'a, 'h>,
    graph: &'o Graph,
    /// The process's last access. Only accesses that happened before it are visible to the process.
    last_access: usize,
    clocks: VectorClocks,
    /// For each write, the writes that must follow it according to the process's reads.
    implied_successors: BTreeMap<usize, Vec<usize>>,
    /// The process's reads that still need checking. A read is queued again when its clock advances.
    unchecked_reads: BTreeSet<usize>,
}

impl ProcessView<'_, '_, '_> {
    fn check_reads(mut self, budget: &Budget) -> Result<(), Verdict> {
        while let Some(read) = self.unchecked_reads.pop_first() {
            budget.check_deadline()?;
            let visible_writes: Vec<usize> = self.order.latest_visible_writes(&self.clocks, read).collect();
            for write in visible_writes {
                if let Some(source) =
                    self.order.find_conflict(&self.clocks, read, write, ["WriteHBInitRead", "CyclicHB"])?
                {
                    self.implied_successors.entry(write).or_default().push(source);
                    self.propagate_clock(write, source, budget)?;
                }
            }
        }
        Ok(())
    }

    /// Propagates the clock of `source` to `destination` and to all of its successors.
    fn propagate_clock(&mut self, source: usize, destination: usize, budget: &Budget) -> Result<(), Cause> {
        let mut worklist = vec![(source, destination)];
        while let Some((from, target)) = worklist.pop() {
            if !self.clocks.merge(target, from) {
                continue;
            }
            budget.check_deadline()?;
            let is_same_process = self.order.process_seq[target].0 == self.order.process_seq[self.last_access].0;
            if is_same_process && self.order.accesses[target].observed_value().is_some() {
                self.unchecked_reads.insert(target);
            }
            let is_visible =
                |next: &usize| *next == self.last_access || self.order.happens_before(*next, self.last_access);
            let successors = successors(self.graph, target)
                .chain(self.implied_successors.get(&target).into_iter().flatten().copied());
            worklist.extend(successors.filter(is_visible).map(|next| (target, next)));
        }
        Ok(())
    }
}

impl Causal {
    fn find_bad_pattern(&self, order: &mut CausalOrder<'_, '_>, budget: &Budget) -> Result<(), Verdict> {
        let conflicts = order.check_causal_patterns(budget)?;
        if !self.memory || conflicts.is_empty() {
            return Ok(());
        }
        let graph = order.dependency_graph(&[]).build();
        let mut last_access_and_reads: Vec<(usize, BTreeSet<usize>)> = vec![(0, BTreeSet::new()); order.process_count];
        for (position, access) in order.accesses.iter().enumerate() {
            let (last_access, reads) = &mut last_access_and_reads[order.process_seq[position].0];
            *last_access = position;
            if access.observed_value().is_some() {
                reads.insert(position);
            }
        }
        for (last_access, unchecked_reads) in last_access_and_reads {
            let clocks = order.clocks.try_clone(budget)?;
            ProcessView {
                order,
                graph: &graph,
                last_access,
                clocks,
                implied_successors: BTreeMap::new(),
                unchecked_reads,
            }
            .check_reads(budget)?;
        }
        Ok(())
    }
}

impl Checker for Causal {
    fn name(&self) -> &'static str {
        if self.memory { "causal-memory" } else { "weak-causal" }
    }

    fn check(&self, history: &History) -> Verdict {
        let budget = Budget::start(self.limits);
        let (accesses, source_writes) = try_verdict!(decode_with_sources(history, &self.initial, &budget));
        if accesses.len() > self.operations {
            return Verdict::Unknown(Cause::States(self.operations as u64));
        }
        check_order(&accesses, source_writes, 2, &budget, |order| {
            self.find_bad_pattern(order, &budget)?;
            Ok(pass_verdict(&accesses))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::{check_and_summarize, expand_register_ops};
    use crate::history::random;
    use crate::registers::access::{Access, decode_accesses, drop_unobserved_writes, find_source_writes};

    fn check(memory: bool, operations: &str) -> String {
        check_and_summarize(&Causal { memory, ..Causal::default() }, &expand_register_ops(operations))
    }

    #[test]
    fn finds_the_patterns_of_causal_consistency() {
        assert_eq!(check(false, "1wx1 2rx1 2wy2 3ry2 3rx1"), "valid");
        assert_eq!(check(false, "1wx1 2rx1 2wy2 3ry2 3rx0"), "WriteCOInitRead");
        assert_eq!(check(false, "1wx1 1wx2 2rx2 2rx1"), "WriteCORead");
        assert_eq!(check(false, "1rx1 1wy1 2ry1 2wx1"), "CyclicCO");
        assert_eq!(check(false, "1rx7"), "ThinAirRead");
        assert_eq!(check(false, "1wx1 2wx1"), "unknown");
    }

    #[test]
    fn causal_memory_requires_one_write_order_per_process() {
        assert_eq!(check(false, "1wx1 2wx2 2rx1 2rx2"), "valid");
        assert_eq!(check(true, "1wx1 2wx2 2rx1 2rx2"), "CyclicHB");
        assert_eq!(check(true, "1wx1 2wx2 1rx2 2rx1"), "valid");
    }

    #[test]
    fn a_pending_write_may_take_effect_after_later_operations_of_its_process() {
        let late_write = "1 invoke write 1\n1 info write 1\n1 invoke read\n1 ok read nil\n1 invoke read\n1 ok read 1\n";
        assert_eq!(check_and_summarize(&Causal::default(), late_write), "valid");
        let reverted_history = format!("{late_write}1 invoke read\n1 ok read nil");
        assert_eq!(check_and_summarize(&Causal::default(), &reverted_history), "WriteCOInitRead");
    }

    #[test]
    fn a_create_observes_nil_unless_its_value_may_already_exist() {
        assert_eq!(check(true, "1cx1 1wx2 2rx2 2rx0"), "WriteCOInitRead");
        assert_eq!(check(true, "1cx1 2rx0 2rx1 2wx2 1rx2"), "valid");
        assert_eq!(check(true, "1wx1 1cx2 1rx2"), "WriteCOInitRead");
        // The create may have succeeded because the pending write had already stored the same value.
        let pending_write = "3 invoke write x=2\n3 info write x=2\n";
        let lines = pending_write.to_owned() + &expand_register_ops("1wx1 1cx2");
        assert_eq!(check_and_summarize(&Causal::default(), &lines), "unknown");
    }

    /// A brute-force implementation of the definition. Some order of each operation's causal past must explain that
    /// operation. For CM, the order must also explain all earlier operations of the same process. Checking the smallest
    /// causal order is enough, because a larger order only adds constraints.
    struct BruteForce<'a, 'h> {
        accesses: &'a [Access<'h>],
        /// `before[a][b]` is true if access `a` causally precedes access `b`.
        precedes: Vec<Vec<bool>>,
        memory: bool,
    }

    impl BruteForce<'_, '_> {
        fn holds(&self) -> bool {
            let is_acyclic = (0..self.accesses.len()).all(|position| !self.precedes[position][position]);
            is_acyclic && (0..self.accesses.len()).all(|position| self.can_extend_order(position, &mut Vec::new()))
        }

        /// Returns whether `order` can be extended to the whole causal past of `target` so that every checked read is
        /// legal.
        fn can_extend_order(&self, target: usize, order: &mut Vec<usize>) -> bool {
            let causal_past: Vec<usize> = (0..self.accesses.len())
                .filter(|&position| position == target || self.precedes[position][target])
                .collect();
            if order.len() == causal_past.len() {
                return true;
            }
            causal_past.iter().any(|&next| {
                let is_ready = !order.contains(&next)
                    && causal_past.iter().all(|&position| !self.precedes[position][next] || order.contains(&position));
                let is_same_process = self.accesses[next].incarnation == self.accesses[target].incarnation;
                let is_checked = next == target || (self.memory && is_same_process);
                if !is_ready || (is_checked && !self.observes_latest_write(next, order)) {
                    return false;
                }
                order.push(next);
                let is_explained = self.can_extend_order(target, order);
                order.pop();
                is_explained
            })
        }

        fn observes_latest_write(&self, read: usize, order: &[usize]) -> bool {
            let read = &self.accesses[read];
            let current_value = order
                .iter()
                .rev()
                .filter(|&&position| self.accesses[position].key == read.key)
                .find_map(|&position| self.accesses[position].written_value());
            read.observed_value().is_none_or(|observed| observed == current_value.unwrap_or(&Value::Nil))
                && !read.is_bogus_refusal()
        }
    }

    fn causal_order(accesses: &[Access<'_>], sources: &[Option<usize>]) -> Vec<Vec<bool>> {
        let mut precedes = vec![vec![false; accesses.len()]; accesses.len()];
        for position in 0..accesses.len() {
            (0..position)
                .filter(|&first| accesses[first].incarnation == accesses[position].incarnation)
                .for_each(|first| precedes[first][position] = true);
            sources[position].into_iter().for_each(|write| precedes[write][position] = true);
        }
        for middle in 0..accesses.len() {
            for first in 0..accesses.len() {
                for second in 0..accesses.len() {
                    precedes[first][second] |= precedes[first][middle] && precedes[middle][second];
                }
            }
        }
        precedes
    }

    #[test]
    fn agrees_with_brute_force_on_random_histories() {
        let mut verdict_counts = [[0_u64; 2]; 2];
        for seed in 0..random::history_count() {
            let history = random::register_history(seed);
            let accesses = drop_unobserved_writes(decode_accesses(&history, &Value::Nil).unwrap());
            let Ok(sources) = find_source_writes(&accesses, &Value::Nil) else { continue };
            let precedes = causal_order(&accesses, &sources);
            for (memory, verdict_counts) in [false, true].into_iter().zip(&mut verdict_counts) {
                let is_valid = BruteForce { accesses: &accesses, precedes: precedes.clone(), memory }.holds();
                let verdict = Causal { memory, ..Causal::default() }.check(&history);
                let describe_all = || accesses.iter().map(Access::describe).collect::<Vec<_>>().join("\n");
                assert_eq!(
                    verdict.is_invalid(),
                    !is_valid,
                    "memory {memory}, seed {seed}: {verdict:?}\n{}",
                    describe_all()
                );
                verdict_counts[usize::from(is_valid)] += 1;
            }
        }
        println!("(violated, satisfied) for CC and CM: {verdict_counts:?}");
        assert!(
            random::history_count() < 20_000
                || verdict_counts.iter().all(|[violated, satisfied]| *violated > 100 && *satisfied > 100)
        );
    }
}
