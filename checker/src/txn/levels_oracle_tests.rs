//! Compares the verdict for every isolation level with [`definitions_oracle_tests`](super::definitions_oracle_tests),
//! on random histories and on an enumeration of small histories.
//!
//! `NETSPLIT_RANDOM_HISTORIES` controls the number of random histories. `NETSPLIT_SMALL_HISTORIES=100` checks every
//! hundredth small history, and `1` checks all of them.

use std::collections::BTreeMap;

use super::random_cases_tests::{DataType, HistoryCase, Step};
use super::*;
use crate::history::random;
use crate::{Event, Verdict};

/// The `(earlier, later)` pairs of transactions, and whether each transaction was acknowledged.
type TimingKey = (Vec<(usize, usize)>, Vec<bool>);

/// Compares the checker with brute force, and counts how often each level was violated and satisfied.
struct Comparison {
    verdict_counts: Vec<[u64; 2]>,
    /// The transaction contents for which `cache` holds brute-force results. Most cases differ from the previous case
    /// only in timing.
    cached_steps: Vec<Vec<Step>>,
    cached_lists: [Vec<usize>; 2],
    cache: BTreeMap<(Model, TimingKey), bool>,
}

impl Comparison {
    fn new() -> Comparison {
        let (counts, cache) = (vec![[0; 2]; Model::ALL.len()], BTreeMap::new());
        Comparison { verdict_counts: counts, cached_steps: Vec::new(), cached_lists: [Vec::new(), Vec::new()], cache }
    }

    fn brute_force_holds(&mut self, case: &HistoryCase, level: Model) -> bool {
        let txn_ids = 0..case.txns.len();
        let pairs = txn_ids.clone().flat_map(|a| txn_ids.clone().map(move |b| (a, b)));
        let ordered_pairs = pairs.filter(|(a, b)| case.precedes(level.scope(), *a, *b)).collect();
        let timing_key = (ordered_pairs, case.txns.iter().map(|txn| txn.is_acknowledged).collect());
        *self.cache.entry((level, timing_key)).or_insert_with(|| case.satisfies_level(level))
    }

    fn compare(&mut self, case: &HistoryCase, case_name: &dyn Fn() -> String) {
        let history = case.to_history();
        let verdicts: BTreeMap<Model, Verdict> = match case.data_type {
            DataType::Lists => {
                let analysis = analyze_list_append(&history);
                Model::ALL.iter().map(|level| (*level, analysis.strict_verdict(*level))).collect()
            }
            DataType::Registers => check_register_levels(&history, true),
        };
        let steps: Vec<Vec<Step>> = case.txns.iter().map(|txn| txn.steps.clone()).collect();
        if steps != self.cached_steps || case.append_orders != self.cached_lists {
            (self.cached_steps, self.cached_lists) = (steps, case.append_orders.clone());
            self.cache.clear();
        }
        for (index, level) in Model::ALL.iter().enumerate() {
            let is_satisfied = self.brute_force_holds(case, *level);
            let verdict = &verdicts[level];
            let is_decided = !matches!(verdict, Verdict::Unknown(_));
            let describe_history = || {
                let describe_event = |event: Event<'_>| format!("{:?} {:?} {}", event.process, event.kind, event.value);
                history.events().map(describe_event).collect::<Vec<_>>().join("\n")
            };
            assert!(
                is_decided && verdict.is_invalid() != is_satisfied,
                "{}, {level}: holds {is_satisfied}, {verdict:?}\n{}",
                case_name(),
                describe_history()
            );
            self.verdict_counts[index][usize::from(is_satisfied)] += 1;
        }
    }

    /// Returns whether each level was both satisfied and violated often enough. Levels up to read committed need no
    /// violations, because register reads reveal no version order and rarely violate them.
    fn has_enough_coverage(&self) -> bool {
        let is_tested = |(level, [violated, satisfied]): (&Model, &[u64; 2])| {
            *satisfied > 10 && (!level.requires_read_own_writes() || *violated > 10)
        };
        println!(
            "(violated, satisfied) for each level: {:?}",
            Model::ALL.iter().zip(&self.verdict_counts).collect::<Vec<_>>()
        );
        Model::ALL.iter().zip(&self.verdict_counts).all(is_tested)
    }
}

fn check_random(data_type: DataType) {
    let mut comparison = Comparison::new();
    for seed in 0..random::history_count() / 16 {
        comparison.compare(&HistoryCase::generate(seed, data_type), &|| format!("seed {seed}"));
    }
    assert!(random::history_count() < 20_000 || comparison.has_enough_coverage(), "{:?}", comparison.verdict_counts);
}

fn check_small(data_type: DataType) {
    let stride = std::env::var("NETSPLIT_SMALL_HISTORIES").ok().and_then(|n| n.parse().ok()).unwrap_or(DEFAULT_STRIDE);
    let mut comparison = Comparison::new();
    let history_count = small_tests::for_each_history(data_type, stride, |case| {
        comparison.compare(case, &|| "a small history".to_owned());
    });
    println!("{history_count} histories");
    assert!(stride > DEFAULT_STRIDE || comparison.has_enough_coverage(), "{:?}", comparison.verdict_counts);
}

/// By default, one in this many small histories is checked. The stride is prime so that it does not systematically skip
/// any kind of history.
const DEFAULT_STRIDE: u64 = 1009;

#[test]
fn list_verdicts_match_brute_force_on_random_histories() {
    check_random(DataType::Lists);
}

#[test]
fn register_verdicts_match_brute_force_on_random_histories() {
    check_random(DataType::Registers);
}

#[test]
fn list_verdicts_match_brute_force_on_small_histories() {
    check_small(DataType::Lists);
}

#[test]
fn register_verdicts_match_brute_force_on_small_histories() {
    check_small(DataType::Registers);
}
