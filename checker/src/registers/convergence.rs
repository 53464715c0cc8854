//! Checks causal consistency with convergence. A process that sees a write also sees everything that happened before
//! it. In addition, all processes agree on the order of any two writes to the same key that they see.
//!
//! This is also the meaning of `causal` for transactions (Cerone, Bernardi & Gotsman, CONCUR 2015; Biswas & Enea,
//! OOPSLA 2019). It is the `CCv` model of Bouajjani, Enea, Guerraoui and Hamza (POPL 2017), and the checker searches
//! for their bad patterns.
//!
//! Causal memory ([`Causal`](super::causal::Causal)) is a different model. A last-writer-wins store satisfies
//! convergence but not causal memory.

use crate::limits::{Budget, Limits};
use crate::registers::access::pass_verdict;
use crate::registers::happens_before::{check_order, decode_with_sources};
use crate::{Checker, History, Value, Verdict};

/// A checker for causal convergence of registers. All keys are checked together, and all written values must be
/// distinct.
#[derive(Clone, Debug, Default)]
pub struct Convergence {
    /// The initial value of every key.
    pub initial: Value,
    /// The time and memory limits for the check.
    pub limits: Limits,
}

impl Checker for Convergence {
    fn name(&self) -> &'static str {
        "causal"
    }

    fn set_limits(&mut self, limits: Limits) -> bool {
        self.limits = limits;
        true
    }

    fn check(&self, history: &History) -> Verdict {
        let budget = Budget::start(self.limits);
        let (accesses, source_writes) = try_verdict!(decode_with_sources(history, &self.initial, &budget));
        check_order(&accesses, source_writes, 1, &budget, |order| {
            let conflicts = order.check_causal_patterns(&budget)?;
            Ok(order.find_cycle("CyclicCF", &conflicts).unwrap_or_else(|| pass_verdict(&accesses)))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::{check_and_summarize, expand_register_ops};
    use crate::history::random;
    use crate::registers::access::{Access, decode_accesses, drop_unobserved_writes, find_source_writes};
    use crate::registers::happens_before::CausalOrder;

    fn check(operations: &str) -> String {
        check_and_summarize(&Convergence::default(), &expand_register_ops(operations))
    }

    #[test]
    fn all_processes_must_agree_on_the_last_writer() {
        assert_eq!(check("1wx1 2wx2 1rx2 2rx2"), "valid");
        assert_eq!(check("1wx1 2wx2 1rx2 2rx1"), "CyclicCF");
        assert_eq!(check("1wz1 1wx1 1wy1 2wx2 2rz0 2ry1 2rx2"), "valid");
        assert_eq!(check("1wx1 2rx1 2wy2 3ry2 3rx0"), "WriteCOInitRead");
        assert_eq!(check("1wx1 1wx2 2rx2 2rx1"), "WriteCORead");
        assert_eq!(check("1rx1 1wy1 2ry1 2wx1"), "CyclicCO");
        assert_eq!(check("1rx7"), "ThinAirRead");
        assert_eq!(check("1wx1 2wx1"), "unknown");
    }

    /// Returns whether some total order that extends happens-before has each read observe the last write in its causal
    /// past.
    fn has_valid_order(order: &CausalOrder<'_, '_>, prefix: &mut Vec<usize>) -> bool {
        let access_count = order.accesses.len();
        (prefix.len() == access_count)
            || (0..access_count).any(|next| {
                let is_ready = !prefix.contains(&next)
                    && (0..access_count)
                        .all(|position| !order.happens_before(position, next) || prefix.contains(&position));
                let access = &order.accesses[next];
                let visible_accesses = prefix.iter().rev().copied().filter(|position| {
                    order.happens_before(*position, next) && order.accesses[*position].key == access.key
                });
                let current_value = || {
                    visible_accesses
                        .clone()
                        .find_map(|position| order.accesses[position].written_value())
                        .unwrap_or(&Value::Nil)
                };
                if !is_ready || access.observed_value().is_some_and(|observed| observed != current_value()) {
                    return false;
                }
                prefix.push(next);
                let is_valid = has_valid_order(order, prefix);
                prefix.pop();
                is_valid
            })
    }

    #[test]
    fn agrees_with_brute_force_on_random_histories() {
        let mut verdict_counts = [0_u64; 2];
        for seed in 0..random::history_count() {
            let history = random::register_history(seed);
            let accesses = drop_unobserved_writes(decode_accesses(&history, &Value::Nil).unwrap());
            let Ok(source_writes) = find_source_writes(&accesses, &Value::Nil) else { continue };
            let mut order = CausalOrder::new(&accesses, source_writes);
            let reads_itself = (0..accesses.len()).any(|position| order.source_writes[position] == Some(position));
            let is_valid = !reads_itself
                && order.compute_clocks(&[], &Budget::start(Limits::default())).unwrap()
                && !accesses.iter().any(Access::is_bogus_refusal)
                && has_valid_order(&order, &mut Vec::new());
            let verdict = Convergence::default().check(&history);
            let describe_all = || accesses.iter().map(Access::describe).collect::<Vec<_>>().join("\n");
            assert_eq!(verdict.is_invalid(), !is_valid, "seed {seed}: {verdict:?}\n{}", describe_all());
            verdict_counts[usize::from(is_valid)] += 1;
        }
        println!("(violated, satisfied): {verdict_counts:?}");
        assert!(random::history_count() < 20_000 || verdict_counts.iter().all(|count| *count > 100));
    }
}
